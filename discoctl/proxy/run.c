/*
 * The main loop of "discoctl connect proxy"; see run.h.
 */
#include <bsd/stdlib.h>
#include <curl/curl.h>
#include <errno.h>
#include <grp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/acceptor.h"
#include "common/net/capacity.h"
#include "common/net/socket_file.h"
#include "common/proxy/describe.h"
#include "common/proxy/engine.h"
#include "common/proxy/envoy_settings.h"
#include "common/proxy/gateway.h"
#include "common/types/virtual.h"
#include "discoctl/lib/mesh.h"
#include "discoctl/proxy/envoy_needs.h"
#include "discoctl/proxy/ipv6_switch.h"
#include "discoctl/proxy/lookup.h"
#include "discoctl/proxy/ready.h"
#include "discoctl/proxy/registration.h"
#include "discoctl/proxy/report.h"
#include "discoctl/proxy/run.h"
#include "discoctl/proxy/task.h"

#define ENVOY_ID	"101"	/* the user and group ID in Envoy's image */
/* The default time for connections to finish after a signal. */
#define DRAIN_MS	10000
#define DRAIN_POLL_MS	20
/* The agent reserves the ports of a deregistered sidecar for a minute more. */
#define RESERVED_MS	(9 * 60 * 1000)

struct proxy {
	struct ev		*ev;
	struct tasks		*tasks;
	struct engine		*engine;
	struct ready		*ready;		/* a gateway's probe, or NULL */
	struct sidecar		 settings;
	struct strs		 problems;	/* of the registration */
	char			*default_metrics;	/* or NULL */
	struct followers	*followers;
	struct follower		*follower;
	struct ev_timer		*release_timer;	/* ends RESERVED_MS */
	struct ev_timer		*drain_timer;
	struct ipv6_switch	*ipv6;
	uint64_t		 exit_ms;	/* 0 until a signal arrives */
	bool			 deregistered;
	bool			 from_nomad;
	int64_t			 outbound_port;	/* the last port that was set */
	bool			 for_envoy;	/* until it is registered */
	bool			 is_gateway;
	bool			 in_image;	/* See PROXY_IN_IMAGE. */
};

/* ---- the follower's requests ---- */

struct fetch {
	struct feed		*feed;
	atomic_bool		 cancelled;	/* read by its thread */
	struct feed_request	 request;
	char			*name, *datacenter, *caller;	/* copies */
	struct upstream_target	 target;	/* has only its filter */
	struct mesh_result	 result;
};

static bool
is_cancelled(void *arg)
{
	struct fetch *f = arg;

	return atomic_load(&f->cancelled);
}

/* A cancelled request must not keep its thread and connection for minutes. */
static void
fetch_work(struct ctl *c, void *arg)
{
	struct fetch *f = arg;

	c->target.abandoned = is_cancelled;
	c->target.arg = f;
	mesh_read(c, &f->request, &f->result);
}

static void
deliver(struct feed *feed, enum feed_kind kind, struct mesh_result *r)
{
	r->roots.index = r->intentions.index = r->chain.index = r->index;
	r->virtuals.index = r->index;
	if (r->error != NULL)
		feed_failed(feed, r->error);
	else if (kind == FEED_ROOTS)
		feed_roots(feed, &r->roots);
	else if (kind == FEED_LEAF)
		feed_leaf(feed, r->index, &r->leaf);
	else if (kind == FEED_INTENTIONS)
		feed_intentions(feed, &r->intentions, r->default_allow);
	else if (kind == FEED_CHAIN || kind == FEED_PROTOCOL)
		feed_chain(feed, &r->chain);
	else if (kind == FEED_POLICY || kind == FEED_ADDRESS)
		feed_virtual(feed, &r->virtuals);
	else
		feed_instances(feed, r->index, r->instances.service,
		    &r->instances.nodes);
}

static void
fetch_done(void *arg)
{
	struct fetch *f = arg;

	if (!is_cancelled(f))
		deliver(f->feed, f->request.kind, &f->result);
	mesh_result_clear(&f->result);
	free(f->name);
	free(f->datacenter);
	free(f->caller);
	free(f->target.filter);
	free(f);
}

static void *
on_fetch(struct feed *feed, const struct feed_request *request, void *arg)
{
	struct proxy	*p = arg;
	struct fetch	*f = xcalloc(1, sizeof(*f));

	f->feed = feed;
	f->request = *request;
	f->request.token = NULL;	/* struct ctl has it */
	f->request.name = f->name = xstrdup(request->name);
	f->request.datacenter = f->datacenter = xstrdup(request->datacenter);
	str_set(&f->caller, request->caller);
	f->request.caller = f->caller;
	f->request.target = &f->target;
	str_set(&f->target.filter, request->filter);
	f->request.filter = f->target.filter;
	task_start(p->tasks, fetch_work, fetch_done, f);
	return f;
}

static void
on_cancel(void *request)
{
	struct fetch *f = request;

	atomic_store(&f->cancelled, true);
}

/* ---- the engine ---- */

static void
on_changed(const struct sidecar *state, void *arg)
{
	struct proxy *p = arg;

	if (!state->interim && state->outbound != NULL)
		ipv6_switch_set(p->ipv6, state->mesh_only);
	ready_update(p->ready, state);
	engine_update(p->engine, state);
}

static void
on_intentions(const struct sidecar_rows *change, void *arg)
{
	struct proxy *p = arg;

	engine_change_table(p->engine, change);
}

static void
on_bind(const struct sidecar_socket *request, void *arg)
{
	struct proxy		*p = arg;
	const char		*text = request->address;
	const bool		 is_file = sidecar_address_is_file(text);
	struct sockaddr_storage	 address;
	int			 fd = -1;

	errno = EINVAL;
	if (is_file)
		fd = socket_file_bind(text, (unsigned)request->mode,
		    request->service);
	else if (addr_parse(text, 0, &address) == 0)
		fd = acceptor_socket(&address);
	if (fd != -1)
		engine_listen(p->engine, request->id, text, fd);
	else
		engine_bind_failed(p->engine, request->id, text,
		    is_file ? socket_file_strerror(errno) : strerror(errno));
}

static void
on_demand(const char *id, const char *address, void *arg)
{
	struct proxy *p = arg;

	(void)id;
	follower_use(p->follower, address);
}

/* A later change, such as one of proxy-defaults, must not stop the proxy. */
static void
refuse_envoy_needs(struct proxy *p, const struct node_service *service)
{
	const char *need = envoy_needed_for(&service->proxy);

	p->for_envoy = false;
	if (need == NULL)
		return;
	log_warnx("cannot serve %s: %s needs Envoy, but this is disco's TCP "
	    "proxy; remove that setting", service->id, need);
	_exit(1);
}

/*
 * An agent that has restarted reports a registration without its central
 * defaults at first.  The packet filter still redirects, so a mode or port that
 * is not set stays as it was.
 */
static void
describe_transparent(struct proxy *p, const struct node_service *given,
    bool was_transparent, struct strs *problems)
{
	struct node_service	 service = *given;	/* borrowed */
	struct transparent_proxy *own = &service.proxy.transparent_proxy;
	char			 transparent[] = "transparent";

	if (was_transparent && str_empty(service.proxy.mode))
		service.proxy.mode = transparent;
	if (own->outbound_listener_port == 0)
		own->outbound_listener_port = p->outbound_port;
	p->outbound_port = own->outbound_listener_port;
	sidecar_describe_transparent(&service, &p->settings, problems);
}

static id_t
id_from_environment(const char *name)
{
	const char	*text = str_or(getenv(name), ENVOY_ID), *error;
	const id_t	 id = (id_t)strtonum(text, 0, INT32_MAX, &error);

	if (error != NULL)
		fatalx("%s is not a number: %s", name, text);
	return id;
}

/*
 * The redirection rules spare only the proxy's user, and Nomad expects Envoy's.
 * Like Envoy's image, disco's starts as root and changes its user.
 */
static void
become_envoy_user(void)
{
	if (geteuid() == 0 && (setgroups(0, NULL) == -1 ||
	    setgid(id_from_environment("ENVOY_GID")) == -1 ||
	    setuid(id_from_environment("ENVOY_UID")) == -1))
		fatal("cannot change to the user of a transparent proxy");
}

static void
close_listeners(struct proxy *p, enum sidecar_phase phase)
{
	if (p->follower == NULL || p->settings.phase >= phase)
		return;
	p->settings.phase = phase;
	follower_set_phase(p->follower, phase);
}

static void
on_reservation_end(void *arg)
{
	struct proxy *p = arg;

	log_warnx("%s: closing the upstreams, because the agent no longer "
	    "reserves their ports", p->settings.id);
	close_listeners(p, SIDECAR_DRAINING);
}

/*
 * A scheduler deregisters a service some time before it stops the application,
 * so the proxy continues.  On the host's network, it keeps a port only while the
 * agent keeps other services away from it.
 */
static void
on_deregistration(struct proxy *p)
{
	if (p->follower == NULL || p->deregistered)
		return;
	p->deregistered = true;
	log_info("%s: no longer registered; open connections and upstreams "
	    "continue to work", p->settings.id);
	if (p->from_nomad || p->settings.outbound != NULL)
		return;
	close_listeners(p, SIDECAR_OUTBOUND_ONLY);
	ev_timer_set(p->release_timer, RESERVED_MS);
}

/* The upstreams of a gateway are where its callers arrive. */
static enum sidecar_phase
stopping_phase(const struct proxy *p)
{
	return p->is_gateway ? SIDECAR_DRAINING : SIDECAR_OUTBOUND_ONLY;
}

/* Applies a registration.  NULL means that it was removed. */
static void
on_registration(const struct node_service *service, void *arg)
{
	struct proxy	*p = arg;
	struct sidecar	 old = p->settings;
	struct strs	 problems = { 0 };
	size_t		 i;

	if (service == NULL) {
		on_deregistration(p);
		return;
	}
	p->deregistered = false;
	p->is_gateway = service_is_gateway(service);
	p->from_nomad = service_is_from_nomad(service);
	ev_timer_stop(p->release_timer);
	if (p->in_image && service_is_transparent(service))
		become_envoy_user();
	if (p->for_envoy)
		refuse_envoy_needs(p, service);
	sidecar_describe(service, "0.0.0.0", &p->settings, &problems);
	describe_transparent(p, service, old.outbound != NULL, &problems);
	envoy_settings_default_metrics(&service->proxy, p->default_metrics,
	    &p->settings);
	envoy_settings_refuse_metrics(&p->settings,
	    strmap_get(&service->meta, SIDECAR_METRICS_REFUSAL));
	if (p->exit_ms != 0)
		p->settings.phase = stopping_phase(p);
	for (i = 0; i < problems.n; i++)
		log_warnx("%s: %s", service->id, problems.item[i]);
	if (!schema_equal(&sidecar_schema, &old, &p->settings))
		p->follower = follower_replace(p->followers, p->follower,
		    &p->settings, "");
	strs_clear(&p->problems);
	p->problems = problems;
	schema_clear(&sidecar_schema, &old);
}

/* Completes the engine's status, as the agent does for proxyd's sidecars. */
static bool
on_report(struct sidecar_status *status, void *arg)
{
	const struct proxy		*p = arg;
	const struct sidecar_upstream	*upstream;
	struct proxy_status		 all;

	if (p->follower == NULL || p->deregistered)
		return false;
	engine_status(p->engine, &all);
	if (all.sidecars.n > 0)
		schema_copy(&sidecar_status_schema, status, all.sidecars.item);
	schema_clear(&proxy_status_schema, &all);
	str_set(&status->id, p->settings.id);
	str_set(&status->service, p->settings.service);
	for (size_t i = 0; i < p->settings.upstreams.n; i++) {
		upstream = &p->settings.upstreams.item[i];
		strmap_put(&status->upstreams, upstream->listen,
		    upstream->name);
	}
	for (size_t i = 0; i < p->problems.n; i++)
		strs_add(&status->problems, p->problems.item[i]);
	follower_status(p->follower, status);
	return true;
}

/* ---- the process ---- */

static void
on_drain_timer(void *arg)
{
	struct proxy *p = arg;

	if (engine_load(p->engine).conns == 0 || ev_now(p->ev) >= p->exit_ms)
		ev_stop(p->ev);
	else
		ev_timer_set(p->drain_timer, DRAIN_POLL_MS);
}

/* The application may need its upstreams to finish the open requests. */
static void
on_signal(int signo, void *arg)
{
	struct proxy	*p = arg;
	const size_t	 open = engine_load(p->engine).conns;
	const uint64_t	 ms = p->settings.drain_ms != 0 ?
			    p->settings.drain_ms : DRAIN_MS;

	(void)signo;
	if (p->exit_ms != 0 || open == 0) {
		ev_stop(p->ev);
		return;
	}
	log_info("stopping; waiting up to %llu ms for the open connections "
	    "(%zu), or for another signal", (unsigned long long)ms, open);
	p->exit_ms = ev_now(p->ev) + ms;
	close_listeners(p, stopping_phase(p));
	ev_timer_set(p->drain_timer, DRAIN_POLL_MS);
}

static void
raise_descriptor_limit(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
		limit.rlim_cur = limit.rlim_max;
		(void)setrlimit(RLIMIT_NOFILE, &limit);
	}
}

/*
 * Reads the metrics address from proxy-defaults.  Consul merges that entry into
 * a service by default, but this agent needs enable_central_service_config for
 * that.  Like Envoy, the proxy reads the address only when it starts.
 */
static void
read_default_metrics(struct proxy *p, struct ctl *c)
{
	struct answer answer;

	free(mesh_request(c, "GET", "/v1/config/proxy-defaults/global?stale",
	    NULL, &answer));
	str_set(&p->default_metrics,
	    json_text(json_get(answer.json, "Config"), ENVOY_METRICS_KEY));
	answer_free(&answer);
}

static void
start_followers(struct proxy *p, struct ctl *c)
{
	static const struct follower_ops ops = {
		.fetch = on_fetch, .cancel = on_cancel, .changed = on_changed,
		.intentions = on_intentions
	};
	struct answer			 self;
	const struct json		*agent;

	/* This may be denied.  Only prefer_local needs the node's name. */
	free(mesh_request(c, "GET", "/v1/agent/self", NULL, &self));
	agent = json_get(self.json, "Config");
	p->followers = followers_new(p->ev, json_text(agent, "NodeName"),
	    json_text(agent, "Datacenter"), &ops, p);
	answer_free(&self);
}

void
proxy_run(struct ctl *c, const struct node_service *service,
    enum proxy_origin origin, const char *ready)
{
	struct proxy p = {
		.for_envoy = origin == PROXY_FOR_ENVOY || origin == PROXY_IN_IMAGE,
		.in_image = origin == PROXY_IN_IMAGE
	};

	/* Threads must not be the first to use libcurl. */
	curl_global_init(CURL_GLOBAL_DEFAULT);
	signal(SIGPIPE, SIG_IGN);
	raise_descriptor_limit();
	p.ev = ev_new();
	start_followers(&p, c);
	if (p.for_envoy)
		read_default_metrics(&p, c);
	p.ready = ready_new(p.ev, ready);
	p.tasks = tasks_new(p.ev, c);
	p.engine = engine_new(p.ev, capacity_connections() / 2, on_bind, &p);
	engine_on_demand(p.engine, on_demand);
	engine_use_hosts(p.engine, lookup_cache_new(p.ev, p.tasks));
	p.release_timer = ev_timer_new(p.ev, on_reservation_end, &p);
	p.drain_timer = ev_timer_new(p.ev, on_drain_timer, &p);
	p.ipv6 = ipv6_switch_new(p.ev);
	(void)ev_signal_new(p.ev, SIGINT, on_signal, &p);
	(void)ev_signal_new(p.ev, SIGTERM, on_signal, &p);
	if (origin == PROXY_FROM_AGENT || p.for_envoy)
		registration_follow(p.ev, p.tasks, service->id,
		    p.default_metrics, on_registration, &p);
	else
		on_registration(service, &p);
	if (origin == PROXY_TO_REGISTER)
		registration_keep(p.ev, p.tasks, service);
	if (origin != PROXY_FROM_OPTIONS)
		report_start(p.ev, p.tasks, on_report, &p);
	ev_run(p.ev);
	engine_free(p.engine);
	if (origin == PROXY_TO_REGISTER)
		registration_remove(c, service->id);
	/* Threads are still waiting in libraries that exit() would tear down. */
	_exit(0);
}
