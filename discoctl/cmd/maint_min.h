/*
 * "maint -enable -min": the test that enough instances remain healthy.
 */
#ifndef DISCOCTL_CMD_MAINT_MIN_H
#define DISCOCTL_CMD_MAINT_MIN_H

#include "discoctl/lib/healthy.h"

/*
 * Decides whether each service of a node keeps min healthy instances without
 * that node, or without the one instance if service_id is not empty.  A NULL
 * node is the agent's own.  It prints the reason for any answer but yes.
 */
enum healthy_verdict maint_min_test(struct ctl *, const char *node,
    const char *service_id, uint64_t min);

#endif
