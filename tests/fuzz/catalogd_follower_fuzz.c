/*
 * A connection from a Consul server to a follower: the parser of requests and
 * responses, and the core behind it.  What is read must be written back alike.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/follower/core.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
write_back(const struct consul_request *q)
{
	struct consul_request	again;
	struct wbuf		w;
	struct rbuf		r;

	wb_init(&w, 0);
	consul_request_put(&w, q);
	if (q->type == CONSUL_SNAPSHOT && q->len > 0)
		wb_bytes(&w, q->data, q->len);
	rb_init(&r, w.p, w.len);
	consul_request_get(&r, &again);
	if (q->type <= CONSUL_SNAPSHOT && (!rb_done(&r) ||
	    again.len != q->len ||
	    again.term != q->term || again.index != q->index))
		abort();
	wb_free(&w);
}

static void
check_log(const struct consul_copy *c)
{
	if (c->tail.index != c->snapshot.index + c->n ||
	    c->tail.term != copy_term(c, c->tail.index) ||
	    c->tail.term > c->term)
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	const struct follower_position	 heir = {
		.id = "b", .address = "b:1", .consul = true, .welcome = true
	};
	struct consul_copy		 copy = { 0 };
	struct follower_core		*f = malloc(sizeof(*f));
	struct consul_request		 q;
	struct consul_response		 a;
	struct wbuf			 room = { 0 };
	struct rbuf			 r;
	uint64_t			 now = 1;
	const char			*to;

	if (f == NULL)
		abort();
	follower_core_init(f, "a", "a:1", 1000, &copy, 1);
	rb_init(&r, p, n);
	for (consul_request_get(&r, &q); rb_ok(&r); consul_request_get(&r,
	    &q)) {
		write_back(&q);
		if (q.type != CONSUL_TIMEOUT_NOW)
			follower_core_receive(f, &q, now += 100, &a);
		check_log(&f->log);
	}
	(void)follower_release_obstacle(f, &copy.tail, &heir, 1);

	/* The same bytes are the responses to the caretaker. */
	rb_init(&r, p, n);
	consul_response_get(&r, &a);
	for (int step = 0; step < 12; step++) {
		caretaker_review(f, &heir, 1, now += 400);
		if ((to = caretaker_next(f, now, &q, &room)) != NULL)
			caretaker_response(f, to, f->log.term, &a, now);
		check_log(&f->log);
	}
	wb_free(&room);
	follower_core_clear(f);
	free(f);
	return 0;
}
