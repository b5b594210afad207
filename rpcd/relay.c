/*
 * Descriptors for other processes.  One cannot carry TLS there, so a connection
 * with TLS stays here, and its bytes pass through a socketpair.
 */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "common/base/log.h"
#include "rpcd/relay.h"

/* The relay sets its own before anything happens on this end. */
static const struct stream_ops no_ops;

int
relay_fd(struct relays *all, struct stream *s, struct relay **relay)
{
	*relay = NULL;
	return stream_is_secure(s) ? relay_through(all, s, relay) :
	    stream_detach(s);
}

int
relay_through(struct relays *all, struct stream *s, struct relay **relay)
{
	int	sv[2];

	*relay = NULL;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0,
	    sv) == -1) {
		log_debug("relay: socketpair: %s", strerror(errno));
		stream_free(s);
		return -1;
	}
	*relay = relay_join(all, s, stream_new(relays_ev(all), sv[0], &no_ops,
	    NULL));
	return sv[1];
}
