/*
 * Long entries in the simulation of catalogd_raft_sim.h.
 *
 * All servers find the same entries long, but each takes its own time for them.
 * Meanwhile a server has no timers, and reads neither messages nor the results
 * of its disk.  It only calls rcore_pulse(), as raft_stall.c does.  Afterwards
 * its timer fires before it reads what has arrived, which is the worst order.
 */
#include "tests/unit/catalogd_raft_sim_i.h"

#define PULSE_MS	(HEARTBEAT_MS / 2)
#define PAUSE_MS	2		/* before the next entry */

static void
pulse(struct node *n, uint64_t deaf_ms)
{
	n->pulsed_at = n->sim->now;
	if (n->sim->conf.pulse_bug == PULSE_BUG_SILENT)
		return;
	n->pulsing = true;
	rcore_pulse(n->c, n->sim->now, deaf_ms);
	n->pulsing = false;
}

void
sim_stall(struct node *n, uint64_t ms)
{
	n->sim->res->stalls++;
	n->stalled_at = n->sim->now;
	n->stalled_until = n->sim->now + ms;
	pulse(n, 0);
}

void
sim_stall_applied(struct node *n, uint64_t hash)
{
	struct sim	*s = n->sim;

	if (s->conf.long_entries == 0 || hash % s->conf.long_entries != 0)
		return;
	sim_stall(n, 1 + rng_below(&s->rng, 6 * ELECTION_MS));
	if (rcore_pause(n->c))
		n->resume_at = n->stalled_until + PAUSE_MS;
}

void
sim_stall_run(struct node *n)
{
	struct sim	*s = n->sim;

	if (n->stalled_until == 0)
		return;
	if (s->now - n->pulsed_at >= PULSE_MS)
		pulse(n, n->pulsed_at == n->stalled_at ||
		    s->conf.pulse_bug == PULSE_BUG_CLOCK ? 0 : PULSE_MS);
	if (s->now < n->stalled_until)
		return;
	n->stalled_until = 0;
	rcore_tick(n->c, s->now);
	s->res->timeouts += rcore_leader(n->c) == 0;
}

void
sim_stall_sent(const struct node *n, struct peer_msg *m)
{
	if (n->pulsing && m->type == PEER_APPENDED &&
	    n->sim->conf.pulse_bug == PULSE_BUG_ACK)
		m->index = rcore_last_index(n->c);
}

void
sim_stall_received(const struct node *n, struct peer_msg *m)
{
	if (!rcore_is_pulse(m) || n->sim->conf.pulse_bug != PULSE_BUG_CONFIRM)
		return;
	m->type = PEER_CONFIRMED;
	m->number = n->confirm_number;
}
