/*
 * The table of commands, with their help texts, in the order in which the help
 * lists them.  A row without a function stands in the main list for all
 * commands whose names begin with its name.  The rows of each task are in a
 * file of their own.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/acl/cmd.h"
#include "discoctl/apply/cmd.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/commands.h"
#include "discoctl/complete.h"
#include "discoctl/doctor/cmd.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/proxy/cmd.h"
#include "discoctl/setup/cmd.h"
#include "discoctl/why/cmd.h"

const struct command commands[] = {
#include "discoctl/commands/diagnose.def"
#include "discoctl/commands/services.def"
#include "discoctl/commands/keys.def"
#include "discoctl/commands/secure.def"
#include "discoctl/commands/mesh.def"
#include "discoctl/commands/migrate.def"
#include "discoctl/commands/agent.def"
#include "discoctl/commands/servers.def"
#include "discoctl/commands/access.def"
#include "discoctl/commands/other.def"
};

const size_t ncommands = NELEM(commands);

/* Returns the number of words in name if argv begins with them, otherwise 0. */
static int
words_match(const char *name, int argc, char **argv)
{
	const char	*p = name;
	size_t		 n;
	int		 words = 0;

	while (*p != '\0') {
		n = strcspn(p, " ");
		if (words >= argc || strlen(argv[words]) != n ||
		    strncmp(argv[words], p, n) != 0)
			return 0;
		words++;
		p += n + (p[n] == ' ');
	}
	return words;
}

const struct command *
command_find(int argc, char **argv, int *words)
{
	size_t	i;

	for (i = 0; i < ncommands; i++)
		if (commands[i].run != NULL &&
		    (*words = words_match(commands[i].name, argc, argv)) > 0)
			return &commands[i];
	return NULL;
}

void
command_next_words(int argc, char **argv, struct strs *out)
{
	const char	*rest;
	char		*word;
	size_t		 n;
	int		 a;

	for (size_t i = 0; i < ncommands; i++) {
		rest = commands[i].name;
		for (a = 0; a < argc; a++) {
			n = strlen(argv[a]);
			if (strncmp(rest, argv[a], n) != 0 || rest[n] != ' ')
				break;
			rest += n + 1;
		}
		if (a < argc)
			continue;
		word = xstrndup(rest, strcspn(rest, " "));
		if (!strs_has(out, word))
			strs_add(out, word);
		free(word);
	}
}
