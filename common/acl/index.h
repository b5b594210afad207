/*
 * The sorted index of one policy's rules, which all of its tokens share.
 */
#ifndef COMMON_ACL_INDEX_H
#define COMMON_ACL_INDEX_H

#include <stdint.h>

#include "common/acl/acl_int.h"

/* The rules of one resource for one name. */
struct acl_entry {
	const char		*name;
	/* The longest shorter name with a prefix rule that covers this one. */
	const struct acl_entry	*up;
	size_t			 len;
	struct acl_grants	 exact, prefix;
};

struct acl_index {
	/* The rules in lower case, or NULL if they already are. */
	struct acl_rules	*folded;
	/* The first entry of each resource.  Intentions use those of services. */
	uint32_t		 first[ACL_RESOURCES + 1];
	struct acl_entry	 entry[];
};

/* Adds an index to the rules if they have none.  They must not grow later. */
void acl_index_build(struct acl_rules *);
void acl_index_free(struct acl_index *);

/* Returns the first entry whose name is not less than this one, or the end. */
const struct acl_entry *acl_index_seek(const struct acl_index *,
    enum acl_resource, const char *name);
const struct acl_entry *acl_index_end(const struct acl_index *,
    enum acl_resource);
/*
 * Returns the entry with the longest prefix rule that covers the name, or NULL.
 * If *exact is true and the name has an exact rule, it returns that entry
 * instead.  Otherwise it clears *exact.
 */
const struct acl_entry *acl_index_match(const struct acl_index *,
    enum acl_resource, const char *name, bool *exact);

/* Combines a later rule for the same name with the earlier ones. */
void acl_grants_merge(struct acl_grants *, struct acl_grants later);

/* Returns false for resources whose rules have no names. */
bool acl_has_names(enum acl_resource);
/* Returns true if the name has capitals that the store would ignore. */
bool acl_needs_folding(enum acl_resource, const char *name);
/* Returns the name as the store compares it.  The caller frees it. */
char *acl_fold_name(enum acl_resource, const char *name);

#endif
