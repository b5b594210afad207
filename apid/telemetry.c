/*
 * Push telemetry: sends the gauges of all daemons to statsd.
 */
#include "apid/metrics/counters.h"
#include "apid/metrics/gauges.h"
#include "apid/metrics/statsd.h"
#include "apid/rpc/gauge_poll.h"
#include "apid/telemetry.h"
#include "common/base/util.h"

#define FIRST_MS	1000
#define GAUGES_MS	10000

struct telemetry {
	struct apid	*apid;
	struct ev_timer	*ask;
	bool		 polling;
};

/* As root on this node: these numbers are the agent's own. */
static const struct asker self = { .admin = true };

static void
send_gauges(struct gauges *g, void *arg)
{
	struct telemetry	*t = arg;

	for (size_t i = 0; i < g->n; i++)
		statsd_send(t->apid->counters->statsd, &g->gauge[i].id,
		    g->gauge[i].value, 1);
	t->polling = false;
}

static void
on_ask(void *arg)
{
	struct telemetry	*t = arg;

	ev_timer_set(t->ask, GAUGES_MS);
	if (t->polling)
		return;
	t->polling = true;
	(void)gauge_poll_start(t->apid, &self, send_gauges, t);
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
