/*
 * How much each owner uses of the parts of the catalog that owners share.
 *
 * An account is built from the rows when the leader first asks for it, and then
 * follows them.  It is not in snapshots, and no log entry depends on it, so the
 * leader may set its limit and add the writes that it has proposed.
 */
#ifndef CATALOGD_STORE_STORE_USE_H
#define CATALOGD_STORE_STORE_USE_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/limit.h"

struct health_check;
struct node;
struct owner_name;
struct prepared_query;
struct session;
struct store;
struct store_use;

enum store_use_kind {
	STORE_USE_SERVICES,	/* the weight of one node's services */
	STORE_USE_CHECKS,	/* the weight of its checks */
	STORE_USE_SESSIONS,	/* the weight of its sessions */
	STORE_USE_EXTERNAL,	/* bytes of all external nodes and checks */
	STORE_USE_QUERIES	/* the number of all prepared queries */
};

/*
 * Returns a reference to an account, or NULL if it is that of an unknown node.
 * A reference stays valid when the node or the store is freed.
 */
struct store_use *store_use_get(struct store *, enum store_use_kind,
    const char *node);
void store_use_drop(struct store_use *);
struct limit *store_use_limit(const struct store_use *);

/* The node may be NULL. */
bool store_use_is_external(const struct node *);
/* These return what a row counts in STORE_USE_EXTERNAL. */
size_t store_use_node_bytes(const struct node *);
size_t store_use_check_bytes(const struct health_check *);
/* Returns what a session counts in STORE_USE_SESSIONS. */
size_t store_use_session_weight(const struct session *);
/*
 * Returns the owner of a session.  A session does not record its creator, so
 * the first word of its name tells the programs of a node apart.
 */
const char *store_use_session_owner(const struct session *,
    struct owner_name *);
/*
 * Returns the owner of a prepared query.  One without a name belongs to the
 * node of its session, and all others have one owner.
 */
const char *store_use_query_owner(const struct store *,
    const struct prepared_query *, struct owner_name *);

#endif
