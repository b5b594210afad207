/*
 * What the Raft log and its snapshots leave behind after a power cut, at every
 * step of a server's life and after every failed sync.
 *
 * A state is written as "2 5:112": the term in the metadata, the index of the
 * snapshot, and the term of each entry that follows it.
 */
#include <sys/stat.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "catalogd/server/raft/raft_disk_int.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/snapshot/raft_dir.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/forgetful_disk.h"

#define STATE_MAX	64
#define PAYLOAD		"payload"

struct server {
	char			 root[64], dir[80];
	struct ev		*ev;
	struct disk		*disk;
	struct disk_found	 found;
	bool			 ok;	/* the writer has reported success */
};

/* An action returns true if the change was acknowledged. */
typedef bool action_fn(struct server *, uint64_t index, uint64_t term);

struct step {
	action_fn	*action;
	uint64_t	 index, term;
	const char	*after;
	const char	*during[3];	/* the other states that may be left */
};

/* ---- actions ---- */

static struct log_entry
entry(uint64_t index, uint64_t term)
{
	return (struct log_entry){ .index = index, .term = term,
	    .p = (const uint8_t *)PAYLOAD, .len = sizeof(PAYLOAD) };
}

static struct log_snapshot
snapshot(uint64_t index, uint64_t term)
{
	return (struct log_snapshot){ .index = index, .term = term,
	    .data = (const uint8_t *)PAYLOAD, .data_len = sizeof(PAYLOAD) };
}

static bool
flush(struct server *s)
{
	char	err[256];

	return disk_sync(s->disk, err, sizeof(err)) == 0;
}

static bool
vote(struct server *s, uint64_t index, uint64_t term)
{
	(void)index;
	disk_meta_write(s->disk, &(struct log_meta){ .id = 1, .term = term });
	return flush(s);
}

static bool
append(struct server *s, uint64_t index, uint64_t term)
{
	struct log_entry	e = entry(index, term);

	disk_append(s->disk, &e, 1);
	return flush(s);
}

static bool
restore(struct server *s, uint64_t index, uint64_t term)
{
	struct log_snapshot	snap = snapshot(index, term);
	char			err[256];

	return disk_snapshot_sync(s->disk, &snap, err, sizeof(err)) == 0;
}

static void
on_staged(bool ok, void *arg)
{
	struct server	*s = arg;

	s->ok = ok;
	ev_stop(s->ev);
}

static void
on_snapshotted(uint64_t index, uint64_t size, void *arg)
{
	(void)size;
	on_staged(index != 0, arg);
}

static void
on_error(void *arg)
{
	on_staged(false, arg);
}

static void
start_writer(struct server *s)
{
	disk_start(s->disk, s->ev, &(struct disk_ops){ .staged = on_staged,
	    .snapshotted = on_snapshotted, .error_changed = on_error,
	    .arg = s });
}

static bool
await_writer(struct server *s)
{
	unit_await(s->ev);
	return s->ok;
}

static bool
compact(struct server *s, uint64_t index, uint64_t term)
{
	struct log_snapshot	snap = snapshot(index, term);
	struct wbuf		data;

	wb_init(&data, 0);
	start_writer(s);
	disk_snapshot_write(s->disk, &snap, &data);
	return await_writer(s);
}

static bool
install(struct server *s, uint64_t index, uint64_t term)
{
	struct log_snapshot	snap = snapshot(index, term);
	struct wbuf		file;
	bool			staged;

	wb_init(&file, 0);
	log_snapshot_head(&file, &snap);
	wb_bytes(&file, snap.data, snap.data_len);
	start_writer(s);
	disk_snapshot_stage(s->disk, &snap, file.p, file.len);
	staged = await_writer(s);
	wb_free(&file);
	if (!staged)
		return false;
	disk_snapshot_install(s->disk);
	return await_writer(s);
}

/* After a clean stop, a segment without its header counts as damage. */
static bool
install_and_stop(struct server *s, uint64_t index, uint64_t term)
{
	if (!install(s, index, term))
		return false;
	disk_stop(s->disk, &s->found.meta);
	return disk_error(s->disk) == 0;
}

/* ---- the server ---- */

static void
describe(const struct disk_found *f, char *state)
{
	uint64_t	base = f->has_snapshot ? f->snapshot.index : 0;
	size_t		i;
	int		n;

	n = snprintf(state, STATE_MAX, "%u %u:", (unsigned)f->meta.term,
	    (unsigned)base);
	for (i = 0; i < f->n; i++) {
		ck_assert_uint_eq(f->entry[i].index, base + 1 + i);
		ck_assert_mem_eq(f->entry[i].p, PAYLOAD, sizeof(PAYLOAD));
		state[n++] = (char)('0' + f->entry[i].term);
	}
	state[n] = '\0';
}

/* Opens the log as a starting server does, and returns its state. */
static void
server_open(struct server *s, char *state)
{
	char	err[512];

	s->disk = disk_open(s->dir, "raft", &s->found, err, sizeof(err));
	ck_assert_msg(s->disk != NULL, "%s", err);
	ck_assert(flush(s));
	describe(&s->found, state);
}

static void
server_close(struct server *s)
{
	disk_close(s->disk);
	disk_found_clear(&s->found);
}

static void
put_file(const struct server *s, const char *name, struct wbuf *w)
{
	char	path[160];

	(void)snprintf(path, sizeof(path), "%s/%s", s->dir, name);
	ck_assert_int_eq(file_write_unsynced(path, w->p, w->len, 0600), 0);
	wb_free(w);
}

/* A server would need 4 MB of entries to fill a segment.  These have two. */
static void
put_segment(const struct server *s, uint64_t first)
{
	struct log_entry	e[2] = { entry(first, 1), entry(first + 1, 1) };
	struct wbuf		file, frame;
	char			name[DISK_NAME_MAX];

	wb_init(&frame, 0);
	log_frame_begin(&frame, first);
	log_frame_add(&frame, &e[0]);
	log_frame_add(&frame, &e[1]);
	log_frame_end(&frame, 2);
	wb_init(&file, 0);
	log_segment_head(&file, first);
	wb_bytes(&file, frame.p, frame.len);
	wb_free(&frame);
	disk_segment_name(name, sizeof(name), first);
	put_file(s, name, &file);
}

static void
setup(struct server *s, unsigned segments)
{
	struct wbuf	meta;

	log_set_level(LOG_L_ERR);
	*s = (struct server){ .ev = ev_new() };
	unit_dir_make(s->root, sizeof(s->root));
	(void)snprintf(s->dir, sizeof(s->dir), "%s/raft", s->root);
	if (segments > 0) {
		ck_assert_int_eq(mkdir(s->dir, 0700), 0);
		wb_init(&meta, 0);
		log_meta_encode(&meta,
		    &(struct log_meta){ .id = 1, .term = 1 });
		put_file(s, "meta", &meta);
	}
	while (segments-- > 0)
		put_segment(s, 2 * segments + 1);
	forgetful_start(s->root);
}

static void
teardown(struct server *s)
{
	forgetful_stop();
	unit_dir_remove(s->root);
	ev_free(s->ev);
}

/* ---- power cuts ---- */

struct expectation {
	const struct step	*step;
	const char		*before;
	const char		*promised;	/* or NULL, after a failure */
	bool			 pruned;	/* older snapshots are gone */
};

static void
check_possible(const struct expectation *x, const char *state)
{
	const char *const	*p;

	for (p = x->step->during; *p != NULL; p++)
		if (strcmp(state, *p) == 0)
			return;
	ck_assert_msg(strcmp(state, x->before) == 0 ||
	    strcmp(state, x->step->after) == 0,
	    "found \"%s\" on the way from \"%s\" to \"%s\"", state, x->before,
	    x->step->after);
}

static void
check_cut(const char *root, bool now, void *arg)
{
	const struct expectation	*x = arg;
	struct disk_found		 found;
	struct disk			*disk;
	char				 dir[80], err[512], state[STATE_MAX];

	(void)snprintf(dir, sizeof(dir), "%s/raft", root);
	disk = disk_open(dir, "raft", &found, err, sizeof(err));
	ck_assert_msg(disk != NULL, "on the way to \"%s\": %s", x->step->after,
	    err);
	describe(&found, state);
	/* discod decides by this whether the server may create a cluster. */
	ck_assert_int_eq(replica_dir_has_log(root),
	    found.has_snapshot || found.n > 0);
	if (now && x->promised != NULL)
		ck_assert_str_eq(state, x->promised);
	else
		check_possible(x, state);
	if (now && x->pruned)
		ck_assert_uint_le(unit_dir_files(dir, "snap-", NULL, 0), 1);
	disk_close(disk);
	disk_found_clear(&found);
}

static void
take_step(struct server *s, const struct step *step, bool with_cuts)
{
	char			before[STATE_MAX];
	struct expectation	x = { step, before, step->after, true };

	server_open(s, before);
	ck_assert(step->action(s, step->index, step->term));
	forgetful_power_cuts(with_cuts ? check_cut : NULL, &x);
	server_close(s);
}

/*
 * The syncs fail from some point on, and the process ends.  Its successor finds
 * unsynced data in the page cache, and must make that durable before it builds
 * on it.  Returns false if the step needed too few syncs to fail.
 */
static bool
fail_step(struct server *s, const struct step *step, unsigned syncs)
{
	char			before[STATE_MAX], state[STATE_MAX];
	char			longer[STATE_MAX + 1];
	struct expectation	x = { step, before, NULL, false };
	struct step		next = { .after = longer };
	bool			failed;

	server_open(s, before);
	forgetful_fail_after(syncs);
	if (step->action(s, step->index, step->term))
		x.promised = step->after;
	/* A process that crashes does not cut off its last frame. */
	s->disk->files.ahead = 0;
	server_close(s);
	failed = forgetful_repair();
	forgetful_power_cuts(check_cut, &x);

	server_open(s, state);
	check_possible(&x, state);
	x.promised = state;
	forgetful_power_cuts(check_cut, &x);

	if (s->found.has_meta) {
		(void)snprintf(longer, sizeof(longer), "%s9", state);
		x = (struct expectation){ &next, state, longer, false };
		ck_assert(append(s, s->disk->queued, 9));
		forgetful_power_cuts(check_cut, &x);
	}
	server_close(s);
	return failed;
}

/* Takes the steps with power cuts, and then fails each sync of each step. */
static void
try_steps(unsigned segments, const struct step *steps)
{
	const struct step	*step, *earlier;
	struct server		 s;
	unsigned		 syncs;
	bool			 failed;

	setup(&s, segments);
	for (step = steps; step->action != NULL; step++)
		take_step(&s, step, true);
	teardown(&s);

	for (step = steps; step->action != NULL; step++)
		for (syncs = 0, failed = true; failed; syncs++) {
			setup(&s, segments);
			for (earlier = steps; earlier < step; earlier++)
				take_step(&s, earlier, false);
			failed = fail_step(&s, step, syncs);
			teardown(&s);
		}
}

START_TEST(a_new_log_keeps_its_votes_and_entries)
{
	static const struct step	steps[] = {
		{ vote, 0, 1, "1 0:", { NULL } },
		{ append, 1, 1, "1 0:1", { NULL } },
		{ vote, 0, 2, "2 0:1", { NULL } },
		{ append, 2, 2, "2 0:12", { NULL } },
		{ 0 }
	};

	try_steps(0, steps);
}
END_TEST

START_TEST(replaced_entries_do_not_come_back)
{
	static const struct step	steps[] = {
		{ append, 4, 2, "1 0:1112", { "1 0:111111", "1 0:1111" } },
		{ 0 }
	};

	try_steps(4, steps);
}
END_TEST

START_TEST(a_snapshot_is_whole_before_its_entries_go)
{
	static const struct step	steps[] = {
		{ compact, 3, 1, "1 3:11111", { NULL } },
		{ compact, 7, 1, "1 7:1", { NULL } },
		{ 0 }
	};

	try_steps(4, steps);
}
END_TEST

START_TEST(a_snapshot_from_the_leader_replaces_the_log)
{
	static const struct step	steps[] = {
		{ install, 9, 2, "1 9:", { NULL } },
		{ append, 10, 2, "1 9:2", { NULL } },
		{ install_and_stop, 20, 3, "1 20:", { NULL } },
		{ 0 }
	};

	try_steps(2, steps);
}
END_TEST

START_TEST(a_restored_backup_starts_the_log)
{
	static const struct step	steps[] = {
		{ vote, 0, 1, "1 0:", { NULL } },
		{ restore, 5, 1, "1 5:", { NULL } },
		{ append, 6, 1, "1 5:1", { NULL } },
		{ 0 }
	};

	try_steps(0, steps);
}
END_TEST

START_TEST(the_probe_notices_a_disk_that_cannot_sync)
{
	struct server	s;
	char		state[STATE_MAX];

	setup(&s, 1);
	server_open(&s, state);
	ck_assert_int_eq(log_files_probe(&s.disk->files, true), 0);
	forgetful_fail_after(0);
	ck_assert_int_eq(log_files_probe(&s.disk->files, true), EIO);
	server_close(&s);
	teardown(&s);
}
END_TEST

UNIT_MAIN("catalogd_raft_durable",
    a_new_log_keeps_its_votes_and_entries,
    replaced_entries_do_not_come_back,
    a_snapshot_is_whole_before_its_entries_go,
    a_snapshot_from_the_leader_replaces_the_log,
    a_restored_backup_starts_the_log,
    the_probe_notices_a_disk_that_cannot_sync)
