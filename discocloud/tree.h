/*
 * XML and YAML documents as trees of struct json, and paths into such trees.
 */
#ifndef DISCOCLOUD_TREE_H
#define DISCOCLOUD_TREE_H

#include <stdbool.h>
#include <stddef.h>

#include "common/codec/json.h"

#define TREE_DEPTH_MAX	32

/*
 * The parsers return a tree for json_free(), or NULL with a reason in err.
 *
 * In XML, an element becomes an object of its child elements, or else a string.
 * The result is an object with the root element as its member.  Attributes are
 * dropped, and a document type is an error.
 *
 * In YAML, every scalar except null becomes a string.  Only the first document
 * is read, and an alias is an error.
 */
struct json *tree_from_xml(const char *, size_t, char *err, size_t errlen);
struct json *tree_from_yaml(const char *, size_t, char *err, size_t errlen);

/*
 * A path is names of members with dots between them, where "0" selects the
 * first child.  The tree may be NULL.
 */
const struct json *tree_at(const struct json *, const char *path);
/* Returns the string or number at the path, or "". */
const char *tree_text(const struct json *, const char *path);
bool tree_is(const struct json *, const char *path, const char *text);
/* Returns true if the list at the path contains the string. */
bool tree_has(const struct json *, const char *path, const char *text);
/* Returns the first child of the node at the path, or NULL. */
const struct json *tree_first(const struct json *, const char *path);

#define TREE_FOREACH(node, tree, path)					\
	for (node = tree_first(tree, path); node != NULL; node = node->next)

/* Makes the node the last child of the parent, which then owns it. */
void tree_append(struct json *parent, struct json *);

#endif
