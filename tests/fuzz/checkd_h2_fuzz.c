/*
 * checkd/h2: frames of HTTP/2 servers, in pieces of any size, in reply to a
 * PING or a request.  What the client sends stays small, and a body comes only
 * after a status.
 */
#include <stdlib.h>

#include "checkd/h2.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
on_body(const uint8_t *p, size_t n, void *arg)
{
	const struct h2	*h = arg;

	if (p == NULL || n == 0 || !h->response.complete)
		abort();
}

static void
feed(bool ping, const uint8_t *p, size_t n, size_t piece)
{
	static const struct h2_ops	 ops = { .body = on_body };
	static const struct request	 post = {
		.method = "POST", .authority = "web", .path = "/",
		.body = "body", .body_len = 4
	};
	struct wbuf			 out;
	struct h2			 h;
	size_t				 k;

	wb_init(&out, 65536 + n);
	if (ping)
		h2_ping(&h, &out);
	else
		h2_request(&h, &post, &ops, &h, &out);
	for (; n > 0; p += k, n -= k) {
		k = n < piece ? n : piece;
		h2_feed(&h, p, k, &out);
	}
	if (out.err || (h.state == H2_FAILED && h.error[0] == '\0'))
		abort();
	if (!ping && h.state == H2_DONE && !h.response.complete)
		abort();
	if (h.response.complete &&
	    (h.response.code < 200 || h.response.code > 999))
		abort();
	h2_clear(&h);
	wb_free(&out);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	size_t	 piece;

	if (n < 1)
		return 0;
	piece = *p < 128 ? *p % 11u + 1 : n;
	feed(true, p + 1, n - 1, piece);
	feed(false, p + 1, n - 1, piece);
	return 0;
}
