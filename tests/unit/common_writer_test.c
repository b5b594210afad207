/*
 * The writer: order, merging, the bound on its queue, and errors.  A job that
 * reads from a pipe stands for a disk that does not answer.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/net/writer.h"
#include "tests/unit/common_unit.h"

#define QUEUE_BYTES	65536
#define FILES		5
#define CHANGES		400

struct result {
	unsigned	calls;
	int		error;
};

static struct ev	*ev;
static struct writer	*writer;
static char		 dir[64];
static int		 gate[2];

static void
setup(void)
{
	unit_dir_make(dir, sizeof(dir));
	ck_assert_int_eq(chdir(dir), 0);
	ck_assert_int_eq(pipe(gate), 0);
	ev = ev_new();
	writer = writer_new(ev, QUEUE_BYTES);
}

static void
teardown(void)
{
	writer_free(writer);
	ev_free(ev);
	unit_dir_remove(dir);
}

static int
wait_at_gate(void *arg)
{
	char	c;

	(void)arg;
	return read(gate[0], &c, 1) == 1 ? 0 : errno;
}

static void
stall(void)
{
	ck_assert_int_eq(writer_run(writer, wait_at_gate, NULL, NULL, 0), 0);
}

static void
resume(void)
{
	ck_assert_int_eq(write(gate[1], "", 1), 1);
	ck_assert(writer_wait(writer, UNIT_HANG_MS));
}

static void
record(void *arg, int error)
{
	struct result	*r = arg;

	r->calls++;
	r->error = error;
}

static void
stop_loop(void *arg, int error)
{
	record(arg, error);
	ev_stop(ev);
}

static int
change(enum writer_op op, const char *path, const char *text, struct result *r)
{
	struct writer_file	f = { op, path, text, strlen(text), 0600 };

	return writer_change(writer, &f, record, r);
}

/* want is NULL for a file that must not exist. */
static void
assert_file(const char *path, const char *want)
{
	char	*text = file_read(path, QUEUE_BYTES, NULL);

	ck_assert_pstr_eq(text, want);
	free(text);
}

START_TEST(the_callback_runs_on_the_loop_after_the_write)
{
	struct writer_file	f = { WRITER_REPLACE, "a", "one", 3, 0600 };
	struct result		r = { 0 };

	setup();
	ck_assert_int_eq(writer_change(writer, &f, stop_loop, &r), 0);
	ck_assert_uint_eq(r.calls, 0);
	unit_await(ev);
	ck_assert_int_eq(r.error, 0);
	assert_file("a", "one");
	teardown();
}
END_TEST

START_TEST(changes_merge_only_if_they_share_a_callback)
{
	struct result	shared = { 0 }, own = { 0 };

	setup();
	stall();
	ck_assert_int_eq(change(WRITER_REPLACE, "a", "1", &shared), 0);
	ck_assert_int_eq(change(WRITER_REPLACE, "a", "2", &shared), 0);
	ck_assert_int_eq(change(WRITER_APPEND, "a", "3", &shared), 0);
	ck_assert_int_eq(change(WRITER_APPEND, "a", "4", &own), 0);
	ck_assert_int_eq(change(WRITER_APPEND, "a", "5", &shared), 0);
	resume();
	ck_assert_uint_eq(shared.calls, 2);
	ck_assert_uint_eq(own.calls, 1);
	assert_file("a", "2345");
	teardown();
}
END_TEST

START_TEST(a_full_queue_refuses_and_recovers)
{
	struct writer_stats	s;
	struct result		r = { 0 };
	char			path[16];
	unsigned		n = 0;

	setup();
	stall();
	do
		snprintf(path, sizeof(path), "f%u", n);
	while (change(WRITER_REPLACE_LAZY, path, "x", &r) == 0 &&
	    ++n < QUEUE_BYTES);
	ck_assert(!writer_wait(writer, 20));
	writer_stats(writer, &s);
	ck_assert_uint_eq(s.refused, 1);
	ck_assert_uint_le(s.queued_bytes, QUEUE_BYTES);
	ck_assert_uint_ge(s.waiting_ms, 20);
	/* A change that merges needs no more room. */
	ck_assert_int_eq(change(WRITER_REPLACE_LAZY, "f0", "y", &r), 0);
	resume();
	ck_assert_uint_eq(r.calls, n);
	assert_file("f0", "y");
	assert_file(path, NULL);
	ck_assert_int_eq(change(WRITER_REPLACE, path, "x", &r), 0);
	teardown();
}
END_TEST

START_TEST(an_error_reaches_the_callback)
{
	struct result	failed = { 0 }, removed = { 0 };

	setup();
	stall();
	ck_assert_int_eq(change(WRITER_REPLACE, "none/a", "x", &failed), 0);
	ck_assert_int_eq(change(WRITER_REMOVE, "b", "", &removed), 0);
	resume();
	ck_assert_int_eq(failed.error, ENOENT);
	ck_assert_uint_eq(removed.calls, 1);
	ck_assert_int_eq(removed.error, 0);
	teardown();
}
END_TEST

/* However they merge, changes leave what they would leave one by one. */
START_TEST(random_changes_have_their_sequential_result)
{
	static char	want[FILES][CHANGES + 1];
	bool		exists[FILES] = { false };
	struct result	callers[2] = { { 0 }, { 0 } };
	struct rng	rng;
	char		path[2] = "", text[2] = "";
	unsigned	i, f;
	enum writer_op	op;

	setup();
	rng_seed(&rng, 1);
	stall();
	for (i = 0; i < CHANGES; i++) {
		f = (unsigned)rng_below(&rng, FILES);
		op = (enum writer_op)rng_below(&rng, WRITER_APPEND + 4);
		if (op > WRITER_APPEND)
			op = WRITER_APPEND;
		path[0] = (char)('a' + f);
		text[0] = (char)('a' + i % 26);
		ck_assert_int_eq(change(op, path, text,
		    &callers[rng_below(&rng, 4) == 0]), 0);
		if (op != WRITER_APPEND) {
			exists[f] = op == WRITER_REPLACE ||
			    op == WRITER_REPLACE_LAZY;
			memset(want[f], 0, sizeof(want[f]));
		}
		want[f][strlen(want[f])] = text[0];
	}
	resume();
	for (f = 0; f < FILES; f++) {
		path[0] = (char)('a' + f);
		assert_file(path, exists[f] ? want[f] : NULL);
	}
	teardown();
}
END_TEST

UNIT_MAIN("common_writer",
    the_callback_runs_on_the_loop_after_the_write,
    changes_merge_only_if_they_share_a_callback,
    a_full_queue_refuses_and_recovers,
    an_error_reaches_the_callback,
    random_changes_have_their_sequential_result)
