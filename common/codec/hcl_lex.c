/*
 * The lexer of HCL.  In the default mode, errors have the positions that Consul
 * reports, so characters are counted as it does, even past the end of input.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/progress.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/codec/hcl_int.h"
#include "common/codec/hcl_parse.h"

#define END (-1)	/* of the text; outside strict mode, also a NUL */

static void
fail(struct scan *s, const char *why)
{
	s->err = why;
	s->err_char = NULL;
	s->err_line = s->col > 0 ? s->line : s->line - 1;
	s->err_col = s->col > 0 ? s->col : s->width;
}

/* An error of both modes.  The strict one reports where the token begins. */
static void
fail_either(struct scan *s, const char *consul, const char *strict)
{
	if (!s->strict)
		fail(s, consul);
	else if (s->err == NULL) {
		s->err = strict;
		s->err_line = s->tok_line;
		s->err_col = s->tok_col;
	}
}

static size_t
char_len(const struct scan *s)
{
	size_t	 n = utf8_char(s->s + s->at, s->len - s->at);

	return n > 0 ? n : 1;
}

static int
peek(const struct scan *s)
{
	if (s->at == s->len || (s->s[s->at] == '\0' && !s->strict))
		return END;
	return (unsigned char)s->s[s->at];
}

/* Consul rejects some characters wherever they are, even in a comment. */
static void
check_char(struct scan *s, int c, size_t n)
{
	if (c >= 0x80 && n == 1)
		fail(s, "illegal UTF-8 encoding");
	else if (c == END)
		fail(s, "unexpected null character (0x00)");
	else if (n == 3 && memcmp(s->s + s->was_at, "\xee\x84\xa3", 3) == 0)
		fail(s, "unicode code point U+E123 reserved for internal use");
}

/* The first byte of the next character, or END.  Strict mode reads bytes. */
static int
next(struct scan *s)
{
	int	 c = peek(s);
	size_t	 n;

	s->was_at = s->at;
	s->was_line = s->line;
	s->was_col = s->col++;
	if (s->at == s->len)
		return END;
	n = s->strict ? 1 : char_len(s);
	s->at += n;
	if (!s->strict)
		check_char(s, c, n);
	if (c == '\n') {
		s->line++;
		s->width = s->col;
		s->col = 0;
	}
	return c;
}

/* Unreads a character, but for Consul the end counts each time. */
static void
back(struct scan *s, int c)
{
	if (c == END && !s->strict)
		return;
	s->at = s->was_at;
	s->line = s->was_line;
	s->col = s->was_col;
}

/*
 * Of others than ASCII's, the first byte tells well enough: signs, spaces,
 * marks of byte order and pictures begin with these.
 */
static bool
is_letter(int c, bool strict)
{
	if (c < 0x80)
		return c == '_' || isalpha(c);
	return strict || (c > 0xc2 && c != 0xe2 && c != 0xee && c != 0xef &&
	    c != 0xf0);
}

static bool
in_strict_word(int c)
{
	return is_letter(c, true) || isdigit(c) || c == '-' || c == '.';
}

/* ---- tokens that are longer ---- */

static int
skip_digits(struct scan *s, int c)
{
	while (isdigit(c))
		c = next(s);
	return c;
}

static enum text_type
scan_hexadecimal(struct scan *s)
{
	int	 c = next(s);

	if (!isxdigit(c))
		fail(s, "illegal hexadecimal number");
	while (isxdigit(c))
		c = next(s);
	back(s, c);
	return TEXT_NUMBER;
}

/* From its first digit on, or its period. */
static enum text_type
scan_number(struct scan *s, int c)
{
	enum text_type	 type = TEXT_NUMBER;
	bool		 zero = c == '0';
	size_t		 start = s->at;

	if (zero && !s->json && (peek(s) == 'x' || peek(s) == 'X')) {
		(void)next(s);
		return scan_hexadecimal(s);
	}
	c = skip_digits(s, c);
	if (c == '.') {
		type = TEXT_FLOAT;
		c = skip_digits(s, next(s));
	} else if (c == END && (!zero || s->json))
		s->col++;	/* Consul looks there twice */
	if (c == 'e' || c == 'E') {
		type = TEXT_FLOAT;
		c = next(s);
		if (c == '-' || c == '+')
			c = next(s);
		c = skip_digits(s, c);
	}
	if (zero && !s->json && type == TEXT_NUMBER && s->at > start + 1 &&
	    memchr(s->s + start + 1, '8', s->at - start - 1) != NULL)
		fail(s, "illegal octal number");
	back(s, c);
	if (zero && s->json && type == TEXT_NUMBER && s->at > start)
		fail(s, "numbers cannot start with 0");
	return type;
}

/* Takes the whole word, so that "5s" is one invalid number, not two tokens. */
static enum text_type
scan_strict_number(struct scan *s, int c)
{
	while (in_strict_word(peek(s)) || (peek(s) == '+' && tolower(c) == 'e'))
		c = next(s);
	return TEXT_NUMBER;
}

static void
fail_escape(struct scan *s)
{
	fail_either(s, "illegal char escape",
	    "the string has an invalid escape sequence");
}

static void
scan_escape(struct scan *s)
{
	int	 c = next(s), n, base = 16;

	if (c > 0 && strchr("abfnrtv\\\"", c) != NULL)
		return;
	n = c == 'x' ? 2 : c == 'u' ? 4 : c == 'U' ? 8 : 0;
	if (n > 0)
		c = next(s);
	else if (c >= '0' && c <= (s->strict ? '3' : '7')) {
		n = 3;
		base = 8;
	} else {
		fail_escape(s);
		return;
	}
	for (; n > 0; n--) {
		if (!isxdigit(c) || (base == 8 && c > '7')) {
			fail_escape(s);
			break;
		}
		c = next(s);
	}
	back(s, c);
}

/* After its quote.  Quotes and ends of lines may stand in "${...}". */
static void
scan_string(struct scan *s)
{
	unsigned	 open = 0;
	int		 c;

	while ((c = next(s)) != '"' || open > 0) {
		if (c == END || (c == '\n' && open == 0)) {
			fail_either(s, "literal not terminated", open > 0 ?
			    "the string has a \"${\" without a \"}\"" :
			    "the string has no closing quote");
			return;
		}
		if (c == '\\' && (open == 0 || !s->strict))
			scan_escape(s);
		if (s->json)
			continue;
		if (open == 0 && c == '$' && peek(s) == '{') {
			(void)next(s);
			open = 1;
		} else if (open > 0)
			open += (c == '{') - (c == '}');
	}
}

/* Does this line end the heredoc? */
static bool
is_anchor(const char *line, size_t len, const char *word, size_t nword)
{
	while (len > nword && isspace((unsigned char)*line)) {
		line++;
		len--;
	}
	return len == nword && memcmp(line, word, nword) == 0;
}

/* After its first "<". */
static void
scan_heredoc(struct scan *s)
{
	const char	*word, *line;
	size_t		 nword;
	int		 c;

	if (next(s) != '<') {
		fail(s, "heredoc expected second '<', didn't see it");
		return;
	}
	if (peek(s) == '-')
		(void)next(s);
	word = s->s + s->at;
	do {
		nword = (size_t)(s->s + s->at - word);
		c = next(s);
	} while (is_letter(c, false) || isdigit(c));
	if (c == '\r' && peek(s) == '\n')
		c = next(s);
	if (c != '\n' || nword == 0) {
		fail(s, c == END ? "heredoc not terminated" : c != '\n' ?
		    "invalid characters in heredoc anchor" :
		    "zero-length heredoc anchor");
		return;
	}
	line = s->s + s->at;
	while ((c = next(s)) != END) {
		if (c != '\n')
			continue;
		if (is_anchor(line, (size_t)(s->s + s->at - 1 - line), word,
		    nword))
			return;
		line = s->s + s->at;
	}
	fail(s, "heredoc not terminated");
}

/* Does the marker, alone, end this line?  Where it begins; else NULL. */
static const char *
marker_in(const char *line, size_t len, const char *mark, size_t nmark)
{
	size_t	 i = 0;

	while (len > 0 && line[len - 1] == '\r')
		len--;
	while (i < len && (line[i] == ' ' || line[i] == '\t'))
		i++;
	return len - i == nmark && memcmp(line + i, mark, nmark) == 0 ?
	    line + i : NULL;
}

/* The parts of a heredoc, which point into its text. */
struct heredoc {
	bool		 indented;	/* "<<-" */
	const char	*body;
	const char	*last_line;
	const char	*marker;	/* in the last line */
	const char	*end;		/* of the last line */
};

/* Splits the heredoc that begins at p.  Returns NULL, or an error message. */
static const char *
split_heredoc(const char *p, const char *end, struct heredoc *h)
{
	static const char	 bad[] = "a heredoc must begin with <<, a word "
				    "and a newline";
	const char		*word;
	size_t			 nword;

	if (end - p < 3 || p[1] != '<')
		return bad;
	h->indented = p[2] == '-';
	word = p + (h->indented ? 3 : 2);
	for (p = word; p < end && in_strict_word((unsigned char)*p); p++)
		continue;
	nword = (size_t)(p - word);
	if (p < end && *p == '\r')
		p++;
	if (nword == 0 || p == end || *p != '\n')
		return bad;
	h->body = p + 1;
	while (p < end) {
		h->last_line = p + 1;
		p = memchr(h->last_line, '\n', (size_t)(end - h->last_line));
		h->end = p = p != NULL ? p : end;
		h->marker = marker_in(h->last_line, (size_t)(p - h->last_line),
		    word, nword);
		if (h->marker != NULL)
			return NULL;
	}
	return "the heredoc has no closing line";
}

/* After its first "<". */
static void
scan_strict_heredoc(struct scan *s)
{
	struct heredoc	 h;
	const char	*why;

	if ((why = split_heredoc(s->s + s->was_at, s->s + s->len, &h)) != NULL)
		fail_either(s, why, why);
	else
		while (s->s + s->at < h.end)
			(void)next(s);
}

static void
scan_comment(struct scan *s, int c)
{
	int	 last;

	if (c == '/' && peek(s) != '/' && peek(s) != '*') {
		fail_either(s, "expected '/' for comment",
		    "a comment must begin with #, // or /*");
		return;
	}
	if (c == '#' || peek(s) == '/') {
		do
			c = next(s);
		while (c != '\n' && c != END);
		back(s, c);
		return;
	}
	(void)next(s);
	c = next(s);
	do {
		if (c == END) {
			fail_either(s, "comment not terminated",
			    "the comment has no closing */");
			return;
		}
		last = c;
		c = next(s);
	} while (last != '*' || c != '/');
}

static enum text_type
scan_word(struct scan *s)
{
	size_t		 start = s->was_at, n;
	const char	*word = s->s + start;
	int		 c;

	do
		c = next(s);
	while (is_letter(c, s->strict) || isdigit(c) || c == '-' ||
	    (c == '.' && !s->json));
	back(s, c);
	n = s->at - start;
	if ((n == 4 && memcmp(word, "true", 4) == 0) ||
	    (n == 5 && memcmp(word, "false", 5) == 0))
		return TEXT_BOOL;
	if (!s->json)
		return TEXT_IDENT;
	if (n == 4 && memcmp(word, "null", 4) == 0)
		return TEXT_NULL;
	fail(s, "illegal char");
	return TEXT_ILLEGAL;
}

/* ---- tokens ---- */

/* Of one character, or TEXT_ILLEGAL. */
static enum text_type
mark_type(const struct scan *s, int c)
{
	static const struct {
		char		 c;
		enum text_type	 type;
	}		 marks[] = {
		{ '[', TEXT_LBRACK }, { ']', TEXT_RBRACK },
		{ '{', TEXT_LBRACE }, { '}', TEXT_RBRACE },
		{ ',', TEXT_COMMA }, { '.', TEXT_PERIOD },
		{ '=', TEXT_ASSIGN }, { '+', TEXT_ADD }, { '-', TEXT_SUB },
		{ ':', TEXT_COLON }
	};
	size_t		 i;

	for (i = 0; i < sizeof(marks) / sizeof(marks[0]); i++)
		if (marks[i].c == c)
			break;
	if (i == sizeof(marks) / sizeof(marks[0]))
		return TEXT_ILLEGAL;
	/* JSON has a colon, and HCL the three others. */
	if (s->json ? strchr("=+-", c) != NULL : c == ':')
		return TEXT_ILLEGAL;
	return marks[i].type;
}

static enum text_type
scan_token(struct scan *s, int c)
{
	enum text_type	 type;

	if (c == END) {
		back(s, c);
		return TEXT_EOF;
	}
	if (is_letter(c, s->strict))
		return scan_word(s);
	if (s->strict && (isdigit(c) || c == '-'))
		return scan_strict_number(s, c);
	if (isdigit(c) || (c == '.' && !s->strict && isdigit(peek(s))))
		return scan_number(s, c);
	if (c == '-' && isdigit(peek(s)))
		return scan_number(s, next(s));
	if (c == '"') {
		scan_string(s);
		return TEXT_STRING;
	}
	if (!s->json && (c == '#' || c == '/')) {
		scan_comment(s, c);
		return TEXT_COMMENT;
	}
	if (!s->json && c == '<') {
		if (s->strict)
			scan_strict_heredoc(s);
		else
			scan_heredoc(s);
		return TEXT_HEREDOC;
	}
	if ((type = mark_type(s, c)) == TEXT_ILLEGAL) {
		fail_either(s, "illegal char", "unexpected character");
		if (s->json ? c != '-' : s->strict && isprint(c))
			s->err_char = s->s + s->was_at;
	}
	return type;
}

struct text_token
scan_next(struct scan *s)
{
	struct text_token	 t;
	int			 c;

	progress();
	do
		c = next(s);
	while (c == ' ' || c == '\t' || c == '\n' || c == '\r');
	t.line = s->tok_line = s->line;
	t.col = s->tok_col = s->col;
	t.s = s->s + s->was_at;
	t.type = scan_token(s, c);
	t.len = (size_t)(s->s + s->at - t.s);
	return t;
}

/* ---- what they stand for ---- */

/* After a backslash; the scanner has looked at it.  What is behind. */
static const char *
put_escaped(struct wbuf *w, const char *p)
{
	static const char	 from[] = "abfnrtv\\\"";
	static const char	 to[] = "\a\b\f\n\r\t\v\\\"";
	const char		*known = strchr(from, *p);
	char			 digits[9] = "";
	size_t			 n;
	unsigned long		 v;

	if (known != NULL) {
		wb_u8(w, (uint8_t)to[known - from]);
		return p + 1;
	}
	n = *p == 'x' ? 2 : *p == 'u' ? 4 : *p == 'U' ? 8 : 3;
	if (n != 3)
		p++;
	memcpy(digits, p, n);
	v = strtoul(digits, NULL, n == 3 ? 8 : 16);
	if (n <= 3)
		wb_u8(w, (uint8_t)v);
	else
		utf8_put(w, v);
	return p + n;
}

/*
 * "<<-": the marker's own indentation is taken from each line, if each line
 * that is not empty has it.
 */
static void
unindent(const char *text, size_t len, const char *margin, size_t nmargin,
    struct wbuf *b)
{
	const char	*p, *nl, *end = text + len;

	for (p = text; p < end; p = nl + 1) {
		nl = memchr(p, '\n', (size_t)(end - p));
		if ((size_t)(nl - p) < nmargin ||
		    memcmp(p, margin, nmargin) != 0) {
			wb_bytes(b, text, len);
			return;
		}
	}
	for (p = text; p < end; p = nl + 1) {
		nl = memchr(p, '\n', (size_t)(end - p));
		wb_bytes(b, p + nmargin, (size_t)(nl + 1 - p) - nmargin);
	}
}

static char *
heredoc_value(const struct text_token *t, size_t *len)
{
	struct heredoc	 h;
	struct wbuf	 w;
	char		*value;

	wb_init(&w, 0);
	if (split_heredoc(t->s, t->s + t->len, &h) == NULL) {
		if (h.indented)
			unindent(h.body, (size_t)(h.last_line - h.body),
			    h.last_line, (size_t)(h.marker - h.last_line), &w);
		else
			wb_bytes(&w, h.body, (size_t)(h.marker - h.body));
	}
	value = utf8_dup(w.len > 0 ? (char *)w.p : "", w.len, len);
	wb_free(&w);
	return value;
}

/* Copies "${...}", whose end the scanner has found.  Returns what follows. */
static const char *
put_interpolation(struct wbuf *w, const char *p)
{
	unsigned	 open = 0;

	wb_u8(w, (uint8_t)*p++);
	do {
		open += (*p == '{') - (*p == '}');
		wb_u8(w, (uint8_t)*p++);
	} while (open > 0);
	return p;
}

static char *
decode(const struct text_token *t, bool strict, size_t *len)
{
	const char	*p = t->s, *end = t->s + t->len;
	struct wbuf	 w;

	if (t->type == TEXT_HEREDOC)
		return heredoc_value(t, len);
	wb_init(&w, 0);
	if (t->type == TEXT_STRING) {
		p++;
		end--;
	} else if (t->type == TEXT_NULL)
		p = end;
	while (p < end) {
		if (*p == '\\' && t->type == TEXT_STRING)
			p = put_escaped(&w, p + 1);
		else if (strict && *p == '$' && p[1] == '{')
			p = put_interpolation(&w, p);
		else
			wb_u8(&w, (uint8_t)*p++);
	}
	*len = w.len;
	return wb_detach_str(&w);
}

char *
text_value(const struct text_token *t, size_t *len)
{
	return decode(t, false, len);
}

char *
text_value_strict(const struct text_token *t, size_t *len)
{
	char	*raw = decode(t, true, len), *value = utf8_dup(raw, *len, len);

	free(raw);
	return value;
}

unsigned
hcl_lone_return(const char *text)
{
	unsigned	line = 1;

	for (; *text != '\0'; text++) {
		line += *text == '\n';
		if (*text == '\r' && strchr("\r\n", text[1]) == NULL)
			return line;
	}
	return 0;
}
