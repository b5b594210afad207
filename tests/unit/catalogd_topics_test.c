/*
 * The row topics of change streams, with grants and resuming.  A random test
 * compares them with their RPCs.  SEED selects another sequence.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/stream/subscription.h"
#include "common/base/duration.h"
#include "common/model/external.h"
#include "common/schema/walk.h"
#include "common/types/errors.h"
#include "tests/unit/catalogd_random_catalog.h"

#define STEPS		250
#define ROWS_MAX	64

static const struct how KV = { "KVS.Apply", &kvs_request_schema, NULL };
static const struct how SESSION = {
	"Session.Apply", &session_request_schema, NULL
};

/* ---- a client ---- */

struct copy_row {
	char		*key;
	uint64_t	 digest;
};

struct copy {
	struct subscribe_request req;	/* has the index and the digest */
	struct subscriber	*sub;
	struct copy_row		 row[ROWS_MAX];
	size_t			 n;
	struct stream_summary	 summary;
	size_t			 updates;	/* on this stream */
	bool			 snapshot;	/* it has started with one */
	bool			 live;
};

static struct schema *
schema_of(int64_t topic)
{
	return topic == TOPIC_KEYS ? &dir_entry_schema :
	    topic == TOPIC_CHECKS ? &health_check_schema :
	    topic == TOPIC_NODES ? &node_schema : &check_service_node_schema;
}

/* Returns the fields that name an encoded row.  The caller frees them. */
static char *
key_of(int64_t topic, const struct row_update *u)
{
	union {
		struct check_service_node	instance;
		struct dir_entry		entry;
		struct health_check		check;
		struct node			node;
	}	 row;
	char	*key;

	ck_assert_int_eq(schema_decode_all(schema_of(topic), u->row, u->row_len,
	    &row, NULL), 0);
	if (topic == TOPIC_KEYS)
		key = xstrdup(row.entry.key);
	else if (topic == TOPIC_CHECKS)
		xasprintf(&key, "%s/%s", row.check.node, row.check.check_id);
	else if (topic == TOPIC_NODES)
		key = xstrdup(row.node.node);
	else
		xasprintf(&key, "%s/%s", row.instance.node.node,
		    row.instance.service.id);
	schema_clear(schema_of(topic), &row);
	return key;
}

static void
copy_remove(struct copy *c, size_t i)
{
	c->req.digest -= c->row[i].digest;
	free(c->row[i].key);
	c->row[i] = c->row[--c->n];
}

static bool
copy_update(const struct row_update *u, void *arg)
{
	int (*cmp)(const char *, const char *) = strcasecmp;
	struct copy	*c = arg;
	char		*key;

	if (u->row == NULL) {
		c->summary = u->summary;
		return true;
	}
	if (c->req.topic == TOPIC_KEYS)
		cmp = strcmp;
	c->updates++;
	key = key_of(c->req.topic, u);
	for (size_t i = c->n; i-- > 0;)
		if (cmp(c->row[i].key, key) == 0)
			copy_remove(c, i);
	if (u->op == UPDATE_DEREGISTER) {
		free(key);
		return true;
	}
	ck_assert_uint_lt(c->n, ROWS_MAX);
	c->row[c->n++] = (struct copy_row){ key, u->digest };
	c->req.digest += u->digest;
	return true;
}

static void
copy_event(struct copy *c, const uint8_t *p, size_t n)
{
	struct subscribe_event	e;

	ck_assert_int_eq(subscribe_event_decode(p, n, &e, copy_update, c), 0);
	if (e.new_snapshot) {
		ck_assert(!c->live && c->updates == 0);
		c->snapshot = true;
		while (c->n > 0)
			copy_remove(c, 0);
	} else if (c->live) {
		ck_assert_uint_gt(e.index, c->req.index);
		c->req.index = e.index;
	} else if (e.end_of_snapshot) {
		if (c->summary.history == c->req.history)
			ck_assert_uint_ge(e.index, c->req.index);
		c->req.index = e.index;
		c->req.history = c->summary.history;
		c->live = true;
	}
}

static void
copy_read(struct copy *c)
{
	size_t		 len = c->sub->queue.bytes;
	uint8_t		*buf = xmalloc(len + 1);
	struct rbuf	 r;
	uint32_t	 n;

	ck_assert_uint_eq(subscriber_read(c->sub, buf, len), len);
	for (rb_init(&r, buf, len); r.n > 0;) {
		ck_assert_uint_eq(rb_u8(&r), 0);
		n = rb_u32(&r);
		copy_event(c, rb_bytes(&r, n), n);
	}
	free(buf);
}

static void
no_wake(void *arg)
{
	(void)arg;
}

static void
copy_disconnect(struct copy *c)
{
	if (c->sub != NULL)
		subscription_free(c->sub);
	c->sub = NULL;
	c->live = false;
}

static void
copy_clear(struct copy *c)
{
	copy_disconnect(c);
	while (c->n > 0)
		copy_remove(c, 0);
	c->req.index = 0;
}

static void
copy_request(struct copy *c, struct world *w)
{
	struct wbuf	bytes;

	copy_disconnect(c);
	c->updates = 0;
	c->snapshot = c->req.index == 0;
	wb_init(&bytes, 0);
	subscribe_request_encode(&c->req, &bytes);
	c->sub = subscription_new(w->srv, bytes.p, bytes.len, no_wake, NULL);
	wb_free(&bytes);
}

static void
copy_await(struct copy *c, struct world *w)
{
	while (c->sub->topic == NULL && c->sub->status == GRPC_OK)
		world_run(w, 1);
	copy_read(c);
}

/* Returns the status of the new stream. */
static enum grpc_status
copy_connect(struct copy *c, struct world *w)
{
	copy_request(c, w);
	copy_await(c, w);
	return c->sub->status;
}

static struct copy
copy_of(enum subscribe_topic topic, const char *key, const char *token)
{
	return (struct copy){ .req = { .topic = topic, .key = S(key),
	    .token = S(token), .resume = true } };
}

/* ---- the RPCs ---- */

struct result {
	size_t		n;
	uint64_t	digest, index;
	bool		filtered;
};

/* Each of these responses has its list as the first field. */
static struct result
result_of(struct world *w, const char *method, struct schema *request,
    const void *req, struct schema *response)
{
	const struct schema_field *list = &response->fields[0];
	struct result	 result = { 0 };
	struct query_meta meta;
	struct answer	 a;
	struct any_vec	*rows;
	struct wbuf	 update;
	char		*obj = xmalloc(response->size);

	begin(w, method, request, req, &a);
	await(&a);
	ck_assert_int_eq(schema_decode_all(&query_meta_schema, a.body.p,
	    a.body.len, &meta, NULL), 0);
	answer_decode(&a, response, obj);
	rows = (void *)(obj + list->off);
	result = (struct result){ rows->n, 0, meta.index, meta.filtered };
	for (size_t i = 0; i < rows->n; i++) {
		wb_init(&update, 0);
		subscribe_put_element(&update, UPDATE_REGISTER, list->sub,
		    (char *)rows->item + i * list->sub->size);
		result.digest += subscribe_digest(update.p, update.len);
		wb_free(&update);
	}
	schema_clear(&query_meta_schema, &meta);
	schema_clear(response, obj);
	free(obj);
	return result;
}

static struct result
query(struct world *w, const struct subscribe_request *req, char *token)
{
	struct str_pair	 pair = { S(EXTERNAL_NODE_META), S("true") };
	bool		 external = strcmp(req->key, SUBSCRIBE_EXTERNAL) == 0;
	struct strmap	 meta = { .item = &pair, .n = external, .set = true };

	if (req->topic == TOPIC_KEYS)
		return result_of(w, "KVS.List", &key_request_schema,
		    &(struct key_request){ .datacenter = DC, .token = token,
		    .key = req->key }, &indexed_dir_entries_schema);
	if (req->topic == TOPIC_CHECKS)
		return result_of(w, "Health.ChecksInState",
		    &checks_request_schema, &(struct checks_request){
		    .datacenter = DC, .token = token, .node_meta_filters = meta,
		    .state = external ? S("any") : req->key },
		    &indexed_health_checks_schema);
	if (req->topic == TOPIC_NODES)
		return result_of(w, "Catalog.ListNodes", &dc_request_schema,
		    &(struct dc_request){ .datacenter = DC, .token = token,
		    .node_meta_filters = meta }, &indexed_nodes_schema);
	return result_of(w, "Health.ServiceNodes", &service_request_schema,
	    &(struct service_request){ .datacenter = DC, .token = token,
	    .service_name = req->key, .connect = req->topic == TOPIC_MESH },
	    &indexed_check_service_nodes_schema);
}

/* Returns the RPC's result, which must have the rows of the copy. */
static struct result
copy_compare(struct copy *c, struct world *w)
{
	struct result	want = query(w, &c->req, c->req.token);

	copy_read(c);
	ck_assert_msg(c->live && c->n == want.n && c->req.digest == want.digest,
	    "topic %d, key \"%s\": %zu rows differ from the RPC's %zu",
	    (int)c->req.topic, c->req.key, c->n, want.n);
	return want;
}

/* ---- the random test ---- */

static const char *const keys[] = {
	"a", "a/", "a/1", "a/b/1", "a/b/2", "a/c", "ab", "A/1", "b/1"
};
static const char *const prefixes[] = { "", "a", "a/", "a/b", "a/b/", "b/" };

static const struct {
	enum subscribe_topic	 topic;
	const char		*key;
} lists[] = {
	{ TOPIC_ROWS, "web" }, { TOPIC_MESH, "WEB" }, { TOPIC_MESH, "db" },
	{ TOPIC_KEYS, "" }, { TOPIC_KEYS, "a/" }, { TOPIC_KEYS, "a/b/" },
	{ TOPIC_KEYS, "a/c" }, { TOPIC_CHECKS, "any" },
	{ TOPIC_CHECKS, "critical" }, { TOPIC_CHECKS, "external" },
	{ TOPIC_NODES, "" }, { TOPIC_NODES, "external" }
};

struct run {
	struct stage	 t;
	struct rng	 rng;
	char		*policy[POLICIES], *secret[POLICIES + 2];
	char		*session;
	uint64_t	 policy_index;	/* of the last change of a policy */
	size_t		 rows, resumed, granted, refused;
};

static void
set_policy(struct run *run, size_t i)
{
	static const char *const of_nodes[] = { "", "", "a" };
	static const char *const rules[] = {
		"service_prefix \\'\\' { policy = \\'read\\' }",
		("service_prefix \\'\\' { policy = \\'read\\' } "
		"service \\'WEB\\' { policy = \\'deny\\' }"),
		"service \\'web\\' { policy = \\'read\\' }"
	};
	const char	*node = PICK(&run->rng, of_nodes);
	const char	*rule = PICK(&run->rng, rules);
	const char	*prefix = PICK(&run->rng, prefixes);

	say(&run->t, &POLICY_SET, json_of("{'Policy':{'ID':'%s','Name':'p%zu',"
	    "'Rules':'node_prefix \\'%s\\' { policy = \\'read\\' } %s "
	    "key_prefix \\'%s\\' { policy = \\'read\\' } "
	    "key \\'%s\\' { policy = \\'deny\\' }'}}", run->policy[i], i, node,
	    rule, prefix, PICK(&run->rng, keys)));
	ck_has(&run->t, "Hash");
	run->policy_index = store_applied(run->t.w.srv->store);
	world_run(&run->t.w, 2);
}

/* The end of the previous session releases or deletes its key. */
static void
lock_key(struct run *run, const char *key)
{
	struct session_request	req = { .datacenter = DC, .op = S("create"),
	    .token = run->t.secret, .session = { .node = S("holder"),
	    .node_checks.set = true } };

	if (run->session != NULL)
		write_json(&run->t, &SESSION, json_of("'Op':'destroy',"
		    "'Session':{'ID':'%s'}", run->session));
	free(run->session);
	req.session.behavior = S(rng_below(&run->rng, 2) == 0 ? "delete" :
	    "release");
	run->session = ask_id(&run->t.w, SESSION.method, SESSION.request, &req);
	write_json(&run->t, &KV, json_of("'Op':'lock','DirEnt':{'Key':'%s',"
	    "'Session':'%s'}", key, run->session));
}

static void
random_step(struct run *run)
{
	struct stage	*t = &run->t;
	const char	*key = PICK(&run->rng, keys);
	const char	*prefix = PICK(&run->rng, prefixes);
	const char	*node = PICK(&run->rng, nodes);
	unsigned	 n = rng_below(&run->rng, 3);

	switch (rng_below(&run->rng, 24)) {
	case 0:
		set_policy(run, n);
		break;
	case 1:
	case 2:
	case 3:
	case 4:
		write_json(t, &KV, json_of("'Op':'set','DirEnt':{'Key':'%s',"
		    "'Flags':%u}", key, n));
		break;
	case 5:
		write_json(t, &KV, json_of("'Op':'delete',"
		    "'DirEnt':{'Key':'%s'}", key));
		break;
	case 6:
		write_json(t, &TXN, json_of("'Ops':[{'KV':{'Verb':"
		    "'delete-tree','DirEnt':{'Key':'%s'}}},{'KV':{'Verb':'set',"
		    "'DirEnt':{'Key':'%s'}}}]", prefix, key));
		break;
	case 7:
		lock_key(run, key);
		break;
	case 8:
	case 9:
		write_json(t, &REGISTER, json_of("'Node':'%s','Address':'a',"
		    "'NodeMeta':{'%s':'true'}", node, EXTERNAL_NODE_META));
		break;
	default:
		random_write(t, &run->rng);
		break;
	}
}

/* Only a change of permissions may leave a resumed copy with wrong rows. */
static void
resume(struct run *run, struct copy *c)
{
	struct world	*w = &run->t.w;
	bool		 may_differ = c->req.index < run->policy_index;
	struct result	 want;

	ck_assert_int_eq(copy_connect(c, w), GRPC_OK);
	ck_assert(c->summary.has_digest);
	if (c->summary.digest != c->req.digest) {
		ck_assert(may_differ && !c->snapshot);
		copy_clear(c);
		ck_assert_int_eq(copy_connect(c, w), GRPC_OK);
	}
	run->resumed += !c->snapshot && c->updates > 0;
	want = copy_compare(c, w);
	ck_assert_uint_ge(c->req.index, want.index);
	ck_assert(c->summary.filtered == want.filtered);
}

static void
check_copy(struct run *run, struct copy *c)
{
	uint64_t	before = c->req.index;
	struct result	want;

	if (c->sub != NULL && c->sub->status != GRPC_OK) {
		ck_assert_int_eq(c->sub->status, GRPC_ABORTED);
		copy_disconnect(c);
	}
	if (c->sub == NULL) {
		if (rng_below(&run->rng, 8) == 0)
			resume(run, c);
		return;
	}
	want = copy_compare(c, &run->t.w);
	if (c->req.index != before && c->n > 0)
		ck_assert_uint_eq(c->req.index, want.index);
	if (c->summary.granted)
		ck_assert_uint_eq(c->req.digest,
		    query(&run->t.w, &c->req, run->t.secret).digest);
	run->rows += c->n;
	if (rng_below(&run->rng, 8) == 0)
		copy_disconnect(c);
}

/* While a token has the grant, it reads what the management token reads. */
static void
check_grant(struct run *run, struct copy *g)
{
	struct world	*w = &run->t.w;

	if (g->sub == NULL || g->sub->status == GRPC_ABORTED ||
	    (g->sub->status != GRPC_OK && rng_below(&run->rng, 30) == 0)) {
		copy_clear(g);
		run->refused += copy_connect(g, w) == GRPC_PERMISSION_DENIED;
	}
	if (g->sub->status != GRPC_OK)
		return;
	ck_assert(g->live && g->summary.granted && g->updates == 0);
	ck_assert_uint_eq(g->sub->queue.bytes, 0);
	ck_assert_uint_eq(query(w, &g->req, g->req.token).digest,
	    query(w, &g->req, run->t.secret).digest);
	run->granted++;
}

START_TEST(rows_from_events_equal_the_rpc_for_every_token)
{
	enum { TOKENS = POLICIES + 2, COPIES = TOKENS * NELEM(lists) };
	struct copy	*copy = xcalloc(COPIES, sizeof(*copy));
	struct copy	*grant = xcalloc(NELEM(lists), sizeof(*grant));
	struct run	 run = { 0 };
	size_t		 i;

	rng_seed(&run.rng, strtoull(str_or(getenv("SEED"), "1"), NULL, 10));
	stage_setup(&run.t, "");
	make_tokens(&run.t, &run.rng, run.policy, run.secret);
	ck_assert(write_json(&run.t, &REGISTER,
	    json_of("'Node':'holder','Address':'a'")));
	for (i = 0; i < POLICIES; i++)
		set_policy(&run, i);
	for (i = 0; i < COPIES; i++)
		copy[i] = copy_of(lists[i / TOKENS].topic,
		    lists[i / TOKENS].key, run.secret[i % TOKENS]);
	for (i = 0; i < NELEM(lists); i++) {
		grant[i] = copy[i * TOKENS + i % POLICIES];
		grant[i].req.grant = true;
	}
	for (int step = 0; step < STEPS; step++) {
		random_step(&run);
		for (i = 0; i < COPIES; i++)
			check_copy(&run, &copy[i]);
		for (i = 0; i < NELEM(lists); i++)
			check_grant(&run, &grant[i]);
	}
	ck_assert(run.rows > STEPS && run.resumed > STEPS / 4 &&
	    run.granted > 0 && run.refused > 0);
	for (i = 0; i < COPIES; i++)
		copy_clear(&copy[i]);
	for (i = 0; i < NELEM(lists); i++)
		copy_clear(&grant[i]);
	ck_assert_uint_eq(subscriptions_topics(run.t.w.srv)->memory, 0);
	for (i = 0; i < TOKENS; i++)
		free(run.secret[i]);
	for (i = 0; i < POLICIES; i++)
		free(run.policy[i]);
	free(run.session);
	free(copy);
	free(grant);
	stage_clear(&run.t);
}
END_TEST

/* ---- resuming ---- */

static void
put_key(struct world *w, const char *op, const char *key, uint64_t flags)
{
	struct kvs_request	req = { .datacenter = DC, .op = S(op),
	    .entry = { .key = S(key), .flags = flags } };

	ck_assert_pstr_eq(error_of(w, KV.method, KV.request, &req), NULL);
}

/* Starts a server with 20 keys, of which the client has a copy. */
static void
keys_setup(struct world *w, struct copy *c)
{
	world_setup(w);
	for (int i = 0; i < 20; i++)
		put_key(w, "set", json_of("k/%d", i), 0);
	*c = copy_of(TOPIC_KEYS, "k/", "");
	ck_assert_int_eq(copy_connect(c, w), GRPC_OK);
	copy_disconnect(c);
	ck_assert(RB_EMPTY(&subscriptions_topics(w->srv)->tree));
}

START_TEST(server_without_a_subscriber_sends_only_what_was_missed)
{
	struct world	w;
	struct copy	c;

	keys_setup(&w, &c);
	for (uint64_t flags = 1; flags <= 3; flags++)
		put_key(&w, "set", "k/1", flags);
	put_key(&w, "delete", "k/2", 0);
	put_key(&w, "set", "l/1", 0);
	put_key(&w, "delete-tree", "l/", 0);
	ck_assert_int_eq(copy_connect(&c, &w), GRPC_OK);
	ck_assert(!c.snapshot && c.updates == 2);
	copy_compare(&c, &w);
	ck_assert_int_eq(copy_connect(&c, &w), GRPC_OK);
	ck_assert(!c.snapshot && c.updates == 0);

	/* A client of version 0.5 accepts no changes before EndOfSnapshot. */
	copy_disconnect(&c);
	put_key(&w, "set", "k/1", 0);
	c.req.resume = false;
	ck_assert_int_eq(copy_connect(&c, &w), GRPC_OK);
	ck_assert(c.snapshot);
	copy_clear(&c);
	world_clear(&w);
}
END_TEST

START_TEST(another_history_gets_a_snapshot)
{
	struct world	w;
	struct copy	c;

	keys_setup(&w, &c);
	put_key(&w, "set", "k/1", 1);
	for (int ahead = 0; ahead < 2; ahead++) {
		c.req.history++;
		c.req.index += ahead ? 1000 : 0;
		ck_assert_int_eq(copy_connect(&c, &w), GRPC_OK);
		ck_assert(c.snapshot);
		ck_assert_uint_eq(c.req.history, server_history_id(w.srv));
		ck_assert_uint_eq(copy_compare(&c, &w).index, c.req.index);
	}
	copy_clear(&c);
	world_clear(&w);
}
END_TEST

START_TEST(lagging_server_sends_no_older_data)
{
	struct world	w;
	struct copy	c;

	keys_setup(&w, &c);
	c.req.index = store_applied(w.srv->store) + 1;
	copy_request(&c, &w);
	world_run(&w, 1);
	put_key(&w, "set", "k/1", 1);
	copy_await(&c, &w);
	/* On a stalled machine, the wait may have ended before that write. */
	if (c.sub->status != GRPC_UNAVAILABLE)
		copy_compare(&c, &w);

	c.req.index += 1000;
	ck_assert_int_eq(copy_connect(&c, &w), GRPC_UNAVAILABLE);
	ck_assert(!c.snapshot && c.updates == 0);
	copy_clear(&c);
	world_clear(&w);
}
END_TEST

START_TEST(digest_shows_a_forgotten_removal)
{
	struct topics	*topics;
	struct world	 w;
	struct copy	 c;

	keys_setup(&w, &c);
	topics = subscriptions_topics(w.srv);
	topics->memory_max = 128 << 10;
	for (int i = 0; i < 19; i++)
		put_key(&w, "delete", json_of("k/%d", i), 0);
	ck_assert_uint_le(topics->journal.bytes, 1024);
	ck_assert_int_eq(copy_connect(&c, &w), GRPC_OK);
	ck_assert_uint_gt(c.n, 1);
	ck_assert_uint_ne(c.summary.digest, c.req.digest);
	copy_clear(&c);
	world_clear(&w);
}
END_TEST

/* ---- costs ---- */

START_TEST(change_costs_only_itself)
{
	struct copy	other = copy_of(TOPIC_KEYS, "k/1x", "");
	struct world	w;
	struct copy	c;
	uint64_t	visits;

	keys_setup(&w, &c);
	ck_assert_int_eq(copy_connect(&c, &w), GRPC_OK);
	ck_assert_int_eq(copy_connect(&other, &w), GRPC_OK);
	visits = store_count_visits(w.srv->store);
	put_key(&w, "set", "k/2", 1);
	ck_assert_uint_eq(store_count_visits(w.srv->store), visits);
	ck_assert_uint_lt(c.sub->queue.bytes, 64);
	ck_assert_uint_eq(other.sub->queue.bytes, 0);
	copy_clear(&c);
	copy_clear(&other);
	world_clear(&w);
}
END_TEST

START_TEST(expired_key_is_removed)
{
	struct kvs_request	req = { .datacenter = DC, .op = S("set"),
	    .entry = { .key = S("k/ttl"), .ttl = NS_PER_S } };
	struct world	w;
	struct copy	c;

	keys_setup(&w, &c);
	ck_assert_int_eq(copy_connect(&c, &w), GRPC_OK);
	ck_assert_pstr_eq(error_of(&w, KV.method, KV.request, &req), NULL);
	for (; c.updates < 2; copy_read(&c))
		world_run(&w, 20);
	ck_assert_uint_eq(copy_compare(&c, &w).n, 20);
	copy_clear(&c);
	world_clear(&w);
}
END_TEST

START_TEST(rows_that_no_subscriber_may_read_take_no_memory)
{
	struct copy	c = copy_of(TOPIC_KEYS, "", "");
	struct stage	t;

	stage_setup(&t, "");
	for (int i = 0; i < 40; i++) {
		if (i == 20)
			ck_assert_int_eq(copy_connect(&c, &t.w), GRPC_OK);
		ck_assert(write_json(&t, &KV, json_of("'Op':'set',"
		    "'DirEnt':{'Key':'k/%d'}", i)));
	}
	ck_assert_uint_eq(copy_compare(&c, &t.w).n, 0);
	ck_assert_uint_lt(subscriptions_topics(t.w.srv)->memory, 512);
	copy_clear(&c);
	stage_clear(&t);
}
END_TEST

/* ---- permissions ---- */

/* Returns the secret of a new token, for the caller to free. */
static char *
token_with(struct stage *t, const char *name, const char *rules)
{
	say(t, &POLICY_SET, json_of("{'Policy':{'Name':'%s','Rules':'%s'}}",
	    name, rules));
	say(t, &TOKEN_SET, json_of("{'ACLToken':{'Policies':[{'Name':'%s'}]}}",
	    name));
	return member_of(t, "SecretID");
}

static enum grpc_status
status_of(struct stage *t, enum subscribe_topic topic, const char *key,
    const char *token, bool grant)
{
	struct copy		c = copy_of(topic, key, token);
	enum grpc_status	status;

	c.req.grant = grant;
	status = copy_connect(&c, &t->w);
	copy_clear(&c);
	return status;
}

/* The catalog is empty, so no row can decide this. */
START_TEST(grant_depends_only_on_policies)
{
	struct stage	 t;
	char		*identity, *narrow;

	stage_setup(&t, "");
	say(&t, &TOKEN_SET, json_of("{'ACLToken':{'ServiceIdentities':"
	    "[{'ServiceName':'app'}]}}"));
	identity = member_of(&t, "SecretID");
	narrow = token_with(&t, "narrow",
	    "node_prefix \\'\\' { policy = \\'read\\' } "
	    "service \\'web\\' { policy = \\'read\\' } "
	    "key_prefix \\'a/\\' { policy = \\'read\\' } "
	    "key \\'a/b/secret\\' { policy = \\'deny\\' }");
	const struct {
		const char		*token, *key;
		enum subscribe_topic	 topic;
		bool			 granted;
	} cases[] = {
		{ identity, "web", TOPIC_ROWS, true },
		{ identity, "web", TOPIC_MESH, true },
		{ identity, "any", TOPIC_CHECKS, true },
		{ identity, "a/", TOPIC_KEYS, false },
		{ narrow, "web", TOPIC_ROWS, false },
		{ narrow, "web", TOPIC_MESH, false },
		{ narrow, "any", TOPIC_CHECKS, false },
		{ narrow, "", TOPIC_NODES, true },
		{ narrow, "a/c", TOPIC_KEYS, true },
		{ narrow, "a/", TOPIC_KEYS, false },
		{ narrow, "a", TOPIC_KEYS, false },
		{ "", "", TOPIC_NODES, false }
	};

	for (size_t i = 0; i < NELEM(cases); i++)
		ck_assert_msg(status_of(&t, cases[i].topic, cases[i].key,
		    cases[i].token, true) == (cases[i].granted ? GRPC_OK :
		    GRPC_PERMISSION_DENIED), "case %zu", i);
	ck_assert_int_eq(status_of(&t, TOPIC_NODES, "", "unknown", true),
	    GRPC_UNKNOWN);
	free(identity);
	free(narrow);
	stage_clear(&t);
}
END_TEST

START_TEST(key_list_policy_applies_to_rows_and_grants)
{
	struct stage	 t;
	char		*token;

	stage_init(&t, "");
	t.w.conf.acl.key_list = true;
	stage_start(&t);
	stage_bootstrap(&t);
	token = token_with(&t, "p",
	    "key_prefix \\'read/\\' { policy = \\'read\\' } "
	    "key_prefix \\'list/\\' { policy = \\'list\\' }");
	for (int grant = 0; grant < 2; grant++) {
		ck_assert_int_eq(status_of(&t, TOPIC_KEYS, "read/", token,
		    grant), GRPC_PERMISSION_DENIED);
		ck_assert_int_eq(status_of(&t, TOPIC_KEYS, "list/", token,
		    grant), GRPC_OK);
	}
	free(token);
	stage_clear(&t);
}
END_TEST

START_TEST(unknown_list_is_refused)
{
	struct stage	t;

	stage_setup(&t, "");
	ck_assert_int_eq(status_of(&t, TOPIC_CHECKS, "ANY", "", false),
	    GRPC_INVALID_ARGUMENT);
	ck_assert_int_eq(status_of(&t, TOPIC_NODES, "n", "", false),
	    GRPC_INVALID_ARGUMENT);
	ck_assert_int_eq(status_of(&t, TOPIC_MESH, "", "", true),
	    GRPC_INVALID_ARGUMENT);
	ck_assert_int_eq(status_of(&t, TOPIC_HEALTH, "web", "", true),
	    GRPC_UNKNOWN);
	stage_clear(&t);
}
END_TEST

UNIT_MAIN("catalogd_topics",
    rows_from_events_equal_the_rpc_for_every_token,
    server_without_a_subscriber_sends_only_what_was_missed,
    another_history_gets_a_snapshot,
    lagging_server_sends_no_older_data,
    digest_shows_a_forgotten_removal,
    change_costs_only_itself,
    expired_key_is_removed,
    rows_that_no_subscriber_may_read_take_no_memory,
    grant_depends_only_on_policies,
    key_list_policy_applies_to_rows_and_grants,
    unknown_list_is_refused)
