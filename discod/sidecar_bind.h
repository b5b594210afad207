/*
 * The listening sockets of sidecars.  discod binds them when proxyd asks, and
 * keeps no copy, so a port closes as soon as proxyd stops serving it.  proxyd
 * calls listen(2) itself.
 */
#ifndef DISCOD_SIDECAR_BIND_H
#define DISCOD_SIDECAR_BIND_H

#include "common/privsep/ipc.h"

/* Responds to IMSG_BIND. */
void sidecar_bind(struct ipc *, const struct imsg *);

#endif
