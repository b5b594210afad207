/*
 * Parts of X.509 certificates and of requests for them, as Consul makes them:
 * keys on P-256, key IDs that are the SHA-256 of the public key.  Nothing here
 * knows files or clocks.  A bool is false when libcrypto fails.
 */
#ifndef COMMON_PKI_X509_H
#define COMMON_PKI_X509_H

#include <openssl/evp.h>
#include <openssl/x509v3.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Bits of a key's use, RFC 5280 4.2.1.3. */
enum crt_use {
	CRT_USE_SIGN = 0, CRT_USE_ENCIPHER = 2, CRT_USE_ENCIPHER_DATA = 3,
	CRT_USE_AGREE = 4, CRT_USE_CERT_SIGN = 5, CRT_USE_CRL_SIGN = 6
};

EVP_PKEY *crt_key_new(void);		/* NULL: libcrypto fails */

/* ---- PEM ---- */

/* To write to, and its end: what was written, of which no copy stays. */
BIO *crt_bio(void);
char *crt_text(BIO *);			/* takes it; the caller frees */
/* The first of a text; NULL: there is none.  The caller frees them. */
X509 *crt_read(const char *);
EVP_PKEY *crt_read_key(const char *);
/* For PEM's readers, which would ask at the terminal for a passphrase. */
extern char crt_no_phrase[];
/* Short names of all certificates in a text, "1f2e3d4c.9a8b7c6d": their SHA-1s begin
 * so, which Consul calls a root's ID.  The caller frees it. */
#define CRT_MARK_LEN 8
char *crt_marks(const char *);
/* Frees the text of a key, wiped; NULL is fine. */
void crt_key_free(char *);

/* ---- extensions, in the order in which they are added ---- */

bool crt_add_use(X509 *, const enum crt_use *, size_t n);
/* Purposes by their NID_; none of them: no extension. */
bool crt_add_purposes(X509 *, const int *nids, size_t n);
bool crt_add_basic(X509 *, bool ca);
/*
 * Sets the public key of a certificate or request that will only be signed and
 * encoded.  X509_set_pubkey() would encode the key and parse it again, which is
 * slow.  Returns false if the key is of another type.
 */
bool crt_set_p256_key(X509_PUBKEY *, EVP_PKEY *);
/* The key's ID, and that of the issuer's.  NULL: it signs itself. */
bool crt_add_key_ids(X509 *, const X509 *issuer);
/* The issuer's alone; one that has no ID gives none. */
bool crt_add_issuer_id(X509 *, const X509 *issuer);

/* ---- names ---- */

/*
 * A common name; the library's own check would refuse one of over 64 bytes.
 * The second is as Consul names who has a certificate: the letters and digits
 * of name, in lower case, and end, 64 bytes at most.
 */
bool crt_add_cn(X509_NAME *, const char *);
bool crt_add_short_cn(X509_NAME *, const char *name, const char *end);

/* kind: GEN_DNS, GEN_URI, GEN_IPADD.  NULL: libcrypto fails. */
GENERAL_NAME *crt_name(int kind, const void *, size_t);
bool crt_push_name(GENERAL_NAMES *, int kind, const void *, size_t);
/* An address in text; an IPv4 address in IPv6's clothes is the IPv4 address. */
bool crt_push_address(GENERAL_NAMES *, const char *);

/* ---- requests ---- */

/*
 * A new key, and a request (CSR) for its certificate with these names, both as
 * PEM; the caller frees them, the key by crt_key_free().  The common name is
 * that of crt_add_short_cn().
 */
bool crt_request(const char *name, const char *end, GENERAL_NAMES *,
    char **key, char **csr);
/* The same for an existing key. */
bool crt_request_for(const char *name, const char *end, GENERAL_NAMES *,
    const char *key, char **csr);

/* ---- times, in seconds since 1970 ---- */

bool crt_set_time(ASN1_TIME *, int64_t s);
bool crt_get_time(const ASN1_TIME *, int64_t *s);

#endif
