/*
 * Which names are known, asked for, waited for and forgotten.
 */
#include <arpa/inet.h>
#include <check.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/privsep/loop_report.h"
#include "dnsd/keep.h"
#include "dnsd/serve.h"
#include "tests/unit/common_unit.h"

/* What went out, in a line each. */
struct world {
	struct names		*ns;
	char			 log[4096];
	struct dns_zone		 zone;
	uint64_t		 now;
	/* with serve */
	struct serve		*serve;
	struct answer_conf	 conf;
	struct nets		 own;
	void			(*retry)(void);	/* of a query that is woken */
	bool			 corrects;	/* catalogd gets old views */
};

static struct world	w;

static void
say(const char *what, enum view_kind kind, const char *name)
{
	size_t	n = strlen(w.log);

	snprintf(w.log + n, sizeof(w.log) - n, "%s %d %s\n", what, (int)kind,
	    name);
}

static void
on_watch(enum view_kind kind, const char *name, void *arg)
{
	(void)arg;
	say("watch", kind, name);
}

static void
on_unwatch(enum view_kind kind, const char *name, void *arg)
{
	(void)arg;
	say("unwatch", kind, name);
}

static void
on_wake(const struct parked *p, bool failed, void *arg)
{
	char	text[32];

	(void)arg;
	snprintf(text, sizeof(text), "%.*s", (int)p->len, p->query);
	say(failed ? "fail" : "wake", 0, text);
	if (w.retry != NULL)
		w.retry();
}

static bool
on_correct(enum view_kind kind, const char *name, void *)
{
	if (w.corrects)
		say("correct", kind, name);
	return w.corrects;
}

static const struct names_ops ops = {
	on_watch, on_unwatch, on_wake, on_correct
};

static void
setup(void)
{
	memset(&w, 0, sizeof(w));
	ck_assert_int_eq(dns_zone_set(&w.zone, "consul", NULL, "dc1"), 0);
	w.ns = names_new(&ops, NULL, 1);
	w.now = 100000;
}

static void
teardown(void)
{
	names_free(w.ns);
}

static void
expect(const char *log)
{
	ck_assert_str_eq(w.log, log);
	w.log[0] = '\0';
}

static enum found
find(enum view_kind kind, const char *name)
{
	const struct view	*v = NULL;
	enum found		 f;

	f = names_find(w.ns, kind, name, strlen(name), w.now, &v);
	ck_assert(f != FOUND_VIEW || v != NULL);
	return f;
}

static void
park(const char *query)
{
	struct origin	o = { .udp = true };

	ck_assert_int_eq(names_park(w.ns, &o, (const uint8_t *)query,
	    strlen(query), w.now, 0), 0);
}

static struct view *
some_view(enum view_kind kind, const char *addr)
{
	struct msg_view	 m = { .kind = kind, .exists = true };
	struct view_entry *e = VEC_ADD(&m.entries);
	struct view	*v;

	str_set(&e->node, "n1");
	str_set(&e->address, addr);
	v = view_new(&m, &w.zone);
	schema_clear(&msg_view_schema, &m);
	return v;
}

static void
live(const char *name)
{
	ck_assert_int_eq(find(VIEW_SERVICE, name), FOUND_WAIT);
	ck_assert_int_eq(names_view(w.ns, VIEW_SERVICE, name,
	    some_view(VIEW_SERVICE, "10.0.0.1"), w.now), 0);
	w.log[0] = '\0';
}

START_TEST(first_question_watches_and_waits_for_the_view)
{
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
	park("q1");
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
	park("q2");
	expect("watch 1 web\n");	/* once for both */
	ck_assert_int_eq(names_view(w.ns, VIEW_SERVICE, "Web",
	    some_view(VIEW_SERVICE, "10.0.0.1"), w.now), 0);
	expect("wake 0 q1\nwake 0 q2\n");
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_VIEW);
	ck_assert_int_eq(find(VIEW_NODE, "web"), FOUND_WAIT);
}
END_TEST

START_TEST(a_query_is_given_up_after_five_seconds)
{
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
	park("q1");
	w.log[0] = '\0';
	names_tick(w.ns, w.now + NAMES_WAIT_MS - 1);
	expect("");
	names_tick(w.ns, w.now + NAMES_WAIT_MS);
	expect("fail 0 q1\nunwatch 1 web\n");
	ck_assert_uint_eq(names_due(w.ns), 0);
}
END_TEST

START_TEST(a_name_that_is_not_is_remembered_briefly)
{
	ck_assert_int_eq(find(VIEW_NODE, "x"), FOUND_WAIT);
	park("q1");
	ck_assert_int_eq(names_view(w.ns, VIEW_NODE, "x", NULL, w.now), 0);
	expect("watch 2 x\nunwatch 2 x\nwake 0 q1\n");
	ck_assert_int_eq(find(VIEW_NODE, "x"), FOUND_NONE);
	w.now += NAMES_NONE_MS;
	ck_assert_int_eq(find(VIEW_NODE, "x"), FOUND_WAIT);
	expect("watch 2 x\n");
}
END_TEST

/* Asks for each name every 50 ms, for ten seconds.  Returns the lookups. */
static unsigned
poll_missing(unsigned names)
{
	unsigned	lookups = 0;
	char		name[16];

	for (int step = 0; step < 200; step++, w.now += 50) {
		for (unsigned i = 0; i < names; i++) {
			(void)snprintf(name, sizeof(name), "x%u", i);
			if (find(VIEW_SERVICE, name) != FOUND_WAIT)
				continue;
			lookups++;
			(void)names_view(w.ns, VIEW_SERVICE, name, NULL, w.now);
			w.log[0] = '\0';
		}
		names_tick(w.ns, w.now);
	}
	return lookups;
}

START_TEST(many_missing_names_are_looked_up_less_often)
{
	ck_assert_uint_eq(poll_missing(100), 10 * 5 * 100);
	ck_assert_uint_le(poll_missing(250), 10 * 500 + 250);
	ck_assert_uint_le(poll_missing(2000), 10 * 2000);
}
END_TEST

static void
find_both(void)
{
	ck_assert_int_eq(find(VIEW_SERVICE, "b"), FOUND_NONE);
	if (find(VIEW_SERVICE, "a.b") == FOUND_WAIT)
		park("q1");
}

START_TEST(a_denial_holds_for_a_query_with_slow_lookups)
{
	ck_assert_int_eq(find(VIEW_SERVICE, "b"), FOUND_WAIT);
	park("q1");
	w.retry = find_both;
	w.now += 2 * (uint64_t)NAMES_NONE_MS;
	ck_assert_int_eq(names_view(w.ns, VIEW_SERVICE, "b", NULL, w.now), 0);
	w.now += 2 * (uint64_t)NAMES_NONE_MS;
	w.log[0] = '\0';
	ck_assert_int_eq(names_view(w.ns, VIEW_SERVICE, "a.b", NULL, w.now), 0);
	expect("unwatch 1 a.b\nwake 0 q1\n");
	ck_assert_int_eq(find(VIEW_SERVICE, "b"), FOUND_WAIT);
}
END_TEST

START_TEST(an_exact_list_denies_without_asking)
{
	names_begin(w.ns, true);
	names_set(w.ns, VIEW_SERVICE, "Web", true);
	/* while the first list comes, nothing is denied */
	ck_assert_int_eq(find(VIEW_SERVICE, "db"), FOUND_WAIT);
	names_end(w.ns);
	w.log[0] = '\0';
	ck_assert_int_eq(find(VIEW_SERVICE, "nosuch"), FOUND_NONE);
	ck_assert_int_eq(find(VIEW_SERVICE, "db"), FOUND_NONE);
	expect("");
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
	expect("watch 1 Web\n");	/* as the catalog spells it */
	names_set(w.ns, VIEW_SERVICE, "db", true);
	ck_assert_int_eq(find(VIEW_SERVICE, "db"), FOUND_WAIT);
	names_set(w.ns, VIEW_SERVICE, "db", false);
	ck_assert_int_eq(find(VIEW_SERVICE, "db"), FOUND_NONE);
	/* addresses are in no list */
	ck_assert_int_eq(find(VIEW_REVERSE, "10.0.0.1"), FOUND_WAIT);
}
END_TEST

START_TEST(a_list_has_queries_and_what_templates_begin_with)
{
	names_begin(w.ns, true);
	names_set(w.ns, VIEW_QUERY, "pq", true);
	names_end(w.ns);
	ck_assert_int_eq(find(VIEW_QUERY, "pq"), FOUND_WAIT);
	ck_assert_int_eq(find(VIEW_QUERY, "geo-web"), FOUND_NONE);
	expect("watch 4 pq\n");
	names_set(w.ns, VIEW_QUERY, "Geo-*", true);
	ck_assert_int_eq(find(VIEW_QUERY, "geo-web"), FOUND_WAIT);
	ck_assert_int_eq(find(VIEW_QUERY, "geo-"), FOUND_WAIT);
	ck_assert_int_eq(find(VIEW_QUERY, "geo"), FOUND_NONE);
	ck_assert_int_eq(find(VIEW_QUERY, "geo dc2"), FOUND_WAIT);
	names_set(w.ns, VIEW_QUERY, "geo-*", false);
	ck_assert_int_eq(find(VIEW_QUERY, "geo-db"), FOUND_NONE);
	names_set(w.ns, VIEW_QUERY, "*", true);
	ck_assert_int_eq(find(VIEW_QUERY, "geo-db"), FOUND_WAIT);
	names_begin(w.ns, true);
	names_end(w.ns);
	ck_assert_int_eq(find(VIEW_QUERY, "any"), FOUND_NONE);
}
END_TEST

START_TEST(what_is_above_a_node_is_not_denied)
{
	names_begin(w.ns, true);
	names_set(w.ns, VIEW_NODE, "Db1.Prod.Internal", true);
	names_end(w.ns);
	ck_assert_int_eq(find(VIEW_NODE, "prod.internal"), FOUND_ABOVE);
	ck_assert_int_eq(find(VIEW_NODE, "internal"), FOUND_ABOVE);
	ck_assert_int_eq(find(VIEW_NODE, "prod"), FOUND_NONE);
	ck_assert_int_eq(find(VIEW_SERVICE, "internal"), FOUND_NONE);
	/* an instance is on it */
	names_node(w.ns, "web7.lab");
	ck_assert_int_eq(find(VIEW_NODE, "lab"), FOUND_ABOVE);
	ck_assert_int_eq(find(VIEW_NODE, "web7.lab"), FOUND_NONE);
	expect("");
}
END_TEST

START_TEST(the_old_list_counts_until_the_new_one_is_complete)
{
	names_begin(w.ns, true);
	names_set(w.ns, VIEW_SERVICE, "old", true);
	names_end(w.ns);
	names_begin(w.ns, true);
	names_set(w.ns, VIEW_SERVICE, "new", true);
	ck_assert_int_eq(find(VIEW_SERVICE, "old"), FOUND_WAIT);
	ck_assert_int_eq(find(VIEW_SERVICE, "new"), FOUND_WAIT);
	ck_assert_int_eq(find(VIEW_SERVICE, "other"), FOUND_NONE);
	names_begin(w.ns, true);	/* broke off; again from its start */
	names_set(w.ns, VIEW_SERVICE, "new", true);
	ck_assert_int_eq(find(VIEW_SERVICE, "old"), FOUND_WAIT);
	names_end(w.ns);
	ck_assert_int_eq(find(VIEW_SERVICE, "old"), FOUND_NONE);
}
END_TEST

START_TEST(an_unused_view_is_dropped)
{
	live("web");
	names_tick(w.ns, w.now + NAMES_IDLE_MS - 1);
	expect("");
	w.now += NAMES_IDLE_MS / 2;
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_VIEW);
	names_tick(w.ns, w.now + NAMES_IDLE_MS / 2);
	expect("");
	names_tick(w.ns, w.now + NAMES_IDLE_MS + NAMES_SWEEP_MS);
	expect("unwatch 1 web\n");
	ck_assert_int_eq(names_view(w.ns, VIEW_SERVICE, "web",
	    some_view(VIEW_SERVICE, "10.0.0.1"), w.now), -1);
}
END_TEST

START_TEST(views_stay_when_catalogd_cannot_say)
{
	live("web");
	names_failed(w.ns, VIEW_SERVICE, "web", w.now);
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_VIEW);
	ck_assert_int_eq(find(VIEW_SERVICE, "db"), FOUND_WAIT);
	park("q1");
	names_failed(w.ns, VIEW_SERVICE, "db", w.now);
	expect("watch 1 db\nunwatch 1 db\nfail 0 q1\n");
	ck_assert_int_eq(find(VIEW_SERVICE, "db"), FOUND_FAIL);
}
END_TEST

/* A view that may be kept, and serves for ten seconds unconfirmed. */
static void
live_and_kept(const char *name)
{
	struct view	*v = some_view(VIEW_SERVICE, "10.0.0.1");

	names_stale(w.ns, 10000);
	view_keep(v, (const uint8_t *)name, strlen(name));
	ck_assert_int_eq(find(VIEW_SERVICE, name), FOUND_WAIT);
	ck_assert_int_eq(names_view(w.ns, VIEW_SERVICE, name, v, w.now), 0);
	w.log[0] = '\0';
}

static void
count_kept(const uint8_t *raw, size_t len, uint64_t age_ms, void *arg)
{
	ck_assert_int_eq(memcmp(raw, "web", len), 0);
	*(uint64_t *)arg += 1 + age_ms;
}

START_TEST(an_unconfirmed_view_serves_for_as_long_as_configured)
{
	live_and_kept("web");
	names_failed(w.ns, VIEW_SERVICE, "web", w.now);
	w.now += 10000;
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_VIEW);
	w.now++;
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
	expect("unwatch 1 web\nwatch 1 web\n");
	park("q1");
	names_failed(w.ns, VIEW_SERVICE, "web", w.now);
	expect("unwatch 1 web\nfail 0 q1\n");
}
END_TEST

START_TEST(a_confirmed_view_is_not_old_again)
{
	live_and_kept("web");
	names_failed(w.ns, VIEW_SERVICE, "web", w.now);
	w.now += 9000;
	ck_assert_int_eq(names_view(w.ns, VIEW_SERVICE, "web",
	    some_view(VIEW_SERVICE, "10.0.0.2"), w.now), 0);
	w.now += 9000;
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_VIEW);
}
END_TEST

START_TEST(a_corrected_view_serves_no_longer_than_the_last_one)
{
	const struct view	*v = NULL;
	uint64_t		 n = 0;
	size_t			 len = 0;

	live_and_kept("web");
	names_failed(w.ns, VIEW_SERVICE, "web", w.now);
	w.now += 9000;
	names_corrected(w.ns, VIEW_SERVICE, "web",
	    some_view(VIEW_SERVICE, "10.0.0.2"), false, w.now);
	ck_assert_int_eq(names_find(w.ns, VIEW_SERVICE, "web", 3, w.now, &v),
	    FOUND_VIEW);
	ck_assert_uint_eq(v->inst[0].v4[3], 2);
	/* What a server said is what is kept, and corrected the next time. */
	ck_assert_ptr_nonnull(names_last(w.ns, VIEW_SERVICE, "web", &len));
	ck_assert_uint_eq(len, 3);
	names_each_kept(w.ns, w.now, count_kept, &n);
	ck_assert_uint_eq(n, 1 + 9000);
	w.now += 1001;
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
	ck_assert_ptr_null(names_last(w.ns, VIEW_SERVICE, "web", &len));
	names_corrected(w.ns, VIEW_SERVICE, "db",
	    some_view(VIEW_SERVICE, "10.0.0.2"), false, w.now);
	ck_assert_int_eq(find(VIEW_SERVICE, "db"), FOUND_WAIT);
}
END_TEST

START_TEST(what_servers_without_a_leader_have_does_not_grow_old)
{
	size_t	len = 0;

	live_and_kept("web");
	names_failed(w.ns, VIEW_SERVICE, "web", w.now);
	w.now += 9000;
	names_corrected(w.ns, VIEW_SERVICE, "web",
	    some_view(VIEW_SERVICE, "10.0.0.2"), true, w.now);
	w.now += 99000;
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_VIEW);
	ck_assert_ptr_nonnull(names_last(w.ns, VIEW_SERVICE, "web", &len));
}
END_TEST

START_TEST(a_kept_view_waits_for_news_and_serves_without)
{
	live_and_kept("web");
	w.now += NAMES_IDLE_MS;
	names_stale(w.ns, 1000000);
	names_tick(w.ns, w.now);
	expect("unwatch 1 web\n");
	/* there may be news */
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
	park("q1");
	names_tick(w.ns, w.now + NAMES_STALE_MS - 1);
	expect("watch 1 web\n");
	w.now += NAMES_STALE_MS;
	names_tick(w.ns, w.now);
	expect("wake 0 q1\n");
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_VIEW);
	/* and when they come they count */
	ck_assert_int_eq(names_view(w.ns, VIEW_SERVICE, "web", NULL, w.now),
	    0);
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_NONE);
}
END_TEST

/* Returns after a query for an idle name has waited NAMES_STALE_MS. */
static void
await_correction(void)
{
	w.corrects = true;
	live_and_kept("web");
	w.now += NAMES_IDLE_MS;
	names_stale(w.ns, 1000000);
	names_tick(w.ns, w.now);
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
	park("q1");
	w.now += NAMES_STALE_MS;
	names_tick(w.ns, w.now);
	expect("unwatch 1 web\nwatch 1 web\ncorrect 1 web\n");
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
}

START_TEST(a_kept_view_is_corrected_before_it_serves)
{
	await_correction();
	names_corrected(w.ns, VIEW_SERVICE, "web",
	    some_view(VIEW_SERVICE, "10.0.0.2"), false, w.now);
	expect("wake 0 q1\n");
}
END_TEST

START_TEST(a_kept_view_serves_if_no_correction_comes)
{
	await_correction();
	w.now += NAMES_TICK_MS;
	names_tick(w.ns, w.now);
	expect("wake 0 q1\n");
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_VIEW);
}
END_TEST

START_TEST(an_error_ends_the_wait_for_news)
{
	live_and_kept("web");
	w.now += NAMES_IDLE_MS;
	names_stale(w.ns, 1000000);
	names_tick(w.ns, w.now);
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
	park("q1");
	w.log[0] = '\0';
	names_failed(w.ns, VIEW_SERVICE, "web", w.now);
	expect("wake 0 q1\n");
}
END_TEST

START_TEST(views_of_before_the_start_serve_without_catalogd)
{
	struct view	*v = some_view(VIEW_SERVICE, "10.0.0.1");
	uint64_t	 n = 0;

	names_stale(w.ns, 10000);
	names_unlinked(w.ns, w.now);
	view_keep(v, (const uint8_t *)"web", 3);
	names_keep(w.ns, VIEW_SERVICE, "Web", v, 4000, w.now);
	names_keep(w.ns, VIEW_SERVICE, "db",
	    some_view(VIEW_SERVICE, "10.0.0.2"), 10001, w.now);
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_VIEW);
	expect("watch 1 Web\n");
	ck_assert_int_eq(find(VIEW_SERVICE, "db"), FOUND_WAIT);
	w.now += 6000;
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_VIEW);
	names_each_kept(w.ns, w.now, count_kept, &n);
	ck_assert_uint_eq(n, 1 + 10000);
	names_each_change(w.ns, w.now, 0, count_kept, &n);
	w.now++;
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
	names_each_kept(w.ns, w.now, count_kept, &n);
	ck_assert_uint_eq(n, 1 + 10000);
}
END_TEST

START_TEST(a_name_that_left_the_list_is_not_kept)
{
	names_begin(w.ns, true);
	names_set(w.ns, VIEW_SERVICE, "web", true);
	names_end(w.ns);
	live_and_kept("web");
	names_stale(w.ns, 1000000);
	w.now += NAMES_IDLE_MS;
	names_tick(w.ns, w.now);
	names_set(w.ns, VIEW_SERVICE, "web", false);
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_NONE);
	names_set(w.ns, VIEW_SERVICE, "web", true);
	names_unlinked(w.ns, w.now);
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_WAIT);
}
END_TEST

START_TEST(views_that_could_not_be_written_are_written_later)
{
	char		 base[] = "/tmp/disco-keep.XXXXXX", dir[64], file[80];
	struct ev	*ev = ev_new();
	struct writer	*writer = writer_new(ev, 1u << 20);
	struct keep	*k;

	ck_assert_ptr_nonnull(mkdtemp(base));
	snprintf(dir, sizeof(dir), "%s/dns", base);
	snprintf(file, sizeof(file), "%s/views", dir);
	live_and_kept("web");
	k = keep_new(ev, writer, dir, w.ns, true);
	keep_conf(k, 10000);
	keep_write(k);
	writer_wait(writer, 0);
	ck_assert_int_eq(mkdir(dir, 0700), 0);
	keep_write(k);
	writer_wait(writer, 0);
	ck_assert_int_eq(unlink(file), 0);
	ck_assert_int_eq(rmdir(dir), 0);
	ck_assert_int_eq(rmdir(base), 0);
	keep_free(k);
	writer_free(writer);
	ev_free(ev);
}
END_TEST

START_TEST(after_a_restart_everything_is_asked_for_again)
{
	live("web");
	ck_assert_int_eq(find(VIEW_SERVICE, "db"), FOUND_WAIT);
	w.log[0] = '\0';
	names_resync(w.ns);
	expect("watch 1 db\nwatch 1 web\n");
	ck_assert_int_eq(find(VIEW_SERVICE, "web"), FOUND_VIEW);
}
END_TEST

START_TEST(a_storm_of_names_is_bounded)
{
	struct loop_report	r = { 0 };
	char			name[32];
	size_t			i;

	for (i = 0; i < NAMES_UNKNOWN_MAX; i++) {
		snprintf(name, sizeof(name), "n%zu", i);
		ck_assert_int_eq(find(VIEW_NODE, name), FOUND_WAIT);
		w.log[0] = '\0';
	}
	for (i = 0; i < NAMES_TURN_MAX; i++) {
		ck_assert_int_eq(find(VIEW_NODE, "more"), FOUND_WAIT);
		park("more");
	}
	expect("");
	ck_assert_int_eq(find(VIEW_NODE, "more"), FOUND_FAIL);
	/* A query for a name that is being looked up still has room. */
	ck_assert_int_eq(find(VIEW_NODE, "n0"), FOUND_WAIT);
	park("n0");
	names_report(w.ns, &r);
	ck_assert_str_eq(r.limits.item[0].name, "dns_lookups");
	ck_assert_uint_eq(r.limits.item[0].used, r.limits.item[0].max);
	ck_assert_uint_eq(r.limits.item[0].exceeded, 1);
	schema_clear(&loop_report_schema, &r);
	names_tick(w.ns, w.now + NAMES_WAIT_MS);
	ck_assert_int_eq(find(VIEW_NODE, "more"), FOUND_WAIT);
}
END_TEST

/* ---- a query's way ---- */

static size_t
query(uint8_t *p, const char *name, uint16_t type)
{
	size_t	n;

	memset(p, 0, DNS_HEADER);
	p[5] = 1;
	n = DNS_HEADER + dns_name_from_text(name, p + DNS_HEADER);
	dns_put16(p + n, type);
	dns_put16(p + n + 2, DNS_C_IN);
	return n + 4;
}

static void
on_reply(const struct origin *o, const uint8_t *p, size_t n, void *arg)
{
	(void)arg;
	say("reply", (enum view_kind)dns_get16(p + 6), n > 3 && p[3] == 0 ?
	    "ok" : n == 0 ? "none" : "error");
	ck_assert_uint_eq(o->conn, 7);
}

static int
on_recurse(const struct origin *o, const uint8_t *q, size_t n, void *arg)
{
	(void)o;
	(void)q;
	(void)n;
	(void)arg;
	return -1;
}

static uint64_t
now(void *arg)
{
	(void)arg;
	return w.now;
}

static uint32_t
wall(void *arg)
{
	(void)arg;
	return 1795342456;
}

static const struct serve_ops serve_ops = {
	.names = { .watch = on_watch, .unwatch = on_unwatch },
	.reply = on_reply, .recurse = on_recurse, .now = now, .wall = wall,
	.serial = wall,
};

static void
serve_setup(const char *recursor)
{
	struct conf_agent	a = { .domain = xstrdup("consul."),
				    .datacenter = xstrdup("dc1") };
	struct conf_dns		d = { 0 };

	memset(&w, 0, sizeof(w));
	ck_assert_int_eq(dns_zone_set(&w.zone, "consul", NULL, "dc1"), 0);
	w.now = 100000;
	if (recursor != NULL)
		strs_add(&d.recursors, recursor);
	ck_assert_int_eq(answer_conf_set(&w.conf, &a, &d), 0);
	schema_clear(&conf_agent_schema, &a);
	schema_clear(&conf_dns_schema, &d);
	w.serve = serve_new(&serve_ops, NULL, 1);
	serve_conf(w.serve, &w.conf, NULL, &w.own, 0);
}

static void
serve_teardown(void)
{
	serve_free(w.serve);
	answer_conf_clear(&w.conf);
}

START_TEST(a_late_view_answers_the_query_that_asked)
{
	struct origin	o = { .udp = true, .conn = 7 };
	uint8_t		q[512], out[DNS_TCP_MAX];
	size_t		n = query(q, "web.service.consul", 1);
	bool		later;

	serve_setup(NULL);
	ck_assert_uint_eq(serve_query(w.serve, &o, q, n, out, &later), 0);
	ck_assert(later);
	expect("watch 1 web\n");
	names_view(serve_names(w.serve), VIEW_SERVICE, "web",
	    some_view(VIEW_SERVICE, "10.0.0.1"), w.now);
	expect("reply 1 ok\n");
	ck_assert_uint_gt(serve_query(w.serve, &o, q, n, out, &later), n);
	ck_assert(!later);
	expect("");
	serve_teardown();
}
END_TEST

static void
ask_for(const char *prefix, size_t i)
{
	struct origin	o = { .udp = true, .conn = 7 };
	uint8_t		q[512], out[DNS_TCP_MAX];
	char		name[64];
	bool		later;

	snprintf(name, sizeof(name), "%s%zu.service.consul", prefix, i);
	(void)serve_query(w.serve, &o, q, query(q, name, 1), out, &later);
	ck_assert(later);
	w.log[0] = '\0';
}

START_TEST(new_names_wait_for_their_turn)
{
	const size_t	 n = 4 * NAMES_UNKNOWN_MAX;
	char		 name[32], want[64];

	serve_setup(NULL);
	for (size_t i = 0; i < n; i++)
		ask_for("s", i);
	for (size_t i = 0; i < n; i++) {
		snprintf(name, sizeof(name), "s%zu", i);
		ck_assert_int_eq(names_view(serve_names(w.serve), VIEW_SERVICE,
		    name, some_view(VIEW_SERVICE, "10.0.0.1"), w.now), 0);
		snprintf(want, sizeof(want), "reply 1 ok\nwatch 1 s%zu\n",
		    i + NAMES_UNKNOWN_MAX);
		expect(i + NAMES_UNKNOWN_MAX < n ? want : "reply 1 ok\n");
	}
	serve_teardown();
}
END_TEST

START_TEST(the_wait_for_a_turn_counts_towards_the_deadline)
{
	struct names_stats	stats;

	serve_setup(NULL);
	for (size_t i = 0; i <= NAMES_UNKNOWN_MAX; i++)
		ask_for("s", i);
	w.now += NAMES_WAIT_MS - 1;
	ask_for("s", 1);
	names_view(serve_names(w.serve), VIEW_SERVICE, "s0", NULL, w.now);
	names_tick(serve_names(w.serve), w.now + 1);
	names_stats(serve_names(w.serve), &stats);
	ck_assert_uint_eq(stats.parked, 1);
	serve_teardown();
}
END_TEST

START_TEST(a_cname_waits_for_the_name_it_leads_to)
{
	struct origin	o = { .udp = true, .conn = 7 };
	uint8_t		q[512], out[DNS_TCP_MAX];
	size_t		n = query(q, "a.node.consul", 1);
	bool		later;

	serve_setup(NULL);
	(void)serve_query(w.serve, &o, q, n, out, &later);
	names_view(serve_names(w.serve), VIEW_NODE, "a",
	    some_view(VIEW_NODE, "b.node.consul"), w.now);
	expect("watch 2 a\nwatch 2 b\n");
	names_view(serve_names(w.serve), VIEW_NODE, "b",
	    some_view(VIEW_NODE, "a.node.consul"), w.now);	/* a loop */
	ck_assert_ptr_nonnull(strstr(w.log, "reply 4 ok\n"));
	serve_teardown();
}
END_TEST

/* The target's view arrives in the first run, and never in the second. */
START_TEST(an_srv_answer_waits_briefly_for_its_target)
{
	struct origin	o = { .udp = true, .conn = 7 };
	uint8_t		q[512], out[DNS_TCP_MAX];
	size_t		n = query(q, "web.service.consul", DNS_T_SRV);
	bool		later;

	serve_setup(NULL);
	(void)serve_query(w.serve, &o, q, n, out, &later);
	names_view(serve_names(w.serve), VIEW_SERVICE, "web",
	    some_view(VIEW_SERVICE, "b.node.consul"), w.now);
	expect("watch 1 web\nwatch 2 b\n");
	if (_i == 0)
		names_view(serve_names(w.serve), VIEW_NODE, "b",
		    some_view(VIEW_NODE, "10.0.0.1"), w.now);
	else
		names_tick(serve_names(w.serve), w.now += NAMES_TICK_MS);
	expect("reply 1 ok\n");
	serve_source(w.serve, SOURCE_LAST);
	ck_assert_uint_gt(serve_query(w.serve, &o, q, n, out, &later), n);
	ck_assert_uint_eq(dns_get16(out + 10), _i == 0 ? 1 : 0);
	serve_teardown();
}
END_TEST

START_TEST(no_room_at_the_recursors_is_a_failure_at_once)
{
	struct sockaddr_in sin = { .sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	struct origin	o = { .udp = true, .conn = 7 };
	uint8_t		q[512], out[DNS_TCP_MAX];
	size_t		n = query(q, "example.com", 1);
	bool		later;

	memcpy(o.addr, &sin, sizeof(sin));
	serve_setup("10.0.0.53");
	ck_assert_uint_eq(serve_query(w.serve, &o, q, n, out, &later), n);
	ck_assert_uint_eq(out[3] & DNS_RCODE, DNS_SERVFAIL);
	serve_teardown();
}
END_TEST

int
main(void)
{
	Suite	*s = suite_create("dnsd names");
	TCase	*c = unit_case("names"), *q = unit_case("serve");
	SRunner	*r;
	int	 failed;

	tcase_add_checked_fixture(c, setup, teardown);
	tcase_add_test(c, first_question_watches_and_waits_for_the_view);
	tcase_add_test(c, a_query_is_given_up_after_five_seconds);
	tcase_add_test(c, a_name_that_is_not_is_remembered_briefly);
	tcase_add_test(c, many_missing_names_are_looked_up_less_often);
	tcase_add_test(c, a_denial_holds_for_a_query_with_slow_lookups);
	tcase_add_test(c, an_exact_list_denies_without_asking);
	tcase_add_test(c, a_list_has_queries_and_what_templates_begin_with);
	tcase_add_test(c, what_is_above_a_node_is_not_denied);
	tcase_add_test(c, the_old_list_counts_until_the_new_one_is_complete);
	tcase_add_test(c, an_unused_view_is_dropped);
	tcase_add_test(c, views_stay_when_catalogd_cannot_say);
	tcase_add_test(c, an_unconfirmed_view_serves_for_as_long_as_configured);
	tcase_add_test(c, a_confirmed_view_is_not_old_again);
	tcase_add_test(c, a_corrected_view_serves_no_longer_than_the_last_one);
	tcase_add_test(c, what_servers_without_a_leader_have_does_not_grow_old);
	tcase_add_test(c, a_kept_view_waits_for_news_and_serves_without);
	tcase_add_test(c, a_kept_view_is_corrected_before_it_serves);
	tcase_add_test(c, a_kept_view_serves_if_no_correction_comes);
	tcase_add_test(c, an_error_ends_the_wait_for_news);
	tcase_add_test(c, views_of_before_the_start_serve_without_catalogd);
	tcase_add_test(c, a_name_that_left_the_list_is_not_kept);
	tcase_add_test(c, views_that_could_not_be_written_are_written_later);
	tcase_add_test(c, after_a_restart_everything_is_asked_for_again);
	tcase_add_test(c, a_storm_of_names_is_bounded);
	suite_add_tcase(s, c);
	tcase_add_test(q, a_late_view_answers_the_query_that_asked);
	tcase_add_test(q, new_names_wait_for_their_turn);
	tcase_add_test(q, the_wait_for_a_turn_counts_towards_the_deadline);
	tcase_add_test(q, a_cname_waits_for_the_name_it_leads_to);
	tcase_add_loop_test(q, an_srv_answer_waits_briefly_for_its_target, 0, 2);
	tcase_add_test(q, no_room_at_the_recursors_is_a_failure_at_once);
	suite_add_tcase(s, q);
	r = srunner_create(s);
	srunner_run_all(r, CK_NORMAL);
	failed = srunner_ntests_failed(r);
	srunner_free(r);
	return failed == 0 ? 0 : 1;
}
