/*
 * YAML to a tree, with libyaml.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "common/base/util.h"
#include "discocloud/tree.h"

struct reader {
	struct json	*open[TREE_DEPTH_MAX + 1];	/* [0] has the root */
	size_t		 depth;
	char		*key;		/* of the next node in a mapping */
	bool		 done;
};

static bool
is_null(const yaml_event_t *e)
{
	static const char *const	words[] = {
		"", "~", "null", "Null", "NULL"
	};

	if (!e->data.scalar.plain_implicit)
		return false;
	for (size_t i = 0; i < NELEM(words); i++)
		if (strcmp((const char *)e->data.scalar.value, words[i]) == 0)
			return true;
	return false;
}

/* These functions return NULL, or what is wrong. */

static const char *
add_node(struct reader *r, enum json_type type, const char *text)
{
	struct json	*parent = r->open[r->depth], *j;

	if (parent->type == JSON_OBJECT && r->key == NULL) {
		r->key = xstrdup(text);
		return text == NULL ? "a key is not a string" : NULL;
	}
	if (text == NULL && r->depth == TREE_DEPTH_MAX)
		return "the nesting is too deep";
	j = json_new(type, r->key, r->key == NULL ? 0 : strlen(r->key), text,
	    text == NULL ? 0 : strlen(text));
	free(r->key);
	r->key = NULL;
	tree_append(parent, j);
	if (text == NULL)
		r->open[++r->depth] = j;
	return NULL;
}

static const char *
add_event(struct reader *r, const yaml_event_t *e)
{
	if (e->type == YAML_SCALAR_EVENT)
		return add_node(r, is_null(e) ? JSON_NULL : JSON_STRING,
		    (const char *)e->data.scalar.value);
	if (e->type == YAML_SEQUENCE_START_EVENT)
		return add_node(r, JSON_ARRAY, NULL);
	if (e->type == YAML_MAPPING_START_EVENT)
		return add_node(r, JSON_OBJECT, NULL);
	if (e->type == YAML_ALIAS_EVENT)
		return "aliases are not supported";
	if (e->type == YAML_STREAM_END_EVENT)
		return "there is no document";
	if (r->depth > 0 && (e->type == YAML_SEQUENCE_END_EVENT ||
	    e->type == YAML_MAPPING_END_EVENT))
		r->depth--;
	r->done = e->type == YAML_DOCUMENT_END_EVENT;
	return NULL;
}

struct json *
tree_from_yaml(const char *text, size_t len, char *err, size_t errlen)
{
	struct reader	 r = { 0 };
	struct json	*root = NULL;
	yaml_parser_t	 parser;
	yaml_event_t	 event;
	const char	*wrong = NULL;

	if (!yaml_parser_initialize(&parser)) {
		(void)snprintf(err, errlen, "out of memory");
		return NULL;
	}
	yaml_parser_set_input_string(&parser, (const unsigned char *)text, len);
	r.open[0] = json_new(JSON_ARRAY, NULL, 0, NULL, 0);
	while (wrong == NULL && !r.done) {
		if (!yaml_parser_parse(&parser, &event)) {
			wrong = str_or(parser.problem, "out of memory");
			break;
		}
		wrong = add_event(&r, &event);
		yaml_event_delete(&event);
	}
	if (wrong != NULL)
		(void)snprintf(err, errlen, "line %zu: %s",
		    parser.mark.line + 1, wrong);
	else {
		root = r.open[0]->child;
		r.open[0]->child = NULL;
	}
	yaml_parser_delete(&parser);
	json_free(r.open[0]);
	free(r.key);
	return root;
}
