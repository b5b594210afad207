/*
 * Authorization of the methods whose permission depends on names in the
 * request.  These functions are the judge and secret hooks of core/method.h.
 */
#ifndef CATALOGD_SERVER_RPC_AUTHZ_REQUEST_H
#define CATALOGD_SERVER_RPC_AUTHZ_REQUEST_H

#include <stdbool.h>

#include "catalogd/server/core/method.h"

struct acl;
struct reply;
struct server;
struct service_request;
struct store;
struct txn_op;

judge_fn judge_register, judge_deregister;
judge_fn judge_coordinate, judge_coordinate_node;
judge_fn judge_kv, judge_key, judge_keys, judge_key_list;
judge_fn judge_session, judge_renew;
judge_fn judge_query, judge_query_get, judge_explain;
judge_fn judge_event, judge_report;
judge_fn judge_intention, judge_intentions;

/* Results are filtered key by key.  Listing may need a permission as well. */
bool may_list_keys(const struct server *, const struct acl *,
    const char *prefix, struct reply *);
/* Authorizes one operation on a key, as KVS.Apply and Txn.Apply have them. */
bool judge_key_op(const struct acl *, const char *op, const char *key,
    struct reply *);
/*
 * Authorizes one operation of a transaction, whose defaults are filled in.  The
 * store has the rows as the earlier operations leave them.  A denial sets r's
 * error.
 */
bool judge_txn_op(const struct server *, const struct store *,
    const struct acl *, const struct txn_op *, struct reply *r);
/* Returns true if acl may write the node, as given and as it is stored. */
bool authz_owns_node(const struct store *, const struct acl *,
    const char *node);
/* The same, but a denial sets r's error. */
bool may_write_node(const struct store *, const struct acl *, const char *node,
    struct reply *r);
/*
 * Returns false if the request is for the Connect proxies of a service that the
 * caller may not read.  It sets no error.
 */
bool may_connect(const struct reply *, const struct service_request *);
/*
 * Return a copy of the token that is stored with a prepared query, for Execute
 * and ExecuteRemote, or NULL if it has none.  The caller frees it.
 */
char *secret_of_query(struct server *, const void *req);
char *secret_of_remote(struct server *, const void *req);

#endif
