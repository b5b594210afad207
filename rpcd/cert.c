/*
 * The request is what Consul 1.8's clients send: a key on P-256, a SPIFFE id of
 * the agent, localhost and more names.  A client does not know the cluster's
 * trust domain yet; the server puts it in where it finds DUMMY_DOMAIN.
 */
#include <bsd/string.h>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/pki/identity.h"
#include "common/pki/x509.h"
#include "common/types/connect.h"
#include "common/base/util.h"
#include "rpcd/cert.h"

#define DUMMY_DOMAIN	"dummy.trustdomain"
/* The common name: of a node, and the first 8 characters of the domain. */
#define CN_END		".agnt.dummy.tr.consul"
#define CERTS_MAX	64	/* in an answer: more is no CA's doing */

/* ---- the request ---- */

static bool
add_names(GENERAL_NAMES *names, const struct cert_who *who)
{
	struct identity	 agent = {
		.role = IDENTITY_CLIENT, .name = (char *)(uintptr_t)who->node,
		.datacenter = (char *)(uintptr_t)who->datacenter
	};
	char		*id = identity_uri(&agent, DUMMY_DOMAIN);
	bool		 ok;
	size_t		 i;

	ok = crt_push_name(names, GEN_URI, id, strlen(id)) &&
	    crt_push_name(names, GEN_DNS, "localhost", 9);
	free(id);
	for (i = 0; ok && i < who->dns->n; i++)
		ok = crt_push_name(names, GEN_DNS, who->dns->item[i],
		    strlen(who->dns->item[i]));
	ok = ok && crt_push_address(names, "127.0.0.1") &&
	    crt_push_address(names, "::1");
	for (i = 0; ok && i < who->ip->n; i++)
		ok = crt_push_address(names, who->ip->item[i]);
	return ok;
}

int
cert_request(const struct cert_who *who, char **key, char **csr, char *err,
    size_t errlen)
{
	GENERAL_NAMES	*names = GENERAL_NAMES_new();
	bool		 ok;

	ok = names != NULL && add_names(names, who) &&
	    crt_request(who->node, CN_END, names, key, csr);
	if (!ok)
		(void)snprintf(err, errlen,
		    "cannot create a certificate request: %s",
		    str_or(ERR_reason_error_string(ERR_peek_last_error()),
		    "a name is not valid in a certificate"));
	ERR_clear_error();
	GENERAL_NAMES_free(names);
	return ok ? 0 : -1;
}

/* ---- the answer ---- */

/* Adds all certificates of a text; returns the first, or NULL if none is. */
static X509 *
copy_certs(BIO *to, const char *text, unsigned *n)
{
	BIO	*from = BIO_new_mem_buf(str_or(text, ""), -1);
	X509	*x, *first = NULL;

	while (from != NULL && *n < CERTS_MAX &&
	    (x = PEM_read_bio_X509(from, NULL, NULL, crt_no_phrase)) != NULL) {
		(void)PEM_write_bio_X509(to, x);
		++*n;
		if (first == NULL)
			first = x;
		else
			X509_free(x);
	}
	BIO_free(from);
	ERR_clear_error();
	return first;
}

static bool
key_fits(X509 *x, const char *key)
{
	EVP_PKEY	*pkey = crt_read_key(key);
	bool		 fits = pkey != NULL &&
			    X509_check_private_key(x, pkey) == 1;

	EVP_PKEY_free(pkey);
	ERR_clear_error();
	return fits;
}

static void
copy_roots(BIO *to, const struct ca_root_vec *roots, unsigned *n)
{
	size_t	 i;

	for (i = 0; i < roots->n; i++)
		X509_free(copy_certs(to, roots->item[i].cert, n));
}

char *
cert_roots(const struct ca_root_vec *roots)
{
	BIO		*b = crt_bio();
	unsigned	 n = 0;

	copy_roots(b, roots, &n);
	return crt_text(b);
}

static char *
copy_cas(const struct sign_answer *a, unsigned *n)
{
	BIO	*b = crt_bio();
	size_t	 i;

	for (i = 0; i < a->manual_roots.n; i++)
		X509_free(copy_certs(b, a->manual_roots.item[i], n));
	copy_roots(b, &a->connect_roots.roots, n);
	return crt_text(b);
}

void
cert_clear(struct cert *c)
{
	free(c->cert);
	free(c->roots);
	memset(c, 0, sizeof(*c));
}

int
cert_take(const struct sign_answer *a, const char *key, struct cert *c,
    char *err, size_t errlen)
{
	BIO		*b = crt_bio();
	X509		*x;
	const char	*why = NULL;
	unsigned	 n = 0;

	memset(c, 0, sizeof(*c));
	x = copy_certs(b, a->issued.cert, &n);
	c->cert = crt_text(b);
	c->roots = copy_cas(a, &n);
	c->verify_name = a->verify_name;
	if (x == NULL)
		why = "the response contains no certificate";
	else if (!crt_get_time(X509_get0_notBefore(x), &c->from_s) ||
	    !crt_get_time(X509_get0_notAfter(x), &c->to_s) ||
	    c->from_s >= c->to_s)
		why = "the certificate expires before it becomes valid";
	else if (key != NULL && !key_fits(x, key))
		why = "the certificate is for another key";
	X509_free(x);
	if (why == NULL)
		return 0;
	(void)strlcpy(err, why, errlen);
	cert_clear(c);
	return -1;
}

int
cert_answer(const uint8_t *p, size_t len, const char *key, struct cert *c,
    char *err, size_t errlen)
{
	struct sign_answer	 a;
	const char		*why = NULL;
	int			 rc;

	memset(c, 0, sizeof(*c));
	if (schema_decode_all(&sign_answer_schema, p, len, &a, &why) == -1) {
		(void)snprintf(err, errlen, "malformed response: %s",
		    str_or(why, "?"));
		return -1;
	}
	rc = cert_take(&a, key, c, err, errlen);
	schema_clear(&sign_answer_schema, &a);
	return rc;
}
