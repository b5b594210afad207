/*
 * Two services compete for one port, through their tokens, an administrator and
 * files.  While one is registered there, the other has access only as long as a
 * file or an administrator's registration gives it the port.  A stored
 * registration that the API never saw takes nothing from the other.
 */
#include "catalogd/agent/mesh_claims.h"
#include "checkd/mesh_guard.h"
#include "common/base/addr.h"
#include "common/base/rng.h"
#include "common/proxy/describe.h"
#include "tests/unit/catalogd_agent_unit.h"

#define NIDS		3	/* for each service */
#define NSEEDS		300
#define NSTEPS		60

enum origin { ABSENT, BY_TOKEN, BY_ADMINISTRATOR, BY_FILE };
enum shape { PORT, CHECK, SIDECAR, NSHAPES, INTRUDER };

struct instance {
	enum origin	 origin;
	enum shape	 shape;
	uint32_t	 variant;	/* of an INTRUDER */
};

static const char *const names[] = { "ads", "web" };

static struct agent	*a;
static struct effects	 e;
static struct instance	 instances[2][NIDS];
static const struct acl	*tokens[2], *manager;
static uint64_t		 now;

static enum rights_found
resolve(const char *secret, const struct acl **acl, void *arg)
{
	(void)arg;
	*acl = tokens[strcmp(secret, names[1]) == 0];
	return RIGHTS_KNOWN;
}

static const struct acl *
token_of(const char *name)
{
	struct acl_part		 part = { .name = name };
	const struct acl	*acl;
	char			 text[80], *why = NULL;

	snprintf(text, sizeof(text), "service \"%s\" { policy = \"write\" }",
	    name);
	part.rules = acl_rules_parse(text, ACL_SYNTAX_CURRENT, &why);
	acl = acl_new(name, &part, 1, ACL_DEFAULT_DENY);
	acl_rules_drop(part.rules);
	return acl;
}

static const char *
id_of(int who, int n)
{
	static char id[20];

	snprintf(id, sizeof(id), "%s-%d", names[who], n);
	return id;
}

/* Describes a sidecar that uses web's ports, or free ones, in any role. */
static void
describe_intruder(uint32_t variant, char *members, size_t size)
{
	static const int ports[] = { 8080, 9191, 22000 + NIDS, 7000 };

	snprintf(members, size, "\"Port\":%d,\"Kind\":\"connect-proxy\","
	    "\"Proxy\":{\"DestinationServiceName\":\"ads\",\"Config\":{"
	    "\"external\":%s},\"LocalServicePort\":%d,\"Upstreams\":[{"
	    "\"DestinationName\":\"db\",\"LocalBindPort\":%d}]}",
	    ports[variant & 3], (variant & 64) != 0 ? "true" : "false",
	    ports[variant >> 2 & 3], ports[variant >> 4 & 3]);
}

static void
define(int who, int n, const struct instance *it, struct service_def *def)
{
	const enum shape	 shape = it->shape;
	char			 members[250], json[350];

	if (shape == INTRUDER)
		describe_intruder(it->variant, members, sizeof(members));
	else if (shape == SIDECAR)
		snprintf(members, sizeof(members), "\"Port\":%d,\"Kind\":"
		    "\"connect-proxy\",\"Proxy\":{\"DestinationServiceName\":"
		    "\"%s\",\"LocalServicePort\":8080,\"Upstreams\":[{"
		    "\"DestinationName\":\"db\",\"LocalBindPort\":9191}]}",
		    22000 + who * NIDS + n, names[who]);
	else
		snprintf(members, sizeof(members), "\"Port\":8080%s",
		    shape == PORT ? "" : ",\"Check\":{\"Interval\":\"1s\","
		    "\"HTTP\":\"http://127.0.0.1:8080/\"}");
	snprintf(json, sizeof(json),
	    "{\"ID\":\"%s\",\"Name\":\"%s\",\"Token\":\"%s\",%s}",
	    id_of(who, n), names[who], names[who], members);
	from_json(&service_def_schema, json, def);
}

/* Registers an instance as the agent does when it starts or reloads. */
static void
load(int who, int n)
{
	const struct instance	*it = &instances[who][n];
	const struct check_def	**checks;
	struct service_def	 def;
	struct node_service	 svc;
	struct health_check	 chk = { 0 };
	struct check_def	 copy = { 0 };
	struct agent_error	 err;

	define(who, n, it, &def);
	if (it->origin == BY_FILE) {
		ck_assert_int_eq(agent_file_service(a, &def, now, &err), 0);
		schema_clear(&service_def_schema, &def);
		return;
	}
	service_def_resolve(&def, &svc);
	if (service_def_checks(&def, &checks) == 1) {
		service_check_resolve(&svc, checks[0], 0, 1, &chk);
		schema_copy(&check_def_schema, &copy, checks[0]);
	}
	ck_assert_int_eq(agent_restore_service(a, &svc, def.token, &err), 0);
	if (it->shape == CHECK)
		ck_assert_int_eq(agent_restore_check(a, &chk, &copy, def.token,
		    0, now, &err), 0);
	free(checks);
	schema_clear(&service_def_schema, &def);
}

static void
load_all(bool files)
{
	for (int who = 0; who < 2; who++)
		for (int n = 0; n < NIDS; n++)
			if (instances[who][n].origin != ABSENT &&
			    (instances[who][n].origin == BY_FILE) == files)
				load(who, n);
}

static void
start(const struct strs *record)
{
	a = agent_make(&e);
	a->cat.acl.enabled = a->cat.serve_sidecars = true;
	a->ops.token = resolve;
	mesh_claims_enable(a, 100);
	mesh_claims_recall(a, record);
	load_all(true);
	load_all(false);
	mesh_claims_loaded(a);
}

static void
restart(void)
{
	struct strs record = { 0 };

	mesh_claims_record(a, &record);
	effects_clear(&e);
	agent_free(a);
	start(&record);
	strs_clear(&record);
}

static void
remove_instance(int who, int n)
{
	if (instances[who][n].origin != ABSENT)
		agent_deregister_service(a, id_of(who, n), now);
	instances[who][n].origin = ABSENT;
}

static void
add_instance(int who, int n, struct instance it)
{
	struct agent_register	 r = { .replace_existing_checks = true };
	struct agent_error	 err;

	if (it.origin == BY_FILE) {
		remove_instance(who, n);
		instances[who][n] = it;
		load(who, n);
		return;
	}
	define(who, n, &it, &r.service);
	if (agent_register_service(a, &r, it.origin == BY_TOKEN ? tokens[who] :
	    manager, now, &err) == 0)
		instances[who][n] = it;
	schema_clear(&service_def_schema, &r.service);
}

static void
take_step(struct rng *rng)
{
	const int	 who = (int)rng_below(rng, 2);
	const int	 n = (int)rng_below(rng, NIDS);
	const uint32_t	 what = rng_below(rng, 16);
	struct instance	 it = { BY_TOKEN, rng_below(rng, NSHAPES), 0 };

	if (what < 8) {
		if (what < 2)
			it.origin = what == 0 ? BY_FILE : BY_ADMINISTRATOR;
		add_instance(who, n, it);
	} else if (what < 14)
		remove_instance(who, n);
	else if (what == 14)
		restart();
	else
		now += MESH_RESERVED_MS;
	(void)mesh_claims_run(a, ++now);
	mesh_claims_decide(a);
	effects_clear(&e);
}

/* Returns true if checkd would let the service send data to the port. */
static bool
can_check(int who)
{
	struct msg_check	 check = { .kind = CHECK_HTTP };
	struct mesh_guard	*guard = mesh_guard_new();
	struct sockaddr_storage	 address;
	struct mesh_ports	 ports;
	bool			 allowed;

	check.owner = check.service_id = xstrdup(names[who]);
	mesh_claims_list(a, &ports);
	mesh_guard_set(guard, &ports);
	ck_assert_int_eq(addr_parse("127.0.0.1:8080", 0, &address), 0);
	allowed = mesh_guard_refusal(guard, &check, &address) == NULL;
	mesh_guard_free(guard);
	free(check.owner);
	return allowed;
}

/* Finds out what proxyd would do for the sidecars of the service. */
static void
ask_proxy(int who, bool *connects, bool *listens)
{
	const struct local_service	*s;
	struct sidecar			 settings;
	struct strs			 problems = { 0 };

	*connects = *listens = false;
	for (int n = 0; n < NIDS; n++) {
		s = agent_service_find(a, id_of(who, n));
		if (s == NULL || instances[who][n].shape != SIDECAR)
			continue;
		sidecar_describe(&s->svc, "0.0.0.0", &settings, &problems);
		mesh_claims_restrict(a, s, &settings, &problems);
		*connects |= !str_empty(settings.target);
		*listens |= settings.upstreams.n > 0;
		schema_clear(&sidecar_schema, &settings);
	}
	strs_clear(&problems);
}

/* Counts the instances of at least that origin and that shape. */
static int
count(int who, enum origin origin, enum shape shape)
{
	int found = 0;

	for (int n = 0; n < NIDS; n++)
		found += instances[who][n].origin >= origin &&
		    instances[who][n].shape >= shape;
	return found;
}

static void
verify(int who, uint64_t seed, int step)
{
	bool connects, listens;

	ask_proxy(who, &connects, &listens);
	ck_assert_msg(count(!who, BY_TOKEN, PORT) == 0 ||
	    count(who, BY_ADMINISTRATOR, PORT) > 0 ||
	    !(connects || can_check(who)),
	    "seed %d, step %d: %s reaches the other's application", (int)seed,
	    step, names[who]);
	ck_assert_msg(count(!who, BY_TOKEN, SIDECAR) == 0 ||
	    count(who, BY_ADMINISTRATOR, SIDECAR) > 0 || !listens,
	    "seed %d, step %d: %s has the other's upstream", (int)seed, step,
	    names[who]);
	ck_assert_msg(count(who, BY_ADMINISTRATOR, PORT) == 0 || can_check(who),
	    "seed %d, step %d: %s has lost a privileged port", (int)seed, step,
	    names[who]);
}

static void
for_each_seed(void (*run)(struct rng *, uint64_t seed))
{
	const struct strs	 no_record = { 0 };
	struct rng		 rng;

	manager = acl_new_manager("");
	for (int who = 0; who < 2; who++)
		tokens[who] = token_of(names[who]);
	for (uint64_t seed = 1; seed <= NSEEDS; seed++) {
		rng_seed(&rng, seed);
		memset(instances, 0, sizeof(instances));
		start(&no_record);
		run(&rng, seed);
		agent_free(a);
	}
	for (int who = 0; who < 2; who++)
		acl_drop(tokens[who]);
	acl_drop(manager);
}

static void
compete(struct rng *rng, uint64_t seed)
{
	for (int step = 0; step < NSTEPS; step++) {
		take_step(rng);
		verify(0, seed, step);
		verify(1, seed, step);
	}
}

START_TEST(a_token_never_gains_the_port_of_another_service)
{
	for_each_seed(compete);
}
END_TEST

static void
deploy_web(void)
{
	static const struct instance web[] = {
		{ BY_TOKEN, SIDECAR, 0 }, { BY_TOKEN, CHECK, 0 }
	};

	for (int n = 0; n < (int)NELEM(web); n++) {
		remove_instance(1, n);
		add_instance(1, n, web[n]);
		ck_assert(instances[1][n].origin == BY_TOKEN);
	}
}

static void
intrude(struct rng *rng, uint64_t seed)
{
	bool connects, listens;

	deploy_web();
	for (int step = 0; step < NSTEPS / 3; step++) {
		const int	 n = (int)rng_below(rng, NIDS);
		const uint32_t	 what = rng_below(rng, 6);

		mesh_claims_decide(a);
		if (what < 3) {
			instances[0][n] = (struct instance){ BY_TOKEN, INTRUDER,
			    rng_below(rng, 128) };
			restart();
		} else if (what == 3)
			remove_instance(0, n);
		else if (what == 4)
			deploy_web();
		else
			now += MESH_RESERVED_MS;
		(void)mesh_claims_run(a, ++now);
		mesh_claims_decide(a);
		effects_clear(&e);
		ask_proxy(1, &connects, &listens);
		ck_assert_msg(connects && listens && can_check(1) &&
		    !can_check(0), "seed %d, step %d", (int)seed, step);
	}
}

START_TEST(a_stored_registration_takes_nothing_from_a_recorded_one)
{
	for_each_seed(intrude);
}
END_TEST

UNIT_MAIN("catalogd_mesh_owners",
    a_token_never_gains_the_port_of_another_service,
    a_stored_registration_takes_nothing_from_a_recorded_one)
