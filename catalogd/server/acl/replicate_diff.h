/*
 * What a datacenter has of the primary's tokens, policies and roles, and what
 * it lacks: pure, beside replicate.c, which asks and writes.
 */
#ifndef CATALOGD_SERVER_ACL_REPLICATE_DIFF_H
#define CATALOGD_SERVER_ACL_REPLICATE_DIFF_H

#include "catalogd/server/store/store.h"
#include "common/types/acl.h"

enum followed { FOLLOW_POLICIES, FOLLOW_ROLES, FOLLOW_TOKENS, FOLLOWED };

/*
 * One shape for the questions about all three, and for the answers: the fields
 * of the others are left out, or unknown and skipped.
 */
#define FOLLOW_ASK(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, BOOL, , global, "IncludeGlobal", S_OPT, NULL)		\
	F(T, STRS, , kinds, "Kinds", S_OPT, NULL)			\
	F(T, STRS, , policies, "PolicyIDs", S_OPT, NULL)		\
	F(T, STRS, , roles, "RoleIDs", S_OPT, NULL)			\
	F(T, STRS, , tokens, "AccessorIDs", S_OPT, NULL)		\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(follow_ask, FOLLOW_ASK)

#define FOLLOW_ROW(F, T)						\
	F(T, STR, , id, "ID", S_OPT, NULL)				\
	F(T, STR, , accessor, "AccessorID", S_OPT, NULL)		\
	F(T, TIME, , created, "CreateTime", S_OPT, NULL)		\
	F(T, STR, , name, "Name", S_TOKEN_NAME, NULL)			\
	F(T, STR, , description, "Description", S_OPT, NULL)		\
	F(T, STRS, , datacenters, "Datacenters", S_OPT, NULL)		\
	F(T, LIST, acl_service_identity, services, "ServiceIdentities",	\
	    S_OPT, NULL)						\
	F(T, LIST, acl_node_identity, nodes, "NodeIdentities", S_OPT,	\
	    NULL)							\
	F(T, LIST, acl_templated, templated, "TemplatedPolicies",	\
	    S_OPT, NULL)						\
	F(T, BYTES, , hash, "Hash", 0, NULL)
SCHEMA_DECLARE(follow_row, FOLLOW_ROW)
#define FOLLOW_LIST(F, T)						\
	F(T, LIST, follow_row, policies, "Policies", S_OPT, NULL)	\
	F(T, LIST, follow_row, roles, "Roles", S_OPT, NULL)		\
	F(T, LIST, follow_row, tokens, "Tokens", S_OPT, NULL)		\
	QUERY_META(F, T)
SCHEMA_DECLARE(follow_list, FOLLOW_LIST)

#define FOLLOW_THINGS(F, T)						\
	F(T, LIST, acl_policy, policies, "Policies", S_OPT, NULL)	\
	F(T, LIST, acl_role, roles, "Roles", S_OPT, NULL)		\
	F(T, LIST, acl_token, tokens, "Tokens", S_OPT, NULL)		\
	F(T, BOOL, , redacted, "Redacted", S_OPT, NULL)
SCHEMA_DECLARE(follow_things, FOLLOW_THINGS)

/* Takes a list's rows, sorted by id; those without one are left out. */
void follow_take(enum followed, struct follow_list *,
    struct follow_row_vec *rows);
/*
 * Which ones are to be fetched and which to be deleted, so that the store has
 * those rows.  Tokens of this datacenter alone are no matter of it.
 */
void follow_compare(enum followed, const struct store *,
    const struct follow_row_vec *rows, struct strs *want, struct strs *gone);
/*
 * What was fetched may be newer than the list: makes the rows say so.  Those
 * that were asked for and did not come are gone.
 */
void follow_update(enum followed, struct follow_row_vec *rows,
    const struct strs *asked, const struct follow_things *);
/* Returns true if a fetched token or role links to a policy or a role. */
bool follow_has_links(const struct follow_things *);
/*
 * Adds to gone the accessors of stored global tokens whose secret differs from
 * the fetched one.  They must be deleted before the new tokens are written.
 */
void follow_replaced(const struct store *, const struct follow_things *,
    struct strs *gone);
/*
 * Finds the stored policies or roles whose names the fetched ones take over, and
 * adds a copy of each to renamed, under a temporary name.  Writing these first
 * frees the names while the rules stay in force.  The caller clears renamed.
 */
void follow_free_names(const struct store *, const struct follow_row_vec *rows,
    const struct follow_things *, struct follow_things *renamed);
/*
 * Encodes an entry with things from *at on, of that many bytes or one more
 * thing, and moves *at.  False: there was none.
 */
bool follow_entry(enum followed, const struct follow_things *, size_t *at,
    size_t bytes, struct wbuf *entry);
void follow_entry_delete(enum followed, char *const *ids, size_t n,
    struct wbuf *entry);

#endif
