/*
 * Text from files, whatever it was saved as: see charset.h.
 */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/pkcs12.h>

#include "common/base/charset.h"
#include "common/base/file.h"
#include "common/base/utf8.h"
#include "common/base/util.h"

/*
 * Returns the text of UTF-16 that begins with a byte order mark, or NULL if the
 * bytes are something else.  OpenSSL does not report a broken character, so the
 * text must give the same bytes again.
 */
static char *
from_utf16(const char *s, size_t n)
{
	unsigned char	*big, *again = NULL;
	char		*text, *copy = NULL;
	int		 len = 0;

	if (n < 2 || n % 2 != 0 || n > INT_MAX / 2 ||
	    (memcmp(s, "\xff\xfe", 2) != 0 && memcmp(s, "\xfe\xff", 2) != 0))
		return NULL;
	/* A zero at the end takes the place of the mark. */
	big = xcalloc(1, n);
	if (*s == '\xff')
		swab(s + 2, big, (ssize_t)n - 2);
	else
		memcpy(big, s + 2, n - 2);
	if ((text = OPENSSL_uni2utf8(big, (int)n)) != NULL &&
	    OPENSSL_utf82uni(text, -1, &again, &len) != NULL &&
	    (size_t)len == n && memcmp(again, big, n) == 0 &&
	    utf8_good(text, strlen(text)) == strlen(text))
		copy = xstrdup(text);
	OPENSSL_clear_free(text, text != NULL ? strlen(text) : 0);
	OPENSSL_clear_free(again, (size_t)len);
	explicit_bzero(big, n);
	free(big);
	return copy;
}

static unsigned
line_at(const char *s, size_t n)
{
	unsigned	line = 1;

	while (n-- > 0)
		line += *s++ == '\n';
	return line;
}

char *
text_take(char *raw, size_t *len, unsigned *odd)
{
	size_t	 size = *len, good;
	size_t	 mark = size >= 3 && memcmp(raw, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
	char	*text = from_utf16(raw, size);

	*odd = 0;
	if (text != NULL)
		*len = strlen(text);
	else {
		good = strnlen(raw, mark + utf8_good(raw + mark, size - mark));
		if (good < size)
			*odd = line_at(raw, good);
		text = utf8_dup(raw + mark, size - mark, len);
	}
	explicit_bzero(raw, size);	/* it may have keys in it */
	free(raw);
	return text;
}

char *
text_read(const char *path, size_t max, size_t *len, unsigned *odd)
{
	size_t		 n;
	unsigned	 line;
	char		*text = file_read(path, max, &n);

	if (text == NULL)
		return NULL;
	text = text_take(text, &n, odd != NULL ? odd : &line);
	if (strlen(text) != n) {
		explicit_bzero(text, n);
		free(text);
		errno = EILSEQ;
		return NULL;
	}
	if (len != NULL)
		*len = n;
	return text;
}

const char *
text_strerror(int error)
{
	return error != EILSEQ ? strerror(error) : "it contains binary data, or "
	    "UTF-16 without a byte order mark; save it as UTF-8";
}
