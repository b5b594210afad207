/*
 * Lookups of host names for a proxy that discoctl runs.  They use the host's
 * resolver, each in a task.
 */
#ifndef DISCOCTL_PROXY_LOOKUP_H
#define DISCOCTL_PROXY_LOOKUP_H

#include "discoctl/proxy/task.h"

struct host_cache;

/* Like the tasks, the cache lasts until the process exits. */
struct host_cache *lookup_cache_new(struct ev *, struct tasks *);

#endif
