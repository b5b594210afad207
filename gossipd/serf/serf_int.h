/*
 * What the files of the Serf core share.
 *
 *	serf.c		life, leaving, the clock
 *	member.c	members, intents to join and leave
 *	event.c		user events
 *	query.c		queries of others, and our answers
 *	query_send.c	our own queries
 *	keys.c		keys of the whole pool, by queries
 *	ping.c		coordinates
 *	notes_bcast.c	what agents of disco's say of themselves
 *	hints.c		their hints for DNS
 *	sync.c		the user part of a push/pull
 */
#ifndef GOSSIPD_SERF_SERF_INT_H
#define GOSSIPD_SERF_SERF_INT_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "common/base/rng.h"
#include "common/codec/msgpack.h"
#include "gossipd/serf/node_ids.h"
#include "gossipd/serf/notes.h"
#include "gossipd/serf/serf.h"
#include "gossipd/swim/tags.h"

#define RING		512	/* slots of recent events, and of queries */
#define SLOT_EVENTS	256	/* for each clock value */
#define SLOT_QUERIES	256
#define EVENT_HARD_MAX	(9u << 10)
#define EVENT_BYTES_MAX	(4u << 20)	/* all events together */
#define EVENT_COST	64	/* what one takes beside its bytes */
#define INTENTS_MAX	4096
/* Members that are remembered, failed and left ones included, by default. */
#define SERF_MEMBERS_MAX (SERF_MEMBERS_FACTOR * (size_t)SWIM_MEMBERS_DEFAULT)

struct intent {
	TAILQ_ENTRY(intent)	 link;		/* by age */
	RB_ENTRY(intent)	 by_name;
	uint64_t		 ltime, at;
	bool			 leave, hearsay;
	size_t			 len;
	uint8_t			 name[];
};

struct past_event { uint8_t *bytes; size_t name_len, len; bool nil; };
struct event_slot { uint64_t ltime; size_t n; struct past_event item[]; };
struct query_slot { uint64_t ltime; size_t n; uint32_t id[]; };

enum leave_step { LEAVE_NOT, LEAVE_INTENT, LEAVE_SWIM, LEAVE_WAIT, LEAVE_DONE };

struct serf {
	struct serf_conf	 conf;
	struct serf_ops		 ops;
	void			*arg;
	struct idents		*idents;
	struct swim		*swim;
	struct rng		 rng;
	uint64_t		 now;		/* time of the current call */

	struct serf_member	*member;	/* by number of the name */
	struct peer_coord	**peers;	/* by number of the name */
	uint32_t		 nmember, npeers;
	struct node_ids		 node_ids;
	uint64_t		 healing_until;	/* serf_reconnect() */
	size_t			 count[MEMBER_FAILED + 1];
	TAILQ_HEAD(intent_list, intent) intents;
	RB_HEAD(intent_tree, intent) intent_names;
	unsigned		 nintents, nasked;

	struct serf_clocks	 clock;
	uint64_t		 event_min, query_min;
	struct event_slot	**events;	/* RING of them, or NULL: no */
	struct query_slot	**queries;	/* event, no query so far */
	size_t			 event_bytes;
	TAILQ_HEAD(, serf_query) asked;		/* our own queries under way */
	LIST_HEAD(, key_ask)	 key_asks;
	TAILQ_HEAD(, key_change) key_changes;	/* the first is being saved */
	size_t			 nkey_changes;
	struct rate		 scans, filters;

	bool			 own_join;	/* reading its answer */
	enum leave_step		 step;
	uint64_t		 step_until;
	uint64_t		 reap_at, reconnect_at, conflict_at;
	struct coord_self	*coord;		/* NULL: they are off */
	struct wbuf		 ack, msg;	/* payload of acks; message
						   being made */
	struct notes		*notes;		/* NULL: there are none here */
	uint64_t		 notes_at;	/* not before that ours are sent */
	struct hints		*hints;		/* NULL: there are none here */
};

void serf_witness(uint64_t *clock, uint64_t);
/* Begins a message in s->msg, with both type bytes. */
struct wbuf *serf_msg(struct serf *, enum sf_type);
/* Gossips a message as it came; given without memberlist's type byte. */
void serf_forward(struct serf *, enum bcast_kind, const uint8_t *, size_t);
/* Compares as memcmp(3). */
int serf_span_cmp(struct span, struct span);

/* member.c */
/*
 * Apply an intent.  True if it is news, to be gossiped on.  hearsay: it comes
 * from what a push/pull says of others.  Then the time of a leave is a guess,
 * and what looks like a join may be a leave that is under way.
 */
bool serf_join_intent(struct serf *, const struct sf_join *, bool hearsay);
bool serf_leave_intent(struct serf *, const struct sf_leave *, bool hearsay);
/* Gossips a join intent of this node. */
void serf_send_join(struct serf *);
void serf_on_changed(void *arg, enum swim_event, struct ident *);
void serf_on_suspicion(void *arg, const struct ident *);
void serf_reap(struct serf *);
void serf_reconnect(struct serf *);
void serf_intents_clear(struct serf *);
void serf_members_clear(struct serf *);

/* event.c */
bool serf_too_old(uint64_t clock, uint64_t ltime);
bool serf_take_event(struct serf *, const struct sf_event *);
void serf_on_event(struct serf *, const uint8_t *, size_t);
void serf_events_clear(struct serf *);

/* query.c */
/* Remembers a query.  False: it was known. */
bool serf_query_remember(struct serf *, const struct sf_query *);
/* Acknowledges and answers a query, if its filters select this node. */
void serf_query_local(struct serf *, const struct sf_query *);
void serf_on_query(struct serf *, const uint8_t *, size_t);
void serf_on_relay(struct serf *, const uint8_t *, size_t);
void serf_queries_clear(struct serf *);
/* Makes the message of an answer in s->msg. */
struct wbuf *serf_response(struct serf *, const struct sf_query *,
    uint32_t flags, struct span payload);
void serf_respond(struct serf *, const struct sf_query *, uint32_t flags,
    struct span payload);

/* query_send.c */
void serf_ask_clear(struct serf *);
/* Encodes a query that gets no answer in s->msg.  NULL: it is too large. */
struct wbuf *serf_query_write(struct serf *, const struct serf_question *,
    uint32_t flags);
/* Gossips a query to which nobody answers.  Too large, it is dropped. */
void serf_tell(struct serf *, const struct serf_question *);
void serf_ask_tick(struct serf *);
uint64_t serf_ask_next(const struct serf *);
/* Takes an answer.  True if it is to one of our queries under way. */
bool serf_ask_heard(struct serf *, const struct sf_response *);
void serf_on_response(struct serf *, const uint8_t *, size_t);

/* keys.c */
/*
 * Is this a query about keys that came in clear, though there are keys?  It is
 * not obeyed, and not passed on: that would encrypt it.
 */
bool serf_keys_unsafe(struct serf *, const struct sf_query *);
/* Did the message come encrypted, if this pool has keys? */
bool serf_is_sealed(const struct serf *);
/* Answers a query that is about keys.  False: it is not. */
bool serf_keys_answer(struct serf *, const struct sf_query *);
void serf_keys_clear(struct serf *);

/* ping.c */
void serf_coord_start(struct serf *, uint64_t seed);
void serf_coord_stop(struct serf *);
void serf_coord_forget(struct serf *, uint32_t num);
void serf_coord_heard(struct serf *, const struct ident *, uint64_t rtt_ns,
    struct span payload);

/* sync.c */
void serf_state_write(void *arg, struct wbuf *);
void serf_state_read(void *arg, struct span, bool join);

/* hints.c */
void serf_hints_stop(struct serf *);
void serf_hints_tick(struct serf *);
uint64_t serf_hints_next(const struct serf *);
/* Takes a new query and its message.  False: it is about something else. */
bool serf_hints_query(struct serf *, const struct sf_query *, struct span);
/* Drops the hints of a member that is no longer alive. */
void serf_hints_forget(struct serf *, const struct serf_member *);

/* notes_bcast.c */
void serf_notes_tick(struct serf *);
uint64_t serf_notes_next(const struct serf *);
/* False: the query is about something else. */
bool serf_notes_query(struct serf *, const struct sf_query *);
/* Takes over what a push/pull has of them. */
void serf_notes_merge(struct serf *, struct span all);
/*
 * Returns true if the member runs Consul.  It would never withdraw the notes
 * that disco has published under its name.
 */
bool serf_notes_unsupported(const struct serf_member *);
/* Drops the member's notes, and reports that as a change. */
void serf_notes_forget(struct serf *, const struct serf_member *);

#endif
