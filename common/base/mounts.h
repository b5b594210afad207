/*
 * The mounts of a container, as /proc/self/mountinfo lists them.
 */
#ifndef COMMON_BASE_MOUNTS_H
#define COMMON_BASE_MOUNTS_H

#include <stddef.h>

enum mount_kind {
	MOUNT_NONE,		/* the container's own file system */
	MOUNT_ANONYMOUS,	/* a volume that the engine has named */
	MOUNT_TEMPORARY,	/* a tmpfs, or an emptyDir of Kubernetes */
	MOUNT_LASTING
};

/* Returns the table's text, which the caller frees, or NULL. */
char *mounts_read(void);
/* Returns the kind of mount that holds a path, which must be canonical. */
enum mount_kind mounts_kind(const char *table, const char *path);
/* Counts the mounts at a directory and below it. */
size_t mounts_count(const char *table, const char *dir);

#endif
