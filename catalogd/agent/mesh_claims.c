/*
 * The owners of the ports on a node with proxyd; see mesh_claims.h.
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
#define FORMER_MAX	1024	/* claims that are remembered after their end */

/* Each is one bit, so that a search can ask for several. */
enum claim_state {
	CLAIM_WAITING = 1,	/* a listener that proxyd may not bind yet */
	CLAIM_HELD = 2,
	CLAIM_REGISTERED = 4,	/* the port in a service's registration */
	CLAIM_TARGET = 8,	/* a sidecar connects to it */
	CLAIM_PROBED = 16,	/* a check connects to it */
	CLAIM_REQUESTED = 32	/* a service's check sends HTTP requests to it */
};

#define CLAIM_APPLICATION	(CLAIM_REGISTERED | CLAIM_TARGET)
#define CLAIM_CHECKED		(CLAIM_PROBED | CLAIM_REQUESTED)

struct claim {
	struct listen_entry	 at;
	struct claimant		*of;
	char			*address;
	enum claim_state	 state;
	bool			 named;		/* a host name: not loopback */
	bool			 recalled;	/* held before the restart */
};

/* The addresses of one service or check, or one former claim. */
struct claimant {
	TAILQ_ENTRY(claimant)	 entry;		/* in sidecars or former */
	const struct local_service *service;
	char			*owner;
	struct { struct claim *item; size_t n; bool set; } claims;
	uint64_t		 cost;		/* 0: it is no sidecar */
	uint64_t		 order, version;
	bool			 charged;	/* it fits into the budget */
	bool			 former;
};

struct mesh_claims {
	struct listen_table	 table;
	TAILQ_HEAD(, claimant)	 sidecars, former;
	struct budget		*budget, *former_budget;
	struct strs		 recalled;	/* sorted */
	uint64_t		 demand;	/* the cost of all sidecars */
	uint64_t		 counter;	/* for orders and versions */
	bool			 unsettled, unrecorded;
};

/* ---- the claims of a registration ---- */

/* Returns false if the address is not valid. */
static bool
add_claim(struct claimant *c, const char *address, enum claim_state state)
{
	struct claim claim = { .of = c, .state = state };

	if (!listen_entry_parse(&claim.at, address))
		return false;
	claim.address = xstrdup(address);
	memcpy(VEC_ADD(&c->claims), &claim, sizeof(claim));
	return true;
}

/* A host name may stand for any address except loopback. */
static void
add_host_claim(struct claimant *c, const char *host, unsigned port,
    enum claim_state state)
{
	char *address;

	xasprintf(&address, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u",
	    host, port);
	if (!add_claim(c, address, state)) {
		free(address);
		xasprintf(&address, "[::]:%u", port);
		if (add_claim(c, address, state))
			c->claims.item[c->claims.n - 1].named = true;
	}
	free(address);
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
	add_claim(c, settings.target, CLAIM_TARGET);
	for (size_t i = 0; i < settings.upstreams.n; i++)
		add_claim(c, settings.upstreams.item[i].listen, CLAIM_WAITING);
	c->cost = 1 + settings.upstreams.n;
	strs_clear(&problems);
	schema_clear(&sidecar_schema, &settings);
}

static bool
has_port(const struct claimant *c, size_t first_n, int64_t port)
{
	for (size_t i = 0; i < first_n; i++)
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
    const struct node_service *svc, int64_t port)
{
	const char *host = str_or(svc->address, "");

	if (port <= 0 || port > UINT16_MAX || has_port(c, c->claims.n, port))
		return;
	if (*host == '\0' || strcasecmp(host, "localhost") == 0 ||
	    strcmp(host, "127.0.0.1") == 0 || strcmp(host, "::1") == 0 ||
	    strcmp(host, str_or(a->conf.advertise_addr, "")) == 0)
		host = "::";
	add_host_claim(c, host, (unsigned)port, CLAIM_REGISTERED);
}

/* Returns what the check connects to with TCP, or NULL. */
static const char *
check_target(const struct check_def *def)
{
	switch (check_def_kind(def)) {
	case CHECK_HTTP:
		return def->http;
	case CHECK_TCP:
		return def->tcp;
	case CHECK_GRPC:
		return def->grpc;
	case CHECK_H2PING:
		return def->h2ping;
	default:
		return NULL;
	}
}

/* A check of any other address probably goes to another host. */
static void
add_check_claim(const struct agent *a, struct claimant *c,
    const struct check_def *def, const struct node_service *svc)
{
	struct listen_target	 t;
	bool			 requests;

	if (!listen_target_parse(&t, check_target(def)))
		return;
	requests = svc != NULL && check_def_kind(def) == CHECK_HTTP;
	if (t.loopback ||
	    strcmp(t.host, str_or(a->conf.advertise_addr, "")) == 0 ||
	    strcasecmp(t.host, str_or(a->conf.node_name, "")) == 0 ||
	    (svc != NULL && strcasecmp(t.host, str_or(svc->address, "")) == 0))
		add_host_claim(c, t.host, t.at.port,
		    requests ? CLAIM_REQUESTED : CLAIM_PROBED);
}

static struct claimant *
claimant_new(const char *owner)
{
	struct claimant *c = xcalloc(1, sizeof(*c));

	c->owner = xstrdup(owner);
	return c;
}

static void
add_service_claims(const struct agent *a, struct claimant *c,
    const struct node_service *svc)
{
	if (sidecar_is_for_proxyd(svc))
		add_sidecar_claims(a, c, svc);
	add_registered_port(a, c, svc, svc->port);
	for (size_t i = 0; i < svc->ports.n; i++)
		add_registered_port(a, c, svc, svc->ports.item[i].port);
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

/* ---- searches ---- */

/* Returns the next current claim of the port, or NULL.  Begin with NULL. */
static struct claim *
next_current(const struct mesh_claims *all, uint16_t port, struct claim *claim)
{
	while ((claim = listen_table_next(&all->table, port, claim)) != NULL &&
	    claim->of->former)
		continue;
	return claim;
}

static bool
are_rivals(const struct claim *a, const struct claim *b)
{
	return listen_overlaps(&a->at, &b->at) &&
	    !(a->named && listen_is_loopback(&b->at)) &&
	    !(b->named && listen_is_loopback(&a->at)) &&
	    strcmp(a->of->owner, b->of->owner) != 0;
}

/* Returns the next current claim of a rival in one of the states, or NULL. */
static struct claim *
next_rival(const struct mesh_claims *all, const struct claim *claim,
    unsigned states, struct claim *other)
{
	while ((other = next_current(all, claim->at.port, other)) != NULL)
		if ((other->state & states) != 0 && are_rivals(claim, other))
			break;
	return other;
}

/* Returns the owner's current or former claim of the same kind, or NULL. */
static struct claim *
find_same(const struct mesh_claims *all, const struct claim *claim)
{
	enum claim_state	 state = claim->state == CLAIM_WAITING ?
				    CLAIM_HELD : claim->state;
	struct claim		*other = NULL;

	while ((other = listen_table_next(&all->table, claim->at.port,
	    other)) != NULL)
		if (other->state == state &&
		    strcmp(other->address, claim->address) == 0 &&
		    strcmp(other->of->owner, claim->of->owner) == 0)
			break;
	return other;
}

/* ---- former claims ---- */

static void
former_free(struct mesh_claims *all, struct claimant *c)
{
	listen_table_remove(&c->claims.item[0].at);
	TAILQ_REMOVE(&all->former, c, entry);
	budget_release(all->former_budget, c->owner, 1);
	claimant_free(c);
	all->unrecorded = true;
}

static void
former_add(struct mesh_claims *all, const char *owner, const char *address,
    enum claim_state state)
{
	struct claimant	*c = claimant_new(owner);
	const char	*largest;

	if (!add_claim(c, address, state) ||
	    find_same(all, &c->claims.item[0]) != NULL) {
		claimant_free(c);
		return;
	}
	c->former = all->unrecorded = true;
	listen_table_add(&all->table, &c->claims.item[0].at);
	TAILQ_INSERT_TAIL(&all->former, c, entry);
	budget_charge(all->former_budget, owner, 1);
	if (budget_used(all->former_budget) <= FORMER_MAX)
		return;
	largest = budget_to_evict(all->former_budget);
	TAILQ_FOREACH(c, &all->former, entry)
		if (largest == NULL || strcmp(c->owner, largest) == 0) {
			former_free(all, c);
			break;
		}
}

/*
 * A new claim ends the former claims of its rivals.  Nobody can see those, so
 * not even an administrator means to share the port with them.
 */
static void
displace_former(struct mesh_claims *all, const struct claim *claim)
{
	struct claim *other, *next;

	if (find_same(all, claim) != NULL)
		return;
	for (other = listen_table_next(&all->table, claim->at.port, NULL);
	    other != NULL; other = next) {
		next = listen_table_next(&all->table, claim->at.port, other);
		if (other->of->former && are_rivals(claim, other))
			former_free(all, other->of);
	}
}

/* ---- changes ---- */

/* A listener that the old registration held stays held. */
static void
enter_claims(struct agent *a, struct claimant *c, const struct claimant *old,
    enum agent_source source)
{
	struct mesh_claims	*all = a->claims;
	struct claim		*claim, *same;

	for (size_t i = 0; i < c->claims.n; i++) {
		claim = &c->claims.item[i];
		if (source != AGENT_REMOTE)
			displace_former(all, claim);
		if ((same = find_same(all, claim)) != NULL && same->of->former)
			former_free(all, same->of);
		if (claim->state == CLAIM_WAITING &&
		    find_claim(old, claim->address, CLAIM_HELD) != NULL)
			claim->state = CLAIM_HELD;
		listen_table_add(&all->table, &claim->at);
		all->unrecorded |= source == AGENT_FILE;
	}
}

void
mesh_claims_release(struct agent *a, struct claimant **claimant)
{
	struct mesh_claims	*all = a->claims;
	struct claimant		*c = *claimant;
	struct claim		*claim;

	if (all == NULL || c == NULL)
		return;
	for (size_t i = 0; i < c->claims.n; i++) {
		claim = &c->claims.item[i];
		listen_table_remove(&claim->at);
		if (claim->state != CLAIM_WAITING)
			former_add(all, c->owner, claim->address, claim->state);
	}
	if (c->charged)
		budget_release(all->budget, c->owner, c->cost);
	if (c->cost > 0) {
		TAILQ_REMOVE(&all->sidecars, c, entry);
		all->demand -= c->cost;
		all->unsettled = all->unrecorded = true;
	}
	claimant_free(c);
	*claimant = NULL;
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

	if (all == NULL || s->deleted || agent_service_withheld(s)) {
		mesh_claims_release(a, &s->claimant);
		return;
	}
	c = claimant_new(agent_owner_of(&s->svc));
	add_service_claims(a, c, &s->svc);
	c->service = s;
	old = predecessor(s->claimant, c);
	c->order = old != NULL ? old->order : ++all->counter;
	enter_claims(a, c, old, s->source);
	if (c->cost > 0) {
		if (old != NULL && old->charged && c->cost <= old->cost)
			charge(all, c);
		TAILQ_INSERT_TAIL(&all->sidecars, c, entry);
		all->demand += c->cost;
		all->unsettled = all->unrecorded = true;
	}
	mesh_claims_release(a, &s->claimant);
	s->claimant = c;
}

void
mesh_claims_update_check(struct agent *a, struct local_check *check)
{
	const struct local_service	*s;
	const struct node_service	*svc;
	struct claimant			*c;

	if (a->claims == NULL)
		return;
	s = agent_service_find(a, check->chk.service_id);
	svc = s != NULL ? &s->svc : NULL;
	c = claimant_new(agent_owner_of(svc));
	add_check_claim(a, c, &check->def, svc);
	enter_claims(a, c, NULL, check->source);
	mesh_claims_release(a, &check->claimant);
	check->claimant = c;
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

/* Returns another service that holds the address, or NULL. */
static const char *
find_holder(const struct mesh_claims *all, const struct claim *claim)
{
	const struct claim *other = next_rival(all, claim, CLAIM_HELD, NULL);

	return other != NULL ? other->of->owner : NULL;
}

bool
mesh_claims_use_port(const struct agent *a, uint16_t port)
{
	return a->claims != NULL && next_current(a->claims, port, NULL) != NULL;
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
			rival = find_holder(a->claims, claim);
			fn(c->service->svc.id, claim->address, rival, arg);
			break;
		}
}

/* ---- admission ---- */

/* A registration that the API has received. */
struct request {
	const struct agent	*agent;
	const struct acl	*acl;
	const struct claimant	*old;		/* what it replaces; or NULL */
	struct agent_error	*err;
};

static bool
may_write(const struct agent *a, const struct acl *acl, const char *owner)
{
	return strcmp(owner, AGENT_OWNER_NODE) == 0 ?
	    acl_allows(acl, ACL_NODE, MAY_WRITE, a->conf.node_name) :
	    acl_allows(acl, ACL_SERVICE, MAY_WRITE, owner);
}

/*
 * Refuses a claim that has a rival in one of the states.  A rival in one of the
 * states `shared` does not count if the caller may write its owner.
 */
static int
refuse_rivals(const struct request *r, const struct claim *claim,
    unsigned states, unsigned shared, const char *action)
{
	struct claim	*other = NULL;
	const char	*rival;
	bool		 shown, sharable;

	while ((other = next_rival(r->agent->claims, claim, states | shared,
	    other)) != NULL) {
		rival = other->of->owner;
		sharable = (other->state & shared) != 0;
		if (other->of == r->old ||
		    (sharable && may_write(r->agent, r->acl, rival)))
			continue;
		if (strcmp(rival, AGENT_OWNER_NODE) == 0)
			return def_error(r->err, CALL_INVALID, "%s %s: a check "
			    "of the node uses the address; choose another port",
			    action, claim->address);
		shown = acl_allows(r->acl, ACL_SERVICE, MAY_READ, rival);
		return def_error(r->err, CALL_INVALID, "%s %s: the address "
		    "belongs to %s%.200s; choose another port%s", action,
		    claim->address, shown ? "the service " : "another service",
		    shown ? rival : "", sharable ?
		    ", or use a token that may write both services" : "");
	}
	return 0;
}

/*
 * proxyd would take the port of an application while that restarts.  If the
 * port is forwarded, the listener would make checkd refuse the checks of it.
 */
static int
admit_listener(const struct request *r, const struct claim *claim)
{
	const char *action = "the sidecar cannot listen on";

	if (is_agents_own(r->agent, claim))
		return def_error(r->err, CALL_INVALID, "%s %s: " AGENTS_OWN
		    "; choose another port", action, claim->address);
	if (find_same(r->agent->claims, claim) != NULL)
		return refuse_rivals(r, claim, CLAIM_HELD, 0, action);
	return refuse_rivals(r, claim, CLAIM_HELD,
	    CLAIM_APPLICATION | CLAIM_CHECKED, action);
}

/* A sidecar in front of another's application would bypass its intentions. */
static int
admit_target(const struct request *r, const struct claim *claim)
{
	if (is_agents_own(r->agent, claim) && !acl_allows(r->acl, ACL_AGENT,
	    MAY_WRITE, r->agent->conf.node_name))
		return def_error(r->err, CALL_INVALID, "the sidecar cannot "
		    "connect to %s: " AGENTS_OWN "; choose another port, or "
		    "use a token with agent:write", claim->address);
	return refuse_rivals(r, claim, 0, CLAIM_APPLICATION | CLAIM_REQUESTED,
	    "the sidecar cannot connect to");
}

/* So would an HTTP check, unless its service has a sidecar there too. */
static int
admit_request(const struct request *r, const struct claim *claim)
{
	struct claim target = *claim;

	target.state = CLAIM_TARGET;
	if (find_same(r->agent->claims, &target) != NULL)
		return 0;
	return refuse_rivals(r, claim, 0, CLAIM_TARGET,
	    "the HTTP check cannot connect to");
}

static int
admit_address(const struct request *r, const struct claim *claim)
{
	if (claim->state == CLAIM_WAITING)
		return admit_listener(r, claim);
	if (find_same(r->agent->claims, claim) != NULL)
		return 0;
	if (claim->state == CLAIM_TARGET)
		return admit_target(r, claim);
	return claim->state == CLAIM_REQUESTED ? admit_request(r, claim) : 0;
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
		    !has_port(c, i, claim->at.port) &&
		    !mesh_claims_use_port(a, claim->at.port);
	}
	if (more == 0)
		return 0;
	range = budget_new((uint64_t)(max - min + 1));
	for (int64_t port = min; port <= max && port <= UINT16_MAX; port++)
		if ((claim = next_current(a->claims, (uint16_t)port,
		    NULL)) != NULL)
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

/* Frees the claimant. */
static int
admit(const struct request *r, struct claimant *c)
{
	int rc;

	rc = admit_cost(r->agent->claims, c, predecessor(r->old, c), r->err);
	for (size_t i = 0; i < c->claims.n && rc == 0; i++)
		rc = admit_address(r, &c->claims.item[i]);
	if (rc == 0)
		rc = admit_range(r->agent, c, r->err);
	for (size_t i = 0; i < c->claims.n && rc == 0; i++)
		displace_former(r->agent->claims, &c->claims.item[i]);
	claimant_free(c);
	return rc;
}

int
mesh_claims_admit(struct agent *a, const struct node_service *svc,
    const struct check_def **checks, size_t nchecks, const struct acl *acl,
    struct agent_error *err)
{
	const struct local_service	*s = agent_service_find(a, svc->id);
	const struct claimant		*old = s != NULL ? s->claimant : NULL;
	const struct request		 r = { a, acl, old, err };
	struct claimant			*c;

	if (a->claims == NULL)
		return 0;
	mesh_claims_settle(a);
	c = claimant_new(agent_owner_of(svc));
	add_service_claims(a, c, svc);
	for (size_t i = 0; i < nchecks; i++)
		add_check_claim(a, c, checks[i], svc);
	return admit(&r, c);
}

int
mesh_claims_admit_check(struct agent *a, const struct node_service *svc,
    const struct check_def *check, const struct acl *acl,
    struct agent_error *err)
{
	const struct request	 r = { a, acl, NULL, err };
	struct claimant		*c;

	if (a->claims == NULL)
		return 0;
	c = claimant_new(agent_owner_of(svc));
	add_check_claim(a, c, check, svc);
	return admit(&r, c);
}

/* ---- the record ---- */

/*
 * "ADDRESS OWNER" is a listener that is held.  With one of these prefixes, the
 * line is recalled as a former claim.
 */
static const struct {
	const char		*prefix;
	enum claim_state	 state;
} former_lines[] = {
	{ "held ", CLAIM_HELD },
	{ "registered ", CLAIM_REGISTERED },
	{ "target ", CLAIM_TARGET },
	{ "probed ", CLAIM_PROBED },
	{ "requested ", CLAIM_REQUESTED }
};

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

static void
recall_former(struct mesh_claims *all, const char *line)
{
	char	*address, *owner;
	size_t	 len;

	for (size_t i = 0; i < NELEM(former_lines); i++) {
		len = strlen(former_lines[i].prefix);
		if (strncmp(line, former_lines[i].prefix, len) != 0)
			continue;
		address = xstrdup(line + len);
		if ((owner = strchr(address, ' ')) != NULL) {
			*owner++ = '\0';
			former_add(all, owner, address, former_lines[i].state);
		}
		free(address);
	}
}

static void
record_former(const struct claimant *c, struct strs *lines)
{
	for (size_t i = 0; c != NULL && i < c->claims.n; i++)
		for (size_t k = 0; k < NELEM(former_lines); k++)
			if (former_lines[k].state == c->claims.item[i].state)
				xasprintf(VEC_ADD(lines), "%s%s %s",
				    former_lines[k].prefix,
				    c->claims.item[i].address, c->owner);
}

/* Files are read again at the next start, and must not look new then. */
static void
record_files(struct agent *a, struct strs *lines)
{
	struct local_service	*s;
	struct local_check	*c;

	RB_FOREACH(s, local_services, &a->services)
		if (s->source == AGENT_FILE)
			record_former(s->claimant, lines);
	RB_FOREACH(c, local_checks, &a->checks)
		if (c->source == AGENT_FILE)
			record_former(c->claimant, lines);
}

void
mesh_claims_recall(struct agent *a, struct strs *lines)
{
	if (a->claims == NULL || lines->n == 0) {
		strs_clear(lines);
		return;
	}
	for (size_t i = 0; i < lines->n; i++)
		recall_former(a->claims, str_or(lines->item[i], ""));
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
	TAILQ_FOREACH(c, &a->claims->former, entry)
		record_former(c, lines);
	record_files(a, lines);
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
		if (is_agents_own(a, claim) || find_holder(all, claim) != NULL)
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
	TAILQ_INIT(&a->claims->former);
	a->claims->budget = budget_new(limit);
	a->claims->former_budget = budget_new(FORMER_MAX);
}

void
mesh_claims_free(struct agent *a)
{
	struct claimant *c, *next;

	if (a->claims == NULL)
		return;
	TAILQ_FOREACH_SAFE(c, &a->claims->former, entry, next)
		former_free(a->claims, c);
	budget_free(a->claims->former_budget);
	budget_free(a->claims->budget);
	strs_clear(&a->claims->recalled);
	free(a->claims);
}
