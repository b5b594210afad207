/*
 * Puts core, disk, connections and time together.
 *
 *	proposals, messages, time -> core
 *	core -> entries: disk    messages: peers    committed entries: apply()
 *	disk: entries are durable -> core
 */
#include "catalogd/server/raft/raft_i.h"
#include "common/base/duration.h"
#include "common/base/rng.h"

#include <bsd/string.h>

#include <string.h>

#define WINDOW_BYTES (16u << 20)	/* applied entries kept for followers */
/*
 * Election timeout, times `raft_multiplier`, whose default is 5: a new leader
 * comes in half a second to one and a half.  Below the floor a busy disk would
 * look like a dead leader.
 */
#define MULTIPLIER 5
#define ELECTION_MS 150
#define ELECTION_MIN_MS 300
#define HEARTBEATS 5		/* in one election timeout */
#define SLICES 3		/* of applying, in one heartbeat interval */
#define PAUSE_MS 1
#define SKIP_MAX 16384		/* terms; see take_skip() */

/* ---- pauses between costly entries ---- */

/*
 * Call this after an entry was applied.  The time between entries counts
 * against the time spent on them, so only a run of costly entries is paused.
 */
static void
pause_if_busy(struct replica *r, uint64_t start_ns)
{
	uint64_t idle = start_ns - r->applied_ns;

	r->applied_ns = ev_hrtime();
	r->busy_ns -= idle < r->busy_ns ? idle : r->busy_ns;
	r->busy_ns += r->applied_ns - start_ns;
	if (r->busy_ns < (uint64_t)r->heartbeat_ms * NS_PER_MS / SLICES ||
	    !rcore_pause(r->core))
		return;
	r->busy_ns = 0;
	if (r->behind_ms == 0)
		r->behind_ms = ev_now(r->ev);
	ev_timer_set(r->pause, PAUSE_MS);
}

static void
on_pause_timer(void *arg)
{
	struct replica *r = arg;

	/* The first expiry is overdue, and can precede Raft's timer and I/O. */
	r->pause_ending = !r->pause_ending;
	if (r->pause_ending) {
		ev_timer_set(r->pause, PAUSE_MS);
		return;
	}
	rcore_resume(r->core, ev_now(r->ev));
	if (!rcore_behind(r->core))
		r->behind_ms = 0;
	replica_settle(r);
}

bool
replica_far_behind(const struct replica *r)
{
	return r->behind_ms != 0 &&
	    ev_now(r->ev) - r->behind_ms >= replica_election_ms(r);
}

/* ---- the core's effects ---- */

static bool
core_meta(uint64_t term, uint64_t vote, void *arg)
{
	struct replica *r = arg;

	r->meta.term = term;
	r->meta.vote = vote;
	disk_meta_write(r->disk, &r->meta);
	return disk_in_memory(r->disk);
}

static void
core_append(const struct log_entry *e, size_t n, void *arg)
{
	struct replica *r = arg;

	if (rcore_state(r->core) == RCORE_LEADER)
		replica_metrics_append(&r->metrics, e[n - 1].index, n);
	if (disk_in_memory(r->disk)) {
		r->mem_last = e[n - 1].index;
		return;
	}
	replica_level_append(r, e, n);
	disk_append(r->disk, e, n);
}

static void
core_send(uint64_t to, const struct peer_msg *m, void *arg)
{
	struct replica *r = arg;

	conns_send(r->peers, to, m);
}

static void
core_want_snapshot(void *arg)
{
	struct replica *r = arg;

	r->want_snapshot = true;
}

static void
core_apply(uint64_t index, const uint8_t *p, size_t len, void *tag, void *arg)
{
	struct replica *r = arg;
	uint64_t start_ns = ev_hrtime(), conf_index;
	size_t conf_len;

	(void)rcore_conf_bytes(r->core, &conf_len, &conf_index);
	if (conf_index == index)
		r->conf_index = index;
	replica_metrics_committed(&r->metrics, index);
	r->ops.apply(index, p, len, tag, r->ops.arg);
	replica_note_applied(r);
	pause_if_busy(r, start_ns);
}

static void
core_lost(void *tag, bool logged, void *arg)
{
	struct replica *r = arg;

	r->ops.lost(tag, logged, r->ops.arg);
}

/* ---- connections ---- */

void
replica_accept(struct replica *r, int fd, const char *from)
{
	conns_accept(r->peers, fd, from);
}

void
replica_dialed(struct replica *r, uint32_t id, int fd, const char *why)
{
	conns_dialed(r->peers, id, fd, why);
}

void
replica_dials_lost(struct replica *r)
{
	conns_dials_lost(r->peers);
}

static void
peer_dial(uint32_t id, const char *address, void *arg)
{
	struct replica *r = arg;

	r->ops.dial(id, address, r->ops.arg);
}

static bool
peer_where(uint64_t id, char *buf, size_t len, void *arg)
{
	struct replica *r = arg;
	struct replica_server s;
	struct rcore_server cs;
	unsigned i;

	for (i = 0; i < rcore_nservers(r->core); i++) {
		rcore_server(r->core, i, &cs);
		if (cs.id != id)
			continue;
		replica_describe(r, &cs, &s);
		if (r->ops.where(s.node_id, buf, len, r->ops.arg))
			return true;
		(void)strlcpy(buf, s.address, len);
		return s.address[0] != '\0';
	}
	return false;
}

static bool
peer_member(uint64_t id, void *arg)
{
	const struct replica *r = arg;

	return r->running && rcore_is_member(r->core, id);
}

static const char *
peer_refuses(uint64_t from, uint64_t term, void *arg)
{
	const struct replica *r = arg;

	return rcore_refusal(r->core, ev_now(r->ev), from, term);
}

static const char *
peer_receive(uint64_t from, const struct peer_msg *m, void *arg)
{
	struct replica *r = arg;
	struct peer_msg heartbeat;
	const char *why;

	if (!r->running)
		return NULL;
	/* The entries would only pile up.  The leader sends them again. */
	if (m->n > 0 && (replica_congested(r) || replica_far_behind(r))) {
		heartbeat = *m;
		heartbeat.n = 0;
		m = &heartbeat;
	}
	replica_count_stall(r, rcore_stall_ms(r->core, ev_now(r->ev), from, m));
	why = rcore_receive(r->core, ev_now(r->ev), from, m);
	if (!r->current && m->type == PEER_APPEND &&
	    m->term != r->goal_term && rcore_leader(r->core) == from) {
		r->goal_term = m->term;
		r->goal = m->commit;
	}
	if (m->type == PEER_APPEND && rcore_leader(r->core) == from)
		replica_note_commit(r, m->commit);
	replica_settle(r);
	return why;
}

void
replica_save_cluster(struct replica *r, uint64_t cluster)
{
	r->meta.cluster = cluster;
	disk_meta_write(r->disk, &r->meta);
	conns_set_cluster(r->peers, cluster);
}

static void
peer_cluster(uint64_t cluster, void *arg)
{
	replica_save_cluster(arg, cluster);
}

/* ---- together ---- */

void
replica_make_core(struct replica *r, const struct replica_conf *c)
{
	static const struct conns_ops pops = { peer_dial, peer_where,
	    peer_member, peer_receive, peer_refuses, replica_snap_begin,
	    replica_snap_add, replica_take_snapshot, replica_snap_drop,
	    peer_cluster, NULL, replica_hello_version };
	struct rcore_ops ops = { core_meta, core_append, core_send,
	    replica_send_snapshot, core_want_snapshot, core_apply, core_lost,
	    r };
	unsigned mult = c->multiplier == 0 ? MULTIPLIER : c->multiplier;
	struct conns_ops po = pops;
	struct rcore_conf rc;
	struct rng rng;

	rng_seed_os(&rng);
	memset(&rc, 0, sizeof(rc));
	rc.id = r->meta.id;
	rc.seed = (unsigned)rng_next(&rng);
	/* A new log has no earlier history with which it could collide. */
	if (r->meta.term > 1)
		rc.skip = rng_below(&rng, SKIP_MAX);
	rc.election_ms = ELECTION_MS * mult;
	if (rc.election_ms < ELECTION_MIN_MS)
		rc.election_ms = ELECTION_MIN_MS;
	rc.heartbeat_ms = rc.election_ms / HEARTBEATS;
	rc.rescued = (r->meta.flags & META_RESCUED) != 0;
	rc.window = WINDOW_BYTES;
	r->heartbeat_ms = rc.heartbeat_ms;
	r->core = rcore_new(&rc, &ops);
	r->timeout = ev_timer_new(r->ev, replica_on_timeout, r);
	r->pause = ev_timer_new(r->ev, on_pause_timer, r);
	r->turn = ev_job_new(r->ev, replica_on_turn, r);
	po.arg = r;
	r->peers = conns_new(r->ev, r->meta.id, str_or(c->datacenter, ""),
	    r->address, &po);
	conns_set_cluster(r->peers, r->meta.cluster);
	replica_watch_stalls(r);
}

unsigned
replica_election_ms(const struct replica *r)
{
	return r->heartbeat_ms * HEARTBEATS;
}
