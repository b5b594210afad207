/*
 * Quotas: how many rows a caller with limited permissions can create, and how
 * large they can be.  They do not apply to management tokens, or without ACLs.
 * Only the limit in tag_copies.h binds every caller.
 *
 * Each function returns false and sets the reply's error if a quota is
 * exceeded.  Writes that have not been applied yet count only for the quotas
 * that owners share, which store_use.h lists.  docs/reference/limits.md has the
 * main values.
 */
#ifndef CATALOGD_SERVER_RPC_QUOTA_H
#define CATALOGD_SERVER_RPC_QUOTA_H

#include <stdbool.h>
#include <stddef.h>

#include "common/model/tag_copies.h"

struct acl;
struct coordinate_update;
struct health_check;
struct prepared_query;
struct register_request;
struct reply;
struct server;
struct session;
struct store;
struct txn_op;

/* Those that limits.quota_multiplier scales are in core/quota_use.h. */
#define QUOTA_NODE_SEGMENTS	16	/* coordinates of one node */
#define QUOTA_SESSION_QUERIES	64	/* nameless ones, of one session */

/* Encoded sizes of one row. */
#define QUOTA_CATALOG_BYTES	(1u << 20)
#define QUOTA_SESSION_BYTES	(16u << 10)
#define QUOTA_QUERY_BYTES	(16u << 10)

/*
 * These two expect a request whose defaults are filled in.  The first removes
 * the output of a check whose new status would otherwise be refused.
 */
bool quota_register(struct server *, struct register_request *, struct reply *);
/* The store has the operation's rows as the earlier operations leave them. */
bool quota_txn_op(struct server *, const struct store *, const struct txn_op *,
    struct quota_copies *, struct reply *);
/* For a new output of a stored check.  It sets no error, and acl may be NULL. */
bool quota_output(struct server *, const struct acl *,
    const struct health_check *, char *output);
/* For a session that is about to be created. */
bool quota_session(struct server *, const struct session *,
    struct reply *);
/* For a query that is about to be created or updated. */
bool quota_query(struct server *, const struct prepared_query *,
    struct reply *);
bool quota_coordinate(struct server *, const struct coordinate_update *,
    struct reply *);

#endif
