/*
 * The handshakes of HTTPS.  See handshake.h.
 *
 * libmicrohttpd works on a handshake whenever it runs.  GnuTLS therefore reads
 * through pull(), which suspends the connection unless it is this handshake's
 * turn and input is there.  The connection joins the queue once its socket is
 * readable.
 */
#include <errno.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "apid/http/handshake.h"
#include "common/base/util.h"
#include "common/net/tls_intake.h"
#include "common/net/tls_peer_keys.h"

enum phase { ACCEPTED, SUSPENDED, STEPPING, DONE };

struct https_handshake {
	struct handshake			 queued;
	struct handshakes			*queue;
	struct MHD_Connection			*conn;
	struct ev				*ev;
	struct ev_io				*io;	/* awaits input */
	const struct https_handshake_ops	*ops;
	void					*arg;
	size_t					 intake;
	enum phase				 phase;
	int					 fd;
};

static void
on_turn(void *arg)
{
	struct https_handshake	*h = arg;

	h->phase = STEPPING;
	MHD_resume_connection(h->conn);
	h->ops->run(h->arg);
}

static void
on_readable(struct ev_io *io, int fd, int events, void *arg)
{
	struct https_handshake	*h = arg;

	(void)fd;
	(void)events;
	ev_io_free(io);
	h->io = NULL;
	handshake_wait(h->queue, &h->queued);
}

static ssize_t
pull(gnutls_transport_ptr_t arg, void *p, size_t len)
{
	struct https_handshake	*h = arg;
	ssize_t			 n;

	if (h->phase == STEPPING || h->phase == DONE) {
		n = tls_intake_recv(&h->intake, h->fd, p, len);
		if (h->phase == DONE || n != -1 || errno != EAGAIN)
			return n;
	}
	if (h->phase != SUSPENDED) {
		h->phase = SUSPENDED;
		MHD_suspend_connection(h->conn);
		h->io = ev_io_new(h->ev, h->fd, on_readable, h);
		ev_io_set(h->io, EV_READ);
	}
	errno = EAGAIN;
	return -1;
}

static int
on_message(gnutls_session_t session, unsigned type, unsigned when,
    unsigned incoming, const gnutls_datum_t *message)
{
	struct https_handshake	*h = gnutls_transport_get_ptr(session);
	int			 one = 1;

	(void)when;
	if (!incoming)
		return 0;
	if (type == GNUTLS_HANDSHAKE_FINISHED && h->phase == STEPPING) {
		h->phase = DONE;
		h->ops->done(h->arg);
	}
	/*
	 * GnuTLS returns GNUTLS_E_AGAIN after a key update, so libmicrohttpd
	 * waits for a new event although the next request may be there.
	 * Setting SO_RCVLOWAT, even to its default, makes the kernel report
	 * unread data again.
	 */
	if (type == GNUTLS_HANDSHAKE_KEY_UPDATE)
		(void)setsockopt(h->fd, SOL_SOCKET, SO_RCVLOWAT, &one,
		    sizeof(one));
	return tls_peer_keys_check(session, type, message);
}

struct https_handshake *
https_handshake_new(struct ev *ev, struct handshakes *queue,
    struct MHD_Connection *conn, const struct https_handshake_ops *ops,
    void *arg)
{
	struct https_handshake	*h = xcalloc(1, sizeof(*h));
	gnutls_session_t	 session;

	session = MHD_get_connection_info(conn,
	    MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
	*h = (struct https_handshake){
		.queued = { .step = on_turn, .arg = h, .rank = HANDSHAKE_NEW },
		.queue = queue, .conn = conn, .ev = ev, .ops = ops, .arg = arg,
		.phase = ACCEPTED, .fd = gnutls_transport_get_int(session)
	};
	gnutls_transport_set_ptr2(session, h,
	    gnutls_transport_get_ptr(session));
	gnutls_transport_set_pull_function(session, pull);
	gnutls_handshake_set_hook_function(session, GNUTLS_HANDSHAKE_ANY,
	    GNUTLS_HOOK_POST, on_message);
	return h;
}

bool
https_handshake_running(const struct https_handshake *h)
{
	return h != NULL && h->phase != DONE;
}

void
https_handshake_saw_data(struct https_handshake *h)
{
	if (h != NULL)
		h->intake = 0;
}

void
https_handshake_free(struct https_handshake *h)
{
	if (h == NULL)
		return;
	handshake_cancel(&h->queued);
	ev_io_free(h->io);
	free(h);
}
