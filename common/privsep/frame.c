/*
 * Frames to messages.  Pure; the bytes come from our own processes, but are
 * checked as if they did not.
 */
#include <string.h>
#include <unistd.h>

#include "common/privsep/frame.h"
#include "common/base/refbuf.h"
#include "common/base/util.h"

/* A buffer that grew beyond this for one large message is given back. */
#define FRAME_KEEP 4096

void
frames_init(struct frames *f, enum proc self, enum proc peer)
{
	memset(f, 0, sizeof(*f));
	f->self = self;
	f->peer = peer;
	f->usual.fd = f->bulk.fd = -1;
	wb_init(&f->in, 0);
	wb_init(&f->usual.body, 0);
	wb_init(&f->bulk.body, 0);
}

void
frames_clear(struct frames *f)
{
	while (f->nfds > 0)
		close(f->fds[--f->nfds]);
	if (f->usual.fd != -1)
		close(f->usual.fd);
	f->usual.fd = -1;
	wb_free(&f->in);
	wb_free(&f->usual.body);
	wb_free(&f->bulk.body);
}

static int
bad(struct frames *f, const char *why)
{
	f->err = why;
	return -1;
}

int
frames_fd(struct frames *f, int fd)
{
	if (f->nfds == FRAME_FDS) {
		close(fd);
		return bad(f, "too many descriptors");
	}
	f->fds[f->nfds++] = fd;
	return 0;
}

static int
take_fd(struct frames *f)
{
	int	fd = f->fds[0];

	memmove(f->fds, f->fds + 1, --f->nfds * sizeof(f->fds[0]));
	return fd;
}

static void
give_back(struct wbuf *b)
{
	if (b->cap > FRAME_KEEP) {
		wb_free(b);
		wb_init(b, 0);
	} else
		wb_reset(b);
}

static struct chunked *
chunked_of(struct frames *f, const struct frame_head *h)
{
	return (h->flags & IPC_BULK) != 0 ? &f->bulk : &f->usual;
}

/* What a header alone can be refused for. */
static int
check_head(struct frames *f, const struct frame_head *h)
{
	const struct chunked	*c = chunked_of(f, h);
	size_t			 len = h->len;
	const char		*why;

	if (h->len > IPC_CHUNK)
		return bad(f, "frame too long");
	if ((h->flags & ~(uint32_t)(IPC_MORE | IPC_FD | IPC_BULK)) != 0)
		return bad(f, "unknown frame flag");
	if (h->type >= IMSG_MAX_)
		return bad(f, "unknown message type");
	if (c == &f->bulk && h->type != IMSG_ANSWER)
		return bad(f, "bulk frame outside an answer");
	if (c->active) {
		if (h->type != c->first.type || h->id != c->first.id)
			return bad(f, "message inside another");
		if (h->flags & IPC_FD)
			return bad(f, "descriptor inside a message");
		len += c->body.len;
	}
	if ((h->flags & IPC_MORE) && h->len == 0)
		return bad(f, "empty chunk");
	/* With more to come, only "too long" and "not allowed" can be said. */
	if (h->flags & IPC_MORE)
		len++;
	switch (imsg_check((enum imsg_type)h->type, f->peer, f->self, len,
	    c->active ? c->fd != -1 : (h->flags & IPC_FD) != 0, &why)) {
	case IMSG_CHECK_OK:
		return 0;
	case IMSG_CHECK_TOO_SHORT:
		return (h->flags & IPC_MORE) ? 0 : bad(f, why);
	default:
		return bad(f, why);
	}
}

/* A whole frame with a good header: -1, 0, 1 as frames_feed(). */
static int
on_frame(struct frames *f, const struct frame_head *h, const uint8_t *p,
    frame_fn *fn, void *arg)
{
	struct chunked	*c = chunked_of(f, h);
	struct imsg	 m = { .type = (enum imsg_type)h->type, .id = h->id,
			    .body = p, .len = h->len, .fd = -1 };
	bool		 go_on;

	if (h->flags & IPC_FD) {
		if (f->nfds > 0)
			m.fd = take_fd(f);
		else if (f->lost > 0)
			f->lost--;
		else
			return bad(f, "descriptor missing");
	}
	if (!c->active && (h->flags & IPC_MORE) == 0)
		return fn(&m, arg) ? 0 : 1;

	if (!c->active) {
		c->active = true;
		c->first = *h;
		c->fd = m.fd;
	}
	wb_bytes(&c->body, p, h->len);
	if (h->flags & IPC_MORE)
		return 0;
	m.body = c->body.p;
	m.len = c->body.len;
	m.fd = c->fd;
	c->fd = -1;
	c->active = false;
	if (c == &f->bulk) {
		m.shared = shared_new(&c->body);
		m.body = m.shared->p;
	}
	go_on = fn(&m, arg);
	shared_drop(m.shared);
	if (!go_on)
		return 1;
	give_back(&c->body);
	return 0;
}

/* Whole frames at the front of p; how many bytes they took in *used. */
static int
feed_frames(struct frames *f, const uint8_t *p, size_t n, size_t *used,
    frame_fn *fn, void *arg)
{
	struct frame_head	h;
	size_t			off = 0;
	int			rc = 0;

	while (n - off >= sizeof(h)) {
		memcpy(&h, p + off, sizeof(h));
		if ((rc = check_head(f, &h)) != 0)
			return rc;
		if (n - off - sizeof(h) < h.len)
			break;
		rc = on_frame(f, &h, p + off + sizeof(h), fn, arg);
		if (rc != 0)
			return rc;
		off += sizeof(h) + h.len;
	}
	*used = off;
	return 0;
}

int
frames_feed(struct frames *f, const uint8_t *p, size_t n, frame_fn *fn,
    void *arg)
{
	size_t	used = 0;
	int	rc;

	if (f->in.len == 0) {
		if ((rc = feed_frames(f, p, n, &used, fn, arg)) != 0)
			return rc;
		wb_bytes(&f->in, p + used, n - used);
	} else {
		wb_bytes(&f->in, p, n);
		rc = feed_frames(f, f->in.p, f->in.len, &used, fn, arg);
		if (rc != 0)
			return rc;
		memmove(f->in.p, f->in.p + used, f->in.len - used);
		f->in.len -= used;
	}
	if (f->in.len == 0) {
		give_back(&f->in);
		if (f->nfds > 0)
			return bad(f, "descriptor without a frame");
	}
	return 0;
}
