/*
 * Policies, roles, queries and configuration entries, as "apply" compares them.
 *
 * An item's text is indented JSON with sorted members.  It has no empty lists,
 * and nothing that the servers add, so equal objects have equal texts.  Only
 * an entry's text has its name.  A policy's text lacks its rules, and is NULL
 * if its file has nothing else.  Pure.
 */
#ifndef DISCOCTL_APPLY_OBJECT_H
#define DISCOCTL_APPLY_OBJECT_H

#include "common/types/kv_session.h"
#include "discoctl/apply/plan.h"

/*
 * Validates a file's text, and fills in an item whose name is that of the file.
 * The text can have another name.  Returns NULL, or an error that the caller
 * frees.
 */
char *object_parse(enum item_kind, const char *text, struct item *);
/* The same for a zeroed item and an object of the API, which it modifies. */
char *object_load(enum item_kind, struct json *, struct item *);
/* Returns a request's body, which the caller frees.  stored can be NULL. */
char *object_body(enum item_kind, const struct item *wanted,
    const struct item *stored);
/* Adds the names of the policies that a role links to. */
void object_role_policies(const struct item *role, struct strs *names);
/* Fills in a query without its name and token.  The caller clears it. */
void object_query(const struct item *, struct prepared_query *);

#endif
