/*
 * The polled conditions of a server: its log, and on the leader the quorum.
 */
#ifndef CATALOGD_SERVER_CLUSTER_QUORUM_CHECK_H
#define CATALOGD_SERVER_CLUSTER_QUORUM_CHECK_H

#include <stdbool.h>

struct server;

struct quorum_health {
	bool	healthy;	/* every server is, with or without a vote */
	int	voters;
	int	tolerance;	/* how many more voters may fail */
};

/* Returns the result of autopilot's last pass.  Only the leader has one. */
struct quorum_health quorum_health(const struct server *);

/* Sets those that are true.  The server's log must be open. */
void quorum_check(const struct server *);

#endif
