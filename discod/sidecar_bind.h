/*
 * The listening sockets of sidecars.  discod binds them when proxyd asks, and
 * keeps no copy, so a port closes as soon as proxyd stops serving it.  proxyd
 * calls listen(2) itself.
 *
 * The address comes from a service's registration, so it gets nothing that
 * proxyd's own user could not have.
 */
#ifndef DISCOD_SIDECAR_BIND_H
#define DISCOD_SIDECAR_BIND_H

#include "common/privsep/ipc.h"

struct kid;
struct parent;

/* Responds to proxyd's IMSG_BIND. */
void sidecar_bind(struct kid *, const struct imsg *);
void sidecar_bind_stop(struct parent *);

#endif
