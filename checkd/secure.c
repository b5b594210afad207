/*
 * TLS by OpenSSL, and its errors in the words of Go's library, which the
 * outputs of checks have.
 */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "checkd/outcome.h"
#include "checkd/secure.h"
#include "checkd/verify.h"
#include "common/net/ev.h"
#include "common/base/addr.h"
#include "common/base/util.h"

#define STEP_READS_MAX	16	/* a record takes two */

struct secure {
	SSL		*ssl;
	char		*name, *alias;	/* the certificate must have one */
	enum alpn	 alpn;
	bool		 skip_verify, up, alpn_refused;
	bool		 agent_ca;
	bool		 withheld;	/* The peer asked for a certificate. */
	int		 rc;		/* of the last step, for the library */
	unsigned	 reads;		/* from the socket, in this step */
};

/* ---- errors ---- */

static const char *
verify_text(struct secure *s, char *buf, size_t len)
{
	long	 why = SSL_get_verify_result(s->ssl);

	switch (why) {
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
		return "x509: certificate signed by unknown authority";
	case X509_V_ERR_CERT_HAS_EXPIRED:
	case X509_V_ERR_CERT_NOT_YET_VALID:
		return "x509: certificate has expired or is not yet valid";
	case X509_V_ERR_HOSTNAME_MISMATCH:
	case X509_V_ERR_IP_ADDRESS_MISMATCH:
		(void)snprintf(buf, len, "x509: certificate is not valid for "
		    "%s", s->name);
		return buf;
	default:
		(void)snprintf(buf, len, "x509: %s",
		    X509_verify_cert_error_string(why));
		return buf;
	}
}

static const char *
failure_text(struct secure *s, char *buf, size_t len)
{
	unsigned long	 e;
	char		 text[128];

	switch (SSL_get_error(s->ssl, s->rc)) {
	case SSL_ERROR_SYSCALL:
		if (errno == 0)
			return "EOF";
		(void)snprintf(buf, len, "read: %s", error_text(errno, text,
		    sizeof(text)));
		return buf;
	case SSL_ERROR_ZERO_RETURN:
		return "EOF";
	}
	if (!s->up && !s->skip_verify &&
	    SSL_get_verify_result(s->ssl) != X509_V_OK)
		return verify_text(s, buf, len);
	e = ERR_peek_error();
	if (ERR_GET_REASON(e) == SSL_R_UNEXPECTED_EOF_WHILE_READING)
		return "EOF";
	if (ERR_GET_REASON(e) == SSL_R_WRONG_VERSION_NUMBER)
		return "tls: first record does not look like a TLS handshake";
	(void)snprintf(buf, len, "tls: %s", e != 0 &&
	    ERR_reason_error_string(e) != NULL ? ERR_reason_error_string(e) :
	    "handshake failure");
	return buf;
}

const char *
secure_error(struct secure *s, char *buf, size_t len)
{
	char	 text[256];

	if (!s->withheld)
		return failure_text(s, buf, len);
	(void)snprintf(buf, len, "%s; the target asks for a client certificate, "
	    "which needs a local agent because shared checks present none",
	    failure_text(s, text, sizeof(text)));
	return buf;
}

/* ---- steps ---- */

/*
 * OpenSSL does not return while messages that it skips keep arriving.  This BIO
 * callback ends the step as if the socket were empty.
 */
static long
limit_reads(BIO *bio, int operation, const char *p, size_t len, int argi,
    long argl, int result, size_t *done)
{
	struct secure	*s = (void *)BIO_get_callback_arg(bio);

	(void)p;
	(void)len;
	(void)argi;
	(void)argl;
	(void)done;
	if (operation != BIO_CB_READ || ++s->reads <= STEP_READS_MAX)
		return result;
	BIO_clear_retry_flags(bio);
	BIO_set_retry_read(bio);
	return -1;
}

static void
step_begin(struct secure *s)
{
	s->reads = 0;
	ERR_clear_error();
	errno = 0;
}

/* From an SSL_ call's result to one of ours. */
static enum io
step_end(struct secure *s, int rc, int *want)
{
	s->rc = rc;
	if (rc > 0)
		return IO_OK;
	switch (SSL_get_error(s->ssl, rc)) {
	case SSL_ERROR_WANT_READ:
		*want |= EV_READ;
		return IO_AGAIN;
	case SSL_ERROR_WANT_WRITE:
		*want |= EV_WRITE;
		return IO_AGAIN;
	case SSL_ERROR_ZERO_RETURN:
		return IO_END;
	}
	return IO_ERROR;
}

enum io
secure_handshake(struct secure *s, int *want)
{
	enum io	 io;

	step_begin(s);
	io = step_end(s, SSL_do_handshake(s->ssl), want);
	s->up = s->up || io == IO_OK;
	s->alpn_refused = ERR_GET_REASON(ERR_peek_error()) ==
	    SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL;
	return io;
}

enum io
secure_write(struct secure *s, const void *p, size_t len, size_t *n, int *want)
{
	enum io	 io;

	step_begin(s);
	io = step_end(s, SSL_write(s->ssl, p, (int)len), want);
	if (io == IO_OK)
		*n = (size_t)s->rc;
	return io;
}

enum io
secure_read(struct secure *s, void *buf, size_t len, size_t *n, int *want)
{
	enum io	 io;

	step_begin(s);
	io = step_end(s, SSL_read(s->ssl, buf, (int)len), want);
	if (io == IO_OK)
		*n = (size_t)s->rc;
	return io;
}

bool
secure_pending(const struct secure *s)
{
	return SSL_has_pending(s->ssl) == 1;
}

bool
secure_is_h2(const struct secure *s)
{
	const uint8_t	*name;
	unsigned	 len;

	SSL_get0_alpn_selected(s->ssl, &name, &len);
	return len == 2 && memcmp(name, "h2", 2) == 0;
}

bool
secure_alpn_refused(const struct secure *s)
{
	return s->alpn_refused;
}

/* ---- life ---- */

static bool
name_is_address(const char *name)
{
	struct sockaddr_storage	 ss;

	return strchr(name, ']') == NULL && addr_parse(name, 0, &ss) == 0;
}

static int
on_verify(int ok, X509_STORE_CTX *ctx)
{
	const struct secure	*s;

	s = SSL_get_app_data(X509_STORE_CTX_get_ex_data(ctx,
	    SSL_get_ex_data_X509_STORE_CTX_idx()));
	return verify_certificate(ok == 1, ctx, s->name, s->alias);
}

static int
on_certificate_request(SSL *ssl, void *arg)
{
	struct secure	*s = arg;

	(void)ssl;
	s->withheld = true;
	return 1;
}

struct secure *
secure_new(const char *host, const struct secure_options *o)
{
	struct secure	*s = xcalloc(1, sizeof(*s));
	const char	*name = str_or(o->server_name, host);
	size_t		 n = strlen(name);

	/* Neither SNI nor a certificate has the final dot of a name. */
	s->name = xstrndup(name, n > 1 && name[n - 1] == '.' ? n - 1 : n);
	s->alias = xstrdup(o->alias);
	s->skip_verify = o->skip_verify;
	s->agent_ca = o->agent_ca;
	s->alpn = o->alpn;
	return s;
}

int
secure_start(struct secure *s, struct trust *trust, int fd)
{
	static const char *const	 offers[] = {
		[ALPN_H2] = "\2h2", [ALPN_H2_OR_HTTP1] = "\2h2\10http/1.1"
	};
	SSL_CTX				*ctx;
	int				 one = 1, named;

	if (s->agent_ca)
		trust = trust_extended(trust);
	if ((ctx = trust_ctx(trust, !s->skip_verify)) == NULL ||
	    (s->ssl = SSL_new(ctx)) == NULL || SSL_set_fd(s->ssl, fd) != 1 ||
	    SSL_set_app_data(s->ssl, s) != 1)
		return -1;
	BIO_set_callback_ex(SSL_get_rbio(s->ssl), limit_reads);
	BIO_set_callback_arg(SSL_get_rbio(s->ssl), (char *)s);
	if (s->agent_ca)
		SSL_set_cert_cb(s->ssl, on_certificate_request, s);
	SSL_set_connect_state(s->ssl);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
	if (name_is_address(s->name))
		named = X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(s->ssl),
		    s->name);
	else {
		(void)SSL_set_tlsext_host_name(s->ssl, s->name);
		named = SSL_set1_host(s->ssl, s->name);
	}
	if (!s->skip_verify) {
		/* Without a name, OpenSSL would accept every certificate. */
		if (named != 1)
			return -1;
		SSL_set_verify(s->ssl, SSL_VERIFY_PEER, on_verify);
	}
	if (s->alpn != ALPN_NONE)
		(void)SSL_set_alpn_protos(s->ssl,
		    (const uint8_t *)offers[s->alpn],
		    (unsigned)strlen(offers[s->alpn]));
	return 0;
}

void
secure_free(struct secure *s)
{
	if (s == NULL)
		return;
	SSL_free(s->ssl);
	free(s->name);
	free(s->alias);
	free(s);
}
