/*
 * Adding one service or check; see add.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/add.h"
#include "catalogd/agent/registry/admission.h"
#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/alias_index.h"
#include "catalogd/agent/registry/check_state.h"
#include "catalogd/agent/registry/defaults.h"
#include "catalogd/agent/registry/exposed.h"
#include "catalogd/agent/registry/overrides.h"
#include "catalogd/agent/registry/parked.h"
#include "catalogd/agent/registry/probe.h"
#include "catalogd/agent/registry/remembered.h"
#include "catalogd/agent/registry/second_id.h"
#include "catalogd/agent/registry/touch.h"
#include "common/base/duration.h"
#include "common/model/check_id.h"
#include "common/types/names.h"

void
new_check_clear(struct new_check *n)
{
	schema_clear(&health_check_schema, &n->chk);
	schema_clear(&check_def_schema, &n->def);
}

/* Gives an item the spare token of its registration.  Returns true if it is new. */
static bool
take_spare_token(const struct agent *a, struct spare_token *spare)
{
	if (str_equal(spare->secret, a->spare_token))
		return false;
	str_set(&spare->secret, a->spare_token);
	spare->in_use = false;
	return true;
}

static bool
check_unchanged(const struct local_check *c, const struct new_check *n)
{
	const struct health_check	*x = &c->chk, *y = &n->chk;

	return schema_equal(&check_def_schema, &c->def, &n->def) &&
	    strcmp(str_or(x->name, ""), str_or(y->name, "")) == 0 &&
	    strcmp(str_or(x->notes, ""), str_or(y->notes, "")) == 0 &&
	    strcmp(str_or(x->service_id, ""), str_or(y->service_id, "")) == 0 &&
	    strcmp(str_or(c->token, ""), str_or(n->token, "")) == 0;
}

/* Returns the check that n continues, under either of its IDs, or NULL. */
static const struct local_check *
find_predecessor(struct agent *a, const struct new_check *n)
{
	const struct local_check	*c = agent_check_find(a, n->chk.check_id);

	if (n->original != NULL)
		return n->original;
	if (c != NULL && str_equal(c->chk.service_id, n->chk.service_id))
		return c;
	return second_id_find(a, &n->chk);
}

/* The check that had displaced this one may have gone before the restart. */
static const struct remembered *
find_saved_state(struct agent *a, const struct new_check *n)
{
	const struct remembered	*r = agent_remembered(a, n->chk.check_id);
	const enum check_kind	 kind = check_def_kind(&n->def);
	char			*second;

	if (kind != CHECK_TTL && !check_kind_probed(kind))
		return NULL;
	if (r != NULL)
		return r;
	second = check_id_second(n->chk.check_id, n->chk.service_id);
	r = agent_remembered(a, second);
	free(second);
	return r;
}

/*
 * Sets a check's initial state. A check that is registered again keeps its
 * state, so that its service stays available until the next run.  The state of
 * another service's check counts only if it has the same test.
 */
static void
check_initial(struct agent *a, struct new_check *n)
{
	const struct local_check	*old = find_predecessor(a, n);
	const struct local_check	*other = agent_check_find(a,
					    n->chk.check_id);
	const struct remembered		*r = find_saved_state(a, n);

	if (old == NULL && r == NULL && other != NULL &&
	    check_def_same_test(&other->def, &n->def))
		old = other;
	if (str_empty(n->chk.status))
		str_set(&n->chk.status, HEALTH_CRITICAL);
	str_set(&n->chk.output, "");
	if (old != NULL) {
		str_set(&n->chk.status, old->chk.status);
		str_set(&n->chk.output, old->chk.output);
		n->found = old->found;
		n->unconfirmed = old->unconfirmed;
	} else if (r != NULL) {
		str_set(&n->chk.status, r->status);
		str_set(&n->chk.output, r->output);
		n->found = n->unconfirmed = true;
		n->left_ms = r->left_ms;
	}
}

static void
check_begin(struct agent *a, struct local_check *c, uint64_t left_ms,
    uint64_t now)
{
	int64_t	 reap = c->def.deregister_critical_service_after;

	c->reap_ms = reap > 0 ? (uint64_t)(reap / NS_PER_MS) : 0;
	if (c->reap_ms != 0 && a->reap_at == AGENT_NEVER) {
		a->reap_at = now + AGENT_REAP_EVERY_MS;
		agent_wake_by(a, a->reap_at);
	}
	if (c->kind == CHECK_TTL) {
		/* A restart must not extend the time that the TTL had left. */
		c->ttl_at = now + (uint64_t)(c->def.ttl / NS_PER_MS);
		if (left_ms > 0 && now + left_ms < c->ttl_at)
			c->ttl_at = now + left_ms;
		agent_check_schedule(a, c);
	} else if (c->kind == CHECK_DOCKER && !a->cat.has_dockd)
		str_set(&c->chk.output, "Docker checks from the API need "
		    "containers.engine or DOCKER_HOST on this agent");
	agent_probe_start(a, c);
}

/* Replaces the saved state of an ID that has passed to another check. */
static void
save_new_state(struct agent *a, const struct local_check *c, uint64_t now)
{
	if (!c->found || (c->kind != CHECK_TTL && !check_kind_probed(c->kind)))
		a->ops.drop_state(c->chk.check_id, a->ops.arg);
	else
		a->ops.save_state(c->chk.check_id, c->chk.status,
		    str_or(c->chk.output, ""), c->kind != CHECK_TTL ? 0 :
		    (int64_t)(c->ttl_at - now) * NS_PER_MS, a->ops.arg);
}

/* A check from the API has already overwritten the parked one's file. */
static void
replace_parked(struct agent *a, const struct new_check *n)
{
	struct parked	*p = parked_find(a, n->chk.check_id);

	if (p == NULL || (n->source == AGENT_FILE &&
	    !str_equal(p->chk.service_id, n->chk.service_id)))
		return;
	if (n->source != AGENT_REMOTE)
		a->ops.drop_check(p->chk.check_id, a->ops.arg);
	parked_remove(a, p);
	parked_free(p);
}

struct local_check *
agent_check_add(struct agent *a, struct new_check *n, uint64_t now)
{
	struct local_check	*c = agent_check_any(a, n->chk.check_id);
	enum agent_source	 source = n->source;
	uint64_t		 left_ms;
	bool			 found, moved;

	if (c != NULL && !c->deleted && c->source == AGENT_FILE &&
	    source != AGENT_FILE)
		overrides_add_check(a, &c->chk);
	replace_parked(a, n);
	check_def_raise(&n->def);
	agent_check_bind(a, &n->chk);
	str_set(&n->chk.node, a->conf.node_name);
	if (c != NULL && !c->deleted && check_unchanged(c, n)) {
		if (c->source == AGENT_REMOTE && n->source == AGENT_FILE)
			a->ops.drop_check(c->chk.check_id, a->ops.arg);
		if (c->source != n->source)
			alias_check_changed(a, c);
		c->source = n->source;
		c->inherited = n->inherited;
		c->seen = true;
		if (take_spare_token(a, &c->spare))
			agent_check_touch(a, c);
		admission_check(a, c);
		/* Its source or registrar decides which ports it may reach. */
		if (a->ports != NULL)
			agent_probe_send(a, c, true);
		/* A new registration restarts its time as critical. */
		if (n->source == AGENT_REMOTE)
			c->critical_ms = now;
		if (c->kind == CHECK_TTL && n->source == AGENT_REMOTE)
			agent_ttl_start(a, c, false, now);
		new_check_clear(n);
		return c;
	}
	moved = c != NULL && !c->deleted ? !str_equal(c->chk.service_id,
	    n->chk.service_id) : find_predecessor(a, n) != NULL;
	check_initial(a, n);
	if (n->original != NULL && n->original->ttl_at != AGENT_NEVER)
		n->left_ms = n->original->ttl_at > now ?
		    n->original->ttl_at - now : 1;
	if (c == NULL) {
		c = xcalloc(1, sizeof(*c));
		c->chk = n->chk;
		agent_check_put(a, c);
	} else {
		/* A request can renew an inherited use of a port. */
		if (!c->deleted)
			agent_probe_stop(a, c, a->registrar != NULL);
		else {
			/* Any token may take the ID of a deleted check. */
			agent_past_free(c);
			c->updated_ms = 0;
			c->succeeded = false;
			agent_untold_set(&c->untold, NULL, now);
		}
		if (c->source == AGENT_REMOTE && n->source == AGENT_FILE)
			a->ops.drop_check(c->chk.check_id, a->ops.arg);
		alias_service_changed(a, c->chk.service_id);
		c->moved |= !str_equal(c->chk.service_id, n->chk.service_id);
		agent_check_replace(a, c, &n->chk);
		schema_clear(&check_def_schema, &c->def);
	}
	c->def = n->def;
	str_set(&c->token, n->token);
	(void)take_spare_token(a, &c->spare);
	c->source = source;
	c->inherited = n->inherited;
	c->unconfirmed = n->unconfirmed;
	found = n->found;
	left_ms = n->left_ms;
	memset(n, 0, sizeof(*n));
	c->kind = check_def_kind(&c->def);
	c->deleted = false;
	c->seen = true;
	c->critical = false;
	c->restored = c->placeholder = false;
	c->found = found;
	c->ttl_at = c->defer_at = c->until = AGENT_NEVER;
	admission_new_check(a, c);
	agent_check_touch(a, c);
	check_begin(a, c, left_ms, now);
	if (moved)
		save_new_state(a, c, now);
	if (c->kind == CHECK_TTL && source == AGENT_REMOTE && left_ms == 0)
		agent_ttl_start(a, c, false, now);
	return c;
}

void
agent_stage_check(struct agent *a, struct new_check *n, const struct node_service *svc,
    uint64_t until)
{
	struct local_check	 c = { .token = (char *)(uintptr_t)n->token,
				    .spare.secret = a->spare_token,
				    .until = until };

	check_def_raise(&n->def);
	check_initial(a, n);
	str_set(&n->chk.node, a->conf.node_name);
	c.chk = n->chk;
	c.def = n->def;
	c.kind = check_def_kind(&c.def);
	if (svc != NULL)
		c.chk.service_name = svc->service;
	a->ops.stage_check(c.chk.check_id, &c, a->ops.arg);
	new_check_clear(n);
}

void
agent_stage_check_removal(struct agent *a, const struct local_check *c)
{
	if (!c->deleted && c->source == AGENT_REMOTE)
		a->ops.stage_check(c->chk.check_id, NULL, a->ops.arg);
}

bool
agent_check_loses_service(const struct agent *a, const struct health_check *chk,
    const char *check_token, const char *name, const char *token)
{
	return a->cat.acl.enabled && !str_empty(chk->service_name) &&
	    strcmp(chk->service_name, name) != 0 &&
	    strcmp(str_or(check_token, ""), str_or(token, "")) != 0;
}

void
agent_log_left_behind(struct agent *a, const struct health_check *chk,
    const char *name)
{
	agent_log(a, name, true, "check %s: deregistered: it belongs to the "
	    "service %s, and the ID %s now belongs to %s, which has another "
	    "token", chk->check_id, chk->service_name, chk->service_id, name);
}

struct local_service *
agent_service_add(struct agent *a, struct node_service *svc, const char *token,
    enum agent_source source, bool exposes_nothing)
{
	struct local_service	*s = agent_service_any(a, svc->id);
	const bool		 was_inactive = s != NULL &&
				    agent_exposed_is_inactive(s);

	if (s == NULL) {
		s = xcalloc(1, sizeof(*s));
		s->svc = *svc;
		s->source = source;
		s->exposes_nothing = exposes_nothing;
		str_set(&s->token, token);
		(void)take_spare_token(a, &s->spare);
		agent_service_put(a, s);
		agent_own_service(a, s);
		agent_service_touch(a, s);
	} else {
		if (s->source == AGENT_REMOTE && source == AGENT_FILE)
			a->ops.drop_service(s->svc.id, a->ops.arg);
		if (!s->deleted && s->source == AGENT_FILE && source != AGENT_FILE)
			overrides_add(a, ID_OF_SERVICE, s->svc.id, NULL);
		s->source = source;
		agent_defaults_keep(a, s, svc);
		if (take_spare_token(a, &s->spare) || s->deleted ||
		    !str_equal(s->token, token) ||
		    was_inactive || agent_exposed_is_inactive(s) ||
		    !schema_equal(&node_service_schema, &s->svc, svc)) {
			s->exposes_nothing = exposes_nothing;
			agent_service_replace(a, s, svc);
			agent_own_service(a, s);
			if (s->deleted) {
				agent_untold_set(&s->untold, NULL, 0);
				str_set(&s->by, NULL);
			}
			s->deleted = false;
			agent_service_touch(a, s);
		} else
			schema_clear(&node_service_schema, svc);
	}
	memset(svc, 0, sizeof(*svc));
	str_set(&s->token, token);
	s->exposes_nothing = exposes_nothing;
	str_set(&s->not_shared, NULL);
	s->seen = true;
	admission_service(a, s);
	/* The source or the registrar can change while the rest stays. */
	agent_ports_update(a, s);
	return s;
}
