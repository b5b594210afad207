/*
 * The metrics of Raft.  See raft_metrics.h.
 */
#include "catalogd/server/raft/raft_metrics.h"
#include "common/base/duration.h"
#include "common/net/ev.h"
#include "common/privsep/metric.h"

/* In a full queue, the newest batch takes the new entries too. */
static void
timer_start(struct batch_timer *t, const struct timed_batch *new)
{
	struct timed_batch	*b;

	if (t->n < TIMED_BATCHES) {
		t->batch[(t->first + t->n++) % TIMED_BATCHES] = *new;
		return;
	}
	b = &t->batch[(t->first + t->n - 1) % TIMED_BATCHES];
	b->last_index = new->last_index;
	b->entries += new->entries;
}

static void
timer_stop(struct batch_timer *t, uint64_t index, enum metric id)
{
	const struct timed_batch	*b;

	while (t->n > 0 && (b = &t->batch[t->first])->last_index <= index) {
		metric_add(id, 0, (double)(ev_hrtime() - b->start_ns) /
		    NS_PER_MS, b->entries);
		t->first = (t->first + 1) % TIMED_BATCHES;
		t->n--;
	}
}

void
replica_metrics_state(struct replica_metrics *m, enum rcore_state from,
    enum rcore_state to, uint64_t now_ms)
{
	if (to != RCORE_LEADER)
		m->storing.n = m->committing.n = 0;
	if (to == RCORE_FOLLOWER)
		metric_count(METRIC_RAFT_FOLLOWER);
	/* A single voter wins its election before the state is polled. */
	if (to == RCORE_CANDIDATE ||
	    (to == RCORE_LEADER && from != RCORE_CANDIDATE))
		metric_count(METRIC_RAFT_CANDIDATE);
	if (to == RCORE_LEADER) {
		metric_count(METRIC_RAFT_LEADER);
		m->leader_ms = now_ms;
	}
}

void
replica_metrics_append(struct replica_metrics *m, uint64_t last_index,
    size_t entries)
{
	struct timed_batch	b = { last_index, entries, ev_hrtime() };

	timer_start(&m->committing, &b);
	/* Consul counts commits by entry, but writes by batch. */
	b.entries = 1;
	timer_start(&m->storing, &b);
}

void
replica_metrics_stored(struct replica_metrics *m, uint64_t index)
{
	timer_stop(&m->storing, index, METRIC_RAFT_DISPATCH);
}

void
replica_metrics_committed(struct replica_metrics *m, uint64_t index)
{
	timer_stop(&m->committing, index, METRIC_RAFT_COMMIT);
}

void
replica_metrics_contact(const struct replica_metrics *m,
    const struct rcore *core, uint64_t now_ms)
{
	struct rcore_server	s;
	uint64_t		heard_ms;

	if (rcore_state(core) != RCORE_LEADER || m->leader_ms == 0)
		return;
	for (unsigned i = 0; i < rcore_nservers(core); i++) {
		rcore_server(core, i, &s);
		if (!s.voter || s.id == rcore_leader(core))
			continue;
		heard_ms = s.heard_ms != 0 ? s.heard_ms : m->leader_ms;
		metric_add(METRIC_RAFT_CONTACT, 0, (double)(now_ms - heard_ms),
		    1);
	}
}
