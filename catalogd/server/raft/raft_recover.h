/*
 * Getting a log back to work whose quorum is lost for good.  A file peers.json
 * in its directory, as users of Consul know it, names the servers that go on.
 * It is read at the start, becomes an entry of the log, and is renamed.
 *
 *	[ { "id": NODE-ID, "address": "10.0.0.1:8300", "non_voter": false } ]
 *
 * All servers that go on need the same list.  They form a new cluster: a server
 * that is not in the file has to come back with an empty directory.
 */
#ifndef CATALOGD_RAFT_RECOVER_H
#define CATALOGD_RAFT_RECOVER_H

#include "catalogd/server/raft/raft_disk.h"
#include "common/net/writer.h"

/* The term of a recovery's entry exceeds that of the previous entry by this. */
#define RECOVER_TERM_STEP ((uint64_t)1 << 20)

/* Returns the log's last entry if a recovery wrote it, and otherwise NULL. */
const struct log_entry *recover_last_entry(const struct disk_found *);
/*
 * If there is such a file, adds the entry to what was found and changes the
 * metadata, both durably.  1: done, 0: no file, -1 and err.
 */
int recover_at_start(struct disk *, struct disk_found *, struct log_meta *,
    const char *dir, const char *shown, const char *node_id, char *err,
    size_t errlen);
/*
 * Has the writer save `record` in recovery.log, and then a file that names only
 * that server.  The strings are copied.  The writer's queue must be unbounded.
 */
void recover_alone(struct writer *, const char *dir, const char *node_id,
    const char *address, const char *record, writer_done_fn *, void *arg);

#endif
