/*
 * The end of a planned restart.  Seeded random requests and results are compared
 * with a model of when the maintenance must end.
 */
#include "catalogd/agent/registry/maintenance.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/registry/restart.h"
#include "common/types/names.h"
#include "tests/unit/catalogd_agent_unit.h"

#define SEEDS	20
#define STEPS	400

enum { TCP, TTL, CHECKS };
enum mode { OFF, BY_RESTART, BY_ADMIN };

struct model {
	struct agent	*agent;
	uint64_t	 now;
	enum mode	 mode;
	bool		 awaited;
	struct { bool exists, critical, succeeded; } check[CHECKS];
	uint64_t	 run_wait;	/* that the TCP check's run began with */
	bool		 run_is_new;	/* It began after the last request. */
	unsigned	 ended;		/* by the agent */
};

static char		 web[] = "web", tcp_id[] = "tcp", err[256];
static uint64_t		 sent_wait;
static const char *const definitions[] = {
	"{\"Name\":\"tcp\",\"ServiceID\":\"web\",\"TCP\":\"a:1\",\"Interval\":\"1s\"}",
	"{\"Name\":\"ttl\",\"ServiceID\":\"web\",\"TTL\":\"1h\"}"
};

static void
on_check_set(const struct msg_check *m, void *arg)
{
	(void)arg;
	sent_wait = m->awaited_ms;
}

static void
request(struct model *m, bool restart, bool enable, bool until_healthy)
{
	char			 notes[] = RESTART_NOTES;
	struct agent_maintenance q = { .service_id = web, .enable = enable,
				    .reason = restart ? notes : NULL,
				    .until_healthy = until_healthy };
	struct agent_error	 e;
	int			 rc;

	STAGE_AND_APPLY(m->agent, rc,
	    agent_maintenance(m->agent, &q, "", m->now, &e));
	ck_assert_int_eq(rc, 0);
	m->awaited = until_healthy;
	m->run_is_new = m->check[TCP].succeeded = m->check[TTL].succeeded = false;
	if (!until_healthy && (!restart || m->mode != BY_ADMIN))
		m->mode = !enable ? OFF : restart ? BY_RESTART : BY_ADMIN;
}

static void
toggle_check(struct model *m, int i)
{
	if (m->check[i].exists)
		agent_check_drop(m->agent, agent_check_find(m->agent,
		    i == TCP ? "tcp" : "ttl"));
	else
		ck_assert_int_eq(register_check(m->agent, definitions[i], m->now,
		    err, sizeof(err)), 0);
	m->check[i].exists = !m->check[i].exists;
	m->check[i].critical = true;
	m->check[i].succeeded = false;
	if (i == TCP) {
		m->run_wait = 0;
		m->run_is_new = false;
	}
}

/* With a threshold, the status can differ from the result of the run. */
static void
finish_run(struct model *m, bool success, bool critical)
{
	char			good[] = "passing", bad[] = "critical";
	struct msg_result	r = { .id = tcp_id, .status = critical ? bad : good,
				    .awaited_ms = success ? m->run_wait : 0 };

	agent_result(m->agent, &r, m->now);
	m->check[TCP].critical = critical;
	m->check[TCP].succeeded = success && m->run_is_new;
	m->run_wait = sent_wait;
	m->run_is_new = true;
}

static void
step(struct model *m, struct rng *rng)
{
	const bool	good = rng_below(rng, 4) != 0;
	const unsigned	choice = rng_below(rng, 20);

	if (choice < 2)
		request(m, true, true, false);
	else if (choice < 5)
		request(m, true, false, true);
	else if (choice < 6)
		request(m, rng_below(rng, 3) == 0, !good, false);
	else if (choice < 8)
		toggle_check(m, (int)rng_below(rng, CHECKS));
	else if (choice < 15 && m->check[TCP].exists)
		finish_run(m, good, rng_below(rng, 4) == 0);
	else if (update_check(m->agent, "ttl", good ? "warning" : "critical", "",
	    m->now) == 0) {
		m->check[TTL].critical = !good;
		m->check[TTL].succeeded = good;
	}
}

static void
compare(struct model *m)
{
	const struct local_check	*c;
	bool				 ready = m->awaited, passes = true;

	for (int i = 0; i < CHECKS; i++) {
		passes &= !m->check[i].exists || !m->check[i].critical;
		ready &= !m->check[i].exists || m->check[i].succeeded;
	}
	if (ready && passes) {
		m->awaited = false;
		m->ended += m->mode == BY_RESTART;
		m->mode = m->mode == BY_ADMIN ? BY_ADMIN : OFF;
	}
	agent_run(m->agent, m->now);
	c = agent_check_find(m->agent, SERVICE_MAINTENANCE "web");
	ck_assert_int_eq(c != NULL, m->mode != OFF);
	ck_assert_int_eq(c != NULL && restart_is_stranded(m->agent, c),
	    m->mode == BY_RESTART && !m->awaited && passes &&
	    (m->check[TCP].exists || m->check[TTL].exists));
	if (m->check[TCP].exists)
		ck_assert_int_eq(sent_wait != 0, m->awaited);
}

START_TEST(the_maintenance_ends_exactly_when_each_check_has_succeeded_again)
{
	struct effects	e;
	struct rng	rng;
	unsigned	ended = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct model m = { .agent = agent_make(&e) };

		m.agent->ops.check_set = on_check_set;
		rng_seed(&rng, seed);
		ck_assert_int_eq(register_service(m.agent, "{\"Name\":\"web\"}",
		    false, 0, err, sizeof(err)), 0);
		for (m.now = 1; m.now <= STEPS; m.now++) {
			step(&m, &rng);
			compare(&m);
			effects_clear(&e);
		}
		ended += m.ended;
		agent_free(m.agent);
		effects_clear(&e);
	}
	ck_assert_uint_gt(ended, 100);
}
END_TEST

UNIT_MAIN("catalogd_agent_restart",
    the_maintenance_ends_exactly_when_each_check_has_succeeded_again)
