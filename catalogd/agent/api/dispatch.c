/*
 * Passes each call to its method, and ends the waits that are over; see api.h.
 */
#include <stdio.h>
#include <stdlib.h>

#include "catalogd/agent/api/change.h"
#include "catalogd/agent/api/defaults_query.h"
#include "catalogd/agent/api/leaves.h"
#include "catalogd/agent/api/request.h"
#include "catalogd/agent/api/shared_call.h"
#include "catalogd/agent/api/shared_copies.h"
#include "catalogd/agent/api/write_order.h"
#include "catalogd/agent/ports/ports.h"
#include "common/types/connect.h"
#include "common/types/errors.h"

static const struct handler {
	struct schema	*request;
	int		(*fn)(struct api_request *);
} handlers[METHODS] = {
#define BY_AGENT(id, name, access, door, right, request, ...)		\
	[METHOD_##id] = { request, on_##id },
#include "common/privsep/method.def"
};

static void
on_version(const char *id, void *arg)
{
	struct agent_api	*api = arg;

	waits_wake(&api->waits, WAIT_SERVICE, id);
	waits_wake(&api->waits, WAIT_EXPOSED, id);
}

struct agent_api *
agent_api_new(struct agent *a, const struct agent_api_ops *ops)
{
	struct agent_api	*api = xcalloc(1, sizeof(*api));

	api->agent = a;
	api->ops = *ops;
	a->on_version = on_version;
	a->on_version_arg = api;
	waits_init(&api->waits);
	agent_leaves_init(api);
	agent_defaults_init(api);
	api_changes_init(api);
	shared_copies_init(api);
	api->order = write_order_new();
	return api;
}

void
agent_api_free(struct agent_api *api)
{
	struct agent_wait	*w;

	if (api == NULL)
		return;
	api->agent->on_version = NULL;
	while ((w = waits_first_due(&api->waits)) != NULL)
		agent_api_cancel(w);
	api_changes_free(api);
	shared_copies_free(api);
	free(api->order);
	agent_leaves_free(api);
	agent_defaults_stop(api);
	user_events_clear(&api->events);
	schema_clear(&msg_check_runs_schema, &api->runs);
	free(api);
}

/* Returns 0 if the call has its response or will get one, or -1 on error. */
static int
handle(struct api_request *r, const struct method *m, const uint8_t *p,
    size_t len)
{
	const struct handler	*h = &handlers[m->id];
	const char		*why;
	int			 rc;

	if (h->request == NULL)
		return h->fn(r);
	r->body = xcalloc(1, h->request->size);
	if (schema_decode_all(h->request, p, len, r->body, &why) == 0) {
		r->schema = h->request;
		r->len = len;
		rc = shared_call_start(r, m, p) ? 0 : h->fn(r);
		if (r->body != NULL)	/* api_change() can take it */
			schema_clear(h->request, r->body);
	} else
		rc = def_error(&r->err, CALL_INVALID,
		    "Request decode failed: %s", why);
	free(r->body);
	free(r->owner);
	return rc;
}

/* Returns the token's accessor, else the user, or NULL. The caller frees it. */
static char *
who_asks(const struct agent_caller *c)
{
	char	*by;

	if (str_empty(c->secret) || str_empty(acl_accessor(c->acl)))
		return str_empty(c->by) ? NULL : xstrdup(c->by);
	xasprintf(&by, "token %s", acl_accessor(c->acl));
	return by;
}

struct agent_wait *
agent_api_call(struct agent_api *api, const char *method, const uint8_t *p,
    size_t len, const struct agent_caller *caller, uint64_t now, call_fn *fn,
    void *arg)
{
	struct api_request	 r = { .api = api, .now = now, .fn = fn,
				    .arg = arg, .caller = caller,
				    .acl = caller->acl };
	const struct method	*m;
	bool			 done;

	m = method_admit(method, p, len, METHOD_FROM_HTTP | METHOD_FROM_OWN,
	    r.err.text, sizeof(r.err.text));
	r.err.status = CALL_ERROR;
	if (caller->acl == NULL)
		(void)def_error(&r.err, CALL_DENIED, ERR_PERMISSION_DENIED);
	else if (m != NULL && m->by != METHOD_BY_AGENT)
		(void)snprintf(r.err.text, sizeof(r.err.text),
		    "%s is not an agent method", m->name);
	else if (m != NULL) {
		free(api->agent->by);	/* shared_call.c nests calls */
		api->agent->by = m->read ? NULL : who_asks(caller);
		done = handle(&r, m, p, len) == 0;
		free(api->agent->by);
		api->agent->by = NULL;
		if (done)
			return r.wait;
	}
	api_error(&r);
	return r.wait;
}

/* Responds, or returns false if the caller's token is still being resolved. */
static bool
finish(struct agent_wait *w, uint64_t now)
{
	struct agent_api	*api = w->api;
	enum rights_found	 found = RIGHTS_KNOWN;
	const struct acl	*acl = NULL;
	struct api_request	 r;
	const char		*why;

	if (w->reads)
		found = api->ops.judge(w->secret, &acl, &why, api->ops.arg);
	wait_set_asking(w, found == RIGHTS_ASKING, now);
	if (found == RIGHTS_ASKING)
		return false;
	if (found == RIGHTS_REFUSED) {
		api_resume(w, now, &r);
		(void)def_error(&r.err, CALL_DENIED, "%s", why);
		api_error(&r);
		return true;
	}
	if (acl != NULL) {
		acl_drop(w->acl);
		w->acl = acl_hold(acl);
	} else
		acl = acl_hold(w->acl);
	w->kind->answer(w, now);
	acl_drop(acl);
	return true;
}

/* Wakes the topics whose sources do not report their changes. */
static void
wake_polled(struct agent_api *api)
{
	const uint64_t	ports = ports_changes(api->agent->ports);

	if (api->ports_seen != ports)
		waits_wake(&api->waits, WAIT_EXPOSED, NULL);
	api->ports_seen = ports;
	if (api->ops.is_cut_off != NULL && api->ops.is_cut_off(api->ops.arg))
		waits_wake(&api->waits, WAIT_CUT_OFF, NULL);
	waits_wake(&api->waits, WAIT_SYNC, NULL);
	waits_wake(&api->waits, WAIT_TOKEN, NULL);
}

/* Returns true if a wait was over, because its response can affect others. */
static bool
examine_woken(struct agent_api *api, uint64_t now)
{
	struct agent_wait	*w;
	bool			 finished = false;

	wake_polled(api);
	waits_wake_due(&api->waits, now);
	while ((w = waits_take_woken(&api->waits)) != NULL) {
		if (w->kind->over != NULL ? w->kind->over(w, now) :
		    now >= w->until)
			finished |= finish(w, now);
		else
			wait_set_asking(w, false, now);
	}
	return finished;
}

uint64_t
agent_api_run(struct agent_api *api, uint64_t now)
{
	struct agent_wait	*w;
	uint64_t		 next = agent_leaves_run(api, now);
	uint64_t		 defaults = agent_defaults_run(api, now);
	uint64_t		 copies = shared_copies_run(api, now);

	api->has_shared |= api->agent->cat.shared_registrations;
	if (copies < next)
		next = copies;
	if (defaults < next)
		next = defaults;
	while (examine_woken(api, now))
		continue;
	if ((w = waits_first_due(&api->waits)) != NULL && w->entry.due_ms < next)
		next = w->entry.due_ms;
	return next;
}
