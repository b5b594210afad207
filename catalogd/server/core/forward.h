/*
 * Forwarding of calls to the leader or to another datacenter.  The response
 * from there ends the call.  forward.c describes which failures are retried.
 */
#ifndef CATALOGD_SERVER_CORE_FORWARD_H
#define CATALOGD_SERVER_CORE_FORWARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/privsep/call.h"

struct schema;
struct server;
struct server_call;
struct wbuf;

/* Appends the request to the buffer, with this token in place of its own. */
void forward_put_token(const uint8_t *body, size_t len, const char *token,
    struct wbuf *);

/*
 * Sends the call to the leader.  Returns false and leaves the call unchanged
 * if no other server is known as the leader, or if it is root's call and this
 * server has yet to load the token for it.  A call that another server has
 * forwarded is failed and freed instead of being sent.
 */
bool forward_call(struct server_call *);
/*
 * Sends the call to its Datacenter, or fails and frees it if that is unknown.
 */
void forward_datacenter(struct server_call *);
/*
 * For a method's failover() hook.  The first function moves the call to
 * CALL_REMOTE and requests the names of all datacenters, the nearest first.
 * The second sends a request to one of them.  Both return a handle for
 * env.call_cancel().
 */
void *forward_list_datacenters(struct server_call *, call_fn *, void *arg);
void *forward_ask(struct server_call *, char *datacenter, const char *method,
    struct schema *, const void *request, call_fn *, void *arg);
/* Cancels the outgoing request, if any.  The call is not freed. */
void forward_cancel(struct server_call *);
/*
 * Call this when the leader changes or is lost.  It limits how long calls wait
 * for a response from the former leader.
 */
void forward_leader_changed(struct server *);

#endif
