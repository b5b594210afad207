/*
 * Connections to the container engine.  discod opens one whenever dockd asks,
 * passes it on unread, and keeps no copy.  No daemon therefore needs permission
 * on the engine's socket, and the engine can recreate the socket at any time.
 */
#ifndef DISCOD_ENGINE_DIAL_H
#define DISCOD_ENGINE_DIAL_H

#include "common/privsep/ipc.h"

/* Answers ENGINE_DIAL.  A NULL address tries Docker's socket, then Podman's. */
void engine_dial(const char *address, const struct imsg *);

#endif
