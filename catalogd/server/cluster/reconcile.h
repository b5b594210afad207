/*
 * Reconciliation of the catalog with gossip.  Every server tracks the members
 * of the LAN pool.  The leader registers those that are alive, marks failed
 * ones as critical and deregisters those that left.  It also announces its
 * election.  With ACLs, member_rules.h limits what gossip can change.
 */
#ifndef CATALOGD_SERVER_CLUSTER_RECONCILE_H
#define CATALOGD_SERVER_CLUSTER_RECONCILE_H

#include <stdbool.h>

#include "common/types/msg.h"

struct changes;
struct member;
struct register_request;
struct server;
struct strs;

/*
 * Take member updates from gossipd, which are copied.  A full list comes
 * between begin and end; members that it lacks then count as failed.
 */
void server_members_begin(struct server *);
void server_member(struct server *, const struct member *);
void server_members_end(struct server *);
/*
 * Sets how complete the next list is.  If a list may lack live members, no node
 * counts as failed because of it.
 */
void server_members_extent(struct server *, enum members_extent);
/*
 * Appends the gossip and RPC addresses of this datacenter's live servers, such
 * as "10.0.0.1:8301" and "10.0.0.1:8300".  This server always comes first.  The
 * caller clears both lists.
 */
void server_addresses(const struct server *, struct strs *gossip,
    struct strs *rpc);
/*
 * Returns the name of a live member that already has the registration's node ID
 * under another name or, in a secure cluster, at another address.  The name is
 * borrowed.  Returns NULL if there is none.
 */
const char *leader_id_holder(const struct server *,
    const struct register_request *);
/* Brings the node with that name in line with its member, on the leader. */
void leader_reconcile(struct server *, const char *name);
/*
 * Call this when a request shows that the agent of a node is running, and was
 * authorized to write that node.  It postpones the node's removal.
 */
void leader_heard_from(struct server *, const char *name);
/*
 * Call this when an agent reports that it stops.  For some seconds, its node
 * does not pass again merely because gossip still lists it as alive.
 */
void leader_expect_leave(struct server *, const char *name);

void leader_init(struct server *);
/* Also empties the member table. */
void leader_free(struct server *);
/* Call this when the server gains or loses leadership. */
void leader_set_established(struct server *, bool);
/* Call this after each log entry, with the changes that it made. */
void leader_applied(struct server *, const struct changes *);
/*
 * Call this right after proposing the last entry of a restore.  It registers
 * this server's node in the new state ahead of any other write.
 */
void leader_restoring(struct server *);
/* Call this after a restore, which may have brought another cluster's nodes. */
void leader_restored(struct server *);

/* Proposes the removal of a node, if the catalog has it.  why is logged. */
void leader_deregister_node(struct server *, const char *node, const char *why);

#endif
