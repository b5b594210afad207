/*
 * -autocomplete-install and -autocomplete-uninstall, as guides and provisioning
 * scripts have them: a line in the start-up file of each shell that has one.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "discoctl/complete.h"
#include "discoctl/lib/ctl.h"

#define RC_MAX	(1u << 20)	/* bytes of a start-up file */

/* "@" is the program's path, "%" its name. */
static const struct { const char *file, *line; } shells[] = {
	{ ".bashrc", "complete -C @ %" },
	{ ".zshrc", "autoload -U +X bashcompinit && bashcompinit; "
	    "complete -o nospace -C @ %" },
};

static char *
line_of(const char *form, const char *prog)
{
	struct wbuf	w;
	char		path[4096];
	ssize_t		n = readlink("/proc/self/exe", path, sizeof(path) - 1);

	wb_init(&w, 0);
	if (n == -1)
		return wb_detach_str(&w);
	path[n] = '\0';
	/* The link named consul, where we are called by that. */
	if (strcmp(prog, "consul") == 0 && strrchr(path, '/') != NULL)
		strrchr(path, '/')[1] = '\0';
	for (; *form != '\0'; form++)
		if (*form == '@') {
			wb_str(&w, path);
			if (strcmp(prog, "consul") == 0)
				wb_str(&w, prog);
		} else if (*form == '%')
			wb_str(&w, prog);
		else
			wb_u8(&w, (uint8_t)*form);
	wb_u8(&w, '\n');
	return wb_detach_str(&w);
}

/* Where a whole line stands in a text. */
static char *
find_line(char *text, const char *line)
{
	char	*p = text;

	while ((p = strstr(p, line)) != NULL && p != text && p[-1] != '\n')
		p++;
	return p;
}

static int
change(const char *file, const char *line, bool install)
{
	static char	 text[RC_MAX];
	FILE		*f;
	size_t		 n;
	char		*at;
	bool		 failed;

	if ((f = fopen(file, "r+")) == NULL)
		return -1;
	n = fread(text, 1, sizeof(text) - 1, f);
	text[n] = '\0';
	at = find_line(text, line);
	failed = n == sizeof(text) - 1;
	if (failed || (at != NULL) == install) {
		(void)fclose(f);
		fprintf(stderr, "Error executing CLI: 1 error occurred:\n\t* "
		    "%s %s\n\n\n", failed ? "file too large:" : install ?
		    "already installed in" : "does not installed in", file);
		return 1;
	}
	if (install)
		failed = fprintf(f, "%s%s", n > 0 && text[n - 1] != '\n' ?
		    "\n" : "", line) < 0;
	else {
		memmove(at, at + strlen(line), strlen(at + strlen(line)) + 1);
		n -= strlen(line);
		rewind(f);
		failed = fwrite(text, 1, n, f) != n || fflush(f) != 0 ||
		    ftruncate(fileno(f), (off_t)n) == -1;
	}
	if (fclose(f) != 0 || failed) {
		fprintf(stderr, "Error executing CLI: %s: %s\n", file,
		    strerror(errno));
		return 1;
	}
	return 0;
}

int
autocomplete(const char *prog, bool install)
{
	const char	*home = getenv("HOME");
	char		*line, *file;
	size_t		 i;
	int		 rc = 0;

	for (i = 0; i < NELEM(shells); i++) {
		xasprintf(&file, "%s/%s", str_or(home, ""), shells[i].file);
		line = line_of(shells[i].line, prog);
		if (change(file, line, install) == 1)
			rc = 1;
		free(line);
		free(file);
	}
	return rc;
}
