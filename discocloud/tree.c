/*
 * Paths into trees.  See tree.h.
 */
#include <string.h>

#include "discocloud/tree.h"

static const struct json *
member(const struct json *j, const char *name, size_t n)
{
	if (n == 1 && *name == '0')
		return j->child;
	for (j = j->child; j != NULL; j = j->next)
		if (j->key != NULL && strncmp(j->key, name, n) == 0 &&
		    j->key[n] == '\0')
			break;
	return j;
}

const struct json *
tree_at(const struct json *j, const char *path)
{
	size_t	n;

	for (; j != NULL && *path != '\0'; path += n + (path[n] == '.')) {
		n = strcspn(path, ".");
		j = member(j, path, n);
	}
	return j;
}

const char *
tree_text(const struct json *j, const char *path)
{
	j = tree_at(j, path);
	return j != NULL && (j->type == JSON_STRING || j->type == JSON_NUMBER) ?
	    j->str : "";
}

bool
tree_is(const struct json *j, const char *path, const char *text)
{
	return strcmp(tree_text(j, path), text) == 0;
}

bool
tree_has(const struct json *j, const char *path, const char *text)
{
	const struct json	*item;

	TREE_FOREACH(item, j, path)
		if (tree_is(item, "", text))
			return true;
	return false;
}

const struct json *
tree_first(const struct json *j, const char *path)
{
	j = tree_at(j, path);
	return j == NULL ? NULL : j->child;
}

void
tree_append(struct json *parent, struct json *j)
{
	if (parent->last == NULL)
		parent->child = j;
	else
		parent->last->next = j;
	parent->last = j;
}
