/*
 * Connections, plain and with TLS (secure.c), on the loop.
 *
 * Happy path: dial, handshake, up(), what is sent is sent, data() until the
 * probe has enough and frees it.  Failures: no connection, no handshake (a
 * certificate that is not trusted), an error or the end while it lasts; each
 * is one down().
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "checkd/conn.h"
#include "checkd/outcome.h"
#include "common/base/util.h"
#include "common/base/buf.h"

#define READ_MAX	16384
#define READS_PER_TURN	8	/* so that a flood does not stop the rest */
#define OUT_MAX		(1u << 20)
#define ERROR_MAX	512

struct conn {
	struct net		*net;
	const struct msg_check	*check;		/* of this node, or NULL */
	struct dial		*dial;
	bool			 begun, up;
	int			 fd;
	uint16_t		 port;
	struct secure		*secure;	/* NULL without TLS */
	struct poll_item	 item;
	struct wbuf		 out;
	size_t			 sent;
	const struct conn_ops	*ops;
	void			*arg;
	bool			 busy, gone;	/* freed while it is in use */
};

/* ---- life ---- */

void
conn_free(struct conn *c)
{
	if (c == NULL)
		return;
	dial_cancel(c->dial);
	c->dial = NULL;
	poller_forget(&c->item);
	secure_free(c->secure);
	c->secure = NULL;
	if (c->fd != -1)
		close(c->fd);
	c->fd = -1;
	c->gone = true;
	if (c->busy)
		return;
	wb_free(&c->out);
	free(c);
}

static void
down(struct conn *c, const char *error)
{
	c->ops->down(error, c->arg);
}

/* ---- bytes ---- */

static enum io
write_some(struct conn *c, size_t *n, int *want)
{
	const uint8_t	*p = c->out.p + c->sent;
	size_t		 left = c->out.len - c->sent;
	ssize_t		 k;

	if (c->secure != NULL)
		return secure_write(c->secure, p, left, n, want);
	if ((k = send(c->fd, p, left, MSG_NOSIGNAL)) >= 0) {
		*n = (size_t)k;
		return IO_OK;
	}
	*want |= EV_WRITE;
	return errno == EAGAIN || errno == EINTR ? IO_AGAIN : IO_ERROR;
}

static enum io
read_some(struct conn *c, uint8_t *buf, size_t len, size_t *n, int *want)
{
	ssize_t	 k;

	if (c->secure != NULL)
		return secure_read(c->secure, buf, len, n, want);
	if ((k = recv(c->fd, buf, len, 0)) > 0) {
		*n = (size_t)k;
		return IO_OK;
	}
	if (k == 0)
		return IO_END;
	*want |= EV_READ;
	return errno == EAGAIN || errno == EINTR ? IO_AGAIN : IO_ERROR;
}

static void
io_failed(struct conn *c, const char *what)
{
	char	 buf[ERROR_MAX], text[128];

	if (c->secure != NULL) {
		down(c, secure_error(c->secure, buf, sizeof(buf)));
		return;
	}
	(void)snprintf(buf, sizeof(buf), "%s: %s", what,
	    error_text(errno, text, sizeof(text)));
	down(c, buf);
}

/* 0: go on, -1: it is over. */
static int
handshake(struct conn *c, int *want)
{
	char	 buf[ERROR_MAX];

	switch (secure_handshake(c->secure, want)) {
	case IO_OK:
		c->up = true;
		c->ops->up(c->arg);
		return c->gone ? -1 : 0;
	case IO_AGAIN:
		return 0;
	case IO_END:
	case IO_ERROR:
		break;
	}
	down(c, secure_error(c->secure, buf, sizeof(buf)));
	return -1;
}

static int
write_out(struct conn *c, int *want)
{
	size_t	 n = 0;
	int	 rc = IO_OK;

	while (c->sent < c->out.len) {
		if ((rc = write_some(c, &n, want)) != IO_OK)
			break;
		c->sent += n;
	}
	if (c->sent == c->out.len) {
		wb_reset(&c->out);
		c->sent = 0;
	}
	if (rc != IO_ERROR && rc != IO_END)
		return 0;
	/* A server may answer and close before it has read all. */
	wb_reset(&c->out);
	c->sent = 0;
	return 0;
}

static int
read_in(struct conn *c, int *want)
{
	uint8_t	 buf[READ_MAX];
	size_t	 n = 0;
	int	 i, rc = IO_OK;

	for (i = 0; i < READS_PER_TURN && rc == IO_OK; i++) {
		rc = read_some(c, buf, sizeof(buf), &n, want);
		if (rc == IO_OK) {
			c->ops->data(buf, n, c->arg);
			if (c->gone)
				return -1;
			/* Less than it could have been: that was all. */
			if (c->secure == NULL && n < sizeof(buf)) {
				*want |= EV_READ;
				return 0;
			}
		}
	}
	switch (rc) {
	case IO_END:
		down(c, NULL);
		return -1;
	case IO_ERROR:
		io_failed(c, "read");
		return -1;
	}
	*want |= EV_READ;
	/* What has been read already wakes nobody: come back at once. */
	if (rc == IO_OK && c->secure != NULL && secure_pending(c->secure))
		*want |= EV_WRITE;
	return 0;
}

static void
turn(struct conn *c, bool readable)
{
	int	 want = 0;

	if (c->gone)
		return;
	if (!c->up && handshake(c, &want) == -1)
		return;
	if (c->up && write_out(c, &want) == -1)
		return;
	if (c->up && (readable || c->secure != NULL)) {
		if (read_in(c, &want) == -1)
			return;
		/* What data() has sent. */
		if (c->out.len > 0 && write_out(c, &want) == -1)
			return;
	} else if (c->up)
		want |= EV_READ;
	poller_set(c->net->poller, &c->item, c->fd, want);
}

static void
begin(struct conn *c)
{
	if (c->secure == NULL) {
		c->up = true;
		c->ops->up(c->arg);
	} else if (secure_start(c->secure, c->net->trust, c->fd) == -1)
		down(c, "tls: invalid server name, or out of memory");
}

static void
on_io(void *arg)
{
	struct conn	*c = arg;
	bool		 first = !c->begun;

	c->busy = c->begun = true;
	if (first)
		begin(c);
	turn(c, !first);
	c->busy = false;
	if (c->gone)
		conn_free(c);
}

static void
on_dial(int fd, enum dial_result result, const char *error, void *arg)
{
	struct conn	*c = arg;

	c->dial = NULL;
	if (c->net->dialed != NULL && c->check != NULL && result != DIAL_FAILED)
		c->net->dialed(c->check, c->port, fd, result == DIAL_AT_ONCE,
		    c->net->dialed_arg);
	if (fd == -1) {
		down(c, error);
		return;
	}
	c->fd = fd;
	poller_queue(c->net->poller, &c->item);
}

/* ---- for probes ---- */

struct wbuf *
conn_output(struct conn *c)
{
	return &c->out;
}

bool
conn_connected(const struct conn *c)
{
	return c->fd != -1;
}

bool
conn_is_h2(const struct conn *c)
{
	return c->secure != NULL && secure_is_h2(c->secure);
}

bool
conn_alpn_refused(const struct conn *c)
{
	return c->secure != NULL && secure_alpn_refused(c->secure);
}

bool
conn_dialling(const struct conn *c, char *text, size_t len)
{
	if (c->dial == NULL)
		return false;
	(void)dial_timeout(c->dial, text, len);
	return true;
}

struct conn *
conn_start(struct net *net, const struct msg_check *check,
    const struct target *t, const struct secure_options *tls,
    const struct conn_ops *ops, void *arg)
{
	struct conn	*c = xcalloc(1, sizeof(*c));

	c->net = net;
	c->check = net->external ? NULL : check;
	c->fd = -1;
	c->port = t->port;
	if (t->tls)
		c->secure = secure_new(t->host, tls);
	c->ops = ops;
	c->arg = arg;
	poller_item_init(&c->item, str_or(t->owner, DIAL_NO_OWNER), on_io, c);
	wb_init(&c->out, OUT_MAX);
	c->dial = dial_start(net->ev, net->resolver, &net->allow,
	    net->external, net->guard, net->slots, c->check, t, on_dial, c);
	return c;
}
