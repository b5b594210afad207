/*
 * Where a call to the servers goes: to the store in this process, or through
 * rpcd.  The calls are catalogd's own, or come over a link (link_calls.h).
 */
#ifndef CATALOGD_ROUTE_H
#define CATALOGD_ROUTE_H

#include "catalogd/acl/rights.h"
#include "catalogd/agent/mirror/local_reads.h"
#include "catalogd/server/pool/pool.h"
#include "catalogd/server/server.h"
#include "common/net/ev.h"
#include "common/privsep/call.h"
#include "common/privsep/ipc.h"

struct route;
struct route_call;

/* server: NULL on a client. */
struct route *route_new(struct ev *, struct server *, struct gossip *);
/* Sets the ACL resolver and this agent's own tokens, before the first call. */
void route_set_rights(struct route *, struct rights *, struct tokens *);
/* Sets the local reads of a client.  They must outlive the route. */
void route_set_local_reads(struct route *, struct local_reads *);
/* Sets the rate limits, which are off until then. */
void route_set_rates(struct route *, const struct conf_rates *);
/* Adds their use to a report. */
void route_report(struct route *, struct loop_report *);
/* With what a user of this node asks servers who has no token himself. */
const char *route_user_token(const struct route *, bool admin);
void route_free(struct route *);	/* no callbacks */
/* The link to rpcd; NULL: it is gone, and what was under way is lost. */
void route_rpcd(struct route *, struct ipc *);

/*
 * One of our own, to the servers, with the default token if the body has none.
 * The callback comes exactly once, never from
 * within, unless it is cancelled before.  Errors are texts for the user.  The
 * types are those of callbacks: parts of catalogd get these two functions, and
 * the route, in their ops.
 */
void *route_call(const char *method, struct schema *, const void *body,
    uint64_t timeout_ms, call_fn *, void *fn_arg, void *route);
/* The same with the token of DNS in place of the default token. */
void *route_call_dns(const char *method, struct schema *, const void *body,
    uint64_t timeout_ms, call_fn *, void *arg, void *route);
/* The same for the lists: it adds no token, and no mirror serves it. */
struct route_call *route_call_encoded(struct route *, const char *method,
    const uint8_t *body, size_t len, uint64_t timeout_ms, call_fn *, void *arg);
void route_cancel(void *call, void *route);

/* The same as it is, to the server or the datacenter that it names; with
 * CALL_HERE, to what answers here. */
struct route_call *route_call_server(struct route *, const struct msg_call *,
    const uint8_t *body, size_t len, uint64_t timeout_ms, call_fn *,
    void *arg);

/*
 * Sends a call from a link.  It adds the token, which may be NULL, to a request
 * that has none, unless the method needs no permission.
 */
struct route_call *route_send(struct route *, const struct msg_call *,
    const char *token, const uint8_t *body, size_t len, uint64_t timeout_ms,
    call_fn *, void *arg);
/* Counts such a call.  Returns the error if a rate limit refuses it. */
const char *route_rate_refusal(struct route *, enum proc peer,
    const struct method *, const struct msg_call *, const uint8_t *body,
    size_t len);
/* Counts and sends a call that the agent makes for a user of its API. */
struct route_call *route_call_for_user(struct route *, const struct msg_call *,
    struct schema *, const void *body, uint64_t timeout_ms, call_fn *,
    void *arg);
/* An ANSWER of rpcd's. */
void route_answer(struct route *, const struct imsg *);
/* Like calls_shared(), for a result that rpcd is delivering. */
struct shared *route_shared(const struct route *, const uint8_t *body);

#endif
