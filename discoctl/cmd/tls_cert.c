/*
 * A CA for agents and its certificates, as Consul's command makes them: EC keys
 * on P-256, a key ID that is the SHA-256 of the public key, extensions in
 * Consul's order.  Knows no files and prints nothing.
 */
#include <string.h>
#include <time.h>

#include <openssl/bn.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include "common/pki/x509.h"
#include "common/base/util.h"
#include "discoctl/cmd/tls_cert.h"

#define SERIAL_BITS 128

/* ---- parts of a certificate; false when the library fails ---- */

static bool
add_purposes(X509 *x, const struct cert_wish *w)
{
	int	 nids[2];
	size_t	 n = 0;

	if (w->client && w->client_first)
		nids[n++] = NID_client_auth;
	if (w->server)
		nids[n++] = NID_server_auth;
	if (w->client && !w->client_first)
		nids[n++] = NID_client_auth;
	return crt_add_purposes(x, nids, n);
}

static bool
add_alt_names(X509 *x, const struct cert_wish *w)
{
	GENERAL_NAMES	*names = GENERAL_NAMES_new();
	size_t		 i;
	bool		 ok = names != NULL;

	for (i = 0; ok && i < w->dns.n; i++)
		ok = crt_push_name(names, GEN_DNS, w->dns.item[i],
		    strlen(w->dns.item[i]));
	for (i = 0; ok && i < w->ips.n; i++)
		ok = crt_push_address(names, w->ips.item[i]);
	ok = ok && X509_add1_ext_i2d(x, NID_subject_alt_name, names, 0, 0) == 1;
	GENERAL_NAMES_free(names);
	return ok;
}

static bool
add_uri(X509 *x, const char *uri)
{
	GENERAL_NAMES	*names = GENERAL_NAMES_new();
	bool		 ok;

	ok = names != NULL && crt_push_name(names, GEN_URI, uri, strlen(uri)) &&
	    X509_add1_ext_i2d(x, NID_subject_alt_name, names, 0, 0) == 1;
	GENERAL_NAMES_free(names);
	return ok;
}

static bool
add_constraints(X509 *x, const struct strs *domains)
{
	NAME_CONSTRAINTS	*nc = NAME_CONSTRAINTS_new();
	GENERAL_SUBTREE		*tree;
	GENERAL_NAME		*g;
	size_t			 i;
	bool			 ok = nc != NULL && (nc->permittedSubtrees =
	    sk_GENERAL_SUBTREE_new_null()) != NULL;

	for (i = 0; ok && i < domains->n; i++) {
		tree = GENERAL_SUBTREE_new();
		g = crt_name(GEN_DNS, domains->item[i],
		    strlen(domains->item[i]));
		ok = tree != NULL && g != NULL;
		if (ok) {
			GENERAL_NAME_free(tree->base);
			tree->base = g;
			ok = sk_GENERAL_SUBTREE_push(nc->permittedSubtrees,
			    tree) > 0;
		}
	}
	ok = ok && X509_add1_ext_i2d(x, NID_name_constraints, nc, 1, 0) == 1;
	NAME_CONSTRAINTS_free(nc);
	return ok;
}

/* A version 3 certificate for the key, for so many days from now, and valid since
 * yesterday, for hosts whose clock is behind.  serial: in decimals, for the caller
 * to OPENSSL_free(). */
static bool
begin(X509 *x, EVP_PKEY *key, long days, char **serial)
{
	BIGNUM	*sn = BN_new();
	time_t	 now = time(NULL);
	bool	 ok;

	ok = sn != NULL && BN_rand(sn, SERIAL_BITS, BN_RAND_TOP_ANY,
	    BN_RAND_BOTTOM_ANY) && (*serial = BN_bn2dec(sn)) != NULL &&
	    BN_to_ASN1_INTEGER(sn, X509_get_serialNumber(x)) != NULL &&
	    X509_set_version(x, X509_VERSION_3) == 1 &&
	    X509_time_adj_ex(X509_getm_notBefore(x), -1, 0, &now) != NULL &&
	    X509_time_adj_ex(X509_getm_notAfter(x), (int)days, 0, &now) != NULL
	    && X509_set_pubkey(x, key) == 1;
	BN_free(sn);
	return ok;
}

/* ---- PEM ---- */

static bool
to_pem(X509 *x, EVP_PKEY *key, struct cert_pem *out)
{
	BIO	*c = crt_bio(), *k = crt_bio();
	bool	 ok;

	ok = PEM_write_bio_X509(c, x) == 1 &&
	    PEM_write_bio_PrivateKey_traditional(k, key, NULL, NULL, 0, NULL,
	    NULL) == 1;
	out->cert = crt_text(c);
	out->key = crt_text(k);
	out->cert_len = strlen(out->cert);
	out->key_len = strlen(out->key);
	return ok;
}

/* The first block of a text; the caller frees data, wiped. */
static char *
first_block(const char *text, size_t len, char **kind, unsigned char **data,
    long *n)
{
	BIO	*b = BIO_new_mem_buf(text, (int)len);
	char	*header = NULL;
	int	 rc = b == NULL ? 0 : PEM_read_bio(b, kind, &header, data, n);

	BIO_free(b);
	OPENSSL_free(header);
	return rc == 1 ? NULL : xstrdup("no PEM-encoded data found");
}

static char *
read_cert(const char *text, size_t len, X509 **out)
{
	const unsigned char	*p;
	unsigned char		*data = NULL;
	char			*kind = NULL, *err;
	long			 n = 0;

	if ((err = first_block(text, len, &kind, &data, &n)) != NULL)
		return err;
	p = data;
	if (strcmp(kind, PEM_STRING_X509) != 0)
		err = xstrdup("first PEM-block should be CERTIFICATE type");
	else if ((*out = d2i_X509(NULL, &p, n)) == NULL)
		err = xstrdup("x509: malformed certificate");
	OPENSSL_free(kind);
	OPENSSL_clear_free(data, (size_t)n);
	return err;
}

static char *
read_key(const char *text, size_t len, EVP_PKEY **out)
{
	const unsigned char	*p;
	unsigned char		*data = NULL;
	char			*kind = NULL, *err;
	long			 n = 0;

	if ((err = first_block(text, len, &kind, &data, &n)) != NULL)
		return err;
	p = data;
	if (strcmp(kind, PEM_STRING_ECPRIVATEKEY) != 0)
		xasprintf(&err, "unknown PEM block type for signing key: %s",
		    kind);
	else if ((*out = d2i_PrivateKey(EVP_PKEY_EC, NULL, &p, n)) == NULL)
		err = xstrdup("x509: failed to parse EC private key");
	OPENSSL_free(kind);
	OPENSSL_clear_free(data, (size_t)n);
	return err;
}

/* ---- whole ones ---- */

/* As who gets it shown would: by this CA, now, for that name. */
static char *
verify(X509 *x, X509 *ca, const char *name)
{
	X509_STORE	*store = X509_STORE_new();
	X509_STORE_CTX	*ctx = X509_STORE_CTX_new();
	char		*err = NULL;

	if (store == NULL || ctx == NULL || !X509_STORE_add_cert(store, ca) ||
	    !X509_STORE_CTX_init(ctx, store, x, NULL) ||
	    !X509_VERIFY_PARAM_set1_host(X509_STORE_CTX_get0_param(ctx), name,
	    0))
		err = xstrdup("failed to verify certificate");
	else {
		X509_STORE_CTX_set_flags(ctx, X509_V_FLAG_PARTIAL_CHAIN);
		if (X509_verify_cert(ctx) != 1)
			xasprintf(&err, "x509: %s",
			    X509_verify_cert_error_string(
			    X509_STORE_CTX_get_error(ctx)));
	}
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	return err;
}

char *
cert_make_ca(const struct ca_wish *w, struct cert_pem *out)
{
	static const enum crt_use	 use[] = {
		CRT_USE_SIGN, CRT_USE_CERT_SIGN, CRT_USE_CRL_SIGN
	};
	X509			*x = X509_new();
	EVP_PKEY		*key = crt_key_new();
	X509_NAME		*name;
	char			*serial = NULL, *cn = NULL;
	bool			 ok;

	ok = x != NULL && key != NULL && begin(x, key, w->days, &serial);
	name = ok ? X509_get_subject_name(x) : NULL;
	if (ok)
		xasprintf(&cn, "Consul Agent CA %s", serial);
	ok = ok && crt_add_cn(name, str_empty(w->name) ? cn : w->name) &&
	    X509_set_issuer_name(x, name) == 1 &&
	    crt_add_use(x, use, NELEM(use)) && crt_add_basic(x, true) &&
	    crt_add_key_ids(x, NULL) &&
	    (w->uri == NULL || add_uri(x, w->uri)) &&
	    (w->constraints.n == 0 || add_constraints(x, &w->constraints)) &&
	    X509_sign(x, key, EVP_sha256()) > 0 && to_pem(x, key, out);
	OPENSSL_free(serial);
	free(cn);
	X509_free(x);
	EVP_PKEY_free(key);
	return ok ? NULL : xstrdup("error generating CA certificate");
}

static bool
sign(X509 *x, const struct cert_wish *w, EVP_PKEY *key, X509 *ca,
    EVP_PKEY *ca_key)
{
	static const enum crt_use	 use[] = {
		CRT_USE_SIGN, CRT_USE_ENCIPHER
	};
	char				*serial = NULL;
	bool				 ok;

	ok = begin(x, key, w->days, &serial) &&
	    crt_add_cn(X509_get_subject_name(x), w->name) &&
	    X509_set_issuer_name(x, X509_get_subject_name(ca)) == 1 &&
	    crt_add_use(x, use, NELEM(use)) && add_purposes(x, w) &&
	    crt_add_basic(x, false) && crt_add_key_ids(x, ca) &&
	    add_alt_names(x, w) && X509_sign(x, ca_key, EVP_sha256()) > 0;
	OPENSSL_free(serial);
	return ok;
}

char *
cert_make(const struct cert_wish *w, const char *ca_text, size_t ca_len,
    const char *key_text, size_t key_len, struct cert_pem *out)
{
	X509		*x = X509_new(), *ca = NULL;
	EVP_PKEY	*key = crt_key_new(), *ca_key = NULL;
	char		*err;

	if ((err = read_key(key_text, key_len, &ca_key)) != NULL ||
	    (err = read_cert(ca_text, ca_len, &ca)) != NULL)
		goto done;
	if (x == NULL || key == NULL || !sign(x, w, key, ca, ca_key))
		err = xstrdup("error generating certificate");
	else if ((err = verify(x, ca, w->name)) == NULL &&
	    !to_pem(x, key, out))
		err = xstrdup("error encoding certificate");
done:
	X509_free(x);
	X509_free(ca);
	EVP_PKEY_free(key);
	EVP_PKEY_free(ca_key);
	return err;
}

void
cert_pem_clear(struct cert_pem *p)
{
	free(p->cert);
	crt_key_free(p->key);
	memset(p, 0, sizeof(*p));
}
