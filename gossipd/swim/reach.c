/*
 * Reachability records.  See reach.h.  Times are in probe intervals.
 */
#include <stdlib.h>
#include <string.h>

#include "gossipd/swim/swim_int.h"

#define RECENT		120	/* for which an observation counts */
#define FLAP_ACCUSATIONS 4	/* if the member has also failed */
/*
 * Fewer suffice if this node has reached the member for another.  A failure then
 * only counts as one more, because this node usually hears the refutation.
 */
#define FLAP_MISSED	3
#define RELAYED_STREAK	2	/* a single relayed reply may be packet loss */
/*
 * A hub has a leaky bucket for each member.  It fills if hubs relay more than
 * one in RELAYED_ONE_IN of the probes for that member.
 */
#define RELAYED_ONE_IN	4
#define BUCKET_HIGH	40
#define BUCKET_MAX	60

struct record {
	uint32_t	blocked_until, missed_until;
	uint32_t	accused_until, failed_until;
	uint32_t	bucket_until;	/* when it will be empty */
	uint32_t	missed_by;
	uint16_t	accusations;
	uint8_t		relayed;	/* replies in a row */
	bool		direct;
};

struct reach {
	struct record	*record;	/* by number; NULL until one is needed */
	uint32_t	 n;
	uint32_t	 now;
};

struct reach *
reach_new(void)
{
	return xcalloc(1, sizeof(struct reach));
}

void
reach_free(struct reach *r)
{
	free(r->record);
	free(r);
}

void
reach_tick(struct swim *s)
{
	s->reach->now++;
}

/*
 * Returns the member's record, or NULL if it needs none.  A core without path
 * checks reports nothing, which saves memory in large simulations.
 */
static struct record *
record_of(struct swim *s, uint32_t num)
{
	struct reach	*r = s->reach;

	if (swim_view_at(s, num) == NULL ||
	    (s->paths == NULL && !hub_rules_apply(s)))
		return NULL;
	if (num >= r->n) {
		r->record = xreallocarray(r->record, s->nview,
		    sizeof(*r->record));
		memset(r->record + r->n, 0,
		    (s->nview - r->n) * sizeof(*r->record));
		r->n = s->nview;
	}
	return &r->record[num];
}

void
reach_probed(struct swim *s, uint32_t num, bool direct)
{
	struct record	*x;

	if ((num >= s->reach->n && !hub_rules_apply(s)) ||
	    (x = record_of(s, num)) == NULL)
		return;
	x->direct = direct;
	if (direct) {
		x->relayed = 0;
		x->blocked_until = 0;
	} else if (x->relayed < RELAYED_STREAK)
		x->relayed++;
}

void
reach_blocked(struct swim *s, uint32_t num)
{
	struct record	*x = record_of(s, num);

	if (x != NULL)
		x->blocked_until = s->reach->now + RECENT;
}

/* Each hub sees only its share of the probes, so it weighs them by that. */
static void
fill_bucket(const struct swim *s, struct record *x)
{
	uint32_t	now = s->reach->now, hubs = (uint32_t)hub_count(s);

	if (x->bucket_until < now)
		x->bucket_until = now;
	x->bucket_until += hubs > HUB_HELPERS ?
	    RELAYED_ONE_IN * hubs / HUB_HELPERS : RELAYED_ONE_IN;
	if (x->bucket_until > now + BUCKET_MAX)
		x->bucket_until = now + BUCKET_MAX;
}

void
reach_relayed(struct swim *s, uint64_t now, uint32_t num, uint32_t requester)
{
	struct record	*x = record_of(s, num);

	if (x == NULL)
		return;
	/* A member that has just returned was down for the direct ping. */
	if (s->view[num].state == SWIM_ALIVE &&
	    swim_age_ms(&s->view[num], now) * NS_PER_MS >
	    s->conf.probe_interval_ns) {
		x->missed_by = requester;
		x->missed_until = s->reach->now + RECENT;
	}
	if (hub_is_hub(s))
		fill_bucket(s, x);
}

void
reach_accused(struct swim *s, uint32_t num, enum swim_state state)
{
	struct record	*x = record_of(s, num);

	if (x == NULL)
		return;
	if (s->reach->now >= x->accused_until)
		x->accusations = 0;
	x->accusations += s->view[num].state == SWIM_ALIVE &&
	    x->accusations < UINT16_MAX;
	x->accused_until = s->reach->now + RECENT;
	if (state == SWIM_DEAD)
		x->failed_until = x->accused_until;
}

void
reach_forget(struct swim *s, uint32_t num)
{
	if (num < s->reach->n)
		memset(&s->reach->record[num], 0, sizeof(struct record));
}

bool
reach_is_direct(const struct swim *s, uint32_t num)
{
	return num < s->reach->n && s->reach->record[num].direct;
}

bool
reach_is_relayed(const struct swim *s, uint32_t num)
{
	return num < s->reach->n && s->reach->record[num].relayed > 0;
}

bool
reach_is_empty(const struct swim *s)
{
	return s->reach->n == 0;
}

struct reach_report
reach_report(const struct swim *s, uint32_t num)
{
	struct reach_report	 out = { 0 };
	const struct sview	*v = swim_view_at(s, num), *by;
	const struct record	*x;
	uint32_t		 now = s->reach->now;
	bool			 up = v != NULL && v->state != SWIM_DEAD;
	bool			 failed;

	if (num >= s->reach->n)
		return out;
	x = &s->reach->record[num];
	if (hub_rules_apply(s)) {
		out.through_hubs = up && (x->relayed == RELAYED_STREAK ||
		    x->bucket_until > now + BUCKET_HIGH);
		return out;
	}
	if (now < x->missed_until &&
	    (by = swim_view_at(s, x->missed_by)) != NULL)
		out.missed_by = by->id;
	out.unreachable = up && now < x->blocked_until;
	out.accusations = now < x->accused_until ? x->accusations : 0;
	failed = now < x->failed_until;
	if (out.missed_by != NULL)
		out.flapping = out.accusations + failed >= FLAP_MISSED;
	else
		out.flapping = failed && out.accusations >= FLAP_ACCUSATIONS;
	return out;
}
