/*
 * The rule by which a server with -dev becomes a client.
 *
 * Its log is in memory and is never replicated, so it cannot share a cluster.
 * It yields to a real server that has a log, and to a dev agent that has started
 * earlier.  One that shows a backup never yields.
 */
#ifndef GOSSIPD_DEV_YIELD_H
#define GOSSIPD_DEV_YIELD_H

struct gossipd;

/*
 * Sends IMSG_YIELD if a server has changed since the last call, and this agent
 * must now become a client.  discod then restarts this process.
 */
void dev_yield_review(struct gossipd *);

#endif
