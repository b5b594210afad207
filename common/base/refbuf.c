/*
 * Bytes that several hold, counted.
 */
#include <stdlib.h>

#include "common/base/refbuf.h"
#include "common/base/util.h"

#define SPARE_MAX	65536

struct shared *
shared_new(struct wbuf *w)
{
	struct shared	*s = xcalloc(1, sizeof(*s));

	/* What a large buffer has to spare would be held, too. */
	if (w->cap - w->len > SPARE_MAX) {
		w->p = xrealloc(w->p, w->len + 1);
		w->cap = w->len + 1;
	}
	s->p = w->p;
	s->len = w->len;
	s->cap = w->cap;
	s->holders = 1;
	wb_init(w, w->max);
	return s;
}

struct shared *
shared_hold(struct shared *s)
{
	s->holders++;
	return s;
}

struct shared *
shared_keep(struct shared *s)
{
	s->keepers++;
	return shared_hold(s);
}

void
shared_forget(struct shared *s)
{
	s->keepers--;
	shared_drop(s);
}

bool
shared_needed(const struct shared *s)
{
	return s->holders > s->keepers;
}

void
shared_drop(struct shared *s)
{
	if (s == NULL || --s->holders > 0)
		return;
	free(s->p);
	wb_free(&s->delta);
	free(s);
}
