/*
 * Heartbeats during a stall, which is a turn of the event loop that lasts longer
 * than half a heartbeat interval.  A long log entry, a restore and the start of
 * a leader's timers can each cause one.  As long as the work advances, the other
 * servers and the watchdog are told that this server is alive.
 */
#include <sys/param.h>
#include <sys/resource.h>

#include "catalogd/server/raft/raft_i.h"
#include "common/base/progress.h"
#include "common/privsep/apply_mark.h"

/* The longest stall that replica_stalled_ms() counts in full. */
#define CREDIT_MS	60000

/*
 * Returns true if the work has taken more steps than the process has ever had
 * bytes.  That is hundreds of passes over all rows.
 */
static bool
is_endless(const struct stall *s)
{
	struct rusage	self;

	return getrusage(RUSAGE_SELF, &self) == 0 &&
	    s->steps / 1024 > (uint64_t)self.ru_maxrss;
}

void
replica_count_stall(struct replica *r, uint64_t ms)
{
	struct stall	*s = &r->stall;
	uint64_t	 now = ev_now(r->ev), repaid_ms;

	if (ms == 0)
		return;
	ms = MIN(ms, now - s->counted_ms);
	s->counted_ms = now;
	/* A server that always stalls must not stop the expiry of locks. */
	repaid_ms = MAX(s->repaid_ms, now) + 2 * ms;
	if (repaid_ms > now + CREDIT_MS)
		return;
	s->repaid_ms = repaid_ms;
	s->total_ms += ms;
}

static void
pulse_if_due(struct replica *r)
{
	struct stall	*s = &r->stall;
	uint64_t	 before = ev_now(r->ev), now, ms;
	unsigned	 interval = r->heartbeat_ms / 2;

	/* The loop has run since the last call. */
	if (before != s->clock_ms) {
		s->clock_ms = before;
		s->steps = 0;
		s->begun = false;
	}
	if (ev_lag_ms(r->ev) <= interval + 1 || is_endless(s))
		return;
	ev_update_now(r->ev);
	s->clock_ms = now = ev_now(r->ev);
	ms = now - before;
	apply_mark_advance();
	if (!r->running)
		return;
	/*
	 * The first interval passes as ordinary time.  So a series of short
	 * stalls cannot hide a dead leader, or use up the credit.
	 */
	if (!s->begun)
		ms -= MIN(ms, interval);
	s->begun = true;
	replica_count_stall(r, ms);
	rcore_pulse(r->core, now, ms);
	conns_push(r->peers);
}

static void
on_progress(void *arg)
{
	struct replica	*r = arg;

	r->stall.steps += PROGRESS_STEPS;
	pulse_if_due(r);
}

void
replica_watch_stalls(struct replica *r)
{
	progress_watch(on_progress, r);
}

void
replica_note_applied(struct replica *r)
{
	r->stall.steps = 0;
	pulse_if_due(r);
}

uint64_t
replica_stalled_ms(const struct replica *r)
{
	return r->stall.total_ms;
}
