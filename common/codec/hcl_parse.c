/*
 * The parser of HCL: tokens into a syntax tree.
 *
 *	HCL	member	= key "=" value | key { key } "{" { member [ "," ] } "}"
 *		list	= "[" [ value ] { "," [ value ] } "]"
 *	JSON	as usual; but a text that ends early is whole, and what follows
 *		a member without a comma does not count
 *
 * Consul is that lenient with JSON, and rules that it stored are to mean the
 * same here.  After an error of a token the grammar goes on, for the last of
 * them is the one that Consul tells.  The strict mode has no JSON, and fails
 * wherever the default mode would skip something.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/progress.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/codec/hcl_int.h"
#include "common/codec/lookalike.h"

struct parser {
	struct scan		 scan;
	struct text		*text;
	struct text_token	 tok;		/* the one in hand */
	bool			 again;		/* take() is to give it again */
	struct text_comments	*last;		/* of all comments */
	/* Comments that wait for a member or value to belong to. */
	struct text_comments	*lead, *line;
	char			*why;
};

static const char *const type_names[] = {
	[TEXT_ILLEGAL] = "ILLEGAL", [TEXT_EOF] = "EOF",
	[TEXT_COMMENT] = "COMMENT", [TEXT_IDENT] = "IDENT",
	[TEXT_NUMBER] = "NUMBER", [TEXT_FLOAT] = "FLOAT",
	[TEXT_BOOL] = "BOOL", [TEXT_STRING] = "STRING",
	[TEXT_HEREDOC] = "HEREDOC", [TEXT_LBRACK] = "LBRACK",
	[TEXT_LBRACE] = "LBRACE", [TEXT_COMMA] = "COMMA",
	[TEXT_PERIOD] = "PERIOD", [TEXT_RBRACK] = "RBRACK",
	[TEXT_RBRACE] = "RBRACE", [TEXT_ASSIGN] = "ASSIGN",
	[TEXT_ADD] = "ADD", [TEXT_SUB] = "SUB", [TEXT_COLON] = "COLON",
	[TEXT_NULL] = "NULL"
};

static struct text_node	*read_object(struct parser *, unsigned depth);
static struct text_node	*read_list(struct parser *, unsigned depth);

/* Always NULL, and the first reason stays. */
static void *
refuse(struct parser *p, const struct text_token *at, const char *what)
{
	if (p->why != NULL)
		return NULL;
	/* JSON's places are known to its tokens only. */
	if (p->scan.json)
		p->why = xstrdup(what);
	else if (p->scan.strict)
		xasprintf(&p->why, "line %u, column %u: %s", at->line, at->col,
		    what);
	else
		xasprintf(&p->why, "At %u:%u: %s", at->line, at->col, what);
	return NULL;
}

/* A longer word can be a secret without its quotes, so errors leave it out. */
#define QUOTED_MAX	8

/*
 * Reports an unexpected token in strict mode, and does nothing otherwise.
 * Because the first reason stays, call it before giving Consul's.
 */
static void
expected(struct parser *p, const char *wanted)
{
	const struct text_token	*t = &p->tok;
	char			 buf[160];

	if (!p->scan.strict)
		return;
	if (t->type == TEXT_EOF || t->type == TEXT_HEREDOC ||
	    t->type == TEXT_STRING)
		(void)snprintf(buf, sizeof(buf), "expected %s, found %s",
		    wanted, t->type == TEXT_EOF ? "the end of the input" :
		    t->type == TEXT_STRING ? "a string" : "a heredoc");
	else if (t->len > QUOTED_MAX)
		(void)snprintf(buf, sizeof(buf), "expected %s, found a word",
		    wanted);
	else
		(void)snprintf(buf, sizeof(buf), "expected %s, found \"%.*s\"",
		    wanted, (int)t->len, t->s);
	(void)refuse(p, t, buf);
}

static void
expected_value(struct parser *p)
{
	expected(p, p->tok.type == TEXT_IDENT ?
	    "a value (strings need quotes)" : "a value");
}

/* "expected: IDENT | STRING got: RBRACE" */
static void *
refuse_type(struct parser *p, const char *what)
{
	char	 buf[120];

	(void)snprintf(buf, sizeof(buf), "%s: %s", what,
	    type_names[p->tok.type]);
	return refuse(p, &p->tok, buf);
}

/* "Unknown token: 1:20 IDENT read" */
static void *
refuse_token(struct parser *p, const char *what)
{
	char	*why;

	xasprintf(&why, "%s: %u:%u %s %.*s", what, p->tok.line, p->tok.col,
	    type_names[p->tok.type], (int)p->tok.len, p->tok.s);
	(void)refuse(p, &p->tok, why);
	free(why);
	return NULL;
}

/* ---- tokens and comments ---- */

static unsigned
last_line(const struct text_token *t)
{
	unsigned	 line = t->line;
	size_t		 i;

	for (i = 0; i < t->len; i++)
		line += t->s[i] == '\n';
	return line;
}

/* Those from here on, each at most `apart` lines below the one before. */
static struct text_comments *
read_comments(struct parser *p, unsigned apart, unsigned *end)
{
	struct text_comments	*c = xcalloc(1, sizeof(*c));

	*end = p->tok.line;
	while (p->tok.type == TEXT_COMMENT && p->tok.line <= *end + apart) {
		if ((c->n & (c->n - 1)) == 0)
			c->c = xreallocarray(c->c, c->n == 0 ? 1 : c->n * 2,
			    sizeof(*c->c));
		c->c[c->n++] = p->tok;
		*end = last_line(&p->tok);
		p->tok = scan_next(&p->scan);
	}
	if (p->last != NULL)
		p->last->next = c;
	else
		p->text->comments = c;
	p->last = c;
	return c;
}

/* The next token that is no comment. */
static enum text_type
take(struct parser *p)
{
	unsigned		 line = p->tok.line, end;
	struct text_comments	*c;

	if (p->again) {
		p->again = false;
		return p->tok.type;
	}
	p->tok = scan_next(&p->scan);
	if (p->tok.type != TEXT_COMMENT)
		return p->tok.type;
	if (p->tok.line == line) {
		c = read_comments(p, 0, &end);
		if (p->tok.line != end)
			p->line = c;
	}
	end = 0;
	while (p->tok.type == TEXT_COMMENT)
		c = read_comments(p, 1, &end);
	if (end != 0 && end + 1 == p->tok.line &&
	    p->tok.type != TEXT_RBRACE && p->tok.type != TEXT_RBRACK)
		p->lead = c;
	return p->tok.type;
}

/* Looks at the next token without taking it. */
static enum text_type
look(struct parser *p)
{
	(void)take(p);
	p->again = true;
	return p->tok.type;
}

/* The comment, if there is one, is `mine` instead of what was. */
static void
claim(struct text_comments **mine, struct text_comments **c)
{
	if (*c == NULL)
		return;
	if (*mine != NULL)
		(*mine)->taken = false;
	*mine = *c;
	(*mine)->taken = true;
	*c = NULL;
}

/* ---- the tree ---- */

static struct text_node *
node_new(const struct parser *p, enum text_kind kind)
{
	struct text_node	*n = xcalloc(1, sizeof(*n));

	n->kind = kind;
	n->tok = p->tok;
	if (p->scan.json)
		n->tok.line = n->tok.col = 0;
	return n;
}

static void
node_free(struct text_node *n)
{
	struct text_node	*c;

	if (n == NULL)
		return;
	while ((c = n->child) != NULL) {
		n->child = c->next;
		node_free(c);
	}
	progress();
	free(n->key);
	free(n);
}

static void
append(struct text_node *to, struct text_node *n)
{
	if (to->last != NULL)
		to->last->next = n;
	else
		to->child = n;
	to->last = n;
}

static void
add_key(struct parser *p, struct text_token **key, size_t *n)
{
	if ((*n & (*n - 1)) == 0)
		*key = xreallocarray(*key, *n == 0 ? 1 : *n * 2,
		    sizeof(**key));
	(*key)[*n] = p->tok;
	if (p->scan.json)
		(*key)[*n].line = (*key)[*n].col = 0;
	++*n;
}

static struct text_node *
read_value(struct parser *p, unsigned depth)
{
	if (depth > (p->scan.strict ? TEXT_STRICT_DEPTH_MAX : TEXT_DEPTH_MAX))
		return refuse(p, &p->tok, "nested too deep");
	switch (p->tok.type) {
	case TEXT_LBRACE:
		return read_object(p, depth);
	case TEXT_LBRACK:
		return read_list(p, depth);
	default:
		return node_new(p, TEXT_LITERAL);
	}
}

static bool
is_value(enum text_type type)
{
	return type == TEXT_NUMBER || type == TEXT_FLOAT || type == TEXT_BOOL ||
	    type == TEXT_STRING || type == TEXT_HEREDOC || type == TEXT_NULL ||
	    type == TEXT_LBRACE || type == TEXT_LBRACK;
}

/* Of an object or list in a list, whose error says where it began. */
static struct text_node *
read_inner(struct parser *p, unsigned depth)
{
	struct text_token	 at = p->tok;
	struct text_node	*n = read_value(p, depth);
	char			*inner = p->why, *why;

	if (n != NULL || p->scan.json || p->scan.strict)
		return n;
	p->why = NULL;
	xasprintf(&why, "error while trying to parse %s within list: %s",
	    at.type == TEXT_LBRACE ? "object" : "list", inner);
	(void)refuse(p, &at, why);
	free(inner);
	free(why);
	return NULL;
}

/* From its bracket on. */
static struct text_node *
read_list(struct parser *p, unsigned depth)
{
	struct text_node	*list = node_new(p, TEXT_LIST), *n;
	bool			 full = false;

	while (take(p) != TEXT_RBRACK) {
		if (p->tok.type == TEXT_COMMA) {
			full = false;
			(void)look(p);
			if (p->line != NULL && list->last != NULL &&
			    list->last->kind == TEXT_LITERAL)
				claim(&list->last->line, &p->line);
			continue;
		}
		/* Consul skips these in JSON, and takes the inner list's end
		 * for that of the outer one. */
		if (p->scan.json && (p->tok.type == TEXT_BOOL ||
		    p->tok.type == TEXT_LBRACK))
			continue;
		if (full && !p->scan.json) {
			expected(p, "\",\" or \"]\"");
			(void)refuse_type(p, "error parsing list, expected "
			    "comma or list end, got");
			break;
		}
		if (!is_value(p->tok.type) || p->tok.type == TEXT_NULL) {
			expected_value(p);
			(void)refuse_type(p, "unexpected token while parsing "
			    "list");
			break;
		}
		if (p->tok.type == TEXT_LBRACE || p->tok.type == TEXT_LBRACK)
			n = read_inner(p, depth + 1);
		else {
			n = node_new(p, TEXT_LITERAL);
			claim(&n->lead, &p->lead);
		}
		if (n == NULL)
			break;
		append(list, n);
		full = true;
	}
	if (p->why != NULL) {
		node_free(list);
		return NULL;
	}
	list->end = p->tok;
	return list;
}

/* ---- HCL ---- */

/* "key 'a b' expected ..." */
static void
refuse_keys(struct parser *p, const struct text_token *key, size_t n)
{
	struct wbuf	 w;
	char		*why;
	size_t		 i;

	wb_init(&w, 0);
	wb_str(&w, "key '");
	for (i = 0; i < n; i++) {
		wb_str(&w, i > 0 ? " " : "");
		wb_bytes(&w, key[i].s, key[i].len);
	}
	wb_str(&w, "' expected start of object ('{') or assignment ('=')");
	why = wb_detach_str(&w);
	(void)refuse(p, &p->tok, why);
	free(why);
}

/* Up to "=" or "{"; false: the end, or an error. */
static bool
read_keys(struct parser *p, struct text_token **key, size_t *n)
{
	while (take(p) == TEXT_IDENT || p->tok.type == TEXT_STRING ||
	    (p->tok.type == TEXT_BOOL && p->scan.strict))
		add_key(p, key, n);
	if (*n == 0 && p->tok.type != TEXT_EOF)
		expected(p, "a key");
	else if (*n == 1 && p->tok.type != TEXT_LBRACE &&
	    p->tok.type != TEXT_ASSIGN)
		expected(p, "\"=\" or \"{\"");
	else if (*n > 1 && p->tok.type != TEXT_LBRACE)
		expected(p, "\"{\"");
	if (p->tok.type == TEXT_ASSIGN && *n != 1)
		(void)(*n == 0 ? refuse(p, &p->tok, "no object keys found!") :
		    refuse_type(p, "nested object expected: LBRACE got"));
	else if (p->tok.type == TEXT_LBRACE && *n == 0)
		(void)refuse_type(p, "expected: IDENT | STRING got");
	else if (p->tok.type == TEXT_ASSIGN || p->tok.type == TEXT_LBRACE)
		return true;
	else if (*n > 0 && (p->tok.type == TEXT_EOF ||
	    p->tok.type == TEXT_RBRACE)) {
		refuse_keys(p, *key, *n);
		p->tok.type = TEXT_EOF;		/* it closes nothing */
	} else if (p->tok.type != TEXT_EOF)
		(void)refuse_type(p, "expected: IDENT | STRING | ASSIGN | "
		    "LBRACE got");
	return false;
}

/* What stands behind the keys. */
static struct text_node *
read_assigned(struct parser *p, unsigned depth)
{
	if (p->tok.type == TEXT_LBRACE || is_value(take(p)))
		return read_value(p, depth);
	expected_value(p);
	/* "a =" at the end is nothing at all. */
	return p->tok.type == TEXT_EOF ? NULL :
	    refuse_token(p, "Unknown token");
}

/* NULL: there is none, or an error. */
static struct text_node *
read_member(struct parser *p, unsigned depth)
{
	struct text_token		*key = NULL;
	struct text_comments		*lead = NULL;
	struct text_node		*n = NULL;
	size_t				 nkeys = 0;
	bool				 assigned;

	if (!read_keys(p, &key, &nkeys)) {
		free(key);
		return NULL;
	}
	claim(&lead, &p->lead);
	assigned = p->tok.type == TEXT_ASSIGN;
	if ((n = read_assigned(p, depth + 1)) == NULL) {
		free(key);
		return NULL;
	}
	n->key = key;
	n->nkeys = nkeys;
	n->assigned = assigned;
	n->lead = lead;
	claim(&n->line, &p->line);
	(void)look(p);
	if (n->tok.line == key[0].line)
		claim(&n->line, &p->line);
	return n;
}

static void
read_members(struct parser *p, struct text_node *obj, bool braces,
    unsigned depth)
{
	struct text_node	*n;

	while (!braces || look(p) != TEXT_RBRACE) {
		if ((n = read_member(p, depth)) == NULL)
			break;
		append(obj, n);
		if (look(p) == TEXT_COMMA)
			(void)take(p);
	}
}

/* ---- JSON ---- */

static struct text_node *
read_json_member(struct parser *p, unsigned depth)
{
	struct text_token	*key = NULL;
	struct text_node	*n = NULL;
	size_t			 nkeys = 0;

	while (take(p) == TEXT_STRING)
		add_key(p, &key, &nkeys);
	if (p->tok.type == TEXT_COLON && nkeys > 0) {
		if (is_value(take(p)))
			n = read_value(p, depth + 1);
		else if (p->tok.type != TEXT_EOF)
			(void)refuse_token(p, "Expected object value, got "
			    "unknown token");
	} else if (p->tok.type != TEXT_EOF)
		(void)refuse_type(p, "expected: STRING got");
	if (n == NULL) {
		free(key);
		return NULL;
	}
	n->key = key;
	n->nkeys = nkeys;
	n->assigned = true;
	return n;
}

/* Are all members objects?  Then HCL would have written them as blocks. */
static bool
is_all_objects(const struct text_node *n)
{
	const struct text_node	*c;

	for (c = n->child; c != NULL; c = c->next)
		if (c->kind != TEXT_OBJECT)
			return false;
	return n->child != NULL && n->kind != TEXT_LITERAL;
}

/* A member, or in its place those that it stands for. */
static void
append_flat(struct text_node *to, struct text_node *n)
{
	struct text_node	*c;

	if (!is_all_objects(n)) {
		append(to, n);
		return;
	}
	while ((c = n->child) != NULL) {
		n->child = c->next;
		c->next = NULL;
		c->key = xreallocarray(c->key, n->nkeys + c->nkeys,
		    sizeof(*c->key));
		memmove(c->key + n->nkeys, c->key,
		    c->nkeys * sizeof(*c->key));
		memcpy(c->key, n->key, n->nkeys * sizeof(*c->key));
		c->nkeys += n->nkeys;
		c->assigned = true;
		append_flat(to, c);
	}
	node_free(n);
}

/* { "key": { "a": {}, "b": {} } } is key "a" {} key "b" {} to HCL. */
static void
flatten(struct text_node *n)
{
	struct text_node	*c = n->child, *next;

	if (n->kind == TEXT_OBJECT) {
		n->child = n->last = NULL;
		for (; c != NULL; c = next) {
			next = c->next;
			c->next = NULL;
			append_flat(n, c);
		}
	}
	for (c = n->child; c != NULL; c = c->next)
		flatten(c);
}

static void
read_json_members(struct parser *p, struct text_node *obj, unsigned depth)
{
	struct text_node	*n;

	do {
		if ((n = read_json_member(p, depth)) == NULL)
			return;
		append(obj, n);
	} while (take(p) == TEXT_COMMA);
}

/* ---- objects ---- */

/* From its brace on. */
static struct text_node *
read_object(struct parser *p, unsigned depth)
{
	struct text_node	*obj = node_new(p, TEXT_OBJECT);

	if (p->scan.json)
		read_json_members(p, obj, depth);
	else
		read_members(p, obj, true, depth);
	/* To Consul a brace ends whatever was wrong before it; in HCL the
	 * object then goes on to the next one. */
	if (p->why != NULL && p->tok.type == TEXT_RBRACE && !p->scan.strict) {
		free(p->why);
		p->why = NULL;
	}
	if (p->why == NULL && !p->scan.json && take(p) != TEXT_RBRACE) {
		expected(p, "a key or \"}\"");
		(void)refuse_type(p, "object expected closing RBRACE got");
	}
	if (p->why != NULL) {
		node_free(obj);
		return NULL;
	}
	obj->end = p->tok;
	return obj;
}

static bool
is_json(const char *s, size_t len)
{
	size_t	 n = 0;

	while (n < len && strchr(" \t\n\v\f\r", s[n]) != NULL && s[n] != '\0')
		n++;
	return n < len && s[n] == '{';
}

/* Errors of tokens come first, whenever they were found. */
static char *
error_of(const struct parser *p)
{
	const struct scan	*s = &p->scan;
	char			*why;
	size_t			 n = 0;

	if (s->err == NULL)
		return p->why;
	free(p->why);
	if (s->err_char != NULL)
		n = utf8_char(s->err_char, (size_t)(s->s + s->len -
		    s->err_char));
	xasprintf(&why, s->strict ? "line %u, column %u: %s%s%.*s" :
	    s->json ? "%u:%u: %s%s%.*s" : "At %u:%u: %s%s%.*s",
	    s->err_line, s->err_col, s->err, n > 0 ? ": " : "", (int)n,
	    n > 0 ? s->err_char : "");
	return why;
}

/* Outside of strings and comments, every such character is a mistake. */
static struct lookalike
lookalike_in(const struct scan *s, const struct text_token *t)
{
	struct lookalike	found = { 0 };

	if (t->type == TEXT_ILLEGAL)
		found.error = lookalike_at(t->s, (size_t)(s->s + s->len - t->s));
	else if (t->type == TEXT_STRING && s->err != NULL)
		found = lookalike_find_quote(t->s, t->len);
	else if (t->type != TEXT_STRING && t->type != TEXT_HEREDOC &&
	    t->type != TEXT_COMMENT)
		found = lookalike_find(t->s, t->len);
	return found;
}

/*
 * Names a character that only looks like a space or a quote, because the parser
 * fails on a later token.  For ACL rules, this follows Consul's error.
 */
static void
explain_lookalike(struct scan s, char **why)
{
	struct text_token	 t;
	struct lookalike	 found;
	char			*old = *why;

	s.line = 1;
	do {
		t = scan_next(&s);
		found = lookalike_in(&s, &t);
	} while (found.error == NULL && s.err == NULL && t.type != TEXT_EOF);
	if (found.error == NULL)
		return;
	xasprintf(why, "%s%sline %u, column %zu: %s", s.strict ? "" : old,
	    s.strict ? "" : "; ", t.line, t.col + found.offset, found.error);
	free(old);
}

static int
parse(struct text *text, struct scan scan, char **why)
{
	struct parser	 p = { .scan = scan, .text = text };

	memset(text, 0, sizeof(*text));
	p.scan.line = 1;
	if (p.scan.json) {
		(void)take(&p);
		if ((text->root = read_object(&p, 0)) != NULL)
			flatten(text->root);
	} else {
		text->root = node_new(&p, TEXT_OBJECT);
		read_members(&p, text->root, false, 0);
		if (p.scan.strict)
			text->root->end = p.tok;
	}
	if ((p.why = error_of(&p)) == NULL)
		return 0;
	text_clear(text);
	*why = p.why;
	explain_lookalike(scan, why);
	return -1;
}

int
text_parse(struct text *text, const char *s, size_t len, char **why)
{
	struct scan	 scan = { .s = s, .len = len, .json = is_json(s, len) };

	if (len > TEXT_MAX) {
		memset(text, 0, sizeof(*text));
		xasprintf(why, "more than %d bytes", TEXT_MAX);
		return -1;
	}
	return parse(text, scan, why);
}

int
text_parse_strict(struct text *text, const char *s, size_t len, char **why)
{
	struct scan	 scan = { .s = s, .len = len, .strict = true };

	return parse(text, scan, why);
}

void
text_clear(struct text *text)
{
	struct text_comments	*c;

	node_free(text->root);
	while ((c = text->comments) != NULL) {
		text->comments = c->next;
		free(c->c);
		free(c);
	}
	memset(text, 0, sizeof(*text));
}
