/*
 * The base64 encoder.  It has a file of its own, so that the daemons that encode
 * nothing need not load libcrypto.
 */
#include <limits.h>

#include <openssl/evp.h>

#include "common/base/log.h"
#include "common/base/util.h"

char *
base64_text(const void *p, size_t n)
{
	unsigned char	*text;

	if (n > (size_t)INT_MAX / 4 * 3)
		fatalx("cannot encode %zu bytes as base64", n);
	text = xmalloc((n + 2) / 3 * 4 + 1);
	(void)EVP_EncodeBlock(text, p, (int)n);
	return (char *)text;
}
