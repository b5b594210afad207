/*
 * The lists of commands, and the "help" command.  The help of a single command
 * is printed by usage() in lib/usage.c.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/commands.h"
#include "discoctl/help.h"
#include "discoctl/lib/spelling.h"

#define NAME_WIDTH	24	/* minimum, in columns */

static const char *const task_titles[] = {
	[TASK_DIAGNOSE] = "Monitor and diagnose",
	[TASK_SERVICES] = "Register and find services",
	[TASK_KEYS] = "Use keys, locks and events",
	[TASK_SECURE] = "Secure a cluster",
	[TASK_MESH] = "Run the service mesh",
	[TASK_MIGRATE] = "Migrate",
	[TASK_AGENT] = "Run an agent and manage membership",
	[TASK_SERVERS] = "Back up and manage the servers",
	[TASK_ACCESS] = "Control access",
	[TASK_OTHER] = "Other commands",
};

/* These come first, in this order, and again under their tasks. */
static const char *const everyday[] = {
	"members", "catalog services", "services install", "health", "maint",
	"doctor", "why", "history", "kv get", "kv put", "reload",
	"snapshot save"
};

/* Is there a command of several words that starts with these? */
static bool
is_group(const char *words)
{
	size_t	i, n = strlen(words);

	for (i = 0; i < ncommands; i++)
		if (strncmp(commands[i].name, words, n) == 0 &&
		    commands[i].name[n] == ' ')
			return true;
	return false;
}

/* Is it one of many that a row without a function stands for? */
static bool
stands_below(const struct command *cmd)
{
	size_t	i, n;

	for (i = 0; i < ncommands; i++) {
		n = strlen(commands[i].name);
		if (commands[i].run == NULL &&
		    strncmp(commands[i].name, cmd->name, n) == 0 &&
		    cmd->name[n] == ' ')
			return true;
	}
	return false;
}

/*
 * Returns the group that argv begins with, such as "operator raft", or NULL.
 * Stores the number of words in its name.
 */
static char *
group_of(int argc, char **argv, int *words)
{
	char	*group = NULL, *longer;
	int	 i;

	for (i = 0; i < argc; i++) {
		xasprintf(&longer, "%s%s%s", group == NULL ? "" : group,
		    group == NULL ? "" : " ", argv[i]);
		if (!is_group(longer)) {
			free(longer);
			break;
		}
		free(group);
		group = longer;
	}
	*words = i;
	return group;
}

/* Returns the width of the name column under one heading. */
static int
name_width(enum command_task task)
{
	size_t	i, width = NAME_WIDTH;

	for (i = 0; i < ncommands; i++)
		if (commands[i].task == task && !stands_below(&commands[i]) &&
		    strlen(commands[i].name) > width)
			width = strlen(commands[i].name);
	return (int)width;
}

static void
list_everyday(const char *prog, FILE *out)
{
	const struct command	*cmd;

	fprintf(out, "Usage: %s [--version] [--help] <command> [<args>]\n\n"
	    "Everyday commands:\n", prog);
	for (size_t i = 0; i < NELEM(everyday); i++)
		for (cmd = commands; cmd < commands + ncommands; cmd++)
			if (strcmp(cmd->name, everyday[i]) == 0)
				fprintf(out, "    %-*s  %s\n", NAME_WIDTH,
				    cmd->name, cmd->summary);
}

void
help_short(const char *prog)
{
	list_everyday(prog, stderr);
	fprintf(stderr, "\nRun \"%s -help\" to list all commands.\n"
	    "Run \"%s help COMMAND\" for a command's options and examples.\n",
	    prog, prog);
}

void
help_list(const char *prog, FILE *out)
{
	const struct command	*cmd;

	list_everyday(prog, out);
	for (cmd = commands; cmd < commands + ncommands; cmd++) {
		if (cmd == commands || cmd->task != cmd[-1].task)
			fprintf(out, "\n%s:\n", task_titles[cmd->task]);
		if (!stands_below(cmd))
			fprintf(out, "    %-*s  %s\n", name_width(cmd->task),
			    cmd->name, cmd->summary);
	}
	fprintf(out, "\nRun \"%s help COMMAND\" for a command's options and "
	    "examples.\n", prog);
}

static void
list_group(const char *prog, const char *group, FILE *out)
{
	const struct command	*cmd;
	size_t			 n = strlen(group);

	fprintf(out, "Usage: %s %s <subcommand> [options] [args]\n\n"
	    "Subcommands:\n", prog, group);
	for (cmd = commands; cmd < commands + ncommands; cmd++)
		if (strncmp(cmd->name, group, n) == 0 && cmd->name[n] == ' ')
			fprintf(out, "    %-*s  %s\n", NAME_WIDTH,
			    cmd->name + n + 1, cmd->summary);
	fprintf(out, "\nRun \"%s help %s SUBCOMMAND\" for options and "
	    "examples.\n", prog, group);
}

/* Rejects argv[n], and prints the nearest command or how to list them. */
static void
suggest(const char *prog, const char *group, int n, char **argv)
{
	struct strs	 words = { 0 };
	const char	*nearest, *space = n == 0 ? "" : " ";

	command_next_words(n, argv, &words);
	if (n == 0)
		strs_add(&words, "help");
	nearest = spelling_nearest(argv[n], (const char *const *)words.item,
	    words.n);
	fprintf(stderr, "%s: unknown command: %s%s%s\n", prog, group, space,
	    argv[n]);
	if (nearest != NULL)
		fprintf(stderr, "Did you mean \"%s %s%s%s\"?\n", prog, group,
		    space, nearest);
	else
		fprintf(stderr, "Run \"%s %s%s-help\" to list the commands.\n",
		    prog, group, space);
	strs_clear(&words);
}

int
help_partial(const struct ctl *c, int argc, char **argv, bool asked)
{
	int	 words, status = STATUS_NO_COMMAND;
	char	*group = group_of(argc, argv, &words);

	if (group != NULL)
		status = asked ? 0 : 1;
	if (advice_wanted(c) &&
	    (group == NULL || (words < argc && argv[words][0] != '-')))
		suggest(c->prog, str_or(group, ""), words, argv);
	else if (group != NULL)
		list_group(c->prog, group, asked ? stdout : stderr);
	else
		help_short(c->prog);
	free(group);
	return status;
}

int
help_command(struct ctl *c, int argc, char **argv)
{
	char	 option[] = "-h", *args[] = { option, NULL };
	int	 words;

	if (strcmp(argv[0], "options") == 0) {
		usage_common(stdout);
		return 0;
	}
	if ((c->cmd = command_find(argc, argv, &words)) == NULL)
		return help_partial(c, argc, argv, true);
	/* The other program lists its options, but has no example for us. */
	if (c->cmd->flags & CMD_EXEC) {
		usage(c, NULL, stdout);
		putchar('\n');
		fflush(stdout);
	}
	return c->cmd->run(c, 1, args);
}
