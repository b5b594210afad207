/*
 * Limits on the number of costly reads in flight.
 *
 * A large response needs several times its size in memory until the client has
 * read it, and it delays small ones.  Only a few such queries are sent at a
 * time.  The others wait in a queue here, where they cost almost nothing.
 *
 * A list of the agent costs processor time in apid and catalogd, which work in
 * order of arrival.  Each token therefore reads one such list at a time.
 */
#ifndef APID_RPC_THROTTLE_H
#define APID_RPC_THROTTLE_H

#include <bsd/sys/queue.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "apid/http/caller.h"
#include "apid/http/context.h"
#include "common/base/fair_queue.h"

/* One call's state in the throttle.  Zero it, then set the first three. */
struct throttle_slot {
	uint64_t		 key;		/* of the query: message.h */
	void			(*admit)(void *arg);
	void			*arg;
	bool			 queued, admitted;
	TAILQ_ENTRY(throttle_slot) entry;
	bool			 has_turn;	/* its token's other lists wait */
	struct fair_item	 turn;
};

/* Returns the state for apid->throttle. */
struct throttle *throttle_new(struct apid *);
/* All slots must have finished. */
void throttle_free(struct throttle *);

/*
 * Returns true if the query may be sent now.  Otherwise the slot is queued, and
 * admit() is called later.  The size is predicted from the last result with the
 * same key, or else from the method.
 */
bool throttle_enter(struct throttle *, struct throttle_slot *,
    const char *method);
/* The same for a list of the agent, which waits only for its own token. */
bool throttle_enter_list(struct throttle *, struct throttle_slot *,
    const struct asker *);
/* Admits all lists that wait for this slot at once. */
void throttle_release_lists(const struct throttle_slot *);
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
