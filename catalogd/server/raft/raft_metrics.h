/*
 * The metrics of Raft: elections, and on the leader the times until entries are
 * stored and committed.
 */
#ifndef CATALOGD_RAFT_RAFT_METRICS_H
#define CATALOGD_RAFT_RAFT_METRICS_H

#include <stddef.h>
#include <stdint.h>

#include "catalogd/server/raft/raft_core.h"

#define TIMED_BATCHES	32

/* A queue of the batches of entries that are being timed. */
struct batch_timer {
	struct timed_batch {
		uint64_t	last_index, entries, start_ns;
	}		batch[TIMED_BATCHES];
	size_t		first, n;
};

/* A zeroed struct is ready for use. */
struct replica_metrics {
	struct batch_timer	storing, committing;
	uint64_t		leader_ms;	/* when it became the leader */
};

/* Counts a change of the state. */
void replica_metrics_state(struct replica_metrics *, enum rcore_state from,
    enum rcore_state to, uint64_t now_ms);
/* Starts the timers for entries that the leader has appended. */
void replica_metrics_append(struct replica_metrics *, uint64_t last_index,
    size_t entries);
/* These stop the timers of the entries up to that index. */
void replica_metrics_stored(struct replica_metrics *, uint64_t index);
void replica_metrics_committed(struct replica_metrics *, uint64_t index);
/* On the leader, records how long each other voter has been silent. */
void replica_metrics_contact(const struct replica_metrics *,
    const struct rcore *, uint64_t now_ms);

#endif
