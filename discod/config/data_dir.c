/*
 * The layout of the data directory; see data_dir.h.
 */
#include <stdlib.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/snapshot/raft_dir.h"
#include "discod/config/data_dir.h"

static const char *const subdirs[PROC_MAX] = {
	[PROC_GOSSIPD] = "serf",
	[PROC_CATALOGD] = "catalog",
	[PROC_DNSD] = "dns",
};

const char *
dirs_name(enum proc proc)
{
	return subdirs[proc];
}

/* Consul keeps its log in "raft". */
bool
data_dir_has_log(const char *data_dir)
{
	char	*own, *consuls;
	bool	 found;

	xasprintf(&own, "%s/%s", data_dir, dirs_name(PROC_CATALOGD));
	xasprintf(&consuls, "%s/raft", data_dir);
	found = replica_dir_has_log(own) || access(consuls, F_OK) == 0;
	free(own);
	free(consuls);
	return found;
}
