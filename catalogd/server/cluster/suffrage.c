/*
 * Autopilot's decisions about which Raft peers vote; see suffrage.h.
 */
#include "catalogd/server/cluster/suffrage.h"

static struct suffrage_step
step(enum suffrage_action action, size_t peer, const char *why)
{
	return (struct suffrage_step){ action, peer, why };
}

static bool
is_stable(const struct suffrage_peer *p)
{
	return p->healthy && p->settled;
}

/* Returns true if few enough voters are dead that they can be removed. */
static bool
can_remove_voters(const struct suffrage_peer *p, size_t n, uint64_t min_voters)
{
	size_t voters = 0, dead = 0;

	for (size_t i = 0; i < n; i++) {
		voters += p[i].voter;
		dead += p[i].voter && p[i].dead;
	}
	return voters > 0 && dead <= (voters - 1) / 2 &&
	    voters - dead >= min_voters;
}

/* Returns the most current peer that can lead permanently, or n. */
static size_t
successor(const struct suffrage_peer *p, size_t n)
{
	size_t best = n;

	for (size_t i = 0; i < n; i++)
		if (p[i].voter && p[i].role == ROLE_VOTER && p[i].healthy &&
		    (best == n || p[i].match > p[best].match))
			best = i;
	return best;
}

/* Takes the next step towards a configuration in which p[at] has no vote. */
static struct suffrage_step
retire(const struct suffrage_peer *p, size_t n, size_t at, uint64_t min_voters)
{
	size_t next = successor(p, n), others = 0;

	if (next == n)
		return step(SUFFRAGE_WAIT, at,
		    "no healthy voter without read_replica exists");
	/* A leader cannot give up its own vote. */
	if (p[at].leader)
		return step(SUFFRAGE_TRANSFER, next, NULL);
	for (size_t i = 0; i < n; i++) {
		if (i == at || !p[i].voter)
			continue;
		if (!is_stable(&p[i]))
			return step(SUFFRAGE_WAIT, at, "another voter has not "
			    "been healthy for long enough");
		others++;
	}
	if (others < min_voters)
		return step(SUFFRAGE_WAIT, at,
		    "fewer voters than autopilot's min_quorum would remain");
	return step(SUFFRAGE_DEMOTE, at, NULL);
}

struct suffrage_step
suffrage_next(const struct suffrage_peer *p, size_t n,
    const struct suffrage_policy *policy)
{
	struct suffrage_step s = step(SUFFRAGE_NONE, 0, NULL);
	size_t i;

	for (i = 0; i < n; i++) {
		if (!p[i].voter && p[i].role == ROLE_VOTER && is_stable(&p[i]))
			return step(SUFFRAGE_PROMOTE, i, NULL);
		if (policy->remove_dead && p[i].dead && p[i].settled &&
		    (!p[i].voter ||
		    can_remove_voters(p, n, policy->min_voters)))
			return step(SUFFRAGE_REMOVE, i, NULL);
	}
	for (i = 0; i < n; i++)
		if (p[i].leader && p[i].role == ROLE_REPLICA)
			return retire(p, n, i, policy->min_voters);
	for (i = 0; i < n && s.action != SUFFRAGE_DEMOTE; i++)
		if (p[i].voter && p[i].role == ROLE_REPLICA)
			s = retire(p, n, i, policy->min_voters);
	return s;
}
