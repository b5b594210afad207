/*
 * Cryptographic hashes from libcrypto, and its initialization.
 */
#ifndef COMMON_BASE_DIGEST_H
#define COMMON_BASE_DIGEST_H

#include <stddef.h>
#include <stdint.h>

#define DIGEST_SHA256_LEN	32
#define DIGEST_MD5_LEN		16

/*
 * Initializes libcrypto without reading openssl.cnf, which a sandboxed process
 * cannot open.  A daemon calls it before it enters its sandbox.
 */
void libcrypto_init(void);

/*
 * These exit the process if libcrypto fails, so the result is always valid.
 * MD5 is only for file names that must equal Consul's.
 */
void digest_sha256(const void *, size_t, uint8_t out[DIGEST_SHA256_LEN]);
void digest_md5(const void *, size_t, uint8_t out[DIGEST_MD5_LEN]);

#endif
