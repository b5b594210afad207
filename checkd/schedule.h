/*
 * When each check runs next.  Pure: a heap of due times; time is an argument.
 *
 * The first run is at a random point within the first interval, so that the
 * checks of a node, and the nodes of a cluster, spread.  One that was failing
 * before a restart is looked at earlier, within a tenth of it, and then takes
 * its place among the others.  From then on a check keeps its cadence: a run
 * that takes longer than the interval skips those it missed, and none runs
 * twice at once.
 *
 * An aside is a run between two others, which moves neither of them.  If it is
 * still in progress when the next is due, that one follows it.
 */
#ifndef CHECKD_SCHEDULE_H
#define CHECKD_SCHEDULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/rng.h"
#include "common/base/util.h"

/* Embedded in what is scheduled. */
struct sched_entry {
	uint64_t	 due_ms, interval_ms;
	uint64_t	 place_ms;	/* of one that runs early; or 0 */
	uint64_t	 aside_ms;	/* when an aside is due; or 0 */
	bool		 is_aside;	/* from sched_take() to sched_done() */
	size_t		 slot;		/* in the heap, from 1; 0: not in it */
};

struct sched {
	struct sched_entry	**heap;	/* from 1 */
	size_t			 n, cap;
	struct rng		 rng;
};

void sched_init(struct sched *, uint64_t seed);
void sched_clear(struct sched *);
void sched_add(struct sched *, struct sched_entry *, uint64_t interval_ms,
    bool early, uint64_t now);
/* Gives a waiting entry an extra run at that time, unless it is due earlier. */
void sched_advance(struct sched *, struct sched_entry *, uint64_t at_ms);
/* Gives a waiting entry an aside at that time, unless it runs earlier. */
void sched_aside(struct sched *, struct sched_entry *, uint64_t at_ms);
/*
 * Moves the next run of a waiting entry to a random time from from_ms to to_ms.
 * If a regular run was due before that, the cadence starts anew there.
 */
void sched_repeat(struct sched *, struct sched_entry *, uint64_t from_ms,
    uint64_t to_ms);
void sched_remove(struct sched *, struct sched_entry *);
/* Takes out one that is due, for sched_done() or sched_remove(); or NULL. */
struct sched_entry *sched_take(struct sched *, uint64_t now);
/* Its run is over. */
void sched_done(struct sched *, struct sched_entry *, uint64_t now);
/* When the next is due; false: none waits. */
bool sched_next(const struct sched *, uint64_t *due_ms);

#endif
