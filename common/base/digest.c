/*
 * Cryptographic hashes from libcrypto, and its initialization.
 */
#include <openssl/crypto.h>
#include <openssl/evp.h>

#include "common/base/digest.h"
#include "common/base/log.h"

void
libcrypto_init(void)
{
	if (OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL) != 1)
		fatalx("cannot initialize libcrypto");
}

static void
digest(const EVP_MD *md, const void *data, size_t len, uint8_t *out)
{
	if (EVP_Digest(data, len, out, NULL, md, NULL) != 1)
		fatalx("libcrypto cannot compute %s", EVP_MD_get0_name(md));
}

void
digest_sha256(const void *data, size_t len, uint8_t out[DIGEST_SHA256_LEN])
{
	digest(EVP_sha256(), data, len, out);
}

void
digest_md5(const void *data, size_t len, uint8_t out[DIGEST_MD5_LEN])
{
	digest(EVP_md5(), data, len, out);
}
