/*
 * Any bytes as a text file: what comes out is UTF-8, and is the same text when
 * it is read again.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/charset.h"
#include "common/base/utf8.h"
#include "common/base/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char		*raw = xmalloc(size + 1), *text, *again;
	size_t		 len = size, n;
	unsigned	 odd;

	memcpy(raw, data, size);
	text = text_take(raw, &len, &odd);
	if (text[len] != '\0' || utf8_good(text, len) != len)
		abort();
	/* Zeros and a second mark would be taken for a form of their own. */
	if (memchr(text, '\0', len) == NULL &&
	    strncmp(text, "\xef\xbb\xbf", 3) != 0) {
		n = len;
		again = text_take(xmemdup_str(text, len), &n, &odd);
		if (odd != 0 || n != len || memcmp(again, text, n) != 0)
			abort();
		free(again);
	}
	free(text);
	return 0;
}
