/*
 * One service fills a quota or a queue of its agent, and another keeps working.
 */
#include <errno.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "common/types/limits.h"
#include "tests/unit/catalogd_agent_unit.h"

#define WAITING_MAX	8192	/* requests that wait for the disk */

static struct effects	 effects;
static struct agent	*agent;
static int		 stored, refused;

static void
no_stage(const char *id, const struct local_service *s, void *arg)
{
	(void)id;
	(void)s;
	(void)arg;
}

/* Registers an instance with a TTL check, or without one. */
static int
add(const struct acl *acl, const char *name, size_t n, bool with_check)
{
	struct agent_register	 r = { 0 };
	struct agent_error	 err;
	char			 json[128];
	int			 rc;

	(void)snprintf(json, sizeof(json), "{\"Name\":\"%s\",\"ID\":"
	    "\"%s%zu\"%s}", name, name, n,
	    with_check ? ",\"Check\":{\"TTL\":\"1h\"}" : "");
	from_json(&service_def_schema, json, &r.service);
	rc = agent_register_service(agent, &r, acl, 0, &err);
	schema_clear(&agent_register_schema, &r);
	if (rc == -1)
		ck_assert_ptr_nonnull(strstr(err.text, "has too many"));
	return rc;
}

static char	blame[512];

static void
on_pressure(const char *name, const char *evidence)
{
	(void)snprintf(blame, sizeof(blame), "%s: %s", name, evidence);
}

static void
assert_blamed(const char *limit, const char *owner)
{
	ck_assert_ptr_eq(strstr(blame, limit), blame);
	ck_assert_ptr_nonnull(strstr(blame, owner));
}

START_TEST(the_quota_of_services_refuses_only_the_largest_owner)
{
	const struct acl	*acl = acl_of_services("nomad");

	agent = agent_make(&effects);
	limits_notify(on_pressure);
	limit_add(agent->service_limit, "service ads", NULL,
	    QUOTA_NODE_SERVICES - 1);
	ck_assert_int_eq(add(acl, "ads", 1, false), 0);
	ck_assert_int_eq(add(acl, "ads", 2, false), -1);
	ck_assert_int_eq(add(acl, "ads", 1, false), 0);
	ck_assert_int_eq(add(acl, "web", 1, false), 0);
	assert_blamed("agent_services", "ads");
	agent_free(agent);
	effects_clear(&effects);
	acl_drop(acl);
}
END_TEST

START_TEST(the_quota_of_checks_refuses_only_the_largest_owner)
{
	const struct acl	*acl = acl_of_services("nomad");

	agent = agent_make(&effects);
	limits_notify(on_pressure);
	limit_add(agent->check_limit, "service ads", NULL,
	    QUOTA_NODE_CHECKS - 1);
	ck_assert_int_eq(add(acl, "ads", 1, true), 0);
	ck_assert_int_eq(add(acl, "ads", 2, true), -1);
	ck_assert_int_eq(add(acl, "ads-sidecar-proxy", 1, true), -1);
	ck_assert_ptr_null(agent_service_find(agent, "ads2"));
	ck_assert_int_eq(add(acl, "ads", 1, true), 0);
	ck_assert_int_eq(add(acl, "web", 1, true), 0);
	assert_blamed("agent_checks", "ads");
	agent_free(agent);
	effects_clear(&effects);
	acl_drop(acl);
}
END_TEST

START_TEST(a_rename_gives_no_room_to_the_largest_owner)
{
	const struct acl	*acl = acl_of_services("nomad");

	agent = agent_make(&effects);
	limits_notify(on_pressure);
	limit_add(agent->check_limit, "service ads", NULL, QUOTA_NODE_CHECKS);
	ck_assert_int_eq(add(acl, "ads1", 1, true), 0);
	/* This has the same ID, and would take the check along. */
	ck_assert_int_eq(add(acl, "ads", 11, false), -1);
	agent_free(agent);
	effects_clear(&effects);
	acl_drop(acl);
}
END_TEST

START_TEST(a_sidecar_and_its_checks_belong_to_the_destination)
{
	char	 err[256];

	agent = agent_make(&effects);
	ck_assert_int_eq(register_service(agent, "{\"Name\":\"p\",\"Kind\":"
	    "\"connect-proxy\",\"Port\":1,\"Check\":{\"TTL\":\"1h\"},"
	    "\"Proxy\":{\"DestinationServiceName\":\"web\"}}", false, 0, err,
	    sizeof(err)), 0);
	ck_assert_uint_eq(
	    limit_used_by(agent->service_limit, "service web", NULL), 1);
	ck_assert_uint_eq(
	    limit_used_by(agent->check_limit, "service web", NULL), 1);
	ck_assert_int_eq(register_service(agent, "{\"Name\":\"p\"}", false, 0,
	    err, sizeof(err)), 0);
	ck_assert_uint_eq(
	    limit_used_by(agent->service_limit, "service p", NULL), 1);
	ck_assert_uint_eq(
	    limit_used_by(agent->check_limit, "service p", NULL), 1);
	ck_assert_uint_eq(limit_used(agent->check_limit), 1);
	agent_free(agent);
	effects_clear(&effects);
}
END_TEST

static int
slow_commit(void *arg)
{
	(void)arg;
	return EINPROGRESS;
}

static void
end_commit(bool applied, void *arg)
{
	(void)arg;
	stored += applied;
}

static bool
always_pushing(void *arg)
{
	(void)arg;
	return true;
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	(void)error;
	(void)p;
	(void)len;
	if (status == CALL_OK)
		++*(int *)arg;
	else
		refused++;
}

static void
send_service(struct agent_api *api, const char *name, int *answers)
{
	struct agent_caller	 caller = { .acl = acl_of_services(name),
				    .secret = "secret" };
	struct agent_register	 r = {
		.service.name = (char *)(uintptr_t)name
	};
	struct wbuf		 w;

	wb_init(&w, 0);
	schema_encode(&agent_register_schema, &r, &w);
	(void)agent_api_call(api, "Agent.RegisterService", w.p, w.len, &caller,
	    0, on_answer, answers);
	wb_free(&w);
	acl_drop(caller.acl);
}

START_TEST(a_write_waits_neither_for_the_disk_nor_the_sync_of_another_token)
{
	struct agent_api_ops	 ops = { .push = no_sync,
				    .pushing = always_pushing,
				    .commit = slow_commit,
				    .end_request = no_sync,
				    .end_commit = end_commit };
	struct agent_api	*api;
	int			 ads = 0, web = 0;

	limits_notify(on_pressure);
	agent = agent_make(&effects);
	agent->ops.stage_service = no_stage;
	agent->node_in_sync = true;
	api = agent_api_new(agent, &ops);
	for (int i = 0; i < WAITING_MAX + 1; i++)
		send_service(api, "ads", &ads);
	ck_assert_int_eq(refused, 1);
	send_service(api, "web", &web);
	ck_assert_int_eq(refused, 1);
	assert_blamed("agent_writes", "token ads");

	while (agent_service_find(agent, "web") == NULL)
		agent_api_stored(api, 0, 0);
	ck_assert_int_eq(stored, 3);
	(void)agent_api_run(api, 0);
	ck_assert_int_eq(web, 0);
	agent_service_synced(agent, agent_service_find(agent, "web"), true);
	(void)agent_api_run(api, 0);
	ck_assert_int_eq(web, 1);
	ck_assert_int_eq(ads, 0);
	agent_api_free(api);
	agent_free(agent);
	effects_clear(&effects);
}
END_TEST

UNIT_MAIN("catalogd_agent_owner",
    the_quota_of_services_refuses_only_the_largest_owner,
    the_quota_of_checks_refuses_only_the_largest_owner,
    a_rename_gives_no_room_to_the_largest_owner,
    a_sidecar_and_its_checks_belong_to_the_destination,
    a_write_waits_neither_for_the_disk_nor_the_sync_of_another_token)
