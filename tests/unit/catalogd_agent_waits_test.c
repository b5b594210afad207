/*
 * The calls that wait in the agent: a change wakes all that it concerns, and no
 * others.
 */
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/api/request.h"
#include "catalogd/agent/registry/touch.h"
#include "common/types/connect.h"
#include "common/types/errors.h"
#include "common/types/shared.h"
#include "tests/unit/catalogd_agent_unit.h"

#define S(text)		((char *)(uintptr_t)(text))
#define PICK(list)	(list)[rng_below(&w.rng, NELEM(list))]
#define SEEDS		4
#define STEPS		4000
#define CALLERS		40
#define WAIT_MS		20000
#define LONGEST_MS	(WAIT_MS + WAIT_MS / 16 + 2)
#define TAKEOVER_MS	500	/* until a cancelled renewal is noticed */
#define METRICS		"127.0.0.1:9102"

struct caller {
	struct agent_wait	*wait;		/* NULL: it is idle */
	/* If it watches a registered service: what it has seen, and when. */
	struct agent_id		 watch;
	uint64_t		 since_ms;
};

struct server_call {
	const char	*method;	/* NULL: the slot is free */
	call_fn		*fn;
	void		*arg;
};

static struct world {
	struct effects		 effects;
	struct agent		*agent;
	struct agent_api	*api;
	struct rng		 rng;
	uint64_t		 now, next_ms;
	struct caller		 callers[CALLERS];
	struct server_call	 calls[4 * CALLERS];
	size_t			 activity;	/* responses and new calls */
	uint64_t		 serial, last_event, last_leaf;
	bool			 pushing, cut_off, resolving;
	char			 root[2];
} w;

static const char *const ids[] = { "web", "WEB", "db", "proxy" };

/* ---- the agent's surroundings ---- */

static void *
on_call(const char *method, struct schema *, const void *, uint64_t,
    call_fn *fn, void *arg, void *)
{
	struct server_call	*c = w.calls;

	while (c->method != NULL)
		ck_assert(++c < w.calls + NELEM(w.calls));
	*c = (struct server_call){ method, fn, arg };
	w.activity++;
	return c;
}

static void
on_cancel(void *call, void *)
{
	((struct server_call *)call)->method = NULL;
}

static enum rights_found
judge(const char *, const struct acl **acl, const char **, void *)
{
	*acl = NULL;
	return w.resolving ? RIGHTS_ASKING : RIGHTS_KNOWN;
}

static bool is_pushing(void *) { return w.pushing; }
static bool is_cut_off(void *) { return w.cut_off; }
static bool is_shared(const char *id, bool, void *) { return *id == 's'; }
static bool ask_runs(const char *, void *) { return true; }
static uint64_t shared_ttl_ms(const char *, void *) { return 3000; }
static uint64_t now_ms(void *) { return w.now; }

static void
setup(uint64_t seed)
{
	const struct agent_api_ops	ops = {
		.push = no_sync, .pushing = is_pushing, .call = on_call,
		.forward = on_call, .cancel = on_cancel, .judge = judge,
		.is_shared = is_shared, .shared_ttl_ms = shared_ttl_ms,
		.is_cut_off = is_cut_off, .now = now_ms, .wake = no_sync,
		.ask_runs = ask_runs
	};

	w = (struct world){ .now = SEC, .last_event = 1, .root = "a" };
	rng_seed(&w.rng, seed);
	w.agent = agent_make(&w.effects);
	w.agent->cat.shared_registrations = true;
	agent_ports_enable(w.agent, 100);
	w.api = agent_api_new(w.agent, &ops);
}

static void
teardown(void)
{
	agent_api_free(w.api);
	agent_free(w.agent);
	effects_clear(&w.effects);
	for (size_t i = 0; i < CALLERS; i++)
		free(w.callers[i].watch.hash);
}

static void
run(void)
{
	w.next_ms = agent_api_run(w.api, w.now);
	effects_clear(&w.effects);
}

/* ---- callers ---- */

static void
on_response(enum call_status, const char *, const uint8_t *, size_t, void *arg)
{
	struct caller	*c = arg;

	c->wait = NULL;
	str_set(&c->watch.hash, NULL);
	w.activity++;
}

static void
ask(struct caller *c, const char *method, struct schema *s, const void *obj)
{
	struct wbuf	body;

	wb_init(&body, 0);
	schema_encode(s, obj, &body);
	c->wait = manager_calls(w.api, method, body.p, body.len, w.now,
	    on_response, c);
	wb_free(&body);
}

/* Returns what a read without a wait finds, or NULL.  The caller frees it. */
static char *
current_hash(struct agent_id q)
{
	struct agent_service	 s;
	struct got		 got = {};
	char			*hash;

	if (agent_service_find(w.agent, q.id) == NULL)
		return NULL;
	q.hash = NULL;
	ck_assert_ptr_null(agent_ask(w.api, "Agent.Service", &agent_id_schema,
	    &q, w.now, &got));
	ck_assert_msg(got.error == NULL, "%s", got.error);
	ck_assert_int_eq(schema_decode_all(&agent_service_schema, got.body.p,
	    got.body.len, &s, NULL), 0);
	hash = xstrdup(s.content_hash);
	schema_clear(&agent_service_schema, &s);
	wb_free(&got.body);
	return hash;
}

static void
watch_id(struct caller *c, const char *id, bool exposed)
{
	c->watch = (struct agent_id){ .id = S(id), .exposed = exposed,
	    .default_metrics = S(METRICS), .wait = WAIT_MS * NS_PER_MS };
	c->watch.hash = current_hash(c->watch);
	c->since_ms = w.now;
	ask(c, "Agent.Service", &agent_id_schema, &c->watch);
}

static void
watch_service(struct caller *c)
{
	const char	*id = PICK(ids);

	watch_id(c, id, rng_below(&w.rng, 2) == 0);
}

static void
watch_events(struct caller *c)
{
	ask(c, "Agent.EventList", &agent_event_list_schema,
	    &(struct agent_event_list){ .index = w.last_event,
	    .wait = WAIT_MS * NS_PER_MS });
}

static void
watch_leaf(struct caller *c)
{
	ask(c, "Agent.Leaf", &leaf_request_schema, &(struct leaf_request){
	    .service = S(PICK(ids)), .index = w.last_leaf,
	    .wait = WAIT_MS * NS_PER_MS });
}

static void
list_runs(struct caller *c)
{
	ask(c, "Agent.CheckRuns", &agent_id_schema, &(struct agent_id){});
}

static void
heartbeat(struct caller *c)
{
	static const char *const	checks[] = { "ttl", "shared" };
	static const char *const	states[] = { "passing", "critical" };
	struct agent_update		q = { .id = S(PICK(checks)) };

	q.status = S(PICK(states));
	ask(c, "Agent.UpdateCheck", &agent_update_schema, &q);
}

static void
begin_call(void)
{
	static void	(*const kinds[])(struct caller *) = {
		watch_service, watch_service, watch_events, watch_leaf,
		list_runs, heartbeat
	};
	struct caller	*c = &PICK(w.callers);

	if (c->wait == NULL)
		PICK(kinds)(c);
}

static void
hang_up(void)
{
	struct caller	*c = &PICK(w.callers);

	if (c->wait == NULL)
		return;
	agent_api_cancel(c->wait);
	on_response(CALL_OK, NULL, NULL, 0, c);
	w.now += TAKEOVER_MS;
}

/* ---- changes ---- */

/* Port 9102 is the one that the proxy wants for its metrics. */
static void
put_service(const char *id, unsigned port)
{
	char	json[256], err[256];

	(void)snprintf(json, sizeof(json), "{\"Name\":\"%s\",\"Port\":%u%s}", id,
	    port, strcmp(id, "proxy") != 0 ? "" : ",\"Kind\":\"connect-proxy\","
	    "\"Proxy\":{\"DestinationServiceName\":\"web\"}");
	ck_assert_msg(register_service(w.agent, json, false, w.now, err,
	    sizeof(err)) == 0, "%s", err);
}

static void
change_service(void)
{
	const char		*id = PICK(ids);
	struct local_service	*s = agent_service_find(w.agent, id);
	const unsigned		 how = rng_below(&w.rng, 5);
	struct strs		 tags = {};

	if (s != NULL && how == 0)
		agent_deregister_service(w.agent, id, w.now);
	else if (s != NULL && how == 1) {
		strs_add(&tags, PICK(ids));
		agent_service_tags(w.agent, s, &tags);
		strs_clear(&tags);
	} else
		put_service(id, (*id == 'p' ? 21000 : 9101) + how % 2);
}

static void
receive_event(void)
{
	struct user_event	e = { .name = S("deploy") };
	struct msg_event	m = { .name = S(USER_EVENT_PREFIX "deploy") };
	struct wbuf		payload;

	xasprintf(&e.id, "00000000-0000-0000-0000-%012llu",
	    (unsigned long long)++w.serial + 1);
	wb_init(&payload, 0);
	user_event_encode(&e, &payload);
	m.payload = (struct bytes){ .p = payload.p, .n = payload.len };
	agent_api_event(w.api, &m);
	w.last_event = user_event_index(e.id);
	free(e.id);
	wb_free(&payload);
}

static void
receive_runs(void)
{
	agent_api_runs(w.api, &(struct msg_check_runs){});
}

static void
encode_response(const char *method, struct wbuf *body)
{
	if (strcmp(method, "ConnectCA.Roots") == 0)
		schema_encode(&ca_roots_schema, &(struct ca_roots){
		    .active = w.root, .domain = S("test.consul") }, body);
	else if (strcmp(method, "ConnectCA.Sign") == 0)
		schema_encode(&issued_cert_schema, &(struct issued_cert){
		    .from = gotime_of(NS_PER_S), .to = gotime_of(61 * NS_PER_S),
		    .modify_index = ++w.last_leaf }, body);
	else
		schema_encode(&shared_response_schema,
		    &(struct shared_response){ .found = true }, body);
}

static void
server_responds(void)
{
	struct server_call	*slot = &w.calls[rng_below(&w.rng, 8)], c = *slot;
	struct wbuf		 body;

	if (c.method == NULL)
		return;
	slot->method = NULL;
	wb_init(&body, 0);
	encode_response(c.method, &body);
	if (rng_below(&w.rng, 4) == 0)
		c.fn(CALL_ERROR, ERR_NO_LEADER, NULL, 0, c.arg);
	else
		c.fn(CALL_OK, NULL, body.p, body.len, c.arg);
	wb_free(&body);
}

static void
change_surroundings(void)
{
	w.pushing = rng_below(&w.rng, 2) == 0;
	w.cut_off = rng_below(&w.rng, 4) == 0;
	w.resolving = rng_below(&w.rng, 4) == 0;
	w.root[0] = rng_below(&w.rng, 4) == 0 ? 'b' : 'a';
}

/* Nothing may be due before the time that the last run has returned. */
static void
pass_time(void)
{
	const uint64_t	end = w.now + rng_below(&w.rng, 3 * SEC);
	const size_t	before = w.activity;

	ck_assert_uint_gt(w.next_ms, w.now);
	w.now = end < w.next_ms ? end : w.next_ms - 1;
	run();
	/* A heartbeat's hold can end between two attempts, without a timer. */
	ck_assert(w.activity == before || w.cut_off);
	w.now = end;
}

/* ---- invariants ---- */

static void
assert_watchers_are_current(void)
{
	for (size_t i = 0; i < CALLERS && !w.resolving; i++) {
		const struct caller	*c = &w.callers[i];
		char			*hash;

		if (c->watch.hash == NULL)
			continue;
		hash = current_hash(c->watch);
		ck_assert_pstr_eq(hash, c->watch.hash);
		ck_assert_uint_le(w.now, c->since_ms + LONGEST_MS);
		free(hash);
	}
}

static void
assert_a_scan_finds_nothing(void)
{
	const size_t	before = w.activity;

	for (unsigned topic = 0; topic <= WAIT_TOKEN; topic++)
		waits_wake(&w.api->waits, (enum wait_topic)topic, NULL);
	run();
	ck_assert_uint_eq(w.activity, before);
}

START_TEST(no_change_is_missed)
{
	static void	(*const steps[])(void) = {
		begin_call, begin_call, begin_call, begin_call, begin_call,
		server_responds, server_responds, server_responds,
		server_responds, server_responds, change_service,
		change_service, receive_event, receive_runs, hang_up,
		change_surroundings, pass_time
	};
	const uint64_t	seed = strtoull(str_or(getenv("SEED"), "1"), NULL, 10);
	char		err[256];

	for (uint64_t i = 0; i < SEEDS; i++) {
		setup(seed * SEEDS + i);
		ck_assert_int_eq(register_check(w.agent, "{\"Name\":\"ttl\","
		    "\"TTL\":\"1h\"}", w.now, err, sizeof(err)), 0);
		run();
		for (int step = 0; step < STEPS; step++) {
			PICK(steps)();
			run();
			assert_watchers_are_current();
			assert_a_scan_finds_nothing();
		}
		ck_assert_uint_gt(w.last_leaf, 10);
		teardown();
	}
}
END_TEST

/* ---- the cost of a change ---- */

static struct counted_kind {
	struct wait_kind	 kind;
	const struct wait_kind	*real;
} counted[CALLERS];
static size_t	examined;

static bool
count_over(void *wait, uint64_t now)
{
	const void	*kind = ((struct agent_wait *)wait)->kind;

	examined++;
	return ((const struct counted_kind *)kind)->real->over(wait, now);
}

static void
count_examinations(void)
{
	for (size_t i = 0; i < CALLERS; i++) {
		struct agent_wait	*wait = w.callers[i].wait;

		ck_assert_ptr_nonnull(wait);
		counted[i] = (struct counted_kind){ *wait->kind, wait->kind };
		counted[i].kind.over = count_over;
		wait->kind = &counted[i].kind;
	}
}

START_TEST(a_change_examines_only_the_calls_that_it_concerns)
{
	char	err[256];

	setup(1);
	put_service("web", 80);
	put_service("db", 81);
	ck_assert_int_eq(register_check(w.agent, "{\"Name\":\"ttl\",\"TTL\":"
	    "\"1h\",\"ServiceID\":\"db\"}", w.now, err, sizeof(err)), 0);
	watch_id(&w.callers[0], "web", false);
	watch_events(&w.callers[1]);
	watch_leaf(&w.callers[2]);
	for (size_t i = 3; i < CALLERS; i++)
		watch_id(&w.callers[i], "db", false);
	run();
	count_examinations();
	run();
	ck_assert_int_eq(update_check(w.agent, "ttl", "passing", "", w.now), 0);
	run();
	ck_assert_uint_eq(examined, 0);
	put_service("web", 82);
	run();
	ck_assert_uint_eq(examined, 1);
	ck_assert_ptr_null(w.callers[0].wait);
	receive_event();
	run();
	ck_assert_uint_eq(examined, 2);
	ck_assert_ptr_null(w.callers[1].wait);
	teardown();
}
END_TEST

UNIT_MAIN("catalogd_agent_waits",
    no_change_is_missed,
    a_change_examines_only_the_calls_that_it_concerns)
