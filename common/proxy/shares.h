/*
 * The services' shares of the proxy's connections.  Pure.
 *
 * A connection is charged to its caller, by the rules of budget.h.  But its
 * destination can keep it open too, so two more rules apply:
 *
 * - A caller that the budget refuses can still make some connections, except to
 *   its busiest destination.
 * - In the last sixteenth, a destination is refused if its callers have more
 *   than remains free.  Its largest caller does not count, because that one
 *   could otherwise lock out the others.
 */
#ifndef COMMON_PROXY_SHARES_H
#define COMMON_PROXY_SHARES_H

#include <stdint.h>

struct budget;
struct shares;

struct shares *shares_new(uint64_t limit);
/* All connections must have been released. */
void shares_free(struct shares *);

/*
 * Charges a connection and returns NULL, or returns the one of the two names
 * that has used up its share.
 */
const char *shares_admit(struct shares *, const char *caller,
    const char *destination);
void shares_release(struct shares *, const char *caller,
    const char *destination);
/*
 * Returns the connections by caller, or by destination if one of those has more
 * than any caller, even without its own largest caller.
 */
const struct budget *shares_budget(struct shares *);

#endif
