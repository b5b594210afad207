/*
 * The decision to take over from Consul's servers.  See decide.h.
 *
 * The same test, suffices(), is applied to three nested sets of votes:
 *
 *	all standbys			then this standby sets its fence
 *	the fenced ones			then it delegates to the newest log
 *	those that it holds itself	then it founds the cluster
 *
 * Only the last step has to be right.  The others keep a standby from giving up
 * the simple undo, or its vote, without need.
 */
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/takeover/decide.h"

struct view {
	const struct takeover_peer	*peers;
	size_t				 n;
};

/* The votes of different standbys.  The first one is this standby's. */
struct votes {
	const struct takeover_vote	*item[1 + TAKEOVER_PEERS_MAX];
	size_t				 n;
};

static bool
same_text(const char *a, const char *b)
{
	return !str_empty(a) && !str_empty(b) && strcasecmp(a, b) == 0;
}

/* This is Raft's order of logs, with the node ID to break ties. */
static bool
is_newer(const struct takeover_vote *a, const struct takeover_vote *b)
{
	if (a->tail.term != b->tail.term)
		return a->tail.term > b->tail.term;
	if (a->tail.index != b->tail.index)
		return a->tail.index > b->tail.index;
	return strcasecmp(a->id, b->id) > 0;
}

static const struct takeover_vote *
find_vote(const struct votes *set, const char *id)
{
	for (size_t i = 0; i < set->n; i++)
		if (same_text(set->item[i]->id, id))
			return set->item[i];
	return NULL;
}

static const struct takeover_vote *
newest_of(const struct votes *set)
{
	const struct takeover_vote	*newest = set->item[0];

	for (size_t i = 1; i < set->n; i++)
		if (is_newer(set->item[i], newest))
			newest = set->item[i];
	return newest;
}

/* ---- the three sets ---- */

static void
collect(struct votes *set, const struct takeover_vote *self,
    const struct view *v, bool fenced)
{
	const struct takeover_vote	*vote;

	set->item[0] = self;
	set->n = 1;
	for (size_t i = 0; i < v->n; i++) {
		vote = &v->peers[i].vote;
		if (v->peers[i].kind == TAKEOVER_STANDBY && !vote->spent &&
		    (vote->fenced || !fenced) && !str_empty(vote->id) &&
		    find_vote(set, vote->id) == NULL)
			set->item[set->n++] = vote;
	}
}

/* Every delegation must lead to a newer log, so the walk ends. */
static bool
leads_to_first(const struct votes *set, const struct takeover_vote *vote)
{
	const struct takeover_vote	*next;

	for (; vote != set->item[0]; vote = next)
		if ((next = find_vote(set, vote->successor)) == NULL ||
		    !is_newer(next, vote))
			return false;
	return true;
}

static void
collect_held(struct votes *held, const struct votes *fenced)
{
	held->item[0] = fenced->item[0];
	held->n = 1;
	for (size_t i = 1; i < fenced->n; i++)
		if (leads_to_first(fenced, fenced->item[i]))
			held->item[held->n++] = fenced->item[i];
}

/* ---- whether Consul can still commit ---- */

static const struct takeover_peer *
find_consul(const struct view *v, const char *address)
{
	for (size_t i = 0; i < v->n; i++)
		if (v->peers[i].kind == TAKEOVER_CONSUL &&
		    same_text(v->peers[i].address, address))
			return &v->peers[i];
	return NULL;
}

static bool
same_servers(const struct consul_tail *a, const struct consul_tail *b)
{
	const struct raft_server	*x, *y;

	for (size_t i = 0; i < a->servers.n; i++) {
		x = &a->servers.item[i];
		if ((y = tail_find(b, x->id)) == NULL || y->voter != x->voter)
			return false;
	}
	return a->servers.n == b->servers.n;
}

/* Returns true if the tail is in the log's last term and configuration. */
static bool
is_current(const struct consul_tail *tail, const struct consul_tail *log)
{
	return tail->term == log->term && tail->index >= log->conf_index;
}

/*
 * Returns true if a remaining server is bound by the configuration of the log,
 * and otherwise sets why.  It may still name another server as its leader,
 * because that one is a standby or must pass this test too.
 */
static bool
is_bound(const struct takeover_peer *p, const struct consul_tail *log,
    enum takeover_wait *why)
{
	/* A log that is current and not longer is a prefix of this one. */
	bool	longer = p != NULL && p->tail.index > log->index;

	if (p == NULL)
		*why = WAIT_HALF_SILENT;
	else if (!p->examined)
		*why = WAIT_RESPONSES;
	else if (!str_empty(p->leader) && !tail_has_address(log, p->leader))
		*why = WAIT_HALF_LEADER;
	else if (longer && p->tail.servers.n == 0)
		*why = WAIT_HALF_UNKNOWN;
	else if (!is_current(&p->tail, log) ||
	    (longer && !same_servers(log, &p->tail)))
		*why = WAIT_HALF_DIFFERS;
	else
		return true;
	return false;
}

/*
 * Returns true if the newest log of these standbys has every entry that Consul
 * has committed, or can commit without them.  Otherwise it records why not.
 */
static bool
suffices(const struct votes *set, const struct view *v,
    struct takeover_decision *d)
{
	const struct consul_tail	*log = &newest_of(set)->tail;
	const struct raft_server	*s;
	bool				 current = false;

	d->voters = tail_count_voters(log);
	d->votes = 0;
	for (size_t i = 0; i < set->n; i++) {
		if ((s = tail_find(log, set->item[i]->id)) == NULL || !s->voter)
			continue;
		d->votes++;
		current |= is_current(&set->item[i]->tail, log);
	}
	d->wait = WAIT_VOTES;
	/*
	 * With half, the configuration must be committed, so one of these
	 * voters must have it too.  Otherwise a server that it removes can
	 * still be elected.
	 */
	if (!current || 2 * d->votes != d->voters)
		return 2 * d->votes > d->voters;
	d->examine = true;
	for (size_t i = 0; i < log->servers.n; i++) {
		s = &log->servers.item[i];
		if (find_vote(set, s->id) == NULL &&
		    !is_bound(find_consul(v, s->address), log, &d->wait)) {
			d->subject = s->address;
			return false;
		}
	}
	return true;
}

/* ---- the decision ---- */

static struct takeover_decision
decided(struct takeover_decision d, enum takeover_action action,
    const char *subject)
{
	d.action = action;
	d.subject = subject;
	return d;
}

static struct takeover_decision
waiting(struct takeover_decision d, enum takeover_wait why, const char *subject)
{
	d.wait = why;
	return decided(d, TAKEOVER_WAIT, subject);
}

static struct takeover_decision
count_votes(const struct takeover_vote *self, const struct view *v)
{
	struct takeover_decision	d = { 0 }, part = { 0 };
	struct votes			all, fenced, held;

	if (self->spent)
		return waiting(d, WAIT_SPENT, NULL);
	if (!str_empty(self->successor))
		return waiting(d, WAIT_SUCCESSOR, self->successor);
	if (self->fenced) {
		collect(&fenced, self, v, true);
		collect_held(&held, &fenced);
		if (suffices(&held, v, &part))
			return decided(part, TAKEOVER_FOUND, NULL);
		if (newest_of(&fenced) != self && suffices(&fenced, v, &part))
			return decided(part, TAKEOVER_DELEGATE,
			    newest_of(&fenced)->id);
	}
	d.examine = part.examine;
	collect(&all, self, v, false);
	if (!suffices(&all, v, &d))
		return d;
	return self->fenced ? waiting(d, WAIT_CONFIRMATION, NULL) :
	    decided(d, TAKEOVER_FENCE, NULL);
}

struct takeover_decision
takeover_decide(const struct takeover_vote *self,
    const struct takeover_peer *peers, size_t n)
{
	const struct view		 v = { peers, n };
	struct takeover_decision	 d = count_votes(self, &v);
	const struct takeover_peer	*p;

	for (p = peers; p < peers + n; p++)
		if (p->kind == TAKEOVER_CONSUL &&
		    same_text(p->leader, p->address))
			return waiting(d, WAIT_CONSUL_LEADS, p->address);
	for (p = peers; p < peers + n; p++)
		if (p->kind == TAKEOVER_UNASKED)
			return waiting(d, WAIT_RESPONSES, p->address);
	for (p = peers; p < peers + n; p++)
		if (p->kind == TAKEOVER_DISCO && !str_empty(p->leader))
			return decided(d, TAKEOVER_JOIN, p->address);
	return d;
}
