/*
 * User events of this agent: Agent.EventFire gives one to a server, which
 * spreads it; what gossip brings is kept if it is for this node, and
 * Agent.EventList shows it or waits for more.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/api/request.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/types/errors.h"

#define FIRE_TIMEOUT_MS	30000
#define REMOTE_EXEC	"_rexec"	/* not run here, whoever asks */

/* ---- firing ---- */

struct fire_wait {
	struct agent_wait	 base;
	struct user_event	 event;
};

static void
fire_clear(void *arg)
{
	schema_clear(&user_event_schema, &((struct fire_wait *)arg)->event);
}

static const struct wait_kind fire_kind = {
	sizeof(struct fire_wait), NULL, NULL, fire_clear
};

static void
on_fired(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct fire_wait	*w = arg;
	struct user_event	 e = w->event;
	struct api_request	 r;

	(void)body;
	(void)len;
	w->base.call = NULL;
	memset(&w->event, 0, sizeof(w->event));
	api_resume(&w->base, 0, &r);
	if (status == CALL_OK)
		api_answer(&r, &user_event_schema, &e);
	else
		r.fn(status, error, NULL, 0, r.arg);
	schema_clear(&user_event_schema, &e);
}

static void
fire(struct api_request *r, struct agent_event_fire *q)
{
	struct event_fire_request	 f;
	struct fire_wait		*w;
	struct wbuf			 payload;

	q->event.id = xcalloc(1, 37);
	uuid_make(q->event.id);
	q->event.version = USER_EVENT_VERSION;
	wb_init(&payload, 0);
	user_event_encode(&q->event, &payload);
	memset(&f, 0, sizeof(f));
	f.datacenter = q->datacenter;
	f.token = (char *)(uintptr_t)str_or(r->caller->shown, "");
	f.name = q->event.name;
	f.payload.p = payload.p;
	f.payload.n = payload.len;
	f.payload.set = true;
	f.allow_stale = true;		/* any server can spread it */
	w = api_wait(r, &fire_kind, AGENT_NEVER);
	w->event = q->event;
	memset(&q->event, 0, sizeof(q->event));
	w->base.call = r->api->ops.call("Internal.EventFire",
	    &event_fire_request_schema, &f, FIRE_TIMEOUT_MS, on_fired, w,
	    r->api->ops.route);
	wb_free(&payload);
}

int
on_agent_event_fire(struct api_request *r)
{
	struct agent_event_fire	*q = r->body;

	str_set(&q->event.id, NULL);	/* it gets one of ours */
	if (user_event_check(&q->event, &r->err) == -1)
		return -1;
	if (!acl_allows(r->acl, ACL_EVENT, MAY_WRITE, q->event.name))
		return def_error(&r->err, CALL_DENIED, ERR_PERMISSION_DENIED);
	fire(r, q);
	return 0;
}

/* ---- the list ---- */

struct list_wait {
	struct agent_wait	 base;
	struct agent_event_list	 list;
};

/*
 * Those of that name, or all, that may be read.  Shallow: the events stay the
 * ring's, the caller frees the vector alone.
 */
static void
collect(const struct user_events *l, const char *name, const struct acl *acl,
    struct agent_events *out)
{
	const struct user_event	*e;
	size_t			 i;

	memset(out, 0, sizeof(*out));
	out->index = 1;		/* not 0, which would never wait */
	for (i = 0; i < l->n; i++) {
		e = user_events_at(l, i);
		if (!str_empty(name) && strcmp(str_or(e->name, ""), name) != 0)
			continue;
		if (!acl_allows(acl, ACL_EVENT, MAY_READ, str_or(e->name, "")))
			continue;
		memcpy(VEC_ADD(&out->events), e, sizeof(*e));
		out->index = user_event_index(e->id);
	}
}

/* Answers, unless it is to wait and the list is the same. */
static bool
list_answer(struct api_request *r, const struct agent_event_list *q, bool wait)
{
	struct agent_events	 a;
	bool			 yes;

	collect(&r->api->events, q->name, r->acl, &a);
	yes = !wait || q->index == 0 || a.index != q->index;
	if (yes)
		api_answer(r, &agent_events_schema, &a);
	free(a.events.item);
	return yes;
}

static bool
list_over(void *arg, uint64_t now)
{
	struct list_wait	*w = arg;
	struct agent_events	 a;
	bool			 same;

	if (now >= w->base.until)
		return true;
	collect(&w->base.api->events, w->list.name, w->base.acl, &a);
	same = a.index == w->list.index;
	free(a.events.item);
	return !same;
}

static void
list_finish(void *arg, uint64_t now)
{
	struct list_wait	*w = arg;
	struct agent_event_list	 q = w->list;
	struct api_request	 r;

	memset(&w->list, 0, sizeof(w->list));
	api_resume(&w->base, now, &r);
	(void)list_answer(&r, &q, false);
	schema_clear(&agent_event_list_schema, &q);
}

static void
list_clear(void *arg)
{
	schema_clear(&agent_event_list_schema,
	    &((struct list_wait *)arg)->list);
}

static const struct wait_kind list_kind = {
	sizeof(struct list_wait), list_over, list_finish, list_clear
};

int
on_agent_event_list(struct api_request *r)
{
	struct agent_event_list	*q = r->body;
	struct list_wait	*w;
	int64_t			 ns = API_WAIT_MAX_NS;

	if (list_answer(r, q, true))
		return 0;
	if (q->wait > 0 && q->wait < ns)
		ns = q->wait;
	w = api_wait(r, &list_kind, r->now + (uint64_t)(ns / NS_PER_MS));
	api_judge_again(&w->base, r);
	w->list = *q;
	memset(q, 0, sizeof(*q));
	wait_set_topic(&w->base, WAIT_EVENTS, "");
	return 0;
}

/* ---- what gossip brings ---- */

void
agent_api_event(struct agent_api *api, const struct msg_event *m)
{
	struct user_event	 e;
	const char		*why;

	if (user_event_decode(m->payload.p, m->payload.n, &e, &why) == -1) {
		log_warnx("event %s: dropped: %s", str_or(m->name, ""), why);
		return;
	}
	/* A Consul server authorizes only the outer name. */
	if (strcmp(m->name + strlen(USER_EVENT_PREFIX),
	    str_or(e.name, "")) != 0) {
		log_warnx("event %s: dropped: its payload has another name",
		    m->name);
		schema_clear(&user_event_schema, &e);
		return;
	}
	e.ltime = m->ltime;
	if (e.version > USER_EVENT_VERSION)
		log_warnx("event %s: version %llu is newer than this agent "
		    "supports; some fields may be ignored", str_or(e.name, ""),
		    (unsigned long long)e.version);
	if (strcmp(str_or(e.name, ""), REMOTE_EXEC) == 0)
		log_info("event %s: ignored: remote execution is not "
		    "supported", e.name);
	else if (user_event_for(&e, api->agent) &&
	    user_events_add(&api->events, &e))
		waits_wake(&api->waits, WAIT_EVENTS, NULL);
	schema_clear(&user_event_schema, &e);
}
