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
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/v1/handlers.h"
#include "common/base/duration.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/types/agent.h"

static void
state_free(void *arg)
{
	gauges_free(arg);
}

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

static void
reply_as_json(struct request *r, const struct gauges *g)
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
	reply_json(r, jw);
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

static bool
wants_text(const struct request *r)
{
	return strcmp(str_or(params_get(&r->params, "format"), ""),
	    "prometheus") == 0;
}

static void
got_stats(struct request *r, const uint8_t *body, size_t len)
{
	struct gauges	*g = r->state;

	decoded_or_zero(&agent_stats_schema, body, len, &g->agent);
	gauges_stats(g, "", &g->agent.stats);
	gauges_stats(g, "", &g->agent.numbers);
	gauges_status(g, (int64_t)(ev_wall_ns() / NS_PER_S));
	gauges_down(g);
	gauges_sort(g);
	metrics_turn(&r->apid->counters->metrics, ev_now(r->apid->ev));
	if (wants_text(r))
		reply_as_text(r, g);
	else
		reply_as_json(r, g);
}

static void
got_pool(struct request *r, const uint8_t *body, size_t len)
{
	struct gossip_members	 pool;
	struct agent_stats_request	 q = { .numbers = true };

	decoded_or_zero(&gossip_members_schema, body, len, &pool);
	gauges_stats(r->state, "serf_lan", &pool.stats);
	gauges_stats(r->state, "serf_lan", &pool.numbers);
	schema_clear(&gossip_members_schema, &pool);
	try_catalogd(r, "Agent.Stats", &agent_stats_request_schema, &q,
	    got_stats);
}

static void
got_status(struct request *r, const uint8_t *body, size_t len)
{
	struct gossip_members_request	 q = { 0 };
	struct gauges			*g = xcalloc(1, sizeof(*g));

	decoded_or_zero(&parent_status_schema, body, len, &g->status);
	r->state = g;
	r->state_free = state_free;
	try_gossipd(r, "Gossip.Members", &gossip_members_request_schema, &q,
	    got_pool);
}

void
ep_agent_metrics(struct request *r)
{
	if (wants_text(r) && r->apid->http.prometheus_retention <= 0)
		reply_text(r, 415, "Prometheus is not enabled since its "
		    "retention time is not positive");
	else
		ask_discod(r, "Parent.Status", got_status);
}
