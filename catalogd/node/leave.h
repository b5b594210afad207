/*
 * catalogd's part when the agent leaves the cluster.  A server hands over its
 * duties.  A client with ACLs has its node removed, or marked as stopped.
 */
#ifndef CATALOGD_CATALOGD_LEAVE_H
#define CATALOGD_CATALOGD_LEAVE_H

#include "catalogd/node/context.h"

/* For child_ops.leave. */
void catalogd_leave(struct child *, void *catalogd);

#endif
