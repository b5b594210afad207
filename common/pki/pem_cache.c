/*
 * The cache of parsed certificates and keys; see pem_cache.h.
 */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <string.h>

#include "common/base/digest.h"
#include "common/pki/pem_cache.h"
#include "common/pki/x509.h"

#define ENTRIES	16

struct pem_entry {
	uint8_t		 hash[DIGEST_SHA256_LEN];
	pem_key_fn	*read_key;	/* NULL for a certificate */
	X509		*cert;
	EVP_PKEY	*key;
};

static struct pem_entry	entries[ENTRIES];	/* the last one used is first */

/* Returns the input's entry, or else replaces the oldest with an empty one. */
static struct pem_entry *
entry_for(const void *input, size_t len, pem_key_fn *read_key)
{
	struct pem_entry	e = { .read_key = read_key };
	size_t			i;

	digest_sha256(input, len, e.hash);
	for (i = 0; i < ENTRIES; i++)
		if (entries[i].read_key == read_key &&
		    memcmp(entries[i].hash, e.hash, sizeof(e.hash)) == 0)
			break;
	if (i < ENTRIES)
		e = entries[i];
	else {
		X509_free(entries[--i].cert);
		EVP_PKEY_free(entries[i].key);
	}
	memmove(&entries[1], &entries[0], i * sizeof(e));
	entries[0] = e;
	return &entries[0];
}

X509 *
pem_cache_next_cert(BIO *in)
{
	const unsigned char	*p;
	unsigned char		*der;
	struct pem_entry	*e;
	long			 len;

	if (PEM_bytes_read_bio(&der, &len, NULL, PEM_STRING_X509, in, NULL,
	    crt_no_phrase) != 1)
		return NULL;
	p = der;
	e = entry_for(der, (size_t)len, NULL);
	if (e->cert == NULL && (e->cert = d2i_X509(NULL, &p, len)) == NULL)
		ERR_raise(ERR_LIB_PEM, ERR_R_ASN1_LIB);
	OPENSSL_free(der);
	return e->cert != NULL && X509_up_ref(e->cert) == 1 ? e->cert : NULL;
}

X509 *
pem_cache_cert(const char *text)
{
	BIO	*in = BIO_new_mem_buf(text, -1);
	X509	*x = in != NULL ? pem_cache_next_cert(in) : NULL;

	BIO_free(in);
	ERR_clear_error();
	return x;
}

EVP_PKEY *
pem_cache_key(const char *text, pem_key_fn *read_key)
{
	struct pem_entry	*e = entry_for(text, strlen(text), read_key);

	if (e->key == NULL)
		e->key = read_key(text);
	return e->key != NULL && EVP_PKEY_up_ref(e->key) == 1 ? e->key : NULL;
}
