/*
 * The result of a diagnosis: its verdict and its hints.
 */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/why/judge.h"

void
why_verdict(struct why *w, int status, const char *fmt, ...)
{
	va_list	ap;

	free(w->verdict);
	va_start(ap, fmt);
	xvasprintf(&w->verdict, fmt, ap);
	va_end(ap);
	w->status = status;
}

void
why_hint(struct why *w, const char *fmt, ...)
{
	va_list	 ap;
	char	*text;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	strs_add(&w->hints, text);
	free(text);
}

void
why_lead(struct why *w, const char *text)
{
	char	**at, *copy;

	strs_add(&w->hints, text);
	copy = w->hints.item[w->hints.n - 1];
	at = &w->hints.item[w->leading++];
	memmove(at + 1, at, (w->hints.n - w->leading) * sizeof(*at));
	*at = copy;
}

void
why_clear(struct why *w)
{
	size_t	i;

	for (i = 0; i < w->n; i++) {
		free(w->item[i].id);
		free(w->item[i].node);
		free(w->item[i].address);
		free(w->item[i].why);
	}
	free(w->item);
	free(w->verdict);
	strs_clear(&w->hints);
	memset(w, 0, sizeof(*w));
}
