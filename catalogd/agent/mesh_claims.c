/*
 * The owners of proxyd's listeners; see mesh_claims.h.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/agent_owner.h"
#include "catalogd/agent/mesh_claims.h"
#include "common/base/budget.h"
#include "common/privsep/condition.h"
#include "common/proxy/describe.h"
#include "common/proxy/listen_table.h"

#define AGENTS_OWN	"the agent itself listens there"

enum claim_state {
	CLAIM_WAITING,		/* a listener that proxyd may not bind yet */
	CLAIM_HELD,
	CLAIM_APPLICATION,	/* the registered address and port */
	CLAIM_NAMED		/* a host name: any address except loopback */
};

struct claim {
	struct listen_entry	 at;
	struct claimant		*of;
	char			*address;
	enum claim_state	 state;
	bool			 recalled;	/* held before the restart */
};

/* The addresses of one registration. */
struct claimant {
	TAILQ_ENTRY(claimant)	 entry;		/* if it is a sidecar */
	const struct local_service *service;
	char			*owner;
	struct { struct claim *item; size_t n; bool set; } claims;
	uint64_t		 cost;		/* 0: it is no sidecar */
	uint64_t		 order, version;
	bool			 charged;	/* it fits into the budget */
};

struct mesh_claims {
	struct listen_table	 table;
	TAILQ_HEAD(, claimant)	 sidecars;
	struct budget		*budget;
	struct strs		 recalled;	/* sorted */
	uint64_t		 demand;	/* the cost of all sidecars */
	uint64_t		 counter;	/* for orders and versions */
	bool			 unsettled, unrecorded;
};

/* ---- the claims of a registration ---- */

static void
add_claim(struct claimant *c, const char *address, enum claim_state state)
{
	struct claim claim = { .of = c, .state = state };

	if (!listen_entry_parse(&claim.at, address))
		return;
	claim.address = xstrdup(address);
	memcpy(VEC_ADD(&c->claims), &claim, sizeof(claim));
}

static void
add_sidecar_claims(const struct agent *a, struct claimant *c,
    const struct node_service *svc)
{
	struct sidecar	 settings;
	struct strs	 problems = { 0 };

	sidecar_describe(svc, sidecar_any_address(a->conf.advertise_addr),
	    &settings, &problems);
	add_claim(c, settings.listen, CLAIM_WAITING);
	add_claim(c, settings.target, CLAIM_APPLICATION);
	for (size_t i = 0; i < settings.upstreams.n; i++)
		add_claim(c, settings.upstreams.item[i].listen, CLAIM_WAITING);
	c->cost = 1 + settings.upstreams.n;
	strs_clear(&problems);
	schema_clear(&sidecar_schema, &settings);
}

static bool
has_port(const struct claimant *c, int64_t port)
{
	for (size_t i = 0; i < c->claims.n; i++)
		if (c->claims.item[i].at.port == port)
			return true;
	return false;
}

/*
 * An application with the node's address may listen on any other as well.  The
 * port of another program's proxy counts too, because it can be forwarded.
 */
static void
add_registered_port(const struct agent *a, struct claimant *c,
    const struct node_service *svc)
{
	const char	*host = str_or(svc->address, "");
	size_t		 before = c->claims.n;
	char		*address;

	if (*host == '\0' || strcasecmp(host, "localhost") == 0 ||
	    strcmp(host, "127.0.0.1") == 0 || strcmp(host, "::1") == 0 ||
	    strcmp(host, str_or(a->conf.advertise_addr, "")) == 0)
		host = "::";
	xasprintf(&address, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u",
	    host, (unsigned)svc->port);
	add_claim(c, address, CLAIM_APPLICATION);
	free(address);
	if (c->claims.n > before)
		return;
	xasprintf(&address, "[::]:%u", (unsigned)svc->port);
	add_claim(c, address, CLAIM_NAMED);
	free(address);
}

static struct claimant *
claimant_new(const struct agent *a, const struct node_service *svc)
{
	struct claimant *c = xcalloc(1, sizeof(*c));

	c->owner = xstrdup(agent_owner_of(svc));
	if (sidecar_is_for_proxyd(svc))
		add_sidecar_claims(a, c, svc);
	if (svc->port > 0 && svc->port <= UINT16_MAX && !has_port(c, svc->port))
		add_registered_port(a, c, svc);
	return c;
}

static void
claimant_free(struct claimant *c)
{
	for (size_t i = 0; i < c->claims.n; i++)
		free(c->claims.item[i].address);
	free(c->claims.item);
	free(c->owner);
	free(c);
}

static struct claim *
find_claim(const struct claimant *c, const char *address,
    enum claim_state state)
{
	for (size_t i = 0; c != NULL && i < c->claims.n; i++)
		if (c->claims.item[i].state == state &&
		    strcmp(c->claims.item[i].address, address) == 0)
			return &c->claims.item[i];
	return NULL;
}

/* Returns old if the new registration is for the same service, or NULL. */
static const struct claimant *
predecessor(const struct claimant *old, const struct claimant *c)
{
	return old != NULL && strcmp(old->owner, c->owner) == 0 ? old : NULL;
}

void
mesh_claims_release(struct agent *a, struct local_service *s)
{
	struct mesh_claims	*all = a->claims;
	struct claimant		*c = s->claimant;

	if (all == NULL || c == NULL)
		return;
	for (size_t i = 0; i < c->claims.n; i++)
		listen_table_remove(&c->claims.item[i].at);
	if (c->charged)
		budget_release(all->budget, c->owner, c->cost);
	if (c->cost > 0) {
		TAILQ_REMOVE(&all->sidecars, c, entry);
		all->demand -= c->cost;
		all->unsettled = all->unrecorded = true;
	}
	claimant_free(c);
	s->claimant = NULL;
}

static void
charge(struct mesh_claims *all, struct claimant *c)
{
	budget_charge(all->budget, c->owner, c->cost);
	c->charged = true;
	c->version = ++all->counter;
}

void
mesh_claims_update(struct agent *a, struct local_service *s)
{
	struct mesh_claims	*all = a->claims;
	const struct claimant	*old;
	struct claimant		*c;
	struct claim		*claim;

	if (all == NULL || s->deleted || agent_service_withheld(s)) {
		mesh_claims_release(a, s);
		return;
	}
	c = claimant_new(a, &s->svc);
	c->service = s;
	old = predecessor(s->claimant, c);
	c->order = old != NULL ? old->order : ++all->counter;
	for (size_t i = 0; i < c->claims.n; i++) {
		claim = &c->claims.item[i];
		if (claim->state == CLAIM_WAITING &&
		    find_claim(old, claim->address, CLAIM_HELD) != NULL)
			claim->state = CLAIM_HELD;
		listen_table_add(&all->table, &claim->at);
	}
	if (c->cost > 0) {
		if (old != NULL && old->charged && c->cost <= old->cost)
			charge(all, c);
		TAILQ_INSERT_TAIL(&all->sidecars, c, entry);
		all->demand += c->cost;
		all->unsettled = all->unrecorded = true;
	}
	mesh_claims_release(a, s);
	s->claimant = c;
}

/* ---- conflicts ---- */

static bool
is_agents_own(const struct agent *a, const struct claim *claim)
{
	struct listen_entry own;

	for (size_t i = 0; i < a->cat.listeners.n; i++)
		if (listen_entry_parse(&own, a->cat.listeners.item[i]) &&
		    listen_overlaps(&own, &claim->at))
			return true;
	return false;
}

/* Returns another service that has the address in that state, or NULL. */
static const char *
find_rival(const struct mesh_claims *all, const struct claim *claim,
    enum claim_state state, const struct claimant *ignored)
{
	const struct claim *other = NULL;

	while ((other = listen_table_next(&all->table, claim->at.port,
	    other)) != NULL)
		if (other->state == state && other->of != ignored &&
		    listen_overlaps(&other->at, &claim->at) &&
		    strcmp(other->of->owner, claim->of->owner) != 0)
			return other->of->owner;
	return NULL;
}

bool
mesh_claims_use_port(const struct agent *a, uint16_t port)
{
	return a->claims != NULL &&
	    listen_table_next(&a->claims->table, port, NULL) != NULL;
}

void
mesh_claims_each_conflict(const struct agent *a, mesh_claims_conflict_fn *fn,
    void *arg)
{
	const struct claimant	*c;
	const struct claim	*claim;
	const char		*rival;

	if (a->claims == NULL || a->claims->unsettled)
		return;
	TAILQ_FOREACH(c, &a->claims->sidecars, entry)
		for (size_t i = 0; i < c->claims.n; i++) {
			claim = &c->claims.item[i];
			if (claim->state != CLAIM_WAITING)
				continue;
			rival = find_rival(a->claims, claim, CLAIM_HELD, NULL);
			fn(c->service->svc.id, claim->address, rival, arg);
			break;
		}
}

/* ---- admission ---- */

/*
 * A new listener must also spare the ports of other services' applications,
 * because proxyd would take such a port while the application restarts.
 */
static int
admit_address(const struct agent *a, const struct claim *claim,
    const struct claimant *old, const struct acl *acl, struct agent_error *err)
{
	const char	*rival;
	bool		 shown;

	if (claim->state != CLAIM_WAITING || find_claim(predecessor(old,
	    claim->of), claim->address, CLAIM_HELD) != NULL)
		return 0;
	if (is_agents_own(a, claim))
		return def_error(err, CALL_INVALID, "the sidecar cannot listen "
		    "on %s: " AGENTS_OWN "; choose another port",
		    claim->address);
	if ((rival = find_rival(a->claims, claim, CLAIM_HELD, old)) == NULL)
		rival = find_rival(a->claims, claim, CLAIM_APPLICATION, old);
	if (rival == NULL && !listen_is_loopback(&claim->at))
		rival = find_rival(a->claims, claim, CLAIM_NAMED, old);
	if (rival == NULL)
		return 0;
	shown = acl_allows(acl, ACL_SERVICE, MAY_READ, rival);
	return def_error(err, CALL_INVALID, "the sidecar cannot listen on %s: "
	    "the address belongs to %s%.200s; choose another port",
	    claim->address, shown ? "the service " : "another service",
	    shown ? rival : "");
}

static int
admit_cost(const struct mesh_claims *all, const struct claimant *c,
    const struct claimant *old, struct agent_error *err)
{
	uint64_t has = old != NULL && old->charged ? old->cost : 0;

	if (c->cost <= has ||
	    budget_admits(all->budget, c->owner, c->cost - has))
		return 0;
	condition_set_budget("proxy_listeners", all->budget);
	return def_error(err, CALL_INVALID, "the sidecars of %.200s would have "
	    "too many of this node's %" PRIu64 " listeners; remove sidecars or "
	    "upstreams", c->owner, budget_limit(all->budget));
}

/* A service's first automatic port is never refused while one is free. */
static int
admit_range(const struct agent *a, const struct claimant *c,
    struct agent_error *err)
{
	int64_t			 min = a->cat.sidecar_min_port;
	int64_t			 max = a->cat.sidecar_max_port;
	const struct claim	*claim;
	struct budget		*range;
	uint64_t		 more = 0;
	bool			 fits;

	for (size_t i = 0; min > 0 && i < c->claims.n; i++) {
		claim = &c->claims.item[i];
		more += claim->at.port >= min && claim->at.port <= max &&
		    !mesh_claims_use_port(a, claim->at.port);
	}
	if (more == 0)
		return 0;
	range = budget_new((uint64_t)(max - min + 1));
	for (int64_t port = min; port <= max && port <= UINT16_MAX; port++)
		if ((claim = listen_table_next(&a->claims->table,
		    (uint16_t)port, NULL)) != NULL)
			budget_charge(range, claim->of->owner, 1);
	fits = budget_used_by(range, c->owner) + more == 1 ||
	    budget_admits(range, c->owner, more);
	if (!fits)
		condition_set_budget("sidecar_ports", range);
	budget_free(range);
	return fits ? 0 : def_error(err, CALL_INVALID, "%.200s would have too "
	    "many of the ports from ports.sidecar_min_port to "
	    "ports.sidecar_max_port; widen that range, or choose other ports",
	    c->owner);
}

int
mesh_claims_admit(struct agent *a, const struct node_service *svc,
    const struct acl *acl, struct agent_error *err)
{
	const struct local_service	*s = agent_service_find(a, svc->id);
	const struct claimant		*old = s != NULL ? s->claimant : NULL;
	struct claimant			*c;
	int				 rc;

	if (a->claims == NULL)
		return 0;
	mesh_claims_settle(a);
	c = claimant_new(a, svc);
	rc = admit_cost(a->claims, c, predecessor(old, c), err);
	for (size_t i = 0; i < c->claims.n && rc == 0; i++)
		rc = admit_address(a, &c->claims.item[i], old, acl, err);
	if (rc == 0)
		rc = admit_range(a, c, err);
	claimant_free(c);
	return rc;
}

/* ---- the record ---- */

/* The caller frees the result. */
static char *
record_line(const struct claim *claim)
{
	char *line;

	xasprintf(&line, "%s %s", claim->address, claim->of->owner);
	return line;
}

static int
compare_lines(const void *a, const void *b)
{
	return strcmp(str_or(*(char *const *)a, ""),
	    str_or(*(char *const *)b, ""));
}

static bool
is_recalled(const struct mesh_claims *all, const struct claim *claim)
{
	char	*line;
	bool	 found;

	if (all->recalled.n == 0)
		return false;
	line = record_line(claim);
	found = bsearch(&line, all->recalled.item, all->recalled.n,
	    sizeof(line), compare_lines) != NULL;
	free(line);
	return found;
}

void
mesh_claims_recall(struct agent *a, struct strs *lines)
{
	if (a->claims == NULL || lines->n == 0) {
		strs_clear(lines);
		return;
	}
	qsort(lines->item, lines->n, sizeof(*lines->item), compare_lines);
	a->claims->recalled = *lines;
	a->claims->unsettled = a->claims->unrecorded = true;
	memset(lines, 0, sizeof(*lines));
}

bool
mesh_claims_record(struct agent *a, struct strs *lines)
{
	const struct claimant *c;

	if (a->claims == NULL || !a->claims->unrecorded)
		return false;
	mesh_claims_settle(a);
	a->claims->unrecorded = false;
	TAILQ_FOREACH(c, &a->claims->sidecars, entry)
		for (size_t i = 0; i < c->claims.n; i++)
			if (c->claims.item[i].state == CLAIM_HELD)
				*(char **)VEC_ADD(lines) =
				    record_line(&c->claims.item[i]);
	return true;
}

/* ---- granting ---- */

/* Former holders come first, then files, and then the earlier registration. */
static int
compare_priority(const void *a, const void *b)
{
	const struct claim	*x = *(struct claim *const *)a;
	const struct claim	*y = *(struct claim *const *)b;
	bool			 x_file = x->of->service->source == AGENT_FILE;
	bool			 y_file = y->of->service->source == AGENT_FILE;

	if (x->recalled != y->recalled)
		return x->recalled ? -1 : 1;
	if (x_file != y_file)
		return x_file ? -1 : 1;
	return (x->of->order > y->of->order) - (x->of->order < y->of->order);
}

static void
grant_addresses(const struct agent *a)
{
	struct mesh_claims	*all = a->claims;
	struct claimant		*c;
	struct claim		*claim, **waiting;
	size_t			 n = 0;

	waiting = xcalloc(all->demand + 1, sizeof(struct claim *));
	TAILQ_FOREACH(c, &all->sidecars, entry)
		for (size_t i = 0; i < c->claims.n; i++) {
			claim = &c->claims.item[i];
			if (claim->state != CLAIM_WAITING)
				continue;
			claim->recalled = is_recalled(all, claim);
			waiting[n++] = claim;
		}
	qsort(waiting, n, sizeof(struct claim *), compare_priority);
	for (size_t i = 0; i < n; i++) {
		claim = waiting[i];
		if (is_agents_own(a, claim) ||
		    find_rival(all, claim, CLAIM_HELD, NULL) != NULL)
			continue;
		claim->state = CLAIM_HELD;
		claim->of->version = ++all->counter;
	}
	free(waiting);
}

/* If all fit, a restart must serve them all, in whichever order they load. */
void
mesh_claims_settle(struct agent *a)
{
	struct mesh_claims	*all = a->claims;
	struct claimant		*c;

	if (all == NULL || !all->unsettled)
		return;
	all->unsettled = false;
	grant_addresses(a);
	strs_clear(&all->recalled);
	TAILQ_FOREACH(c, &all->sidecars, entry)
		if (!c->charged && (all->demand <= budget_limit(all->budget) ||
		    budget_admits(all->budget, c->owner, c->cost)))
			charge(all, c);
}

uint64_t
mesh_claims_version(const struct local_service *s)
{
	return s->claimant != NULL ? s->claimant->version : 0;
}

/* The problem names no service, because the sidecar's readers will see it. */
static bool
may_bind(const struct agent *a, const struct claimant *c, const char *address,
    struct strs *problems)
{
	const struct claim *claim;

	if (!c->charged)
		return false;
	if ((claim = find_claim(c, str_or(address, ""), CLAIM_WAITING)) == NULL)
		return true;
	xasprintf(VEC_ADD(problems), "cannot listen on %s: %s", address,
	    is_agents_own(a, claim) ? AGENTS_OWN :
	    "the address belongs to another service");
	return false;
}

void
mesh_claims_restrict(const struct agent *a, const struct local_service *s,
    struct sidecar *settings, struct strs *problems)
{
	const struct claimant		*c = s->claimant;
	struct sidecar_upstream_vec	*list = &settings->upstreams;
	size_t				 n = 0;

	if (c == NULL)
		return;
	if (!c->charged)
		strs_add(problems, "it is not served, because its service has "
		    "too many of this node's listeners");
	if (!may_bind(a, c, settings->listen, problems)) {
		settings->withheld = settings->listen;
		settings->listen = NULL;
	}
	for (size_t i = 0; i < list->n; i++)
		if (may_bind(a, c, list->item[i].listen, problems))
			list->item[n++] = list->item[i];
		else
			schema_clear(&sidecar_upstream_schema, &list->item[i]);
	list->n = n;
}

/* ---- the table ---- */

void
mesh_claims_enable(struct agent *a, uint64_t limit)
{
	a->claims = xcalloc(1, sizeof(*a->claims));
	TAILQ_INIT(&a->claims->sidecars);
	a->claims->budget = budget_new(limit);
}

void
mesh_claims_free(struct agent *a)
{
	if (a->claims == NULL)
		return;
	budget_free(a->claims->budget);
	strs_clear(&a->claims->recalled);
	free(a->claims);
}
