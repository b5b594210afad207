/*
 * The response of Operator.AutopilotState, which Consul's clients call from
 * version 1.9.  It has the facts of Operator.ServerHealth in another form.
 */
#ifndef CATALOGD_SERVER_RPC_AUTOPILOT_STATE_H
#define CATALOGD_SERVER_RPC_AUTOPILOT_STATE_H

struct server_health;
struct wbuf;

/* Appends the response in msgpack. */
void autopilot_state_encode(const struct server_health *, struct wbuf *);

#endif
