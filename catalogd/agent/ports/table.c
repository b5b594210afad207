/*
 * How claims enter and leave the table of ports; see ports.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/ports/ports_int.h"
#include "common/base/limit.h"
#include "common/model/owner.h"

#define RESERVATIONS_MAX	1024
#define RETRY_MS		1000	/* the retry of unresolved tokens */

int
claimant_compare(const struct claimant *a, const struct claimant *b)
{
	return a->of_check != b->of_check ? a->of_check - b->of_check :
	    strcmp(a->id, b->id);
}

RB_GENERATE(claimant_tree, claimant, node, claimant_compare)

struct claimant *
ports_find(const struct ports *all, const char *id, bool of_check)
{
	struct claimant key = {
		.id = (char *)(uintptr_t)str_or(id, ""), .of_check = of_check
	};

	return all == NULL ? NULL : RB_FIND(claimant_tree,
	    (struct claimant_tree *)(uintptr_t)&all->claimants, &key);
}

/* ---- the index by port ---- */

static void
mark_dirty(struct ports *all, struct port *port)
{
	if (!port->dirty)
		LIST_INSERT_HEAD(&all->dirty, port, dirty_entry);
	port->dirty = true;
}

void
ports_touch(struct ports *all, struct port *port)
{
	mark_dirty(all, port);
	port->all_dirty = true;
}

static void
link_claim(struct ports *all, struct claim *claim)
{
	struct port **slot = &all->by_number[claim->use.at.port];

	if (*slot == NULL) {
		*slot = xcalloc(1, sizeof(**slot));
		(*slot)->number = claim->use.at.port;
		TAILQ_INIT(&(*slot)->claims);
		LIST_INSERT_HEAD(&all->used, *slot, entry);
	}
	if (port_is_check(&claim->use))
		TAILQ_INSERT_TAIL(&(*slot)->claims, claim, entry);
	else
		TAILQ_INSERT_HEAD(&(*slot)->claims, claim, entry);
	(*slot)->n++;
	all->nclaims++;
	(*slot)->nowned += port_is_owned(&claim->use);
	if ((*slot)->nowned == 0)
		return;
	if (port_is_check(&claim->use))
		mark_dirty(all, *slot);
	else
		ports_touch(all, *slot);
}

static void
unlink_claim(struct ports *all, struct claim *claim)
{
	struct port *port = all->by_number[claim->use.at.port];

	if (port->nowned > 0 && !port_is_check(&claim->use))
		ports_touch(all, port);
	TAILQ_REMOVE(&port->claims, claim, entry);
	port->nowned -= port_is_owned(&claim->use);
	all->nclaims--;
	if (--port->n > 0)
		return;
	if (port->dirty)
		LIST_REMOVE(port, dirty_entry);
	LIST_REMOVE(port, entry);
	all->by_number[port->number] = NULL;
	free(port);
}

static bool
is_reservation(const struct claimant *c)
{
	return c->claims.n == 1 && c->claims.item[0].use.facts.reserved;
}

void
ports_insert(struct ports *all, struct claimant *c)
{
	for (size_t i = 0; i < c->claims.n; i++)
		link_claim(all, &c->claims.item[i]);
	if (is_reservation(c)) {
		TAILQ_INSERT_TAIL(&all->reserved, c, entry);
		c->reservation.arg = c;
		limit_hold(all->reservations, &c->reservation, c->owner, NULL,
		    1);
	} else
		RB_INSERT(claimant_tree, &all->claimants, c);
	if (c->charged)
		limit_add(all->listeners, c->owner, NULL, c->listeners);
	else if (c->listeners > 0)
		TAILQ_INSERT_TAIL(&all->uncharged, c, entry);
	all->demand += c->listeners;
	limit_add(all->named_ports, c->owner, NULL, c->named_ports);
	c->version = ++all->changes;
}

/* Takes a claimant out of the table, without freeing it. */
static void
extract(struct ports *all, struct claimant *c)
{
	for (size_t i = 0; i < c->claims.n; i++)
		unlink_claim(all, &c->claims.item[i]);
	if (is_reservation(c)) {
		TAILQ_REMOVE(&all->reserved, c, entry);
		limit_release(&c->reservation);
	} else
		RB_REMOVE(claimant_tree, &all->claimants, c);
	if (c->charged)
		limit_subtract(all->listeners, c->owner, NULL, c->listeners);
	else if (c->listeners > 0)
		TAILQ_REMOVE(&all->uncharged, c, entry);
	all->demand -= c->listeners;
	limit_subtract(all->named_ports, c->owner, NULL, c->named_ports);
	all->changes++;
}

void
ports_drop(struct ports *all, struct claimant *c)
{
	extract(all, c);
	claimant_free(c);
}

/*
 * Iterates over the claims on the port of `claim`.  Pass NULL as `at` to get
 * the first; the result is NULL after the last.  It returns none if no sidecar
 * uses the port, because such claims cannot conflict.  It stops at the claims
 * of checks, which come last, except in the first start after version 0.6.0.
 */
static struct claim *
next_on_port(const struct ports *all, const struct claim *claim,
    struct claim *at)
{
	const struct port *port = all->by_number[claim->use.at.port];

	if (at != NULL)
		at = TAILQ_NEXT(at, entry);
	else if (port != NULL &&
	    (port->nowned > 0 || port_is_owned(&claim->use)))
		at = TAILQ_FIRST(&port->claims);
	return at != NULL && port_is_check(&at->use) &&
	    all->origin != ORIGIN_0_6 ? NULL : at;
}

/* The record of version 0.6.0 has a wildcard for most registered addresses. */
static bool
is_same_use(const struct claim *old, const struct claim *claim)
{
	const struct mesh_port *a = &old->use.facts, *b = &claim->use.facts;

	/* An address that the host gains must not displace a listener. */
	return a->role == b->role && strcmp(a->owner, b->owner) == 0 &&
	    (a->role != PORT_REGISTERED || a->remote == b->remote) &&
	    (strcmp(a->address, b->address) == 0 || (old->of->recalled &&
	    a->role == PORT_REGISTERED && listen_is_wildcard(&old->use.at)));
}

/* ---- reservations ---- */

void
ports_reserve(struct ports *all, const struct claim *claim)
{
	struct mesh_port	 facts = claim->use.facts;
	struct claimant		*c;

	if (facts.role == PORT_PUBLIC || !port_is_owned(&claim->use))
		return;
	facts.reserved = true;
	/* The service's token must not inherit what trust has granted. */
	facts.granted &= !facts.trusted;
	facts.trusted = false;
	c = claimant_new(claim->of->id, false, facts.owner);
	(void)claimant_add(c, &facts);
	ports_insert(all, c);
	if (limit_used(all->reservations) > RESERVATIONS_MAX)
		ports_drop(all, limit_victim(all->reservations));
}

/*
 * Frees a claimant that has been extracted, and reserves the addresses that its
 * sidecar owned.  There are two exceptions.  An address is not reserved if the
 * same service still uses it in the same way.  It is not reserved either if the
 * claim was trusted and kept out a sidecar of proxyd, which now gets it.
 */
static void
retire(struct ports *all, struct claimant *c)
{
	for (size_t i = 0; i < c->claims.n; i++) {
		const struct claim	*claim = &c->claims.item[i];
		const struct port_use	*ended = &claim->use;
		struct claim		*other = NULL;

		if (!port_is_owned(ended) || claim_is_forbidden(claim))
			continue;
		while ((other = next_on_port(all, claim, other)) != NULL)
			if (is_same_use(claim, other) ||
			    (ended->facts.trusted && other->use.facts.proxyd &&
			    !other->use.facts.reserved &&
			    port_find_winner(&ended, 1, &other->use) != NULL))
				break;
		if (other == NULL)
			ports_reserve(all, claim);
	}
	claimant_free(c);
}

/* A listener that may share a reserved address takes it for good. */
static void
take_reservations(struct ports *all, const struct claim *claim)
{
	struct claim *other, *next;

	for (other = next_on_port(all, claim, NULL); other != NULL;
	    other = next) {
		next = next_on_port(all, claim, other);
		if (other->use.facts.reserved && (is_same_use(other, claim) ||
		    (port_is_listener(&claim->use) && !all->loading &&
		    other->use.facts.since < claim->use.facts.shared &&
		    port_is_listener(&other->use) &&
		    port_conflicts(&other->use, &claim->use))))
			ports_drop(all, other->of);
	}
}

void
ports_release(struct ports *all, const char *id)
{
	struct claimant *c, *next;

	if (all == NULL)
		return;
	TAILQ_FOREACH_SAFE(c, &all->reserved, entry, next)
		if (strcmp(c->id, id) == 0)
			ports_drop(all, c);
}

/* ---- new claims ---- */

bool
ports_may_write_agent(const struct ports *all, const struct acl *acl)
{
	return acl_allows(acl, ACL_AGENT, MAY_WRITE, all->env.conf->node_name);
}

/*
 * A claim may share its port with each conflicting claim whose `since` is below
 * the result.  The result therefore covers those claims from the oldest on, and
 * stops before the first whose service the token may not write.
 *
 * Without a token, this keeps what the previous version allowed.  0.5.0 let all
 * claims share a port.  0.6.0 excluded upstreams, and trusted or closed claims.
 */
uint64_t
ports_shared_by(const struct ports *all, const struct claim *claim,
    const struct acl *acl)
{
	const struct mesh_port	*facts;
	struct claim		*other = NULL;
	uint64_t		 wanted = 0, limit = UINT64_MAX;

	while ((other = next_on_port(all, claim, other)) != NULL) {
		facts = &other->use.facts;
		if (!port_conflicts(&other->use, &claim->use))
			continue;
		if (acl != NULL ?
		    acl_allows(acl, ACL_SERVICE, MAY_WRITE, facts->owner) :
		    all->origin == ORIGIN_0_5 || (!facts->trusted &&
		    !facts->closed && facts->role != PORT_UPSTREAM))
			wanted = facts->since >= wanted ? facts->since + 1 :
			    wanted;
		else if (facts->since < limit)
			limit = facts->since;
	}
	return wanted < limit ? wanted : limit;
}

/*
 * If an earlier claim of the same service has the same use, the new claim takes
 * over its age and its permissions.  A redeployed service thus keeps its
 * precedence.  The permission to share the port is not taken over in an API
 * request, whose token decides it again, unless an older version granted it.
 */
static void
continue_claim(struct claim *claim, const struct claim *earlier, bool requested)
{
	struct mesh_port	*facts = &claim->use.facts;
	const struct mesh_port	*old = &earlier->use.facts;

	/* A request that hands the address to proxyd is a new arrival. */
	if (!is_same_use(earlier, claim) ||
	    (requested && facts->proxyd && !old->proxyd))
		return;
	if (old->since < facts->since)
		facts->since = old->since;
	facts->closed |= old->closed;
	facts->granted |= old->granted && !old->trusted;
	facts->inherited |= old->inherited && !old->trusted;
	if ((old->inherited || !requested) && old->shared > facts->shared)
		facts->shared = old->shared;
}

static void
prepare_claim(struct ports *all, struct claim *claim,
    const struct claimant *old, const struct acl *acl)
{
	struct mesh_port	*facts = &claim->use.facts;
	struct claim		*other = claimant_find(old, facts);
	uint64_t		 shared;

	facts->trusted = claim->of->trusted;
	facts->since = all->arrivals + 1;
	if (other != NULL)
		continue_claim(claim, other, acl != NULL);
	for (other = NULL; (other = next_on_port(all, claim, other)) != NULL;)
		continue_claim(claim, other, acl != NULL);
	/* A continued claim is no arrival, so the record does not change. */
	if (facts->since > all->arrivals)
		all->arrivals = facts->since;
	if (facts->trusted) {
		facts->closed = facts->inherited = false;
		facts->shared = 0;
	} else if (acl != NULL &&
	    (shared = ports_shared_by(all, claim, acl)) >= facts->shared) {
		facts->shared = shared;
		facts->inherited &= claim->restricted;
	}
	/* An accepted target outlasts a change of check_allow_targets. */
	if (!claim->restricted)
		facts->granted = facts->role == PORT_TARGET;
	else if (facts->trusted || (acl != NULL ?
	    ports_may_write_agent(all, acl) : all->origin == ORIGIN_0_5))
		facts->granted = true;
}

/*
 * Returns claimant->trust, which only a request changes.  After a crash, the
 * record can be older than another token's registration of the ID.  Root
 * registers without a token, but so do the users of the default token, so only
 * an upgrade from version 0.5.0 presumes root.
 */
static uint64_t
trust_of(const struct ports *all, const struct port_registration *r,
    const struct claimant *old)
{
	const char	*token = str_or(r->token, "");
	const char	*to = str_or(r->check != NULL ? r->check->target : "",
			    "");
	/* The record is JSON, whose integers are exact only up to 53 bits. */
	const uint64_t	 hash = owner_hash_token(token, strlen(token),
			    owner_hash_token(to, strlen(to), 0)) >> 11 | 1;

	if (r->acl != NULL)
		return acl_writes_all(r->acl, ACL_SERVICE) ? hash : 0;
	if (!all->env.cat->acl.enabled ||
	    (all->origin == ORIGIN_0_5 && *token == '\0'))
		return hash;
	return old != NULL && old->trust != 0 && (!old->recalled ||
	    all->origin == ORIGIN_0_6 || old->trust == hash) ? hash : 0;
}

const struct claimant *
ports_prepare(struct ports *all, struct claimant *c,
    const struct port_registration *r)
{
	const struct claimant *old = ports_find(all, c->id, c->of_check);

	/* The record of version 0.6.0 has IDs without their owners. */
	if (old != NULL && *old->owner != '\0' &&
	    strcmp(old->owner, c->owner) != 0)
		old = NULL;
	c->trust = r->trusted ? 0 : trust_of(all, r, old);
	c->trusted = r->trusted || c->trust != 0;
	for (size_t i = 0; i < c->claims.n; i++)
		prepare_claim(all, &c->claims.item[i], old, r->acl);
	c->charged = old != NULL && old->charged && c->listeners > 0 &&
	    c->listeners <= old->listeners;
	return old;
}

void
ports_set(struct ports *all, const struct port_registration *r)
{
	struct claimant *c, *old;

	if (all == NULL)
		return;
	c = claimant_describe(all, r);
	(void)ports_prepare(all, c, r);
	if ((old = ports_find(all, c->id, c->of_check)) != NULL)
		extract(all, old);
	if (c->claims.n > 0 || c->listeners > 0 || c->trust != 0) {
		ports_insert(all, c);
		for (size_t i = 0; i < c->claims.n; i++)
			take_reservations(all, &c->claims.item[i]);
	} else
		claimant_free(c);
	if (old != NULL)
		retire(all, old);
}

void
ports_remove(struct ports *all, const char *id, bool of_check, bool reserve)
{
	struct claimant *c = ports_find(all, id, of_check);

	if (c != NULL && reserve) {
		extract(all, c);
		retire(all, c);
	} else if (c != NULL)
		ports_drop(all, c);
}

/* ---- the table ---- */

uint64_t
ports_run(struct ports *all, uint64_t now)
{
	struct claimant	*c;
	struct port	*port;
	uint64_t	 next;

	if (all == NULL)
		return UINT64_MAX;
	/* The reservations are in the order of their ends. */
	for (c = TAILQ_LAST(&all->reserved, claimants);
	    c != NULL && c->until == 0; c = TAILQ_PREV(c, claimants, entry))
		c->until = now + PORTS_RESERVED_MS;
	while ((c = TAILQ_FIRST(&all->reserved)) != NULL && c->until <= now)
		ports_drop(all, c);
	next = c != NULL ? c->until : UINT64_MAX;
	if (all->unresolved && all->retry_at <= now) {
		all->unresolved = false;
		all->retry_at = now + RETRY_MS;
		LIST_FOREACH(port, &all->used, entry)
			if (port->unresolved)
				ports_touch(all, port);
		ports_decide(all);
	}
	return all->unresolved && all->retry_at < next ? all->retry_at : next;
}

size_t
ports_count(const struct ports *all)
{
	return all != NULL ? all->nclaims : 0;
}

uint64_t
ports_changes(const struct ports *all)
{
	return all != NULL ? all->changes : 0;
}

struct ports *
ports_new(const struct ports_env *env)
{
	struct ports *all = xcalloc(1, sizeof(*all));

	all->env = *env;
	TAILQ_INIT(&all->reserved);
	TAILQ_INIT(&all->uncharged);
	all->listeners = limit_new(LIMIT_proxy_listeners, env->max_listeners);
	all->named_ports = limit_new(LIMIT_named_ports, 0);
	all->reservations = limit_new(LIMIT_reserved_ports, RESERVATIONS_MAX);
	all->origin = ORIGIN_0_5;		/* unless there is a record */
	all->loading = true;
	all->changes = 1;			/* A start writes a record. */
	return all;
}

/* Records what an older version has let the claimant share. */
static void
inherit(struct ports *all, struct claimant *c)
{
	struct mesh_port *facts;

	for (size_t i = 0; i < c->claims.n && !c->trusted; i++) {
		facts = &c->claims.item[i].use.facts;
		if (all->origin == ORIGIN_0_6 &&
		    (!facts->inherited || facts->closed))
			continue;
		facts->shared = ports_shared_by(all, &c->claims.item[i], NULL);
		facts->inherited = facts->shared > 0 ||
		    (all->origin == ORIGIN_0_5 && c->claims.item[i].restricted);
		if (c->of_check && facts->shared > 0)
			all->env.check_changed(c->id, all->env.arg);
	}
}

/* What has not come back, such as a container, has ended with the restart. */
void
ports_loaded(struct ports *all)
{
	struct claimant *c, *next;

	if (all == NULL)
		return;
	RB_FOREACH_SAFE(c, claimant_tree, &all->claimants, next)
		if (c->recalled)
			ports_remove(all, c->id, c->of_check, true);
	if (all->origin != ORIGIN_CURRENT)
		RB_FOREACH(c, claimant_tree, &all->claimants)
			inherit(all, c);
	all->origin = ORIGIN_CURRENT;
	all->loading = false;
	ports_decide(all);
}

void
ports_free(struct ports *all)
{
	struct claimant *c;

	if (all == NULL)
		return;
	while ((c = RB_ROOT(&all->claimants)) != NULL ||
	    (c = TAILQ_FIRST(&all->reserved)) != NULL)
		ports_drop(all, c);
	limit_free(all->listeners);
	limit_free(all->named_ports);
	limit_free(all->reservations);
	free(all);
}
