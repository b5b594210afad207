/*
 * Parts of certificates.
 */
#include "common/base/time64.h"

#include <bsd/string.h>

#include <arpa/inet.h>
#include <ctype.h>
#include <openssl/crypto.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/pki/x509.h"
#include "common/base/util.h"

#define CN_MAX 64	/* RFC 5280, ub-common-name */
#define MARKS_MAX 8	/* a member's tags have 512 bytes together */

char	 crt_no_phrase[] = "";

EVP_PKEY *
crt_key_new(void)
{
	return EVP_EC_gen("P-256");
}

/* ---- PEM ---- */

BIO *
crt_bio(void)
{
	BIO	*b = BIO_new(BIO_s_mem());

	if (b == NULL)
		abort();	/* as xmalloc() */
	return b;
}

char *
crt_text(BIO *b)
{
	char	*p, *text;
	long	 n = BIO_get_mem_data(b, &p);

	text = xmemdup_str(p, n > 0 ? (size_t)n : 0);
	if (n > 0)
		OPENSSL_cleanse(p, (size_t)n);
	BIO_free(b);
	return text;
}

X509 *
crt_read(const char *text)
{
	BIO	*b = BIO_new_mem_buf(text, -1);
	X509	*x = NULL;

	if (b != NULL)
		x = PEM_read_bio_X509(b, NULL, NULL, crt_no_phrase);
	BIO_free(b);
	ERR_clear_error();
	return x;
}

EVP_PKEY *
crt_read_key(const char *text)
{
	BIO		*b = BIO_new_mem_buf(text, -1);
	EVP_PKEY	*key = NULL;

	if (b != NULL)
		key = PEM_read_bio_PrivateKey(b, NULL, NULL, crt_no_phrase);
	BIO_free(b);
	ERR_clear_error();
	return key;
}

char *
crt_marks(const char *text)
{
	BIO		*b = BIO_new_mem_buf(text, -1);
	char		 marks[MARKS_MAX * (CRT_MARK_LEN + 1) + 1] = "";
	char		*to = marks;
	uint8_t		 sum[EVP_MAX_MD_SIZE];
	X509		*x;
	unsigned	 n;

	for (n = 0; b != NULL && n < MARKS_MAX && (x = PEM_read_bio_X509(b,
	    NULL, NULL, crt_no_phrase)) != NULL; n++) {
		if (n > 0)
			*to++ = '.';
		if (X509_digest(x, EVP_sha1(), sum, NULL) == 1) {
			hex_encode(sum, CRT_MARK_LEN / 2, to);
			to += CRT_MARK_LEN;
		}
		X509_free(x);
	}
	*to = '\0';
	BIO_free(b);
	ERR_clear_error();
	return xstrdup(marks);
}

void
crt_key_free(char *key)
{
	if (key != NULL)
		OPENSSL_cleanse(key, strlen(key));
	free(key);
}

/* ---- extensions ---- */

bool
crt_add_use(X509 *x, const enum crt_use *bits, size_t n)
{
	ASN1_BIT_STRING	*use = ASN1_BIT_STRING_new();
	bool		 ok = use != NULL;
	size_t		 i;

	for (i = 0; ok && i < n; i++)
		ok = ASN1_BIT_STRING_set_bit(use, (int)bits[i], 1) == 1;
	ok = ok && X509_add1_ext_i2d(x, NID_key_usage, use, 1, 0) == 1;
	ASN1_BIT_STRING_free(use);
	return ok;
}

bool
crt_add_purposes(X509 *x, const int *nids, size_t n)
{
	EXTENDED_KEY_USAGE	*uses;
	bool			 ok;
	size_t			 i;

	if (n == 0)
		return true;
	uses = sk_ASN1_OBJECT_new_null();
	ok = uses != NULL;
	for (i = 0; ok && i < n; i++)
		ok = sk_ASN1_OBJECT_push(uses, OBJ_nid2obj(nids[i])) > 0;
	ok = ok && X509_add1_ext_i2d(x, NID_ext_key_usage, uses, 0, 0) == 1;
	sk_ASN1_OBJECT_pop_free(uses, ASN1_OBJECT_free);
	return ok;
}

bool
crt_add_basic(X509 *x, bool ca)
{
	BASIC_CONSTRAINTS	*bc = BASIC_CONSTRAINTS_new();
	bool			 ok = bc != NULL;

	if (ok) {
		bc->ca = ca ? 0xff : 0;
		ok = X509_add1_ext_i2d(x, NID_basic_constraints, bc, 1, 0) == 1;
	}
	BASIC_CONSTRAINTS_free(bc);
	return ok;
}

bool
crt_set_p256_key(X509_PUBKEY *to, EVP_PKEY *key)
{
	unsigned char	*point = NULL;
	char		 curve[32];
	size_t		 len;

	if (key == NULL || EVP_PKEY_get_base_id(key) != EVP_PKEY_EC ||
	    EVP_PKEY_get_group_name(key, curve, sizeof(curve), NULL) != 1 ||
	    strcmp(curve, SN_X9_62_prime256v1) != 0 ||
	    (len = EVP_PKEY_get1_encoded_public_key(key, &point)) == 0)
		return false;
	if (X509_PUBKEY_set0_param(to, OBJ_nid2obj(NID_X9_62_id_ecPublicKey),
	    V_ASN1_OBJECT, OBJ_nid2obj(NID_X9_62_prime256v1), point,
	    (int)len) == 1)
		return true;
	OPENSSL_free(point);
	return false;
}

static bool
add_own_id(X509 *x)
{
	ASN1_OCTET_STRING	*id = ASN1_OCTET_STRING_new();
	unsigned char		*der = NULL, hash[SHA256_DIGEST_LENGTH];
	int			 n = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(x),
				    &der);
	bool			 ok = id != NULL && n > 0;

	if (ok) {
		SHA256(der, (size_t)n, hash);
		ok = ASN1_OCTET_STRING_set(id, hash, sizeof(hash)) == 1 &&
		    X509_add1_ext_i2d(x, NID_subject_key_identifier, id, 0,
		    0) == 1;
	}
	OPENSSL_free(der);
	ASN1_OCTET_STRING_free(id);
	return ok;
}

bool
crt_add_issuer_id(X509 *x, const X509 *issuer)
{
	AUTHORITY_KEYID	*aki = AUTHORITY_KEYID_new();
	bool		 ok = aki != NULL;

	if (ok)
		aki->keyid = X509_get_ext_d2i(issuer,
		    NID_subject_key_identifier, NULL, NULL);
	ok = ok && (aki->keyid == NULL || X509_add1_ext_i2d(x,
	    NID_authority_key_identifier, aki, 0, X509V3_ADD_REPLACE) == 1);
	AUTHORITY_KEYID_free(aki);
	return ok;
}

bool
crt_add_key_ids(X509 *x, const X509 *issuer)
{
	return add_own_id(x) && crt_add_issuer_id(x, issuer == NULL ? x :
	    issuer);
}

/* ---- names ---- */

bool
crt_add_cn(X509_NAME *to, const char *text)
{
	const unsigned char	*p = (const unsigned char *)text;
	int			 type;

	type = ASN1_PRINTABLE_type(p, -1) == V_ASN1_PRINTABLESTRING ?
	    V_ASN1_PRINTABLESTRING : V_ASN1_UTF8STRING;
	return X509_NAME_add_entry_by_NID(to, NID_commonName, type, p, -1, -1,
	    0) == 1;
}

bool
crt_add_short_cn(X509_NAME *to, const char *name, const char *end)
{
	char	 cn[CN_MAX + 1];
	size_t	 n = 0, room = sizeof(cn) - 1 - strlen(end);

	for (; *name != '\0' && n < room; name++)
		if (isalnum((unsigned char)*name))
			cn[n++] = (char)tolower((unsigned char)*name);
	(void)strlcpy(cn + n, end, sizeof(cn) - n);
	return crt_add_cn(to, cn);
}

GENERAL_NAME *
crt_name(int kind, const void *p, size_t n)
{
	GENERAL_NAME	*g = GENERAL_NAME_new();
	ASN1_STRING	*s = ASN1_STRING_type_new(kind == GEN_IPADD ?
			    V_ASN1_OCTET_STRING : V_ASN1_IA5STRING);

	if (g == NULL || s == NULL || ASN1_STRING_set(s, p, (int)n) != 1) {
		GENERAL_NAME_free(g);
		ASN1_STRING_free(s);
		return NULL;
	}
	GENERAL_NAME_set0_value(g, kind, s);
	return g;
}

bool
crt_push_name(GENERAL_NAMES *names, int kind, const void *p, size_t n)
{
	GENERAL_NAME	*g = crt_name(kind, p, n);

	if (g != NULL && sk_GENERAL_NAME_push(names, g) > 0)
		return true;
	GENERAL_NAME_free(g);
	return false;
}

bool
crt_push_address(GENERAL_NAMES *names, const char *text)
{
	static const uint8_t	 mapped[12] = { [10] = 0xff, [11] = 0xff };
	uint8_t			 ip[16];

	if (inet_pton(AF_INET, text, ip) == 1)
		return crt_push_name(names, GEN_IPADD, ip, 4);
	if (inet_pton(AF_INET6, text, ip) != 1)
		return false;
	if (memcmp(ip, mapped, sizeof(mapped)) == 0)
		return crt_push_name(names, GEN_IPADD, ip + sizeof(mapped), 4);
	return crt_push_name(names, GEN_IPADD, ip, sizeof(ip));
}

/* ---- requests ---- */

static bool
add_names(X509_REQ *req, GENERAL_NAMES *names)
{
	STACK_OF(X509_EXTENSION)	*exts = NULL;
	bool				 ok;

	ok = X509V3_add1_i2d(&exts, NID_subject_alt_name, names, 0, 0) == 1 &&
	    X509_REQ_add_extensions(req, exts) == 1;
	sk_X509_EXTENSION_pop_free(exts, X509_EXTENSION_free);
	return ok;
}

static bool
write_request(const char *name, const char *end, GENERAL_NAMES *names,
    EVP_PKEY *pkey, char **csr)
{
	X509_REQ	*req = X509_REQ_new();
	BIO		*b = crt_bio();
	bool		 ok;

	ok = pkey != NULL && req != NULL &&
	    crt_add_short_cn(X509_REQ_get_subject_name(req), name, end) &&
	    add_names(req, names) &&
	    (crt_set_p256_key(X509_REQ_get_X509_PUBKEY(req), pkey) ||
	    X509_REQ_set_pubkey(req, pkey) == 1) &&
	    X509_REQ_sign(req, pkey, EVP_sha256()) > 0 &&
	    PEM_write_bio_X509_REQ(b, req) == 1;
	if (ok)
		*csr = crt_text(b);
	else
		BIO_free(b);
	X509_REQ_free(req);
	return ok;
}

bool
crt_request(const char *name, const char *end, GENERAL_NAMES *names,
    char **key, char **csr)
{
	EVP_PKEY	*pkey = crt_key_new();
	BIO		*b = crt_bio();
	bool		 ok;

	ok = pkey != NULL && PEM_write_bio_PrivateKey_traditional(b, pkey, NULL,
	    NULL, 0, NULL, NULL) == 1 &&
	    write_request(name, end, names, pkey, csr);
	if (ok)
		*key = crt_text(b);
	else
		BIO_free(b);
	EVP_PKEY_free(pkey);
	return ok;
}

bool
crt_request_for(const char *name, const char *end, GENERAL_NAMES *names,
    const char *key, char **csr)
{
	EVP_PKEY	*pkey = crt_read_key(key);
	bool		 ok = write_request(name, end, names, pkey, csr);

	EVP_PKEY_free(pkey);
	return ok;
}

/* ---- times ---- */

/* By way of text: the library's time_t may end in 2038. */
bool
crt_set_time(ASN1_TIME *t, int64_t s)
{
	time_t		 at = (time_t)s;
	struct tm	 tm;
	char		 text[32];

	return gmtime_r(&at, &tm) != NULL &&
	    strftime(text, sizeof(text), "%Y%m%d%H%M%SZ", &tm) == 15 &&
	    ASN1_TIME_set_string_X509(t, text) == 1;
}

bool
crt_get_time(const ASN1_TIME *t, int64_t *s)
{
	struct tm	 tm;

	if (ASN1_TIME_to_tm(t, &tm) != 1)
		return false;
	*s = (int64_t)timegm(&tm);
	return true;
}
