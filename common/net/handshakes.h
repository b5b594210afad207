/*
 * A queue that limits how much of an event loop goes to TLS handshakes.
 *
 * One step of a handshake costs as much as hundreds of requests, so a crowd of
 * new connections would delay those that are open.  The steps therefore wait
 * here.  They run at the end of a turn, after its output was sent, for as long
 * as the rest of the turn took, but for 1 to 20 ms.  Urgent handshakes go
 * first.  The owners of the others take turns, and an owner's handshakes that
 * have begun go before its new ones.
 *
 * Call handshakes_admit() before any work on a new connection.  A stream then
 * needs only stream_queue_handshake(); other users call handshake_wait().
 *
 * The proxy also queues its connection attempts here.
 */
#ifndef COMMON_NET_HANDSHAKES_H
#define COMMON_NET_HANDSHAKES_H

#include <bsd/sys/queue.h>
#include <stddef.h>

#include "common/base/fair_queue.h"
#include "common/net/ev.h"

/* New connections are refused while this many handshakes wait. */
#define HANDSHAKES_MAX	1024

struct handshakes;
struct stream;

enum handshake_rank {
	HANDSHAKE_URGENT,
	HANDSHAKE_BEGUN,
	HANDSHAKE_NEW
};

/* A part of its connection.  Zero it, and set the last three members. */
struct handshake {
	TAILQ_ENTRY(handshake)	 entry;		/* while it is new */
	struct fair_item	 turn;
	uint64_t		 owner;		/* 0 or a fair_queue_id() */
	struct handshakes	*queue;		/* NULL: it does not wait */
	uint64_t		 since_ms;
	void			(*step)(void *arg);
	void			*arg;
	enum handshake_rank	 rank;		/* URGENT or NEW */
};

struct handshakes *handshakes_new(struct ev *);
/* No handshake may be waiting or running.  NULL is allowed. */
void handshakes_free(struct handshakes *);

/*
 * Returns false, and counts a refusal, if the caller should close a new
 * connection: the queue is full, or it is long and a second behind.  Do not
 * call this for an urgent connection.
 */
bool handshakes_admit(struct handshakes *);
size_t handshakes_waiting(const struct handshakes *);
uint64_t handshakes_refused(const struct handshakes *);

/*
 * Has step() called once, never from within this call.  Stop watching the
 * socket until then.  step() may free the handshake.  This does nothing if the
 * handshake already waits.
 */
void handshake_wait(struct handshakes *, struct handshake *);
/* Removes the handshake from its queue, if it waits. */
void handshake_cancel(struct handshake *);

/* Like stream_queue_handshake(), with an owner. */
void stream_queue_handshake_for(struct stream *, struct handshakes *,
    const char *owner);

#endif
