/*
 * Canonical JSON.  See canonical.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/schema/schema.h"
#include "discoctl/apply/canonical.h"

#define INDENT		4
/* Users choose the names of these members, so an empty one counts. */
#define KEEP_MEMBERS	4
#define KEEP_ALL	8

static bool
is_one_of(const char *text, const char *const *list)
{
	for (; *list != NULL; list++)
		if (str_equal(text, *list))
			return true;
	return false;
}

static bool
is_left_out(const char *key, const char *value, int depth, unsigned flags)
{
	static const char *const assigned[] = {
		"ID", "Hash", "CreateIndex", "ModifyIndex", "Status", NULL
	};
	static const char *const empty[] = { "null", "\"\"", "[]", "{}", NULL };
	static const char *const scopes[] = { "Namespace", "Partition", NULL };

	if (depth == 0 && (is_one_of(key, assigned) ||
	    ((flags & CANONICAL_NAMELESS) != 0 && strcmp(key, "Name") == 0)))
		return true;
	if ((flags & (KEEP_MEMBERS | KEEP_ALL)) != 0)
		return false;
	/* Consul fills in the default namespace. */
	return is_one_of(value, empty) ||
	    (is_one_of(key, scopes) && strcmp(value, "\"default\"") == 0);
}

static unsigned
flags_below(const char *key, unsigned flags)
{
	static const char *const maps[] = {
		"Meta", "NodeMeta", "ServiceMeta", "Subsets", "Add", "Set", NULL
	};

	flags &= ~(unsigned)KEEP_MEMBERS;
	if (str_equal(key, "Config") || str_equal(key, "Arguments"))
		return flags | KEEP_ALL;
	return is_one_of(key, maps) ? flags | KEEP_MEMBERS : flags;
}

/* Returns the JSON of a value without members, or else of the string. */
static char *
scalar_text(const struct json *j, const char *string)
{
	struct jw	*jw = jw_new(false);
	char		*text;

	if (j != NULL)
		jw_tree(jw, j);
	else
		jw_str(jw, string);
	text = xstrdup(jw_text(jw, NULL));
	jw_free(jw);
	return text;
}

static int
by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static char *
join(struct strs *parts, const char *brackets, bool sort, int depth)
{
	struct wbuf	w;

	if (sort && parts->n > 0)
		qsort(parts->item, parts->n, sizeof(*parts->item), by_text);
	wb_init(&w, 0);
	wb_u8(&w, (uint8_t)brackets[0]);
	for (size_t i = 0; i < parts->n; i++)
		if (!sort || i == 0 ||
		    strcmp(parts->item[i - 1], parts->item[i]) != 0)
			wb_printf(&w, "%s\n%*s%s", i > 0 ? "," : "",
			    (depth + 1) * INDENT, "", parts->item[i]);
	if (parts->n > 0)
		wb_printf(&w, "\n%*s", depth * INDENT, "");
	wb_u8(&w, (uint8_t)brackets[1]);
	strs_clear(parts);
	return wb_detach_str(&w);
}

static char *
value_text(const struct json *j, int depth, unsigned flags)
{
	struct strs	 parts = { 0 };
	char		*value, *key, *pair;

	if (j->type != JSON_OBJECT && j->type != JSON_ARRAY)
		return scalar_text(j, NULL);
	for (const struct json *m = j->child; m != NULL; m = m->next) {
		value = value_text(m, depth + 1, flags_below(m->key, flags));
		if (j->type == JSON_ARRAY)
			strs_add(&parts, value);
		else if (!is_left_out(m->key, value, depth, flags)) {
			key = scalar_text(NULL, m->key);
			xasprintf(&pair, "%s: %s", key, value);
			strs_add(&parts, pair);
			free(pair);
			free(key);
		}
		free(value);
	}
	return join(&parts, j->type == JSON_ARRAY ? "[]" : "{}",
	    j->type == JSON_OBJECT || (flags & CANONICAL_SETS) != 0, depth);
}

struct json *
canonical_tree(const char *text)
{
	char		 why[256];
	struct json	*tree = text == NULL ? NULL :
	    json_parse(text, strlen(text), why, sizeof(why));

	return tree != NULL ? tree : json_new(JSON_OBJECT, NULL, 0, NULL, 0);
}

char *
canonical_text(const char *json, unsigned flags)
{
	struct json	*tree = canonical_tree(json);
	char		*text = value_text(tree, 0, flags);

	json_free(tree);
	return text;
}
