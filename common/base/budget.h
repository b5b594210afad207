/*
 * A budget is a resource of limited size that several owners share.  When it
 * is nearly full, the owner that uses most of it pays, and the others keep
 * working.  An owner is any string that is not a secret, and the caller chooses
 * the unit of the amounts.
 *
 * The module is pure.  Its results depend only on what each owner uses now, so
 * servers that hold the same data agree on them.  Use it through limit.h.
 */
#ifndef COMMON_BASE_BUDGET_H
#define COMMON_BASE_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

struct budget;

struct budget *budget_new(uint64_t limit);
void budget_free(struct budget *);
void budget_set_limit(struct budget *, uint64_t limit);
/* Returns the smallest limit under which a single owner can use this much. */
uint64_t budget_limit_for(uint64_t alone);
/*
 * Sets the limit for stored rows, of which a single owner may have this much.
 * If one already has more, the limit is raised to keep a reserve for the others.
 */
void budget_set_quota(struct budget *, uint64_t alone);

/*
 * May the owner use this much more?  Up to 7/8 of the limit, every owner may.
 * Beyond that, an owner is refused if nobody else would use more than it.  In
 * the last sixteenth, an owner is also refused if it would use more than
 * remains free, so that two large owners together cannot lock out a small one.
 */
bool budget_admits(const struct budget *, const char *owner, uint64_t amount);
/* Adds to the owner's use, even beyond the limit, as stored data requires. */
void budget_charge(struct budget *, const char *owner, uint64_t amount);
/* Takes back an amount that was charged to this owner. */
void budget_release(struct budget *, const char *owner, uint64_t amount);

/*
 * Returns the owner that uses the most, or NULL if nothing is in use.  Among
 * equal owners, it is the last in strcmp(3) order.  The string is valid until
 * the budget changes.  The pointer to the amount may be NULL.
 */
const char *budget_largest(const struct budget *, uint64_t *amount);
/*
 * Returns the owner whose oldest entry a full history drops: the largest, if it
 * has more than a sixteenth of what is in use.  Otherwise it returns NULL, and
 * the oldest entry of all goes, so that many small owners lose nothing new.
 */
const char *budget_to_evict(const struct budget *);
uint64_t budget_used(const struct budget *);
uint64_t budget_used_by(const struct budget *, const char *owner);

#endif
