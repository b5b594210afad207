/*
 * The calls that keep the servers' catalog equal to this node.
 */
#ifndef CATALOGD_CATALOGD_SYNC_H
#define CATALOGD_CATALOGD_SYNC_H

#include "catalogd/node/context.h"

void catalogd_sync_start(struct catalogd *, uint64_t seed);
/* For agent_api_ops.repeated: compares the node with the catalog soon. */
void catalogd_sync_repeated(void *);
/* Cancels the calls.  The caller frees `sync` and `coord`. */
void catalogd_sync_stop(struct catalogd *);

#endif
