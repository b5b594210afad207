/*
 * One service takes automatic ports in every way that its token allows, while
 * others come and go.  It never gets the whole range, and a service that has
 * just left can always return.
 */
#include <time.h>

#include "catalogd/agent/mesh_claims.h"
#include "common/base/rng.h"
#include "tests/unit/catalogd_agent_unit.h"

#define MIN_PORT	21000
#define NPORTS		32
#define NOTHERS		12
#define NSEEDS		40
#define NSTEPS		600

static struct agent	*a;
static struct effects	 e;
static uint64_t		 now;
static struct agent_error err;

/* Registers the service with a token that may write only its names. */
static bool
add(const char *name, const char *json)
{
	struct acl_part		 part = { .name = name };
	struct agent_register	 r = { 0 };
	const struct acl	*acl;
	char			 rules[200], *why = NULL;
	int			 rc;

	snprintf(rules, sizeof(rules), "service \"%s\" { policy = \"write\" } "
	    "service \"%s-sidecar-proxy\" { policy = \"write\" }", name, name);
	part.rules = acl_rules_parse(rules, ACL_SYNTAX_CURRENT, &why);
	acl = acl_new(name, &part, 1, ACL_DEFAULT_DENY);
	from_json(&service_def_schema, json, &r.service);
	rc = agent_register_service(a, &r, acl, now, &err);
	schema_clear(&service_def_schema, &r.service);
	acl_rules_drop(part.rules);
	acl_drop(acl);
	return rc == 0;
}

static bool
add_sidecar(const char *name)
{
	char json[100];

	snprintf(json, sizeof(json), "{\"Name\":\"%s\",\"Connect\":"
	    "{\"SidecarService\":{}}}", name);
	return add(name, json);
}

/* A check of a host name turns out to connect to the port. */
static void
reach(int port)
{
	struct strs	addresses = { 0 };
	char		text[200];

	snprintf(text, sizeof(text), "{\"ID\":\"r%d\",\"Name\":\"ads\","
	    "\"Check\":{\"TCP\":\"elsewhere:%d\",\"Interval\":\"1s\"}}", port,
	    port);
	ck_assert(add("ads", text));
	xasprintf(VEC_ADD(&addresses), "192.0.2.9:%d", port);
	snprintf(text, sizeof(text), "service:r%d", port);
	mesh_claims_update_reached(a, agent_check_find(a, text), &addresses);
	strs_clear(&addresses);
}

static void
take(int port, uint32_t way)
{
	static const char *const members[] = {
		"\"Name\":\"ads\",\"Port\":",
		"\"Name\":\"ads\",\"Address\":\"192.0.2.1\",\"Port\":",
		"\"Name\":\"ads-sidecar-proxy\",\"Address\":\"far\",\"Port\":"
	};
	char json[200];

	if (way % (NELEM(members) + 1) == NELEM(members)) {
		reach(port);
		return;
	}
	snprintf(json, sizeof(json), "{\"ID\":\"p%d\",%s%d}", port,
	    members[way % (NELEM(members) + 1)], port);
	(void)add("ads", json);
}

static void
end_reservations(void)
{
	(void)mesh_claims_run(a, ++now);
	now += MESH_RESERVED_MS;
	(void)mesh_claims_run(a, now);
}

static void
run(uint64_t seed)
{
	struct rng	rng;
	char		name[20];
	int		port, nfree = 0;
	bool		registered;

	rng_seed(&rng, seed);
	for (int step = 0; step < NSTEPS; step++) {
		snprintf(name, sizeof(name), "web%u", rng_below(&rng, NOTHERS));
		port = MIN_PORT + (int)rng_below(&rng, NPORTS);
		registered = agent_service_find(a, name) != NULL;
		switch (rng_below(&rng, 8)) {
		case 0:
			(void)add_sidecar(name);
			break;
		case 1:
			agent_deregister_service(a, name, now);
			take(port, rng_below(&rng, 100));
			ck_assert_msg(!registered || add_sidecar(name),
			    "seed %d: %s cannot return: %s", (int)seed, name,
			    err.text);
			break;
		case 2:
			agent_deregister_service(a, name, now);
			end_reservations();
			break;
		default:
			take(port, rng_below(&rng, 100));
		}
	}
	for (int i = 0; i < NOTHERS; i++) {
		snprintf(name, sizeof(name), "web%d", i);
		agent_deregister_service(a, name, now);
	}
	end_reservations();
	for (port = MIN_PORT; port < MIN_PORT + NPORTS; port++)
		nfree += !mesh_claims_use_port(a, (uint16_t)port, NULL);
	ck_assert_msg(nfree >= NPORTS / 8, "seed %d: ads leaves %d ports",
	    (int)seed, nfree);
}

static void
begin(void)
{
	a = agent_make(&e);
	a->cat.acl.enabled = true;
	a->cat.sidecar_min_port = MIN_PORT;
	a->cat.sidecar_max_port = MIN_PORT + NPORTS - 1;
	mesh_claims_enable(a, 1000);
	mesh_claims_loaded(a);
}

static void
end(void)
{
	effects_clear(&e);
	agent_free(a);
}

START_TEST(one_service_leaves_an_eighth_of_the_range)
{
	for (uint64_t seed = 1; seed <= NSEEDS; seed++) {
		begin();
		run(seed);
		end();
	}
}
END_TEST

/* Returns the CPU time to refuse a large sidecar for another service. */
static clock_t
cost_of_refusal(void)
{
	static char	json[100000];
	clock_t		start = clock();
	size_t		n;

	n = strlcpy(json, "{\"Name\":\"ads\",\"Connect\":{\"SidecarService\":{"
	    "\"Proxy\":{\"DestinationServiceName\":\"web\",\"Config\":{",
	    sizeof(json));
	for (int i = 0; i < 5000; i++)
		n += (size_t)snprintf(json + n, sizeof(json) - n, "\"%d\":1,",
		    i);
	(void)strlcat(json, "\"last\":1}}}}}", sizeof(json));
	ck_assert(!add("ads", json));
	ck_assert_int_eq(err.status, CALL_DENIED);
	return clock() - start;
}

START_TEST(reservations_do_not_multiply_the_cost_of_a_sidecar)
{
	char	json[200];
	clock_t	alone;

	begin();
	alone = cost_of_refusal();
	for (int i = 0; i < 1000; i++) {
		snprintf(json, sizeof(json), "{\"Name\":\"ads\",\"Port\":%d,"
		    "\"Kind\":\"connect-proxy\",\"Proxy\":{\"Config\":{"
		    "\"bind_address\":\"127.1.%d.%d\"},"
		    "\"DestinationServiceName\":\"ads\"}}", MIN_PORT, i / 250,
		    1 + i % 250);
		ck_assert_msg(add("ads", json), "%s", err.text);
	}
	agent_deregister_service(a, "ads", now);
	ck_assert_int_lt(cost_of_refusal(), 20 * alone);
	end();
}
END_TEST

UNIT_MAIN("catalogd_mesh_range", one_service_leaves_an_eighth_of_the_range,
    reservations_do_not_multiply_the_cost_of_a_sidecar)
