/*
 * The bytes of the messages between servers: coding and checking alone.
 *
 * A connection carries one direction: the server that dialled speaks on it, and
 * is answered on the connection that the other one dialled.
 *
 *	hello:   "DISCORFT" version u8  lengths u8 u8 (of the texts)
 *		 from u64  to u64  cluster u64  datacenter
 *		 address ("10.0.0.1:8300", where the answers go)
 *	message: length u32 (of what follows)  type u8  body
 *
 *	APPEND		term, index, index term, commit, count u32,
 *			count times { term u64, type u8, len u32, bytes }
 *	APPENDED	term, rejected, index
 *	VOTE		term, candidate, index, index term, flags u8
 *	VOTED		term, flags u8
 *	TIMEOUT_NOW	term, index, index term
 *	SNAP_BEGIN	term, index, index term, size
 *	SNAP_DATA	offset, bytes of the snapshot's file
 *	CONFIRM(ED)	term, number
 *
 * All numbers are u64 where nothing else is said.  from and to are ids of the
 * membership, so that a server with a new disk is told from the one that was at
 * its address before.  cluster is the same on all servers that began with the
 * same first entry, 0 on one that has no log.
 */
#ifndef CATALOGD_RAFT_WIRE_H
#define CATALOGD_RAFT_WIRE_H

#include "catalogd/server/raft/raft_log.h"
#include "common/base/buf.h"

#define PEER_HEAD 5		/* length and type */
#define PEER_ENTRIES_MAX 4096	/* in one message */
/*
 * A message is closed once it has this size, so one entry at most exceeds it.
 */
#define PEER_FULL (1u << 20)
#define PEER_MSG_MAX (PEER_FULL + LOG_ENTRY_MAX + 4096)
#define PEER_CHUNK (256u << 10)	/* of a snapshot */

struct peer_hello {
	uint64_t	 from, to, cluster;
	char		 datacenter[256], address[256];
	uint8_t		 version;	/* the oldest level that may accept it */
};
void peer_hello_encode(struct wbuf *, const struct peer_hello *);
/*
 * Returns the bytes taken; 0: more are needed; -1: it is no hello, or one of
 * another version.
 */
int peer_hello_decode(const uint8_t *, size_t, struct peer_hello *);

enum peer_type {
	PEER_APPEND = 1, PEER_APPENDED, PEER_VOTE, PEER_VOTED,
	PEER_TIMEOUT_NOW, PEER_SNAP_BEGIN, PEER_SNAP_DATA, PEER_CONFIRM,
	PEER_CONFIRMED
};
enum { PEER_PRE_VOTE = 1, PEER_DISRUPT = 2, PEER_GRANTED = 4 };

struct peer_msg {
	enum peer_type	 type;
	uint64_t	 term;
	/*
	 * APPEND: the entry before those in it.  APPENDED, VOTE, TIMEOUT_NOW:
	 * the sender's last entry.  SNAP_BEGIN: the last entry in the snapshot.
	 */
	uint64_t	 index, index_term;
	uint64_t	 commit;
	uint64_t	 rejected;
	uint64_t	 candidate;
	uint8_t		 flags;
	uint64_t	 size;		/* SNAP_BEGIN */
	uint64_t	 offset;	/* SNAP_DATA */
	uint64_t	 number;	/* CONFIRM, CONFIRMED */
	struct log_entry *entry;	/* APPEND; index is not set on encode */
	size_t		 n;
	const uint8_t	*data;		/* SNAP_DATA */
	size_t		 len;
};

/* Appends the whole message, with its length. */
void peer_msg_encode(struct wbuf *, const struct peer_msg *);
/*
 * Returns the bytes taken; 0: more are needed; -1 and why: the connection has
 * to be closed.  Entries and data point into the buffer; peer_msg_clear() frees
 * the array of entries.
 */
long peer_msg_decode(const uint8_t *, size_t, struct peer_msg *,
    const char **why);
void peer_msg_clear(struct peer_msg *);

/* Can libraft read this membership? */
bool peer_conf_valid(const uint8_t *, size_t);

#endif
