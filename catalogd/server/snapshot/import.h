/*
 * The state that a server without a log begins one with (restore): a backup, or
 * what a Consul server or a follower left in its data directory.
 *
 *	origin_open()	opens its files, before the sandbox closes
 *	origin_read()	has a process of its own read them, that has nothing
 *			else: no other file, no connection, no key
 *	origin_state()	what the log begins with
 *
 * What is wrong with them does not matter where there is a log already.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_IMPORT_H
#define CATALOGD_SERVER_SNAPSHOT_IMPORT_H

#include <stdbool.h>

#include "catalogd/server/follower/copy.h"
#include "catalogd/server/raft/raft.h"
#include "common/takeover/vote.h"

struct origin;

/*
 * found: nobody named it, but it was in the data directory.  Then it is used if
 * this server was its only one.
 */
struct origin *origin_open(const char *path, bool found);
/* Opens a data directory for origin_copy(), in place of origin_state(). */
struct origin *origin_open_to_copy(const char *path);
void origin_free(struct origin *);
/* sandbox: it must be had. */
void origin_read(struct origin *, bool sandbox);
/* Reads only the summary, or its error.  The caller clears it. */
void origin_summarize(struct origin *, struct consul_summary *);
/* NULL and err: one line that names the path. */
const struct replica_state *origin_state(const struct origin *,
    const char *node_id, char *err, size_t errlen);
/* Returns where that state may differ from Consul's, or NULL. */
const char *origin_doubts(const struct origin *);
/* Fills an empty copy with Consul's log.  Returns 0, or -1 as above. */
int origin_copy(const struct origin *, struct consul_copy *, char *err,
    size_t errlen);
/*
 * Imports a copy into a store that is never freed, so call it in a forked
 * process.  The summary gets the error, or else the features that disco lacks.
 */
void origin_try(const struct consul_copy *, struct consul_summary *);

#endif
