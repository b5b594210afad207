/*
 * Limits that follow from a host's physical memory and descriptor limit.
 */
#include <sys/resource.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/net/capacity.h"

/* At 32 KiB each, a daemon's connections use a quarter of the memory. */
#define MEMORY_PER_CONNECTION	(128U << 10)
#define CONNECTIONS_MIN		16384
#define RESPONSES_BUFFERED	3
#define LISTENERS_MAX		8160	/* with 65,536 descriptors */
#define OTHER_FILES		32	/* links, the loop and the log */

uint64_t
capacity_memory(void)
{
	long	 pages = sysconf(_SC_PHYS_PAGES);

	if (pages <= 0)
		fatal("cannot get the size of the physical memory");
	return (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

size_t
capacity_for(uint64_t files, uint64_t memory_bytes)
{
	uint64_t	 by_files = files - files / 8;
	uint64_t	 by_memory = memory_bytes / MEMORY_PER_CONNECTION;

	if (by_memory < CONNECTIONS_MIN)
		by_memory = CONNECTIONS_MIN;
	return (size_t)(by_memory < by_files ? by_memory : by_files);
}

static uint64_t
file_limit(void)
{
	struct rlimit	 rl;

	if (getrlimit(RLIMIT_NOFILE, &rl) == -1)
		fatal("cannot get the limit on open files");
	return rl.rlim_cur;
}

size_t
capacity_connections(void)
{
	return capacity_for(file_limit(), capacity_memory());
}

size_t
capacity_listeners(void)
{
	uint64_t	 spare = file_limit() / 8;

	if (spare >= LISTENERS_MAX + OTHER_FILES)
		return LISTENERS_MAX;
	return (size_t)(spare / 2 > OTHER_FILES ? spare - OTHER_FILES :
	    spare / 2);
}

size_t
capacity_buffers(size_t usual, size_t len)
{
	if (len <= usual / RESPONSES_BUFFERED)
		return usual;
	return len > SIZE_MAX / RESPONSES_BUFFERED ? SIZE_MAX :
	    len * RESPONSES_BUFFERED;
}
