/*
 * Views corrected by what agents know: without servers, and ahead of them.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/rng.h"
#include "tests/unit/catalogd_views_bench.h"

/* ---- without servers ---- */

static void
add_entry(struct msg_view *v, const char *node)
{
	struct view_entry	*e = VEC_ADD(&v->entries);

	str_set(&e->node, node);
}

static void
correct_alone(struct bench *b, struct msg_view *v)
{
	struct overlay	o = {
		.said = said_new(), .member = bench_member, .arg = b
	};

	overlay_view(&o, v);
	said_free(o.said);
}

START_TEST(view_is_corrected_as_a_leader_would_do_it)
{
	static const struct {
		enum view_kind		 kind;
		enum member_status	 status;
		unsigned		 own;	/* as in view_entry */
		size_t			 n;
		unsigned		 health;
		int			 weight;
	} t[] = {
		{ VIEW_SERVICE, MEMBER_NONE, 0, 1, 0, 5 },
		{ VIEW_SERVICE, MEMBER_LEAVING, 0, 1, 0, 5 },
		{ VIEW_SERVICE, MEMBER_ALIVE, 0, 1, 0, 5 },
		{ VIEW_SERVICE, MEMBER_FAILED, 0, 1, 2, 0 },
		{ VIEW_SERVICE, MEMBER_LEFT, 0, 0, 0, 0 },
		{ VIEW_SERVICE, MEMBER_ALIVE, 2, 1, 1, 3 },
		{ VIEW_NODE, MEMBER_FAILED, 0, 1, 0, 5 },
		{ VIEW_NODE, MEMBER_LEFT, 0, 0, 0, 0 },
		{ VIEW_QUERY, MEMBER_FAILED, 0, 0, 0, 0 },
	};
	struct bench		 b;
	struct msg_view		 v;
	struct view_entry	*e;
	size_t			 i;

	for (i = 0; i < NELEM(t); i++) {
		memset(&v, 0, sizeof(v));
		v.kind = t[i].kind;
		add_entry(&v, "n1");
		add_entry(&v, "other");
		e = v.entries.item;
		e->weight = 5;
		e->own_health = t[i].own;
		e->own_weight = 3;
		b.n1 = t[i].status;
		correct_alone(&b, &v);
		ck_assert_uint_eq(v.entries.n, t[i].n + 1);
		ck_assert_str_eq(v.entries.item[t[i].n].node, "other");
		ck_assert_uint_eq(v.entries.item[t[i].n].health, 0);
		if (t[i].n == 1) {
			ck_assert_uint_eq(e->health, t[i].health);
			ck_assert_int_eq(e->weight, t[i].weight);
		}
		schema_clear(&msg_view_schema, &v);
	}
}
END_TEST

START_TEST(health_without_the_node_s_own_is_kept)
{
	struct indexed_check_service_nodes	 a;
	struct msg_view				 v;

	memset(&a, 0, sizeof(a));
	memset(&v, 0, sizeof(v));
	str_set(&bench_instance(&a, "n1", "warning")->checks.item[0].status,
	    "critical");
	bench_instance(&a, "n2", "warning");
	view_service(&a, &v);
	ck_assert_uint_eq(v.entries.item[0].health, 2);
	ck_assert_uint_eq(v.entries.item[0].own_health, 2);
	ck_assert_int_eq(v.entries.item[0].own_weight, 2);
	ck_assert_uint_eq(v.entries.item[1].health, 1);
	ck_assert_uint_eq(v.entries.item[1].own_health, 0);
	schema_clear(&msg_view_schema, &v);
	schema_clear(&indexed_check_service_nodes_schema, &a);
}
END_TEST

/* Watches "web", of which a server has said that n1 and n2 have it. */
static void
follow_web(struct bench *b, struct indexed_check_service_nodes *a)
{
	memset(a, 0, sizeof(*a));
	bench_instance(a, "n1", "passing");
	bench_instance(a, "n2", "passing");
	a->index = 7;
	views_watch(b->vs, 0, VIEW_SERVICE, "web", NULL);
	bench_run(b);
	bench_list(b, a);
	ck_assert_int_eq(b->sent, 1);
}

/* No server answers any more, and dnsd says what it had. */
static void
lose_servers(struct bench *b)
{
	struct msg_view	 last;

	schema_copy(&msg_view_schema, &last, &b->last);
	bench_run(b);
	bench_list_error(b, "No known Consul servers");
	ck_assert_str_eq(b->last.error, "No known Consul servers");
	views_last(b->vs, 0, &last);
	schema_clear(&msg_view_schema, &last);
	ck_assert(b->last.alone);
}

static unsigned
health_of_n1(const struct bench *b)
{
	ck_assert_uint_eq(b->last.entries.n, 2);
	ck_assert_str_eq(b->last.entries.item[0].node, "n1");
	return (unsigned)b->last.entries.item[0].health;
}

START_TEST(member_that_gossip_has_lost_is_gone_and_others_stay)
{
	struct indexed_check_service_nodes	 a;
	struct msg_view				 v;
	struct bench				 b;

	memset(&a, 0, sizeof(a));
	memset(&v, 0, sizeof(v));
	bench_instance(&a, "lost", "passing");
	/* The same of a node that nobody's agent runs on. */
	str_set(&bench_instance(&a, "lost", "passing")->checks.item[0].check_id,
	    "ping");
	str_set(&a.nodes.item[1].service.id, "web2");
	v.kind = VIEW_SERVICE;
	view_service(&a, &v);
	correct_alone(&b, &v);
	ck_assert_uint_eq(v.entries.n, 2);
	ck_assert_uint_eq(v.entries.item[0].health, 2);
	ck_assert_uint_eq(v.entries.item[1].health, 0);
	schema_clear(&msg_view_schema, &v);
	schema_clear(&indexed_check_service_nodes_schema, &a);
}
END_TEST

START_TEST(without_servers_a_view_follows_gossip)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;

	bench_setup(&b);
	follow_web(&b, &a);
	/* While a server answers it alone is believed. */
	b.n1 = MEMBER_FAILED;
	views_members(b.vs);
	bench_run(&b);
	ck_assert_int_eq(b.sent, 1);
	b.n1 = MEMBER_ALIVE;
	lose_servers(&b);
	ck_assert_int_eq(b.sent, 3);
	ck_assert_uint_eq(health_of_n1(&b), 0);
	b.n1 = MEMBER_FAILED;
	views_members(b.vs);
	bench_run(&b);
	ck_assert_int_eq(b.sent, 4);
	ck_assert_uint_eq(health_of_n1(&b), 2);
	/* Another failure is no news. */
	bench_list_error(&b, "No known Consul servers");
	ck_assert_int_eq(b.sent, 4);
	b.n1 = MEMBER_ALIVE;
	views_members(b.vs);
	bench_run(&b);
	ck_assert_int_eq(b.sent, 5);
	ck_assert_uint_eq(health_of_n1(&b), 0);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(without_servers_nobody_waits_for_their_answers)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;

	bench_setup(&b);
	follow_web(&b, &a);
	bench_run(&b);
	views_lost(b.vs);
	ck_assert_int_eq(b.refreshed, 1);
	/* A new worker does not get the copy, which may be revoked. */
	views_watch(b.vs, 1, VIEW_SERVICE, "web", NULL);
	bench_run(&b);
	ck_assert_int_eq(b.sent, 1);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(server_that_is_back_does_not_bring_back_the_dead)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;

	bench_setup(&b);
	follow_web(&b, &a);
	b.n1 = MEMBER_FAILED;
	lose_servers(&b);
	ck_assert_uint_eq(health_of_n1(&b), 2);
	bench_run(&b);
	bench_list(&b, &a);
	ck_assert(!b.last.alone);
	ck_assert_uint_eq(health_of_n1(&b), 2);
	/* But it has the last word. */
	bench_run(&b);
	bench_run(&b);
	ck_assert_uint_eq(health_of_n1(&b), 0);
	b.n1 = MEMBER_LEFT;
	views_members(b.vs);
	bench_run(&b);
	ck_assert_uint_eq(health_of_n1(&b), 0);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(servers_without_a_leader_have_not_the_last_word)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;

	bench_setup(&b);
	b.n1 = MEMBER_FAILED;
	follow_web(&b, &a);
	bench_run(&b);
	/* The query that waits for their news is asked anew. */
	views_frozen(b.vs, true);
	ck_assert_int_eq(b.refreshed, 1);
	bench_run(&b);
	bench_list(&b, &a);
	ck_assert(b.last.alone);
	ck_assert_uint_gt(b.last.index, 0);
	ck_assert_uint_eq(health_of_n1(&b), 2);
	b.n1 = MEMBER_ALIVE;
	views_members(b.vs);
	bench_run(&b);
	ck_assert_uint_eq(health_of_n1(&b), 0);
	b.n1 = MEMBER_FAILED;
	views_frozen(b.vs, false);
	bench_run(&b);
	bench_list(&b, &a);
	ck_assert(!b.last.alone);
	ck_assert_uint_eq(health_of_n1(&b), 2);
	bench_run(&b);
	bench_run(&b);
	ck_assert_uint_eq(health_of_n1(&b), 0);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(silence_ends_only_the_wait_for_new_names)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;

	bench_setup(&b);
	b.n1 = MEMBER_FAILED;
	follow_web(&b, &a);
	views_watch(b.vs, 0, VIEW_SERVICE, "new", NULL);
	views_silent(b.vs, true);
	b.now++;
	bench_run(&b);
	ck_assert_int_eq(b.sent, 2);
	ck_assert_str_eq(b.last.name, "new");
	ck_assert(!str_empty(b.last.error));
	views_watch(b.vs, 0, VIEW_SERVICE, "later", NULL);
	b.now++;
	bench_run(&b);
	ck_assert_int_eq(b.sent, 3);
	ck_assert_uint_eq(views_stale(b.vs), 0);
	views_silent(b.vs, false);
	views_watch(b.vs, 0, VIEW_SERVICE, "after", NULL);
	b.now++;
	bench_run(&b);
	ck_assert_int_eq(b.sent, 3);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(silent_servers_are_not_waited_for)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;
	struct msg_view				 last;

	bench_setup(&b);
	b.n1 = MEMBER_FAILED;
	follow_web(&b, &a);
	schema_copy(&msg_view_schema, &last, &b.last);
	/* These have no data to correct, so they wait for their queries. */
	views_watch(b.vs, 0, VIEW_SERVICE, "new", NULL);
	views_watch(b.vs, 0, VIEW_SERVICE, "web", "dc2");
	views_unreachable(b.vs);
	ck_assert_int_eq(b.sent, 1);
	views_frozen(b.vs, true);
	views_unreachable(b.vs);
	ck_assert_int_eq(b.sent, 2);
	views_last(b.vs, 0, &last);
	ck_assert(b.last.alone);
	ck_assert_uint_eq(health_of_n1(&b), 2);
	views_unreachable(b.vs);
	ck_assert_int_eq(b.sent, 3);
	views_frozen(b.vs, false);
	bench_run(&b);
	bench_list(&b, &a);
	ck_assert(!b.last.alone);
	schema_clear(&msg_view_schema, &last);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(each_worker_that_has_waited_gets_its_old_view_corrected)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;
	struct msg_view				 old;

	bench_setup(&b);
	follow_web(&b, &a);
	schema_copy(&msg_view_schema, &old, &b.last);
	views_forget(b.vs, 0);
	b.n1 = MEMBER_FAILED;
	for (unsigned worker = 0; worker < 2; worker++) {
		views_watch(b.vs, worker, VIEW_SERVICE, "web", NULL);
		bench_run(&b);
		views_last(b.vs, worker, &old);
		ck_assert_int_eq(b.sent, 2 + worker);
		ck_assert(b.last.alone);
		ck_assert_uint_eq(health_of_n1(&b), 2);
	}
	bench_list(&b, &a);
	ck_assert(!b.last.alone);
	/* An old view that comes after the servers' response is ignored. */
	views_last(b.vs, 0, &old);
	ck_assert(!b.last.alone);
	schema_clear(&msg_view_schema, &old);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(leader_that_comes_between_two_queries_is_noticed)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;

	bench_setup(&b);
	views_frozen(b.vs, true);
	follow_web(&b, &a);
	views_frozen(b.vs, false);
	bench_run(&b);
	ck_assert_int_eq(b.refreshed, 1);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(other_datacenters_are_not_corrected)
{
	struct bench	 b;
	struct msg_view	 m;

	bench_setup(&b);
	b.n1 = MEMBER_FAILED;
	memset(&m, 0, sizeof(m));
	m.kind = VIEW_SERVICE;
	str_set(&m.name, "web");
	str_set(&m.datacenter, "dc2");
	m.exists = true;
	add_entry(&m, "n1");
	/* Nobody has asked for it. */
	views_last(b.vs, 0, &m);
	views_watch(b.vs, 0, VIEW_SERVICE, "web", "dc2");
	ck_assert_int_eq(b.sent, 0);
	bench_run(&b);
	bench_list_error(&b, "No path to datacenter");
	views_last(b.vs, 0, &m);
	ck_assert_int_eq(b.sent, 2);
	ck_assert(b.last.alone);
	ck_assert_uint_eq(b.last.entries.item[0].health, 0);
	schema_clear(&msg_view_schema, &m);
	bench_teardown(&b);
}
END_TEST

#define KNOWN_MAX	64

/* What a node says of an instance; port 0: it has ended. */
static void
add_note(struct msg_notes *m, const char *id, const char *service, int port,
    unsigned health)
{
	struct view_entry	 e;
	struct msg_note		*n = VEC_ADD(&m->notes);
	struct wbuf		 w;

	memset(&e, 0, sizeof(e));
	str_set(&e.service, service);
	str_set(&e.address, "10.0.0.9");
	e.port = port;
	e.health = health;
	wb_init(&w, 0);
	if (port == 0)
		said_write_end(service, &w);
	else
		said_write(&e, &w);
	n->key = xstrdup(id);
	bytes_set(&n->value, w.p, w.len);
	wb_free(&w);
	schema_clear(&view_entry_schema, &e);
}

/* "NAME INSTANCES " */
static void
add_known(const struct msg_view *v, void *arg)
{
	char	*known = arg;

	snprintf(known + strlen(known), KNOWN_MAX - strlen(known), "%s %zu ",
	    v->name, v->entries.n);
}

START_TEST(agents_have_the_last_word_about_their_services)
{
	char					 known[KNOWN_MAX] = "";
	struct bench				 b;
	struct indexed_check_service_nodes	 a;
	struct msg_notes			 m;

	bench_setup(&b);
	b.n1 = MEMBER_ALIVE;
	follow_web(&b, &a);
	memset(&m, 0, sizeof(m));
	str_set(&m.node, "n1");
	add_note(&m, "web1", "web", 81, 2);
	add_note(&m, "web2", "Web", 82, 0);
	add_note(&m, "db", "db", 83, 0);
	lose_servers(&b);
	views_said(b.vs, &m);
	bench_run(&b);
	ck_assert_uint_eq(b.last.entries.n, 3);
	ck_assert_str_eq(b.last.entries.item[0].service_id, "web1");
	ck_assert_uint_eq(b.last.entries.item[0].health, 2);
	ck_assert_int_eq(b.last.entries.item[0].port, 81);
	ck_assert_uint_eq(b.last.entries.item[0].node_meta.n, 2);
	ck_assert_str_eq(b.last.entries.item[1].service_id, "web2");
	ck_assert_str_eq(b.last.entries.item[1].address, "10.0.0.9");
	ck_assert_str_eq(b.last.entries.item[2].node, "n2");
	/* "db" is known, too, though nobody has asked for it. */
	views_known(b.vs, add_known, known);
	ck_assert_str_eq(known, "web 3 db 1 ");
	schema_clear(&msg_notes_schema, &m);
	/* One ends; then its node dies. */
	str_set(&m.node, "n1");
	add_note(&m, "web1", NULL, 0, 0);
	add_note(&m, "web2", "web", 82, 0);
	views_said(b.vs, &m);
	bench_run(&b);
	ck_assert_uint_eq(b.last.entries.n, 2);
	ck_assert_uint_eq(b.last.entries.item[0].health, 0);
	b.n1 = MEMBER_FAILED;
	views_members(b.vs);
	bench_run(&b);
	ck_assert_str_eq(b.last.entries.item[0].service_id, "web2");
	ck_assert_uint_eq(b.last.entries.item[0].health, 2);
	schema_clear(&msg_notes_schema, &m);
	/* Taken back, the last view holds again. */
	b.n1 = MEMBER_ALIVE;
	views_said_begin(b.vs);
	views_said_end(b.vs);
	bench_run(&b);
	ck_assert_uint_eq(b.last.entries.n, 2);
	ck_assert_str_eq(b.last.entries.item[0].service_id, "web1");
	ck_assert_uint_eq(b.last.entries.item[0].health, 0);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(service_that_no_server_knows_is_answered_if_dns_may)
{
	static const struct { const char *name; bool alone; } t[] = {
		{ "new", true }, { "secret", false }, { "other", false },
	};
	struct bench		 b;
	struct msg_notes	 m;
	struct msg_view		 none;
	size_t			 i;

	bench_setup(&b);
	memset(&m, 0, sizeof(m));
	str_set(&m.node, "n3");
	add_note(&m, "a", "new", 81, 0);
	add_note(&m, "b", "secret", 82, 0);
	views_said(b.vs, &m);
	for (i = 0; i < NELEM(t); i++) {
		views_watch(b.vs, 0, VIEW_SERVICE, t[i].name, NULL);
		bench_run(&b);
		bench_list_error(&b, "No known Consul servers");
		ck_assert_str_eq(b.last.name, t[i].name);
		ck_assert_int_eq(b.last.alone, t[i].alone);
		if (t[i].alone) {
			memset(&none, 0, sizeof(none));
			none.kind = VIEW_SERVICE;
			none.name = (char *)(uintptr_t)t[i].name;
			views_last(b.vs, 0, &none);
			ck_assert(b.last.exists);
			ck_assert_uint_eq(b.last.entries.n, 1);
			ck_assert_int_eq(b.last.entries.item[0].port, 81);
		}
		views_unwatch(b.vs, 0, VIEW_SERVICE, t[i].name, NULL);
	}
	schema_clear(&msg_notes_schema, &m);
	bench_teardown(&b);
}
END_TEST

START_TEST(node_that_came_later_has_the_address_of_gossip)
{
	struct bench	 b;
	struct msg_view	 none;

	bench_setup(&b);
	b.n1 = MEMBER_ALIVE;
	views_watch(b.vs, 0, VIEW_NODE, "n1", NULL);
	bench_run(&b);
	bench_answer_error(&b, "No known Consul servers");
	ck_assert(b.last.alone);
	memset(&none, 0, sizeof(none));
	none.kind = VIEW_NODE;
	none.name = (char *)(uintptr_t)"n1";
	views_last(b.vs, 0, &none);
	ck_assert(b.last.exists);
	ck_assert_uint_eq(b.last.entries.n, 1);
	ck_assert_str_eq(b.last.entries.item[0].address, "10.0.0.1");
	bench_teardown(&b);
}
END_TEST

/* ---- ahead of the servers ---- */

/* The node's only note; dnsd gives its view back if it is asked to. */
static void
say(struct bench *b, const char *node, const char *id, int port, unsigned health)
{
	struct msg_notes	 m = { 0 };
	struct msg_view		 last;

	schema_copy(&msg_view_schema, &last, &b->last);
	str_set(&m.node, node);
	if (id != NULL)
		add_note(&m, id, "web", port, health);
	views_said(b->vs, &m);
	if (b->last.recall) {
		schema_clear(&msg_view_schema, &b->last);
		schema_copy(&msg_view_schema, &b->last, &last);
		views_last(b->vs, 0, &last);
	}
	views_run(b->vs, b->now);
	schema_clear(&msg_view_schema, &last);
	schema_clear(&msg_notes_schema, &m);
}

/* The servers answer, a second later, with these states of the instances. */
static void
servers_say(struct bench *b, const char *n1, const char *n2)
{
	struct indexed_check_service_nodes	 a = { .index = b->now };

	bench_instance(&a, "n1", n1);
	bench_instance(&a, "n2", n2);
	views_run(b->vs, b->now += 1000);
	bench_list(b, &a);
	schema_clear(&indexed_check_service_nodes_schema, &a);
}

static void
begin_passing(struct bench *b)
{
	bench_setup(b);
	b->n1 = MEMBER_ALIVE;
	views_watch(b->vs, 0, VIEW_SERVICE, "web", NULL);
	servers_say(b, "passing", "passing");
}

START_TEST(note_holds_until_servers_say_something_new_of_its_instance)
{
	struct bench	b;

	begin_passing(&b);
	say(&b, "n1", "web1", 80, VIEW_CRITICAL);
	ck_assert(!b.last.alone);
	ck_assert_uint_eq(health_of_n1(&b), VIEW_CRITICAL);
	servers_say(&b, "passing", "warning");
	ck_assert_uint_eq(health_of_n1(&b), VIEW_CRITICAL);
	ck_assert_uint_eq(b.last.entries.item[1].health, VIEW_WARNING);
	servers_say(&b, "critical", "warning");
	servers_say(&b, "passing", "warning");
	ck_assert_uint_eq(health_of_n1(&b), VIEW_PASSING);
	/* To hear it again is no news, but another note is. */
	say(&b, "n1", "web1", 80, VIEW_CRITICAL);
	ck_assert_uint_eq(health_of_n1(&b), VIEW_PASSING);
	say(&b, "n1", "web1", 80, VIEW_WARNING);
	ck_assert_uint_eq(health_of_n1(&b), VIEW_WARNING);
	say(&b, "n1", NULL, 0, 0);
	ck_assert_uint_eq(health_of_n1(&b), VIEW_PASSING);
	bench_teardown(&b);
}
END_TEST

START_TEST(note_from_before_a_requested_maintenance_never_counts)
{
	struct indexed_check_service_nodes	 a = { 0 };
	struct health_check			*request;
	struct bench				 b;

	begin_passing(&b);
	request = VEC_ADD(&bench_instance(&a, "n1", "critical")->checks);
	str_set(&request->check_id, "_maintenance_request:web1");
	str_set(&request->status, "passing");
	bench_instance(&a, "n2", "passing");
	a.index = b.now;
	views_run(b.vs, b.now += 1000);
	bench_list(&b, &a);
	say(&b, "n1", "web1", 80, VIEW_PASSING);
	ck_assert_uint_eq(health_of_n1(&b), VIEW_CRITICAL);
	/* The agent's confirmation can arrive before the note's withdrawal. */
	servers_say(&b, "critical", "passing");
	ck_assert_uint_eq(health_of_n1(&b), VIEW_CRITICAL);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(server_that_is_back_overtakes_a_note_with_its_second_word)
{
	struct bench	b;

	begin_passing(&b);
	lose_servers(&b);
	say(&b, "n1", "web1", 80, VIEW_CRITICAL);
	servers_say(&b, "passing", "passing");
	ck_assert_uint_eq(health_of_n1(&b), VIEW_CRITICAL);
	servers_say(&b, "warning", "passing");
	ck_assert_uint_eq(health_of_n1(&b), VIEW_WARNING);
	bench_teardown(&b);
}
END_TEST

START_TEST(first_answer_overrides_all_notes_but_a_live_member_s_failure)
{
	static const struct {
		enum member_status	 author;
		unsigned		 note;
		const char		*servers;
		unsigned		 want;
	} t[] = {
		{ MEMBER_ALIVE, VIEW_CRITICAL, "passing", VIEW_CRITICAL },
		{ MEMBER_ALIVE, VIEW_WARNING, "passing", VIEW_WARNING },
		{ MEMBER_ALIVE, VIEW_PASSING, "critical", VIEW_CRITICAL },
		{ MEMBER_ALIVE, VIEW_WARNING, "critical", VIEW_CRITICAL },
		{ MEMBER_FAILED, VIEW_CRITICAL, "passing", VIEW_PASSING },
		{ MEMBER_NONE, VIEW_CRITICAL, "passing", VIEW_PASSING },
	};
	struct bench	b;

	for (size_t i = 0; i < NELEM(t); i++) {
		bench_setup(&b);
		b.n1 = t[i].author;
		say(&b, "n1", "web1", 80, t[i].note);
		views_watch(b.vs, 0, VIEW_SERVICE, "web", NULL);
		servers_say(&b, t[i].servers, "passing");
		ck_assert_uint_eq(health_of_n1(&b), t[i].want);
		/* Without servers, every note of a live member counts. */
		b.n1 = MEMBER_ALIVE;
		if (t[i].want != t[i].note)
			lose_servers(&b);
		ck_assert_uint_eq(health_of_n1(&b), t[i].note);
		bench_teardown(&b);
	}
}
END_TEST

START_TEST(view_that_comes_back_late_is_not_taken)
{
	struct msg_notes	 m = { 0 };
	struct msg_view		 old;
	struct bench		 b;
	int			 sent;

	begin_passing(&b);
	schema_copy(&msg_view_schema, &old, &b.last);
	servers_say(&b, "passing", "critical");
	str_set(&m.node, "n1");
	add_note(&m, "web1", "web", 80, VIEW_WARNING);
	views_said(b.vs, &m);
	ck_assert(b.last.recall);
	sent = b.sent;
	views_last(b.vs, 0, &old);
	ck_assert_int_eq(b.sent, sent);
	schema_clear(&msg_notes_schema, &m);
	schema_clear(&msg_view_schema, &old);
	bench_teardown(&b);
}
END_TEST

START_TEST(instance_of_a_note_dies_with_its_author)
{
	struct bench	b;

	begin_passing(&b);
	say(&b, "n1", "web0", 81, VIEW_PASSING);
	ck_assert_uint_eq(b.last.entries.n, 3);
	b.n1 = MEMBER_FAILED;
	views_members(b.vs);
	bench_run(&b);
	ck_assert_uint_eq(b.last.entries.item[0].health, VIEW_CRITICAL);
	servers_say(&b, "passing", "passing");
	ck_assert_uint_eq(b.last.entries.n, 2);
	bench_teardown(&b);
}
END_TEST

START_TEST(notes_neither_add_nor_move_what_servers_guard)
{
	struct bench	b;

	begin_passing(&b);
	views_guard(b.vs, false);
	say(&b, "n1", "web0", 81, VIEW_PASSING);
	ck_assert_uint_eq(b.last.entries.n, 2);
	say(&b, "n1", "web1", 81, VIEW_WARNING);
	ck_assert_uint_eq(health_of_n1(&b), VIEW_WARNING);
	ck_assert_int_eq(b.last.entries.item[0].port, 80);
	ck_assert_str_eq(b.last.entries.item[0].address, "10.0.0.1");
	say(&b, "n1", "web1", 0, 0);
	ck_assert_uint_eq(b.last.entries.n, 1);
	bench_teardown(&b);
}
END_TEST

START_TEST(notes_show_no_node_that_dns_may_not_read)
{
	struct bench	b;

	begin_passing(&b);
	lose_servers(&b);
	say(&b, "secret", "web1", 80, VIEW_PASSING);
	ck_assert_uint_eq(b.last.entries.n, 2);
	say(&b, "n3", "web1", 80, VIEW_PASSING);
	ck_assert_uint_eq(b.last.entries.n, 3);
	bench_teardown(&b);
}
END_TEST

START_TEST(notes_count_for_nothing_when_that_is_turned_off)
{
	struct bench	b;

	begin_passing(&b);
	say(&b, "n1", "web1", 80, VIEW_CRITICAL);
	views_correct(b.vs, false);
	say(&b, "n1", "web1", 80, VIEW_WARNING);
	ck_assert_uint_eq(health_of_n1(&b), VIEW_PASSING);
	bench_teardown(&b);
}
END_TEST

START_TEST(end_is_understood_as_older_agents_say_it)
{
	struct msg_notes	 m = { 0 };
	struct bench		 b;

	begin_passing(&b);
	lose_servers(&b);
	str_set(&m.node, "n1");
	add_note(&m, "web1", "web", 80, VIEW_PASSING);
	bytes_set(&m.notes.item[0].value, "\xc0", 1);
	views_said(b.vs, &m);
	bench_run(&b);
	ck_assert_uint_eq(b.last.entries.n, 1);
	schema_clear(&msg_notes_schema, &m);
	bench_teardown(&b);
}
END_TEST

/* ---- lost and late notes, at random ---- */

#define EXCHANGE_STEPS	30	/* between two state exchanges of gossip */

enum fact { NO_NOTE, HEALTHY, FAILED, REMOVED };

/* One instance, as its agent, the servers and the host under test know it. */
struct world {
	struct bench	 b;
	struct rng	 rng;
	enum fact	 truth, catalog, published, heard;
	bool		 blocked;	/* The agent reaches no server. */
	bool		 other_warns;	/* another instance of the service */
	bool		 following;	/* The host follows the name. */
	/* The history since the host heard its present note. */
	bool		 catalog_changed;
	bool		 saw_change;	/* It followed the name at that time. */
	bool		 saw_first;	/* It got a first answer. */
};

static void
world_answer(struct world *w)
{
	struct indexed_check_service_nodes	 a = { .index = w->b.now };

	if (!w->following)
		return;
	if (w->catalog != REMOVED)
		bench_instance(&a, "n1",
		    w->catalog == HEALTHY ? "passing" : "critical");
	bench_instance(&a, "n2", w->other_warns ? "warning" : "passing");
	views_run(w->b.vs, w->b.now += 1000);
	bench_list(&w->b, &a);
	views_run(w->b.vs, w->b.now += 1000);
	schema_clear(&indexed_check_service_nodes_schema, &a);
}

static void
world_hear(struct world *w)
{
	if (w->heard == w->published)
		return;
	w->heard = w->published;
	w->catalog_changed = w->saw_change = w->saw_first = false;
	say(&w->b, "n1", w->heard == NO_NOTE ? NULL : "web1",
	    w->heard == REMOVED ? 0 : 80,
	    w->heard == FAILED ? VIEW_CRITICAL : VIEW_PASSING);
}

/* The agent gossips what it cannot sync, and withdraws it afterwards. */
static void
world_sync(struct world *w)
{
	if (w->blocked) {
		if (w->truth != w->catalog || w->published != NO_NOTE)
			w->published = w->truth;
		return;
	}
	w->published = NO_NOTE;
	if (w->catalog == w->truth)
		return;
	w->catalog = w->truth;
	w->catalog_changed = true;
	w->saw_change |= w->following;
	world_answer(w);
}

static void
world_toggle_name(struct world *w)
{
	w->following = !w->following;
	if (!w->following) {
		views_unwatch(w->b.vs, 0, VIEW_SERVICE, "web", NULL);
		return;
	}
	views_watch(w->b.vs, 0, VIEW_SERVICE, "web", NULL);
	w->saw_first = true;
	world_answer(w);
}

/* Of 40 steps, gossip arrives in as many as its quality. */
static void
world_step(struct world *w, unsigned step, unsigned quality)
{
	switch (rng_below(&w->rng, 16)) {
	case 0:
		w->truth = rng_below(&w->rng, 2) == 0 ? FAILED : REMOVED;
		break;
	case 1:
		w->truth = HEALTHY;
		break;
	case 2:
		w->blocked = !w->blocked;
		break;
	case 3:
		w->other_warns = !w->other_warns;
		world_answer(w);
		break;
	case 4:
		world_toggle_name(w);
		break;
	}
	world_sync(w);
	if (step % EXCHANGE_STEPS == 0 || rng_below(&w->rng, 40) < quality)
		world_hear(w);
}

static bool
world_in_dns(const struct world *w)
{
	const struct view_entry	*e = &w->b.last.entries.item[0];

	return strcmp(e->node, "n1") == 0 && e->health != VIEW_CRITICAL;
}

struct tally {
	unsigned	kept;		/* failures after a first answer */
	unsigned	longest;	/* absence of a healthy instance */
	unsigned	longest_old;	/* if first answers end all notes */
};

static void
world_run(uint64_t seed, struct tally *t)
{
	struct world	w = { .truth = HEALTHY, .catalog = HEALTHY };
	unsigned	absent = 0, absent_old = 0;
	bool		reported, healthy;

	bench_setup(&w.b);
	w.b.n1 = MEMBER_ALIVE;
	rng_seed(&w.rng, seed);
	for (unsigned step = 1; step <= 1000; step++) {
		world_step(&w, step, (unsigned)(seed % 3 * 10));
		reported = w.following && w.heard >= FAILED && !w.saw_change;
		healthy = w.following && w.truth == HEALTHY &&
		    w.catalog == HEALTHY;
		if (reported && !w.catalog_changed && w.catalog == HEALTHY) {
			ck_assert_msg(!world_in_dns(&w), "seed %llu, step %u: "
			    "DNS has a dead instance", (unsigned long long)seed,
			    step);
			t->kept += w.saw_first;
		}
		absent = healthy && !world_in_dns(&w) ? absent + 1 : 0;
		ck_assert_msg(absent == 0 || reported, "seed %llu, step %u: "
		    "DNS lacks a healthy instance", (unsigned long long)seed,
		    step);
		absent_old = healthy && reported && !w.saw_first ?
		    absent_old + 1 : 0;
		t->longest = MAX(t->longest, absent);
		t->longest_old = MAX(t->longest_old, absent_old);
	}
	bench_teardown(&w.b);
}

/*
 * A reported failure stays out of DNS, whenever the host first looks the name
 * up.  A healthy instance is absent only while the withdrawal is missing and
 * the host has seen no change of the instance.  The longest such absence is the
 * same as if first answers overrode all notes: the time to the next state
 * exchange.
 */
START_TEST(lost_and_late_notes_hide_a_healthy_instance_no_longer)
{
	struct tally	t = { 0 };

	for (uint64_t seed = 1; seed <= 600; seed++)
		world_run(seed, &t);
	ck_assert_uint_gt(t.kept, 1000);
	ck_assert_uint_lt(t.longest, EXCHANGE_STEPS);
	ck_assert_uint_eq(t.longest, t.longest_old);
}
END_TEST

UNIT_MAIN("catalogd_overlay",
    view_is_corrected_as_a_leader_would_do_it,
    health_without_the_node_s_own_is_kept,
    member_that_gossip_has_lost_is_gone_and_others_stay,
    without_servers_a_view_follows_gossip,
    without_servers_nobody_waits_for_their_answers,
    server_that_is_back_does_not_bring_back_the_dead,
    servers_without_a_leader_have_not_the_last_word,
    silence_ends_only_the_wait_for_new_names,
    silent_servers_are_not_waited_for,
    each_worker_that_has_waited_gets_its_old_view_corrected,
    leader_that_comes_between_two_queries_is_noticed,
    other_datacenters_are_not_corrected,
    agents_have_the_last_word_about_their_services,
    service_that_no_server_knows_is_answered_if_dns_may,
    node_that_came_later_has_the_address_of_gossip,
    note_holds_until_servers_say_something_new_of_its_instance,
    note_from_before_a_requested_maintenance_never_counts,
    server_that_is_back_overtakes_a_note_with_its_second_word,
    first_answer_overrides_all_notes_but_a_live_member_s_failure,
    view_that_comes_back_late_is_not_taken,
    instance_of_a_note_dies_with_its_author,
    notes_neither_add_nor_move_what_servers_guard,
    notes_show_no_node_that_dns_may_not_read,
    notes_count_for_nothing_when_that_is_turned_off,
    end_is_understood_as_older_agents_say_it,
    lost_and_late_notes_hide_a_healthy_instance_no_longer)
