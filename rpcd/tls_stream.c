/*
 * The TLS layer of RPC connections, over OpenSSL.
 *
 * It has its own BIO, so that the byte that chose TLS can go before the
 * handshake (3) or belong to it (a TLS record begins with 22).
 */
#include <bsd/string.h>

#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/pki/identity.h"
#include "rpcd/tls_context.h"
#include "rpcd/tls_stream.h"

#define HANDSHAKE_FAILED	"TLS: handshake failed: "
#define ALERT(number)		(SSL_AD_REASON_OFFSET + (number))
#define VERDICTS_MAX		256	/* A caller is tried for each datacenter. */

/* A connection holds a reference to its context, so it can outlive the set. */
struct tls_set {
	SSL_CTX	*server;	/* NULL: no certificate */
	SSL_CTX	*anybody;	/* asks for none of a client */
	SSL_CTX	*client;
	bool	 has_ca, verify_incoming, verify_outgoing, verify_name;
};

struct layer {
	SSL		*ssl;
	char		*expected;	/* the server name to verify, or NULL */
	char		*why;		/* NULL: it has not failed */
	/* The server names that the peer's certificate proves, and does not. */
	struct strs	 proven, disproven;
	int		 fd;
	int		 first_in;	/* read before, or -1 */
	int		 first_out;	/* to be written before, or -1 */
	int		 lost;		/* errno of the socket; EPIPE at EOF */
	enum tls_refusal refusal;
	enum condition_kind fault;
	enum identity_role role;	/* of the peer, after the handshake */
	bool		 heard;		/* a byte was received */
	bool		 has_read;	/* in this call into OpenSSL */
	bool		 emptied;	/* the last recv() was short */
};

/* ---- contexts ---- */

struct tls_set *
tls_set_new(const struct conf_tls *c, const char *alpn, char *err,
    size_t errlen)
{
	struct tls_set	*s = xcalloc(1, sizeof(*s));

	s->has_ca = !str_empty(c->ca);
	s->verify_incoming = c->verify_incoming;
	s->verify_outgoing = c->verify_outgoing || c->verify_name;
	s->verify_name = c->verify_name;
	if (!str_empty(c->cert)) {
		s->server = tls_context_server(c, c->verify_incoming, alpn, err,
		    errlen);
		if (s->server != NULL)
			s->anybody = tls_context_server(c, false, alpn, err,
			    errlen);
		if (s->anybody == NULL)
			goto fail;
	}
	s->client = tls_context_client(c, s->verify_outgoing, err, errlen);
	if (s->client != NULL)
		return s;
fail:
	tls_set_free(s);
	return NULL;
}

void
tls_set_free(struct tls_set *s)
{
	if (s == NULL)
		return;
	SSL_CTX_free(s->server);
	SSL_CTX_free(s->anybody);
	SSL_CTX_free(s->client);
	free(s);
}

bool
tls_set_serves(const struct tls_set *s)
{
	return s != NULL && s->server != NULL;
}

bool
tls_set_requires(const struct tls_set *s)
{
	return s != NULL && s->verify_incoming;
}

bool
tls_set_checks_names(const struct tls_set *s)
{
	return s != NULL && s->verify_name;
}

bool
tls_set_dials(const struct tls_set *s, bool offers)
{
	return s != NULL && (s->verify_outgoing || (offers && s->has_ca));
}

/* ---- the socket ---- */

/*
 * Reads the socket at most once for each call into OpenSSL.  Otherwise a peer
 * that sends only key updates could hold the loop.
 */
static int
on_read(BIO *bio, char *buf, int n)
{
	struct layer	*l = BIO_get_data(bio);
	ssize_t		 got;

	BIO_clear_retry_flags(bio);
	if (l->first_in != -1) {
		*buf = (char)l->first_in;
		l->first_in = -1;
		return 1;
	}
	if (l->has_read) {
		BIO_set_retry_read(bio);
		return -1;
	}
	do
		got = recv(l->fd, buf, (size_t)n, MSG_DONTWAIT);
	while (got == -1 && errno == EINTR);
	l->has_read = true;
	l->emptied = got > 0 && got < n;
	if (got > 0)
		l->heard = true;
	else if (got == -1 && errno == EAGAIN)
		BIO_set_retry_read(bio);
	else
		l->lost = got == 0 ? EPIPE : errno;
	return (int)got;
}

/* The byte in clear goes with the first record, in one segment. */
static ssize_t
write_first(struct layer *l, const void *buf, size_t n)
{
	uint8_t		 first = (uint8_t)l->first_out;
	struct iovec	 iov[2] = { { &first, 1 },
			    { (void *)(uintptr_t)buf, n } };
	struct msghdr	 m = { .msg_iov = iov, .msg_iovlen = 2 };
	ssize_t		 sent;

	sent = sendmsg(l->fd, &m, MSG_NOSIGNAL | MSG_DONTWAIT);
	if (sent < 1)
		return sent;
	l->first_out = -1;
	if (sent > 1)
		return sent - 1;
	errno = EAGAIN;
	return -1;
}

static int
on_write(BIO *bio, const char *buf, int n)
{
	struct layer	*l = BIO_get_data(bio);
	ssize_t		 sent;

	BIO_clear_retry_flags(bio);
	do
		sent = l->first_out != -1 ? write_first(l, buf, (size_t)n) :
		    send(l->fd, buf, (size_t)n, MSG_NOSIGNAL | MSG_DONTWAIT);
	while (sent == -1 && errno == EINTR);
	if (sent == -1 && (errno == EAGAIN || errno == ENOBUFS))
		BIO_set_retry_write(bio);
	else if (sent == -1)
		l->lost = errno;
	return (int)sent;
}

static long
on_control(BIO *bio, int command, long number, void *pointer)
{
	(void)bio;
	(void)number;
	(void)pointer;
	return command == BIO_CTRL_FLUSH;
}

static const BIO_METHOD *
socket_method(void)
{
	static BIO_METHOD	*m;

	if (m == NULL &&
	    ((m = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "rpc")) == NULL ||
	    BIO_meth_set_read(m, on_read) != 1 ||
	    BIO_meth_set_write(m, on_write) != 1 ||
	    BIO_meth_set_ctrl(m, on_control) != 1))
		fatalx("TLS: out of memory");
	return m;
}

/* ---- failures ---- */

/* OpenSSL's reason codes that have a better explanation than its own. */
static const struct {
	int			 code;
	enum tls_refusal	 refusal;
	enum condition_kind	 fault;
	const char		*text;
} reasons[] = {
	{ SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE, TLS_NOT_REFUSED,
	    CONDITION_TLS_FAILED, "the client has sent no certificate" },
	{ SSL_R_WRONG_VERSION_NUMBER, TLS_NOT_REFUSED, CONDITION_TLS_FAILED,
	    "the peer does not use TLS" },
	{ ALERT(SSL_AD_CERTIFICATE_REQUIRED), TLS_NOT_REFUSED,
	    CONDITION_TLS_NO_CERTIFICATE,
	    "the server requires a client certificate" },
	{ ALERT(SSL_AD_UNKNOWN_CA), TLS_UNKNOWN_CA, CONDITION_TLS_UNKNOWN_CA,
	    "the peer does not trust the CA of this node's certificate" },
	{ ALERT(SSL_AD_CERTIFICATE_EXPIRED), TLS_BAD_CERT,
	    CONDITION_TLS_EXPIRED,
	    "the peer reports that this node's certificate has expired" },
	{ ALERT(SSL_AD_BAD_CERTIFICATE), TLS_BAD_CERT, CONDITION_TLS_FAILED,
	    "the peer rejects this node's certificate" },
	{ ALERT(SSL_AD_DECRYPT_ERROR), TLS_BAD_CERT, CONDITION_TLS_FAILED,
	    "the peer rejects this node's certificate" },
};

static enum condition_kind
chain_fault(long code)
{
	switch (code) {
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
	case X509_V_ERR_CERT_SIGNATURE_FAILURE:
		return CONDITION_TLS_UNKNOWN_CA;
	case X509_V_ERR_CERT_HAS_EXPIRED:
	case X509_V_ERR_CERT_NOT_YET_VALID:
		return CONDITION_TLS_EXPIRED;
	default:
		return CONDITION_TLS_FAILED;
	}
}

static void
explain_chain(struct layer *l)
{
	long		 code = SSL_get_verify_result(l->ssl);
	const char	*text = X509_verify_cert_error_string(code);

	l->fault = chain_fault(code);
	if (!SSL_is_server(l->ssl))
		xasprintf(&l->why, "TLS: certificate verification failed: %s%s",
		    text, l->fault == CONDITION_TLS_EXPIRED ?
		    " according to this host's clock" : "");
	else if (l->fault == CONDITION_TLS_FAILED)
		xasprintf(&l->why, HANDSHAKE_FAILED "the client's certificate "
		    "verification failed: %s", text);
	else
		l->why = xstrdup(HANDSHAKE_FAILED "the client's certificate is "
		    "expired, not valid yet or not signed by the CA");
}

static bool
peer_has_closed(const struct layer *l)
{
	return l->lost == EPIPE || l->lost == ECONNRESET;
}

static void
explain(struct layer *l, bool in_handshake)
{
	unsigned long	 error = ERR_peek_last_error();
	const char	*text = ERR_reason_error_string(error);
	int		 code = 0;

	if (ERR_GET_LIB(error) == ERR_LIB_SSL)
		code = ERR_GET_REASON(error);
	if (code == SSL_R_CERTIFICATE_VERIFY_FAILED) {
		explain_chain(l);
		return;
	}
	if (text == NULL)
		text = l->lost == 0 || peer_has_closed(l) ? "EOF" :
		    strerror(l->lost);
	/* In TLS 1.3, a client learns of its refusal at the first read. */
	for (size_t i = 0; i < NELEM(reasons); i++)
		if (reasons[i].code == code) {
			in_handshake = true;
			text = reasons[i].text;
			l->refusal = reasons[i].refusal;
			l->fault = reasons[i].fault;
		}
	xasprintf(&l->why, "%s%s", in_handshake ? HANDSHAKE_FAILED :
	    "TLS: connection lost: ", text);
}

/* Returns the LAYER_ code for a call that has not succeeded. */
static int
setback(struct layer *l, int rc, bool in_handshake)
{
	switch (SSL_get_error(l->ssl, rc)) {
	case SSL_ERROR_WANT_READ:
		return LAYER_READ;
	case SSL_ERROR_WANT_WRITE:
		return LAYER_WRITE;
	default:
		if (l->why == NULL)
			explain(l, in_handshake);
		ERR_clear_error();
		return LAYER_FAIL;
	}
}

/* ---- names ---- */

/* A wildcard stands for the whole first label. */
static bool
name_matches(const char *pattern, const char *name)
{
	const char	*domain = strchr(name, '.');

	return strcasecmp(pattern, name) == 0 || (*pattern == '*' &&
	    domain != NULL && strcasecmp(pattern + 1, domain) == 0);
}

static bool
common_name_matches(X509 *cert, const char *name)
{
	char	text[512];
	int	len;

	len = X509_NAME_get_text_by_NID(X509_get_subject_name(cert),
	    NID_commonName, text, sizeof(text));
	return len > 0 && (size_t)len == strlen(text) &&
	    name_matches(text, name);
}

/*
 * This is stricter than X509_check_host().  The common name does not count
 * beside an IP address, and a malformed name ends the search.
 */
static bool
peer_has_name(const struct layer *l, const char *name)
{
	X509			*cert = SSL_get0_peer_certificate(l->ssl);
	GENERAL_NAMES		*all;
	const GENERAL_NAME	*alt;
	char			*text;
	size_t			 len;
	bool			 any = false, found = false, valid = true;

	if (cert == NULL)
		return false;
	all = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
	for (int i = 0; valid && !found && i < sk_GENERAL_NAME_num(all); i++) {
		alt = sk_GENERAL_NAME_value(all, i);
		any |= alt->type == GEN_DNS || alt->type == GEN_IPADD;
		if (alt->type != GEN_DNS ||
		    (len = (size_t)ASN1_STRING_length(alt->d.dNSName)) == 0)
			continue;
		text = xmemdup_str(ASN1_STRING_get0_data(alt->d.dNSName), len);
		valid = strlen(text) == len && strcmp(text, " ") != 0;
		found = valid && name_matches(text, name);
		free(text);
	}
	GENERAL_NAMES_free(all);
	return any ? found : common_name_matches(cert, name);
}

/* ---- layers ---- */

static void
layer_free(void *arg)
{
	struct layer	*l = arg;

	SSL_free(l->ssl);
	free(l->expected);
	free(l->why);
	strs_clear(&l->proven);
	strs_clear(&l->disproven);
	free(l);
}

/* name is the server name to indicate, or NULL. */
static struct layer *
layer_new(SSL_CTX *ctx, const char *name, char *err, size_t errlen)
{
	struct layer	*l = xcalloc(1, sizeof(*l));
	BIO		*bio;

	l->fd = l->first_in = l->first_out = -1;
	l->fault = CONDITION_TLS_FAILED;
	if ((l->ssl = SSL_new(ctx)) == NULL ||
	    (name != NULL && SSL_set_tlsext_host_name(l->ssl, name) != 1) ||
	    (bio = BIO_new(socket_method())) == NULL) {
		(void)strlcpy(err, "cannot create a TLS context", errlen);
		ERR_clear_error();
		layer_free(l);
		return NULL;
	}
	BIO_set_data(bio, l);
	BIO_set_init(bio, 1);
	SSL_set_bio(l->ssl, bio, bio);
	return l;
}

void *
tls_layer_serve(struct tls_set *s, bool anybody, int first, char *err,
    size_t errlen)
{
	struct layer	*l;

	l = layer_new(anybody ? s->anybody : s->server, NULL, err, errlen);
	if (l == NULL)
		return NULL;
	l->first_in = first;
	SSL_set_accept_state(l->ssl);
	return l;
}

void *
tls_layer_dial(struct tls_set *s, const char *name, uint8_t first, char *err,
    size_t errlen)
{
	struct layer	*l = layer_new(s->client, name, err, errlen);

	if (l == NULL)
		return NULL;
	l->first_out = first;
	if (s->verify_name)
		l->expected = xstrdup(name);
	SSL_set_connect_state(l->ssl);
	return l;
}

static void
layer_attach(void *arg, int fd)
{
	struct layer	*l = arg;

	l->fd = fd;
}

/*
 * Notes the peer's role, because each call asks for it.  A server also frees
 * the CAs that a client has sent, which take 6 kB each.
 */
static void
settle(struct layer *l)
{
	X509		*cert = SSL_get0_peer_certificate(l->ssl);
	STACK_OF(X509)	*sent = SSL_get_peer_cert_chain(l->ssl);
	struct identity	 id;

	if (cert == NULL)
		return;
	identity_from_cert(cert, NULL, &id);
	l->role = id.role;
	identity_clear(&id);
	while (SSL_is_server(l->ssl) && sk_X509_num(sent) > 0)
		X509_free(sk_X509_pop(sent));
}

/* Call this before each OpenSSL function that can use the socket. */
static void
begin_call(struct layer *l)
{
	if (ERR_peek_error() != 0)	/* It is much cheaper than clearing. */
		ERR_clear_error();
	l->has_read = false;
}

static int
layer_handshake(void *arg)
{
	struct layer	*l = arg;
	int		 rc;

	begin_call(l);
	if ((rc = SSL_do_handshake(l->ssl)) != 1)
		return setback(l, rc, true);
	settle(l);
	if (l->expected == NULL || tls_layer_is_server(l, l->expected))
		return 0;
	if (peer_has_name(l, l->expected))
		xasprintf(&l->why, HANDSHAKE_FAILED "the peer's certificate is "
		    "not that of a server named %s", l->expected);
	else
		xasprintf(&l->why, "TLS: name `%s' not present in server "
		    "certificate", l->expected);
	l->fault = CONDITION_TLS_WRONG_NAME;
	return LAYER_FAIL;
}

static ssize_t
layer_read(void *arg, void *p, size_t n)
{
	struct layer	*l = arg;

	/* Nothing is likely to be there, and the loop reports it if it is. */
	if (l->emptied && !SSL_has_pending(l->ssl)) {
		l->emptied = false;
		return LAYER_READ;
	}
	begin_call(l);
	if (SSL_read_ex(l->ssl, p, n, &n) == 1)
		return (ssize_t)n;
	l->emptied = false;
	return SSL_get_error(l->ssl, 0) == SSL_ERROR_ZERO_RETURN ? 0 :
	    setback(l, 0, false);
}

static ssize_t
layer_write(void *arg, const void *p, size_t n)
{
	struct layer	*l = arg;

	begin_call(l);
	return SSL_write_ex(l->ssl, p, n, &n) == 1 ? (ssize_t)n :
	    setback(l, 0, false);
}

static int
layer_finish(void *arg)
{
	struct layer	*l = arg;
	int		 rc;

	/* What failed is over, and its reason stays. */
	if (l->why != NULL)
		return LAYER_FAIL;
	begin_call(l);
	return (rc = SSL_shutdown(l->ssl)) >= 0 ? 0 : setback(l, rc, false);
}

static const char *
layer_why(void *arg)
{
	struct layer	*l = arg;

	return str_or(l->why, "");
}

const struct stream_layer tls_layer = {
	.attach = layer_attach, .handshake = layer_handshake,
	.read = layer_read, .write = layer_write, .finish = layer_finish,
	.why = layer_why, .free = layer_free
};

bool
tls_layer_certified(void *arg)
{
	struct layer	*l = arg;

	return SSL_get0_peer_certificate(l->ssl) != NULL;
}

bool
tls_layer_turned_away(void *arg)
{
	struct layer	*l = arg;

	return !l->heard && peer_has_closed(l);
}

enum tls_refusal
tls_layer_refused(void *arg)
{
	struct layer	*l = arg;

	return l->refusal;
}

enum condition_kind
tls_layer_fault(void *arg)
{
	struct layer	*l = arg;

	return l->fault;
}

STACK_OF(X509) *
tls_layer_chain(void *arg)
{
	struct layer	*l = arg;

	return SSL_get_peer_cert_chain(l->ssl);
}

/*
 * Every call asks, so the result is cached.  It depends only on the name and on
 * the certificate, which cannot change without renegotiation.  Anything that
 * depends on the time or on the trusted CAs must stay out of this cache.
 */
bool
tls_layer_is_server(void *arg, const char *name)
{
	struct layer	*l = arg;
	X509		*cert = SSL_get0_peer_certificate(l->ssl);
	bool		 proven;

	if (cert == NULL || l->role == IDENTITY_CLIENT)
		return false;
	if (strs_has(&l->proven, name))
		return true;
	if (strs_has(&l->disproven, name))
		return false;
	proven = peer_has_name(l, name) && identity_is_server(cert, name);
	if (l->proven.n + l->disproven.n < VERDICTS_MAX)
		strs_add(proven ? &l->proven : &l->disproven, name);
	return proven;
}

bool
tls_layer_has_anchor(void *arg, const STACK_OF(X509) *cas)
{
	struct layer	*l = arg;
	STACK_OF(X509)	*chain = SSL_get0_verified_chain(l->ssl);

	for (int i = 0; i < sk_X509_num(chain); i++)
		for (int k = 0; k < sk_X509_num(cas); k++)
			if (X509_cmp(sk_X509_value(chain, i),
			    sk_X509_value(cas, k)) == 0)
				return true;
	return false;
}

bool
tls_layer_is_service(void *arg)
{
	struct layer	*l = arg;

	return l->role == IDENTITY_SERVICE;
}

bool
tls_layer_agreed(void *arg, const char *protocol)
{
	struct layer		*l = arg;
	const unsigned char	*chosen;
	unsigned		 len;

	SSL_get0_alpn_selected(l->ssl, &chosen, &len);
	return len == strlen(protocol) && memcmp(chosen, protocol, len) == 0;
}

const char *
tls_layer_version(void *arg)
{
	struct layer	*l = arg;

	return SSL_get_version(l->ssl);
}
