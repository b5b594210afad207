/*
 * The verification of a long Raft log before each write: what it notices, and
 * what it costs.
 */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/raft/raft_disk.h"
#include "catalogd/server/raft/raft_log.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/writer.h"
#include "tests/unit/common_unit.h"

#define SEGMENTS	4
#define SEGMENT_BYTES	(4u << 20)

static struct {
	struct ev		*ev;
	struct disk		*disk;
	struct disk_found	 found;
	char			 dir[64], oldest[512];
	uint64_t		 appended, persisted;
} w;

static atomic_size_t	segment_stats;

/* This replaces the C library's function, to count its calls. */
int
fstatat(int dirfd, const char *name, struct stat *st, int)
{
	const int	fd = openat(dirfd, name, O_PATH | O_CLOEXEC);
	int		rc;

	segment_stats += strncmp(name, "log-", strlen("log-")) == 0;
	if (fd == -1)
		return -1;
	rc = fstat(fd, st);
	close(fd);
	return rc;
}

static void
on_persisted(uint64_t index, void *)
{
	w.persisted = index;
	ev_stop(w.ev);
}

static void
on_error_changed(void *)
{
	ev_stop(w.ev);
}

/* Returns the number of segments that were examined for the write. */
static size_t
write_entry(size_t len)
{
	static uint8_t	data[SEGMENT_BYTES];
	const size_t	before = segment_stats;

	disk_append(w.disk, &(struct log_entry){ .index = ++w.appended,
	    .term = 1, .p = data, .len = len }, 1);
	unit_await(w.ev);
	return segment_stats - before;
}

/* Writes a long log, and goes on until a write examines only one segment. */
static void
setup(void)
{
	const struct disk_ops	ops = {
		.persisted = on_persisted, .error_changed = on_error_changed
	};
	char			err[256];
	uint64_t		end_ms;

	log_set_level(LOG_L_ERR);
	w = (typeof(w)){ .ev = ev_new() };
	unit_dir_make(w.dir, sizeof(w.dir));
	w.disk = disk_open(w.dir, w.dir, &w.found, err, sizeof(err));
	ck_assert_msg(w.disk != NULL, "%s", err);
	disk_enable_repair(w.disk);
	disk_start(w.disk, w.ev, &ops);
	(void)write_entry(SEGMENT_BYTES);
	ck_assert_uint_eq(unit_dir_files(w.dir, "log-", w.oldest,
	    sizeof(w.oldest)), 1);
	while (unit_dir_files(w.dir, "log-", NULL, 0) < SEGMENTS)
		(void)write_entry(w.appended < SEGMENTS - 1 ? SEGMENT_BYTES : 1);
	for (end_ms = ev_now(w.ev) + UNIT_HANG_MS; write_entry(1) != 1;)
		ck_assert_uint_lt(ev_now(w.ev), end_ms);
	ck_assert_uint_eq(w.persisted, w.appended);
}

static void
teardown(void)
{
	disk_close(w.disk);
	disk_found_clear(&w.found);
	ev_free(w.ev);
	unit_dir_remove(w.dir);
}

START_TEST(the_next_write_notices_a_removed_segment)
{
	char	away[sizeof(w.oldest) + 8], lost[sizeof(w.oldest)];

	setup();
	(void)snprintf(away, sizeof(away), "%s.away", w.oldest);
	for (int i = 0; i < 3; i++) {
		ck_assert_int_eq(rename(w.oldest, away), 0);
		(void)write_entry(1);
		ck_assert(disk_lost_file(w.disk, lost, sizeof(lost)));
		ck_assert_str_eq(lost, w.oldest);
		ck_assert_uint_lt(w.persisted, w.appended);
		ck_assert_int_eq(rename(away, w.oldest), 0);
		unit_await(w.ev);
		ck_assert_uint_eq(w.persisted, w.appended);
	}
	teardown();
}
END_TEST

START_TEST(a_busy_log_notices_a_truncated_segment)
{
	uint64_t	end_ms;

	setup();
	ck_assert_int_eq(truncate(w.oldest, 100), 0);
	/* A change of the directory would reveal it, so no segment may fill. */
	for (end_ms = ev_now(w.ev) + UNIT_HANG_MS;
	    disk_damaged(w.disk, NULL) == NULL; (void)unit_loop(w.ev, 20)) {
		(void)write_entry(1);
		ck_assert_uint_lt(ev_now(w.ev), end_ms);
	}
	ck_assert_str_eq(disk_damaged(w.disk, NULL), strrchr(w.oldest, '/') + 1);
	teardown();
}
END_TEST

UNIT_MAIN("catalogd_raft_verify",
    the_next_write_notices_a_removed_segment,
    a_busy_log_notices_a_truncated_segment)
