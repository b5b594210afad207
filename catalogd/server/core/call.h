/*
 * An RPC call in progress on a server: its states, its timer and its end.
 *
 * A call is always on the list of its state in struct server.  Whatever it
 * waits for puts it back in the queue, and dispatch.c then runs it from the
 * start.
 */
#ifndef CATALOGD_SERVER_CORE_CALL_H
#define CATALOGD_SERVER_CORE_CALL_H

#include <bsd/sys/queue.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/readers.h"
#include "common/base/fair_queue.h"
#include "common/privsep/call.h"
#include "common/types/rpc.h"

struct reply;
struct reservation;
struct server;
struct shared;

/*
 * After the queue of each class comes one for the reads to which read_order.h
 * must not apply, and one for reads that need a worker.
 */
#define QUEUE_LOOKUPS	METHOD_CLASSES
#define QUEUE_SLOW	(QUEUE_LOOKUPS + 1)
#define CALL_QUEUES	(QUEUE_SLOW + 1)

enum call_state {
	CALL_QUEUED,		/* waits for its turn to run */
	CALL_HELD,		/* waits for a leader, or for a retry */
	CALL_FORWARDED,		/* was sent to the leader */
	CALL_REMOTE,		/* was sent to another datacenter */
	CALL_CONFIRMING,	/* waits for a quorum to confirm leadership */
	CALL_JUDGING,		/* waits for its token to be resolved */
	CALL_BLOCKED,		/* a blocking query that waits for a change */
	CALL_BUILDING,		/* waits for the worker; see result.h */
	CALL_CROWDED,		/* waits for memory; see backpressure.h */
	CALL_CONFLICTING,	/* waits for an earlier write; see claims.h */
	CALL_PROPOSED		/* waits for its log entry to be applied */
};

struct server_call {
	TAILQ_ENTRY(server_call) entry;
	struct server		*srv;
	enum call_state		 state;
	struct fair_item	 queued;	/* in CALL_QUEUED */
	uint64_t		 client;	/* whose turns it uses */
	size_t			 queue;		/* that it last entered */
	call_fn			*fn;		/* NULL if cancelled */
	void			*arg;

	/* The request. */
	const struct method	*method;
	const struct server_method *how;
	struct schema		*schema;	/* of the request, or NULL */
	uint8_t			*body;		/* encoded, for forwarding */
	size_t			 len;
	void			*req;		/* decoded for a run, or NULL */
	struct query_head	 head;		/* its common fields */
	struct read_note	 note;		/* for the table of readers */
	bool			 relayed;	/* from another server */
	bool			 from_dc;	/* from another datacenter */
	bool			 from_api;	/* from this node's apid */
	bool			 lean;		/* omit unset fields in reply */

	/* Authorization. */
	bool			 admin;		/* the caller needs no token */
	char			*token;		/* for node-local methods */
	const struct acl	*acl;		/* a reference, or NULL */
	struct rights_wait	*judging;	/* in CALL_JUDGING */
	struct reservation	*reserved;	/* see quota_reserve() */

	/* Waiting. */
	bool			 watching;	/* links is in use */
	struct watch_link	*links;
	size_t			 nlinks;
	uint64_t		 watch_index;	/* the result's, at that time */
	struct ev_timer		*timer;		/* hold, retry or wait time */
	uint64_t		 start_ms;	/* the hold time starts here */
	uint64_t		 wait_ms;	/* the wait time starts here */
	uint64_t		 block_ms;	/* its length, once it blocks */
	bool			 retry;		/* the timer is a retry delay */
	bool			 expired;	/* it must not wait again */
	bool			 confirmed;	/* leadership was confirmed */
	bool			 handed_over;	/* the leader stepped down */
	uint64_t		 confirm;	/* from replica_confirm() */
	struct reply		*conclusion;	/* see call_conclude(), or NULL */
	char			*last_error;	/* sent if the hold time ends */
	uint64_t		 write_ns;	/* when its write ran, or 0 */

	/* Large results; see result.c. */
	bool			 slow;		/* it uses QUEUE_SLOW */
	bool			 crowded;	/* It once lacked memory. */
	uint64_t		 request_hash;	/* 0 unless it can join a worker */
	struct shared		*result;	/* a reference to send, or NULL */

	/* Forwarding. */
	void			*forward;	/* the handle from env.call() */
	uint64_t		 forward_to;	/* the leader's Raft ID */
	bool			 returned;	/* see server_method */
	char			*payer;		/* see msg_call; or NULL */
	/* Runs when the timer fires in CALL_FORWARDED. */
	void			(*give_up)(struct server_call *);
	/* The state of a method's failover() hook, and its destructor. */
	void			*failover;
	void			(*failover_free)(void *);

	/* The state that write() keeps between its runs; see reply.h. */
	void			*job;
	void			(*job_free)(void *);
};
TAILQ_HEAD(server_calls, server_call);

/* ---- call_queue.c ---- */

/* Schedules the next turn of the dispatcher. */
void calls_turn_soon(struct server *);
/* Queues a new call, which is on no list yet. */
void call_enqueue(struct server_call *);
/* Changes the state.  A queued call runs later, never from within this. */
void call_move(struct server_call *, enum call_state);
/*
 * Returns the call of that queue whose turn it is, or NULL.  The caller must
 * move it to a state, or free it.
 */
struct server_call *call_take_next(struct server *, size_t queue);
/* Queues the call if it is in CALL_BLOCKED. */
void call_wake(struct server_call *);
/* Makes a blocking query run again and respond, even if it has no news. */
void call_stop_waiting(struct server_call *);
/* Queues all calls in that state, which must not be CALL_QUEUED. */
void calls_requeue(struct server *, enum call_state);
/* The same, but they run before the calls that are already queued. */
void calls_requeue_first(struct server *, enum call_state);

/* ---- call.c ---- */

/* Frees the call, passes the reply to its callback and clears the reply. */
void call_end(struct server_call *, struct reply *);
/*
 * Like call_end(), for a reply that rests on this server's state and has no log
 * entry.  A leader may have been replaced without knowing it, so the reply to a
 * write waits in the call until a quorum has confirmed the leader.
 */
void call_conclude(struct server_call *, struct reply *);
/*
 * Ends a call whose waiting reply has been confirmed, and returns true.
 * Otherwise it discards any such reply, and the call must run again.
 */
bool call_send_conclusion(struct server_call *);
/* Returns true for a write on a leader that a quorum has yet to confirm. */
bool call_is_unconfirmed_write(const struct server_call *);
/* Makes the call wait for a quorum to confirm the leader, and then queues it. */
void call_confirm(struct server_call *);
/* Like call_end(), with another server's result, which is not copied. */
void call_end_with(struct server_call *, const uint8_t *body, size_t len);
/* Like call_end(), with an error.  The text is copied. */
void call_fail(struct server_call *, const char *text);
/* Frees the call without running its callback. */
void call_free(struct server_call *);
/* Frees the decoded request early. */
void call_forget_request(struct server_call *);
/*
 * Returns true if the server is leaving and the caller must use another one.
 * This node's API has no other, so its writes follow the leadership transfer.
 */
bool call_turned_away(const struct server_call *);
/*
 * Moves the call to CALL_HELD.  If its hold time is over or it is turned away,
 * this fails and frees the call instead.
 */
void call_hold(struct server_call *);
/* Like call_hold(), but the call fails with this error, which is copied. */
void call_postpone(struct server_call *, const char *error);
/*
 * Holds a write in CALL_PROPOSED whose entry never entered the log, so that it
 * runs again for the next leader.  This may free the call.
 */
void call_restart(struct server_call *);
/* Deducts the time that a blocking query has waited, before it moves on. */
void call_shorten_wait(struct server_call *);
/* Returns rpc_hold_timeout in milliseconds. */
uint64_t call_hold_ms(const struct server *);
/*
 * Sets the timer.  When it fires, the call is queued, and is marked as expired
 * unless retry is set.  A forwarded call runs give_up() instead.
 */
void call_set_timer(struct server_call *, uint64_t ms);
/* Stops the timer and clears retry and expired. */
void call_drop_timer(struct server_call *);

#endif
