/*
 * The UDP sockets through which apid sends metrics to statsd and DogStatsD.
 */
#ifndef DISCOD_STATSD_SOCKET_H
#define DISCOD_STATSD_SOCKET_H

#include "discod/parent.h"

/* Passes apid one connected socket per address, and logs those that fail. */
void sinks_send(struct parent *, struct kid *apid);

#endif
