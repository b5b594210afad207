/*
 * The central defaults of one service's many sidecars harm no other service.
 */
#include "catalogd/agent/api/defaults_query.h"
#include "catalogd/agent/api/request.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "common/base/limit.h"
#include "common/codec/msgpack.h"
#include "common/types/limits.h"
#include "tests/unit/catalogd_agent_unit.h"

#define OPEN_MAX	32
#define LARGE		100000	/* bytes */

static struct call {
	call_fn	*fn;		/* NULL: it has ended */
	void	*arg;
	int64_t	 wait_ns;
} calls[1000];
static size_t		 ncalls;
static struct effects	 effects;
static struct agent	*agent;
static struct agent_api	*api;

static void *
on_call(const char *method, struct schema *s, const void *body,
    uint64_t timeout, call_fn *fn, void *arg, void *route)
{
	const struct resolve_query *q = body;

	(void)method;
	(void)s;
	(void)timeout;
	(void)route;
	ck_assert_uint_lt(ncalls, NELEM(calls));
	calls[ncalls] = (struct call){ fn, arg, q->max_query_time };
	return &calls[ncalls++];
}

static void
on_cancel(void *call, void *route)
{
	(void)route;
	((struct call *)call)->fn = NULL;
}

static void
respond(size_t i, int bytes)
{
	struct defaults_response response = { .index = 1 };
	struct wbuf		 inner, w;

	xasprintf(&response.mode, "%*s", bytes, "");
	wb_init(&inner, 0);
	wb_init(&w, 0);
	schema_encode(&defaults_response_schema, &response, &inner);
	mp_raw(&w, inner.p, inner.len);
	calls[i].fn(CALL_OK, NULL, w.p, w.len, calls[i].arg);
	calls[i].fn = NULL;
	wb_free(&inner);
	wb_free(&w);
	free(response.mode);
}

static void
add_sidecars(const char *name, int n)
{
	char json[256], err[256];

	for (int i = 0; i < n; i++) {
		(void)snprintf(json, sizeof(json), "{\"Name\":\"%s%d\","
		    "\"Kind\":\"connect-proxy\",\"Port\":%d,\"Proxy\":{"
		    "\"DestinationServiceName\":\"%s\","
		    "\"DestinationServiceID\":\"%s\"}}", name, i,
		    200 * name[0] + i, name, name);
		ck_assert_msg(register_service(agent, json, false, 0, err,
		    sizeof(err)) == 0, "%s", err);
	}
}

/* The last call is that of web's sidecar. */
static void
setup(int sidecars_of_ads)
{
	struct agent_api_ops ops = {
		.call = on_call, .cancel = on_cancel, .push = no_sync
	};

	ncalls = 0;
	agent = agent_make(&effects);
	api = agent_api_new(agent, &ops);
	add_sidecars("ads", sidecars_of_ads);
	add_sidecars("web", 1);
	agent->cat.central_config = agent->cat.acl.enabled = true;
	(void)agent_defaults_run(api, 0);
}

static void
teardown(void)
{
	agent_api_free(api);
	agent_free(agent);
	effects_clear(&effects);
}

START_TEST(the_queries_of_one_service_take_turns)
{
	size_t n;

	setup(100);
	ck_assert_uint_eq(ncalls, OPEN_MAX + 1);
	for (size_t i = 0; i < ncalls; i++) {
		respond(i, 0);
		(void)agent_defaults_run(api, 0);
	}
	ck_assert(!agent_defaults_pending(api, NULL));
	n = ncalls;
	(void)agent_defaults_run(api, SEC);
	ck_assert_uint_eq(ncalls - n, OPEN_MAX + 1);
	ck_assert_int_lt(calls[n].wait_ns, calls[ncalls - 1].wait_ns);
	respond(n, 0);
	(void)agent_defaults_run(api, SEC);
	ck_assert_uint_eq(ncalls - n, OPEN_MAX + 2);
	ck_assert_ptr_ne(calls[ncalls - 1].arg, calls[n].arg);
	teardown();
}
END_TEST

START_TEST(a_large_response_delays_the_next_turn)
{
	uint64_t next;

	setup(100);
	respond(0, LARGE);
	next = agent_defaults_run(api, 0);
	ck_assert_uint_eq(ncalls, OPEN_MAX + 1);
	(void)agent_defaults_run(api, next);
	ck_assert_uint_eq(ncalls, OPEN_MAX + 2);
	teardown();
}
END_TEST

START_TEST(a_write_waits_only_for_the_defaults_of_its_owner)
{
	setup(1);
	respond(1, 0);
	ck_assert(agent_defaults_pending(api, "ads"));
	ck_assert(!agent_defaults_pending(api, "web"));
	teardown();
}
END_TEST

START_TEST(defaults_count_in_the_quota_of_their_owner)
{
	setup(2);
	limit_add(agent->service_limit, "service ads", NULL,
	    QUOTA_NODE_SERVICES - 300);
	for (size_t i = 0; i < 3; i++)
		respond(i, LARGE);
	ck_assert_ptr_nonnull(agent_service_find(agent, "ads0")->defaults);
	ck_assert(str_empty(agent_service_find(agent, "ads1")->svc.proxy.mode));
	ck_assert_ptr_null(agent_service_find(agent, "ads1")->defaults);
	ck_assert_ptr_nonnull(agent_service_find(agent, "web0")->defaults);
	teardown();
}
END_TEST

UNIT_MAIN("catalogd_defaults", the_queries_of_one_service_take_turns,
    a_large_response_delays_the_next_turn,
    a_write_waits_only_for_the_defaults_of_its_owner,
    defaults_count_in_the_quota_of_their_owner)
