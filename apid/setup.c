/*
 * Creates apid's modules, and connects the HTTP server's hooks to them.
 */
#include "apid/grpc/ports.h"
#include "apid/http/response.h"
#include "apid/http/server.h"
#include "apid/metrics/counters.h"
#include "apid/routes.h"
#include "apid/rpc/authz.h"
#include "apid/rpc/coalesce.h"
#include "apid/rpc/response_cache.h"
#include "apid/rpc/retry.h"
#include "apid/rpc/throttle.h"
#include "apid/setup.h"
#include "apid/v1/agent_monitor.h"
#include "apid/v1/refused.h"

static void
on_answered(struct request *r)
{
	static const enum count_method	 methods[] = {
		[M_GET] = COUNT_GET, [M_PUT] = COUNT_PUT,
		[M_DELETE] = COUNT_DELETE, [M_POST] = COUNT_POST
	};
	struct apid			*a = r->apid;

	refused_note(r);
	count_status(a->counters, r->status);
	if (r->route != NULL && r->method != M_OTHER)
		count_latency(a->counters, (size_t)(r->route - a->routes),
		    methods[r->method],
		    (double)(ev_hrtime() - r->began_ns) / 1e6);
}

static void
on_drained(struct apid *a)
{
	throttle_resume(a->throttle);
}

static const struct http_hooks hooks = {
	.dispatch = dispatch,
	.identify = rights_identify,
	.answered = on_answered,
	.drained = on_drained,
	.recycle = same_take_text,
};

void
apid_setup(struct apid *a, struct ev *ev)
{
	a->ev = ev;
	a->hooks = &hooks;
	routes_set(a);
	a->server = http_server_new();
	a->grpc = grpc_ports_new(a);
	a->responses = responses_new();
	a->counters = counters_new(ev, &a->agent, a->nroutes, routes_path);
	a->retry = retry_new(a);
	a->throttle = throttle_new(a);
	a->coalescer = coalescer_new(a);
	a->same = same_new();
	a->monitors = monitors_new();
	a->refused = refused_new();
}
