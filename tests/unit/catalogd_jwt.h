/*
 * Keys and tokens made for a test.  In a header, for tests of several folders
 * make them.
 */
#ifndef TESTS_UNIT_CATALOGD_JWT_H
#define TESTS_UNIT_CATALOGD_JWT_H

#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/base/buf.h"

/* "RSA", "P-256", "ED25519" ... */
static inline EVP_PKEY *
key_new(const char *kind)
{
	if (strcmp(kind, "RSA") == 0)
		return EVP_PKEY_Q_keygen(NULL, NULL, "RSA", (size_t)2048);
	if (kind[0] == 'P')
		return EVP_PKEY_Q_keygen(NULL, NULL, "EC", kind);
	return EVP_PKEY_Q_keygen(NULL, NULL, kind);
}

static inline char *
key_pem(EVP_PKEY *k)
{
	BIO *bio = BIO_new(BIO_s_mem());
	char *p, *text;
	long len;

	if (PEM_write_bio_PUBKEY(bio, k) != 1)
		abort();
	len = BIO_get_mem_data(bio, &p);
	text = xstrndup(p, (size_t)len);
	BIO_free(bio);
	return text;
}

static inline void
put_base64url(struct wbuf *w, const void *p, size_t n)
{
	char *text = base64_text(p, n), *c;

	for (c = text; *c != '\0' && *c != '='; c++)
		wb_u8(w, (uint8_t)(*c == '+' ? '-' : *c == '/' ? '_' : *c));
	free(text);
}

/* From ASN.1 to the two numbers that a token has. */
static inline size_t
halves(uint8_t *sig, size_t n, size_t half)
{
	const unsigned char *p = sig;
	ECDSA_SIG *s = d2i_ECDSA_SIG(NULL, &p, (long)n);

	if (BN_bn2binpad(ECDSA_SIG_get0_r(s), sig, (int)half) == -1 ||
	    BN_bn2binpad(ECDSA_SIG_get0_s(s), sig + half, (int)half) == -1)
		abort();
	ECDSA_SIG_free(s);
	return 2 * half;
}

static inline size_t
sign(EVP_PKEY *k, const char *alg, const struct wbuf *w, uint8_t sig[1024])
{
	EVP_MD_CTX *md = EVP_MD_CTX_new();
	EVP_PKEY_CTX *ctx;
	char digest[8];
	size_t n = 1024;

	(void)snprintf(digest, sizeof(digest), "SHA%s", alg + 2);
	if (EVP_DigestSignInit_ex(md, &ctx, alg[1] == 'd' ? NULL : digest, NULL,
	    NULL, k, NULL) != 1)
		abort();
	if (alg[0] == 'P' && (EVP_PKEY_CTX_set_rsa_padding(ctx,
	    RSA_PKCS1_PSS_PADDING) != 1 || EVP_PKEY_CTX_set_rsa_pss_saltlen(ctx,
	    RSA_PSS_SALTLEN_DIGEST) != 1))
		abort();
	if (EVP_DigestSign(md, sig, &n, w->p, w->len) != 1)
		abort();
	EVP_MD_CTX_free(md);
	return EVP_PKEY_get_base_id(k) != EVP_PKEY_EC ? n :
	    halves(sig, n, ((size_t)EVP_PKEY_get_bits(k) + 7) / 8);
}

/* more: further members of the header, each after a comma, or "". */
static inline char *
token_new(EVP_PKEY *k, const char *alg, const char *more, const char *claims)
{
	struct wbuf w;
	uint8_t sig[1024];
	char *header;

	wb_init(&w, 0);
	xasprintf(&header, "{\"alg\":\"%s\"%s}", alg, more);
	put_base64url(&w, header, strlen(header));
	free(header);
	wb_u8(&w, '.');
	put_base64url(&w, claims, strlen(claims));
	header = NULL;
	if (k != NULL) {
		size_t n = sign(k, alg, &w, sig);

		wb_u8(&w, '.');
		put_base64url(&w, sig, n);
	} else
		wb_u8(&w, '.');
	return wb_detach_str(&w);
}

#endif
