/*
 * The extra runs during a planned restart; see hurry.h.
 */
#include "checkd/backoff.h"
#include "checkd/hurry.h"

/* Another rule may have moved the run forward again, which makes it its own. */
bool
hurry_is_extra(const struct hurry *h, const struct sched_entry *e)
{
	return h->extra_ms != 0 && h->extra_ms == e->due_ms;
}

void
hurry_set(struct hurry *h, uint64_t wait, uint64_t now)
{
	if (wait != h->wait)
		h->since_ms = now;
	h->wait = wait;
}

void
hurry_schedule(struct hurry *h, struct sched *s, struct sched_entry *e,
    uint64_t now)
{
	/* The least pause also holds for a caller that begins wait after wait. */
	uint64_t	at = backoff_next_run(h->since_ms, h->ended_ms);

	if (h->wait == 0 || h->succeeded == h->wait || e->slot == 0)
		return;
	if (at < now)
		at = now;
	if (at >= e->due_ms)
		return;
	if (!hurry_is_extra(h, e))
		h->displaced_ms = e->due_ms;
	h->extra_ms = at;
	sched_advance(s, e, at);
}

void
hurry_yield(struct hurry *h)
{
	h->extra_ms = 0;
}

void
hurry_run_began(struct hurry *h)
{
	h->run_wait = h->wait;
}

bool
hurry_run_ended(struct hurry *h, struct sched *s, struct sched_entry *e,
    bool success, uint64_t now)
{
	const bool	ignored = !success && hurry_is_extra(h, e);

	h->succeeded = success ? h->run_wait : 0;
	h->ended_ms = now;
	h->extra_ms = 0;
	if (ignored) {
		/* As if it had taken no time, so that it skips no regular run. */
		sched_done(s, e, e->due_ms);
		sched_advance(s, e, h->displaced_ms);
	}
	return ignored;
}
