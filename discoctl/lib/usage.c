/*
 * The help of one command: synopsis, description, examples and options.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "discoctl/lib/ctl.h"
#include "discoctl/lib/installation.h"

#define LINE_WIDTH	79
#define EXAMPLE_INDENT	4
#define OPTION_INDENT	5

/* Prints text with every line indented, and breaks long lines at spaces. */
static void
print_wrapped(const char *help, int indent, FILE *out)
{
	size_t	 width = (size_t)(LINE_WIDTH - indent), len, cut;
	char	*copy = installation_advice(help), *text = copy;

	while (*text != '\0') {
		len = strcspn(text, "\n");
		if (len > width) {
			for (cut = width; cut > 0 && text[cut] != ' '; cut--)
				;
			if (cut > 0)
				len = cut;
		}
		fprintf(out, "%*s%.*s\n", indent, "", (int)len, text);
		text += len + (text[len] != '\0');
	}
	free(copy);
}

/* An example is never wrapped, so that it can be copied. */
static void
print_examples(const char *examples, FILE *out)
{
	size_t	 len;
	char	*copy = installation_advice(examples), *text = copy;

	fprintf(out, "\nExamples:\n");
	while (*text != '\0') {
		len = strcspn(text, "\n");
		fprintf(out, "%*s%.*s\n", EXAMPLE_INDENT, "", (int)len, text);
		text += len + (text[len] != '\0');
	}
	free(copy);
}

static void
print_options(const char *title, const struct opt *o, size_t n, FILE *out)
{
	if (n > 0)
		fprintf(out, "\n%s:\n", title);
	for (; n > 0; n--, o++) {
		fprintf(out, "  -%s%s%s\n", o->name, o->arg == NULL ? "" : "=",
		    o->arg == NULL ? "" : o->arg);
		print_wrapped(o->help, OPTION_INDENT, out);
		if (o->kind == OPT_LIST || o->kind == OPT_PAIRS)
			print_wrapped("Can be repeated.", OPTION_INDENT, out);
		if (o->env != NULL)
			fprintf(out, "%*sEnvironment variable: %s\n",
			    OPTION_INDENT, "", o->env);
	}
}

/* Prints only the names, because most commands have these options. */
static void
name_common_options(const char *prog, const struct opt *o, size_t n, FILE *out)
{
	size_t	column = LINE_WIDTH;

	if (n == 0)
		return;
	fprintf(out, "\nCommon options (see \"%s help options\"):", prog);
	for (; n > 0; n--, o++) {
		size_t	width = strlen(" -") + strlen(o->name);

		if (column + width > LINE_WIDTH) {
			fputs("\n ", out);
			column = 1;
		}
		fprintf(out, " -%s", o->name);
		column += width;
	}
	fputc('\n', out);
}

void
usage_common(FILE *out)
{
	const struct command	any = { .flags = CMD_HTTP | CMD_DC | CMD_NS };
	struct ctl		c = { .cmd = &any };
	struct opt		opts[OPTIONS_MAX];

	fprintf(out, "The help of each command names the common options that "
	    "it accepts.\n");
	print_options("Common options", opts, all_options(&c, NULL, opts), out);
}

void
usage(const struct ctl *c, const struct opt *own, FILE *out)
{
	struct opt	opts[OPTIONS_MAX];
	struct ctl	copy = *c;	/* only names are printed */
	size_t		n = all_options(&copy, own, opts), nown = 0;

	while (own != NULL && own[nown].name != NULL)
		nown++;
	/* -format follows the command's own options, and counts as one. */
	if (c->cmd->flags & CMD_TABLE)
		nown++;
	fprintf(out, "Usage: %s %s %s\n\n", c->prog, c->cmd->name,
	    c->cmd->synopsis);
	print_wrapped(c->cmd->text, 0, out);
	print_examples(c->cmd->examples, out);
	print_options("Options", opts, nown, out);
	name_common_options(c->prog, opts + nown, n - nown, out);
}
