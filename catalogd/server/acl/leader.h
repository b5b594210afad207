/*
 * The leader's ACL duties.  It creates the built-in policy and tokens, upgrades
 * legacy tokens, deletes expired ones and runs replication.
 */
#ifndef CATALOGD_SERVER_ACL_LEADER_H
#define CATALOGD_SERVER_ACL_LEADER_H

#include <stdbool.h>

struct server;

/* The rules of the global-management policy, exactly as Consul stores them. */
extern const char acl_management_rules[];

/* Call this when the server gains or loses leadership. */
void acl_set_established(struct server *, bool);
/* Call this after a reload, which may have enabled or disabled ACLs. */
void acl_review(struct server *);
/* Stops the duties, including replication. */
void acl_lead_free(struct server *);
/*
 * Returns true until the leader of a new cluster has created the initial
 * tokens.  A call with an unknown token is held meanwhile instead of denied,
 * because it may carry the master token of the configuration.
 */
bool acl_being_made(const struct server *);

#endif
