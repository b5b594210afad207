/*
 * Roots, leaves, cross-signed roots, and what certificates say.
 */
#include "common/base/time64.h"

#include <bsd/string.h>

#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/rsa.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "catalogd/server/signer/ca.h"
#include "catalogd/server/signer/ca_i.h"
#include "common/pki/pem_cache.h"
#include "common/pki/x509.h"
#include "common/base/util.h"

#define CERT_BEGIN	"-----BEGIN CERTIFICATE-----"
#define CERT_END	"-----END CERTIFICATE-----"
#define ROOT_YEARS	10
#define SLOW_CLOCK_S	7200	/* others' clocks may be behind by that, */
#define SLOW_CLOCK_PART	10	/* or such a part of a short life */
#define ROOT_EARLY_S	86400	/* the same for a root, which has years */
#define UNIQUE_LEN	7	/* letters that tell a cluster's roots apart */
#define DOMAIN_SHORT	8	/* of the cluster's ID, in common names */

void
ca_clear(struct ca *ca)
{
	free(ca->cert);
	crt_key_free(ca->key);
	memset(ca, 0, sizeof(*ca));
}

int
ca_fail(char *err, size_t errlen, const char *what)
{
	const char	*why = ERR_reason_error_string(ERR_peek_last_error());

	(void)snprintf(err, errlen, "%s%s%s", what, why != NULL ? ": " : "",
	    str_or(why, ""));
	ERR_clear_error();
	return -1;
}

/* ---- parts ---- */

static int64_t
backdate(int64_t from_s)
{
	return from_s < CA_BACKDATE_S ? from_s : CA_BACKDATE_S;
}

static bool
begin(X509 *x, uint64_t serial, int64_t from_s, int64_t to_s)
{
	return X509_set_version(x, X509_VERSION_3) == 1 &&
	    ASN1_INTEGER_set_uint64(X509_get_serialNumber(x), serial) == 1 &&
	    crt_set_time(X509_getm_notBefore(x), from_s) &&
	    crt_set_time(X509_getm_notAfter(x), to_s);
}

/* Takes the names. */
static bool
add_names(X509 *x, GENERAL_NAMES *names)
{
	bool	 ok = X509_add1_ext_i2d(x, NID_subject_alt_name, names, 0, 0) ==
		    1;

	GENERAL_NAMES_free(names);
	return ok;
}

static char *
cert_text(X509 *x)
{
	BIO	*b = crt_bio();

	(void)PEM_write_bio_X509(b, x);
	return crt_text(b);
}

static char *
key_text(EVP_PKEY *key)
{
	BIO	*b = crt_bio();

	(void)PEM_write_bio_PrivateKey_traditional(b, key, NULL, NULL, 0, NULL,
	    NULL);
	return crt_text(b);
}

char *
ca_key_new(const char *type, int bits)
{
	EVP_PKEY	*key;
	char		 curve[16], *text;

	(void)snprintf(curve, sizeof(curve), "P-%d", bits);
	key = strcmp(type, "rsa") == 0 ? EVP_RSA_gen((unsigned)bits) :
	    EVP_EC_gen(curve);
	text = key == NULL ? NULL : key_text(key);
	EVP_PKEY_free(key);
	return text;
}

char *
ca_certs_only(const char *text)
{
	BIO	*in, *out;
	X509	*x;

	if (strstr(text, "PRIVATE KEY") == NULL)
		return xstrdup(text);
	in = BIO_new_mem_buf(text, -1);
	out = crt_bio();
	while (in != NULL &&
	    (x = PEM_read_bio_X509(in, NULL, NULL, crt_no_phrase)) != NULL) {
		(void)PEM_write_bio_X509(out, x);
		X509_free(x);
	}
	BIO_free(in);
	ERR_clear_error();
	return crt_text(out);
}

char *
ca_key_only(const char *text)
{
	EVP_PKEY	*key;
	char		*only;

	if (strstr(text, "CERTIFICATE-----") == NULL ||
	    (key = crt_read_key(text)) == NULL)
		return xstrdup(text);
	only = key_text(key);
	EVP_PKEY_free(key);
	return only;
}

char *
ca_next_cert(const char **at)
{
	const char	*from = strstr(*at, CERT_BEGIN), *to;
	char		*cert;

	if (from == NULL || (to = strstr(from, CERT_END)) == NULL)
		return NULL;
	*at = to + strlen(CERT_END);
	xasprintf(&cert, "%.*s\n", (int)(*at - from), from);
	return cert;
}

/* ---- a root ---- */

/* The same day, years later, as calendars have it. */
static int64_t
years_after(int64_t s, int years)
{
	time_t		 at = (time_t)s;
	struct tm	 tm = { 0 };

	(void)gmtime_r(&at, &tm);
	tm.tm_year += years;
	return (int64_t)timegm(&tm);
}

/* "pri-xkcdabc.consul.ca.f1979616.consul" */
static bool
name_root(X509 *x, const char *cluster)
{
	static const char	 letters[] = "abcdefghijklmnopqrstuvwxyz234567";
	uint8_t			 random[UNIQUE_LEN];
	char			 unique[UNIQUE_LEN + 1] = "", *cn;
	X509_NAME		*name = X509_get_subject_name(x);
	size_t			 i;
	bool			 ok;

	if (RAND_bytes(random, sizeof(random)) != 1)
		return false;
	for (i = 0; i < UNIQUE_LEN; i++)
		unique[i] = letters[random[i] % 32];
	xasprintf(&cn, "pri-%s.consul.ca.%.*s" CA_DOMAIN_END, unique,
	    DOMAIN_SHORT, cluster);
	ok = crt_add_cn(name, cn) && X509_set_issuer_name(x, name) == 1;
	free(cn);
	return ok;
}

/* Returns a list with the cluster's SPIFFE ID, or NULL. */
static GENERAL_NAMES *
cluster_names(const char *cluster)
{
	GENERAL_NAMES	*names = GENERAL_NAMES_new();
	char		*uri;

	xasprintf(&uri, IDENTITY_SCHEME "%s" CA_DOMAIN_END, cluster);
	if (names != NULL && !crt_push_name(names, GEN_URI, uri, strlen(uri))) {
		GENERAL_NAMES_free(names);
		names = NULL;
	}
	free(uri);
	return names;
}

/* Adds the extensions of a CA.  The issuer of a root is NULL. */
static bool
add_authority(X509 *x, const X509 *issuer, const char *cluster)
{
	static const enum crt_use	 use[] = {
		CRT_USE_SIGN, CRT_USE_CERT_SIGN, CRT_USE_CRL_SIGN
	};
	GENERAL_NAMES			*names;

	return crt_add_use(x, use, NELEM(use)) && crt_add_basic(x, true) &&
	    crt_add_key_ids(x, issuer) &&
	    (names = cluster_names(cluster)) != NULL && add_names(x, names);
}

static bool
make_root(X509 *x, EVP_PKEY *key, const char *cluster, uint64_t serial,
    int64_t now_s, int64_t end_s)
{
	return begin(x, serial, backdate(now_s - ROOT_EARLY_S), end_s) &&
	    X509_set_pubkey(x, key) == 1 && name_root(x, cluster) &&
	    add_authority(x, NULL, cluster) &&
	    X509_sign(x, key, EVP_sha256()) > 0;
}

int
ca_make(const char *cluster, uint64_t serial, int64_t now_s, const char *key,
    struct ca *out, char *err, size_t errlen)
{
	return ca_make_until(cluster, serial, now_s,
	    years_after(now_s, ROOT_YEARS), key, out, err, errlen);
}

int
ca_make_until(const char *cluster, uint64_t serial, int64_t now_s,
    int64_t end_s, const char *key, struct ca *out, char *err, size_t errlen)
{
	EVP_PKEY	*pkey = key != NULL ? crt_read_key(key) : crt_key_new();
	X509		*x = X509_new();
	int		 rc = -1;

	memset(out, 0, sizeof(*out));
	if (pkey == NULL)
		(void)strlcpy(err, key != NULL ?
		    "the private key is not a valid PEM-encoded key" :
		    "cannot generate a private key", errlen);
	else if (x == NULL ||
	    !make_root(x, pkey, cluster, serial, now_s, end_s))
		(void)ca_fail(err, errlen, "error generating CA certificate");
	else {
		out->key = key_text(pkey);
		out->cert = cert_text(x);
		rc = 0;
	}
	X509_free(x);
	EVP_PKEY_free(pkey);
	return rc;
}

/* ---- signing ---- */

struct signer {
	X509		*cert;
	EVP_PKEY	*key;
};

static void
signer_clear(struct signer *s)
{
	X509_free(s->cert);
	EVP_PKEY_free(s->key);
}

static int
signer_open(const struct ca *ca, struct signer *s, char *err, size_t errlen)
{
	const char	*why = NULL;

	s->cert = pem_cache_cert(str_or(ca->cert, ""));
	s->key = pem_cache_key(str_or(ca->key, ""), crt_read_key);
	if (s->cert == NULL)
		why = "cannot parse the CA certificate";
	else if (s->key == NULL)
		why = "cannot parse the CA key";
	else if (X509_check_private_key(s->cert, s->key) != 1)
		why = "the CA key does not match the CA certificate";
	else if (X509_check_ca(s->cert) == 0)
		why = "the certificate is not a CA certificate";
	ERR_clear_error();
	if (why == NULL)
		return 0;
	(void)strlcpy(err, why, errlen);
	signer_clear(s);
	return -1;
}

int
ca_check(const struct ca *ca, char *err, size_t errlen)
{
	struct signer	 s;

	if (signer_open(ca, &s, err, errlen) == -1)
		return -1;
	signer_clear(&s);
	return 0;
}

static int64_t
begins(const struct ca_terms *t)
{
	int64_t	 part = t->life_s / SLOW_CLOCK_PART;

	return t->now_s - (part < SLOW_CLOCK_S ? part : SLOW_CLOCK_S);
}

static bool
name_leaf(X509 *x, const struct ca_request *req, const char *cluster)
{
	char	 end[64];

	(void)snprintf(end, sizeof(end), ".%s.%.*s" CA_DOMAIN_END,
	    req->id.role == IDENTITY_SERVICE ? "svc.default" : "agnt",
	    DOMAIN_SHORT, cluster);
	return crt_add_short_cn(X509_get_subject_name(x), req->id.name, end);
}

static bool
make_leaf(X509 *x, const struct signer *s, const struct ca_request *req,
    const struct ca_terms *t)
{
	static const enum crt_use	 use[] = {
		CRT_USE_SIGN, CRT_USE_ENCIPHER, CRT_USE_ENCIPHER_DATA,
		CRT_USE_AGREE
	};
	static const int		 purposes[] = {
		NID_client_auth, NID_server_auth
	};
	int64_t				 from_s = begins(t);
	EVP_PKEY			*key = X509_REQ_get0_pubkey(req->csr);
	GENERAL_NAMES			*names;

	return begin(x, t->serial, t->backdated ? backdate(from_s) : from_s,
	    from_s + t->life_s) &&
	    (crt_set_p256_key(X509_get_X509_PUBKEY(x), key) ||
	    X509_set_pubkey(x, key) == 1) &&
	    name_leaf(x, req, t->cluster) &&
	    X509_set_issuer_name(x, X509_get_subject_name(s->cert)) == 1 &&
	    crt_add_use(x, use, NELEM(use)) &&
	    crt_add_purposes(x, purposes, NELEM(purposes)) &&
	    crt_add_basic(x, false) && crt_add_key_ids(x, s->cert) &&
	    (names = ca_request_names(req, t)) != NULL &&
	    add_names(x, names) && X509_sign(x, s->key, EVP_sha256()) > 0;
}

typedef bool make_fn(X509 *, const struct signer *, const struct ca_request *,
    const struct ca_terms *);

static int
issue(make_fn *make, const struct ca *ca, const struct ca_request *req,
    const struct ca_terms *t, char **cert, char *err, size_t errlen)
{
	struct signer	 s;
	X509		*x;
	int		 rc = 0;

	*cert = NULL;
	if (signer_open(ca, &s, err, errlen) == -1)
		return -1;
	x = X509_new();
	if (x != NULL && make(x, &s, req, t))
		*cert = cert_text(x);
	else
		rc = ca_fail(err, errlen, "error generating certificate");
	X509_free(x);
	signer_clear(&s);
	return rc;
}

int
ca_sign(const struct ca *ca, const struct ca_request *req,
    const struct ca_terms *t, char **cert, char *err, size_t errlen)
{
	return issue(make_leaf, ca, req, t, cert, err, errlen);
}

/* What the root says of itself stays, but who signed it, and when. */
static bool
sign_again(X509 *x, const struct signer *s, const struct ca_terms *t)
{
	int64_t	 from_s = begins(t);

	return begin(x, t->serial, backdate(from_s), from_s + t->life_s) &&
	    X509_set_issuer_name(x, X509_get_subject_name(s->cert)) == 1 &&
	    crt_add_issuer_id(x, s->cert) &&
	    X509_sign(x, s->key, EVP_sha256()) > 0;
}

int
ca_cross_sign(const struct ca *ca, const char *root, const struct ca_terms *t,
    char **cert, char *err, size_t errlen)
{
	struct signer	 s;
	X509		*x;
	int		 rc = 0;

	*cert = NULL;
	if (signer_open(ca, &s, err, errlen) == -1)
		return -1;
	if ((x = crt_read(root)) != NULL && sign_again(x, &s, t))
		*cert = cert_text(x);
	else
		rc = ca_fail(err, errlen, "error generating CA certificate");
	X509_free(x);
	signer_clear(&s);
	return rc;
}

/* ---- intermediate certificates ---- */

int
ca_intermediate_request(const char *cluster, const char *datacenter,
    char **key, char **csr, char *err, size_t errlen)
{
	GENERAL_NAMES	*names = cluster_names(cluster);
	char		 end[64];
	bool		 ok;

	(void)snprintf(end, sizeof(end), ".sec.consul.ca.%.*s" CA_DOMAIN_END,
	    DOMAIN_SHORT, cluster);
	ok = names != NULL && (*key == NULL ?
	    crt_request(datacenter, end, names, key, csr) :
	    crt_request_for(datacenter, end, names, *key, csr));
	GENERAL_NAMES_free(names);
	return ok ? 0 : ca_fail(err, errlen,
	    "cannot create a certificate signing request");
}

/*
 * It is not backdated, because secondaries renew it in the middle of its
 * validity.  It has no path length, so that it can cross-sign its successor.
 */
static bool
make_intermediate(X509 *x, const struct signer *s, const struct ca_request *req,
    const struct ca_terms *t)
{
	return begin(x, t->serial, begins(t), begins(t) + t->life_s) &&
	    X509_set_pubkey(x, X509_REQ_get0_pubkey(req->csr)) == 1 &&
	    X509_set_subject_name(x, X509_REQ_get_subject_name(req->csr)) ==
	    1 && X509_set_issuer_name(x, X509_get_subject_name(s->cert)) == 1 &&
	    add_authority(x, s->cert, t->cluster) &&
	    X509_sign(x, s->key, EVP_sha256()) > 0;
}

int
ca_intermediate_sign(const struct ca *ca, const struct ca_request *req,
    const struct ca_terms *t, char **cert, char *err, size_t errlen)
{
	return issue(make_intermediate, ca, req, t, cert, err, errlen);
}

bool
ca_has_signed(const char *issuer, const char *cert)
{
	X509	*by = pem_cache_cert(str_or(issuer, ""));
	X509	*x = pem_cache_cert(str_or(cert, ""));
	bool	 yes;

	yes = by != NULL && x != NULL &&
	    X509_check_issued(by, x) == X509_V_OK &&
	    X509_verify(x, X509_get0_pubkey(by)) == 1;
	X509_free(by);
	X509_free(x);
	ERR_clear_error();
	return yes;
}

/* ---- what a certificate says ---- */

void
ca_put_hex(char *to, size_t size, const uint8_t *p, size_t n)
{
	size_t	 i;

	*to = '\0';
	if (n * 3 > size)
		return;
	for (i = 0; i < n; i++)
		(void)snprintf(to + i * 3, size - i * 3, "%02x%s", p[i],
		    i + 1 < n ? ":" : "");
}

static void
look_serial(const X509 *x, struct ca_facts *f)
{
	const ASN1_INTEGER	*sn = X509_get0_serialNumber(x);
	const uint8_t		*p = ASN1_STRING_get0_data(sn);
	size_t			 i, n = (size_t)ASN1_STRING_length(sn);

	ca_put_hex(f->serial_hex, sizeof(f->serial_hex), p, n);
	for (i = n > 8 ? n - 8 : 0; i < n; i++)
		f->serial = f->serial << 8 | p[i];
}

int
ca_look(const char *pem, struct ca_facts *f, char *err, size_t errlen)
{
	X509				*x = pem_cache_cert(str_or(pem, ""));
	const ASN1_OCTET_STRING		*id;
	uint8_t				 hash[SHA_DIGEST_LENGTH];
	unsigned			 n = sizeof(hash);

	memset(f, 0, sizeof(*f));
	if (x == NULL || X509_get0_pubkey(x) == NULL ||
	    X509_digest(x, EVP_sha1(), hash, &n) != 1 ||
	    !crt_get_time(X509_get0_notBefore(x), &f->from_s) ||
	    !crt_get_time(X509_get0_notAfter(x), &f->to_s)) {
		X509_free(x);
		ERR_clear_error();
		(void)strlcpy(err, "cannot parse the certificate", errlen);
		return -1;
	}
	ca_put_hex(f->id, sizeof(f->id), hash, n);
	if ((id = X509_get0_subject_key_id(x)) != NULL)
		ca_put_hex(f->key_id, sizeof(f->key_id),
		    ASN1_STRING_get0_data(id), (size_t)ASN1_STRING_length(id));
	look_serial(x, f);
	f->key_type = EVP_PKEY_base_id(X509_get0_pubkey(x)) == EVP_PKEY_RSA ?
	    "rsa" : "ec";
	f->key_bits = EVP_PKEY_bits(X509_get0_pubkey(x));
	f->is_ca = X509_check_ca(x) != 0;
	f->leaves_only = X509_get_pathlen(x) == 0;
	X509_free(x);
	return 0;
}
