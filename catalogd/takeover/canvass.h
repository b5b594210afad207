/*
 * The canvass: a standby that has replaced a Consul server polls the other
 * servers and standbys, and keeps the last response from each RPC address.
 */
#ifndef CATALOGD_TAKEOVER_CANVASS_H
#define CATALOGD_TAKEOVER_CANVASS_H

#include "catalogd/calls/route.h"
#include "common/takeover/decide.h"

struct canvass;

/* The pointers must outlive the canvass. */
struct canvass_env {
	struct ev		*ev;
	struct route		*route;
	const struct conf_agent	*conf;
	/* This is the standby's own log, which is empty until it is known. */
	const struct consul_tail *tail;
	uint64_t		 timeout_ms;	/* Consul's heartbeat timeout */
	/* This is called whenever a poll has ended. */
	void			 (*polled)(void *arg);
	void			*arg;
};

struct canvass *canvass_new(const struct canvass_env *);
void canvass_free(struct canvass *);

/* Adds or drops the address of a LAN member. This is the only use of gossip. */
void canvass_member(struct canvass *, const struct member *);
/* Returns the node ID of the live member at an RPC address, or NULL. */
const char *canvass_identify(const struct canvass *, const char *address);
/* Polls at once.  A log counts as examined only after a poll that begins now. */
void canvass_refresh(struct canvass *);
/* Polls ten times as often while there is no leader. */
void canvass_set_urgent(struct canvass *, bool);

/* Copies the responses, and returns their number. The strings are borrowed. */
size_t canvass_list(const struct canvass *,
    struct takeover_peer peers[TAKEOVER_PEERS_MAX]);

#endif
