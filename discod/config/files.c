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
#include "discod/config/own_files.h"

/* Far above any real one; a device given by mistake must not fill memory. */
#define CONFIG_FILE_MAX (16u << 20)

#define BLANK		" \t\r\n"

/* The texts of pipes.  A start loads several times, and a pipe gives one. */
static struct strmap piped;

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
	if (strspn(text, BLANK) == len)	/* an empty file says nothing */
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

void
sources_settle(struct sources *s)
{
	struct stat st;

	for (size_t i = s->n; i-- > 0;) {
		struct source *src = &s->item[i];
		bool drop = false;

		if (*src->file == '/' && stat(src->file, &st) == 0 &&
		    S_ISREG(st.st_mode)) {
			src->dev = st.st_dev;
			src->ino = st.st_ino;
		}
		for (size_t j = i + 1; src->ino != 0 && j < s->n; j++) {
			if (s->item[j].ino != src->ino ||
			    s->item[j].dev != src->dev)
				continue;
			drop = true;
			if (src->name == FILE_USUAL)
				s->item[j].name = FILE_USUAL;
		}
		if (drop)
			sources_drop(s, i);
	}
}

/* discod closes the descriptors that it was given when it detaches. */
static bool
is_pipe(const char *path)
{
	struct stat st;

	return strcmp(path, "/dev/stdin") == 0 ||
	    strncmp(path, "/dev/fd/", 8) == 0 ||
	    (stat(path, &st) == 0 && S_ISFIFO(st.st_mode));
}

/* A FIFO with a usual name can have a writer that serves each reload. */
static char *
read_text(const char *path, size_t *len, unsigned *odd)
{
	char *text = xstrdup(strmap_get(&piped, path));

	if (text != NULL) {
		*len = strlen(text);
		*odd = 0;
	} else if ((text = text_read(path, CONFIG_FILE_MAX, len, odd)) != NULL &&
	    is_pipe(path) && strlen(text) == *len &&
	    !has_suffix(path, ".json", true) && !has_suffix(path, ".hcl", true))
		strmap_put(&piped, path, text);
	return text;
}

static void
read_file(struct sources *s, const char *path, enum file_name name,
    enum syntax syntax, struct strs *warnings, struct problems *p)
{
	struct json *tree;
	char err[256], *text;
	size_t len;
	unsigned odd;
	bool braced;

	if ((text = read_text(path, &len, &odd)) == NULL) {
		problem(p, path, "cannot read the file: %s",
		    text_strerror(errno));
		return;
	}
	braced = text[strspn(text, BLANK)] == '{';
	if (syntax == SYNTAX_BY_NAME)
		syntax = braced ? SYNTAX_JSON : SYNTAX_HCL;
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
	/* A failed template can leave its comments, but "{}" is intended. */
	if (tree->child == NULL && !braced)
		strs_add(&s->empty, path);
	add(s, path, tree)->name = name;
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
 * Returns SYNTAX_BY_NAME for another extension.  The extension may be in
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
warn_of_skip(const char *path, struct strs *warnings)
{
	warning(warnings, NULL, "skipping file %s, extension must be .hcl or "
	    ".json, or config format must be set", path);
}

/* A device such as /dev/null is only a substitute for a file. */
static void
read_named(struct sources *s, const char *path, const struct strs *paths,
    enum syntax syntax, struct strs *warnings, struct problems *p)
{
	struct stat st;

	if ((syntax = syntax_of(path, true, syntax)) != SYNTAX_BY_NAME)
		read_file(s, path, FILE_USUAL, syntax, warnings, p);
	else if (strmap_get(&piped, path) != NULL)
		read_file(s, path, FILE_OTHER_EXTENSION, syntax, warnings, p);
	else if (stat(path, &st) == -1 ||
	    (!S_ISREG(st.st_mode) && !S_ISFIFO(st.st_mode)))
		warn_of_skip(path, warnings);
	else if (sources_takes_named(path, paths))
		read_file(s, path, FILE_OTHER_EXTENSION, syntax, warnings, p);
	else {
		warn_of_skip(path, warnings);
		strs_add(&s->skipped, path);
	}
}

static void
read_hidden(struct sources *s, const char *path, enum syntax syntax,
    struct strs *warnings, struct problems *p)
{
	struct stat st;

	if (stat(path, &st) == -1)
		return;
	if (S_ISDIR(st.st_mode))
		strs_add(&s->empty, path);
	else if (S_ISREG(st.st_mode) && sources_takes_hidden(path, syntax))
		read_file(s, path, FILE_HIDDEN, syntax_of(path, false, syntax),
		    warnings, p);
}

/* Subdirectories are passed over, as Consul does. */
static void
read_entry(struct sources *s, const char *path, enum syntax syntax,
    struct strs *warnings, struct problems *p)
{
	struct stat st;

	if (stat(path, &st) == -1)
		problem(p, path, "cannot read the file: %s", strerror(errno));
	else if (S_ISDIR(st.st_mode)) {
		strs_add(&s->empty, path);
		if (syntax_of(path, false, SYNTAX_BY_NAME) != SYNTAX_BY_NAME)
			warning(warnings, NULL, "skipping %s, which is a "
			    "directory; Docker creates one if a file to be "
			    "mounted does not exist", path);
	} else if ((syntax = syntax_of(path, false, syntax)) != SYNTAX_BY_NAME)
		read_file(s, path, FILE_USUAL, syntax, warnings, p);
	else
		warn_of_skip(path, warnings);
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
	char *path;
	int i, n;

	if ((n = scandir(dir, &list, NULL, by_bytes)) == -1) {
		problem(p, dir, "cannot read the directory: %s",
		    strerror(errno));
		return;
	}
	for (i = 0; i < n; i++) {
		xasprintf(&path, "%s/%s", dir, list[i]->d_name);
		if (list[i]->d_name[0] == '.')
			read_hidden(s, path, syntax, warnings, p);
		else if (!own_file(path))
			read_entry(s, path, syntax, warnings, p);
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

	memset(s, 0, sizeof(*s));
	for (size_t i = 0; i < paths->n; i++) {
		const char *path = paths->item[i];
		bool known = strmap_get(&piped, path) != NULL;

		/* A shell's wildcard matches these too. */
		if (own_file(path))
			continue;
		if (!known && stat(path, &st) == -1)
			problem(p, NULL, "config: Open failed on %s: %s", path,
			    strerror(errno));
		else if (!known && S_ISDIR(st.st_mode)) {
			strs_add(&s->empty, path);
			read_dir(s, path, syntax, warnings, p);
		} else
			read_named(s, path, paths, syntax, warnings, p);
	}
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
	strs_clear(&s->skipped);
	strs_clear(&s->empty);
	memset(s, 0, sizeof(*s));
}
