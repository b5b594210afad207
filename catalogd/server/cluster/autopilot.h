/*
 * Autopilot keeps the Raft configuration in step with gossip.  It bootstraps a
 * new cluster, adds servers that join, promotes them to voters once they are
 * stable unless they are read replicas, and removes servers that left or are
 * dead.
 */
#ifndef CATALOGD_SERVER_CLUSTER_AUTOPILOT_H
#define CATALOGD_SERVER_CLUSTER_AUTOPILOT_H

#include <stdbool.h>
#include <stdint.h>

struct member;
struct replica_server;
struct server;

void membership_init(struct server *);
void membership_free(struct server *);
/*
 * Schedules a pass and queues the held calls.  Call this when the members, the
 * Raft configuration or the leader have changed.
 */
void membership_review(struct server *);
/* Returns the stored configuration, or else this server's own (borrowed). */
const struct autopilot_config *membership_autopilot(const struct server *);
/*
 * Returns true if the leader's last pass found the peer healthy.  since_ns is
 * set to the wall clock time at which that last changed.
 */
bool membership_healthy(const struct server *, const struct replica_server *,
    int64_t *since_ns);
/*
 * Returns false if the peer reports a bad disk, or has not stored an entry in
 * time.  Only the leader has this information.
 */
bool membership_stores(const struct server *, const struct replica_server *);
/*
 * Returns true if the peer is configured as a read replica.  It may still have
 * a vote; see suffrage.h.
 */
bool membership_is_read_replica(const struct server *,
    const struct replica_server *);
/*
 * Returns true if the member is this server, or a Raft peer that has confirmed
 * the member's name and address over RPC.  Only the leader knows its peers.
 */
bool membership_verified(const struct server *, const struct member *);
/*
 * Returns a peer's version as a level.  With ACLs, a version that the peer has
 * reported to this leader takes precedence.  Otherwise the result is claimed,
 * which is the value from gossip, or 0.
 */
unsigned membership_peer_minor(const struct server *, const char *node_id,
    unsigned claimed);
/* Returns true until the leader has learned that this server is leaving. */
bool membership_leave_pending(const struct server *);

/*
 * On the leader, returns the name (borrowed) of a live server whose log belongs
 * to another cluster.  Otherwise returns NULL.
 */
const char *autopilot_foreign_server(const struct server *);
/*
 * Returns true if a Consul server still runs after the takeover.  Its clients
 * get outdated data, so the cluster is not healthy.
 */
bool autopilot_consul_remains(const struct server *);
/* Sets the conditions for such a server, and for those that are too old. */
void autopilot_report(const struct server *);

#endif
