/*
 * Rules of the old syntax, where each name is a prefix, in the current one:
 * other words, and otherwise the text as it was, comments too, in the layout
 * that Consul's formatter gives it.
 *
 *	service "web" {			a block, with a line between it and the
 *	  policy     = "write"		next one; members on lines of their own
 *	  intentions = "read"		are aligned where they stood together
 *	}
 */
#include <stdlib.h>
#include <string.h>

#include "common/acl/acl.h"
#include "common/codec/hcl_parse.h"
#include "common/base/util.h"
#include "common/base/buf.h"

struct printer {
	struct wbuf			 out;
	unsigned			 depth;
	bool				 begun;		/* this line */
	const struct text_comments	*comments;	/* still to come */
};

static void	print_value(struct printer *, const struct text_node *);

/* ---- text ---- */

static void
put_bytes(struct printer *p, const char *s, size_t len, bool indent)
{
	size_t		 i;
	unsigned	 d;

	for (i = 0; i < len; i++) {
		if (s[i] == '\n')
			p->begun = false;
		else if (!p->begun) {
			for (d = 0; indent && d < p->depth; d++)
				wb_str(&p->out, "  ");
			p->begun = true;
		}
		wb_u8(&p->out, (uint8_t)s[i]);
	}
}

static void
put(struct printer *p, const char *s)
{
	put_bytes(p, s, strlen(s), true);
}

static void
put_blanks(struct printer *p, size_t n)
{
	while (n-- > 0)
		put(p, " ");
}

/* Further lines of it stand where they stood. */
static void
put_fixed(struct printer *p, const struct text_token *t)
{
	const char	*nl = memchr(t->s, '\n', t->len);
	size_t		 first = nl != NULL ? (size_t)(nl - t->s) : t->len;

	put_bytes(p, t->s, first, true);
	put_bytes(p, t->s + first, t->len - first, false);
}

static void
put_comments(struct printer *p, const struct text_comments *c, const char *end)
{
	size_t	 i;

	for (i = 0; c != NULL && i < c->n; i++) {
		put_bytes(p, c->c[i].s, c->c[i].len, true);
		put(p, end);
	}
}

/* ---- keys ---- */

/* What a member's first key is called now; its length. */
static const char *
new_word(const struct text_token *t, size_t *len)
{
	static const char *const	 words[][2] = {
		{ "policy", "policy" }, { "agent", "agent_prefix" },
		{ "key", "key_prefix" }, { "node", "node_prefix" },
		{ "query", "query_prefix" }, { "service", "service_prefix" },
		{ "session", "session_prefix" }, { "event", "event_prefix" }
	};
	const char			*word = t->s;
	char				*old;
	size_t				 i;

	old = text_value(t, len);
	for (i = 0; i < NELEM(words); i++)
		if (strlen(words[i][0]) == *len &&
		    memcmp(old, words[i][0], *len) == 0)
			break;
	free(old);
	if (i < NELEM(words))
		word = words[i][1];
	*len = i < NELEM(words) ? strlen(word) : t->len;
	return word;
}

/* Each as wide as `width` at least. */
static void
put_keys(struct printer *p, const struct text_node *m, size_t width)
{
	const char	*s;
	size_t		 i, len;

	for (i = 0; i < m->nkeys; i++) {
		s = m->key[i].s;
		len = m->key[i].len;
		if (i == 0)
			s = new_word(&m->key[i], &len);
		put_bytes(p, s, len, true);
		put_blanks(p, len < width ? width - len + 1 : 1);
	}
}

/* ---- values ---- */

static bool
is_short_list(const struct text_node *list)
{
	const struct text_node	*n;

	for (n = list->child; n != NULL; n = n->next)
		if (n->tok.line != list->tok.line || n->kind != TEXT_LITERAL ||
		    (n->tok.type == TEXT_HEREDOC && n != list->last) ||
		    (n->tok.type == TEXT_HEREDOC && n != list->child) ||
		    n->line != NULL)
			return false;
	return true;
}

static void
print_short_list(struct printer *p, const struct text_node *list)
{
	const struct text_node	*n;

	put(p, "[");
	for (n = list->child; n != NULL; n = n->next) {
		if (n != list->child)
			put(p, ", ");
		print_value(p, n);
		if (n->tok.type == TEXT_HEREDOC)
			put(p, "\n");
	}
	put(p, "]");
}

static void
print_list(struct printer *p, const struct text_node *list)
{
	const struct text_node	*n;
	size_t			 width = 0;
	bool			 blank = false;

	if (is_short_list(list)) {
		print_short_list(p, list);
		return;
	}
	for (n = list->child; n != NULL; n = n->next)
		if (n->kind == TEXT_LITERAL && n->tok.len > width)
			width = n->tok.len;
	put(p, "[\n");
	p->depth++;
	for (n = list->child; n != NULL; n = n->next) {
		/* What has a comment above it stands apart. */
		if (n->lead != NULL && !blank && n != list->child)
			put(p, "\n");
		put_comments(p, n->lead, "\n");
		print_value(p, n);
		put(p, n->tok.type == TEXT_HEREDOC ? "\n," : ",");
		if (n->line != NULL) {
			put_blanks(p, 1 + width - n->tok.len);
			put_comments(p, n->line, "");
		}
		put(p, "\n");
		blank = n->lead != NULL && n->next != NULL;
		if (blank)
			put(p, "\n");
	}
	p->depth--;
	put(p, "]");
}

static void
print_literal(struct printer *p, const struct text_token *t)
{
	struct text_token	 shown = *t;

	if (t->type == TEXT_NULL)
		return;
	if (t->type == TEXT_HEREDOC && t->s[t->len - 1] == '\n')
		shown.len--;
	put_fixed(p, &shown);
}

/* ---- members ---- */

static bool
on_one_line(const struct text_node *m)
{
	return m->tok.line == m->key[0].line;
}

/* keys, values: how wide they are in the group that is aligned; 0: alone. */
static void
print_member(struct printer *p, const struct text_node *m, size_t keys,
    size_t values)
{
	size_t	 start;

	put_comments(p, m->lead, "\n");
	if (!on_one_line(m))
		put_comments(p, m->line, "\n");
	put_keys(p, m, keys);
	if (m->nkeys == 1 && (m->assigned || keys > 0))
		put(p, "= ");
	start = p->out.len;
	print_value(p, m);
	if (m->line != NULL && on_one_line(m)) {
		start = p->out.len - start;
		put_blanks(p, start < values ? values - start + 1 : 1);
		put_comments(p, m->line, "");
	}
}

static size_t
count_lines(const struct text_comments *c)
{
	size_t	 n = 0, i, k;

	for (i = 0; c != NULL && i < c->n; i++, n++)
		for (k = 0; k < c->c[i].len; k++)
			n += c->c[i].s[k] == '\n';
	return n;
}

/* Does it take one line, or two with a comment above it? */
static bool
is_short(const struct text_node *m)
{
	size_t	 n = count_lines(m->lead), i;

	if (!on_one_line(m))
		n += count_lines(m->line);
	else if (m->line != NULL)
		n += count_lines(m->line) - m->line->n;
	if (m->kind == TEXT_LIST)
		return n < 2 && is_short_list(m);
	if (m->kind == TEXT_OBJECT)
		return n < 2 && m->child == NULL;
	for (i = 0; i + 1 < m->tok.len; i++)
		n += m->tok.s[i] == '\n';
	return n < 2;
}

/* Those from here on that stood on lines next to each other; the count. */
static size_t
count_aligned(const struct text_node *m, const struct text_node *before)
{
	unsigned	 last = before != NULL ? before->key[0].line : 0, line;
	size_t		 n = 0;

	if (before == NULL && m->next == NULL)
		return 0;
	for (; m != NULL && is_short(m); m = m->next) {
		line = m->key[0].line;
		if (m->next == NULL || m->next->key[0].line != line + 1)
			return n + (line == last + 1);
		last = line;
		n++;
	}
	return n;
}

/* How long the value is when it is printed. */
static size_t
value_width(const struct text_node *m)
{
	struct printer	 p = { 0 };
	size_t		 n;

	if (m->kind == TEXT_LITERAL)
		return m->tok.len;
	wb_init(&p.out, 0);
	print_value(&p, m);
	n = p.out.len;
	wb_free(&p.out);
	return n;
}

static const struct text_node *
print_aligned(struct printer *p, const struct text_node *m, size_t n)
{
	const struct text_node	*c;
	size_t			 keys = 0, values = 0, i, len;

	for (c = m, i = 0; i < n; c = c->next, i++) {
		(void)new_word(&c->key[0], &len);
		keys = len > keys ? len : keys;
		len = value_width(c);
		values = len > values ? len : values;
	}
	for (i = 0; i < n; i++, m = m->next) {
		print_member(p, m, keys, values);
		put(p, "\n");
	}
	return m;
}

/* The next comment before `end` that belongs to nothing, or NULL. */
static const struct text_comments *
next_comments(struct printer *p, const char *end)
{
	const struct text_comments	*c;

	while ((c = p->comments) != NULL && (end == NULL || c->c[0].s < end)) {
		p->comments = c->next;
		if (!c->taken)
			return c;
	}
	return NULL;
}

/* In a block, before m or before its end.  Were there any? */
static bool
print_loose(struct printer *p, const struct text_node *m, const char *end,
    bool first)
{
	const struct text_comments	*c;
	bool				 any = false;
	size_t				 i;

	while ((c = next_comments(p, m != NULL ? m->key[0].s : end)) != NULL) {
		for (i = 0; i < c->n; i++) {
			if (!first)
				put(p, "\n");
			else if (i > 0)
				put(p, "  ");	/* as Consul joins them */
			put_fixed(p, &c->c[i]);
		}
		put(p, "\n");
		if (m != NULL && m->key[0].line != c->c[c->n - 1].line + 1)
			put(p, "\n");
		any = true;
	}
	return any;
}

static void
print_object(struct printer *p, const struct text_node *obj)
{
	const struct text_node	*m = obj->child, *before = NULL, *at;
	bool			 apart = true;
	size_t			 n, len;

	put(p, "{\n");
	len = p->out.len;
	p->depth++;
	for (;;) {
		if (print_loose(p, m, obj->end.s, before == NULL) &&
		    before != NULL)
			apart = false;
		if (m == NULL)
			break;
		n = count_aligned(m, before);
		if (apart && before != NULL)
			put(p, "\n");
		at = m;
		if (n > 0)
			m = print_aligned(p, m, n);
		else {
			print_member(p, m, 0, 0);
			put(p, "\n");
			m = m->next;
		}
		for (before = at; before->next != m;)
			before = before->next;
	}
	p->depth--;
	if (p->out.len == len) {
		p->out.len--;
		p->begun = true;
	}
	put(p, "}");
}

static void
print_value(struct printer *p, const struct text_node *n)
{
	switch (n->kind) {
	case TEXT_LITERAL:
		print_literal(p, &n->tok);
		return;
	case TEXT_LIST:
		print_list(p, n);
		return;
	case TEXT_OBJECT:
		print_object(p, n);
		return;
	}
}

/* ---- the whole ---- */

/* Nothing but "name {}". */
static bool
is_bare(const struct text_node *m)
{
	return m->lead == NULL && !m->assigned && m->kind == TEXT_OBJECT &&
	    m->child == NULL;
}

static void
print_file(struct printer *p, const struct text_node *root)
{
	const struct text_node		*m = root->child;
	const struct text_comments	*c;

	for (;; m = m->next) {
		while ((c = next_comments(p, m != NULL ? m->key[0].s :
		    NULL)) != NULL) {
			if (m == NULL && root->child != NULL)
				put(p, "\n\n");
			put_comments(p, c, "\n");
			if (m != NULL)
				put(p, "\n");
		}
		if (m == NULL)
			return;
		print_member(p, m, 0, 0);
		if (m->next == NULL)
			continue;
		put(p, "\n");
		if (m->next->key[0].line != m->key[0].line + 1 ||
		    !is_bare(m) || !is_bare(m->next))
			put(p, "\n");
	}
}

char *
acl_rules_translate(const char *old, char **why)
{
	struct printer	 p = { 0 };
	struct text	 t;
	char		*wrong;

	if (text_parse(&t, old, strlen(old), &wrong) == -1) {
		xasprintf(why, "Failed to parse rules: %s", wrong);
		free(wrong);
		return NULL;
	}
	wb_init(&p.out, 0);
	p.comments = t.comments;
	print_file(&p, t.root);
	text_clear(&t);
	return wb_detach_str(&p.out);
}
