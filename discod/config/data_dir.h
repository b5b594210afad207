/*
 * The layout of the data directory.
 */
#ifndef DISCOD_CONFIG_DATA_DIR_H
#define DISCOD_CONFIG_DATA_DIR_H

#include "common/privsep/proc.h"

/*
 * Returns the name of a daemon's directory in the data directory, or NULL if
 * the daemon stores nothing.  The string is static.
 */
const char *dirs_name(enum proc);

/* Returns true if the directory has a Raft log of disco or of Consul. */
bool data_dir_has_log(const char *data_dir);

#endif
