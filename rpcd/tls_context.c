/*
 * OpenSSL contexts for RPC.  See tls_context.h.
 */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/digest.h"
#include "common/base/util.h"
#include "common/pki/trust.h"
#include "common/pki/x509.h"
#include "rpcd/tls_context.h"

#define DEFAULT_CIPHERS		"HIGH:!aNULL"
#define GROUPS			"X25519:P-256:P-384:P-521"
#define INTERMEDIATES_MAX	6

static int
min_version(const char *name)
{
	static const struct {
		const char	*name;
		int		 version;
	} versions[] = {
		{ "tls10", TLS1_VERSION },
		{ "tls11", TLS1_1_VERSION },
		{ "tls13", TLS1_3_VERSION },
	};

	for (size_t i = 0; i < NELEM(versions); i++)
		if (strcmp(versions[i].name, str_or(name, "")) == 0)
			return versions[i].version;
	return TLS1_2_VERSION;
}

/* Translates the RFC names of the suites.  Returns false if one is unknown. */
static bool
set_ciphers(SSL_CTX *ctx, const char *suites)
{
	struct wbuf	 list;
	const char	*name;
	char		*text;
	size_t		 n;
	bool		 ok = true;

	if (str_empty(suites))
		return SSL_CTX_set_cipher_list(ctx, DEFAULT_CIPHERS) == 1;
	wb_init(&list, 0);
	for (const char *p = suites; ok && *p != '\0'; p += n + (p[n] == ',')) {
		n = strcspn(p, ",");
		text = xstrndup(p, n);
		name = OPENSSL_cipher_name(text);
		free(text);
		/* That name stands for any suite that OpenSSL lacks. */
		ok = strcmp(name, "(NONE)") != 0;
		wb_printf(&list, "%s:", name);
	}
	text = wb_detach_str(&list);
	ok = ok && SSL_CTX_set_cipher_list(ctx, text) == 1;
	free(text);
	return ok;
}

static bool
load_cas(SSL_CTX *ctx, const char *pem)
{
	X509_STORE		*store = SSL_CTX_get_cert_store(ctx);
	BIO			*bio = BIO_new_mem_buf(pem, -1);
	STACK_OF(X509_INFO)	*all = NULL;
	X509			*cert;
	int			 loaded = 0;

	trust_set_rules(store);
	if (bio != NULL)
		all = PEM_X509_INFO_read_bio(bio, NULL, NULL, crt_no_phrase);
	for (int i = 0; i < sk_X509_INFO_num(all); i++)
		if ((cert = sk_X509_INFO_value(all, i)->x509) != NULL)
			loaded += X509_STORE_add_cert(store, cert);
	sk_X509_INFO_pop_free(all, X509_INFO_free);
	BIO_free(bio);
	return loaded > 0;
}

/*
 * Loads the certificates that follow our own.  If there are none, the CAs can
 * still include an intermediate that the peer needs.
 *
 * A client leaves out roots.  A server has no use for one that it does not have
 * already, and decoding it would add a quarter to the cost of the handshake.
 */
static bool
load_chain(SSL_CTX *ctx, BIO *bio, bool with_roots)
{
	X509	*cert;
	bool	 any = false, ok = true;

	while (ok && (cert = PEM_read_bio_X509(bio, NULL, NULL,
	    crt_no_phrase)) != NULL) {
		any = true;
		if (with_roots || X509_self_signed(cert, 1) != 1)
			ok = SSL_CTX_add1_chain_cert(ctx, cert) == 1;
		X509_free(cert);
	}
	if (!ok || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
		return false;
	if (!any)
		(void)SSL_CTX_build_cert_chain(ctx,
		    SSL_BUILD_CHAIN_FLAG_NO_ROOT |
		    SSL_BUILD_CHAIN_FLAG_IGNORE_ERROR);
	ERR_clear_error();
	return true;
}

static bool
load_cert(SSL_CTX *ctx, const char *pem, bool with_roots)
{
	BIO	*bio = BIO_new_mem_buf(pem, -1);
	X509	*cert = NULL;
	bool	 ok;

	if (bio != NULL)
		cert = PEM_read_bio_X509_AUX(bio, NULL, NULL, crt_no_phrase);
	ok = cert != NULL && SSL_CTX_use_certificate(ctx, cert) == 1 &&
	    load_chain(ctx, bio, with_roots);
	X509_free(cert);
	BIO_free(bio);
	return ok;
}

static bool
load_key(SSL_CTX *ctx, const char *pem)
{
	EVP_PKEY	*key = crt_read_key(pem);
	bool		 ok;

	ok = key != NULL && SSL_CTX_use_PrivateKey(ctx, key) == 1 &&
	    SSL_CTX_check_private_key(ctx) == 1;
	EVP_PKEY_free(key);
	return ok;
}

static void
set_modes(SSL_CTX *ctx)
{
	SSL_CTX_set_mode(ctx, SSL_MODE_ENABLE_PARTIAL_WRITE |
	    SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS |
	    SSL_MODE_NO_AUTO_CHAIN);
	/* Otherwise a record's header and its body take one recv() each. */
	SSL_CTX_set_read_ahead(ctx, 1);
	SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
	/* Clients reconnect to another server, which could not resume. */
	SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
	(void)SSL_CTX_set_num_tickets(ctx, 0);
	SSL_CTX_set_verify_depth(ctx, INTERMEDIATES_MAX);
}

/* Returns NULL, or what has failed. */
static const char *
configure(SSL_CTX *ctx, const struct conf_tls *c, bool server, bool verify)
{
	set_modes(ctx);
	if (SSL_CTX_set_min_proto_version(ctx,
	    min_version(c->min_version)) != 1 ||
	    SSL_CTX_set1_groups_list(ctx, str_or(c->curves, GROUPS)) != 1)
		return "cannot set the versions and key exchange groups";
	if (!set_ciphers(ctx, c->ciphers))
		return "cannot use tls_cipher_suites";
	if (verify) {
		SSL_CTX_set_verify(ctx,
		    SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
		SSL_CTX_set_cert_verify_callback(ctx, trust_verify_peer, NULL);
		/* Without a CA, every peer is refused. */
		if (!str_empty(c->ca) && !load_cas(ctx, c->ca))
			return "cannot load the CA certificates";
	} else if (!server) {
		/* They can still complete our own chain. */
		(void)load_cas(ctx, str_or(c->ca, ""));
		ERR_clear_error();
	}
	if (str_empty(c->cert))
		return NULL;
	if (!load_cert(ctx, c->cert, server))
		return "cannot load the certificate";
	return load_key(ctx, str_or(c->key, "")) ? NULL : "cannot load the key";
}

static SSL_CTX *
context_new(const struct conf_tls *c, bool server, bool verify, char *err,
    size_t errlen)
{
	SSL_CTX		*ctx;
	const char	*failed = "cannot create a context", *reason;

	libcrypto_init();
	ERR_clear_error();
	ctx = SSL_CTX_new(server ? TLS_server_method() : TLS_client_method());
	if (ctx != NULL && (failed = configure(ctx, c, server, verify)) == NULL)
		return ctx;
	reason = ERR_reason_error_string(ERR_peek_last_error());
	(void)snprintf(err, errlen, "%s%s%s", failed,
	    reason != NULL ? ": " : "", str_or(reason, ""));
	ERR_clear_error();
	SSL_CTX_free(ctx);
	return NULL;
}

/* Selects the first of our protocols that the client offers. */
static int
on_alpn(SSL *ssl, const unsigned char **chosen, unsigned char *chosen_len,
    const unsigned char *offers, unsigned len, void *ours)
{
	size_t	n;

	(void)ssl;
	for (const char *p = ours; *p != '\0'; p += n + (p[n] == ',')) {
		n = strcspn(p, ",");
		for (size_t at = 0; at + n < len; at += 1 + offers[at])
			if (offers[at] == n &&
			    memcmp(offers + at + 1, p, n) == 0) {
				*chosen = offers + at + 1;
				*chosen_len = offers[at];
				return SSL_TLSEXT_ERR_OK;
			}
	}
	return SSL_TLSEXT_ERR_NOACK;
}

SSL_CTX *
tls_context_server(const struct conf_tls *c, bool verify, const char *alpn,
    char *err, size_t errlen)
{
	SSL_CTX	*ctx = context_new(c, true, verify, err, errlen);

	if (ctx == NULL)
		return NULL;
	if (c->prefer_server)
		SSL_CTX_set_options(ctx, SSL_OP_CIPHER_SERVER_PREFERENCE);
	SSL_CTX_set_alpn_select_cb(ctx, on_alpn, (void *)alpn);
	return ctx;
}

SSL_CTX *
tls_context_client(const struct conf_tls *c, bool verify, char *err,
    size_t errlen)
{
	return context_new(c, false, verify, err, errlen);
}
