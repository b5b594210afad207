/*
 * Limits that follow from a host's physical memory and descriptor limit.
 */
#ifndef COMMON_NET_CAPACITY_H
#define COMMON_NET_CAPACITY_H

#include <stddef.h>
#include <stdint.h>

/* The least default of limits.response_max_size, in bytes. */
#define CAPACITY_RESPONSE_MIN	((size_t)64 << 20)

/*
 * Returns the size of the physical memory in bytes.  A daemon must call this,
 * and those that use the limit, before its system call filter is set.
 */
uint64_t capacity_memory(void);
/*
 * Returns how many connections a process should accept: seven eighths of its
 * descriptor limit, but at most 8,192 for each GiB of physical memory.  Memory
 * never lowers the result below 16,384.
 */
size_t capacity_for(uint64_t files, uint64_t memory_bytes);
/* Returns capacity_for() this process and host. */
size_t capacity_connections(void);
/* Returns how many listeners fit beside those connections, up to 8,160. */
size_t capacity_listeners(void);
/*
 * Returns the budget in bytes for responses that wait to be sent, while one of
 * len bytes is among them.  It is at least `usual`, and holds a few such
 * responses, so that it limits their number but never their size.
 */
size_t capacity_buffers(size_t usual, size_t len);

#endif
