/*
 * Certificates.  A bundle costs 16 ms and a megabyte to read, so it is read
 * when the first probe needs it, once for all.
 */
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "checkd/trust.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/system_ca.h"
#include "common/base/util.h"
#include "common/pki/trust.h"

struct trust {
	int		 ca_fd;
	char		*ca;		/* the agent's, PEM; or NULL */
	STACK_OF(X509)	*chain;		/* the agent's certificate is first */
	EVP_PKEY	*key;
	bool		 legacy;
	int		 min_version;	/* with legacy */
	SSL_CTX		*ctx[2];	/* by verify */
	bool		 with_system;	/* ca adds to the system's */
	struct trust	*extended;	/* or NULL */
};

struct trust *
trust_new(int ca_fd)
{
	struct trust	*t = xcalloc(1, sizeof(*t));

	t->ca_fd = ca_fd;
	t->min_version = TLS1_VERSION;
	return t;
}

struct trust *
trust_new_like(const struct trust *t)
{
	return trust_new(t->ca_fd == -1 ? -1 :
	    fcntl(t->ca_fd, F_DUPFD_CLOEXEC, 0));
}

static void
forget(struct trust *t)
{
	SSL_CTX_free(t->ctx[0]);
	SSL_CTX_free(t->ctx[1]);
	t->ctx[0] = t->ctx[1] = NULL;
	sk_X509_pop_free(t->chain, X509_free);
	t->chain = NULL;
	EVP_PKEY_free(t->key);
	t->key = NULL;
	free(t->ca);
	t->ca = NULL;
}

static void
free_one(struct trust *t)
{
	if (t == NULL)
		return;
	forget(t);
	if (t->ca_fd != -1)
		close(t->ca_fd);
	free(t);
}

void
trust_free(struct trust *t)
{
	if (t != NULL)
		free_one(t->extended);
	free_one(t);
}

/* Returns the certificates of a PEM text, without those that are damaged. */
static STACK_OF(X509) *
read_certificates(const char *pem)
{
	STACK_OF(X509)	*all = sk_X509_new_null();
	BIO		*bio = BIO_new_mem_buf(pem, -1);
	X509		*cert;

	while (all != NULL && bio != NULL && BIO_eof(bio) != 1)
		if ((cert = PEM_read_bio_X509(bio, NULL, NULL, NULL)) != NULL &&
		    sk_X509_push(all, cert) == 0)
			X509_free(cert);
	BIO_free(bio);
	ERR_clear_error();
	return all;
}

/* A minimum of TLS 1.3 is for the connections between agents only. */
static int
min_version(const char *name)
{
	if (str_empty(name) || strcmp(name, "tls10") == 0)
		return TLS1_VERSION;
	return strcmp(name, "tls11") == 0 ? TLS1_1_VERSION : TLS1_2_VERSION;
}

/* discod has looked whether they are good. */
void
trust_configure(struct trust *t, const struct conf_tls *conf)
{
	BIO	*bio;

	forget(t);
	str_set(&t->ca, conf->ca);
	t->min_version = min_version(conf->min_version);
	if (str_empty(conf->cert) || str_empty(conf->key))
		return;
	t->chain = read_certificates(conf->cert);
	if ((bio = BIO_new_mem_buf(conf->key, -1)) != NULL)
		t->key = PEM_read_bio_PrivateKey(bio, NULL, NULL, NULL);
	BIO_free(bio);
}

void
trust_allow_legacy(struct trust *t)
{
	t->legacy = true;
}

void
trust_extend(struct trust *t, const char *ca)
{
	free_one(t->extended);
	t->extended = NULL;
	if (str_empty(ca))
		return;
	t->extended = trust_new_like(t);
	t->extended->ca = xstrdup(ca);
	t->extended->with_system = true;
	t->extended->legacy = t->legacy;
}

struct trust *
trust_extended(struct trust *t)
{
	return t->extended != NULL ? t->extended : t;
}

static void
add_roots(X509_STORE *store, const char *pem)
{
	STACK_OF(X509)	*roots = read_certificates(pem);
	int		 i;

	for (i = 0; i < sk_X509_num(roots); i++)
		(void)X509_STORE_add_cert(store, sk_X509_value(roots, i));
	sk_X509_pop_free(roots, X509_free);
}

static void
fill_store(struct trust *t, X509_STORE *store)
{
	char	*pem = NULL;

	trust_set_rules(store);
	if (!str_empty(t->ca))
		add_roots(store, t->ca);
	if (t->ca_fd == -1 || (!str_empty(t->ca) && !t->with_system))
		return;
	if (lseek(t->ca_fd, 0, SEEK_SET) == -1 ||
	    (pem = fd_read(t->ca_fd, SYSTEM_CA_MAX, NULL)) == NULL)
		log_warn("cannot read the CA certificates");
	else
		add_roots(store, pem);
	free(pem);
}

static void
use_client_certificate(struct trust *t, SSL_CTX *ctx)
{
	bool	 ok;
	int	 i;

	if (sk_X509_num(t->chain) < 1 || t->key == NULL)
		return;
	ok = SSL_CTX_use_certificate(ctx, sk_X509_value(t->chain, 0)) == 1 &&
	    SSL_CTX_use_PrivateKey(ctx, t->key) == 1;
	for (i = 1; ok && i < sk_X509_num(t->chain); i++)
		ok = SSL_CTX_add1_chain_cert(ctx,
		    sk_X509_value(t->chain, i)) == 1;
	if (!ok)
		log_warnx("cannot use the agent's certificate for checks; "
		    "check cert_file and key_file");
}

SSL_CTX *
trust_ctx(struct trust *t, bool verify)
{
	SSL_CTX	*ctx;

	if (t->ctx[verify] != NULL)
		return t->ctx[verify];
	if ((ctx = SSL_CTX_new(TLS_client_method())) == NULL)
		return NULL;
	SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION);
	if (t->legacy) {
		/* verify.c still refuses what can be forged. */
		SSL_CTX_set_security_level(ctx, 0);
		SSL_CTX_set_min_proto_version(ctx, t->min_version);
		SSL_CTX_set_options(ctx, SSL_OP_LEGACY_SERVER_CONNECT);
	}
	SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_mode(ctx, SSL_MODE_ENABLE_PARTIAL_WRITE |
	    SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
	SSL_CTX_set_verify(ctx, verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE,
	    NULL);
	if (verify)
		fill_store(t, SSL_CTX_get_cert_store(ctx));
	use_client_certificate(t, ctx);
	return t->ctx[verify] = ctx;
}
