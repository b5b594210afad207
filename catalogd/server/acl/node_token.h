/*
 * Node tokens: the ACL tokens that hosts receive when they enroll in a secure
 * cluster.  A node token is recognized by its identity and its description.
 */
#ifndef CATALOGD_SERVER_ACL_NODE_TOKEN_H
#define CATALOGD_SERVER_ACL_NODE_TOKEN_H

#include <stdbool.h>

struct acl_token;
struct server;

/* Returns true if a node with this name can have a token. */
bool node_token_name_fits(const char *node);

/* Fills in a zeroed token for ACL.TokenSet.  The caller clears it. */
void node_token_init(struct acl_token *, const char *node,
    const char *datacenter);

/* Does the same for the token with which a new datacenter replicates. */
void node_token_init_replication(struct acl_token *, const char *datacenter);

/*
 * Returns the node of this datacenter that received the token with this secret
 * when it enrolled, or NULL.  The name is valid until the store changes.
 */
const char *node_token_owner(const struct server *, const char *secret);

/*
 * Proposes the deletion of the node's tokens; see server_propose().  An entry
 * that the leader proposes afterwards cannot commit before this one.
 */
void node_token_revoke(struct server *, const char *node,
    const char *datacenter);

#endif
