/*
 * What the store remembers of changes: which, that two stores remember the same,
 * for how long, and how much.
 */
#include <stdio.h>

#include "catalogd/server/store/store_config.h"
#include "catalogd/server/store/store_level.h"
#include "catalogd/server/store/store_rule_history.h"
#include "common/base/duration.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_entry.h"
#include "tests/unit/catalogd_store_unit.h"

#define MINUTE (60 * NS_PER_S)
#define BEGAN (1000000 * MINUTE)

/* A store with a clock: each entry comes a minute after the last. */
struct past {
	struct fixture	 f;
	int64_t		 now;
	const char	*by, *accessor, *why;
};

static void
keep(struct past *p, int64_t ns)
{
	struct history_note n = { .keep = ns };
	struct wbuf w;

	wb_init(&w, 0);
	store_entry_history(&w, &n);
	apply(&p->f, &w);
}

static void
past_setup(struct past *p)
{
	memset(p, 0, sizeof(*p));
	setup(&p->f);
	p->now = BEGAN;
	keep(p, 24 * 60 * MINUTE);
}

static struct cause
cause(struct past *p)
{
	struct cause c = { .at = p->now += MINUTE };

	str_set(&c.by, p->by);
	str_set(&c.accessor, p->accessor);
	str_set(&c.why, p->why);
	return c;
}

static void
check_is(struct past *p, const char *node, const char *id, const char *service,
    const char *status, const char *text)
{
	struct register_request r = node_request("", node, "10.0.0.1");
	struct health_check *c = with_check(&r, id, service, status);

	r.skip_node_update = true;
	c->output = xstrdup(text);
	c->notes = xstrdup(text);
	r.cause = cause(p);
	put(&p->f, &r);
}

static void
service_comes(struct past *p, const char *node, const char *id)
{
	struct register_request r = node_request("", node, "10.0.0.1");

	with_service(&r, id, "web")->port = 80;
	r.cause = cause(p);
	put(&p->f, &r);
}

static void
goes(struct past *p, const char *node, const char *service, const char *check)
{
	struct deregister_request r = { .node = xstrdup(node),
	    .service_id = xstrdup(service), .check_id = xstrdup(check) };
	struct wbuf w;

	r.cause = cause(p);
	wb_init(&w, 0);
	store_entry_deregister(&w, &r);
	schema_clear(&deregister_request_schema, &r);
	apply(&p->f, &w);
}

static void
leads(struct past *p, const char *node)
{
	struct history_row r = { .time = gotime_of(p->now += MINUTE),
	    .kind = xstrdup(HISTORY_LEADER), .node = xstrdup(node) };
	struct history_note n = { .rows = { &r, 1, true } };
	struct wbuf w;

	wb_init(&w, 0);
	store_entry_history(&w, &n);
	schema_clear(&history_row_schema, &r);
	apply(&p->f, &w);
}

/* "kind node service check from>to why by", a line each. */
static bool
add_line(const struct history_row *r, void *arg)
{
	wb_printf(arg, "%s %s %s %s %s>%s %s/%s\n", r->kind, r->node,
	    r->service_id, r->check_id, r->from, r->to, r->why, r->by);
	return true;
}

static char *
lines(const struct store *s)
{
	struct wbuf w;

	wb_init(&w, 0);
	store_each_history(s, add_line, &w);
	return wb_detach_str(&w);
}

static void
ck_lines(const struct past *p, const char *want)
{
	char *got = lines(p->f.s);

	ck_assert_str_eq(got, want);
	free(got);
}

static bool
count(const struct history_row *r, void *arg)
{
	(void)r;
	++*(size_t *)arg;
	return true;
}

static size_t
rows(const struct store *s)
{
	size_t n = 0;

	store_each_history(s, count, &n);
	return n;
}

/* All that is remembered, as a snapshot has it. */
static void
ck_same(const struct store *a, const struct store *b)
{
	struct wbuf wa, wb;

	wb_init(&wa, 0);
	wb_init(&wb, 0);
	store_dump_history(a, &wa);
	store_dump_history(b, &wb);
	ck_assert_uint_gt(wa.len, 0);
	ck_assert_uint_eq(wa.len, wb.len);
	ck_assert_int_eq(memcmp(wa.p, wb.p, wa.len), 0);
	wb_free(&wa);
	wb_free(&wb);
}

/* ---- what is remembered ---- */

START_TEST(changes_are_told_with_their_causes)
{
	struct past p;

	past_setup(&p);
	p.by = "user 7";
	service_comes(&p, "n", "w1");
	ck_assert(changed(&p.f, WATCH_HISTORY, ""));
	ck_assert_uint_eq(store_history_index(p.f.s), p.f.index);
	p.by = NULL;
	p.accessor = S1;
	check_is(&p, "n", "c", "w1", "passing", "fine");
	check_is(&p, "n", "c", "w1", "critical", "\n refused\nsecond line");
	check_is(&p, "n", "c", "w1", "critical", "refused again");
	check_is(&p, "n", "_service_maintenance:w1", "w1", "critical", "disk");
	goes(&p, "n", "", "_service_maintenance:w1");
	goes(&p, "n", "", "c");
	goes(&p, "n", "w1", "");
	ck_lines(&p,
	    "service n w1  >registered /user 7\n"
	    "check n w1 c passing>critical refused/\n"
	    "maintenance n w1  off>on disk/token " S1 "\n"
	    "maintenance n w1  on>off disk/token " S1 "\n"
	    "check n w1 c critical>deregistered /token " S1 "\n"
	    "service n w1  >deregistered /token " S1 "\n");
	teardown(&p.f);
}
END_TEST

START_TEST(members_come_fail_and_leave_with_what_they_had)
{
	struct past p;

	past_setup(&p);
	service_comes(&p, "n", "w1");
	check_is(&p, "n", "serfHealth", "", "passing", "");
	check_is(&p, "n", "c", "w1", "critical", "");
	check_is(&p, "n", "serfHealth", "", "critical", "unreachable");
	p.why = "left";
	goes(&p, "n", "", "");
	leads(&p, "s1");
	leads(&p, "s2");
	ck_lines(&p,
	    "service n w1  >registered /\nmember n   >alive /\ncheck n w1 c "
	    ">critical /\nmember n   alive>failed unreachable/\nmember n   "
	    ">left /\nservice n w1  >deregistered its node was "
	    "deregistered/\nleader s1   > /\nleader s2   s1> /\n");
	teardown(&p.f);
}
END_TEST

START_TEST(nothing_is_told_of_entries_without_a_time_or_while_it_is_off)
{
	struct past p;

	past_setup(&p);
	put_service(&p.f, "n", "w1", "web");
	ck_assert_uint_eq(rows(p.f.s), 0);
	service_comes(&p, "n", "w2");
	ck_assert_uint_eq(rows(p.f.s), 1);
	keep(&p, -1);
	ck_assert_uint_eq(rows(p.f.s), 0);
	service_comes(&p, "n", "w3");
	leads(&p, "s1");
	ck_assert_uint_eq(rows(p.f.s), 0);
	teardown(&p.f);
}
END_TEST

/* ---- the same everywhere ---- */

static void
live(struct past *p, unsigned from, unsigned to)
{
	static const char *const status[] = { "passing", "warning", "critical" };
	char node[16], id[16];
	unsigned i;

	for (i = from; i < to; i++) {
		(void)snprintf(node, sizeof(node), "n%u", i % 7);
		(void)snprintf(id, sizeof(id), "w%u", i % 3);
		if (i % 11 == 0)
			goes(p, node, "", "");
		else if (i % 5 == 0)
			leads(p, node);
		service_comes(p, node, id);
		check_is(p, node, "c", id, status[i % 3], "x");
	}
}

START_TEST(two_stores_and_one_that_was_restored_remember_the_same)
{
	struct past a, b;
	struct wbuf w;
	struct store *s = store_new();
	const char *why = "";

	past_setup(&a);
	past_setup(&b);
	live(&a, 1, 400);
	live(&b, 1, 400);
	ck_same(a.f.s, b.f.s);
	wb_init(&w, 0);
	store_dump(b.f.s, &w);
	store_dump_history(b.f.s, &w);
	ck_assert_int_eq(store_restore(s, b.f.index, w.p, w.len, &why), 0);
	ck_assert_uint_eq(store_history_index(s), store_history_index(a.f.s));
	wb_free(&w);
	store_free(b.f.s);
	b.f.s = s;
	ck_same(a.f.s, b.f.s);
	live(&a, 400, 800);
	live(&b, 400, 800);
	ck_same(a.f.s, b.f.s);
	teardown(&a.f);
	teardown(&b.f);
}
END_TEST

START_TEST(an_archive_has_none_and_leaves_what_is_there)
{
	struct store *s = store_new();
	const char *why = "";
	struct past p;
	struct wbuf w;

	past_setup(&p);
	live(&p, 1, 50);
	wb_init(&w, 0);
	store_dump(p.f.s, &w);
	ck_assert_int_eq(store_restore(s, p.f.index, w.p, w.len, &why), 0);
	wb_free(&w);
	ck_assert_uint_eq(store_unused_records(s)->kept, 0);
	ck_assert_int_eq(store_history_keep(s), 0);
	ck_assert_uint_eq(rows(s), 0);
	store_move_history(s, p.f.s);
	ck_same(s, p.f.s);
	store_free(s);
	teardown(&p.f);
}
END_TEST

/* ---- how much ---- */

START_TEST(a_check_that_flaps_pushes_out_its_own_rows_alone)
{
	struct past p;
	unsigned i;

	past_setup(&p);
	service_comes(&p, "n", "w1");
	check_is(&p, "n", "quiet", "w1", "critical", "once");
	for (i = 0; i < 100; i++)
		check_is(&p, "n", "flaps", "w1", i % 2 ? "passing" :
		    "critical", "x");
	ck_assert_uint_eq(rows(p.f.s), 2 + 16);
	teardown(&p.f);
}
END_TEST

START_TEST(thousands_of_checks_push_out_nothing_but_checks)
{
	char id[16], *all;
	struct past p;
	unsigned i;

	past_setup(&p);
	keep(&p, INT64_MAX / 2);
	service_comes(&p, "n", "w1");
	for (i = 0; i < 9000; i++) {
		(void)snprintf(id, sizeof(id), "c%u", i);
		check_is(&p, "n", id, "w1", "critical", "x");
	}
	ck_assert_uint_eq(rows(p.f.s), 8192 + 1);
	all = lines(p.f.s);
	ck_assert(strncmp(all, "service n w1", 12) == 0);
	ck_assert_ptr_null(strstr(all, " c807 "));
	ck_assert_ptr_nonnull(strstr(all, " c808 "));
	free(all);
	teardown(&p.f);
}
END_TEST

static void
reach_level(struct past *p, unsigned level)
{
	struct wbuf w;

	wb_init(&w, 0);
	store_entry_level(&w, &(struct level_state){ .level = level });
	apply(&p->f, &w);
}

/* Registers instances of "ads", each with a check that fails. */
static void
flood(struct past *p, unsigned from, unsigned to)
{
	struct register_request r;
	char id[16];

	for (unsigned i = from; i < to; i++) {
		(void)snprintf(id, sizeof(id), "a%u", i);
		r = node_request("", "n", "10.0.0.1");
		with_service(&r, id, i % 2 ? "ads" : "ads-sidecar-proxy");
		with_check(&r, id, id, "critical");
		r.cause = cause(p);
		put(&p->f, &r);
	}
}

/* Returns how many of three rows of other owners survive a flood. */
static int
rows_after_a_flood(unsigned level)
{
	const char *why = "";
	struct past p, restored;
	struct wbuf w;
	char *all;
	int n;

	past_setup(&p);
	reach_level(&p, level);
	keep(&p, INT64_MAX / 2);
	leads(&p, "n");
	service_comes(&p, "n", "w1");
	check_is(&p, "n", "quiet", "w1", "critical", "once");
	flood(&p, 0, 8500);

	past_setup(&restored);
	store_free(restored.f.s);
	restored.f.s = store_new();
	restored.f.index = p.f.index;
	restored.now = p.now;
	wb_init(&w, 0);
	store_dump(p.f.s, &w);
	store_dump_level(p.f.s, &w);
	store_dump_history(p.f.s, &w);
	ck_assert_int_eq(store_restore(restored.f.s, p.f.index, w.p, w.len,
	    &why), 0);
	wb_free(&w);
	flood(&p, 8500, 8600);
	flood(&restored, 8500, 8600);
	ck_same(p.f.s, restored.f.s);

	ck_assert_uint_eq(rows(p.f.s), 8192 + 8192);
	all = lines(p.f.s);
	ck_assert_ptr_nonnull(strstr(all, " a8599 "));
	n = (strstr(all, "leader n") != NULL) +
	    (strstr(all, "service n w1") != NULL) +
	    (strstr(all, " quiet ") != NULL);
	free(all);
	teardown(&restored.f);
	teardown(&p.f);
	return n;
}

START_TEST(a_service_pushes_out_only_its_own_rows)
{
	ck_assert_int_eq(rows_after_a_flood(LEVEL_OWNERS), 3);
}
END_TEST

START_TEST(the_oldest_rows_go_while_a_server_is_older)
{
	ck_assert_int_eq(rows_after_a_flood(LEVEL_OWNERS - 1), 0);
}
END_TEST

static void
tags_are(struct past *p, const char *id, const char *first, const char *second)
{
	struct register_request r = node_request("", "n", "10.0.0.1");
	struct node_service *s = with_service(&r, id, "web");

	strs_add(&s->tags, first);
	if (second != NULL)
		strs_add(&s->tags, second);
	r.cause = cause(p);
	put(&p->f, &r);
}

static void
apply_rule(struct past *p, struct wbuf *w)
{
	struct cause c = cause(p);

	store_stamp_rule_entry(w, &c);
	schema_clear(&cause_schema, &c);
	apply(&p->f, w);
}

static void
query_is(struct past *p, const char *name, const char *tag)
{
	struct query_request r = { .op = xstrdup("update"),
	    .query.id = xstrdup("11111111-1111-1111-1111-111111111111"),
	    .query.name = xstrdup(name),
	    .query.service.service = xstrdup("web") };
	struct wbuf w;

	strs_add(&r.query.service.tags, tag);
	wb_init(&w, 0);
	store_entry_query(&w, &r);
	schema_clear(&query_request_schema, &r);
	apply_rule(p, &w);
}

/* The opaque configuration has these two keys, in this order. */
static void
defaults_are(struct past *p, const char *first, const char *second)
{
	struct config_entry e = { .kind = xstrdup("proxy-defaults"),
	    .name = xstrdup("global") };
	struct wbuf w;

	wb_init(&w, 0);
	mp_map(&w, 2);
	mp_str(&w, first);
	mp_bool(&w, false);
	mp_str(&w, second);
	mp_bool(&w, false);
	bytes_set(&e.config, w.p, w.len);
	wb_reset(&w);
	store_entry_config(&w, "upsert", &e);
	schema_clear(&config_entry_schema, &e);
	apply_rule(p, &w);
}

static void
change_tags_queries_and_entries(struct past *p, unsigned level)
{
	past_setup(p);
	reach_level(p, level);
	tags_are(p, "w", "a", "blue");
	tags_are(p, "w", "blue", "a");
	tags_are(p, "w", "green", "a");
	tags_are(p, "w", "green", NULL);
	query_is(p, "live", "blue");
	query_is(p, "live", "blue");
	query_is(p, "live", "green");
	query_is(p, "", "green");
	defaults_are(p, "x", "y");
	defaults_are(p, "y", "x");
	defaults_are(p, "y", "z");
}

START_TEST(only_real_changes_of_tags_queries_and_entries_are_told)
{
	struct past p, restored;
	struct wbuf w;
	const char *why;
	char *all;

	change_tags_queries_and_entries(&p, LEVEL_HISTORY_CHANGES);
	ck_assert_str_eq(all = lines(p.f.s),
	    "service n w  >registered /\n"
	    "tags n w  blue>green /\n"
	    "tags n w  a> /\n"
	    "query    >created web [blue]/\n"
	    "query    web [blue]>web [green] /\n"
	    "query    >deleted web [green]/\n"
	    "config-entry    >created /\n"
	    "config-entry    >updated /\n");
	free(all);

	past_setup(&restored);
	store_free(restored.f.s);
	restored.f.s = store_new();
	wb_init(&w, 0);
	store_dump(p.f.s, &w);
	store_dump_level(p.f.s, &w);
	store_dump_history(p.f.s, &w);
	ck_assert_int_eq(store_restore(restored.f.s, p.f.index, w.p, w.len,
	    &why), 0);
	wb_free(&w);
	ck_same(p.f.s, restored.f.s);
	teardown(&restored.f);
	teardown(&p.f);
}
END_TEST

static void
deploy_badly(struct past *p, unsigned level)
{
	past_setup(p);
	reach_level(p, level);
	service_comes(p, "n", "w");
	check_is(p, "n", "c", "w", "critical", "");
	check_is(p, "n", "c", "w", "critical", "\n");
	check_is(p, "n", "c", "w", "critical", "refused");
	check_is(p, "n", "c", "w", "critical", "");
	check_is(p, "n", "c", "w", "critical", "timeout");
}

START_TEST(the_first_failure_of_a_new_check_has_one_row)
{
	struct past p;

	deploy_badly(&p, LEVEL_FIRST_FAILURE);
	ck_lines(&p, "service n w  >registered /\n"
	    "check n w c >critical /\n"
	    "check n w c >critical refused/\n");
	teardown(&p.f);

	deploy_badly(&p, version_to_level("1.2"));
	ck_lines(&p, "service n w  >registered /\n"
	    "check n w c >critical /\n");
	teardown(&p.f);
}
END_TEST

START_TEST(the_rows_are_those_of_1_1_while_a_server_has_it)
{
	struct past p;
	char *all;

	change_tags_queries_and_entries(&p, version_to_level("1.1"));
	ck_assert_str_eq(all = lines(p.f.s),
	    "service n w  >registered /\n"
	    "config-entry    >created /\n"
	    "config-entry    >updated /\n"
	    "config-entry    >updated /\n");
	free(all);
	teardown(&p.f);
}
END_TEST

START_TEST(busy_tags_push_out_nothing_but_tags)
{
	struct past p;
	char id[16], tag[16];

	past_setup(&p);
	keep(&p, 100000 * MINUTE);
	reach_level(&p, LEVEL_HISTORY_CHANGES);
	query_is(&p, "live", "blue");
	for (unsigned i = 0; i < 600 * 18; i++) {
		snprintf(id, sizeof(id), "w%u", i % 600);
		snprintf(tag, sizeof(tag), "lag=%u", i);
		tags_are(&p, id, tag, NULL);
	}
	ck_assert_uint_eq(rows(p.f.s), 1 + 600 + 8192);
	teardown(&p.f);
}
END_TEST

START_TEST(rows_go_when_they_are_too_old)
{
	struct past p;

	past_setup(&p);
	keep(&p, 10 * MINUTE);
	service_comes(&p, "n", "w1");
	p.now += 9 * MINUTE;
	service_comes(&p, "n", "w2");
	ck_assert_uint_eq(rows(p.f.s), 2);
	service_comes(&p, "n", "w3");
	ck_assert_uint_eq(rows(p.f.s), 2);
	teardown(&p.f);
}
END_TEST

UNIT_MAIN("catalogd_history", changes_are_told_with_their_causes,
    members_come_fail_and_leave_with_what_they_had,
    nothing_is_told_of_entries_without_a_time_or_while_it_is_off,
    two_stores_and_one_that_was_restored_remember_the_same,
    an_archive_has_none_and_leaves_what_is_there,
    a_check_that_flaps_pushes_out_its_own_rows_alone,
    thousands_of_checks_push_out_nothing_but_checks,
    a_service_pushes_out_only_its_own_rows,
    the_oldest_rows_go_while_a_server_is_older,
    only_real_changes_of_tags_queries_and_entries_are_told,
    the_first_failure_of_a_new_check_has_one_row,
    the_rows_are_those_of_1_1_while_a_server_has_it,
    busy_tags_push_out_nothing_but_tags, rows_go_when_they_are_too_old)
