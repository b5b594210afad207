/*
 * The mark for edits that the next security phase needs; see phase_reload.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/pki/secure_phase.h"
#include "discod/next_start.h"
#include "discod/parent.h"
#include "discod/phase_reload.h"
#include "discod/reload.h"

#define POLL_MS	500

struct phase_reload {
	struct ev_timer	*timer;
	bool		 marked;
};

static void
on_poll(void *arg)
{
	struct parent		*p = arg;
	struct phase_reload	*s = p->phase_reload;

	ev_timer_set(s->timer, POLL_MS);
	if (p->phase != SUITE_RUNNING || next_start_has_edit(p) == s->marked)
		return;
	s->marked = !s->marked;
	(void)suite_refresh(p);
}

/* A key that conflicts with the phase has the same place, and comes first. */
static void
mark_tag(char **tag)
{
	char *old = *tag;

	if (strchr(old, '.') != strrchr(old, '.'))
		return;
	xasprintf(tag, "%s.%s", old, TAG_RELOAD);
	free(old);
}

void
phase_reload_prepare(struct parent *p, struct config *cfg, bool reloaded)
{
	struct phase_reload *s = p->phase_reload;

	if (order_step(cfg->order) != STEP_TOKENS) {
		phase_reload_free(p);
		return;
	}
	if (s == NULL) {
		s = p->phase_reload = xcalloc(1, sizeof(*s));
		s->timer = ev_timer_new(p->ev, on_poll, p);
		ev_timer_set(s->timer, POLL_MS);
	}
	if (reloaded)
		s->marked = false;
	if (s->marked)
		mark_tag(&cfg->agent.secure);
}

void
phase_reload_free(struct parent *p)
{
	if (p->phase_reload != NULL)
		ev_timer_free(p->phase_reload->timer);
	free(p->phase_reload);
	p->phase_reload = NULL;
}
