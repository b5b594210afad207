/*
 * What the files of the SWIM core share.
 *
 *	swim.c		the table, the clock
 *	send.c		sending, gossip
 *	state.c		what messages change in the table
 *	suspect.c	how long a suspect has to refute
 *	claim.c		members that are said to be at another address
 *	probe.c		pings and their answers
 *	path.c		checks of the network path to a member
 *	reach.c		records of who reaches a member
 *	hub.c		the rules for gossip through servers
 *	sync.c		push/pull: the exchange of the full state
 */
#ifndef GOSSIPD_SWIM_SWIM_INT_H
#define GOSSIPD_SWIM_SWIM_INT_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "common/base/duration.h"
#include "common/base/rng.h"
#include "gossipd/swim/hub.h"
#include "gossipd/swim/packet.h"
#include "gossipd/swim/path.h"
#include "gossipd/swim/reach.h"
#include "gossipd/swim/swim.h"

#define SUSPICION_K_MAX	16	/* confirmations that shorten it */
#define RELAYS_MAX	256	/* indirect pings that we carry out */
#define ASKS_PER_S	16	/* repeated accusations by this node */
#define PROBE_VIA	8	/* helpers of a probe that are logged */
#define CLAIMS_MAX	64	/* members said to be elsewhere */

/*
 * What we know of a member; in swim.view, by the number of its name.  Keep it
 * small: a simulation has one for each pair of its nodes.
 */
struct sview {
	struct ident	*id;		/* NULL: not in the table */
	uint32_t	 inc;
	uint32_t	 since : 30;	/* when state began, in ticks, modulo */
	uint32_t	 state : 2;
};
#define TICK_NS		(10 * NS_PER_MS)

struct suspicion {
	RB_ENTRY(suspicion)	 by_num, by_due;
	uint32_t		 num;
	unsigned		 n, k;
	uint64_t		 min_ns, max_ns, start, fire;
	uint64_t		 due;		/* fire, or next question */
	unsigned		 asked;
	unsigned		 delays;	/* see hub_delays_death() */
	char			*who;		/* names of accusers, to log */
	uint64_t		 from[];	/* hashes of accusers; k + 1 */
};
RB_HEAD(suspect_tree, suspicion);
RB_HEAD(due_tree, suspicion);

/* An indirect ping that we carry out for somebody. */
struct relay {
	TAILQ_ENTRY(relay)	 link;
	uint32_t		 seq, their_seq;
	uint32_t		 target, requester; /* numbers, or IDENT_NONE */
	struct gaddr		 to;
	bool			 member;	/* `to` is a member's */
	bool			 nack;
	uint64_t		 nack_at, until;
};

/* A member is said to be at another address, by which it may be reached. */
struct address_claim {
	uint32_t		 num;
	bool			 moved;		/* with its node id */
	struct gaddr		 at;
	uint64_t		 until;
};

enum probe_phase { PROBE_IDLE, PROBE_DIRECT, PROBE_INDIRECT };
struct probe {
	struct ident		*id;		/* a reference */
	struct ident		*via[PROBE_VIA]; /* asked to ping; references */
	uint32_t		 inc, seq;
	uint64_t		 start, direct_until, until;
	unsigned		 relays, want_nacks, nacks;
	enum probe_phase	 phase : 8;
	bool			 tcp_acked;
};

/* A path check. */
struct path {
	struct path_result	 result;
	int64_t			 sent_ms;	/* by the wall clock */
	uint64_t		 pings_before;	/* swim.pings at its start */
	uint32_t		 seq;
	enum path_fault		 suspected;
	unsigned		 streak;	/* rounds that showed it */
	unsigned		 silent;	/* rounds that showed nothing */
	unsigned		 rounds;
	unsigned		 rest;		/* intervals until the next */
	bool			 large_sent, full_sent;
	bool			 udp_acked, large_acked, tcp_acked;
	bool			 full_acked;
	bool			 reached;	/* directly, at least once */
};

struct swim {
	struct swim_conf	 conf;
	struct swim_ops		 ops;
	void			*arg;
	const struct swim_meter	*meter;		/* or NULL */
	struct idents		*idents;
	struct rng		 rng;

	struct ident		*self;
	uint32_t		 inc, seq;	/* own, last used */
	unsigned		 health;
	bool			 leaving;
	bool			 quiet;		/* learn, do not gossip */
	uint8_t			*behind;	/* bits by number, or NULL */

	struct sview		*view;
	uint32_t		*list;		/* numbers, as probed */
	uint32_t		 nview;
	uint32_t		 n, cap, next;
	size_t			 nalive, nsuspect, nleft; /* without self */
	uint64_t		 overflows;	/* members without room */
	uint64_t		 evict_at;	/* next search for room */
	uint64_t		 full_note_at;	/* next line about it */

	struct bcast		*bcast;
	struct suspect_tree	 suspects;
	struct due_tree	 dues;
	struct address_claim	*claim;		/* CLAIMS_MAX, or NULL */
	size_t			 nclaims;
	uint64_t		 claims_at;
	struct hubs		*hubs;
	struct reach		*reach;
	struct probe		 probe;
	struct path		*paths;		/* PATHS_MAX, or NULL */
	uint64_t		 pings;		/* received */
	TAILQ_HEAD(, relay)	 relays;
	unsigned		 nrelays;
	unsigned		 unprobed;	/* intervals since the last */
	unsigned		 probes;	/* that succeeded at once */
	unsigned		 unanswered;	/* intervals since any did */
	uint64_t		 probe_at, gossip_at, pushpull_at;
	uint64_t		 hints_at;	/* of a round with only hints */
	uint64_t		 accused_at;	/* next line about it */
	uint64_t		 told_at;	/* second of `told` */
	unsigned		 told, untold;	/* lines about members */
	struct rate		 strangers;	/* answers to non-members */
	struct rate		 met;
	struct rate		 corrections;	/* of members with old news */
	struct rate		 asks;		/* of suspects */
	const struct gaddr	*from;		/* whose datagram; or NULL */
	uint64_t		 due;		/* as swim_next() said */

	struct wbuf		 msg, packet, payload;	/* being made */
	struct compound		 parts;
};

struct sview *swim_view(const struct swim *, struct span name);
bool swim_is_self(const struct swim *, struct span name);
struct sview *swim_view_at(const struct swim *, uint32_t num);
/* How long the member has been in its state. */
uint64_t swim_age_ms(const struct sview *, uint64_t now);
/* Logs a line about a member; limited, so that somebody can read them. */
void swim_tell(struct swim *, uint64_t now, enum swim_note, const char *, ...)
    __attribute__((format(printf, 4, 5)));
/*
 * Returns true if the table can take another member.  A full table first evicts
 * the members that are gone.
 */
bool swim_make_room(struct swim *, uint64_t now);
struct sview *swim_view_add(struct swim *, uint64_t now, struct ident *);
void swim_set_state(struct swim *, uint64_t now, struct sview *,
    enum swim_state);
/* Makes in s->msg the alive message of a member. */
struct wbuf *swim_alive_msg(struct swim *, const struct sview *);
void swim_queue_alive(struct swim *, const struct sview *);
void swim_queue_claim(struct swim *, enum ml_type, uint32_t num,
    const struct ml_claim *, bool watched);
/* The size of the cluster: the table without members that left. */
size_t swim_size(const struct swim *);
/* Forgets members that are gone for long, and shuffles the probe list. */
void swim_reap(struct swim *, uint64_t now);
/* Begins a message of that type in s->msg. */
struct wbuf *swim_msg(struct swim *, enum ml_type);
/* Has it been in its state for so long that no gossip goes to it? */
bool swim_long_gone(const struct swim *, const struct sview *, uint64_t now);
/* Sends broadcasts to some members. */
void swim_gossip(struct swim *, uint64_t now);
/* Sends s->msg, with as many broadcasts as fit beside it. */
void swim_send_filled(struct swim *, const struct gaddr *);
/* Picks up to k random members that want() accepts.  How many. */
size_t swim_random(struct swim *, size_t k, struct sview **out,
    bool (*want)(struct swim *, const struct sview *, uint64_t now),
    uint64_t now);
bool swim_want_alive(struct swim *, const struct sview *, uint64_t);

/*
 * state.c: apply a claim.  why: the reason for the log; NULL: the claim's
 * own.
 */
void swim_suspect(struct swim *, uint64_t now, const struct ml_claim *c,
    const char *why);
void swim_dead(struct swim *, uint64_t now, const struct ml_claim *c,
    const char *why);
void swim_alive(struct swim *, uint64_t now, const struct swim_said *,
    bool bootstrap);
void swim_on_alive(struct swim *, uint64_t now, struct rbuf *);
void swim_on_claim(struct swim *, uint64_t now, enum ml_type, struct rbuf *);
/*
 * May somebody at another address have the name of this member?  moved: it has
 * the same node id.
 */
bool swim_may_take_over(struct swim *, uint64_t now, const struct sview *,
    bool moved);
/*
 * Tells that address that the member is gone: if it is alive there it refutes.
 */
void swim_tell_gone(struct swim *, const struct sview *, const struct gaddr *);

/* claim.c */
/*
 * A member that is alive is said to be at that address.  True: it may have
 * moved there, which will be seen.
 */
bool swim_claim_note(struct swim *, uint64_t now, const struct sview *,
    const struct gaddr *, bool moved);
void swim_claim_tick(struct swim *, uint64_t now);
uint64_t swim_claim_next(const struct swim *);

/* probe.c: sends this node's suspicion of a member to that address. */
void swim_accuse(struct swim *, const struct sview *, const struct gaddr *);

/* suspect.c */
struct suspicion *suspicion_find(struct swim *, uint32_t num);
void suspicion_start(struct swim *, uint64_t now, uint32_t num,
    struct span from);
/* Adds an accuser.  True if it shortens the suspicion. */
bool suspicion_confirm(struct swim *, struct suspicion *, struct span from);
/* There are other signs: as if all had confirmed it. */
void suspicion_hurry(struct swim *, uint32_t num);
void suspicion_cancel(struct swim *, const struct sview *);
void suspicion_clear(struct swim *);
void suspicion_tick(struct swim *, uint64_t now);
uint64_t suspicion_next(struct swim *);
void suspicion_shift(struct swim *, uint64_t by);

/* path.c */
/* Begins a check, if one is due, after a member has replied to a probe. */
void swim_path_probed(struct swim *, struct ident *, bool by_udp);
void swim_path_acked(struct swim *, uint64_t now, const struct ml_ack *);
void swim_path_tcp_acked(struct swim *, uint32_t seq);
void swim_path_heard(struct swim *, const struct gaddr *from);
/* Called once per probe interval. */
void swim_path_tick(struct swim *, uint64_t now);
void swim_path_clear(struct swim *);

/* probe.c */
struct ml_ping swim_ping_of(const struct swim *, uint32_t seq,
    struct span node);
void swim_on_ping(struct swim *, uint64_t now, const struct gaddr *from,
    struct rbuf *);
void swim_on_indirect(struct swim *, uint64_t now, const struct gaddr *from,
    struct rbuf *);
void swim_on_ack(struct swim *, uint64_t now, struct rbuf *);
void swim_on_nack(struct swim *, struct rbuf *);
void swim_probe_tick(struct swim *, uint64_t now);
uint64_t swim_probe_next(const struct swim *);
void swim_probe_shift(struct swim *, uint64_t by);
void swim_probe_clear(struct swim *);

#endif
