/*
 * Removal of services and checks; see remove.h.
 */
#include <stdlib.h>

#include "catalogd/agent/registry/admission.h"
#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_sidecar.h"
#include "catalogd/agent/registry/alias.h"
#include "catalogd/agent/registry/alias_index.h"
#include "catalogd/agent/registry/check_state.h"
#include "catalogd/agent/registry/container_wait.h"
#include "catalogd/agent/registry/defaults.h"
#include "catalogd/agent/registry/overrides.h"
#include "catalogd/agent/registry/probe.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/registry/reserved_ids.h"
#include "catalogd/agent/registry/touch.h"
#include "catalogd/agent/ports/ports.h"

void
agent_check_drop(struct agent *a, struct local_check *c)
{
	if (c->source == AGENT_FILE)
		overrides_add_check(a, &c->chk);
	agent_probe_stop(a, c, false);
	if (c->source == AGENT_REMOTE)
		a->ops.drop_check(c->chk.check_id, a->ops.arg);
	/* The lost check's file goes too, unless another check has it now. */
	if (c->placeholder && agent_check_find(a, c->chk.name) == NULL)
		a->ops.drop_check(c->chk.name, a->ops.arg);
	a->ops.drop_state(c->chk.check_id, a->ops.arg);
	if (a->cat.acl.enabled && !agent_check_withheld(c))
		reserved_ids_add(a->reserved_ids, ID_OF_CHECK, c->chk.check_id,
		    c->chk.service_name);
	admission_end(a, &c->admission);
	c->deleted = true;
	agent_check_touch(a, c);
}

void
agent_service_drop(struct agent *a, struct local_service *s)
{
	struct local_service	*sidecar = agent_sidecar_of(a, s->svc.id);
	struct local_check	*c;

	if (s->source == AGENT_FILE)
		overrides_add(a, ID_OF_SERVICE, s->svc.id, NULL);
	if (sidecar != NULL)
		agent_service_drop(a, sidecar);
	/* Delete its file first, so a crash cannot leave it without checks. */
	if (s->source == AGENT_REMOTE)
		a->ops.drop_service(s->svc.id, a->ops.arg);
	for (c = NULL; (c = agent_check_of(a, s->svc.id, c)) != NULL;)
		if (!c->deleted)
			agent_check_drop(a, c);
	if (a->cat.acl.enabled && !agent_service_withheld(s))
		reserved_ids_add(a->reserved_ids, ID_OF_SERVICE, s->svc.id,
		    s->svc.service);
	admission_end(a, &s->admission);
	s->awaited_ms = 0;
	s->deleted = true;
	agent_service_touch(a, s);
}

void
agent_drop_unseen(struct agent *a, uint64_t now)
{
	struct local_service	*s;
	struct local_check	*c;

	RB_FOREACH(s, local_services, &a->services)
		if (!s->seen && !s->deleted)
			agent_service_drop(a, s);
	RB_FOREACH(c, local_checks, &a->checks)
		if (!c->seen && !c->deleted)
			agent_check_drop(a, c);
	a->files_pass = FILES_IDLE;
	alias_update_stale(a, now);
}

static void
service_free(struct agent *a, struct local_service *s)
{
	schema_clear(&node_service_schema, &s->svc);
	agent_defaults_free(a, s);
	agent_portless_free(s);
	free(s->check_paths.p);
	free(s->listed_headers.p);
	free(s->untold.why);
	free(s->not_shared);
	free(s->token);
	free(s->spare.secret);
	free(s->by);
	free(s->owner);
	free(s);
}

static void
check_free(struct local_check *c)
{
	schema_clear(&health_check_schema, &c->chk);
	schema_clear(&check_def_schema, &c->def);
	agent_past_free(c);
	free(c->exposed_at);
	free(c->untold.why);
	free(c->token);
	free(c->spare.secret);
	free(c->by);
	free(c->owner);
	free(c);
}

void
agent_service_forget(struct agent *a, struct local_service *s)
{
	ports_remove(a->ports, s->svc.id, false, true);
	agent_service_unlink(a, s);
	agent_disown_service(a, s);
	service_free(a, s);
}

void
agent_check_forget(struct agent *a, struct local_check *c)
{
	ports_remove(a->ports, c->chk.check_id, true, false);
	if (!c->deleted)
		alias_stop(a, c);
	agent_check_unlink(a, c);
	agent_disown_check(a, c);
	check_free(c);
}

void
agent_service_stray(struct agent *a, const char *id, const char *owner)
{
	struct local_service	*s;

	if (agent_service_any(a, id) != NULL || agent_containers_awaits(a, id))
		return;
	s = xcalloc(1, sizeof(*s));
	s->svc.id = xstrdup(id);
	s->owner = xstrdup(owner);
	s->deleted = true;
	agent_service_put(a, s);
	agent_service_touch(a, s);
}

void
agent_check_stray(struct agent *a, const char *id, const char *owner)
{
	struct local_check	*c;

	if (agent_check_any(a, id) != NULL || agent_containers_awaits(a, id))
		return;
	c = xcalloc(1, sizeof(*c));
	c->chk.check_id = xstrdup(id);
	c->owner = xstrdup(owner);
	c->deleted = true;
	c->kind = CHECK_NONE;
	c->ttl_at = c->defer_at = c->until = AGENT_NEVER;
	agent_check_put(a, c);
	agent_check_touch(a, c);
}
