/*
 * Admission control: the memory budgets for the calls that a server has in
 * progress.  Each class of calls has a budget of its own, so blocking queries
 * cannot use up the room of reads, and neither can use up that of writes.
 *
 * A call's owner is the caller's address, and its member is the token.  Servers
 * forward calls for many clients, and have a second budget of half the size.
 */
#ifndef RPCD_ADMISSION_H
#define RPCD_ADMISSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/limit.h"
#include "common/privsep/method.h"

struct admission {
	struct limit	*common[METHOD_CLASSES], *for_servers[METHOD_CLASSES];
	uint64_t	 salt;
};

/* The caller sets all but the last field, and keeps it while the call runs. */
struct admission_call {
	const char		*address;	/* borrowed */
	uint64_t		 token;		/* from admission_token() */
	size_t			 cost;		/* from admission_cost() */
	enum method_class	 class;
	bool			 from_server;
	struct limit		*pool;		/* NULL: it is not admitted */
};

/* It admits nothing before admission_set_memory().  The salt is random. */
void admission_init(struct admission *, uint64_t salt);
void admission_clear(struct admission *);
/*
 * Sets the budget for blocking queries.  Writes get a quarter of that amount in
 * addition, and other reads an eighth.  Admitted calls are not affected.
 */
void admission_set_memory(struct admission *, size_t bytes);
/* Returns the bytes that the calls of a class use. */
uint64_t admission_used(const struct admission *, enum method_class);

/* Returns the estimated memory of a call with a request of that length. */
size_t admission_cost(size_t len);
/*
 * Returns a hash of the token in an encoded request.  A method that needs no
 * token would keep a call with a made-up one waiting, so its calls count as
 * having none.  The method is NULL if it is not known.
 */
uint64_t admission_token(const struct admission *, const struct method *,
    const uint8_t *request, size_t len);
/*
 * Returns true if the call is admitted.  Its cost is then charged until
 * admission_end().  A call that is larger than the budget is admitted while the
 * budget is mostly free.
 */
bool admission_begin(struct admission *, struct admission_call *);
void admission_end(struct admission_call *);

#endif
