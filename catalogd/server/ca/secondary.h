/*
 * The CA of a secondary datacenter.  Its leader follows the primary's root, and
 * obtains and renews the intermediate certificate that signs here.
 */
#ifndef CATALOGD_SERVER_CA_SECONDARY_H
#define CATALOGD_SERVER_CA_SECONDARY_H

#include <stdbool.h>

struct server;

/* Call this when leadership is gained or lost.  false frees the state. */
void secondary_set_established(struct server *, bool);
/* Call this on the leader when the local roots may have changed. */
void secondary_changed(struct server *);
/* Returns true if a datacenter without a CA must not create its own root. */
bool secondary_awaits_root(const struct server *);
/* Returns true while a new intermediate certificate is being put to use. */
bool secondary_is_changing(const struct server *);

#endif
