/*
 * The entry point of the container image.  As with Consul's image, a container's
 * command can name a program instead of a subcommand.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/image.h"
#include "common/base/mounts.h"
#include "common/base/util.h"
#include "discoctl/commands.h"
#include "discoctl/entry_point.h"

#define STATUS_CANNOT_RUN	127	/* as in a shell */
#define DEFAULT_COMMAND		"default-agent"	/* see mk/image */

static bool
is_shell(const char *name)
{
	return strcmp(name, "sh") == 0 || strcmp(name, "ash") == 0 ||
	    strcmp(name, "bash") == 0;
}

/* A derived image may have a program with the name of a group, such as "kv". */
static bool
is_group(char **argv)
{
	struct strs	next = { 0 };
	bool		found;

	command_next_words(1, argv, &next);
	found = next.n > 0;
	strs_clear(&next);
	return found;
}

/* A directory that cannot be read may have files. */
static bool
is_empty(const char *path)
{
	const struct dirent	*entry;
	DIR			*dir = opendir(path);
	bool			 empty = true;

	if (dir == NULL)
		return errno == ENOENT;
	while (empty && (entry = readdir(dir)) != NULL)
		empty = strcmp(entry->d_name, ".") == 0 ||
		    strcmp(entry->d_name, "..") == 0;
	closedir(dir);
	return empty;
}

/* The engine makes an anonymous volume because the image declares one. */
static bool
has_mount(void)
{
	char	*table = mounts_read();
	bool	 declared, found;

	if (table == NULL)
		return true;
	declared = image_is_consul() &&
	    mounts_kind(table, "/consul/data") == MOUNT_ANONYMOUS;
	found = mounts_count(table, "/consul") > (declared ? 1 : 0) ||
	    (image_is_consul() && mounts_count(table, "/data") > 0);
	free(table);
	return found;
}

/* Returns true if the container has no configuration, data or volume for them. */
static bool
is_unconfigured(void)
{
	static const char *const	 variables[] = {
		"CONSUL_LOCAL_CONFIG", "CONSUL_CONFIG_DIR", "CONSUL_DATA_DIR",
		"CONSUL_CLIENT", "CONSUL_CLIENT_INTERFACE",
		"CREDENTIALS_DIRECTORY"
	};

	for (size_t i = 0; i < NELEM(variables); i++)
		if (!str_empty(getenv(variables[i])))
			return false;
	return !has_mount() && is_empty("/consul/config") &&
	    is_empty("/consul/data") && is_empty("/data");
}

static void
exec_default_agent(void)
{
	if (is_unconfigured()) {
		fprintf(stderr, "Warning: the container has no command and no "
		    "configuration, so it starts a development server, which "
		    "has no access control and loses its data when it stops\n");
		execlp("consul", "consul", "agent", "-dev", "-client=0.0.0.0",
		    (char *)NULL);
	} else if (image_is_consul())
		execlp("consul", "consul", "agent", (char *)NULL);
	else
		execlp("consul", "consul", "agent", "-data-dir", "/data",
		    (char *)NULL);
	fprintf(stderr, "cannot run consul: %s; add its directory to PATH\n",
	    strerror(errno));
	exit(STATUS_CANNOT_RUN);
}

void
entry_point_exec(char **argv)
{
	const char *slash = strrchr(argv[0], '/');

	if (!image_active() || argv[0][0] == '-' || is_group(argv))
		return;
	if (strcmp(argv[0], DEFAULT_COMMAND) == 0)
		exec_default_agent();
	execvp(argv[0], argv);
	if (slash == NULL && !is_shell(argv[0]))
		return;
	fprintf(stderr, "cannot run %s: %s; the default image has no shell, "
	    "and the image with the tag \"shell\" has sh and ash\n", argv[0],
	    strerror(errno));
	exit(STATUS_CANNOT_RUN);
}
