/*
 * The default policy that a client takes from its servers, unless its own
 * configuration says "allow".
 *
 * Each server lists what it denies by default in the tag TAG_DENY.  A client
 * begins to deny when all of its servers do, and stops when a live one does
 * not.  Otherwise it keeps its last decision, also across a restart.  Servers
 * of Consul and of disco 1.2 lack the tag, and so count as allowing.
 */
#ifndef CATALOGD_SERVERS_POLICY_H
#define CATALOGD_SERVERS_POLICY_H

#include "catalogd/calls/peers.h"

struct catalogd;

enum servers_deny {
	SERVERS_DENY_REQUESTS = 1,
	SERVERS_DENY_MESH = 2,
	SERVERS_DENY_ALL = SERVERS_DENY_REQUESTS | SERVERS_DENY_MESH
};

/* Returns the SERVERS_DENY_* flags of a value of the tag, which may be NULL. */
unsigned servers_policy_parse(const char *tag);
/* Returns the flags that follow from these members and the last decision. */
unsigned servers_policy_decide(struct peer_table *, unsigned last);

/* Reads and applies the stored decision. */
void servers_policy_start(struct catalogd *);
/*
 * Follows changes of the members and of the configuration.  Call it at the end
 * of a turn of the loop, so that the members of one join count together.
 */
void servers_policy_review(struct catalogd *);
/* Returns true if the servers' "deny" is the default of this agent's mesh. */
bool servers_policy_denies_mesh(const struct catalogd *);

#endif
