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
#include "discoctl/complete_names.h"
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

/* The words after a command's name. */
struct line {
	struct ctl	  ctl;		/* It must be the first member. */
	char		**words;
	size_t		  nwords;
	const char	 *start;	/* the typed part of the current word */
};

/* Returns the option of a word such as "-name" or "--name=value", or NULL. */
static const struct opt *
find_option(const struct opt *opts, size_t n, const char *word)
{
	size_t	len;

	word += word[1] == '-' ? 2 : 1;
	len = strcspn(word, "=");
	for (size_t i = 0; i < n; i++)
		if (strncmp(opts[i].name, word, len) == 0 &&
		    opts[i].name[len] == '\0')
			return &opts[i];
	return NULL;
}

/* Options such as -http-addr and -token decide where the names come from. */
static void
apply_option(const struct opt *o, const char *value)
{
	if (o != NULL && !str_empty(value) &&
	    (o->kind == OPT_STR || o->kind == OPT_SECRET))
		*(const char **)o->value = value;
}

/*
 * Applies the options before the cursor, and counts the arguments.  Returns the
 * option whose value is at the cursor, or NULL.
 */
static const struct opt *
read_words(const struct line *l, const struct opt *opts, size_t n,
    size_t *nargs)
{
	const struct opt	*open = NULL, *o;
	const char		*word, *equals;

	for (size_t i = 0; i < n; i++)
		if (opts[i].env != NULL)
			apply_option(&opts[i], getenv(opts[i].env));
	for (size_t i = 0; i < l->nwords; i++) {
		word = l->words[i];
		if (open != NULL) {
			apply_option(open, word);
			open = NULL;
		} else if (*word != '-')
			(*nargs)++;
		else if ((o = find_option(opts, n, word)) == NULL)
			continue;
		else if ((equals = strchr(word, '=')) != NULL)
			apply_option(o, equals + 1);
		else if (o->kind != OPT_FLAG && o->kind != OPT_TRUTH)
			open = o;
	}
	return open;
}

static void
on_options(struct ctl *c, const struct opt *opts, size_t n)
{
	const struct line	*l = (const struct line *)(void *)c;
	const char		*start = l->start, *equals = strchr(start, '=');
	size_t			 nargs = 0;
	const struct opt	*open = read_words(l, opts, n, &nargs);
	const struct opt	*o = find_option(opts, n, "-node");
	const char		*node = o != NULL && o->kind == OPT_STR ?
				    *(const char **)o->value : NULL;

	if (*start != '-' && open != NULL)
		complete_option_value(c, open->name, node, start);
	else if (*start != '-')
		complete_argument(c, nargs, start);
	else if (equals == NULL) {
		start += start[1] == '-' ? 2 : 1;
		for (size_t i = 0; i < n; i++)
			if (strncmp(opts[i].name, start, strlen(start)) == 0)
				printf("-%s\n", opts[i].name);
	} else if ((open = find_option(opts, n, start)) != NULL)
		complete_option_value(c, open->name, node, equals + 1);
}

/* The command itself knows its options, and passes them to on_options(). */
static void
complete_command(const char *prog, const struct strs *words, const char *start)
{
	struct line	 l = { .ctl = { .prog = prog, .complete = on_options },
			    .start = start };
	int		 n;

	l.ctl.cmd = command_find((int)words->n, words->item, &n);
	if (l.ctl.cmd == NULL || (l.ctl.cmd->flags & CMD_EXEC) != 0)
		return;
	l.words = words->item + n;
	l.nwords = words->n - (size_t)n;
	(void)l.ctl.cmd->run(&l.ctl, 0, NULL);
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
	if (*start != '-')
		next_words(&words, start);
	if (*start == '-' || !help)
		complete_command(prog, &words, start);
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
