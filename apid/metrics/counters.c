/*
 * apid's own counters and timers.  v1/agent_metrics.c shows them.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/metrics/counters.h"
#include "common/base/util.h"

const char *const count_classes[COUNT_CLASSES] = {
	"1xx", "2xx", "3xx", "4xx", "5xx"
};
static const char *const count_methods[COUNT_METHODS] = {
	"GET", "PUT", "DELETE", "POST"
};

struct counters *
counters_new(struct ev *ev, size_t nroutes,
    const char *(*route_path)(size_t route))
{
	struct counters	*c = xcalloc(1, sizeof(*c));

	c->ev = ev;
	c->route_path = route_path;
	metrics_init(&c->metrics, COUNT_ROUTES + nroutes * COUNT_METHODS,
	    ev_now(ev));
	return c;
}

char *
metrics_route_name(const struct counters *c, size_t series)
{
	size_t		 i = series - COUNT_ROUTES;
	const char	*path = c->route_path(i / COUNT_METHODS);
	char		*name, *p;

	xasprintf(&name, "http.%s%s%s", count_methods[i % COUNT_METHODS],
	    path, path[strlen(path) - 1] == '/' ? "_" : "");
	for (p = name; *p != '\0'; p++)
		if (*p == '/')
			*p = '.';
	return name;
}

void
count_call(struct counters *c, bool failed)
{
	metrics_add(&c->metrics, COUNT_CALLS + failed, 1, ev_now(c->ev));
	if (c->statsd != NULL)
		statsd_send(c->statsd, failed ? "client.rpc.failed" :
		    "client.rpc", NULL, NULL, 1, "c");
}

void
count_status(struct counters *c, unsigned status)
{
	unsigned	class = status / 100;

	if (class < 1 || class > COUNT_CLASSES)
		return;
	metrics_add(&c->metrics, COUNT_STATUS + class - 1, 1, ev_now(c->ev));
	if (c->statsd != NULL)
		statsd_send(c->statsd, "http.answers", "status",
		    count_classes[class - 1], 1, "c");
}

void
count_latency(struct counters *c, size_t route, enum count_method method,
    double ms)
{
	size_t	 series = COUNT_ROUTES + route * COUNT_METHODS + method;
	char	*name;

	metrics_add(&c->metrics, series, ms, ev_now(c->ev));
	if (c->statsd == NULL)
		return;
	name = metrics_route_name(c, series);
	statsd_send(c->statsd, name, NULL, NULL, ms, "ms");
	free(name);
}
