/*
 * Canonical JSON: one text for all spellings of an object of the API.  Pure.
 */
#ifndef DISCOCTL_APPLY_CANONICAL_H
#define DISCOCTL_APPLY_CANONICAL_H

#include "common/codec/json.h"

enum {
	CANONICAL_NAMELESS = 1,	/* leave out the object's Name */
	CANONICAL_SETS = 2	/* sort the lists, and drop repeated items */
};

/*
 * Returns the object with sorted members, one on each line.  It leaves out the
 * members that are empty, and those that the servers assign.  The caller frees
 * the text.
 */
char *canonical_text(const char *json, unsigned flags);
/* Parses such a text.  NULL is the empty object.  The caller frees the tree. */
struct json *canonical_tree(const char *text);

#endif
