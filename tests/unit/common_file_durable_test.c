/*
 * What the functions of file.h and file_batch.h leave behind after a power cut.
 */
#include <sys/stat.h>

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/file_batch.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/forgetful_disk.h"

#define ABSENT		"(absent)"
#define DIRECTORY	"(directory)"

struct change {
	const char	*name, *before, *after;
};

static char	root[64];

/* The result is valid until the next call. */
static const char *
path_in(const char *dir, const char *name)
{
	static char	path[128];

	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	return path;
}

static bool
holds(const char *dir, const char *name, const char *expected)
{
	char	*text = file_read(path_in(dir, name), 100, NULL);
	bool	 same;

	if (text == NULL)
		return strcmp(errno == EISDIR ? DIRECTORY : ABSENT,
		    expected) == 0;
	same = strcmp(text, expected) == 0;
	free(text);
	return same;
}

static void
check_change(const char *dir, bool now, void *arg)
{
	const struct change	*c = arg;

	ck_assert_msg(holds(dir, c->name, c->after) ||
	    (!now && holds(dir, c->name, c->before)),
	    "%s is wrong after a power cut %s the change", c->name,
	    now ? "after" : "during");
}

static void
expect(const char *name, const char *before, const char *after)
{
	struct change	c = { name, before, after };

	forgetful_power_cuts(check_change, &c);
}

/* Starts with the file "a", and the empty directory "sub". */
static void
setup(void)
{
	unit_dir_make(root, sizeof(root));
	ck_assert_int_eq(file_write_unsynced(path_in(root, "a"), "old", 3,
	    0600), 0);
	ck_assert_int_eq(mkdir(path_in(root, "sub"), 0700), 0);
	forgetful_start(root);
}

static void
teardown(void)
{
	forgetful_stop();
	unit_dir_remove(root);
}

static int
replace(const char *name)
{
	return file_write_atomic(path_in(root, name), "new", 3, 0600);
}

START_TEST(a_replaced_file_is_old_or_new_and_then_new)
{
	setup();
	ck_assert_int_eq(replace("a"), 0);
	expect("a", "old", "new");
	ck_assert_int_eq(replace("sub/b"), 0);
	expect("sub/b", ABSENT, "new");
	teardown();
}
END_TEST

START_TEST(a_removed_file_stays_removed)
{
	setup();
	ck_assert_int_eq(file_remove(path_in(root, "a")), 0);
	expect("a", "old", ABSENT);
	teardown();
}
END_TEST

START_TEST(a_new_directory_stays)
{
	setup();
	ck_assert_int_eq(dir_make(path_in(root, "sub/new"), 0700), 0);
	expect("sub/new", ABSENT, DIRECTORY);
	teardown();
}
END_TEST

START_TEST(a_failed_sync_is_reported)
{
	unsigned	syncs;

	setup();
	for (syncs = 0; syncs < 2; syncs++) {
		forgetful_fail_after(syncs);
		ck_assert_int_eq(replace("a"), -1);
		ck_assert_int_eq(errno, EIO);
	}
	ck_assert_int_eq(file_remove(path_in(root, "a")), -1);
	ck_assert_int_eq(dir_make(path_in(root, "new"), 0700), -1);
	teardown();
}
END_TEST

static void
check_batch(const char *dir, bool now, void *arg)
{
	(void)arg;
	if (now || !holds(dir, "a", "old")) {
		ck_assert(holds(dir, "sub/b", "new"));
		ck_assert(holds(dir, "a", ABSENT));
	}
}

START_TEST(a_batch_reaches_its_directories_in_order)
{
	struct file_batch	batch = { 0 };

	setup();
	file_batch_add(&batch, path_in(root, "sub/b"), "new");
	file_batch_add(&batch, path_in(root, "a"), NULL);
	ck_assert_int_eq(file_batch_commit(&batch), 0);
	forgetful_power_cuts(check_batch, NULL);
	file_batch_clear(&batch);
	teardown();
}
END_TEST

START_TEST(a_repeated_batch_completes_one_whose_sync_has_failed)
{
	struct file_batch	batch = { 0 };

	setup();
	file_batch_add(&batch, path_in(root, "sub/b"), "new");
	file_batch_add(&batch, path_in(root, "a"), NULL);
	forgetful_fail_after(2);
	ck_assert_int_eq(file_batch_commit(&batch), EIO);
	forgetful_fail_after(UINT_MAX);
	ck_assert_int_eq(file_batch_commit(&batch), 0);
	ck_assert(!batch.began);
	forgetful_power_cuts(check_batch, NULL);
	file_batch_clear(&batch);
	teardown();
}
END_TEST

static void
note_outcome(const char *dir, bool now, void *arg)
{
	unsigned	*seen = arg;

	ck_assert(now);
	*seen |= holds(dir, "a", "old") | holds(dir, "a", "") << 1 |
	    holds(dir, "a", "new") << 2;
}

/* This shows that the simulated disk does forget. */
START_TEST(an_unsynced_file_can_be_old_or_empty_or_new)
{
	unsigned	seen = 0;

	setup();
	ck_assert_int_eq(file_write_unsynced(path_in(root, "a"), "new", 3,
	    0600), 0);
	forgetful_power_cuts(note_outcome, &seen);
	ck_assert_uint_eq(seen, 7);
	teardown();
}
END_TEST

UNIT_MAIN("common_file_durable",
    a_replaced_file_is_old_or_new_and_then_new,
    a_removed_file_stays_removed,
    a_new_directory_stays,
    a_failed_sync_is_reported,
    a_batch_reaches_its_directories_in_order,
    a_repeated_batch_completes_one_whose_sync_has_failed,
    an_unsynced_file_can_be_old_or_empty_or_new)
