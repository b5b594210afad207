/*
 * Where a server keeps its log, as those see it who only want to know whether
 * there is one: catalogd/raft/ has the files.
 */
#ifndef COMMON_SNAPSHOT_RAFT_DIR_H
#define COMMON_SNAPSHOT_RAFT_DIR_H

#include <stdbool.h>

/* Has a log ever begun below catalogd's directory?  An empty name has none. */
bool replica_dir_has_log(const char *catalog);

#endif
