/*
 * Claims: a member that is alive is said to be at another address.  It keeps
 * its name there, for the claim may be old, or another's.  But if it is gone
 * soon, it has moved, or somebody has taken its place: so the claim is kept,
 * and the address is asked as soon as it may have the name; see gossipd(8).
 *
 *	same node id	the member is suspected at once, which it refutes if it
 *			lives
 *	gone		the other address is told so, as to any who is alive
 *			there: he refutes, and is let in (gossip.md 9.8)
 */
#include <stdlib.h>

#include "common/base/duration.h"
#include "gossipd/swim/swim_int.h"

#define CLAIM_EVERY_NS	(1 * NS_PER_S)	/* between looks at them */
#define CLAIM_KEEP_NS	(120 * NS_PER_S)

bool
swim_claim_note(struct swim *s, uint64_t now, const struct sview *v,
    const struct gaddr *at, bool moved)
{
	struct ml_claim	 c = {
		.from = ident_name_span(s->self), .inc = v->inc,
		.node = ident_name_span(v->id)
	};
	struct address_claim *x = NULL;
	size_t		 i;

	if (!s->conf.second_look || v->id == s->self)
		return false;
	for (i = 0; i < s->nclaims && x == NULL; i++)
		if (s->claim[i].num == v->id->num)
			x = &s->claim[i];
	/* Said again: if it has refuted that, there are two of them. */
	if (x != NULL && gaddr_same(&x->at, at))
		return moved && v->state != SWIM_ALIVE;
	if (x == NULL) {
		if (s->nclaims == CLAIMS_MAX)
			return false;
		if (s->claim == NULL)
			s->claim = xcalloc(CLAIMS_MAX, sizeof(*s->claim));
		x = &s->claim[s->nclaims++];
	}
	*x = (struct address_claim){ .num = v->id->num, .at = *at,
	    .moved = moved, .until = now + CLAIM_KEEP_NS };
	if (s->nclaims == 1)
		s->claims_at = now + CLAIM_EVERY_NS;
	if (moved && v->state == SWIM_ALIVE)
		swim_suspect(s, now, &c, "it was announced at another address");
	if (moved)
		suspicion_hurry(s, v->id->num);
	return moved;
}

/* False: there is nothing more to wait for. */
static bool
look(struct swim *s, uint64_t now, const struct address_claim *x)
{
	const struct sview	*v = swim_view_at(s, x->num);

	if (v == NULL || now >= x->until || gaddr_same(&v->id->addr, &x->at))
		return false;
	if (swim_may_take_over(s, now, v, x->moved))
		swim_tell_gone(s, v, &x->at);
	return true;
}

void
swim_claim_tick(struct swim *s, uint64_t now)
{
	size_t	i, n = 0;

	if (s->nclaims == 0 || now < s->claims_at)
		return;
	for (i = 0; i < s->nclaims; i++)
		if (look(s, now, &s->claim[i]))
			s->claim[n++] = s->claim[i];
	s->nclaims = n;
	s->claims_at = now + CLAIM_EVERY_NS;
}

uint64_t
swim_claim_next(const struct swim *s)
{
	return s->nclaims > 0 ? s->claims_at : SWIM_NEVER;
}
