/*
 * Entries of a configuration directory that are not read, although they look
 * as if they were meant to be.  Certificates, scripts and backup copies often
 * share the directory, and are not reported.
 */
#include <sys/stat.h>

#include <dirent.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/charset.h"
#include "common/base/util.h"
#include "common/codec/hcl.h"
#include "discod/config/config_int.h"

#define PEEK_MAX	65536

static const char *const set_aside[] = {
	"*~", "#*#", "*.bak", "*.backup", "*.old", "*.orig", "*.save", "*.tmp",
	"*.off", "*disabled", "*available", "*.dist", "*.sample", "*.example",
	"*.tmpl", "*.ctmpl", "*.env", "*.dpkg-*", "*.ucf-*", "*.rpm*"
};
static const char *const configuration[] = {
	"*.json*", "*.hcl*", "*.conf", "*.cfg", "*.yaml", "*.yml", "*.toml"
};

static bool
matches(const char *name, const char *const *patterns, size_t n)
{
	while (n-- > 0)
		if (fnmatch(patterns[n], name, FNM_CASEFOLD) == 0)
			return true;
	return false;
}

/* HCL's parser also reads JSON. */
static bool
defines_service_or_check(const char *path)
{
	static const char *const keys[] = {
		"service", "services", "check", "checks"
	};
	struct json	*tree = NULL;
	char		*text, err[128];
	size_t		 len, i;
	bool		 found = false;

	if ((text = text_read(path, PEEK_MAX, &len, NULL)) != NULL)
		tree = hcl_parse(text, len, err, sizeof(err));
	for (i = 0; tree != NULL && i < NELEM(keys); i++)
		found |= json_get(tree, keys[i]) != NULL;
	json_free(tree);
	free(text);
	return found;
}

static bool
was_read(const struct stat *st, const struct sources *s)
{
	size_t	i;

	for (i = 0; i < s->n; i++)
		if (s->item[i].dev == st->st_dev && s->item[i].ino == st->st_ino)
			return true;
	return false;
}

/*
 * In a subdirectory, only a definition counts, because that may be a data
 * directory with JSON files of its own.
 */
static bool
seems_meant(const char *path, const char *name, bool nested)
{
	if (matches(name, set_aside, NELEM(set_aside)))
		return false;
	if (matches(name, configuration, NELEM(configuration)))
		return !nested || defines_service_or_check(path);
	return !nested && defines_service_or_check(path);
}

/*
 * Adds the files of a directory to unread, and its subdirectories to dirs.  For
 * a subdirectory, dirs is NULL.
 */
static void
scan(const char *dir, const struct sources *s, struct strs *unread,
    struct strs *dirs)
{
	const struct dirent	*e;
	struct stat		 st;
	DIR			*d;
	char			*path;

	if ((d = opendir(dir)) == NULL)
		return;
	while ((e = readdir(d)) != NULL) {
		xasprintf(&path, "%s/%s", dir, e->d_name);
		if (e->d_name[0] == '.' || stat(path, &st) == -1)
			st.st_mode = 0;
		if (S_ISDIR(st.st_mode) && dirs != NULL &&
		    !matches(e->d_name, set_aside, NELEM(set_aside)))
			strs_add(dirs, path);
		else if (S_ISREG(st.st_mode) && !was_read(&st, s) &&
		    seems_meant(path, e->d_name, dirs == NULL))
			strs_add(unread, path);
		free(path);
	}
	closedir(d);
}

void
sources_unread(const struct sources *s, const struct strs *paths,
    struct strs *unread)
{
	struct strs	dirs = { 0 };
	size_t		i;

	for (i = 0; i < paths->n; i++)
		scan(paths->item[i], s, unread, &dirs);
	for (i = 0; i < dirs.n; i++)
		scan(dirs.item[i], s, unread, NULL);
	strs_clear(&dirs);
}
