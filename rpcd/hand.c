/*
 * Hands connections over to catalogd: see hand.h.
 *
 * UNACKED_MS is how a peer that vanished is noticed: by bytes that it does not
 * acknowledge.  TCP alone would go on trying for many minutes, and after a
 * partition would wait as long again.
 */
#include <bsd/sys/queue.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/log_retry.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/types/errors.h"
#include "rpcd/hand.h"
#include "rpcd/incoming.h"
#include "rpcd/relay.h"

#define UNACKED_MS 3000
#define LINGER_MS 10000		/* catalogd is done with it, the peer silent */
#define ENROLL_MS 30000		/* of silence on a relayed enrollment */

/*
 * A connection that catalogd wants and that is being dialled.  For a snapshot
 * transfer and for change streams, this lasts as long as the connection.
 */
struct dial {
	LIST_ENTRY(dial)	 entry;
	struct hand		*hand;
	uint32_t		 id;
	uint8_t			 type;		/* RPC_TYPE_ */
	char			*name;		/* of a known server, or NULL */
	struct outgoing		*out;
	struct stream		*stream;	/* its type byte is going out */
	struct relay		*relay;		/* unless it is for Raft */
	int			 caller;	/* to be relayed to it, or -1 */
	bool			 relayed;	/* not for catalogd */
	bool			 clear;		/* connected without TLS */
};

struct hand {
	struct ev		*ev;
	struct rng		 rng;
	const struct dialler	*dialler;
	struct servers		*servers;
	struct known		*known;
	struct probes		*probes;
	struct relays		*relays, *enrollments;
	struct ipc		*ipc;
	size_t			 conns_per_ip;	/* 0: this is no follower */
	LIST_HEAD(, dial)	 dials;
};

struct hand *
hand_new(struct ev *ev, const struct dialler *d, struct servers *servers,
    struct known *known, struct probes *probes)
{
	struct hand	*h = xcalloc(1, sizeof(*h));

	h->ev = ev;
	rng_seed_os(&h->rng);
	h->dialler = d;
	h->servers = servers;
	h->known = known;
	h->probes = probes;
	h->relays = relays_new(ev, LINGER_MS, true);
	h->enrollments = relays_new(ev, ENROLL_MS, false);
	LIST_INIT(&h->dials);
	return h;
}

static void
dial_free(struct dial *d)
{
	LIST_REMOVE(d, entry);
	outgoing_free(d->out);
	stream_free(d->stream);
	if (d->relay != NULL)
		relay_free(d->relay);
	if (d->caller != -1)
		close(d->caller);
	free(d->name);
	free(d);
}

static void
dials_drop(struct hand *h)
{
	while (!LIST_EMPTY(&h->dials))
		dial_free(LIST_FIRST(&h->dials));
}

void
hand_free(struct hand *h)
{
	if (h == NULL)
		return;
	dials_drop(h);
	relays_free(h->relays);
	relays_free(h->enrollments);
	free(h);
}

void
hand_link(struct hand *h, struct ipc *ipc)
{
	if (ipc == NULL)
		dials_drop(h);
	h->ipc = ipc;
}

void
hand_set_relay(struct hand *h, size_t conns_per_ip)
{
	h->conns_per_ip = conns_per_ip;
}

static const char *
pass_to_catalogd(struct hand *h, struct stream *s, uint8_t type,
    const char *from, struct relay **relay)
{
	struct wbuf	 w;
	int		 fd;

	if (h->ipc == NULL) {
		stream_free(s);
		return "catalogd is not running";
	}
	/*
	 * A gRPC connection lasts long.  Relayed, it counts for its address,
	 * and can be closed when certificates become required.
	 */
	fd = type == RPC_TYPE_GRPC ? relay_through(h->relays, s, relay) :
	    relay_fd(h->relays, s, relay);
	if (fd == -1)
		return "cannot allocate a file descriptor";
	wb_init(&w, 0);
	wb_u8(&w, type);
	wb_str(&w, from);
	ipc_send(h->ipc, IMSG_PEER, 0, w.p, w.len, fd);
	wb_free(&w);
	return NULL;
}

/* No dial has the id 0: see conns_dialed() in catalogd/server/raft/raft_conns.h. */
void
hand_end_clear(struct hand *h, const char *why)
{
	ipc_send(h->ipc, IMSG_DIAL_FAILED, 0, why, strlen(why), -1);
}

static void
dial_failed(struct dial *d, const char *why)
{
	struct hand	*h = d->hand;

	if (d->name != NULL)
		servers_failed(h->servers, d->name);
	if (d->relayed)
		log_retry(LOG_L_INFO, "server %s: cannot relay a connection: "
		    "%s", d->name, why);
	else
		ipc_send(h->ipc, IMSG_DIAL_FAILED, d->id, why, strlen(why), -1);
	dial_free(d);
}

static void
dial_end(struct dial *d, const char *why)
{
	if (d->relay != NULL)
		dial_free(d);
	else
		dial_failed(d, why);
}

void
hand_drop(struct hand *h, const char *server, const char *why)
{
	struct dial	*d, *next;

	LIST_FOREACH_SAFE(d, &h->dials, entry, next)
		if (d->name != NULL && strcmp(d->name, server) == 0)
			dial_end(d, why);
}

void
hand_review_streams(struct hand *h)
{
	const struct server_id	*id;
	struct dial		*d, *next;

	LIST_FOREACH_SAFE(d, &h->dials, entry, next) {
		if (d->type != RPC_TYPE_GRPC || d->name == NULL)
			continue;
		id = servers_find(h->servers, d->name);
		if (servers_have_better(h->servers, NULL, d->name))
			dial_end(d, "another server is preferred");
		else if (d->clear && id != NULL &&
		    tls_set_dials(h->dialler->tls->set, id->use_tls))
			dial_end(d, "the server now uses TLS");
	}
}

bool
hand_has_streams(const struct hand *h, const char *server)
{
	const struct dial	*d;

	LIST_FOREACH(d, &h->dials, entry)
		if (d->type == RPC_TYPE_GRPC && d->name != NULL &&
		    strcmp(d->name, server) == 0)
			return true;
	return false;
}

static void
on_relay_end(void *arg)
{
	struct dial	*d = arg;

	d->relay = NULL;
	dial_free(d);
}

/*
 * The server's side counts as the local one.  A caller half-closes after its
 * request, and the time until the response must not count as lingering.
 */
static void
join_caller(struct dial *d, struct stream *server)
{
	static const struct stream_ops	 no_ops;
	struct hand			*h = d->hand;

	d->relay = relay_join(d->type == RPC_TYPE_ANYBODY ? h->enrollments :
	    h->relays, stream_new(h->ev, d->caller, &no_ops, NULL), server);
	d->caller = -1;
	relay_on_end(d->relay, on_relay_end, d);
}

static void
on_sent(struct stream *s, void *arg)
{
	struct dial	*d = arg;
	struct hand	*h = d->hand;
	uint32_t	 id = d->id;
	struct relay	*relay;
	int		 fd;

	d->stream = NULL;
	if (d->relayed) {
		join_caller(d, s);
		return;
	}
	fd = d->type != RPC_TYPE_RAFT ?
	    relay_through(h->relays, s, &d->relay) :
	    relay_fd(h->relays, s, &relay);
	if (fd == -1) {
		dial_failed(d, "cannot allocate a file descriptor");
		return;
	}
	if (d->relay != NULL)
		relay_on_end(d->relay, on_relay_end, d);
	else
		dial_free(d);
	ipc_send(h->ipc, IMSG_DIALED, id, NULL, 0, fd);
}

static size_t
on_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	(void)s;
	(void)p;
	dial_failed(arg, "unexpected data");
	return n;
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	(void)s;
	dial_failed(arg, str_or(why, "EOF"));
}

static const struct stream_ops stream_ops = {
	.data = on_data, .drained = on_sent, .closed = on_closed
};

static void
on_dialled(struct stream *s, const char *why, void *arg)
{
	struct dial	*d = arg;

	d->out = NULL;
	if (s == NULL) {
		dial_failed(d, why);
		return;
	}
	stream_user_timeout(s, UNACKED_MS);
	d->clear = !stream_is_secure(s);
	d->stream = s;
	stream_set_ops(s, &stream_ops, d);
	/* Its type byte has gone out before the handshake. */
	if (d->type == RPC_TYPE_ANYBODY)
		on_sent(s, d);
}

/*
 * The server that an address means: "*" is one of our datacenter, "*dc2" one of
 * another.  Returns NULL, or why there is none.
 */
static const char *
choose_server(struct hand *h, const char *address, struct server_id *to)
{
	const struct server_id	*known = NULL;
	const char		*why = servers_none_error(h->servers);
	size_t			 n;

	memset(to, 0, sizeof(*to));
	if (address[0] == '*') {
		known = address[1] == '\0' ? servers_first(h->servers) :
		    servers_remote(h->servers, address + 1, ev_now(h->ev),
		    &h->rng, &n, &why);
		if (known == NULL)
			return why;
		*to = *known;
		return NULL;
	}
	if (addr_parse(address, 0, &to->addr) == -1 ||
	    addr_port(&to->addr) == 0)
		return "no address";
	known = servers_at(h->servers, &to->addr);
	to->disco = known != NULL && known->disco;
	/* A follower's peer may be missing in gossip, or be leaving. */
	to->use_tls = known != NULL ? known->use_tls : h->conns_per_ip > 0 &&
	    tls_set_serves(h->dialler->tls->set);
	to->name = known != NULL ? known->name : NULL;
	return NULL;
}

static struct dial *
dial_new(struct hand *h, uint8_t type, const struct server_id *to)
{
	struct dial	*d = xcalloc(1, sizeof(*d));

	if (type == RPC_TYPE_GRPC && to->name != NULL)
		probes_use(h->probes, to, true);
	d->hand = h;
	d->type = type;
	d->caller = -1;
	if (type != RPC_TYPE_RAFT)
		d->name = xstrdup(to->name);
	LIST_INSERT_HEAD(&h->dials, d, entry);
	d->out = outgoing_new(h->dialler, to, type, on_dialled, d);
	return d;
}

/* Streams get two thirds of the limit, and each other type an eighth. */
static bool
has_room(const struct hand *h, uint8_t type, const char *server)
{
	const struct dial	*d;
	size_t			 n = 0;

	LIST_FOREACH(d, &h->dials, entry)
		n += d->relayed && d->type == type &&
		    strcmp(d->name, server) == 0;
	return n == 0 || n < (type == RPC_TYPE_GRPC ? h->conns_per_ip / 3 * 2 :
	    h->conns_per_ip / 8);
}

/* Returns NULL if every server is full.  The caller then tries another. */
static const struct server_id *
choose_with_room(struct hand *h, uint8_t type)
{
	const struct server_id	*id;

	for (size_t i = 0; i < servers_count(h->servers); i++) {
		id = servers_first(h->servers);
		if (id == NULL || has_room(h, type, id->name))
			return id;
		servers_failed(h->servers, id->name);
	}
	return NULL;
}

/* The caller's bytes wait in a socket pair until the server is connected. */
static const char *
relay_in(struct hand *h, struct stream *s, uint8_t type,
    const struct server_id *to, struct relay **relay)
{
	struct dial	*d;
	int		 fd;

	if (to == NULL) {
		stream_free(s);
		return "no server can take another relayed connection";
	}
	if ((fd = relay_through(h->relays, s, relay)) == -1)
		return "cannot allocate a file descriptor";
	d = dial_new(h, type, to);
	d->relayed = true;
	d->caller = fd;
	return NULL;
}

const char *
hand_in(struct stream *s, uint8_t type, const char *from,
    struct relay **relay, void *hand)
{
	struct hand		*h = hand;
	const struct server_id	*to;

	if (h->conns_per_ip == 0 || type == RPC_TYPE_RAFT)
		return pass_to_catalogd(h, s, type, from, relay);
	to = choose_with_room(h, type);
	/* catalogd sends the client on; see catalogd/takeover/overflow.h. */
	if (to == NULL && type == RPC_TYPE_GRPC &&
	    servers_first(h->servers) != NULL)
		return pass_to_catalogd(h, s, type, from, relay);
	return relay_in(h, s, type, to, relay);
}

void
hand_dial(struct hand *h, uint32_t id, uint8_t type, const char *address)
{
	struct server_id	 to;
	const char		*why;

	if ((why = choose_server(h, address, &to)) != NULL) {
		ipc_send(h->ipc, IMSG_DIAL_FAILED, id, why, strlen(why), -1);
		return;
	}
	if (type == RPC_TYPE_RAFT)
		known_dialled(h->known, &to.addr, ev_now(h->ev));
	dial_new(h, type, &to)->id = id;
}
