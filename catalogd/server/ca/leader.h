/*
 * The leader's duties for the Connect CA: it creates the first root and keeps
 * the CA in step with the configuration.
 */
#ifndef CATALOGD_SERVER_CA_LEADER_H
#define CATALOGD_SERVER_CA_LEADER_H

#include <stdbool.h>

struct server;
struct strmap;

/* Call this when the server gains or loses leadership. */
void ca_set_established(struct server *, bool);
/* Call this when the roots or the configuration may have changed. */
void ca_changed(struct server *);
/* On the leader, adds the time until the CA's certificates expire. */
void ca_metrics(const struct server *, struct strmap *);
void ca_lead_free(struct server *);

#endif
