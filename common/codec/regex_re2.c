/*
 * Go's regular expressions, spelt for libpcre2.  What Go does not know
 * (references back, looking around, possessive repetition) is refused in Go's
 * words, for peers of Consul refuse it too.  Each atom is written in the one way
 * that both understand alike: letters by their code, short classes by their
 * members, places such as \b in parentheses, so that they can be repeated.
 */
#include <sys/param.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/regex.h"
#include "common/codec/regex_re2.h"
#include "common/base/utf8.h"
#include "common/base/util.h"

#define REPEAT_MAX 1000		/* Go's own, also of repetitions of repetitions */
#define NEST_MAX 100		/* of parentheses */
#define RUNE_MAX 0x10ffff
/* An estimate of the members that (?i) adds to a class for one range. */
#define PARTNERS_MAX 32

struct scan {
	const char	*all, *p;
	const char	*last_op;	/* the repetition before, or NULL */
	char		*why;
	struct wbuf	 out, flags;	/* flags wait for what follows them */
	bool		 atom;		/* something that can be repeated */
	unsigned	 depth;
	/* How often the innermost thing is repeated: in the atom, in a group. */
	unsigned	 times, most[NEST_MAX + 1];
	bool		 fold[NEST_MAX + 1];	/* (?i) holds in this group */
	struct regex_shape shape;
};

static int
fail(struct scan *s, const char *what, const char *from, const char *to)
{
	xasprintf(&s->why, "error parsing regexp: %s: `%.*s`", what,
	    (int)(to - from), from);
	return -1;
}

static int
bad_escape(struct scan *s, const char *from, const char *to)
{
	return fail(s, "invalid escape sequence", from, to);
}

static int
bad_class(struct scan *s, const char *from, const char *to)
{
	return fail(s, "invalid character class range", from, to);
}

/* Ends the atom before, so that what is written now is another. */
static void
begin_atom(struct scan *s)
{
	wb_bytes(&s->out, s->flags.p, s->flags.len);
	wb_reset(&s->flags);
	if (s->times > s->most[s->depth])
		s->most[s->depth] = s->times;
	s->times = 1;
	s->atom = true;
}

static void
put_rune(struct wbuf *w, unsigned long c)
{
	if (c < 0x80 && isalnum((int)c))
		wb_u8(w, (uint8_t)c);
	else if (c >= 0xd800 && c < 0xe000)	/* in no text */
		wb_str(w, "[^\\x{0}-\\x{10ffff}]");
	else
		wb_printf(w, "\\x{%lx}", c);
}

/* ---- characters ---- */

/* The character at *p, which is known to be good; 0 at the end. */
static unsigned long
next_rune(const char **p)
{
	const unsigned char	*u = (const unsigned char *)*p;
	size_t			 i, n;
	unsigned long		 c;

	if (*u == '\0')
		return 0;
	n = utf8_char(*p, strlen(*p));
	c = n < 2 ? *u : *u & (0x7fu >> n);
	for (i = 1; i < n; i++)
		c = c << 6 | (u[i] & 0x3f);
	*p += n == 0 ? 1 : n;
	return c;
}

/* \x41 or \x{41}, with s->p behind the x. */
static int
scan_hex(struct scan *s, const char *start, unsigned long *c)
{
	int	first, second, digit = -1;

	*c = 0;
	if (*s->p == '\0')
		return bad_escape(s, start, s->p);
	if ((first = (int)next_rune(&s->p)) != '{') {
		second = (int)next_rune(&s->p);
		if (hex_value(first) < 0 || hex_value(second) < 0)
			return bad_escape(s, start, s->p);
		*c = (unsigned long)(hex_value(first) << 4 | hex_value(second));
		return 0;
	}
	while (*s->p != '\0' && (first = (int)next_rune(&s->p)) != '}') {
		digit = hex_value(first);
		*c = *c << 4 | (unsigned long)digit;
		if (digit < 0 || *c > RUNE_MAX)
			return bad_escape(s, start, s->p);
	}
	return digit < 0 || first != '}' ? bad_escape(s, start, s->p) : 0;
}

/* An escape that means one character. */
static int
scan_escape(struct scan *s, unsigned long *c)
{
	static const char	 names[] = "afnrtv", codes[] = "\a\f\n\r\t\v";
	const char		*start = s->p++, *name;
	unsigned		 i;

	if (*s->p == '\0')
		return fail(s, "trailing backslash at end of expression",
		    s->p, s->p);
	*c = next_rune(&s->p);
	if (*c == 'x')
		return scan_hex(s, start, c);
	if (*c < 0x80 && !isalnum((int)*c))
		return 0;
	if (*c == '0' || (*c > '0' && *c < '8' && *s->p >= '0' &&
	    *s->p < '8')) {
		*c -= '0';
		for (i = 1; i < 3 && *s->p >= '0' && *s->p < '8'; i++)
			*c = *c << 3 | (unsigned long)(*s->p++ - '0');
		return 0;
	}
	if (*c >= 0x80 || (name = strchr(names, (int)*c)) == NULL)
		return bad_escape(s, start, s->p);
	*c = (unsigned char)codes[name - names];
	return 0;
}

/* ---- classes ---- */

static const char *const categories[] = {
	"C", "Cc", "Cf", "Co", "Cs", "L", "Ll", "Lm", "Lo", "Lt", "Lu", "M",
	"Mc", "Me", "Mn", "N", "Nd", "Nl", "No", "P", "Pc", "Pd", "Pe", "Pf",
	"Pi", "Po", "Ps", "S", "Sc", "Sk", "Sm", "So", "Z", "Zl", "Zp", "Zs",
	"Any"
};

/*
 * A script by its full name, spelt as Unicode does.  The library would also take
 * its short name, which has four letters, and other spellings.
 */
static bool
is_script(const char *name, size_t n)
{
	static const char *const four[] = {
		"Ahom", "Cham", "Lisu", "Modi", "Newa", "Thai"
	};
	size_t	i;

	for (i = 0; i < NELEM(four) && n == 4; i++)
		if (memcmp(name, four[i], 4) == 0)
			return true;
	if (n == 11 && memcmp(name, "SignWriting", 11) == 0)
		return true;
	for (i = 0; i < n; i++)
		if (i == 0 || name[i - 1] == '_' ?
		    !(name[i] >= 'A' && name[i] <= 'Z') &&
		    !(i > 0 && name[i] >= 'a' && name[i] <= 'z') :
		    !(name[i] >= 'a' && name[i] <= 'z') && name[i] != '_')
			return false;
	return n != 4 && n > 1;
}

/* \pN, \p{Greek}, \P{^Greek} */
static int
scan_property(struct scan *s, struct wbuf *out)
{
	const char	*start = s->p, *name, *end;
	bool		 negate = s->p[1] == 'P';
	size_t		 i, n;

	s->p += 2;
	name = s->p;
	if (*name != '{') {
		(void)next_rune(&s->p);
		end = s->p;
	} else if ((end = strchr(name++, '}')) == NULL)
		return bad_class(s, start, start + strlen(start));
	else
		s->p = end + 1;
	if (*name == '^' && end > name) {
		negate = !negate;
		name++;
	}
	n = (size_t)(end - name);
	for (i = 0; i < NELEM(categories); i++)
		if (strlen(categories[i]) == n &&
		    memcmp(categories[i], name, n) == 0)
			break;
	if (i == NELEM(categories) && !is_script(name, n))
		return bad_class(s, start, s->p);
	if (s->fold[s->depth] && n == 2 && name[0] == 'L' &&
	    strchr("ult", name[1]) != NULL)	/* either case is in it */
		wb_printf(out, "\\%c{L&}", negate ? 'P' : 'p');
	else
		wb_printf(out, "\\%c{%s%.*s}", negate ? 'P' : 'p',
		    i == NELEM(categories) ? "sc:" : "", (int)n, name);
	return 0;
}

/*
 * \d \pN [:alpha:] as members of a class.  1: there was one, 0: something else,
 * -1: a wrong one.
 */
static int
scan_members(struct scan *s, struct wbuf *out)
{
	static const char *const posix[] = {
		"alnum", "alpha", "ascii", "blank", "cntrl", "digit", "graph",
		"lower", "print", "punct", "space", "upper", "word", "xdigit"
	};
	static const struct { char name; const char *members; } perl[] = {
		{ 'd', "0-9" }, { 'D', "\\D" }, { 'w', "0-9A-Za-z_" },
		{ 'W', "\\W" }, { 's', "\\t\\n\\f\\r\\x{20}" },
		{ 'S', "\\S\\x{b}" }
	};
	const char	*end, *name;
	size_t		 i;

	if (s->p[0] == '[' && s->p[1] == ':' &&
	    (end = strstr(s->p + 2, ":]")) != NULL) {
		name = s->p + 2 + (s->p[2] == '^');
		for (i = 0; i < NELEM(posix); i++)
			if (strlen(posix[i]) == (size_t)(end - name) &&
			    memcmp(posix[i], name, strlen(posix[i])) == 0)
				break;
		if (i == NELEM(posix))
			return bad_class(s, s->p, end + 2);
		/* As a range, for (?i) adds to that what is no ASCII. */
		if (memcmp(s->p, "[:lower", 7) == 0)
			wb_str(out, "a-z");
		else if (memcmp(s->p, "[:upper", 7) == 0)
			wb_str(out, "A-Z");
		else
			wb_bytes(out, s->p, (size_t)(end + 2 - s->p));
		s->p = end + 2;
		return 1;
	}
	if (s->p[0] != '\\')
		return 0;
	if (s->p[1] == 'p' || s->p[1] == 'P')
		return scan_property(s, out) == -1 ? -1 : 1;
	for (i = 0; i < NELEM(perl); i++)
		if (perl[i].name == s->p[1]) {
			wb_str(out, perl[i].members);
			s->p += 2;
			return 1;
		}
	return 0;
}

static int
scan_class_char(struct scan *s, const char *class, unsigned long *c)
{
	if (*s->p == '\0')
		return fail(s, "missing closing ]", class, s->p);
	if (*s->p == '\\')
		return scan_escape(s, c);
	*c = next_rune(&s->p);
	return 0;
}

static int
scan_class(struct scan *s)
{
	const char	*start = s->p, *range;
	unsigned long	 low, high;
	size_t		 members = 0;
	bool		 first;
	int		 rc;

	begin_atom(s);
	wb_u8(&s->out, '[');
	if (*++s->p == '^')
		wb_u8(&s->out, (uint8_t)*s->p++);
	for (first = true; *s->p != ']' || first; first = false) {
		members += s->p[0] == '\\' && (s->p[1] | 0x20) == 'p';
		if ((rc = scan_members(s, &s->out)) == -1)
			return -1;
		if (rc == 1)
			continue;
		range = s->p;
		if (scan_class_char(s, start, &low) == -1)
			return -1;
		high = low;
		if (s->p[0] == '-' && s->p[1] != '\0' && s->p[1] != ']') {
			s->p++;
			if (scan_class_char(s, start, &high) == -1)
				return -1;
			if (high < low)
				return bad_class(s, range, s->p);
		}
		wb_printf(&s->out, "\\x{%lx}-\\x{%lx}", low, high);
		/* Under (?i), even k and s have partners outside ASCII. */
		members += high >= 0x80 || s->fold[s->depth];
		if (!s->fold[s->depth] || high < 0x80)
			continue;
		if ((s->shape.folded += high - low) > REGEX_FOLDED_MAX)
			return fail(s, REGEX_TOO_FOLDED, range, s->p);
		members += MIN(high - low, PARTNERS_MAX);
	}
	s->shape.class_members = MAX(s->shape.class_members, members);
	wb_u8(&s->out, ']');
	s->p++;
	return 0;
}

/* ---- groups ---- */

static int
open_group(struct scan *s, const char *as)
{
	begin_atom(s);
	wb_str(&s->out, as);
	if (s->depth == NEST_MAX) {
		xasprintf(&s->why, "error parsing regexp: expression nests "
		    "too deeply");
		return -1;
	}
	s->fold[s->depth + 1] = s->fold[s->depth];
	s->most[++s->depth] = 1;
	s->times = 1;
	s->atom = false;
	return 0;
}

static int
close_group(struct scan *s)
{
	unsigned	 inside;

	if (s->depth == 0)
		return fail(s, "unexpected )", s->all,
		    s->all + strlen(s->all));
	begin_atom(s);
	inside = s->most[s->depth--];
	s->times = inside;
	wb_u8(&s->out, ')');
	s->p++;
	return 0;
}

/* (?i) (?ims-U) (?s:...) (?P<name>...); p is at the parenthesis. */
static int
scan_flags(struct scan *s)
{
	const char	*start = s->p, *p = s->p + 2, *minus = NULL;
	bool		 fold = s->fold[s->depth];
	char		*text;
	int		 rc = 0;

	if (strncmp(p, "P<", 2) == 0 && p[2] != '\0') {
		p += 2 + strspn(p + 2, "abcdefghijklmnopqrstuvwxyz"
		    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
		if (*p != '>' || p == start + 4) {
			p = strchr(start, '>');
			return fail(s, "invalid named capture", start,
			    p == NULL ? start + strlen(start) : p + 1);
		}
		s->p = p + 1;
		return open_group(s, "(");
	}
	for (; *p != '\0' && strchr("imsU-", *p) != NULL; p++)
		if (*p == 'i')
			fold = minus == NULL;
		else if (*p == '-') {
			if (minus != NULL)
				break;
			minus = p;
		}
	if ((*p != ':' && *p != ')') || (minus != NULL && minus + 1 == p)) {
		if (*p != '\0')
			(void)next_rune(&p);
		return fail(s, "invalid or unsupported Perl syntax", start, p);
	}
	s->p = p + 1;
	text = xmemdup_str(start, (size_t)(s->p - start));
	if (*p == ':')
		rc = open_group(s, text);
	else if (p > start + 2)
		wb_str(&s->flags, text);
	s->fold[s->depth] = fold;
	free(text);
	return rc;
}

/* ---- repetition ---- */

/* A number without zeros in front; -1: too big, -2: none. */
static long
repeat_number(const char **p)
{
	const char	*start = *p;
	long		 n = 0;

	for (; **p >= '0' && **p <= '9'; ++*p)
		n = n > REPEAT_MAX ? n : n * 10 + (**p - '0');
	if (*p == start || (*start == '0' && *p > start + 1))
		return -2;
	return n > REPEAT_MAX ? -1 : n;
}

/* The end of "{2}", "{2,}" or "{2,5}", or NULL: then it is a brace. */
static const char *
repeat_end(const char *p, long *low, long *high, bool *open)
{
	p++;
	*open = false;
	if ((*low = *high = repeat_number(&p)) == -2)
		return NULL;
	if (*p == ',') {
		if (*++p == '}')
			*open = true;
		else if ((*high = repeat_number(&p)) == -2)
			return NULL;
	}
	return *p == '}' ? p + 1 : NULL;
}

/* An operator that repeats, up to `end`, with a count of at most `times`. */
static int
scan_repeat(struct scan *s, const char *end, long times)
{
	const char	*start = s->p;

	if (*end == '?')
		end++;
	if (s->last_op != NULL)
		return fail(s, "invalid nested repetition operator",
		    s->last_op, end);
	if (!s->atom)
		return fail(s, "missing argument to repetition operator",
		    start, end);
	if (times >= 0)
		s->times *= (unsigned)times;
	if (times >= 2 && s->times > REPEAT_MAX)
		return fail(s, "invalid repeat count", start, end);
	wb_bytes(&s->out, start, (size_t)(end - start));
	s->last_op = start;
	s->p = end;
	return 0;
}

static int
scan_count(struct scan *s, const char *end, long low, long high, bool open)
{
	if (low < 0 || high < 0 || low > high)
		return fail(s, "invalid repeat count", s->p, end);
	s->shape.repeat = MAX(s->shape.repeat, (size_t)low);
	return scan_repeat(s, end, open && low == 0 ? -1 : high);
}

/* ---- the whole ---- */

static void
put_place(struct scan *s, const char *as, size_t n)
{
	begin_atom(s);
	wb_str(&s->out, as);
	s->p += n;
}

static void
put_literal(struct scan *s, unsigned long c)
{
	begin_atom(s);
	put_rune(&s->out, c);
}

static int
scan_backslash(struct scan *s)
{
	static const struct { char name; const char *as; } places[] = {
		{ 'A', "(?:\\A)" }, { 'b', "(?:\\b)" }, { 'B', "(?:\\B)" },
		{ 'z', "(?:\\z)" }
	};
	const char	*end;
	unsigned long	 c;
	struct wbuf	 members;
	size_t		 i;
	int		 rc;

	for (i = 0; i < NELEM(places); i++)
		if (places[i].name == s->p[1]) {
			put_place(s, places[i].as, 2);
			return 0;
		}
	if (s->p[1] == 'Q') {
		if ((end = strstr(s->p + 2, "\\E")) == NULL)
			end = s->p + strlen(s->p);
		for (s->p += 2; s->p < end;)
			put_literal(s, next_rune(&s->p));
		s->p = *end == '\0' ? end : end + 2;
		return 0;
	}
	wb_init(&members, 0);
	if ((rc = scan_members(s, &members)) == 1) {
		begin_atom(s);
		wb_u8(&s->out, '[');
		wb_bytes(&s->out, members.p, members.len);
		wb_u8(&s->out, ']');
	}
	wb_free(&members);
	if (rc != 0)
		return rc == -1 ? -1 : 0;
	if (scan_escape(s, &c) == -1)
		return -1;
	put_literal(s, c);
	return 0;
}

static int
scan_one(struct scan *s)
{
	const char	*end;
	long		 low, high;
	bool		 open;

	if (strchr("*+?", *s->p) != NULL)
		return scan_repeat(s, s->p + 1, -1);
	if (*s->p == '{' &&
	    (end = repeat_end(s->p, &low, &high, &open)) != NULL)
		return scan_count(s, end, low, high, open);
	s->last_op = NULL;
	switch (*s->p) {
	case '\\':
		return scan_backslash(s);
	case '[':
		return scan_class(s);
	case '(':
		if (s->p[1] == '?')
			return scan_flags(s);
		s->p++;
		return open_group(s, "(");
	case ')':
		return close_group(s);
	case '|':
		put_place(s, "|", 1);
		s->shape.alternatives++;
		s->atom = false;
		return 0;
	case '^':
		put_place(s, "(?:^)", 1);
		return 0;
	case '$':
		put_place(s, "(?:$)", 1);
		return 0;
	case '.':
		put_place(s, ".", 1);
		return 0;
	default:
		put_literal(s, next_rune(&s->p));
		return 0;
	}
}

char *
regex_translate(const char *pattern, struct regex_shape *shape, char **why)
{
	struct scan	 s;
	size_t		 good = utf8_good(pattern, strlen(pattern));

	memset(&s, 0, sizeof(s));
	s.all = s.p = pattern;
	wb_init(&s.out, 0);
	wb_init(&s.flags, 0);
	if (pattern[good] != '\0')
		fail(&s, "invalid UTF-8", pattern + good,
		    pattern + strlen(pattern));
	while (s.why == NULL && *s.p != '\0')
		if (scan_one(&s) == -1)
			break;
	if (s.why == NULL && s.depth > 0)
		fail(&s, "missing closing )", s.all, s.p);
	wb_free(&s.flags);
	*shape = s.shape;
	if ((*why = s.why) == NULL)
		return wb_detach_str(&s.out);
	wb_free(&s.out);
	return NULL;
}
