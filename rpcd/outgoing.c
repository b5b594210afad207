/*
 * Happy path: connect within 10 s; then the type byte, or 3, the TLS
 * handshake within 10 s and the type byte inside.  RPC_TYPE_ANYBODY is always
 * TLS: it takes the place of the 3, and nothing follows inside.
 *
 * Failures: nobody there, no answer, a certificate that is not the server's.
 */
#include <bsd/string.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/types/errors.h"
#include "rpcd/incoming.h"
#include "rpcd/outgoing.h"

#define DIAL_MS		10000
#define HANDSHAKE_MS	10000
#define BACKOFF_MS	500

struct outgoing {
	struct stream		*stream;	/* NULL during a backoff */
	struct ev_timer		*backoff;	/* NULL before the first */
	const struct dialler	*from;
	struct server_id	 to;
	unsigned		 redials;
	bool			 connected;
	uint8_t			 type;
	outgoing_fn		*fn;
	void			*arg;
};

static void	dial(void *);

void
outgoing_free(struct outgoing *o)
{
	if (o == NULL)
		return;
	stream_free(o->stream);
	ev_timer_free(o->backoff);
	free(o->to.name);
	free(o->to.dc);
	free(o);
}

bool
dialler_refused(const struct dialler *d, struct stream *s, const char *server)
{
	enum tls_refusal	 why = stream_is_secure(s) ?
				    tls_layer_refused(stream_layer(s)) :
				    TLS_NOT_REFUSED;

	if (why == TLS_NOT_REFUSED)
		return false;
	if (d->refused != NULL)
		d->refused(server, why, d->arg);
	return true;
}

static void
dialler_failed(const struct dialler *d, const struct server_id *id,
    enum condition_kind kind, const char *why)
{
	char	text[512], to[ADDR_TEXT_MAX];

	if (d->failed == NULL)
		return;
	(void)snprintf(text, sizeof(text), "%s: %s",
	    addr_text(&id->addr, to, sizeof(to)), why);
	d->failed(id, kind, text, d->failed_arg);
}

/* A server cannot report to a client that only one of them uses TLS. */
void
dialler_unanswered(const struct dialler *d, struct stream *s,
    const struct server_id *id, const char *why)
{
	enum condition_kind	kind = CONDITION_RPC_NO_RESPONSE;
	bool			secure = stream_is_secure(s);
	bool			closed = stream_cause(s) != STREAM_TIMED_OUT;

	if (stream_cause(s) == STREAM_LAYER_FAILED)
		kind = tls_layer_fault(stream_layer(s));
	if (closed && id->disco && secure != id->use_tls &&
	    (kind == CONDITION_RPC_NO_RESPONSE ||
	    kind == CONDITION_TLS_FAILED)) {
		kind = CONDITION_TLS_ONE_SIDED;
		why = secure ? "the server closes the connection; this node "
		    "uses TLS, but the server does not advertise it" :
		    "the server closes the connection; it advertises TLS, but "
		    "this node does not use it";
	}
	dialler_failed(d, id, kind, str_or(why,
	    "the server closes the connection"));
}

/* Reports a failed dial, in the words of Consul's agents, and frees it. */
static void
outgoing_fail(struct outgoing *o, const char *reason)
{
	outgoing_fn	*fn = o->fn;
	void		*arg = o->arg;
	char		 from[ADDR_TEXT_MAX] = "<nil>", to[ADDR_TEXT_MAX];
	char		 error[512];

	if (o->from->has_local)
		addr_text(&o->from->local, from, sizeof(from));
	(void)snprintf(error, sizeof(error), "dial tcp %s->%s: %s", from,
	    addr_text(&o->to.addr, to, sizeof(to)), reason);
	outgoing_free(o);
	fn(NULL, error, arg);
}

static void
outgoing_done(struct stream *s, void *arg)
{
	struct outgoing	*o = arg;
	outgoing_fn	*fn = o->fn;

	arg = o->arg;
	stream_deadline(s, 0);
	if (o->type != RPC_TYPE_ANYBODY)
		stream_write(s, &o->type, 1);
	o->stream = NULL;
	outgoing_free(o);
	fn(s, NULL, arg);
}

static void
on_secured(struct stream *s, void *arg)
{
	struct outgoing		*o = arg;
	const struct rpc_tls	*tls = o->from->tls;

	if (tls->server_cas != NULL && tls_set_checks_names(tls->set) &&
	    !tls_layer_has_anchor(stream_layer(s), tls->server_cas))
		outgoing_fail(o, "TLS: the server's certificate was not issued "
		    "by a configured CA");
	else
		outgoing_done(s, o);
}

static void
on_connected(struct stream *s, void *arg)
{
	struct outgoing		*o = arg;
	const struct rpc_tls	*tls = o->from->tls;
	char			 err[256], why[300], name[RPC_TLS_NAME_MAX];
	void			*layer;
	bool			 anybody = o->type == RPC_TYPE_ANYBODY;

	o->connected = true;
	if (!anybody && !tls_set_dials(tls->set, o->to.use_tls)) {
		outgoing_done(s, o);
		return;
	}
	if (tls->set == NULL) {
		outgoing_fail(o, "TLS: no CA is configured");
		return;
	}
	layer = tls_layer_dial(tls->set, rpc_tls_name(tls, o->to.dc, name),
	    anybody ? RPC_TYPE_ANYBODY : RPC_TYPE_TLS, err, sizeof(err));
	if (layer == NULL) {
		(void)snprintf(why, sizeof(why), "TLS: %s", err);
		outgoing_fail(o, why);
		return;
	}
	stream_deadline(s, HANDSHAKE_MS);
	stream_secure(s, &tls_layer, layer, on_secured);
}

/* Bytes before our type byte: a server never speaks first. */
static size_t
on_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	static const char	 why[] =
	    "connect: the server sent unexpected data";
	struct outgoing		*o = arg;

	(void)s;
	(void)p;
	dialler_failed(o->from, &o->to, CONDITION_RPC_NO_RESPONSE, why);
	outgoing_fail(o, why);
	return n;
}

uint32_t
outgoing_backoff_ms(unsigned redials, struct rng *rng)
{
	uint32_t	least = BACKOFF_MS << redials;

	return least + rng_below(rng, least);
}

/* Returns true if the server was too busy, and will be dialled again. */
static bool
back_off(struct outgoing *o)
{
	struct rng	rng;

	if (!o->to.disco || !o->to.use_tls || o->redials == REDIALS_MAX ||
	    !stream_is_secure(o->stream) ||
	    !tls_layer_turned_away(stream_layer(o->stream)))
		return false;
	stream_free(o->stream);
	o->stream = NULL;
	if (o->backoff == NULL)
		o->backoff = ev_timer_new(o->from->ev, dial, o);
	rng_seed_os(&rng);
	ev_timer_set(o->backoff, outgoing_backoff_ms(o->redials++, &rng));
	return true;
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	struct outgoing	*o = arg;
	char		 text[320];

	if (back_off(o))
		return;
	(void)dialler_refused(o->from, s, o->to.name);
	if (o->connected)
		dialler_unanswered(o->from, s, &o->to, why);
	/* A server that closes during the handshake refuses it so. */
	if (why == NULL)
		why = stream_is_secure(s) ? "TLS: closed during the handshake" :
		    ERR_EOF;
	else if (stream_cause(s) == STREAM_TIMED_OUT)
		why = "i/o timeout";
	else if (stream_cause(s) != STREAM_LAYER_FAILED) {
		/* A poll gets strerror()'s text, and users get Go's. */
		(void)snprintf(text, sizeof(text), "connect: %c%s",
		    o->to.quiet ? *why : tolower((unsigned char)*why), why + 1);
		why = text;
	}
	if (!o->connected)
		dialler_failed(o->from, &o->to, CONDITION_RPC_UNREACHABLE, why);
	outgoing_fail(o, why);
}

static const struct stream_ops stream_ops = {
	.connected = on_connected, .data = on_data, .closed = on_closed
};

/* Is it one of this host's?  Behind NAT the advertised address is not. */
static bool
is_here(const struct sockaddr_storage *a)
{
	int	 fd, rc;

	fd = socket(a->ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return false;
	rc = bind(fd, (const struct sockaddr *)a, addr_len(a));
	close(fd);
	return rc == 0;
}

/* The address to dial from; NULL: the kernel's choice. */
static const struct sockaddr_storage *
source(const struct dialler *d, const struct server_id *id)
{
	if (d->has_local)
		return &d->local;
	if (id->dc == NULL && d->home.ss_family == id->addr.ss_family &&
	    is_here(&d->home))
		return &d->home;
	return NULL;
}

static void
dial(void *arg)
{
	struct outgoing			*o = arg;
	const struct sockaddr_storage	*local = source(o->from, &o->to);

	o->connected = false;
	o->stream = stream_connect(o->from->ev,
	    (const struct sockaddr *)&o->to.addr, addr_len(&o->to.addr),
	    (const struct sockaddr *)local, local != NULL ? addr_len(local) : 0,
	    DIAL_MS, &stream_ops, o);
}

struct outgoing *
outgoing_new(const struct dialler *d, const struct server_id *id, uint8_t type,
    outgoing_fn *fn, void *arg)
{
	struct outgoing	*o = xcalloc(1, sizeof(*o));

	o->from = d;
	o->to = *id;
	o->to.name = xstrdup(id->name);
	o->to.dc = xstrdup(id->dc);
	o->type = type;
	o->fn = fn;
	o->arg = arg;
	dial(o);
	return o;
}
