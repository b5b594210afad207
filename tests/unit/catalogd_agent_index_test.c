/*
 * The agent's indexes of service names, deadlines and aliases.  Seeded random
 * operations are compared with full scans, and the work for one is counted.
 */
#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/registry/maintenance.h"
#include "catalogd/agent/registry/remove.h"
#include "tests/unit/catalogd_agent_unit.h"

static struct agent_error failure;

#define SERVICES	12
#define CHECKS		24
#define NAMES		3
#define STEPS		600
#define SEEDS		8

static char		 err[1024];
static const char *const statuses[] = { "passing", "warning", "critical" };
static unsigned		 evaluated;

/* The agent resolves the token of each alias that it evaluates. */
static enum rights_found
count_token(const char *secret, const struct acl **acl, void *arg)
{
	static const struct acl	*all;

	(void)secret;
	(void)arg;
	if (all == NULL)
		all = acl_new_manager("");
	*acl = all;
	evaluated++;
	return RIGHTS_KNOWN;
}

static void
random_check(struct agent *a, struct rng *rng, const char *id, uint64_t now)
{
	char	json[256], owner[16] = "", kind[64];

	if (rng_below(rng, 30) != 0)
		(void)snprintf(owner, sizeof(owner), "s%u",
		    rng_below(rng, SERVICES));
	if (rng_below(rng, 2) == 0)
		(void)snprintf(kind, sizeof(kind), "\"AliasService\":\"s%u\"",
		    rng_below(rng, SERVICES));
	else
		(void)snprintf(kind, sizeof(kind),
		    "\"TTL\":\"%us\",\"Status\":\"passing\"",
		    1 + rng_below(rng, 300));
	(void)snprintf(json, sizeof(json),
	    "{\"Name\":\"%s\",\"ServiceID\":\"%s\",%s}", id, owner, kind);
	(void)register_check(a, json, now, err, sizeof(err));
}

/* Does what anti-entropy does once the servers have everything. */
static void
sync_all(struct agent *a)
{
	struct local_service	*s, *next_service;
	struct local_check	*c, *next_check;

	RB_FOREACH_SAFE(s, local_services, &a->services, next_service)
		if (s->deleted)
			agent_service_forget(a, s);
	RB_FOREACH_SAFE(c, local_checks, &a->checks, next_check) {
		agent_check_synced(a, c, true);
		if (c->deleted)
			agent_check_forget(a, c);
	}
}

static void
random_step(struct agent *a, struct rng *rng, uint64_t now)
{
	char			 service[16], check[16], text[128];
	uint32_t		 what = rng_below(rng, 20);
	struct agent_maintenance m = { .service_id = service, .enable = true,
				    .lasts = 5 * NS_PER_S };

	(void)snprintf(service, sizeof(service), "s%u",
	    rng_below(rng, SERVICES));
	(void)snprintf(check, sizeof(check), "c%u", rng_below(rng, CHECKS));
	(void)snprintf(text, sizeof(text), "{\"ID\":\"%s\",\"Name\":\"n%u\"}",
	    service, rng_below(rng, NAMES));
	if (what < 4)
		(void)register_service(a, text, false, now, err, sizeof(err));
	else if (what < 9)
		random_check(a, rng, check, now);
	else if (what < 16)
		(void)update_check(a, check, statuses[rng_below(rng, 5) % 3],
		    text, now);
	else if (what == 16)
		agent_deregister_service(a, service, now);
	else if (what == 17)
		agent_deregister_check(a, check, now);
	else if (what == 18)
		(void)agent_maintenance(a, &m, "", now, &failure);
	else
		sync_all(a);
}

static void
compare_deadlines(struct agent *a, uint64_t now)
{
	struct local_check	*c;
	uint64_t		 next = agent_run(a, now);

	ck_assert_uint_gt(next, now);
	RB_FOREACH(c, local_checks, &a->checks)
		ck_assert(c->ttl_at >= next && c->defer_at >= next &&
		    c->until >= next);
}

static void
compare_name(struct agent *a, const char *name)
{
	struct local_service	*s, *indexed = NULL;

	RB_FOREACH(s, local_services, &a->services) {
		if (strcmp(s->svc.service, name) != 0)
			continue;
		indexed = agent_service_named(a, name, indexed);
		ck_assert_ptr_eq(indexed, s);
	}
	ck_assert_ptr_null(agent_service_named(a, name, indexed));
}

static unsigned
rank(const char *status)
{
	unsigned	i = 0;

	while (i + 1 < NELEM(statuses) && strcmp(statuses[i], status) != 0)
		i++;
	return i;
}

/* Returns the worst status that an alias can reach through other aliases. */
static unsigned
reachable(struct agent *a, struct local_check *alias)
{
	/* Each ID can belong to every service, and to the node. */
	struct local_check	*queue[CHECKS * (SERVICES + 1)] = { alias }, *c;
	size_t			 n = 1, k;
	unsigned		 worst = 0;

	for (size_t i = 0; i < n; i++) {
		const char	*target = queue[i]->def.alias_service;

		if (agent_service_find(a, target) == NULL)
			return rank("critical");
		RB_FOREACH(c, local_checks, &a->checks) {
			if (c->deleted || (!str_empty(c->chk.service_id) &&
			    strcmp(c->chk.service_id, target) != 0))
				continue;
			for (k = 0; k < n && queue[k] != c; k++)
				continue;
			if (c->kind == CHECK_ALIAS && k == n)
				queue[n++] = c;
			if (c->kind != CHECK_ALIAS &&
			    rank(c->chk.status) > worst)
				worst = rank(c->chk.status);
		}
	}
	return worst;
}

static void
compare_aliases(struct agent *a)
{
	struct local_check	*c;

	RB_FOREACH(c, local_checks, &a->checks)
		if (!c->deleted && c->kind == CHECK_ALIAS)
			ck_assert_str_eq(c->chk.status,
			    statuses[reachable(a, c)]);
}

START_TEST(indexes_agree_with_full_scans)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct effects	 e;
		struct agent	*a = agent_make(&e);
		struct rng	 rng;
		uint64_t	 now = 0;

		rng_seed(&rng, seed);
		for (unsigned step = 0; step < STEPS; step++) {
			random_step(a, &rng, now);
			compare_aliases(a);
			now += rng_below(&rng, 3 * SEC);
			compare_deadlines(a, now);
			compare_aliases(a);
			compare_name(a, "n0");
			compare_name(a, "n1");
			effects_clear(&e);
		}
		agent_free(a);
	}
}
END_TEST

/* Registers sN with a TTL check, and pN with an alias of sN. */
static void
register_pair(struct agent *a, unsigned n)
{
	char	json[128];

	(void)snprintf(json, sizeof(json), "{\"Name\":\"s%u\",\"Check\":"
	    "{\"TTL\":\"%us\",\"Status\":\"passing\"}}", n, 10 + n);
	ck_assert_int_eq(register_service(a, json, false, 0, err,
	    sizeof(err)), 0);
	(void)snprintf(json, sizeof(json), "{\"Name\":\"p%u\",\"Check\":"
	    "{\"AliasService\":\"s%u\"}}", n, n);
	ck_assert_int_eq(register_service(a, json, false, 0, err,
	    sizeof(err)), 0);
}

START_TEST(a_change_evaluates_only_the_aliases_that_show_it)
{
	struct effects	 e;
	struct agent	*a = agent_make(&e);

	a->ops.token = count_token;
	evaluated = 0;
	for (unsigned n = 0; n < 200; n++) {
		register_pair(a, n);
		effects_clear(&e);
	}
	ck_assert_uint_eq(evaluated, 200);
	evaluated = 0;
	update_check(a, "service:s7", "warning", "one", 1);
	update_check(a, "service:s7", "warning", "two", 2);
	output_is(a, "service:p7",
	    "Aliased check \"Service 's7' check\" failing: two");
	agent_deregister_service(a, "s8", 3);
	status_is(a, "service:p8", "critical");
	(void)agent_run(a, (uint64_t)10 * SEC);
	status_is(a, "service:p0", "critical");
	ck_assert_uint_eq(evaluated, 4);
	effects_clear(&e);
	agent_free(a);
}
END_TEST

static void
health_is(struct agent_api *api, const char *request, size_t services,
    size_t checks)
{
	struct agent_health_request	q;
	struct agent_health		h;
	struct got			g = { 0 };

	from_json(&agent_health_request_schema, request, &q);
	(void)agent_ask(api, "Agent.Health", &agent_health_request_schema, &q,
	    0, &g);
	ck_assert_int_eq(schema_decode_all(&agent_health_schema, g.body.p,
	    g.body.len, &h, NULL), 0);
	ck_assert_uint_eq(h.services.n, services);
	ck_assert_uint_eq(h.checks.n, checks);
	schema_clear(&agent_health_schema, &h);
	schema_clear(&agent_health_request_schema, &q);
	wb_free(&g.body);
}

START_TEST(health_returns_only_the_requested_services)
{
	struct agent_api_ops	 ops = { 0 };
	struct effects		 e;
	struct agent		*a = agent_make(&e);
	struct agent_api	*api = agent_api_new(a, &ops);

	for (unsigned n = 0; n < 20; n++)
		register_pair(a, n);
	register_service(a, "{\"ID\":\"other\",\"Name\":\"s1\"}", false, 0, err,
	    sizeof(err));
	register_check(a, "{\"Name\":\"node\",\"TTL\":\"1h\"}", 0, err,
	    sizeof(err));
	health_is(api, "{\"Name\":\"s1\"}", 2, 2);
	health_is(api, "{\"Name\":\"S1\"}", 0, 1);
	health_is(api, "{\"ID\":\"other\"}", 1, 1);
	agent_deregister_service(a, "s1", 0);
	health_is(api, "{\"Name\":\"s1\"}", 1, 1);
	health_is(api, "{\"ID\":\"s1\"}", 0, 1);
	effects_clear(&e);
	agent_api_free(api);
	agent_free(a);
}
END_TEST

UNIT_MAIN("catalogd_agent_index",
    indexes_agree_with_full_scans,
    a_change_evaluates_only_the_aliases_that_show_it,
    health_returns_only_the_requested_services)
