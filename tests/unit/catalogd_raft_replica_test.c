/*
 * A replica on disk: what it brings back, what it refuses, and what snapshots
 * drop.
 */
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/raft/raft.h"
#include "catalogd/server/raft/raft_log.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

struct bench {
	struct ev	*ev;
	struct replica	*r;
	char		 dir[64];
	uint64_t	 sum, n;	/* the state: of all entries, */
	size_t		 more;		/* and so many bytes */
	uint64_t	 want;
	size_t		 acked, dumps;
	bool		 established;
	const struct replica_state *state;	/* to begin with; NULL: none */
};

static void
on_apply(uint64_t index, const uint8_t *p, size_t len, void *tag, void *arg)
{
	struct bench *w = arg;

	(void)index;
	if (len == 0)
		return;
	w->sum = hash_bytes(p, len, w->sum);
	w->n++;
	if (tag != NULL)
		w->acked++;
	if (w->want != 0 && w->n >= w->want)
		ev_stop(w->ev);
}

static void
on_lost(void *tag, bool logged, void *arg)
{
	(void)tag;
	(void)logged;
	(void)arg;
	ck_abort_msg("lost");
}

static void
on_established(bool established, void *arg)
{
	struct bench *w = arg;

	w->established = established;
	ev_stop(w->ev);
}

static void
on_dump(struct wbuf *b, void *arg)
{
	struct bench *w = arg;

	w->dumps++;
	wb_u64(b, w->sum);
	wb_u64(b, w->n);
	memset(wb_reserve(b, w->more), 0, w->more);
}

static int
on_restore(uint64_t index, const uint8_t *p, size_t len, const char **why,
    void *arg)
{
	struct bench *w = arg;
	struct rbuf r;

	(void)index;
	rb_init(&r, p, len);
	w->sum = rb_u64(&r);
	w->n = rb_u64(&r);
	(void)rb_bytes(&r, w->more);
	*why = r.err;
	return rb_done(&r) ? 0 : -1;
}

static void
on_changed(void *arg)
{
	(void)arg;
}

static bool
try_start(struct bench *w, char *err, size_t len)
{
	struct replica_ops ops = { .apply = on_apply, .lost = on_lost,
	    .established = on_established, .current = on_changed,
	    .changed = on_changed, .unwritable = on_changed,
	    .dump = on_dump, .restore = on_restore, .arg = w };
	struct replica_conf c = { .dir = w->dir, .shown = w->dir,
	    .node_id = "me", .bootstrap = w->state == NULL,
	    .state = w->state, .multiplier = 1 };

	w->sum = w->n = w->acked = w->want = 0;
	w->established = false;
	w->r = replica_start(w->ev, &c, &ops, err, len);
	return w->r != NULL;
}

static void
start(struct bench *w)
{
	char err[512];

	if (!try_start(w, err, sizeof(err)))
		ck_abort_msg("%s", err);
	while (!w->established)
		unit_loop(w->ev, 100);
}

static void
setup(struct bench *w)
{
	log_set_level(LOG_L_ERR);
	memset(w, 0, sizeof(*w));
	w->ev = ev_new();
	unit_dir_make(w->dir, sizeof(w->dir));
}

static void
stop(struct bench *w)
{
	replica_free(w->r);
	w->r = NULL;
}

static void
teardown(struct bench *w)
{
	stop(w);
	ev_free(w->ev);
	unit_dir_remove(w->dir);
}

/* n entries of len bytes, waited for. */
static void
write_entries(struct bench *w, size_t n, size_t len)
{
	uint8_t *p;
	size_t i;

	p = xcalloc(1, len);
	w->want = w->n + n;
	for (i = 0; i < n; i++) {
		memcpy(p, &i, sizeof(i) < len ? sizeof(i) : len);
		ck_assert_int_eq(replica_propose(w->r, p, len, w), 0);
		if (i % 512 == 511)
			replica_flush(w->r);
	}
	unit_loop(w->ev, UNIT_HANG_MS);
	ck_assert_uint_eq(w->n, w->want);
	free(p);
}

START_TEST(restart_replays_the_same_state)
{
	struct replica_stats st;
	struct bench w;
	uint64_t sum, n;
	int i;

	setup(&w);
	start(&w);
	for (i = 0; i < 5; i++)
		write_entries(&w, 10, 33);
	ck_assert_uint_eq(w.acked, 50);
	sum = w.sum;
	n = w.n;
	replica_stats(w.r, &st);
	ck_assert_uint_eq(st.applied, st.last_index);
	stop(&w);
	start(&w);
	ck_assert_uint_eq(w.n, n);
	ck_assert_uint_eq(w.sum, sum);
	ck_assert_uint_eq(w.acked, 0);
	teardown(&w);
}
END_TEST

/* The metadata say that it was stopped in order: as if it had not been. */
static void
crashed(struct bench *w)
{
	struct log_meta m;
	struct wbuf b;
	char path[128], *p;
	size_t len;

	snprintf(path, sizeof(path), "%s/meta", w->dir);
	ck_assert_ptr_nonnull(p = file_read(path, 4096, &len));
	ck_assert_int_eq(log_meta_decode((uint8_t *)p, len, &m), 0);
	free(p);
	ck_assert_uint_ne(m.last, 0);
	m.last = 0;
	wb_init(&b, 0);
	log_meta_encode(&b, &m);
	ck_assert_int_eq(file_write_atomic(path, b.p, b.len, 0600), 0);
	wb_free(&b);
}

START_TEST(torn_tail_is_cut)
{
	struct bench w;
	struct stat sb;
	char log[512];

	setup(&w);
	start(&w);
	write_entries(&w, 1, 100);
	write_entries(&w, 1, 100);
	stop(&w);
	ck_assert_uint_eq(unit_dir_files(w.dir, "log-", log, sizeof(log)), 1);
	ck_assert_int_eq(stat(log, &sb), 0);
	ck_assert_int_eq(truncate(log, sb.st_size - 7), 0);
	crashed(&w);
	start(&w);
	ck_assert_uint_eq(w.n, 1);
	/* And goes on behind the cut. */
	write_entries(&w, 3, 50);
	stop(&w);
	start(&w);
	ck_assert_uint_eq(w.n, 4);
	teardown(&w);
}
END_TEST

/* What a crash leaves has zeros behind its records; a stop leaves none. */
START_TEST(space_ahead_survives_a_crash_and_is_given_back_at_a_stop)
{
	size_t running, stopped, i;
	char log[512], *p;
	struct stat sb;
	struct bench w;

	setup(&w);
	start(&w);
	for (i = 0; i < 3; i++)
		write_entries(&w, 1, 100);
	ck_assert_uint_eq(unit_dir_files(w.dir, "log-", log, sizeof(log)), 1);
	ck_assert_ptr_nonnull(p = file_read(log, 1 << 20, &running));
	stop(&w);
	ck_assert_int_eq(stat(log, &sb), 0);
	stopped = (size_t)sb.st_size;
	ck_assert_uint_gt(running, stopped);
	for (i = stopped; i < running; i++)
		ck_assert_int_eq(p[i], 0);
	/* As the crash left it, and whole. */
	ck_assert_int_eq(file_write_atomic(log, p, running, 0600), 0);
	free(p);
	crashed(&w);
	start(&w);
	ck_assert_uint_eq(w.n, 3);
	write_entries(&w, 2, 100);
	stop(&w);
	start(&w);
	ck_assert_uint_eq(w.n, 5);
	teardown(&w);
}
END_TEST

/* Wherever it is cut, also between two records. */
START_TEST(log_that_is_cut_after_a_stop_in_order_refuses)
{
	char log[512], err[1024], *p;
	size_t len, cut;
	struct bench w;

	setup(&w);
	start(&w);
	write_entries(&w, 1, 20);
	write_entries(&w, 1, 20);
	stop(&w);
	ck_assert_uint_eq(unit_dir_files(w.dir, "log-", log, sizeof(log)), 1);
	ck_assert_ptr_nonnull(p = file_read(log, 4096, &len));
	for (cut = 0; cut < len; cut++) {
		ck_assert_int_eq(file_write_atomic(log, p, cut, 0600), 0);
		ck_assert(!try_start(&w, err, sizeof(err)));
		ck_assert_ptr_nonnull(strstr(err, log));
		ck_assert_ptr_nonnull(strstr(err, "mv "));
	}
	ck_assert_int_eq(file_write_atomic(log, p, len, 0600), 0);
	free(p);
	start(&w);
	ck_assert_uint_eq(w.n, 2);
	teardown(&w);
}
END_TEST

START_TEST(each_missing_file_is_noticed)
{
	static const char *const missing[] = { "meta", "log-" };
	char path[512], err[1024];
	struct bench w;
	size_t i;

	for (i = 0; i < NELEM(missing); i++) {
		setup(&w);
		start(&w);
		write_entries(&w, 3, 10);
		stop(&w);
		unit_dir_files(w.dir, missing[i], path, sizeof(path));
		ck_assert_int_eq(unlink(path), 0);
		ck_assert(!try_start(&w, err, sizeof(err)));
		ck_assert_ptr_nonnull(strstr(err, w.dir));
		ck_assert_ptr_nonnull(strstr(err, "mv "));
		teardown(&w);
	}
}
END_TEST

START_TEST(interrupted_bootstrap_starts_over)
{
	struct log_meta m = { .id = 1234, .term = 1 };
	char path[128];
	struct bench w;
	struct wbuf b;

	setup(&w);
	wb_init(&b, 0);
	log_meta_encode(&b, &m);
	snprintf(path, sizeof(path), "%s/meta", w.dir);
	ck_assert_int_eq(file_write_atomic(path, b.p, b.len, 0600), 0);
	wb_free(&b);
	start(&w);
	write_entries(&w, 1, 10);
	teardown(&w);
}
END_TEST

#define BEGUN_AT 500

/* The directory as a crash leaves it before the first entry behind a state. */
static void
drop_first_entry(const struct bench *w)
{
	char path[128], *text;
	struct log_meta m;
	struct wbuf b;
	size_t len;

	snprintf(path, sizeof(path), "%s/log-%016x", w->dir, BEGUN_AT + 1);
	ck_assert_int_eq(unlink(path), 0);
	snprintf(path, sizeof(path), "%s/meta", w->dir);
	ck_assert_ptr_nonnull(text = file_read(path, 4096, &len));
	ck_assert_int_eq(log_meta_decode((uint8_t *)text, len, &m), 0);
	free(text);
	m.flags = 0;
	m.last = m.cluster = 0;
	wb_init(&b, 0);
	log_meta_encode(&b, &m);
	ck_assert_int_eq(file_write_atomic(path, b.p, b.len, 0600), 0);
	wb_free(&b);
}

START_TEST(log_begins_behind_a_state)
{
	static const uint8_t bytes[16] = { [7] = 42, [15] = 7 };
	struct replica_state state = { BEGUN_AT, bytes, sizeof(bytes) };
	struct replica_stats st;
	struct bench w;
	uint64_t sum;
	int i;

	setup(&w);
	w.state = &state;
	start(&w);
	ck_assert_uint_eq(w.sum, 42);
	ck_assert_uint_eq(w.n, 7);
	stop(&w);
	drop_first_entry(&w);
	/* What is there counts, not what it could begin with. */
	state.len = 0;
	for (i = 0; i < 2; i++) {
		start(&w);
		ck_assert_uint_eq(w.n, 7 + (size_t)i);
		write_entries(&w, 1, 10);
		replica_stats(w.r, &st);
		ck_assert_uint_gt(st.last_index, BEGUN_AT + 1);
		sum = w.sum;
		stop(&w);
	}
	start(&w);
	ck_assert_uint_eq(w.sum, sum);
	teardown(&w);
}
END_TEST

/* ---- peers.json ---- */

static void
write_peers(const struct bench *w)
{
	static const char text[] =
	    "[ { \"id\": \"me\", \"address\": \"10.0.0.1:8300\" } ]";
	char path[128];

	snprintf(path, sizeof(path), "%s/peers.json", w->dir);
	ck_assert_int_eq(file_write_atomic(path, text, strlen(text), 0600), 0);
}

/* What a recovery makes of the log; crashes: how often it begins anew. */
static uint64_t
recovered(struct bench *w, unsigned crashes, uint64_t *last)
{
	struct replica_stats st;
	char err[512], used[128];
	uint64_t cluster;

	snprintf(used, sizeof(used), "%s/peers.json.used", w->dir);
	write_peers(w);
	/* Over a directory nothing can be renamed: the file stays. */
	if (crashes > 0)
		ck_assert_int_eq(mkdir(used, 0700), 0);
	for (; crashes > 0; crashes--) {
		ck_assert(!try_start(w, err, sizeof(err)));
		ck_assert_ptr_nonnull(strstr(err, "rename"));
	}
	(void)rmdir(used);
	start(w);
	replica_stats(w->r, &st);
	*last = st.conf_index;
	cluster = replica_cluster(w->r);
	stop(w);
	ck_assert_int_eq(unlink(used), 0);
	return cluster;
}

/* All servers that go on have to come to the same. */
START_TEST(interrupted_recovery_makes_the_same_cluster)
{
	struct log_meta m = { .id = 1234, .term = 1, .cluster = 77 };
	uint64_t cluster[2], last[2], again;
	char path[128];
	struct bench w;
	struct wbuf b;
	unsigned i;

	for (i = 0; i < 2; i++) {
		setup(&w);
		wb_init(&b, 0);
		log_meta_encode(&b, &m);
		snprintf(path, sizeof(path), "%s/meta", w.dir);
		ck_assert_int_eq(file_write_atomic(path, b.p, b.len, 0600), 0);
		wb_free(&b);
		start(&w);
		write_entries(&w, 3, 10);
		stop(&w);
		cluster[i] = recovered(&w, i * 3, &last[i]);
		/* The next one is another, of the same servers too. */
		again = recovered(&w, 0, &last[i]);
		ck_assert(again != cluster[i]);
		teardown(&w);
	}
	ck_assert_uint_eq(cluster[0], cluster[1]);
	ck_assert_uint_eq(last[0], last[1]);
}
END_TEST

START_TEST(failed_write_is_acknowledged_only_after_its_retry)
{
	static const uint8_t entry[400];
	struct rlimit usual, small;
	struct bench w;

	setup(&w);
	start(&w);
	write_entries(&w, 1, 10);
	ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &usual), 0);
	small = usual;
	small.rlim_cur = 300;
	ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &small), 0);
	replica_propose(w.r, entry, sizeof(entry), &w);
	while (replica_write_error(w.r) == 0)
		unit_loop(w.ev, 10);
	ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &usual), 0);
	ck_assert_int_eq(replica_write_error(w.r), EFBIG);
	ck_assert_uint_eq(w.acked, 1);
	while (w.acked < 2)
		unit_loop(w.ev, 10);
	ck_assert_int_eq(replica_write_error(w.r), 0);
	stop(&w);
	start(&w);
	ck_assert_uint_eq(w.n, 2);
	teardown(&w);
}
END_TEST

/* Of the next snapshot, the index. */
static uint64_t
snapshot_after(struct bench *w, uint64_t index)
{
	struct replica_stats st;
	int i;

	for (i = 0; i < UNIT_HANG_MS / 50; i++) {
		replica_stats(w->r, &st);
		if (st.snapshot_index > index)
			break;
		unit_loop(w->ev, 50);
	}
	return st.snapshot_index;
}

START_TEST(snapshot_replaces_old_segments)
{
	struct bench w;
	uint64_t sum, n;
	char snap[512], err[1024];
	int i, fd;

	setup(&w);
	start(&w);
	/* More than one segment of 4 MiB, and past the threshold. */
	for (i = 0; i < 9; i++)
		write_entries(&w, 2000, 600);
	ck_assert_uint_ge(snapshot_after(&w, 0), 16384);
	/* It was not this process that put the state into records. */
	ck_assert_uint_eq(w.dumps, 0);
	ck_assert_uint_eq(unit_dir_files(w.dir, "snap-", snap, sizeof(snap)),
	    1);
	ck_assert_uint_le(unit_dir_files(w.dir, "log-", NULL, 0), 2);
	write_entries(&w, 5, 10);
	sum = w.sum;
	n = w.n;
	stop(&w);
	start(&w);
	ck_assert_uint_eq(w.n, n);
	ck_assert_uint_eq(w.sum, sum);
	write_entries(&w, 5, 10);
	n = w.n;
	stop(&w);
	start(&w);
	ck_assert_uint_eq(w.n, n);
	stop(&w);
	/* A damaged one refuses. */
	fd = open(snap, O_WRONLY);
	ck_assert_int_eq(pwrite(fd, "x", 1, 60), 1);
	close(fd);
	ck_assert(!try_start(&w, err, sizeof(err)));
	ck_assert_ptr_nonnull(strstr(err, snap));
	teardown(&w);
}
END_TEST

/* A little log, and then a quarter of the state: only that is worth a snapshot. */
static void
write_a_quarter(struct bench *w)
{
	struct replica_stats st;
	uint64_t before;
	int i;

	before = snapshot_after(w, 0);
	write_entries(w, 17000, 10);
	replica_stats(w->r, &st);
	/* Not at once: the log may be ahead of the state by all that is under way. */
	for (i = 0; i < 50; i++)
		write_entries(w, 100, 2000);
	ck_assert_uint_gt(snapshot_after(w, before), st.applied);
}

START_TEST(large_state_is_not_written_for_a_little_log)
{
	struct bench w;

	setup(&w);
	w.more = 32u << 20;
	start(&w);
	write_entries(&w, 17000, 10);
	write_a_quarter(&w);
	stop(&w);
	start(&w);
	write_a_quarter(&w);
	teardown(&w);
}
END_TEST

START_TEST(without_bootstrap_nobody_leads)
{
	struct replica_conf c = { .dir = "", .shown = "", .node_id = "me" };
	struct replica_ops ops = { .apply = on_apply, .lost = on_lost,
	    .established = on_established, .current = on_changed,
	    .changed = on_changed, .unwritable = on_changed,
	    .dump = on_dump, .restore = on_restore };
	struct replica_server s;
	struct bench w;
	char err[512];

	setup(&w);
	ops.arg = &w;
	w.r = replica_start(w.ev, &c, &ops, err, sizeof(err));
	unit_loop(w.ev, 50);
	ck_assert(!replica_established(w.r));
	ck_assert(!replica_leader(w.r, &s));
	ck_assert_int_eq(replica_propose(w.r, (const uint8_t *)"x", 1, NULL),
	    -1);
	teardown(&w);
}
END_TEST

UNIT_MAIN("catalogd_raft_replica",
    restart_replays_the_same_state,
    torn_tail_is_cut,
    space_ahead_survives_a_crash_and_is_given_back_at_a_stop,
    log_that_is_cut_after_a_stop_in_order_refuses,
    each_missing_file_is_noticed,
    interrupted_bootstrap_starts_over,
    log_begins_behind_a_state,
    interrupted_recovery_makes_the_same_cluster,
    failed_write_is_acknowledged_only_after_its_retry,
    snapshot_replaces_old_segments,
    large_state_is_not_written_for_a_little_log,
    without_bootstrap_nobody_leads)
