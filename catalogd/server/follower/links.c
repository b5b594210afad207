/*
 * The connections of a follower.  See links.h.
 *
 * A connection is paused while its request is unanswered, so pipelined requests
 * wait in the kernel and get their responses in order.
 */
#include <bsd/sys/queue.h>

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/follower/links.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/stream.h"

#define ACCEPTED_MAX	64		/* A Consul server keeps about five. */
#define UNSENT_MAX	(1u << 20)	/* bytes of responses */
#define REQUEST_MAX	((size_t)CONSUL_SNAPSHOT_MAX + CONSUL_MESSAGE_MAX)
#define RESPONSE_MAX	65536
#define CALL_MS		10000
#define BYTES_PER_MS	256		/* A longer request gets more time. */
#define IDLE_MS		2000
#define WARN_MS		60000		/* between lines about bad requests */

struct link {
	TAILQ_ENTRY(link)	 entry;
	struct links		*links;
	struct stream		*stream;	/* NULL while it is dialed */
	char			*address;
	uint32_t		 dial;		/* 0 if it was accepted */
	bool			 calling;
	enum link_verdict	 verdict;	/* on its last request */
	enum consul_rpc		 type;		/* of that request or call */
	uint64_t		 term;		/* of the call */
	struct wbuf		 unsent;
};

struct links {
	struct ev		*ev;
	struct links_ops	 ops;
	/* The one that was served longest ago comes first. */
	TAILQ_HEAD(, link)	 all;
	size_t			 accepted;
	uint32_t		 dials;
	uint64_t		 warn_ms;
};

static struct link *
link_new(struct links *ls, const char *address)
{
	struct link	*l = xcalloc(1, sizeof(*l));

	l->links = ls;
	l->address = xstrdup(address);
	wb_init(&l->unsent, 0);
	TAILQ_INSERT_TAIL(&ls->all, l, entry);
	return l;
}

static void
link_free(struct link *l)
{
	TAILQ_REMOVE(&l->links->all, l, entry);
	l->links->accepted -= l->dial == 0;
	stream_free(l->stream);
	wb_free(&l->unsent);
	free(l->address);
	free(l);
}

static void
link_fail(struct link *l)
{
	const struct links_ops	*ops = &l->links->ops;

	if (l->calling)
		(void)ops->response(l->address, l->type, l->term, NULL,
		    ops->arg);
	link_free(l);
}

static void
link_send(struct link *l)
{
	stream_write(l->stream, l->unsent.p, l->unsent.len);
	wb_free(&l->unsent);
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	(void)s;
	(void)why;
	link_fail(arg);
}

/* ---- accepted connections ---- */

static void
reject(struct link *l, const char *why)
{
	struct links	*ls = l->links;

	if (ev_now(ls->ev) >= ls->warn_ms) {
		ls->warn_ms = ev_now(ls->ev) + WARN_MS;
		log_warnx("follower: closing the Raft connection from %s: %s",
		    l->address, why);
	}
	link_free(l);
}

static size_t
on_request(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct link		*l = arg;
	struct links		*ls = l->links;
	struct consul_request	 q;
	struct consul_response	 a;
	struct rbuf		 r;

	rb_init(&r, p, n);
	consul_request_get(&r, &q);
	if (r.more)
		return 0;
	if (!rb_ok(&r) || stream_queued(s) > UNSENT_MAX) {
		reject(l, str_or(r.err, "it does not read the responses"));
		return n;
	}
	l->type = q.type;
	l->verdict = ls->ops.request(&q, &a, ls->ops.arg);
	if (l->verdict == LINK_CLOSE) {
		link_free(l);
		return n;
	}
	if (l->verdict != LINK_RESPOND)
		stream_pause(s);
	if (l->verdict == LINK_LATER)
		return 0;
	if (l->verdict != LINK_RELAY)
		consul_response_put(&l->unsent, q.type, &a);
	if (l->verdict == LINK_RESPOND)
		link_send(l);
	TAILQ_REMOVE(&ls->all, l, entry);
	TAILQ_INSERT_TAIL(&ls->all, l, entry);
	return n - r.n;
}

void
links_accept(struct links *ls, int fd, const char *from)
{
	static const struct stream_ops	 ops = {
		.data = on_request, .closed = on_closed
	};
	struct link			*l = TAILQ_FIRST(&ls->all);

	if (ls->accepted == ACCEPTED_MAX) {
		while (l->dial != 0)
			l = TAILQ_NEXT(l, entry);
		link_free(l);
	}
	l = link_new(ls, from);
	ls->accepted++;
	l->stream = stream_new(ls->ev, fd, &ops, l);
	stream_limit(l->stream, REQUEST_MAX);
}

static void
link_resume(struct link *l)
{
	if (l->unsent.len > 0)
		link_send(l);
	l->verdict = LINK_RESPOND;
	stream_resume(l->stream);
}

void
links_resume(struct links *ls)
{
	struct link	*l;

	TAILQ_FOREACH(l, &ls->all, entry)
		if (l->stream != NULL && l->verdict != LINK_RELAY)
			link_resume(l);
}

void
links_end_relay(struct links *ls, bool ok)
{
	const struct consul_response	 a = { .failed = !ok };
	struct link			*l;

	TAILQ_FOREACH(l, &ls->all, entry)
		if (l->verdict == LINK_RELAY) {
			consul_response_put(&l->unsent, l->type, &a);
			link_resume(l);
		}
}

/* ---- calls ---- */

static size_t
on_response(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct link		*l = arg;
	const struct links_ops	*ops = &l->links->ops;
	struct consul_response	 a;
	struct rbuf		 r;

	rb_init(&r, p, n);
	consul_response_get(&r, &a);
	if (r.more)
		return 0;
	if (!rb_done(&r) || !l->calling) {
		link_fail(l);
		return n;
	}
	/* The callback may use this connection for its next call. */
	l->calling = false;
	stream_deadline(s, IDLE_MS);
	if (ops->response(l->address, l->type, l->term, &a, ops->arg))
		return n;
	l->calling = true;
	stream_deadline(s, 0);
	stream_pause(s);
	return 0;
}

static void
send_call(struct link *l)
{
	stream_deadline(l->stream, CALL_MS + l->unsent.len / BYTES_PER_MS);
	link_send(l);
}

void
links_call(struct links *ls, const char *address,
    const struct consul_request *q)
{
	struct link	*l;

	TAILQ_FOREACH(l, &ls->all, entry)
		if (l->dial != 0 && !l->calling &&
		    strcmp(l->address, address) == 0)
			break;
	if (l == NULL) {
		l = link_new(ls, address);
		l->dial = LINKS_DIAL | (++ls->dials & (LINKS_DIAL - 1));
		ls->ops.dial(l->dial, address, ls->ops.arg);
	}
	l->calling = true;
	l->type = q->type;
	l->term = q->term;
	consul_request_put(&l->unsent, q);
	if (q->type == CONSUL_SNAPSHOT && q->len > 0)
		wb_bytes(&l->unsent, q->data, q->len);
	if (l->stream != NULL)
		send_call(l);
}

void
links_dialed(struct links *ls, uint32_t id, int fd)
{
	static const struct stream_ops	 ops = {
		.data = on_response, .closed = on_closed
	};
	struct link			*l, *next;

	TAILQ_FOREACH_SAFE(l, &ls->all, entry, next) {
		if (l->stream != NULL || (id != 0 && l->dial != id))
			continue;
		if (fd == -1) {
			link_fail(l);
			continue;
		}
		l->stream = stream_new(ls->ev, fd, &ops, l);
		stream_limit(l->stream, RESPONSE_MAX);
		send_call(l);
		return;
	}
	if (fd != -1)
		close(fd);
}

struct links *
links_new(struct ev *ev, const struct links_ops *ops)
{
	struct links	*ls = xcalloc(1, sizeof(*ls));

	ls->ev = ev;
	ls->ops = *ops;
	TAILQ_INIT(&ls->all);
	return ls;
}

void
links_free(struct links *ls)
{
	struct link	*l, *next;

	TAILQ_FOREACH_SAFE(l, &ls->all, entry, next)
		link_free(l);
	free(ls);
}
