/*
 * Push telemetry: sends the gauges of all daemons to statsd.
 */
#include <stdlib.h>
#include <unistd.h>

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
check_collectors(struct apid *a)
{
	const struct metric_sink	*sink;
	uint8_t				 failed;

	for (enum collector i = 0; i < COLLECTORS; i++) {
		if ((sink = statsd_sink(a->counters->statsd, i)) == NULL)
			continue;
		failed = metric_sink_failed(sink);
		ipc_send(child_parent(a->child), IMSG_COLLECTOR_ASK, i, &failed,
		    sizeof(failed), -1);
	}
}

static void
on_ask(void *arg)
{
	struct telemetry	*t = arg;

	ev_timer_set(t->ask, GAUGES_MS);
	check_collectors(t->apid);
	if (t->polling)
		return;
	t->polling = true;
	(void)gauge_poll_start(t->apid, &self, send_gauges, t);
}

void
telemetry_start(struct apid *a)
{
	struct telemetry	*t;

	if ((a->counters->statsd = statsd_new(a->ev, &a->http.metrics)) == NULL)
		return;
	t = xcalloc(1, sizeof(*t));
	t->apid = a;
	t->ask = ev_timer_new(a->ev, on_ask, t);
	ev_timer_set(t->ask, FIRST_MS);
}

void
telemetry_collector(struct apid *a, const struct imsg *m)
{
	struct metric_sink	*sink = NULL;
	char			*why;

	if (a->counters->statsd != NULL && m->id < COLLECTORS)
		sink = statsd_sink(a->counters->statsd, (enum collector)m->id);
	if (sink == NULL) {
		if (m->fd != -1)
			close(m->fd);
	} else if (m->type == IMSG_COLLECTOR_ERR) {
		why = xmemdup_str(m->body, m->len);
		metric_sink_report(sink, why);
		free(why);
	} else if (m->fd == -1)
		metric_sink_report(sink, "too many open files");
	else
		metric_sink_connect(sink, m->fd);
}
