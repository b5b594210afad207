/*
 * Text from files, whatever it was saved as: see charset.h.
 */
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/charset.h"
#include "common/base/file.h"
#include "common/base/utf8.h"
#include "common/base/buf.h"

/* Where the text begins, and which byte of a pair of UTF-16 is the high one. */
struct form {
	size_t	start;
	bool	wide;
	size_t	high;
};

/* By its mark; without one, by the zeros that UTF-16 has beside ASCII. */
static struct form
form_of(const char *s, size_t n)
{
	if (n >= 3 && memcmp(s, "\xef\xbb\xbf", 3) == 0)
		return (struct form){ .start = 3 };
	if (n >= 2 && memcmp(s, "\xff\xfe", 2) == 0)
		return (struct form){ 2, true, 1 };
	if (n >= 2 && memcmp(s, "\xfe\xff", 2) == 0)
		return (struct form){ 2, true, 0 };
	if (n >= 2 && (s[0] == '\0') != (s[1] == '\0'))
		return (struct form){ 0, true, s[0] != '\0' };
	return (struct form){ 0 };
}

static unsigned
unit_at(const char *s, const struct form *f)
{
	const uint8_t	*b = (const uint8_t *)s;

	return (unsigned)b[f->high] << 8 | b[1 - f->high];
}

/* A half of a pair without the other, or of a unit, is no character. */
static char *
from_utf16(const char *s, size_t n, const struct form *f, size_t *len,
    unsigned *odd)
{
	struct wbuf	w;
	unsigned	line = 1, u, low;

	wb_init(&w, 0);
	for (; n >= 2; s += 2, n -= 2) {
		u = unit_at(s, f);
		line += u == '\n';
		low = n >= 4 ? unit_at(s + 2, f) : 0;
		if (u >= 0xd800 && u < 0xdc00 && low >= 0xdc00 &&
		    low < 0xe000) {
			utf8_put(&w, 0x10000 + ((u - 0xd800) << 10) +
			    (low - 0xdc00));
			s += 2;
			n -= 2;
			continue;
		}
		if (u >= 0xd800 && u < 0xe000 && *odd == 0)
			*odd = line;
		utf8_put(&w, u);
	}
	if (n > 0 && *odd == 0)
		*odd = line;
	*len = w.len;
	return wb_detach_str(&w);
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
	struct form	f = form_of(raw, *len);
	const char	*s = raw + f.start;
	size_t		 n = *len - f.start, good;
	char		*text;

	*odd = 0;
	if (f.wide)
		text = from_utf16(s, n, &f, len, odd);
	else {
		if ((good = utf8_good(s, n)) < n)
			*odd = line_at(s, good);
		text = utf8_dup(s, n, len);
	}
	explicit_bzero(raw, f.start + n);	/* it may have keys in it */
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
	if (len != NULL)
		*len = n;
	return text;
}
