/*
 * /v1/agent/metrics: what apid counts, and what the other daemons say of
 * themselves, as Consul's JSON or in the text form that Prometheus reads.
 *
 *	consul.http.METHOD.PATH		ms from the request to its answer
 *	consul.http.answers		by class of status
 *	consul.client.rpc, .failed	calls to the servers, and those in vain
 *	consul.raft.*, consul.agent.*, consul.serf_lan.* ...	each number that
 *		agent/self shows under Stats
 *	consul.runtime.*, consul.daemon.*	memory and restarts
 *
 * docs/reference/metrics.md says what each is.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "apid/http/reply.h"
#include "apid/metrics/counters.h"
#include "apid/metrics/gauges.h"
#include "apid/metrics/metrics.h"
#include "apid/rpc/endless.h"
#include "apid/rpc/gauge_poll.h"
#include "apid/v1/handlers.h"
#include "common/base/duration.h"
#include "common/base/utf8.h"
#include "common/base/util.h"

/* ---- as JSON ---- */

static void
put_number(struct jw *jw, const char *key, double v)
{
	jw_key(jw, key);
	if (v == (double)(int64_t)v)
		jw_int(jw, (int64_t)v);
	else
		jw_double(jw, v);
}

static void
put_label(struct jw *jw, const char *label, const char *value)
{
	jw_key(jw, "Labels");
	jw_obj(jw);
	if (label != NULL) {
		jw_key(jw, label);
		jw_str(jw, value);
	}
	jw_end_obj(jw);
}

static void
json_sample(struct jw *jw, const struct apid *a, const char *tail,
    const char *class, const struct sample *s)
{
	char	*name = metrics_name(&a->http.metrics, NULL, tail);

	if (name == NULL)
		return;
	jw_obj(jw);
	jw_key(jw, "Name");
	jw_str(jw, name);
	free(name);
	jw_key(jw, "Count");
	jw_uint(jw, s->count);
	put_number(jw, "Rate", s->sum / (METRICS_INTERVAL_MS / 1000));
	put_number(jw, "Sum", s->sum);
	put_number(jw, "Min", s->min);
	put_number(jw, "Max", s->max);
	put_number(jw, "Mean", sample_mean(s));
	put_number(jw, "Stddev", sample_stddev(s));
	put_label(jw, class != NULL ? "status" : NULL, class);
	jw_end_obj(jw);
}

static void
json_counters(struct jw *jw, const struct apid *a)
{
	static const char *const calls[] = { "client.rpc", "client.rpc.failed" };
	const struct metrics	*m = &a->counters->metrics;
	const struct sample	*s;
	size_t			 i;

	jw_key(jw, "Counters");
	jw_arr(jw);
	for (i = 0; i < NELEM(calls); i++)
		if ((s = &m->series[COUNT_CALLS + i].last)->count > 0)
			json_sample(jw, a, calls[i], NULL, s);
	for (i = 0; i < COUNT_CLASSES; i++)
		if ((s = &m->series[COUNT_STATUS + i].last)->count > 0)
			json_sample(jw, a, "http.answers", count_classes[i],
			    s);
	jw_end_arr(jw);
}

/* Returns a writer with the summary, which the caller frees. */
static struct jw *
json_summary(const struct request *r, const struct gauges *g)
{
	const struct metrics	*m = &r->apid->counters->metrics;
	struct jw		*jw = json_of(r);
	struct tm		 tm;
	char			 when[40], *name;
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
		if ((name = metrics_name(&r->apid->http.metrics, NULL,
		    g->gauge[i].name)) == NULL)
			continue;
		jw_obj(jw);
		jw_key(jw, "Name");
		jw_str(jw, name);
		free(name);
		put_number(jw, "Value", g->gauge[i].value);
		put_label(jw, g->gauge[i].label, g->gauge[i].which);
		jw_end_obj(jw);
	}
	jw_end_arr(jw);
	jw_key(jw, "Points");
	jw_arr(jw);
	jw_end_arr(jw);
	json_counters(jw, r->apid);
	jw_key(jw, "Samples");
	jw_arr(jw);
	for (i = COUNT_ROUTES; i < m->n; i++)
		if (m->series[i].last.count > 0) {
			name = metrics_route_name(r->apid->counters, i);
			json_sample(jw, r->apid, name, NULL,
			    &m->series[i].last);
			free(name);
		}
	jw_end_arr(jw);
	jw_end_obj(jw);
	return jw;
}

/* ---- for Prometheus ---- */

/*
 * A name as it may be there, and its two lines of introduction.  NULL: it is
 * left out.
 */
static char *
introduce(struct wbuf *w, const struct apid *a, const char *dotted,
    const char *type, bool said)
{
	char	*name = metrics_name(&a->http.metrics, NULL, dotted);
	size_t	 i;

	for (i = 0; name != NULL && name[i] != '\0'; i++)
		if (strchr(".-/", name[i]) != NULL)
			name[i] = '_';
	if (name != NULL && !said)
		wb_printf(w, "# HELP %s %s\n# TYPE %s %s\n", name, name, name,
		    type);
	return name;
}

/* Prometheus takes nothing at all of an answer with one bad name in it. */
static void
put_value_of_label(struct wbuf *w, const char *text)
{
	char	*good, *p;
	size_t	 n;

	good = utf8_dup(text, strlen(text), &n);
	for (p = good; *p != '\0'; p++) {
		if (*p == '"' || *p == '\\' || *p == '\n')
			wb_u8(w, '\\');
		wb_u8(w, *p == '\n' ? 'n' : (uint8_t)*p);
	}
	free(good);
}

static void
text_gauges(struct wbuf *w, const struct apid *a, const struct gauges *g)
{
	const struct gauge	*x;
	char			*name;
	size_t			 i;

	for (i = 0; i < g->n; i++) {
		x = &g->gauge[i];
		name = introduce(w, a, x->name, gauge_counts(x) ? "counter" :
		    "gauge", i > 0 &&
		    strcmp(x->name, g->gauge[i - 1].name) == 0);
		if (name == NULL)
			continue;
		wb_str(w, name);
		if (x->label != NULL) {
			wb_printf(w, "{%s=\"", x->label);
			put_value_of_label(w, x->which);
			wb_str(w, "\"}");
		}
		wb_printf(w, " %.17g\n", x->value);
		free(name);
	}
}

static void
reply_as_text(struct request *r, const struct gauges *g)
{
	const struct metrics	*m = &r->apid->counters->metrics;
	struct wbuf		*w = &r->answer;
	const struct sample	*s;
	char			*name, *dotted;
	size_t			 i;

	for (i = COUNT_ROUTES; i < m->n; i++) {
		s = &m->series[i].total;
		if (s->count == 0)
			continue;
		dotted = metrics_route_name(r->apid->counters, i);
		name = introduce(w, r->apid, dotted, "summary", false);
		if (name != NULL)
			wb_printf(w, "%s_sum %.17g\n%s_count %" PRIu64 "\n",
			    name, s->sum, name, s->count);
		free(name);
		free(dotted);
	}
	for (i = 0; i < COUNT_CLASSES; i++) {
		name = introduce(w, r->apid, "http.answers", "counter", i > 0);
		if (name != NULL)
			wb_printf(w, "%s{status=\"%s\"} %" PRIu64 "\n", name,
			    count_classes[i],
			    m->series[COUNT_STATUS + i].total.count);
		free(name);
	}
	for (i = 0; i < 2; i++) {
		name = introduce(w, r->apid, i == 0 ? "client.rpc" :
		    "client.rpc.failed", "counter", false);
		if (name != NULL)
			wb_printf(w, "%s %" PRIu64 "\n", name,
			    m->series[COUNT_CALLS + i].total.count);
		free(name);
	}
	text_gauges(w, r->apid, g);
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

/* Adds what only a client of the API gets, and closes a finished interval. */
static void
complete(struct apid *a, struct gauges *g)
{
	gauges_down(g);
	gauges_sort(g);
	metrics_turn(&a->counters->metrics, ev_now(a->ev));
}

static void
reply_gauges(struct gauges *g, void *arg)
{
	struct request	*r = arg;

	request_on_cancel(r, NULL, NULL);
	complete(r->apid, g);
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
	complete(r->apid, g);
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
