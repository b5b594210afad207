/*
 * Authorization of requests that catalogd does not serve.
 *
 * catalogd enforces ACLs on its own methods.  For responses that come from
 * apid, gossipd or discod, apid first calls Agent.Authorize on catalogd.  Use
 * these functions only when ACLs are enabled.
 *
 * The check counts as the request's one call (call.h).  If it fails, this
 * module replies and `then` does not run.  free_arg(arg) is called in every
 * case, after `then`; free_arg may be NULL.
 */
#ifndef APID_RPC_AUTHZ_H
#define APID_RPC_AUTHZ_H

#include "apid/http/request.h"
#include "common/types/acl.h"
#include "common/types/agent.h"

/* Continues a request.  The decisions are valid only during the callback. */
typedef void judged_fn(struct request *, const struct acl_authorized *,
    void *arg);

/* Finds out whose token the request has.  It does not reply. */
void rights_identify(struct request *, identified_fn *);
/*
 * Calls then() if the caller has the permission, and replies 403 otherwise.
 * `right` is a METHOD_NEEDS() value of common/privsep/method.h.
 */
void rights_need(struct request *, unsigned right, judged_fn *then, void *arg,
    void (*free_arg)(void *));
/* The same for service:write on a service that the path does not name. */
void rights_write_service(struct request *, const char *name, judged_fn *then,
    void *arg, void (*free_arg)(void *));
/*
 * Calls then() with three decisions: may the caller read all nodes, may it read
 * all services, and does it have acl:write?
 */
void rights_read_catalog(struct request *, judged_fn *then, void *arg,
    void (*free_arg)(void *));
/* Calls then() with one decision for each question.  It clears the questions. */
void rights_decide(struct request *, struct acl_authorize *, judged_fn *then,
    void *arg, void (*free_arg)(void *));
/* Calls then() with one node:read decision for each member, in order. */
void rights_read_nodes(struct request *, const struct gossip_members *,
    judged_fn *then, void *arg, void (*free_arg)(void *));

/*
 * Checks the permission of the request's route every second, for a response
 * that is a stream.  Calls revoked(arg) once if it is denied; a catalogd that
 * does not respond is no denial.  This is not the request's one call.  Free the
 * handle before the request, also after the callback; NULL is ignored.
 */
struct authz_watch *authz_watch_new(struct request *, void (*revoked)(void *),
    void *arg);
void authz_watch_free(struct authz_watch *);

#endif
