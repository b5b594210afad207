/*
 * The other daemons' numbers, and names.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/metrics/gauges.h"
#include "common/base/duration.h"
#include "common/base/util.h"

void
gauges_free(struct gauges *g)
{
	size_t	 i;

	for (i = 0; i < g->n; i++)
		free(g->gauge[i].name);
	free(g->gauge);
	schema_clear(&parent_status_schema, &g->status);
	schema_clear(&agent_stats_schema, &g->agent);
	free(g);
}

static void
put(struct gauges *g, const char *section, const char *name,
    const char *label, const char *which, double value)
{
	struct gauge	*x;

	g->gauge = xreallocarray(g->gauge, g->n + 1, sizeof(*g->gauge));
	x = &g->gauge[g->n++];
	xasprintf(&x->name, "%s%s%s", section, *section != '\0' ? "." : "",
	    name);
	x->label = label;
	x->which = which;
	x->value = value;
}

void
gauges_stats(struct gauges *g, const char *section, const struct strmap *stats)
{
	const char	*val;
	char		*end;
	double		 v;
	size_t		 i;

	for (i = 0; i < stats->n; i++) {
		val = str_or(stats->item[i].val, "");
		v = strtod(val, &end);
		if (end != val && *end == '\0')
			put(g, section, stats->item[i].key, NULL, NULL, v);
	}
}

static void
put_daemon(struct gauges *g, const char *name, const struct daemon_status *d,
    double value)
{
	put(g, "daemon", name, "daemon", str_or(d->name, ""), value);
}

static double
seconds(int64_t ns)
{
	return (double)ns / NS_PER_S;
}

static void
put_limits(struct gauges *g, const struct daemon_status *d)
{
	const struct limit_use	*l;
	const char		*name;
	size_t			 i;

	for (i = 0; i < d->limits.n; i++) {
		l = &d->limits.item[i];
		name = str_or(l->name, "");
		put(g, "limit", "used", "limit", name, (double)l->used);
		put(g, "limit", "max", "limit", name, (double)l->max);
		put(g, "limit", "exceeded", "limit", name, (double)l->exceeded);
	}
}

void
gauges_status(struct gauges *g, int64_t now_s)
{
	const struct parent_status	*s = &g->status;
	const struct daemon_status	*d;
	uint64_t			 anonymous = 0, memory = 0;
	size_t				 i;

	for (i = 0; i < s->daemons.n; i++) {
		d = &s->daemons.item[i];
		put_daemon(g, "memory_bytes", d, (double)d->memory);
		put_daemon(g, "restarts", d, (double)d->restarts);
		put_daemon(g, "uptime_seconds", d,
		    (double)(d->uptime / NS_PER_S));
		put_daemon(g, "loop_lag_seconds", d, seconds(d->loop_lag));
		put_daemon(g, "sync_latency_seconds", d,
		    seconds(d->sync_latency));
		put_daemon(g, "disk_stall_seconds", d, seconds(d->disk_stall));
		put_daemon(g, "log_dropped", d, (double)d->log_dropped);
		put_daemon(g, "watchdog_restarts", d,
		    (double)d->watchdog_restarts);
		put_limits(g, d);
		anonymous += d->anonymous;
		memory += d->memory;
	}
	for (i = 0; i < s->conditions.n; i++)
		put(g, "", "condition", "kind", s->conditions.item[i], 1);
	put(g, "runtime", "alloc_bytes", NULL, NULL, (double)anonymous);
	put(g, "runtime", "sys_bytes", NULL, NULL, (double)memory);
	if (s->disk_size > 0) {
		put(g, "disk", "size_bytes", NULL, NULL, (double)s->disk_size);
		put(g, "disk", "free_bytes", NULL, NULL, (double)s->disk_free);
	}
	if (s->cert_ends.sec != 0)
		put(g, "agent", "tls.cert.expiry", NULL, NULL,
		    (double)(gotime_ns(&s->cert_ends) / NS_PER_S - now_s));
}

void
gauges_down(struct gauges *g)
{
	size_t	i;

	for (i = 0; i < g->agent.down.n; i++)
		put(g, "state", "service_down", "service",
		    g->agent.down.item[i], 1);
}

bool
gauge_counts(const struct gauge *g)
{
	static const char *const	names[] = {
		"daemon.log_dropped", "daemon.watchdog_restarts",
		"dns.view_evictions", "limit.exceeded",
		"proxy.denied", "proxy.failures",
		"daemon.restarts", "serf_lan.coordinate_resets",
		"serf_lan.dropped_members", "serf_lan.dropped_packets",
		"serf_lan.dropped_streams", "serf_lan.member_overflows",
		"serf_lan.stream_overflows", "serf_lan.undecrypted",
		"stream.mirror_failures", "stream.mirror_responses"
	};
	size_t				i;

	for (i = 0; i < NELEM(names); i++)
		if (strcmp(g->name, names[i]) == 0)
			return true;
	return false;
}

static int
gauge_cmp(const void *a, const void *b)
{
	const struct gauge	*x = a, *y = b;
	int			 c = strcmp(x->name, y->name);

	return c != 0 ? c : strcmp(str_or(x->which, ""), str_or(y->which, ""));
}

void
gauges_sort(struct gauges *g)
{
	qsort(g->gauge, g->n, sizeof(*g->gauge), gauge_cmp);
}

/* ---- names ---- */

/* The longest filter that begins the name decides. */
static bool
is_wanted(const struct conf_metrics *m, const char *name)
{
	const char	*f;
	size_t		 i, n, longest = 0;
	bool		 wanted = m->rest;

	for (i = 0; i < m->filter.n; i++) {
		f = m->filter.item[i];
		n = strlen(f);
		if (n > longest && strncmp(f + 1, name, n - 1) == 0) {
			longest = n;
			wanted = *f == '+';
		}
	}
	return wanted;
}

char *
metrics_name(const struct conf_metrics *m, const char *host, const char *name)
{
	const char	*prefix = str_or(m->prefix, "");
	char		*full;

	xasprintf(&full, "%s%s%s%s%s", prefix, *prefix != '\0' ? "." : "",
	    str_or(host, ""), host != NULL ? "." : "", name);
	if (is_wanted(m, full))
		return full;
	free(full);
	return NULL;
}
