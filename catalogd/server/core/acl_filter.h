/*
 * ACL filtering: removes the rows that a token may not read from a result.
 */
#ifndef CATALOGD_SERVER_CORE_ACL_FILTER_H
#define CATALOGD_SERVER_CORE_ACL_FILTER_H

#include <stdbool.h>
#include <stddef.h>

struct acl;
struct node;
struct schema;
struct reply;
struct server_call;
struct store;
struct wbuf;

/* The changes that rows_judge() made.  Start with a zeroed struct. */
struct row_cuts {
	struct row_cut	*item;
	size_t		 n;
	bool		 set;
};

/*
 * Hides the unreadable rows of obj in place, without freeing any.  Call
 * rows_restore() after encoding obj; it undoes the changes and frees the cuts.
 */
void rows_judge(const struct acl *, struct schema *, void *obj,
    struct row_cuts *);
void rows_restore(struct row_cuts *);
/* Returns true if acl may read the row.  acl_filter.c must know its schema. */
bool rows_may_see(const struct acl *, const struct schema *, const void *row);
/* Returns true if acl may read the node, or is NULL. */
bool rows_node_visible(const struct acl *, const struct node *);
/*
 * Returns the first spelling of a service that an instance has and acl may
 * read, or NULL.  It belongs to the store.  A NULL acl may read everything.
 */
const char *rows_visible_spelling(const struct acl *, const struct store *,
    const char *service);
/*
 * Filters the encoded result of a write, which the store built without ACLs.
 * Sets the reply's error if the result cannot be decoded.
 */
void rows_judge_answer(const struct server_call *, struct reply *);
/*
 * Returns true if the caller has a token, and that token may not read some
 * names that the request covers.  Only the rules decide, never the stored rows,
 * so the result does not reveal whether a hidden row exists.
 */
bool rows_may_be_hidden(const struct server_call *);

#endif
