/*
 * Public keys, and whether one of them made a signature (RFC 7518).  Each
 * algorithm takes keys of one kind only, so a token cannot choose how its key is
 * understood.
 */
#include <openssl/bio.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/jwt.h"
#include "common/base/util.h"
#include "common/pki/pem_cache.h"

#define RSA_BITS_MIN	2048	/* RFC 7518, 3.3 */
#define NUMBER_MAX	2048	/* bytes of a key's number: 16384 bits */

/* For PEM's reader, which would ask at the terminal for a passphrase. */
static char	 no_phrase[] = "";

struct jwt_key {
	char		*kid;
	EVP_PKEY	*pkey;
};

/* The size of its document, which checkd limits, bounds a key set. */
struct jwt_keys {
	struct jwt_key	*item;
	size_t		 n;
	bool		 set;
};

static const struct alg {
	const char	*name;
	int		 type;
	const char	*digest;
	int		 padding;	/* of RSA */
	const char	*curve;
	size_t		 size;		/* of each half of a signature */
} algs[] = {
	{ "RS256", EVP_PKEY_RSA, "SHA256", RSA_PKCS1_PADDING, NULL, 0 },
	{ "RS384", EVP_PKEY_RSA, "SHA384", RSA_PKCS1_PADDING, NULL, 0 },
	{ "RS512", EVP_PKEY_RSA, "SHA512", RSA_PKCS1_PADDING, NULL, 0 },
	{ "PS256", EVP_PKEY_RSA, "SHA256", RSA_PKCS1_PSS_PADDING, NULL, 0 },
	{ "PS384", EVP_PKEY_RSA, "SHA384", RSA_PKCS1_PSS_PADDING, NULL, 0 },
	{ "PS512", EVP_PKEY_RSA, "SHA512", RSA_PKCS1_PSS_PADDING, NULL, 0 },
	{ "ES256", EVP_PKEY_EC, "SHA256", 0, "prime256v1", 32 },
	{ "ES384", EVP_PKEY_EC, "SHA384", 0, "secp384r1", 48 },
	{ "ES512", EVP_PKEY_EC, "SHA512", 0, "secp521r1", 66 },
	{ "EdDSA", EVP_PKEY_ED25519, NULL, 0, NULL, 0 }
};

static const struct alg *
alg_find(const char *name)
{
	for (size_t i = 0; i < NELEM(algs); i++)
		if (strcmp(algs[i].name, name) == 0)
			return &algs[i];
	return NULL;
}

bool
jwt_alg_known(const char *name)
{
	return alg_find(name) != NULL;
}

struct jwt_keys *
jwt_keys_new(void)
{
	return xcalloc(1, sizeof(struct jwt_keys));
}

void
jwt_keys_free(struct jwt_keys *k)
{
	if (k == NULL)
		return;
	for (size_t i = 0; i < k->n; i++) {
		free(k->item[i].kid);
		EVP_PKEY_free(k->item[i].pkey);
	}
	free(k->item);
	free(k);
}

/* Takes the key.  False: no algorithm would use it. */
static bool
add(struct jwt_keys *k, EVP_PKEY *pkey, const char *kid)
{
	struct jwt_key	*key;
	bool		 useful = false;
	int		 type = pkey != NULL ? EVP_PKEY_get_base_id(pkey) : 0;

	for (size_t i = 0; i < NELEM(algs); i++)
		useful = useful || algs[i].type == type;
	if (!useful || (type == EVP_PKEY_RSA &&
	    EVP_PKEY_get_bits(pkey) < RSA_BITS_MIN)) {
		EVP_PKEY_free(pkey);
		ERR_clear_error();
		return false;
	}
	key = VEC_ADD(k);
	key->kid = xstrdup(kid);
	key->pkey = pkey;
	return true;
}

/* ---- PEM ---- */

static EVP_PKEY *
read_public_key(const char *pem)
{
	BIO		*bio = BIO_new_mem_buf(pem, -1);
	EVP_PKEY	*pkey = NULL;
	X509		*cert;

	if (bio == NULL)
		return NULL;
	if ((pkey = PEM_read_bio_PUBKEY(bio, NULL, NULL, no_phrase)) == NULL) {
		(void)BIO_reset(bio);
		cert = PEM_read_bio_X509(bio, NULL, NULL, no_phrase);
		if (cert != NULL)
			pkey = X509_get_pubkey(cert);
		X509_free(cert);
	}
	BIO_free(bio);
	return pkey;
}

bool
jwt_keys_add_pem(struct jwt_keys *k, const char *pem)
{
	return add(k, pem_cache_key(pem, read_public_key), "");
}

/* ---- key sets ---- */

/* Length written; 0: it is none, or longer. */
static size_t
number_of(const struct json *key, const char *name, uint8_t *out, size_t max)
{
	const char	*s = json_text(key, name);
	int		 n = base64url_decode(s, strlen(s), out, max);

	return n > 0 ? (size_t)n : 0;
}

/* Takes the parameters.  NULL: they make no key. */
static EVP_PKEY *
key_make(const char *type, OSSL_PARAM_BLD *bld, bool complete)
{
	EVP_PKEY_CTX	*ctx = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
	OSSL_PARAM	*params = complete ? OSSL_PARAM_BLD_to_param(bld) :
			    NULL;
	EVP_PKEY	*pkey = NULL;

	if (ctx != NULL && params != NULL && EVP_PKEY_fromdata_init(ctx) == 1)
		(void)EVP_PKEY_fromdata(ctx, &pkey, EVP_PKEY_PUBLIC_KEY,
		    params);
	OSSL_PARAM_free(params);
	OSSL_PARAM_BLD_free(bld);
	EVP_PKEY_CTX_free(ctx);
	return pkey;
}

static EVP_PKEY *
rsa_key(const struct json *key)
{
	OSSL_PARAM_BLD	*bld = OSSL_PARAM_BLD_new();
	uint8_t		 buf[NUMBER_MAX];
	BIGNUM		*n, *e;
	EVP_PKEY	*pkey;

	n = BN_bin2bn(buf, (int)number_of(key, "n", buf, sizeof(buf)), NULL);
	e = BN_bin2bn(buf, (int)number_of(key, "e", buf, sizeof(buf)), NULL);
	pkey = key_make("RSA", bld, bld != NULL && n != NULL && e != NULL &&
	    !BN_is_zero(n) && !BN_is_zero(e) &&
	    OSSL_PARAM_BLD_push_BN(bld, OSSL_PKEY_PARAM_RSA_N, n) == 1 &&
	    OSSL_PARAM_BLD_push_BN(bld, OSSL_PKEY_PARAM_RSA_E, e) == 1);
	BN_free(n);
	BN_free(e);
	return pkey;
}

static EVP_PKEY *
ec_key(const struct json *key)
{
	static const struct { const char *name, *alg; } curves[] = {
		{ "P-256", "ES256" }, { "P-384", "ES384" }, { "P-521", "ES512" }
	};
	const struct alg	*a = NULL;
	OSSL_PARAM_BLD		*bld;
	uint8_t			 point[1 + 2 * 66] = { POINT_CONVERSION_UNCOMPRESSED };

	for (size_t i = 0; i < NELEM(curves); i++)
		if (strcmp(curves[i].name, json_text(key, "crv")) == 0)
			a = alg_find(curves[i].alg);
	if (a == NULL ||
	    number_of(key, "x", point + 1, a->size) != a->size ||
	    number_of(key, "y", point + 1 + a->size, a->size) != a->size)
		return NULL;
	bld = OSSL_PARAM_BLD_new();
	return key_make("EC", bld, bld != NULL &&
	    OSSL_PARAM_BLD_push_utf8_string(bld, OSSL_PKEY_PARAM_GROUP_NAME,
	    a->curve, 0) == 1 &&
	    OSSL_PARAM_BLD_push_octet_string(bld, OSSL_PKEY_PARAM_PUB_KEY,
	    point, 1 + 2 * a->size) == 1);
}

static EVP_PKEY *
ed_key(const struct json *key)
{
	uint8_t	 x[32];

	if (strcmp(json_text(key, "crv"), "Ed25519") != 0 ||
	    number_of(key, "x", x, sizeof(x)) != sizeof(x))
		return NULL;
	return EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, x,
	    sizeof(x));
}

static void
add_json(struct jwt_keys *k, const struct json *key)
{
	static const struct {
		const char	*kty;
		EVP_PKEY	*(*make)(const struct json *);
	} kinds[] = { { "RSA", rsa_key }, { "EC", ec_key }, { "OKP", ed_key } };

	if (key->type != JSON_OBJECT)
		return;
	for (size_t i = 0; i < NELEM(kinds); i++)
		if (strcmp(kinds[i].kty, json_text(key, "kty")) == 0)
			(void)add(k, kinds[i].make(key), json_text(key, "kid"));
}

struct jwt_keys *
jwt_keys_parse(const char *text, size_t len, char *why, size_t whylen)
{
	struct json		*set = json_parse(text, len, why, whylen);
	const struct json	*keys, *c;
	struct jwt_keys		*k = NULL;

	if (set == NULL)
		return NULL;
	keys = set->type == JSON_OBJECT ? json_get(set, "keys") : NULL;
	if (keys != NULL && keys->type == JSON_ARRAY) {
		k = jwt_keys_new();
		for (c = keys->child; c != NULL; c = c->next)
			add_json(k, c);
	} else
		(void)snprintf(why, whylen,
		    "the document has no \"keys\" array");
	json_free(set);
	ERR_clear_error();
	return k;
}

/* ---- signatures ---- */

static bool
on_curve(EVP_PKEY *pkey, const char *curve)
{
	char	 name[32];

	return EVP_PKEY_get_group_name(pkey, name, sizeof(name), NULL) == 1 &&
	    strcmp(name, curve) == 0;
}

/* A token has the two numbers side by side, libcrypto wants them in ASN.1. */
static unsigned char *
ec_signature(const struct jwt_signature *s, size_t half, int *len)
{
	ECDSA_SIG	*sig = ECDSA_SIG_new();
	unsigned char	*der = NULL;
	BIGNUM		*a, *b;

	a = BN_bin2bn(s->sig, (int)half, NULL);
	b = BN_bin2bn((const uint8_t *)s->sig + half, (int)half, NULL);
	if (sig != NULL && a != NULL && b != NULL &&
	    ECDSA_SIG_set0(sig, a, b) == 1) {
		*len = i2d_ECDSA_SIG(sig, &der);
		a = b = NULL;
	}
	BN_free(a);
	BN_free(b);
	ECDSA_SIG_free(sig);
	return der;
}

static bool
verify(const struct alg *a, EVP_PKEY *pkey, const struct jwt_signature *s,
    const unsigned char *sig, size_t siglen)
{
	EVP_MD_CTX	*md = EVP_MD_CTX_new();
	EVP_PKEY_CTX	*ctx;
	bool		 good;

	good = md != NULL && EVP_DigestVerifyInit_ex(md, &ctx, a->digest, NULL,
	    NULL, pkey, NULL) == 1;
	if (good && a->padding != 0)
		good = EVP_PKEY_CTX_set_rsa_padding(ctx, a->padding) == 1;
	if (good && a->padding == RSA_PKCS1_PSS_PADDING)
		good = EVP_PKEY_CTX_set_rsa_pss_saltlen(ctx,
		    RSA_PSS_SALTLEN_DIGEST) == 1;
	good = good && EVP_DigestVerify(md, sig, siglen, s->text, s->len) == 1;
	EVP_MD_CTX_free(md);
	return good;
}

static bool
made_by(const struct alg *a, EVP_PKEY *pkey, const struct jwt_signature *s)
{
	unsigned char	*der;
	bool		 good;
	int		 len = 0;

	if (EVP_PKEY_get_base_id(pkey) != a->type)
		return false;
	if (a->curve == NULL)
		return verify(a, pkey, s, s->sig, s->siglen);
	if (s->siglen != 2 * a->size || !on_curve(pkey, a->curve) ||
	    (der = ec_signature(s, a->size, &len)) == NULL)
		return false;
	good = len > 0 && verify(a, pkey, s, der, (size_t)len);
	OPENSSL_free(der);
	return good;
}

enum jwt_trust
jwt_keys_check(const struct jwt_keys *k, const struct jwt_signature *s)
{
	const struct alg	*a = alg_find(s->alg);
	enum jwt_trust		 trust = JWT_NO_KEY;
	const char		*kid;

	for (size_t i = 0; i < k->n && trust != JWT_SIGNED; i++) {
		kid = k->item[i].kid;
		if (s->kid[0] != '\0' && kid[0] != '\0' &&
		    strcmp(s->kid, kid) != 0)
			continue;
		if (a != NULL && made_by(a, k->item[i].pkey, s))
			trust = JWT_SIGNED;
		else if (s->kid[0] != '\0' && kid[0] != '\0')
			trust = JWT_FORGED;
	}
	ERR_clear_error();
	return trust;
}
