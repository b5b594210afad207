/*
 * One server's part of the replicated log, as the rest of catalogd uses it: see
 * raft.h.  raft_parts.c has what core, disk and connections tell each other.
 */
#include "catalogd/server/raft/raft_i.h"

#include <bsd/string.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/raft/raft_recover.h"
#include "common/base/log.h"
#include "common/net/writer.h"
#include "common/privsep/metric.h"

/* A write that takes this long is stalled.  A slow disk stays well below. */
#define STALL_MS	3000
/* After a failed write, the other voters have this long to commit without us. */
#define FAILING_MS	1000
#define BACKLOG_MAX	(128u << 20)	/* bytes of entries that await a sync */

/* ---- addresses: "NODE-ID 10.0.0.1:8300" ---- */

static void
format_address(const struct replica_server *s, char *buf, size_t len)
{
	snprintf(buf, len, "%s %s", s->node_id, s->address);
}

static void
parse_address(const char *text, struct replica_server *s)
{
	const char *space = strchr(text, ' ');
	size_t n = space != NULL ? (size_t)(space - text) : strlen(text);

	snprintf(s->node_id, sizeof(s->node_id), "%.*s", (int)n, text);
	(void)strlcpy(s->address, space != NULL ? space + 1 : "",
	    sizeof(s->address));
}

/* ---- after each event ---- */

static void
set_timeout(struct replica *r)
{
	uint64_t at, now = ev_now(r->ev);

	if (!r->running)
		return;
	at = rcore_timeout(r->core);
	ev_timer_set(r->timeout, at > now ? at - now : 1);
}

static void
forget_removed(struct replica *r)
{
	uint64_t id[REPLICA_SERVERS_MAX];
	struct rcore_server s;
	unsigned i, n = rcore_nservers(r->core);

	for (i = 0; i < n && i < NELEM(id); i++) {
		rcore_server(r->core, i, &s);
		id[i] = s.id;
	}
	conns_keep_only(r->peers, id, i);
}

/*
 * A leader that was just elected does not know yet how far its log is
 * committed.  So an entry of its own term has to be among those applied.
 */
static bool
caught_up(const struct replica *r)
{
	return rcore_established(r->core) || (r->goal_term != 0 &&
	    rcore_applied_term(r->core) >= r->goal_term &&
	    rcore_applied(r->core) >= r->goal);
}

void
replica_settle(struct replica *r)
{
	if (rcore_broken(r->core) != NULL)
		fatalx("raft: %s", rcore_broken(r->core));
	set_timeout(r);
	/* Up to this size, entries are cheaper to send than the snapshot. */
	rcore_extend_window(r->core, r->snap_bytes);
	if (r->mem_last != 0 || r->established != rcore_established(r->core) ||
	    r->leader != rcore_leader(r->core) ||
	    r->state != rcore_state(r->core) ||
	    r->diverged != replica_diverged(r) ||
	    r->nservers != rcore_nservers(r->core) ||
	    r->confirmed != rcore_confirmed(r->core) ||
	    r->conf_index != 0 || (!r->current && caught_up(r)))
		ev_job_set(r->turn);
	replica_maybe_snapshot(r);
}

static void
log_state(struct replica *r)
{
	static const char *const names[] = { "follower", "candidate",
	    "leader" };
	enum rcore_state state = rcore_state(r->core);

	if (state == r->state)
		return;
	log_info("raft: %s in term %llu", names[state],
	    (unsigned long long)rcore_term(r->core));
	replica_metrics_state(&r->metrics, r->state, state, ev_now(r->ev));
	r->state = state;
}

/*
 * Connects to all servers now: an election that has to dial first takes twice
 * the time.
 */
static void
connect_all(struct replica *r)
{
	struct rcore_server s;
	unsigned i;

	for (i = 0; i < rcore_nservers(r->core); i++) {
		rcore_server(r->core, i, &s);
		if (s.id != r->meta.id)
			conns_connect(r->peers, s.id);
	}
}

static void
tell_changes(struct replica *r)
{
	struct replica_server s;
	uint64_t leader = rcore_leader(r->core);
	bool established = rcore_established(r->core);

	log_state(r);
	if (!r->current && caught_up(r)) {
		r->current = true;
		r->ops.current(r->ops.arg);
	}
	if (leader != r->leader || r->nservers != rcore_nservers(r->core) ||
	    r->conf_index != 0) {
		if (leader != r->leader && leader != 0 &&
		    leader != r->meta.id && replica_leader(r, &s))
			log_info("raft: leader is %s in term %llu", s.address,
			    (unsigned long long)rcore_term(r->core));
		r->leader = leader;
		if (r->conf_index != 0)
			forget_removed(r);
		r->nservers = rcore_nservers(r->core);
		r->conf_index = 0;
		connect_all(r);
		r->ops.changed(r->ops.arg);
	}
	if (r->diverged != replica_diverged(r)) {
		r->diverged = true;
		log_errorx("raft: the leader lacks committed entries up to "
		    "index %llu, so another server's disk has lost synced data",
		    (unsigned long long)rcore_applied(r->core));
		r->ops.changed(r->ops.arg);
	}
	if (established != r->established) {
		r->established = established;
		r->lagging = false;
		r->ops.established(established, r->ops.arg);
	}
	if (r->confirmed != rcore_confirmed(r->core)) {
		r->confirmed = rcore_confirmed(r->core);
		r->ops.confirmed(r->confirmed, r->ops.arg);
	}
}

void
replica_on_turn(void *arg)
{
	struct replica *r = arg;

	if (!r->running)
		return;
	replica_flush(r);
	tell_changes(r);
	replica_settle(r);
}

/* ---- a disk in trouble ---- */

/* Returns how long the current write has been waiting for the disk. */
static uint64_t
disk_wait_ms(const struct replica *r)
{
	struct writer_stats st = { 0 };

	if (!disk_in_memory(r->disk))
		writer_stats(disk_writer(r->disk), &st);
	return st.busy_ms;
}

/* Returns true while a write is stalled, and logs each change of that. */
static bool
check_stall(struct replica *r)
{
	uint64_t wait_ms = disk_wait_ms(r);
	bool stalled = wait_ms >= STALL_MS;

	if (stalled && !r->stalled)
		log_warnx("raft: the disk has stalled; a write has been "
		    "waiting for %llu ms", (unsigned long long)wait_ms);
	else if (!stalled && r->stalled)
		log_info("raft: the disk responds again");
	return r->stalled = stalled;
}

/*
 * A leader whose disk fails or stalls transfers leadership, but only if the
 * others have shown that they can commit without it.  Otherwise it remains the
 * leader and serves reads.  A follower needs no such care, because it starts no
 * election while it has unsynced data.
 */
static void
check_disk(struct replica *r)
{
	uint64_t to;

	if (!check_stall(r) && disk_error(r->disk) == 0)
		return;
	if (replica_write_error(r) != 0)
		r->ops.unwritable(r->ops.arg);
	if (rcore_transferring(r->core) || (to = rcore_successor(r->core)) == 0)
		return;
	if (rcore_transfer(r->core, ev_now(r->ev), to) == 0)
		log_warnx("raft: transferring leadership because this server "
		    "cannot write its log");
}

void
replica_on_disk_error(void *arg)
{
	struct replica *r = arg;
	int error = disk_error(r->disk);

	r->error_ms = ev_now(r->ev);
	if (error == ENOSPC || error == EDQUOT)
		log_errorx("raft: the disk is full; rejecting writes until "
		    "space is freed");
	else if (error == ESTALE)
		log_errorx("raft: the log's files were removed or replaced; "
		    "rejecting writes; do not restart this server before you "
		    "have run \"discoctl doctor\"");
	else if (error != 0)
		log_errorx("raft: the disk is failing; rejecting writes until "
		    "it works again");
	else
		log_info("raft: the disk is writable again; accepting writes");
	if (!r->running)
		return;
	/* The others need an entry to show that they can commit without us. */
	if (error != 0 && disk_backlog(r->disk) == 0 && !replica_alone(r)) {
		rcore_propose_noop(r->core);
		ev_job_set(r->turn);
	}
	check_disk(r);
	replica_settle(r);
}

void
replica_set_displaced(struct replica *r, bool displaced)
{
	disk_set_displaced(r->disk, displaced);
}

bool
replica_lost_file(const struct replica *r, char *buf, size_t len)
{
	return disk_lost_file(r->disk, buf, len);
}

const char *
replica_damaged_file(const struct replica *r)
{
	return disk_damaged(r->disk, NULL);
}

const char *
replica_strerror(int error)
{
	return error != ESTALE ? writer_strerror(error) :
	    "its files were removed or replaced; do not restart that server, "
	    "save a backup with \"discoctl snapshot save\", and run "
	    "\"discoctl doctor\"";
}

bool
replica_congested(const struct replica *r)
{
	return disk_backlog(r->disk) >= BACKLOG_MAX;
}

int
replica_disk_error(const struct replica *r)
{
	return disk_error(r->disk);
}

bool
replica_can_store(const struct replica *r)
{
	return disk_error(r->disk) == 0 && disk_probe_error(r->disk) == 0 &&
	    replica_damaged_file(r) == NULL &&
	    disk_wait_ms(r) < REPLICA_STORE_MS;
}

int
replica_write_error(const struct replica *r)
{
	if (replica_congested(r))
		return WRITER_EFULL;
	/* A leader that is about to hand over does not need its own disk. */
	if (disk_error(r->disk) == 0 || rcore_successor(r->core) != 0)
		return 0;
	if (!replica_alone(r) && ev_now(r->ev) - r->error_ms < FAILING_MS)
		return 0;
	return disk_error(r->disk);
}

void
replica_note_commit(struct replica *r, uint64_t commit)
{
	bool was = r->lagging;

	/* A follower's timer does not expire while it hears its leader. */
	if (r->stalled)
		check_stall(r);
	if (rcore_applied(r->core) >= commit)
		r->lagging = false;
	else if (check_stall(r) || disk_error(r->disk) != 0 ||
	    replica_far_behind(r))
		r->lagging = true;
	if (!r->lagging)
		r->level_ms = ev_now(r->ev);
	if (r->lagging == was)
		return;
	if (!r->lagging) {
		log_info("raft: caught up with the leader");
		return;
	}
	log_warnx("raft: behind the leader because this server cannot %s; "
	    "forwarding stale reads", replica_far_behind(r) ?
	    "apply entries fast enough" : "write its log");
	r->ops.unwritable(r->ops.arg);
}

bool
replica_lagging(const struct replica *r)
{
	uint64_t leader = rcore_leader(r->core);

	return r->lagging && leader != 0 && leader != r->meta.id;
}

void
replica_on_timeout(void *arg)
{
	struct replica *r = arg;

	if (!r->running)
		return;
	/* A candidate's timeout starts another election. */
	if (rcore_state(r->core) == RCORE_CANDIDATE &&
	    ev_now(r->ev) >= rcore_timeout(r->core))
		metric_count(METRIC_RAFT_CANDIDATE);
	rcore_tick(r->core, ev_now(r->ev));
	/* Proposals that waited for a transfer which has failed. */
	rcore_flush(r->core, ev_now(r->ev));
	check_disk(r);
	replica_settle(r);
}

/* ---- proposing ---- */

int
replica_propose(struct replica *r, const uint8_t *p, size_t len, void *tag)
{
	if (!r->running || len > REPLICA_ENTRY_MAX ||
	    rcore_propose(r->core, p, len, tag) == -1)
		return -1;
	metric_count(METRIC_RAFT_APPLY);
	ev_job_set(r->turn);
	return 0;
}

void
replica_record_commit(struct replica *r)
{
	rcore_record_commit(r->core);
	ev_job_set(r->turn);
}

void
replica_flush(struct replica *r)
{
	uint64_t last;

	if (!r->running)
		return;
	rcore_flush(r->core, ev_now(r->ev));
	if ((last = r->mem_last) != 0) {
		r->mem_last = 0;
		rcore_persisted(r->core, ev_now(r->ev), last);
	}
	replica_settle(r);
}

uint64_t
replica_confirm(struct replica *r)
{
	uint64_t number;

	number = rcore_confirm(r->core, ev_now(r->ev));
	replica_settle(r);
	return number;
}

struct witness
replica_witness(const struct replica *r)
{
	return r->running ? rcore_witness(r->core) : (struct witness){ 0 };
}

bool
replica_witnessed(const struct replica *r, const struct witness *w)
{
	return r->running && rcore_witnessed(r->core, w);
}

/* ---- membership ---- */

uint64_t
replica_id(const struct replica *r)
{
	return r->meta.id;
}

uint64_t
replica_cluster(const struct replica *r)
{
	return r->meta.cluster;
}

bool
replica_in_memory(const struct replica *r)
{
	return disk_in_memory(r->disk);
}

void
replica_describe(const struct replica *r, const struct rcore_server *cs,
    struct replica_server *s)
{
	memset(s, 0, sizeof(*s));
	parse_address(cs->address, s);
	s->id = cs->id;
	s->voter = cs->voter;
	s->self = cs->id == r->meta.id;
	s->leader = cs->id == rcore_leader(r->core);
	s->match = cs->match;
	s->heard_ms = cs->heard_ms;
	s->snapshots = conns_snapshots_sent(r->peers, cs->id);
	if (s->self) {
		if (s->address[0] == '\0')
			(void)strlcpy(s->address, r->address,
			    sizeof(s->address));
	}
}

size_t
replica_servers(const struct replica *r, struct replica_server *s, size_t max)
{
	struct rcore_server cs;
	unsigned i, n;

	if (!r->running)
		return 0;
	n = rcore_nservers(r->core);
	for (i = 0; i < n && i < max; i++) {
		rcore_server(r->core, i, &cs);
		replica_describe(r, &cs, &s[i]);
	}
	return i;
}

uint8_t *
replica_encode(const struct replica_server *s, size_t n, size_t *len)
{
	struct rcore_member m[REPLICA_SERVERS_MAX];
	char text[REPLICA_SERVERS_MAX][192];
	size_t i;

	if (n > REPLICA_SERVERS_MAX)
		return NULL;
	for (i = 0; i < n; i++) {
		format_address(&s[i], text[i], sizeof(text[i]));
		m[i].id = s[i].id;
		m[i].address = text[i];
		m[i].voter = s[i].voter;
	}
	return rcore_conf_encode(m, n, len);
}

int
replica_change(struct replica *r, const struct replica_server *s, size_t n)
{
	size_t len;
	uint8_t *p;
	int rc;

	if (!r->running || disk_in_memory(r->disk) ||
	    (p = replica_encode(s, n, &len)) == NULL)
		return -1;
	rc = rcore_change(r->core, ev_now(r->ev), p, len);
	free(p);
	if (rc == 0)
		forget_removed(r);
	replica_settle(r);
	return rc;
}

int
replica_transfer(struct replica *r, uint64_t to)
{
	int rc;

	if (!r->running)
		return -1;
	rc = rcore_transfer(r->core, ev_now(r->ev), to);
	replica_settle(r);
	return rc;
}

void
replica_recover_alone(struct replica *r, const char *record,
    void (*done)(void *, int), void *arg)
{
	recover_alone(disk_writer(r->disk), r->dir, r->node_id, r->address,
	    record, done, arg);
}

/* ---- looking ---- */

bool
replica_established(const struct replica *r)
{
	return r->established;
}

bool
replica_leader(const struct replica *r, struct replica_server *s)
{
	uint64_t id = r->running ? rcore_leader(r->core) : 0;
	struct rcore_server cs;
	unsigned i;

	for (i = 0; id != 0 && i < rcore_nservers(r->core); i++) {
		rcore_server(r->core, i, &cs);
		if (cs.id == id) {
			replica_describe(r, &cs, s);
			return true;
		}
	}
	return false;
}

bool
replica_alone(const struct replica *r)
{
	struct rcore_server s;
	unsigned i;

	for (i = 0; i < rcore_nservers(r->core); i++) {
		rcore_server(r->core, i, &s);
		if (s.voter && s.id != r->meta.id)
			return false;
	}
	return r->established;
}

bool
replica_current(const struct replica *r)
{
	return r->current;
}

bool
replica_diverged(const struct replica *r)
{
	return rcore_diverged(r->core) && !rcore_behind(r->core);
}

void
replica_set_rescued(struct replica *r)
{
	r->meta.flags |= META_RESCUED;
	disk_stop(r->disk, &r->meta);
}

bool
replica_recovering(const struct replica *r)
{
	return r->recovery_term != 0 && !r->current &&
	    rcore_last_term(r->core) == r->recovery_term;
}

bool
replica_last_contact(const struct replica *r, uint64_t *ms)
{
	uint64_t heard = r->lagging && r->level_ms != 0 ? r->level_ms :
	    rcore_leader_heard(r->core);

	*ms = 0;
	if (r->established)
		return true;
	if (heard == 0)
		return false;
	/* What the leader has said since then is not in the state yet. */
	if (r->behind_ms != 0 && r->behind_ms < heard)
		heard = r->behind_ms;
	*ms = ev_now(r->ev) - heard;
	return true;
}

bool
replica_last_leader(const struct replica *r, uint64_t *ms)
{
	uint64_t heard = rcore_leader_heard(r->core);

	*ms = ev_now(r->ev) - heard;
	return heard != 0;
}

void
replica_sample_contact(const struct replica *r)
{
	if (r->running)
		replica_metrics_contact(&r->metrics, r->core, ev_now(r->ev));
}

void
replica_stats(const struct replica *r, struct replica_stats *st)
{
	static const char *const names[] = { "Follower", "Candidate",
	    "Leader" };
	struct rcore_server s;
	size_t len;
	unsigned i;

	memset(st, 0, sizeof(*st));
	st->state = names[rcore_state(r->core)];
	st->heartbeat_ms = r->heartbeat_ms;
	if (!r->running)
		return;
	st->term = rcore_term(r->core);
	st->last_index = rcore_last_index(r->core);
	st->data_index = st->last_index;
	st->data_term = rcore_last_term(r->core);
	if (replica_recovering(r)) {
		st->data_index--;
		st->data_term -= RECOVER_TERM_STEP;
	}
	st->commit = rcore_commit(r->core);
	st->applied = rcore_applied(r->core);
	st->snapshot_index = r->snap_index;
	st->snapshot_term = r->snap_term;
	st->snapshot_bytes = r->snap_bytes;
	(void)rcore_conf_bytes(r->core, &len, &st->conf_index);
	st->servers = rcore_nservers(r->core);
	for (i = 0; i < st->servers; i++) {
		rcore_server(r->core, i, &s);
		if (s.voter)
			st->voters++;
	}
	st->pending = rcore_pending(r->core);
}
