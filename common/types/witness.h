/*
 * A witness: a follower's statement of its leader and term, which it sends with
 * a read that it forwards.  The leader counts it as that follower's confirmation
 * of its leadership; see rcore_witnessed() in catalogd/server/raft/raft_core.h.
 *
 * The IDs are those of Raft, which are random and end with a server's log.  A
 * zeroed struct states nothing.
 */
#ifndef COMMON_TYPES_WITNESS_H
#define COMMON_TYPES_WITNESS_H

#include "common/schema/schema.h"

#define WITNESS(F, T)							\
	F(T, UINT, , leader, "Leader", 0, NULL)				\
	F(T, UINT, , server, "Server", 0, NULL)				\
	F(T, UINT, , term, "Term", 0, NULL)
SCHEMA_DECLARE(witness, WITNESS)

#endif
