/*
 * Health queries that are served from mirrors.
 *
 *	parked --news, or end of its wait--> checking --> behind --> ready
 *	   +---- an event, if it allows a stale read --------------->
 *
 * A stream is only as current as a stale read.  Before a call responds, it
 * therefore reads the service's index with its own consistency mode and token,
 * and waits until the mirror has reached that index.  This check also gives the
 * call the headers or the error that the server would have sent.
 *
 * From every state, a call can still be sent to a server.
 */
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/mirror/feed.h"
#include "catalogd/mirror/mirrors.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/filter/filter.h"
#include "common/model/query_wait.h"
#include "common/privsep/loop_report.h"
#include "common/types/conf.h"
#include "common/types/errors.h"

#define METHOD_NAME	"Health.ServiceNodes"
#define BEHIND_MS	1000	/* for a mirror to reach the checked index */
#define TURN_NS		(10 * NS_PER_MS)	/* for responses, in one turn */
#define REQUEST_MAX	32768	/* bytes; a server does not park more either */

enum state { SENT, PARKED, CHECKING, BEHIND, READY };

struct mirror_call {
	struct feed_reader	 reader;	/* must be first */
	TAILQ_ENTRY(mirror_call) entry;		/* while READY */
	struct mirrors		*all;
	enum state		 state;
	struct service_request	 req;
	uint64_t		 flags;		/* of msg_call */
	uint64_t		 wait_end_ms;
	uint64_t		 timeout_end_ms; /* 0: none */
	struct query_meta	 meta;		/* for the response */
	uint64_t		 permissions;	/* from the check */
	uint64_t		 seen;		/* mirror's index before it */
	bool			 checked;
	void			*remote;	/* while SENT or CHECKING */
	struct ev_timer		*timer;		/* while PARKED or BEHIND */
	call_fn			*fn;
	void			*arg;
};

struct mirrors {
	struct ev		*ev;
	struct mirrors_env	 env;
	char			*datacenter;
	struct rng		 rng;
	bool			 enabled;
	struct channel		*channel;
	struct feeds		*feeds;
	TAILQ_HEAD(, mirror_call) ready;
	struct ev_timer		*turn;
	uint64_t		 responses;	/* made from mirrors */
};

/* Ends what the call does in its present state. */
static void
set_state(struct mirror_call *c, enum state state)
{
	struct mirrors	*all = c->all;

	if (c->remote != NULL)
		all->env.cancel(c->remote, all->env.arg);
	c->remote = NULL;
	if (c->timer != NULL)
		ev_timer_stop(c->timer);
	if (c->state == READY)
		TAILQ_REMOVE(&all->ready, c, entry);
	if ((c->state = state) == SENT)
		feed_detach(&c->reader);
	if (state != READY)
		return;
	TAILQ_INSERT_TAIL(&all->ready, c, entry);
	if (!ev_timer_pending(all->turn))
		ev_timer_set(all->turn, 0);
}

void
mirrors_cancel(struct mirror_call *c)
{
	set_state(c, SENT);
	ev_timer_free(c->timer);
	schema_clear(&service_request_schema, &c->req);
	free(c);
}

static void
finish(struct mirror_call *c, enum call_status status, const char *error,
    const uint8_t *body, size_t len)
{
	call_fn	*fn = c->fn;
	void	*arg = c->arg;

	mirrors_cancel(c);
	fn(status, error, body, len, arg);
}

/* ---- calls to a server ---- */

/* Returns the time until then, and at least 1. */
static uint64_t
ms_until(const struct mirror_call *c, uint64_t end_ms)
{
	uint64_t	now = ev_now(c->all->ev);

	return end_ms > now ? end_ms - now : 1;
}

static void
call_server(struct mirror_call *c, const char *method,
    const struct service_request *req, call_fn *fn)
{
	struct mirrors_env	*env = &c->all->env;
	struct wbuf		 w;
	struct msg_call		 m = {
		.method = (char *)(uintptr_t)method,
		.target = CALL_ANY_SERVER, .flags = c->flags,
		.timeout_ms = c->timeout_end_ms == 0 ? 0 :
		    ms_until(c, c->timeout_end_ms)
	};

	wb_init(&w, 0);
	schema_encode(&service_request_schema, req, &w);
	c->remote = env->call(&m, w.p, w.len, m.timeout_ms, fn, c, env->arg);
	wb_free(&w);
}

static void
on_response(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct mirror_call	*c = arg;
	struct mirrors		*all = c->all;

	c->remote = NULL;
	if (status == CALL_OK && len >= all->env.large && all->enabled)
		feeds_add(all->feeds, c->req.service_name, c->req.token);
	finish(c, status, error, body, len);
}

static void
send_call(struct mirror_call *c)
{
	set_state(c, SENT);
	call_server(c, METHOD_NAME, &c->req, on_response);
}

/* Has a server wait for the rest of the call's time. */
static void
send_to_wait(struct mirror_call *c)
{
	c->req.max_query_time = query_wait_within_ns(ms_until(c,
	    c->wait_end_ms));
	if ((c->flags & CALL_RESYNC) != 0 &&
	    c->req.max_query_time > QUERY_RESYNC_NS)
		c->req.max_query_time = QUERY_RESYNC_NS;
	send_call(c);
}

/* Has a server respond without waiting. */
static void
send_to_read(struct mirror_call *c)
{
	c->req.min_query_index = 0;
	send_call(c);
}

/* ---- responses from a mirror ---- */

/* Returns false if the expression is invalid.  The caller frees the filter. */
static bool
compile_filter(const struct service_request *req, struct filter **filter)
{
	char	*why = NULL;

	*filter = NULL;
	if (str_empty(req->filter))
		return true;
	*filter = filter_new(&check_service_node_schema, req->filter, &why);
	if (*filter == NULL)
		free(why);
	return *filter != NULL;
}

static void
respond(struct mirror_call *c)
{
	const struct mirror	*m = feed_mirror(&c->reader);
	struct filter		*filter = NULL;
	struct wbuf		 w;

	/* The server of the stream may not know of a revocation yet. */
	if (m != NULL && c->checked && c->permissions != m->permissions) {
		feed_restart(&c->reader);
		m = NULL;
	}
	wb_init(&w, CALL_BODY_MAX);
	if (m != NULL && m->index >= c->meta.index &&
	    compile_filter(&c->req, &filter) &&
	    mirror_respond(m, &c->req, filter, &c->meta, &w) == 0) {
		c->all->responses++;
		if (c->checked)
			*feed_mark(&c->reader) = c->meta.filtered ?
			    MARK_FILTERED : MARK_NONE;
		finish(c, CALL_OK, NULL, w.p, w.len);
	} else
		send_to_read(c);
	filter_free(filter);
	wb_free(&w);
}

static void
on_turn(void *arg)
{
	struct mirrors	*all = arg;
	uint64_t	 end = ev_hrtime() + TURN_NS;

	while (!TAILQ_EMPTY(&all->ready)) {
		/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it is unlinked */
		respond(TAILQ_FIRST(&all->ready));
		if (ev_hrtime() >= end)
			break;
	}
	/* With a delay of 0, the timer would run again in this turn. */
	if (!TAILQ_EMPTY(&all->ready))
		ev_timer_set(all->turn, 1);
}

static void
respond_if_current(struct mirror_call *c)
{
	const struct mirror	*m = feed_mirror(&c->reader);

	if (m != NULL && m->index >= c->meta.index)
		set_state(c, READY);
}

static void
on_checked(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct mirror_call	*c = arg;
	struct service_index	 a;
	struct query_meta	 meta;

	c->remote = NULL;
	if (status != CALL_OK && !err_is_unimplemented(error)) {
		finish(c, status, error, NULL, 0);
		return;
	}
	if (status != CALL_OK || schema_decode_all(&service_index_schema, body,
	    len, &a, NULL) == -1) {
		send_to_read(c);
		return;
	}
	c->checked = true;
	c->permissions = a.permissions;
	c->meta = (struct query_meta){ .index = a.index,
	    .known_leader = a.known_leader, .last_contact = a.last_contact };
	schema_clear(&service_index_schema, &a);
	if (schema_decode_all(&query_meta_schema, body, len, &meta,
	    NULL) == 0) {
		c->meta.filtered = meta.filtered;
		schema_clear(&query_meta_schema, &meta);
	}
	/* Only a restore lowers the leader's index. */
	if (!c->req.allow_stale && c->meta.index < c->seen) {
		send_to_read(c);
		return;
	}
	set_state(c, BEHIND);
	ev_timer_set(c->timer, BEHIND_MS);
	respond_if_current(c);
}

static void
check(struct mirror_call *c)
{
	struct service_request	req = {
		.datacenter = c->req.datacenter, .token = c->req.token,
		.service_name = c->req.service_name,
		.allow_stale = c->req.allow_stale
	};

	set_state(c, CHECKING);
	c->seen = feed_mirror(&c->reader)->index;
	call_server(c, "Disco.ServiceIndex", &req, on_checked);
}

/* ---- waiting ---- */

static void
on_change(struct mirror_call *c)
{
	if (c->state == BEHIND)
		respond_if_current(c);
	if (c->state != PARKED ||
	    !mirror_has_news(feed_mirror(&c->reader), &c->req))
		return;
	/* A server streams only while it follows a leader. */
	c->meta.known_leader = true;
	c->meta.filtered = *feed_mark(&c->reader) == MARK_FILTERED;
	if (c->req.allow_stale && *feed_mark(&c->reader) != MARK_UNKNOWN)
		set_state(c, READY);
	else
		check(c);
}

static void
on_news(struct feed_reader *reader, enum feed_news news)
{
	struct mirror_call	*c = (struct mirror_call *)reader;

	if (news == FEED_CHANGED)
		on_change(c);
	else if (news == FEED_FAILED && c->state == PARKED)
		send_to_wait(c);
	else
		send_to_read(c);
}

static void
on_timer(void *arg)
{
	struct mirror_call	*c = arg;

	if (feed_mirror(&c->reader) == NULL)
		send_to_read(c);
	else if (c->state == PARKED)
		check(c);
	else
		feed_suspend(&c->reader, c->meta.index);
}

/*
 * Returns true if a mirror has all that the request selects.  The fields are
 * listed, so that a request with any other field goes to a server.
 */
static bool
is_covered(const struct service_request *req)
{
	struct service_request	known = {
		.datacenter = req->datacenter,
		.node_meta_filters = req->node_meta_filters,
		.service_name = req->service_name,
		.service_tag = req->service_tag,
		.service_tags = req->service_tags,
		.tag_filter = req->tag_filter,
		.token = req->token,
		.min_query_index = req->min_query_index,
		.max_query_time = req->max_query_time,
		.allow_stale = req->allow_stale,
		.use_cache = req->use_cache,
		.stale_if_error = req->stale_if_error,
		.filter = req->filter
	};

	return schema_equal(&service_request_schema, req, &known);
}

/* Returns false if the call has to go to a server. */
static bool
park(struct mirror_call *c)
{
	struct mirrors		*all = c->all;
	const struct mirror	*m;
	struct filter		*filter;
	uint64_t		 ms;

	if (c->req.min_query_index == 0 ||
	    !feed_attach(all->feeds, &c->reader, c->req.service_name,
	    c->req.token) || !compile_filter(&c->req, &filter))
		return false;
	filter_free(filter);
	ms = query_wait_ms(c->req.max_query_time, all->env.conf, &all->rng);
	c->wait_end_ms = ev_now(all->ev) + ms;
	c->timer = ev_timer_new(all->ev, on_timer, c);
	set_state(c, PARKED);
	ev_timer_set(c->timer, ms);
	if ((m = feed_mirror(&c->reader)) != NULL &&
	    mirror_has_news(m, &c->req))
		check(c);
	return true;
}

struct mirror_call *
mirrors_call(struct mirrors *all, const struct msg_call *m, const uint8_t *body,
    size_t len, uint64_t timeout_ms, call_fn *fn, void *arg)
{
	struct service_request	 req;
	struct mirror_call	*c;

	if (!all->enabled || len > REQUEST_MAX ||
	    strcmp(m->method, METHOD_NAME) != 0 ||
	    schema_decode_all(&service_request_schema, body, len, &req,
	    NULL) == -1)
		return NULL;
	if (strcmp(str_or(req.datacenter, ""), all->datacenter) != 0 ||
	    !is_covered(&req)) {
		schema_clear(&service_request_schema, &req);
		return NULL;
	}
	c = xcalloc(1, sizeof(*c));
	c->reader.notify = on_news;
	c->all = all;
	c->req = req;
	c->flags = m->flags;
	c->timeout_end_ms = timeout_ms == 0 ? 0 : ev_now(all->ev) + timeout_ms;
	c->fn = fn;
	c->arg = arg;
	if (!park(c))
		send_call(c);
	return c;
}

/* ---- the whole ---- */

struct mirrors *
mirrors_new(struct ev *ev, const struct mirrors_env *env, uint64_t seed)
{
	struct mirrors	*all = xcalloc(1, sizeof(*all));

	all->ev = ev;
	all->env = *env;
	all->datacenter = xstrdup(str_or(env->datacenter, ""));
	rng_seed(&all->rng, seed);
	all->channel = channel_new(ev, env->dial, env->arg,
	    rng_next(&all->rng));
	all->feeds = feeds_new(ev, all->channel, env->memory_max,
	    rng_next(&all->rng));
	TAILQ_INIT(&all->ready);
	all->turn = ev_timer_new(ev, on_turn, all);
	return all;
}

void
mirrors_free(struct mirrors *all)
{
	if (all == NULL)
		return;
	feeds_free(all->feeds);
	channel_free(all->channel);
	ev_timer_free(all->turn);
	free(all->datacenter);
	free(all);
}

void
mirrors_enable(struct mirrors *all, bool enabled)
{
	all->enabled = enabled;
	if (!enabled)
		feeds_clear(all->feeds);
}

struct channel *
mirrors_channel(const struct mirrors *all)
{
	return all->channel;
}

void
mirrors_metrics(const struct mirrors *all, struct strmap *m)
{
	struct feed_usage	usage = feeds_usage(all->feeds);
	char			text[24];
	const struct {
		const char	*name;
		unsigned long long value;
	} metrics[] = {
		{ "stream.mirrors", usage.nlive },
		{ "stream.mirror_responses", all->responses },
		{ "stream.mirror_failures", usage.failures }
	};

	for (size_t i = 0; i < NELEM(metrics); i++) {
		(void)snprintf(text, sizeof(text), "%llu", metrics[i].value);
		strmap_put(m, metrics[i].name, text);
	}
}

void
mirrors_report(const struct mirrors *all, struct loop_report *report)
{
	struct feed_usage	usage = feeds_usage(all->feeds);

	loop_report_limit(report, "mirrors", usage.nfeeds, FEEDS_MAX,
	    usage.refused);
	loop_report_limit(report, "mirror_memory", usage.memory,
	    usage.memory_max, usage.overflows);
}
