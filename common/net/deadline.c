/* See deadline.h. */
#include <stdlib.h>

#include "common/net/deadline.h"
#include "common/base/util.h"

RB_HEAD(deadline_tree, deadline);

struct deadlines {
	struct ev		*ev;
	struct ev_timer		*timer;		/* for the first, or earlier */
	struct deadline_tree	 tree;
	uint64_t		 number;	/* of the last that was set */
	deadline_fn		*fn;
	void			*arg;
};

static int
deadline_cmp(const struct deadline *a, const struct deadline *b)
{
	if (a->at_ms != b->at_ms)
		return a->at_ms < b->at_ms ? -1 : 1;
	return a->number < b->number ? -1 : a->number > b->number;
}

/* RB_GENERATE_STATIC needs an __unused that glibc has not. */
RB_GENERATE_INTERNAL(deadline_tree, deadline, entry, deadline_cmp,
    static __attribute__((unused)))

static void
arm(struct deadlines *ds, const struct deadline *first)
{
	uint64_t	 now = ev_now(ds->ev);

	ev_timer_set(ds->timer, first->at_ms > now ? first->at_ms - now : 0);
}

static void
on_timer(void *arg)
{
	struct deadlines	*ds = arg;
	struct deadline		*d;
	uint64_t		 now = ev_now(ds->ev);

	while ((d = RB_MIN(deadline_tree, &ds->tree)) != NULL &&
	    d->at_ms <= now) {
		deadline_off(ds, d);
		ds->fn(d, ds->arg);
	}
	if (d != NULL)
		arm(ds, d);
}

struct deadlines *
deadlines_new(struct ev *ev, deadline_fn *fn, void *arg)
{
	struct deadlines	*ds = xcalloc(1, sizeof(*ds));

	ds->ev = ev;
	ds->timer = ev_timer_new(ev, on_timer, ds);
	RB_INIT(&ds->tree);
	ds->fn = fn;
	ds->arg = arg;
	return ds;
}

void
deadlines_free(struct deadlines *ds)
{
	if (ds == NULL)
		return;
	ev_timer_free(ds->timer);
	free(ds);
}

void
deadline_set(struct deadlines *ds, struct deadline *d, uint64_t at_ms)
{
	if (d->at_ms != 0)
		RB_REMOVE(deadline_tree, &ds->tree, d);
	d->at_ms = at_ms != 0 ? at_ms : 1;
	d->number = ++ds->number;
	RB_INSERT(deadline_tree, &ds->tree, d);
	if (RB_MIN(deadline_tree, &ds->tree) == d)
		arm(ds, d);
}

void
deadline_off(struct deadlines *ds, struct deadline *d)
{
	if (d->at_ms == 0)
		return;
	RB_REMOVE(deadline_tree, &ds->tree, d);
	d->at_ms = 0;
	/* Nothing is awaited: a process at rest shall not wake up for it. */
	if (RB_EMPTY(&ds->tree))
		ev_timer_stop(ds->timer);
}
