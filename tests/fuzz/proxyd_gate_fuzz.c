/*
 * Any bytes from a caller and from the application, through the gate of an
 * exposed path.  An HTTP/1 application gets at most one request, which has that
 * path, no upgrade and no more body than it declares.  An HTTP/2 application
 * gets at most one stream, with that path.
 *
 * The first byte is the size of each read.  A caller's bytes end at "\n---\n".
 */
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/proxy/gate.h"

#define PATH		"/up"
#define SEPARATOR	"\n---\n"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
require(bool ok)
{
	if (!ok)
		abort();
}

static void
check_http1(const struct wbuf *sent)
{
	const uint8_t	*end = memmem(sent->p, sent->len, "\r\n\r\n", 4);
	char		*head, *target, *length;
	size_t		 body;

	require(end != NULL);
	body = sent->len - (size_t)(end + 4 - sent->p);
	head = xmemdup_str(sent->p, (size_t)(end - sent->p));
	target = head + strcspn(head, " ");
	require(strncmp(target, " " PATH " ", strlen(PATH) + 2) == 0 ||
	    strncmp(target, " " PATH "?", strlen(PATH) + 2) == 0);
	for (const char *p = head; (p = strchr(p + 1, '\n')) != NULL;)
		require(p[-1] == '\r' && p[1] != ' ' && p[1] != '\t');
	require(strcasestr(head, "\nupgrade:") == NULL &&
	    strcasestr(head, "\ntransfer-encoding:") == NULL);
	length = strcasestr(head, "\ncontent-length:");
	require(body == (length == NULL ? 0 :
	    strtoul(strchr(length, ':') + 1, NULL, 10)));
	free(head);
}

static int
on_field(nghttp2_session *session, const nghttp2_frame *frame,
    const uint8_t *name, size_t name_len, const uint8_t *value,
    size_t value_len, uint8_t flags, void *arg)
{
	(void)session;
	(void)name_len;
	(void)flags;
	(void)arg;
	require(frame->hd.stream_id == 1);
	if (strcmp((const char *)name, ":path") == 0)
		require(strncmp((const char *)value, PATH, strlen(PATH)) == 0 &&
		    (value_len == strlen(PATH) || value[strlen(PATH)] == '?'));
	return 0;
}

static void
check_http2(const struct wbuf *sent)
{
	nghttp2_session_callbacks	*callbacks;
	nghttp2_session			*app;

	require(nghttp2_session_callbacks_new(&callbacks) == 0);
	nghttp2_session_callbacks_set_on_header_callback(callbacks, on_field);
	require(nghttp2_session_server_new(&app, callbacks, NULL) == 0);
	(void)nghttp2_session_mem_recv(app, sent->p, sent->len);
	nghttp2_session_del(app);
	nghttp2_session_callbacks_del(callbacks);
}

static void
feed(struct gate *gate, void (*to)(struct gate *, const uint8_t *, size_t),
    const uint8_t *p, size_t n, size_t step)
{
	for (size_t at = 0; at < n; at += step)
		to(gate, p + at, n - at < step ? n - at : step);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t	*rest;
	struct gate	*gate;
	size_t		 step, asked;

	if (size <= GATE_FIRST_BYTES)
		return 0;
	step = (size_t)*data++ + 1;
	size--;
	rest = memmem(data, size, SEPARATOR, strlen(SEPARATOR));
	asked = rest != NULL ? (size_t)(rest - data) : size;
	gate = gate_new(PATH, true, data);
	feed(gate, gate->ops->from_caller, data, asked, step);
	if (rest != NULL)
		feed(gate, gate->ops->from_app, rest + strlen(SEPARATOR),
		    size - asked - strlen(SEPARATOR), step);
	gate->ops->app_closed(gate);
	if (gate->to_app.len > 0 && memcmp(data, "PRI ", GATE_FIRST_BYTES) == 0)
		check_http2(&gate->to_app);
	else if (gate->to_app.len > 0)
		check_http1(&gate->to_app);
	gate_free(gate);
	return 0;
}
