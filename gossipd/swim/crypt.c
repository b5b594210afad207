/*
 * AES-GCM by libcrypto, and the ring of keys.  The caller brings the nonce;
 * gossipd_files.c has the key file.
 */
#include <stdlib.h>
#include <string.h>

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include "common/base/digest.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "gossipd/swim/crypt.h"

#define VSN_MAX		1
#define PAD_BLOCK	16

struct ring_key {
	uint8_t	bytes[CRYPT_KEY_MAX];
	size_t	len;
};

struct keyring {
	struct ring_key	 key[KEYRING_MAX];
	size_t		 n;
	/* Setting up a key costs more than a small packet: keep the last. */
	EVP_CIPHER_CTX	*ctx;		/* NULL until the first message */
	struct ring_key	 ctx_key;
};

void
crypt_init(void)
{
	EVP_CIPHER	*aes;

	libcrypto_init();
	/* The first fetch loads the provider and all of its ciphers. */
	if ((aes = EVP_CIPHER_fetch(NULL, "AES-256-GCM", NULL)) == NULL)
		fatalx("libcrypto does not provide AES-GCM");
	EVP_CIPHER_free(aes);
}

struct keyring *
keyring_new(void)
{
	return xcalloc(1, sizeof(struct keyring));
}

void
keyring_free(struct keyring *k)
{
	if (k == NULL)
		return;
	EVP_CIPHER_CTX_free(k->ctx);
	explicit_bzero(k, sizeof(*k));
	free(k);
}

struct keyring *
keyring_dup(const struct keyring *k)
{
	struct keyring	*copy = keyring_new();

	keyring_restore(copy, k);
	return copy;
}

void
keyring_restore(struct keyring *k, const struct keyring *from)
{
	memcpy(k->key, from->key, sizeof(k->key));
	k->n = from->n;
}

bool
keyring_equal(const struct keyring *a, const struct keyring *b)
{
	bool	same = a->n == b->n;

	for (size_t i = 0; same && i < a->n; i++)
		same = a->key[i].len == b->key[i].len &&
		    memcmp(a->key[i].bytes, b->key[i].bytes, a->key[i].len) == 0;
	return same;
}

size_t
keyring_count(const struct keyring *k)
{
	return k == NULL ? 0 : k->n;
}

const uint8_t *
keyring_key(const struct keyring *k, size_t i, size_t *len)
{
	*len = k->key[i].len;
	return k->key[i].bytes;
}

static bool
key_is(const struct ring_key *key, const uint8_t *bytes, size_t len)
{
	return key->len == len && CRYPTO_memcmp(key->bytes, bytes, len) == 0;
}

static size_t
find(const struct keyring *k, const uint8_t *bytes, size_t len)
{
	size_t	i;

	for (i = 0; i < k->n; i++)
		if (key_is(&k->key[i], bytes, len))
			break;
	return i;
}

const char *
keyring_add(struct keyring *k, const uint8_t *bytes, size_t len)
{
	if (len != 16 && len != 24 && len != 32)
		return "key size must be 16, 24 or 32 bytes";
	if (find(k, bytes, len) < k->n)
		return NULL;
	if (k->n == KEYRING_MAX)
		return "too many keys";
	memcpy(k->key[k->n].bytes, bytes, len);
	k->key[k->n++].len = len;
	return NULL;
}

const char *
keyring_use(struct keyring *k, const uint8_t *bytes, size_t len)
{
	size_t		i = find(k, bytes, len);
	struct ring_key	key;

	if (i == k->n)
		return "Requested key is not in the keyring";
	key = k->key[i];
	memmove(&k->key[1], &k->key[0], i * sizeof(key));
	k->key[0] = key;
	explicit_bzero(&key, sizeof(key));
	return NULL;
}

const char *
keyring_remove(struct keyring *k, const uint8_t *bytes, size_t len)
{
	size_t	i = find(k, bytes, len);

	if (i == k->n)
		return NULL;
	if (i == 0)
		return "Removing the primary key is not allowed";
	memmove(&k->key[i], &k->key[i + 1],
	    (k->n - i - 1) * sizeof(k->key[0]));
	explicit_bzero(&k->key[--k->n], sizeof(k->key[0]));
	return NULL;
}

/* With valid arguments, libcrypto fails only if it has no memory. */
static void
must(int result)
{
	if (result != 1)
		fatalx("AES-GCM failed in libcrypto");
}

/* Sets up the keyring's context for one message. */
static void
cipher_begin(struct keyring *k, const struct ring_key *key, bool encrypt,
    const uint8_t nonce[CRYPT_NONCE], const uint8_t *aad, size_t aadlen)
{
	int	 n;

	if (k->ctx == NULL)
		must((k->ctx = EVP_CIPHER_CTX_new()) != NULL);
	if (!key_is(&k->ctx_key, key->bytes, key->len)) {
		k->ctx_key = *key;
		must(EVP_CipherInit_ex(k->ctx, key->len == 16 ?
		    EVP_aes_128_gcm() : key->len == 24 ? EVP_aes_192_gcm() :
		    EVP_aes_256_gcm(), NULL, key->bytes, NULL, encrypt));
	}
	must(EVP_CipherInit_ex(k->ctx, NULL, NULL, NULL, nonce, encrypt));
	if (aadlen > 0)
		must(EVP_CipherUpdate(k->ctx, NULL, &n, aad, (int)aadlen));
}

int
crypt_seal(struct keyring *k, int vsn, const uint8_t nonce[CRYPT_NONCE],
    const uint8_t *aad, size_t aadlen, const uint8_t *msg, size_t len,
    struct wbuf *out)
{
	uint8_t	*to;
	size_t	 npad = vsn == 0 ? PAD_BLOCK - len % PAD_BLOCK : 0;
	int	 n;

	if (k->n == 0 || len > INT32_MAX - PAD_BLOCK)
		return -1;
	wb_u8(out, (uint8_t)vsn);
	wb_bytes(out, nonce, CRYPT_NONCE);
	if ((to = wb_reserve(out, len + npad + CRYPT_TAG)) == NULL)
		return -1;
	if (len > 0)
		memcpy(to, msg, len);
	memset(to + len, (int)npad, npad);
	len += npad;
	cipher_begin(k, &k->key[0], true, nonce, aad, aadlen);
	must(EVP_CipherUpdate(k->ctx, to, &n, to, (int)len));
	must(EVP_CipherFinal_ex(k->ctx, to + len, &n));
	must(EVP_CIPHER_CTX_ctrl(k->ctx, EVP_CTRL_AEAD_GET_TAG, CRYPT_TAG,
	    to + len));
	return 0;
}

static int
open_with(struct keyring *k, const struct ring_key *key, const uint8_t *aad,
    size_t aadlen, const uint8_t *blob, size_t len, uint8_t *to)
{
	const uint8_t	*body = blob + 1 + CRYPT_NONCE;
	size_t		 nbody = len - CRYPT_OVERHEAD;
	uint8_t		 tag[CRYPT_TAG];
	int		 n;

	memcpy(tag, body + nbody, CRYPT_TAG);
	cipher_begin(k, key, false, blob + 1, aad, aadlen);
	must(EVP_CipherUpdate(k->ctx, to, &n, body, (int)nbody));
	must(EVP_CIPHER_CTX_ctrl(k->ctx, EVP_CTRL_AEAD_SET_TAG, CRYPT_TAG,
	    tag));
	return EVP_CipherFinal_ex(k->ctx, to + nbody, &n) == 1 ? 0 : -1;
}

int
crypt_open(struct keyring *k, const uint8_t *aad, size_t aadlen,
    const uint8_t *blob, size_t len, struct wbuf *out)
{
	size_t	 i, nbody, before = out->len;
	uint8_t	*to, pad;

	if (len < CRYPT_OVERHEAD || len > INT32_MAX || blob[0] > VSN_MAX)
		return -1;
	nbody = len - CRYPT_OVERHEAD;
	if (blob[0] == 0 && nbody < PAD_BLOCK)
		return -1;
	/* One byte more, so that an empty message has a place. */
	if ((to = wb_reserve(out, nbody + 1)) == NULL)
		return -1;
	for (i = 0; i < k->n; i++)
		if (open_with(k, &k->key[i], aad, aadlen, blob, len, to) == 0)
			break;
	out->len = before;
	if (i == k->n)
		return -1;
	if (blob[0] == 0) {
		pad = to[nbody - 1];
		if (pad < 1 || pad > PAD_BLOCK || pad > nbody)
			return -1;
		nbody -= pad;
	}
	out->len = before + nbody;
	return 0;
}
