/*
 * The log's files: snapshots under load, by another process and from another
 * server.
 */
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bsd/string.h"
#include "catalogd/server/raft/raft_disk.h"
#include "catalogd/server/raft/raft_log.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/writer.h"
#include "tests/unit/common_unit.h"

#define FRAMES 40

struct bench {
	struct ev	*ev;
	struct disk	*d;
	struct disk_found found;
	char		 dir[64];
	/* of what was appended */
	uint64_t	 persisted, at_snapshot;
	/* of snapshots by another process */
	size_t		 ends;
	uint64_t	 index;		/* of the last end; 0: none written */
	bool		 full;
};

static void
setup(struct bench *w)
{
	log_set_level(LOG_L_ERR);
	memset(w, 0, sizeof(*w));
	w->ev = ev_new();
	unit_dir_make(w->dir, sizeof(w->dir));
}

static void
disk_begin(struct bench *w)
{
	char err[256];

	w->d = disk_open(w->dir, w->dir, &w->found, err, sizeof(err));
	ck_assert_msg(w->d != NULL, "%s", err);
}

static void
disk_end(struct bench *w)
{
	disk_close(w->d);
	disk_found_clear(&w->found);
}

static void
teardown(struct bench *w)
{
	ev_free(w->ev);
	unit_dir_remove(w->dir);
}

static void
on_persisted(uint64_t index, void *arg)
{
	struct bench *w = arg;

	w->persisted = index;
	if (index == FRAMES && w->at_snapshot != 0)
		ev_stop(w->ev);
}

static void
on_snapshotted(uint64_t index, uint64_t size, void *arg)
{
	struct bench *w = arg;

	(void)size;
	ck_assert_uint_eq(index, 1);
	w->at_snapshot = w->persisted;
	if (w->persisted == FRAMES)
		ev_stop(w->ev);
}

/* When the last of the files so named was written; its name is its order. */
static struct timespec
written(const char *dir, const char *prefix)
{
	char path[400], last[300] = "";
	struct dirent *de;
	struct stat st;
	DIR *d = opendir(dir);

	ck_assert_ptr_nonnull(d);
	while ((de = readdir(d)) != NULL)
		if (strncmp(de->d_name, prefix, strlen(prefix)) == 0 &&
		    strcmp(de->d_name, last) > 0)
			strlcpy(last, de->d_name, sizeof(last));
	closedir(d);
	snprintf(path, sizeof(path), "%s/%s", dir, last);
	ck_assert_int_eq(stat(path, &st), 0);
	return st.st_mtim;
}

/* What the files say: the loop may hear of both at once. */
START_TEST(snapshot_gets_on_under_a_load_that_never_pauses)
{
	struct bench w;
	struct disk_ops ops = { .persisted = on_persisted,
	    .snapshotted = on_snapshotted, .arg = &w };
	struct log_snapshot snap = { .index = 1, .term = 1 };
	struct timespec snapshot, log;
	struct log_entry e[FRAMES];
	struct wbuf data;
	size_t i;

	setup(&w);
	disk_begin(&w);
	disk_start(w.d, w.ev, &ops);
	memset(e, 0, sizeof(e));
	for (i = 0; i < FRAMES; i++) {
		e[i].index = i + 1;
		e[i].term = 1;
		e[i].len = LOG_FRAME_FULL;
		e[i].p = xcalloc(1, LOG_FRAME_FULL);
	}
	disk_append(w.d, e, FRAMES);
	wb_init(&data, 0);
	wb_bytes(&data, "data", 4);
	snap.data = data.p;
	snap.data_len = data.len;
	disk_snapshot_write(w.d, &snap, &data);
	unit_loop(w.ev, UNIT_HANG_MS);
	ck_assert_uint_eq(w.persisted, FRAMES);
	ck_assert(w.at_snapshot > 0);
	snapshot = written(w.dir, "snap-");
	log = written(w.dir, "log-");
	ck_assert(snapshot.tv_sec < log.tv_sec ||
	    (snapshot.tv_sec == log.tv_sec &&
	    snapshot.tv_nsec <= log.tv_nsec));
	disk_end(&w);
	for (i = 0; i < FRAMES; i++)
		free((void *)(uintptr_t)e[i].p);
	teardown(&w);
}
END_TEST

/* ---- a snapshot by another process ---- */

static void
on_fork_end(uint64_t index, uint64_t size, void *arg)
{
	struct bench *w = arg;

	(void)size;
	w->ends++;
	w->index = index;
	ev_stop(w->ev);
}

static void
dump_and_die(struct wbuf *b, void *arg)
{
	(void)b;
	(void)arg;
	raise(SIGKILL);
}

/* How many descriptors it has. */
static void
dump_descriptors(struct wbuf *b, void *arg)
{
	uint8_t n = 0;
	int fd;

	(void)arg;
	for (fd = 0; fd < 256; fd++)
		n += fcntl(fd, F_GETFD) != -1;
	wb_u8(b, n);
}

START_TEST(snapshot_by_another_process_ends_well_or_leaves_nothing)
{
	struct log_snapshot snap = { .index = 5, .term = 1, .conf_index = 1,
	    .conf = (const uint8_t *)"conf", .conf_len = 4 }, read;
	struct bench w;
	struct disk_ops ops = { .snapshotted = on_fork_end, .arg = &w };
	char path[512], *p;
	size_t len;

	setup(&w);
	disk_begin(&w);
	disk_start(w.d, w.ev, &ops);
	ck_assert_int_eq(disk_snapshot_fork(w.d, &snap, dump_and_die, NULL), 0);
	unit_loop(w.ev, UNIT_HANG_MS);
	ck_assert_uint_eq(w.ends, 1);
	ck_assert_uint_eq(w.index, 0);
	(void)writer_wait(disk_writer(w.d), 0);
	ck_assert_uint_eq(unit_dir_files(w.dir, "snap", NULL, 0), 0);
	ck_assert_int_eq(disk_snapshot_fork(w.d, &snap, dump_descriptors, NULL),
	    0);
	unit_loop(w.ev, UNIT_HANG_MS);
	ck_assert_uint_eq(w.ends, 2);
	ck_assert_uint_eq(w.index, 5);
	ck_assert_uint_eq(unit_dir_files(w.dir, "snap", path, sizeof(path)), 1);
	ck_assert_ptr_nonnull(p = file_read(path, 4096, &len));
	ck_assert_int_eq(log_snapshot_decode((uint8_t *)p, len, &read), 0);
	ck_assert_uint_eq(read.index, 5);
	ck_assert_uint_eq(read.conf_len, 4);
	ck_assert_uint_eq(read.data_len, 1);
	/* It has only the directory, and standard error for a crash report. */
	ck_assert_uint_eq(read.data[0], 2);
	free(p);
	disk_end(&w);
	teardown(&w);
}
END_TEST

/* Whoever stops neither waits for it nor takes its file for a snapshot. */
START_TEST(stop_while_another_process_writes_leaves_no_snapshot)
{
	struct log_snapshot snap = { .index = 5, .term = 1 };
	struct bench w;
	struct disk_ops ops = { .snapshotted = on_fork_end, .arg = &w };

	setup(&w);
	disk_begin(&w);
	disk_start(w.d, w.ev, &ops);
	ck_assert_int_eq(disk_snapshot_fork(w.d, &snap, dump_descriptors, NULL),
	    0);
	disk_end(&w);
	ck_assert_int_ne(wait(NULL), -1);
	disk_begin(&w);
	ck_assert(!w.found.has_snapshot);
	ck_assert_uint_eq(w.ends, 0);
	disk_end(&w);
	teardown(&w);
}
END_TEST

/* ---- a snapshot from elsewhere ---- */

static void
on_persisted_nothing(uint64_t index, void *arg)
{
	(void)index;
	(void)arg;
}

static void
on_staged(bool ok, void *arg)
{
	struct bench *w = arg;

	ck_assert(ok);
	disk_snapshot_install(w->d);
}

static void
sync_disk(struct bench *w)
{
	char err[256];

	ck_assert_msg(disk_sync(w->d, err, sizeof(err)) == 0, "%s", err);
}

static const struct log_snapshot elsewhere = { .index = 5, .term = 3,
    .conf_index = 1, .conf = (const uint8_t *)"conf", .conf_len = 4,
    .data = (const uint8_t *)"state", .data_len = 5 };

START_TEST(snapshot_from_elsewhere_replaces_the_log)
{
	struct log_snapshot snap = elsewhere;
	struct log_entry e = { .index = 1, .term = 1,
	    .p = (const uint8_t *)"entry", .len = 5 };
	struct log_meta m = { .id = 1, .term = 3, .flags = META_HAS_LOG };
	struct bench w;
	struct disk_ops ops = { .persisted = on_persisted_nothing,
	    .snapshotted = on_fork_end, .staged = on_staged, .arg = &w };
	struct wbuf file;

	setup(&w);
	disk_begin(&w);
	disk_meta_write(w.d, &m);
	disk_append(w.d, &e, 1);
	sync_disk(&w);
	disk_start(w.d, w.ev, &ops);
	wb_init(&file, 0);
	log_snapshot_head(&file, &snap);
	wb_bytes(&file, snap.data, snap.data_len);
	disk_snapshot_stage(w.d, &snap, file.p, file.len);
	unit_loop(w.ev, UNIT_HANG_MS);
	ck_assert_uint_eq(w.index, 5);
	disk_end(&w);
	ck_assert_uint_eq(unit_dir_files(w.dir, "snap", NULL, 0), 1);
	disk_begin(&w);
	ck_assert(w.found.has_snapshot);
	ck_assert_uint_eq(w.found.snapshot.index, 5);
	ck_assert_uint_eq(w.found.n, 0);
	disk_end(&w);
	wb_free(&file);
	teardown(&w);
}
END_TEST

/* ---- a full disk ---- */

/* What a write may have; what is larger finds no space. */
static size_t room = SIZE_MAX;

ssize_t
pwrite(int fd, const void *p, size_t n, off_t offset)
{
	struct iovec v = { (void *)(uintptr_t)p, n };

	if (n <= room)
		return pwritev(fd, &v, 1, offset);
	errno = ENOSPC;
	return -1;
}

static void
on_full(void *arg)
{
	struct bench *w = arg;

	w->full = disk_error(w->d) == ENOSPC;
	ev_stop(w->ev);
}

/* An entry found no space, the snapshot that has it did. */
START_TEST(snapshot_from_elsewhere_ends_the_wait_for_space)
{
	static uint8_t large[4096];
	struct log_meta m = { .id = 1, .term = 3, .flags = META_HAS_LOG };
	struct log_entry e = { .index = 1, .term = 1, .p = large, .len = 8 };
	struct bench w;
	struct disk_ops ops = { .persisted = on_persisted_nothing,
	    .snapshotted = on_fork_end, .staged = on_staged,
	    .error_changed = on_full, .arg = &w };
	struct wbuf file;

	setup(&w);
	disk_begin(&w);
	disk_meta_write(w.d, &m);
	disk_append(w.d, &e, 1);
	sync_disk(&w);
	disk_start(w.d, w.ev, &ops);
	room = 1024;
	e.index = 2;
	e.len = sizeof(large);
	disk_append(w.d, &e, 1);
	unit_loop(w.ev, UNIT_HANG_MS);
	ck_assert(w.full);
	wb_init(&file, 0);
	log_snapshot_head(&file, &elsewhere);
	wb_bytes(&file, elsewhere.data, elsewhere.data_len);
	disk_snapshot_stage(w.d, &elsewhere, file.p, file.len);
	while (w.ends == 0)
		unit_loop(w.ev, UNIT_HANG_MS);
	while (w.full)
		unit_loop(w.ev, 100);
	ck_assert(!w.full);
	room = SIZE_MAX;
	disk_end(&w);
	wb_free(&file);
	teardown(&w);
}
END_TEST

START_TEST(an_idle_log_notices_a_disk_that_takes_no_writes)
{
	struct bench w;
	struct disk_ops ops = { .persisted = on_persisted_nothing, .arg = &w };

	setup(&w);
	disk_begin(&w);
	room = 0;
	disk_start(w.d, w.ev, &ops);
	while (disk_probe_error(w.d) != ENOSPC)
		unit_loop(w.ev, 100);
	/* The log itself has not failed, so writes are not rejected. */
	ck_assert_int_eq(disk_error(w.d), 0);
	room = SIZE_MAX;
	while (disk_probe_error(w.d) != 0)
		unit_loop(w.ev, 100);
	ck_assert_uint_eq(disk_log_bytes(w.d), 0);
	disk_end(&w);
	teardown(&w);
}
END_TEST

START_TEST(a_busy_log_is_not_delayed_by_a_test_write)
{
	static uint8_t data[8];
	struct log_entry e = { .index = 1, .term = 1, .p = data, .len = 8 };
	struct bench w;
	struct disk_ops ops = { .persisted = on_persisted, .arg = &w };
	char reserve[100];

	setup(&w);
	disk_begin(&w);
	disk_append(w.d, &e, 1);
	sync_disk(&w);
	/* A test write would create the file again. */
	snprintf(reserve, sizeof(reserve), "%s/reserve", w.dir);
	ck_assert_int_eq(unlink(reserve), 0);
	disk_start(w.d, w.ev, &ops);
	e.index = 2;
	disk_append(w.d, &e, 1);
	ck_assert(writer_wait(disk_writer(w.d), UNIT_HANG_MS));
	ck_assert_uint_eq(w.persisted, 2);
	ck_assert_int_eq(access(reserve, F_OK), -1);
	disk_end(&w);
	teardown(&w);
}
END_TEST

/* ---- files that are lost ---- */

static void
on_stored(uint64_t index, void *arg)
{
	struct bench *w = arg;

	w->persisted = index;
	ev_stop(w->ev);
}

static void
on_error_changed(void *arg)
{
	struct bench *w = arg;

	ev_stop(w->ev);
}

static void
append(struct bench *w, uint64_t index)
{
	disk_append(w->d, &(struct log_entry){ .index = index, .term = 3,
	    .p = (const uint8_t *)"entry", .len = 5 }, 1);
}

/* Starts a disk with metadata, a snapshot and entry 6. */
static void
setup_files(struct bench *w)
{
	struct disk_ops ops = { .persisted = on_stored,
	    .error_changed = on_error_changed, .arg = w };
	char err[256];

	setup(w);
	disk_begin(w);
	disk_meta_write(w->d, &(struct log_meta){ .id = 1, .term = 3 });
	ck_assert_int_eq(disk_snapshot_sync(w->d, &elsewhere, err,
	    sizeof(err)), 0);
	disk_start(w->d, w->ev, &ops);
	append(w, 6);
	unit_await(w->ev);
}

START_TEST(nothing_is_persisted_while_a_file_is_missing)
{
	static const char *const names[] = { "meta", "snap-", "log-", NULL };
	struct bench w;
	char path[512], away[520], lost[512];

	for (size_t i = 0; i < NELEM(names); i++) {
		setup_files(&w);
		strlcpy(path, w.dir, sizeof(path));
		if (names[i] != NULL)
			ck_assert_uint_eq(unit_dir_files(w.dir, names[i], path,
			    sizeof(path)), 1);
		snprintf(away, sizeof(away), "%s.away", path);
		ck_assert_int_eq(rename(path, away), 0);
		unit_await(w.ev);
		ck_assert(disk_lost_file(w.d, lost, sizeof(lost)));
		ck_assert_str_eq(lost, path);
		append(&w, 7);
		ck_assert(!unit_loop(w.ev, 600));
		ck_assert_int_eq(rename(away, path), 0);
		unit_await(w.ev);
		ck_assert_int_eq(disk_error(w.d), 0);
		ck_assert_uint_eq(w.persisted, 7);
		disk_end(&w);
		teardown(&w);
	}
}
END_TEST

START_TEST(older_copy_of_the_open_segment_is_noticed)
{
	struct bench w;
	char path[512], *copy;
	size_t len;
	int fd;

	for (int in_place = 0; in_place <= 1; in_place++) {
		setup_files(&w);
		unit_dir_files(w.dir, "log-", path, sizeof(path));
		ck_assert_ptr_nonnull(copy = file_read(path, 1 << 20, &len));
		append(&w, 7);
		unit_await(w.ev);
		if (!in_place)
			ck_assert_int_eq(unlink(path), 0);
		fd = open(path, O_WRONLY | O_CREAT, 0600);
		ck_assert_int_eq(fd_write_all(fd, copy, len), 0);
		close(fd);
		append(&w, 8);
		unit_await(w.ev);
		ck_assert_int_eq(disk_error(w.d), ESTALE);
		ck_assert_uint_eq(w.persisted, 7);
		free(copy);
		disk_end(&w);
		teardown(&w);
	}
}
END_TEST

UNIT_MAIN("catalogd_raft_disk",
    nothing_is_persisted_while_a_file_is_missing,
    an_idle_log_notices_a_disk_that_takes_no_writes,
    a_busy_log_is_not_delayed_by_a_test_write,
    older_copy_of_the_open_segment_is_noticed,
    snapshot_gets_on_under_a_load_that_never_pauses,
    snapshot_by_another_process_ends_well_or_leaves_nothing,
    stop_while_another_process_writes_leaves_no_snapshot,
    snapshot_from_elsewhere_replaces_the_log,
    snapshot_from_elsewhere_ends_the_wait_for_space)
