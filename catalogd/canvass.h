/*
 * The canvass: a standby that has replaced a Consul server polls the other
 * servers and standbys, and keeps the last response from each RPC address.
 */
#ifndef CATALOGD_CANVASS_H
#define CATALOGD_CANVASS_H

#include "catalogd/route.h"
#include "common/takeover/decide.h"

struct canvass;

/* The pointers must outlive the canvass. */
struct canvass_env {
	struct ev		*ev;
	struct route		*route;
	const struct conf_agent	*conf;
	/* This is the standby's own log, which is empty until it is known. */
	const struct consul_tail *tail;
	/* Returns the token with which to read Consul's configuration. */
	const char		*(*token)(void *arg);
	/* This is called whenever a poll has ended. */
	void			 (*polled)(void *arg);
	void			*arg;
};

struct canvass *canvass_new(const struct canvass_env *);
void canvass_free(struct canvass *);

/* Adds or drops the address of a LAN member. This is the only use of gossip. */
void canvass_member(struct canvass *, const struct member *);
/* Call this when the standby's own vote has arrived or changed. */
void canvass_vote_changed(struct canvass *);
/* Sets whether the polls also fetch the logs of Consul's servers. */
void canvass_set_examine(struct canvass *, bool);

/* Copies the responses, and returns their number. The strings are borrowed. */
size_t canvass_list(const struct canvass *,
    struct takeover_peer peers[TAKEOVER_PEERS_MAX]);

#endif
