/*
 * Authorization of RPC calls.  The server that executes a call authorizes it,
 * and does so again whenever a blocking query wakes.
 *
 * Most methods have a fixed permission in common/privsep/method.def.  Where it
 * depends on names in the request, the method's judge hook decides.
 */
#ifndef CATALOGD_SERVER_CORE_AUTHZ_H
#define CATALOGD_SERVER_CORE_AUTHZ_H

#include <stdbool.h>
#include <stdint.h>

#include "common/acl/acl.h"

struct acl;
struct acl_token;
struct depends;
struct reply;
struct rights_ops;
struct server;
struct server_call;

/*
 * Resolves the caller's token and checks the method's permission.  Returns true
 * if the call may run, and sets the reply's acl and rows.  After false the call
 * has been freed or is waiting, and must not be touched.
 */
bool call_judged(struct server_call *, struct reply *);
/*
 * Makes a blocking query that call_judged() has allowed depend on the rows that
 * its permissions come from, so that it is authorized again when they change.
 */
void depends_on_caller(const struct server_call *, struct depends *);
/*
 * Call this after each log entry.  If the ACL tables changed, it queues the
 * held calls and notifies the agent.
 */
void judge_applied(struct server *);

/* Returns true if acl grants the permission; otherwise it calls lacks(). */
bool may(const struct acl *, enum acl_resource, enum acl_access,
    const char *name, struct reply *);
/* Sets "Permission denied", records the permission and returns false. */
bool lacks(enum acl_resource, enum acl_access, const char *name,
    struct reply *);
/* Logs the permission that lacks() recorded in the reply, if any. */
void log_refusal(const struct server *, const struct acl *,
    const char *method, const struct reply *);

/* Returns true if the tables of this server decide about the token. */
bool is_own_token(const struct server *, const struct acl_token *);
/* Returns the version of the token's rows, or 0 if other servers have them. */
uint64_t token_version(const struct server *, const char *secret);
/*
 * Returns a number that changes with the rows of a request's token and with the
 * default policy, or 0 without ACLs.  All servers compute the same.
 */
uint64_t permissions_version(const struct server *, const char *token);
/* Returns the time until the token expires, or UINT64_MAX if it does not. */
uint64_t token_lifetime_ms(const struct server *, const char *secret);

/* Fills in the callbacks with which the token resolver reads this store. */
void server_rights_ops(struct server *, struct rights_ops *);

#endif
