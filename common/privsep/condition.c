/*
 * The conditions of this process.  See condition.h.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/base/version.h"
#include "common/net/ev.h"
#include "common/privsep/condition_page.h"
#include "common/privsep/condition_table.h"

#define FAILURES_SHOWN	3	/* These end the delay of a condition. */

const struct condition_row condition_rows[CONDITION_KINDS] = {
#define CONDITION(id, name, severity, scope, delay, lasts, ...) \
	[CONDITION_##id] = { name, __VA_ARGS__, SEVERITY_##severity, \
	    SCOPE_OF_##scope, delay, lasts },
#include "common/privsep/condition.def"
#undef CONDITION
};

struct held {
	struct held	*next;		/* of the same kind; a newer one */
	char		*subject, *evidence;
	char		*fix;		/* NULL selects the kind's own fix. */
	int64_t		 since_ns;	/* by the wall clock */
	uint64_t	 began_ms, set_ms;	/* monotonic */
	uint64_t	 failures;	/* from condition_fail() */
	bool		 fresh;		/* set since the last sweep */
};

static struct held	*held[CONDITION_KINDS];
static void		(*notify_fn)(void *);
static void		*notify_arg;

static void
changed(void)
{
	if (notify_fn != NULL)
		notify_fn(notify_arg);
}

static bool
has_subject(const struct held *h, const char *subject)
{
	return strncmp(h->subject, subject, CONDITION_SUBJECT_MAX) == 0;
}

static void
drop(struct held **at)
{
	struct held	*h = *at;

	*at = h->next;
	free(h->subject);
	free(h->evidence);
	free(h->fix);
	free(h);
}

/* Returns the condition, or NULL if its kind has too many subjects. */
static struct held * __attribute__((format(printf, 3, 0)))
hold(enum condition_kind kind, const char *subject, const char *fmt, va_list ap)
{
	struct held	**at, *h;
	char		  evidence[CONDITION_EVIDENCE_MAX];
	uint64_t	  now = ev_hrtime() / NS_PER_MS;
	size_t		  n = 0;

	subject = str_or(subject, "");
	for (at = &held[kind]; *at != NULL && !has_subject(*at, subject);
	    at = &(*at)->next)
		if (++n == CONDITION_KEPT_MAX)
			return NULL;
	if ((h = *at) == NULL) {
		*at = h = xcalloc(1, sizeof(*h));
		h->subject = xstrndup(subject, CONDITION_SUBJECT_MAX);
		h->since_ns = ev_wall_ns();
		h->began_ms = now;
		changed();
	}
	(void)vsnprintf(evidence, sizeof(evidence), fmt, ap);
	str_set(&h->evidence, evidence);
	h->set_ms = now;
	h->fresh = true;
	return h;
}

void
condition_set(enum condition_kind kind, const char *subject, const char *fmt,
    ...)
{
	va_list	ap;

	va_start(ap, fmt);
	(void)hold(kind, subject, fmt, ap);
	va_end(ap);
}

void
condition_fail(enum condition_kind kind, const char *subject, const char *fmt,
    ...)
{
	struct held	*h;
	va_list		 ap;

	va_start(ap, fmt);
	h = hold(kind, subject, fmt, ap);
	va_end(ap);
	if (h != NULL && ++h->failures == FAILURES_SHOWN)
		changed();
}

void
condition_advise(enum condition_kind kind, const char *subject,
    const char *text, const char *first, const char *second)
{
	for (struct held *h = held[kind]; h != NULL; h = h->next)
		if (has_subject(h, str_or(subject, ""))) {
			free(h->fix);
			h->fix = condition_text(text, first, second);
			return;
		}
}

void
condition_clear(enum condition_kind kind, const char *subject)
{
	struct held	**at = &held[kind];

	while (*at != NULL)
		if (subject == NULL || has_subject(*at, subject)) {
			drop(at);
			changed();
		} else
			at = &(*at)->next;
}

void
conditions_notify(void (*fn)(void *), void *arg)
{
	notify_fn = fn;
	notify_arg = arg;
}

static bool
has_ended(const struct held *h, int lasts_s, uint64_t now_ms)
{
	if (lasts_s == POLLED)
		return !h->fresh;
	return lasts_s != UNTIL_CLEARED &&
	    now_ms >= h->set_ms + (uint64_t)lasts_s * 1000;
}

void
conditions_sweep(uint64_t now_ms)
{
	struct held	**at;
	size_t		  kind;

	for (kind = 0; kind < CONDITION_KINDS; kind++)
		for (at = &held[kind]; *at != NULL;)
			if (has_ended(*at, condition_rows[kind].lasts_s,
			    now_ms))
				drop(at);
			else {
				(*at)->fresh = false;
				at = &(*at)->next;
			}
}

/* now_ms may be the event loop's time, which is older than began_ms. */
static bool
is_delayed(const struct held *h, int delay_s, uint64_t now_ms)
{
	return delay_s > 0 && h->failures < FAILURES_SHOWN &&
	    now_ms < h->began_ms + (uint64_t)delay_s * 1000;
}

static void
list_kind(struct condition_report *r, size_t kind, uint64_t now_ms)
{
	const struct condition_row	*row = &condition_rows[kind];
	const struct held		*h;
	struct condition		*c = NULL;
	char				*text;
	size_t				 n = 0;

	for (h = held[kind]; h != NULL; h = h->next) {
		if (is_delayed(h, row->delay_s, now_ms) ||
		    ++n > CONDITION_SHOWN_MAX)
			continue;
		c = VEC_ADD(&r->conditions);
		c->kind = xstrdup(row->name);
		c->subject = xstrdup(h->subject);
		if (h->failures > 1)
			xasprintf(&c->evidence, "%llu attempts have failed. %s",
			    (unsigned long long)h->failures, h->evidence);
		else
			c->evidence = xstrdup(h->evidence);
		c->fix = xstrdup(h->fix);
		c->since = gotime_of(h->since_ns / NS_PER_S * NS_PER_S);
	}
	if (c == NULL || n <= CONDITION_SHOWN_MAX)
		return;
	xasprintf(&text, "At least %zu more of this kind are not shown. %s",
	    n - CONDITION_SHOWN_MAX, c->evidence);
	free(c->evidence);
	c->evidence = text;
}

void
conditions_list(struct condition_report *r, uint64_t now_ms)
{
	size_t	kind;

	for (kind = 0; kind < CONDITION_KINDS; kind++)
		list_kind(r, kind, now_ms);
}

const char *
condition_name(enum condition_kind kind)
{
	return condition_rows[kind].name;
}
