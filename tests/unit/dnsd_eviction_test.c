/*
 * Eviction from dnsd's table of views.  The tests play catalogd, which has a
 * service for every number.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/rng.h"
#include "dnsd/names.h"
#include "tests/unit/common_unit.h"

#define MAX	((size_t)DNS_VIEWS_MIN)
#define NUMBERS	(NAMES_KEPT_MAX + 1000)

static struct names	*ns;
static struct dns_zone	 zone;
static uint64_t		 now;
static bool		 watched[NUMBERS];
static size_t		 nwatched, nfetched, raw_len;
static unsigned		 last_unwatched;

static unsigned
number_of(const char *name)
{
	return (unsigned)strtoul(name, NULL, 10);
}

static const char *
name_of(unsigned n)
{
	static char	name[16];

	(void)snprintf(name, sizeof(name), "%u", n);
	return name;
}

/* Each passing ck_assert() costs a system call, so these loops avoid it. */
static void
require(bool ok, const char *what)
{
	if (!ok)
		ck_abort_msg("%s", what);
}

static void
on_watch(enum view_kind kind, const char *name, void *arg)
{
	(void)kind;
	(void)arg;
	require(!watched[number_of(name)], "a name is watched only once");
	watched[number_of(name)] = true;
	nwatched++;
	nfetched++;
}

static void
on_unwatch(enum view_kind kind, const char *name, void *arg)
{
	(void)kind;
	(void)arg;
	last_unwatched = number_of(name);
	require(watched[last_unwatched], "an unwatched name was watched");
	watched[last_unwatched] = false;
	nwatched--;
}

static void
start(size_t max)
{
	static const struct names_ops ops = {
		.watch = on_watch, .unwatch = on_unwatch
	};

	names_free(ns);
	ck_assert_int_eq(dns_zone_set(&zone, "consul", NULL, "dc1"), 0);
	memset(watched, 0, sizeof(watched));
	nwatched = nfetched = 0;
	raw_len = 16;
	now = 1000;
	ns = names_new(&ops, NULL, 1);
	names_limit(ns, max, now);
}

/* The message of a view begins with its name. */
static struct view *
view_of(unsigned n)
{
	struct msg_view	 m = { .kind = VIEW_SERVICE, .exists = true };
	struct view	*v = view_new(&m, &zone);

	v->raw = xcalloc(1, raw_len);
	v->raw_len = raw_len;
	(void)snprintf((char *)v->raw, raw_len, "%u", n);
	return v;
}

static enum found
find(unsigned n)
{
	const struct view	*v;
	const char		*name = name_of(n);

	return names_find(ns, VIEW_SERVICE, name, strlen(name), now, &v);
}

static void
deliver(unsigned n)
{
	struct view	*v = view_of(n);

	(void)names_view(ns, VIEW_SERVICE, name_of(n), v, now);
}

static void
query(unsigned n)
{
	if (find(n) == FOUND_WAIT)
		deliver(n);
	require(find(n) == FOUND_VIEW && watched[n], "every name is answered");
}

static void
query_range(unsigned from, size_t count)
{
	for (unsigned n = from; n < from + count; n++, now++)
		query(n);
}

/* Queries the names twice, which makes them names in regular use. */
static void
use_range(unsigned from, size_t count)
{
	query_range(from, count);
	now += NAMES_REUSE_MS;
	query_range(from, count);
}

static bool
is_kept(unsigned n)
{
	return names_has_view(ns, VIEW_SERVICE, name_of(n));
}

static void
random_step(struct rng *rng, size_t *max)
{
	unsigned	n = rng_below(rng, 1 + rng_below(rng, 1000));
	uint32_t	what = rng_below(rng, 1000);

	now += rng_below(rng, 40);
	if (what < 900)
		query(n);
	else if (what < 930 && find(n) == FOUND_WAIT)
		names_failed(ns, VIEW_SERVICE, name_of(n), now);
	else if (what < 960) {
		(void)names_view(ns, VIEW_SERVICE, name_of(n), NULL, now);
		now += NAMES_NONE_MAX_MS;
	} else if (what < 995)
		names_tick(ns, now);
	else if (what < 998)
		names_limit(ns, *max = MAX + rng_below(rng, 100), now);
	else
		names_trim(ns, MAX, now);
	/* A failure is cached for this long. */
	if (what >= 900 && what < 930)
		now += NAMES_NONE_MAX_MS;
}

START_TEST(every_name_is_answered_within_the_limit)
{
	for (uint64_t seed = 1; seed <= 6; seed++) {
		struct names_stats	st;
		struct rng		rng;
		size_t			max = MAX;

		start(max);
		names_stale(ns, seed % 2 == 0 ? 0 : UINT64_MAX);
		rng_seed(&rng, seed);
		for (unsigned i = 0; i < 10000; i++) {
			random_step(&rng, &max);
			names_stats(ns, &st);
			require(nwatched <= max, "the limit holds");
			require(st.views == nwatched, "catalogd agrees");
		}
		ck_assert_uint_gt(st.evictions, 0);
	}
}
END_TEST

START_TEST(the_least_recently_used_view_is_evicted)
{
	uint64_t	used[MAX];
	struct rng	rng;
	unsigned	oldest = 0, n;

	start(MAX);
	use_range(0, MAX);
	rng_seed(&rng, 1);
	for (unsigned i = 0; i < 4 * MAX; i++) {
		n = i < MAX ? i : rng_below(&rng, MAX);
		used[n] = ++now;
		query(n);
	}
	/* The newest eighth of the views is spared. */
	for (n = 0; n < MAX - MAX / 8; n++)
		if (used[n] < used[oldest])
			oldest = n;
	query(MAX);
	ck_assert_uint_eq(last_unwatched, oldest);
	ck_assert_uint_eq(nwatched, MAX);
}
END_TEST

START_TEST(a_flood_displaces_no_view_in_regular_use)
{
	start(MAX);
	use_range(0, MAX / 2);
	query_range(100, NUMBERS - 100);
	nfetched = 0;
	query_range(0, MAX / 2);
	ck_assert_uint_eq(nfetched, 0);
}
END_TEST

START_TEST(a_flood_displaces_no_saved_view)
{
	start(MAX);
	query_range(0, 10);
	names_tick(ns, now += NAMES_IDLE_MS);
	ck_assert_uint_eq(nwatched, 0);
	query_range(100, NUMBERS - 100);
	ck_assert(is_kept(0) && is_kept(9));
	ck_assert(!is_kept(NUMBERS - MAX - 1));
}
END_TEST

START_TEST(a_flood_of_large_views_leaves_room_to_save_new_ones)
{
	size_t	len;

	start(MAX);
	query(0);
	names_tick(ns, now += NAMES_IDLE_MS);
	raw_len = NAMES_KEPT_BYTES / (2 * MAX);
	query_range(100, 4 * MAX);
	query(1);
	ck_assert(is_kept(0));
	ck_assert_ptr_nonnull(names_last(ns, VIEW_SERVICE, "1", &len));
}
END_TEST

START_TEST(large_views_displace_no_smaller_ones)
{
	size_t	len;

	start(MAX);
	query_range(0, 3);
	names_tick(ns, now += NAMES_IDLE_MS);
	raw_len = NAMES_KEPT_BYTES / 4;
	query_range(100, 5);
	ck_assert(is_kept(0) && is_kept(1) && is_kept(2));
	/* A smaller one takes the room of a large one that is in use. */
	raw_len -= 1;
	query(3);
	ck_assert_ptr_nonnull(names_last(ns, VIEW_SERVICE, "3", &len));
	ck_assert(is_kept(0) && is_kept(1) && is_kept(2));
	for (unsigned n = 100; n < 105; n++)
		ck_assert_int_eq(find(n), FOUND_VIEW);
}
END_TEST

START_TEST(missing_names_evict_nothing)
{
	start(MAX);
	query_range(0, MAX);
	for (unsigned n = 100; n < 100 + NAMES_UNKNOWN_MAX; n++)
		require(find(n) == FOUND_WAIT, "the name is looked up");
	for (unsigned n = 100; n < 100 + NAMES_UNKNOWN_MAX; n++)
		(void)names_view(ns, VIEW_SERVICE, name_of(n), NULL, now);
	ck_assert_uint_eq(nwatched, MAX);
}
END_TEST

START_TEST(an_evicted_name_is_refreshed_during_a_flood)
{
	start(MAX);
	query_range(0, MAX + 1);
	ck_assert(!watched[0]);
	for (unsigned n = 100; n < 100 + NAMES_UNKNOWN_MAX; n++)
		(void)find(n);
	ck_assert_int_eq(find(0), FOUND_WAIT);
}
END_TEST

START_TEST(an_evicted_view_serves_in_an_outage_until_it_expires)
{
	start(MAX);
	names_stale(ns, 10000);
	query_range(0, MAX + 2);
	ck_assert(!watched[0] && !watched[1]);
	now += 9000;
	ck_assert_int_eq(find(0), FOUND_WAIT);
	names_failed(ns, VIEW_SERVICE, "0", now);
	ck_assert_int_eq(find(0), FOUND_VIEW);
	ck_assert_uint_eq(nwatched, MAX);
	now += 2000;
	ck_assert(find(0) == FOUND_WAIT && !is_kept(0));
	ck_assert(find(1) == FOUND_WAIT && !is_kept(1));
}
END_TEST

static void
save(const uint8_t *raw, size_t len, uint64_t age_ms, void *arg)
{
	(void)len;
	(void)age_ms;
	strs_add(arg, (const char *)raw);
}

START_TEST(a_restart_keeps_the_views_in_use_after_a_flood)
{
	struct strs	file = { 0 };

	start(MAX);
	query_range(0, 10);
	names_tick(ns, now += NAMES_IDLE_MS);
	use_range(10, 10);
	query_range(100, NUMBERS - 100);
	names_each_kept(ns, now, save, &file);
	ck_assert_uint_eq(file.n, NAMES_KEPT_MAX + MAX);
	start(MAX);
	for (size_t i = 0; i < file.n; i++)
		names_keep(ns, VIEW_SERVICE, file.item[i],
		    view_of(number_of(file.item[i])), 0, now);
	strs_clear(&file);
	use_range(20, 80);
	for (unsigned n = 0; n < 20; n++)
		ck_assert(is_kept(n));
}
END_TEST

static enum found
pin(unsigned n)
{
	const struct view	*v;
	const char		*name = name_of(n);

	return names_pin(ns, VIEW_SERVICE, name, strlen(name), now, &v);
}

START_TEST(the_views_of_a_zone_are_not_evicted)
{
	start(MAX);
	for (unsigned n = 0; n < MAX; n++) {
		ck_assert_int_eq(pin(n), FOUND_WAIT);
		deliver(n);
	}
	ck_assert_int_eq(pin(MAX), FOUND_FAIL);
	use_range(100, 1000);
	names_trim(ns, 0, now);
	for (unsigned n = 0; n < MAX; n++)
		ck_assert_int_eq(pin(n), FOUND_VIEW);
	names_unpin_all(ns);
	query(99);
	ck_assert_uint_eq(nwatched, MAX);
}
END_TEST

START_TEST(a_raised_limit_is_honored)
{
	start(MAX);
	names_limit(ns, NUMBERS, now);
	query_range(0, NUMBERS);
	ck_assert_uint_eq(nwatched, NUMBERS);
	names_trim(ns, 100, now);
	ck_assert_uint_eq(nwatched, 100);
	ck_assert(is_kept(0));
}
END_TEST

/* Queries that are parked on the name need its entry until the response. */
START_TEST(a_lookup_goes_on_when_the_saved_view_expires)
{
	start(MAX);
	names_stale(ns, 10000);
	names_keep(ns, VIEW_SERVICE, "7", view_of(7), 9900, now);
	ck_assert_int_eq(find(7), FOUND_WAIT);
	now += 200;
	ck_assert_int_eq(find(7), FOUND_WAIT);
	ck_assert_uint_eq(nfetched, 1);
	deliver(7);
	ck_assert_int_eq(find(7), FOUND_VIEW);
}
END_TEST

UNIT_MAIN("dnsd_eviction",
    every_name_is_answered_within_the_limit,
    the_least_recently_used_view_is_evicted,
    a_flood_displaces_no_view_in_regular_use,
    a_flood_displaces_no_saved_view,
    a_flood_of_large_views_leaves_room_to_save_new_ones,
    large_views_displace_no_smaller_ones,
    missing_names_evict_nothing,
    an_evicted_name_is_refreshed_during_a_flood,
    an_evicted_view_serves_in_an_outage_until_it_expires,
    a_restart_keeps_the_views_in_use_after_a_flood,
    the_views_of_a_zone_are_not_evicted,
    a_raised_limit_is_honored,
    a_lookup_goes_on_when_the_saved_view_expires)
