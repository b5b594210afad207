/*
 * Checks that are others' aliases: of a service, of this node, of another.
 */
#include <time.h>

#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/registry/alias.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/registry/restore.h"
#include "tests/unit/catalogd_agent_unit.h"

static struct agent_error failure;

static char err[1024];

START_TEST(alias_shows_the_worst_of_service_and_node)
{
	struct effects	 e;
	struct agent	*a = agent_make(&e);

	register_service(a, "{\"ID\":\"r1\",\"Name\":\"redis\",\"Check\":"
	    "{\"TTL\":\"1h\",\"Status\":\"passing\"}}", false, 0, err,
	    sizeof(err));
	register_check(a, "{\"Name\":\"al\",\"AliasService\":\"r1\"}", 0,
	    err, sizeof(err));
	status_is(a, "al", "passing");
	output_is(a, "al", "All checks passing.");
	update_check(a, "service:r1", "warning", "hmm", 1);
	status_is(a, "al", "warning");
	output_is(a, "al", "Aliased check \"Service 'redis' check\" failing: "
	    "hmm");
	register_check(a, "{\"Name\":\"node\",\"TTL\":\"1h\"}", 2, err,
	    sizeof(err));
	status_is(a, "al", "critical");
	agent_deregister_check(a, "node", 3);
	status_is(a, "al", "warning");
	agent_deregister_service(a, "r1", 4);
	status_is(a, "al", "critical");
	output_is(a, "al", "Service r1 could not be found on node node1");
	effects_clear(&e);
	agent_free(a);
}
END_TEST

START_TEST(alias_of_nothing_passes)
{
	struct effects	 e;
	struct agent	*a = agent_make(&e);

	register_check(a, "{\"Name\":\"al\",\"AliasNode\":\"node1\"}", 0,
	    err, sizeof(err));
	status_is(a, "al", "passing");
	output_is(a, "al", "No checks found.");
	effects_clear(&e);
	agent_free(a);
}
END_TEST

START_TEST(alias_of_an_alias_shows_what_that_shows)
{
	struct effects	 e;
	struct agent	*a = agent_make(&e);

	register_service(a, "{\"Name\":\"db\",\"Check\":{\"TTL\":\"1h\","
	    "\"Status\":\"passing\"}}", false, 0, err, sizeof(err));
	register_service(a, "{\"Name\":\"web\",\"Check\":{\"CheckID\":\"w\","
	    "\"Name\":\"w\",\"AliasService\":\"db\"}}", false, 0, err,
	    sizeof(err));
	/* Its id comes first, so what it shows is not yet known then. */
	register_service(a, "{\"Name\":\"front\",\"Check\":{\"CheckID\":"
	    "\"a\",\"Name\":\"a\",\"AliasService\":\"web\"}}", false, 0,
	    err, sizeof(err));
	status_is(a, "a", "passing");
	output_is(a, "a", "All checks passing.");
	update_check(a, "service:db", "critical", "gone", 1);
	status_is(a, "w", "critical");
	status_is(a, "a", "critical");
	output_is(a, "a", "Aliased check \"w\" failing: Aliased check "
	    "\"Service 'db' check\" failing: gone");
	update_check(a, "service:db", "passing", "", 2);
	status_is(a, "a", "passing");
	effects_clear(&e);
	agent_free(a);
}
END_TEST

START_TEST(aliases_of_each_other_recover)
{
	struct effects	 e;
	struct agent	*a = agent_make(&e);

	register_service(a, "{\"Name\":\"x\",\"Checks\":[{\"CheckID\":\"xy\","
	    "\"Name\":\"xy\",\"AliasService\":\"y\"},{\"CheckID\":\"own\","
	    "\"TTL\":\"1h\",\"Status\":\"passing\"}]}", false, 0, err,
	    sizeof(err));
	status_is(a, "xy", "critical");
	register_service(a, "{\"Name\":\"y\",\"Check\":{\"CheckID\":\"yx\","
	    "\"Name\":\"yx\",\"AliasService\":\"x\"}}", false, 0, err,
	    sizeof(err));
	status_is(a, "xy", "passing");
	status_is(a, "yx", "passing");
	update_check(a, "own", "warning", "slow", 1);
	status_is(a, "xy", "warning");
	status_is(a, "yx", "warning");
	update_check(a, "own", "passing", "", 2);
	status_is(a, "xy", "passing");
	status_is(a, "yx", "passing");
	effects_clear(&e);
	agent_free(a);
}
END_TEST

/* Returns the CPU time in which a failure passes along a chain of aliases. */
static clock_t
cost_of_chain(int links, bool against_ids)
{
	struct effects	 e;
	struct agent	*a = agent_make(&e);
	int		 step = against_ids ? -1 : 1, id = 5000;
	char		 json[128];
	clock_t		 began;

	register_service(a, "{\"Name\":\"c5000\",\"Check\":{\"TTL\":\"1h\","
	    "\"Status\":\"passing\"}}", false, 0, err, sizeof(err));
	for (int i = 0; i < links; i++, id += step) {
		(void)snprintf(json, sizeof(json), "{\"Name\":\"c%d\",\"Check\":"
		    "{\"AliasService\":\"c%d\"}}", id + step, id);
		register_service(a, json, false, 0, err, sizeof(err));
	}
	began = clock();
	update_check(a, "service:c5000", "critical", "", 1);
	began = clock() - began;
	(void)snprintf(json, sizeof(json), "service:c%d", id);
	status_is(a, json, "critical");
	ck_assert_uint_lt(strlen(agent_check_find(a, json)->chk.output), 10000);
	effects_clear(&e);
	agent_free(a);
	return began;
}

START_TEST(the_order_of_a_chain_does_not_decide_its_cost)
{
	ck_assert_int_lt(cost_of_chain(600, true),
	    20 * cost_of_chain(600, false));
}
END_TEST

/* ---- tokens ---- */

static enum rights_found token_state;
static const struct acl *reader;
static unsigned		 resolved;

static enum rights_found
resolve(const char *secret, const struct acl **acl, void *arg)
{
	(void)secret;
	(void)acl;
	(void)arg;
	return token_state;
}

START_TEST(alias_waits_for_its_token_unless_it_was_restored)
{
	struct effects		 e;
	struct agent		*a = agent_make(&e);
	struct health_check	 chk = { 0 };
	struct check_def	 def = { 0 };

	a->ops.token = resolve;
	token_state = RIGHTS_ASKING;
	register_service(a, "{\"Name\":\"db\",\"Check\":{\"TTL\":\"1h\"}}",
	    false, 0, err, sizeof(err));
	str_set(&chk.check_id, "old");
	str_set(&chk.name, "old");
	str_set(&def.alias_service, "db");
	ck_assert_int_eq(agent_restore_check(a, &chk, &def, "t", 0, 0,
	    &failure), 0);
	register_service(a, "{\"Name\":\"web\",\"Check\":{\"CheckID\":\"new\","
	    "\"AliasService\":\"db\"}}", false, 0, err, sizeof(err));
	update_check(a, "service:db", "warning", "secret", 1);
	status_is(a, "new", "critical");
	output_is(a, "new", "");
	status_is(a, "old", "warning");
	output_is(a, "old", "The output is withheld until a server confirms "
	    "the token of this check.");
	token_state = RIGHTS_REFUSED;
	agent_aliases(a, 2);
	status_is(a, "old", "critical");
	/* A token that the agent has forgotten is not trusted again. */
	token_state = RIGHTS_ASKING;
	update_check(a, "service:db", "passing", "", 3);
	status_is(a, "old", "critical");
	effects_clear(&e);
	agent_free(a);
}
END_TEST

static enum rights_found
resolve_as_reader(const char *secret, const struct acl **acl, void *arg)
{
	(void)secret;
	(void)arg;
	*acl = reader;
	resolved++;
	return RIGHTS_KNOWN;
}

/* Registers a service with that many checks, whose IDs are NAME0 and so on. */
static void
register_many(struct agent *a, const char *name, int n, const char *fields)
{
	char	json[256];

	(void)snprintf(json, sizeof(json), "{\"Name\":\"%s\"}", name);
	register_service(a, json, false, 0, err, sizeof(err));
	for (int i = 0; i < n; i++) {
		(void)snprintf(json, sizeof(json), "{\"Name\":\"%s%d\","
		    "\"ServiceID\":\"%s\",%s}", name, i, name, fields);
		ck_assert_int_eq(register_check(a, json, 0, err, sizeof(err)),
		    0);
		effects_clear(a->ops.arg);
	}
}

/* Runs the agent's timer until no alias waits.  Returns the time by then. */
static uint64_t
catch_up(struct agent *a, uint64_t now)
{
	uint64_t	next;

	while ((next = agent_run(a, now)) < now + SEC) {
		ck_assert_uint_lt(next, (uint64_t)600 * SEC);
		now = next;
	}
	return now;
}

START_TEST(aliases_of_a_busy_owner_wait_and_those_of_others_do_not)
{
	static const char	*ttl = "\"TTL\":\"1h\",\"Status\":\"passing\"";
	struct effects		 e;
	struct agent		*a = agent_make(&e);
	struct local_check	*c = NULL;
	uint64_t		 now;

	reader = acl_new("", NULL, 0, ACL_DEFAULT_ALLOW);
	a->ops.token = resolve_as_reader;
	register_many(a, "big", 200, ttl);
	register_many(a, "ads", 500, "\"AliasService\":\"big\"");
	register_many(a, "db", 1, ttl);
	register_many(a, "web", 1, "\"AliasService\":\"db\"");
	/* This closes a cycle, which must recover although its aliases wait. */
	register_check(a, "{\"Name\":\"back\",\"ServiceID\":\"big\","
	    "\"AliasService\":\"ads\"}", 0, err, sizeof(err));
	resolved = 0;
	for (now = 0; now < 200; now++) {
		const char	*status = now % 2 == 0 ? "warning" : "critical";

		update_check(a, "big0", status, "", now);
		update_check(a, "db0", status, "", now);
		status_is(a, "web0", status);
	}
	ck_assert_uint_lt(resolved, 200 * 500 / 10);
	update_check(a, "big0", "passing", "", now);
	(void)catch_up(a, now);
	while ((c = agent_check_of(a, "ads", c)) != NULL)
		ck_assert_str_eq(c->chk.status, "passing");
	effects_clear(&e);
	agent_free(a);
	acl_drop(reader);
}
END_TEST

START_TEST(check_does_not_inherit_the_history_of_a_deleted_one)
{
	struct effects	 e;
	struct agent	*a = agent_make(&e);
	const char	*def = "{\"Name\":\"c\",\"TTL\":\"1h\"}";

	register_check(a, def, 0, err, sizeof(err));
	update_check(a, "c", "warning", "secret", 1);
	ck_assert(agent_check_find(a, "c")->past != NULL);
	agent_deregister_check(a, "c", 2);
	register_check(a, def, 3, err, sizeof(err));
	ck_assert(agent_check_find(a, "c")->past == NULL);
	effects_clear(&e);
	agent_free(a);
}
END_TEST

/* ---- aliases of another node ---- */

struct far { int n; char *method, *token; call_fn *fn; void *arg; uint64_t index;
    bool cancelled; };

static void *
far_call(const char *method, struct schema *s, const void *body,
    uint64_t timeout_ms, call_fn *fn, void *fn_arg, void *arg)
{
	const struct node_request	*r = body;
	struct far			*f = arg;

	ck_assert_ptr_eq(s, &node_request_schema);
	ck_assert_uint_gt(timeout_ms, 60000);
	ck_assert_str_eq(r->node, "node2");
	f->n++;
	str_set(&f->method, method);
	str_set(&f->token, r->token);
	f->index = r->min_query_index;
	f->fn = fn;
	f->arg = fn_arg;
	return f;
}

static void
far_cancel(void *handle, void *arg)
{
	ck_assert_ptr_eq(handle, arg);
	((struct far *)arg)->cancelled = true;
}

static uint64_t
far_now(void *arg)
{
	return (uint64_t)((struct far *)arg)->n * SEC;
}

static void
far_changed(void *arg)
{
	(void)arg;
}

static void
far_answer(struct far *f, struct schema *s, const void *obj)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	schema_encode(s, obj, &w);
	f->fn(CALL_OK, NULL, w.p, w.len, f->arg);
	wb_free(&w);
}

START_TEST(alias_of_another_node_is_followed)
{
	struct far			 f = { 0 };
	struct alias_ops		 ops = { far_call, far_cancel, &f,
					    far_now, far_changed, &f };
	struct indexed_health_checks	 checks = { .index = 9 };
	struct indexed_node_services	 none = { .index = 9 };
	struct effects			 e;
	struct agent			*a = agent_make(&e);
	struct aliases			*as = aliases_new(a, &ops);
	struct health_check		*c;

	register_check(a, "{\"Name\":\"al\",\"AliasNode\":\"node2\","
	    "\"AliasService\":\"web\"}", 0, err, sizeof(err));
	ck_assert_uint_eq(aliases_run(as, 0), AGENT_NEVER);
	ck_assert_str_eq(f.method, "Health.NodeChecks");
	c = VEC_ADD(&checks.checks);
	str_set(&c->name, "Serf Health Status");
	str_set(&c->status, "passing");
	far_answer(&f, &indexed_health_checks_schema, &checks);
	/* No check of that service: is it there at all? */
	ck_assert_str_eq(f.method, "Catalog.NodeServices");
	far_answer(&f, &indexed_node_services_schema, &none);
	status_is(a, "al", "critical");
	output_is(a, "al", "Service web could not be found on node node2");
	aliases_run(as, 100 * SEC);
	ck_assert_uint_eq(f.index, 9);
	c = VEC_ADD(&checks.checks);
	str_set(&c->service_id, "web");
	str_set(&c->name, "w");
	str_set(&c->status, "warning");
	str_set(&c->output, "slow");
	far_answer(&f, &indexed_health_checks_schema, &checks);
	status_is(a, "al", "warning");
	output_is(a, "al", "Aliased check \"w\" failing: slow");
	/* An outage is critical, as nothing is known, and asked from 0;
	 * failing once is not yet one. */
	aliases_run(as, 200 * SEC);
	f.fn(CALL_LOST, "EOF", NULL, 0, f.arg);
	status_is(a, "al", "warning");
	aliases_run(as, 250 * SEC);
	f.fn(CALL_ERROR, "No known Consul servers", NULL, 0, f.arg);
	status_is(a, "al", "critical");
	output_is(a, "al", "Failure checking aliased node or service: "
	    "No known Consul servers");
	aliases_run(as, 300 * SEC);
	ck_assert_uint_eq(f.index, 0);
	agent_deregister_check(a, "al", 0);
	aliases_run(as, 300 * SEC);
	ck_assert(f.cancelled);
	schema_clear(&indexed_health_checks_schema, &checks);
	free(f.method);
	free(f.token);
	effects_clear(&e);
	aliases_free(as);
	agent_free(a);
}
END_TEST

/* What its owner may not read, it does not show. */
START_TEST(another_node_is_asked_with_the_checks_token)
{
	struct far		 f = { 0 };
	struct alias_ops	 ops = { far_call, far_cancel, &f, far_now,
				    far_changed, &f };
	struct effects		 e;
	struct agent		*a = agent_make(&e);
	struct aliases		*as = aliases_new(a, &ops);
	struct tokens		*t = tokens_new("");

	a->tokens = t;
	tokens_set(t, TOKEN_DEFAULT, "default");
	register_check(a, "{\"Name\":\"al\",\"AliasNode\":\"node2\","
	    "\"Token\":\"own\"}", 0, err, sizeof(err));
	aliases_run(as, 0);
	ck_assert_str_eq(f.token, "own");
	agent_deregister_check(a, "al", 0);
	register_check(a, "{\"Name\":\"al2\",\"AliasNode\":\"node2\"}", 0, err,
	    sizeof(err));
	aliases_run(as, 0);
	ck_assert_str_eq(f.token, "default");
	free(f.method);
	free(f.token);
	effects_clear(&e);
	aliases_free(as);
	agent_free(a);
	tokens_free(t);
}
END_TEST

START_TEST(alias_that_was_gone_is_asked_for_at_once)
{
	static const char		 def[] = "{\"Name\":\"al\","
					    "\"AliasNode\":\"node2\"}";
	struct far			 f = { 0 };
	struct alias_ops		 ops = { far_call, far_cancel, &f,
					    far_now, far_changed, &f };
	struct indexed_health_checks	 none = { .index = 9 };
	struct effects			 e;
	struct agent			*a = agent_make(&e);
	struct aliases			*as = aliases_new(a, &ops);

	register_check(a, def, 0, err, sizeof(err));
	aliases_run(as, 0);
	far_answer(&f, &indexed_health_checks_schema, &none);
	status_is(a, "al", "passing");
	aliases_run(as, 100 * SEC);
	ck_assert_uint_eq(f.index, 9);
	register_check(a, def, 100 * SEC, err, sizeof(err));
	status_is(a, "al", "passing");
	agent_deregister_check(a, "al", 100 * SEC);
	register_check(a, def, 100 * SEC, err, sizeof(err));
	status_is(a, "al", "critical");
	aliases_run(as, 100 * SEC);
	ck_assert(f.cancelled);
	ck_assert_uint_eq(f.index, 0);
	far_answer(&f, &indexed_health_checks_schema, &none);
	status_is(a, "al", "passing");
	free(f.method);
	free(f.token);
	effects_clear(&e);
	aliases_free(as);
	agent_free(a);
}
END_TEST

static void
add_row(struct indexed_health_checks *r, const char *name,
    const char *service_id, const char *status)
{
	struct health_check	*c = VEC_ADD(&r->checks);

	str_set(&c->name, name);
	str_set(&c->service_id, service_id);
	str_set(&c->status, status);
}

START_TEST(aliases_of_one_node_and_token_share_a_query)
{
	struct far			 f = { 0 };
	struct alias_ops		 ops = { far_call, far_cancel, &f,
					    far_now, far_changed, &f };
	struct indexed_health_checks	 checks = { .index = 9 };
	struct effects			 e;
	struct agent			*a = agent_make(&e);
	struct aliases			*as = aliases_new(a, &ops);

	add_row(&checks, "1", "x", "warning");
	add_row(&checks, "2", "", "warning");
	add_row(&checks, "3", "y", "critical");
	add_row(&checks, "4", "y", "critical");
	register_many(a, "x", 3,
	    "\"AliasNode\":\"node2\",\"AliasService\":\"x\"");
	aliases_run(as, 0);
	ck_assert_int_eq(f.n, 1);
	far_answer(&f, &indexed_health_checks_schema, &checks);
	output_is(a, "x0", "Aliased check \"2\" failing: ");
	output_is(a, "x2", "Aliased check \"2\" failing: ");
	aliases_run(as, 100 * SEC);
	agent_deregister_check(a, "x0", 0);
	aliases_run(as, 150 * SEC);
	ck_assert(!f.cancelled);

	/* A new alias does not wait until the blocking query returns. */
	register_many(a, "y", 1,
	    "\"AliasNode\":\"NODE2\",\"AliasService\":\"y\"");
	aliases_run(as, 200 * SEC);
	ck_assert(f.cancelled);
	ck_assert_int_eq(f.n, 3);
	ck_assert_uint_eq(f.index, 0);
	far_answer(&f, &indexed_health_checks_schema, &checks);
	output_is(a, "y0", "Aliased check \"3\" failing: ");
	status_is(a, "x1", "warning");
	schema_clear(&indexed_health_checks_schema, &checks);
	free(f.method);
	free(f.token);
	effects_clear(&e);
	aliases_free(as);
	agent_free(a);
}
END_TEST

UNIT_MAIN("catalogd_alias",
    alias_shows_the_worst_of_service_and_node,
    alias_of_nothing_passes,
    alias_of_an_alias_shows_what_that_shows,
    aliases_of_each_other_recover,
    the_order_of_a_chain_does_not_decide_its_cost,
    aliases_of_a_busy_owner_wait_and_those_of_others_do_not,
    alias_waits_for_its_token_unless_it_was_restored,
    check_does_not_inherit_the_history_of_a_deleted_one,
    alias_of_another_node_is_followed,
    another_node_is_asked_with_the_checks_token,
    alias_that_was_gone_is_asked_for_at_once,
    aliases_of_one_node_and_token_share_a_query)
