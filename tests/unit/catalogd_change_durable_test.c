/*
 * Requests to the agent that share a commit, and what a power cut leaves.
 */
#include <semaphore.h>

#include "catalogd/agent/registry/agent_files.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "common/base/log.h"
#include "common/types/limits.h"
#include "tests/unit/catalogd_agent_unit.h"
#include "tests/unit/forgetful_disk.h"

#define SERVICES	6

/* What a restart may find of the service "sN", which has the check "cN". */
enum expected { EITHER, PRESENT, ABSENT };

static struct {
	char			 dir[64];
	struct ev		*ev;
	struct writer		*writer, *idle_writer;
	sem_t			 gate;
	struct agent_files	*files;
	struct effects		 effects;
	struct agent		*agent;
	struct agent_api	*api;
	const struct acl	*acl;
	struct got		 got[SERVICES];
	bool			 removes[SERVICES];
	bool			 never[SERVICES];	/* never stored */
	unsigned		 staged, results, largest;	/* of commits */
} w;

static void
after_power_cut(const char *dir, bool now, void *arg)
{
	struct agent_files	*files = agent_files_open(dir, w.idle_writer);
	const enum expected	*expected = arg;
	struct effects		 e;
	struct agent		*a = agent_make(&e);
	char			 service[8], check[8];
	bool			 found;

	agent_files_services(files, a);
	agent_files_checks(files, a, 0, 0);
	for (int i = 0; i < SERVICES; i++) {
		(void)snprintf(service, sizeof(service), "s%d", i);
		(void)snprintf(check, sizeof(check), "c%d", i);
		found = agent_service_find(a, service) != NULL;
		ck_assert(found == (agent_check_find(a, check) != NULL));
		ck_assert(!found || !w.never[i]);
		ck_assert_msg(!now || expected[i] != (found ? ABSENT : PRESENT),
		    "%s is wrong after its response", service);
	}
	agent_files_free(files);
	agent_free(a);
	effects_clear(&e);
}

/* The responses that have been sent decide what must be on the disk. */
static void
cut_power(void)
{
	enum expected	expected[SERVICES];

	(void)agent_api_run(w.api, 0);
	for (int i = 0; i < SERVICES; i++)
		expected[i] = w.got[i].n == 0 ? EITHER :
		    (w.got[i].status == CALL_OK) != w.removes[i] ? PRESENT :
		    ABSENT;
	forgetful_power_cuts(after_power_cut, expected);
}

/* ---- the agent and its files ---- */

static void
stage_service(const char *id, const struct local_service *s, void *arg)
{
	(void)arg;
	agent_files_stage_service(w.files, id, s);
}

static void
stage_check(const char *id, const struct local_check *c, void *arg)
{
	(void)arg;
	agent_files_stage_check(w.files, id, c, 0, 0);
}

static int
await_gate(void *arg)
{
	(void)arg;
	return sem_wait(&w.gate);
}

/* The writer stands still while the results of a commit are checked. */
static void
stored(void *arg, int error)
{
	const bool	first = w.results++ == 0;
	const bool	last = w.results >= w.staged;

	(void)arg;
	if (first)
		ck_assert_int_eq(writer_run(w.writer, await_gate, NULL, NULL,
		    0), 0);
	if (last)
		w.results = w.staged = 0;
	agent_api_stored(w.api, error, 0);
	cut_power();
	if (last)
		ck_assert_int_eq(sem_post(&w.gate), 0);
}

static void
end_request(void *arg)
{
	(void)arg;
	agent_files_end_request(w.files);
	if (++w.staged > w.largest)
		w.largest = w.staged;
}

static int
commit(void *arg)
{
	return agent_files_commit(w.files, stored, arg);
}

static void
end_commit(bool applied, void *arg)
{
	(void)arg;
	agent_files_end_commit(w.files, applied, w.agent, 0, 0);
}

static bool
never_busy(void *arg)
{
	(void)arg;
	return false;
}

static void
setup(void)
{
	const struct agent_api_ops ops = { .push = no_sync,
	    .pushing = never_busy, .commit = commit,
	    .end_request = end_request, .end_commit = end_commit };

	memset(&w, 0, sizeof(w));
	log_set_level(LOG_L_ERR);
	unit_dir_make(w.dir, sizeof(w.dir));
	ck_assert_int_eq(sem_init(&w.gate, 0, 0), 0);
	w.ev = ev_new();
	w.writer = writer_new(w.ev, 1u << 20);
	w.idle_writer = writer_new(w.ev, 1u << 20);
	w.files = agent_files_open(w.dir, w.writer);
	w.agent = agent_make(&w.effects);
	w.agent->ops.stage_service = stage_service;
	w.agent->ops.stage_check = stage_check;
	w.api = agent_api_new(w.agent, &ops);
	w.acl = acl_of_services("token");
	forgetful_start(w.dir);
}

static void
teardown(void)
{
	forgetful_stop();
	agent_files_free(w.files);
	agent_api_free(w.api);
	agent_free(w.agent);
	effects_clear(&w.effects);
	acl_drop(w.acl);
	writer_free(w.writer);
	writer_free(w.idle_writer);
	ev_free(w.ev);
	for (int i = 0; i < SERVICES; i++) {
		free(w.got[i].error);
		wb_free(&w.got[i].body);
	}
	unit_dir_remove(w.dir);
}

static void
send_request(int i, bool removes)
{
	struct schema		*s = removes ? &agent_id_schema :
				    &agent_register_schema;
	struct agent_caller	 caller = { .acl = w.acl, .secret = "" };
	struct wbuf		 encoded;
	void			*body = xcalloc(1, s->size);
	char			 json[128];

	if (removes)
		(void)snprintf(json, sizeof(json), "{\"ID\":\"s%d\"}", i);
	else
		(void)snprintf(json, sizeof(json), "{\"Service\":{\"Name\":"
		    "\"web\",\"ID\":\"s%d\",\"Check\":{\"CheckID\":\"c%d\","
		    "\"TTL\":\"1h\"}}}", i, i);
	from_json(s, json, body);
	wb_init(&encoded, 0);
	schema_encode(s, body, &encoded);
	w.got[i].n = 0;
	w.removes[i] = removes;
	(void)agent_api_call(w.api, removes ? "Agent.DeregisterService" :
	    "Agent.RegisterService", encoded.p, encoded.len, &caller, 0,
	    got_answer, &w.got[i]);
	wb_free(&encoded);
	schema_clear(s, body);
	free(body);
}

static void
settle(void)
{
	ck_assert(writer_wait(w.writer, UNIT_HANG_MS));
	cut_power();
}

/* Lets a service's own use grow until this many more instances fit. */
static void
fill_quota(size_t left)
{
	limit_add(w.agent->service_limit, "service web", NULL,
	    QUOTA_NODE_SERVICES - limit_used(w.agent->service_limit) - left);
}

static void
assert_result(int i, bool ok)
{
	ck_assert_int_eq(w.got[i].n, 1);
	ck_assert_msg((w.got[i].status == CALL_OK) == ok, "s%d: %s", i,
	    str_or(w.got[i].error, "accepted"));
}

/* ---- the tests ---- */

/* A registration and a removal change the two directories in opposite order. */
START_TEST(a_shared_commit_keeps_the_order_and_the_promise_of_each_request)
{
	setup();
	send_request(0, false);
	settle();
	send_request(1, false);
	send_request(2, false);
	send_request(0, true);
	send_request(3, false);
	settle();
	ck_assert_uint_eq(w.largest, 3);
	for (int i = 0; i < 4; i++)
		assert_result(i, true);
	teardown();
}
END_TEST

START_TEST(a_request_beyond_the_quota_never_reaches_the_disk)
{
	setup();
	fill_quota(3);
	for (int i = 0; i < SERVICES; i++) {
		w.never[i] = i >= 3;
		send_request(i, false);
	}
	settle();
	ck_assert_uint_eq(w.largest, 2);
	for (int i = 0; i < SERVICES; i++)
		assert_result(i, i < 3);
	teardown();
}
END_TEST

/* Containers, for example, can use up a quota while a request is written. */
START_TEST(a_request_that_is_refused_after_its_write_does_not_return)
{
	setup();
	send_request(0, false);
	fill_quota(0);
	settle();
	assert_result(0, false);
	teardown();
}
END_TEST

UNIT_MAIN("catalogd_change_durable",
    a_shared_commit_keeps_the_order_and_the_promise_of_each_request,
    a_request_beyond_the_quota_never_reaches_the_disk,
    a_request_that_is_refused_after_its_write_does_not_return)
