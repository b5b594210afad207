/*
 * The hints of a node's instances, from the statuses and hints of their checks.
 */
#include "catalogd/agent/registry/hints.h"
#include "catalogd/agent/registry/remove.h"
#include "tests/unit/catalogd_agent_unit.h"

static struct effects	 fx;
static struct agent	*agent;
static struct own_hints	 hints;

static void
add_service(const char *id)
{
	char	*json, err[256];

	xasprintf(&json, "{\"Name\":\"%s\",\"Checks\":["
	    "{\"CheckID\":\"%s\",\"TCP\":\"a:1\",\"Interval\":\"1s\"},"
	    "{\"CheckID\":\"%s-b\",\"TCP\":\"a:2\",\"Interval\":\"1s\","
	    "\"Status\":\"passing\"}]}", id, id, id);
	ck_assert_int_eq(register_service(agent, json, false, 1, err,
	    sizeof(err)), 0);
	free(json);
}

static void
begin(void)
{
	agent = agent_make(&fx);
	add_service("web");
}

static void
end(void)
{
	own_hints_clear(&hints);
	agent_free(agent);
	effects_clear(&fx);
}

static void
report(const char *id, const char *status, enum hint hint)
{
	const struct msg_result	r = {
		.id = (char *)(uintptr_t)id, .hint = hint,
		.status = (char *)(uintptr_t)status
	};

	agent_result(agent, &r, 1);
	own_hints_add(&hints, agent_check_find(agent, id));
}

static enum hint
hint_at(uint64_t now)
{
	struct wbuf	w;
	enum hint	hint;

	wb_init(&w, 0);
	(void)own_hints_write(&hints, agent, now, &w);
	hint = w.len == 0 ? HINT_NONE : w.p[HINT_BYTES - 1] & HINT_MASK;
	wb_free(&w);
	return hint;
}

START_TEST(an_instance_is_up_only_if_every_critical_check_is)
{
	static const struct {
		const char	*status;
		enum hint	 hint, result;
	} other[] = {
		{ "critical", HINT_NONE, HINT_NONE },
		{ "critical", HINT_UP, HINT_UP },
		{ "passing", HINT_DOWN, HINT_NONE },
		{ "warning", HINT_NONE, HINT_UP_WARNING },
		{ "passing", HINT_NONE, HINT_UP }
	};
	char	err[256];

	begin();
	report("web", "critical", HINT_UP);
	for (size_t i = 0; i < NELEM(other); i++) {
		report("web-b", other[i].status, other[i].hint);
		ck_assert_int_eq(hint_at(1), other[i].result);
	}
	agent_check_find(agent, "web")->refused = 1;
	ck_assert_int_eq(hint_at(1), HINT_NONE);
	agent_check_find(agent, "web")->refused = 0;
	ck_assert_int_eq(hint_at(1), HINT_UP);
	ck_assert_int_eq(register_check(agent,
	    "{\"Name\":\"node\",\"TTL\":\"1h\"}", 1, err, sizeof(err)), 0);
	ck_assert_int_eq(hint_at(1), HINT_NONE);
	end();
}
END_TEST

START_TEST(a_hint_lasts_a_little_longer_only_if_a_run_confirms_it)
{
	begin();
	report("web", "passing", HINT_DOWN);
	ck_assert_int_eq(hint_at(1), HINT_DOWN);
	report("web", "passing", HINT_NONE);
	ck_assert_int_eq(hint_at(1), HINT_NONE);

	report("web", "passing", HINT_DOWN);
	ck_assert_int_eq(hint_at(1), HINT_DOWN);
	report("web", "critical", HINT_NONE);
	ck_assert_int_eq(hint_at(1), HINT_DOWN);
	ck_assert_int_eq(hint_at(HINT_HOLD_MS), HINT_DOWN);
	ck_assert_int_eq(hint_at(HINT_HOLD_MS + 1), HINT_NONE);
	ck_assert_uint_eq(hints.n, 0);

	report("web", "critical", HINT_UP);
	ck_assert_int_eq(hint_at(1), HINT_UP);
	report("web", "warning", HINT_NONE);
	ck_assert_int_eq(hint_at(1), HINT_UP_WARNING);
	report("web", "critical", HINT_NONE);
	ck_assert_int_eq(hint_at(1), HINT_NONE);
	end();
}
END_TEST

START_TEST(a_hint_ends_with_its_check_and_the_list_is_bounded)
{
	char	id[16];

	begin();
	report("web", "passing", HINT_DOWN);
	ck_assert_int_eq(hint_at(1), HINT_DOWN);
	agent_check_drop(agent, agent_check_find(agent, "web"));
	ck_assert_int_eq(hint_at(1), HINT_NONE);
	for (int i = 0; i <= HINTS_OWN_MAX; i++) {
		(void)snprintf(id, sizeof(id), "s%d", i);
		add_service(id);
		report(id, "passing", HINT_DOWN);
	}
	ck_assert_uint_eq(hints.n, HINTS_OWN_MAX);
	end();
}
END_TEST

UNIT_MAIN("catalogd_agent_hints",
    an_instance_is_up_only_if_every_critical_check_is,
    a_hint_lasts_a_little_longer_only_if_a_run_confirms_it,
    a_hint_ends_with_its_check_and_the_list_is_bounded)
