/*
 * JSON out: layout is that of Consul's ?pretty or without any space; escapes and
 * numbers are Go's, whose clients compare text.
 *
 * An answer is thousands of short texts that need no escape, so that is the case
 * which is looked at first.
 */
#include <errno.h>
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/json.h"
#include "common/base/utf8.h"
#include "common/base/util.h"

#define DEPTH_MAX 256	/* deeper than anything that is read */
#define INDENT 4
/*
 * Indentation would make a deeply nested value a hundred times as large.  Line
 * breaks and their spaces can take this many bytes, plus a multiple of the
 * other text.  Ordinary documents have about as much of one as of the other.
 */
#define PADDING_FREE	(4u << 20)
#define PADDING_RATIO	2

/* What comes next at a level. */
enum next { TOP, FIRST_ITEM, ITEM, FIRST_KEY, KEY, VALUE };

struct jw {
	struct wbuf	 out;
	bool		 pretty;
	bool		 keep_nil;
	unsigned	 minor;		/* of the Consul that it follows */
	unsigned	 depth;
	unsigned	 skipped;	/* levels below the deepest */
	uint64_t	 padding;	/* bytes of line breaks and spaces */
	uint64_t	 drained;	/* bytes that have left `out` */
	uint8_t		 next[DEPTH_MAX + 1];	/* enum next, by level */
};

struct jw *
jw_new(bool pretty)
{
	struct jw	*w = xcalloc(1, sizeof(*w));

	wb_init(&w->out, 0);
	w->pretty = pretty;
	return w;
}

void
jw_free(struct jw *w)
{
	if (w == NULL)
		return;
	wb_free(&w->out);
	free(w);
}

void
jw_keep_nil(struct jw *w)
{
	w->keep_nil = true;
}

bool
jw_keeps_nil(const struct jw *w)
{
	return w->keep_nil;
}

void
jw_follow(struct jw *w, unsigned minor)
{
	w->minor = minor;
}

unsigned
jw_follows(const struct jw *w)
{
	return w->minor;
}

/* ---- layout ---- */

static inline void
put_char(struct jw *w, char c)
{
	uint8_t	*p = wb_reserve(&w->out, 1);

	if (p != NULL)
		*p = (uint8_t)c;
}

/* Writes nothing if the text has too much padding. */
static void
break_line(struct jw *w, size_t spaces)
{
	uint64_t	 text = w->drained + w->out.len - w->padding;
	uint8_t		*p;

	if (w->padding + spaces >= PADDING_FREE + PADDING_RATIO * text ||
	    (p = wb_reserve(&w->out, 1 + spaces)) == NULL)
		return;
	p[0] = '\n';
	memset(p + 1, ' ', spaces);
	w->padding += 1 + spaces;
}

static void
new_line(struct jw *w)
{
	break_line(w, INDENT * (size_t)w->depth);
}

/* In front of a value, or of a key. */
static inline void
begin(struct jw *w)
{
	uint8_t	*next = &w->next[w->depth];

	if (*next == VALUE) {
		*next = KEY;
		return;
	}
	if (*next == TOP)
		return;
	if (*next == ITEM || *next == KEY)
		put_char(w, ',');
	else
		++*next;
	if (w->pretty)
		new_line(w);
}

static void
end(struct jw *w)
{
	if (w->depth == 0 && w->pretty)
		wb_u8(&w->out, '\n');
}

/* A value that is written as it stands. */
static void
plain(struct jw *w, const char *s, size_t n)
{
	if (w->skipped > 0)
		return;
	begin(w);
	wb_bytes(&w->out, s, n);
	end(w);
}

/* The padding in the text counts towards the limit, too. */
void
jw_copy(struct jw *w, const char *text, size_t n)
{
	const char	*stop = text + n, *line;

	if (w->skipped > 0)
		return;
	begin(w);
	while (w->pretty &&
	    (line = memchr(text, '\n', (size_t)(stop - text))) != NULL) {
		wb_bytes(&w->out, text, (size_t)(line - text));
		for (text = ++line; text < stop && *text == ' '; text++)
			;
		break_line(w, (size_t)(text - line));
	}
	wb_bytes(&w->out, text, (size_t)(stop - text));
	end(w);
}

void
jw_reserve(struct jw *w, struct spare *s, size_t n)
{
	spare_reserve(s, &w->out, n);
}

size_t
jw_len(const struct jw *w)
{
	return w->out.len;
}

static void
open_level(struct jw *w, char c, enum next next)
{
	if (w->skipped > 0 || w->depth == DEPTH_MAX) {
		w->skipped++;
		return;
	}
	begin(w);
	put_char(w, c);
	w->next[++w->depth] = next;
}

/* Nothing in it: no line break either. */
static void
close_level(struct jw *w, char c)
{
	uint8_t	next = w->next[w->depth];

	if (w->skipped > 0) {
		w->skipped--;
		return;
	}
	w->depth--;
	if (w->pretty && next != FIRST_ITEM && next != FIRST_KEY)
		new_line(w);
	put_char(w, c);
	end(w);
}

void
jw_obj(struct jw *w)
{
	open_level(w, '{', FIRST_KEY);
}

void
jw_arr(struct jw *w)
{
	open_level(w, '[', FIRST_ITEM);
}

void
jw_end_obj(struct jw *w)
{
	close_level(w, '}');
}

void
jw_end_arr(struct jw *w)
{
	close_level(w, ']');
}

/* ---- values ---- */

void
jw_null(struct jw *w)
{
	plain(w, "null", 4);
}

void
jw_bool(struct jw *w, bool v)
{
	if (v)
		plain(w, "true", 4);
	else
		plain(w, "false", 5);
}

static void
put_number(struct jw *w, uint64_t v, bool minus)
{
	char	 buf[24], *p = buf + sizeof(buf);

	do
		*--p = (char)('0' + v % 10);
	while ((v /= 10) > 0);
	if (minus)
		*--p = '-';
	plain(w, p, (size_t)(buf + sizeof(buf) - p));
}

void
jw_int(struct jw *w, int64_t v)
{
	put_number(w, v < 0 ? -(uint64_t)v : (uint64_t)v, v < 0);
}

void
jw_uint(struct jw *w, uint64_t v)
{
	put_number(w, v, false);
}

/*
 * Shortest text that reads back as v.  Fifteen digits hold any shorter one,
 * followed by zeros, except of numbers too small to be normal.
 */
static void
double_text(double v, char *buf, size_t len)
{
	char	 e[40], *p, *exp;
	int	 prec, x;

	prec = v != 0 && fabs(v) < DBL_MIN ? 0 : 14;
	for (; prec <= 16; prec++) {
		snprintf(e, sizeof(e), "%.*e", prec, v);
		if (strtod(e, NULL) == v)
			break;
	}
	x = (exp = strchr(e, 'e')) != NULL ? atoi(exp + 1) : 0;
	if (exp == NULL)
		exp = e + strlen(e);
	for (p = exp; p[-1] == '0'; p--)
		;
	if (p[-1] == '.')
		p--;
	/* Digits after the point, had it no exponent. */
	prec = (int)(p - e) - (e[0] == '-') - 1;
	prec = (prec > 0 ? prec - 1 : 0) - x;
	if (v != 0 && (x < -6 || x >= 21))	/* Go's choice */
		snprintf(buf, len, "%.*se%c%d", (int)(p - e), e,
		    x < 0 ? '-' : '+', abs(x));
	else
		snprintf(buf, len, "%.*f", prec > 0 ? prec : 0, v);
}

void
jw_double(struct jw *w, double v)
{
	char	 buf[64];

	if (!isfinite(v)) {		/* JSON has no such number */
		jw_null(w);
		return;
	}
	double_text(v, buf, sizeof(buf));
	plain(w, buf, strlen(buf));
}

/* ---- text ---- */

/* Bytes that may need more than copying; those from 0x80 on are looked at. */
static bool
is_plain(unsigned char c)
{
	static const bool	special[0x80] = {
		['"'] = true, ['\\'] = true, ['<'] = true, ['>'] = true,
		['&'] = true
	};

	return c >= 0x20 && c < 0x80 && !special[c];
}

#define EACH(c)	(UINT64_C(0x0101010101010101) * (c))

/*
 * The same of eight bytes at once.  To subtract more than a byte has sets its top
 * bit.  '"' and '&' differ in one bit, and so do '<' and '>'.
 */
static inline bool
are_plain(const char *s)
{
	uint64_t	x;

	memcpy(&x, s, sizeof(x));
	return ((x | (x - EACH(' ')) | ((x ^ EACH('\\')) - EACH(1)) |
	    (((x | EACH('"' ^ '&')) ^ EACH('&')) - EACH(1)) |
	    (((x | EACH('<' ^ '>')) ^ EACH('>')) - EACH(1))) & EACH(0x80)) == 0;
}

/* How many bytes at the front are plain. */
static inline size_t
count_plain(const char *s, size_t n)
{
	size_t	i = 0;

	while (n - i >= 8 && are_plain(s + i))
		i += 8;
	if (n >= 8 && n - i < 8 && are_plain(s + n - 8))
		return n;
	while (i < n && is_plain((unsigned char)s[i]))
		i++;
	return i;
}

static bool
is_line_separator(const char *s, size_t len)
{
	return len >= 3 && (memcmp(s, "\342\200\250", 3) == 0 ||
	    memcmp(s, "\342\200\251", 3) == 0);
}

/* One that is not plain; how many bytes it took. */
static size_t
escape(struct wbuf *w, const char *s, size_t len)
{
	switch (s[0]) {
	case '"':
	case '\\':
		wb_u8(w, '\\');
		wb_u8(w, (uint8_t)s[0]);
		return 1;
	case '\n':
		wb_str(w, "\\n");
		return 1;
	case '\r':
		wb_str(w, "\\r");
		return 1;
	case '\t':
		wb_str(w, "\\t");
		return 1;
	}
	if ((unsigned char)s[0] < 0x80) {
		wb_printf(w, "\\u%04x", (unsigned)s[0]);
		return 1;
	}
	if (is_line_separator(s, len)) {
		wb_str(w, s[2] == '\250' ? "\\u2028" : "\\u2029");
		return 3;
	}
	wb_u8(w, (uint8_t)s[0]);
	return 1;
}

static void
put_escaped(struct wbuf *w, const char *s, size_t n)
{
	char	*copy = NULL;
	size_t	 i = 0, run;

	if (utf8_good(s, n) != n)
		s = copy = utf8_dup(s, n, &n);
	wb_u8(w, '"');
	while (i < n) {
		run = count_plain(s + i, n - i);
		wb_bytes(w, s + i, run);
		if ((i += run) < n)
			i += escape(w, s + i, n - i);
	}
	wb_u8(w, '"');
	free(copy);
}

static inline void
put_quoted(struct wbuf *w, const char *s, size_t n)
{
	uint8_t	*p = wb_reserve(w, n + 2);

	if (p == NULL)
		return;
	p[0] = p[n + 1] = '"';
	copy_short(p + 1, s, n);
}

static inline void
end_key(struct jw *w)
{
	put_char(w, ':');
	if (w->pretty)
		wb_u8(&w->out, ' ');
	w->next[w->depth] = VALUE;
}

void
jw_plain_key(struct jw *w, const char *key, size_t n)
{
	if (w->skipped > 0)
		return;
	begin(w);
	put_quoted(&w->out, key, n);
	end_key(w);
}

/* A value; where a key has to stand, a key. */
void
jw_strn(struct jw *w, const char *s, size_t n)
{
	uint8_t	*next = &w->next[w->depth];
	bool	 key = *next == KEY || *next == FIRST_KEY;

	if (w->skipped > 0)
		return;
	begin(w);
	if (count_plain(s, n) == n)
		put_quoted(&w->out, s, n);
	else
		put_escaped(&w->out, s, n);
	if (key)
		end_key(w);
	else
		end(w);
}

void
jw_str(struct jw *w, const char *s)
{
	if (s == NULL)
		jw_strn(w, "", 0);
	else
		jw_strn(w, s, strlen(s));
}

void
jw_key(struct jw *w, const char *key)
{
	jw_str(w, key);
}

const char *
jw_text(struct jw *w, size_t *len)
{
	wb_u8(&w->out, '\0');
	if (w->out.err) {
		if (len != NULL)
			*len = 0;
		return "";
	}
	w->out.len--;
	if (len != NULL)
		*len = w->out.len;
	return (const char *)w->out.p;
}

void
jw_drain(struct jw *w)
{
	w->drained += w->out.len;
	wb_reset(&w->out);
}

void
jw_limit(struct jw *w, size_t max)
{
	w->out.max = max;
}

int
jw_take(struct jw *w, struct wbuf *to)
{
	if (w->out.err)
		return -1;
	w->drained += w->out.len;
	*to = w->out;
	to->max = 0;
	wb_init(&w->out, w->out.max);
	return 0;
}

static void
jw_number(struct jw *w, const char *s)
{
	unsigned long long	 u;
	long long		 n;
	char			*end;

	errno = 0;
	u = strtoull(s, &end, 10);
	if (*s != '-' && *end == '\0' && errno == 0) {
		jw_uint(w, u);
		return;
	}
	errno = 0;
	n = strtoll(s, &end, 10);
	if (*end == '\0' && errno == 0)
		jw_int(w, n);
	else
		jw_double(w, strtod(s, NULL));
}

void
jw_tree(struct jw *w, const struct json *j)
{
	const struct json	*c;

	switch (j->type) {
	case JSON_NULL:
		jw_null(w);
		break;
	case JSON_BOOL:
		jw_bool(w, j->truth);
		break;
	case JSON_NUMBER:
		jw_number(w, j->str);
		break;
	case JSON_STRING:
		jw_strn(w, j->str, j->len);
		break;
	case JSON_ARRAY:
		jw_arr(w);
		for (c = j->child; c != NULL; c = c->next)
			jw_tree(w, c);
		jw_end_arr(w);
		break;
	case JSON_OBJECT:
		jw_obj(w);
		for (c = j->child; c != NULL; c = c->next) {
			jw_key(w, c->key);
			jw_tree(w, c);
		}
		jw_end_obj(w);
		break;
	}
}
