/*
 * Anti-entropy: what this node registered is what the servers know of it.
 *
 * A full run reads what the servers have (Catalog.NodeServiceList, then
 * Health.NodeChecks), compares, then pushes; a partial run only pushes what
 * changed here.  Writes that concern different IDs are under way at the same
 * time, as sync_order.c decides.
 *
 * Pure: a call leaves through ops->call, and its response comes later to
 * sync_answer(), in any order.  Time is an argument in milliseconds.
 */
#ifndef CATALOGD_AGENT_SYNC_SYNC_H
#define CATALOGD_AGENT_SYNC_SYNC_H

#include "catalogd/agent/registry/agent.h"

#define SYNC_SLOTS	32	/* the most calls that are under way */

struct sync;

struct sync_ops {
	/* The slot identifies the call until it has its response. */
	void	(*call)(size_t slot, const char *method, struct schema *,
		    const void *body, void *arg);
	/* As in struct agent_ops. */
	void	(*log)(bool warning, const char *owner, const char *text,
		    void *arg);
	void	*arg;
};

struct sync *sync_new(struct agent *, const struct sync_ops *, uint64_t seed);
void sync_free(struct sync *);
/* Starts what is due.  When to call again, AGENT_NEVER: after an answer. */
uint64_t sync_run(struct sync *, uint64_t now);
/* error NULL: it went well, and this is the answer's body. */
void sync_answer(struct sync *, size_t slot, const char *error,
    const uint8_t *, size_t, uint64_t now);

/* Something here changed. */
void sync_changed(struct sync *);
/* Push now even if the last full run failed: a client waits for it. */
void sync_push(struct sync *);
/* There is something to tell, and it is being tried. */
bool sync_busy(const struct sync *);
/* Whether the last call was answered by a server. */
enum sync_heard { SYNC_UNTRIED, SYNC_ANSWERED, SYNC_ALONE };
enum sync_heard sync_heard(const struct sync *);
/* A server appeared or a leader was elected: a full run soon. */
void sync_server_up(struct sync *, uint64_t now);
void sync_full(struct sync *, uint64_t now);	/* at once */
/*
 * Reports the CreateIndex that this node has in a server's own state.  If the
 * node is newer than the one that was compared, a full run is due at once and
 * the result is true.
 */
bool sync_node_created(struct sync *, uint64_t index, uint64_t now);
/*
 * Requests a repair: a full run that follows the pending changes, and reads
 * from the leader.  Requests within five seconds of one share the next.
 */
void sync_repair(struct sync *);
/*
 * Members of the cluster, for the spread of the runs.  Until it is told there
 * are none: the leader registers this node first, by what gossip knows.
 */
void sync_members(struct sync *, size_t n);
void sync_stop(struct sync *);			/* leaving: no more runs */

/* Do they say the same?  remote may be altered. */
bool sync_service_same(const struct node_service *local,
    struct node_service *remote);
bool sync_check_same(const struct local_check *, struct health_check *remote);

#endif
