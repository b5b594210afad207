/*
 * For a server only a key is made here, and a request that its own catalogd
 * signs.
 *
 * Happy path of others, with the servers of the ticket in turn: TLS, for which
 * a client needs no certificate.  The CA's certificate comes behind the
 * server's and is the one that the ticket knows, and the server's is signed by
 * it, valid now, and a server's.  Only then the secret goes out, with a request
 * for a certificate in the datacenter that the server's own names.  A node that
 * renews its certificate sends a proof and its token instead, and knows the CA
 * by its file: if there is another root since, the old one has signed that.
 *
 * A member of an open cluster that is being secured has no ticket.  It follows
 * a server that is ahead, at first one that it cannot know: so open the cluster
 * still is.  It sends its claim (common/pki/enrollment.h).  Once it has a
 * certificate it may be told nothing but the order that is in force.
 *
 * A running member with a new ticket only asks to be confirmed.  It tries all
 * servers, because one may be older, or cut off as the member itself can be.
 *
 * Failures: nobody there, another CA, a refusal.  Whoever refuses speaks for
 * all of them, so the next one is asked only where none answered.
 */
#include <bsd/string.h>

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/pki/enrollment.h"
#include "common/pki/identity.h"
#include "common/pki/trust.h"
#include "common/pki/x509.h"
#include "common/privsep/helper.h"
#include "common/pki/ticket.h"
#include "common/base/addr.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/types/errors.h"
#include "rpcd/auto_config.h"
#include "rpcd/cert.h"
#include "rpcd/incoming.h"
#include "rpcd/outgoing.h"
#include "rpcd/rpc_stream.h"
#include "rpcd/ticket.h"
#include "rpcd/tls_stream.h"

#define WAIT_MS		10000		/* for each thing that a server does */
#define ANSWER_MAX	65536
#define CERTS_MAX	32		/* behind a server's own */
#define ALIVE_WAIT_S	60		/* for gossip to notice a stopped node */
#define COME_ANEW	"start this agent with a new ticket from " \
			"\"discoctl ticket -node=NAME\""

struct door {
	int		 fd;
	void		*tls;		/* the layer, or NULL */
	const char	*server;	/* its address */
	const char	*from;		/* ours that others know, or NULL */
	const char	*roots;		/* that this node has; or NULL */
	char		*dc;		/* as its certificate has it */
	bool		 refused;	/* others will say the same */
	char		*err;
	size_t		 errlen;
};

static int
fail(struct door *d, const char *why)
{
	(void)snprintf(d->err, d->errlen, "server %s: %s", d->server, why);
	return -1;
}

/* ---- the connection ---- */

static int
await(struct door *d, short events)
{
	struct pollfd	 p = { .fd = d->fd, .events = events };

	return poll(&p, 1, WAIT_MS) == 1 ? 0 : fail(d, "it does not respond");
}

/* Members are known by their address.  Behind NAT it is none of this host's. */
static void
bind_own(const struct door *d)
{
	struct sockaddr_storage	 a;

	if (addr_parse(str_or(d->from, ""), 0, &a) == 0)
		(void)bind(d->fd, (struct sockaddr *)&a, addr_len(&a));
}

static int
dial(struct door *d)
{
	struct sockaddr_storage	 a;
	socklen_t		 len = sizeof(int);
	int			 e = 0;

	if (addr_parse(d->server, 0, &a) == -1)
		return fail(d, "no address");
	d->fd = socket(a.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
	    0);
	if (d->fd != -1)
		bind_own(d);
	if (d->fd == -1 || (connect(d->fd, (struct sockaddr *)&a,
	    addr_len(&a)) == -1 && errno != EINPROGRESS))
		return fail(d, strerror(errno));
	if (await(d, POLLOUT) == -1)
		return -1;
	if (getsockopt(d->fd, SOL_SOCKET, SO_ERROR, &e, &len) == -1 || e != 0)
		return fail(d, strerror(e != 0 ? e : errno));
	return 0;
}

/* Waits if the layer asks for it.  Returns 1 and more, 0 at the end, or -1. */
static ssize_t
pump(struct door *d, ssize_t rc, bool *again)
{
	*again = rc == LAYER_READ || rc == LAYER_WRITE;
	if (*again)
		return await(d, rc == LAYER_READ ? POLLIN : POLLOUT);
	return rc == LAYER_FAIL ? fail(d, tls_layer.why(d->tls)) : rc;
}

/* Nobody is verified by the library: it does not know whom to believe. */
static int
secure(struct door *d)
{
	static const struct conf_tls	 unverified;
	struct tls_set			*set;
	char				 why[256];
	bool				 again;
	int				 rc;

	if ((set = tls_set_new(&unverified, "", why, sizeof(why))) != NULL)
		d->tls = tls_layer_dial(set, "server", RPC_TYPE_ANYBODY, why,
		    sizeof(why));
	tls_set_free(set);
	if (d->tls == NULL)
		return fail(d, why);
	tls_layer.attach(d->tls, d->fd);
	do
		rc = (int)pump(d, tls_layer.handshake(d->tls), &again);
	while (again && rc == 0);
	return rc;
}

/* ---- who is it? ---- */

/* The certificate that the ticket names; NULL: it is not there.  Who knows none
 * yet takes the last one. */
static X509 *
find_ca(STACK_OF(X509) *chain, const uint8_t ca[TICKET_CA_LEN])
{
	static const uint8_t	 none[TICKET_CA_LEN];
	uint8_t			 sum[TICKET_CA_LEN];
	int			 i;

	if (memcmp(ca, none, TICKET_CA_LEN) == 0)
		return sk_X509_value(chain, sk_X509_num(chain) - 1);
	for (i = 0; i < sk_X509_num(chain); i++)
		if (X509_digest(sk_X509_value(chain, i), EVP_sha256(), sum,
		    NULL) == 1 && memcmp(sum, ca, TICKET_CA_LEN) == 0)
			return sk_X509_value(chain, i);
	return NULL;
}

/* All certificates of a text. */
static STACK_OF(X509) *
read_certs(const char *text, size_t len)
{
	STACK_OF(X509)	*all = sk_X509_new_null();
	BIO		*b = BIO_new_mem_buf(text, (int)len);
	X509		*x;

	while (all != NULL && b != NULL && sk_X509_num(all) <= CERTS_MAX &&
	    (x = PEM_read_bio_X509(b, NULL, NULL, crt_no_phrase)) != NULL)
		if (sk_X509_push(all, x) == 0)
			X509_free(x);
	BIO_free(b);
	ERR_clear_error();
	return all;
}

/* NULL, or what is wrong with the first certificate. */
static const char *
verify(STACK_OF(X509) *roots, STACK_OF(X509) *chain)
{
	X509_STORE	*store = X509_STORE_new();
	X509_STORE_CTX	*ctx = X509_STORE_CTX_new();
	const char	*why = "out of memory";
	bool		 ready = store != NULL && ctx != NULL;

	for (int i = 0; ready && i < sk_X509_num(roots); i++)
		ready = X509_STORE_add_cert(store, sk_X509_value(roots, i)) == 1;
	if (ready && X509_STORE_CTX_init(ctx, store, sk_X509_value(chain, 0),
	    chain) == 1)
		why = trust_verify_peer(ctx, NULL) == 1 ? NULL :
		    X509_verify_cert_error_string(X509_STORE_CTX_get_error(
		    ctx));
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	ERR_clear_error();
	return why;
}

/*
 * A member accepts only the servers of its own datacenter and domain.
 * A new host learns both from the server; the CA reserves the server names of
 * all domains for that reason.
 */
static bool
is_server(struct door *d, const X509 *x, const struct secure_state *own)
{
	struct identity	 id;
	bool		 joined = d->roots != NULL;

	identity_from_cert(x, joined ? str_or(own->domain, "consul") : NULL,
	    &id);
	if (id.role == IDENTITY_SERVER && (!joined ||
	    strcasecmp(id.datacenter, str_or(own->datacenter, "")) == 0))
		d->dc = xstrdup(id.datacenter);
	identity_clear(&id);
	return d->dc != NULL;
}

/* By its own roots a node knows a server, too, if one of them signed the new one. */
static const char *
verify_by_roots(const struct door *d, STACK_OF(X509) *chain)
{
	STACK_OF(X509)	*roots = read_certs(d->roots, strlen(d->roots));
	const char	*why = verify(roots, chain);

	sk_X509_pop_free(roots, X509_free);
	return why == NULL ? NULL : "its certificate is not signed by a CA "
	    "that this host knows; if this host was down while the cluster's "
	    "CA was rotated, " COME_ANEW;
}

static const char *
verify_by_ticket(const struct ticket *t, STACK_OF(X509) *chain)
{
	STACK_OF(X509)	*one;
	X509		*ca = find_ca(chain, t->ca);
	const char	*why = "out of memory";

	if (ca == NULL)
		return "it does not belong to the cluster that issued the "
		    "ticket: the CA fingerprint differs";
	if ((one = sk_X509_new_null()) != NULL && sk_X509_push(one, ca) > 0)
		why = verify(one, chain);
	sk_X509_free(one);
	return why;
}

static int
know(struct door *d, const struct ticket *t, const struct secure_state *own)
{
	STACK_OF(X509)	*chain = tls_layer_chain(d->tls);
	const char	*why;

	if (sk_X509_num(chain) < 1)
		return fail(d, "it has no certificate");
	/* Any further ones are ignored. */
	while (sk_X509_num(chain) > CERTS_MAX + 1)
		X509_free(sk_X509_pop(chain));
	why = d->roots != NULL ? verify_by_roots(d, chain) :
	    verify_by_ticket(t, chain);
	if (why == NULL && !is_server(d, sk_X509_value(chain, 0), own))
		why = "its certificate is not a server certificate";
	return why == NULL ? 0 : fail(d, why);
}

/* ---- the call ---- */

static int
say(struct door *d, const struct wbuf *w)
{
	size_t	 at = 0;
	ssize_t	 n = 0;
	bool	 again;

	while (at < w->len && n >= 0) {
		n = pump(d, tls_layer.write(d->tls, w->p + at, w->len - at),
		    &again);
		at += n > 0 && !again ? (size_t)n : 0;
	}
	return n < 0 ? -1 : 0;
}

static int
hear(struct door *d, struct rpc_reader *r)
{
	uint8_t		 buf[4096];
	enum rpc_result	 res = RPC_MORE;
	size_t		 used;
	ssize_t		 n;
	bool		 again;

	while (res == RPC_MORE && r->buf.len < ANSWER_MAX) {
		n = pump(d, tls_layer.read(d->tls, buf, sizeof(buf)), &again);
		if (n < 0)
			return -1;
		if (n == 0 && !again)
			return fail(d, "it closed the connection");
		if (!again)
			res = rpc_reader_feed(r, buf, (size_t)n, &used);
	}
	return res == RPC_MESSAGE ? 0 : fail(d, "malformed response");
}

/* The node has all that it needs, and hears which order is in force. */
static int
take_order(struct door *d, uint64_t order, struct errand *e)
{
	crt_key_free(e->certs.key);
	e->certs.key = NULL;
	if (str_empty(e->certs.ca))
		return fail(d,
		    "the cluster is no longer open; this node needs a ticket");
	e->state.order = order;
	return 0;
}

/* A server's reason is kept, even if later servers cannot be reached. */
static int
take_confirmation(struct door *d, const char *failure, struct errand *e)
{
	str_set(&e->error, str_or(failure, NULL));
	return str_empty(failure) ? 0 : fail(d, failure);
}

static int
take_answer(struct door *d, const struct rpc_reader *r, struct errand *e)
{
	struct ticket_joined	 a;
	struct rpc_header	 h;
	const uint8_t		*body;
	const char		*why;
	size_t			 len;
	int			 rc;

	if (rpc_reader_header(r, &h) == -1)
		return fail(d, "malformed response");
	d->refused = !str_empty(h.error);
	if (d->refused)
		(void)snprintf(d->err, d->errlen, "%s%s", h.error, d->roots !=
		    NULL && err_is_acl_not_found(h.error) ?
		    "; the servers do not know this node's token: "
		    COME_ANEW : "");
	rpc_header_clear(&h);
	if (d->refused)
		return -1;
	body = rpc_reader_body(r, &len);
	if (schema_decode_all(&ticket_joined_schema, body, len, &a, &why) ==
	    -1)
		return fail(d, why);
	if (str_empty(a.certs.cert)) {
		rc = e->holder != NULL ? take_confirmation(d, a.failure, e) :
		    take_order(d, a.state.order, e);
		schema_clear(&ticket_joined_schema, &a);
		return rc;
	}
	a.certs.key = e->certs.key;
	e->certs.key = NULL;
	/* The response to a renewal omits the secrets that the node has. */
	if (str_empty(a.state.encrypt))
		str_set(&a.state.encrypt, e->state.encrypt);
	if (str_empty(a.state.agent))
		str_set(&a.state.agent, e->state.agent);
	a.state.own_ticket |= e->state.own_ticket;
	schema_clear(&secure_state_schema, &e->state);
	schema_clear(&secure_certs_schema, &e->certs);
	e->state = a.state;
	e->certs = a.certs;
	return 0;
}

/* Makes the key, and a request that says whose it is. */
static int
make_key(const char *dc, const char *node, struct errand *e, char *err,
    size_t errlen)
{
	const struct strs	 none = { 0 };
	struct cert_who		 who = { dc, node, &none, &none };

	crt_key_free(e->certs.key);
	free(e->csr);
	e->certs.key = e->csr = NULL;
	return cert_request(&who, &e->certs.key, &e->csr, err, errlen);
}

static int
ask(struct door *d, const struct ticket *t, struct errand *e)
{
	struct ticket_join	 q = {
		.secret = { (uint8_t *)(uintptr_t)t->secret,
		    sizeof(t->secret), true },
		.node = e->node, .server = e->state.server, .claim = e->claim,
		.founds = (char *)(uintptr_t)t->founds, .holder = e->holder,
		/* A server's is the administrator's, not its node's. */
		.token = e->state.server ? NULL : e->state.agent
	};
	struct enrollment_proof	 proof = { 0 };
	struct rpc_reader	 r;
	struct wbuf		 w;
	int			 rc;

	if (e->holder == NULL &&
	    make_key(t->founds[0] != '\0' ? t->founds : d->dc, e->node, e,
	    d->err, d->errlen) == -1)
		return -1;
	if (!str_empty(e->held) &&
	    !enrollment_prove(e->held, d->roots, e->csr, &proof))
		return fail(d, "secure/node.pem lacks this node's certificate, "
		    "its issuer or its key; " COME_ANEW);
	q.cert = proof.certs;
	q.proof = proof.signature;
	q.csr = e->csr;
	q.secret.n = str_empty(e->ticket) ? 0 : sizeof(t->secret);
	wb_init(&w, 0);
	rpc_put_request(&w, 1, "Ticket.Join", NULL);
	schema_encode(&ticket_join_schema, &q, &w);
	free(proof.certs);
	free(proof.signature.p);
	rpc_reader_init(&r);
	rc = say(d, &w) == 0 && hear(d, &r) == 0 ? take_answer(d, &r, e) : -1;
	rpc_reader_clear(&r);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
	return rc;
}

/* True: it is decided. */
static bool
try_server(const char *server, const struct ticket *t, struct errand *e,
    bool *busy, char *err, size_t errlen)
{
	struct door	 d = {
		.fd = -1, .server = server, .from = e->from, .err = err,
		.errlen = errlen,
		.roots = str_empty(e->ticket) && !str_empty(e->certs.ca) ?
		    e->certs.ca : NULL
	};
	bool		 done;

	done = dial(&d) == 0 && secure(&d) == 0 &&
	    know(&d, t, &e->state) == 0 && ask(&d, t, e) == 0;
	if (done)
		*err = '\0';
	if (d.tls != NULL) {
		*busy |= tls_layer_turned_away(d.tls);
		tls_layer.free(d.tls);
	}
	if (done || d.refused)
		*busy = false;
	if (e->holder == NULL)
		e->refused = d.refused;
	else if (d.refused && !err_is_rate_limited(err))
		e->refused = true;
	if (d.fd != -1)
		close(d.fd);
	free(d.dc);
	return done || (d.refused && e->holder == NULL);
}

/* Whom to ask: the ticket says it, or what the node has from earlier. */
static int
find_servers(const struct errand *e, struct ticket *t, char *err,
    size_t errlen)
{
	size_t	 i;

	if (!str_empty(e->ticket))
		return ticket_parse(e->ticket, t, err, errlen);
	memset(t, 0, sizeof(*t));
	if (!str_empty(e->ahead))
		strs_add(&t->servers, e->ahead);
	for (i = 0; str_empty(e->ahead) && i < e->state.servers.n; i++)
		strs_add(&t->servers, e->state.servers.item[i]);
	return 0;
}

/*
 * An agent that was restarted with a ticket still counts as alive for a while.
 * A server turns connections away while too many hosts join at once.
 */
static void
try_servers(const struct ticket *t, struct errand *e, char *err, size_t errlen)
{
	struct rng	 rng;
	unsigned	 redials = 0;
	int		 waited_s = 0;
	bool		 busy;

	rng_seed_os(&rng);
	for (;;) {
		busy = false;
		for (size_t i = 0; i < t->servers.n; i++)
			if (try_server(t->servers.item[i], t, e, &busy, err,
			    errlen))
				break;
		if (busy && redials < REDIALS_MAX)
			(void)poll(NULL, 0,
			    (int)outgoing_backoff_ms(redials++, &rng));
		else if (err_is_node_still_alive(err) &&
		    waited_s++ < ALIVE_WAIT_S)
			(void)poll(NULL, 0, 1000);
		else
			return;
	}
}

static void
on_errand(struct errand *e)
{
	struct ticket	 t;
	char		 err[512] = "";

	if (e->auto_config.n > 0)
		auto_config_get(e, err, sizeof(err));
	else if (str_empty(e->ticket) && str_empty(e->ahead) &&
	    e->state.server)
		(void)make_key(e->state.datacenter, e->node, e, err,
		    sizeof(err));
	else if (find_servers(e, &t, err, sizeof(err)) == 0) {
		try_servers(&t, e, err, sizeof(err));
		ticket_clear(&t);
	}
	if (*err != '\0' && (e->holder == NULL || str_empty(e->error)))
		str_set(&e->error, err);
}

int
ticket_main(int argc, char **argv)
{
	static const struct sandbox_role	 role = {
		.name = "rpcd " ERRAND_ARG, .dials = true
	};

	return errand_main(&role, argc, argv, on_errand);
}
