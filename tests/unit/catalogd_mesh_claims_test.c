/*
 * The owners of the mesh's ports: reservations, and stored registrations.
 */
#include <time.h>

#include "catalogd/agent/admission.h"
#include "catalogd/agent/mesh_claims.h"
#include "common/proxy/describe.h"
#include "tests/unit/catalogd_agent_unit.h"

#define PROXY(name, members) "{\"ID\":\"" name "\",\"Name\":\"" name "\","   \
	"\"Kind\":\"connect-proxy\",\"Port\":21000,\"Proxy\":{"		     \
	"\"DestinationServiceName\":\"" name "\"," members "}}"
#define UPSTREAM(name)	PROXY(name, "\"Upstreams\":[{\"DestinationName\":"   \
			"\"db\",\"LocalBindPort\":9191}]")
/* Another program serves it, so several can have the port 21000. */
#define FRONT(name)	PROXY(name, "\"LocalServicePort\":8080,"	     \
			"\"Config\":{\"external\":true}")

static struct effects	 e;
static enum rights_found found = RIGHTS_REFUSED;
static const struct acl	*rights;

static enum rights_found
resolve(const char *secret, const struct acl **acl, void *arg)
{
	(void)secret;
	(void)arg;
	*acl = rights;
	return found;
}

static struct agent *
begin(const struct strs *record)
{
	struct agent *a = agent_make(&e);

	a->cat.acl.enabled = true;
	a->ops.token = resolve;
	mesh_claims_enable(a, 100);
	if (record != NULL)
		mesh_claims_recall(a, record);
	return a;
}

static void
end(struct agent *a)
{
	effects_clear(&e);
	agent_free(a);
}

/* With the token "secret", each service gets a token of its own. */
static void
restore(struct agent *a, const char *json, const char *token)
{
	struct service_def	 def;
	struct node_service	 svc;
	struct agent_error	 err;

	from_json(&service_def_schema, json, &def);
	service_def_resolve(&def, &svc);
	if (strcmp(str_or(token, ""), "secret") == 0)
		token = def.name;
	ck_assert_int_eq(agent_restore_service(a, &svc, token, &err), 0);
	schema_clear(&service_def_schema, &def);
}

static void
count(const struct mesh_conflict *conflict, void *arg)
{
	ck_assert_str_eq(conflict->loser.id, "ads");
	ck_assert_str_eq(conflict->address, "127.0.0.1:8080");
	ck_assert_str_eq(conflict->rival.owner, "api");
	++*(int *)arg;
}

static bool
is_overruled(struct agent *a, uint64_t now)
{
	int n = 0;

	(void)mesh_claims_run(a, now);
	mesh_claims_decide(a);
	mesh_claims_each_conflict(a, count, &n);
	return n > 0;
}

/* Returns 0 if the API would accept the service from a token without rules. */
static int
admit_plain(struct agent *a, const char *json)
{
	const struct acl	*plain = acl_new("", NULL, 0, ACL_DEFAULT_DENY);
	struct service_def	 def;
	struct node_service	 svc;
	struct agent_error	 err;
	int			 rc;

	from_json(&service_def_schema, json, &def);
	service_def_resolve(&def, &svc);
	rc = mesh_claims_admit(a, &svc, NULL, 0, plain, &err);
	schema_clear(&node_service_schema, &svc);
	schema_clear(&service_def_schema, &def);
	acl_drop(plain);
	return rc;
}

START_TEST(an_upstream_is_reserved_for_ten_minutes)
{
	struct agent *a = begin(NULL);

	restore(a, UPSTREAM("web"), NULL);
	mesh_claims_loaded(a);
	agent_deregister_service(a, "web", 0);
	ck_assert_uint_eq(mesh_claims_run(a, 5), 5 + MESH_RESERVED_MS);
	ck_assert(mesh_claims_use_port(a, 21000, "db"));
	ck_assert(!mesh_claims_use_port(a, 21000, "web"));
	(void)mesh_claims_run(a, 4 + MESH_RESERVED_MS);
	ck_assert(mesh_claims_use_port(a, 9191, "db"));
	ck_assert(mesh_claims_run(a, 5 + MESH_RESERVED_MS) == AGENT_NEVER);
	ck_assert(!mesh_claims_use_port(a, 9191, "db"));
	end(a);
}
END_TEST

START_TEST(a_listener_cannot_return_to_a_port_that_is_now_in_use)
{
	struct strs	 record = { 0 };
	struct agent	*a;

	strs_add(&record, "current plain upstream 127.0.0.1:9191 ads");
	strs_add(&record, "current plain registered [::]:9191 db");
	a = begin(&record);
	strs_clear(&record);
	found = RIGHTS_REFUSED;
	restore(a, UPSTREAM("ads"), "secret");
	restore(a, "{\"Name\":\"db\",\"Port\":9191}", "secret");
	mesh_claims_loaded(a);
	agent_deregister_service(a, "ads", 0);
	(void)mesh_claims_run(a, 1);
	ck_assert_int_eq(admit_plain(a, UPSTREAM("ads")), 0);
	(void)mesh_claims_run(a, 1 + MESH_RESERVED_MS);
	ck_assert_int_eq(admit_plain(a, UPSTREAM("ads")), -1);
	end(a);
}
END_TEST

/* Its callers' proxies would connect to the other service's application. */
START_TEST(a_proxy_cannot_register_the_local_service_of_another)
{
	static const char *const members[] = {
		"\"Config\":{\"bind_port\":22000}",
		"\"Config\":{\"bind_address\":\"127.0.0.2\"}",
		"\"LocalServiceAddress\":\"10.0.9.9\",\"LocalServicePort\":8080,"
		    "\"Config\":{\"bind_port\":22000}",
		"\"Upstreams\":[{\"DestinationName\":\"db\",\"LocalBindPort\":"
		    "8080,\"LocalBindAddress\":\"127.0.0.2\"}],"
		    "\"Config\":{\"bind_port\":22000}"
	};
	struct agent	*a = begin(NULL);
	char		 json[400];

	restore(a, FRONT("api"), NULL);
	mesh_claims_loaded(a);
	for (size_t i = 0; i < NELEM(members); i++)
		for (int port = 8080; port <= 8081; port++) {
			(void)snprintf(json, sizeof(json), "{\"Name\":\"ads\","
			    "\"Kind\":\"connect-proxy\",\"Address\":"
			    "\"127.0.0.1\",\"Port\":%d,\"Proxy\":{"
			    "\"DestinationServiceName\":\"ads\",%s}}", port,
			    members[i]);
			ck_assert_msg((admit_plain(a, json) == 0) ==
			    (port == 8081), "%s", json);
		}
	end(a);
}
END_TEST

START_TEST(a_token_cannot_choose_the_automatic_port_of_a_file)
{
	struct agent		*a = begin(NULL);
	struct service_def	 def;
	struct agent_error	 err;

	a->ops.token = NULL;
	a->cat.serve_sidecars = true;
	a->cat.sidecar_min_port = 21000;
	a->cat.sidecar_max_port = 21255;
	from_json(&service_def_schema,
	    "{\"Name\":\"ads\",\"Connect\":{\"SidecarService\":{}}}", &def);
	mesh_claims_loaded(a);
	restore(a, UPSTREAM("api"), NULL);
	(void)mesh_claims_run(a, 0);
	restore(a, "{\"Name\":\"ads-sidecar-proxy\",\"Address\":\"10.0.9.9\","
	    "\"Port\":21000}", NULL);
	ck_assert_int_eq(agent_file_sidecar(a, &def, 0, &err), 0);
	ck_assert_int_eq(agent_service_find(a, "ads-sidecar-proxy")->svc.port,
	    21001);

	/* A later claim does not move a sidecar that has its port. */
	ck_assert(agent_record_ports(a));
	agent_service_find(a, "ads-sidecar-proxy")->source = AGENT_REMOTE;
	restore(a, "{\"Name\":\"db\",\"Port\":21001}", NULL);
	ck_assert_int_eq(agent_file_sidecar(a, &def, 0, &err), 0);
	ck_assert_int_eq(agent_service_find(a, "ads-sidecar-proxy")->svc.port,
	    21001);
	schema_clear(&service_def_schema, &def);
	end(a);
}
END_TEST

START_TEST(an_application_behind_a_wildcard_is_protected_from_checks)
{
	struct agent		*a = begin(NULL);
	struct mesh_ports	 list = { 0 };
	size_t			 n = 0;

	restore(a, PROXY("web", "\"LocalServiceAddress\":\"0.0.0.0\","
	    "\"LocalServicePort\":8080"), NULL);
	mesh_claims_loaded(a);
	mesh_claims_decide(a);
	mesh_claims_list(a, &list);
	for (size_t i = 0; i < list.ports.n; i++)
		n += list.ports.item[i].use == MESH_PORT_APPLICATION;
	ck_assert_uint_eq(n, 1);
	schema_clear(&mesh_ports_schema, &list);
	end(a);
}
END_TEST

START_TEST(the_largest_owner_loses_its_reservations)
{
	struct strs	 record = { 0 };
	struct agent	*a;

	strs_add(&record, "reserved plain upstream 127.0.0.1:9191 web");
	strs_add(&record, "reserved plain upstream 127.0.0.1:9192");
	for (int port = 10000; port < 12000; port++)
		xasprintf(VEC_ADD(&record),
		    "reserved plain upstream 127.0.0.1:%d ads", port);
	a = begin(&record);
	mesh_claims_loaded(a);
	ck_assert(mesh_claims_use_port(a, 9191, "db"));
	ck_assert(!mesh_claims_use_port(a, 9192, "db"));
	ck_assert(!mesh_claims_use_port(a, 10000, "db"));
	ck_assert(mesh_claims_use_port(a, 11999, "db"));
	strs_clear(&record);
	end(a);
}
END_TEST

static struct agent *
begin_with_conflict(const struct strs *record)
{
	struct agent *a = begin(record);

	found = RIGHTS_ASKING;
	restore(a, FRONT("api"), NULL);
	restore(a, FRONT("ads"), "secret");
	mesh_claims_loaded(a);
	return a;
}

START_TEST(the_token_decides_where_there_is_no_record)
{
	struct strs	 record = { 0 };
	struct agent	*a;

	for (int manager = 1; manager >= 0; manager--) {
		a = begin_with_conflict(NULL);
		ck_assert(is_overruled(a, 0));
		found = RIGHTS_KNOWN;
		rights = manager ? acl_new_manager("") :
		    acl_new("", NULL, 0, ACL_DEFAULT_DENY);
		ck_assert(is_overruled(a, 1000) == !manager);
		if (!manager)
			mesh_claims_record(a, &record);
		acl_drop(rights);
		end(a);
	}
	a = begin_with_conflict(&record);
	ck_assert(is_overruled(a, 0));
	/* The winner keeps the port during a deployment, and no longer. */
	agent_deregister_service(a, "api", 0);
	ck_assert(is_overruled(a, 0));
	ck_assert(!is_overruled(a, MESH_RESERVED_MS));
	strs_clear(&record);
	end(a);
}
END_TEST

START_TEST(only_an_upgrade_presumes_root)
{
	struct strs	 record = { 0 };
	struct agent	*a = begin(NULL);

	found = RIGHTS_ASKING;
	restore(a, FRONT("api"), NULL);
	mesh_claims_loaded(a);
	ck_assert(!is_overruled(a, 0));
	mesh_claims_record(a, &record);
	/* This claim arises without a request while the agent runs. */
	restore(a, FRONT("ads"), "made-up");
	ck_assert(is_overruled(a, 0));
	end(a);

	/* A crash has kept it out of the record. */
	a = begin(&record);
	restore(a, FRONT("api"), NULL);
	restore(a, FRONT("ads"), NULL);
	mesh_claims_loaded(a);
	ck_assert(is_overruled(a, 0));
	strs_clear(&record);
	end(a);
}
END_TEST

#define APPLICATION	"{\"Name\":\"api\",\"Port\":8080}"

START_TEST(a_stored_claim_that_is_not_in_the_record_takes_no_port)
{
	struct strs	 record = { 0 };
	struct agent	*a;

	found = RIGHTS_REFUSED;
	strs_add(&record, "current plain target 127.0.0.1:8080 api");
	strs_add(&record, "current plain registered [::]:21000 api");
	for (int start = 0; start < 2; start++) {
		a = begin(&record);
		restore(a, FRONT("ads"), "secret");
		restore(a, FRONT("api"), "secret");
		mesh_claims_loaded(a);
		ck_assert(is_overruled(a, 0));
		strs_clear(&record);
		mesh_claims_record(a, &record);
		agent_deregister_service(a, "api", 0);
		ck_assert(is_overruled(a, 1));
		(void)mesh_claims_run(a, 1 + MESH_RESERVED_MS);
		ck_assert(!is_overruled(a, 2000 + MESH_RESERVED_MS));
		ck_assert(mesh_claims_use_port(a, 8080, NULL));
		end(a);
	}
	strs_clear(&record);
}
END_TEST

START_TEST(an_upgrade_closes_an_application_even_on_a_shared_port)
{
	struct agent *a;

	found = RIGHTS_REFUSED;
	for (int registered = 0; registered < 2; registered++) {
		a = begin(NULL);
		restore(a, FRONT("ads"), "secret");
		restore(a, APPLICATION, "secret");
		if (registered)
			restore(a, "{\"ID\":\"host\",\"Name\":\"ads\","
			    "\"Port\":8080}", "secret");
		mesh_claims_loaded(a);
		ck_assert(is_overruled(a, 0));
		end(a);
	}
}
END_TEST

#define SERVED(name, port)	"{\"Name\":\"" name "\",\"Port\":" port ","   \
	"\"Kind\":\"connect-proxy\",\"Proxy\":{\"DestinationServiceName\":"  \
	"\"" name "\",\"Upstreams\":[{\"DestinationName\":\"db\","	     \
	"\"LocalBindPort\":8080}]}}"

static void
count_any(const struct mesh_conflict *conflict, void *arg)
{
	ck_assert_str_eq(conflict->address, "127.0.0.1:8080");
	++*(int *)arg;
}

/* Returns how many sidecars cannot listen after an upgrade and a restart. */
static int
conflicts_with_an_upstream(const char *other)
{
	struct strs	 record = { 0 };
	struct agent	*a;
	int		 n[2] = { 0 };

	found = RIGHTS_REFUSED;
	for (int start = 0; start < 2; start++) {
		a = begin(start == 0 ? NULL : &record);
		a->cat.serve_sidecars = true;
		a->cat.sidecar_min_port = 21000;
		a->cat.sidecar_max_port = 21255;
		restore(a, SERVED("ads", "21000"), "secret");
		restore(a, other, "secret");
		mesh_claims_loaded(a);
		mesh_claims_each_conflict(a, count_any, &n[start]);
		mesh_claims_record(a, &record);
		end(a);
	}
	strs_clear(&record);
	ck_assert_int_eq(n[0], n[1]);
	return n[0];
}

START_TEST(an_upgrade_gives_a_contested_port_to_no_listener)
{
	ck_assert_int_eq(conflicts_with_an_upstream(SERVED("web", "21001")), 2);
	ck_assert_int_eq(conflicts_with_an_upstream(APPLICATION), 1);
	ck_assert_int_eq(conflicts_with_an_upstream("{\"Name\":\"web\","
	    "\"Kind\":\"connect-proxy\",\"Port\":21001,\"Proxy\":{\"Config\":"
	    "{\"external\":true},\"DestinationServiceName\":\"web\","
	    "\"Upstreams\":[{\"DestinationName\":\"db\",\"LocalBindPort\":"
	    "8080}]}}"), 2);
	ck_assert_int_eq(conflicts_with_an_upstream("{\"Name\":\"web\","
	    "\"Port\":21000}"), 0);
}
END_TEST

START_TEST(an_outdated_record_gives_a_contested_port_to_no_listener)
{
	const struct strs	 record = { 0 };
	struct agent		*a = begin(&record);
	int			 n = 0;

	found = RIGHTS_REFUSED;
	a->cat.serve_sidecars = true;
	restore(a, SERVED("ads", "21000"), "secret");
	restore(a, SERVED("web", "21001"), "secret");
	mesh_claims_loaded(a);
	mesh_claims_each_conflict(a, count_any, &n);
	ck_assert_int_eq(n, 2);
	end(a);
}
END_TEST

START_TEST(an_upgrade_keeps_a_public_port_from_a_local_service)
{
	struct agent *a = begin(NULL);

	found = RIGHTS_REFUSED;
	restore(a, "{\"Name\":\"ads\",\"Kind\":\"connect-proxy\",\"Port\":8080,"
	    "\"Address\":\"127.0.0.1\",\"Proxy\":{\"LocalServicePort\":1,"
	    "\"DestinationServiceName\":\"ads\"}}", "secret");
	restore(a, FRONT("api"), "secret");
	mesh_claims_loaded(a);
	ck_assert(is_overruled(a, 0));
	end(a);
}
END_TEST

START_TEST(a_stored_sidecar_that_a_file_replaces_reserves_nothing)
{
	struct agent		*a = begin(NULL);
	struct service_def	 def;
	struct agent_error	 err;

	found = RIGHTS_REFUSED;
	a->ops.token = NULL;
	from_json(&service_def_schema, "{\"Name\":\"ads\",\"Connect\":"
	    "{\"SidecarService\":{\"Port\":1}}}",
	    &def);
	ck_assert_int_eq(agent_file_service(a, &def, 0, &err), 0);
	restore(a, PROXY("ads-sidecar-proxy", "\"LocalServicePort\":8080"),
	    "secret");
	ck_assert(mesh_claims_use_port(a, 8080, "api"));
	ck_assert_int_eq(agent_file_sidecar(a, &def, 0, &err), 0);
	mesh_claims_loaded(a);
	ck_assert(!mesh_claims_use_port(a, 8080, "api"));
	schema_clear(&service_def_schema, &def);
	end(a);
}
END_TEST

START_TEST(an_upgrade_protects_a_port_that_only_a_check_names)
{
	struct agent		*a;
	struct health_check	 chk;
	struct check_def	 def;
	struct agent_error	 err;

	found = RIGHTS_REFUSED;
	for (int registered = 0; registered < 2; registered++) {
		int n = 0;

		a = begin(NULL);
		restore(a, FRONT("web"), "secret");
		if (registered)
			restore(a, "{\"ID\":\"w\",\"Name\":\"web\","
			    "\"Port\":8080}", "secret");
		restore(a, "{\"Name\":\"api\"}", "secret");
		from_json(&health_check_schema, "{\"CheckID\":\"c\","
		    "\"Name\":\"c\",\"ServiceID\":\"api\"}", &chk);
		from_json(&check_def_schema, "{\"Interval\":\"1s\","
		    "\"HTTP\":\"http://127.0.0.1:8080/\"}", &def);
		ck_assert_int_eq(agent_restore_check(a, &chk, &def, "api", 0, 0,
		    &err), 0);
		mesh_claims_loaded(a);
		mesh_claims_each_conflict(a, count_any, &n);
		ck_assert_int_eq(n, registered ? 1 : 2);
		end(a);
	}
}
END_TEST

START_TEST(the_owner_of_too_many_automatic_ports_is_named)
{
	struct agent	*a = begin(NULL);
	char		 json[100];

	found = RIGHTS_ASKING;
	a->cat.sidecar_min_port = 21000;
	a->cat.sidecar_max_port = 21015;
	for (int port = 21001; port <= 21015; port++) {
		ck_assert_ptr_null(mesh_claims_over_budget(a));
		snprintf(json, sizeof(json), "{\"ID\":\"%d\",\"Name\":\"ads\","
		    "\"Address\":\"192.0.2.1\",\"Port\":%d}", port, port);
		restore(a, json, "secret");
	}
	ck_assert_pstr_eq(mesh_claims_over_budget(a), "ads");
	end(a);
}
END_TEST

START_TEST(the_owner_of_too_many_stored_sidecars_is_named)
{
	struct agent	*a = begin(NULL);
	char		 json[200];

	restore(a, UPSTREAM("web"), "secret");
	mesh_claims_loaded(a);
	ck_assert_ptr_null(mesh_claims_over_budget(a));
	/* All would fit, but they would leave no reserve. */
	for (int port = 1000; port < 1090; port++) {
		snprintf(json, sizeof(json), "{\"ID\":\"%d\",\"Name\":\"ads\","
		    "\"Kind\":\"connect-proxy\",\"Port\":%d,\"Proxy\":"
		    "{\"DestinationServiceName\":\"ads\"}}", port, port);
		restore(a, json, "secret");
	}
	mesh_claims_decide(a);
	ck_assert_pstr_eq(mesh_claims_over_budget(a), "ads");
	end(a);
}
END_TEST

/* Returns the number of conflicts between a file and the stored services. */
static int
audit(const char *in_file, const char *stored, const char *also_stored)
{
	struct agent		*a = begin(NULL);
	struct service_def	 def;
	struct agent_error	 err;
	int			 n = 0;

	found = RIGHTS_ASKING;
	a->cat.serve_sidecars = true;
	strs_add(&a->cat.listeners, "127.0.0.1:8500");
	admission_restore_unknown(a);
	from_json(&service_def_schema, in_file, &def);
	ck_assert_int_eq(agent_file_service(a, &def, 0, &err), 0);
	restore(a, stored, "secret");
	if (also_stored != NULL)
		restore(a, also_stored, "secret");
	mesh_claims_loaded(a);
	mesh_claims_audit(a, count_any, &n);
	schema_clear(&service_def_schema, &def);
	end(a);
	return n;
}

START_TEST(an_audit_finds_what_the_api_would_accept_in_no_order)
{
	ck_assert_int_eq(audit("{\"Name\":\"web\",\"Check\":{\"Interval\":"
	    "\"1s\",\"HTTP\":\"http://127.0.0.1:8080/\"}}",
	    FRONT("ads"), "{\"ID\":\"a\",\"Name\":\"ads\",\"Port\":8080}"), 1);
	/* A conflict with the agent does not hide the next one. */
	ck_assert_int_eq(audit(APPLICATION, PROXY("ads", "\"Upstreams\":["
	    "{\"DestinationName\":\"a\",\"LocalBindPort\":8500},"
	    "{\"DestinationName\":\"b\",\"LocalBindPort\":8080}]"), NULL), 1);
	/* The API accepts these if the upstream comes first. */
	ck_assert_int_eq(audit("{\"Name\":\"db\",\"Address\":\"192.0.2.1\","
	    "\"Port\":9191}", UPSTREAM("web"), NULL), 0);
	ck_assert_int_eq(audit(APPLICATION,
	    "{\"Name\":\"site\",\"Port\":8080}", NULL), 0);
}
END_TEST

/* Returns the port of a file's sidecar after a start with a stored service. */
static int64_t
port_after_start(const struct strs *record, const char *stored)
{
	struct agent		*a = begin(record);
	struct int_pair		*recorded = VEC_ADD(&a->file_ports);
	struct service_def	 def;
	struct agent_error	 err;
	int64_t			 port;

	a->ops.token = NULL;
	a->cat.sidecar_min_port = 21000;
	a->cat.sidecar_max_port = 21255;
	*recorded = (struct int_pair){ xstrdup("web-sidecar-proxy"), 21000 };
	from_json(&service_def_schema,
	    "{\"Name\":\"web\",\"Connect\":{\"SidecarService\":{}}}", &def);
	restore(a, stored, "secret");
	ck_assert_int_eq(agent_file_sidecar(a, &def, 0, &err), 0);
	port = agent_service_find(a, "web-sidecar-proxy")->svc.port;
	schema_clear(&service_def_schema, &def);
	end(a);
	return port;
}

START_TEST(a_token_cannot_move_the_sidecar_of_a_file)
{
	const char	*elsewhere = "{\"Name\":\"ads\",\"Port\":21000,"
			    "\"Address\":\"192.0.2.1\"}";
	struct strs	 record = { 0 };

	ck_assert_int_eq(port_after_start(NULL, elsewhere), 21000);
	ck_assert_int_eq(port_after_start(NULL, "{\"ID\":\"web-sidecar-proxy\","
	    "\"Name\":\"ads\",\"Port\":21001,\"Address\":\"fd00::1\"}"), 21000);
	ck_assert_int_eq(port_after_start(NULL, "{\"ID\":\"web-sidecar-proxy\","
	    "\"Name\":\"web\",\"Port\":21001}"), 21000);
	strs_add(&record, "current plain registered 192.0.2.1:21000 ads");
	/* The sidecar had left the port, so it must not take it back. */
	ck_assert_int_eq(port_after_start(&record, elsewhere), 21001);
	strs_add(&record, "current privileged public 0.0.0.0:21000 web");
	ck_assert_int_eq(port_after_start(&record, elsewhere), 21000);
	strs_clear(&record);
}
END_TEST

START_TEST(the_kept_checks_of_a_pair_count_together_in_the_range)
{
	struct agent		*a = begin(NULL);
	struct service_def	 defs[2];
	struct health_check	 chk;
	struct check_def	 def;
	struct agent_error	 err;
	char			 json[100];

	a->cat.sidecar_min_port = 21000;
	a->cat.sidecar_max_port = 21015;
	for (int i = 0; i < 16; i++) {
		if (i < 2) {
			snprintf(json, sizeof(json), "{\"ID\":\"%d\","
			    "\"Name\":\"ads\"}", i);
			restore(a, json, "secret");
			from_json(&service_def_schema, json, &defs[i]);
			str_set(&defs[i].address, "192.0.2.1");
		}
		snprintf(json, sizeof(json), "{\"CheckID\":\"%d\",\"Name\":"
		    "\"c\",\"ServiceID\":\"%d\"}", i, i % 2);
		from_json(&health_check_schema, json, &chk);
		snprintf(json, sizeof(json), "{\"Interval\":\"1s\","
		    "\"TCP\":\"192.0.2.1:%d\"}", 21000 + i);
		from_json(&check_def_schema, json, &def);
		ck_assert_int_eq(agent_restore_check(a, &chk, &def, "ads", 0, 0,
		    &err), 0);
	}
	mesh_claims_loaded(a);
	ck_assert_int_eq(mesh_claims_admit_pair(a, &defs[0], &defs[1], &err),
	    -1);
	schema_clear(&service_def_schema, &defs[0]);
	schema_clear(&service_def_schema, &defs[1]);
	end(a);
}
END_TEST

START_TEST(a_file_keeps_the_upstreams_of_a_sidecar_without_a_port)
{
	struct agent		*a = begin(NULL);
	struct service_def	 def;
	struct agent_error	 err;

	found = RIGHTS_REFUSED;
	a->cat.sidecar_min_port = a->cat.sidecar_max_port = 21000;
	restore(a, "{\"Name\":\"api\",\"Port\":21000}", "secret");
	mesh_claims_loaded(a);
	from_json(&service_def_schema, "{\"Name\":\"web\",\"Connect\":{"
	    "\"SidecarService\":{\"Proxy\":{\"Upstreams\":[{"
	    "\"DestinationName\":\"db\",\"LocalBindPort\":9191}]}}}}", &def);
	a->ops.token = NULL;
	ck_assert_int_eq(agent_file_service(a, &def, 0, &err), 0);
	ck_assert_int_eq(agent_file_sidecar(a, &def, 0, &err), -1);
	(void)mesh_claims_run(a, 1);
	(void)mesh_claims_run(a, 1 + MESH_RESERVED_MS);
	ck_assert(mesh_claims_use_port(a, 9191, NULL));

	/* The claim ends when the file no longer has the sidecar. */
	schema_clear(&service_def_schema, &def);
	from_json(&service_def_schema, "{\"Name\":\"web\"}", &def);
	ck_assert_int_eq(agent_file_sidecar(a, &def, 0, &err), 0);
	ck_assert(!mesh_claims_use_port(a, 9191, NULL));
	schema_clear(&service_def_schema, &def);
	end(a);
}
END_TEST

START_TEST(a_sidecar_returns_to_its_port_in_a_full_range)
{
	const struct acl	*web;
	struct acl_part		 part = { .name = "web" };
	char			*why = NULL;
	struct agent		*a = begin(NULL);
	struct agent_register	 r = { 0 };
	struct agent_error	 err;

	part.rules = acl_rules_parse("service_prefix \"web\" "
	    "{ policy = \"write\" }", ACL_SYNTAX_CURRENT, &why);
	web = acl_new("web", &part, 1, ACL_DEFAULT_DENY);
	found = RIGHTS_REFUSED;
	a->cat.sidecar_min_port = a->cat.sidecar_max_port = 21000;
	restore(a, UPSTREAM("web"), "secret");
	restore(a, "{\"Name\":\"ads\",\"Port\":21000,"
	    "\"Address\":\"192.0.2.1\"}", "secret");
	mesh_claims_loaded(a);
	agent_deregister_service(a, "web", 0);
	from_json(&service_def_schema,
	    "{\"Name\":\"web\",\"Connect\":{\"SidecarService\":{}}}",
	    &r.service);
	ck_assert_msg(agent_register_service(a, &r, web, 0, &err) == 0, "%s",
	    err.text);
	ck_assert_int_eq(agent_service_find(a, "web-sidecar-proxy")->svc.port,
	    21000);
	schema_clear(&service_def_schema, &r.service);
	acl_rules_drop(part.rules);
	acl_drop(web);
	end(a);
}
END_TEST

START_TEST(a_deployment_does_not_hand_a_contested_port_over)
{
	struct strs	 record = { 0 };
	struct agent	*a = begin(NULL);
	int		 n = 0;

	a->cat.serve_sidecars = true;
	restore(a, SERVED("ads", "21000"), "secret");
	restore(a, SERVED("web", "21001"), "secret");
	mesh_claims_loaded(a);
	agent_deregister_service(a, "web", 0);
	mesh_claims_record(a, &record);
	end(a);

	a = begin(&record);
	a->cat.serve_sidecars = true;
	restore(a, SERVED("ads", "21000"), "secret");
	mesh_claims_loaded(a);
	for (uint64_t now = 1; now < 3 * MESH_RESERVED_MS;
	    now += MESH_RESERVED_MS) {
		(void)mesh_claims_run(a, now);
		mesh_claims_decide(a);
		n = 0;
		mesh_claims_each_conflict(a, count_any, &n);
		ck_assert(now > MESH_RESERVED_MS || n == 1);
	}
	ck_assert_int_eq(n, 0);
	strs_clear(&record);
	end(a);
}
END_TEST

START_TEST(a_service_returns_to_a_contested_port_without_winning_it)
{
	const struct acl	*web;
	struct acl_part		 part = { .name = "web" };
	struct agent		*a = begin(NULL);
	struct agent_register	 r = { 0 };
	struct agent_error	 err;
	char			*why = NULL;
	int			 n = 0;

	part.rules = acl_rules_parse("service \"web\" { policy = \"write\" }",
	    ACL_SYNTAX_CURRENT, &why);
	web = acl_new("web", &part, 1, ACL_DEFAULT_DENY);
	a->cat.serve_sidecars = true;
	restore(a, SERVED("ads", "21000"), "secret");
	restore(a, SERVED("web", "21001"), "secret");
	mesh_claims_loaded(a);
	agent_deregister_service(a, "web", 0);
	from_json(&service_def_schema, SERVED("web", "21001"), &r.service);
	ck_assert_int_eq(agent_register_service(a, &r, web, 0, &err), 0);
	for (uint64_t i = 0; i < 3; i++)
		(void)mesh_claims_run(a, 1 + i * MESH_RESERVED_MS);
	mesh_claims_decide(a);
	mesh_claims_each_conflict(a, count_any, &n);
	ck_assert_int_eq(n, 2);
	schema_clear(&service_def_schema, &r.service);
	acl_rules_drop(part.rules);
	acl_drop(web);
	end(a);
}
END_TEST

START_TEST(a_registered_port_does_not_open_the_application_of_a_sidecar)
{
	struct agent	*a = begin(NULL);
	int		 n = 0;

	restore(a, FRONT("api"), "secret");
	restore(a, FRONT("ads"), "secret");
	restore(a, "{\"ID\":\"a\",\"Name\":\"ads\",\"Port\":8080}", "secret");
	mesh_claims_loaded(a);
	mesh_claims_each_conflict(a, count_any, &n);
	ck_assert_int_eq(n, 2);
	end(a);
}
END_TEST

START_TEST(checkd_guards_a_contested_upstream_of_another_program)
{
	struct agent		*a = begin(NULL);
	struct mesh_ports	 list;
	size_t			 n = 0;

	restore(a, UPSTREAM("ads"), "secret");
	restore(a, UPSTREAM("web"), "secret");
	mesh_claims_loaded(a);
	mesh_claims_list(a, &list);
	for (size_t i = 0; i < list.ports.n; i++)
		n += list.ports.item[i].use == MESH_PORT_OTHER_UPSTREAM &&
		    list.ports.item[i].reserved;
	ck_assert_uint_eq(n, 2);
	schema_clear(&mesh_ports_schema, &list);
	end(a);
}
END_TEST

START_TEST(an_upgrade_protects_an_application_with_a_host_name)
{
	struct agent	*a;
	int		 n;

	for (int sidecar = 0; sidecar < 2; sidecar++) {
		a = begin(NULL);
		restore(a, FRONT("ads"), "secret");
		restore(a, "{\"ID\":\"a\",\"Name\":\"ads\",\"Port\":8080}",
		    "secret");
		restore(a, "{\"ID\":\"b\",\"Name\":\"api\",\"Port\":8080,"
		    "\"Address\":\"api.test\"}", "secret");
		if (sidecar)
			restore(a, FRONT("api"), "secret");
		mesh_claims_loaded(a);
		n = 0;
		mesh_claims_each_conflict(a, count_any, &n);
		/* Without a sidecar, api may be on another host. */
		ck_assert_int_eq(n, 2 * sidecar);
		end(a);
	}
}
END_TEST

START_TEST(services_with_one_token_share_a_port_without_a_server)
{
	struct agent *a = begin(NULL);

	found = RIGHTS_ASKING;
	restore(a, FRONT("ads"), "shared");
	restore(a, APPLICATION, "shared");
	mesh_claims_loaded(a);
	ck_assert(!is_overruled(a, 0));
	end(a);
}
END_TEST

#define ON_NETWORK	PROXY("web", "\"Upstreams\":[{\"DestinationName\":"  \
			"\"db\",\"LocalBindAddress\":\"0.0.0.0\","	     \
			"\"LocalBindPort\":9191}]")

/* Returns true if proxyd may bind the upstream after the restart. */
static bool
binds_network_upstream(bool had_proxyd)
{
	struct strs		 record = { 0 }, problems = { 0 };
	struct local_service	*s;
	struct sidecar		 settings;
	struct agent		*a = NULL;
	bool			 binds;

	found = RIGHTS_REFUSED;
	for (int start = 0; start < 2; start++) {
		if (a != NULL)
			end(a);
		a = begin(NULL);
		a->cat.serve_sidecars = had_proxyd || start == 1;
		if (start == 1)
			mesh_claims_recall(a, &record);
		restore(a, ON_NETWORK, "secret");
		mesh_claims_loaded(a);
		mesh_claims_record(a, &record);
	}
	s = agent_service_find(a, "web");
	sidecar_describe(&s->svc, "::", &settings, &problems);
	mesh_claims_restrict(a, s, &settings, &problems);
	binds = settings.upstreams.n == 1;
	ck_assert(mesh_claims_use_port(a, 9191, NULL));
	schema_clear(&sidecar_schema, &settings);
	strs_clear(&problems);
	strs_clear(&record);
	end(a);
	return binds;
}

START_TEST(turning_proxyd_on_validates_upstreams_on_the_network)
{
	ck_assert(!binds_network_upstream(false));
	ck_assert(binds_network_upstream(true));
}
END_TEST

static void
note_rival(const struct mesh_conflict *conflict, void *arg)
{
	if (strcmp(conflict->loser.id, "web") == 0)
		*(const char **)arg = str_or(conflict->rival.owner, "none");
}

/* Address translation can send the callers of any address to this host. */
START_TEST(an_upgrade_reports_every_upstream_on_the_network)
{
	for (int with_db = 0; with_db < 2; with_db++) {
		struct agent	*a = begin(NULL);
		const char	*audited = NULL, *lost_to = NULL;

		found = RIGHTS_ASKING;
		a->cat.serve_sidecars = true;
		restore(a, PROXY("web", "\"Upstreams\":[{\"DestinationName\":"
		    "\"web\",\"LocalBindAddress\":\"10.0.9.2\","
		    "\"LocalBindPort\":5432}]"), "secret");
		if (with_db)
			restore(a, "{\"Name\":\"db\",\"Address\":"
			    "\"203.0.113.5\",\"Port\":5432}", "secret");
		mesh_claims_loaded(a);
		mesh_claims_each_conflict(a, note_rival, &lost_to);
		ck_assert_pstr_eq(lost_to, with_db ? "db" : NULL);
		mesh_claims_audit(a, note_rival, &audited);
		ck_assert_pstr_eq(audited, with_db ? "db" : "none");
		end(a);
	}
}
END_TEST

START_TEST(an_upgrade_reports_a_sidecar_in_front_of_the_agent)
{
	struct agent	*a = begin(NULL);
	const char	*audited = NULL;

	found = RIGHTS_ASKING;
	strs_add(&a->cat.listeners, "127.0.0.1:8080");
	restore(a, FRONT("web"), "secret");
	mesh_claims_loaded(a);
	mesh_claims_audit(a, note_rival, &audited);
	ck_assert_pstr_eq(audited, "none");
	end(a);
}
END_TEST

START_TEST(a_tagged_address_on_this_host_is_claimed_on_any_port)
{
	struct agent *a = begin(NULL);

	restore(a, "{\"Name\":\"db\",\"Address\":\"10.0.9.3\",\"Port\":8080,"
	    "\"TaggedAddresses\":{\"own\":{\"Address\":\"127.0.0.1\","
	    "\"Port\":8080}}}", NULL);
	mesh_claims_loaded(a);
	ck_assert_int_eq(admit_plain(a, FRONT("ads")), -1);
	end(a);
}
END_TEST

START_TEST(a_sidecar_has_its_public_port_before_proxyd_is_turned_on)
{
	struct agent *a = begin(NULL);

	found = RIGHTS_REFUSED;
	restore(a, UPSTREAM("web"), "secret");
	mesh_claims_loaded(a);
	ck_assert_int_eq(admit_plain(a, "{\"Name\":\"ads\",\"Port\":21000}"),
	    -1);
	end(a);
}
END_TEST

START_TEST(a_later_port_does_not_keep_a_token_from_renewing_a_listener)
{
	static const char *const later[] = {
		"{\"Name\":\"ads\",\"Address\":\"192.0.2.1\",\"Port\":21000}",
		"{\"Name\":\"ads\",\"Address\":\"192.0.2.1\",\"Port\":9191}"
	};
	struct agent *a;

	for (size_t i = 0; i < NELEM(later); i++) {
		a = begin(NULL);
		a->cat.serve_sidecars = true;
		restore(a, UPSTREAM("web"), NULL);
		mesh_claims_loaded(a);
		ck_assert_int_eq(admit_plain(a, later[i]), 0);
		restore(a, later[i], "secret");
		(void)mesh_claims_run(a, 0);
		ck_assert_int_eq(admit_plain(a, UPSTREAM("web")), 0);
		end(a);
	}
}
END_TEST

START_TEST(a_suspended_claim_keeps_new_rivals_out)
{
	struct agent *a = begin(NULL);

	found = RIGHTS_REFUSED;
	restore(a, FRONT("ads"), "secret");
	restore(a, APPLICATION, "secret");
	mesh_claims_loaded(a);
	ck_assert_int_eq(admit_plain(a, "{\"Name\":\"api\",\"Port\":21001,"
	    "\"Kind\":\"connect-proxy\",\"Proxy\":{\"LocalServicePort\":8080,"
	    "\"DestinationServiceName\":\"api\"}}"), -1);
	end(a);
}
END_TEST

START_TEST(an_outdated_record_gives_no_privilege_on_another_port)
{
	struct strs	 record = { 0 };
	struct agent	*a;

	found = RIGHTS_REFUSED;
	strs_add(&record, "current plain registered [::]:8080 api");
	strs_add(&record, "current privileged registered [::]:21000 ads");
	strs_add(&record, "id service ads");
	a = begin(&record);
	restore(a, APPLICATION, "secret");
	restore(a, FRONT("ads"), "secret");
	mesh_claims_loaded(a);
	ck_assert(is_overruled(a, 0));
	strs_clear(&record);
	end(a);
}
END_TEST

#define TAG_A	"\"a\":{\"Address\":\"127.0.0.1\",\"Port\":80}"
#define TAG_Z	"\"z\":{\"Address\":\"192.0.2.1\",\"Port\":80}"
#define TAGGED(tags)	"{\"Name\":\"ads\",\"TaggedAddresses\":{" tags "}}"

START_TEST(the_order_of_tagged_addresses_does_not_change_the_claims)
{
	static const char *const	 json[] = {
		TAGGED(TAG_A "," TAG_Z), TAGGED(TAG_Z "," TAG_A)
	};
	struct strs			 records[2] = { 0 };
	struct agent			*a;

	for (int i = 0; i < 2; i++) {
		a = begin(NULL);
		restore(a, json[i], NULL);
		mesh_claims_loaded(a);
		(void)mesh_claims_run(a, 0);
		mesh_claims_record(a, &records[i]);
		end(a);
	}
	ck_assert_uint_gt(records[0].n, 0);
	ck_assert(strs_equal(&records[0], &records[1]));
	strs_clear(&records[0]);
	strs_clear(&records[1]);
}
END_TEST

/* Two owners take turns, and every third service claims a wildcard. */
static struct agent *
begin_with_many(const struct strs *record, int n, int ports)
{
	struct agent	*a = begin(record);
	char		 json[200], address[20];

	for (int i = 0; i < n; i++) {
		snprintf(address, sizeof(address), "127.1.%d.%d", i / 250,
		    i % 250);
		snprintf(json, sizeof(json), "{\"ID\":\"s%d\",\"Name\":\"%s\","
		    "\"Address\":\"%s\",\"Port\":%d}", i,
		    i % 2 == 0 ? "ads" : "ads-sidecar-proxy",
		    i % 3 == 0 ? "" : address, 1000 + i % ports);
		restore(a, json, "secret");
	}
	mesh_claims_loaded(a);
	(void)mesh_claims_run(a, 0);
	return a;
}

/* Returns the CPU time to add, reload and remove the claims of n services. */
static clock_t
cost_of_claims(int n, int ports)
{
	const clock_t	 start = clock();
	struct strs	 record = { 0 };
	struct agent	*a = begin_with_many(NULL, n, ports);
	char		 id[20];

	mesh_claims_record(a, &record);
	ck_assert_uint_eq(record.n, n);
	end(a);
	a = begin_with_many(&record, n, ports);
	for (int i = 0; i < n; i++) {
		snprintf(id, sizeof(id), "s%d", i);
		agent_deregister_service(a, id, 0);
	}
	strs_clear(&record);
	end(a);
	return clock() - start;
}

START_TEST(claims_on_one_port_cost_no_more_than_others)
{
	const int	 n = 4000;
	clock_t		 spread;

	found = RIGHTS_KNOWN;
	rights = acl_new("", NULL, 0, ACL_DEFAULT_DENY);
	spread = cost_of_claims(n, n);
	ck_assert_int_lt(cost_of_claims(n, 1), 4 * spread);
	acl_drop(rights);
}
END_TEST

/* Restores a service with 64 named ports, or asks if the API would take it. */
static int
offer_ports(struct agent *a, const char *name, int id, const struct acl *acl)
{
	struct node_service	 svc = { .service = xstrdup(name) };
	struct agent_error	 err;
	int			 rc;

	xasprintf(&svc.id, "%s%d", name, id);
	for (int i = 0; i < 64; i++) {
		(void)VEC_ADD(&svc.ports);
		svc.ports.item[i].port = 1000 + i;
	}
	if (acl == NULL)
		return agent_restore_service(a, &svc, NULL, &err);
	rc = mesh_claims_admit(a, &svc, NULL, 0, acl, &err);
	schema_clear(&node_service_schema, &svc);
	return rc;
}

START_TEST(a_stored_service_claims_no_more_ports_than_the_api_allows)
{
	struct agent		*a = begin(NULL);
	struct node_service	 svc = { .id = xstrdup("ads"),
				    .service = xstrdup("ads") };
	struct agent_error	 err;

	for (int i = 0; i < 1000; i++) {
		(void)VEC_ADD(&svc.ports);
		svc.ports.item[i].port = 1000 + i;
	}
	ck_assert_int_eq(agent_restore_service(a, &svc, NULL, &err), 0);
	ck_assert_uint_eq(mesh_claims_count(a), 128);
	end(a);
}
END_TEST

START_TEST(the_largest_owner_gets_no_more_named_ports)
{
	const struct acl	*plain = acl_new("", NULL, 0, ACL_DEFAULT_DENY);
	const struct acl	*manager = acl_new_manager("");
	const int		 n = MESH_NAMED_PORTS_MAX / 64;
	struct agent		*a = begin(NULL);

	mesh_claims_loaded(a);
	for (int i = 0; i < n; i++)
		ck_assert_int_eq(offer_ports(a, "ads", i, NULL), 0);
	ck_assert_int_eq(offer_ports(a, "ads", n, plain), -1);
	ck_assert_int_eq(offer_ports(a, "ads", 0, plain), 0);
	ck_assert_int_eq(offer_ports(a, "ads", n, manager), 0);
	ck_assert_int_eq(offer_ports(a, "web", 0, plain), 0);
	ck_assert_ptr_null(mesh_claims_over_budget(a));
	agent_deregister_service(a, "ads0", 0);
	ck_assert_int_eq(offer_ports(a, "ads", n, plain), 0);
	for (int i = n; i < 2 * n; i++)
		ck_assert_int_eq(offer_ports(a, "ads", i, NULL), 0);
	ck_assert_str_eq(mesh_claims_over_budget(a), "ads");
	/* Stored ports beyond the limit still leave room for the others. */
	ck_assert_int_eq(offer_ports(a, "web", 0, plain), 0);
	acl_drop(manager);
	acl_drop(plain);
	end(a);
}
END_TEST

UNIT_MAIN("catalogd_mesh_claims", an_upstream_is_reserved_for_ten_minutes,
    an_application_behind_a_wildcard_is_protected_from_checks,
    a_listener_cannot_return_to_a_port_that_is_now_in_use,
    a_token_cannot_choose_the_automatic_port_of_a_file,
    the_largest_owner_loses_its_reservations,
    the_token_decides_where_there_is_no_record,
    only_an_upgrade_presumes_root,
    a_stored_claim_that_is_not_in_the_record_takes_no_port,
    an_upgrade_closes_an_application_even_on_a_shared_port,
    an_upgrade_gives_a_contested_port_to_no_listener,
    an_outdated_record_gives_a_contested_port_to_no_listener,
    an_upgrade_keeps_a_public_port_from_a_local_service,
    a_stored_sidecar_that_a_file_replaces_reserves_nothing,
    an_upgrade_protects_a_port_that_only_a_check_names,
    the_owner_of_too_many_automatic_ports_is_named,
    a_stored_service_claims_no_more_ports_than_the_api_allows,
    the_owner_of_too_many_stored_sidecars_is_named,
    an_audit_finds_what_the_api_would_accept_in_no_order,
    a_token_cannot_move_the_sidecar_of_a_file,
    the_kept_checks_of_a_pair_count_together_in_the_range,
    a_file_keeps_the_upstreams_of_a_sidecar_without_a_port,
    a_sidecar_returns_to_its_port_in_a_full_range,
    a_deployment_does_not_hand_a_contested_port_over,
    a_service_returns_to_a_contested_port_without_winning_it,
    a_registered_port_does_not_open_the_application_of_a_sidecar,
    checkd_guards_a_contested_upstream_of_another_program,
    an_upgrade_protects_an_application_with_a_host_name,
    services_with_one_token_share_a_port_without_a_server,
    turning_proxyd_on_validates_upstreams_on_the_network,
    a_sidecar_has_its_public_port_before_proxyd_is_turned_on,
    a_later_port_does_not_keep_a_token_from_renewing_a_listener,
    a_suspended_claim_keeps_new_rivals_out,
    an_upgrade_reports_a_sidecar_in_front_of_the_agent,
    an_upgrade_reports_every_upstream_on_the_network,
    a_tagged_address_on_this_host_is_claimed_on_any_port,
    a_proxy_cannot_register_the_local_service_of_another,
    an_outdated_record_gives_no_privilege_on_another_port,
    the_order_of_tagged_addresses_does_not_change_the_claims,
    claims_on_one_port_cost_no_more_than_others,
    the_largest_owner_gets_no_more_named_ports)
