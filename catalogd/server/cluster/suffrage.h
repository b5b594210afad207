/*
 * Autopilot's decisions about which Raft peers vote.  These are pure functions
 * of the leader's view of its peers.
 *
 * A read replica is a server that is configured not to vote.  A voter that is
 * restarted as one keeps its vote until the others can do without it.
 */
#ifndef CATALOGD_SERVER_CLUSTER_SUFFRAGE_H
#define CATALOGD_SERVER_CLUSTER_SUFFRAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What a server is configured as. */
enum suffrage_role {
	ROLE_VOTER,
	ROLE_REPLICA,
	ROLE_UNCONFIRMED	/* gossip and the server itself disagree */
};

struct suffrage_peer {
	enum suffrage_role role;
	bool		 voter;		/* in the Raft configuration */
	bool		 leader;
	bool		 healthy, dead;
	bool		 settled;	/* so for the stabilization time */
	uint64_t	 match;		/* its last log index */
};

struct suffrage_policy {
	bool		 remove_dead;
	uint64_t	 min_voters;
};

enum suffrage_action {
	SUFFRAGE_NONE,
	SUFFRAGE_PROMOTE,
	SUFFRAGE_REMOVE,
	SUFFRAGE_TRANSFER,	/* make the peer the leader */
	SUFFRAGE_DEMOTE,
	SUFFRAGE_WAIT		/* the peer is a replica that must still vote */
};

struct suffrage_step {
	enum suffrage_action action;
	size_t		 peer;		/* an index into the peers */
	const char	*why;		/* static; for SUFFRAGE_WAIT */
};

/* Returns the next change.  Raft allows only one at a time. */
struct suffrage_step suffrage_next(const struct suffrage_peer *, size_t n,
    const struct suffrage_policy *);

#endif
