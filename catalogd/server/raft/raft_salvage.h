/*
 * Salvage of a damaged Raft directory: what can still be read from it, and the
 * advice that follows from that.  These functions block, and change no file.
 */
#ifndef CATALOGD_RAFT_SALVAGE_H
#define CATALOGD_RAFT_SALVAGE_H

#include "catalogd/server/raft/raft.h"
#include "catalogd/server/raft/raft_disk.h"

/*
 * Fills in the snapshot if it is intact, and the entries that follow it without
 * a gap.  Writes a phrase to loss that says which entries are missing.  The
 * caller clears the result with disk_found_clear().
 */
void salvage_read(const char *dir, struct disk_found *, char *loss, size_t len);
/* Appends the remedy to the message of a server that cannot load its log. */
void salvage_advise(const struct replica_conf *, char *err, size_t errlen);

#endif
