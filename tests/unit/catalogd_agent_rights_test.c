/*
 * Who may do what with this node's services and checks.  The table is what a
 * Consul 1.8.7 answers to the same requests.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/registry/reserved_ids.h"
#include "catalogd/agent/registry/restore.h"
#include "common/privsep/method.h"
#include "common/types/connect.h"
#include "tests/unit/catalogd_agent_unit.h"

static struct agent_error failure;

static const struct { const char *name, *rules; } people[] = {
	{ "nobody", "" },
	{ "x", "service \"x\" { policy = \"write\" }" },
	{ "reader", "service \"x\" { policy = \"read\" }" },
	{ "web", "service_prefix \"web\" { policy = \"write\" }" },
	{ "proxy", "service \"x-p\" { policy = \"write\" }" },
	{ "node", "node \"node1\" { policy = \"write\" } agent \"node1\" "
	    "{ policy = \"read\" }" },
	{ "both", "node \"node1\" { policy = \"read\" } service \"x\" "
	    "{ policy = \"read\" }" },
	{ "events", "event \"deploy\" { policy = \"write\" } event \"seen\" "
	    "{ policy = \"read\" }" },
};

static struct schema *const requests[METHODS] = {
#define BY_AGENT(id, name, access, door, right, request, ...)			\
	[METHOD_##id] = request,
#include "common/privsep/method.def"
};

static struct effects		 e;
static struct agent		*a;
static struct agent_api		*api;
static struct tokens		*tokens;
static struct got		 got;
static int			 new_tokens;
/* What judge() says of a secret, for calls that have waited. */
static enum rights_found	 found;
static const char		*now_as;

static const struct acl *
rights_of(const char *name)
{
	struct acl_part	 part = { .name = name };
	const struct acl *acl;
	char		*why = NULL;
	size_t		 i;

	for (i = 0; strcmp(people[i].name, name) != 0; i++)
		ck_assert_uint_lt(i + 1, NELEM(people));
	part.rules = acl_rules_parse(people[i].rules, ACL_SYNTAX_CURRENT,
	    &why);
	ck_assert_msg(part.rules != NULL, "%s: %s", name, why);
	acl = acl_new(name, &part, 1, ACL_DEFAULT_DENY);
	acl_rules_drop(part.rules);
	return acl;
}

static enum rights_found
judge(const char *secret, const struct acl **acl, const char **why, void *arg)
{
	(void)arg;
	ck_assert_str_eq(secret, "secret");
	*why = "ACL not found";
	if (found == RIGHTS_KNOWN)
		*acl = rights_of(now_as);
	return found;
}

static void
nothing(void *arg)
{
	(void)arg;
}

static bool
not_pushing(void *arg)
{
	(void)arg;
	return false;
}

static void
count_token(void *arg)
{
	(void)arg;
	new_tokens++;
}

/* Instances of x and of y on node1, and of x on node2. */
static void
alone(struct agent_alone *out, void *arg)
{
	static const char *const	 at[][2] = {
		{ "node1", "x" }, { "node1", "y" }, { "node2", "x" }
	};
	struct agent_instance		*in;
	size_t				 i;

	(void)arg;
	out->alone = true;
	for (i = 0; i < NELEM(at); i++) {
		in = VEC_ADD(&out->instances);
		str_set(&in->node, at[i][0]);
		str_set(&in->service, at[i][1]);
	}
}

static void
setup(void)
{
	struct agent_api_ops	 ops = { .push = nothing,
				    .pushing = not_pushing, .judge = judge,
				    .new_token = count_token, .alone = alone };

	memset(&got, 0, sizeof(got));
	a = agent_make(&e);
	a->cat.acl.enabled = true;
	a->tokens = tokens = tokens_new("");
	api = agent_api_new(a, &ops);
	new_tokens = 0;
}

static void
teardown(void)
{
	agent_api_free(api);
	agent_free(a);
	tokens_free(tokens);
	effects_clear(&e);
	free(got.error);
	wb_free(&got.body);
}

static struct agent_wait *
ask_with(const char *who, const char *secret, bool admin, const char *method,
    const char *json, uint64_t now)
{
	struct schema		*s = requests[method_find(method)->id];
	struct agent_caller	 caller = { .acl = rights_of(who), .shown = "",
				    .secret = secret, .admin = admin };
	struct agent_wait	*w;
	struct wbuf		 b;
	void			*body;

	wb_init(&b, 0);
	if (s != NULL) {
		body = xcalloc(1, s->size);
		from_json(s, json, body);
		schema_encode(s, body, &b);
		schema_clear(s, body);
		free(body);
	}
	w = agent_api_call(api, method, b.p, b.len, &caller, now, got_answer,
	    &got);
	acl_drop(caller.acl);
	wb_free(&b);
	return w;
}

static struct agent_wait *
ask(const char *who, const char *method, const char *json, uint64_t now)
{
	return ask_with(who, "secret", false, method, json, now);
}

#define NO(what) "403 Permission denied: Missing " what
#define REGISTER	"Agent.RegisterService"
#define CHECK		"Agent.RegisterCheck"
#define UPDATE		"Agent.UpdateCheck"
#define MAINT		"Agent.Maintenance"
#define HIDDEN_OWNER	NO("service:write on the service that has this ID")
#define RESERVED	"400 the check ID \"_service_maintenance:db\" is " \
			"reserved for the maintenance mode of the service " \
			"\"db\""

/* In this order, on one agent. */
static const struct { const char *who, *method, *json, *error; } asked[] = {
	{ "nobody", REGISTER, "{\"Service\":{\"Name\":\"x\"}}",
	    NO("service:write on x") },
	{ "nobody", REGISTER, "{\"Service\":{\"Name\":\"\"}}",
	    "400 Missing service name" },
	{ "nobody", REGISTER, "{\"Service\":{\"Name\":\"x\",\"Check\":{\"TTL\":"
	    "\"1s\",\"Interval\":\"1s\"}}}",
	    "400 Invalid check: Interval and TTL cannot both be specified" },
	{ "x", REGISTER, "{\"Service\":{\"Name\":\"x\",\"ID\":\"i1\"}}", "" },
	/* It names the new one, as Consul does. */
	{ "web", REGISTER, "{\"Service\":{\"Name\":\"web\",\"ID\":\"i1\"}}",
	    NO("service:write on web") },
	{ "proxy", REGISTER, "{\"Service\":{\"Name\":\"x-p\",\"Kind\":"
	    "\"connect-proxy\",\"Port\":1,\"Proxy\":"
	    "{\"DestinationServiceName\":\"y\"}}}", NO("service:write on y") },
	{ "web", "Agent.DeregisterService", "{\"ID\":\"i1\"}",
	    HIDDEN_OWNER },
	{ "web", "Agent.DeregisterService", "{\"ID\":\"nosuch\"}",
	    "500 Unknown service {\"nosuch\" {}}" },
	{ "web", CHECK, "{\"Name\":\"c\",\"ServiceID\":\"i1\",\"TTL\":\"1h\"}",
	    HIDDEN_OWNER },
	{ "x", CHECK, "{\"Name\":\"c\",\"ServiceID\":\"i1\",\"TTL\":\"1h\"}",
	    "" },
	{ "node", CHECK, "{\"Name\":\"c\",\"TTL\":\"1h\"}",
	    HIDDEN_OWNER },
	{ "x", CHECK, "{\"Name\":\"n\",\"TTL\":\"1h\"}",
	    NO("node:write on node1") },
	{ "node", CHECK, "{\"Name\":\"n\",\"TTL\":\"1h\"}", "" },
	{ "x", CHECK, "{\"Name\":\"u\",\"ServiceID\":\"nosuch\",\"TTL\":"
	    "\"1h\"}", NO("node:write on node1") },
	{ "node", CHECK, "{\"Name\":\"u\",\"ServiceID\":\"nosuch\",\"TTL\":"
	    "\"1h\"}", "500 ServiceID \"nosuch\" does not exist" },
	{ "web", UPDATE, "{\"ID\":\"c\",\"Status\":\"passing\"}",
	    HIDDEN_OWNER },
	{ "x", UPDATE, "{\"ID\":\"c\",\"Status\":\"passing\"}", "" },
	{ "x", UPDATE, "{\"ID\":\"n\",\"Status\":\"passing\"}",
	    NO("node:write on node1") },
	{ "x", UPDATE, "{\"ID\":\"nosuch\",\"Status\":\"passing\"}",
	    "500 Unknown check \"nosuch\"" },
	{ "nobody", UPDATE, "{\"ID\":\"nosuch\",\"Status\":\"x\"}",
	    "400 Invalid check status: 'x'" },
	{ "x", "Agent.DeregisterCheck", "{\"ID\":\"nosuch\"}",
	    "500 Unknown check \"nosuch\"" },
	{ "x", "Agent.DeregisterCheck", "{\"ID\":\"n\"}",
	    NO("node:write on node1") },
	{ "x", MAINT, "{\"ServiceID\":\"nosuch\",\"Enable\":true}",
	    "500 Unknown service {\"nosuch\" {}}" },
	{ "web", MAINT, "{\"ServiceID\":\"i1\",\"Enable\":true}",
	    HIDDEN_OWNER },
	{ "x", MAINT, "{\"ServiceID\":\"i1\",\"Enable\":true}", "" },
	{ "x", MAINT, "{\"ServiceID\":\"i1\",\"Enable\":false}", "" },
	{ "x", MAINT, "{\"Enable\":true}", "403 Permission denied" },
	{ "node", MAINT, "{\"Enable\":true}", "" },
	{ "node", MAINT, "{\"Enable\":false}", "" },
	{ "nobody", "Agent.Service", "{\"ID\":\"i1\"}",
	    "403 Permission denied" },
	{ "nobody", "Agent.Service", "{\"ID\":\"nosuch\"}",
	    "404 unknown service ID: nosuch" },
	{ "reader", "Agent.Service", "{\"ID\":\"i1\"}", "" },
	{ "events", "Agent.EventFire", "{\"Event\":{\"Name\":\"seen\"}}",
	    "403 Permission denied" },
	{ "events", "Agent.EventFire", "{\"Event\":{\"Name\":\"other\"}}",
	    "403 Permission denied" },
	/* Not Consul's: a service's check does not take another's id. */
	{ "web", REGISTER, "{\"Service\":{\"Name\":\"web\",\"Check\":"
	    "{\"CheckID\":\"n\",\"TTL\":\"1h\"}}}", NO("node:write on node1") },
	/* The catalog ignores the case of IDs, and has the leader's rows. */
	{ "web", REGISTER, "{\"Service\":{\"Name\":\"web\",\"ID\":\"I1\"}}",
	    NO("service:write on web") },
	{ "web", REGISTER, "{\"Service\":{\"Name\":\"web\",\"ID\":\"consul\"}}",
	    NO("service:write on web") },
	{ "x", CHECK, "{\"Name\":\"N\",\"ServiceID\":\"i1\",\"TTL\":\"1h\"}",
	    NO("node:write on node1") },
	{ "x", CHECK, "{\"Name\":\"_node_maintenance\",\"ServiceID\":\"i1\","
	    "\"TTL\":\"1h\"}", NO("node:write on node1") },
	{ "x", CHECK, "{\"Name\":\"_service_maintenance:later\",\"ServiceID\":"
	    "\"i1\",\"TTL\":\"1h\"}", NO("node:write on node1") },
	{ "x", CHECK, "{\"Name\":\"serfHealth\",\"ServiceID\":\"i1\",\"TTL\":"
	    "\"1h\"}", NO("node:write on node1") },
	/* A maintenance check belongs to the service that its ID names. */
	{ "x", REGISTER, "{\"Service\":{\"Name\":\"x\",\"ID\":\"db\"}}", "" },
	{ "x", CHECK, "{\"Name\":\"_service_maintenance:db\",\"ServiceID\":"
	    "\"i1\",\"TTL\":\"1h\"}", RESERVED },
	{ "x", REGISTER, "{\"Service\":{\"Name\":\"x\",\"Check\":{\"CheckID\":"
	    "\"_service_maintenance:db\",\"TTL\":\"1h\"}}}", RESERVED },
	{ "x", CHECK, "{\"Name\":\"_service_maintenance:db\",\"ServiceID\":"
	    "\"db\",\"TTL\":\"1h\"}", "" },
	{ "x", "Agent.DeregisterService", "{\"ID\":\"i1\"}", "" },
};

START_TEST(changes_need_the_right_to_the_name)
{
	size_t	 i;

	for (i = 0; i < NELEM(asked); i++) {
		ck_assert_ptr_null(ask(asked[i].who, asked[i].method,
		    asked[i].json, 0));
		ck_assert_msg(strcmp(str_or(got.error, ""),
		    asked[i].error) == 0, "%s: %s %s: %s", asked[i].who,
		    asked[i].method, asked[i].json, str_or(got.error, "done"));
	}
	ck_assert_ptr_null(agent_service_find(a, "web"));
	ck_assert_ptr_null(agent_service_find(a, "i1"));
}
END_TEST

/* The ids in an answer, by a schema with one map. */
static void
rows_are(const char *who, const char *method, const char *want)
{
	struct agent_services	 s;
	struct agent_checks	 c;
	const char		*why;
	char			 ids[64] = "";
	size_t			 i;

	ask(who, method, "{}", 0);
	ck_assert_int_eq(got.status, CALL_OK);
	if (strcmp(method, "Agent.Services") == 0) {
		ck_assert_int_eq(schema_decode_all(&agent_services_schema,
		    got.body.p, got.body.len, &s, &why), 0);
		for (i = 0; i < s.services.n; i++)
			strcat(ids, s.services.item[i].key);
		schema_clear(&agent_services_schema, &s);
	} else {
		ck_assert_int_eq(schema_decode_all(&agent_checks_schema,
		    got.body.p, got.body.len, &c, &why), 0);
		for (i = 0; i < c.checks.n; i++)
			strcat(ids, c.checks.item[i].key);
		schema_clear(&agent_checks_schema, &c);
	}
	ck_assert_msg(strcmp(ids, want) == 0, "%s: %s: %s", who, method, ids);
}

static void
health_has(const char *who, const char *request, size_t services, size_t checks)
{
	struct agent_health	 h;

	ask(who, "Agent.Health", request, 0);
	ck_assert_int_eq(schema_decode_all(&agent_health_schema, got.body.p,
	    got.body.len, &h, NULL), 0);
	ck_assert_uint_eq(h.services.n, services);
	ck_assert_uint_eq(h.checks.n, checks);
	schema_clear(&agent_health_schema, &h);
}

START_TEST(rows_are_those_that_may_be_read)
{
	char	 err[256];

	register_service(a, "{\"Name\":\"x\",\"ID\":\"1\",\"Check\":{\"CheckID\":"
	    "\"c\",\"TTL\":\"1h\"}}", false, 0, err, sizeof(err));
	register_service(a, "{\"Name\":\"web1\",\"ID\":\"2\"}", false, 0, err,
	    sizeof(err));
	register_check(a, "{\"Name\":\"n\",\"TTL\":\"1h\"}", 0, err,
	    sizeof(err));
	rows_are("nobody", "Agent.Services", "");
	rows_are("reader", "Agent.Services", "1");
	rows_are("web", "Agent.Services", "2");
	rows_are("nobody", "Agent.Checks", "");
	rows_are("reader", "Agent.Checks", "c");
	rows_are("node", "Agent.Checks", "n");
	health_has("nobody", "{\"Name\":\"x\"}", 0, 0);
	health_has("nobody", "{\"ID\":\"1\"}", 0, 0);
	health_has("reader", "{\"Name\":\"x\"}", 1, 2);
	health_has("node", "{\"ID\":\"1\"}", 0, 1);
	ask("reader", "Agent.CheckRuns", "{\"ID\":\"c\"}", 0);
	ck_assert_int_eq(got.status, CALL_OK);
	ask("reader", "Agent.CheckRuns", "{\"ID\":\"n\"}", 0);
	ck_assert_str_eq(got.error, "404 unknown check ID: n");
}
END_TEST

/* "KIND ID" of what the servers have not taken. */
static void
untold_are(const char *who, const char *want)
{
	struct agent_all_untold	 all;
	const char		*why;
	char			 ids[128] = "";
	size_t			 i;

	ask(who, "Agent.Untold", "", 9000);
	ck_assert_int_eq(got.status, CALL_OK);
	ck_assert_int_eq(schema_decode_all(&agent_all_untold_schema, got.body.p,
	    got.body.len, &all, &why), 0);
	for (i = 0; i < all.items.n; i++) {
		strcat(strcat(ids, all.items.item[i].kind), " ");
		strcat(strcat(ids, all.items.item[i].id), " ");
		ck_assert_str_eq(all.items.item[i].why, "no");
	}
	schema_clear(&agent_all_untold_schema, &all);
	ck_assert_msg(strcmp(ids, want) == 0, "%s: %s", who, ids);
}

START_TEST(refusals_are_told_to_who_may_read_what_was_refused)
{
	char	 err[256];

	register_service(a, "{\"Name\":\"x\",\"ID\":\"1\",\"Check\":{\"CheckID\":"
	    "\"c\",\"TTL\":\"1h\"}}", false, 0, err, sizeof(err));
	register_service(a, "{\"Name\":\"web1\",\"ID\":\"2\"}", false, 0, err,
	    sizeof(err));
	untold_are("reader", "");
	agent_untold_set(&agent_service_find(a, "1")->untold, "no", 0);
	agent_untold_set(&agent_service_find(a, "2")->untold, "no", 0);
	agent_untold_set(&agent_check_find(a, "c")->untold, "no", 0);
	agent_untold_set(&a->node_untold, "no", 0);
	untold_are("nobody", "");
	untold_are("reader", "service 1 check c ");
	untold_are("web", "service 2 ");
	untold_are("node", "node node1 ");
}
END_TEST

START_TEST(without_servers_too_who_may_read_both_sees_an_instance)
{
	static const struct { const char *who; size_t n; } want[] = {
		{ "nobody", 0 }, { "reader", 0 }, { "node", 0 }, { "both", 1 }
	};
	struct agent_alone	 known;
	const char		*why;
	size_t			 i;

	for (i = 0; i < NELEM(want); i++) {
		ask(want[i].who, "Agent.Alone", "", 0);
		ck_assert_int_eq(schema_decode_all(&agent_alone_schema,
		    got.body.p, got.body.len, &known, &why), 0);
		ck_assert(known.alone);
		ck_assert_uint_eq(known.instances.n, want[i].n);
		schema_clear(&agent_alone_schema, &known);
	}
}
END_TEST

START_TEST(what_is_registered_keeps_its_owners_token)
{
	static const char	 x[] = "{\"Service\":{\"Name\":\"x\",\"Token\":"
				    "\"body\"}}";

	ask("x", REGISTER, x, 0);
	ck_assert_str_eq(agent_service_find(a, "x")->token, "secret");
	/* The default token, as long as it is that. */
	ask_with("x", "", false, REGISTER, x, 0);
	ck_assert_str_eq(agent_service_find(a, "x")->token, "");
	ask_with("x", "", true, REGISTER, x, 0);
	ck_assert_str_eq(agent_service_find(a, "x")->token, "body");
	ask("node", CHECK, "{\"Name\":\"n\",\"TTL\":\"1h\"}", 0);
	ck_assert_str_eq(agent_check_find(a, "n")->token, "secret");
	/* Without access control tokens are what they were. */
	a->cat.acl.enabled = false;
	ask("web", REGISTER, "{\"Service\":{\"Name\":\"web\",\"Token\":\"body\"}}",
	    0);
	ck_assert_str_eq(agent_service_find(a, "web")->token, "body");
}
END_TEST

/* The token of web registers the ID db, with the checks "own" and "extra". */
static void
web_takes_the_id_db(void)
{
	ask("web", REGISTER, "{\"Service\":{\"Name\":\"web\",\"ID\":\"db\","
	    "\"Check\":{\"CheckID\":\"own\",\"TTL\":\"1h\"}}}", 0);
	ask("web", CHECK, "{\"Name\":\"extra\",\"ServiceID\":\"db\","
	    "\"TTL\":\"1h\"}", 0);
	ck_assert_ptr_nonnull(agent_check_find(a, "extra"));
	effects_clear(&e);
}

static void
define_in_file(const char *json)
{
	struct service_def	 d;

	from_json(&service_def_schema, json, &d);
	ck_assert_int_eq(agent_file_service(a, &d, 0, &failure), 0);
	schema_clear(&service_def_schema, &d);
}

START_TEST(checks_do_not_pass_to_a_service_with_another_token)
{
	char	 err[256];

	web_takes_the_id_db();
	register_service(a, "{\"Name\":\"db\",\"Token\":\"other\",\"Check\":"
	    "{\"CheckID\":\"own\",\"TTL\":\"1h\"}}", false, 0, err,
	    sizeof(err));
	/* The new check "own" keeps its file. */
	expect(&e, "save check own\nunsave check extra\nsave service db\n"
	    "drop check extra\nforget extra\n");
	ck_assert_ptr_null(agent_check_find(a, "extra"));
	ck_assert_str_eq(agent_check_find(a, "own")->token, "other");
}
END_TEST

START_TEST(checks_do_not_pass_to_a_service_in_a_file)
{
	struct health_check	 chk;
	struct check_def	 def;

	web_takes_the_id_db();
	define_in_file("{\"Name\":\"db\"}");
	ck_assert_ptr_null(agent_check_find(a, "extra"));
	ck_assert_ptr_null(agent_check_find(a, "own"));
	/* The same holds for a check that a restart finds on disk. */
	from_json(&health_check_schema, "{\"CheckID\":\"stored\","
	    "\"Name\":\"s\","
	    "\"ServiceID\":\"db\",\"ServiceName\":\"web\"}", &chk);
	from_json(&check_def_schema, "{\"TTL\":\"1h\"}", &def);
	effects_clear(&e);
	ck_assert_int_eq(agent_restore_check(a, &chk, &def, "secret", 0, 0,
	    &failure), 0);
	ck_assert_ptr_null(agent_check_find(a, "stored"));
	expect(&e, "drop check stored\nforget stored\n");
}
END_TEST

START_TEST(checks_survive_a_rename_with_one_token_and_a_new_token)
{
	web_takes_the_id_db();
	ask("web", REGISTER, "{\"Service\":{\"Name\":\"web2\",\"ID\":\"db\"}}",
	    0);
	ck_assert_str_eq(agent_check_find(a, "extra")->chk.service_name,
	    "web2");
	ask_with("web", "rotated", false, REGISTER,
	    "{\"Service\":{\"Name\":\"web2\",\"ID\":\"db\"}}", 0);
	ck_assert_ptr_nonnull(agent_check_find(a, "extra"));
	a->cat.acl.enabled = false;
	define_in_file("{\"Name\":\"db\"}");
	ck_assert_str_eq(agent_check_find(a, "extra")->chk.service_name, "db");
}
END_TEST

START_TEST(a_reused_check_id_does_not_show_earlier_output)
{
	web_takes_the_id_db();
	ck_assert_int_eq(update_check(a, "extra", "passing", "private", 0), 0);
	ask("web", "Agent.CheckRuns", "{\"ID\":\"extra\"}", 0);
	ck_assert_ptr_nonnull(memmem(got.body.p, got.body.len, "private", 7));
	ask("web", "Agent.DeregisterCheck", "{\"ID\":\"extra\"}", 0);
	(void)reserved_ids_run(a->reserved_ids, 0);
	(void)reserved_ids_run(a->reserved_ids, RESERVED_ID_MS);
	ask("node", CHECK, "{\"Name\":\"extra\",\"TTL\":\"1h\"}", 0);
	ask("node", "Agent.CheckRuns", "{\"ID\":\"extra\"}", 0);
	ck_assert_int_eq(got.status, CALL_OK);
	ck_assert_ptr_null(memmem(got.body.p, got.body.len, "private", 7));
}
END_TEST

/* Waits for another hash of x, which comes while its rights are changed. */
static void
wait_and_change(void)
{
	struct agent_service	 s;
	const char		*why;
	char			*json;

	ask("x", REGISTER, "{\"Service\":{\"Name\":\"x\"}}", 0);
	ask("reader", "Agent.Service", "{\"ID\":\"x\"}", 0);
	ck_assert_int_eq(schema_decode_all(&agent_service_schema, got.body.p,
	    got.body.len, &s, &why), 0);
	xasprintf(&json, "{\"ID\":\"x\",\"Hash\":\"%s\",\"Wait\":\"60s\"}",
	    s.content_hash);
	ck_assert_ptr_nonnull(ask("reader", "Agent.Service", json, 0));
	free(json);
	schema_clear(&agent_service_schema, &s);
	ask("x", REGISTER, "{\"Service\":{\"Name\":\"x\",\"Port\":1}}", 0);
	got.n = 0;
}

START_TEST(who_has_waited_is_judged_again)
{
	wait_and_change();
	found = RIGHTS_ASKING;
	ck_assert_uint_le(agent_api_run(api, 1000), 1100);
	ck_assert_int_eq(got.n, 0);
	found = RIGHTS_KNOWN;
	now_as = "nobody";
	agent_api_run(api, 1100);
	ck_assert_int_eq(got.n, 1);
	ck_assert_str_eq(got.error, "403 Permission denied");

	wait_and_change();
	found = RIGHTS_REFUSED;
	agent_api_run(api, 1000);
	ck_assert_int_eq(got.n, 1);
	ck_assert_str_eq(got.error, "403 ACL not found");

	wait_and_change();
	found = RIGHTS_KNOWN;
	now_as = "reader";
	agent_api_run(api, 1000);
	ck_assert_int_eq(got.n, 1);
	ck_assert_int_eq(got.status, CALL_OK);
}
END_TEST

START_TEST(answers_what_the_caller_may)
{
	struct acl_authorized	 v;
	const char		*why;
	char			 said[16] = "";
	size_t			 i;

	ask("node", "Agent.Authorize", "{\"Requests\":["
	    "{\"Resource\":\"agent\",\"Segment\":\"node1\",\"Access\":\"read\"},"
	    "{\"Resource\":\"agent\",\"Access\":\"read\"},"
	    "{\"Resource\":\"agent\",\"Segment\":\"node2\",\"Access\":\"read\"},"
	    "{\"Resource\":\"node\",\"Segment\":\"node1\",\"Access\":\"write\"},"
	    "{\"Resource\":\"operator\",\"Access\":\"read\"}]}", 0);
	ck_assert_int_eq(schema_decode_all(&acl_authorized_schema, got.body.p,
	    got.body.len, &v, &why), 0);
	for (i = 0; i < v.decided.n; i++)
		strcat(said, v.decided.item[i].allow ? "+" : "-");
	ck_assert_str_eq(said, "+--+-");
	schema_clear(&acl_authorized_schema, &v);
	ask("node", "Agent.Authorize", "{\"Requests\":[{\"Resource\":\"moon\","
	    "\"Access\":\"read\"}]}", 0);
	ck_assert_str_eq(got.error,
	    "400 Bad request: Invalid ACL resource requested: \"moon\"");
}
END_TEST

/* Whether he may has been judged before: the method has one fixed right. */
START_TEST(a_token_that_the_api_sets_is_used_at_once)
{
	ask("node", "Agent.Token", "{\"Name\":\"agent\",\"Token\":\"t\"}", 0);
	ck_assert_int_eq(got.status, CALL_OK);
	ck_assert_str_eq(tokens_get(tokens, TOKEN_AGENT), "t");
	ck_assert_int_eq(new_tokens, 1);
	ask("node", "Agent.Token", "{\"Name\":\"replication\",\"Token\":"
	    "\"r\"}", 0);
	ck_assert_int_eq(new_tokens, 1);
	ask("node", "Agent.Token", "{\"Name\":\"nosuch\",\"Token\":\"t\"}", 0);
	ck_assert_str_eq(got.error, "404 Token \"nosuch\" is unknown");
	a->cat.acl.enabled = false;
	ask("node", "Agent.Token", "{\"Name\":\"agent\",\"Token\":\"t\"}", 0);
	ck_assert_str_eq(got.error, "401 ACL support disabled");
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("catalogd_agent_rights");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, changes_need_the_right_to_the_name);
	tcase_add_test(tc, rows_are_those_that_may_be_read);
	tcase_add_test(tc, refusals_are_told_to_who_may_read_what_was_refused);
	tcase_add_test(tc,
	    without_servers_too_who_may_read_both_sees_an_instance);
	tcase_add_test(tc, what_is_registered_keeps_its_owners_token);
	tcase_add_test(tc, checks_do_not_pass_to_a_service_with_another_token);
	tcase_add_test(tc, checks_do_not_pass_to_a_service_in_a_file);
	tcase_add_test(tc,
	    checks_survive_a_rename_with_one_token_and_a_new_token);
	tcase_add_test(tc, a_reused_check_id_does_not_show_earlier_output);
	tcase_add_test(tc, who_has_waited_is_judged_again);
	tcase_add_test(tc, answers_what_the_caller_may);
	tcase_add_test(tc, a_token_that_the_api_sets_is_used_at_once);
	return unit_case_run("catalogd_agent_rights", tc);
}
