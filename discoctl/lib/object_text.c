/*
 * The parser of files with one object.  See object_text.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/hcl.h"
#include "common/codec/hcl_parse.h"
#include "common/entries/config_names.h"
#include "common/entries/config_validate.h"
#include "discoctl/lib/object_text.h"

#define SPACES		" \t\r\n"
#define ONE_PER_FILE	"give each object a file of its own"

/* The first value of a key that identifies an object. */
struct identity {
	const char	*key;
	char		*value;
	unsigned	 line;
};

/* Records the first value, and returns an error for a different one. */
static char *
compare(struct identity *first, const char *value, unsigned line)
{
	if (first->value == NULL) {
		first->value = xstrdup(value);
		first->line = line;
	}
	if (strcmp(first->value, value) == 0)
		return NULL;
	return error_format("the file defines two objects, with the %s \"%s\" "
	    "in line %u and \"%s\" in line %u; " ONE_PER_FILE, first->key,
	    first->value, first->line, value, line);
}

/* A list of one item stands for that item. */
static char *
compare_json(struct identity *first, const struct json *root)
{
	char	*error = NULL;

	for (const struct json *m = root->child; m != NULL && error == NULL;
	    m = m->next)
		if (config_key_is(m->key, first->key))
			error = compare(first, str_or((m->child != NULL ?
			    m->child : m)->str, ""), m->line);
	return error;
}

/* Only the syntax tree still has the values that a later one replaces. */
static char *
compare_hcl(struct identity *first, const struct text_node *root)
{
	const struct text_node	*item;
	char			*error = NULL, *key, *value;
	size_t			 len;

	for (const struct text_node *m = root->child;
	    m != NULL && error == NULL; m = m->next) {
		item = m->kind == TEXT_LIST && m->child != NULL ? m->child : m;
		key = text_value_strict(&m->key[0], &len);
		if (item->kind == TEXT_LITERAL &&
		    config_key_is(key, first->key)) {
			value = text_value_strict(&item->tok, &len);
			error = compare(first, value, m->key[0].line);
			free(value);
		}
		free(key);
	}
	return error;
}

/* Editors show what follows a carriage return as a line outside the comment. */
static char *
find_swallowed_line(const struct text *syntax)
{
	for (const struct text_comments *g = syntax->comments; g != NULL;
	    g = g->next)
		for (const struct text_token *t = g->c; t < g->c + g->n; t++) {
			char	*comment = xstrndup(t->s, t->len);
			bool	 found = strncmp(comment, "/*", 2) != 0 &&
			    hcl_lone_return(comment) > 0;

			free(comment);
			if (found)
				return error_format("line %u: " HCL_LONE_RETURN,
				    t->line);
		}
	return NULL;
}

/* Returns an error if the tree is not what the file's author sees. */
static char *
find_misreading(const char *text, const struct json *tree)
{
	static const char *const	 keys[] = { "Name", "Kind" };
	struct text			 syntax = { 0 };
	char				*error = NULL;

	/* hcl_parse() marks an object that comes from HCL. */
	if (tree->truth &&
	    text_parse_strict(&syntax, text, strlen(text), &error) == -1)
		return error;
	error = find_swallowed_line(&syntax);
	for (size_t i = 0; i < NELEM(keys) && error == NULL; i++) {
		struct identity	first = { .key = keys[i] };

		error = syntax.root != NULL ? compare_hcl(&first, syntax.root) :
		    compare_json(&first, tree);
		free(first.value);
	}
	if (syntax.root != NULL)
		text_clear(&syntax);
	return error;
}

/* Returns the first character that is neither white space nor in a comment. */
static const char *
skip_comments(const char *text)
{
	const char	*end;

	for (;;) {
		text += strspn(text, SPACES);
		if (*text == '#' || strncmp(text, "//", 2) == 0)
			text += strcspn(text, "\n");
		else if (strncmp(text, "/*", 2) == 0 &&
		    (end = strstr(text + 2, "*/")) != NULL)
			text = end + 2;
		else
			return text;
	}
}

/* A text counts as HCL unless it starts with a brace, which hides the cause. */
static char *
explain(const char *text, const char *why)
{
	const char	*start = skip_comments(text);

	if (*start == '[')
		return xstrdup("the file has a list, but must have one object; "
		    "remove the brackets, and " ONE_PER_FILE);
	if (*start == '{' && start != text + strspn(text, SPACES))
		return xstrdup("JSON cannot have comments; remove the one "
		    "before the object, or write the file in HCL");
	return xstrdup(why);
}

struct json *
object_text_parse(const char *text, char **error)
{
	char		 why[512];
	struct json	*tree = hcl_parse(text, strlen(text), why, sizeof(why));

	*error = tree == NULL ? explain(text, why) :
	    find_misreading(text, tree);
	if (*error == NULL)
		return tree;
	json_free(tree);
	return NULL;
}
