/*
 * Anti-entropy with many calls under way.  Simulated servers apply the calls in
 * any order, and their responses arrive in yet another.  They deny every read,
 * so no comparison can repair a write that was applied out of order.
 */
#include <strings.h>

#include "catalogd/agent/registry/maintenance.h"
#include "catalogd/agent/sync/sync.h"
#include "common/types/errors.h"
#include "tests/unit/catalogd_agent_unit.h"

#define SEEDS		60
#define STEPS		400
#define DENIED		"Permission denied"
#define OUTAGE		"No cluster leader"

struct open_call {
	bool			  open, executed, is_read, is_removal;
	const char		 *error;
	struct register_request	  put;
	struct deregister_request removal;
};

static struct {
	struct effects	 effects;
	struct agent	*agent;
	struct sync	*sync;
	struct rng	 rng;
	uint64_t	 now;
	struct open_call call[SYNC_SLOTS];
	size_t		 nopen, peak;
	bool		 needs_token;	/* A call without one is denied. */
	/* The catalog: the port of each service, and so on for each check. */
	struct strmap	 ports, services, statuses;
} w;

static char	err[256];

/* ---- the servers ---- */

static const char *
service_of(const struct open_call *c)
{
	if (c->is_removal)
		return str_or(c->removal.service_id, "");
	return c->put.service != NULL ? c->put.service->id : "";
}

static const struct health_check *
nth_check(const struct open_call *c, size_t i)
{
	if (i < c->put.checks.n)
		return &c->put.checks.item[i];
	return i == c->put.checks.n ? c->put.check : NULL;
}

static bool
names_check(const struct open_call *c, const char *id)
{
	for (size_t i = 0; nth_check(c, i) != NULL; i++)
		if (strcasecmp(nth_check(c, i)->check_id, id) == 0)
			return true;
	return strcasecmp(str_or(c->removal.check_id, "/"), id) == 0;
}

static void
assert_disjoint(const struct open_call *c, const struct open_call *other)
{
	ck_assert(!c->is_read && !other->is_read);
	ck_assert(*service_of(c) == '\0' ||
	    strcasecmp(service_of(c), service_of(other)) != 0);
	ck_assert(!names_check(other, str_or(c->removal.check_id, "")));
	for (size_t i = 0; nth_check(c, i) != NULL; i++)
		ck_assert(!names_check(other, nth_check(c, i)->check_id));
}

static void
on_call(size_t slot, const char *method, struct schema *s, const void *body,
    void *arg)
{
	struct open_call	*c = &w.call[slot];

	(void)method;
	(void)arg;
	ck_assert(!c->open);
	c->is_removal = s == &deregister_request_schema;
	c->is_read = !c->is_removal && s != &register_request_schema;
	if (!c->is_read)
		schema_copy(s, c->is_removal ? (void *)&c->removal : &c->put,
		    body);
	for (size_t i = 0; i < SYNC_SLOTS; i++)
		if (w.call[i].open)
			assert_disjoint(c, &w.call[i]);
	c->open = true;
	if (++w.nopen > w.peak)
		w.peak = w.nopen;
}

static void
on_log(bool warning, const char *owner, const char *text, void *arg)
{
	(void)warning;
	(void)owner;
	(void)text;
	(void)arg;
}

/* A row that was removed has an empty value. */
static const char *
row(const struct strmap *table, const char *id)
{
	return str_or(strmap_get(table, id), "");
}

static void
remove_rows(const struct deregister_request *r)
{
	if (str_empty(r->service_id)) {
		strmap_put(&w.statuses, r->check_id, "");
		return;
	}
	strmap_put(&w.ports, r->service_id, "");
	for (size_t i = 0; i < w.services.n; i++)
		if (str_equal(w.services.item[i].val, r->service_id))
			strmap_put(&w.statuses, w.services.item[i].key, "");
}

static void
put_rows(const struct open_call *c)
{
	const struct health_check	*chk;
	char				 port[24];

	if (c->put.service != NULL) {
		(void)snprintf(port, sizeof(port), "%d",
		    (int)c->put.service->port);
		strmap_put(&w.ports, c->put.service->id, port);
	}
	for (size_t i = 0; (chk = nth_check(c, i)) != NULL; i++) {
		strmap_put(&w.services, chk->check_id,
		    str_or(chk->service_id, ""));
		strmap_put(&w.statuses, chk->check_id, chk->status);
	}
}

/* With an error, the servers change nothing. */
static void
execute(struct open_call *c, const char *error)
{
	if (!c->open || c->executed)
		return;
	c->executed = true;
	if (c->is_read || (w.needs_token && *service_of(c) != '\0' &&
	    str_empty(c->is_removal ? c->removal.token : c->put.token)))
		error = DENIED;
	if ((c->error = error) == NULL && c->is_removal)
		remove_rows(&c->removal);
	else if (error == NULL)
		put_rows(c);
}

static void
call_clear(struct open_call *c)
{
	schema_clear(&register_request_schema, &c->put);
	schema_clear(&deregister_request_schema, &c->removal);
	memset(c, 0, sizeof(*c));
}

static void
respond(size_t slot, const char *error)
{
	if (!w.call[slot].open)
		return;
	execute(&w.call[slot], error);
	error = w.call[slot].error;
	call_clear(&w.call[slot]);
	w.nopen--;
	sync_answer(w.sync, slot, error, (const uint8_t *)"\x80", 1, w.now);
}

/* Returns an open call's slot, or any slot if there is none. */
static size_t
random_slot(void)
{
	size_t	slot = rng_below(&w.rng, SYNC_SLOTS);

	while (w.nopen > 0 && !w.call[slot].open)
		slot = rng_below(&w.rng, SYNC_SLOTS);
	return slot;
}

/* ---- the agent ---- */

static void
run(void)
{
	sync_changed(w.sync);
	(void)sync_run(w.sync, w.now);
}

static void
drain(void)
{
	for (run(); w.nopen > 0; (void)sync_run(w.sync, w.now))
		respond(random_slot(), NULL);
}

static void
setup(uint64_t seed)
{
	const struct sync_ops	ops = { on_call, on_log, NULL };

	memset(&w, 0, sizeof(w));
	rng_seed(&w.rng, seed);
	w.agent = agent_make(&w.effects);
	w.sync = sync_new(w.agent, &ops, seed);
	w.now = SEC;
	sync_members(w.sync, 1);
	drain();
}

static void
teardown(void)
{
	for (size_t i = 0; i < SYNC_SLOTS; i++)
		call_clear(&w.call[i]);
	strmap_clear(&w.ports);
	strmap_clear(&w.services);
	strmap_clear(&w.statuses);
	sync_free(w.sync);
	agent_free(w.agent);
	effects_clear(&w.effects);
}

static void
add_service(unsigned service, unsigned check, unsigned port)
{
	char	json[200];

	(void)snprintf(json, sizeof(json), "{\"Name\":\"app%u\",\"ID\":\"s%u\","
	    "\"Port\":%u,\"Check\":{\"CheckID\":\"c%u\",\"TTL\":\"1h\"}}",
	    service % 5, service, port, check);
	ck_assert_int_eq(register_service(w.agent, json, port % 2 == 0, w.now,
	    err, sizeof(err)), 0);
}

static void
add_services(unsigned from, unsigned to)
{
	for (unsigned i = from; i < to; i++)
		add_service(i, i, 1);
	run();
}

static void
change_something(unsigned ids)
{
	const unsigned	s = rng_below(&w.rng, ids), c = rng_below(&w.rng, ids);
	const unsigned	what = rng_below(&w.rng, 8);
	char		text[64];

	(void)snprintf(text, sizeof(text), what == 3 ? "s%u" : "c%u", c);
	if (what < 3)
		add_service(s, what == 0 ? c : s, 1 + rng_below(&w.rng, 1000));
	else if (what == 3)
		agent_deregister_service(w.agent, text, w.now);
	else if (what == 4)
		agent_deregister_check(w.agent, text, w.now);
	else if (what == 5) {
		(void)snprintf(text, sizeof(text),
		    "{\"Name\":\"c%u\",\"TTL\":\"1h\"}", c);
		(void)register_check(w.agent, text, w.now, err, sizeof(err));
	} else
		(void)update_check(w.agent, text,
		    s % 2 == 0 ? "passing" : "critical", "", w.now);
	effects_clear(&w.effects);
	run();
}

static size_t
count_rows(const struct strmap *table)
{
	size_t	n = 0;

	for (size_t i = 0; i < table->n; i++)
		n += !str_empty(table->item[i].val);
	return n;
}

static void
assert_catalog_matches(void)
{
	struct local_service	*s;
	struct local_check	*c;

	RB_FOREACH(s, local_services, &w.agent->services)
		ck_assert_int_eq(strtol(row(&w.ports, s->svc.id), NULL, 10),
		    s->svc.port);
	ck_assert_uint_eq(count_rows(&w.ports), w.agent->nservices);
	RB_FOREACH(c, local_checks, &w.agent->checks) {
		ck_assert_str_eq(row(&w.statuses, c->chk.check_id),
		    c->chk.status);
		ck_assert_str_eq(row(&w.services, c->chk.check_id),
		    str_or(c->chk.service_id, ""));
	}
	ck_assert_uint_eq(count_rows(&w.statuses), w.agent->nchecks);
}

/* ---- the tests ---- */

static void
random_step(unsigned ids)
{
	static const char *const errors[] = { OUTAGE, "no response" };
	const unsigned		 what = rng_below(&w.rng, 100);

	if (what < 50)
		change_something(ids);
	else if (what < 70)
		execute(&w.call[random_slot()], NULL);
	else
		respond(random_slot(), what < 72 ? errors[what % 2] : NULL);
}

START_TEST(the_catalog_ends_up_right_in_any_order)
{
	char	token[] = "spare";
	size_t	peak = 0;

	for (unsigned seed = 1; seed <= SEEDS; seed++) {
		setup(seed);
		/* Each write is then denied, and retried in the same slot. */
		if ((w.needs_token = seed % 3 == 0))
			w.agent->spare_token = token;
		for (int i = 0; i < STEPS; i++)
			random_step(seed % 2 == 0 ? 4 : 40);
		drain();
		w.now += 60 * SEC;
		drain();
		assert_catalog_matches();
		peak = w.peak > peak ? w.peak : peak;
		teardown();
	}
	ck_assert_uint_gt(peak, SYNC_SLOTS / 2);
}
END_TEST

START_TEST(a_burst_fills_every_slot_and_a_slow_call_holds_back_no_other)
{
	setup(1);
	add_services(0, 1);
	add_services(1, 100);
	ck_assert_uint_eq(w.nopen, SYNC_SLOTS);
	for (size_t i = 0; w.nopen > 1; i++)
		respond(1 + i % (SYNC_SLOTS - 1), NULL);
	ck_assert_uint_eq(count_rows(&w.ports), 99);
	ck_assert(sync_busy(w.sync));
	drain();
	assert_catalog_matches();
	teardown();
}
END_TEST

START_TEST(an_outage_costs_one_call_at_a_time)
{
	setup(1);
	add_services(0, 100);
	for (size_t i = 0; i < SYNC_SLOTS; i++)
		respond(i, i == 0 ? OUTAGE : NULL);
	ck_assert_uint_eq(w.nopen, 0);
	for (int i = 0; i < 3; i++) {
		run();
		ck_assert_uint_eq(w.nopen, 1);
		respond(0, OUTAGE);
	}
	run();
	respond(0, NULL);
	ck_assert_uint_eq(w.nopen, SYNC_SLOTS);
	teardown();
}
END_TEST

/* Runs what is due without a further change, and returns the calls. */
static size_t
calls_after_run(void)
{
	(void)sync_run(w.sync, w.now);
	return w.nopen;
}

START_TEST(writes_that_fail_together_get_one_more_try_at_once)
{
	for (int recovers = 0; recovers < 2; recovers++) {
		setup(1);
		add_services(0, 10);
		for (size_t i = 0; i < 10; i++)
			respond(i, ERR_LEADERSHIP_LOST);
		ck_assert_uint_eq(calls_after_run(), 1);
		if (recovers) {
			while (calls_after_run() > 0)
				respond(0, NULL);
			assert_catalog_matches();
		} else
			respond(0, ERR_LEADERSHIP_LOST);
		ck_assert_uint_eq(calls_after_run(), 0);
		teardown();
	}
}
END_TEST

START_TEST(a_burst_that_reaches_a_rate_limit_goes_on_one_at_a_time)
{
	setup(1);
	add_services(0, 100);
	for (size_t i = SYNC_SLOTS; i-- > 0;)
		respond(i, i < 10 ? NULL : ERR_RATE_LIMITED);
	while (calls_after_run() == 1)
		respond(0, NULL);
	ck_assert_uint_eq(w.nopen, 0);
	assert_catalog_matches();
	add_services(100, 200);
	ck_assert_uint_eq(w.nopen, SYNC_SLOTS);
	teardown();
}
END_TEST

START_TEST(each_call_has_its_own_result)
{
	setup(1);
	add_services(0, 3);
	respond(2, DENIED);
	respond(1, "Invalid service");
	respond(0, NULL);
	ck_assert_ptr_null(agent_service_find(w.agent, "s0")->untold.why);
	ck_assert(agent_service_find(w.agent, "s0")->in_sync);
	ck_assert_str_eq(agent_service_find(w.agent, "s1")->untold.why,
	    "Invalid service");
	ck_assert_uint_eq(agent_service_find(w.agent, "s1")->refused, 0);
	ck_assert_uint_ne(agent_service_find(w.agent, "s2")->refused, 0);
	teardown();
}
END_TEST

START_TEST(a_displaced_check_is_in_the_catalog_before_its_id_is_taken)
{
	setup(1);
	add_services(0, 1);
	drain();
	add_service(1, 0, 1);
	run();
	ck_assert_uint_eq(w.nopen, 1);
	respond(0, NULL);
	ck_assert_str_eq(row(&w.statuses, "c0:for:s0"), "critical");
	ck_assert_str_eq(row(&w.services, "c0"), "s0");
	drain();
	assert_catalog_matches();
	teardown();
}
END_TEST

START_TEST(ids_that_differ_in_case_are_written_in_turn)
{
	setup(1);
	register_service(w.agent, "{\"Name\":\"web\"}", false, 0, err,
	    sizeof(err));
	register_service(w.agent, "{\"Name\":\"WEB\"}", false, 0, err,
	    sizeof(err));
	run();
	ck_assert_uint_eq(w.nopen, 1);
	teardown();
}
END_TEST

/* Adds critical checks of the node, which are named n0, n1 and so on. */
static void
add_node_checks(unsigned n)
{
	char	json[64];

	for (unsigned i = 0; i < n; i++) {
		(void)snprintf(json, sizeof(json),
		    "{\"Name\":\"n%u\",\"TTL\":\"1h\"}", i);
		ck_assert_int_eq(register_check(w.agent, json, w.now, err,
		    sizeof(err)), 0);
		effects_clear(&w.effects);
	}
}

START_TEST(critical_checks_of_the_node_arrive_before_any_service)
{
	char	id[16];

	for (unsigned seed = 1; seed <= 10; seed++) {
		setup(seed);
		for (unsigned i = 0; i < 50; i++)
			add_service(i, i, 1);
		add_node_checks(100);
		for (run(); count_rows(&w.ports) == 0;)
			respond(random_slot(), NULL);
		for (unsigned i = 0; i < 100; i++) {
			(void)snprintf(id, sizeof(id), "n%u", i);
			ck_assert_str_eq(row(&w.statuses, id), "critical");
		}
		drain();
		assert_catalog_matches();
		teardown();
	}
}
END_TEST

START_TEST(a_rejected_check_of_the_node_delays_services_only_briefly)
{
	int	tries = 0;

	setup(1);
	add_service(0, 0, 1);
	add_node_checks(1);
	for (run(); names_check(&w.call[0], "n0"); tries++) {
		ck_assert_uint_eq(w.nopen, 1);
		ck_assert_int_lt(tries, 10);
		respond(0, ERR_LEADERSHIP_LOST);
		ck_assert_uint_eq(calls_after_run(), 1);
	}
	ck_assert_int_gt(tries, 1);
	ck_assert_str_eq(service_of(&w.call[0]), "s0");
	teardown();
}
END_TEST

START_TEST(a_check_of_the_node_that_keeps_changing_starves_no_service)
{
	setup(1);
	add_service(0, 0, 1);
	add_node_checks(1);
	run();
	for (int i = 0; count_rows(&w.ports) == 0; i++) {
		ck_assert_int_lt(i, 10);
		(void)update_check(w.agent, "n0", "passing", "", w.now);
		(void)update_check(w.agent, "n0", "critical", "", w.now);
		for (size_t slot = 0; slot < SYNC_SLOTS; slot++)
			respond(slot, NULL);
	}
	teardown();
}
END_TEST

START_TEST(a_maintenance_uses_its_own_token_if_that_of_its_service_is_denied)
{
	struct agent_maintenance	m = {
		.enable = true, .service_id = (char[]){ "s0" }
	};
	struct agent_error		failure;
	const char			*id = "_service_maintenance:s0";

	setup(1);
	w.needs_token = true;
	add_service(0, 0, 1);
	ck_assert_int_eq(agent_maintenance(w.agent, &m, "operator", w.now,
	    &failure), 0);
	run();
	ck_assert(names_check(&w.call[0], id));
	ck_assert(str_empty(w.call[0].put.token));
	drain();
	ck_assert_str_eq(row(&w.statuses, id), "critical");
	teardown();
}
END_TEST

UNIT_MAIN("catalogd_sync_order",
    the_catalog_ends_up_right_in_any_order,
    a_burst_fills_every_slot_and_a_slow_call_holds_back_no_other,
    an_outage_costs_one_call_at_a_time,
    writes_that_fail_together_get_one_more_try_at_once,
    a_burst_that_reaches_a_rate_limit_goes_on_one_at_a_time,
    each_call_has_its_own_result,
    a_displaced_check_is_in_the_catalog_before_its_id_is_taken,
    ids_that_differ_in_case_are_written_in_turn,
    critical_checks_of_the_node_arrive_before_any_service,
    a_rejected_check_of_the_node_delays_services_only_briefly,
    a_check_of_the_node_that_keeps_changing_starves_no_service,
    a_maintenance_uses_its_own_token_if_that_of_its_service_is_denied)
