/*
 * See bufcache.h.
 */
#include <stdlib.h>

#include "common/base/bufcache.h"

#define SPARE_MIN (64u << 10)	/* smaller pieces malloc() has at hand */
#define SPARE_MAX (4u << 20)
#define GROWTH 64		/* one in so many bytes, */
#define GROWTH_MIN 512		/* and a row of a short list */

void
spare_keep(struct spare *s, uint8_t *p, size_t cap)
{
	if (cap < SPARE_MIN || cap > SPARE_MAX) {
		free(p);
		return;
	}
	free(s->p);
	s->p = p;
	s->cap = cap;
}

void
spare_reserve(struct spare *s, struct wbuf *w, size_t n)
{
	n += n / GROWTH + GROWTH_MIN;
	if (w->max != 0 && n > w->max)
		n = w->max;
	if (w->p == NULL && s->p != NULL && s->cap >= n &&
	    s->cap / 4 * 3 <= n && (w->max == 0 || s->cap <= w->max)) {
		w->p = s->p;
		w->cap = s->cap;
		s->p = NULL;
		s->cap = 0;
	}
	(void)wb_reserve(w, n);
	w->len = 0;
}

void
spare_free(struct spare *s)
{
	free(s->p);
	s->p = NULL;
	s->cap = 0;
}
