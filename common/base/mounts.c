/*
 * The mounts of a container.  See mounts.h, and proc(5) for the format.
 */
#include "common/base/mounts.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* Without this choice, the header warns about two functions that are unused. */
#define LIBBSD_OPENBSD_VIS
#include <bsd/vis.h>

#include "common/base/file.h"
#include "common/base/util.h"

#define TABLE_BYTES_MAX		(16u << 20)
#define VOLUME_ID_DIGITS	64

struct mount_line {
	char	*root;		/* the directory within its file system */
	char	*point;
	char	*rest;		/* the options, the type and the source */
};

char *
mounts_read(void)
{
	return file_read("/proc/self/mountinfo", TABLE_BYTES_MAX, NULL);
}

/* Splits the next complete line in place.  Returns false at the end. */
static bool
next_line(char **text, struct mount_line *m)
{
	while ((m->rest = strsep(text, "\n")) != NULL) {
		for (int field = 0; field < 4; field++)
			m->root = strsep(&m->rest, " ");
		m->point = strsep(&m->rest, " ");
		if (m->rest != NULL) {
			/* White space and backslashes are in octal. */
			(void)strunvis(m->point, m->point);
			return true;
		}
	}
	return false;
}

/* The directory "/" contains only itself. */
static bool
contains(const char *dir, const char *path)
{
	size_t	n = strlen(dir);

	return strncmp(path, dir, n) == 0 &&
	    (path[n] == '\0' || path[n] == '/');
}

/* Docker and Podman add "/_data" to the volume's ID, and containerd does not. */
static bool
is_anonymous(const char *root)
{
	while ((root = strchr(root, '/')) != NULL) {
		size_t	n = strspn(++root, "0123456789abcdef");

		if (n == VOLUME_ID_DIGITS &&
		    (root[n] == '\0' || strcmp(root + n, "/_data") == 0))
			return true;
	}
	return false;
}

static enum mount_kind
kind_of(const struct mount_line *m)
{
	if (is_anonymous(m->root))
		return MOUNT_ANONYMOUS;
	/* A directory of the host's tmpfs outlasts the container. */
	if ((strstr(m->rest, " - tmpfs ") != NULL && str_equal(m->root, "/")) ||
	    strstr(m->root, "/kubernetes.io~empty-dir/") != NULL)
		return MOUNT_TEMPORARY;
	return MOUNT_LASTING;
}

enum mount_kind
mounts_kind(const char *table, const char *path)
{
	struct mount_line	 m;
	enum mount_kind		 kind = MOUNT_NONE;
	char			*copy = xstrdup(table), *text = copy;
	size_t			 longest = 0;

	while (next_line(&text, &m))
		if (contains(m.point, path) && strlen(m.point) >= longest) {
			longest = strlen(m.point);
			kind = kind_of(&m);
		}
	free(copy);
	return kind;
}

size_t
mounts_count(const char *table, const char *dir)
{
	struct mount_line	 m;
	char			*copy = xstrdup(table), *text = copy;
	size_t			 n = 0;

	while (next_line(&text, &m))
		n += contains(dir, m.point);
	free(copy);
	return n;
}
