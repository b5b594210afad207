/*
 * Overrides: under random requests, a refresh changes no service or check, and a
 * reload restores those of the files.
 */
#include "catalogd/agent/registry/agent_sidecar.h"
#include "catalogd/agent/registry/overrides.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/registry/touch.h"
#include "tests/unit/catalogd_agent_unit.h"

#define TTL	"{\"TTL\":\"1h\"}"

static const char *const services[] = {
	"{\"Name\":\"a\",\"Port\":1,\"Checks\":[" TTL "," TTL "]}",
	"{\"Name\":\"b\",\"Port\":2,\"Connect\":{\"SidecarService\":{}}}",
	("{\"Name\":\"c\",\"Port\":3,\"Connect\":{\"SidecarService\":{}},"
	"\"Tags\":[\"replica\"],\"EnableTagOverride\":true}")
};
static const char *const checks[] = {
	"{\"Name\":\"node\",\"TTL\":\"1h\"}",
	"{\"Name\":\"extra\",\"ServiceID\":\"a\",\"TTL\":\"1h\"}"
};
static const char *const service_ids[] = {
	"a", "b", "c", "b-sidecar-proxy", "c-sidecar-proxy", "api"
};
static const char *const check_ids[] = {
	"node", "extra", "service:a:1", "service:a:2",
	"service:b-sidecar-proxy:1", "service:c-sidecar-proxy:2", "api"
};

static void
apply_files(struct agent *a, enum files_pass pass)
{
	struct service_def	defs[NELEM(services)];
	struct check_def	check;
	struct agent_error	err;

	agent_files_begin(a, pass);
	for (size_t i = 0; i < NELEM(defs); i++) {
		from_json(&service_def_schema, services[i], &defs[i]);
		ck_assert_int_eq(agent_file_service(a, &defs[i], 0, &err), 0);
	}
	for (size_t i = 0; i < NELEM(defs); i++) {
		ck_assert_int_eq(agent_file_sidecar(a, &defs[i], 0, &err), 0);
		schema_clear(&service_def_schema, &defs[i]);
	}
	for (size_t i = 0; i < NELEM(checks); i++) {
		from_json(&check_def_schema, checks[i], &check);
		ck_assert_int_eq(agent_file_check(a, &check, 0, &err), 0);
		schema_clear(&check_def_schema, &check);
	}
	agent_drop_unseen(a, 0);
	(void)agent_record_ports(a);
}

/* Returns a line for each service and check.  The caller frees it. */
static char *
describe(struct agent *a)
{
	struct local_service	*s;
	struct local_check	*c;
	struct wbuf		 w;

	wb_init(&w, 0);
	RB_FOREACH(s, local_services, &a->services)
		if (!s->deleted)
			wb_printf(&w, "%s %d %d %s\n", s->svc.id, s->source,
			    (int)s->svc.port, s->svc.tags.n > 0 ?
			    s->svc.tags.item[0] : "");
	RB_FOREACH(c, local_checks, &a->checks)
		if (!c->deleted)
			wb_printf(&w, "%s %d %s %s %s %s\n", c->chk.check_id,
			    c->source, c->chk.name, str_or(c->chk.service_id, ""),
			    c->chk.status, str_or(c->def.tcp, ""));
	return wb_detach_str(&w);
}

static void
random_request(struct agent *a, struct rng *rng)
{
	const char	*id = service_ids[rng_next(rng) % NELEM(service_ids)];
	const char	*check = check_ids[rng_next(rng) % NELEM(check_ids)];
	char		 json[256], err[1024], tag[] = "primary", *tags = tag;
	struct local_service *s = agent_service_find(a, id);

	switch (rng_next(rng) % 6) {
	case 0:
		agent_deregister_service(a, id, 0);
		break;
	case 1:
		agent_deregister_check(a, check, 0);
		break;
	case 2:
		(void)snprintf(json, sizeof(json), "{\"Name\":\"%s\",\"Port\":9%s}",
		    id, strlen(id) == 1 && rng_next(rng) % 2 == 0 ?
		    ",\"Connect\":{\"SidecarService\":{}}" : "");
		ck_assert_msg(register_service(a, json, rng_next(rng) % 2 == 0, 0,
		    err, sizeof(err)) == 0, "%s", err);
		break;
	case 3:
		(void)snprintf(json, sizeof(json),
		    "{\"Name\":\"%s\",\"TTL\":\"2h\"}", check);
		ck_assert_msg(register_check(a, json, 0, err, sizeof(err)) == 0,
		    "%s", err);
		break;
	case 4:
		(void)update_check(a, check, "passing", "", 0);
		break;
	default:
		if (s != NULL && s->svc.enable_tag_override)
			agent_service_tags(a, s, &(struct strs){ &tags, 1, true });
	}
}

static void
assert_files_restored(struct agent *a)
{
	for (size_t i = 0; i < NELEM(service_ids) - 1; i++)
		ck_assert_int_eq(agent_service_find(a, service_ids[i])->source,
		    AGENT_FILE);
	for (size_t i = 0; i < NELEM(check_ids) - 1; i++)
		ck_assert_int_eq(agent_check_find(a, check_ids[i])->source,
		    AGENT_FILE);
	ck_assert_str_eq(agent_service_find(a, "c")->svc.tags.item[0], "replica");
	ck_assert_ptr_null(overrides_next(a, NULL));
}

START_TEST(a_refresh_changes_nothing_and_a_reload_restores_the_files)
{
	struct effects	 e;
	struct agent	*a = agent_make(&e);
	struct rng	 rng;
	char		*before, *after;

	rng_seed(&rng, 1);
	a->cat.sidecar_min_port = 21000;
	a->cat.sidecar_max_port = 21255;
	for (unsigned i = 0; i < 3000; i++) {
		if (i % 10 == 0) {
			apply_files(a, FILES_RELOAD);
			assert_files_restored(a);
		}
		random_request(a, &rng);
		before = describe(a);
		apply_files(a, FILES_REFRESH);
		after = describe(a);
		ck_assert_msg(strcmp(before, after) == 0, "step %u:\n%s\n%s", i,
		    before, after);
		free(before);
		free(after);
		effects_clear(&e);
	}
	agent_free(a);
}
END_TEST

UNIT_MAIN("catalogd_overrides",
    a_refresh_changes_nothing_and_a_reload_restores_the_files)
