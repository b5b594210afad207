/*
 * Anti-entropy: what is read, what counts as different, what is pushed, when.
 */
#include <sys/resource.h>

#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/api/api.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/sync/sync.h"
#include "common/base/duration.h"
#include "common/codec/msgpack.h"
#include "common/types/limits.h"
#include "tests/unit/catalogd_agent_unit.h"

static char err[1024];

struct open_call {
	char		*method;	/* NULL: the slot is free */
	struct wbuf	 body;
	int		 turn;		/* 0 once the test has looked at it */
};

/* The calls that await their responses. */
struct wire {
	struct open_call call[SYNC_SLOTS];
	size_t		 current;	/* the slot to answer next */
	int		 n, sent;
};

static void
on_call(size_t slot, const char *method, struct schema *s, const void *body,
    void *arg)
{
	struct wire		*w = arg;
	struct open_call	*c = &w->call[slot];

	ck_assert_ptr_null(c->method);
	w->n++;
	c->method = xstrdup(method);
	c->turn = ++w->sent;
	wb_reset(&c->body);
	schema_encode(s, body, &c->body);
}

/* Selects the oldest call that is new to the test.  Returns its method. */
static const char *
next_call(struct wire *w)
{
	struct open_call	*oldest = NULL;

	for (struct open_call *c = w->call; c < w->call + SYNC_SLOTS; c++)
		if (c->turn != 0 && (oldest == NULL || c->turn < oldest->turn))
			oldest = c;
	if (oldest == NULL)
		return NULL;
	oldest->turn = 0;
	w->current = (size_t)(oldest - w->call);
	return oldest->method;
}

struct bench {
	struct effects	 e;
	struct agent	*a;
	struct sync	*s;
	struct wire	 w;
	uint64_t	 now;
};

/* The last warning, and how many there were. */
static char	 warned[512];
static int	 nwarned;

static void
on_log(bool warning, const char *owner, const char *text, void *arg)
{
	(void)owner;
	(void)arg;
	if (!warning)
		return;
	nwarned++;
	snprintf(warned, sizeof(warned), "%s", text);
}

static void
setup(struct bench *b)
{
	struct sync_ops	 ops = { on_call, on_log, &b->w };

	memset(b, 0, sizeof(*b));
	nwarned = 0;
	b->a = agent_make(&b->e);
	b->s = sync_new(b->a, &ops, 7);
	sync_members(b->s, 1);
	b->now = SEC;
}

static void
teardown(struct bench *b)
{
	sync_free(b->s);
	agent_free(b->a);
	effects_clear(&b->e);
	for (size_t i = 0; i < SYNC_SLOTS; i++) {
		free(b->w.call[i].method);
		wb_free(&b->w.call[i].body);
	}
}

#define called(b, want) do {						\
	const char *next_method = next_call(&(b)->w);			\
	ck_assert_pstr_eq(next_method, want);				\
} while (0)
#define idle(b) called(b, NULL)

/* Answers the call that the test has looked at last, or else the oldest. */
static void
respond(struct bench *b, const char *error, const uint8_t *p, size_t len)
{
	if (b->w.call[b->w.current].method == NULL ||
	    b->w.call[b->w.current].turn != 0)
		ck_assert_ptr_nonnull(next_call(&b->w));
	str_set(&b->w.call[b->w.current].method, NULL);
	sync_answer(b->s, b->w.current, error, p, len, b->now);
}

static void
body(struct bench *b, struct schema *s, void *obj)
{
	const struct wbuf	*w = &b->w.call[b->w.current].body;
	const char		*why;

	ck_assert_int_eq(schema_decode_all(s, w->p, w->len, obj, &why), 0);
}

static void
answer(struct bench *b, struct schema *s, const void *obj)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	schema_encode(s, obj, &w);
	respond(b, NULL, w.p, w.len);
	wb_free(&w);
}

static void
answer_ok(struct bench *b)
{
	respond(b, NULL, (const uint8_t *)"\x80", 1);
}

/* What the servers hold. */
struct held {
	struct indexed_node_service_list	 list;
	struct indexed_health_checks		 checks;
};

static void
held_node(struct held *h, struct bench *b)
{
	struct node	*n = xcalloc(1, sizeof(*n));

	memset(h, 0, sizeof(*h));
	str_set(&n->id, b->a->conf.node_id);
	str_set(&n->node, "node1");
	str_set(&n->address, "10.77.0.2");
	strmap_copy(&n->tagged_addresses, &b->a->conf.tagged_addresses);
	strmap_copy(&n->meta, &b->a->conf.node_meta);
	h->list.node_services.node = n;
}

static struct node_service *
held_service(struct held *h, struct bench *b, const char *id)
{
	struct node_service	*s =
	    VEC_ADD(&h->list.node_services.services);

	schema_copy(&node_service_schema, s,
	    &agent_service_find(b->a, id)->svc);
	s->create_index = s->modify_index = 99;
	return s;
}

static struct health_check *
held_check(struct held *h, struct bench *b, const char *id)
{
	struct health_check	*c = VEC_ADD(&h->checks.checks);

	schema_copy(&health_check_schema, c,
	    &agent_check_find(b->a, id)->chk);
	c->create_index = c->modify_index = 99;
	return c;
}

static void
held_clear(struct held *h)
{
	schema_clear(&indexed_node_service_list_schema, &h->list);
	schema_clear(&indexed_health_checks_schema, &h->checks);
}

/* Both reads of a full run. */
static void
full(struct bench *b, struct held *h)
{
	sync_full(b->s, b->now);
	sync_run(b->s, b->now);
	called(b, "Catalog.NodeServiceList");
	answer(b, &indexed_node_service_list_schema, &h->list);
	called(b, "Health.NodeChecks");
	answer(b, &indexed_health_checks_schema, &h->checks);
}

/* ---- what is read and pushed ---- */

START_TEST(fresh_node_registers_itself_first)
{
	struct bench		 b;
	struct node_request	 q;
	struct register_request	 r;

	setup(&b);
	register_service(b.a, "{\"Name\":\"web\",\"Checks\":[{\"TTL\":"
	    "\"1h\"},{\"TTL\":\"2h\"}]}", false, 0, err, sizeof(err));
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	body(&b, &node_request_schema, &q);
	ck_assert_str_eq(q.node, "node1");
	ck_assert_str_eq(q.datacenter, "dc1");
	ck_assert(q.allow_stale);
	ck_assert_int_eq(q.max_stale_duration, 2 * NS_PER_S);
	schema_clear(&node_request_schema, &q);
	answer_ok(&b);
	called(&b, "Health.NodeChecks");
	answer_ok(&b);
	called(&b, "Catalog.Register");
	body(&b, &register_request_schema, &r);
	ck_assert(!r.skip_node_update);
	ck_assert_ptr_null(r.service);
	ck_assert_str_eq(r.id, "22222222-2222-4222-8222-222222222222");
	ck_assert_str_eq(r.address, "10.77.0.2");
	ck_assert_str_eq(strmap_get(&r.node_meta, "consul-network-segment"),
	    "");
	schema_clear(&register_request_schema, &r);
	answer_ok(&b);
	called(&b, "Catalog.Register");
	body(&b, &register_request_schema, &r);
	ck_assert(r.skip_node_update);
	ck_assert_str_eq(r.service->id, "web");
	ck_assert(!r.service->tags.set);
	ck_assert_ptr_null(r.check);
	ck_assert_uint_eq(r.checks.n, 2);
	ck_assert_str_eq(r.checks.item[0].node, "node1");
	schema_clear(&register_request_schema, &r);
	answer_ok(&b);
	idle(&b);
	ck_assert(agent_check_find(b.a, "service:web:2")->in_sync);
	teardown(&b);
}
END_TEST

START_TEST(one_check_goes_in_check)
{
	struct bench		 b;
	struct held		 h;
	struct register_request	 r;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\",\"Check\":{\"TTL\":"
	    "\"1h\"}}", false, 0, err, sizeof(err));
	full(&b, &h);
	called(&b, "Catalog.Register");
	body(&b, &register_request_schema, &r);
	ck_assert_str_eq(r.check->check_id, "service:web");
	ck_assert(!r.checks.set);
	schema_clear(&register_request_schema, &r);
	answer_ok(&b);
	idle(&b);
	/* Its status alone later: with the service it belongs to. */
	update_check(b.a, "service:web", "passing", "", b.now);
	sync_changed(b.s);
	sync_run(b.s, b.now);
	called(&b, "Catalog.Register");
	body(&b, &register_request_schema, &r);
	ck_assert_str_eq(r.check->status, "passing");
	ck_assert_str_eq(r.service->id, "web");
	schema_clear(&register_request_schema, &r);
	answer_ok(&b);
	idle(&b);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(nothing_is_pushed_when_all_is_the_same)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\",\"Address\":\"10.0.0.9\","
	    "\"Meta\":{\"a\":\"1\",\"b\":\"2\"},\"Check\":{\"TTL\":\"1h\"}}",
	    false, 0, err, sizeof(err));
	held_service(&h, &b, "web");
	held_check(&h, &b, "service:web");
	full(&b, &h);
	idle(&b);
	ck_assert(b.a->node_in_sync);
	held_clear(&h);
	teardown(&b);
}
END_TEST

/* rpc.md 2.2. */
START_TEST(nil_is_not_empty)
{
	struct bench		 b;
	struct held		 h;
	struct node_service	*s;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err,
	    sizeof(err));
	s = held_service(&h, &b, "web");
	ck_assert(!s->tags.set);
	s->tags.set = true;
	full(&b, &h);
	called(&b, "Catalog.Register");
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(check_with_empty_tags_for_nil_is_pushed)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	register_check(b.a, "{\"Name\":\"n\",\"TTL\":\"1h\"}", 0, err,
	    sizeof(err));
	held_check(&h, &b, "n")->service_tags.set = true;
	full(&b, &h);
	called(&b, "Catalog.Register");
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(type_of_a_check_is_not_compared)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	register_check(b.a, "{\"Name\":\"n\",\"TTL\":\"1h\"}", 0, err,
	    sizeof(err));
	str_set(&held_check(&h, &b, "n")->type, "other");
	full(&b, &h);
	idle(&b);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(strays_are_deregistered_but_what_the_leader_owns)
{
	struct bench			 b;
	struct held			 h;
	struct deregister_request	 d;
	struct node_service		*s;
	struct health_check		*c;

	setup(&b);
	held_node(&h, &b);
	s = VEC_ADD(&h.list.node_services.services);
	s->id = xstrdup("consul");
	s = VEC_ADD(&h.list.node_services.services);
	s->id = xstrdup("foreign");
	c = VEC_ADD(&h.checks.checks);
	c->check_id = xstrdup("serfHealth");
	c = VEC_ADD(&h.checks.checks);
	c->check_id = xstrdup("stray");
	full(&b, &h);
	called(&b, "Catalog.Deregister");
	body(&b, &deregister_request_schema, &d);
	ck_assert_str_eq(d.service_id, "foreign");
	ck_assert_str_eq(str_or(d.check_id, ""), "");
	ck_assert_str_eq(d.node, "node1");
	schema_clear(&deregister_request_schema, &d);
	answer_ok(&b);
	called(&b, "Catalog.Deregister");
	body(&b, &deregister_request_schema, &d);
	ck_assert_str_eq(d.check_id, "stray");
	ck_assert_str_eq(str_or(d.service_id, ""), "");
	schema_clear(&deregister_request_schema, &d);
	respond(&b, "Unknown check 'stray'", NULL, 0);
	idle(&b);
	ck_assert(RB_EMPTY(&b.a->services) && RB_EMPTY(&b.a->checks));
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(output_in_deferral_is_not_compared)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	register_check(b.a, "{\"Name\":\"n\",\"TTL\":\"1h\",\"Status\":"
	    "\"passing\"}", 0, err, sizeof(err));
	update_check(b.a, "n", "passing", "words", b.now);
	held_check(&h, &b, "n");
	full(&b, &h);
	idle(&b);
	update_check(b.a, "n", "passing", "new words", b.now);
	full(&b, &h);
	idle(&b);
	/* Once the timer has run it counts. */
	agent_run(b.a, b.now + 451 * SEC);
	full(&b, &h);
	called(&b, "Catalog.Register");
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(rows_of_another_service_are_only_replaced)
{
	struct bench		 b;
	struct held		 h;
	struct node_service	*s;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\",\"EnableTagOverride\":true}",
	    false, 0, err, sizeof(err));
	s = held_service(&h, &b, "web");
	str_set(&s->service, "ads");
	strs_add(&s->tags, "primary");
	for (int i = 0; i < 2; i++) {
		str_set(&s->id, i == 0 ? "web" : "WEB");
		full(&b, &h);
		called(&b, "Catalog.Register");
		answer_ok(&b);
		idle(&b);
		ck_assert_uint_eq(agent_service_find(b.a, "web")->svc.tags.n, 0);
	}
	held_clear(&h);
	teardown(&b);
}
END_TEST

/* A removal would end the sessions that depend on the check. */
START_TEST(a_check_that_moves_within_its_service_is_not_removed)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\",\"ID\":\"old\"}", false, 0,
	    err, sizeof(err));
	register_service(b.a, "{\"Name\":\"web\",\"Check\":{\"TTL\":\"1h\"}}",
	    false, 0, err, sizeof(err));
	b.a->cat.acl.enabled = true;
	held_service(&h, &b, "old");
	held_service(&h, &b, "web");
	str_set(&held_check(&h, &b, "service:web")->service_id, "old");
	full(&b, &h);
	called(&b, "Catalog.Register");
	answer_ok(&b);
	idle(&b);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(changes_are_pushed_although_the_catalog_is_too_large_to_read)
{
	struct bench	 b;

	setup(&b);
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	respond(&b, "response too large (limit: 1 bytes)", NULL, 0);
	ck_assert_ptr_nonnull(strstr(warned, "response too large"));
	ck_assert_int_eq(sync_heard(b.s), SYNC_ANSWERED);
	called(&b, "Catalog.Register");
	answer_ok(&b);
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err, sizeof(err));
	sync_changed(b.s);
	sync_run(b.s, b.now);
	called(&b, "Catalog.Register");
	teardown(&b);
}
END_TEST

START_TEST(unknown_rows_are_removed_in_the_turns_of_their_service)
{
	struct deregister_request	 r;
	struct health_check		*c;
	struct bench			 b;
	struct held			 h;

	setup(&b);
	held_node(&h, &b);
	for (int i = 0; i < 10; i++) {
		c = VEC_ADD(&h.checks.checks);
		xasprintf(&c->check_id, "c%d", i);
		c->service_id = xstrdup(i < 9 ? "ads" : "web");
		c->service_name = xstrdup(c->service_id);
	}
	full(&b, &h);
	ck_assert_uint_eq(limit_used(b.a->check_limit), 0);
	answer_ok(&b);
	called(&b, "Catalog.Deregister");
	body(&b, &deregister_request_schema, &r);
	ck_assert_str_eq(r.check_id, "c9");
	schema_clear(&deregister_request_schema, &r);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(tags_from_the_server_need_room_for_their_copies_in_checks)
{
	struct node_service	*s;
	struct bench		 b;
	struct held		 h;
	char			 tag[1000] = "";

	setup(&b);
	b.a->cat.acl.enabled = true;
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"ads\",\"EnableTagOverride\":true,"
	    "\"Check\":{\"TTL\":\"1h\"}}", false, 0, err, sizeof(err));
	limit_add(b.a->check_limit, "service ads", NULL, QUOTA_NODE_CHECKS - 2);
	s = held_service(&h, &b, "ads");
	strs_add(&s->tags, memset(tag, 't', sizeof(tag) - 1));
	full(&b, &h);
	ck_assert_uint_eq(agent_service_find(b.a, "ads")->svc.tags.n, 0);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(without_acls_the_servers_tags_must_fit_into_the_checks)
{
	struct bench		 b;
	struct held		 h;
	struct node_service	*s;
	struct wbuf		 w;
	char			*text;

	setup(&b);
	held_node(&h, &b);
	wb_init(&w, 0);
	wb_str(&w, "{\"Name\":\"ads\",\"EnableTagOverride\":true,\"Checks\":[");
	for (int i = 0; i < 100; i++)
		wb_printf(&w, "%s{\"TTL\":\"1h\"}", i > 0 ? "," : "");
	wb_str(&w, "]}");
	text = wb_detach_str(&w);
	register_service(b.a, text, false, 0, err, sizeof(err));
	s = held_service(&h, &b, "ads");
	for (int i = 0; i < 2000; i++)
		strs_add(&s->tags, "t");
	full(&b, &h);
	ck_assert_uint_eq(agent_service_find(b.a, "ads")->svc.tags.n, 0);
	free(text);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(tags_come_from_the_server_if_the_service_allows)
{
	struct bench		 b;
	struct held		 h;
	struct node_service	*s;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\",\"Tags\":[\"a\"],"
	    "\"EnableTagOverride\":true,\"Check\":{\"TTL\":\"1h\"}}", false,
	    0, err, sizeof(err));
	s = held_service(&h, &b, "web");
	strs_add(&s->tags, "b");
	strs_add(&held_check(&h, &b, "service:web")->service_tags, "b");
	full(&b, &h);
	idle(&b);
	ck_assert(strs_has(&agent_service_find(b.a, "web")->svc.tags, "b"));
	held_clear(&h);
	teardown(&b);
}
END_TEST

/* Answers both reads of a repair, which must go to the leader. */
static void
answer_repair(struct bench *b, struct held *h)
{
	struct node_request	q;

	called(b, "Catalog.NodeServiceList");
	body(b, &node_request_schema, &q);
	ck_assert(!q.allow_stale);
	schema_clear(&node_request_schema, &q);
	answer(b, &indexed_node_service_list_schema, &h->list);
	called(b, "Health.NodeChecks");
	answer(b, &indexed_health_checks_schema, &h->checks);
}

START_TEST(many_repairs_share_a_few_reads_and_the_last_is_not_lost)
{
	struct bench	b;
	struct held	h;
	uint64_t	due = 0;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err, sizeof(err));
	held_service(&h, &b, "web");
	full(&b, &h);
	b.w.n = 0;
	for (int i = 0; i < 1000; i++, b.now += 10) {
		sync_repair(b.s);
		if ((due = sync_run(b.s, b.now)) == AGENT_NEVER)
			answer_repair(&b, &h);
		idle(&b);
	}
	ck_assert_int_eq(b.w.n, 4);
	ck_assert_uint_le(due, b.now + 5 * SEC);
	held_clear(&h);
	held_node(&h, &b);
	sync_run(b.s, b.now = due);
	answer_repair(&b, &h);
	called(&b, "Catalog.Register");
	answer_ok(&b);
	ck_assert_uint_ge(sync_run(b.s, b.now), b.now + 60 * SEC);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(a_failed_repair_is_retried_and_delays_no_change)
{
	struct bench	b;
	struct held	h;
	uint64_t	due;

	setup(&b);
	held_node(&h, &b);
	full(&b, &h);
	sync_repair(b.s);
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	respond(&b, "No cluster leader", NULL, 0);
	sync_repair(b.s);
	due = sync_run(b.s, b.now);
	ck_assert_uint_ge(due, b.now + 15 * SEC);
	ck_assert_uint_le(due, b.now + 30 * SEC);
	/* Nobody waits for this change, as with the result of a check. */
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err, sizeof(err));
	sync_changed(b.s);
	sync_run(b.s, b.now += SEC);
	called(&b, "Catalog.Register");
	answer_ok(&b);
	held_service(&h, &b, "web");
	sync_run(b.s, b.now = due);
	answer_repair(&b, &h);
	idle(&b);
	held_clear(&h);
	teardown(&b);
}
END_TEST

/* Only the periodic run takes the tags that the catalog has overridden. */
START_TEST(repairs_do_not_postpone_the_periodic_run)
{
	struct bench	b;
	struct held	h;
	uint64_t	due;

	setup(&b);
	held_node(&h, &b);
	full(&b, &h);
	due = sync_run(b.s, b.now);
	while ((b.now += 10 * SEC) < due - 10 * SEC) {
		sync_repair(b.s);
		sync_run(b.s, b.now);
		answer_repair(&b, &h);
		ck_assert_uint_eq(sync_run(b.s, b.now), due);
	}
	/* Neither does a repair whose write fails. */
	held_clear(&h);
	memset(&h, 0, sizeof(h));
	sync_repair(b.s);
	sync_run(b.s, b.now = due - 1);
	answer_repair(&b, &h);
	called(&b, "Catalog.Register");
	respond(&b, "No cluster leader", NULL, 0);
	ck_assert_uint_eq(sync_run(b.s, b.now), due);
	held_clear(&h);
	teardown(&b);
}
END_TEST

static void
register_tag(struct bench *b, const char *tag)
{
	char	text[96];

	snprintf(text, sizeof(text), "{\"Name\":\"db\",\"Tags\":[\"%s\"],"
	    "\"EnableTagOverride\":true}", tag);
	register_service(b->a, text, false, 0, err, sizeof(err));
	sync_changed(b->s);
	sync_repair(b->s);
}

START_TEST(a_repair_does_not_undo_the_tags_of_a_registration)
{
	struct bench	b;
	struct held	h;

	setup(&b);
	held_node(&h, &b);
	register_tag(&b, "replica");
	held_service(&h, &b, "db");
	full(&b, &h);
	/* The change goes first, and another comes while the repair reads. */
	register_tag(&b, "candidate");
	sync_run(b.s, b.now);
	called(&b, "Catalog.Register");
	answer_ok(&b);
	sync_run(b.s, b.now);
	register_tag(&b, "primary");
	answer_repair(&b, &h);
	called(&b, "Catalog.Register");
	answer_ok(&b);
	ck_assert(strs_has(&agent_service_find(b.a, "db")->svc.tags, "primary"));
	/* Overridden tags stay in the catalog, even after a repetition. */
	for (int i = 0; i < 2; i++) {
		sync_run(b.s, b.now += 5 * SEC);
		answer_repair(&b, &h);
		idle(&b);
		register_tag(&b, "primary");
	}
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(a_node_that_was_created_again_is_compared_at_once)
{
	struct bench	b;
	struct held	h;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err, sizeof(err));
	held_service(&h, &b, "web");
	h.list.node_services.node->create_index = 10;
	full(&b, &h);
	/* A server's own state can be older than the one that was compared. */
	ck_assert(!sync_node_created(b.s, 9, b.now));
	ck_assert(!sync_node_created(b.s, 10, b.now));
	sync_run(b.s, b.now);
	idle(&b);
	ck_assert(sync_node_created(b.s, 20, b.now));
	ck_assert(!sync_node_created(b.s, 20, b.now));
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(change_during_a_push_is_pushed_again)
{
	struct bench		 b;
	struct held		 h;
	struct register_request	 r;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\",\"Port\":1}", false, 0, err,
	    sizeof(err));
	full(&b, &h);
	called(&b, "Catalog.Register");
	register_service(b.a, "{\"Name\":\"web\",\"Port\":2}", false, 0, err,
	    sizeof(err));
	answer_ok(&b);
	called(&b, "Catalog.Register");
	body(&b, &register_request_schema, &r);
	ck_assert_int_eq(r.service->port, 2);
	schema_clear(&register_request_schema, &r);
	agent_deregister_service(b.a, "web", b.now);
	answer_ok(&b);
	called(&b, "Catalog.Deregister");
	/* And back while that is under way. */
	register_service(b.a, "{\"Name\":\"web\",\"Port\":3}", false, 0, err,
	    sizeof(err));
	answer_ok(&b);
	called(&b, "Catalog.Register");
	answer_ok(&b);
	idle(&b);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(refused_by_acls_waits_for_the_next_full_run)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err,
	    sizeof(err));
	full(&b, &h);
	called(&b, "Catalog.Register");
	respond(&b, "rpc error making call: Permission denied", NULL, 0);
	idle(&b);
	sync_changed(b.s);
	sync_run(b.s, b.now);
	idle(&b);
	full(&b, &h);
	called(&b, "Catalog.Register");
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(the_refusal_of_a_node_ends_when_the_catalog_has_it)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	b.a->node_refused = 1;
	agent_untold_set(&b.a->node_untold, "ACL not found", b.now);
	full(&b, &h);
	idle(&b);
	ck_assert_uint_eq(b.a->node_refused, 0);
	ck_assert_ptr_null(b.a->node_untold.why);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(a_refusal_is_said_once_with_the_token_that_lacks_the_right)
{
	struct bench	 b;
	struct held	 h;
	struct tokens	*t = tokens_new("");
	int		 i;

	setup(&b);
	b.a->tokens = t;
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\",\"ID\":\"w1\"}", false, 0, err,
	    sizeof(err));
	for (i = 0; i < 3; i++) {
		full(&b, &h);
		called(&b, "Catalog.Register");
		respond(&b, "rpc error: Permission denied", NULL, 0);
		idle(&b);
	}
	ck_assert_int_eq(nwarned, 1);
	ck_assert_str_eq(warned, "service w1: the servers rejected its "
	    "registration: Permission denied: acl.tokens.default needs "
	    "service:write on \"web\"");
	/* Another token is another case. */
	tokens_set(t, TOKEN_DEFAULT, "new");
	full(&b, &h);
	called(&b, "Catalog.Register");
	respond(&b, "ACL not found", NULL, 0);
	ck_assert_int_eq(nwarned, 2);
	ck_assert_str_eq(warned, "service w1: the servers rejected its "
	    "registration: ACL not found: the servers do not recognize "
	    "acl.tokens.default");
	/* Once it was taken, the next one is said again. */
	full(&b, &h);
	called(&b, "Catalog.Register");
	answer_ok(&b);
	full(&b, &h);
	called(&b, "Catalog.Register");
	respond(&b, "ACL not found", NULL, 0);
	ck_assert_int_eq(nwarned, 3);
	held_clear(&h);
	teardown(&b);
	tokens_free(t);
}
END_TEST

START_TEST(what_the_servers_say_is_kept_until_they_take_it)
{
	struct bench		 b;
	struct held		 h;
	struct local_service	*l;
	char			 longer[2000];

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\",\"Token\":\"secret\"}", false, 0,
	    err, sizeof(err));
	l = agent_service_find(b.a, "web");
	full(&b, &h);
	called(&b, "Catalog.Register");
	ck_assert_ptr_null(l->untold.why);
	b.now = 5000;
	respond(&b, "rpc error: Permission denied", NULL, 0);
	ck_assert_str_eq(l->untold.why, "Permission denied: the token that it "
	    "was registered with needs service:write on \"web\"");
	/* The same again leaves the time as it is. */
	full(&b, &h);
	called(&b, "Catalog.Register");
	b.now = 6000;
	respond(&b, "rpc error: Permission denied", NULL, 0);
	ck_assert_uint_eq(l->untold.since_ms, 5000);
	/* Other errors are kept, too, within bounds. */
	full(&b, &h);
	called(&b, "Catalog.Register");
	memset(longer, 'x', sizeof(longer) - 1);
	longer[sizeof(longer) - 1] = '\0';
	respond(&b, longer, NULL, 0);
	ck_assert_uint_eq(strlen(l->untold.why), 512);
	ck_assert_uint_eq(l->untold.since_ms, 5000);
	full(&b, &h);
	called(&b, "Catalog.Register");
	answer_ok(&b);
	ck_assert_ptr_null(l->untold.why);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(what_lacks_a_right_keeps_nothing_else_from_the_servers)
{
	struct bench		 b;
	struct register_request	 r;
	int			 i;

	setup(&b);
	register_service(b.a, "{\"Name\":\"a\"}", false, 0, err, sizeof(err));
	register_service(b.a, "{\"Name\":\"b\",\"Token\":\"own\"}", false, 0,
	    err, sizeof(err));
	/* The agent's token is unknown: it reads nothing. */
	for (i = 0; i < 2; i++) {
		sync_full(b.s, b.now);
		sync_run(b.s, b.now);
		called(&b, "Catalog.NodeServiceList");
		respond(&b, "ACL not found", NULL, 0);
		called(&b, "Catalog.Register");
		respond(&b, "ACL not found", NULL, 0);
		called(&b, "Catalog.Register");
		body(&b, &register_request_schema, &r);
		ck_assert_str_eq(r.service->id, "a");
		schema_clear(&register_request_schema, &r);
		respond(&b, "Permission denied", NULL, 0);
		if (i == 1)
			break;
		called(&b, "Catalog.Register");
		body(&b, &register_request_schema, &r);
		ck_assert_str_eq(r.service->id, "b");
		ck_assert_str_eq(r.token, "own");
		schema_clear(&register_request_schema, &r);
		answer_ok(&b);
		idle(&b);
	}
	/* What was taken is not sent again; each refusal was said once. */
	idle(&b);
	ck_assert_int_eq(nwarned, 3);
	teardown(&b);
}
END_TEST

START_TEST(what_has_lost_its_token_is_ended_with_the_agents)
{
	struct bench		 b;
	struct held		 h;
	struct deregister_request r;
	struct tokens		*t = tokens_new("");

	setup(&b);
	b.a->tokens = t;
	tokens_set(t, TOKEN_AGENT, "agent");
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\",\"Token\":\"login\"}", false, 0,
	    err, sizeof(err));
	held_service(&h, &b, "web");
	agent_deregister_service(b.a, "web", b.now);
	full(&b, &h);
	called(&b, "Catalog.Deregister");
	body(&b, &deregister_request_schema, &r);
	ck_assert_str_eq(r.token, "login");
	schema_clear(&deregister_request_schema, &r);
	respond(&b, "ACL not found", NULL, 0);
	called(&b, "Catalog.Deregister");
	body(&b, &deregister_request_schema, &r);
	ck_assert_str_eq(r.token, "agent");
	ck_assert_str_eq(r.service_id, "web");
	schema_clear(&deregister_request_schema, &r);
	respond(&b, "Permission denied", NULL, 0);
	idle(&b);
	ck_assert_int_eq(nwarned, 1);
	ck_assert_str_eq(warned, "service web: the servers rejected its "
	    "deregistration: Permission denied: acl.tokens.agent needs "
	    "node:write on \"node1\"");
	full(&b, &h);
	called(&b, "Catalog.Deregister");
	respond(&b, "ACL not found", NULL, 0);
	called(&b, "Catalog.Deregister");
	answer_ok(&b);
	ck_assert_ptr_null(agent_service_find(b.a, "web"));
	idle(&b);
	held_clear(&h);
	teardown(&b);
	tokens_free(t);
}
END_TEST

/* What was refused is not what is there now. */
START_TEST(registered_again_while_its_end_is_refused_is_pushed)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err,
	    sizeof(err));
	agent_deregister_service(b.a, "web", b.now);
	full(&b, &h);
	called(&b, "Catalog.Deregister");
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err,
	    sizeof(err));
	respond(&b, "Permission denied", NULL, 0);
	called(&b, "Catalog.Register");
	held_clear(&h);
	teardown(&b);
}
END_TEST

static void
registered_is(struct bench *b, const char *service)
{
	struct register_request	 r;

	called(b, "Catalog.Register");
	body(b, &register_request_schema, &r);
	ck_assert_str_eq(r.service->id, service);
	schema_clear(&register_request_schema, &r);
}

START_TEST(what_servers_never_take_keeps_nothing_else_from_them)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"bad\",\"Check\":{\"TTL\":"
	    "\"1h\"}}", false, 0, err, sizeof(err));
	register_service(b.a, "{\"Name\":\"web\",\"Check\":{\"TTL\":"
	    "\"1h\"}}", false, 0, err, sizeof(err));
	full(&b, &h);
	registered_is(&b, "bad");
	respond(&b, "Invalid service", NULL, 0);
	registered_is(&b, "web");
	answer_ok(&b);
	idle(&b);
	/* Nor a check, though its own are refused as well. */
	update_check(b.a, "service:bad", "passing", "", b.now);
	update_check(b.a, "service:web", "passing", "", b.now);
	sync_changed(b.s);
	sync_run(b.s, b.now);
	registered_is(&b, "web");
	answer_ok(&b);
	registered_is(&b, "bad");
	/* Another definition is another matter. */
	register_service(b.a, "{\"Name\":\"bad\",\"Port\":1}", false, 0, err,
	    sizeof(err));
	register_service(b.a, "{\"Name\":\"web\",\"Port\":1}", false, 0, err,
	    sizeof(err));
	respond(&b, "Invalid service", NULL, 0);
	sync_changed(b.s);
	sync_run(b.s, b.now);
	registered_is(&b, "bad");
	held_clear(&h);
	teardown(&b);
}
END_TEST

static void
add_instance(struct bench *b, const char *name, const char *id, int port)
{
	char	 json[128];

	(void)snprintf(json, sizeof(json), "{\"Name\":\"%s\",\"ID\":\"%s\","
	    "\"Port\":%d}", name, id, port);
	ck_assert_int_eq(register_service(b->a, json, false, 0, err,
	    sizeof(err)), 0);
}

START_TEST(a_backlog_or_constant_changes_delay_no_other_service)
{
	struct bench	 b;
	struct held	 h;
	char		 id[16];

	setup(&b);
	held_node(&h, &b);
	for (int i = 1; i <= 2 * SYNC_SLOTS; i++) {
		(void)snprintf(id, sizeof(id), "ads%02d", i);
		add_instance(&b, "ads", id, 1);
	}
	add_instance(&b, "web", "web", 1);
	full(&b, &h);
	registered_is(&b, "ads01");
	add_instance(&b, "ads", "ads01", 2);
	answer_ok(&b);
	registered_is(&b, "web");
	answer_ok(&b);
	registered_is(&b, "ads02");

	/* Nor do they keep the next full run from starting. */
	sync_full(b.s, b.now);
	b.now += 61 * SEC;
	for (int i = 0; i < SYNC_SLOTS; i++)
		answer_ok(&b);
	(void)sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(a_rejected_service_delays_no_other_service)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	add_instance(&b, "ads", "ads", 1);
	full(&b, &h);
	registered_is(&b, "ads");
	add_instance(&b, "web", "web", 1);
	respond(&b, "Invalid service", NULL, 0);
	(void)sync_run(b.s, b.now);
	registered_is(&b, "web");
	answer_ok(&b);
	registered_is(&b, "ads");
	respond(&b, "Invalid service", NULL, 0);
	ck_assert_uint_ge(sync_run(b.s, b.now), b.now + 15 * SEC);
	idle(&b);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(a_retry_does_not_wait_for_all_rejected_items_of_another_service)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	add_instance(&b, "web", "web", 1);
	for (int i = 0; i < 3; i++) {
		full(&b, &h);
		registered_is(&b, "web");
		respond(&b, "no response", NULL, 0);
	}
	add_instance(&b, "ads", "ads1", 1);
	add_instance(&b, "ads", "ads2", 1);
	full(&b, &h);
	registered_is(&b, "web");
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(a_renamed_row_is_sent_with_all_its_checks)
{
	struct register_request	 r;
	struct bench		 b;
	struct held		 h;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\",\"Check\":{\"TTL\":\"1h\"}}",
	    false, 0, err, sizeof(err));
	str_set(&held_service(&h, &b, "web")->service, "ads");
	held_check(&h, &b, "service:web");
	full(&b, &h);
	body(&b, &register_request_schema, &r);
	ck_assert_ptr_nonnull(r.check);
	schema_clear(&register_request_schema, &r);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(servers_without_the_list_method_are_asked_the_old_way)
{
	struct bench			 b;
	struct indexed_node_services	 old;
	struct node_service_pair	*p;

	setup(&b);
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err,
	    sizeof(err));
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	respond(&b, "rpc error making call: rpc: can't find method "
	    "Catalog.NodeServiceList", NULL, 0);
	called(&b, "Catalog.NodeServices");
	memset(&old, 0, sizeof(old));
	old.node_services = xcalloc(1, sizeof(*old.node_services));
	p = VEC_ADD(&old.node_services->services);
	p->key = xstrdup("web");
	schema_copy(&node_service_schema, &p->val,
	    &agent_service_find(b.a, "web")->svc);
	answer(&b, &indexed_node_services_schema, &old);
	schema_clear(&indexed_node_services_schema, &old);
	called(&b, "Health.NodeChecks");
	answer_ok(&b);
	called(&b, "Catalog.Register");		/* the node */
	answer_ok(&b);
	idle(&b);
	teardown(&b);
}
END_TEST

START_TEST(tokens_are_the_items_own_else_the_default)
{
	struct bench		 b;
	struct held		 h;
	struct register_request	 r;
	struct tokens		*t = tokens_new("");

	setup(&b);
	held_node(&h, &b);
	tokens_set(t, TOKEN_DEFAULT, "def");
	b.a->tokens = t;
	register_service(b.a, "{\"Name\":\"a\",\"Token\":\"own\"}", false, 0,
	    err, sizeof(err));
	register_service(b.a, "{\"Name\":\"b\"}", false, 0, err,
	    sizeof(err));
	full(&b, &h);
	body(&b, &register_request_schema, &r);
	ck_assert_str_eq(r.token, "own");
	schema_clear(&register_request_schema, &r);
	answer_ok(&b);
	called(&b, "Catalog.Register");
	body(&b, &register_request_schema, &r);
	ck_assert_str_eq(r.token, "def");
	schema_clear(&register_request_schema, &r);
	held_clear(&h);
	teardown(&b);
	tokens_free(t);
}
END_TEST

START_TEST(what_concerns_the_node_has_the_agents_token)
{
	struct bench		 b;
	struct node_request	 q;
	struct register_request	 r;
	struct tokens		*t = tokens_new("");

	setup(&b);
	tokens_set(t, TOKEN_DEFAULT, "def");
	tokens_set(t, TOKEN_AGENT, "agent");
	b.a->tokens = t;
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	body(&b, &node_request_schema, &q);
	ck_assert_str_eq(q.token, "agent");
	schema_clear(&node_request_schema, &q);
	answer_ok(&b);
	called(&b, "Health.NodeChecks");
	answer_ok(&b);
	called(&b, "Catalog.Register");
	body(&b, &register_request_schema, &r);
	ck_assert_str_eq(r.token, "agent");
	schema_clear(&register_request_schema, &r);
	teardown(&b);
	tokens_free(t);
}
END_TEST

/* ---- when ---- */

START_TEST(runs_every_one_to_two_minutes)
{
	struct bench	 b;
	struct held	 h;
	uint64_t	 at;

	setup(&b);
	held_node(&h, &b);
	full(&b, &h);
	at = sync_run(b.s, b.now);
	ck_assert_uint_ge(at, b.now + 60 * SEC);
	ck_assert_uint_le(at, b.now + 120 * SEC);
	sync_run(b.s, at);
	called(&b, "Catalog.NodeServiceList");
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(large_clusters_spread_out)
{
	struct bench	 b;
	struct held	 h;
	uint64_t	 at, latest = 0;
	int		 i;

	setup(&b);
	held_node(&h, &b);
	sync_members(b.s, 8192);
	for (i = 0; i < 50; i++) {
		full(&b, &h);
		at = sync_run(b.s, b.now) - b.now;
		ck_assert_uint_le(at, (60 + 7 * 60) * SEC);
		if (at > latest)
			latest = at;
	}
	ck_assert_uint_gt(latest, 200 * SEC);
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(failure_is_retried_sooner_when_a_server_comes)
{
	struct bench	 b;
	uint64_t	 at;

	setup(&b);
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	respond(&b, "No known Consul servers", NULL, 0);
	at = sync_run(b.s, b.now);
	ck_assert_uint_ge(at, b.now + 15 * SEC);
	ck_assert_uint_le(at, b.now + 30 * SEC);
	/* Nobody to tell meanwhile. */
	sync_changed(b.s);
	sync_run(b.s, b.now);
	idle(&b);
	sync_server_up(b.s, b.now);
	at = sync_run(b.s, b.now);
	ck_assert_uint_le(at, b.now + 3 * SEC);
	sync_run(b.s, at);
	called(&b, "Catalog.NodeServiceList");
	teardown(&b);
}
END_TEST

START_TEST(a_server_that_came_during_a_run_is_tried_when_it_fails)
{
	struct bench	 b;

	setup(&b);
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	sync_server_up(b.s, b.now);
	respond(&b, "No known Consul servers", NULL, 0);
	ck_assert_uint_le(sync_run(b.s, b.now), b.now + 3 * SEC);
	teardown(&b);
}
END_TEST

START_TEST(failed_push_leads_to_a_full_run)
{
	struct bench	 b;
	struct held	 h;
	uint64_t	 at;

	setup(&b);
	held_node(&h, &b);
	full(&b, &h);
	idle(&b);
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err,
	    sizeof(err));
	sync_changed(b.s);
	sync_run(b.s, b.now);
	called(&b, "Catalog.Register");
	respond(&b, "rpc error making call: No cluster leader", NULL, 0);
	at = sync_run(b.s, b.now);
	ck_assert_uint_le(at, b.now + 30 * SEC);
	sync_run(b.s, at);
	called(&b, "Catalog.NodeServiceList");
	held_clear(&h);
	teardown(&b);
}
END_TEST

/* Gossip is about to tell the servers that the one before is gone. */
START_TEST(a_name_that_another_has_is_tried_soon_some_times)
{
	struct bench	 b;
	struct held	 h;
	uint64_t	 at;
	int		 i;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err,
	    sizeof(err));
	for (i = 0; i < 7; i++) {
		full(&b, &h);
		called(&b, "Catalog.Register");
		respond(&b, "failed inserting node: Error while renaming "
		    "Node ID: \"x\": Node name n is reserved by node y with "
		    "name n (10.0.0.9)", NULL, 0);
		at = sync_run(b.s, b.now);
		if (i < 5)
			ck_assert_uint_le(at, b.now + 3 * SEC);
		else
			ck_assert_uint_ge(at, b.now + 15 * SEC);
		b.now = at;
	}
	held_clear(&h);
	teardown(&b);
}
END_TEST

START_TEST(leaving_pushes_nothing_more)
{
	struct bench	 b;
	struct held	 h;

	setup(&b);
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\"}", false, 0, err,
	    sizeof(err));
	register_service(b.a, "{\"Name\":\"web2\"}", false, 0, err,
	    sizeof(err));
	full(&b, &h);
	called(&b, "Catalog.Register");
	register_service(b.a, "{\"Name\":\"web3\"}", false, 0, err,
	    sizeof(err));
	sync_stop(b.s);
	answer_ok(&b);
	answer_ok(&b);
	idle(&b);
	ck_assert_uint_eq(sync_run(b.s, b.now + 1000 * SEC), AGENT_NEVER);
	idle(&b);
	held_clear(&h);
	teardown(&b);
}
END_TEST

static void
push(void *arg)
{
	sync_push(((struct bench *)arg)->s);
}

static bool
pushing(void *arg)
{
	return sync_busy(((struct bench *)arg)->s);
}

static void
told(enum call_status status, const char *error, const uint8_t *p, size_t len,
    void *arg)
{
	(void)p;
	(void)len;
	ck_assert_int_eq(status, CALL_OK);
	ck_assert_ptr_null(error);
	*(int *)arg += 1;
}

/* Registers a service by the API; its answer is counted. */
static void
register_by_api(struct agent_api *api, uint64_t now, int *answers)
{
	struct agent_register	 r;
	struct wbuf		 w;

	memset(&r, 0, sizeof(r));
	r.service.name = (char[]){ "api" };
	wb_init(&w, 0);
	schema_encode(&agent_register_schema, &r, &w);
	manager_calls(api, "Agent.RegisterService", w.p, w.len, now, told,
	    answers);
	wb_free(&w);
}

START_TEST(write_is_answered_when_it_is_told_or_cannot_be)
{
	struct agent_api_ops	 ops = { .push = push, .pushing = pushing };
	struct agent_api	*api;
	struct bench		 b;
	struct held		 h;
	int			 n = 0;

	setup(&b);
	ops.arg = &b;
	api = agent_api_new(b.a, &ops);
	held_node(&h, &b);
	full(&b, &h);
	idle(&b);
	sync_changed(b.s);
	register_by_api(api, b.now, &n);
	sync_run(b.s, b.now);
	called(&b, "Catalog.Register");
	agent_api_run(api, b.now);
	ck_assert_int_eq(n, 0);
	answer_ok(&b);
	idle(&b);
	agent_api_run(api, b.now);
	ck_assert_int_eq(n, 1);

	/* A full run failed, the servers are there again: they are asked. */
	sync_full(b.s, b.now);
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	respond(&b, "No known Consul servers", NULL, 0);
	sync_changed(b.s);
	ck_assert(!sync_busy(b.s));
	agent_service_synced(b.a, agent_service_find(b.a, "api"), false);
	sync_push(b.s);
	ck_assert(sync_busy(b.s));
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	respond(&b, "No known Consul servers", NULL, 0);
	ck_assert(!sync_busy(b.s));

	/* One that is told of nothing does not wait longer than is good. */
	sync_changed(b.s);
	sync_push(b.s);
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	n = 0;
	register_by_api(api, b.now, &n);
	agent_api_run(api, b.now);
	ck_assert_int_eq(n, 0);
	agent_api_run(api, b.now + 3 * SEC);
	ck_assert_int_eq(n, 1);
	agent_api_free(api);
	held_clear(&h);
	teardown(&b);
}
END_TEST

/* The leader registers a node by what gossip knows, the node adds the rest. */
START_TEST(nothing_is_asked_before_gossip_knows_this_node)
{
	struct bench	 b;

	setup(&b);
	sync_members(b.s, 0);
	ck_assert_uint_eq(sync_run(b.s, b.now), AGENT_NEVER);
	idle(&b);
	sync_members(b.s, 1);
	sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	teardown(&b);
}
END_TEST

START_TEST(changes_are_pushed_although_the_response_is_garbage)
{
	struct bench	 b;

	setup(&b);
	sync_run(b.s, b.now);
	respond(&b, NULL, (const uint8_t *)"\xc1", 1);
	ck_assert_ptr_nonnull(strstr(warned, "cannot read"));
	called(&b, "Catalog.Register");
	answer_ok(&b);
	ck_assert_uint_ge(sync_run(b.s, b.now), b.now + 15 * SEC);
	teardown(&b);
}
END_TEST

START_TEST(failing_instance_is_withdrawn_if_servers_deny_the_report)
{
	struct bench		 b;
	struct held		 h;
	struct register_request	 r;
	struct deregister_request d;
	struct tokens		*t = tokens_new("");

	setup(&b);
	b.a->tokens = t;
	tokens_set(t, TOKEN_AGENT, "agent");
	held_node(&h, &b);
	register_service(b.a, "{\"Name\":\"web\",\"Token\":\"login\","
	    "\"Check\":{\"TTL\":\"1h\"}}", false, 0, err, sizeof(err));
	/* A check that is only initially critical is not reported. */
	full(&b, &h);
	called(&b, "Catalog.Register");
	respond(&b, "ACL not found", NULL, 0);
	idle(&b);
	agent_check_find(b.a, "service:web")->found = true;
	full(&b, &h);
	registered_is(&b, "web");
	respond(&b, "ACL not found", NULL, 0);
	registered_is(&b, "web");
	respond(&b, "ACL not found", NULL, 0);
	called(&b, "Catalog.Register");
	body(&b, &register_request_schema, &r);
	ck_assert_str_eq(r.token, "agent");
	ck_assert_ptr_null(r.service);
	schema_clear(&register_request_schema, &r);
	respond(&b, "Permission denied", NULL, 0);
	called(&b, "Catalog.Deregister");
	body(&b, &deregister_request_schema, &d);
	ck_assert_str_eq(d.token, "agent");
	ck_assert_str_eq(d.service_id, "web");
	schema_clear(&deregister_request_schema, &d);
	answer_ok(&b);
	idle(&b);
	ck_assert_ptr_nonnull(agent_service_find(b.a, "web"));
	held_clear(&h);
	teardown(&b);
	tokens_free(t);
}
END_TEST

/* Writes a field with 1,000 rows that would take 80 MB if all were decoded. */
static void
put_tagged_rows(struct wbuf *w, const char *field, const char *id_field,
    const char *tags_field)
{
	char	id[16];

	mp_map(w, 1);
	mp_str(w, field);
	mp_array(w, 1000);
	for (int i = 0; i < 1000; i++) {
		(void)snprintf(id, sizeof(id), "ads%d", i);
		mp_map(w, 2);
		mp_str(w, id_field);
		mp_str(w, id);
		mp_str(w, tags_field);
		mp_array(w, 2048);
		for (int k = 0; k < 2048; k++)
			mp_str(w, "");
	}
}

START_TEST(stray_rows_are_not_held_in_decoded_form)
{
	struct bench	 b;
	struct wbuf	 w;
	struct rusage	 before, after;

	setup(&b);
	wb_init(&w, 0);
	ck_assert_int_eq(getrusage(RUSAGE_SELF, &before), 0);
	(void)sync_run(b.s, b.now);
	called(&b, "Catalog.NodeServiceList");
	mp_map(&w, 1);
	mp_str(&w, "NodeServices");
	put_tagged_rows(&w, "Services", "ID", "Tags");
	respond(&b, NULL, w.p, w.len);
	called(&b, "Health.NodeChecks");
	wb_reset(&w);
	put_tagged_rows(&w, "HealthChecks", "CheckID", "ServiceTags");
	respond(&b, NULL, w.p, w.len);
	ck_assert_ptr_nonnull(agent_service_any(b.a, "ads999"));
	ck_assert_ptr_nonnull(agent_check_any(b.a, "ads999"));
	ck_assert_int_eq(getrusage(RUSAGE_SELF, &after), 0);
#if !defined(DISCO_SANITIZED) && !defined(__SANITIZE_ADDRESS__)
	ck_assert_int_lt(after.ru_maxrss - before.ru_maxrss, 32 * 1024);
#endif
	wb_free(&w);
	teardown(&b);
}
END_TEST

UNIT_MAIN("catalogd_sync",
    failing_instance_is_withdrawn_if_servers_deny_the_report,
    fresh_node_registers_itself_first,
    one_check_goes_in_check,
    nothing_is_pushed_when_all_is_the_same,
    nil_is_not_empty,
    check_with_empty_tags_for_nil_is_pushed,
    type_of_a_check_is_not_compared,
    strays_are_deregistered_but_what_the_leader_owns,
    output_in_deferral_is_not_compared,
    tags_come_from_the_server_if_the_service_allows,
    without_acls_the_servers_tags_must_fit_into_the_checks,
    rows_of_another_service_are_only_replaced,
    a_check_that_moves_within_its_service_is_not_removed,
    changes_are_pushed_although_the_catalog_is_too_large_to_read,
    unknown_rows_are_removed_in_the_turns_of_their_service,
    tags_from_the_server_need_room_for_their_copies_in_checks,
    a_node_that_was_created_again_is_compared_at_once,
    change_during_a_push_is_pushed_again,
    refused_by_acls_waits_for_the_next_full_run,
    the_refusal_of_a_node_ends_when_the_catalog_has_it,
    a_refusal_is_said_once_with_the_token_that_lacks_the_right,
    what_the_servers_say_is_kept_until_they_take_it,
    what_lacks_a_right_keeps_nothing_else_from_the_servers,
    what_has_lost_its_token_is_ended_with_the_agents,
    registered_again_while_its_end_is_refused_is_pushed,
    what_servers_never_take_keeps_nothing_else_from_them,
    a_backlog_or_constant_changes_delay_no_other_service,
    a_rejected_service_delays_no_other_service,
    a_retry_does_not_wait_for_all_rejected_items_of_another_service,
    a_renamed_row_is_sent_with_all_its_checks,
    servers_without_the_list_method_are_asked_the_old_way,
    tokens_are_the_items_own_else_the_default,
    what_concerns_the_node_has_the_agents_token,
    many_repairs_share_a_few_reads_and_the_last_is_not_lost,
    a_failed_repair_is_retried_and_delays_no_change,
    repairs_do_not_postpone_the_periodic_run,
    a_repair_does_not_undo_the_tags_of_a_registration,
    runs_every_one_to_two_minutes,
    large_clusters_spread_out,
    failure_is_retried_sooner_when_a_server_comes,
    a_server_that_came_during_a_run_is_tried_when_it_fails,
    failed_push_leads_to_a_full_run,
    a_name_that_another_has_is_tried_soon_some_times,
    leaving_pushes_nothing_more,
    write_is_answered_when_it_is_told_or_cannot_be,
    nothing_is_asked_before_gossip_knows_this_node,
    stray_rows_are_not_held_in_decoded_form,
    changes_are_pushed_although_the_response_is_garbage)
