/*
 * Applies the rules to the table of ports, and reports the results to proxyd,
 * checkd and the administrator; see ports.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/ports/ports_int.h"
#include "common/base/limit.h"

void
ports_compete(struct port *port, struct claim *added,
    const struct claimant *replaced)
{
	struct port_use	**uses = xcalloc(port->n + 1, sizeof(void *));
	struct claim	 *claim;
	size_t		  n = 0;

	TAILQ_FOREACH(claim, &port->claims, entry) {
		if (added != NULL && port_is_check(&claim->use))
			break;
		claim->use.winner = NULL;
		if (claim->of != replaced && !claim_is_forbidden(claim))
			uses[n++] = &claim->use;
	}
	if (added != NULL)
		uses[n++] = &added->use;
	port_decide(uses, n);
	free(uses);
}

/*
 * Asks whether the token of a claim permits more than is recorded, for example
 * because its rival came later.  Returns true if the facts have changed.
 */
static bool
consult_token(struct ports *all, struct port *port, struct claim *claim)
{
	struct mesh_port	*facts = &claim->use.facts;
	const struct mesh_port	 before = *facts;
	const struct acl	*acl;
	uint64_t		 shared;
	bool			 permitted;

	if (facts->trusted || facts->reserved || (claim->use.winner == NULL &&
	    !facts->inherited && !claim_is_forbidden(claim)))
		return false;
	if (!all->env.resolve(claim->of->token, &acl, all->env.arg)) {
		all->unresolved = port->unresolved = true;
		return false;
	}
	if (acl == NULL)
		return false;
	permitted = !claim->restricted || ports_may_write_agent(all, acl) ||
	    acl_writes_all(acl, ACL_SERVICE);
	facts->granted |= claim->restricted && permitted;
	if ((shared = ports_shared_by(all, claim, acl)) >= facts->shared) {
		facts->shared = shared;
		facts->inherited &= !permitted;
	}
	if (claim->of->of_check && facts->shared != before.shared)
		all->env.check_changed(claim->of->id, all->env.arg);
	return !schema_equal(&mesh_port_schema, facts, &before);
}

/* Drops a reservation that has lost, and reopens a closed use that now wins. */
static void
apply_decision(struct ports *all, struct claim *claim)
{
	const bool lost = claim->use.winner != NULL || claim_is_forbidden(claim);

	if (claim->lost != lost)
		claim->of->version = ++all->changes;
	claim->lost = lost;
	claim->decided = true;
	claim->use.facts.closed &= lost;
	if (lost && claim->use.facts.reserved && !claim->use.facts.closed)
		ports_drop(all, claim->of);
}

static void
decide_port(struct ports *all, struct port *port)
{
	struct claim	*claim, *next;
	bool		 changed = false;

	port->unresolved = port->all_dirty = false;
	ports_compete(port, NULL, NULL);
	TAILQ_FOREACH(claim, &port->claims, entry)
		changed |= consult_token(all, port, claim);
	if (changed) {
		all->changes++;
		ports_compete(port, NULL, NULL);
	}
	TAILQ_FOREACH_SAFE(claim, &port->claims, entry, next)
		apply_decision(all, claim);
}

/* A check displaces nothing, so the earlier decisions remain valid. */
static void
decide_new_checks(struct ports *all, struct port *port)
{
	struct claim *claim;

	TAILQ_FOREACH_REVERSE(claim, &port->claims, claims, entry) {
		if (claim->decided)
			break;
		ports_compete(port, claim, NULL);
		if (consult_token(all, port, claim)) {
			all->changes++;
			ports_compete(port, claim, NULL);
		}
		apply_decision(all, claim);
	}
}

/*
 * If all fit, a restart must serve them all, in whichever order they load.  A
 * token still gets no more than the API would give it on an empty node.
 */
static bool
fits(const struct ports *all, const struct claimant *c)
{
	const uint64_t limit = limit_size(all->listeners);

	return limit_allows(all->listeners, c->owner, NULL, c->listeners) ||
	    (all->demand <= limit && (c->trusted ||
	    limit_used_by(all->listeners, c->owner, NULL) + c->listeners <=
	    limit - limit / 8));
}

void
ports_decide(struct ports *all)
{
	struct claimant	*c, *next;
	struct port	*port;

	if (all == NULL || all->loading)
		return;
	while ((port = LIST_FIRST(&all->dirty)) != NULL) {
		LIST_REMOVE(port, dirty_entry);
		port->dirty = false;
		if (port->all_dirty)
			decide_port(all, port);
		else
			decide_new_checks(all, port);
	}
	if (all->decided == all->changes)
		return;
	TAILQ_FOREACH_SAFE(c, &all->uncharged, entry, next)
		if (fits(all, c)) {
			TAILQ_REMOVE(&all->uncharged, c, entry);
			limit_add(all->listeners, c->owner, NULL, c->listeners);
			c->charged = true;
			c->version = ++all->changes;
		}
	all->decided = all->changes;
}

/* ---- for proxyd ---- */

uint64_t
ports_version(const struct ports *all, const char *id)
{
	const struct claimant *c = ports_find(all, id, false);

	return c != NULL && c->served ? c->version : 0;
}

/* The problem names no service, because the sidecar's readers will see it. */
static bool
may_use(const struct claimant *c, char *address, enum port_role role,
    struct strs *problems)
{
	const struct mesh_port	 key = { .address = address, .role = role };
	const struct claim	*claim = claimant_find(c, &key);

	if (!c->charged || claim == NULL || !claim->lost)
		return c->charged;
	xasprintf(VEC_ADD(problems), "cannot %s %s: %s",
	    role == PORT_TARGET ? "connect to" : "listen on", address,
	    !claim_is_forbidden(claim) ?
	    "the address belongs to another service" : claim->agents_own ?
	    AGENTS_OWN : "its token needs agent:write for that address");
	return false;
}

static void
restrict_exposed(const struct claimant *c, struct sidecar_exposed_vec *list,
    struct strs *problems)
{
	size_t n = 0;

	for (size_t i = 0; i < list->n; i++)
		if (may_use(c, list->item[i].target, PORT_TARGET, problems) &&
		    may_use(c, list->item[i].listen, PORT_PUBLIC, problems))
			list->item[n++] = list->item[i];
		else
			schema_clear(&sidecar_exposed_schema, &list->item[i]);
	list->n = n;
}

void
ports_restrict(const struct ports *all, struct sidecar *settings,
    struct strs *problems)
{
	const struct claimant	*c = ports_find(all, settings->id, false);
	struct sidecar_upstream_vec *list = &settings->upstreams;
	size_t			 n = 0;

	if (c == NULL)
		return;
	settings->trusted = c->trusted;
	if (!c->charged)
		strs_add(problems, "it is not served, because its service has "
		    "too many of this node's listeners");
	if (!may_use(c, settings->target, PORT_TARGET, problems)) {
		str_set(&settings->target, NULL);
		str_set(&settings->listen, NULL);
	} else if (!may_use(c, settings->listen, PORT_PUBLIC, problems))
		str_set(&settings->listen, NULL);
	for (size_t i = 0; i < list->n; i++)
		if (may_use(c, list->item[i].listen, PORT_UPSTREAM, problems))
			list->item[n++] = list->item[i];
		else
			schema_clear(&sidecar_upstream_schema, &list->item[i]);
	list->n = n;
	restrict_exposed(c, &settings->exposed, problems);
}

/* ---- for gateways ---- */

const char *
ports_gateway_refusal(struct ports *all, const char *id, const char *address)
{
	const struct mesh_port	 key = {
		.address = (char *)(uintptr_t)address, .role = PORT_UPSTREAM
	};
	const struct claim	*claim;

	ports_decide(all);
	claim = claimant_find(ports_find(all, id, false), &key);
	if (claim == NULL || !claim->lost)
		return NULL;
	if (claim_is_forbidden(claim))
		return claim->agents_own ? AGENTS_OWN :
		    "its token needs agent:write for that address";
	return conflict_matters(claim->use.winner, &claim->use) ?
	    "the address belongs to another service" : NULL;
}

/* ---- for checkd ---- */

/* checkd gets a public port only to learn whether proxyd has opened it. */
static void
list_claim(const struct claim *claim, struct mesh_ports *list)
{
	struct mesh_port facts = claim->use.facts;

	facts.id = facts.role == PORT_PUBLIC ? claim->of->id : NULL;
	if (facts.role == PORT_PUBLIC ? claim->of->served :
	    !claim->lost && port_is_owned(&claim->use))
		schema_copy(&mesh_port_schema, VEC_ADD(&list->ports), &facts);
}

void
ports_list(const struct ports *all, struct mesh_ports *list)
{
	const struct claim	*claim;
	const struct port	*port;

	memset(list, 0, sizeof(*list));
	if (all == NULL)
		return;
	LIST_FOREACH(port, &all->used, entry)
		if (port->nowned > 0)
			TAILQ_FOREACH(claim, &port->claims, entry)
				list_claim(claim, list);
}

void
ports_exempt_check(const struct ports *all, struct msg_check *check)
{
	const struct claimant *c = ports_find(all, check->id, true);

	check->trusted |= c != NULL && c->trusted;
	if (c != NULL && c->claims.n > 0)
		check->shared = c->claims.item[0].use.facts.shared;
}

bool
ports_trusts(const struct ports *all, const char *id, bool of_check)
{
	const struct claimant *c = ports_find(all, id, of_check);

	return c != NULL && c->trusted;
}

/* ---- for the administrator ---- */

bool
conflict_matters(const struct port_use *holder, const struct port_use *use)
{
	return !port_is_owned(use) || use->facts.guarded || use->facts.proxyd ||
	    holder->facts.proxyd;
}

/* Reports a claim that has lost, or that is in force by inheritance. */
static bool
report(const struct ports *all, const struct claim *claim,
    void (*fn)(const struct port_conflict *, void *), void *arg)
{
	const struct port_use	*use = &claim->use, *rival = use->winner;
	const struct claim	*other;

	if (claim->lost ? port_checks_host_name(use) : !use->facts.inherited)
		return false;
	TAILQ_FOREACH(other, &all->by_number[use->at.port]->claims, entry)
		if (claim->lost || port_is_check(&other->use))
			break;
		else if (!other->lost && port_conflicts(&other->use, use) &&
		    conflict_matters(&other->use, use))
			rival = &other->use;
	if (rival != NULL ? !conflict_matters(rival, use) :
	    !claim->lost && !claim->restricted)
		return false;
	fn(&(struct port_conflict){
		.id = claim->of->id, .of_check = claim->of->of_check,
		.address = use->facts.address, .inherited = !claim->lost,
		.rival = rival != NULL ? rival->facts.owner : NULL,
		.reserved = rival != NULL && rival->facts.reserved
	}, arg);
	return true;
}

void
ports_each_conflict(struct ports *all,
    void (*fn)(const struct port_conflict *, void *), void *arg)
{
	struct claimant *c;

	if (all == NULL)
		return;
	ports_decide(all);
	RB_FOREACH(c, claimant_tree, &all->claimants)
		for (size_t i = 0; i < c->claims.n; i++)
			if (report(all, &c->claims.item[i], fn, arg))
				break;
}
