/*
 * Changes of services and checks; see touch.h.
 */
#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/alias_index.h"
#include "catalogd/agent/registry/touch.h"

static void
raise_version(struct agent *a, struct local_service *s)
{
	s->version = ++a->gen;
	if (a->on_version != NULL)
		a->on_version(s->svc.id, a->on_version_arg);
}

void
agent_service_touch(struct agent *a, struct local_service *s)
{
	agent_service_synced(a, s, false);
	s->failures = 0;
	if (a->by != NULL)
		str_set(&s->by, a->by);
	raise_version(a, s);
	a->service_gen = s->gen = s->version;
	agent_ports_update(a, s);
	alias_service_changed(a, s->svc.id);
	a->ops.changed(a->ops.arg);
}

void
agent_restart_changed(struct agent *a, const char *service_id)
{
	const struct local_service	*s = agent_service_find(a, service_id);

	if (s == NULL || s->awaited_ms == 0)
		return;
	a->restarts_stale = true;
	agent_wake_by(a, 0);
}

void
agent_check_touch(struct agent *a, struct local_check *c)
{
	agent_check_set_live(a, c, !c->deleted);
	agent_own_check(a, c);
	agent_check_synced(a, c, false);
	c->failures = 0;
	if (a->by != NULL)
		str_set(&c->by, a->by);
	c->gen = ++a->gen;
	alias_check_changed(a, c);
	agent_restart_changed(a, c->chk.service_id);
	a->ops.changed(a->ops.arg);
}

void
agent_check_bind(struct agent *a, struct health_check *chk)
{
	struct local_service	*s;

	if (str_empty(chk->service_id) ||
	    (s = agent_service_find(a, chk->service_id)) == NULL)
		return;
	str_set(&chk->service_name, s->svc.service);
	strs_clear(&chk->service_tags);
	/* Stored data can exceed the quota, and these copies multiply it. */
	if (!agent_checks_exceed_quota(a, agent_owner_of(&s->svc)))
		strs_copy(&chk->service_tags, &s->svc.tags);
}

void
agent_service_tags(struct agent *a, struct local_service *s,
    const struct strs *tags)
{
	struct local_check	*c;

	strs_clear(&s->svc.tags);
	strs_copy(&s->svc.tags, tags);
	raise_version(a, s);
	agent_own_service(a, s);
	for (c = NULL; (c = agent_check_of(a, s->svc.id, c)) != NULL;)
		if (!c->deleted) {
			agent_check_bind(a, &c->chk);
			agent_own_check(a, c);
		}
}
