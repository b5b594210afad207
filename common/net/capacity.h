/*
 * The number of connections that a daemon has descriptors and memory for.
 */
#ifndef COMMON_NET_CAPACITY_H
#define COMMON_NET_CAPACITY_H

#include <stddef.h>
#include <stdint.h>

/*
 * Returns how many connections a process should accept: seven eighths of its
 * descriptor limit, but at most 8,192 for each GiB of physical memory.
 */
size_t capacity_for(uint64_t files, uint64_t memory_bytes);
/*
 * Returns capacity_for() this process and host.  Call it at start-up, before
 * the system call filter is set.
 */
size_t capacity_connections(void);

#endif
