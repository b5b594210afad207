/*
 * The number of connections that a daemon has descriptors for.
 */
#ifndef COMMON_NET_CAPACITY_H
#define COMMON_NET_CAPACITY_H

#include <stddef.h>

/*
 * Returns how many connections this process should accept: seven eighths of its
 * descriptor limit.  Call it at start-up, before the system call filter is set.
 */
size_t capacity_connections(void);

#endif
