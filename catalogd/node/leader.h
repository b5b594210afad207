/*
 * Finds out whether the servers have a leader, and switches degraded mode.
 */
#ifndef CATALOGD_CATALOGD_LEADER_H
#define CATALOGD_CATALOGD_LEADER_H

#include "catalogd/node/context.h"

/* One call of Status.Leader at a time.  Its user sets the first two members. */
struct leader_poll {
	struct catalogd		*c;
	/* The error is NULL if a server has responded. */
	void			(*done)(struct catalogd *, bool known,
				    const char *error);
	struct route_call	*call;		/* NULL if no call is pending */
};
/* Asks the server with that name, or any server if it is NULL. */
void leader_poll(struct leader_poll *, char *server);

void leader_start(struct catalogd *);
void leader_stop(struct catalogd *);
/* Schedules a poll soon, because the leader may have been lost or elected. */
void leader_doubt(struct catalogd *);
/* Returns true if there has been no leader for longer than an election. */
bool leader_is_away(const struct catalogd *);
/* Does a client know no leader because no server responded to its last call? */
bool leader_call_failed(const struct catalogd *);
/* Tells each dnsd whether degraded mode is on. */
void leader_tell_dns(struct catalogd *);
/* Adds the statistics of degraded mode to the section "consul". */
void leader_stats(const struct catalogd *, struct strmap *);
/* Fills in the agent's view during degraded mode, if answers follow gossip. */
void leader_alone(struct agent_alone *, void *catalogd);

#endif
