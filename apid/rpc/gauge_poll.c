/*
 * Calls discod, gossipd and catalogd, in that order, for their gauges.
 */
#include "apid/rpc/gauge_poll.h"

#include <stdlib.h>

#include "apid/rpc/coalesce.h"
#include "apid/rpc/decode.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/agent.h"

#define CALL_MS	30000

struct gauge_poll {
	struct apid		*apid;
	const struct asker	*asker;
	struct rpc_call		*call;
	struct gauges		*gauges;
	gauge_poll_fn		*fn;
	void			*arg;
};

static void
poll_free(struct gauge_poll *p)
{
	gauges_free(p->gauges);
	free(p);
}

static void
poll_call(struct gauge_poll *p, enum proc peer, const char *method,
    struct schema *schema, const void *obj, call_fn *fn)
{
	p->call = rpc_call_start(p->apid, p->asker, peer, method, schema, obj,
	    CALL_MS, fn, p, NULL);
}

static void
got_stats(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gauge_poll	*p = arg;
	struct gauges		*g = p->gauges;

	(void)error;
	decoded_or_zero(&agent_stats_schema, status == CALL_OK ? body : NULL,
	    len, &g->agent);
	gauges_stats(g, "", &g->agent.stats);
	gauges_stats(g, "", &g->agent.numbers);
	gauges_status(g, (int64_t)(ev_wall_ns() / NS_PER_S));
	p->fn(g, p->arg);
	poll_free(p);
}

static void
got_pool(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gauge_poll		*p = arg;
	struct gossip_members		 pool;
	struct agent_stats_request	 q = { .numbers = true };

	(void)error;
	decoded_or_zero(&gossip_members_schema, status == CALL_OK ? body :
	    NULL, len, &pool);
	gauges_stats(p->gauges, "serf_lan", &pool.stats);
	gauges_stats(p->gauges, "serf_lan", &pool.numbers);
	gauges_health(p->gauges, &pool.numbers);
	schema_clear(&gossip_members_schema, &pool);
	poll_call(p, PROC_CATALOGD, "Agent.Stats", &agent_stats_request_schema,
	    &q, got_stats);
}

static void
got_status(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gauge_poll		*p = arg;
	struct gossip_members_request	 q = { 0 };

	(void)error;
	decoded_or_zero(&parent_status_schema, status == CALL_OK ? body : NULL,
	    len, &p->gauges->status);
	poll_call(p, PROC_GOSSIPD, "Gossip.Members",
	    &gossip_members_request_schema, &q, got_pool);
}

struct gauge_poll *
gauge_poll_start(struct apid *apid, const struct asker *asker,
    gauge_poll_fn *fn, void *arg)
{
	struct gauge_poll	*p = xcalloc(1, sizeof(*p));
	struct empty		 none = { 0 };

	p->apid = apid;
	p->asker = asker;
	p->gauges = xcalloc(1, sizeof(*p->gauges));
	p->gauges->conf = &apid->agent;
	p->fn = fn;
	p->arg = arg;
	poll_call(p, PROC_DISCOD, "Parent.Status", &empty_schema, &none,
	    got_status);
	return p;
}

void
gauge_poll_cancel(struct gauge_poll *p)
{
	if (p == NULL)
		return;
	rpc_call_cancel(p->call);
	poll_free(p);
}
