/*
 * The largest readers of all servers, for "discoctl top".
 */
#ifndef DISCOCTL_CMD_TOP_READERS_H
#define DISCOCTL_CMD_TOP_READERS_H

#include "discoctl/lib/ctl.h"

/*
 * Returns a table with at most that many readers, which the caller frees.  It
 * returns NULL, without an error, if the caller or the servers cannot list any.
 */
struct table *top_readers(struct ctl *, size_t most);

#endif
