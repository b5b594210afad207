/*
 * Snapshots of the replicated log: writes one when the log has grown, sends the
 * newest one's file to a follower that needs it, and installs one that came
 * from the leader.
 */
#include "catalogd/server/raft/raft_i.h"

#include <sys/mman.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/privsep/condition.h"

/*
 * A snapshot is due after so many entries, or bytes, of log, but not before the
 * log has this part of the last one's bytes: else a write would cost more the
 * larger the state is.
 */
#define SNAPSHOT_ENTRIES 16384
#define SNAPSHOT_BYTES (64u << 20)
#define SNAPSHOT_PART 4
#define SNAPSHOT_RETRY_MS 30000	/* after one found no space */
#define REFUSE_MS 10000		/* after the leader's could not be written */

/*
 * A snapshot from the leader is received and loaded in memory, like the one on
 * disk at start.  The connection therefore never waits for the disk, and the
 * heartbeats on it get through.
 */
struct incoming {
	uint8_t	*p;		/* NULL: the bytes are discarded */
	size_t	 size, len;
};

/*
 * Nothing was applied since the last snapshot, so a follower that needs older
 * entries is sent that one.  libraft has to know that they are gone.
 */
static void
reuse_snapshot(struct replica *r)
{
	struct log_snapshot s;

	memset(&s, 0, sizeof(s));
	s.index = r->snap_index;
	s.term = r->snap_term;
	s.conf = rcore_conf_bytes(r->core, &s.conf_len, &s.conf_index);
	rcore_snapshot(r->core, ev_now(r->ev), &s);
}

/*
 * No process can be forked: the loop stands still while it makes the records.
 */
static void
dump_here(struct replica *r)
{
	struct wbuf data;

	log_warn("snapshot: cannot start the writer process");
	wb_init(&data, 0);
	r->ops.dump(&data, r->ops.arg);
	r->taking.data = data.p;
	r->taking.data_len = data.len;
	disk_snapshot_write(r->disk, &r->taking, &data);
}

void
replica_note_snapshot(struct replica *r, uint64_t index, uint64_t term,
    uint64_t size, uint64_t log)
{
	r->snap_bytes = size;
	r->snap_index = index;
	r->snap_term = term;
	r->snap_log = log;
}

/* Has the log grown enough since the newest snapshot? */
static bool
is_due(struct replica *r)
{
	uint64_t entries = rcore_applied(r->core) - r->snap_index;
	uint64_t log = disk_log_bytes(r->disk) - r->snap_log;

	/* Entries that the leader lacks could not be taken out of a snapshot. */
	if (!r->current && rcore_only_replayed(r->core))
		return false;
	/* After a downgrade, the earlier entries must leave the disk. */
	if (replica_level(r).downgraded != r->snap_level.downgraded)
		return true;
	return (entries >= SNAPSHOT_ENTRIES || log >= SNAPSHOT_BYTES) &&
	    log >= r->snap_bytes / SNAPSHOT_PART;
}

/* Returns true if a snapshot of the applied state replaces a damaged file. */
static bool
would_repair(const struct replica *r)
{
	uint64_t index;

	return disk_damaged(r->disk, &index) != NULL &&
	    rcore_applied(r->core) >= index;
}

void
replica_maybe_snapshot(struct replica *r)
{
	uint64_t applied = rcore_applied(r->core);
	const uint8_t *conf;
	size_t len;

	if (disk_in_memory(r->disk) || r->taking.index != 0 ||
	    r->installing.index != 0 || rcore_installing(r->core) ||
	    rcore_meta_pending(r->core) || rcore_diverged(r->core) ||
	    applied < RCORE_SNAPSHOT_MIN || ev_now(r->ev) < r->snap_retry_ms)
		return;
	if (applied == r->snap_index && !would_repair(r)) {
		if (r->want_snapshot && applied > 0)
			reuse_snapshot(r);
		r->want_snapshot = false;
		return;
	}
	if (!r->want_snapshot && !is_due(r) && !would_repair(r))
		return;
	r->want_snapshot = false;
	memset(&r->taking, 0, sizeof(r->taking));
	conf = rcore_conf_bytes(r->core, &len, &r->taking.conf_index);
	wb_reset(&r->taking_conf);
	wb_bytes(&r->taking_conf, conf, len);
	r->taking.index = applied;
	r->taking.term = rcore_applied_term(r->core);
	r->taking.conf = r->taking_conf.p;
	r->taking.conf_len = r->taking_conf.len;
	r->taking_log = disk_log_bytes(r->disk);
	r->taking_level = replica_level(r);
	log_info("snapshot: writing: index %llu",
	    (unsigned long long)r->taking.index);
	if (disk_snapshot_fork(r->disk, &r->taking, r->ops.dump,
	    r->ops.arg) == -1)
		dump_here(r);
}

/* The snapshot has become the newest one's file, or is of no use. */
static void
forget_install(struct replica *r)
{
	memset(&r->installing, 0, sizeof(r->installing));
	replica_snap_drop(r->received);
	r->received = NULL;
}

/* Has the leader's snapshot written, unless one of our own is in progress. */
static void
try_install(struct replica *r)
{
	struct log_snapshot *s = &r->installing;
	const struct incoming *in = r->received;

	if (in == NULL || r->taking.index != 0 || s->index != 0)
		return;
	if (log_snapshot_decode(in->p, in->len, s) == -1 || s->index == 0) {
		log_warnx("raft: the snapshot from the leader is corrupt; "
		    "requesting it again");
		forget_install(r);
	} else
		disk_snapshot_stage(r->disk, s, in->p, in->len);
}

void
replica_on_staged(bool ok, void *arg)
{
	struct replica *r = arg;

	if (!ok) {
		r->refuse_until_ms = ev_now(r->ev) + REFUSE_MS;
		forget_install(r);
	} else if (!r->running || !rcore_install(r->core, ev_now(r->ev),
	    r->install_from, r->install_term, &r->installing)) {
		disk_snapshot_discard(r->disk);
		forget_install(r);
	} else {
		log_info("snapshot: received from the leader: index %llu, %zu "
		    "bytes", (unsigned long long)r->installing.index,
		    r->received->len);
		replica_level_install(r);
		disk_snapshot_install(r->disk);
	}
	replica_settle(r);
}

void *
replica_snap_begin(uint64_t size, void *arg)
{
	struct replica *r = arg;
	struct incoming *in;
	void *p = NULL;

	if (disk_in_memory(r->disk) || size > SIZE_MAX / 2 ||
	    ev_now(r->ev) < r->refuse_until_ms)
		return NULL;
	/* The leader repeats a snapshot that takes long to install. */
	if (r->received == NULL && (p = mmap(NULL, (size_t)size, PROT_READ |
	    PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) == MAP_FAILED) {
		log_warn("raft: cannot allocate %llu bytes for the leader's "
		    "snapshot", (unsigned long long)size);
		return NULL;
	}
	in = xcalloc(1, sizeof(*in));
	in->p = p;
	in->size = (size_t)size;
	return in;
}

int
replica_snap_add(void *snap, const uint8_t *p, size_t n)
{
	struct incoming *in = snap;

	if (n > in->size - in->len) {
		errno = EFBIG;
		return -1;
	}
	if (in->p != NULL && n > 0)
		memcpy(in->p + in->len, p, n);
	in->len += n;
	return 0;
}

void
replica_snap_drop(void *snap)
{
	struct incoming *in = snap;

	if (in != NULL && in->p != NULL)
		munmap(in->p, in->size);
	free(in);
}

void
replica_take_snapshot(uint64_t from, uint64_t term, void *snap, void *arg)
{
	struct replica *r = arg;
	struct incoming *in = snap;

	if (!r->running || in->p == NULL || r->received != NULL) {
		replica_snap_drop(in);
		return;
	}
	r->received = in;
	r->install_from = from;
	r->install_term = term;
	try_install(r);
}

static void
finish_install(struct replica *r)
{
	struct log_snapshot *s = &r->installing;
	const char *why = "";

	if (r->ops.restore(s->index, s->data, s->data_len, &why,
	    r->ops.arg) == -1)
		fatalx("cannot load the leader's snapshot at index %llu: %s",
		    (unsigned long long)s->index, why);
	replica_note_snapshot(r, s->index, s->term, r->received->len,
	    disk_log_bytes(r->disk));
	replica_level_snapshot(r, replica_level(r));
	log_info("snapshot: installed: index %llu",
	    (unsigned long long)s->index);
	forget_install(r);
	rcore_installed(r->core, ev_now(r->ev));
}

void
replica_on_snapshotted(uint64_t index, uint64_t size, void *arg)
{
	struct replica *r = arg;
	uint64_t needed;

	if (index != 0)
		condition_clear(CONDITION_SAVE_FAILING, "catalog/raft");
	if (index == 0) {
		condition_fail(CONDITION_SAVE_FAILING, "catalog/raft",
		    "The last snapshot was not written, so the Raft log keeps "
		    "growing.");
		log_warnx("snapshot: cannot write index %llu; retrying in %d s",
		    (unsigned long long)r->taking.index,
		    SNAPSHOT_RETRY_MS / 1000);
		r->taking.index = 0;
		r->snap_retry_ms = ev_now(r->ev) + SNAPSHOT_RETRY_MS;
		try_install(r);
	} else if (r->installing.index == index)
		finish_install(r);
	else {
		replica_note_snapshot(r, index, r->taking.term, size,
		    r->taking_log);
		replica_level_snapshot(r, r->taking_level);
		log_info("snapshot: written: index %llu",
		    (unsigned long long)index);
		/* The damaged file could not be removed. */
		if (disk_damaged(r->disk, &needed) != NULL && index >= needed)
			r->snap_retry_ms = ev_now(r->ev) + SNAPSHOT_RETRY_MS;
		rcore_snapshot(r->core, ev_now(r->ev), &r->taking);
		r->taking.index = 0;
		r->want_snapshot = false;
		try_install(r);
	}
	replica_settle(r);
}

void
replica_send_snapshot(uint64_t to, void *arg)
{
	struct replica *r = arg;
	struct disk_reader *reader;
	struct peer_msg m;

	if (r->snap_index == 0) {
		r->want_snapshot = true;
		return;
	}
	if (would_repair(r) || conns_snapshot_busy(r->peers, to, r->snap_index))
		return;
	memset(&m, 0, sizeof(m));
	m.type = PEER_SNAP_BEGIN;
	m.term = rcore_term(r->core);
	m.index = r->snap_index;
	m.index_term = r->snap_term;
	m.size = r->snap_bytes;
	reader = disk_reader_new(r->disk, r->snap_index, r->snap_term);
	if (reader != NULL)
		conns_send_snapshot(r->peers, to, &m, reader);
}
