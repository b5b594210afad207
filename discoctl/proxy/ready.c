/*
 * The readiness probe of an ingress gateway; see ready.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/acceptor.h"
#include "common/net/stream.h"
#include "common/proxy/listen_table.h"
#include "discoctl/proxy/ready.h"

#define CLIENTS_MAX	64
#define REQUEST_MAX	8192	/* bytes */
#define REQUEST_MS	5000
#define RETRY_MS	1000

#define REQUEST		"GET /ready"
#define RESPONSE(status, body)						\
	"HTTP/1.1 " status "\r\nContent-Type: text/plain\r\n"		\
	"Content-Length: 5\r\nConnection: close\r\n\r\n" body

struct ready {
	struct ev	*ev;
	char		*address;
	struct acceptor	*acceptor;	/* NULL while it does not listen */
	struct ev_timer	*retry;
	size_t		 clients;
	int		 fd;
	bool		 warned;
};

static void
on_closed(struct stream *stream, const char *why, void *arg)
{
	struct ready *r = arg;

	(void)why;
	r->clients--;
	stream_free(stream);
}

static size_t
on_data(struct stream *stream, const uint8_t *data, size_t len, void *arg)
{
	struct ready	*r = arg;
	const size_t	 n = strlen(REQUEST);
	const char	*response = RESPONSE("404 Not Found", "none\n");

	if (memmem(data, len, "\r\n\r\n", 4) == NULL)
		return 0;
	if (len > n && memcmp(data, REQUEST, n) == 0 &&
	    (data[n] == ' ' || data[n] == '?'))
		response = RESPONSE("200 OK", "LIVE\n");
	r->clients--;
	stream_write(stream, response, strlen(response));
	stream_finish(stream);
	return len;
}

static void
on_client(int fd, const struct sockaddr_storage *peer, void *arg)
{
	static const struct stream_ops	 ops = {
		.data = on_data, .closed = on_closed
	};
	struct ready			*r = arg;
	struct stream			*stream;

	(void)peer;
	if (r->clients == CLIENTS_MAX) {
		close(fd);
		return;
	}
	r->clients++;
	stream = stream_new(r->ev, fd, &ops, r);
	stream_limit(stream, REQUEST_MAX);
	stream_deadline(stream, REQUEST_MS);
}

static void
start_listening(void *arg)
{
	struct ready		*r = arg;
	struct sockaddr_storage	 address;

	errno = EINVAL;
	if (addr_parse(r->address, 0, &address) == 0 &&
	    (r->fd = acceptor_socket(&address)) != -1) {
		r->acceptor = acceptor_new(r->ev, r->fd, on_client, r);
		return;
	}
	if (!r->warned)
		log_warnx("cannot listen on %s for the gateway's health check: "
		    "%s; choose another -address", r->address, strerror(errno));
	r->warned = true;
	ev_timer_set(r->retry, RETRY_MS);
}

static void
stop_listening(struct ready *r)
{
	ev_timer_stop(r->retry);
	if (r->acceptor == NULL)
		return;
	acceptor_free(r->acceptor);
	r->acceptor = NULL;
	close(r->fd);
}

static bool
is_a_listener(const char *address, const struct sidecar *state)
{
	struct listen_entry own, other;

	if (!listen_entry_parse(&own, address))
		return false;
	for (size_t i = 0; i < state->upstreams.n; i++)
		if (listen_entry_parse(&other,
		    state->upstreams.item[i].listen) &&
		    listen_overlaps(&own, &other))
			return true;
	return false;
}

struct ready *
ready_new(struct ev *ev, const char *address)
{
	struct ready *r;

	if (str_empty(address))
		return NULL;
	r = xcalloc(1, sizeof(*r));
	r->ev = ev;
	r->address = xstrdup(address);
	r->retry = ev_timer_new(ev, start_listening, r);
	return r;
}

void
ready_update(struct ready *r, const struct sidecar *state)
{
	if (r == NULL)
		return;
	if (state->revoked || state->phase >= SIDECAR_OUTBOUND_ONLY ||
	    is_a_listener(r->address, state))
		stop_listening(r);
	else if (r->acceptor == NULL && state->roots != NULL)
		start_listening(r);
}
