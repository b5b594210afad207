/*
 * Health of a service without servers: the last answer, as agents have it now.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/views/health.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static enum member_status	n1;	/* what gossip says of it */

static enum member_status
on_member(const char *node, bool member, const char **address, void *arg)
{
	if (address != NULL)
		*address = "10.0.0.1";
	(void)arg;
	(void)member;
	return strcmp(node, "n1") == 0 ? n1 : MEMBER_ALIVE;
}

/* Only the token "none" may read nothing. */
static bool
on_may(const char *token, enum view_kind kind, const char *name, void *arg)
{
	(void)kind;
	(void)name;
	(void)arg;
	return strcmp(str_or(token, ""), "none") != 0;
}

static void
add_instance(struct indexed_check_service_nodes *a, const char *node)
{
	struct check_service_node	*n = VEC_ADD(&a->nodes);
	struct health_check		*c;

	n->node.node = xstrdup(node);
	n->service.id = xstrdup("web");
	n->service.service = xstrdup("web");
	n->service.port = 80;
	c = VEC_ADD(&n->checks);
	c->check_id = xstrdup("serfHealth");
	c->status = xstrdup("passing");
	c->output = xstrdup("Agent alive and reachable");
	c = VEC_ADD(&n->checks);
	c->check_id = xstrdup("http");
	c->status = xstrdup("passing");
}

struct asking {
	struct health				*h;
	struct health_known			 k;
	struct service_request			 q;
	struct indexed_check_service_nodes	 a;	/* the last answer */
};

/* Somebody asks for "web" with ?stale. */
static void
setup(struct asking *s)
{
	memset(s, 0, sizeof(*s));
	s->h = health_new("dc1");
	s->k.overlay.said = said_new();
	s->k.overlay.member = on_member;
	s->k.overlay.may = on_may;
	s->k.now = 1000;
	str_set(&s->q.service_name, "web");
	str_set(&s->q.datacenter, "dc1");
	s->q.allow_stale = true;
	n1 = MEMBER_ALIVE;
}

static void
teardown(struct asking *s)
{
	schema_clear(&indexed_check_service_nodes_schema, &s->a);
	schema_clear(&service_request_schema, &s->q);
	said_free(s->k.overlay.said);
	health_free(s->h);
}

/* A server with a leader says that n1 has it, and n2 with that status. */
static void
server_says(struct asking *s, const char *status)
{
	struct indexed_check_service_nodes	 a = {
		.index = 7, .known_leader = true
	};
	struct wbuf				 w;

	add_instance(&a, "n1");
	add_instance(&a, "n2");
	str_set(&a.nodes.item[1].checks.item[1].status, status);
	wb_init(&w, 0);
	schema_encode(&indexed_check_service_nodes_schema, &a, &w);
	s->k.overlay.mode = OVERLAY_AFTER;
	health_keep(s->h, &s->q, &s->k, w.p, w.len);
	wb_free(&w);
	schema_clear(&indexed_check_service_nodes_schema, &a);
}

/* The node's only note: an instance on port 81, critical, without tags. */
static void
agent_says(struct asking *s, const char *node, const char *id,
    const char *service)
{
	struct view_entry	 e = {
		.service = (char *)(uintptr_t)service, .port = 81,
		.health = VIEW_CRITICAL
	};
	struct msg_notes	 m = { 0 };
	struct msg_note		*n = VEC_ADD(&m.notes);
	struct wbuf		 w;

	wb_init(&w, 0);
	said_write(&e, &w);
	str_set(&m.node, node);
	str_set(&n->key, id);
	bytes_set(&n->value, w.p, w.len);
	ck_assert(said_set(s->k.overlay.said, &m, NULL, NULL));
	wb_free(&w);
	schema_clear(&msg_notes_schema, &m);
}

static enum health_found
ask(struct asking *s, enum overlay_mode mode)
{
	enum health_found	 found;
	struct wbuf		 w;

	wb_init(&w, 0);
	schema_clear(&indexed_check_service_nodes_schema, &s->a);
	s->k.overlay.mode = mode;
	s->k.overlay.token = s->q.token;
	if ((found = health_last(s->h, &s->q, &s->k, 5000, &w)) != HEALTH_NONE)
		ck_assert_int_eq(schema_decode_all(
		    &indexed_check_service_nodes_schema, w.p, w.len, &s->a,
		    NULL), 0);
	wb_free(&w);
	return found;
}

/* Instances in the answer without servers; -1: there is no answer. */
static int
count(struct asking *s)
{
	return ask(s, OVERLAY_ALONE) == HEALTH_NONE ? -1 : (int)s->a.nodes.n;
}

static const char *
status(const struct asking *s, size_t instance, size_t check)
{
	return s->a.nodes.item[instance].checks.item[check].status;
}

START_TEST(last_answer_follows_gossip_and_says_how_old_it_is)
{
	static const struct { enum member_status s; int n; const char *is; }
	t[] = {
		{ MEMBER_ALIVE, 2, "passing" }, { MEMBER_FAILED, 2, "critical" },
		{ MEMBER_NONE, 2, "passing" }, { MEMBER_LEFT, 1, "passing" },
	};
	struct asking	s;
	uint64_t	last = 0;
	size_t		i;

	setup(&s);
	server_says(&s, "passing");
	s.q.min_query_index = 7;
	s.q.history_id = 99;
	s.k.now = 3000;
	for (i = 0; i < NELEM(t); i++) {
		n1 = t[i].s;
		ck_assert_int_eq(count(&s), t[i].n);
		ck_assert_str_eq(status(&s, 0, 0), t[i].is);
		/* Who waits for another than 7 hears of each correction. */
		if (t[i].s == MEMBER_NONE || t[i].s == MEMBER_ALIVE)
			ck_assert_uint_eq(s.a.index, 7);
		else {
			ck_assert_uint_lt(s.a.index, 7);
			ck_assert_uint_ne(s.a.index, last);
			last = s.a.index;
		}
		ck_assert(!s.a.known_leader);
		ck_assert_str_eq(s.a.consistency_level, CONSISTENCY_AGENTS);
		ck_assert_int_eq(s.a.last_contact, 2 * NS_PER_S);
	}
	s.k.now = 6001;
	ck_assert_int_eq(count(&s), -1);	/* too old */
	s.k.now = 3000;
	strs_add(&s.q.service_tags, "v1");
	ck_assert_int_eq(count(&s), -1);	/* never asked */
	teardown(&s);
}
END_TEST

START_TEST(max_stale_bounds_the_age_of_an_answer)
{
	struct msg_view	v = { 0 };
	struct asking	s;

	setup(&s);
	s.q.max_stale_duration = 2 * NS_PER_S;
	s.k.view = &v;
	ck_assert_int_eq(count(&s), -1);	/* its age is unknown */
	server_says(&s, "passing");
	s.k.now += 2000;
	ck_assert_int_eq(count(&s), 2);
	s.k.now++;
	ck_assert_int_eq(count(&s), -1);
	s.q.max_stale_duration = 0;
	ck_assert_int_eq(count(&s), 2);
	teardown(&s);
}
END_TEST

/* The list of DNS has n2 and n3, on port 82. */
static void
each_row(const struct list_reader *reader, list_row_fn *fn, void *arg)
{
	struct indexed_check_service_nodes	a = { 0 };
	struct wbuf				w;

	(void)reader;
	add_instance(&a, "n2");
	add_instance(&a, "n3");
	for (size_t i = 0; i < a.nodes.n; i++) {
		a.nodes.item[i].service.port = 82;
		wb_init(&w, 0);
		schema_encode(&check_service_node_schema, &a.nodes.item[i], &w);
		fn(&(struct list_row){ .data = w.p, .len = w.len }, arg);
		wb_free(&w);
	}
	schema_clear(&indexed_check_service_nodes_schema, &a);
}

static const struct acl *
all_but_node(const char *node)
{
	struct acl_part		 part = { .name = "test" };
	const struct acl	*acl;
	char			*text, *why = NULL;

	xasprintf(&text, "node \"%s\" { policy = \"deny\" }", node);
	part.rules = acl_rules_parse(text, ACL_SYNTAX_CURRENT, &why);
	acl = acl_new("", &part, 1, ACL_DEFAULT_ALLOW);
	acl_rules_drop(part.rules);
	free(text);
	return acl;
}

START_TEST(newer_list_replaces_what_both_tokens_may_read)
{
	struct asking	s;

	setup(&s);
	server_says(&s, "passing");
	s.k.now = 3000;
	s.k.list = (struct health_list){
		.index = 7, .at_ms = 2000, .each_row = each_row
	};
	ck_assert_int_eq(count(&s), 2);
	ck_assert_int_eq(s.a.nodes.item[1].service.port, 80);
	s.k.list.index = 8;
	ck_assert_int_eq(count(&s), 2);
	ck_assert_str_eq(s.a.nodes.item[1].node.node, "n3");
	ck_assert_uint_eq(s.a.index, 8);
	ck_assert_int_eq(s.a.last_contact, NS_PER_S);

	server_says(&s, "passing");
	s.k.list.at_ms = s.k.now;
	s.k.list.acl = all_but_node("n1");
	s.k.acl = all_but_node("n3");
	ck_assert_int_eq(count(&s), 2);
	ck_assert_str_eq(s.a.nodes.item[0].node.node, "n1");
	ck_assert_str_eq(s.a.nodes.item[1].node.node, "n2");
	ck_assert_int_eq(s.a.nodes.item[1].service.port, 82);
	acl_drop(s.k.list.acl);
	acl_drop(s.k.acl);
	teardown(&s);
}
END_TEST

START_TEST(list_from_before_a_rebuild_does_not_replace_a_later_response)
{
	struct asking	s;

	setup(&s);
	s.k.list = (struct health_list){
		.index = 300, .at_ms = s.k.now, .each_row = each_row
	};
	s.k.now += 2000;
	server_says(&s, "passing");
	ck_assert_int_eq(count(&s), 2);
	ck_assert_str_eq(s.a.nodes.item[0].node.node, "n1");
	ck_assert_uint_eq(s.a.index, 7);
	teardown(&s);
}
END_TEST

START_TEST(older_view_does_not_replace_a_response_that_the_token_may_not_read)
{
	struct asking	s;
	struct msg_view	view = { 0 };

	setup(&s);
	server_says(&s, "passing");
	s.k.view = &view;
	s.k.list = (struct health_list){ .index = 300, .at_ms = 500 };
	s.k.acl = all_but_node("n1");
	ck_assert_int_eq(count(&s), -1);
	ck_assert_int_eq(count(&s), -1);
	acl_drop(s.k.acl);
	s.k.acl = NULL;
	ck_assert_int_eq(count(&s), 2);
	teardown(&s);
}
END_TEST

/* DNS has the response's index, a later confirmation, or no list at all. */
START_TEST(other_views_replace_a_response_that_the_token_may_not_read)
{
	static const struct health_list	lists[] = {
		{ .index = 7, .at_ms = 500 }, { .index = 8, .at_ms = 2000 },
		{ .index = 0 }
	};
	struct asking			s;
	struct msg_view			view = { 0 };

	for (size_t i = 0; i < NELEM(lists); i++) {
		setup(&s);
		server_says(&s, "passing");
		s.k.now = 3000;
		s.k.view = &view;
		s.k.list = lists[i];
		s.k.acl = all_but_node("n1");
		ck_assert_int_eq(count(&s), -1);
		ck_assert_int_eq(count(&s), 0);
		acl_drop(s.k.acl);
		teardown(&s);
	}
}
END_TEST

START_TEST(agents_tell_of_theirs_and_other_datacenters_stay)
{
	struct asking	s;

	setup(&s);
	agent_says(&s, "n2", "web", "web");
	agent_says(&s, "n3", "web2", "web");
	server_says(&s, "passing");
	ck_assert_int_eq(count(&s), 3);
	ck_assert_int_eq(s.a.nodes.item[1].service.port, 81);
	ck_assert_str_eq(status(&s, 1, 1), "critical");
	ck_assert_str_eq(s.a.nodes.item[2].service.id, "web2");
	str_set(&s.q.datacenter, "dc2");
	server_says(&s, "passing");
	ck_assert_int_eq(count(&s), 2);
	ck_assert_int_eq(s.a.nodes.item[1].service.port, 80);
	ck_assert_str_eq(status(&s, 1, 1), "passing");
	teardown(&s);
}
END_TEST

START_TEST(new_instance_is_shown_to_tokens_that_may_read_it)
{
	struct asking	s;

	setup(&s);
	agent_says(&s, "n3", "web", "web");
	str_set(&s.q.token, "some");
	server_says(&s, "passing");
	ck_assert_int_eq(count(&s), 3);
	str_set(&s.q.token, "none");
	server_says(&s, "passing");
	ck_assert_int_eq(count(&s), 2);
	teardown(&s);
}
END_TEST

START_TEST(instance_goes_with_its_name_its_tag_or_its_node)
{
	struct asking	s;

	setup(&s);
	server_says(&s, "passing");
	agent_says(&s, "n2", "web", "db");
	ck_assert_int_eq(count(&s), 1);
	agent_says(&s, "n1", "web2", "web");
	n1 = MEMBER_LEFT;
	ck_assert_int_eq(count(&s), 0);
	n1 = MEMBER_ALIVE;
	strs_add(&s.q.service_tags, "v1");
	s.q.tag_filter = true;
	server_says(&s, "passing");
	agent_says(&s, "n2", "web", "web");
	ck_assert_int_eq(count(&s), 1);
	teardown(&s);
}
END_TEST

START_TEST(server_that_is_back_is_corrected_until_it_has_caught_up)
{
	struct asking	s;

	setup(&s);
	server_says(&s, "passing");
	ck_assert(!health_recovering(s.h, s.k.now));
	agent_says(&s, "n2", "web", "web");
	ck_assert_int_eq(ask(&s, OVERLAY_ALONE), HEALTH_CORRECTED);
	ck_assert(health_recovering(s.h, s.k.now));
	server_says(&s, "passing");
	ck_assert_int_eq(ask(&s, OVERLAY_AFTER), HEALTH_CORRECTED);
	ck_assert_str_eq(status(&s, 1, 1), "critical");
	ck_assert(s.a.known_leader);
	server_says(&s, "warning");
	ck_assert_int_eq(ask(&s, OVERLAY_AFTER), HEALTH_SAME);
	n1 = MEMBER_FAILED;
	ck_assert_int_eq(ask(&s, OVERLAY_AFTER), HEALTH_CORRECTED);
	s.k.now += OVERLAY_AFTER_MS;
	server_says(&s, "warning");
	ck_assert_int_eq(ask(&s, OVERLAY_AFTER), HEALTH_SAME);
	ck_assert(!health_recovering(s.h, s.k.now));
	teardown(&s);
}
END_TEST

START_TEST(what_dns_has_answers_a_question_that_is_new)
{
	struct msg_view		 v = { 0 };
	struct view_entry	*e = VEC_ADD(&v.entries);
	struct asking		 s;

	setup(&s);
	str_set(&e->node, "n1");
	str_set(&e->service_id, "web1");
	e->health = VIEW_WARNING;
	e->port = 81;
	e->member = true;
	ck_assert_int_eq(count(&s), -1);
	s.k.view = &v;
	str_set(&s.q.token, "none");
	ck_assert_int_eq(count(&s), -1);
	str_set(&s.q.token, NULL);
	str_set(&s.q.datacenter, "dc2");
	ck_assert_int_eq(count(&s), -1);
	str_set(&s.q.datacenter, "dc1");
	n1 = MEMBER_FAILED;
	ck_assert_int_eq(count(&s), 1);
	ck_assert_str_eq(s.a.nodes.item[0].service.service, "web");
	ck_assert_int_eq(s.a.nodes.item[0].service.port, 81);
	ck_assert_str_eq(status(&s, 0, 0), "critical");
	ck_assert_str_eq(status(&s, 0, 1), "warning");
	ck_assert(str_empty(s.a.nodes.item[0].checks.item[1].notes));
	e->resort_weight = 1;
	ck_assert_int_eq(count(&s), 1);
	ck_assert_str_eq(s.a.nodes.item[0].checks.item[1].notes,
	    "disco-last-resort");
	/* A node without an agent does not fail by gossip. */
	e->member = false;
	ck_assert_int_eq(count(&s), 1);
	ck_assert_uint_eq(s.a.nodes.item[0].checks.n, 1);
	s.q.allow_stale = false;
	s.q.stale_if_error = 1;
	ck_assert_int_eq(count(&s), -1);
	schema_clear(&msg_view_schema, &v);
	teardown(&s);
}
END_TEST

START_TEST(only_who_takes_stale_answers_gets_an_old_one)
{
	struct service_request	q = { .min_query_index = 7 }, now;
	struct wbuf		w;

	ck_assert(!health_takes_old(&q));
	q.stale_if_error = 1;
	ck_assert(health_takes_old(&q));
	wb_init(&w, 0);
	health_at_once(&q, &w);
	ck_assert_int_eq(schema_decode_all(&service_request_schema, w.p, w.len,
	    &now, NULL), 0);
	ck_assert_uint_eq(now.min_query_index, 0);
	now.stale_if_error = 0;
	ck_assert(health_takes_old(&now));
	q.require_consistent = true;
	ck_assert(!health_takes_old(&q));
	schema_clear(&service_request_schema, &now);
	wb_free(&w);
}
END_TEST

START_TEST(idle_answers_go_before_those_of_the_largest_token)
{
	struct asking	s;

	setup(&s);
	for (int i = 0; i < 128; i++) {
		free(s.q.token);
		xasprintf(&s.q.token, "job-%d", i);
		server_says(&s, "passing");
	}
	s.k.now += 3600000;
	str_set(&s.q.token, "balancer");
	for (int i = 0; i < 50; i++) {
		free(s.q.filter);
		xasprintf(&s.q.filter, "Service.Port != %d", i);
		server_says(&s, "passing");
	}
	str_set(&s.q.filter, "Service.Port != 0");
	ck_assert_int_eq(count(&s), 2);
	teardown(&s);
}
END_TEST

START_TEST(token_evicts_only_its_own_answers)
{
	struct asking	s;

	setup(&s);
	server_says(&s, "passing");
	str_set(&s.q.token, "ads");
	for (int i = 0; i < 300; i++) {
		free(s.q.filter);
		xasprintf(&s.q.filter, "Service.Port != %d", i);
		server_says(&s, "passing");
	}
	ck_assert_int_eq(count(&s), 2);
	str_set(&s.q.filter, "Service.Port != 0");
	ck_assert_int_eq(count(&s), -1);
	str_set(&s.q.filter, NULL);
	str_set(&s.q.token, NULL);
	ck_assert_int_eq(count(&s), 2);
	teardown(&s);
}
END_TEST

UNIT_MAIN("catalogd_health",
    max_stale_bounds_the_age_of_an_answer,
    newer_list_replaces_what_both_tokens_may_read,
    list_from_before_a_rebuild_does_not_replace_a_later_response,
    older_view_does_not_replace_a_response_that_the_token_may_not_read,
    other_views_replace_a_response_that_the_token_may_not_read,
    idle_answers_go_before_those_of_the_largest_token,
    token_evicts_only_its_own_answers,
    last_answer_follows_gossip_and_says_how_old_it_is,
    agents_tell_of_theirs_and_other_datacenters_stay,
    new_instance_is_shown_to_tokens_that_may_read_it,
    instance_goes_with_its_name_its_tag_or_its_node,
    server_that_is_back_is_corrected_until_it_has_caught_up,
    what_dns_has_answers_a_question_that_is_new,
    only_who_takes_stale_answers_gets_an_old_one)
