/*
 * The end of a planned restart; see restart.h.
 */
#include <string.h>

#include "catalogd/agent/registry/probe.h"
#include "catalogd/agent/registry/restart.h"
#include "catalogd/agent/registry/touch.h"
#include "common/types/names.h"

/* The checks of one service. */
struct tally {
	struct local_check	*maintenance;	/* of a restart, or NULL */
	size_t			 checks;	/* without any maintenance */
	size_t			 critical;
	size_t			 outdated;	/* no success during the wait */
};

static struct tally
tally_of(struct agent *a, const struct local_service *s)
{
	struct tally		 t = { 0 };
	struct local_check	*c = NULL;

	while ((c = agent_live_check_of(a, s->svc.id, c)) != NULL) {
		if (strncmp(c->chk.check_id, SERVICE_MAINTENANCE,
		    strlen(SERVICE_MAINTENANCE)) == 0) {
			if (str_equal(c->chk.notes, RESTART_NOTES))
				t.maintenance = c;
			continue;
		}
		t.checks++;
		t.critical += str_equal(c->chk.status, HEALTH_CRITICAL);
		/* An alias and the health of a container have no runs. */
		t.outdated += !c->succeeded &&
		    (c->kind == CHECK_TTL || check_kind_probed(c->kind));
	}
	return t;
}

static void
set_awaited(struct agent *a, struct local_service *s, uint64_t awaited_ms)
{
	struct local_check	*c = NULL;

	s->awaited_ms = awaited_ms;
	while ((c = agent_live_check_of(a, s->svc.id, c)) != NULL) {
		c->succeeded = false;
		agent_probe_send(a, c, false);
	}
}

void
restart_await(struct agent *a, struct local_service *s, uint64_t now)
{
	set_awaited(a, s, now);
	agent_restart_changed(a, s->svc.id);
}

void
restart_cancel(struct agent *a, struct local_service *s)
{
	if (s->awaited_ms != 0)
		set_awaited(a, s, 0);
}

void
restart_note_result(struct agent *a, struct local_check *c,
    const struct msg_result *r)
{
	const struct local_service *s = agent_service_find(a, c->chk.service_id);

	c->succeeded = s != NULL && r->awaited_ms != 0 &&
	    r->awaited_ms == s->awaited_ms;
	agent_restart_changed(a, c->chk.service_id);
}

void
restart_note_update(struct agent *a, struct local_check *c)
{
	c->succeeded = !str_equal(c->chk.status, HEALTH_CRITICAL);
	agent_restart_changed(a, c->chk.service_id);
}

void
restart_review(struct agent *a, uint64_t now)
{
	struct local_service	*s;
	struct tally		 t;

	if (!a->restarts_stale)
		return;
	a->restarts_stale = false;
	RB_FOREACH(s, local_services, &a->services) {
		if (s->awaited_ms == 0)
			continue;
		t = tally_of(a, s);
		if (t.critical > 0 || t.outdated > 0)
			continue;
		restart_cancel(a, s);
		if (t.maintenance != NULL) {
			t.maintenance->until = now;
			agent_check_schedule(a, t.maintenance);
		}
	}
}

bool
restart_is_stranded(struct agent *a, const struct local_check *c)
{
	const struct local_service	*s;
	struct tally			 t;

	if (!str_equal(c->chk.notes, RESTART_NOTES) ||
	    (s = agent_service_find(a, c->chk.service_id)) == NULL ||
	    s->awaited_ms != 0)
		return false;
	t = tally_of(a, s);
	return t.maintenance == c && t.checks > 0 && t.critical == 0;
}
