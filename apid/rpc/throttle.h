/*
 * A limit on the number of large responses in flight.
 *
 * A large response needs several times its size in memory until the client has
 * read it, and it delays small ones.  Only a few such queries are sent at a
 * time.  The others wait in a queue here, where they cost almost nothing.
 */
#ifndef APID_RPC_THROTTLE_H
#define APID_RPC_THROTTLE_H

#include <bsd/sys/queue.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "apid/http/context.h"

/* One call's state in the throttle.  Zero it, then set the first three. */
struct throttle_slot {
	uint64_t		 key;		/* of the query: message.h */
	void			(*admit)(void *arg);
	void			*arg;
	bool			 queued, admitted;
	TAILQ_ENTRY(throttle_slot) entry;
};

/* Returns the state for apid->throttle. */
struct throttle *throttle_new(struct apid *);

/*
 * Returns true if the query may be sent now.  Otherwise the slot is queued, and
 * admit() is called later.  The size is predicted from the last result with the
 * same key, or else from the method.
 */
bool throttle_enter(struct throttle *, struct throttle_slot *,
    const char *method);
/*
 * Ends a call, records the size of its result in bytes (0 if it has none), and
 * admits queued calls.  The slot need not have entered.
 */
void throttle_finish(struct throttle *, struct throttle_slot *, size_t len);
/* Admits queued calls if possible.  Call it when clients have read data. */
void throttle_resume(struct throttle *);

/* Returns the queued slot after this one, the first for NULL, or NULL. */
struct throttle_slot *throttle_next(const struct throttle *,
    const struct throttle_slot *);
/* Takes a slot out of the queue or releases it, without admitting another. */
void throttle_leave(struct throttle *, struct throttle_slot *);

#endif
