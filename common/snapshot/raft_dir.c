/*
 * Looks for the files of a server's log by their names.
 */
#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "common/snapshot/raft_dir.h"
#include "common/base/util.h"

bool
replica_dir_is_log(const char *name)
{
	return strncmp(name, "log-", 4) == 0 || strncmp(name, "snap-", 5) == 0;
}

bool
replica_dir_has_log(const char *catalog)
{
	struct dirent	*e;
	char		*path;
	bool		 found = false;
	DIR		*d;

	if (str_empty(catalog))
		return false;
	xasprintf(&path, "%s/raft", catalog);
	if ((d = opendir(path)) != NULL) {
		while (!found && (e = readdir(d)) != NULL)
			found = replica_dir_is_log(e->d_name);
		closedir(d);
	}
	free(path);
	return found;
}
