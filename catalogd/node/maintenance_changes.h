/*
 * The times of this host's own changes of maintenance, which overrule earlier
 * requests from other hosts.  They are needed until the agent has read its
 * requests, which can be after a restart, so a file has them for that long.
 */
#ifndef CATALOGD_MAINTENANCE_CHANGES_H
#define CATALOGD_MAINTENANCE_CHANGES_H

#include "common/schema/schema.h"

struct writer;

struct maintenance_changes {
	struct strmap	 times;		/* wall times in ns, by service ID */
	char		*path;		/* NULL: nothing is stored */
	struct writer	*writer;
	bool		 stored;	/* The file may exist. */
};

/* Reads the file, unless dir is NULL.  Returns true if it has any change. */
bool maintenance_changes_open(struct maintenance_changes *, const char *dir,
    struct writer *);
void maintenance_changes_close(struct maintenance_changes *);

/* The service ID "" stands for the node. */
void maintenance_changes_add(struct maintenance_changes *,
    const char *service_id, int64_t wall_ns);
/* Returns the time of the last change, or 0. */
int64_t maintenance_changes_time(const struct maintenance_changes *,
    const char *service_id);
/* Forgets all changes, but leaves the file. */
void maintenance_changes_clear(struct maintenance_changes *);
/* Removes the file if there are no changes. */
void maintenance_changes_tidy(struct maintenance_changes *);

#endif
