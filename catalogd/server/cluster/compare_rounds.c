/*
 * The schedule and the verdicts of the comparison.  See compare_rounds.h.
 */
#include "catalogd/server/cluster/compare_rounds.h"

#include <sys/param.h>

#include <string.h>

#include "common/base/buf.h"

#define PERIOD_MS	300000
#define SETTLE_MS	2000	/* lets several changes share one round */
#define GAP_MS		5000	/* doubles with each incomplete round */
#define DOUBLINGS_MAX	6
#define GAP_COSTS	200	/* hashing takes at most 0.5% of a core */
#define TIMEOUT_MS	20000
#define TIMEOUT_COSTS	50	/* another server may be much slower */

static bool
has_hash(const struct rounds *r, const struct rounds_server *s)
{
	return s->round == r->round && s->digest != NULL;
}

static bool
all_have_hashes(const struct rounds *r, const struct rounds_view *v)
{
	for (size_t i = 0; i < v->n; i++)
		if (!has_hash(r, &v->servers[i]))
			return false;
	return true;
}

/* Returns one bit for each section in which any two hashes differ. */
static unsigned
differing_sections(const struct rounds *r, const struct rounds_view *v)
{
	const struct store_digest	*first = NULL, *d;
	unsigned			 bits = 0;

	for (size_t i = 0; i < v->n; i++) {
		if (!has_hash(r, &v->servers[i]))
			continue;
		d = v->servers[i].digest;
		if (first == NULL)
			first = d;
		for (unsigned k = 0; k < STORE_SECTIONS; k++)
			if (memcmp(d->hash[k], first->hash[k],
			    sizeof(d->hash[k])) != 0)
				bits |= 1u << k;
	}
	return bits;
}

static bool
has_ended(const struct rounds *r, const struct rounds_view *v)
{
	if (v->now_ms - r->began_ms >= TIMEOUT_MS + TIMEOUT_COSTS * v->cost_ms)
		return true;
	for (size_t i = 0; i < v->n; i++)
		if (v->servers[i].round != r->round)
			return false;
	return true;
}

static enum rounds_action
conclude(struct rounds *r, const struct rounds_view *v)
{
	bool	complete = all_have_hashes(r, v);

	r->running = false;
	r->servers = v->n;
	r->incomplete = complete ? 0 : MIN(r->incomplete + 1, DOUBLINGS_MAX);
	if (differing_sections(r, v) != 0) {
		r->suspect = !r->suspect && !v->differ;
		return r->suspect ? ROUNDS_MISMATCH : ROUNDS_DIFFER;
	}
	r->suspect = false;
	return complete ? ROUNDS_EQUAL : ROUNDS_WAIT;
}

/* Returns true if the last round says too little about the present servers. */
static bool
is_outdated(const struct rounds *r, const struct rounds_view *v)
{
	if (v->differ && v->n != r->servers)
		return true;
	return v->n > 1 && (r->incomplete > 0 || v->n > r->servers ||
	    !all_have_hashes(r, v));
}

enum rounds_action
rounds_next(struct rounds *r, const struct rounds_view *v)
{
	uint64_t	age_ms = v->now_ms - r->began_ms;
	bool		rested = r->round == 0 || age_ms >= MAX(
			    (uint64_t)GAP_MS << r->incomplete,
			    GAP_COSTS * v->cost_ms);

	if (r->running)
		return has_ended(r, v) ? conclude(r, v) : ROUNDS_WAIT;
	if (r->suspect)
		return ROUNDS_BEGIN;
	if (r->due_ms == 0 && is_outdated(r, v)) {
		r->due_ms = v->now_ms;
		return ROUNDS_DUE;
	}
	if (!rested || (v->n < 2 && !v->differ))
		return ROUNDS_WAIT;
	if (r->due_ms != 0 ? v->now_ms - r->due_ms >= SETTLE_MS :
	    v->written && age_ms >= PERIOD_MS)
		return ROUNDS_BEGIN;
	return ROUNDS_WAIT;
}

void
rounds_begin(struct rounds *r, uint64_t round, uint64_t now_ms)
{
	r->round = round;
	r->began_ms = now_ms;
	r->due_ms = 0;
	r->running = true;
}

/* Returns the position of the first server with the same hash, or v->n. */
static size_t
group_of(const struct rounds *r, const struct rounds_view *v, size_t at)
{
	const struct rounds_server	*s = v->servers;

	for (size_t i = 0; i <= at && has_hash(r, &s[at]); i++)
		if (has_hash(r, &s[i]) &&
		    memcmp(s[i].digest, s[at].digest, sizeof(*s->digest)) == 0)
			return i;
	return v->n;
}

char *
rounds_describe(const struct rounds *r, const struct rounds_view *v)
{
	unsigned	 sections = differing_sections(r, v), groups = 0;
	const char	*separator = "The groups differ in ";
	struct wbuf	 w;

	wb_init(&w, 0);
	for (size_t i = 0; i < v->n; i++) {
		if (group_of(r, v, i) != i)
			continue;
		wb_printf(&w, "Group %u is %s", ++groups, v->servers[i].name);
		for (size_t k = i + 1; k < v->n; k++)
			if (group_of(r, v, k) == i)
				wb_printf(&w, ", %s", v->servers[k].name);
		wb_str(&w, ". ");
	}
	for (enum store_section k = 0; k < STORE_SECTIONS; k++)
		if ((sections & 1u << k) != 0) {
			wb_printf(&w, "%s%s", separator, store_section_name(k));
			separator = " and in ";
		}
	wb_str(&w, ".");
	return wb_detach_str(&w);
}
