/*
 * Path checks: they find the faults of the network path to a member that
 * failure detection hides, and compare the two clocks.
 *
 * A check begins after every fifth probe that succeeded, and after a probe that
 * succeeded only through other members or over TCP.  Once per probe interval it
 * sends a ping of the largest packet size and then a small one, or else a small
 * one and one over TCP.  A fault is reported when the first ping is lost and
 * the second is acknowledged PATH_ROUNDS times in a row.  A member that is slow
 * or paused cannot cause that.  A check that finds nothing ends at once.
 *
 * TCP sends larger packets than gossip.  If the route allows that, the large
 * ping therefore has its full size, and both sizes are sent after a loss.
 *
 * The pings are ordinary ones with an additional field, which Consul ignores.
 * Only a member that has just replied over UDP gets a large one.
 */
#ifndef GOSSIPD_SWIM_PATH_H
#define GOSSIPD_SWIM_PATH_H

#include "gossipd/swim/swim.h"

#define PATHS_MAX	4	/* checks at one time */
#define PATH_ROUNDS	8
#define PATH_SKEW_MS	10000	/* smaller differences are not reported */
/* Each node is probed about once per interval, in a pool of any size. */
#define UNPROBED_ROUNDS	20

enum path_fault { PATH_FINE, PATH_NO_UDP, PATH_NO_LARGE, PATH_NO_FULL };

/* What a check has found so far. */
struct path_result {
	struct ident	*id;		/* the member; NULL: no check */
	/* Its clock is at least this far ahead (or behind, if negative). */
	int64_t		 skew_ms;
	enum path_fault	 fault;
	bool		 heard;		/* its datagrams arrive nevertheless */
};

/* Returns result i of PATHS_MAX, valid until the next input or tick. */
const struct path_result *swim_path_result(const struct swim *, size_t i);
/*
 * Returns true if other members reply to this node, but none has pinged it for
 * UNPROBED_ROUNDS probe intervals.
 */
bool swim_is_unprobed(const struct swim *);
/* Records a ping for this node.  The owner calls it for those over TCP. */
void swim_count_ping(struct swim *);
/* Returns the number of pings that this node has received. */
uint64_t swim_pings(const struct swim *);

#endif
