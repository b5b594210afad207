/*
 * The entry point of the container image.  As with Consul's image, a container's
 * command can name a program instead of a subcommand.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/image.h"
#include "common/base/util.h"
#include "discoctl/commands.h"
#include "discoctl/entry_point.h"

#define STATUS_CANNOT_RUN	127	/* as in a shell */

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

void
entry_point_exec(char **argv)
{
	const char *slash = strrchr(argv[0], '/');

	if (!image_active() || argv[0][0] == '-' || is_group(argv))
		return;
	execvp(argv[0], argv);
	if (slash == NULL && !is_shell(argv[0]))
		return;
	fprintf(stderr, "cannot run %s: %s; the default image has no shell, "
	    "and the image with the tag \"shell\" has sh and ash\n", argv[0],
	    strerror(errno));
	exit(STATUS_CANNOT_RUN);
}
