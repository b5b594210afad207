/*
 * The walk through a folder of settings.  See folder.h.
 *
 * The folder may come from a merge request, and its reader may have secrets.
 * So a link counts only if it leads to something visible in the same folder.
 */
#include <sys/stat.h>

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/charset.h"
#include "common/base/file.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/entries/config_entry.h"
#include "common/types/limits.h"
#include "discoctl/apply/folder.h"
#include "discoctl/apply/object.h"
#include "discoctl/lib/file_names.h"

#define FILES_MAX	2000000		/* links can multiply them */
#define DEPTH_MAX	128
#define SECTIONS	"keys, policies, roles, entries and queries"

struct walk {
	struct plan	*plan;
	char		*root;		/* the real path, with a final slash */
	enum item_kind	 kind;
	struct stat	 above[DEPTH_MAX];	/* the open folders */
	size_t		 depth, files, bytes;
	struct strs	 linked;	/* the top-level names that links use */
};

static bool visit(struct walk *, const char *file);

/* Returns the part of a path that follows its section's folder. */
static const char *
in_section(const char *file)
{
	const char	*slash = strchr(file, '/');

	return slash != NULL ? slash + 1 : "";
}

static bool
skip(struct walk *w, const char *file, const char *reason)
{
	plan_skip(w->plan, file, reason);
	strs_add(&w->plan->section[w->kind].skipped, in_section(file));
	return true;
}

static bool
fail_to_read(const struct walk *w, const char *file)
{
	return plan_fail(w->plan, file, "%s", errno == EFBIG ? "the file is "
	    "larger than any agent accepts" : text_strerror(errno));
}

static struct item *
add_item(struct walk *w, const char *file)
{
	struct item	*item = VEC_ADD(&w->plan->section[w->kind].wanted);

	item->file = xstrdup(file);
	return item;
}

/* A name such as db.orig is a backup only beside its original. */
static bool
is_backup(const char *path)
{
	const char	*base = strrchr(path, '/') + 1;
	const char	*dot = strrchr(base, '.');
	char		*original;
	bool		 found;

	if (fnmatch("?*~", base, 0) == 0 || fnmatch("#?*#", base, 0) == 0)
		return true;
	if (!str_equal(dot, ".orig") && !str_equal(dot, ".rej") &&
	    !str_equal(dot, ".bak"))
		return false;
	original = xstrndup(path, (size_t)(dot - path));
	found = access(original, F_OK) == 0;
	free(original);
	return found;
}

/*
 * Returns the length of a file's value.  Editors end every line, so one line of
 * text loses the file's last line end.  An empty second line keeps the first.
 */
static size_t
value_length(const char *data, size_t len)
{
	size_t	line = 0;

	while (line < len &&
	    (data[line] == '\t' || !iscntrl((unsigned char)data[line])))
		line++;
	if (line == len || data[len - 1] != '\n' ||
	    utf8_good(data, line) != line)
		return len;
	for (size_t i = line; i < len; i++)
		if (data[i] != '\n' && (data[i] != '\r' || data[i + 1] != '\n'))
			return len;
	return len - (len >= 2 && data[len - 2] == '\r' ? 2 : 1);
}

static bool
read_key(struct walk *w, const char *file, const char *path)
{
	struct item	*item;
	char		*value;
	size_t		 len;

	if (is_backup(path))
		return skip(w, file, "it is the backup of an editor or a merge");
	if (utf8_good(file, strlen(file)) != strlen(file))
		return plan_fail(w->plan, file, "the name is not valid UTF-8");
	if (!utf8_printable(file))
		return plan_fail(w->plan, file, "the name has a character that "
		    "is not printable, such as a tab or a no-break space");
	if ((value = file_read(path, LIMITS_WRITE_MAX, &len)) == NULL)
		return fail_to_read(w, file);
	item = add_item(w, file);
	item->name = xstrdup(in_section(file));
	item->text = base64_text(value, value_length(value, len));
	free(value);
	return true;
}

/* A checkout on Windows must give the same objects as any other. */
static void
remove_carriage_returns(char *text)
{
	char	*to = text;

	for (; *text != '\0'; text++)
		if (text[0] != '\r' || text[1] != '\n')
			*to++ = *text;
	*to = '\0';
}

static bool
read_object(struct walk *w, const char *file, const char *path)
{
	const char	*base = strrchr(file, '/') + 1;
	const char	*dot = str_or(strrchr(base, '.'), "");
	struct item	*item;
	char		*text, *error;
	unsigned	 odd;

	if (file_name_is_document(base))
		return true;
	if (strcasecmp(dot, ".hcl") != 0 && strcasecmp(dot, ".json") != 0)
		return skip(w, file, "its name does not end in .hcl or .json");
	if ((text = text_read(path, LIMITS_WRITE_MAX, NULL, &odd)) == NULL)
		return fail_to_read(w, file);
	remove_carriage_returns(text);
	item = add_item(w, file);
	item->name = xstrndup(base, (size_t)(dot - base));
	if (odd > 0)
		xasprintf(&error, "line %u: " TEXT_ODD, odd);
	else
		error = object_parse(w->kind, text, item);
	free(text);
	if (error == NULL)
		return true;
	plan_fail(w->plan, file, "%s", error);
	free(error);
	return false;
}

static bool
is_full(const struct walk *w)
{
	return w->files > FILES_MAX || w->bytes > data_max();
}

static int
is_input(const struct dirent *e)
{
	return !file_name_is_incidental(e->d_name);
}

static bool
read_folder(struct walk *w, const char *file, const char *path,
    const struct stat *st)
{
	struct dirent	**list;
	char		 *below;
	int		  n;
	bool		  valid = true;

	for (size_t i = 0; i < w->depth; i++)
		if (w->above[i].st_dev == st->st_dev &&
		    w->above[i].st_ino == st->st_ino)
			return skip(w, file, "the link makes a loop");
	if (w->depth == DEPTH_MAX)
		return plan_fail(w->plan, file, "the folders nest too deeply");
	if ((n = scandir(path, &list, is_input, alphasort)) == -1)
		return fail_to_read(w, file);
	w->above[w->depth++] = *st;
	for (int i = 0; i < n; i++) {
		xasprintf(&below, "%s/%s", file, list[i]->d_name);
		if (list[i]->d_name[0] == '.')
			plan_skip(w->plan, below, "it is hidden");
		else if (!is_full(w) && !visit(w, below))
			valid = false;
		free(below);
		free(list[i]);
	}
	w->depth--;
	free(list);
	return valid;
}

/* Returns why a link is not followed.  Otherwise, st describes its target. */
static const char *
follow(struct walk *w, const char *path, struct stat *st)
{
	char		*real = realpath(path, NULL);
	const char	*refusal = NULL;
	size_t		 len = strlen(w->root);

	if (real == NULL || stat(real, st) == -1)
		refusal = "the link points nowhere";
	else if (strncmp(real, w->root, len) != 0)
		refusal = "the link points out of the folder";
	else if (strstr(real + len - 1, "/.") != NULL)
		refusal = "the link points to a hidden file";
	else {
		real[len + strcspn(real + len, "/")] = '\0';
		if (!strs_has(&w->linked, real + len))
			strs_add(&w->linked, real + len);
	}
	free(real);
	return refusal;
}

static bool
visit_path(struct walk *w, const char *file, const char *path)
{
	const char	*refusal;
	struct stat	 st;

	if (lstat(path, &st) == -1)
		return (errno == ENOENT && w->depth == 0) ||
		    fail_to_read(w, file);
	w->files++;
	if (S_ISLNK(st.st_mode) && (refusal = follow(w, path, &st)) != NULL)
		return skip(w, file, refusal);
	if (S_ISDIR(st.st_mode))
		return read_folder(w, file, path, &st);
	if (w->depth == 0)
		return plan_fail(w->plan, file, "it must be a folder");
	if (!S_ISREG(st.st_mode))
		return skip(w, file, "it is not a regular file");
	if (st.st_size <= (off_t)LIMITS_WRITE_MAX)
		w->bytes += (size_t)st.st_size;
	return w->kind == ITEM_KEY ? read_key(w, file, path) :
	    read_object(w, file, path);
}

static bool
visit(struct walk *w, const char *file)
{
	char	*path;
	bool	 valid;

	xasprintf(&path, "%s%s", w->root, file);
	valid = visit_path(w, file, path);
	free(path);
	return valid;
}

static bool
names_are_unique(struct plan *p, enum item_kind kind)
{
	struct item_vec	*list = &p->section[kind].wanted;
	bool		 unique = true;

	plan_sort(kind, list);
	for (size_t i = 1; i < list->n && kind != ITEM_KEY; i++)
		if (strcasecmp(list->item[i - 1].name, list->item[i].name) == 0)
			unique = plan_fail(p, list->item[i].file, "%s also "
			    "defines the %s %s", list->item[i - 1].file,
			    item_names[kind].noun, list->item[i].name);
	return unique;
}

static bool
is_section(const char *name)
{
	for (enum item_kind kind = 0; kind < ITEM_KINDS; kind++)
		if (strcmp(name, item_names[kind].folder) == 0)
			return true;
	return false;
}

/* Names what is beside the sections, which can be a misspelled one. */
static bool
skip_others(struct walk *w)
{
	struct dirent	**list;
	int		  n = scandir(w->root, &list, NULL, alphasort);

	if (n == -1)
		return fail_to_read(w, "");
	for (int i = 0; i < n; i++) {
		const char	*name = list[i]->d_name;

		if (*name != '.' && !is_section(name) &&
		    !file_name_is_document(name) && !strs_has(&w->linked, name))
			plan_skip(w->plan, name, "only the folders " SECTIONS
			    " are read");
		free(list[i]);
	}
	free(list);
	return true;
}

bool
folder_read(struct plan *p)
{
	struct walk	 w = { .plan = p };
	char		*real = realpath(p->dir, NULL);
	bool		 valid = true;

	if (real == NULL)
		return fail_to_read(&w, "");
	xasprintf(&w.root, "%s%s", real, strcmp(real, "/") == 0 ? "" : "/");
	free(real);
	for (w.kind = 0; w.kind < ITEM_KINDS; w.kind++)
		if (!visit(&w, item_names[w.kind].folder) ||
		    !names_are_unique(p, w.kind))
			valid = false;
	valid = skip_others(&w) && valid;
	strs_clear(&w.linked);
	free(w.root);
	if (is_full(&w))
		return plan_fail(p, "", "the folder has too many files, or too "
		    "much data for this host's memory; split it");
	if (valid && w.files == 0)
		return plan_fail(p, "", "it has none of the folders " SECTIONS);
	return valid;
}

/* Returns why a folder, which ends in one slash, cannot be pruned, or NULL. */
static const char *
add_prune(struct plan *p, const char *folder)
{
	const char	*below = in_section(folder);
	struct section	*s;
	char		*kind;
	bool		 of_kind;

	if (strcmp(folder, "keys/") == 0)
		return "other programs store data there too; name a folder "
		    "below it, such as keys/shop/";
	kind = xstrndup(below, strlen(below) - (*below != '\0'));
	of_kind = config_kind_known(kind);
	free(kind);
	for (enum item_kind k = 0; k < ITEM_KINDS; k++) {
		s = &p->section[k];
		for (size_t i = 0; i < s->wanted.n; i++) {
			if (strncmp(s->wanted.item[i].file, folder,
			    strlen(folder)) != 0)
				continue;
			if (k != ITEM_KEY && *below != '\0' &&
			    (k != ITEM_ENTRY || !of_kind))
				return "name a folder below keys/, or one of "
				    "policies/, roles/, queries/, entries/ "
				    "and entries/KIND/";
			strs_add(&s->prune, below);
			return NULL;
		}
	}
	return "it contains no file; the path is relative to the folder "
	    "that you apply";
}

bool
folder_prune(struct plan *p, const char *path)
{
	const char	*start = path, *refusal;
	char		*folder;
	size_t		 len;

	if (strncmp(start, "./", 2) == 0)
		start += 2;
	for (len = strlen(start); len > 0 && start[len - 1] == '/'; len--)
		continue;
	xasprintf(&folder, "%.*s/", (int)len, start);
	if ((refusal = add_prune(p, folder)) != NULL)
		fprintf(stderr, "Error! Cannot prune \"%s\": %s\n", path,
		    refusal);
	free(folder);
	return refusal == NULL;
}
