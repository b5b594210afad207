/*
 * The hints of this node's instances; see hints.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/hints.h"
#include "common/types/names.h"

/* The checks of an instance and of its node. */
struct tally {
	unsigned	critical, warning;	/* by their status */
	unsigned	up, down;		/* by their hints */
	bool		denied;			/* by the servers */
};

static void
count_checks(struct agent *a, const char *service_id, struct tally *t)
{
	struct local_check	*c = NULL;

	while ((c = agent_live_check_of(a, service_id, c)) != NULL) {
		t->denied = t->denied || c->refused != 0;
		if (str_equal(c->chk.status, HEALTH_CRITICAL)) {
			t->critical++;
			t->up += c->hint == HINT_UP;
		} else {
			t->warning += str_equal(c->chk.status, HEALTH_WARNING);
			t->down += c->hint == HINT_DOWN;
		}
	}
}

static enum hint
up_hint(const struct tally *t)
{
	return t->warning > 0 ? HINT_UP_WARNING : HINT_UP;
}

/* Maintenance is a critical check without runs, so it prevents "up". */
static enum hint
hint_of(const struct tally *t)
{
	if (t->critical == 0)
		return t->down > 0 ? HINT_DOWN : HINT_NONE;
	/* Gossip is no way around a denial. */
	if (t->up < t->critical || t->down > 0 || t->denied)
		return HINT_NONE;
	return up_hint(t);
}

static bool
is_confirmed(enum hint hint, const struct tally *t)
{
	if (hint == HINT_DOWN)
		return t->critical > 0;
	return hint != HINT_NONE && t->critical == 0 && !t->denied;
}

/* Returns false if the item is no longer needed. */
static bool
update(struct own_hint *i, struct agent *a, uint64_t now)
{
	const struct local_service	*s;
	struct tally			 t = { 0 };
	enum hint			 hint;

	if ((s = agent_service_find(a, i->service_id)) == NULL ||
	    agent_service_withheld(s))
		return false;
	t.denied = s->refused != 0;
	count_checks(a, "", &t);
	count_checks(a, i->service_id, &t);
	hint = hint_of(&t);
	if (hint == HINT_NONE && is_confirmed(i->hint, &t)) {
		if (i->hint != HINT_DOWN)
			i->hint = up_hint(&t);
		if (i->until_ms == 0)
			i->until_ms = now + HINT_HOLD_MS;
		if (now < i->until_ms)
			return true;
	}
	i->hint = hint;
	i->until_ms = 0;
	return t.up + t.down > 0;
}

void
own_hints_add(struct own_hints *h, const struct local_check *c)
{
	if (c->hint == HINT_NONE || str_empty(c->chk.service_id))
		return;
	for (size_t i = 0; i < h->n; i++)
		if (strcmp(h->item[i].service_id, c->chk.service_id) == 0)
			return;
	if (h->n < HINTS_OWN_MAX)
		h->item[h->n++] = (struct own_hint){
			.service_id = xstrdup(c->chk.service_id)
		};
}

uint64_t
own_hints_write(struct own_hints *h, struct agent *a, uint64_t now,
    struct wbuf *w)
{
	uint64_t	at = AGENT_NEVER;
	size_t		kept = 0;

	for (struct own_hint *i = h->item; i < h->item + h->n; i++) {
		if (!update(i, a, now)) {
			free(i->service_id);
			continue;
		}
		if (i->hint != HINT_NONE)
			wb_u64(w, hint_key(a->conf.node_name, i->service_id) |
			    i->hint);
		if (i->until_ms != 0 && i->until_ms < at)
			at = i->until_ms;
		h->item[kept++] = *i;
	}
	h->n = kept;
	return at;
}

void
own_hints_checkd_lost(struct agent *a)
{
	struct local_check	*c;

	RB_FOREACH(c, local_checks, &a->checks) {
		c->unconfirmed = c->unconfirmed || c->hint != HINT_NONE;
		c->hint = HINT_NONE;
	}
}

void
own_hints_clear(struct own_hints *h)
{
	while (h->n > 0)
		free(h->item[--h->n].service_id);
}
