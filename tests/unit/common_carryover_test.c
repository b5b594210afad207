/*
 * The carry-over file: its contents are whole after any change, and after a kill.
 */
#include <sys/stat.h>
#include <sys/wait.h>

#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "common/base/rng.h"
#include "common/privsep/carryover.h"
#include "tests/unit/common_unit.h"

#define TEXT_MAX	100000

static void
fill(struct wbuf *w, uint8_t byte, size_t n)
{
	wb_reset(w);
	if (n > 0)
		memset(wb_reserve(w, n), byte, n);
}

START_TEST(holds_the_last_contents_in_bounded_memory)
{
	const int	fd = carryover_create();
	struct wbuf	want, w;
	struct rng	rng;
	struct stat	st;

	rng_seed(&rng, 1);
	wb_init(&want, 0);
	wb_init(&w, 0);
	for (unsigned i = 0; i < 2000; i++) {
		fill(&w, (uint8_t)i, rng_next(&rng) % 300);
		if (i % 3 == 0) {
			carryover_replace(fd, &w);
			wb_reset(&want);
		} else
			carryover_append(fd, &w);
		wb_bytes(&want, w.p, w.len);
		wb_reset(&w);
		carryover_read(fd, &w);
		ck_assert_uint_eq(w.len, want.len);
		ck_assert(w.len == 0 || memcmp(w.p, want.p, w.len) == 0);
		ck_assert(fstat(fd, &st) == 0 && st.st_size < 3000);
	}
	wb_free(&w);
	wb_free(&want);
	close(fd);
}
END_TEST

/* The length of each version follows from its bytes. */
static void __attribute__((noreturn))
write_versions(int fd, int started)
{
	struct wbuf	w;

	wb_init(&w, 0);
	for (unsigned i = 0; ; i++) {
		fill(&w, (uint8_t)(i * 37), TEXT_MAX + (uint8_t)(i * 37));
		carryover_replace(fd, &w);
		if (i == 0)
			close(started);
	}
}

START_TEST(a_killed_writer_leaves_one_whole_version)
{
	const int	fd = carryover_create();
	struct wbuf	w;
	int		started[2];
	pid_t		pid;
	char		byte;

	wb_init(&w, 0);
	for (unsigned i = 0; i < 100; i++) {
		ck_assert_int_eq(pipe(started), 0);
		if ((pid = fork()) == 0)
			write_versions(fd, started[1]);
		close(started[1]);
		ck_assert_int_eq(read(started[0], &byte, 1), 0);
		close(started[0]);
		usleep(i * 5);		/* This varies the moment. */
		ck_assert(kill(pid, SIGKILL) == 0 && wait(NULL) == pid);
		wb_reset(&w);
		carryover_read(fd, &w);
		ck_assert(w.len > 0 && w.len == TEXT_MAX + (size_t)w.p[0]);
		ck_assert(memcmp(w.p, w.p + 1, w.len - 1) == 0);
	}
	wb_free(&w);
	close(fd);
}
END_TEST

START_TEST(a_damaged_or_missing_file_is_empty)
{
	const int	fd = carryover_create();
	struct wbuf	w;

	wb_init(&w, 0);
	fill(&w, 1, 100);
	carryover_replace(fd, &w);
	carryover_replace(-1, &w);
	wb_reset(&w);
	ck_assert_int_eq(ftruncate(fd, 50), 0);
	carryover_read(fd, &w);
	ck_assert_int_eq(pwrite(fd, "\xff\xff\xff\xff\xff\xff\xff\xff", 8, 0), 8);
	carryover_read(fd, &w);
	carryover_read(-1, &w);
	ck_assert_uint_eq(w.len, 0);
	wb_free(&w);
	close(fd);
}
END_TEST

UNIT_MAIN("common_carryover",
    holds_the_last_contents_in_bounded_memory,
    a_killed_writer_leaves_one_whole_version,
    a_damaged_or_missing_file_is_empty)
