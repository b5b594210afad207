/*
 * UTF-8 by the table of RFC 3629.
 */
#include <stdint.h>
#include <string.h>

#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/base/buf.h"

size_t
utf8_char(const char *s, size_t n)
{
	const uint8_t	*b = (const uint8_t *)s;
	uint8_t		 lo = 0x80, hi = 0xbf;
	size_t		 len, i;

	if (b[0] < 0x80)
		return 1;
	if (b[0] < 0xc2 || b[0] > 0xf4)
		return 0;
	len = b[0] < 0xe0 ? 2 : b[0] < 0xf0 ? 3 : 4;
	if (len > n)
		return 0;
	switch (b[0]) {
	case 0xe0:		/* shortest form only */
		lo = 0xa0;
		break;
	case 0xed:		/* no surrogates */
		hi = 0x9f;
		break;
	case 0xf0:
		lo = 0x90;
		break;
	case 0xf4:		/* up to U+10FFFF */
		hi = 0x8f;
		break;
	}
	if (b[1] < lo || b[1] > hi)
		return 0;
	for (i = 2; i < len; i++) {
		if ((b[i] & 0xc0) != 0x80)
			return 0;
	}
	return len;
}

/* Eight bytes at once. */
static bool
are_ascii(const char *s)
{
	uint64_t	x;

	memcpy(&x, s, sizeof(x));
	return (x & UINT64_C(0x8080808080808080)) == 0;
}

size_t
utf8_good(const char *s, size_t n)
{
	size_t	 i = 0, len;

	while (i < n) {
		if (n - i >= sizeof(uint64_t) && are_ascii(s + i)) {
			i += sizeof(uint64_t);
			continue;
		}
		if ((unsigned char)s[i] < 0x80) {
			i++;
			continue;
		}
		if ((len = utf8_char(s + i, n - i)) == 0)
			break;
		i += len;
	}
	return i;
}

char *
utf8_dup(const char *s, size_t n, size_t *out)
{
	struct wbuf	 w;
	size_t		 good = utf8_good(s, n);

	if (good == n) {
		*out = n;
		return xmemdup_str(s, n);
	}
	wb_init(&w, 0);
	for (;; good = utf8_good(s, n)) {
		wb_bytes(&w, s, good);
		if (good == n)
			break;
		wb_str(&w, "\357\277\275");
		s += good + 1;
		n -= good + 1;
	}
	*out = w.len;
	return wb_detach_str(&w);
}

void
utf8_put(struct wbuf *b, unsigned long r)
{
	if (r > 0x10ffff || (r >= 0xd800 && r < 0xe000))
		r = 0xfffd;
	if (r < 0x80)
		wb_u8(b, (uint8_t)r);
	else if (r < 0x800) {
		wb_u8(b, (uint8_t)(0xc0 | r >> 6));
		wb_u8(b, (uint8_t)(0x80 | (r & 0x3f)));
	} else if (r < 0x10000) {
		wb_u8(b, (uint8_t)(0xe0 | r >> 12));
		wb_u8(b, (uint8_t)(0x80 | (r >> 6 & 0x3f)));
		wb_u8(b, (uint8_t)(0x80 | (r & 0x3f)));
	} else {
		wb_u8(b, (uint8_t)(0xf0 | r >> 18));
		wb_u8(b, (uint8_t)(0x80 | (r >> 12 & 0x3f)));
		wb_u8(b, (uint8_t)(0x80 | (r >> 6 & 0x3f)));
		wb_u8(b, (uint8_t)(0x80 | (r & 0x3f)));
	}
}

/*
 * Does a character show when it is printed?  Go's answer: not control
 * characters, nor other spaces than " ", nor marks of format.
 */
static bool
shows(unsigned long c)
{
	static const struct { unsigned long from, to; } hidden[] = {
		{ 0x00, 0x1f }, { 0x7f, 0xa0 }, { 0xad, 0xad },
		{ 0x600, 0x605 }, { 0x61c, 0x61c }, { 0x1680, 0x1680 },
		{ 0x180e, 0x180e }, { 0x2000, 0x200f }, { 0x2028, 0x202f },
		{ 0x205f, 0x206f }, { 0x3000, 0x3000 }, { 0xd800, 0xf8ff },
		{ 0xfeff, 0xfeff }, { 0xfff0, 0xfffb }, { 0xe0000, 0x10ffff }
	};
	size_t	i;

	for (i = 0; i < NELEM(hidden); i++)
		if (c >= hidden[i].from && c <= hidden[i].to)
			return false;
	return true;
}

bool
utf8_printable(const char *text)
{
	const unsigned char	*p = (const unsigned char *)text;
	unsigned long		 c;
	size_t			 n, i;

	while (*p != '\0') {
		if (*p >= ' ' && *p < 0x7f) {
			p++;
			continue;
		}
		n = *p < 0x80 ? 1 : *p < 0xe0 ? 2 : *p < 0xf0 ? 3 : 4;
		c = n == 1 ? *p : *p & (0x7fu >> n);
		for (i = 1; i < n && (p[i] & 0xc0) == 0x80; i++)
			c = c << 6 | (p[i] & 0x3f);
		if (i < n || *p == 0xff) {
			p++;		/* it stands for U+FFFD, which shows */
			continue;
		}
		if (!shows(c))
			return false;
		p += n;
	}
	return true;
}
