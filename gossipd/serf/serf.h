/*
 * Serf on top of SWIM (gossip.md section 10): members that are remembered for
 * longer, intents to join and to leave under Lamport clocks, user events,
 * queries.
 *
 *	graceful leave: a leave intent, then SWIM's own departure, each until
 *	    it was gossiped often enough; for a while the node still answers
 *	a member that only vanishes is failed, and after reconnect_timeout
 *	    forgotten
 *	force-leave: a leave intent about a failed member makes it left
 *	duplicates: dropped by clock value, or they would circulate for ever
 *
 * A pure core like swim/swim.c, which it drives: callers talk to this one.
 */
#ifndef GOSSIPD_SERF_SERF_H
#define GOSSIPD_SERF_SERF_H

#include "common/types/msg.h"
#include "gossipd/serf/coordinate.h"
#include "gossipd/swim/crypt.h"
#include "gossipd/swim/swim.h"

#define SERF_EVENT_MAX	512	/* of name and payload, and encoded */
#define SERF_QUERY_MAX	1024	/* query, response, relay */
/* With failed and left members, Serf has this many for each one of SWIM. */
#define SERF_MEMBERS_FACTOR 2

struct serf_conf {
	struct swim_conf swim;
	uint64_t	reconnect_timeout_ns, tombstone_ns, intent_ns;
	uint64_t	reap_interval_ns, reconnect_interval_ns;
	uint64_t	broadcast_timeout_ns, propagate_ns;
	size_t		members_max;	/* then forget the gone soon */
	bool		coordinates;	/* send ours with acks */
	struct keyring	*ring;		/* or NULL; not owned */
};
/* Serf's values on a LAN, with Consul's changes. */
extern const struct serf_conf serf_conf_lan;

/* Keep it small: a simulation has some for each pair of its nodes. */
struct serf_member {
	struct ident	*id;		/* NULL: unknown */
	uint64_t	 ltime;		/* when its status was announced */
	uint64_t	 at_ms : 48;	/* when it failed, left or began to
					   leave; with prune, when to forget
					   it */
	enum member_status status : 8;
	bool		 prune : 1;
	bool		 guessed : 1;	/* ltime of a leave is a guess */
};

enum serf_event {
	SERF_JOINED, SERF_UPDATED, SERF_LEAVES, SERF_LEFT, SERF_FAILED,
	SERF_REAPED
};

struct serf_clocks { uint64_t member, event, query; };

struct serf_ops {
	void	(*send)(void *arg, const struct gaddr *to, bool crc,
		    const uint8_t *msg, size_t n);
	void	(*tcp_ping)(void *arg, const struct ident *, uint32_t seq,
		    uint64_t until_ns);
	/*
	 * Somebody at that address knows this node, which knows nobody: it has
	 * lost what it knew in an earlier life.  May be NULL.
	 */
	void	(*met)(void *arg, const struct gaddr *);
	/* Exchanges state.  join: the member failed, and may be back. */
	void	(*pushpull)(void *arg, const struct ident *, bool join);
	const char *(*admit)(void *arg, const struct swim_said *, size_t n,
		    bool join);
	void	(*member)(void *arg, enum serf_event,
		    const struct serf_member *);
	/* A node that is no known member is said to have left.  May be NULL. */
	void	(*unknown_left)(void *arg, struct span name);
	/* A member became a suspect, or refuted that.  May be NULL. */
	void	(*suspicion)(void *arg, const struct serf_member *);
	/*
	 * A member's name is claimed for another address.  moved: with its node
	 * ID.  joining: in the response to this node's join.  May be NULL.
	 */
	void	(*conflict)(void *arg, const struct ident *have,
		    const struct gaddr *claimed, bool moved, bool joining);
	void	(*event)(void *arg, const struct sf_event *);
	/* Another agent's notes have changed.  Not called without notes. */
	void	(*notes)(void *arg, struct span author);
	/* serf_hints_write() has news.  Not called without hints. */
	void	(*hints)(void *arg);
	/*
	 * Starts to write the ring that a key query asks for.  The result goes
	 * to serf_keys_saved(), later or within this call.
	 */
	void	(*save_keys)(void *arg, const struct keyring *);
	/* Did the message that is being taken come encrypted?  NULL: no. */
	bool	(*sealed)(void *arg);
	/* This node has left. */
	void	(*left)(void *arg);
	void	(*note)(void *arg, enum swim_note, const char *text);
};

struct serf;
struct serf *serf_new(const struct serf_conf *, struct idents *,
    const struct serf_ops *, void *arg, uint64_t seed);
void serf_free(struct serf *);
/*
 * Sets the clocks of an earlier life, so that its events and queries are not
 * taken again.
 */
void serf_resume(struct serf *, const struct serf_clocks *);
void serf_start(struct serf *, uint64_t now, struct span name,
    const struct gaddr *, struct span meta, const uint8_t vsn[VSN_LEN]);

void serf_input(struct serf *, uint64_t now, const struct gaddr *from,
    const uint8_t *, size_t);
void serf_tick(struct serf *, uint64_t now);
uint64_t serf_next(struct serf *, uint64_t now);
/*
 * Takes over a push/pull message.  ours: it answers our own join.  NULL, or why
 * it was discarded.
 */
const char *serf_merge(struct serf *, uint64_t now, bool ours,
    const uint8_t *, size_t);
/* After a join: announces it to all members. */
void serf_announce(struct serf *, uint64_t now);
/* This node has other tags from now on, encoded. */
void serf_retag(struct serf *, uint64_t now, struct span meta);
void serf_leave(struct serf *, uint64_t now);
bool serf_leaving(const struct serf *);
/* Makes a failed member left; prune: and forgotten.  -1: no such member. */
int serf_force_leave(struct serf *, uint64_t now, struct span name, bool prune);
/* The same for a node that only others may know. */
void serf_force_leave_unknown(struct serf *, uint64_t now, struct span name,
    bool prune);
/* Sends a user event.  NULL, or why not. */
const char *serf_fire(struct serf *, uint64_t now, struct span name,
    struct span payload, bool coalesce);

/* ---- queries ---- */

/*
 * A question to the members.  Each that the filters select may acknowledge it,
 * and answers at most once: by a datagram to the asker, and through other
 * members.
 */
struct serf_tag_filter { struct span tag, expr; };
struct serf_question {
	struct span			 name, payload;
	const struct span		*nodes;		/* nnodes 0: all */
	size_t				 nnodes;
	const struct serf_tag_filter	*tags;
	size_t				 ntags;
	bool				 ack;
	unsigned			 relay;
	uint64_t			 timeout_ns;	/* 0: by cluster size */
};
struct serf_hear {
	void	(*ack)(void *arg, struct span from);		/* or NULL */
	void	(*answer)(void *arg, struct span from, struct span payload);
	/* The last call: time is up, and the query is freed. */
	void	(*over)(void *arg);
};
struct serf_query;
/* Sends a query.  NULL and *why: it is too large, or too many are running. */
struct serf_query *serf_ask(struct serf *, uint64_t now,
    const struct serf_question *, const struct serf_hear *, void *arg,
    const char **why);
/* Ends a query before its time and frees it; no more calls come. */
void serf_ask_end(struct serf *, struct serf_query *);
/* Gossip interval x 16 x ceil(log10(alive + 1)). */
uint64_t serf_query_timeout(const struct serf *);

/* ---- keys of the whole pool (gossipd/serf/keys.c) ---- */

enum serf_key_op { KEY_INSTALL, KEY_USE, KEY_REMOVE, KEY_LIST };
struct serf_key_count { char *key; unsigned nodes; };	/* base64 */
struct serf_key_message { char *node, *text; };
struct serf_keys {
	unsigned		 nodes, answers, errors;
	struct serf_key_message	*message;	/* from members that sent one */
	size_t			 nmessages;
	struct serf_key_count	*key, *primary;	/* KEY_LIST */
	size_t			 nkeys, nprimary;
	/* Members that failed before, and those alive that were silent. */
	struct serf_key_message	*missing;
	size_t			 nmissing;
	const char		*error;		/* NULL, or what went wrong, as
						   peers say it */
};
typedef void serf_keys_fn(void *arg, const struct serf_keys *);
/*
 * Asks all members, this one included, and reports when all alive have answered
 * or time is up; never from within.  NULL, or why it was not asked.
 */
const char *serf_keys(struct serf *, uint64_t now, enum serf_key_op,
    const uint8_t *key, size_t len, unsigned relay, serf_keys_fn *, void *arg);
/* Ends ops.save_keys.  why is NULL if the ring is on disk. */
void serf_keys_saved(struct serf *, const char *why);

/* ---- notes of agents (gossipd/serf/notes.h) ---- */

struct note;
struct notes;
/* After serf_start(); without it notes are passed on, and not taken.  life: as
 * notes_self(). */
void serf_notes_start(struct serf *, uint64_t life);
/* Replaces ours, as notes_set(). */
size_t serf_notes_set(struct serf *, uint64_t now, const struct note *,
    size_t n);
const struct notes *serf_notes(const struct serf *);

/* ---- hints (gossipd/serf/hints.c) ---- */

#define HINTS_LIFE_NS		(15 * NS_PER_S)	/* unless they are repeated */
#define HINTS_BYTES_PER_S	8000		/* that a member sends */

/* Call this after serf_start(), and before the other two. */
void serf_hints_start(struct serf *);
/* Replaces this node's list.  An invalid one is ignored. */
void serf_hints_set(struct serf *, uint64_t now, struct span list);
/* Appends the hints of all live members, including this one. */
void serf_hints_write(const struct serf *, struct wbuf *);

/* ---- coordinates ---- */

/* This node's coordinate; NULL when coordinates are off. */
const struct coord *serf_coord(const struct serf *);
unsigned serf_coord_resets(const struct serf *);
/* The coordinate in that member's last ack.  False: none yet. */
bool serf_coord_of(const struct serf *, struct span name, struct coord *);

struct swim *serf_swim(struct serf *);
/* The next member; begin with *i = 0.  NULL: there are no more. */
const struct serf_member *serf_member_next(struct serf *, uint32_t *i);
/* The next one that says it has this node id; begin with *i = IDENT_NONE. */
const struct serf_member *serf_member_with(const struct serf *, struct span id,
    uint32_t *i);
const struct serf_member *serf_member_find(const struct serf *,
    struct span name);
size_t serf_count(const struct serf *, enum member_status);
size_t serf_count_all(const struct serf *);
struct serf_clocks serf_clocks(const struct serf *);

#endif
