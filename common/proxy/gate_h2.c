/*
 * The gate for HTTP/2 without TLS; see gate.h.  It is a server to the caller and
 * a client to the application.  The application's window opens only as the
 * caller takes the response, so no more than one window waits here.
 */
#include <nghttp2/nghttp2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/proxy/gate_int.h"
#include "common/proxy/gate_rules.h"
#include "common/schema/schema.h"

#define FIELD_OVERHEAD	32	/* RFC 9113 counts this much for each field. */

/* A request or a response.  Its fields are those of the latest block. */
struct message {
	struct { nghttp2_nv *item; size_t n; bool set; } fields;
	size_t		 fields_size;
	struct wbuf	 body;		/* the bytes not yet passed on */
	bool		 ended;
};

struct gate_h2 {
	struct gate	 gate;
	nghttp2_session	*caller, *app;	/* app is NULL until a request passes. */
	int32_t		 caller_id, app_id;	/* the two stream IDs */
	struct message	 request, response;
	bool		 responded;	/* A status was sent to the caller. */
	bool		 closed;	/* The caller's stream has closed. */
};

/* ---- messages ---- */

static void
clear_fields(struct message *m)
{
	for (size_t i = 0; i < m->fields.n; i++) {
		free(m->fields.item[i].name);
		free(m->fields.item[i].value);
	}
	free(m->fields.item);
	memset(&m->fields, 0, sizeof(m->fields));
	m->fields_size = 0;
}

/* Returns false if the block has become too large. */
static bool
add_field(struct message *m, const char *name, const char *value)
{
	const nghttp2_nv field = {
		.name = (uint8_t *)xstrdup(name), .namelen = strlen(name),
		.value = (uint8_t *)xstrdup(value), .valuelen = strlen(value)
	};

	memcpy(VEC_ADD(&m->fields), &field, sizeof(field));
	m->fields_size += field.namelen + field.valuelen + FIELD_OVERHEAD;
	return m->fields_size <= GATE_HEAD_MAX;
}

static const char *
field_of(const struct message *m, const char *name)
{
	for (size_t i = 0; i < m->fields.n; i++)
		if (strcmp((const char *)m->fields.item[i].name, name) == 0)
			return (const char *)m->fields.item[i].value;
	return "";
}

/* Moves at most max bytes out of the body, and returns their number. */
static size_t
take_body(struct message *m, uint8_t *to, size_t max)
{
	const size_t n = m->body.len < max ? m->body.len : max;

	if (n == 0)
		return 0;
	memcpy(to, m->body.p, n);
	m->body.len -= n;
	memmove(m->body.p, m->body.p + n, m->body.len);
	return n;
}

static bool
ends_stream(const nghttp2_frame *frame)
{
	return (frame->hd.type == NGHTTP2_HEADERS ||
	    frame->hd.type == NGHTTP2_DATA) &&
	    (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

/* Ends the caller's stream with a status, or with a reset if one was sent. */
static void
refuse(struct gate_h2 *g, enum gate_status status)
{
	char code[sizeof("999")];

	if (g->response.ended)
		return;
	clear_fields(&g->response);
	(void)snprintf(code, sizeof(code), "%d", (int)status);
	(void)add_field(&g->response, ":status", code);
	if (g->responded)
		(void)nghttp2_submit_rst_stream(g->caller, NGHTTP2_FLAG_NONE,
		    g->caller_id, NGHTTP2_INTERNAL_ERROR);
	else
		(void)nghttp2_submit_response(g->caller, g->caller_id,
		    g->response.fields.item, g->response.fields.n, NULL);
	clear_fields(&g->response);
	g->responded = g->request.ended = g->response.ended = true;
}

/* ---- the application's response ---- */

static ssize_t
read_response(nghttp2_session *session, int32_t id, uint8_t *buf, size_t len,
    uint32_t *flags, nghttp2_data_source *source, void *arg)
{
	struct gate_h2	*g = arg;
	struct message	*m = &g->response;
	const size_t	 n = take_body(m, buf, len);

	(void)source;
	if (n > 0) {
		(void)nghttp2_session_consume(g->app, g->app_id, n);
		return (ssize_t)n;
	}
	if (!m->ended)
		return NGHTTP2_ERR_DEFERRED;
	*flags |= NGHTTP2_DATA_FLAG_EOF;
	if (m->fields.n > 0 && nghttp2_submit_trailer(session, id,
	    m->fields.item, m->fields.n) == 0)
		*flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
	return 0;
}

static int
on_app_field(nghttp2_session *session, const nghttp2_frame *frame,
    const uint8_t *name, size_t name_len, const uint8_t *value,
    size_t value_len, uint8_t flags, void *arg)
{
	struct gate_h2 *g = arg;

	(void)session;
	(void)name_len;
	(void)value_len;
	(void)flags;
	if (frame->hd.type != NGHTTP2_HEADERS || g->response.ended ||
	    !add_field(&g->response, (const char *)name, (const char *)value))
		return NGHTTP2_ERR_CALLBACK_FAILURE;
	return 0;
}

static int
on_app_frame(nghttp2_session *session, const nghttp2_frame *frame, void *arg)
{
	const nghttp2_data_provider	 data = {
		.read_callback = read_response
	};
	struct gate_h2			*g = arg;
	struct message			*m = &g->response;

	(void)session;
	if (frame->hd.stream_id != g->app_id || m->ended)
		return 0;
	m->ended = ends_stream(frame);
	if (frame->hd.type == NGHTTP2_HEADERS && !g->responded) {
		/* An informational response is not passed on. */
		g->responded = *field_of(m, ":status") != '1';
		if (g->responded)
			(void)nghttp2_submit_response(g->caller, g->caller_id,
			    m->fields.item, m->fields.n,
			    m->ended ? NULL : &data);
		clear_fields(m);
	}
	(void)nghttp2_session_resume_data(g->caller, g->caller_id);
	return 0;
}

/* ---- the caller's request ---- */

static ssize_t
read_request(nghttp2_session *session, int32_t id, uint8_t *buf, size_t len,
    uint32_t *flags, nghttp2_data_source *source, void *arg)
{
	struct gate_h2	*g = arg;
	const size_t	 n = take_body(&g->request, buf, len);

	(void)session;
	(void)id;
	(void)source;
	if (g->request.body.len == 0)
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	return (ssize_t)n;
}

static int
on_caller_field(nghttp2_session *session, const nghttp2_frame *frame,
    const uint8_t *name, size_t name_len, const uint8_t *value,
    size_t value_len, uint8_t flags, void *arg)
{
	struct gate_h2	*g = arg;
	const char	*key = (const char *)name, *text = (const char *)value;

	(void)session;
	(void)name_len;
	(void)value_len;
	(void)flags;
	if (g->caller_id == 0)
		g->caller_id = frame->hd.stream_id;
	/* Only the first stream is served. This makes nghttp2 reset others. */
	if (frame->hd.stream_id != g->caller_id)
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	if (frame->headers.cat != NGHTTP2_HCAT_REQUEST || g->request.ended ||
	    gate_drops_field(&g->gate, key))
		return 0;
	if (!gate_field_is_valid(key, text))
		refuse(g, GATE_BAD_REQUEST);
	else if (!add_field(&g->request, key, text))
		refuse(g, GATE_TOO_LARGE);
	return 0;
}

/* ---- both sessions ---- */

static int
on_chunk(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *p,
    size_t n, void *arg)
{
	struct gate_h2 *g = arg;

	(void)flags;
	if (session == g->app)
		wb_bytes(&g->response.body, p, n);
	else if (id == g->caller_id && !g->request.ended) {
		wb_bytes(&g->request.body, p, n);
		if (g->request.body.len > GATE_BODY_MAX)
			refuse(g, GATE_TOO_LARGE);
	}
	return 0;
}

static int
on_close(nghttp2_session *session, int32_t id, uint32_t error, void *arg)
{
	struct gate_h2 *g = arg;

	(void)error;
	if (session == g->app)
		refuse(g, GATE_BAD_GATEWAY);
	else if (id == g->caller_id)
		g->closed = true;
	return 0;
}

/* The caller of this function deletes the result. */
static nghttp2_session_callbacks *
callbacks_new(nghttp2_on_header_callback on_field,
    nghttp2_on_frame_recv_callback on_frame)
{
	nghttp2_session_callbacks *all;

	if (nghttp2_session_callbacks_new(&all) != 0)
		fatalx("out of memory");
	nghttp2_session_callbacks_set_on_header_callback(all, on_field);
	nghttp2_session_callbacks_set_on_frame_recv_callback(all, on_frame);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(all, on_chunk);
	nghttp2_session_callbacks_set_on_stream_close_callback(all, on_close);
	return all;
}

static void
forward(struct gate_h2 *g)
{
	const nghttp2_settings_entry	 no_push = {
		NGHTTP2_SETTINGS_ENABLE_PUSH, 0
	};
	const nghttp2_data_provider	 data = {
		.read_callback = read_request
	};
	nghttp2_session_callbacks	*callbacks;
	nghttp2_option			*option;

	callbacks = callbacks_new(on_app_field, on_app_frame);
	if (nghttp2_option_new(&option) != 0)
		fatalx("out of memory");
	nghttp2_option_set_no_auto_window_update(option, 1);
	if (nghttp2_session_client_new2(&g->app, callbacks, g, option) != 0)
		fatalx("out of memory");
	nghttp2_option_del(option);
	nghttp2_session_callbacks_del(callbacks);
	(void)nghttp2_submit_settings(g->app, NGHTTP2_FLAG_NONE, &no_push, 1);
	g->app_id = nghttp2_submit_request(g->app, NULL, g->request.fields.item,
	    g->request.fields.n, g->request.body.len > 0 ? &data : NULL, NULL);
	if (g->app_id < 0)
		refuse(g, GATE_BAD_GATEWAY);
}

/* nghttp2 has already rejected a request that repeats :path or :method. */
static int
on_caller_frame(nghttp2_session *session, const nghttp2_frame *frame, void *arg)
{
	struct gate_h2		*g = arg;
	struct message		*m = &g->request;
	enum gate_status	 status;

	(void)session;
	if (frame->hd.stream_id != g->caller_id || !ends_stream(frame) ||
	    m->ended)
		return 0;
	m->ended = true;
	status = gate_judge(g->gate.path, field_of(m, ":method"),
	    field_of(m, ":path"), m->body.len > 0);
	if (status == GATE_PASSES)
		forward(g);
	else
		refuse(g, status);
	return 0;
}

/* Returns false if the session has failed or ended. */
static bool
send_all(nghttp2_session *session, struct wbuf *out)
{
	const uint8_t	*p;
	ssize_t		 n;

	while ((n = nghttp2_session_mem_send(session, &p)) > 0)
		wb_bytes(out, p, (size_t)n);
	return n == 0 && (nghttp2_session_want_read(session) ||
	    nghttp2_session_want_write(session));
}

/*
 * Sends GOAWAY, which some clients accept only after the trailers.  Never call
 * this from a callback: nghttp2 can go on parsing afterwards, and then aborts
 * the process at a frame of the wrong size.
 */
static void
end_session(struct gate_h2 *g)
{
	(void)nghttp2_session_terminate_session(g->caller, NGHTTP2_NO_ERROR);
	(void)send_all(g->caller, &g->gate.to_caller);
	g->gate.done = true;
}

/* Each session can give the other something to send. */
static void
flush(struct gate_h2 *g)
{
	(void)send_all(g->caller, &g->gate.to_caller);
	if (g->app != NULL && !send_all(g->app, &g->gate.to_app))
		refuse(g, GATE_BAD_GATEWAY);
	if (!send_all(g->caller, &g->gate.to_caller))
		g->gate.done = true;
	else if (g->closed)
		end_session(g);
}

static void
from_caller(struct gate *gate, const uint8_t *p, size_t n)
{
	struct gate_h2 *g = (struct gate_h2 *)gate;

	if (gate->done)
		return;
	if (nghttp2_session_mem_recv(g->caller, p, n) < 0)
		gate->done = true;
	else
		flush(g);
}

static void
app_closed(struct gate *gate)
{
	struct gate_h2 *g = (struct gate_h2 *)gate;

	if (gate->done || g->app == NULL)
		return;
	refuse(g, GATE_BAD_GATEWAY);
	flush(g);
}

static void
from_app(struct gate *gate, const uint8_t *p, size_t n)
{
	struct gate_h2 *g = (struct gate_h2 *)gate;

	if (gate->done || g->app == NULL || g->response.ended)
		return;
	if (nghttp2_session_mem_recv(g->app, p, n) < 0)
		refuse(g, GATE_BAD_GATEWAY);
	flush(g);
}

static void
clear(struct gate *gate)
{
	struct gate_h2 *g = (struct gate_h2 *)gate;

	nghttp2_session_del(g->app);
	nghttp2_session_del(g->caller);
	clear_fields(&g->request);
	clear_fields(&g->response);
	wb_free(&g->request.body);
	wb_free(&g->response.body);
}

struct gate *
gate_h2_new(void)
{
	static const struct gate_ops	 ops = {
		from_caller, from_app, app_closed, clear
	};
	const nghttp2_settings_entry	 one_stream = {
		NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, 1
	};
	struct gate_h2			*g = xcalloc(1, sizeof(*g));
	nghttp2_session_callbacks	*callbacks;

	g->gate.ops = &ops;
	wb_init(&g->request.body, 0);
	wb_init(&g->response.body, 0);
	callbacks = callbacks_new(on_caller_field, on_caller_frame);
	if (nghttp2_session_server_new(&g->caller, callbacks, g) != 0)
		fatalx("out of memory");
	nghttp2_session_callbacks_del(callbacks);
	(void)nghttp2_submit_settings(g->caller, NGHTTP2_FLAG_NONE, &one_stream,
	    1);
	return &g->gate;
}
