/*
 * The recognition of the agent's own files; see own_files.h.
 */
#include <sys/stat.h>

#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/path.h"
#include "common/base/util.h"
#include "discod/config/config_int.h"
#include "discod/config/data_dir.h"
#include "discod/config/own_files.h"
#include "discod/config/record.h"

/* An atomic write, or a crash during one, leaves a file with this suffix. */
#define ALNUM		"[[:alnum:]]"
#define TEMPORARY	"." ALNUM ALNUM ALNUM ALNUM ALNUM ALNUM

static const char *const patterns[] = {
	RECORD_FILE, RECORD_FILE TEMPORARY, KEPT_FILE TEMPORARY,
	"node-id", "node-id" TEMPORARY, "peers.json.stale",
	"acl-bootstrap-reset", "checkpoint-signature"
};

/* Consul finds its tokens, services and checks by such links, which can dangle. */
static bool
is_link_to_catalog(const char *path)
{
	char	target[PATH_MAX] = "", *expected;
	bool	found;

	if (readlink(path, target, sizeof(target) - 1) == -1)
		return false;
	xasprintf(&expected, "%s/%s", dirs_name(PROC_CATALOGD), path_base(path));
	found = strcmp(target, expected) == 0;
	free(expected);
	return found;
}

static bool
is_beside_catalog(const char *path)
{
	char	*catalog;
	bool	 found;

	xasprintf(&catalog, "%.*s%s", (int)(path_base(path) - path), path,
	    dirs_name(PROC_CATALOGD));
	found = access(catalog, F_OK) == 0;
	free(catalog);
	return found;
}

/* "Config" is no key of a configuration file. */
static bool
is_stored_auto_config(const char *path)
{
	struct stat	 st;
	struct json	*tree;
	char		*text, err[128];
	size_t		 len;
	bool		 found;

	if (stat(path, &st) == -1 || !S_ISREG(st.st_mode) ||
	    (text = file_read(path, KEPT_MAX, &len)) == NULL)
		return false;
	tree = json_parse(text, len, err, sizeof(err));
	found = tree != NULL && json_get(tree, "Config") != NULL;
	json_free(tree);
	explicit_bzero(text, len);
	free(text);
	return found;
}

bool
own_file(const char *path)
{
	const char *name = path_base(path);

	if (is_link_to_catalog(path))
		return true;
	/* Operators give these two names to their own files too. */
	if (strcmp(name, "mdb") == 0)
		return is_beside_catalog(path);
	if (strcmp(name, KEPT_FILE) == 0)
		return is_stored_auto_config(path);
	for (size_t i = 0; i < NELEM(patterns); i++)
		if (fnmatch(patterns[i], name, 0) == 0)
			return true;
	return false;
}
