/*
 * The connections between servers.  To each server we speak on one that we
 * dialled, and hear it on one that it dialled.  rpcd dials and accepts, and
 * passes the descriptor.
 *
 * Of two connections from one server the newer counts, and its messages are
 * taken in order: libraft needs both.
 */
#ifndef CATALOGD_RAFT_CONNS_H
#define CATALOGD_RAFT_CONNS_H

#include "catalogd/server/raft/raft_wire.h"
#include "common/net/ev.h"

struct conns;
struct disk_reader;

struct conns_ops {
	/* Asks for a connection.  conns_dialed() answers. */
	void	(*dial)(uint32_t id, const char *address, void *arg);
	/* That server's address, "10.0.0.1:8300".  False: not known. */
	bool	(*where)(uint64_t server, char *, size_t, void *arg);
	/* Does the membership name that server? */
	bool	(*member)(uint64_t server, void *arg);
	/*
	 * Takes any message but PEER_SNAP_*, which is valid during the call.
	 * NULL, or why the connection has to be closed.
	 */
	const char *(*receive)(uint64_t from, const struct peer_msg *,
		    void *arg);
	/* NULL, or why that server can send no snapshot, in that term. */
	const char *(*refuses)(uint64_t from, uint64_t term, void *arg);
	/*
	 * A snapshot comes.  snap_begin() makes a place for so many bytes
	 * (NULL: it cannot), snap_add() adds a piece to it (-1: errno).  Then
	 * snap_done() takes it complete, or snap_drop() gives it up.
	 */
	void	*(*snap_begin)(uint64_t size, void *arg);
	int	(*snap_add)(void *snap, const uint8_t *, size_t);
	void	(*snap_done)(uint64_t from, uint64_t term, void *snap,
		    void *arg);
	void	(*snap_drop)(void *snap);
	/*
	 * This server is in no cluster yet, and one of that cluster has sent it
	 * entries or a snapshot.
	 */
	void	(*cluster)(uint64_t, void *arg);
	void	*arg;
	/*
	 * Optional.  Returns the version of the hello, given that of the open
	 * connection or 0.  If it differs, we reconnect.
	 */
	uint8_t	(*version)(uint8_t current, void *arg);
};

struct conns *conns_new(struct ev *, uint64_t self, const char *datacenter,
    const char *address, const struct conns_ops *);
void conns_free(struct conns *);
void conns_set_cluster(struct conns *, uint64_t);

/*
 * Sends a message.  Without a connection it asks for one, and the message may
 * be lost.
 */
void conns_send(struct conns *, uint64_t to, const struct peer_msg *);
/* Writes the queued messages now, and not at the end of the turn. */
void conns_push(struct conns *);
/* Connects to that server, for something will have to be sent soon. */
void conns_connect(struct conns *, uint64_t to);
/*
 * Can no snapshot be sent to that server now?  True without a connection, while
 * one is under way, or when this one was just sent.
 */
bool conns_snapshot_busy(struct conns *, uint64_t to, uint64_t index);
/*
 * Sends a snapshot in between other messages.  Takes the reader.
 */
void conns_send_snapshot(struct conns *, uint64_t to,
    const struct peer_msg *begin, struct disk_reader *);
/* Returns how many snapshots a server was sent in a row, until recently. */
unsigned conns_snapshots_sent(struct conns *, uint64_t to);

/* Another server has connected to this one.  Takes the descriptor. */
void conns_accept(struct conns *, int fd, const char *from);
/*
 * Answers ops.dial(): a descriptor, which is taken, or -1 and why.  With this id
 * and -1 there is TLS from now on: connections without it end, and those that we
 * dialled are dialled anew.
 */
#define CONNS_DIAL_CLEAR 0
void conns_dialed(struct conns *, uint32_t id, int fd, const char *why);
/* rpcd is gone: no dial() under way will be answered. */
void conns_dials_lost(struct conns *);
/*
 * The membership has changed: drops the connections to all servers but these.
 */
void conns_keep_only(struct conns *, const uint64_t *server, size_t n);
/* How many servers it has, or tries to have, a connection to. */
size_t conns_count(const struct conns *);

#endif
