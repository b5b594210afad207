/*
 * Configuration files and directories, read into trees.  JSON and HCL give the
 * same tree; nothing after this knows which it was.
 */
#include <sys/stat.h>
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/codec/hcl.h"
#include "common/codec/hcl_parse.h"
#include "common/base/charset.h"
#include "common/base/util.h"
#include "discod/config/config_int.h"

/* Far above any real one; a device given by mistake must not fill memory. */
#define CONFIG_FILE_MAX (16u << 20)

static bool
has_suffix(const char *name, const char *suffix, bool any_case)
{
	size_t n = strlen(name), m = strlen(suffix);

	return n > m && (any_case ? strcasecmp : strcmp)(name + n - m,
	    suffix) == 0;
}

static struct json *
parse(const char *text, size_t len, enum syntax syntax, char *err,
    size_t errlen)
{
	struct json *tree;

	if (syntax == SYNTAX_HCL) {
		tree = hcl_parse(text, len, err, errlen);
		if (tree != NULL)
			hcl_as_lists(tree, hcl_config_lists);
		return tree;
	}
	if (strspn(text, " \t\r\n") == len)	/* an empty file says nothing */
		return json_parse("{}", 2, err, errlen);
	return json_parse(text, len, err, errlen);
}

static struct source *
add(struct sources *s, const char *file, struct json *tree)
{
	struct source *src;

	s->item = xreallocarray(s->item, s->n + 1, sizeof(*s->item));
	src = &s->item[s->n++];
	memset(src, 0, sizeof(*src));
	src->file = xstrdup(file);
	src->tree = tree;
	return src;
}

void
sources_drop(struct sources *s, size_t i)
{
	free(s->item[i].file);
	json_free(s->item[i].tree);
	s->n--;
	memmove(&s->item[i], &s->item[i + 1], (s->n - i) * sizeof(*s->item));
}

static void
add_file(struct sources *s, const char *path, struct json *tree)
{
	struct source *src;
	struct stat st;
	size_t i;

	if (stat(path, &st) == -1 || !S_ISREG(st.st_mode)) {
		add(s, path, tree);
		return;
	}
	for (i = 0; i < s->n; i++)
		if (s->item[i].ino == st.st_ino && s->item[i].dev == st.st_dev) {
			sources_drop(s, i);
			break;
		}
	src = add(s, path, tree);
	src->dev = st.st_dev;
	src->ino = st.st_ino;
}

static void
read_file(struct sources *s, const char *path, enum syntax syntax,
    struct strs *warnings, struct problems *p)
{
	char err[256], *text;
	struct json *tree;
	size_t len;
	unsigned odd;

	if ((text = text_read(path, CONFIG_FILE_MAX, &len, &odd)) == NULL) {
		problem(p, path, "cannot read the file: %s", text_strerror(errno));
		return;
	}
	if (odd > 0)
		warning(warnings, path, "line %u: " TEXT_ODD, odd);
	if (syntax == SYNTAX_HCL && hcl_lone_return(text) > 0)
		warning(warnings, path, "line %u: " HCL_LONE_RETURN,
		    hcl_lone_return(text));
	tree = parse(text, len, syntax, err, sizeof(err));
	free(text);
	if (tree == NULL) {
		problem(p, path, "invalid %s: %s%s", syntax == SYNTAX_HCL ?
		    "HCL" : "JSON", err, odd > 0 ? "; " TEXT_ODD : "");
		return;
	}
	add_file(s, path, tree);
}

void
sources_insert(struct sources *s, size_t at, const char *text,
    enum syntax syntax, const char *where, struct problems *p)
{
	char err[256];
	struct json *tree = parse(text, strlen(text), syntax, err, sizeof(err));
	struct source added;

	if (tree == NULL) {
		problem(p, where, "invalid %s: %s", syntax == SYNTAX_HCL ?
		    "HCL" : "JSON", err);
		return;
	}
	added = *add(s, where, tree);
	memmove(&s->item[at + 1], &s->item[at],
	    (s->n - 1 - at) * sizeof(*s->item));
	s->item[at] = added;
}

/*
 * Returns SYNTAX_BY_NAME for a file that is skipped.  The extension may be in
 * capitals only if an option names the file, as in Consul.
 */
static enum syntax
syntax_of(const char *path, bool named, enum syntax syntax)
{
	if (syntax == SYNTAX_BY_NAME && has_suffix(path, ".json", named))
		return SYNTAX_JSON;
	if (syntax == SYNTAX_BY_NAME && has_suffix(path, ".hcl", named))
		return SYNTAX_HCL;
	return syntax;
}

static void
consider(struct sources *s, const char *path, bool named, enum syntax syntax,
    struct strs *warnings, struct problems *p)
{
	if ((syntax = syntax_of(path, named, syntax)) != SYNTAX_BY_NAME)
		read_file(s, path, syntax, warnings, p);
	else
		warning(warnings, NULL, "skipping file %s, extension must be "
		    ".hcl or .json, or config format must be set", path);
}

static int
not_hidden(const struct dirent *d)
{
	return d->d_name[0] != '.';
}

static int
by_bytes(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static void
read_dir(struct sources *s, const char *dir, enum syntax syntax,
    struct strs *warnings, struct problems *p)
{
	struct dirent **list;
	struct stat st;
	char *path;
	int i, n;

	if ((n = scandir(dir, &list, not_hidden, by_bytes)) == -1) {
		problem(p, dir, "cannot read the directory: %s",
		    strerror(errno));
		return;
	}
	for (i = 0; i < n; i++) {
		xasprintf(&path, "%s/%s", dir, list[i]->d_name);
		/* Sub-directories are passed over, as Consul does. */
		if (stat(path, &st) == -1)
			problem(p, path, "cannot read the file: %s",
			    strerror(errno));
		else if (!S_ISDIR(st.st_mode))
			consider(s, path, false, syntax, warnings, p);
		else if (has_suffix(path, ".json", false) ||
		    has_suffix(path, ".hcl", false))
			warning(warnings, NULL, "skipping %s, which is a "
			    "directory; Docker creates one if a file to be "
			    "mounted does not exist", path);
		free(path);
		free(list[i]);
	}
	free(list);
}

void
sources_read(struct sources *s, const struct strs *paths, enum syntax syntax,
    struct strs *warnings, struct problems *p)
{
	struct stat st;
	size_t i;

	memset(s, 0, sizeof(*s));
	for (i = 0; i < paths->n; i++) {
		if (stat(paths->item[i], &st) == -1)
			problem(p, NULL, "config: Open failed on %s: %s",
			    paths->item[i], strerror(errno));
		else if (S_ISDIR(st.st_mode))
			read_dir(s, paths->item[i], syntax, warnings, p);
		else
			consider(s, paths->item[i], true, syntax, warnings, p);
	}
}

/* A device such as /dev/null only stands in for a file. */
void
sources_skipped(const struct strs *paths, enum syntax syntax, struct strs *files)
{
	struct stat st;

	for (size_t i = 0; i < paths->n; i++)
		if (syntax_of(paths->item[i], true, syntax) == SYNTAX_BY_NAME &&
		    stat(paths->item[i], &st) == 0 &&
		    (S_ISREG(st.st_mode) || S_ISFIFO(st.st_mode)))
			strs_add(files, paths->item[i]);
}

/*
 * Returns true if the paths name a file and all the others in its directory.  A
 * shell's wildcard does that, and also matches certificates and consul.env.
 */
static bool
is_from_wildcard(const char *file, const struct strs *paths)
{
	const char *slash = strrchr(file, '/');
	size_t len = slash == NULL ? 0 : (size_t)(slash - file) + 1;
	char *dir = xstrndup(file, len);
	struct dirent **list = NULL;
	int n = scandir(*dir == '\0' ? "." : dir, &list, not_hidden, NULL);
	bool all = n > 1;
	char *path;

	for (int i = 0; i < n; i++) {
		xasprintf(&path, "%s%s", dir, list[i]->d_name);
		all = all && strs_has(paths, path);
		free(path);
		free(list[i]);
	}
	free(list);
	free(dir);
	return all;
}

void
sources_check_skipped(const struct strs *files, const struct strs *paths,
    struct problems *p)
{
	struct sources parsed = { 0 };

	for (size_t i = 0; i < files->n; i++) {
		const char *path = files->item[i];
		char *text;

		if (is_from_wildcard(path, paths) ||
		    has_suffix(path, ".pem", true) ||
		    has_suffix(path, ".crt", true) ||
		    has_suffix(path, ".key", true) ||
		    has_suffix(path, ".env", true))
			continue;
		text = text_read(path, CONFIG_FILE_MAX, NULL, NULL);
		if (text == NULL)
			problem(p, path, "cannot read the file: %s",
			    text_strerror(errno));
		else
			sources_insert(&parsed, 0, text,
			    text[strspn(text, " \t\r\n")] == '{' ? SYNTAX_JSON :
			    SYNTAX_HCL, path, p);
		free(text);
	}
	sources_clear(&parsed);
}

void
sources_clear(struct sources *s)
{
	size_t i;

	for (i = 0; i < s->n; i++) {
		free(s->item[i].file);
		json_free(s->item[i].tree);
	}
	free(s->item);
	memset(s, 0, sizeof(*s));
}
