/*
 * The table of running containers; see follow.h.
 */
#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>
#include <stdlib.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "dockd/declare.h"
#include "dockd/follow.h"
#include "dockd/frames.h"
#include "dockd/inspect.h"

#define RETRY_MS	1000
#define REFRESH_MS	60000
/* Podman starts to send events a moment after its response has begun. */
#define RECHECK_MS	5000
/* It also announces the result of a HEALTHCHECK before it stores it. */
#define SETTLE_MS	1000
#define REPORT_MS	50	/* collects a burst of changes */
#define INSPECTS_MAX	4	/* at once */
/* An inspection can fail once while the container is being removed. */
#define FAILURES_MAX	3
/* The inspection of a stuck container can hang.  catalogd waits a minute. */
#define STALL_MS	20000
#define CONTAINERS_MAX	16384

struct container {
	RB_ENTRY(container)	 entry;
	TAILQ_ENTRY(container)	 queue;		/* while queued */
	struct follower		*follower;
	char			*id;
	char			*name;		/* NULL: not inspected yet */
	char			*fault;		/* of its labels, as logged */
	char			*warning;	/* about its services */
	struct container_list	 list;
	struct docker_request	*request;
	struct ev_timer		*settle;	/* repeats an inspection */
	unsigned		 failures;	/* of inspections, in a row */
	bool			 awaited;	/* by the first report */
	bool			 queued;
	bool			 outdated;	/* changed during the request */
	bool			 died;		/* since the request began */
	bool			 listed;
};
RB_HEAD(containers, container);

struct follower {
	struct child		*child;
	struct docker		*engine;
	const struct conf_agent	*conf;
	struct containers	 containers;
	TAILQ_HEAD(, container)	 queue;		/* to be inspected */
	size_t			 count, inspects, awaited;
	struct docker_request	*events, *listing;
	struct wbuf		 line;
	struct ev_timer		*timer;		/* connects or refreshes */
	struct ev_timer		*report;
	struct ev_timer		*stall;		/* of the awaited inspections */
	char			*error;		/* NULL: the engine responds */
	bool			 listed;	/* at least once */
	bool			 recheck;	/* list again soon */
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

	/* A partial list would deregister the other containers. */
	all.known = f->listed && f->awaited == 0;
	if (!all.known && f->error == NULL)
		return;
	RB_FOREACH(c, containers, &f->containers)
		for (size_t i = 0; i < c->list.services.n; i++)
			*(struct container_service *)VEC_ADD(&all.services) =
			    c->list.services.item[i];	/* borrowed */
	ipc_send_schema(child_link(f->child, PROC_CATALOGD), IMSG_CONTAINERS, 0,
	    &container_list_schema, &all);
	free(all.services.item);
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
	if (f->error != NULL) {
		ev_timer_set(f->stall, STALL_MS);
		return;
	}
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
		    "Its labels are rejected: %s.", fault);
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

/* Takes the list. */
static void
set_services(struct container *c, struct container_list *list)
{
	keep_output(&c->list.services, &list->services);
	if (!schema_equal(&container_list_schema, &c->list, list))
		follow_report(c->follower);
	for (size_t i = c->list.services.n; i < list->services.n; i++)
		log_info("container %s: declares the service %s", c->name,
		    list->services.item[i].def.name);
	schema_clear(&container_list_schema, &c->list);
	c->list = *list;
}

static void
container_free(struct container *c)
{
	RB_REMOVE(containers, &c->follower->containers, c);
	c->follower->count--;
	docker_cancel(c->request);
	ev_timer_free(c->settle);
	schema_clear(&container_list_schema, &c->list);
	free(c->id);
	free(c->name);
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
set_running(struct container *c, const struct json *description)
{
	const char		*name;
	struct container_list	 list;
	char			*fault, *warning;

	name = str_or(inspect_name(description), c->id);
	if (strcmp(name, str_or(c->name, "")) != 0) {
		set_fault(c, NULL);
		set_warning(c, NULL);
	}
	str_set(&c->name, name);
	fault = declare_services(description,
	    str_or(c->follower->conf->advertise_addr, ""), &list, &warning);
	set_fault(c, fault);
	set_warning(c, warning);
	set_services(c, &list);
	free(fault);
	free(warning);
}

static void
set_stopped(struct container *c)
{
	struct container_list	 none = { 0 };

	if (c->list.services.n > 0)
		log_info("container %s: no longer running", c->name);
	set_fault(c, NULL);
	set_warning(c, NULL);
	set_services(c, &none);
	str_set(&c->name, NULL);
}

static void
on_inspected(const struct docker_reply *r, void *arg)
{
	struct container	*c = arg;
	struct follower		*f = c->follower;

	c->request = NULL;
	f->inspects--;
	c->failures = r->error != NULL && r->code != 404 ? c->failures + 1 : 0;
	if (c->awaited && (c->failures == 0 || c->failures >= FAILURES_MAX)) {
		c->awaited = false;
		ev_timer_set(f->stall, STALL_MS);
		if (--f->awaited == 0)
			follow_report(f);
	}
	if (c->failures > 0) {
		if (c->failures == FAILURES_MAX)
			log_warnx("container %s: cannot inspect it: %s",
			    str_or(c->name, c->id), r->error);
		if (f->events != NULL && !f->recheck)
			ev_timer_set(f->timer, RECHECK_MS);
		f->recheck = true;
	} else if (!c->died && inspect_running(r->json))
		set_running(c, r->json);
	else
		set_stopped(c);
	if (c->outdated)
		enqueue(c);
	else if (c->name == NULL && c->failures == 0)
		container_free(c);
	start_inspects(f);
}

static void
start_inspects(struct follower *f)
{
	static const struct docker_handler	 handler = {
		.done = on_inspected
	};
	struct container			*c;

	while (f->inspects < INSPECTS_MAX &&
	    (c = TAILQ_FIRST(&f->queue)) != NULL) {
		TAILQ_REMOVE(&f->queue, c, queue);
		c->queued = c->outdated = c->died = false;
		c->request = docker_start(f->engine, DOCKER_INSPECT, c->id,
		    NULL, &handler, c);
		f->inspects++;
	}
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
	RB_INSERT(containers, &f->containers, c);
	f->count++;
	return c;
}

/* ---- the list ---- */

static void
reconcile(struct follower *f, const struct json *list)
{
	struct container	*c;
	const char		*id;

	for (const struct json *j = list->child; j != NULL; j = j->next) {
		id = inspect_text(j, "Id");
		if (inspect_id_valid(id) && (c = container_get(f, id)) != NULL)
			c->listed = true;
	}
	/* Labels never change, so a container that has none is skipped. */
	RB_FOREACH(c, containers, &f->containers) {
		if (!f->listed) {
			c->awaited = true;
			f->awaited++;
		}
		if (c->awaited || !c->listed || c->name == NULL ||
		    c->fault != NULL || c->list.services.n > 0)
			enqueue(c);
		c->listed = false;
	}
	if (!f->listed)
		ev_timer_set(f->stall, STALL_MS);
	f->listed = true;
	start_inspects(f);
	follow_report(f);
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
	ev_timer_set(f->timer, f->recheck ? RECHECK_MS : REFRESH_MS);
	f->recheck = false;
	reconcile(f, r->json);
}

void
follow_refresh(struct follower *f)
{
	static const struct docker_handler handler = { .done = on_listed };

	if (f->listing != NULL)
		f->recheck = true;
	else if (f->events != NULL)
		f->listing = docker_start(f->engine, DOCKER_LIST, NULL, NULL,
		    &handler, f);
}

/* ---- events ---- */

static void
on_event(const char *id, bool died, void *arg)
{
	struct container	*c;

	if (id == NULL)
		follow_refresh(arg);
	else if ((c = container_get(arg, id)) != NULL) {
		if (died) {
			c->died = true;
			set_stopped(c);
		}
		enqueue(c);
		ev_timer_set(c->settle, SETTLE_MS);
	}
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
	f->events = f->listing = NULL;
	set_error(f, str_or(r->error, "the engine ended its events"));
	ev_timer_set(f->timer, RETRY_MS);
}

static void
on_timer(void *arg)
{
	static const struct docker_handler	 handler = {
		on_events_opened, on_events_data, on_events_done
	};
	struct follower				*f = arg;

	if (f->events != NULL) {
		follow_refresh(f);
		return;
	}
	wb_reset(&f->line);
	f->events = docker_start(f->engine, DOCKER_EVENTS, NULL, NULL, &handler,
	    f);
}

struct follower *
follow_new(struct child *child, struct docker *engine,
    const struct conf_agent *conf)
{
	struct follower	*f = xcalloc(1, sizeof(*f));

	f->child = child;
	f->engine = engine;
	f->conf = conf;
	RB_INIT(&f->containers);
	TAILQ_INIT(&f->queue);
	wb_init(&f->line, EVENT_LINE_MAX);
	f->timer = ev_timer_new(child_ev(child), on_timer, f);
	f->report = ev_timer_new(child_ev(child), on_report, f);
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
	docker_cancel(f->events);
	docker_cancel(f->listing);
	ev_timer_free(f->timer);
	ev_timer_free(f->report);
	ev_timer_free(f->stall);
	wb_free(&f->line);
	free(f->error);
	free(f);
}
