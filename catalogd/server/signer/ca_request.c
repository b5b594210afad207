/*
 * Certificate signing requests (CSR, RFC 2986), which any peer can send.  Only
 * the key is copied from a request into a certificate.  The names are built
 * from the identity and from the caller's terms.
 */
#include <bsd/string.h>

#include <fnmatch.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/signer/ca.h"
#include "catalogd/server/signer/ca_i.h"
#include "common/base/addr.h"
#include "common/pki/identity.h"
#include "common/pki/x509.h"
#include "common/base/util.h"

#define PEM_MAX		65536
#define NAMES_MAX	256
#define DNS_MAX		253	/* RFC 1035 */
#define RSA_BITS_MIN	2048
#define RSA_BITS_MAX	8192	/* verifying more takes too long */
/* A pattern for the first eight digits of a cluster's ID. */
#define HEX_4		"[0-9a-f][0-9a-f][0-9a-f][0-9a-f]"
#define SHORT_ID	HEX_4 HEX_4

/* ---- the SPIFFE ID ---- */

static int
read_id(const char *uri, struct ca_request *r, char *err, size_t errlen)
{
	if (identity_from_uri(uri, &r->id) == 0)
		return 0;
	if (strncmp(uri, IDENTITY_SCHEME, strlen(IDENTITY_SCHEME)) != 0)
		(void)strlcpy(err, "SPIFFE ID must have 'spiffe' scheme",
		    errlen);
	else
		(void)snprintf(err, errlen,
		    "SPIFFE ID is not in the expected format: %.200s", uri);
	return -1;
}

/* ---- names ---- */

static GENERAL_NAMES *
names_of(const struct ca_request *r)
{
	STACK_OF(X509_EXTENSION)	*exts;
	GENERAL_NAMES			*names;

	exts = X509_REQ_get_extensions(r->csr);
	names = X509V3_get_d2i(exts, NID_subject_alt_name, NULL, NULL);
	sk_X509_EXTENSION_pop_free(exts, X509_EXTENSION_free);
	return names;
}

/* The text of a name, if it has nothing that a log could not show. */
static char *
name_text(const ASN1_STRING *s)
{
	const char	*p = (const char *)ASN1_STRING_get0_data(s);
	int		 i, n = ASN1_STRING_length(s);

	for (i = 0; i < n; i++)
		if (p[i] <= ' ' || p[i] > '~')
			return NULL;
	return n > 0 ? xstrndup(p, (size_t)n) : NULL;
}

static const char *
read_address(const ASN1_OCTET_STRING *ip, struct ca_request *r)
{
	struct sockaddr_storage	 address;
	char			 text[ADDR_TEXT_MAX];

	if (addr_from_bytes(ASN1_STRING_get0_data(ip),
	    (size_t)ASN1_STRING_length(ip), 0, &address) == -1)
		return "the CSR contains an invalid IP address";
	addr_ip(&address, text, sizeof(text));
	if (strcmp(text, "127.0.0.1") == 0 || strcmp(text, "::1") == 0)
		r->loopback = true;
	else
		strs_add(&r->ip, text);
	return NULL;
}

static const char *
read_name(const GENERAL_NAME *g, struct ca_request *r, char **uri)
{
	char	*text;

	if (g->type == GEN_IPADD)
		return read_address(g->d.ip, r);
	if (g->type != GEN_DNS && g->type != GEN_URI)
		return NULL;	/* it is left out of the certificate */
	if (g->type == GEN_DNS && ASN1_STRING_length(g->d.ia5) > DNS_MAX)
		return "a name in the CSR is too long";
	if (g->type == GEN_URI && *uri != NULL)
		return "the CSR has more than one URI";
	if ((text = name_text(g->d.ia5)) == NULL)
		return "a name in the CSR contains invalid characters";
	if (g->type == GEN_URI) {
		*uri = text;
		return NULL;
	}
	if (strcmp(text, "localhost") == 0)
		r->loopback = true;
	else
		strs_add(&r->dns, text);
	free(text);
	return NULL;
}

static int
read_names(struct ca_request *r, char *err, size_t errlen)
{
	GENERAL_NAMES	*names = names_of(r);
	const char	*why = NULL;
	char		*uri = NULL;
	int		 i, n = sk_GENERAL_NAME_num(names), rc = -1;

	if (n > NAMES_MAX)
		why = "the CSR has too many names";
	for (i = 0; why == NULL && i < n; i++)
		why = read_name(sk_GENERAL_NAME_value(names, i), r, &uri);
	if (why == NULL && uri == NULL)
		why = "the CSR has no URI that identifies its subject";
	if (why != NULL)
		(void)strlcpy(err, why, errlen);
	else
		rc = read_id(uri, r, err, errlen);
	free(uri);
	GENERAL_NAMES_free(names);
	return rc;
}

int
ca_request_check_names(const struct ca_request *r, char *err, size_t errlen)
{
	const char	*name, *why;
	size_t		 i;

	if (r->id.role == IDENTITY_SERVICE &&
	    (r->dns.n > 0 || r->ip.n > 0 || r->loopback)) {
		(void)strlcpy(err, "the CSR of a service must not contain DNS "
		    "names or IP addresses", errlen);
		return -1;
	}
	for (i = 0; i < r->dns.n; i++) {
		name = r->dns.item[i];
		if (strchr(name, '*') != NULL)
			why = "is a wildcard";
		else if (identity_is_server_name(name, NULL))
			why = "is reserved for servers";
		else
			continue;
		(void)snprintf(err, errlen,
		    "the CSR must not contain %s, which %s", name, why);
		return -1;
	}
	return 0;
}

char *
ca_request_uri(const struct ca_request *r, const char *cluster)
{
	char	*domain, *uri;

	xasprintf(&domain, "%s" CA_DOMAIN_END, cluster);
	uri = identity_uri(&r->id, domain);
	free(domain);
	return uri;
}

static bool
push_dns(GENERAL_NAMES *to, const char *name)
{
	return crt_push_name(to, GEN_DNS, name, strlen(name));
}

/* DNS names come before addresses, as in Consul's certificates. */
static bool
push_agent_names(GENERAL_NAMES *to, const struct ca_terms *t)
{
	bool	 ok;

	ok = (t->server == NULL || push_dns(to, t->server)) &&
	    push_dns(to, "localhost");
	for (size_t i = 0; ok && t->dns != NULL && i < t->dns->n; i++)
		ok = push_dns(to, t->dns->item[i]);
	ok = ok && crt_push_address(to, "127.0.0.1") &&
	    crt_push_address(to, "::1");
	for (size_t i = 0; ok && t->ip != NULL && i < t->ip->n; i++)
		ok = crt_push_address(to, t->ip->item[i]);
	return ok;
}

GENERAL_NAMES *
ca_request_names(const struct ca_request *r, const struct ca_terms *t)
{
	GENERAL_NAMES	*to = GENERAL_NAMES_new();
	char		*uri = ca_request_uri(r, t->cluster);
	bool		 ok;

	ok = to != NULL &&
	    (r->id.role == IDENTITY_SERVICE || push_agent_names(to, t)) &&
	    crt_push_name(to, GEN_URI, uri, strlen(uri));
	free(uri);
	if (ok)
		return to;
	GENERAL_NAMES_free(to);
	return NULL;
}

/* ---- for a signer that copies the names ---- */

char *
ca_request_text(const struct ca_request *r)
{
	BIO	*b = crt_bio();

	(void)PEM_write_bio_X509_REQ(b, r->csr);
	return crt_text(b);
}

/* Returns true for an ending that agents give the common name of a request. */
static bool
is_usual_ending(const char *end)
{
	static const char *const	 patterns[] = {
		".svc.default", (".svc.default." SHORT_ID CA_DOMAIN_END),
		(".agnt." SHORT_ID CA_DOMAIN_END),
		(".agnt.dummy.tr" CA_DOMAIN_END)
	};

	for (size_t i = 0; i < NELEM(patterns); i++)
		if (fnmatch(patterns[i], end, 0) == 0)
			return true;
	return false;
}

/*
 * Some TLS libraries match the common name if there is no DNS name, so the
 * subject must be empty, or be the one that an agent derives from the identity.
 */
static bool
has_harmless_subject(const struct ca_request *r)
{
	const X509_NAME	*subject = X509_REQ_get_subject_name(r->csr);
	X509_NAME	*usual;
	const char	*end;
	char		*name;
	bool		 ok;

	if (X509_NAME_entry_count(subject) == 0)
		return true;
	name = name_text(X509_NAME_ENTRY_get_data(
	    X509_NAME_get_entry(subject, 0)));
	end = strchr(str_or(name, ""), '.');
	usual = X509_NAME_new();
	ok = usual != NULL && end != NULL && is_usual_ending(end) &&
	    crt_add_short_cn(usual, r->id.name, end) &&
	    X509_NAME_cmp(subject, usual) == 0;
	X509_NAME_free(usual);
	free(name);
	return ok;
}

/* Returns true if the URI is canonical, and no name is of another kind. */
static bool
has_plain_names(const struct ca_request *r)
{
	GENERAL_NAMES		*names = names_of(r);
	const GENERAL_NAME	*g;
	char			*uri = identity_uri(&r->id, r->id.trust_domain);
	char			*text;
	bool			 ok = true;

	for (int i = 0; ok && i < sk_GENERAL_NAME_num(names); i++) {
		g = sk_GENERAL_NAME_value(names, i);
		text = g->type == GEN_URI ? name_text(g->d.ia5) : NULL;
		ok = g->type == GEN_DNS || g->type == GEN_IPADD ||
		    str_equal(text, uri);
		free(text);
	}
	free(uri);
	GENERAL_NAMES_free(names);
	return ok;
}

bool
ca_request_is_exact(const struct ca_request *r, const struct ca_terms *t)
{
	return t->dns->n == r->dns.n && t->ip->n == r->ip.n &&
	    has_harmless_subject(r) && has_plain_names(r);
}

static bool
has_name(const GENERAL_NAMES *names, GENERAL_NAME *name)
{
	for (int i = 0; i < sk_GENERAL_NAME_num(names); i++)
		if (GENERAL_NAME_cmp(sk_GENERAL_NAME_value(names, i),
		    name) == 0)
			return true;
	return false;
}

bool
ca_leaf_fits_request(const char *cert, const struct ca_request *r,
    const struct ca_terms *t)
{
	X509		*x = crt_read(str_or(cert, ""));
	GENERAL_NAMES	*asked = t != NULL ? ca_request_names(r, t) :
			    names_of(r), *got = NULL;
	GENERAL_NAME	*name;
	bool		 ok, has_uri = false;

	ok = x != NULL && X509_check_ca(x) == 0 &&
	    X509_get0_pubkey(x) != NULL &&
	    EVP_PKEY_eq(X509_get0_pubkey(x), X509_REQ_get0_pubkey(r->csr)) == 1;
	if (ok)
		got = X509_get_ext_d2i(x, NID_subject_alt_name, NULL, NULL);
	for (int i = 0; ok && i < sk_GENERAL_NAME_num(got); i++) {
		name = sk_GENERAL_NAME_value(got, i);
		ok = has_name(asked, name);
		has_uri = has_uri || name->type == GEN_URI;
	}
	GENERAL_NAMES_free(asked);
	GENERAL_NAMES_free(got);
	X509_free(x);
	ERR_clear_error();
	return ok && has_uri;
}

/* ---- the whole ---- */

/* Only what is not too weak, nor too long to verify. */
static bool
key_is_fit(EVP_PKEY *key)
{
	int	 bits = key != NULL ? EVP_PKEY_bits(key) : 0;

	switch (key != NULL ? EVP_PKEY_base_id(key) : 0) {
	case EVP_PKEY_EC:
		return bits >= 224;
	case EVP_PKEY_RSA:
		return bits >= RSA_BITS_MIN && bits <= RSA_BITS_MAX;
	default:
		return false;
	}
}

static X509_REQ *
read_pem(const char *pem)
{
	BIO		*b = BIO_new_mem_buf(pem, -1);
	X509_REQ	*req = NULL;

	if (b != NULL)
		req = PEM_read_bio_X509_REQ(b, NULL, NULL, crt_no_phrase);
	BIO_free(b);
	return req;
}

/*
 * The verified request that was cleared last.  A call reads its request to
 * authorize, to admit and to sign it, and libcrypto cannot share one.
 */
static struct {
	X509_REQ	*csr;
	char		*text;
} spare;

static bool
take_spare(const char *pem, struct ca_request *r)
{
	if (spare.csr == NULL || !str_equal(pem, spare.text))
		return false;
	r->csr = spare.csr;
	r->verified = spare.text;
	memset(&spare, 0, sizeof(spare));
	return true;
}

/* Parses a request and verifies its signature.  Returns NULL or the reason. */
static const char *
read_signed(const char *pem, struct ca_request *r)
{
	EVP_PKEY	*key;
	const char	*why = NULL;

	memset(r, 0, sizeof(*r));
	if (take_spare(pem, r))
		return NULL;
	if (strlen(str_or(pem, "")) > PEM_MAX)
		why = "the CSR is too long";
	else if (str_empty(pem) || strstr(pem, "-----BEGIN ") == NULL)
		why = "no PEM-encoded data found";
	else if ((r->csr = read_pem(pem)) == NULL)
		why = "first PEM-block should be CERTIFICATE REQUEST type";
	else if (!key_is_fit(key = X509_REQ_get0_pubkey(r->csr)))
		why = "the CSR's key must be an elliptic curve key or an RSA "
		    "key of 2048 to 8192 bits";
	else if (X509_REQ_verify(r->csr, key) != 1)
		why = "the CSR is not signed with its own key";
	else
		r->verified = xstrdup(pem);
	ERR_clear_error();
	return why;
}

int
ca_request_read(const char *pem, struct ca_request *r, char *err,
    size_t errlen)
{
	const char	*why = read_signed(pem, r);

	if (why != NULL)
		(void)strlcpy(err, why, errlen);
	if (why == NULL && read_names(r, err, errlen) == 0)
		return 0;
	ERR_clear_error();
	ca_request_clear(r);
	return -1;
}

/* Some of Consul's providers cannot put a name into their request. */
static bool
names_only_cluster(const struct ca_request *r, const char *cluster)
{
	GENERAL_NAMES		*names = names_of(r);
	const GENERAL_NAME	*g;
	char			*uri, *text;
	bool			 ok = true;

	xasprintf(&uri, IDENTITY_SCHEME "%s" CA_DOMAIN_END, cluster);
	for (int i = 0; ok && i < sk_GENERAL_NAME_num(names); i++) {
		g = sk_GENERAL_NAME_value(names, i);
		text = g->type == GEN_URI ? name_text(g->d.ia5) : NULL;
		ok = text != NULL && strcmp(text, uri) == 0;
		free(text);
	}
	free(uri);
	GENERAL_NAMES_free(names);
	ERR_clear_error();
	return ok;
}

int
ca_intermediate_read(const char *pem, const char *cluster,
    struct ca_request *r, char *err, size_t errlen)
{
	const char	*why = read_signed(pem, r);

	if (why == NULL && !names_only_cluster(r, cluster))
		why = "the CSR of an intermediate certificate may name only "
		    "this cluster's trust domain";
	if (why == NULL)
		return 0;
	(void)strlcpy(err, why, errlen);
	ca_request_clear(r);
	return -1;
}

void
ca_request_clear(struct ca_request *r)
{
	identity_clear(&r->id);
	strs_clear(&r->dns);
	strs_clear(&r->ip);
	if (r->verified != NULL) {
		X509_REQ_free(spare.csr);
		free(spare.text);
		spare.csr = r->csr;
		spare.text = r->verified;
	} else
		X509_REQ_free(r->csr);
	memset(r, 0, sizeof(*r));
}
