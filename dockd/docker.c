/*
 * HTTP requests to the container engine; see docker.h.
 */
#include <bsd/sys/queue.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/codec/h1.h"
#include "common/net/stream.h"
#include "dockd/docker.h"
#include "dockd/inspect.h"

#define DEADLINE_MS	60000
#define RESPONSE_MAX	(32u << 20)	/* a listed container takes a few kB */
#define PREFIX_MAX	16		/* "/v1.41" */
/* {"type":["container","network"]} */
#define EVENTS		"/events?filters=%7B%22type%22%3A%5B%22container%22" \
			    "%2C%22network%22%5D%7D"

static const struct {
	const char	*method, *before_id, *after_id;	/* NULL: no ID */
	bool		 streamed;
} ops[] = {
	[DOCKER_PING] = { "HEAD", "/_ping", NULL, false },
	[DOCKER_INFO] = { "GET", "/info", NULL, false },
	[DOCKER_EVENTS] = { "GET", EVENTS, NULL, true },
	[DOCKER_EVENTS_PAST] = { "GET", EVENTS "&since=1", NULL, true },
	[DOCKER_NETWORKS] = { "GET", "/networks", NULL, false },
	[DOCKER_LIST] = { "GET", "/containers/json", NULL, false },
	[DOCKER_INSPECT] = { "GET", "/containers/", "/json", false },
	[DOCKER_EXEC_CREATE] = { "POST", "/containers/", "/exec", false },
	[DOCKER_EXEC_START] = { "POST", "/exec/", "/start", true },
	[DOCKER_EXEC_INSPECT] = { "GET", "/exec/", "/json", false }
};

/* What the response to a ping shows. */
struct api {
	char	 prefix[PREFIX_MAX];	/* of all paths; empty: no version */
	bool	 podman;
};

struct docker_request {
	TAILQ_ENTRY(docker_request)	 entry;
	struct docker			*engine;
	const struct docker_handler	*handler;
	void				*arg;
	struct stream			*stream;	/* NULL: not yet */
	struct ev_timer			*timer;
	const char			*timer_error;
	struct wbuf			 out, body;
	struct h1			 h1;
	uint32_t			 id;
	struct api			 api;
	bool				 ping, streamed, opened;
};

struct docker {
	struct child			*child;
	TAILQ_HEAD(, docker_request)	 requests;
	uint32_t			 last_id;
	struct api			 api;
};

struct docker *
docker_new(struct child *child)
{
	struct docker	*e = xcalloc(1, sizeof(*e));

	e->child = child;
	TAILQ_INIT(&e->requests);
	return e;
}

void
docker_free(struct docker *e)
{
	free(e);
}

enum docker_kind
docker_kind(const struct docker *e)
{
	if (e->api.podman)
		return DOCKER_KIND_PODMAN;
	return *e->api.prefix != '\0' ? DOCKER_KIND_DOCKER : DOCKER_KIND_OTHER;
}

struct json *
docker_take_json(const struct docker_reply *reply)
{
	struct json	*json = *reply->owned;

	*reply->owned = NULL;
	return json;
}

void
docker_cancel(struct docker_request *r)
{
	if (r == NULL)
		return;
	TAILQ_REMOVE(&r->engine->requests, r, entry);
	if (r->stream != NULL)
		stream_free(r->stream);
	ev_timer_free(r->timer);
	wb_free(&r->out);
	wb_free(&r->body);
	h1_clear(&r->h1);
	free(r);
}

static bool
is_success(const struct docker_request *r)
{
	return r->h1.response.complete && r->h1.response.code / 100 == 2;
}

/* The engine's own version is the one that it is sure to accept. */
static void
on_field(const char *line, void *arg)
{
	struct api	*api = arg;
	const char	*version = h1_field_value(line, "Api-Version");

	if (h1_field_value(line, "Libpod-Api-Version") != NULL)
		api->podman = true;
	if (version != NULL && inspect_version_valid(version))
		(void)snprintf(api->prefix, sizeof(api->prefix), "/v%s",
		    version);
}

/* failure is NULL if the whole response has arrived. */
static void
finish(struct docker_request *r, const char *failure)
{
	const struct docker_handler	*handler = r->handler;
	struct docker_reply		 reply = { 0 };
	struct json			*json = NULL;
	void				*arg = r->arg;
	char				 error[512] = "", why[128] = "no body";

	if (failure == NULL && r->body.len > 0)
		json = json_parse((const char *)r->body.p, r->body.len, why,
		    sizeof(why));
	if (failure != NULL)
		(void)snprintf(error, sizeof(error), "%s", failure);
	else if (r->ping)	/* an old engine responds with an error */
		r->engine->api = r->api;
	else if (!is_success(r))
		(void)snprintf(error, sizeof(error), "status %ld: %s",
		    r->h1.response.code, json != NULL ?
		    json_text(json, "message") : r->h1.response.status);
	else if (!r->streamed && json == NULL)
		(void)snprintf(error, sizeof(error), "invalid response: %s",
		    why);
	else
		reply.json = json;
	reply.owned = &json;
	reply.error = str_or(error, NULL);
	reply.code = r->h1.response.complete ? r->h1.response.code : 0;
	docker_cancel(r);
	handler->done(&reply, arg);
	json_free(json);
}

static void
on_timer(void *arg)
{
	struct docker_request	*r = arg;

	finish(r, r->timer_error);
}

static void
on_body(const uint8_t *p, size_t n, void *arg)
{
	struct docker_request	*r = arg;

	if (r->streamed && is_success(r))
		r->handler->data(p, n, r->arg);
	else
		wb_bytes(&r->body, p, n);
}

static size_t
on_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct docker_request	*r = arg;

	(void)s;
	h1_feed(&r->h1, p, n, on_body, r);
	if (r->streamed && !r->opened && is_success(r)) {
		r->opened = true;
		ev_timer_stop(r->timer);
		if (r->handler->opened != NULL)
			r->handler->opened(r->arg);
	}
	if (r->body.err)
		finish(r, "the response is too large");
	else if (r->h1.state == H1_BAD)
		finish(r, r->h1.error);
	else if (r->h1.state == H1_DONE)
		finish(r, NULL);
	return n;
}

/* An engine may reset the connection that carried the output of a command. */
static void
on_closed(struct stream *s, const char *why, void *arg)
{
	struct docker_request	*r = arg;

	(void)s;
	h1_eof(&r->h1);
	finish(r, r->h1.state == H1_DONE ? NULL :
	    str_or(why, "the engine closed the connection"));
}

void
docker_dialed(struct docker *e, const struct imsg *m)
{
	static const struct stream_ops	 stream_ops = {
		.data = on_data, .closed = on_closed
	};
	struct docker_request		*r;
	char				*why;

	TAILQ_FOREACH(r, &e->requests, entry)
		if (r->id == m->id)
			break;
	if (r == NULL) {
		if (m->fd != -1)
			close(m->fd);
	} else if (m->fd == -1) {
		why = xmemdup_str(m->body, m->len);
		finish(r, str_or(why, "too many open files"));
		free(why);
	} else {
		r->stream = stream_new(child_ev(e->child), m->fd, &stream_ops,
		    r);
		stream_keep_alive(r->stream);
		stream_write(r->stream, r->out.p, r->out.len);
	}
}

static void
write_request(struct docker_request *r, enum docker_op op, const char *id,
    const char *body)
{
	char			 length[24], *path;
	const struct field	 fields[] = {
		{ "Content-Type", "application/json" },
		{ "Content-Length", length }
	};
	struct request		 q = {
		.method = ops[op].method, .authority = "localhost",
		.fields = fields, .nfields = body != NULL ? NELEM(fields) : 0,
		.body = body, .body_len = strlen(str_or(body, ""))
	};

	(void)snprintf(length, sizeof(length), "%zu", q.body_len);
	xasprintf(&path, "%s%s%s%s", r->ping ? "" : r->engine->api.prefix,
	    ops[op].before_id, id, str_or(ops[op].after_id, ""));
	q.path = path;
	h1_request(&q, &r->out);
	free(path);
}

struct docker_request *
docker_start(struct docker *e, enum docker_op op, const char *id,
    const char *body, const struct docker_handler *handler, void *arg)
{
	struct docker_request	*r = xcalloc(1, sizeof(*r));

	r->engine = e;
	r->handler = handler;
	r->arg = arg;
	r->id = ++e->last_id;
	r->streamed = ops[op].streamed;
	r->timer = ev_timer_new(child_ev(e->child), on_timer, r);
	wb_init(&r->out, 0);
	wb_init(&r->body, RESPONSE_MAX);
	r->ping = op == DOCKER_PING;
	h1_init(&r->h1, r->ping);
	r->h1.on_field = on_field;
	r->h1.field_arg = &r->api;
	TAILQ_INSERT_TAIL(&e->requests, r, entry);
	if (ops[op].after_id != NULL && !inspect_id_valid(id)) {
		r->timer_error = "invalid container name or ID";
		ev_timer_set(r->timer, 0);
		return r;
	}
	write_request(r, op, ops[op].after_id != NULL ? id : "", body);
	r->timer_error = "the engine did not respond in time";
	ev_timer_set(r->timer, DEADLINE_MS);
	ipc_send(child_parent(e->child), IMSG_ENGINE_DIAL, r->id, NULL, 0, -1);
	return r;
}
