/*
 * Certificates and names, loaded at the start and at every reload.
 */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/pki/identity.h"
#include "common/pki/x509.h"
#include "rpcd/tls.h"

void
rpc_tls_clear(struct rpc_tls *t)
{
	tls_set_free(t->set);
	free(t->name);
	free(t->domain);
	sk_X509_pop_free(t->server_cas, X509_free);
	memset(t, 0, sizeof(*t));
}

void
rpc_tls_set_server_cas(struct rpc_tls *t, const char *pem)
{
	BIO	*bio = BIO_new_mem_buf(pem, -1);
	X509	*cert;

	if (bio == NULL || (t->server_cas = sk_X509_new_null()) == NULL)
		fatalx("TLS: out of memory");
	while ((cert = PEM_read_bio_X509_AUX(bio, NULL, NULL,
	    crt_no_phrase)) != NULL)
		if (sk_X509_push(t->server_cas, cert) == 0)
			fatalx("TLS: out of memory");
	ERR_clear_error();
	BIO_free(bio);
}

void
rpc_tls_add_ca(struct conf_tls *t, const char *certs)
{
	char	*both;

	xasprintf(&both, "%s\n%s", str_or(t->ca, ""), certs);
	free(t->ca);
	t->ca = both;
}

const char *
rpc_tls_name(const struct rpc_tls *t, const char *dc,
    char buf[RPC_TLS_NAME_MAX])
{
	char	*name;

	if (dc == NULL)
		return t->name;
	name = identity_server_name(dc, t->domain);
	/* A name that is cut off here matches no certificate. */
	(void)snprintf(buf, RPC_TLS_NAME_MAX, "%s", name);
	free(name);
	return buf;
}

int
rpc_tls_load(struct rpc_tls *t, const struct conf_tls *conf, const char *dc,
    const char *domain, char *err, size_t errlen)
{
	struct rpc_tls	 fresh = { 0 };
	size_t		 n = strlen(domain);

	if (!str_empty(conf->ca) || !str_empty(conf->cert)) {
		fresh.set = tls_set_new(conf, RPC_ALPN, err, errlen);
		if (fresh.set == NULL)
			return -1;
	}
	if (n > 0 && domain[n - 1] == '.')
		n--;
	fresh.domain = xmemdup_str(domain, n);
	fresh.name = identity_server_name(dc, domain);
	rpc_tls_clear(t);
	*t = fresh;
	return 0;
}
