/*
 * JSON by Go's grammar, for its error texts, which clients show.  common/codec/json.c
 * parses a body first.  Only when it refuses is the body scanned here: for Go's
 * error, or, where text follows a first good value, to parse that value alone.
 */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/json_errors.h"
#include "common/base/util.h"
#include "common/base/buf.h"

struct scan {
	const char	*p, *end;
	const char	*fault;		/* where the character at p is wrong */
	char		 expecting[48];	/* holds a fault that names a letter */
	struct wbuf	 open;		/* each '{' and '[' not closed yet */
};

/* Notes what is wrong at p, which may be the end. */
static bool
wrong(struct scan *s, const char *fault)
{
	s->fault = fault;
	return false;
}

static bool
at(const struct scan *s, const char *any)
{
	return s->p < s->end && *s->p != '\0' && strchr(any, *s->p) != NULL;
}

static void
spaces(struct scan *s)
{
	while (at(s, " \t\r\n"))
		s->p++;
}

static bool
string(struct scan *s)
{
	int	i;

	for (s->p++; s->p < s->end && *s->p != '"'; s->p++) {
		if ((unsigned char)*s->p < 0x20)
			return wrong(s, "in string literal");
		if (*s->p != '\\')
			continue;
		s->p++;
		if (!at(s, "bfnrt\\/\"u"))
			return wrong(s, "in string escape code");
		if (*s->p != 'u')
			continue;
		for (i = 0; i < 4; i++) {
			s->p++;
			if (!at(s, "0123456789abcdefABCDEF"))
				return wrong(s,
				    "in \\u hexadecimal character escape");
		}
	}
	if (s->p == s->end)
		return wrong(s, "in string literal");
	s->p++;
	return true;
}

static bool
digits(struct scan *s, const char *fault)
{
	if (!at(s, "0123456789"))
		return wrong(s, fault);
	while (at(s, "0123456789"))
		s->p++;
	return true;
}

static bool
number(struct scan *s)
{
	if (*s->p == '-')
		s->p++;
	if (at(s, "0"))
		s->p++;
	else if (!digits(s, "in numeric literal"))
		return false;
	if (at(s, ".")) {
		s->p++;
		if (!digits(s, "after decimal point in numeric literal"))
			return false;
	}
	if (!at(s, "eE"))
		return true;
	s->p++;
	if (at(s, "+-"))
		s->p++;
	return digits(s, "in exponent of numeric literal");
}

static bool
word(struct scan *s, const char *word)
{
	const char	*w;

	for (w = word; *w != '\0'; w++, s->p++)
		if (s->p == s->end || *s->p != *w) {
			snprintf(s->expecting, sizeof(s->expecting),
			    "in literal %s (expecting '%c')", word, *w);
			return wrong(s, s->expecting);
		}
	return true;
}

/* A key and its colon. */
static bool
key(struct scan *s)
{
	spaces(s);
	if (!at(s, "\""))
		return wrong(s, "looking for beginning of object key string");
	if (!string(s))
		return false;
	spaces(s);
	if (!at(s, ":"))
		return wrong(s, "after object key");
	s->p++;
	return true;
}

/* Passes a value without parts (*whole), or only its '{' or '['. */
static bool
begin_value(struct scan *s, bool *whole)
{
	spaces(s);
	*whole = true;
	if (at(s, "\""))
		return string(s);
	if (at(s, "-0123456789"))
		return number(s);
	if (at(s, "tfn"))
		return word(s, *s->p == 't' ? "true" : *s->p == 'f' ? "false" :
		    "null");
	if (!at(s, "{["))
		return wrong(s, "looking for beginning of value");
	wb_u8(&s->open, (uint8_t)*s->p++);
	*whole = false;
	return true;
}

/* After a value: passes a comma (*more), or the ends of all around it. */
static bool
end_value(struct scan *s, bool *more)
{
	bool	object;

	for (*more = false; s->open.len > 0; s->open.len--, s->p++) {
		object = s->open.p[s->open.len - 1] == '{';
		spaces(s);
		if (at(s, ",")) {
			s->p++;
			*more = true;
			return !object || key(s);
		}
		if (!at(s, object ? "}" : "]"))
			return wrong(s, object ? "after object key:value pair" :
			    "after array element");
	}
	return true;
}

/* After a '{' or '[': passes its end if it is empty, or the first key. */
static bool
begin_parts(struct scan *s, bool *empty)
{
	bool	object = s->open.p[s->open.len - 1] == '{';

	spaces(s);
	*empty = at(s, object ? "}" : "]");
	if (!*empty)
		return !object || key(s);
	s->p++;
	s->open.len--;
	return true;
}

static bool
value(struct scan *s)
{
	bool	whole, more = true;

	while (more) {
		if (!begin_value(s, &whole))
			return false;
		if (!whole && !begin_parts(s, &whole))
			return false;
		if (whole && !end_value(s, &more))
			return false;
	}
	return true;
}

/* Quotes a byte as Go does, which takes it for the character of that number. */
static void
quote(unsigned char c, char *out, size_t size)
{
	static const char	special[] = "\a\b\t\n\v\f\r", names[] = "abtnvfr";
	const char		*at = c == '\0' ? NULL : strchr(special, c);

	if (c == '\'' || c == '\\')
		snprintf(out, size, "'\\%c'", c);
	else if (at != NULL)
		snprintf(out, size, "'\\%c'", names[at - special]);
	else if (c < 0x20 || c == 0x7f)
		snprintf(out, size, "'\\x%02x'", c);
	else if (c < 0x7f)
		snprintf(out, size, "'%c'", c);
	else if (c <= 0xa0 || c == 0xad)
		snprintf(out, size, "'\\u%04x'", c);
	else
		snprintf(out, size, "'%c%c'", 0xc0 | c >> 6, 0x80 | (c & 0x3f));
}

struct json *
syntax_parse(const char *text, size_t len, char *err, size_t err_size)
{
	struct scan	 s = { .p = text, .end = len > 0 ? text + len : text };
	struct json	*tree;
	char		 quoted[12];
	bool		 fine;

	spaces(&s);
	if (s.p == s.end) {
		snprintf(err, err_size, "EOF");
		return NULL;
	}
	if ((tree = json_parse(text, len, err, err_size)) != NULL)
		return tree;
	wb_init(&s.open, 0);
	fine = value(&s);
	wb_free(&s.open);
	if (fine)
		return json_parse(text, (size_t)(s.p - text), err, err_size);
	if (s.p == s.end)
		snprintf(err, err_size, "unexpected EOF");
	else {
		quote((unsigned char)*s.p, quoted, sizeof(quoted));
		snprintf(err, err_size, "invalid character %s %s", quoted,
		    s.fault);
	}
	return NULL;
}
