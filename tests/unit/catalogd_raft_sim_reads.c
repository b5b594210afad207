/*
 * Forwarded reads in the simulation of catalogd_raft_sim.h.
 *
 * A read carries its sender's witness, and must see every entry that any server
 * had applied when it began.  Reads do not use Raft's connections.  They cross
 * partitions, can be very late, and some reach a server that is not the
 * sender's leader, as after a change of addresses.  A paused server still sends
 * and serves them, as it would at the moment when it resumes.
 */
#include "tests/unit/catalogd_raft_sim_i.h"

void
sim_read_begin(struct node *n, struct sim_read *r)
{
	if (n->sim->conf.read_bug != READ_BUG_REUSE || n->witness.server == 0)
		n->witness = rcore_witness(n->c);
	r->witness = n->witness;
	r->floor = n->sim->top;
}

/* Returns the decision of the core, or of a core with the planted bug. */
static bool
is_witnessed(const struct node *n, struct witness w)
{
	switch (n->sim->conf.read_bug) {
	case READ_BUG_TRUST:
		return w.server != 0 && rcore_established(n->c) &&
		    !rcore_behind(n->c);
	case READ_BUG_TERM:
		/* A term has one leader, so either field would show it. */
		w.term = rcore_term(n->c);
		w.leader = sim_node_id(n->i);
		break;
	case READ_BUG_QUORUM:
		return w.term == rcore_term(n->c) && rcore_established(n->c) &&
		    !rcore_behind(n->c);
	case READ_BUG_REUSE:
	case READ_BUG_NONE:
		break;
	}
	return rcore_witnessed(n->c, &w);
}

bool
sim_read_end(struct node *n, const struct sim_read *r)
{
	if (!n->up || !is_witnessed(n, r->witness))
		return false;
	n->sim->res->witnessed++;
	if (n->applied < r->floor)
		sim_broken(n->sim, SIM_STALE_READ);
	return true;
}

static void
send_read(struct sim *s, struct sim_read *r)
{
	struct rng *rng = &s->read_rng;
	struct node *n = &s->node[rng_below(rng, s->conf.servers)];

	if (!n->up)
		return;
	sim_read_begin(n, r);
	r->to = r->witness.leader != 0 && rng_below(rng, 2) == 0 ?
	    (unsigned)(r->witness.leader - sim_node_id(0)) :
	    rng_below(rng, s->conf.servers);
	r->at = s->now + 1 +
	    rng_below(rng, rng_below(rng, 50) == 0 ? 10 * ELECTION_MS : 8);
}

void
sim_reads_run(struct sim *s)
{
	struct sim_read *r, *unused = NULL;

	for (r = s->read; r < s->read + READS_MAX; r++) {
		if (r->at == s->now) {
			(void)sim_read_end(&s->node[r->to], r);
			r->at = 0;
		}
		if (r->at == 0)
			unused = r;
	}
	if (unused != NULL)
		send_read(s, unused);
}
