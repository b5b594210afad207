/*
 * Whether the catalog has external checks that depend on disco's agents.  Pure.
 */
#ifndef CATALOGD_NODE_EXTERNAL_DEMAND_H
#define CATALOGD_NODE_EXTERNAL_DEMAND_H

#include "catalogd/server/store/store.h"

/* The search visits this many nodes and checks, because it is polled. */
#define EXTERNAL_DEMAND_ROWS	1000

/*
 * Returns an external check that has no result, or one of an agent.  The row is
 * borrowed.  Returns NULL if there is none, or if another program seems to run
 * the checks: consul-esm is registered, or a check has a foreign output.
 */
const struct health_check *external_demand(const struct store *);

#endif
