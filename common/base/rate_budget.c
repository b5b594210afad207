/*
 * Shared rate limits.  See rate_budget.h.  Calls stop counting in the order in
 * which they came, so an owner's use follows its share of the recent calls.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/rate_budget.h"
#include "common/base/util.h"

/* Beyond this, a call joins the last run, whose owner is a random sample. */
#define RUNS_MAX	65536

/* Consecutive calls of one owner. */
struct run {
	TAILQ_ENTRY(run)	 entry;
	uint64_t		 calls;
	char			 owner[];
};
TAILQ_HEAD(runs, run);

struct rate_budget {
	struct budget	*recent;
	struct runs	 runs;		/* the oldest first */
	size_t		 nruns;
	double		 rate;		/* calls per second */
	double		 earned;	/* the fraction of a call */
	uint64_t	 earned_ms;
};

struct rate_budget *
rate_budget_new(void)
{
	struct rate_budget	*r = xcalloc(1, sizeof(*r));

	r->recent = budget_new(0);
	TAILQ_INIT(&r->runs);
	return r;
}

/* Stops counting up to that many of the oldest calls. */
static void
release_oldest(struct rate_budget *r, uint64_t calls)
{
	struct run	*run, *next;
	uint64_t	 n;

	for (run = TAILQ_FIRST(&r->runs); run != NULL && calls > 0;
	    run = next) {
		next = TAILQ_NEXT(run, entry);
		n = calls < run->calls ? calls : run->calls;
		budget_release(r->recent, run->owner, n);
		calls -= n;
		if ((run->calls -= n) == 0) {
			TAILQ_REMOVE(&r->runs, run, entry);
			r->nruns--;
			free(run);
		}
	}
}

void
rate_budget_free(struct rate_budget *r)
{
	if (r == NULL)
		return;
	release_oldest(r, UINT64_MAX);
	budget_free(r->recent);
	free(r);
}

static void
refill(struct rate_budget *r, uint64_t now_ms)
{
	uint64_t	 calls = budget_used(r->recent);

	r->earned += (double)(now_ms - r->earned_ms) * r->rate / 1000;
	r->earned_ms = now_ms;
	if (r->earned >= (double)calls)
		r->earned = 0;
	else {
		calls = (uint64_t)r->earned;
		r->earned -= (double)calls;
	}
	release_oldest(r, calls);
}

void
rate_budget_set(struct rate_budget *r, double rate, uint64_t burst,
    uint64_t now_ms)
{
	uint64_t	 limit = budget_limit_for(burst);

	refill(r, now_ms);
	r->rate = rate;
	budget_set_limit(r->recent, limit);
	if (budget_used(r->recent) > limit)
		release_oldest(r, budget_used(r->recent) - limit);
}

/* Returns the run that an owner's next call belongs to. */
static struct run *
last_run(struct rate_budget *r, const char *owner)
{
	struct run	*run = TAILQ_LAST(&r->runs, runs);
	size_t		 size = strlen(owner) + 1;

	if (run != NULL &&
	    (strcmp(run->owner, owner) == 0 || r->nruns >= RUNS_MAX))
		return run;
	run = xcalloc(1, sizeof(*run) + size);
	memcpy(run->owner, owner, size);
	TAILQ_INSERT_TAIL(&r->runs, run, entry);
	r->nruns++;
	return run;
}

void
rate_budget_charge(struct rate_budget *r, const char *owner, uint64_t calls)
{
	struct run	*run = last_run(r, owner);

	run->calls += calls;
	budget_charge(r->recent, run->owner, calls);
}

bool
rate_budget_take(struct rate_budget *r, const char *owner, uint64_t now_ms)
{
	refill(r, now_ms);
	if (!budget_admits(r->recent, owner, 1))
		return false;
	rate_budget_charge(r, owner, 1);
	return true;
}

const struct budget *
rate_budget_recent(struct rate_budget *r, uint64_t now_ms)
{
	refill(r, now_ms);
	return r->recent;
}
