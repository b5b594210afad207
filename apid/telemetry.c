/*
 * Push telemetry: collects the gauges of discod, gossipd and catalogd, in that
 * order, and sends them to statsd.
 */
#include "apid/metrics/counters.h"
#include "apid/metrics/gauges.h"
#include "apid/metrics/statsd.h"
#include "apid/rpc/coalesce.h"
#include "apid/rpc/decode.h"
#include "apid/telemetry.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/agent.h"

#define FIRST_MS	1000
#define GAUGES_MS	10000

struct telemetry {
	struct apid	*apid;
	struct ev_timer	*ask;
	struct gauges	*gauges;	/* being collected, or NULL */
};

/* As root on this node: these numbers are the agent's own. */
static const struct asker self = { .admin = true };

static void
got_stats(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct telemetry	*t = arg;
	struct gauges		*g = t->gauges;
	size_t			 i;

	(void)error;
	decoded_or_zero(&agent_stats_schema, status == CALL_OK ? body : NULL,
	    len, &g->agent);
	gauges_stats(g, "", &g->agent.stats);
	gauges_stats(g, "", &g->agent.numbers);
	gauges_status(g, (int64_t)(ev_wall_ns() / NS_PER_S));
	for (i = 0; i < g->n; i++)
		statsd_send(t->apid->counters->statsd, g->gauge[i].name,
		    g->gauge[i].label, g->gauge[i].which, g->gauge[i].value,
		    "g");
	gauges_free(g);
	t->gauges = NULL;
}

static void
got_pool(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct telemetry	*t = arg;
	struct gossip_members	 pool;
	struct agent_stats_request	 q = { .numbers = true };

	(void)error;
	decoded_or_zero(&gossip_members_schema, status == CALL_OK ? body :
	    NULL, len, &pool);
	gauges_stats(t->gauges, "serf_lan", &pool.stats);
	gauges_stats(t->gauges, "serf_lan", &pool.numbers);
	schema_clear(&gossip_members_schema, &pool);
	(void)rpc_call_start(t->apid, &self, PROC_CATALOGD, "Agent.Stats",
	    &agent_stats_request_schema, &q, GAUGES_MS, got_stats, t, NULL);
}

static void
got_status(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct telemetry		*t = arg;
	struct gossip_members_request	 q = { 0 };

	(void)error;
	decoded_or_zero(&parent_status_schema, status == CALL_OK ? body : NULL,
	    len, &t->gauges->status);
	(void)rpc_call_start(t->apid, &self, PROC_GOSSIPD, "Gossip.Members",
	    &gossip_members_request_schema, &q, GAUGES_MS, got_pool, t, NULL);
}

static void
on_ask(void *arg)
{
	struct telemetry	*t = arg;
	struct empty		 none = { 0 };

	ev_timer_set(t->ask, GAUGES_MS);
	if (t->gauges != NULL)
		return;
	t->gauges = xcalloc(1, sizeof(*t->gauges));
	(void)rpc_call_start(t->apid, &self, PROC_DISCOD, "Parent.Status",
	    &empty_schema, &none, GAUGES_MS, got_status, t, NULL);
}

void
telemetry_to(struct apid *a, int fd, bool dogstatsd)
{
	struct telemetry	*t;

	if (a->counters->statsd == NULL) {
		a->counters->statsd = statsd_new(a->ev, &a->http.metrics);
		t = xcalloc(1, sizeof(*t));
		t->apid = a;
		t->ask = ev_timer_new(a->ev, on_ask, t);
		ev_timer_set(t->ask, FIRST_MS);
	}
	statsd_add_sink(a->counters->statsd, fd, dogstatsd);
}
