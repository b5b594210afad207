/*
 * The number of connections that a daemon has descriptors for.
 */
#include <sys/resource.h>

#include "common/base/log.h"
#include "common/net/capacity.h"

#define FILES_MAX	(1U << 24)	/* stands in for no limit */

size_t
capacity_connections(void)
{
	struct rlimit	 rl;

	if (getrlimit(RLIMIT_NOFILE, &rl) == -1)
		fatal("cannot get the limit on open files");
	if (rl.rlim_cur > FILES_MAX)
		rl.rlim_cur = FILES_MAX;
	return (size_t)(rl.rlim_cur - rl.rlim_cur / 8);
}
