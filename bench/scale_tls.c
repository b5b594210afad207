/*
 * The TLS of simulated clients; see scale_tls.h.
 */
#include <limits.h>
#include <openssl/err.h>
#include <unistd.h>

#include "bench/scale_tls.h"
#include "common/base/log.h"

/* The byte that tells a server to expect TLS. */
#define TYPE_TLS "\x03"

static void
layer_attach(void *ssl, int fd)
{
	/* If the write fails, so does the handshake. */
	if (write(fd, TYPE_TLS, 1) != 1)
		(void)shutdown(fd, SHUT_RDWR);
	if (SSL_set_fd(ssl, fd) != 1)
		fatalx("cannot attach TLS to a socket");
}

/* Translates the result of a libssl call. */
static int
layer_result(SSL *ssl, int rc)
{
	if (rc > 0)
		return rc;
	switch (SSL_get_error(ssl, rc)) {
	case SSL_ERROR_WANT_READ:
		return LAYER_READ;
	case SSL_ERROR_WANT_WRITE:
		return LAYER_WRITE;
	default:
		ERR_clear_error();
		/* scale_tls_turned_away() reads this flag. */
		SSL_set_shutdown(ssl, SSL_RECEIVED_SHUTDOWN);
		return LAYER_FAIL;
	}
}

static int
layer_handshake(void *ssl)
{
	int	 rc = layer_result(ssl, SSL_connect(ssl));

	return rc > 0 ? 0 : rc;
}

static ssize_t
layer_read(void *ssl, void *p, size_t n)
{
	return layer_result(ssl, SSL_read(ssl, p, n < INT_MAX ? n : INT_MAX));
}

static ssize_t
layer_write(void *ssl, const void *p, size_t n)
{
	return layer_result(ssl, SSL_write(ssl, p, n < INT_MAX ? n : INT_MAX));
}

static int
layer_finish(void *ssl)
{
	(void)ssl;
	return 0;
}

static const char *
layer_why(void *ssl)
{
	(void)ssl;
	return "TLS has failed";
}

static void
layer_free(void *ssl)
{
	SSL_free(ssl);
}

static int
accept_any(X509_STORE_CTX *store, void *arg)
{
	(void)store;
	(void)arg;
	return 1;
}

SSL_CTX *
scale_tls_new(const char *path)
{
	SSL_CTX	*ctx = SSL_CTX_new(TLS_client_method());

	/* The system's configuration may prefer a more expensive group. */
	if (ctx == NULL || SSL_CTX_set1_groups_list(ctx, "X25519") != 1 ||
	    SSL_CTX_use_certificate_chain_file(ctx, path) != 1 ||
	    SSL_CTX_use_PrivateKey_file(ctx, path, SSL_FILETYPE_PEM) != 1)
		fatalx("cannot set up TLS with %s: %s", path,
		    ERR_error_string(ERR_get_error(), NULL));
	SSL_CTX_set_cert_verify_callback(ctx, accept_any, NULL);
	SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_read_ahead(ctx, 1);
	SSL_CTX_set_mode(ctx, SSL_MODE_ENABLE_PARTIAL_WRITE |
	    SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS |
	    SSL_MODE_NO_AUTO_CHAIN);
	return ctx;
}

bool
scale_tls_turned_away(struct stream *s)
{
	SSL	*ssl = stream_is_secure(s) ? stream_layer(s) : NULL;

	return ssl != NULL && SSL_get_shutdown(ssl) != 0 &&
	    BIO_number_read(SSL_get_rbio(ssl)) == 0;
}

void
scale_tls_start(SSL_CTX *ctx, struct stream *s, stream_fn *secured)
{
	static const struct stream_layer	 layer = {
		.attach = layer_attach, .handshake = layer_handshake,
		.read = layer_read, .write = layer_write,
		.finish = layer_finish, .why = layer_why, .free = layer_free
	};
	SSL					*ssl = SSL_new(ctx);

	if (ssl == NULL)
		fatalx("cannot allocate a TLS connection");
	stream_secure(s, &layer, ssl, secured);
}
