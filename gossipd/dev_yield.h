/*
 * The rule by which a server with -dev becomes a client.
 *
 * Its log is in memory and is never replicated, so it cannot share a cluster.
 * It yields to a real server that has a log, and to a dev agent that has started
 * earlier.  One that shows a backup never yields.
 *
 * Gossip lists a dead server as alive for a while, so the server must first
 * answer a ping with its name.
 */
#ifndef GOSSIPD_DEV_YIELD_H
#define GOSSIPD_DEV_YIELD_H

#include "gossipd/swim/ident.h"

struct gossipd;
struct pool;

struct dev_yield {
	bool		due;		/* Set it when a server changes. */
	uint64_t	next_ping_ns;
	struct gaddr	answered;	/* the server to yield to, or empty */
};

/*
 * Pings the servers to which this agent must yield, and returns true while none
 * has answered.  After an answer it sends IMSG_YIELD, and discod restarts this
 * process.
 */
bool dev_yield_review(struct gossipd *);
/* Notes that a member has answered a ping over TCP. */
void dev_yield_acked(struct pool *, const struct ident *);

#endif
