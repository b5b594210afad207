/* The lifecycle of the agent; see lifecycle.h. */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/admission.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/alias.h"
#include "catalogd/agent/registry/alias_index.h"
#include "catalogd/agent/registry/check_state.h"
#include "catalogd/agent/registry/container_wait.h"
#include "catalogd/agent/registry/expose_checks.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/registry/lost.h"
#include "catalogd/agent/registry/maintenance.h"
#include "catalogd/agent/registry/overrides.h"
#include "catalogd/agent/registry/parked.h"
#include "catalogd/agent/registry/probe.h"
#include "catalogd/agent/registry/remembered.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/registry/reserved_ids.h"
#include "catalogd/agent/registry/restart.h"
#include "catalogd/agent/registry/touch.h"
#include "catalogd/agent/ports/ports.h"
#include "common/schema/walk.h"
#include "common/types/history.h"
#include "common/types/limits.h"

struct agent *
agent_new(const struct agent_ops *ops, struct tokens *tokens, uint64_t seed)
{
	struct agent	*a = xcalloc(1, sizeof(*a));

	a->ops = *ops;
	a->tokens = tokens;
	rng_seed(&a->rng, seed);
	RB_INIT(&a->services);
	RB_INIT(&a->checks);
	RB_INIT(&a->service_checks);
	RB_INIT(&a->live_checks);
	RB_INIT(&a->service_names);
	RB_INIT(&a->deadlines);
	RB_INIT(&a->remembered);
	RB_INIT(&a->overrides);
	RB_INIT(&a->parked_ids);
	RB_INIT(&a->parked_services);
	alias_init(a);
	a->unsynced = limit_turns_new(LIMIT_anti_entropy);
	a->service_limit = limit_new(LIMIT_agent_services, 0);
	a->check_limit = limit_new(LIMIT_agent_checks, 0);
	a->reserved_ids = reserved_ids_new();
	a->wake_at = AGENT_NEVER;
	a->reap_at = AGENT_NEVER;
	return a;
}

void
agent_free(struct agent *a)
{
	struct local_service	*s;
	struct local_check	*c;

	if (a == NULL)
		return;
	ports_free(a->ports);
	a->ports = NULL;
	while ((s = RB_MIN(local_services, &a->services)) != NULL)
		agent_service_forget(a, s);
	while ((c = RB_MIN(local_checks, &a->checks)) != NULL)
		agent_check_forget(a, c);
	agent_remember_end(a);
	admission_restore_end(a);
	agent_containers_free(a);
	overrides_clear(a);
	parked_clear(a);
	lost_clear(a);
	fair_queue_free(a->unsynced);
	limit_free(a->service_limit);
	limit_free(a->check_limit);
	reserved_ids_free(a->reserved_ids);
	alias_clear(a);
	value_clear(K_INTMAP, NULL, &a->file_ports);
	free(a->node_untold.why);
	schema_clear(&conf_agent_schema, &a->conf);
	schema_clear(&conf_catalog_schema, &a->cat);
	free(a);
}

/* Call this when the host's addresses change, which can change conflicts. */
static void
update_ports(struct agent *a)
{
	struct local_service	*s;
	struct local_check	*c;

	RB_FOREACH(s, local_services, &a->services)
		if (!s->deleted)
			agent_ports_update(a, s);
	RB_FOREACH(c, local_checks, &a->checks)
		if (!c->deleted && c->source == AGENT_FILE)
			agent_probe_send(a, c, true);
}

void
agent_configure(struct agent *a, const struct conf_agent *conf,
    const struct conf_catalog *cat)
{
	struct conf_agent	 next;
	const bool		 new_address = !strs_equal(&cat->host_addresses,
				    &a->cat.host_addresses);

	schema_copy(&conf_agent_schema, &next, conf);
	/* Consul's agents always have this metadata key. */
	if (strmap_get(&next.node_meta, "consul-network-segment") == NULL)
		strmap_put(&next.node_meta, "consul-network-segment", "");
	next.tagged_addresses.set = true;
	if (!schema_equal(&conf_agent_schema, &a->conf, &next)) {
		a->node_in_sync = false;
		a->node_gen++;
	}
	schema_clear(&conf_agent_schema, &a->conf);
	schema_clear(&conf_catalog_schema, &a->cat);
	a->conf = next;
	schema_copy(&conf_catalog_schema, &a->cat, cat);
	if (new_address)
		update_ports(a);
	alias_service_changed(a, "");
	a->ops.changed(a->ops.arg);
}

void
agent_result(struct agent *a, const struct msg_result *r, uint64_t now)
{
	struct local_check	*c = agent_check_find(a, r->id);

	if (c == NULL || !check_kind_probed(c->kind) ||
	    !check_status_valid(r->status))
		return;
	c->hint = (uint8_t)r->hint;
	agent_set_state(a, c, r->status, str_or(r->output, ""), now);
	restart_note_result(a, c, r);
	alias_update_stale(a, now);
}

void
agent_alias_set(struct agent *a, const char *id, const char *status,
    const char *output, uint64_t now)
{
	struct local_check	*c = agent_check_find(a, id);

	if (c == NULL || c->kind != CHECK_ALIAS)
		return;
	agent_set_state(a, c, status, output, now);
	alias_update_stale(a, now);
}

int
agent_update_check(struct agent *a, const struct agent_update *u,
    uint64_t now, struct agent_error *err)
{
	struct local_check	*c = agent_check_find(a, u->id);
	char			*output;

	if (!check_status_valid(u->status))
		return def_error(err, CALL_INVALID,
		    "Invalid check status: '%s'", str_or(u->status, ""));
	if (c == NULL || c->kind != CHECK_TTL)
		return def_error(err, CALL_FAILED, "CheckID \"%s\" does not "
		    "have associated TTL", str_or(u->id, ""));
	output = check_ttl_output(u->output, a->cat.check_output_max_size,
	    (uint64_t)c->def.output_max_size);
	agent_set_state(a, c, u->status, output, now);
	agent_ttl_start(a, c, true, now);
	c->updated_ms = now;
	restart_note_update(a, c);
	free(output);
	alias_update_stale(a, now);
	return 0;
}

/* Deregisters the services whose check has been critical for too long. */
static void
reap(struct agent *a, uint64_t now)
{
	struct local_service	*s;
	struct local_check	*c;
	bool			 more = false;

	RB_FOREACH(c, local_checks, &a->checks) {
		if (c->deleted || c->reap_ms == 0)
			continue;
		more = true;
		if (!c->critical || agent_check_withheld(c) ||
		    now - c->critical_ms <= c->reap_ms ||
		    (s = agent_service_find(a, c->chk.service_id)) == NULL)
			continue;
		agent_log(a, s->owner, false, "service %s: deregistered: check "
		    "%s was critical for too long", s->svc.id,
		    c->chk.check_id);
		str_set(&s->by, AUTHOR_CRITICAL);
		agent_service_drop(a, s);
		if (a->ops.reaped != NULL)
			a->ops.reaped(s, c, a->ops.arg);
	}
	a->reap_at = more ? now + AGENT_REAP_EVERY_MS : AGENT_NEVER;
}

static void
run_deadlines(struct agent *a, struct local_check *c, uint64_t now)
{
	if (now >= c->until)
		agent_maintenance_off(a, c);
	if (now >= c->ttl_at)
		agent_ttl_expired(a, c, now);
	if (now >= c->defer_at) {
		c->defer_at = AGENT_NEVER;
		agent_check_touch(a, c);
	}
	agent_check_schedule(a, c);
}

uint64_t
agent_run(struct agent *a, uint64_t now)
{
	struct local_check	*c;

	if (now < a->wake_at)
		return a->wake_at;
	if (now >= a->reap_at)
		reap(a, now);
	agent_expose_checks(a);
	restart_review(a, now);
	while ((c = agent_check_first_due(a)) != NULL &&
	    c->due_at <= now)
		run_deadlines(a, c, now);
	a->wake_at = c != NULL && c->due_at < a->reap_at ? c->due_at :
	    a->reap_at;
	alias_update_stale(a, now);
	return a->wake_at;
}
