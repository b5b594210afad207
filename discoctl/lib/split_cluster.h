/*
 * Warnings about a server that may run a second cluster beside the real one.
 */
#ifndef DISCOCTL_LIB_SPLIT_CLUSTER_H
#define DISCOCTL_LIB_SPLIT_CLUSTER_H

#include "discoctl/lib/ctl.h"

/*
 * Prints a warning on standard error if the agent has met members of another
 * cluster.  Prints nothing if the agent's statistics cannot be read.
 */
void split_cluster_warn(struct ctl *);

#endif
