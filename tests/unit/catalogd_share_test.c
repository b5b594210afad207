/*
 * Answers that are kept: each is what a fresh one would be, whatever was
 * written meanwhile, and so is one that has rows of the last; they are shared,
 * bounded and let go.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/result_cache.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/snapshot/snapshot.h"
#include "common/base/delta.h"
#include "common/base/refbuf.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_acl_stage.h"
#include "tests/unit/catalogd_world.h"

#define STEPS 400

/* ---- every kind of question, twice ---- */

struct question {
	const char		*method;
	struct schema		*schema;
	union {
		struct service_request	 service;
		struct node_request	 node;
		struct dc_request	 dc;
		struct checks_request	 checks;
		struct key_request	 key;
		struct service_dump_request dump;
	};
	char			**unlike;	/* its token, which says nothing
						   without access control */
};

#define Q_MAX 64

static struct service_request *
add_service(struct question *q, const char *method, const char *name)
{
	q->method = method;
	q->schema = &service_request_schema;
	q->service.datacenter = DC;
	q->service.service_name = S(name);
	q->unlike = &q->service.token;
	return &q->service;
}

static size_t
make_questions(struct question *q, struct strs *tags, struct str_pair *meta)
{
	static const char *const names[] = { "web", "db", "WEB", "none" };
	static const char *const lists[] = {
		"Health.ServiceNodes", "Catalog.ServiceNodes",
		"Health.ServiceChecks"
	};
	static const char *const of_node[] = {
		"Catalog.NodeServices", "Catalog.NodeServiceList",
		"Health.NodeChecks", "Internal.NodeInfo"
	};
	static const char *const all[] = {
		"Catalog.ListNodes", "Catalog.ListServices",
		"Catalog.ServiceList", "Internal.NodeDump"
	};
	struct service_request *s;
	size_t i, j, n = 0;

	memset(q, 0, Q_MAX * sizeof(*q));
	for (i = 0; i < NELEM(lists); i++) {
		for (j = 0; j < NELEM(names); j++)
			(void)add_service(&q[n++], lists[i], names[j]);
		s = add_service(&q[n++], lists[i], "web");
		s->source.node = S("n1");
		s->source.datacenter = DC;
		s = add_service(&q[n++], lists[i], "web");
		s->filter = S("Node == n1 or ServiceID == web1");
		if (i == 0)
			s->filter = S("Node.Node == n1 or "
			    "Service.Tags contains v1");
		else if (i == 2)
			s->filter = S("Status == passing");
		s = add_service(&q[n++], lists[i], "web");
		s->tag_filter = true;
		s->service_tags = *tags;
		s = add_service(&q[n++], lists[i], "web");
		s->node_meta_filters.item = meta;
		s->node_meta_filters.n = 1;
		s = add_service(&q[n++], lists[i], "web");
		s->connect = true;
	}
	for (i = 0; i < NELEM(of_node); i++, n++) {
		q[n].method = of_node[i];
		q[n].schema = &node_request_schema;
		q[n].node.datacenter = DC;
		q[n].node.node = S("n2");
		q[n].unlike = &q[n].node.token;
	}
	for (i = 0; i < NELEM(all); i++, n++) {
		q[n].method = all[i];
		q[n].schema = &dc_request_schema;
		q[n].dc.datacenter = DC;
		q[n].dc.source.node = S("n3");
		q[n].unlike = &q[n].dc.token;
	}
	q[n].method = "Health.ChecksInState";
	q[n].schema = &checks_request_schema;
	q[n].checks.datacenter = DC;
	q[n].checks.state = S("critical");
	q[n].unlike = &q[n].checks.token;
	n++;
	for (i = 0; i < 2; i++, n++) {
		q[n].method = i == 0 ? "KVS.Get" : "KVS.List";
		q[n].schema = &key_request_schema;
		q[n].key.datacenter = DC;
		q[n].key.key = S("k");
		q[n].unlike = &q[n].key.token;
	}
	ck_assert_uint_le(n, Q_MAX);
	return n;
}

/* ---- what happens ---- */

/* The world's own is the token of whoever writes, or NULL. */

static void
tell(struct world *w, const char *method, struct schema *s, const void *req)
{
	struct answer a;

	begin(w, method, s, req, &a);
	await(&a);
	answer_clear(&a);	/* some are refused */
}

static void
register_something(struct world *w, struct rng *r)
{
	static const char *const names[] = { "web", "db", "Web" };
	static const char *const states[] = { "passing", "critical" };
	struct register_request q;
	struct health_check *c;
	char node[8], id[8], address[16], uuid[40];

	snprintf(node, sizeof(node), "%c%u", rng_below(r, 9) ? 'n' : 'N',
	    1 + rng_below(r, 4));
	snprintf(id, sizeof(id), "web%u", rng_below(r, 3));
	snprintf(address, sizeof(address), "10.0.0.%u", rng_below(r, 3));
	memset(&q, 0, sizeof(q));
	q.datacenter = xstrdup("dc1");
	str_set(&q.token, w->own);
	q.node = xstrdup(node);
	if (rng_below(r, 8) == 0) {	/* perhaps with a new name */
		snprintf(uuid, sizeof(uuid),
		    "11111111-1111-4111-8111-11111111111%u", rng_below(r, 2));
		q.id = xstrdup(uuid);
	}
	q.address = xstrdup(address);
	if (rng_below(r, 3) == 0)
		strmap_put(&q.node_meta, "rack", rng_below(r, 2) ? "a" : "b");
	if (rng_below(r, 3) != 0) {
		q.service = xcalloc(1, sizeof(*q.service));
		q.service->id = xstrdup(id);
		q.service->service = xstrdup(names[rng_below(r, 3)]);
		q.service->port = rng_below(r, 2);
		q.service->connect.native = rng_below(r, 2);
		if (rng_below(r, 2))
			strs_add(&q.service->tags, "v1");
	}
	if (rng_below(r, 3) != 0) {
		c = VEC_ADD(&q.checks);
		c->node = xstrdup(node);
		c->check_id = xstrdup(rng_below(r, 2) ? "c" : "d");
		c->status = xstrdup(states[rng_below(r, 2)]);
		if (rng_below(r, 2))
			c->service_id = xstrdup(id);
	}
	tell(w, "Catalog.Register", &register_request_schema, &q);
	schema_clear(&register_request_schema, &q);
}

static void
drop_something(struct world *w, struct rng *r)
{
	struct deregister_request q;
	char node[8], id[8];

	snprintf(node, sizeof(node), "n%u", 1 + rng_below(r, 4));
	snprintf(id, sizeof(id), "web%u", rng_below(r, 3));
	memset(&q, 0, sizeof(q));
	q.datacenter = DC;
	q.token = w->own;
	q.node = node;
	switch (rng_below(r, 4)) {
	case 0:
		break;		/* the whole node */
	case 1:
		q.check_id = S("c");
		break;
	default:
		q.service_id = id;
	}
	tell(w, "Catalog.Deregister", &deregister_request_schema, &q);
}

static void
put_key(struct world *w, struct rng *r)
{
	struct kvs_request q;
	uint8_t value = (uint8_t)rng_below(r, 3);

	memset(&q, 0, sizeof(q));
	q.datacenter = DC;
	q.token = w->own;
	q.op = S(rng_below(r, 3) == 0 ? "delete" : "set");
	q.entry.key = S(rng_below(r, 2) ? "k" : "kk");
	q.entry.value.p = &value;
	q.entry.value.n = 1;
	q.entry.value.set = true;
	tell(w, "KVS.Apply", &kvs_request_schema, &q);
}

/* As the leader writes them, a batch now and then. */
static void
put_coordinate(struct world *w, struct rng *r)
{
	struct coordinate_update u;
	double vec[8] = { 0 };
	struct wbuf entry;
	char node[8];

	snprintf(node, sizeof(node), "n%u", 1 + rng_below(r, 4));
	memset(&u, 0, sizeof(u));
	u.node = node;
	vec[0] = rng_below(r, 100) / 1000.0;
	u.coord.vec.item = vec;
	u.coord.vec.n = NELEM(vec);
	u.coord.vec.set = true;
	wb_init(&entry, 0);
	store_entry_coordinates(&entry, &u, 1);
	server_propose(w->srv, &entry);
	wb_free(&entry);
}

static void
happen(struct world *w, struct rng *r)
{
	switch (rng_below(r, 8)) {
	case 0:
		put_key(w, r);
		break;
	case 1:
		drop_something(w, r);
		break;
	case 2:
		put_coordinate(w, r);
		break;
	default:
		register_something(w, r);
	}
}

/* ---- who is given what ---- */

struct given {
	struct world	*w;
	struct shared	*s;		/* held */
	char		*error;
};

static void
on_given(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct given *g = arg;
	struct shared *s = status == CALL_OK ?
	    server_shared(g->w->srv, body) : NULL;

	(void)len;
	g->error = xstrdup(error);
	g->s = s == NULL ? NULL : shared_hold(s);
	world_stop(g->w);
}

/* What a read gives to share; NULL for an error. */
static struct shared *
given(struct world *w, const char *method, struct schema *schema,
    const void *req, unsigned flags)
{
	struct given g = { .w = w };
	struct msg_call m;
	struct wbuf b;

	memset(&m, 0, sizeof(m));
	m.method = S(method);
	m.flags = flags;
	wb_init(&b, 0);
	schema_encode(schema, req, &b);
	(void)server_call(w->srv, &m, b.p, b.len, on_given, &g);
	ev_run(w->ev);
	ck_assert(g.s != NULL || g.error != NULL);
	wb_free(&b);
	free(g.error);
	return g.s;
}

static struct shared *
given_service(struct world *w, const char *name, unsigned flags)
{
	struct question q;

	memset(&q, 0, sizeof(q));
	(void)add_service(&q, "Health.ServiceNodes", name);
	return given(w, q.method, q.schema, &q.service, flags);
}

/* Asks as ever, and once as nobody did before. */
static struct shared *
kept_as_fresh(struct world *w, struct question *q, int64_t number)
{
	struct shared *kept, *fresh;
	char token[32];

	kept = given(w, q->method, q->schema, &q->service, 0);
	snprintf(token, sizeof(token), "%lld", (long long)number);
	*q->unlike = token;
	fresh = given(w, q->method, q->schema, &q->service, 0);
	*q->unlike = NULL;
	ck_assert(kept != NULL && fresh != NULL && kept != fresh);
	ck_assert_msg(kept->len == fresh->len && memcmp(kept->p, fresh->p,
	    kept->len) == 0, "%s, %lld", q->method, (long long)number);
	shared_drop(fresh);
	return kept;
}

START_TEST(a_kept_answer_is_what_a_fresh_one_would_be)
{
	struct str_pair meta = { S("rack"), S("a") };
	struct shared *s, *last[Q_MAX] = { NULL };
	size_t n, i, step, same = 0, other = 0;
	struct strs tags = { 0 };
	struct question q[Q_MAX];
	struct world w;
	struct rng r;

	world_setup(&w);
	rng_seed(&r, 20);
	strs_add(&tags, "v1");
	n = make_questions(q, &tags, &meta);
	for (step = 0; step < STEPS; step++) {
		happen(&w, &r);
		/* What is asked once leaves room for what is asked often. */
		for (i = 0; i < n; i++) {
			s = kept_as_fresh(&w, &q[i],
			    (int64_t)(step * n + i + 1));
			if (s == last[i])
				same++;
			else
				other++;
			shared_drop(last[i]);
			last[i] = s;
		}
	}
	ck_assert_uint_gt(same, other / 20);
	for (i = 0; i < n; i++)
		shared_drop(last[i]);
	strs_clear(&tags);
	world_clear(&w);
}
END_TEST

/* ---- rows that are copied ---- */

#define LISTS 16
struct list {
	struct question	 q;
	unsigned	 flags;
	struct shared	*kept, *last;
};

static void
add_lists(struct list *l, char *token, struct strs *tags)
{
	static const char *const filters[] = {
		"", "Node.Node != n1 and Service.Port == 1",
		"Checks.Status == passing", "Node.Node == none"
	};
	struct service_request *s;
	size_t i;

	for (i = 0; i < LISTS / 2; i++) {
		l[i].flags = i % 2 == 0 ? CALL_LEAN : 0;
		if (i == LISTS / 2 - 1) {
			l[i].q.method = "Internal.ServiceDump";
			l[i].q.schema = &service_dump_request_schema;
			l[i].q.dump.datacenter = DC;
			l[i].q.dump.token = token;
			continue;
		}
		s = add_service(&l[i].q, "Health.ServiceNodes", "web");
		s->token = token;
		s->filter = S(filters[i % NELEM(filters)]);
		if (i == 4)
			s->source.node = S("n1");
		s->source.datacenter = DC;
		s->connect = i == 5;
		if (i == 6) {
			s->tag_filter = true;
			s->service_tags = *tags;
		}
	}
}

/* Makes the bytes again from what they say. */
static void
ck_whole(const struct shared *s, unsigned flags)
{
	struct schema *schema = &indexed_check_service_nodes_schema;
	struct indexed_check_service_nodes a;
	struct reply r = { .lean = (flags & CALL_LEAN) != 0 };
	struct query_meta meta;

	ck_assert_int_eq(schema_decode_all(schema, s->p, s->len, &a, NULL), 0);
	ck_assert_int_eq(schema_decode_all(&query_meta_schema, s->p, s->len,
	    &meta, NULL), 0);
	wb_init(&r.body, 0);
	reply_encode(&r, schema, &a);
	if (meta.filtered)
		reply_mark_filtered(&r);
	ck_assert(r.body.len == s->len && memcmp(r.body.p, s->p, s->len) == 0);
	reply_clear(&r);
	schema_clear(&query_meta_schema, &meta);
	schema_clear(schema, &a);
}

/* Is there a difference to the last answer?  Then it makes this one of that. */
static bool
ck_delta(const struct shared *last, const struct shared *s)
{
	struct wbuf w;

	if (s->before == 0 || s == last)
		return false;
	ck_assert_uint_eq(s->before, last->number);
	wb_init(&w, 0);
	ck_assert_int_eq(delta_apply(last->p, last->len, s->delta.p,
	    s->delta.len, &w), 0);
	ck_assert(w.len == s->len && memcmp(w.p, s->p, w.len) == 0);
	wb_free(&w);
	return true;
}

/* All lists, and again when no answer is kept.  How many had differences? */
static size_t
ck_lists(struct world *w, struct list *l)
{
	struct question *q;
	struct shared *s;
	size_t i, n = 0;

	for (i = 0; i < LISTS; i++) {
		q = &l[i].q;
		l[i].kept = given(w, q->method, q->schema, &q->service,
		    l[i].flags);
	}
	share_clear(w->srv);
	for (i = 0; i < LISTS; i++) {
		q = &l[i].q;
		s = given(w, q->method, q->schema, &q->service, l[i].flags);
		ck_assert(s != NULL && l[i].kept != NULL);
		ck_assert_msg(s->len == l[i].kept->len && memcmp(s->p,
		    l[i].kept->p, s->len) == 0, "list %zu", i);
		ck_whole(s, l[i].flags);
		n += ck_delta(l[i].last, l[i].kept);
		shared_drop(l[i].kept);
		shared_drop(l[i].last);
		l[i].last = s;
	}
	return n;
}

/* Now and then the servers have an earlier state again. */
static void
keep_or_restore(struct world *w, size_t step, struct wbuf *state)
{
	const char *why = "";

	if (step % 50 == 20) {
		wb_reset(state);
		snapshot_dump(state, w->srv);
	} else if (step % 50 == 40)
		ck_assert_msg(snapshot_restore(store_applied(w->srv->store),
		    state->p, state->len, &why, w->srv) == 0, "%s", why);
}

/* The policy lets one read this service, on all nodes but n2. */
static void
may_read(struct stage *t, const char *policy, const char *service)
{
	char *text;

	xasprintf(&text, "{\"Policy\":{\"ID\":\"%s\",\"Name\":\"reads\","
	    "\"Rules\":\"service \\\"%s\\\" { policy = \\\"read\\\" } "
	    "node_prefix \\\"n\\\" { policy = \\\"read\\\" } "
	    "node \\\"n2\\\" { policy = \\\"deny\\\" }\"}}", policy, service);
	say(t, &POLICY_SET, text);
	free(text);
}

START_TEST(copied_rows_are_what_fresh_ones_would_be)
{
	static const char *const services[] = { "web", "db" };
	struct list l[LISTS] = { 0 };
	struct strs tags = { 0 };
	size_t i, step, deltas = 0;
	char *policy, *secret;
	struct wbuf state;
	struct stage t;
	struct rng r;

	stage_setup(&t, "");
	t.w.own = t.secret;
	say(&t, &POLICY_SET, "{\"Policy\":{\"Name\":\"reads\"}}");
	policy = member_of(&t, "ID");
	say(&t, &TOKEN_SET,
	    "{\"ACLToken\":{\"Policies\":[{\"Name\":\"reads\"}]}}");
	secret = member_of(&t, "SecretID");
	strs_add(&tags, "v1");
	add_lists(l, t.secret, &tags);
	add_lists(l + LISTS / 2, secret, &tags);
	wb_init(&state, 0);
	rng_seed(&r, 21);
	for (step = 0; step < STEPS; step++) {
		if (step % 30 == 0) {
			may_read(&t, policy, services[step / 30 % 2]);
		}
		happen(&t.w, &r);
		keep_or_restore(&t.w, step, &state);
		deltas += ck_lists(&t.w, l);
	}
	ck_assert_uint_gt(deltas, STEPS);
	for (i = 0; i < LISTS; i++)
		shared_drop(l[i].last);
	wb_free(&state);
	strs_clear(&tags);
	free(policy);
	free(secret);
	stage_clear(&t);
}
END_TEST

/* ---- what is kept, and for how long ---- */

/* True if the service's answer is another one than it was. */
static bool
is_new(struct world *w, struct shared **last)
{
	struct shared *s = given_service(w, "web", 0);
	bool other = s != *last;

	shared_drop(*last);
	*last = s;
	return other;
}

START_TEST(it_goes_with_what_matters_and_stays_with_the_rest)
{
	struct register_request q;
	struct shared *s = NULL;
	struct world w;

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	put_service(&w, "n2", "db1", "db", NULL);
	ck_assert(is_new(&w, &s));
	ck_assert(!is_new(&w, &s));

	put_service(&w, "n1", "web1", "web", NULL);	/* nothing new */
	put_check(&w, "n2", "c", "db1", "passing");
	put_node(&w, "n3", "10.0.0.3");
	ck_assert(!is_new(&w, &s));

	put_check(&w, "n1", "c", "web1", "passing");
	ck_assert(is_new(&w, &s));
	put_check(&w, "n1", "node", NULL, "critical");	/* of the node */
	ck_assert(is_new(&w, &s));
	put_node(&w, "n1", "10.9.9.9");
	ck_assert(is_new(&w, &s));
	q = node_request("n1", "10.9.9.9");
	strmap_put(&q.node_meta, "rack", "a");
	tell(&w, "Catalog.Register", &register_request_schema, &q);
	strmap_clear(&q.node_meta);
	ck_assert(is_new(&w, &s));
	put_service(&w, "n3", "web2", "web", "v1");
	ck_assert(is_new(&w, &s));
	drop_node(&w, "n3");
	ck_assert(is_new(&w, &s));
	ck_assert(!is_new(&w, &s));
	drop_node(&w, "n1");
	ck_assert(is_new(&w, &s));
	shared_drop(s);
	world_clear(&w);
}
END_TEST

/* The number of an answer, by which apid says that it has these bytes. */
static uint64_t
number_for(struct world *w, const char *token)
{
	struct question q;
	struct shared *s;
	uint64_t number;

	memset(&q, 0, sizeof(q));
	add_service(&q, "Health.ServiceNodes", "web")->token = S(token);
	s = given(w, q.method, q.schema, &q.service, 0);
	ck_assert_ptr_nonnull(s);
	number = s->number;
	shared_drop(s);
	return number;
}

static uint64_t
number_of_web(struct world *w)
{
	return number_for(w, "");
}

START_TEST(a_number_is_of_one_answer_alone_and_of_one_life)
{
	uint64_t first, changed;
	struct world w;

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	first = number_of_web(&w);
	ck_assert_uint_ne(first, 0);
	ck_assert_uint_eq(number_of_web(&w), first);
	put_service(&w, "n1", "web1", "web", "v1");
	changed = number_of_web(&w);
	ck_assert_uint_ne(changed, first);
	put_service(&w, "n1", "web1", "web", NULL);
	ck_assert_uint_ne(number_of_web(&w), first);
	world_clear(&w);

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	ck_assert_uint_ne(number_of_web(&w), first);
	ck_assert_uint_ne(number_of_web(&w), changed);
	world_clear(&w);
}
END_TEST

START_TEST(a_token_with_other_rights_gets_another_number)
{
	struct register_request q = node_request("n1", "10.0.0.1");
	struct node_service s = { .id = S("web1"), .service = S("web") };
	char *policy, *secret, *text;
	struct stage t;
	uint64_t seen;

	stage_setup(&t, "");
	q.token = t.secret;
	q.service = &s;
	tell(&t.w, "Catalog.Register", &register_request_schema, &q);
	say(&t, &POLICY_SET, "{\"Policy\":{\"Name\":\"reads\",\"Rules\":"
	    "\"service \\\"web\\\" { policy = \\\"read\\\" }\"}}");
	policy = member_of(&t, "ID");
	say(&t, &TOKEN_SET,
	    "{\"ACLToken\":{\"Policies\":[{\"Name\":\"reads\"}]}}");
	secret = member_of(&t, "SecretID");
	seen = number_for(&t.w, secret);
	ck_assert_uint_eq(number_for(&t.w, secret), seen);
	ck_assert_uint_ne(number_for(&t.w, t.secret), seen);
	xasprintf(&text, "{\"PolicyID\":\"%s\"}", policy);
	say(&t, &POLICY_DELETE, text);
	ck_assert_uint_ne(number_for(&t.w, secret), seen);
	free(text);
	free(policy);
	free(secret);
	stage_clear(&t);
}
END_TEST

START_TEST(other_questions_and_leaner_answers_are_kept_apart)
{
	struct shared *web, *wee, *lean, *again;
	struct indexed_check_service_nodes a, b;
	struct world w;

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	web = given_service(&w, "web", 0);
	wee = given_service(&w, "wee", 0);
	lean = given_service(&w, "web", CALL_LEAN);
	ck_assert(web != wee && web != lean);
	ck_assert_uint_lt(lean->len, web->len * 2 / 3);
	again = given_service(&w, "web", 0);
	ck_assert_ptr_eq(again, web);
	shared_drop(again);
	again = given_service(&w, "web", CALL_LEAN);
	ck_assert_ptr_eq(again, lean);
	shared_drop(again);

	ck_assert_int_eq(schema_decode_all(&indexed_check_service_nodes_schema,
	    web->p, web->len, &a, NULL), 0);
	ck_assert_int_eq(schema_decode_all(&indexed_check_service_nodes_schema,
	    lean->p, lean->len, &b, NULL), 0);
	ck_assert(schema_equal(&indexed_check_service_nodes_schema, &a, &b));
	schema_clear(&indexed_check_service_nodes_schema, &a);
	schema_clear(&indexed_check_service_nodes_schema, &b);
	shared_drop(web);
	shared_drop(wee);
	shared_drop(lean);
	world_clear(&w);
}
END_TEST

/* Two that went the same way to other ends; one takes the other's state. */
START_TEST(with_another_state_all_of_them_go)
{
	struct indexed_check_service_nodes a;
	struct shared *old;
	struct world w, v;
	const char *why = "";
	struct wbuf state;

	world_setup(&w);
	world_setup(&v);
	put_service(&w, "n1", "web1", "web", NULL);
	put_service(&v, "n2", "web1", "web", NULL);
	old = given_service(&w, "web", 0);
	wb_init(&state, 0);
	snapshot_dump(&state, v.srv);
	ck_assert_msg(snapshot_restore(store_applied(w.srv->store),
	    state.p, state.len, &why, w.srv) == 0, "%s", why);
	wb_free(&state);
	service_nodes(&w, "web", &a);
	ck_assert_str_eq(a.nodes.item[0].node.node, "n2");
	schema_clear(&indexed_check_service_nodes_schema, &a);
	ck_assert_uint_eq(old->holders, 1);
	shared_drop(old);
	world_clear(&v);
	world_clear(&w);
}
END_TEST

START_TEST(those_not_asked_for_again_make_room_and_go)
{
	struct shared *first, *s;
	char name[16];
	struct world w;
	int i;

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	first = given_service(&w, "web", 0);
	for (i = 0; i < 255; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		shared_drop(given_service(&w, name, 0));
	}
	ck_assert_uint_eq(first->holders, 2);
	shared_drop(given_service(&w, "web", 0));	/* now the latest */
	for (i = 255; i < 510; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		shared_drop(given_service(&w, name, 0));
	}
	ck_assert_uint_eq(first->holders, 2);
	shared_drop(given_service(&w, "one more", 0));
	ck_assert_uint_eq(first->holders, 1);
	shared_drop(first);

	/* And all of them, in a while. */
	s = given_service(&w, "web", 0);
	for (i = 0; i < 300 && s->holders > 1; i++)
		world_run(&w, 100);
	ck_assert_uint_eq(s->holders, 1);
	shared_drop(s);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("catalogd_share",
    a_kept_answer_is_what_a_fresh_one_would_be,
    copied_rows_are_what_fresh_ones_would_be,
    it_goes_with_what_matters_and_stays_with_the_rest,
    a_number_is_of_one_answer_alone_and_of_one_life,
    a_token_with_other_rights_gets_another_number,
    other_questions_and_leaner_answers_are_kept_apart,
    with_another_state_all_of_them_go,
    those_not_asked_for_again_make_room_and_go)
