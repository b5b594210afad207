/*
 * The connections between servers as their files share them.
 *
 *	raft_conns.c		those that we dialled: we speak on them
 *	raft_conns_in.c		those that came: we listen
 */
#ifndef CATALOGD_RAFT_CONNS_I_H
#define CATALOGD_RAFT_CONNS_I_H

#include <bsd/sys/queue.h>

#include "catalogd/server/raft/raft_conns.h"
#include "common/net/stream.h"
#include "common/base/addr.h"
#include "common/base/util.h"

enum out_state { OUT_IDLE, OUT_DIALING, OUT_UP };

struct out {
	LIST_ENTRY(out)	 entry;
	struct conns	*peers;
	uint64_t	 id;
	enum out_state	 state;
	struct stream	*stream;
	uint8_t		 version;	/* of its hello */
	uint32_t	 dial;
	uint64_t	 dialed_ms, up_ms;
	uint64_t	 retry_ms;	/* no dial before this */
	unsigned	 failures;	/* in a row */
	bool		 said;		/* logged: there is no connection */
	bool		 said_up;	/* logged: there is one */
	char		 address[ADDR_TEXT_MAX];
	struct wbuf	 waiting;	/* messages, while dialling */
	/* a snapshot on its way */
	struct disk_reader *reader;	/* NULL: none */
	uint64_t	 snap_index, size, offset;
	uint64_t	 sent_ms;	/* the end of the last one; 0: none */
	unsigned	 snapshots;	/* see conns_snapshots_sent() */
};

struct in {
	TAILQ_ENTRY(in)	 entry;
	struct conns	*peers;
	struct stream	*stream;
	char		 text[ADDR_TEXT_MAX];
	size_t		 nhost;		/* of it, the port left out */
	uint64_t	 from;		/* 0: no hello yet */
	uint64_t	 cluster;
	void		*snap;		/* under way; NULL: none */
	uint64_t	 snap_size, snap_len, snap_term;
};

/* The address that a server gave in its hello. */
struct known {
	LIST_ENTRY(known) entry;
	uint64_t	 id;
	char		 address[ADDR_TEXT_MAX];
};

struct conns {
	struct ev	*ev;
	struct conns_ops ops;
	struct peer_hello self;
	LIST_HEAD(, out) outs;
	TAILQ_HEAD(, in) ins;		/* the oldest first */
	LIST_HEAD(, known) knowns;
	size_t		 nknown;
	uint32_t	 dials;
	uint64_t	 refused_ms;	/* last logged; 0: never */
};

/* raft_conns_in.c */
void conns_in_free(struct in *);
/* The membership has changed: who is a guest? */
void conns_in_review(struct conns *);
/* Ends those that came without TLS. */
void conns_in_end_clear(struct conns *);
/* Does it have no TLS?  What has comes through rpcd, and not by TCP. */
bool conns_is_clear(const struct stream *);

#endif
