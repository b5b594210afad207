/*
 * Tests the cache of parsed certificates and keys.
 */
#include <check.h>
#include <openssl/pem.h>
#include <stdlib.h>

#include "common/base/rng.h"
#include "common/pki/pem_cache.h"
#include "common/pki/x509.h"
#include "tests/unit/common_unit.h"

#define PAIRS	12	/* Their certificates and keys exceed the cache. */

static unsigned	keys_parsed;

static EVP_PKEY *
counted_read(const char *text)
{
	keys_parsed++;
	return crt_read_key(text);
}

static EVP_PKEY *
read_nothing(const char *text)
{
	(void)text;
	return NULL;
}

/* Returns a text with a new key and its certificate. */
static char *
pair_new(void)
{
	EVP_PKEY	*key = crt_key_new();
	X509		*x = X509_new();
	BIO		*b = crt_bio();

	ck_assert(crt_set_time(X509_getm_notBefore(x), 1) &&
	    crt_set_time(X509_getm_notAfter(x), 2) && X509_set_pubkey(x, key) &&
	    X509_sign(x, key, EVP_sha256()) > 0 && PEM_write_bio_X509(b, x) &&
	    PEM_write_bio_PrivateKey(b, key, NULL, NULL, 0, NULL, NULL));
	X509_free(x);
	EVP_PKEY_free(key);
	return crt_text(b);
}

START_TEST(every_text_gets_its_own_objects)
{
	char		*text[PAIRS];
	X509		*expected[PAIRS], *x;
	EVP_PKEY	*key;
	struct rng	 rng;
	unsigned	 i;

	for (i = 0; i < PAIRS; i++)
		expected[i] = crt_read(text[i] = pair_new());
	rng_seed(&rng, 1);
	for (int step = 0; step < 300; step++) {
		i = rng_below(&rng, PAIRS);
		x = pem_cache_cert(text[i]);
		key = pem_cache_key(text[i], counted_read);
		ck_assert_int_eq(X509_cmp(x, expected[i]), 0);
		ck_assert_int_eq(X509_check_private_key(expected[i], key), 1);
		if (step % 10 == 0)
			ck_assert_ptr_null(pem_cache_key(text[i], read_nothing));
		X509_free(x);
		EVP_PKEY_free(key);
	}
	ck_assert_uint_gt(keys_parsed, PAIRS);
	ck_assert_uint_lt(keys_parsed, 200);
	ck_assert_ptr_null(pem_cache_cert("-----BEGIN CERTIFICATE-----\nAAAA\n"
	    "-----END CERTIFICATE-----\n"));
	for (i = 0; i < PAIRS; i++) {
		X509_free(expected[i]);
		free(text[i]);
	}
}
END_TEST

UNIT_MAIN("common_pem_cache", every_text_gets_its_own_objects)
