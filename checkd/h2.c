/*
 * The HTTP/2 client of HTTPS, gRPC and h2ping checks.
 */
#include <nghttp2/nghttp2.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "checkd/h2.h"
#include "checkd/outcome.h"

/* Frames other than DATA, many of which demand a reply. */
#define FRAMES_MAX	1000
/* What a field counts beyond its name and value (RFC 9113, section 6.5.2). */
#define FIELD_OVERHEAD	32

static const uint8_t	 ping_data[8] = {
	'd', 'i', 's', 'c', 'o', 'c', 'h', 'k'
};

/* The first outcome stands. */
static void __attribute__((format(printf, 2, 3)))
fail(struct h2 *h, const char *fmt, ...)
{
	va_list	 ap;

	if (h->state != H2_WAITING)
		return;
	h->state = H2_FAILED;
	va_start(ap, fmt);
	(void)vsnprintf(h->error, sizeof(h->error), fmt, ap);
	va_end(ap);
}

static void
protocol_error(struct h2 *h, const char *what)
{
	if (h->has_settings)
		fail(h, "http2: %s", what);
	else {
		h->unprocessed = true;
		fail(h, "the server does not support HTTP/2");
	}
}

/* What a callback returns: nghttp2 stops reading once there is an outcome. */
static int
proceed(const struct h2 *h)
{
	return h->state == H2_WAITING ? 0 : NGHTTP2_ERR_CALLBACK_FAILURE;
}

static int
on_begin_frame(nghttp2_session *s, const nghttp2_frame_hd *hd, void *arg)
{
	struct h2	*h = arg;

	(void)s;
	if (hd->type != NGHTTP2_DATA && ++h->nframes > FRAMES_MAX)
		fail(h, "the server sent too many frames");
	return proceed(h);
}

static void
head_field(struct response *r, const char *name, const char *value)
{
	if (strcmp(name, ":status") == 0 && strlen(value) == 3 &&
	    strspn(value, "0123456789") == 3)
		r->code = strtol(value, NULL, 10);
	else if (strcmp(name, "location") == 0 && r->location == NULL)
		xasprintf(&r->location, "%.*s", (int)RESPONSE_FIELD_MAX, value);
}

/* nghttp2 terminates the name and the value with a NUL. */
static int
on_field(nghttp2_session *s, const nghttp2_frame *f, const uint8_t *name,
    size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags,
    void *arg)
{
	struct h2	*h = arg;

	(void)s;
	(void)flags;
	h->head_len += name_len + value_len + FIELD_OVERHEAD;
	if (h->head_len > RESPONSE_HEAD_MAX)
		fail(h, "server response headers are too long");
	else if (f->hd.type == NGHTTP2_HEADERS && h->ops != NULL) {
		if (!h->response.complete)
			head_field(&h->response, (const char *)name,
			    (const char *)value);
		if (h->ops->field != NULL)
			h->ops->field((const char *)name, (const char *)value,
			    h->arg);
	}
	return proceed(h);
}

static void
head_end(struct h2 *h)
{
	struct response	*r = &h->response;

	if (r->code < 100)
		protocol_error(h, "the response has no valid status");
	else if (r->code < 200) {
		/* The final response follows an informational one. */
		free(r->location);
		memset(r, 0, sizeof(*r));
	} else {
		r->complete = true;
		(void)snprintf(r->status, sizeof(r->status), "%ld %s", r->code,
		    http_reason(r->code));
	}
}

static int
on_body(nghttp2_session *s, uint8_t flags, int32_t stream, const uint8_t *p,
    size_t n, void *arg)
{
	struct h2	*h = arg;

	(void)s;
	(void)flags;
	(void)stream;
	if (!h->response.complete)
		protocol_error(h, "the body came before the status");
	else if (n > 0)
		h->ops->body(p, n, h->arg);
	return proceed(h);
}

/* A GOAWAY is no failure: nghttp2 closes the stream if it is affected. */
static void
request_frame(struct h2 *h, const nghttp2_frame *f)
{
	if (f->hd.type != NGHTTP2_HEADERS && f->hd.type != NGHTTP2_DATA)
		return;
	if (f->hd.type == NGHTTP2_HEADERS && !h->response.complete)
		head_end(h);
	if (!(f->hd.flags & NGHTTP2_FLAG_END_STREAM))
		return;
	if (h->response.complete)
		h->state = H2_DONE;
	else
		protocol_error(h, "the response has no valid status");
}

static void
ping_frame(struct h2 *h, const nghttp2_frame *f)
{
	if (f->hd.type == NGHTTP2_GOAWAY)
		fail(h, "the server sent GOAWAY");
	else if (f->hd.type == NGHTTP2_PING && f->hd.flags & NGHTTP2_FLAG_ACK &&
	    memcmp(f->ping.opaque_data, ping_data, sizeof(ping_data)) == 0)
		h->state = H2_DONE;
}

static int
on_frame(nghttp2_session *s, const nghttp2_frame *f, void *arg)
{
	struct h2	*h = arg;

	(void)s;
	if (f->hd.type == NGHTTP2_SETTINGS)
		h->has_settings = true;
	else if (h->ops != NULL)
		request_frame(h, f);
	else
		ping_frame(h, f);
	return proceed(h);
}

/* nghttp2 reports a violation of the protocol by sending GOAWAY. */
static int
on_frame_sent(nghttp2_session *s, const nghttp2_frame *f, void *arg)
{
	(void)s;
	if (f->hd.type == NGHTTP2_GOAWAY)
		protocol_error(arg,
		    nghttp2_http2_strerror(f->goaway.error_code));
	return 0;
}

static int
on_frame_not_sent(nghttp2_session *s, const nghttp2_frame *f, int error,
    void *arg)
{
	struct h2	*h = arg;

	(void)s;
	if (f->hd.type == NGHTTP2_HEADERS) {
		h->unprocessed = true;
		fail(h, "http2: %s", nghttp2_strerror(error));
	}
	return 0;
}

/* A stream that a GOAWAY excludes is closed as refused. */
static int
on_stream_closed(nghttp2_session *s, int32_t stream, uint32_t code, void *arg)
{
	struct h2	*h = arg;

	(void)s;
	(void)stream;
	if (code == NGHTTP2_REFUSED_STREAM || code == NGHTTP2_HTTP_1_1_REQUIRED)
		h->unprocessed = true;
	fail(h, "stream error: %s", nghttp2_http2_strerror(code));
	return 0;
}

static ssize_t
read_request_body(nghttp2_session *s, int32_t stream, uint8_t *buf, size_t n,
    uint32_t *flags, nghttp2_data_source *source, void *arg)
{
	struct rbuf	*unsent = source->ptr;

	(void)s;
	(void)stream;
	(void)arg;
	if (n >= unsent->n) {
		n = unsent->n;
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	}
	memcpy(buf, rb_bytes(unsent, n), n);
	return (ssize_t)n;
}

static void
must(int rc)
{
	if (rc < 0)
		fatalx("nghttp2: %s", nghttp2_strerror(rc));
}

static nghttp2_session_callbacks *
callbacks_new(void)
{
	nghttp2_session_callbacks	*c;

	must(nghttp2_session_callbacks_new(&c));
	nghttp2_session_callbacks_set_on_begin_frame_callback(c,
	    on_begin_frame);
	nghttp2_session_callbacks_set_on_header_callback(c, on_field);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(c, on_body);
	nghttp2_session_callbacks_set_on_frame_recv_callback(c, on_frame);
	nghttp2_session_callbacks_set_on_frame_send_callback(c, on_frame_sent);
	nghttp2_session_callbacks_set_on_frame_not_send_callback(c,
	    on_frame_not_sent);
	nghttp2_session_callbacks_set_on_stream_close_callback(c,
	    on_stream_closed);
	return c;
}

static void
session_start(struct h2 *h)
{
	static const nghttp2_settings_entry	 no_push = {
		NGHTTP2_SETTINGS_ENABLE_PUSH, 0
	};
	nghttp2_session_callbacks		*callbacks = callbacks_new();
	nghttp2_option				*option;

	memset(h, 0, sizeof(*h));
	must(nghttp2_option_new(&option));
	/*
	 * The status decides a check, as in Consul, even if the response has
	 * a wrong Content-Length or a field that HTTP/2 forbids.
	 */
	nghttp2_option_set_no_http_messaging(option, 1);
	must(nghttp2_session_client_new2(&h->session, callbacks, h, option));
	nghttp2_option_del(option);
	nghttp2_session_callbacks_del(callbacks);
	must(nghttp2_submit_settings(h->session, NGHTTP2_FLAG_NONE, &no_push,
	    1));
}

static void
flush(struct h2 *h, struct wbuf *out)
{
	const uint8_t	*p;
	ssize_t		 n;

	while ((n = nghttp2_session_mem_send(h->session, &p)) > 0)
		wb_bytes(out, p, (size_t)n);
	if (n < 0)
		protocol_error(h, nghttp2_strerror((int)n));
}

/*
 * nghttp2 copies both strings, and converts the name to lower case.  HTTP/1
 * ignores white space around a value, but HTTP/2 forbids it.
 */
static nghttp2_nv
pair(const char *name, const char *value)
{
	size_t	 len;

	value += strspn(value, " \t");
	len = strlen(value);
	while (len > 0 && (value[len - 1] == ' ' || value[len - 1] == '\t'))
		len--;
	return (nghttp2_nv){ (uint8_t *)(uintptr_t)name,
	    (uint8_t *)(uintptr_t)value, strlen(name), len,
	    NGHTTP2_NV_FLAG_NONE };
}

void
h2_request(struct h2 *h, const struct request *r, const struct h2_ops *ops,
    void *arg, struct wbuf *out)
{
	nghttp2_data_provider	 body = { { .ptr = &h->unsent },
				    read_request_body };
	nghttp2_nv		*nv = xcalloc(r->nfields + 4, sizeof(*nv));
	size_t			 i, n = 0;

	session_start(h);
	h->ops = ops;
	h->arg = arg;
	rb_init(&h->unsent, r->body, r->body_len);
	nv[n++] = pair(":method", r->method);
	nv[n++] = pair(":scheme", r->tls ? "https" : "http");
	nv[n++] = pair(":authority", r->authority);
	nv[n++] = pair(":path", r->path);
	for (i = 0; i < r->nfields; i++)
		nv[n++] = pair(r->fields[i].name, r->fields[i].value);
	must(nghttp2_submit_request(h->session, NULL, nv, n,
	    r->body_len > 0 ? &body : NULL, NULL));
	free(nv);
	flush(h, out);
}

void
h2_ping(struct h2 *h, struct wbuf *out)
{
	session_start(h);
	must(nghttp2_submit_ping(h->session, NGHTTP2_FLAG_NONE, ping_data));
	flush(h, out);
}

void
h2_feed(struct h2 *h, const uint8_t *p, size_t n, struct wbuf *out)
{
	ssize_t	 rc;

	if (h->state != H2_WAITING)
		return;
	if ((rc = nghttp2_session_mem_recv(h->session, p, n)) < 0)
		protocol_error(h, nghttp2_strerror((int)rc));
	if (h->state == H2_WAITING)
		flush(h, out);
}

void
h2_clear(struct h2 *h)
{
	nghttp2_session_del(h->session);
	free(h->response.location);
	memset(h, 0, sizeof(*h));
}
