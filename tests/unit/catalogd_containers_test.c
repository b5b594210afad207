/*
 * The services of containers, beside those from files and the API.
 */
#include "catalogd/agent/registry/agent_containers.h"
#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/registry/container_wait.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/registry/restore.h"
#include "catalogd/agent/sync/refusal.h"
#include "tests/unit/catalogd_agent_unit.h"

static struct agent_error failure;

#define ID	"container:c"
#define HEALTH	"service:" ID ":health"
#define WEB	"{\"ID\":\"" ID "\",\"Name\":\"web\"}"

static char		 err[256];
static struct effects	 e;

static struct agent *
begin(void)
{
	struct agent	*a = agent_make(&e);

	agent_containers_expect(a);
	return a;
}

static void
end(struct agent *a)
{
	effects_clear(&e);
	agent_free(a);
}

/* Reports one healthy container, or none for NULL. */
static void
report(struct agent *a, const char *json)
{
	struct container_list		 list = { 0 };
	struct container_service	*s;

	if (json != NULL) {
		s = VEC_ADD(&list.services);
		s->container = xstrdup("c");
		s->health = xstrdup("passing");
		from_json(&service_def_schema, json, &s->def);
	}
	e.said[0] = '\0';
	(void)agent_containers_set(a, &list, 0);
}

START_TEST(a_service_lasts_as_long_as_its_container)
{
	struct agent	*a = begin();
	uint64_t	 gen;

	report(a, WEB);
	status_is(a, HEALTH, "passing");
	expect(&e, "");
	gen = a->gen;
	agent_files_begin(a, FILES_RELOAD);
	agent_drop_unseen(a, 0);
	report(a, WEB);
	ck_assert_uint_eq(a->gen, gen);
	report(a, NULL);
	ck_assert_ptr_null(agent_service_find(a, ID));
	ck_assert_ptr_null(agent_check_find(a, HEALTH));
	end(a);
}
END_TEST

START_TEST(the_api_takes_an_id_and_keeps_it)
{
	struct agent	*a = begin();

	report(a, WEB);
	ck_assert_int_eq(register_service(a, "{\"ID\":\"" ID "\",\"Name\":"
	    "\"db\"}", false, 0, err, sizeof(err)), 0);
	ck_assert_ptr_null(agent_check_find(a, HEALTH));
	report(a, "{\"ID\":\"container:C\",\"Name\":\"web\"}");
	ck_assert_str_eq(e.said, "container c: not registered: another service "
	    "has the ID container:C");
	report(a, WEB);
	report(a, WEB);
	ck_assert_str_eq(e.said, "");
	report(a, NULL);
	ck_assert_str_eq(agent_service_find(a, ID)->svc.service, "db");
	end(a);
}
END_TEST

START_TEST(a_check_of_the_api_is_not_replaced)
{
	struct agent	*a = begin();

	ck_assert_int_eq(register_check(a, "{\"Name\":\"" HEALTH "\",\"TTL\":"
	    "\"1h\"}", 0, err, sizeof(err)), 0);
	report(a, WEB);
	ck_assert_ptr_null(agent_service_find(a, ID));
	status_is(a, HEALTH, "critical");
	end(a);
}
END_TEST

START_TEST(a_list_can_name_no_command_and_no_other_id)
{
	static const char *const bad[] = {
		"{\"ID\":\"web\",\"Name\":\"web\"}",
		"{\"ID\":\"" ID "\",\"Name\":\"web\",\"Checks\":[{\"CheckID\":"
		    "\"serfHealth\",\"TTL\":\"1h\"}]}",
		"{\"ID\":\"" ID "\",\"Name\":\"web\",\"Checks\":[{\"CheckID\":"
		    "\"service:" ID ":x\",\"Args\":[\"true\"],\"Interval\":"
		    "\"1s\"}]}"
	};
	struct agent	*a = begin();

	a->cat.script_checks_http = true;
	for (size_t i = 0; i < NELEM(bad); i++) {
		report(a, bad[i]);
		ck_assert_ptr_nonnull(strstr(e.said, "not registered"));
		ck_assert_uint_eq(a->nservices + a->nchecks, 0);
	}
	end(a);
}
END_TEST

START_TEST(only_the_token_for_containers_is_used)
{
	struct agent	*a = begin();

	report(a, "{\"ID\":\"" ID "\",\"Name\":\"web\",\"Token\":\"own\"}");
	ck_assert_ptr_null(agent_service_find(a, ID)->token);
	a->cat.container_token = xstrdup("t");
	agent_containers_review(a, 0);
	ck_assert_str_eq(agent_service_find(a, ID)->token, "t");
	ck_assert_str_eq(agent_check_find(a, HEALTH)->token, "t");
	end(a);
}
END_TEST

static void
restore_maintenance(struct agent *a, const char *service_id)
{
	struct health_check	 chk = { .service_id = xstrdup(service_id) };
	struct check_def	 def = { 0 };

	xasprintf(&chk.check_id, "_service_maintenance:%s", service_id);
	ck_assert_int_eq(agent_restore_check(a, &chk, &def, "", 0, 0,
	    &failure), 0);
}

START_TEST(a_restart_waits_for_the_first_list)
{
	struct agent	*a = begin();

	restore_maintenance(a, ID);
	restore_maintenance(a, "container:gone");
	agent_service_stray(a, ID, "web");
	agent_check_stray(a, HEALTH, "web");
	ck_assert_uint_eq(a->nservices + a->nchecks, 0);
	ck_assert(agent_containers_end_wait(a));
	agent_service_stray(a, ID, "web");
	ck_assert_uint_eq(a->nservices, 1);
	report(a, WEB);
	status_is(a, "_service_maintenance:" ID, "critical");
	expect(&e, "drop check _service_maintenance:container:gone\n"
	    "forget _service_maintenance:container:gone\n");
	end(a);
}
END_TEST

static bool
report_pending(struct agent *a, const char *name)
{
	struct container_list	 list = { 0 };

	if (name != NULL)
		strs_add(&list.pending, name);
	return agent_containers_set(a, &list, 0);
}

START_TEST(a_pending_container_loses_nothing)
{
	struct agent	*a = begin();

	restore_maintenance(a, ID);
	ck_assert(!report_pending(a, "c"));
	ck_assert(agent_containers_end_wait(a));
	agent_service_stray(a, ID, "web");
	agent_service_stray(a, ID ":80", "web");
	agent_check_stray(a, HEALTH, "web");
	ck_assert_uint_eq(a->nservices + a->nchecks, 0);
	agent_service_stray(a, ID "2", "web");
	ck_assert_uint_eq(a->nservices, 1);
	report(a, WEB);
	status_is(a, "_service_maintenance:" ID, "critical");
	ck_assert(!report_pending(a, "c"));
	status_is(a, HEALTH, "passing");
	ck_assert(report_pending(a, NULL));
	ck_assert_ptr_null(agent_service_find(a, ID));
	end(a);
}
END_TEST

START_TEST(a_denial_names_the_token_for_containers)
{
	struct refusal	 r = { .error = "Permission denied", .container = true,
			    .resource = ACL_SERVICE, .name = "web" };

	refusal_text(&r, err, sizeof(err));
	ck_assert_str_eq(err, "Permission denied: containers.token, which is "
	    "not set, needs service:write on \"web\"");
	r.own = "secret";
	refusal_text(&r, err, sizeof(err));
	ck_assert_str_eq(err, "Permission denied: containers.token needs "
	    "service:write on \"web\"");
}
END_TEST

UNIT_MAIN("catalogd_containers", a_service_lasts_as_long_as_its_container,
    a_denial_names_the_token_for_containers, a_pending_container_loses_nothing,
    the_api_takes_an_id_and_keeps_it, a_check_of_the_api_is_not_replaced,
    a_list_can_name_no_command_and_no_other_id,
    only_the_token_for_containers_is_used, a_restart_waits_for_the_first_list)
