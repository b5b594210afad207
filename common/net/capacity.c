/*
 * The number of connections that a daemon has descriptors and memory for.
 */
#include <sys/resource.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/net/capacity.h"

/* At 32 KiB each, a daemon's connections use a quarter of the memory. */
#define MEMORY_PER_CONNECTION	(128U << 10)

size_t
capacity_for(uint64_t files, uint64_t memory_bytes)
{
	uint64_t	 by_files = files - files / 8;
	uint64_t	 by_memory = memory_bytes / MEMORY_PER_CONNECTION;

	return (size_t)(by_memory < by_files ? by_memory : by_files);
}

size_t
capacity_connections(void)
{
	struct rlimit	 rl;
	long		 pages = sysconf(_SC_PHYS_PAGES);

	if (getrlimit(RLIMIT_NOFILE, &rl) == -1)
		fatal("cannot get the limit on open files");
	if (pages <= 0)
		fatal("cannot get the size of the physical memory");
	return capacity_for(rl.rlim_cur,
	    (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE));
}
