/*
 * The secondary indexes of ACL tokens.  The store derives them from the rows,
 * so they are in neither the log nor snapshots.
 */
#ifndef CATALOGD_STORE_STORE_TOKEN_INDEX_H
#define CATALOGD_STORE_STORE_TOKEN_INDEX_H

#include <stddef.h>

#include "catalogd/server/store/store.h"

enum token_key {
	TOKEN_KEY_POLICY,	/* the ID of a policy, which may be missing */
	TOKEN_KEY_ROLE,		/* the ID of a role, which may be missing */
	TOKEN_KEY_METHOD,	/* the name of its auth method */
	TOKEN_KEY_SERVICE,	/* a service identity, also as a template */
	TOKEN_KEY_NODE		/* its node identity, if it has only one */
};

/*
 * Visits the tokens that were written with that value, in any case.  The order
 * is that of store_each_acl_token().
 */
void store_each_acl_token_with(const struct store *, enum token_key,
    const char *value, store_acl_token_fn *, void *arg);

struct subject_use {
	size_t	tokens;
	size_t	bytes;		/* of their descriptions */
};

/*
 * Returns what the tokens of a login subject use.  The prefix is the first
 * OWNER_SUBJECT_LEN bytes of their accessors.
 */
struct subject_use store_acl_subject_use(struct store *, const char *prefix);

#endif
