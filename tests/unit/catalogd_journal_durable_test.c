/*
 * Tests the file with a journal: what it writes, and what a power cut leaves.
 */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "catalogd/agent/registry/journaled_file.h"
#include "common/base/file.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "common/schema/schema.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/forgetful_disk.h"

#define ROWS	400

static struct {
	char			 dir[64], path[80], journal[96];
	struct ev		*ev;
	struct writer		*writer;
	struct journaled_file	*file;
	struct rng		 rng;
	unsigned		 port[ROWS];	/* 0: the row is missing */
	/* The last text that was stored, and then all that were saved since. */
	struct strs		 allowed;
	int			 error;
} w;

static void
on_done(void *arg, int error)
{
	(void)arg;
	w.error = error;
}

static char *
text_of_rows(void)
{
	struct wbuf	b;

	wb_init(&b, 0);
	for (unsigned i = 0; i < ROWS; i++)
		if (w.port[i] != 0)
			wb_printf(&b, "{\"ID\":\"app%u\",\"Owner\":\"app\","
			    "\"Address\":\"10.0.0.2:%u\"},", i, w.port[i]);
	return wb_detach_str(&b);
}

static void
save(void)
{
	char	*text = text_of_rows();

	strs_add(&w.allowed, text);
	journaled_file_save(w.file, text, strlen(text));
}

static void
after_power_cut(const char *dir, bool now, void *arg)
{
	char	*path, *text;
	size_t	 len;

	(void)arg;
	xasprintf(&path, "%s/record", dir);
	ck_assert_ptr_nonnull(text = journaled_file_read(path, &len));
	if (now && w.error == 0)
		ck_assert(strcmp(text, w.allowed.item[w.allowed.n - 1]) == 0);
	ck_assert(strs_has(&w.allowed, text));
	free(text);
	free(path);
}

/* Waits for the writes, and checks every state that they went through. */
static void
settle(void)
{
	char	*text = text_of_rows();

	ck_assert(writer_wait(w.writer, UNIT_HANG_MS));
	forgetful_power_cuts(after_power_cut, NULL);
	if (w.error == 0) {
		strs_clear(&w.allowed);
		strs_add(&w.allowed, text);
	}
	free(text);
}

static void
setup(uint64_t seed)
{
	memset(&w, 0, sizeof(w));
	rng_seed(&w.rng, seed);
	unit_dir_make(w.dir, sizeof(w.dir));
	(void)snprintf(w.path, sizeof(w.path), "%s/record", w.dir);
	(void)snprintf(w.journal, sizeof(w.journal), "%s" JOURNAL_SUFFIX,
	    w.path);
	w.ev = ev_new();
	w.writer = writer_new(w.ev, 1u << 20);
	w.file = journaled_file_new(w.path, w.writer, on_done, NULL);
	for (unsigned i = 0; i < ROWS; i++)
		w.port[i] = 1;
	save();
	ck_assert(writer_wait(w.writer, UNIT_HANG_MS));
	forgetful_start(w.dir);
}

static void
teardown(void)
{
	journaled_file_free(w.file);
	forgetful_stop();
	writer_free(w.writer);
	ev_free(w.ev);
	strs_clear(&w.allowed);
	unit_dir_remove(w.dir);
}

/* Checks the file as a version without journals reads it. */
static void
restart(void)
{
	char	*text, *rows = text_of_rows();

	journaled_file_free(w.file);
	ck_assert_ptr_nonnull(text = file_read(w.path, 1u << 20, NULL));
	ck_assert(strcmp(text, rows) == 0);
	ck_assert_int_eq(access(w.journal, F_OK), -1);
	w.file = journaled_file_new(w.path, w.writer, on_done, NULL);
	free(rows);
	free(text);
}

static void
change_rows(unsigned n)
{
	while (n-- > 0)
		w.port[rng_below(&w.rng, ROWS)] = rng_below(&w.rng, 4);
	save();
}

static void
random_step(void)
{
	unsigned	dice = rng_below(&w.rng, 100);

	if (dice < 70)
		change_rows(1 + rng_below(&w.rng, 12));
	else if (dice < 80)
		for (int i = 0; i < 3; i++)
			change_rows(1);
	else if (dice < 84)
		change_rows(ROWS);
	else if (dice < 96) {
		forgetful_fail_after(rng_below(&w.rng, 3));
		change_rows(dice % 2 == 0 ? 2 : ROWS);
		ck_assert(writer_wait(w.writer, UNIT_HANG_MS));
		(void)forgetful_repair();
		settle();
		save();
	} else {
		save();
		restart();
	}
	settle();
	ck_assert_int_eq(w.error, 0);
}

START_TEST(a_power_cut_forgets_nothing_that_was_stored)
{
	for (uint64_t seed = 1; seed <= 2; seed++) {
		setup(seed);
		for (int step = 0; step < 150; step++)
			random_step();
		teardown();
	}
}
END_TEST

static off_t
size_of(const char *path)
{
	struct stat	st;

	return stat(path, &st) == 0 ? st.st_size : 0;
}

START_TEST(a_change_costs_about_its_own_size)
{
	off_t	written = 0, before;

	setup(1);
	for (unsigned i = 0; i < 1000; i++) {
		before = size_of(w.journal);
		w.port[i % ROWS] += 7;
		save();
		ck_assert(writer_wait(w.writer, UNIT_HANG_MS));
		forgetful_power_cuts(NULL, NULL);
		written += size_of(w.journal) > before ?
		    size_of(w.journal) - before : size_of(w.path);
	}
	ck_assert_int_gt(size_of(w.path), 20000);
	ck_assert_int_lt(written / 1000, 200);
	teardown();
}
END_TEST

START_TEST(a_damaged_or_outdated_journal_is_not_applied)
{
	char	*journal, *text;
	size_t	 n, len, ends[3] = { 0 };

	setup(1);
	for (size_t i = 1; i < NELEM(ends); i++) {
		w.port[100 * i] = 8080;
		save();
		ck_assert(writer_wait(w.writer, UNIT_HANG_MS));
		ends[i] = (size_t)size_of(w.journal);
	}
	ck_assert_ptr_nonnull(journal = file_read(w.journal, 4096, &n));
	for (size_t at = 0; at < n; at++) {
		size_t whole = at >= ends[1];	/* the entries before it */

		for (int cut = 0; cut < 2; cut++) {
			text = file_read(w.path, 1u << 20, &len);
			journal[at] ^= 1;
			ck_assert_uint_eq(journaled_file_replay(&text, &len,
			    journal, cut ? at : n), ends[whole]);
			ck_assert(strcmp(text, w.allowed.item[whole]) == 0);
			journal[at] ^= 1;
			free(text);
		}
	}
	/* A version without journals has rewritten the file. */
	text = xstrdup(w.allowed.item[0]);
	len = strlen(text);
	text[len - 4] = '2';
	ck_assert_uint_eq(journaled_file_replay(&text, &len, journal, n), 0);
	free(text);
	free(journal);
	teardown();
}
END_TEST

START_TEST(a_journal_ends_when_the_file_has_its_old_text_again)
{
	setup(1);
	w.port[7] = 8080;
	save();
	settle();
	w.port[7] = 1;
	save();
	settle();
	w.port[7] = 8080;
	save();
	settle();
	forgetful_fail_after(0);
	w.port[7] = 8081;
	save();
	ck_assert(writer_wait(w.writer, UNIT_HANG_MS));
	ck_assert(forgetful_repair());
	w.port[7] = 1;
	save();
	settle();
	teardown();
}
END_TEST

UNIT_MAIN("catalogd_journal_durable",
    a_power_cut_forgets_nothing_that_was_stored,
    a_change_costs_about_its_own_size,
    a_damaged_or_outdated_journal_is_not_applied,
    a_journal_ends_when_the_file_has_its_old_text_again)
