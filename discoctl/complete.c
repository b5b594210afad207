/*
 * Completion in shells, by the way of Consul's command: the shell runs us with
 * the line so far in COMP_LINE, and we print what may stand there, a line each.
 * The command `completion` prints what the shell has to be told.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/commands.h"
#include "discoctl/complete.h"
#include "discoctl/lib/ctl.h"

/* The next word of each command that goes on as the words so far do. */
static void
next_words(const struct strs *words, const char *start)
{
	struct strs	next = { 0 };

	command_next_words((int)words->n, words->item, &next);
	for (size_t i = 0; i < next.n; i++)
		if (strncmp(next.item[i], start, strlen(start)) == 0)
			printf("%s\n", next.item[i]);
	strs_clear(&next);
}

/* The command itself knows its options: options() prints them. */
static void
its_options(const char *prog, const struct strs *words, const char *start)
{
	struct ctl	 c = { .prog = prog, .complete = start };
	int		 n;

	c.cmd = command_find((int)words->n, words->item, &n);
	if (c.cmd != NULL && !(c.cmd->flags & CMD_EXEC))
		(void)c.cmd->run(&c, 0, NULL);
}

bool
complete_line(const char *prog)
{
	const char	*env = getenv("COMP_LINE"), *start;
	struct strs	 words = { 0 };
	char		*line, *rest, *word, *last = NULL;
	bool		 open, help = false;

	if (env == NULL)
		return false;
	rest = line = xstrdup(env + strspn(env, " "));
	open = *env != '\0' && env[strlen(env) - 1] != ' ';
	(void)strsep(&rest, " ");		/* the program */
	while (rest != NULL && (word = strsep(&rest, " ")) != NULL) {
		if (*word == '\0')
			continue;
		if (rest == NULL && open)
			last = word;
		else if (words.n == 0 && strcmp(word, "help") == 0)
			help = true;	/* a command's name follows */
		else
			strs_add(&words, word);
	}
	start = last == NULL ? "" : last;
	if (*start == '-')
		its_options(prog, &words, start);
	else
		next_words(&words, start);
	if (words.n == 0 && !help && strncmp("help", start, strlen(start)) == 0)
		printf("help\n");
	strs_clear(&words);
	free(line);
	return true;
}

/* ---- what shells are told ---- */

/* @ stands for our name. */
static const struct { const char *shell, *text; } scripts[] = {
	{ "bash", "complete -C @ @\n" },
	{ "zsh", "autoload -U +X bashcompinit && bashcompinit\n"
	    "complete -o nospace -C @ @\n" },
	{ "fish", "function __complete_@\n"
	    "    set -lx COMP_LINE (commandline -cp)\n"
	    "    test -z (commandline -ct); and set COMP_LINE \"$COMP_LINE \"\n"
	    "    @\n"
	    "end\n"
	    "complete -f -c @ -a \"(__complete_@)\"\n" },
};

int
cmd_completion(struct ctl *c, int argc, char **argv)
{
	const char	*p;
	size_t		 i;
	int		 a, rc;

	if ((a = options(c, NULL, argc, argv, &rc)) == -1)
		return rc;
	for (i = 0; i < NELEM(scripts); i++)
		if (argc == a + 1 && strcmp(argv[a], scripts[i].shell) == 0)
			break;
	if (i == NELEM(scripts)) {
		fprintf(stderr, "Specify a shell: bash, zsh or fish\n");
		return 1;
	}
	for (p = scripts[i].text; *p != '\0'; p++)
		if (*p == '@')
			fputs(c->prog, stdout);
		else
			putchar(*p);
	return 0;
}
