/*
 * The systemd units that "discoctl manual" prints.  See unit_file.h.
 */
#include <sys/auxv.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/path.h"
#include "common/base/util.h"
#include "discoctl/cmd/unit_file.h"

/* These need no quoting in a unit. */
#define PATH_CHARS	"abcdefghijklmnopqrstuvwxyz" \
			"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.+/"

/* How the files in systemd/ run a program, and the arguments that replace it. */
static const struct invocation {
	const char *text, *arguments;
} invocations[] = {
	{ "discod -service -f", "agent -service" },
	{ "discod -n", "agent -n" },
	{ "/usr/bin/consul agent", "agent" },
	{ "/usr/bin/discoctl watch", "watch" }
};

/*
 * Returns this program's absolute path, which the caller frees, or NULL.  A link
 * keeps its name, because the name selects how the program behaves.
 */
static char *
own_path(void)
{
	char *called = xstrdup((const char *)getauxval(AT_EXECFN));
	char *parent, *dir, *path = NULL;

	if (called == NULL || *called == '/')
		return called;
	parent = file_dir_of(called);
	if ((dir = realpath(parent, NULL)) != NULL)
		xasprintf(&path, "%s/%s", dir, path_base(called));
	free(dir);
	free(parent);
	free(called);
	return path;
}

static const struct invocation *
invocation_at(const char *at)
{
	for (size_t i = 0; i < NELEM(invocations); i++)
		if (strncmp(at, invocations[i].text,
		    strlen(invocations[i].text)) == 0)
			return &invocations[i];
	return NULL;
}

int
unit_file_print(const char *prog, const char *name, const char *text)
{
	const char *own = strcmp(prog, "consul") == 0 ? "consul.service" :
	    "disco.service";
	const struct invocation *found;
	char *path;

	/* The units named disco-* serve both programs. */
	if (strchr(name, '-') == NULL && strcmp(name, own) != 0) {
		fprintf(stderr, "%s is for a program with another name; use "
		    "%s\n", name, own);
		return 1;
	}
	path = own_path();
	if (path == NULL || path[strspn(path, PATH_CHARS)] != '\0') {
		fprintf(stderr, "Cannot put this program's path into a unit; "
		    "move it to a directory such as /usr/local/bin\n");
		free(path);
		return 1;
	}
	while (*text != '\0')
		if ((found = invocation_at(text)) != NULL) {
			printf("%s %s", path, found->arguments);
			text += strlen(found->text);
		} else
			putchar(*text++);
	free(path);
	return 0;
}
