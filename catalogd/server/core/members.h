/*
 * The server's table of LAN gossip members, and the mapping from Raft peers to
 * members and addresses.  cluster/reconcile.c updates the table; other modules
 * only read it.  Returned pointers are borrowed until the next update.
 *
 * Addresses are written to buf as "10.0.0.1:8300" or "[::1]:8300".
 */
#ifndef CATALOGD_SERVER_CORE_MEMBERS_H
#define CATALOGD_SERVER_CORE_MEMBERS_H

#include <bsd/sys/tree.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/types/msg.h"

struct member;
struct node;
struct replica_server;
struct server;

struct member_row {
	RB_ENTRY(member_row)	 entry;
	RB_ENTRY(member_row)	 server_entry;	/* if its role is "consul" */
	struct member		 m;
	bool			 seen;		/* in the arriving list */
	uint64_t		 lost_ms;	/* when gossip stopped
						   listing it, or 0 */
	uint64_t		 silent_ms;	/* since when the leader has
						   not heard from the node's
						   agent, or 0 */
	uint64_t		 leave_due_ms;	/* see leader_expect_leave() */
	bool			 proposed;	/* a log entry is pending */
	bool			 peer;		/* membership_is_peer() */
	bool			 leave_postponed;	/* see dismiss.h */
};
RB_HEAD(member_tree, member_row);
/* Orders the tree by name.  Names that differ only in case are adjacent. */
int member_cmp(struct member_row *, struct member_row *);
RB_PROTOTYPE(member_tree, member_row, entry, member_cmp)
/* The few rows of servers again, so that nothing scans the clients for them. */
RB_HEAD(server_member_tree, member_row);
RB_PROTOTYPE(server_member_tree, member_row, server_entry, member_cmp)
#define SERVER_MEMBERS_FOREACH(row, srv)				\
	RB_FOREACH(row, server_member_tree,				\
	    (struct server_member_tree *)(uintptr_t)&(srv)->server_members)

/*
 * Iterates over the members with that name in any case.  Pass NULL to get the
 * first one; NULL is returned after the last.
 */
struct member_row *member_next(const struct server *, const char *name,
    struct member_row *);
/*
 * Returns the member that speaks for the node with that name, or NULL.  Of
 * several, it prefers this server, then a live one, then one that matches the
 * catalog.
 */
struct member_row *member_find(const struct server *, const char *name);
/* Returns true if the member has the node's address, and its ID if any. */
bool member_matches(const struct member *, const struct node *);
/* Returns the server with that node ID, preferably a live one, or NULL. */
const struct member *membership_by_id(const struct server *,
    const char *node_id);
/* Returns the member for a Raft peer, or NULL. */
const struct member *membership_find_member(const struct server *,
    const struct replica_server *);

/* Returns the value of a gossip tag, or "". */
const char *membership_tag(const struct member *, const char *key);
/* Returns true if the member advertises itself as a read replica. */
bool member_is_read_replica(const struct member *);
/* Returns true for a disco server in this datacenter. */
bool membership_is_peer(const struct server *, const struct member *);
/* Returns true for a live server of this datacenter that runs Consul. */
bool membership_runs_consul(const struct server *, const struct member *);
/* Returns true if the member has this server's node ID. */
bool membership_is_self(const struct server *, const struct member *);

/*
 * Returns true if the Raft configuration has that node ID, and has it at that
 * RPC address unless address is NULL.
 */
bool membership_in_raft(const struct server *, const char *node_id,
    const char *address);

/* Formats an IP address and a port. */
void rpc_addr_text(const char *ip, unsigned port, char *buf, size_t len);
/* Writes the RPC address of this server. */
void server_rpc_addr(const struct server *, char *buf, size_t len);
/* Writes the RPC address that a member advertises. */
void membership_rpc(const struct member *, char *buf, size_t len);
/* The same by node ID.  Returns false if the server is unknown or has left. */
bool membership_node_address(const struct server *, const char *node_id,
    char *buf, size_t len);
/*
 * Writes a peer's address from gossip, or else from the Raft configuration.
 * With ACLs, it always comes from the Raft configuration.
 */
void membership_address(const struct server *, const struct replica_server *,
    char *buf, size_t len);

#endif
