/*
 * The names of the daemons' directories in the data directory.
 */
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
