/*
 * Proofs for the renewal of node certificates.  See enrollment.h.
 */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/pki/enrollment.h"
#include "common/pki/x509.h"

/* The key also signs TLS handshakes, and none of those starts like this. */
#define CONTEXT		"disco node certificate renewal\n"
#define CERTS_LEN_MAX	16384	/* three certificates with large RSA keys */
#define SIGNATURE_MAX	1024	/* RSA with 8192 bits */
/* LeafCertTTL is at most a year, so only node certificates live longer. */
#define LEAF_LIFE_MAX_S	(366 * 24 * 3600ll)

typedef bool cert_match_fn(X509 *candidate, X509 *other);

/* Returns the first certificate in the text that matches, or NULL. */
static X509 *
find_cert(const char *pem, cert_match_fn *matches, X509 *other)
{
	BIO *bio = BIO_new_mem_buf(str_or(pem, ""), -1);
	X509 *cert = NULL;

	while (bio != NULL && (cert = PEM_read_bio_X509(bio, NULL, NULL,
	    crt_no_phrase)) != NULL && !matches(cert, other))
		X509_free(cert);
	BIO_free(bio);
	return cert;
}

/* Returns the certificate at that position, counted from 0, or NULL. */
static X509 *
cert_at(const char *pem, int position)
{
	BIO *bio = BIO_new_mem_buf(pem, -1);
	X509 *cert = NULL;

	while (bio != NULL && (cert = PEM_read_bio_X509(bio, NULL, NULL,
	    crt_no_phrase)) != NULL && position-- > 0)
		X509_free(cert);
	BIO_free(bio);
	return cert;
}

static bool
has_cert(const char *pem, cert_match_fn *matches, X509 *other)
{
	X509 *cert = find_cert(pem, matches, other);
	bool found = cert != NULL;

	X509_free(cert);
	return found;
}

static bool
has_signed(X509 *issuer, X509 *cert)
{
	EVP_PKEY *key = X509_get0_pubkey(issuer);

	return key != NULL && X509_verify(cert, key) == 1;
}

static bool
has_signed_ca(X509 *root, X509 *cert)
{
	return X509_check_ca(cert) == 1 && has_signed(root, cert);
}

static bool
is_other_cert(X509 *candidate, X509 *other)
{
	return X509_cmp(candidate, other) != 0;
}

static bool
has_same_key(X509 *candidate, X509 *other)
{
	return EVP_PKEY_eq(X509_get0_pubkey(candidate),
	    X509_get0_pubkey(other)) == 1;
}

static bool
has_same_subject(X509 *candidate, X509 *other)
{
	return X509_subject_name_cmp(candidate, other) == 0;
}

static bool
id_equals(const ASN1_OCTET_STRING *id, const uint8_t *hash, size_t len)
{
	return (size_t)ASN1_STRING_length(id) == len &&
	    memcmp(ASN1_STRING_get0_data(id), hash, len) == 0;
}

/*
 * Returns true if the authority key ID of a trusted certificate is a hash of
 * the issuer's key.  Verifying the signature would not do, because the caller
 * chooses the issuer, and can construct a key that fits a given signature.
 */
static bool
names_issuer(X509 *cert, X509 *issuer)
{
	const ASN1_OCTET_STRING *id = X509_get0_authority_key_id(cert);
	uint8_t hash[EVP_MAX_MD_SIZE], *der = NULL;
	int len = i2d_PUBKEY(X509_get0_pubkey(issuer), &der);
	bool named;

	/* disco and Consul use the first hash, most other CAs the second. */
	named = id != NULL && len > 0 &&
	    (id_equals(id, SHA256(der, (size_t)len, hash),
	    SHA256_DIGEST_LENGTH) ||
	    (X509_pubkey_digest(issuer, EVP_sha1(), hash, NULL) == 1 &&
	    id_equals(id, hash, SHA_DIGEST_LENGTH)));
	OPENSSL_free(der);
	return named;
}

/*
 * Returns true if the issuer has the name of one of this datacenter's CAs, and
 * a former root has signed it.  The servers know only the hash of a removed
 * root's key, so that root is the proof's third certificate.
 */
static bool
is_former_intermediate(X509 *issuer, const char *certs, const char *cross_certs)
{
	X509 *root = cert_at(certs, 2);
	bool former;

	former = root != NULL &&
	    has_cert(cross_certs, has_same_subject, issuer) &&
	    has_cert(cross_certs, names_issuer, root) &&
	    has_signed_ca(root, issuer);
	X509_free(root);
	return former;
}

static bool
sign_csr(EVP_PKEY *key, const char *csr, struct bytes *signature)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	uint8_t out[SIGNATURE_MAX];
	size_t len = sizeof(out);
	bool ok;

	ok = ctx != NULL &&
	    EVP_DigestSignInit(ctx, NULL, EVP_sha256(), NULL, key) == 1 &&
	    EVP_DigestSignUpdate(ctx, CONTEXT, strlen(CONTEXT)) == 1 &&
	    EVP_DigestSignUpdate(ctx, csr, strlen(csr)) == 1 &&
	    EVP_DigestSignFinal(ctx, out, &len) == 1;
	if (ok)
		bytes_set(signature, out, len);
	EVP_MD_CTX_free(ctx);
	return ok;
}

static bool
signature_is_valid(X509 *cert, const char *csr, const struct bytes *signature)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	EVP_PKEY *key = X509_get0_pubkey(cert);
	bool ok;

	ok = ctx != NULL && key != NULL && signature->n > 0 &&
	    EVP_DigestVerifyInit(ctx, NULL, EVP_sha256(), NULL, key) == 1 &&
	    EVP_DigestVerifyUpdate(ctx, CONTEXT, strlen(CONTEXT)) == 1 &&
	    EVP_DigestVerifyUpdate(ctx, csr, strlen(csr)) == 1 &&
	    EVP_DigestVerifyFinal(ctx, signature->p, signature->n) == 1;
	EVP_MD_CTX_free(ctx);
	return ok;
}

static bool
is_node_cert(const X509 *cert)
{
	int64_t from_s, to_s;

	return crt_get_time(X509_get0_notBefore(cert), &from_s) &&
	    crt_get_time(X509_get0_notAfter(cert), &to_s) &&
	    to_s - from_s > LEAF_LIFE_MAX_S;
}

bool
enrollment_prove(const char *node_pem, const char *roots, const char *csr,
    struct enrollment_proof *proof)
{
	X509 *cert = crt_read(node_pem), *issuer = NULL, *root = NULL;
	EVP_PKEY *key = crt_read_key(node_pem);
	BIO *bio = crt_bio();
	bool ok;

	memset(proof, 0, sizeof(*proof));
	ok = cert != NULL && key != NULL &&
	    (issuer = find_cert(node_pem, has_signed, cert)) != NULL &&
	    PEM_write_bio_X509(bio, cert) == 1 &&
	    PEM_write_bio_X509(bio, issuer) == 1 &&
	    ((root = find_cert(roots, has_signed, issuer)) == NULL ||
	    has_same_key(root, issuer) || PEM_write_bio_X509(bio, root) == 1) &&
	    sign_csr(key, csr, &proof->signature);
	if (ok)
		proof->certs = crt_text(bio);
	else
		BIO_free(bio);
	EVP_PKEY_free(key);
	X509_free(root);
	X509_free(issuer);
	X509_free(cert);
	ERR_clear_error();
	return ok;
}

const char *
enrollment_verify(const struct enrollment_proof *proof, const char *csr,
    const char *roots, const char *cross_certs, struct identity *id)
{
	const char *certs = str_or(proof->certs, ""), *why = NULL;
	X509 *cert = NULL, *issuer = NULL;

	memset(id, 0, sizeof(*id));
	if (strlen(certs) > CERTS_LEN_MAX ||
	    proof->signature.n > SIGNATURE_MAX ||
	    (cert = crt_read(certs)) == NULL ||
	    (issuer = find_cert(certs, is_other_cert, cert)) == NULL ||
	    X509_get0_pubkey(issuer) == NULL)
		why = "the request lacks the current certificate or its issuer";
	else if ((!has_cert(roots, has_same_key, issuer) &&
	    !has_cert(roots, has_signed_ca, issuer) &&
	    !has_cert(cross_certs, names_issuer, issuer) &&
	    !is_former_intermediate(issuer, certs, cross_certs)) ||
	    !has_signed(issuer, cert))
		why = "the current certificate is not from this cluster's CA";
	else if (!is_node_cert(cert))
		why = "the current certificate is not a node certificate";
	else if (!signature_is_valid(cert, csr, &proof->signature))
		why = "the request is not signed by the current key";
	else
		identity_from_cert(cert, NULL, id);
	X509_free(issuer);
	X509_free(cert);
	ERR_clear_error();
	return why;
}
