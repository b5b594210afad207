/*
 * Conversion of HCL's syntax tree (hcl_parse.h) into a JSON tree.
 *
 * What a repeated key means is HCL's: blocks and lists are joined, and any
 * other value replaces the earlier one.
 */
#include <bsd/string.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/hcl.h"
#include "common/codec/hcl_parse.h"
#include "common/base/util.h"
#include "common/codec/lookalike.h"

#define NUMBER_MAX 64	/* bytes of a number, with the NUL */
#define EMPTY_PART ((size_t)-1)	/* the len of a joined list that ends in [] */

/* The caller's buffer for the error message. */
struct error {
	char	*text;
	size_t	 size;
};

const char *const hcl_config_lists[] = {
	"services", "checks", "watches", "segments", "service.checks",
	"services.checks", "service.connect.sidecar_service.checks",
	"services.connect.sidecar_service.checks", "config_entries.bootstrap",
	NULL
};

static struct json	*convert_value(struct error *, const struct text_node *,
			    unsigned depth);

/* ---- the tree ---- */

static struct json *
new_node(const struct text_token *at, enum json_type type)
{
	struct json	*j = xcalloc(1, sizeof(*j));

	j->type = type;
	j->line = at->line;
	j->col = at->col;
	return j;
}

static void
append(struct json *to, struct json *j)
{
	if (to->last != NULL)
		to->last->next = j;
	else
		to->child = j;
	to->last = j;
}

static void
take_place(struct json *old, struct json *j)
{
	struct json	 was = *old;

	*old = *j;
	old->next = was.next;
	was.next = NULL;
	*j = was;
	json_free(j);
}

static bool
is_block_or_list(const struct json *j)
{
	return j->type == JSON_OBJECT || j->type == JSON_ARRAY;
}

/* Moves the items of a list to another, frees it, and returns their number. */
static size_t
append_items(struct json *to, struct json *list)
{
	size_t	 n = 0;

	for (; list->child != NULL; list->child = list->child->next, n++)
		append(to, list->child);
	list->last = NULL;
	json_free(list);
	return n;
}

/*
 * Takes key and value.  A second block or list makes one list of both, whose
 * `truth` says whether it ends in blocks.  hcl.h describes its `len`.
 */
static void
put_member(struct json *obj, char *key, struct json *val)
{
	struct json	*old, *first;

	for (old = obj->child; old != NULL; old = old->next)
		if (strcmp(old->key, key) == 0)
			break;
	if (old == NULL) {
		val->key = key;
		append(obj, val);
		return;
	}
	if (!is_block_or_list(old) || !is_block_or_list(val)) {
		val->key = key;
		take_place(old, val);
		return;
	}
	free(key);
	if (old->type == JSON_OBJECT) {
		first = xcalloc(1, sizeof(*first));
		*first = *old;
		first->key = NULL;
		first->next = NULL;
		old->type = JSON_ARRAY;
		old->child = old->last = first;
		old->len = 1;
	}
	if (val->type == JSON_ARRAY) {
		if ((old->len = append_items(old, val)) == 0)
			old->len = EMPTY_PART;
		old->truth = false;
	} else {
		append(old, val);
		old->len = old->truth ? old->len + 1 : 1;
		old->truth = true;
	}
}

/* ---- conversion ---- */

/* Records the error, and returns NULL. */
static struct json *
refuse(struct error *e, const struct text_token *at, const char *why)
{
	(void)snprintf(e->text, e->size, "line %u, column %u: %s", at->line,
	    at->col, why);
	return NULL;
}

/*
 * Validates the number in buf, and rewrites a hexadecimal or octal one in
 * decimal, as JSON requires.
 */
static bool
to_decimal(char buf[NUMBER_MAX])
{
	char		*end;
	long long	 v;

	if (strpbrk(buf, ".eE") != NULL && strpbrk(buf, "xX") == NULL) {
		(void)strtod(buf, &end);
		return *end == '\0' &&
		    buf[strspn(buf, "+-.0123456789eE")] == '\0';
	}
	errno = 0;
	v = strtoll(buf, &end, 0);
	if (*end != '\0' || errno != 0)
		return false;
	(void)snprintf(buf, NUMBER_MAX, "%lld", v);
	return true;
}

static struct json *
convert_number(struct error *e, const struct text_token *t)
{
	struct json	*j;
	const char	*odd = lookalike_find(t->s, t->len).error;
	char		 buf[NUMBER_MAX], why[NUMBER_MAX + 32];

	if (odd != NULL)
		return refuse(e, t, odd);
	if (t->len >= sizeof(buf))
		return refuse(e, t, "the number is too long");
	memcpy(buf, t->s, t->len);
	buf[t->len] = '\0';
	if (!to_decimal(buf)) {
		/* It can be a secret without its quotes. */
		if (t->len > sizeof("18446744073709551615"))
			return refuse(e, t, "the value is not a valid number; "
			    "strings need quotes");
		(void)snprintf(why, sizeof(why), "\"%s\" is not a valid number",
		    buf);
		return refuse(e, t, why);
	}
	j = new_node(t, JSON_NUMBER);
	j->str = xstrdup(buf);
	j->len = strlen(buf);
	return j;
}

static struct json *
convert_literal(struct error *e, const struct text_token *t)
{
	struct json	*j;

	if (t->type == TEXT_NUMBER)
		return convert_number(e, t);
	j = new_node(t, t->type == TEXT_BOOL ? JSON_BOOL : JSON_STRING);
	if (t->type == TEXT_BOOL)
		j->truth = t->s[0] == 't';
	else
		j->str = text_value_strict(t, &j->len);
	return j;
}

static struct json *
convert_list(struct error *e, const struct text_node *n, unsigned depth)
{
	struct json		*list = new_node(&n->tok, JSON_ARRAY), *j;
	const struct text_node	*c;

	for (c = n->child; c != NULL; c = c->next) {
		if ((j = convert_value(e, c, depth + 1)) == NULL) {
			json_free(list);
			return NULL;
		}
		append(list, j);
	}
	return list;
}

static void
put_key(struct json *obj, const struct text_token *key, struct json *val)
{
	size_t	 len;

	put_member(obj, text_value_strict(key, &len), val);
}

/* Each label becomes an object: a "b" { ... } is { "a": { "b": { ... } } }. */
static struct json *
wrap_labels(const struct text_node *n, struct json *val)
{
	struct json	*outer;
	size_t		 i;

	for (i = n->nkeys - 1; i > 0; i--) {
		outer = new_node(&n->key[i], JSON_OBJECT);
		outer->truth = true;
		put_key(outer, &n->key[i], val);
		val = outer;
	}
	return val;
}

/* An object has the position of the first token inside it. */
static struct json *
convert_object(struct error *e, const struct text_node *n, unsigned depth)
{
	const struct text_node	*c = n->child;
	struct json		*obj, *val;

	obj = new_node(c != NULL ? &c->key[0] : &n->end, JSON_OBJECT);
	obj->truth = true;
	for (; c != NULL; c = c->next) {
		if (c->assigned)
			val = convert_value(e, c, depth + 1);
		else if (depth + c->nkeys > TEXT_STRICT_DEPTH_MAX)
			val = refuse(e, &c->tok, "nested too deep");
		else
			val = convert_object(e, c, depth + (unsigned)c->nkeys);
		if (val == NULL) {
			json_free(obj);
			return NULL;
		}
		put_key(obj, &c->key[0], wrap_labels(c, val));
	}
	return obj;
}

static struct json *
convert_value(struct error *e, const struct text_node *n, unsigned depth)
{
	if (depth > TEXT_STRICT_DEPTH_MAX)
		return refuse(e, &n->tok, "nested too deep");
	if (n->kind == TEXT_LIST)
		return convert_list(e, n, depth);
	if (n->kind == TEXT_OBJECT)
		return convert_object(e, n, depth + 1);
	return convert_literal(e, &n->tok);
}

static bool
begins_with_brace(const char *text, size_t len)
{
	size_t	 i;

	for (i = 0; i < len && isspace((unsigned char)text[i]); i++)
		continue;
	return i < len && text[i] == '{';
}

struct json *
hcl_parse(const char *text, size_t len, char *err, size_t errlen)
{
	struct error	 e = { err, errlen };
	struct text	 tree;
	struct json	*root;
	char		*why;

	/* A byte order mark is let pass, as HCL does. */
	if (len >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0) {
		text += 3;
		len -= 3;
	}
	if (begins_with_brace(text, len))
		return json_parse(text, len, err, errlen);
	if (text_parse_strict(&tree, text, len, &why) == -1) {
		strlcpy(err, why, errlen);
		free(why);
		return NULL;
	}
	root = convert_object(&e, tree.root, 0);
	text_clear(&tree);
	return root;
}

/* ---- lists ---- */

bool
hcl_is_joined(const struct json *j)
{
	size_t	 n = 0;

	if (j->type != JSON_ARRAY || j->len == 0)
		return false;
	for (const struct json *c = j->child; c != NULL; c = c->next)
		n++;
	return n > (j->len == EMPTY_PART ? 0 : j->len);
}

static void
wrap(struct json *j)
{
	struct json	*only;

	if (j->type != JSON_OBJECT || !j->truth)
		return;
	only = xcalloc(1, sizeof(*only));
	*only = *j;
	only->key = NULL;
	only->next = NULL;
	j->type = JSON_ARRAY;
	j->child = j->last = only;
}

static void
wrap_path(struct json *j, const char *path)
{
	size_t		 n = strcspn(path, ".");
	struct json	*c;

	for (c = j->child; c != NULL; c = c->next) {
		if (j->type == JSON_ARRAY)
			wrap_path(c, path);
		else if (j->type == JSON_OBJECT && strlen(c->key) == n &&
		    strncasecmp(c->key, path, n) == 0) {
			if (path[n] == '.')
				wrap_path(c, path + n + 1);
			else
				wrap(c);
		}
	}
}

void
hcl_as_lists(struct json *root, const char *const *paths)
{
	for (; *paths != NULL; paths++)
		wrap_path(root, *paths);
}
