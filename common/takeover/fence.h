/*
 * The fence: a file in the data directory that keeps a Consul server from
 * starting there, and records the standby's vote.
 *
 * A Consul server exits before it opens its log if the directory has an entry
 * named "mdb", which was the storage of its earliest versions.
 */
#ifndef COMMON_TAKEOVER_FENCE_H
#define COMMON_TAKEOVER_FENCE_H

#include "common/takeover/vote.h"

/* A follower's copy of Consul's log, in catalogd's and the data directory. */
#define FOLLOWER_DIR	"consul"
#define FOLLOWER_PATH	"catalog/" FOLLOWER_DIR

/* Returns the path of the fence, which the caller frees. */
char *fence_path(const char *data_dir);
/* Returns the contents of the fence for a vote.  The caller frees them. */
char *fence_text(const struct takeover_vote *);
/*
 * Sets follower, fenced, successor and spent from the file.  A missing file
 * leaves them unchanged.  Returns 0, or -1 with a message in err.
 */
int fence_read(const char *path, struct takeover_vote *, char *err,
    size_t errlen);

#endif
