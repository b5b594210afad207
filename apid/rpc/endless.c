/*
 * A response without an end; see endless.h.
 */
#include "apid/rpc/endless.h"

#include <string.h>

#include "apid/http/reply.h"
#include "apid/rpc/authz.h"

size_t
endless_backlog(const struct endless *f)
{
	return f->out.len - f->sent;
}

static ssize_t
give(struct request *r, void *buf, size_t max)
{
	struct endless	*f = r->state;
	size_t		 n = endless_backlog(f);

	if (f->ended)
		return -1;
	if (n > max)
		n = max;
	if (n == 0)
		return 0;
	memcpy(buf, f->out.p + f->sent, n);
	f->sent += n;
	if (f->sent == f->out.len) {
		wb_reset(&f->out);
		f->sent = 0;
	}
	return (ssize_t)n;
}

static void
endless_end(void *arg)
{
	struct endless	*f = arg;

	f->ended = true;
	request_more(f->r);
}

/* The client left.  While nothing is sent, the library would not notice. */
static void
on_hangup(struct ev_io *io, int fd, int events, void *arg)
{
	(void)fd;
	(void)events;
	ev_io_set(io, 0);
	endless_end(arg);
}

void
endless_start(struct endless *f, struct request *r)
{
	const union MHD_ConnectionInfo	*info;

	f->r = r;
	wb_init(&f->out, 0);
	r->give = give;
	/* A socket can have one watch.  This ends that of a suspended request. */
	reply_empty(r, 200);
	info = MHD_get_connection_info(r->conn,
	    MHD_CONNECTION_INFO_CONNECTION_FD);
	if (info != NULL) {
		f->hangup = ev_io_new(r->apid->ev, info->connect_fd, on_hangup,
		    f);
		ev_io_set(f->hangup, EV_HANGUP);
	}
	if (r->apid->http.acl)
		f->authz = authz_watch_new(r, endless_end, f);
}

void
endless_clear(struct endless *f)
{
	ev_io_free(f->hangup);
	authz_watch_free(f->authz);
	wb_free(&f->out);
}
