/*
 * Passes dockd's lists of services to the agent, and bounds the agent's wait
 * for the first one.
 */
#ifndef CATALOGD_CONTAINERS_H
#define CATALOGD_CONTAINERS_H

#include "common/privsep/ipc.h"

struct catalogd;
struct containers;

/* Call this before the agent's files are loaded. */
struct containers *containers_new(struct catalogd *);
void containers_free(struct containers *);	/* NULL is fine */
/* Handles IMSG_CONTAINERS, which is a fault if the first argument is NULL. */
void containers_listed(struct containers *, const struct imsg *);

#endif
