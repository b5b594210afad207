/*
 * Memory that is there or ends the process, text, UUIDs, base64 and hex.
 * Addresses are in addr.c, durations in duration.c, randomness in rng.c, files in
 * file.c.
 */
#include <err.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/malloc_tune.h"
#include "common/base/rng.h"
#include "common/base/util.h"

static void *
must(void *p)
{
	if (p == NULL)
		errx(1, "out of memory");
	return p;
}

void *
xmalloc(size_t n)
{
	if (n >= MEMORY_LARGE)
		memory_expect_large();
	return must(malloc(n > 0 ? n : 1));
}

void *
xcalloc(size_t n, size_t size)
{
	return must(calloc(n > 0 ? n : 1, size > 0 ? size : 1));
}

void *
xrealloc(void *p, size_t n)
{
	if (n >= MEMORY_LARGE)
		memory_expect_large();
	return must(realloc(p, n > 0 ? n : 1));
}

void *
xreallocarray(void *p, size_t n, size_t size)
{
	size_t	 total;

	if (__builtin_mul_overflow(n, size, &total))
		return must(NULL);
	return xrealloc(p, total);
}

char *
xstrdup(const char *s)
{
	return s == NULL ? NULL : must(strdup(s));
}

char *
xstrndup(const char *s, size_t n)
{
	return s == NULL ? NULL : must(strndup(s, n));
}

char *
xmemdup_str(const void *p, size_t n)
{
	char	*s = xmalloc(n + 1);

	if (n > 0)
		memcpy(s, p, n);
	s[n] = '\0';
	return s;
}

int
xvasprintf(char **out, const char *fmt, va_list ap)
{
	int	n = vasprintf(out, fmt, ap);

	if (n == -1)
		(void)must(NULL);
	return n;
}

int
xasprintf(char **out, const char *fmt, ...)
{
	va_list	 ap;
	int	 n;

	va_start(ap, fmt);
	n = xvasprintf(out, fmt, ap);
	va_end(ap);
	return n;
}

uint64_t
hash_bytes(const void *p, size_t n, uint64_t seed)
{
	const uint8_t	*b = p;
	uint64_t	 h = 0xcbf29ce484222325ull ^ seed;

	while (n-- > 0) {
		h ^= *b++;
		h *= 0x100000001b3ull;
	}
	return h;
}

void
uuid_make(char out[37])
{
	struct rng	 rng;
	uint64_t	 a, b;

	rng_seed_os(&rng);
	a = (rng.s[0] & ~0xf000ull) | 0x4000;			/* version 4 */
	b = (rng.s[1] & ~(3ull << 62)) | (2ull << 62);		/* RFC 4122 */
	snprintf(out, 37, "%08x-%04x-%04x-%04x-%012llx",
	    (unsigned)(a >> 32), (unsigned)(a >> 16 & 0xffff),
	    (unsigned)(a & 0xffff), (unsigned)(b >> 48),
	    (unsigned long long)(b & 0xffffffffffffull));
}

int
hex_value(int c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	if (c >= 'A' && c <= 'F')
		return c - 'A' + 10;
	return -1;
}

bool
uuid_valid(const char *s)
{
	size_t	 i;

	if (s == NULL || strlen(s) != 36)
		return false;
	for (i = 0; i < 36; i++) {
		if (i == 8 || i == 13 || i == 18 || i == 23) {
			if (s[i] != '-')
				return false;
		} else if (hex_value(s[i]) == -1)
			return false;
	}
	return true;
}

void
hex_encode(const void *p, size_t n, char *out)
{
	static const char	 digits[] = "0123456789abcdef";
	const uint8_t		*b = p;
	size_t			 i;

	for (i = 0; i < n; i++) {
		*out++ = digits[b[i] >> 4];
		*out++ = digits[b[i] & 0x0f];
	}
	*out = '\0';
}

int
hex_decode(const char *s, size_t n, uint8_t *out)
{
	int	 hi, lo;
	size_t	 i;

	if (n % 2 != 0)
		return -1;
	for (i = 0; i < n; i += 2) {
		hi = hex_value(s[i]);
		lo = hex_value(s[i + 1]);
		if (hi == -1 || lo == -1)
			return -1;
		*out++ = (uint8_t)(hi << 4 | lo);
	}
	return 0;
}

static const char base64_digits[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

static int
base64_value(char c)
{
	const char	*p;

	if (c == '\0' || (p = strchr(base64_digits, c)) == NULL)
		return -1;
	return (int)(p - base64_digits);
}

/* Line ends within it count for nothing: base64(1) breaks lines. */
static size_t
base64_breaks(const char *s)
{
	return strspn(s, "\r\n");
}

size_t
base64_bad_at(const char *s)
{
	size_t	 n = strlen(s), i, next, in_group = 0;

	for (i = base64_breaks(s); i < n; i += 1 + base64_breaks(s + i + 1)) {
		if (base64_value(s[i]) != -1) {
			in_group = (in_group + 1) % 4;
			continue;
		}
		if (s[i] != '=' || in_group < 2)
			return i;
		next = i + 1 + base64_breaks(s + i + 1);
		if (in_group == 3)
			return next;	/* what follows the last pad */
		if (next >= n)
			return n;
		return s[next] == '=' ? next + 1 + base64_breaks(s + next + 1) :
		    next - 1;
	}
	return n - in_group;
}

int
base64_decode(const char *s, uint8_t *out, size_t max)
{
	size_t		 digits = 0, pads = 0, n = 0;
	uint32_t	 acc = 0;
	int		 v;

	for (s += base64_breaks(s); *s != '\0'; s += 1 + base64_breaks(s + 1)) {
		if (*s == '=') {
			pads++;
			continue;
		}
		if (pads > 0 || (v = base64_value(*s)) == -1)
			return -1;
		acc = acc << 6 | (uint32_t)v;
		if (digits++ % 4 == 0)
			continue;
		if (n == max || n == INT32_MAX)
			return -1;
		out[n++] = (uint8_t)(acc >> (6 - (digits - 1) % 4 * 2));
	}
	return pads <= 2 && (digits + pads) % 4 == 0 ? (int)n : -1;
}

int
base64url_decode(const char *s, size_t len, uint8_t *out, size_t max)
{
	uint32_t	 acc = 0;
	size_t		 i, n = 0;
	int		 v;

	for (i = 0; i < len; i++) {
		v = s[i] == '-' ? 62 : s[i] == '_' ? 63 :
		    s[i] == '+' || s[i] == '/' ? -1 : base64_value(s[i]);
		if (v == -1)
			return -1;
		acc = acc << 6 | (uint32_t)v;
		if (i % 4 == 0)
			continue;
		if (n == max || n == INT32_MAX)
			return -1;
		out[n++] = (uint8_t)(acc >> (6 - i % 4 * 2));
	}
	return len % 4 == 1 ? -1 : (int)n;
}

bool
str_equal(const char *a, const char *b)
{
	return strcmp(str_or(a, ""), str_or(b, "")) == 0;
}
