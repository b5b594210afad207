/*
 * The registration of a standalone proxy with its agent.  Both loops here run
 * until the process exits, and retry while the agent is down.
 */
#ifndef DISCOCTL_PROXY_REGISTRATION_H
#define DISCOCTL_PROXY_REGISTRATION_H

#include "common/types/rpc.h"
#include "discoctl/proxy/task.h"

/* The service is borrowed.  It is NULL if the agent has no such proxy. */
typedef void registration_fn(const struct node_service *, void *arg);

/*
 * Reports the registration with that ID, and then each change of it.  The agent
 * checks the default address for metrics, which is NULL or must stay valid.
 */
void registration_follow(struct ev *, struct tasks *, const char *id,
    const char *default_metrics, registration_fn *, void *arg);
/* Registers the proxy, which must stay valid, and keeps its TTL check passing. */
void registration_keep(struct ev *, struct tasks *,
    const struct node_service *);
void registration_remove(struct ctl *, const char *id);

/* Reads it once.  Returns NULL or a reason.  The caller frees both results. */
char *registration_read(struct ctl *, const char *id, struct node_service *);

#endif
