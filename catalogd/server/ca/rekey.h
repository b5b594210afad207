/*
 * The replacement of the gossip key and the CA's root in a cluster that has
 * reached the security phase "closed".  Before that, anyone could read both.
 *
 * The entry that closes the cluster also writes a row of the security table, so
 * that any later leader finishes the work.  catalogd/node/phase.c makes the
 * calls.  A row counts only for the order that it was written with.
 */
#ifndef CATALOGD_SERVER_CA_REKEY_H
#define CATALOGD_SERVER_CA_REKEY_H

#include <stdbool.h>
#include <stdint.h>

struct phase_status;
struct security_change;
struct server;

struct rekey_work {
	bool	pending;	/* A key is still to be replaced. */
	bool	gossip, root;	/* All nodes are ready for that rotation. */
};

/* Adds the row to the change that closes the cluster with this order. */
void rekey_request(const struct server *, uint64_t order,
    struct security_change *);
/* Returns what the leader has to do. */
struct rekey_work rekey_due(const struct server *, uint64_t order);
/* Proposes that the gossip key has been replaced, unless the log has that. */
void rekey_record_gossip(struct server *, uint64_t order);
/* Sets the state of both keys in a status that has its order. */
void rekey_describe(const struct server *, struct phase_status *);

#endif
