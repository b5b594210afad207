/*
 * SWIM with Lifeguard as memberlist does it (gossip.md section 9): the table of
 * members, probing, suspicion, dissemination and the exchange of state.
 *
 *	happy path: every probe interval one member is pinged, and acks within
 *	    the probe timeout; what changes travels on pings and acks, and in
 *	    packets of gossip
 *	no ack: other members are asked to ping it, and TCP is tried; then it
 *	    is suspected, and declared failed unless it refutes in time
 *	false accusation: the accused gossips itself with a higher incarnation
 *	packets lost: the full state is exchanged with one member every
 *	    push/pull interval
 *	this node slow: missed acks and nacks lower its own health, which
 *	    stretches its probes
 *
 * A pure core: nanoseconds of any monotonic clock come in as arguments, what is
 * to be done goes out through swim_ops.
 */
#ifndef GOSSIPD_SWIM_SWIM_H
#define GOSSIPD_SWIM_SWIM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/util.h"
#include "common/privsep/metric.h"
#include "gossipd/swim/bcast.h"
#include "gossipd/swim/ident.h"

#define SWIM_MEMBERS_DEFAULT	65536u	/* of swim_conf.members_max */
#define SWIM_NEVER		UINT64_MAX

enum swim_state { SWIM_ALIVE, SWIM_SUSPECT, SWIM_DEAD, SWIM_LEFT };
const char *swim_state_name(enum swim_state);

struct swim_conf {
	uint64_t	probe_interval_ns, probe_timeout_ns;
	uint64_t	gossip_interval_ns, pushpull_interval_ns;
	/* How long gossip goes to a dead member before it is forgotten. */
	uint64_t	gossip_dead_ns;
	uint64_t	left_ns;	/* until who left is forgotten */
	/* Until another address may take a dead member's name; 0: never. */
	uint64_t	reclaim_ns;
	unsigned	indirect;	/* members asked to ping another */
	unsigned	gossip_nodes;	/* members gossiped to at a time */
	unsigned	retransmit_mult, suspicion_mult, suspicion_max_mult;
	unsigned	awareness_max;	/* 1: no local health */
	bool		buddy;		/* a suspect's ping accuses it, too */
	/*
	 * Not memberlist's: members with old news are corrected, and suspects
	 * are asked before they are declared dead.
	 */
	bool		second_look;
	/* A longer stall of this process puts its timers off; 0: never. */
	uint64_t	stall_ns;
	size_t		members_max;	/* of the table; 0: the default */
	size_t		packet_max;	/* before CRC */
	size_t		overhead;	/* of encryption and label */
	/* Returns Unix time in milliseconds; NULL: no path checks (path.h). */
	int64_t		(*wall_ms)(void);
	/* Returns the largest packet that the route carries whole; or NULL. */
	size_t		(*route_max)(const struct gaddr *);
};
/* memberlist's LAN values, with the reclaim time that Consul sets. */
extern const struct swim_conf swim_conf_lan;

/* A member as a message describes it. */
struct swim_said {
	struct span	name, meta;
	struct gaddr	addr;
	uint8_t		vsn[VSN_LEN];	/* zero if it was not six bytes */
	uint32_t	inc;
	enum swim_state	state;
};

enum swim_event { SWIM_JOIN, SWIM_UPDATE, SWIM_LEAVE };
enum swim_note { SWIM_DEBUG, SWIM_INFO, SWIM_WARN };

struct swim_ops {
	/* crc: the receiver is known to understand the checksum layer. */
	void	(*send)(void *arg, const struct gaddr *to, bool crc,
		    const uint8_t *msg, size_t n);
	/* Pings over TCP.  If an answer comes until then, swim_tcp_acked(). */
	void	(*tcp_ping)(void *arg, const struct ident *, uint32_t seq,
		    uint64_t until_ns);
	/* Exchanges state with that member, without joining. */
	void	(*pushpull)(void *arg, const struct ident *);
	/*
	 * NULL, or why these members are not let in.  join: they are the whole
	 * list of somebody who joins, us or another; else one is said to be
	 * alive.
	 */
	const char *(*admit)(void *arg, const struct swim_said *, size_t n,
		    bool join);
	void	(*changed)(void *arg, enum swim_event, struct ident *);
	/* A member became a suspect, or refuted that.  May be NULL. */
	void	(*suspicion)(void *arg, const struct ident *);
	/* moved: with its node id; of this node it is an earlier address. */
	void	(*conflict)(void *arg, const struct ident *have,
		    const struct gaddr *claimed, bool moved);
	/* Somebody knows this node, which knows nobody; may be NULL. */
	void	(*met)(void *arg, const struct gaddr *);
	void	(*user)(void *arg, const uint8_t *msg, size_t n);
	/*
	 * Writes the payload of our acks; reads that of another's, with the
	 * round-trip time (may be NULL).
	 */
	void	(*ack_write)(void *arg, struct wbuf *);
	void	(*ack_read)(void *arg, const struct ident *, uint64_t rtt_ns,
		    struct span payload);
	/* Writes and reads the user part of a push/pull. */
	void	(*state_write)(void *arg, struct wbuf *);
	void	(*state_read)(void *arg, struct span, bool join);
	/* A line for the log; may be NULL. */
	void	(*note)(void *arg, enum swim_note, const char *text);
};

/*
 * Counts what may be done only so often a second.  rate_take(): may it be done
 * once more now?
 */
struct rate { uint64_t second; unsigned n; };
bool rate_take(struct rate *, uint64_t now, unsigned per_s);

struct swim;

/* Identities are shared and not owned; the rest is copied. */
struct swim *swim_new(const struct swim_conf *, struct idents *,
    const struct swim_ops *, void *arg, uint64_t seed);
void swim_free(struct swim *);
/* Begins: this node is alive, with incarnation 1. */
void swim_start(struct swim *, uint64_t now, struct span name,
    const struct gaddr *, struct span meta, const uint8_t vsn[VSN_LEN]);
void swim_set_meta(struct swim *, uint64_t now, struct span meta);
/*
 * Queues this node's departure for gossip, and refutes nothing any more.
 * swim_watched() is 0 once it was gossiped often enough.
 */
void swim_leave(struct swim *, uint64_t now);

/* Takes one message, type byte first, without compound, CRC or other layers. */
void swim_input(struct swim *, uint64_t now, const struct gaddr *from,
    const uint8_t *, size_t);
/*
 * Does what is due.  To be called at the time that swim_next() gives, which
 * changes with each input; SWIM_NEVER: nothing is due.
 */
void swim_tick(struct swim *, uint64_t now);
uint64_t swim_next(struct swim *, uint64_t now);
void swim_tcp_acked(struct swim *, uint32_t seq);

/*
 * Writes the full state, type byte included.  look: without members and user
 * state; the other end still answers with all of its own.
 */
void swim_state_write(struct swim *, bool join, bool look, struct wbuf *);
/*
 * Reads the next member of a push/pull message.  Returns false if the member is
 * in an unknown state, or if it is malformed, which also fails the cursor.
 */
bool swim_state_member(struct rbuf *, struct swim_said *);
/*
 * Reads a push/pull message: its members (the caller frees), the join flag of
 * its header, the user part.  NULL, or why it is malformed or has more than
 * members_max members.
 */
const char *swim_state_parse(const uint8_t *, size_t, size_t members_max,
    struct swim_said **, size_t *n, bool *join, struct span *user);
/*
 * Takes over what a push/pull message says.  NULL, or why all of it was
 * discarded.
 */
const char *swim_merge(struct swim *, uint64_t now, const uint8_t *, size_t);

/*
 * Only while state_read() runs: does the sender of this exchange believe that
 * the member is gone, in an incarnation before the one that we know to be
 * alive?
 */
bool swim_sender_is_behind(const struct swim *, struct span name);

/* Where the metrics of a pool go. */
struct swim_meter {
	void		(*observe)(enum metric, double);
	uint64_t	(*clock_ns)(void);	/* precise; only for metrics */
};
/* The meter is borrowed.  Without one, nothing is measured. */
void swim_set_meter(struct swim *, const struct swim_meter *);
/* Records a value of a metric. */
void swim_observe(const struct swim *, enum metric, double);
/* Logs a line. */
void swim_note(struct swim *, enum swim_note, const char *, ...)
    __attribute__((format(printf, 3, 4)));
/*
 * Queues a user message (both type bytes included) for gossip.  Of too many the
 * ones that were sent most often are dropped.
 */
void swim_broadcast(struct swim *, enum bcast_kind, bool watched,
    const uint8_t *, size_t);
/* The same, but it replaces a queued message of that kind and name. */
void swim_broadcast_as(struct swim *, enum bcast_kind, uint32_t name,
    const uint8_t *msg, size_t n);
/* Sends a message to one address at once. */
void swim_send(struct swim *, const struct gaddr *, const uint8_t *, size_t);
/* Picks up to n random members that are alive, without this node.  How many. */
size_t swim_random_alive(struct swim *, size_t n, struct ident **);
unsigned swim_watched(const struct swim *);
struct bcast *swim_bcast(struct swim *);
struct ident *swim_self(const struct swim *);
uint32_t swim_incarnation(const struct swim *);
size_t swim_count(const struct swim *);		/* all known, and self */
size_t swim_count_alive(const struct swim *);	/* without self */
size_t swim_count_up(const struct swim *);	/* and suspects, self */
size_t swim_members_max(const struct swim *);
/* Returns how many new members and states were rejected at members_max. */
uint64_t swim_overflows(const struct swim *);
unsigned swim_health(const struct swim *);
/* The state of a member, or -1 when it is not in the table. */
int swim_lookup(const struct swim *, struct span name, uint32_t *inc);

/* Arithmetic (gossip.md 9.6, 9.9 and 9.11). */
unsigned swim_retransmit_limit(unsigned mult, size_t n);
uint64_t swim_suspicion_min(unsigned mult, size_t n, uint64_t probe_ns);
uint64_t swim_suspicion_total(unsigned confirmations, unsigned k,
    uint64_t min_ns, uint64_t max_ns);
uint64_t swim_pushpull_scale(uint64_t base_ns, size_t n);

#endif
