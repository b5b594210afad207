/*
 * The agent's counters and timers.  See counters.h.
 *
 * Each metric has SLOTS series, one for each value of its label.  After those
 * of all metrics come COUNT_METHODS series for each route.
 */
#include <stdio.h>
#include <string.h>

#include "apid/metrics/counters.h"
#include "common/base/util.h"

#define SLOTS		5
#define FIRST_ROUTE	((size_t)METRICS * SLOTS)
#define ROUTE_NAME_MAX	128

static const char *const classes[SLOTS] = {
	"1xx", "2xx", "3xx", "4xx", "5xx"
};
static const char *const methods[COUNT_METHODS] = {
	"GET", "PUT", "DELETE", "POST"
};

struct counters *
counters_new(struct ev *ev, const struct conf_agent *agent, size_t nroutes,
    const char *(*route_path)(size_t route))
{
	struct counters	*c = xcalloc(1, sizeof(*c));

	c->ev = ev;
	c->agent = agent;
	c->route_path = route_path;
	metrics_init(&c->metrics, FIRST_ROUTE + nroutes * COUNT_METHODS,
	    ev_now(ev));
	return c;
}

/* ---- names ---- */

static bool
is_by_route(enum metric id)
{
	return id == METRIC_HTTP || id == METRIC_API_HTTP;
}

/* Returns how many series of a metric this agent shows. */
static size_t
slots_of(const struct counters *c, enum metric id)
{
	const struct metric_row	*row = metric_row_of(id);

	if (!metric_row_shown(row, c->agent) || is_by_route(id))
		return 0;
	if (row->label == LABEL_NETWORK && metric_row_labeled(row, c->agent) &&
	    c->agent->server && c->agent->port_wan != 0)
		return METRIC_LABELS;
	return row->label == LABEL_STATUS ? NELEM(classes) : 1;
}

static struct series_name
name_of(const struct counters *c, enum metric id, size_t slot)
{
	const struct metric_row	*row = metric_row_of(id);
	const char		*value = str_or(c->agent->node_name, "");

	if (row->label == LABEL_STATUS)
		value = classes[slot];
	else if (row->label == LABEL_NETWORK)
		value = slot == 0 ? "lan" : "wan";
	return metric_row_series(row, c->agent, value);
}

static void
replace_slashes(char *text, char by)
{
	while ((text = strchr(text, '/')) != NULL)
		*text = by;
}

/*
 * Returns "http.GET.v1.kv._" for METRIC_HTTP, and for METRIC_API_HTTP the labels
 * "GET" and "v1_kv_".  The result points into buf.
 */
static struct series_name
route_name(const struct counters *c, enum metric id, size_t series,
    char buf[ROUTE_NAME_MAX])
{
	size_t			 i = series - FIRST_ROUTE;
	const char		*path = c->route_path(i / COUNT_METHODS);
	const char		*method = methods[i % COUNT_METHODS];
	struct series_name	 name;

	name = metric_row_series(metric_row_of(id), c->agent, method);
	if (id == METRIC_HTTP) {
		(void)snprintf(buf, ROUTE_NAME_MAX, "http.%s%s%s", method, path,
		    path[strlen(path) - 1] == '/' ? "_" : "");
		replace_slashes(buf, '.');
		name.name = buf;
	} else {
		(void)snprintf(buf, ROUTE_NAME_MAX, "%s", path + 1);
		replace_slashes(buf, '_');
		name.label[name.nlabels].key = "path";
		name.label[name.nlabels++].value = buf;
	}
	return name;
}

/* ---- recording ---- */

static void
count(struct counters *c, enum metric id, size_t slot)
{
	struct series_name	name;

	metrics_add(&c->metrics, (size_t)id * SLOTS + slot, 1, ev_now(c->ev));
	if (c->statsd == NULL)
		return;
	name = name_of(c, id, slot);
	statsd_send(c->statsd, &name, 1, 1);
}

void
count_call(struct counters *c, bool failed)
{
	count(c, failed ? METRIC_CLIENT_RPC_FAILED : METRIC_CLIENT_RPC, 0);
}

void
count_status(struct counters *c, unsigned status)
{
	unsigned	class = status / 100;

	if (class >= 1 && class <= NELEM(classes))
		count(c, METRIC_HTTP_ANSWERS, class - 1);
}

static void
send_latency(struct counters *c, enum metric id, size_t series, double ms)
{
	struct series_name	name;
	char			buf[ROUTE_NAME_MAX];

	if (!metric_row_shown(metric_row_of(id), c->agent))
		return;
	name = route_name(c, id, series, buf);
	statsd_send(c->statsd, &name, ms, 1);
}

void
count_latency(struct counters *c, size_t route, enum count_method method,
    double ms)
{
	size_t	series = FIRST_ROUTE + route * COUNT_METHODS + method;

	metrics_add(&c->metrics, series, ms, ev_now(c->ev));
	if (c->statsd == NULL)
		return;
	send_latency(c, METRIC_HTTP, series, ms);
	send_latency(c, METRIC_API_HTTP, series, ms);
}

static void
send_sample(struct counters *c, enum metric id, size_t slot,
    const struct sample *s)
{
	struct series_name	name = name_of(c, id, slot);

	if (name.row->type == TYPE_COUNTER) {
		statsd_send(c->statsd, &name, s->sum, 1);
		return;
	}
	for (size_t i = 0; i < s->values.n; i++)
		statsd_send(c->statsd, &name, s->values.item[i],
		    (double)s->values.n / (double)s->count);
}

void
counters_merge(struct counters *c, const struct metric_report *r)
{
	if (!metric_report_valid(r))
		return;
	for (size_t i = 0; i < r->samples.n; i++) {
		const struct metric_sample	*m = &r->samples.item[i];
		enum metric			 id = (enum metric)m->metric;
		size_t				 slots = slots_of(c, id), slot;

		/* Without their label, the two pools share a series. */
		slot = m->label < slots ? (size_t)m->label : 0;
		metrics_merge(&c->metrics, (size_t)id * SLOTS + slot,
		    &m->sample, ev_now(c->ev));
		if (c->statsd != NULL && slots > 0)
			send_sample(c, id, slot, &m->sample);
	}
}

/* ---- reading ---- */

static void
each_route(const struct counters *c, enum metric id, counters_fn *fn, void *arg)
{
	struct series_name	name;
	char			buf[ROUTE_NAME_MAX];

	if (!metric_row_shown(metric_row_of(id), c->agent))
		return;
	for (size_t i = FIRST_ROUTE; i < c->metrics.n; i++) {
		if (c->metrics.series[i].total.count == 0)
			continue;
		name = route_name(c, id, i, buf);
		fn(&name, &c->metrics.series[i], arg);
	}
}

void
counters_each(struct counters *c, counters_fn *fn, void *arg)
{
	const struct series	*s;
	struct series_name	 name;

	metrics_turn(&c->metrics, ev_now(c->ev));
	for (enum metric id = 0; id < METRICS; id++) {
		if (is_by_route(id))
			each_route(c, id, fn, arg);
		for (size_t slot = 0; slot < slots_of(c, id); slot++) {
			name = name_of(c, id, slot);
			s = &c->metrics.series[(size_t)id * SLOTS + slot];
			if (name.row->where != WHERE_USED || s->total.count > 0)
				fn(&name, s, arg);
		}
	}
}
