/*
 * HTTP over a connected socket.  See dialed.h.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "discoctl/lib/dialed.h"

static void
on_body(const uint8_t *data, size_t len, void *arg)
{
	wb_bytes(arg, data, len);
}

static int
send_request(int fd, const struct dialed_request *q)
{
	const struct curl_slist	*headers = q->headers;
	struct wbuf		 head;
	int			 rc;

	wb_init(&head, 0);
	wb_printf(&head, "%s %s HTTP/1.1\r\nHost: localhost\r\n", q->method,
	    q->path);
	if (q->len > 0)
		wb_printf(&head, "Content-Length: %zu\r\n", q->len);
	for (; headers != NULL; headers = headers->next)
		/* For libcurl, a name without a value removes the field. */
		if (strstr(headers->data, ": ") != NULL)
			wb_printf(&head, "%s\r\n", headers->data);
	wb_str(&head, "\r\n");
	if (q->len > 0)
		wb_bytes(&head, q->body, q->len);
	rc = fd_write_all(fd, head.p, head.len);
	wb_free(&head);
	return rc;
}

const char *
dialed_send(int fd, const struct dialed_request *q, struct h1 *parser,
    struct wbuf *body)
{
	uint8_t	buf[16384];
	ssize_t	n;

	if (send_request(fd, q) == -1)
		return strerror(errno);
	while (parser->state != H1_DONE && parser->state != H1_BAD) {
		if ((n = read(fd, buf, sizeof(buf))) > 0)
			h1_feed(parser, buf, (size_t)n, on_body, body);
		else if (n == 0)
			h1_eof(parser);
		else if (errno != EINTR)
			return strerror(errno);
		if (body->err)
			return "the response is too large";
	}
	return parser->state == H1_DONE ? NULL : parser->error;
}
