/*
 * Where a server keeps its log, as those see it who only want to know whether
 * there is one: catalogd/server/raft/ has the files.
 */
#ifndef COMMON_SNAPSHOT_RAFT_DIR_H
#define COMMON_SNAPSHOT_RAFT_DIR_H

#include <stdbool.h>

/* An empty file in the Raft directory, created with the log's first segment. */
#define REPLICA_DIR_BEGAN	"began"

/* Returns true for the name of a segment or a snapshot. */
bool replica_dir_is_log(const char *name);
/* Has a log ever begun below catalogd's directory?  An empty name has none. */
bool replica_dir_has_log(const char *catalog);

#endif
