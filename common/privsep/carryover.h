/*
 * The carry-over file: memory in which a daemon leaves state for its next
 * process.  discod holds it until the agent stops, and never reads it.  It has
 * no name in any file system, so it may contain secrets.
 *
 * A process that is killed during a change leaves the old or the new contents.
 */
#ifndef COMMON_PRIVSEP_CARRYOVER_H
#define COMMON_PRIVSEP_CARRYOVER_H

#include "common/base/buf.h"

#define CARRYOVER_MAX	(64u << 20)	/* far more than the files can define */

/* Returns the descriptor of an empty file, or -1 with errno set. */
int carryover_create(void);

/*
 * Appends the contents to the buffer, which the caller wipes and frees.  It
 * appends nothing if the file is empty or damaged, or if fd is -1.
 */
void carryover_read(int fd, struct wbuf *);

/* These log a failure, and keep the old contents.  They ignore an fd of -1. */
void carryover_replace(int fd, const struct wbuf *);
void carryover_append(int fd, const struct wbuf *);

#endif
