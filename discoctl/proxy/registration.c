/*
 * The registration of a standalone proxy; see registration.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/schema/walk.h"
#include "discoctl/lib/mesh.h"
#include "discoctl/proxy/registration.h"

#define FOLLOW_GAP_MS	1000
#define RENEW_GAP_MS	10000
#define CHECK_TTL	"30s"

/* A request that is repeated.  Its thread owns it while the request runs. */
struct loop {
	struct tasks		*tasks;
	struct ev_timer		*timer;
	task_work_fn		*work;
	uint64_t		 gap_ms;
	const char		*id;
	char			*problem, *logged;	/* NULL: none */

	/* To follow a registration */
	registration_fn		*report;
	void			*arg;
	const char		*default_metrics;
	char			*hash;
	struct node_service	 found;
	bool			 absent;

	/* To keep one */
	const struct node_service *kept;
	bool			 registered;
};

static char *
path_for(const char *prefix, const char *id)
{
	char *escaped = escape(id), *path;

	xasprintf(&path, "%s%s", prefix, escaped);
	free(escaped);
	return path;
}

/* Returns NULL or the error; the caller frees it. */
static char *
put(struct ctl *c, const char *prefix, const char *id, const char *body)
{
	struct answer	 answer;
	char		*path = path_for(prefix, id), *error;

	error = mesh_request(c, "PUT", path, body, &answer);
	answer_free(&answer);
	free(path);
	return error;
}

static void
read_registration(struct ctl *c, void *arg)
{
	struct loop	*l = arg;
	struct answer	 answer;
	char		*path = path_for("/v1/agent/service/", l->id);

	add_param(&path, "exposed", "true");
	if (!str_empty(l->default_metrics))
		add_param(&path, "default-metrics", l->default_metrics);
	if (!str_empty(l->hash))
		add_param(&path, "hash", l->hash);
	l->problem = mesh_request(c, "GET", path, NULL, &answer);
	l->absent = answer.status == 404;
	if (l->problem == NULL)
		l->problem = mesh_decode(&node_service_schema, answer.json,
		    &l->found);
	str_set(&l->hash, json_text(answer.json, "ContentHash"));
	answer_free(&answer);
	free(path);
}

char *
registration_read(struct ctl *c, const char *id, struct node_service *service)
{
	struct loop l = { .id = id };

	read_registration(c, &l);
	*service = l.found;
	free(l.hash);
	return l.problem;
}

/* The API refuses a second upstream with the same destination. */
static bool
repeats_upstream(const struct json *list, const struct json *upstream)
{
	for (const struct json *u = list->child; u != upstream; u = u->next)
		if (strcmp(json_text(u, "DestinationName"),
		    json_text(upstream, "DestinationName")) == 0 &&
		    strcmp(json_text(u, "DestinationType"),
		    json_text(upstream, "DestinationType")) == 0)
			return true;
	return false;
}

/* Writes only the fields that every version of the agent accepts. */
static void
put_upstreams(struct jw *w, const struct bytes *upstreams)
{
	static const char *const keys[] = {
		"DestinationType", "DestinationName", "Datacenter",
		"LocalBindAddress"
	};
	struct json		*list = any_to_tree(upstreams);

	jw_arr(w);
	for (const struct json *u = list->child; u != NULL; u = u->next) {
		if (repeats_upstream(list, u))
			continue;
		jw_obj(w);
		for (size_t i = 0; i < NELEM(keys); i++) {
			jw_key(w, keys[i]);
			jw_str(w, json_text(u, keys[i]));
		}
		jw_key(w, "LocalBindPort");
		jw_int(w, strtoll(json_get(u, "LocalBindPort")->str, NULL, 10));
		jw_end_obj(w);
	}
	jw_end_arr(w);
	json_free(list);
}

/*
 * Returns the body for /v1/agent/service/register; the caller frees it.  It has
 * the local ports, so that the agent closes them to other services.
 */
static char *
definition_of(const struct node_service *service)
{
	struct jw	*w = jw_new(false);
	char		*text;

	jw_obj(w);
	jw_key(w, "Kind");
	jw_str(w, service->kind);
	jw_key(w, "ID");
	jw_str(w, service->id);
	jw_key(w, "Name");
	jw_str(w, service->service);
	jw_key(w, "Address");
	jw_str(w, service->address);
	jw_key(w, "Port");
	jw_int(w, service->port);
	jw_key(w, "Proxy");
	jw_obj(w);
	jw_key(w, "DestinationServiceName");
	jw_str(w, service->proxy.destination_service_name);
	jw_key(w, "LocalServiceAddress");
	jw_str(w, service->proxy.local_service_address);
	jw_key(w, "LocalServicePort");
	jw_int(w, service->proxy.local_service_port);
	jw_key(w, "Upstreams");
	put_upstreams(w, &service->proxy.upstreams);
	jw_key(w, "Config");
	any_to_json(&service->proxy.config, w);
	jw_end_obj(w);
	jw_key(w, "Check");
	jw_obj(w);
	jw_key(w, "TTL");
	jw_str(w, CHECK_TTL);
	jw_end_obj(w);
	jw_end_obj(w);
	text = xstrdup(jw_text(w, NULL));
	jw_free(w);
	return text;
}

static void
renew_registration(struct ctl *c, void *arg)
{
	struct loop	*l = arg;
	char		*body;

	if (!l->registered) {
		body = definition_of(l->kept);
		l->problem = put(c, "/v1/agent/service/register", "", body);
		free(body);
	}
	if (l->problem == NULL)
		l->problem = put(c, "/v1/agent/check/pass/service:", l->id,
		    NULL);
	l->registered = l->problem == NULL;
}

static void
on_done(void *arg)
{
	struct loop *l = arg;

	if (l->problem != NULL &&
	    strcmp(l->problem, str_or(l->logged, "")) != 0)
		log_warnx("%s: cannot %s the registration: %s; will retry",
		    l->id, l->report != NULL ? "read" : "renew", l->problem);
	if (l->report != NULL && (l->problem == NULL || l->absent))
		l->report(l->absent ? NULL : &l->found, l->arg);
	schema_clear(&node_service_schema, &l->found);
	ev_timer_set(l->timer, l->problem != NULL ? FOLLOW_GAP_MS : l->gap_ms);
	free(l->logged);
	l->logged = l->problem;
	l->problem = NULL;
}

static void
on_due(void *arg)
{
	struct loop *l = arg;

	task_start(l->tasks, l->work, on_done, l);
}

static void
loop_start(struct ev *ev, const struct loop *settings)
{
	struct loop *l = xmalloc(sizeof(*l));

	*l = *settings;
	l->timer = ev_timer_new(ev, on_due, l);
	on_due(l);
}

void
registration_follow(struct ev *ev, struct tasks *tasks, const char *id,
    const char *default_metrics, registration_fn *report, void *arg)
{
	loop_start(ev, &(struct loop){
		.tasks = tasks, .work = read_registration,
		.gap_ms = FOLLOW_GAP_MS, .id = id, .report = report, .arg = arg,
		.default_metrics = default_metrics
	});
}

void
registration_keep(struct ev *ev, struct tasks *tasks,
    const struct node_service *service)
{
	loop_start(ev, &(struct loop){
		.tasks = tasks, .work = renew_registration,
		.gap_ms = RENEW_GAP_MS, .id = service->id, .kept = service
	});
}

void
registration_remove(struct ctl *c, const char *id)
{
	char *error = put(c, "/v1/agent/service/deregister/", id, NULL);

	if (error != NULL)
		log_warnx("%s: cannot deregister: %s", id, error);
	free(error);
}
