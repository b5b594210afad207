/*
 * Durable changes through the agent's API, with real files.  What the agent
 * shows is what a restart finds, and a request that fails changes neither.
 */
#include <sys/syscall.h>
#include <unistd.h>

#include "catalogd/agent/registry/agent_files.h"
#include "catalogd/agent/registry/agent_persist.h"
#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/registry/maintenance.h"
#include "catalogd/agent/registry/remembered.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/types/names.h"
#include "tests/unit/catalogd_agent_unit.h"

#define WALL_S		1000000
#define WALL_NS		(WALL_S * NS_PER_S)
#define ROUNDS		300

static struct ev		*ev;
static struct writer		*writer;
static struct agent_files	*files;
static struct agent		*agent;
static struct agent_api		*api;
static struct effects		 effects;
static struct got		 got;
static char			 dir[64];
static unsigned			 commits, undone;
/* If this is set, it gets every request too, and applies it at once. */
static struct agent_api		*twin;
static struct got		 twin_got;

/* These replace the C library's fsync().  Call number failing_sync fails. */
static unsigned	syncs, failing_sync;

int
fsync(int fd)
{
	if (++syncs != failing_sync)
		return (int)syscall(SYS_fsync, fd);
	errno = ENOSPC;
	return -1;
}

static void
stage_service(const char *id, const struct local_service *s, void *arg)
{
	(void)arg;
	agent_files_stage_service(files, id, s);
}

static void
stage_check(const char *id, const struct local_check *c, void *arg)
{
	(void)arg;
	agent_files_stage_check(files, id, c, 0, WALL_NS);
}

static void
stage_tokens(const char *text, void *arg)
{
	(void)arg;
	agent_files_stage_tokens(files, text);
}

static void
drop_service(const char *id, void *arg)
{
	(void)arg;
	agent_files_drop_service(files, id);
}

static void
drop_check(const char *id, void *arg)
{
	(void)arg;
	agent_files_drop_check(files, id);
}

static void
stored(void *arg, int error)
{
	(void)arg;
	agent_api_stored(api, error, 0);
}

static int
commit(void *arg)
{
	commits++;
	return agent_files_commit(files, stored, arg);
}

static void
end_request(void *arg)
{
	(void)arg;
	agent_files_end_request(files);
}

static void
end_commit(bool applied, void *arg)
{
	(void)arg;
	undone += !applied;
	agent_files_end_commit(files, applied, agent, 0, WALL_NS);
}

static bool
never_busy(void *arg)
{
	(void)arg;
	return false;
}

static int64_t	booted_s;	/* when the host has booted */

/* Returns an agent that has read the directory, as after a restart. */
static struct agent *
restart(struct effects *e, uint64_t now, int64_t wall_s)
{
	struct conf_acl	 acl = { .persist = true };
	struct agent	*a = agent_make(e);

	a->cat.acl.enabled = true;
	a->tokens = tokens_new(dir);
	(void)tokens_configure(a->tokens, &acl);
	agent_files_states(files, a, wall_s, wall_s - booted_s);
	agent_files_services(files, a);
	agent_files_checks(files, a, now, wall_s);
	return a;
}

static void
discard(struct agent *a, struct effects *e)
{
	tokens_free(a->tokens);
	agent_free(a);
	effects_clear(e);
}

static void
start(void)
{
	struct agent_api_ops	ops = { .push = no_sync, .new_token = no_sync,
				    .pushing = never_busy, .commit = commit,
				    .end_request = end_request,
				    .end_commit = end_commit };

	agent = restart(&effects, 0, WALL_S);
	agent->ops.stage_service = stage_service;
	agent->ops.stage_check = stage_check;
	agent->ops.stage_tokens = stage_tokens;
	agent->ops.drop_service = drop_service;
	agent->ops.drop_check = drop_check;
	api = agent_api_new(agent, &ops);
}

static void
setup(void)
{
	log_set_level(LOG_L_ERR);
	unit_dir_make(dir, sizeof(dir));
	ev = ev_new();
	writer = writer_new(ev, 1u << 20);
	syncs = failing_sync = 0;
	files = agent_files_open(dir, writer);
	ck_assert_uint_eq(syncs, 3);	/* one for each new directory */
	start();
	memset(&got, 0, sizeof(got));
	wb_init(&got.body, 0);
}

static void
teardown(void)
{
	agent_files_free(files);
	agent_api_free(api);
	discard(agent, &effects);
	writer_free(writer);
	ev_free(ev);
	free(got.error);
	wb_free(&got.body);
	unit_dir_remove(dir);
}

/* Sends a request whose body is given in JSON, and does not wait. */
static struct agent_wait * __attribute__((format(printf, 3, 4)))
send_request(const char *method, struct schema *schema, const char *fmt, ...)
{
	struct agent_wait	*w;
	void			*body = xcalloc(1, schema->size);
	char			 json[512];
	va_list			 ap;

	va_start(ap, fmt);
	(void)vsnprintf(json, sizeof(json), fmt, ap);
	va_end(ap);
	from_json(schema, json, body);
	w = agent_ask(api, method, schema, body, 0, &got);
	if (twin != NULL)
		(void)agent_ask(twin, method, schema, body, 0, &twin_got);
	schema_clear(schema, body);
	free(body);
	return w;
}

static struct agent_wait *
send_service(const char *definition)
{
	return send_request("Agent.RegisterService", &agent_register_schema,
	    "{\"Service\":%s}", definition);
}

static void
settle(void)
{
	ck_assert(writer_wait(writer, UNIT_HANG_MS));
	(void)agent_api_run(api, 0);
}

/* Returns the definitions and tokens of an agent as text to be freed. */
static char *
describe(struct agent *a)
{
	struct local_service	*s;
	struct local_check	*c;
	struct wbuf		 w;
	char			*text;

	wb_init(&w, 0);
	wb_printf(&w, "token %s;", tokens_get(a->tokens, TOKEN_DEFAULT));
	RB_FOREACH(s, local_services, &a->services)
		if (!s->deleted)
			wb_printf(&w, "%s port %d;", s->svc.id,
			    (int)s->svc.port);
	RB_FOREACH(c, local_checks, &a->checks)
		if (!c->deleted)
			wb_printf(&w, "%s of %s ttl %lld;", c->chk.check_id,
			    str_or(c->chk.service_id, ""),
			    (long long)(c->def.ttl / NS_PER_S));
	text = xmemdup_str(w.p, w.len);
	wb_free(&w);
	return text;
}

static void
assert_disk_matches(void)
{
	struct effects	 e;
	struct agent	*restarted = restart(&e, 0, WALL_S);
	char		*live = describe(agent), *found = describe(restarted);

	ck_assert_str_eq(found, live);
	free(live);
	free(found);
	discard(restarted, &e);
}

static void
send_random(struct rng *rng, unsigned ids)
{
	unsigned	s = rng_below(rng, ids), c = rng_below(rng, ids + 1);
	unsigned	n = 1 + rng_below(rng, 1000);
	const char	*flag = n % 2 ? "true" : "false";

	switch (rng_below(rng, 7)) {
	case 0:
	case 1:
		send_request("Agent.RegisterService", &agent_register_schema,
		    "{\"ReplaceExistingChecks\":%s,\"Service\":{\"Name\":"
		    "\"s%u\",\"Port\":%u,\"Checks\":[{\"CheckID\":\"c%u\","
		    "\"TTL\":\"%us\"},{\"TTL\":\"9s\"}]}}", flag, s, n, c, n);
		break;
	case 2:
		send_request("Agent.RegisterCheck", &check_def_schema,
		    "{\"Name\":\"c%u\",\"ServiceID\":\"s%u\",\"TTL\":\"%us\"}",
		    c, s, n);
		break;
	case 3:
		send_request("Agent.DeregisterService", &agent_id_schema,
		    "{\"ID\":\"s%u\"}", s);
		break;
	case 4:
		send_request("Agent.DeregisterCheck", &agent_id_schema,
		    "{\"ID\":\"c%u\"}", c);
		break;
	case 5:
		send_request("Agent.Maintenance", &agent_maintenance_schema,
		    "{\"ServiceID\":\"s%u\",\"Enable\":%s}", s, flag);
		break;
	default:
		send_request("Agent.Token", &agent_token_schema,
		    "{\"Name\":\"default\",\"Token\":\"t%u\"}", n);
	}
}

START_TEST(a_request_takes_effect_and_is_answered_after_its_write)
{
	setup();
	send_service("{\"Name\":\"web\"}");
	ck_assert_int_eq(got.n, 0);
	ck_assert_ptr_null(agent_service_find(agent, "web"));
	settle();
	ck_assert_int_eq(got.status, CALL_OK);
	ck_assert_ptr_nonnull(agent_service_find(agent, "web"));
	syncs = 0;
	failing_sync = 1;
	send_service("{\"Name\":\"db\"}");
	settle();
	ck_assert_str_eq(got.error,
	    "500 failed persisting service: No space left on device");
	/* A change does not depend on a caller who waits for the answer. */
	agent_api_cancel(send_service("{\"Name\":\"db\"}"));
	settle();
	ck_assert_int_eq(got.n, 2);
	ck_assert_ptr_nonnull(agent_service_find(agent, "db"));
	/* Without a sync, a removed file would be back after a crash. */
	syncs = failing_sync = 0;
	send_request("Agent.DeregisterService", &agent_id_schema,
	    "{\"ID\":\"db\"}");
	settle();
	ck_assert_uint_eq(syncs, 1);
	teardown();
}
END_TEST

START_TEST(a_failed_request_changes_neither_the_agent_nor_its_files)
{
	struct rng	 rng;
	char		*before, *after;
	unsigned	 i, failures = 0;

	setup();
	rng_seed(&rng, 1);
	for (i = 0; i < ROUNDS; i++) {
		before = describe(agent);
		syncs = 0;
		failing_sync = rng_below(&rng, 2) * (1 + rng_below(&rng, 5));
		send_random(&rng, 3);
		settle();
		ck_assert_int_eq(got.n, (int)i + 1);
		after = describe(agent);
		if (got.status != CALL_OK)
			ck_assert_str_eq(after, before);
		failures += strstr(str_or(got.error, ""), "No space") != NULL;
		assert_disk_matches();
		free(before);
		free(after);
	}
	ck_assert_uint_gt(failures, ROUNDS / 20);
	teardown();
}
END_TEST

/* The agent removes a service by itself when it reaps it, or at a reload. */
START_TEST(concurrent_requests_and_removals_keep_the_files_right)
{
	struct rng	rng;
	char		id[8];
	int		i;

	setup();
	rng_seed(&rng, 2);
	for (i = 1; i <= ROUNDS; i++) {
		send_random(&rng, 3);
		(void)snprintf(id, sizeof(id), "s%u", rng_below(&rng, 12));
		agent_deregister_service(agent, id, 0);
		if (i % 4 != 0)
			continue;
		settle();
		ck_assert_int_eq(got.n, i);
		assert_disk_matches();
	}
	teardown();
}
END_TEST

START_TEST(requests_that_share_commits_end_as_they_do_one_by_one)
{
	struct agent_api_ops	 ops = { .push = no_sync, .new_token = no_sync,
				    .pushing = never_busy };
	struct effects		 e;
	struct agent		*serial;
	struct rng		 rng;
	char			*expected, *found;

	setup();
	twin = agent_api_new(serial = restart(&e, 0, WALL_S), &ops);
	rng_seed(&rng, 3);
	undone = 0;
	for (int i = 1; i <= 5 * ROUNDS; i++) {
		send_random(&rng, 5);
		if (i % 10 != 0)
			continue;
		settle();
		ck_assert_int_eq(got.n, i);
		ck_assert_str_eq(found = describe(agent),
		    expected = describe(serial));
		free(found);
		free(expected);
		assert_disk_matches();
	}
	ck_assert_uint_eq(undone, 0);
	agent_api_free(twin);
	twin = NULL;
	free(twin_got.error);
	wb_free(&twin_got.body);
	discard(serial, &e);
	teardown();
}
END_TEST

static void
send_services(int n, int port)
{
	for (int i = 0; i < n; i++)
		send_request("Agent.RegisterService", &agent_register_schema,
		    "{\"Service\":{\"Name\":\"s%d\",\"Port\":%d,"
		    "\"Check\":{\"TTL\":\"1h\"}}}", i, port);
	settle();
}

/* The first request is written alone, and the others wait for it. */
START_TEST(waiting_requests_share_the_syncs_of_the_directories)
{
	setup();
	syncs = 0;
	send_services(21, 1);
	ck_assert_int_eq(got.n, 21);
	ck_assert_uint_eq(syncs, 21 * 2 + 2 * 2);
	syncs = 0;
	send_services(21, 1);
	ck_assert_uint_eq(syncs, 2 * 2);
	teardown();
}
END_TEST

START_TEST(a_failed_sync_in_a_shared_commit_leaves_the_files_right)
{
	setup();
	for (int i = 1; i <= 14; i++) {
		syncs = undone = 0;
		failing_sync = (unsigned)i;
		send_services(5, i);
		ck_assert_int_eq(got.n, 5 * i);
		/* A failed request passes through two commits. */
		ck_assert_uint_eq(undone / 2, i <= 12 ? 1 : 4);
		assert_disk_matches();
	}
	teardown();
}
END_TEST

START_TEST(invalid_requests_that_have_waited_get_their_errors)
{
	static const char *const services[] = {
		"{}", "{\"ID\":\"x\"}", "{\"Name\":\"x\",\"Checks\":[{},{}]}",
		"{\"Name\":\"y\",\"Check\":{\"HTTP\":\"x\",\"Notes\":\"n\"}}"
	};

	setup();
	send_service("{\"Name\":\"web\"}");
	send_service("{\"Name\":\"db\"}");
	for (size_t i = 0; i < NELEM(services); i++)
		send_service(services[i]);
	send_request("Agent.RegisterCheck", &check_def_schema, "{}");
	send_request("Agent.RegisterCheck", &check_def_schema,
	    "{\"Name\":\"c\",\"ServiceID\":\"none\"}");
	send_request("Agent.DeregisterService", &agent_id_schema, "{}");
	send_request("Agent.DeregisterCheck", &agent_id_schema, "{}");
	send_request("Agent.Maintenance", &agent_maintenance_schema,
	    "{\"ServiceID\":\"none\"}");
	settle();
	ck_assert_int_eq(got.n, 11);
	ck_assert_uint_eq(agent->nservices, 2);
	ck_assert_uint_eq(agent->nchecks, 0);
	assert_disk_matches();
	teardown();
}
END_TEST

START_TEST(a_restart_trusts_only_recent_check_states)
{
	struct effects		 e;
	struct agent		*a;
	struct local_check	*c;

	setup();
	agent->cat.acl.enabled = false;
	send_service("{\"Name\":\"web\",\"Token\":\"t\",\"Check\":{\"HTTP\":"
	    "\"http://h/\",\"Interval\":\"7s\","
	    "\"Header\":{\"X\":[\"1\",\"2\"]}}}");
	agent_files_save_state(files, "service:web", "passing", "up", 0);
	agent_files_alive(files, WALL_S, false);
	settle();
	a = restart(&e, 0, WALL_S + 60);
	ck_assert_str_eq(agent_service_find(a, "web")->token, "t");
	c = agent_check_find(a, "service:web");
	ck_assert_str_eq(c->def.header.item[0].val.item[1], "2");
	ck_assert_int_eq(c->def.interval, 7 * NS_PER_S);
	expect(&e, "set service:web passing\n");
	discard(a, &e);
	a = restart(&e, 0, WALL_S + 4000);
	expect(&e, "set service:web critical\n");
	discard(a, &e);
	teardown();
}
END_TEST

/* The files refer to the agent that has read them last, so it must exist. */
static void
save_passing_state(void)
{
	agent_files_save_state(files, "service:web", "passing", "up", 0);
	settle();
}

static void
expect_state_after(bool killed, int64_t seconds, const char *want)
{
	struct effects	 e;
	struct agent	*a;

	agent_files_alive(files, WALL_S, killed);
	settle();
	a = restart(&e, 0, WALL_S + seconds);
	expect(&e, want);
	save_passing_state();
	discard(a, &e);
}

START_TEST(a_killed_agent_may_have_run_since_its_last_record)
{
	const char	*passing = "set service:web passing\n";
	const char	*critical = "set service:web critical\n";

	setup();
	agent->cat.acl.enabled = false;
	send_service("{\"Name\":\"web\",\"Check\":{\"HTTP\":\"http://h/\","
	    "\"Interval\":\"7s\"}}");
	save_passing_state();
	expect_state_after(false, 121, critical);
	expect_state_after(true, 720, passing);
	expect_state_after(true, 721, critical);
	booted_s = WALL_S + 1;
	expect_state_after(true, 120, passing);
	expect_state_after(true, 121, critical);
	booted_s = 0;
	teardown();
}
END_TEST

static void
assert_maintenance_until(int64_t wall_s, uint64_t until)
{
	struct effects	 e;
	struct agent	*a = restart(&e, 5 * SEC, wall_s);

	ck_assert_uint_eq(agent_check_find(a, NODE_MAINTENANCE)->until, until);
	(void)agent_run(a, 6 * SEC);
	ck_assert((agent_check_find(a, NODE_MAINTENANCE) != NULL) ==
	    (until > 6 * SEC));
	discard(a, &e);
}

START_TEST(the_end_of_maintenance_outlives_a_restart)
{
	struct agent_maintenance	m = { .enable = true };

	setup();
	agent_ask(api, "Agent.Maintenance", &agent_maintenance_schema, &m, 0,
	    &got);
	settle();
	assert_maintenance_until(WALL_S + 700, AGENT_NEVER);
	m.lasts = 600 * NS_PER_S;
	agent_ask(api, "Agent.Maintenance", &agent_maintenance_schema, &m, 0,
	    &got);
	settle();
	assert_maintenance_until(WALL_S + 100, 505 * SEC);
	assert_maintenance_until(WALL_S + 700, 5 * SEC + 1);
	teardown();
}
END_TEST

/* Restarts the agent with a service whose checks load, but which does not. */
static void
setup_with_damaged_service(void)
{
	char	name[PERSIST_NAME_LEN], path[128];

	setup();
	send_service("{\"Name\":\"ads\",\"ID\":\"x\","
	    "\"Checks\":[{\"CheckID\":\"c\",\"TTL\":\"1h\"},"
	    "{\"CheckID\":\"d\",\"TTL\":\"1h\"}]}");
	settle();
	persist_name("x", name);
	(void)snprintf(path, sizeof(path), "%s/services/%s", dir, name);
	ck_assert_int_eq(file_write_atomic(path, "{", 1, 0600), 0);
	agent_api_free(api);
	discard(agent, &effects);
	start();
	ck_assert_ptr_null(agent_check_find(agent, "c"));
}

START_TEST(checks_of_a_damaged_service_pass_to_no_other)
{
	struct agent_caller	other = { .acl = acl_new_manager(""),
				    .secret = "other", .shown = "" };
	struct agent_register	r = { 0 };
	struct wbuf		body;

	setup_with_damaged_service();
	from_json(&service_def_schema, "{\"Name\":\"web\",\"ID\":\"x\","
	    "\"Check\":{\"CheckID\":\"d\",\"TTL\":\"9s\"}}", &r.service);
	wb_init(&body, 0);
	schema_encode(&agent_register_schema, &r, &body);
	(void)agent_api_call(api, "Agent.RegisterService", body.p, body.len,
	    &other, 0, got_answer, &got);
	wb_free(&body);
	schema_clear(&agent_register_schema, &r);
	acl_drop(other.acl);
	settle();
	ck_assert_ptr_null(agent_check_find(agent, "c"));
	ck_assert_ptr_nonnull(agent_check_find(agent, "d"));
	assert_disk_matches();
	teardown();
}
END_TEST

START_TEST(checks_return_with_their_service_unless_it_replaces_them)
{
	for (int replace = 0; replace < 2; replace++) {
		setup_with_damaged_service();
		send_request("Agent.RegisterService", &agent_register_schema,
		    "{\"ReplaceExistingChecks\":%s,\"Service\":{\"Name\":"
		    "\"ads\",\"ID\":\"x\"}}", replace ? "true" : "false");
		settle();
		ck_assert((agent_check_find(agent, "c") == NULL) == replace);
		assert_disk_matches();
		teardown();
	}
}
END_TEST

START_TEST(a_flood_of_states_loses_no_other_change)
{
	struct effects	 e;
	struct agent	*a;
	char		 id[16], output[4000] = "";

	setup();
	send_service("{\"Name\":\"web\",\"Check\":{\"TTL\":\"1h\"}}");
	settle();
	memset(output, 'x', sizeof(output) - 1);
	for (int i = 0; i < 400; i++) {
		(void)snprintf(id, sizeof(id), "ads%d", i);
		agent_files_save_state(files, id, "passing",
		    i < 300 ? output : "", WALL_S + 9);
	}
	agent_files_save_state(files, "service:web", "warning", "", WALL_S + 9);
	agent_files_drop_state(files, "ads399");
	send_service("{\"Name\":\"db\"}");
	settle();
	ck_assert_int_eq(got.status, CALL_OK);
	a = restart(&e, 0, WALL_S);
	status_is(a, "service:web", "warning");
	ck_assert_ptr_nonnull(agent_remembered(a, "ads398"));
	ck_assert_ptr_null(agent_remembered(a, "ads399"));
	discard(a, &e);
	teardown();
}
END_TEST

START_TEST(the_end_of_maintenance_repeats_no_other_request)
{
	setup();
	send_service("{\"Name\":\"ads\"}");
	send_request("Agent.Maintenance", &agent_maintenance_schema,
	    "{\"ServiceID\":\"ads\",\"Enable\":true}");
	settle();
	commits = 0;
	send_service("{\"Name\":\"web\"}");
	agent_maintenance_off(agent,
	    agent_check_find(agent, SERVICE_MAINTENANCE "ads"));
	settle();
	ck_assert_uint_eq(commits, 1);
	assert_disk_matches();
	teardown();
}
END_TEST

UNIT_MAIN("catalogd_change",
    a_request_takes_effect_and_is_answered_after_its_write,
    a_failed_request_changes_neither_the_agent_nor_its_files,
    concurrent_requests_and_removals_keep_the_files_right,
    requests_that_share_commits_end_as_they_do_one_by_one,
    waiting_requests_share_the_syncs_of_the_directories,
    a_failed_sync_in_a_shared_commit_leaves_the_files_right,
    invalid_requests_that_have_waited_get_their_errors,
    checks_of_a_damaged_service_pass_to_no_other,
    checks_return_with_their_service_unless_it_replaces_them,
    a_flood_of_states_loses_no_other_change,
    the_end_of_maintenance_repeats_no_other_request,
    a_killed_agent_may_have_run_since_its_last_record,
    a_restart_trusts_only_recent_check_states,
    the_end_of_maintenance_outlives_a_restart)
