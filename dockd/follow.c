/*
 * The table of running containers; see follow.h.
 */
#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>
#include <signal.h>
#include <stdlib.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "dockd/declare.h"
#include "dockd/describe.h"
#include "dockd/follow.h"
#include "dockd/frames.h"
#include "dockd/inspect.h"

#define RETRY_MS	1000
#define REFRESH_MS	60000
/* Podman starts to send events a moment after its response has begun. */
#define RECHECK_MS	5000
/* It also announces the result of a HEALTHCHECK before it stores it. */
#define SETTLE_MS	1000
/* And it sends no event when it begins to stop a container. */
#define POLL_MS		3000
#define REPORT_MS	50	/* collects a burst of changes */
#define INSPECTS_MAX	4	/* at once, besides the slow ones */
#define SLOW_MS		2000
#define SLOW_MAX	256
/* An inspection can fail once while the container is being removed. */
#define FAILURES_MAX	3
/* The inspection of a stuck container can hang.  catalogd waits a minute. */
#define STALL_MS	20000
/* After the stop timeout, "docker stop" has this long to send SIGKILL. */
#define KILL_MS		5000
#define CONTAINERS_MAX	16384

struct container {
	RB_ENTRY(container)	 entry;
	TAILQ_ENTRY(container)	 queue;		/* while queued */
	struct follower		*follower;
	char			*id;
	char			*name;		/* NULL: not known to run */
	char			*pending;	/* its name, until inspected */
	char			*owner;		/* of the network it shares */
	char			*started_at;	/* when it was last inspected */
	char			*fault;		/* as logged */
	char			*warning;	/* about its services */
	struct strs		 notes;		/* as logged */
	struct container_list	 list;
	struct description	*request;
	struct ev_timer		*settle;	/* repeats an inspection */
	struct ev_timer		*patience;	/* marks the request as slow */
	/* When it last got each signal, or 0.  NULL: none since its start. */
	uint64_t		*signalled_ms;
	unsigned		 stop_signal;
	int32_t			 stop_timeout_s;
	unsigned		 failures;	/* of inspections, in a row */
	bool			 awaited;	/* by the first report */
	bool			 queued;
	bool			 slow;
	bool			 outdated;	/* changed during the request */
	bool			 died;		/* since the request began */
	bool			 listed;
};
RB_HEAD(containers, container);

struct follower {
	struct child		*child;
	struct docker		*engine;
	const struct conf_agent	*conf;
	struct describer	 describer;
	struct containers	 containers;
	TAILQ_HEAD(, container)	 queue;		/* to be inspected */
	size_t			 count, inspects, slow, awaited;
	struct docker_request	*connecting, *events, *listing;
	struct wbuf		 line;
	struct ev_timer		*timer;		/* connects or refreshes */
	struct ev_timer		*report, *poll;
	struct ev_timer		*stall;		/* of the awaited inspections */
	char			*error;		/* NULL: the engine responds */
	bool			 listed;	/* at least once */
	bool			 recheck;	/* list again soon */
	bool			 polling;	/* the listing is only a poll */
};

static int
container_cmp(const struct container *a, const struct container *b)
{
	return strcmp(a->id, b->id);
}
RB_GENERATE_INTERNAL(containers, container, entry, container_cmp,
    static __attribute__((unused)))

static void	 start_inspects(struct follower *);

/* ---- reports ---- */

static void
on_report(void *arg)
{
	struct follower		*f = arg;
	struct container_list	 all = { 0 };
	struct container	*c;

	all.known = f->listed && f->awaited == 0;
	if (!all.known && f->error == NULL)
		return;
	RB_FOREACH(c, containers, &f->containers) {
		for (size_t i = 0; i < c->list.services.n; i++)
			*(struct container_service *)VEC_ADD(&all.services) =
			    c->list.services.item[i];	/* borrowed */
		if (c->pending != NULL)
			strs_add(&all.pending, c->pending);
	}
	ipc_send_schema(child_link(f->child, PROC_CATALOGD), IMSG_CONTAINERS, 0,
	    &container_list_schema, &all);
	free(all.services.item);
	strs_clear(&all.pending);
}

void
follow_report(struct follower *f)
{
	if (!ev_timer_pending(f->report))
		ev_timer_set(f->report, REPORT_MS);
}

/* One stuck container must not keep the others from being registered. */
static void
on_stall(void *arg)
{
	struct follower		*f = arg;
	struct container	*c;

	if (f->awaited == 0)
		return;
	log_warnx("container engine: %zu of its containers could not be "
	    "inspected in time; registering the others", f->awaited);
	RB_FOREACH(c, containers, &f->containers)
		c->awaited = false;
	f->awaited = 0;
	follow_report(f);
}

/* NULL ends an outage. */
static void
set_error(struct follower *f, const char *error)
{
	if (error != NULL && f->error == NULL) {
		log_warnx("container engine: %s; will retry", error);
		follow_report(f);
	} else if (error == NULL && (f->error != NULL || !f->listed))
		log_info("container engine: connected");
	str_set(&f->error, error);
	if (error != NULL)
		condition_set(CONDITION_ENGINE_UNREACHABLE, "",
		    "The last attempt failed: %s.", error);
	else
		condition_clear(CONDITION_ENGINE_UNREACHABLE, "");
}

/* ---- one container ---- */

static void
set_fault(struct container *c, const char *fault)
{
	if (fault != NULL && strcmp(fault, str_or(c->fault, "")) != 0)
		log_warnx("container %s: not registered: %s", c->name, fault);
	if (fault != NULL)
		condition_set(CONDITION_CONTAINER_IGNORED, c->name,
		    "The reason is: %s.", fault);
	else if (c->fault != NULL)
		condition_clear(CONDITION_CONTAINER_IGNORED, c->name);
	str_set(&c->fault, fault);
}

static void
set_warning(struct container *c, const char *warning)
{
	if (warning != NULL && strcmp(warning, str_or(c->warning, "")) != 0)
		log_warnx("container %s: the service %s", c->name, warning);
	if (warning != NULL)
		condition_set(CONDITION_CONTAINER_MISCONFIGURED, c->name,
		    "The service %s.", warning);
	else if (c->warning != NULL)
		condition_clear(CONDITION_CONTAINER_MISCONFIGURED, c->name);
	str_set(&c->warning, warning);
}

static void
set_notes(struct container *c, const struct strs *notes)
{
	for (size_t i = 0; i < notes->n; i++)
		if (!strs_has(&c->notes, notes->item[i]))
			log_info("container %s: %s", c->name, notes->item[i]);
	strs_clear(&c->notes);
	strs_copy(&c->notes, notes);
}

/* catalogd keeps what a pending container has registered earlier. */
static void
end_pending(struct container *c)
{
	if (c->pending != NULL)
		follow_report(c->follower);
	str_set(&c->pending, NULL);
}

/* The output of a HEALTHCHECK can differ each time, so it is not a change. */
static void
keep_output(const struct container_service_vec *old,
    struct container_service_vec *new)
{
	for (size_t i = 0; i < old->n && i < new->n; i++)
		if (strcmp(str_or(old->item[i].health, ""),
		    str_or(new->item[i].health, "")) == 0)
			str_set(&new->item[i].output, old->item[i].output);
}

static const char *
endpoint(const struct follower *f, const struct service_def *s,
    char text[ADDR_TEXT_MAX])
{
	struct sockaddr_storage	 address = { 0 };

	(void)addr_parse(str_or(s->address,
	    str_or(f->conf->advertise_addr, "")), (uint16_t)s->port, &address);
	return addr_text(&address, text, ADDR_TEXT_MAX);
}

/* Logs a service that is new, or whose address or port has changed. */
static void
log_service(const struct container *c, const struct service_def *s)
{
	const struct container_service_vec	*old = &c->list.services;
	char					 from[ADDR_TEXT_MAX];
	char					 to[ADDR_TEXT_MAX];
	size_t					 i = 0;

	while (i < old->n && strcmp(old->item[i].def.id, s->id) != 0)
		i++;
	(void)endpoint(c->follower, s, to);
	if (i == old->n)
		log_info("container %s: declares the service %s at %s", c->name,
		    s->name, to);
	else if (strcmp(endpoint(c->follower, &old->item[i].def, from),
	    to) != 0)
		log_info("container %s: the service %s has moved from %s to %s",
		    c->name, s->name, from, to);
}

/* Takes the list. */
static void
set_services(struct container *c, struct container_list *list)
{
	keep_output(&c->list.services, &list->services);
	if (!schema_equal(&container_list_schema, &c->list, list)) {
		follow_report(c->follower);
		for (size_t i = 0; i < list->services.n; i++)
			log_service(c, &list->services.item[i].def);
	}
	schema_clear(&container_list_schema, &c->list);
	c->list = *list;
	memset(list, 0, sizeof(*list));
	end_pending(c);
}

static void
container_free(struct container *c)
{
	RB_REMOVE(containers, &c->follower->containers, c);
	c->follower->count--;
	describe_cancel(c->request);
	ev_timer_free(c->settle);
	ev_timer_free(c->patience);
	strs_clear(&c->notes);
	schema_clear(&container_list_schema, &c->list);
	free(c->id);
	free(c->name);
	free(c->pending);
	free(c->owner);
	free(c->started_at);
	free(c->signalled_ms);
	free(c->fault);
	free(c->warning);
	free(c);
}

static void
enqueue(struct container *c)
{
	if (c->request != NULL)
		c->outdated = true;
	else if (!c->queued) {
		TAILQ_INSERT_TAIL(&c->follower->queue, c, queue);
		c->queued = true;
	}
}

static void
withdraw(struct container *c, const char *why)
{
	struct container_list	 none = { 0 };

	if (c->list.services.n > 0)
		log_info("container %s: %s", c->name, why);
	set_fault(c, NULL);
	set_warning(c, NULL);
	set_services(c, &none);
}

static void
set_stopped(struct container *c, const struct json *container)
{
	withdraw(c, inspect_why_stopped(container));
	str_set(&c->name, NULL);
}

static void
clear_signals(struct container *c)
{
	free(c->signalled_ms);
	c->signalled_ms = NULL;
}

/* The event can be from before the start of dockd. */
static void
add_signal(struct container *c, const struct inspect_event *event)
{
	uint64_t	 now = ev_now(child_ev(c->follower->child)), age_ms = 0;
	int64_t		 wall_s = ev_wall_ns() / NS_PER_S;

	if (event->time_s > 0 && event->time_s < wall_s)
		age_ms = (uint64_t)(wall_s - event->time_s) * 1000;
	if (c->signalled_ms == NULL)
		c->signalled_ms = xcalloc(INSPECT_SIGNALS, sizeof(uint64_t));
	c->signalled_ms[event->signal] = age_ms < now ? now - age_ms : 1;
}

/*
 * Docker describes such a container as running.  Only its events show more.
 * It is inspected again when its stop timeout has passed.
 */
static bool
withdraw_if_stopping(struct container *c)
{
	uint64_t	 now = ev_now(child_ev(c->follower->child)), at, until;

	if (c->signalled_ms == NULL)
		return false;
	if (c->signalled_ms[SIGKILL] == 0) {
		at = c->signalled_ms[c->stop_signal];
		until = at + (uint64_t)c->stop_timeout_s * 1000 + KILL_MS;
		if (at == 0 || until <= now)
			return false;
		if (!ev_timer_pending(c->settle))
			ev_timer_set(c->settle, until - now);
	}
	withdraw(c, "told to stop");
	return true;
}

static void
declare(struct container *c, const struct inspection *in)
{
	const struct conf_agent	*conf = c->follower->conf;
	struct address_node	 node;
	struct declared		 declared;

	node.ip = str_or(conf->advertise_addr, "");
	node.other_ip = strmap_get(&conf->tagged_addresses,
	    strchr(node.ip, ':') != NULL ? "lan_ipv4" : "lan_ipv6");
	declare_services(in, &node, &declared);
	set_fault(c, declared.fault);
	set_warning(c, declared.warning);
	set_notes(c, &declared.notes);
	set_services(c, &declared.list);
	declare_clear(&declared);
}

static void
set_running(struct container *c, const struct inspection *in)
{
	const char	*name = str_or(inspect_name(in->container), c->id);
	const char	*started_at;

	if (strcmp(name, str_or(c->name, "")) != 0) {
		set_fault(c, NULL);
		set_warning(c, NULL);
	}
	str_set(&c->name, name);
	str_set(&c->owner, inspect_network_owner(in->container));
	/* The events of a restart may have been lost. */
	started_at = inspect_text(in->container, "State.StartedAt");
	if (c->started_at != NULL && strcmp(c->started_at, started_at) != 0)
		clear_signals(c);
	str_set(&c->started_at, started_at);
	c->stop_signal = inspect_stop_signal(in->container);
	c->stop_timeout_s = inspect_stop_timeout(in->container);
	if (!withdraw_if_stopping(c))
		declare(c, in);
}

static void
on_inspected(const struct inspection *in, const char *error, void *arg)
{
	struct container	*c = arg;
	struct follower		*f = c->follower;

	c->request = NULL;
	ev_timer_stop(c->patience);
	f->inspects--;
	f->slow -= c->slow;
	c->slow = false;
	c->failures = error != NULL ? c->failures + 1 : 0;
	if (c->awaited && !c->died &&
	    (c->failures == 0 || c->failures >= FAILURES_MAX)) {
		c->awaited = false;
		if (--f->awaited == 0)
			follow_report(f);
	}
	if (c->failures > 0) {
		if (c->failures == FAILURES_MAX)
			log_warnx("container %s: cannot inspect it: %s",
			    str_or(c->name, c->id), error);
		if (f->events != NULL && !f->recheck)
			ev_timer_set(f->timer, RECHECK_MS);
		f->recheck = true;
	} else if (!c->died && inspect_running(in->container))
		set_running(c, in);
	else if (!c->died)
		set_stopped(c, in->container);
	if (c->outdated)
		enqueue(c);
	else if (c->name == NULL && c->failures == 0)
		container_free(c);
	start_inspects(f);
}

static void
start_inspects(struct follower *f)
{
	struct container	*c;

	while (f->inspects - f->slow < INSPECTS_MAX && f->slow < SLOW_MAX &&
	    (c = TAILQ_FIRST(&f->queue)) != NULL) {
		TAILQ_REMOVE(&f->queue, c, queue);
		c->queued = c->outdated = c->died = false;
		c->request = describe_start(&f->describer, c->id, on_inspected,
		    c);
		ev_timer_set(c->patience, SLOW_MS);
		f->inspects++;
	}
}

/* Stuck containers must not keep the others from being inspected. */
static void
on_slow(void *arg)
{
	struct container	*c = arg;

	c->slow = true;
	c->follower->slow++;
	start_inspects(c->follower);
}

static void
on_settled(void *arg)
{
	struct container	*c = arg;

	enqueue(c);
	start_inspects(c->follower);
}

/* Finds or adds a container.  Returns NULL if there are too many. */
static struct container *
container_get(struct follower *f, const char *id)
{
	struct container	*c, key = { .id = (char *)(uintptr_t)id };

	if ((c = RB_FIND(containers, &f->containers, &key)) != NULL)
		return c;
	if (f->count == CONTAINERS_MAX) {
		log_warnx("container %s: ignored: there are more than %d", id,
		    CONTAINERS_MAX);
		return NULL;
	}
	c = xcalloc(1, sizeof(*c));
	c->follower = f;
	c->id = xstrdup(id);
	c->settle = ev_timer_new(child_ev(f->child), on_settled, c);
	c->patience = ev_timer_new(child_ev(f->child), on_slow, c);
	RB_INSERT(containers, &f->containers, c);
	f->count++;
	return c;
}

/* ---- the list ---- */

static void
mark_listed(struct follower *f, const struct json *list)
{
	struct container	*c;
	const char		*id;

	for (const struct json *j = list->child; j != NULL; j = j->next) {
		id = inspect_text(j, "Id");
		if (!inspect_id_valid(id) || (c = container_get(f, id)) == NULL)
			continue;
		c->listed = true;
		if (!f->listed && c->name == NULL)
			str_set(&c->pending, inspect_listed_name(j));
	}
}

/* Labels never change, so a container that has none is skipped. */
static bool
needs_inspection(const struct container *c)
{
	if (c->follower->polling)
		return !c->listed && c->name != NULL && c->request == NULL;
	return c->awaited || !c->listed || c->name == NULL ||
	    c->fault != NULL || c->list.services.n > 0 ||
	    c->signalled_ms != NULL;
}

static void
reconcile(struct follower *f, const struct json *list)
{
	struct container	*c;

	mark_listed(f, list);
	RB_FOREACH(c, containers, &f->containers) {
		if (!f->listed) {
			c->awaited = true;
			f->awaited++;
		}
		if (!c->listed)
			end_pending(c);
		if (!c->listed && c->failures >= FAILURES_MAX)
			set_stopped(c, NULL);
		if (needs_inspection(c))
			enqueue(c);
		c->listed = false;
	}
	if (!f->listed)
		ev_timer_set(f->stall, STALL_MS);
	f->listed = true;
	start_inspects(f);
}

static void
on_listed(const struct docker_reply *r, void *arg)
{
	struct follower	*f = arg;

	f->listing = NULL;
	if (r->error != NULL || r->json->type != JSON_ARRAY) {
		set_error(f, str_or(r->error, "invalid list of containers"));
		ev_timer_set(f->timer, RETRY_MS);
		return;
	}
	set_error(f, NULL);
	if (docker_kind(f->engine) == DOCKER_KIND_PODMAN)
		ev_timer_set(f->poll, POLL_MS);
	reconcile(f, r->json);
	if (f->polling)
		return;
	ev_timer_set(f->timer, f->recheck ? RECHECK_MS : REFRESH_MS);
	f->recheck = false;
	follow_report(f);
}

static void
start_listing(struct follower *f, bool polling)
{
	static const struct docker_handler handler = { .done = on_listed };

	docker_cancel(f->listing);
	f->polling = polling;
	f->listing = docker_start(f->engine, DOCKER_LIST, NULL, NULL, &handler,
	    f);
}

void
follow_refresh(struct follower *f)
{
	f->describer.networks_old = true;
	if (f->listing != NULL && !f->polling)
		f->recheck = true;
	else if (f->events != NULL)
		start_listing(f, false);
}

static void
on_poll(void *arg)
{
	struct follower	*f = arg;

	if (f->listing == NULL && f->events != NULL && f->error == NULL)
		start_listing(f, true);
}

/* ---- events ---- */

static void
inspect_soon(struct container *c)
{
	enqueue(c);
	ev_timer_set(c->settle, SETTLE_MS);
}

static void
on_event(const struct inspect_event *event, void *arg)
{
	struct follower		*f = arg;
	struct container	*c;

	if (event == NULL) {
		follow_refresh(f);
		return;
	}
	RB_FOREACH(c, containers, &f->containers)
		if (c->owner != NULL && strcmp(c->owner, event->id) == 0)
			inspect_soon(c);
	if ((c = container_get(f, event->id)) == NULL)
		return;
	if (event->died || event->started) {
		clear_signals(c);
		str_set(&c->started_at, NULL);
	}
	if (event->died) {
		c->died = true;
		set_stopped(c, NULL);
	} else if (event->signal != 0) {
		add_signal(c, event);
		(void)withdraw_if_stopping(c);
	}
	inspect_soon(c);
}

static void
on_events_data(const uint8_t *p, size_t n, void *arg)
{
	struct follower	*f = arg;

	frames_events(&f->line, p, n, on_event, f);
	start_inspects(f);
}

static void
on_events_opened(void *arg)
{
	struct follower	*f = arg;

	f->recheck = true;
	follow_refresh(f);
}

static void
on_events_done(const struct docker_reply *r, void *arg)
{
	struct follower	*f = arg;

	docker_cancel(f->listing);
	f->connecting = f->events = f->listing = NULL;
	set_error(f, str_or(r->error, "the engine ended its events"));
	ev_timer_set(f->timer, RETRY_MS);
}

/* Past events show which containers were told to stop before dockd started. */
static void
start_events(struct follower *f)
{
	static const struct docker_handler	 handler = {
		on_events_opened, on_events_data, on_events_done
	};
	bool					 past;

	past = !f->listed && docker_kind(f->engine) == DOCKER_KIND_DOCKER;
	wb_reset(&f->line);
	f->connecting = NULL;
	f->events = docker_start(f->engine,
	    past ? DOCKER_EVENTS_PAST : DOCKER_EVENTS, NULL, NULL, &handler, f);
}

/* A proxy in front of the engine may deny this request, which is no failure. */
static void
on_info(const struct docker_reply *r, void *arg)
{
	struct follower	*f = arg;

	f->describer.local_bridges = inspect_local_bridges(r->json);
	if (r->code == 0)
		on_events_done(r, f);
	else
		start_events(f);
}

static void
on_ping(const struct docker_reply *r, void *arg)
{
	static const struct docker_handler	 handler = { .done = on_info };
	struct follower				*f = arg;

	if (r->error != NULL)
		on_events_done(r, f);
	else if (docker_kind(f->engine) == DOCKER_KIND_DOCKER)
		f->connecting = docker_start(f->engine, DOCKER_INFO, NULL, NULL,
		    &handler, f);
	else {
		f->describer.local_bridges = false;
		start_events(f);
	}
}

static void
on_timer(void *arg)
{
	static const struct docker_handler	 handler = { .done = on_ping };
	struct follower				*f = arg;

	if (f->events != NULL)
		follow_refresh(f);
	else if (f->connecting == NULL)
		f->connecting = docker_start(f->engine, DOCKER_PING, NULL, NULL,
		    &handler, f);
}

struct follower *
follow_new(struct child *child, struct docker *engine,
    const struct conf_agent *conf)
{
	struct follower	*f = xcalloc(1, sizeof(*f));

	f->child = child;
	f->engine = f->describer.engine = engine;
	f->conf = conf;
	RB_INIT(&f->containers);
	TAILQ_INIT(&f->queue);
	wb_init(&f->line, EVENT_LINE_MAX);
	f->timer = ev_timer_new(child_ev(child), on_timer, f);
	f->report = ev_timer_new(child_ev(child), on_report, f);
	f->poll = ev_timer_new(child_ev(child), on_poll, f);
	f->stall = ev_timer_new(child_ev(child), on_stall, f);
	ev_timer_set(f->timer, 0);
	return f;
}

void
follow_free(struct follower *f)
{
	struct container	*c, *next;

	if (f == NULL)
		return;
	RB_FOREACH_SAFE(c, containers, &f->containers, next)
		container_free(c);
	docker_cancel(f->connecting);
	docker_cancel(f->events);
	docker_cancel(f->listing);
	ev_timer_free(f->timer);
	ev_timer_free(f->report);
	ev_timer_free(f->poll);
	ev_timer_free(f->stall);
	json_free(f->describer.networks);
	wb_free(&f->line);
	free(f->error);
	free(f);
}
