/*
 * Shared limits: resources that several owners use, each with a row in
 * limit.def.  When a limit is nearly full, its largest owner pays.
 *
 * An owner is any string that is not a secret.  It can be divided into members,
 * such as the tokens of an address.  If the owner is refused, its smaller
 * members are still admitted, except to the last 1/32 of the limit, because a
 * caller can make members up.  Pass NULL as the member if a limit has none.
 *
 * The module has no clock and does no I/O.  Use it only on the loop's thread.
 */
#ifndef COMMON_BASE_LIMIT_H
#define COMMON_BASE_LIMIT_H

#include "common/base/fair_queue.h"

enum limit_id {
#define LIMIT(name, ...)	LIMIT_##name,
#define TURNS(name, ...)	LIMIT_##name,
#include "common/base/limit.def"
#undef LIMIT
#undef TURNS
	LIMIT_IDS
};

struct limit;

/*
 * An amount that one object holds or waits for.  Embed it in the object, zero
 * it, and release it before the object is freed.
 */
struct limit_share {
	void			*arg;		/* The caller sets this. */
	bool			 pinned;	/* It must not be evicted. */
	struct limit		*limit;		/* NULL after its release */
	uint64_t		 amount;
	char			*owner, *key;	/* The key names the member. */
	struct fair_item	 turn;	/* its queue entry while it waits */
	TAILQ_ENTRY(limit_share) entry;		/* linked while it is held */
};

/* The caller chooses the unit of the size and of all amounts. */
struct limit *limit_new(enum limit_id, uint64_t size);
/* All shares must have been released.  NULL is allowed. */
void limit_free(struct limit *);
void limit_resize(struct limit *, uint64_t size);
/* Returns a row's queue, which the caller frees with fair_queue_free(). */
struct fair_queue *limit_turns_new(enum limit_id);
/* Sets the function that reports a refusal by a limit whose signal is WARNS. */
void limits_notify(void (*fn)(const char *name, const char *evidence));

/* ---- amounts that the caller keeps track of ---- */

/* Returns true if the limit has room for this much more. */
bool limit_allows(const struct limit *, const char *owner, const char *member,
    uint64_t amount);
/* Counts a refusal and sets the condition, unless the limit is muted. */
void limit_refuse(struct limit *);
void limit_mute(struct limit *, bool);
/* Like limit_allows(), but calls limit_refuse() if there is no room. */
bool limit_admits(struct limit *, const char *owner, const char *member,
    uint64_t amount);
/* Adds to an owner's use, even beyond the limit, as stored data requires. */
void limit_add(struct limit *, const char *owner, const char *member,
    uint64_t amount);
void limit_subtract(struct limit *, const char *owner, const char *member,
    uint64_t amount);

/* ---- shares ---- */

/* Releases the share, and then holds the amount, even beyond the limit. */
void limit_hold(struct limit *, struct limit_share *, const char *owner,
    const char *member, uint64_t amount);
/* Like limit_hold(), but only if limit_admits() agrees. Returns that result. */
bool limit_take(struct limit *, struct limit_share *, const char *owner,
    const char *member, uint64_t amount);
/* Changes the amount of a share that is held, but not its age. */
void limit_adjust(struct limit_share *, uint64_t amount);
/* Ends a share, if it is held or waits. */
void limit_release(struct limit_share *);
bool limit_is_held(const struct limit_share *);

/* Releases the share, and then queues it for limit_next(). */
void limit_wait(struct limit *, struct limit_share *, const char *owner,
    const char *member, uint64_t amount);
/*
 * Admits the next waiting share that has room, and returns its arg.  If none
 * has room, it returns NULL and sets the condition.  If fits() is not NULL, it
 * decides in place of limit_allows().
 */
void *limit_next(struct limit *, bool (*fits)(const void *arg));
/* Returns the arg of the next waiting share, or of the first for NULL. */
void *limit_waiting(const struct limit *, const struct limit_share *);

/*
 * Returns the arg of the share that the caller must evict, or NULL if all are
 * pinned.  It chooses the oldest share of the largest member of the largest
 * owner, or the oldest of all if no owner has more than a sixteenth of the use.
 * The eviction counts as a refusal.
 */
void *limit_victim(struct limit *);
/* Returns the arg of the share that has been held longest, or NULL. */
void *limit_oldest(const struct limit *);

/* ---- rates; times are monotonic milliseconds ---- */

/* Makes the limit a token bucket, whose size is the burst. */
void limit_set_rate(struct limit *, double per_second, uint64_t burst,
    uint64_t now_ms);
/* Releases the calls that no longer count, the oldest first. */
void limit_refill(struct limit *, uint64_t now_ms);
/* Counts a call and returns true, or refuses it. */
bool limit_take_call(struct limit *, const char *owner, uint64_t now_ms);
/* Counts more calls, even beyond the limit, for one that was expensive. */
void limit_add_calls(struct limit *, const char *owner, uint64_t calls);

/* ---- figures ---- */

const char *limit_name(const struct limit *);
uint64_t limit_size(const struct limit *);
uint64_t limit_used(const struct limit *);
/* Returns the use of a member, or for NULL that of the whole owner. */
uint64_t limit_used_by(const struct limit *, const char *owner,
    const char *member);
/* Returns the borrowed name of the largest owner, or NULL, and its use. */
const char *limit_largest(const struct limit *, uint64_t *amount);
/* Returns the number of refusals and evictions so far. */
uint64_t limit_refusals(const struct limit *);

#endif
