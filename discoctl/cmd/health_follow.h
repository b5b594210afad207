/*
 * health -follow: reports each service that goes down or comes up.
 */
#ifndef DISCOCTL_CMD_HEALTH_FOLLOW_H
#define DISCOCTL_CMD_HEALTH_FOLLOW_H

#include "discoctl/lib/healthy.h"

/*
 * Follows the query's service, or all services if it names none.  A service is
 * down with fewer than min healthy instances.  command may be NULL.  SIGINT and
 * SIGTERM end the process, so this returns only the status of a failure.
 */
int health_follow(struct ctl *, const struct healthy_query *, uint64_t min,
    char **command);

#endif
