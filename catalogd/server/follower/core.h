/*
 * The rules of a follower in Consul's Raft, and of its short spells as the
 * caretaker.  This is a pure core.  docs/internals/takeover.md has the reasons.
 *
 * A call can change the log, and then sets `writes`.  The caller must make those
 * changes durable before it sends a response or a request, and before it passes
 * anything but a heartbeat to the core.
 */
#ifndef CATALOGD_FOLLOWER_CORE_H
#define CATALOGD_FOLLOWER_CORE_H

#include "catalogd/server/follower/copy.h"
#include "catalogd/server/follower/wire.h"
#include "common/base/rng.h"

/* The follower asks the leader for a snapshot when its log exceeds these. */
#define FOLLOWER_ENTRIES_MAX	50000
#define FOLLOWER_BYTES_MAX	(64u << 20)
/* An idle leader sends several messages in this time. */
#define FOLLOWER_QUIET_MS	500

enum follower_role {
	FOLLOWER_FOLLOWING,
	FOLLOWER_CANDIDATE,
	FOLLOWER_CARETAKER,
	FOLLOWER_RETIRED	/* It takes no further part in Consul's Raft. */
};

struct follower_writes {
	bool		term;		/* The term or the vote has changed. */
	bool		compacted;	/* The snapshot covers more of the log. */
	bool		replaced;	/* The snapshot replaces the log. */
	/*
	 * Unless this is 0, the log up to this index replaces a snapshot that
	 * reached at least as far.  A crash must leave one of the two.
	 */
	uint64_t	rewound;
	uint64_t	first;		/* the first changed entry, or 0 */
};

/* What another server has reported.  The strings are borrowed. */
struct follower_position {
	const char	*id;		/* from gossip, or NULL */
	const char	*address;
	const char	*leader;	/* NULL if it knows none */
	uint64_t	 term, index;	/* of its last entry */
	bool		 consul;	/* It is not a follower. */
	/* It may be added to a configuration that lacks it. */
	bool		 welcome;
};

/* A server that the candidate or caretaker sends requests to. */
struct caretaker_peer {
	char		 id[CONSUL_NAME_MAX + 1];
	char		 address[CONSUL_NAME_MAX + 1];
	bool		 granted;
	bool		 pending;	/* A request awaits its response. */
	enum consul_rpc	 sent;
	uint64_t	 sent_index;	/* the last entry of that request */
	uint64_t	 next, match;
	uint64_t	 retry_ms;
};

struct caretaker {
	/* The first one is the heir: the Consul server that is to lead. */
	struct caretaker_peer	 peer[TAKEOVER_SERVERS_MAX + 1];
	size_t			 n;
	bool			 needs_no_op;
	/* Until then, a Consul voter that could win is left to do so. */
	uint64_t		 patience_ms;
	uint64_t		 stand_ms;	/* the next candidacy, or 0 */
	uint64_t		 deadline_ms;	/* of this role */
};

/* A leader whose term is older than this follower's, which has no leader. */
struct outdated_leader {
	char		 address[CONSUL_NAME_MAX + 1];
	enum {
		OUTDATED_NONE, OUTDATED_NEEDS_TERM, OUTDATED_CALLED,
		OUTDATED_MAY_STAND
	}		 step;
	uint64_t	 again_ms;
};

struct follower_core {
	const char		*id, *address;	/* borrowed */
	uint64_t		 timeout_ms;	/* Consul's heartbeat timeout */
	size_t			 entries_max;
	struct rng		 rng;
	struct consul_copy	 log;
	struct follower_writes	 writes;
	/* The leader's log conflicts with the snapshot, and arrives in spare. */
	bool			 rewinding;
	struct consul_copy	 spare;

	enum follower_role	 role;
	char			 leader[CONSUL_NAME_MAX + 1];	/* or "" */
	uint64_t		 contact_ms;	/* 0 if there never was one */
	uint64_t		 commit;
	uint64_t		 first_commit;	/* that a leader reported, or 0 */
	/* Entries are refused until then, so that a snapshot comes. */
	uint64_t		 refuse_ms;
	uint64_t		 ask_ms;	/* the next attempt, or 0 */
	unsigned		 asked;		/* since the log was last short */
	struct caretaker	 caretaker;
	struct outdated_leader	 outdated;
};

/* Takes the log.  All times must be greater than 0. */
void follower_core_init(struct follower_core *, const char *id,
    const char *address, uint64_t timeout_ms, struct consul_copy *,
    uint64_t seed);
void follower_core_clear(struct follower_core *);

/* Handles any request but TimeoutNow.  A retired core must get none. */
void follower_core_receive(struct follower_core *,
    const struct consul_request *, uint64_t now, struct consul_response *);
/* Returns true if the request only shows that the current leader is alive. */
bool follower_is_heartbeat(const struct follower_core *,
    const struct consul_request *);
/* Returns true if a leader has sent a message in the last ms. */
bool follower_hears_leader(const struct follower_core *, uint64_t now,
    uint64_t ms);
/* Moves to a later term, in which the core follows and has not voted. */
void follower_enter_term(struct follower_core *, uint64_t term);

/* Begins to ask for a snapshot if the log is long, and that is harmless. */
void follower_review_size(struct follower_core *,
    const struct follower_position *, size_t n, uint64_t now);
/* Returns the Consul voter to pass a TimeoutNow on to, or NULL. */
const struct follower_position *follower_pick_successor(
    const struct follower_core *, const struct follower_position *, size_t n);
/*
 * Returns NULL if Consul may start again on its old log, and otherwise why not.
 * The positions must have been requested after the core retired.
 */
const char *follower_release_obstacle(const struct follower_core *,
    const struct consul_tail *old, const struct follower_position *, size_t n);

/* ---- caretaker.c ---- */

/*
 * Stands for election if only this follower can give Consul a leader, and ends a
 * spell that has taken too long.  Call this a few times per second.
 */
void caretaker_review(struct follower_core *, const struct follower_position *,
    size_t n, uint64_t now);
/* Has a leader of an older term elected again, if this term has no leader. */
void caretaker_note_outdated(struct follower_core *, const char *address,
    uint64_t now);
/*
 * Returns the address that the next request goes to, or NULL if none is due.
 * The request borrows from the core and from `room`.
 */
const char *caretaker_next(struct follower_core *, uint64_t now,
    struct consul_request *, struct wbuf *room);
/* Takes the response to a request of that term, or NULL if it has failed. */
void caretaker_response(struct follower_core *, const char *address,
    uint64_t term, const struct consul_response *, uint64_t now);

/* Fills in a request of that type from this server, in its current term. */
void follower_make_request(const struct follower_core *, enum consul_rpc,
    struct consul_request *);
/*
 * Returns a server's entry in the configuration, or NULL.  The address counts
 * only if the ID is unknown, because the server may have moved.
 */
const struct raft_server *follower_find_server(const struct follower_core *,
    const char *id, const char *address);
/* Returns what that server of the configuration has reported, or NULL. */
const struct follower_position *follower_find_position(
    const struct follower_core *, const struct raft_server *,
    const struct follower_position *, size_t n);
/* Returns the value that stands for a vote for the server at that address. */
uint64_t follower_vote_for(const char *address);
/* Returns Raft's order of a log against this one: -1 older, 0 or 1 newer. */
int follower_compare(const struct follower_core *, uint64_t term,
    uint64_t index);

#endif
