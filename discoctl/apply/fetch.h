/*
 * Reads the stored items that a plan concerns.
 *
 * The API silently omits what a token may not read.  So these functions fail
 * unless the token can see each item that has a file, and everything below a
 * path to prune.  A function that returns false has printed an error.
 */
#ifndef DISCOCTL_APPLY_FETCH_H
#define DISCOCTL_APPLY_FETCH_H

#include "discoctl/apply/plan.h"

/* Each fills in and sorts the stored items of its sections. */
bool fetch_keys(struct plan *);
bool fetch_acl(struct plan *);
bool fetch_queries(struct plan *);
bool fetch_entries(struct plan *);

/*
 * Sends a consistent GET to the plan's datacenter, or to another one, and frees
 * the path.  A 404 is an answer without JSON.  So is an error that contains the
 * tolerated text, which can be NULL.  The caller frees the answer in any case.
 */
bool fetch_get(struct plan *, char *path, const char *datacenter,
    const char *tolerated, const char *what, struct answer *);
/* Returns the first item of a response's list, or NULL. */
struct json *fetch_first(const struct answer *);
/* Adds an object of the API, which it modifies, to the stored items. */
bool fetch_add(struct plan *, enum item_kind, struct json *);
/* The same for all objects that a path lists.  It frees the path. */
bool fetch_list(struct plan *, enum item_kind, char *path,
    const char *tolerated, const char *what);
/* Returns true if the agent has no ACLs, and knows of no server with them. */
bool fetch_acls_are_off(struct plan *);
/* Returns true if the token can read all names with the prefix. */
bool fetch_sees_all(struct plan *, const char *resource, const char *prefix);
/* The same, as a condition for pruning. */
bool fetch_may_prune(struct plan *, const char *resource, const char *prefix);

#endif
