/*
 * Rotation of a log file by size and by time.
 *
 * It keeps no state, because the file's size and modification time say when it
 * is due.  So it continues across restarts, and outputs can share a file.
 */
#ifndef DISCOD_LOG_ROTATE_H
#define DISCOD_LOG_ROTATE_H

#include <stddef.h>

#include "discod/config/config.h"

/*
 * Prepares *fd, which is open on path, for a line of len bytes.  If the file is
 * due, it is renamed, the oldest files are removed, and *fd is replaced.
 * Returns 0 or an errno value; *fd stays usable either way.  This can block.
 */
int log_rotate(const struct log_rotation *, const char *path, int *fd,
    size_t len);

#endif
