/*
 * JSON into a tree with positions.  yajl finds the tokens; where each began is
 * worked out here, for yajl only knows where it ended.  Writing is in
 * json_write.c.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yajl/yajl_parse.h>

#include "common/codec/json.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/codec/lookalike.h"

#define JSON_DEPTH_MAX 64	/* recursion when the tree is walked */

struct parse {
	yajl_handle	 yajl;
	const char	*text;
	size_t		 len, end;	/* of the token before */
	size_t		 seen;		/* line and col are those of it */
	size_t		 line_at;	/* the line begins */
	size_t		 line_end;	/* and ends, or the text */
	unsigned	 line, col;
	struct json	*root, *open[JSON_DEPTH_MAX];
	size_t		 depth;
	struct wbuf	 key;		/* of the next value */
	const char	*err;
};

/* ---- nodes ---- */

/* Copies a text to *at in the node's memory, and moves *at behind it. */
static char *
put_text(char **at, const char *s, size_t len)
{
	char	*text = *at;

	if (s == NULL)
		return NULL;
	memcpy(text, s, len);
	text[len] = '\0';
	*at += len + 1;
	return text;
}

struct json *
json_new(enum json_type type, const char *key, size_t klen, const char *str,
    size_t len)
{
	size_t		 room = (key == NULL ? 0 : klen + 1) +
			    (str == NULL ? 0 : len + 1);
	struct json	*j = xmalloc(sizeof(*j) + room);
	char		*at = (char *)(j + 1);

	memset(j, 0, sizeof(*j));
	j->type = type;
	j->room = room;
	j->key = put_text(&at, key, klen);
	j->str = put_text(&at, str, len);
	j->len = len;
	return j;
}

/* Does the text stand in the node's own memory? */
static bool
is_inside(const struct json *j, const char *text)
{
	return (uintptr_t)text - (uintptr_t)(j + 1) < j->room;
}

static void
text_free(const struct json *j, char *text)
{
	if (!is_inside(j, text))
		free(text);
}

void
json_free(struct json *j)
{
	struct json	*next;

	for (; j != NULL; j = next) {
		next = j->next;
		json_free(j->child);
		text_free(j, j->key);
		text_free(j, j->str);
		free(j);
	}
}

void
json_set_key(struct json *j, const char *key)
{
	char	*copy = xstrdup(key);

	text_free(j, j->key);
	j->key = copy;
}

void
json_set_str(struct json *j, const char *str)
{
	char	*copy = xstrdup(str);

	text_free(j, j->str);
	j->str = copy;
	j->len = str == NULL ? 0 : strlen(str);
}

void
json_only(struct json *j)
{
	struct json	*only = j->child, was = *j;

	if (j->type != JSON_ARRAY || only == NULL || only->next != NULL)
		return;
	*j = *only;
	j->key = was.key;
	j->room = was.room;
	j->next = was.next;
	if (is_inside(only, only->str))
		j->str = xmemdup_str(only->str, only->len);
	free(only);
}

/* ---- parsing ---- */

static void
find_line_end(struct parse *p)
{
	const char	*end = p->line_at >= p->len ? NULL :
			    memchr(p->text + p->line_at, '\n',
			    p->len - p->line_at);

	p->line_end = end == NULL ? p->len : (size_t)(end - p->text);
}

static void
move_to(struct parse *p, size_t off)
{
	if (off <= p->seen)
		return;
	while (p->line_end < off) {
		p->line++;
		p->line_at = p->line_end + 1;
		find_line_end(p);
	}
	p->seen = off;
	p->col = (unsigned)(off - p->line_at) + 1;
}

static bool
is_between(char c)
{
	return c == ',' || c == ':' || c == ' ' || c == '\n' || c == '\t' ||
	    c == '\r';
}

/* The token after the last one begins after white space, comma and colon. */
static size_t
token_start(const struct parse *p)
{
	size_t	 at = p->end;

	while (at < p->len && is_between(p->text[at]))
		at++;
	return at;
}

/* A token has just ended. */
static void
token(struct parse *p)
{
	move_to(p, token_start(p));
	p->end = yajl_get_bytes_consumed(p->yajl);
}

/* With a text, unless that is NULL. */
static struct json *
add(struct parse *p, enum json_type type, const char *str, size_t len)
{
	struct json	*j, *parent;

	token(p);
	parent = p->depth == 0 ? NULL : p->open[p->depth - 1];
	j = json_new(type, parent == NULL || parent->type != JSON_OBJECT ? NULL :
	    (char *)p->key.p, p->key.len, str, len);
	j->line = p->line;
	j->col = p->col;
	if (parent == NULL) {
		p->root = j;
		return j;
	}
	if (parent->last != NULL)
		parent->last->next = j;
	else
		parent->child = j;
	parent->last = j;
	return j;
}

static int
on_null(void *ctx)
{
	add(ctx, JSON_NULL, NULL, 0);
	return 1;
}

static int
on_bool(void *ctx, int truth)
{
	add(ctx, JSON_BOOL, NULL, 0)->truth = truth != 0;
	return 1;
}

static int
on_number(void *ctx, const char *s, size_t len)
{
	add(ctx, JSON_NUMBER, s, len);
	return 1;
}

static int
on_string(void *ctx, const unsigned char *s, size_t len)
{
	const char	*text = (const char *)s;
	char		*mended = NULL;

	if (utf8_good(text, len) != len)
		text = mended = utf8_dup(text, len, &len);
	add(ctx, JSON_STRING, text, len);
	free(mended);
	return 1;
}

static int
on_key(void *ctx, const unsigned char *s, size_t len)
{
	struct parse	*p = ctx;
	char		*mended;

	token(p);
	wb_reset(&p->key);
	if (utf8_good((const char *)s, len) == len)
		wb_bytes(&p->key, s, len);
	else {
		mended = utf8_dup((const char *)s, len, &len);
		wb_bytes(&p->key, mended, len);
		free(mended);
	}
	return 1;
}

static int
on_open(struct parse *p, enum json_type type)
{
	struct json	*j = add(p, type, NULL, 0);

	if (p->depth == JSON_DEPTH_MAX) {
		p->err = "nested too deep";
		return 0;
	}
	p->open[p->depth++] = j;
	return 1;
}

static int
on_obj(void *ctx)
{
	return on_open(ctx, JSON_OBJECT);
}

static int
on_arr(void *ctx)
{
	return on_open(ctx, JSON_ARRAY);
}

static int
on_close(void *ctx)
{
	struct parse	*p = ctx;

	token(p);
	p->depth--;
	return 1;
}

static const yajl_callbacks callbacks = {
	.yajl_null = on_null,
	.yajl_boolean = on_bool,
	.yajl_number = on_number,
	.yajl_string = on_string,
	.yajl_start_map = on_obj,
	.yajl_map_key = on_key,
	.yajl_end_map = on_close,
	.yajl_start_array = on_arr,
	.yajl_end_array = on_close
};

/*
 * Returns the error for a mistake that is hard to see in the token at *at, and
 * moves *at to that mistake.  Returns NULL if there is none.
 */
static const char *
hidden_cause(const struct parse *p, size_t used, size_t *at)
{
	const char	*token = p->text + *at, *comma;
	struct lookalike found;

	if (*at >= p->len || *at < p->end)
		return NULL;
	if ((*token == '}' || *token == ']') &&
	    (comma = memchr(p->text + p->end, ',', *at - p->end)) != NULL) {
		*at = (size_t)(comma - p->text);
		return "JSON allows no trailing comma; remove it";
	}
	if (*token == '/' && *at + 1 < p->len &&
	    (token[1] == '/' || token[1] == '*'))
		return "JSON allows no comments; remove this one";
	if (*token == '{' && p->root != NULL && p->depth == 0)
		return "a second object begins here, but JSON allows only one";
	/* A string that reaches the end of its line lacks a closing quote. */
	if (*token != '"' || used <= *at || (used < p->len &&
	    token[used - *at] != '\n' && token[used - *at] != '\r'))
		return lookalike_at(token, p->len - *at);
	found = lookalike_find_quote(token, used - *at);
	*at += found.offset;
	return found.error;
}

/* One line, with the place; `used` is how far yajl had read. */
static void
explain(struct parse *p, size_t used, char *err, size_t errlen)
{
	unsigned char	*why = NULL;
	size_t		 at = token_start(p);
	bool		 early;

	if (p->err == NULL) {
		why = yajl_get_error(p->yajl, 0, NULL, 0);
		why[strcspn((char *)why, "\n")] = '\0';
		early = strstr((char *)why, "premature EOF") != NULL;
		if (!early && used > 0 && at > used - 1)  /* a stray comma */
			at = used - 1;
		if ((p->err = hidden_cause(p, used, &at)) == NULL && early) {
			p->err = "unexpected end of input";
			at = p->len;
		}
		move_to(p, at);
	}
	snprintf(err, errlen, "line %u, column %u: %s", p->line, p->col,
	    p->err != NULL ? p->err : (char *)why);
	if (why != NULL)
		yajl_free_error(p->yajl, why);
}

struct json *
json_parse(const char *text, size_t len, char *err, size_t errlen)
{
	struct parse	 p = { .text = text, .len = len, .line = 1, .col = 1 };
	size_t		 used;
	bool		 ok;

	find_line_end(&p);
	if ((p.yajl = yajl_alloc(&callbacks, NULL, &p)) == NULL) {
		snprintf(err, errlen, "out of memory");
		return NULL;
	}
	/* Bad UTF-8 is replaced, as Go does, and not an error. */
	yajl_config(p.yajl, yajl_dont_validate_strings, 1);
	ok = yajl_parse(p.yajl, (const unsigned char *)text, len) ==
	    yajl_status_ok;
	used = ok ? len : yajl_get_bytes_consumed(p.yajl);
	if (ok)
		ok = yajl_complete_parse(p.yajl) == yajl_status_ok;
	if (!ok) {
		explain(&p, used, err, errlen);
		json_free(p.root);
		p.root = NULL;
	}
	wb_free(&p.key);
	yajl_free(p.yajl);
	return p.root;
}

const struct json *
json_get(const struct json *j, const char *key)
{
	const struct json	*m;

	if (j == NULL || j->type != JSON_OBJECT)
		return NULL;
	for (m = j->child; m != NULL; m = m->next) {
		if (strcmp(m->key, key) == 0)
			return m;
	}
	return NULL;
}

const char *
json_text(const struct json *j, const char *key)
{
	const struct json	*m = json_get(j, key);

	return m != NULL && m->type == JSON_STRING ? m->str : "";
}

void
json_retype(struct json *j, enum json_type wanted)
{
	struct json	*parsed;
	char		 err[64];

	if (!j->untyped || j->type != JSON_STRING ||
	    (wanted != JSON_NUMBER && wanted != JSON_BOOL))
		return;
	parsed = json_parse(j->str, j->len, err, sizeof(err));
	if (parsed != NULL && parsed->type == wanted) {
		j->type = wanted;
		j->truth = parsed->truth;
		if (wanted == JSON_NUMBER)
			json_set_str(j, parsed->str);
	}
	json_free(parsed);
}

const char *
json_type_name(enum json_type type)
{
	switch (type) {
	case JSON_NULL:
		return "null";
	case JSON_BOOL:
		return "bool";
	case JSON_NUMBER:
		return "number";
	case JSON_STRING:
		return "string";
	case JSON_ARRAY:
		return "array";
	case JSON_OBJECT:
		return "object";
	}
	return "?";
}
