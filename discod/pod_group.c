/*
 * The fsGroup of a Kubernetes pod.  See pod_group.h.
 */
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/join/cloud_query.h"
#include "discod/pod_group.h"

static bool
is_member(gid_t group)
{
	int	 n = getgroups(0, NULL);
	gid_t	*groups = xcalloc((size_t)n + 1, sizeof(*groups));
	bool	 found = group == getegid();

	for (n = getgroups(n, groups); n > 0 && !found; n--)
		found = groups[n - 1] == group;
	free(groups);
	return found;
}

/* Returns the group of a file if this process is a member of it, or else 0. */
static gid_t
group_of(const char *path)
{
	struct stat	st;

	if (path == NULL || stat(path, &st) == -1 || !is_member(st.st_gid))
		return 0;
	return st.st_gid;
}

gid_t
pod_group(void)
{
	static const char *const	 variables[] = {
		"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
		"AWS_WEB_IDENTITY_TOKEN_FILE", "AZURE_FEDERATED_TOKEN_FILE",
		"GOOGLE_APPLICATION_CREDENTIALS"
	};
	char				*path;
	gid_t				 group;

	xasprintf(&path, "%s/token", str_or(getenv(CLOUD_ACCOUNT_VARIABLE),
	    CLOUD_ACCOUNT_DIR));
	group = group_of(path);
	free(path);
	for (size_t i = 0; i < NELEM(variables) && group == 0; i++)
		group = group_of(getenv(variables[i]));
	return group;
}
