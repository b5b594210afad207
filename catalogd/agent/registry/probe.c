/*
 * The runs of checks; see probe.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/alias_index.h"
#include "catalogd/agent/registry/exposed.h"
#include "catalogd/agent/registry/probe.h"
#include "catalogd/agent/ports/ports.h"
#include "common/model/sidecar_def.h"
#include "common/proxy/describe.h"
#include "common/types/hint.h"
#include "common/types/names.h"

static void
set_port(struct agent *a, const struct local_check *c,
    const struct msg_check *m)
{
	const struct port_registration r = {
		.id = m->id, .owner = m->owner, .token = c->token, .check = m,
		.trusted = m->trusted, .acl = a->registrar
	};

	ports_set(a->ports, &r);
}

static bool
runs_in_proxyd(const struct agent *a, const struct local_service *s)
{
	return a->cat.serve_sidecars && s != NULL &&
	    sidecar_is_for_proxyd(&s->svc);
}

static bool
ends_host(const char *rest)
{
	if (*rest == '.')
		rest++;
	return strcspn(rest, ":/?#") == 0;
}

static bool
mentions_domain(const char *target, const char *domain)
{
	size_t	 len = strlen(str_or(domain, ""));

	if (len > 0 && domain[len - 1] == '.')
		len--;
	while (len > 0 && (target = strchr(target, '.')) != NULL)
		if (strncasecmp(++target, domain, len) == 0 &&
		    ends_host(target + len))
			return true;
	return false;
}

/* Returns true if the check may depend on proxyd or on the agent's DNS. */
static bool
needs_agent(struct agent *a, const struct local_check *c, const char *target)
{
	char			*id = sidecar_id(str_or(c->chk.service_id, ""));
	struct local_service	*sidecar = agent_service_find(a, id);

	free(id);
	if (c->kind != CHECK_TCP && runs_in_proxyd(a, sidecar) &&
	    (agent_exposed_settings(sidecar)->checks ||
	    agent_exposed_settings(sidecar)->paths.n > 0))
		return true;
	return (a->cat.serve_sidecars && c->exposed_at != NULL) ||
	    runs_in_proxyd(a, agent_service_find(a, c->chk.service_id)) ||
	    mentions_domain(target, a->conf.domain) ||
	    mentions_domain(target, a->conf.alt_domain);
}

static void
probe_msg(struct agent *a, const struct local_check *c, struct msg_check *m)
{
	const struct local_service *s = agent_service_find(a, c->chk.service_id);

	check_def_msg(&c->def, c->chk.check_id, c->chk.status,
	    a->cat.check_output_max_size, m);
	agent_exposed_reroute(c, m);
	str_set(&m->owner, c->owner);
	str_set(&m->service_id, c->chk.service_id);
	/* The labels of an image can aim a container's check anywhere. */
	m->trusted = m->from_file = c->source == AGENT_FILE;
	m->failing = c->found && strcmp(str_or(c->chk.status, ""),
	    HEALTH_PASSING) != 0;
	m->awaited_ms = s == NULL ? 0 : s->awaited_ms;
	m->unconfirmed = c->unconfirmed;
	m->needs_agent = c->unconfirmed &&
	    needs_agent(a, c, str_or(m->target, ""));
}

void
agent_probe_send(struct agent *a, const struct local_check *c, bool changed)
{
	struct msg_check	 m;

	if (agent_check_withheld(c) || !check_kind_probed(c->kind))
		return;
	probe_msg(a, c, &m);
	if (changed) {
		set_port(a, c, &m);
		agent_exposed_changed(a, NULL);
	}
	ports_exempt_check(a->ports, &m);
	a->ops.check_set(&m, a->ops.arg);
	schema_clear(&msg_check_schema, &m);
}

void
agent_probe_start(struct agent *a, struct local_check *c)
{
	if (agent_check_withheld(c) || !check_kind_probed(c->kind))
		ports_remove(a->ports, c->chk.check_id, true, false);
	if (agent_check_withheld(c))
		return;
	alias_start(a, c);
	agent_probe_send(a, c, true);
}

void
agent_probe_pause(struct agent *a, struct local_check *c, bool keep_port)
{
	c->hint = HINT_NONE;
	if (check_kind_probed(c->kind))
		a->ops.check_remove(c->chk.check_id, a->ops.arg);
	if (!keep_port)
		ports_remove(a->ports, c->chk.check_id, true, false);
	alias_stop(a, c);
	agent_exposed_changed(a, NULL);
}

void
agent_probe_stop(struct agent *a, struct local_check *c, bool keep_port)
{
	agent_probe_pause(a, c, keep_port);
	c->ttl_at = AGENT_NEVER;
	c->defer_at = AGENT_NEVER;
	c->until = AGENT_NEVER;
	agent_check_schedule(a, c);
}

void
agent_each_probe(struct agent *a, void (*fn)(const struct msg_check *,
    void *arg), void *arg)
{
	struct local_check	*c;
	struct msg_check	 m;

	RB_FOREACH(c, local_checks, &a->checks) {
		if (c->deleted || agent_check_withheld(c) ||
		    !check_kind_probed(c->kind))
			continue;
		probe_msg(a, c, &m);
		ports_exempt_check(a->ports, &m);
		fn(&m, arg);
		schema_clear(&msg_check_schema, &m);
	}
}
