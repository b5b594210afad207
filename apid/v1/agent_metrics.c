/*
 * /v1/agent/metrics: what apid counts, and what the other daemons say of
 * themselves, as Consul's JSON or in the text form that Prometheus reads.
 *
 * common/privsep/metric.def lists them.
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "apid/http/reply.h"
#include "apid/metrics/counters.h"
#include "apid/metrics/gauges.h"
#include "apid/metrics/metrics.h"
#include "apid/metrics/prometheus.h"
#include "apid/rpc/endless.h"
#include "apid/rpc/gauge_poll.h"
#include "apid/v1/handlers.h"
#include "common/base/duration.h"
#include "common/base/util.h"

/* ---- as JSON ---- */

static void
put_number(struct jw *jw, const char *key, double v)
{
	jw_key(jw, key);
	if (v > -0x1p62 && v < 0x1p62 && v == (double)(int64_t)v)
		jw_int(jw, (int64_t)v);
	else
		jw_double(jw, v);
}

/* Opens the object of a series.  Returns false if the series is left out. */
static bool
begin_series(struct jw *jw, const struct apid *a, const struct series_name *id)
{
	char	*name;

	if (metric_row_is_process(id->row) ||
	    (name = metrics_name(&a->http.metrics, NULL, id->name)) == NULL)
		return false;
	jw_obj(jw);
	jw_key(jw, "Name");
	jw_str(jw, name);
	free(name);
	return true;
}

static void
end_series(struct jw *jw, const struct series_name *id)
{
	jw_key(jw, "Labels");
	jw_obj(jw);
	for (size_t i = 0; i < id->nlabels; i++) {
		jw_key(jw, id->label[i].key);
		jw_str(jw, id->label[i].value);
	}
	jw_end_obj(jw);
	jw_end_obj(jw);
}

struct json_list {
	struct jw		*jw;
	const struct apid	*apid;
	enum metric_type	 type;
};

static void
json_sample(const struct series_name *id, const struct series *series,
    void *arg)
{
	const struct json_list	*list = arg;
	const struct sample	*s = &series->last;
	struct jw		*jw = list->jw;

	if (id->row->type != list->type || s->count == 0 ||
	    !begin_series(jw, list->apid, id))
		return;
	jw_key(jw, "Count");
	jw_uint(jw, s->count);
	put_number(jw, "Rate", s->sum / (METRICS_INTERVAL_MS / 1000));
	put_number(jw, "Sum", s->sum);
	put_number(jw, "Min", s->min);
	put_number(jw, "Max", s->max);
	put_number(jw, "Mean", sample_mean(s));
	put_number(jw, "Stddev", sample_stddev(s));
	end_series(jw, id);
}

static void
json_samples(struct jw *jw, const struct apid *a, const char *key,
    enum metric_type type)
{
	struct json_list	list = { jw, a, type };

	jw_key(jw, key);
	jw_arr(jw);
	counters_each(a->counters, json_sample, &list);
	jw_end_arr(jw);
}

/* Returns a writer with the summary, which the caller frees. */
static struct jw *
json_summary(const struct request *r, const struct gauges *g)
{
	struct jw		*jw = json_of(r);
	struct tm		 tm;
	char			 when[40];
	time_t			 t;
	size_t			 i;

	t = (time_t)(ev_wall_ns() / NS_PER_S);
	t -= t % (METRICS_INTERVAL_MS / 1000);
	gmtime_r(&t, &tm);
	strftime(when, sizeof(when), "%Y-%m-%d %H:%M:%S +0000 UTC", &tm);
	jw_obj(jw);
	jw_key(jw, "Timestamp");
	jw_str(jw, when);
	jw_key(jw, "Gauges");
	jw_arr(jw);
	for (i = 0; i < g->n; i++) {
		if (!begin_series(jw, r->apid, &g->gauge[i].id))
			continue;
		put_number(jw, "Value", g->gauge[i].value);
		end_series(jw, &g->gauge[i].id);
	}
	jw_end_arr(jw);
	jw_key(jw, "Points");
	jw_arr(jw);
	jw_end_arr(jw);
	json_samples(jw, r->apid, "Counters", TYPE_COUNTER);
	json_samples(jw, r->apid, "Samples", TYPE_SUMMARY);
	jw_end_obj(jw);
	return jw;
}

/* ---- for Prometheus ---- */

static void
reply_as_text(struct request *r, const struct gauges *g)
{
	prometheus_write(&r->answer, &r->apid->http.metrics, r->apid->counters,
	    g);
	r->type = "text/plain; version=0.0.4; charset=utf-8";
	reply_empty(r, 200);
}

/* ---- the endpoint ---- */

/* Prometheus names these formats in its Accept header. */
static bool
wants_text(const struct request *r)
{
	const char	*format = params_get(&r->params, "format");
	const char	*accept = str_or(MHD_lookup_connection_value(r->conn,
			    MHD_HEADER_KIND, "Accept"), "");

	if (!str_empty(format))
		return strcmp(format, "prometheus") == 0;
	return strcasestr(accept, "application/openmetrics-text") != NULL ||
	    strstr(accept, "version=0.0.4") != NULL;
}

/* Adds what only a client of the API gets. */
static void
complete(struct gauges *g)
{
	gauges_down(g);
	gauges_sort(g);
}

static void
reply_gauges(struct gauges *g, void *arg)
{
	struct request	*r = arg;

	request_on_cancel(r, NULL, NULL);
	complete(g);
	if (wants_text(r))
		reply_as_text(r, g);
	else
		reply_json(r, json_summary(r, g));
}

static void
cancel_poll(void *poll)
{
	gauge_poll_cancel(poll);
}

void
ep_agent_metrics(struct request *r)
{
	if (wants_text(r) && r->apid->http.prometheus_retention <= 0)
		reply_text(r, 415, "Prometheus is not enabled since its "
		    "retention time is not positive");
	else
		request_on_cancel(r, cancel_poll, gauge_poll_start(r->apid,
		    &r->asker, reply_gauges, r));
}

/* ---- /v1/agent/metrics/stream ---- */

struct metrics_stream {
	struct endless		 body;		/* must be the first member */
	struct ev_timer		*timer;
	struct gauge_poll	*poll;		/* in progress, or NULL */
};

static void
stream_free(void *arg)
{
	struct metrics_stream	*s = arg;

	gauge_poll_cancel(s->poll);
	ev_timer_free(s->timer);
	endless_clear(&s->body);
	free(s);
}

static void
stream_gauges(struct gauges *g, void *arg)
{
	struct metrics_stream	*s = arg;
	struct request		*r = s->body.r;
	struct jw		*jw;
	const char		*text;
	size_t			 len;

	s->poll = NULL;
	complete(g);
	jw = json_summary(r, g);
	text = jw_text(jw, &len);
	wb_bytes(&s->body.out, text, len);
	wb_u8(&s->body.out, '\n');
	jw_free(jw);
	request_more(r);
}

/* A client that has not read the last summary misses this one. */
static void
stream_tick(void *arg)
{
	struct metrics_stream	*s = arg;
	struct request		*r = s->body.r;

	ev_timer_set(s->timer, METRICS_INTERVAL_MS);
	if (s->poll == NULL && endless_backlog(&s->body) == 0)
		s->poll = gauge_poll_start(r->apid, &r->asker, stream_gauges,
		    s);
}

void
ep_agent_metrics_stream(struct request *r)
{
	struct metrics_stream	*s = xcalloc(1, sizeof(*s));

	s->timer = ev_timer_new(r->apid->ev, stream_tick, s);
	ev_timer_set(s->timer, 0);
	r->state = s;
	r->state_free = stream_free;
	r->type = "application/json";
	endless_start(&s->body, r);
}
