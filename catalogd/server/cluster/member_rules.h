/*
 * The rules for what a gossip member can change in the catalog when ACLs are
 * enabled.  Any holder of the gossip key can forge any message about any
 * member, so gossip decides only a node's serfHealth check.  A node's ID and
 * address come from a registration with its token.
 */
#ifndef CATALOGD_SERVER_CLUSTER_MEMBER_RULES_H
#define CATALOGD_SERVER_CLUSTER_MEMBER_RULES_H

#include <stdbool.h>

struct member;
struct server;
struct strmap;

enum member_action {
	ACTION_NONE,
	/* It is a verified server.  Register it as it describes itself. */
	ACTION_SERVER,
	/*
	 * Make serfHealth passing.  A missing node is created without an ID, so
	 * the holder of the node's token can adopt it.
	 */
	ACTION_PASS,
	/* Make serfHealth critical. */
	ACTION_FAIL,
	/* The same, and remove the node unless its agent calls in soon. */
	ACTION_EXPIRE,
	/* The same, but wait for as long as gossip remembers a failure. */
	ACTION_ORPHAN,
	/* Remove the node now.  It is a server that is no longer in Raft. */
	ACTION_REMOVE,
	/* Remove serfHealth.  The node was registered as an external one. */
	ACTION_RELEASE,
	/* Remove the service "consul" from a node that is not in Raft. */
	ACTION_DEMOTE
};

/* Returns what the leader does to the node that has the member's name. */
enum member_action member_action(const struct server *, const struct member *);

/* Returns true if the catalog has the node as stopped; see departure.h. */
bool member_is_stopped(const struct server *, const char *node);
/* Returns true if this metadata of a node comes from its agent. */
bool member_meta_is_agents(const struct strmap *);

#endif
