/*
 * Decides whether a server without a Raft log creates one on its own.
 *
 * The first server of a secure cluster does so whatever bootstrap_expect is,
 * because only a leader can issue the tickets that the others need.  A server
 * that knows of other servers never does so without asking them.  That includes
 * a server that would start from a backup.
 */
#ifndef DISCOD_FOUNDING_H
#define DISCOD_FOUNDING_H

#include "discod/parent.h"

/* Adjusts the configuration.  Call it at startup and after each reload. */
void founding_configure(struct parent *);

/* Handles gossipd's report that there are other servers. */
void founding_defer(struct parent *);

/* Handles catalogd's report that a deferred restore can go ahead. */
void founding_restore(struct parent *);

/* Makes new keys permanent.  Call it when the agent is up. */
void founding_commit(struct parent *);

/* Removes new keys for which no cluster was created.  Call it before exiting. */
void founding_abort(struct parent *);

/* Returns true if this node created keys that no cluster uses yet. */
bool founding_has_new_keys(const struct parent *);

#endif
