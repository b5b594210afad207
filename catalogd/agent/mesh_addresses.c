/*
 * The addresses that a service or check claims; see mesh_claims.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/mesh_int.h"
#include "common/base/addr.h"
#include "common/model/service_ports.h"
#include "common/proxy/describe.h"

#define TAGGED_MAX	16	/* tagged addresses whose ports are claimed */

struct claimant *
claimant_new(const char *owner)
{
	struct claimant *c = xcalloc(1, sizeof(*c));

	c->owner = xstrdup(owner);
	return c;
}

void
claimant_free(struct claimant *c)
{
	for (size_t i = 0; i < c->claims.n; i++)
		free(c->claims.item[i].address);
	free(c->claims.item);
	free(c->owner);
	free(c);
}

const char *
claimant_id(const struct claimant *c)
{
	if (c->service != NULL)
		return c->service->svc.id;
	return c->check != NULL ? c->check->chk.check_id : NULL;
}

struct claim *
claimant_add(struct claimant *c, const char *address, enum claim_kind kind)
{
	struct claim claim = { .of = c, .kind = kind };

	if (!listen_entry_parse(&claim.at, address))
		return NULL;
	claim.address = xstrdup(address);
	claim.waiting = c->served && (kind & CLAIM_LISTENER) != 0;
	return memcpy(VEC_ADD(&c->claims), &claim, sizeof(claim));
}

struct claim *
claimant_find(const struct claimant *c, const char *address,
    enum claim_kind kind)
{
	for (size_t i = 0; c != NULL && i < c->claims.n; i++)
		if (c->claims.item[i].kind == kind &&
		    strcmp(c->claims.item[i].address, str_or(address, "")) == 0)
			return &c->claims.item[i];
	return NULL;
}

const struct claimant *
claimant_predecessor(const struct claimant *old, const struct claimant *c)
{
	return old != NULL && strcmp(old->owner, c->owner) == 0 ? old : NULL;
}

bool
claim_is_agents_own(const struct agent *a, const struct claim *claim)
{
	struct listen_entry own;

	for (size_t i = 0; i < a->cat.listeners.n; i++)
		if (listen_entry_parse(&own, a->cat.listeners.item[i]) &&
		    listen_overlaps(&own, &claim->at))
			return true;
	return false;
}

bool
claim_is_network_upstream(const struct claim *claim)
{
	return claim->kind == CLAIM_UPSTREAM && !listen_is_loopback(&claim->at);
}

bool
claims_guard_network(const struct agent *a)
{
	return a->cat.serve_sidecars || a->cat.external_checks;
}

/* A host name may stand for any address except loopback. */
static void
add_host_claim(struct claimant *c, const char *host, unsigned port,
    enum claim_kind kind)
{
	struct claim	*claim;
	char		*address;

	xasprintf(&address, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u",
	    host, port);
	if (claimant_add(c, address, kind) == NULL) {
		free(address);
		xasprintf(&address, "[::]:%u", port);
		if ((claim = claimant_add(c, address, kind)) != NULL)
			claim->named = true;
	}
	free(address);
}

/* ---- services ---- */

static bool
is_localhost(const char *host)
{
	return strcasecmp(host, "localhost") == 0 ||
	    strcmp(host, "127.0.0.1") == 0 || strcmp(host, "::1") == 0;
}

static bool
is_this_host(const struct agent *a, const char *host)
{
	return *host == '\0' || is_localhost(host) ||
	    strcasecmp(host, str_or(a->conf.node_name, "")) == 0 ||
	    strcmp(host, str_or(a->conf.advertise_addr, "")) == 0;
}

/* A proxy that listens on none of the host's addresses has its own network. */
static bool
shares_network(const struct agent *a, const struct sidecar *settings)
{
	struct listen_target t;

	return !listen_target_parse(&t, settings->listen) || t.loopback ||
	    is_this_host(a, t.host) || strs_has(&a->cat.host_addresses, t.host);
}

/*
 * Fills in the settings, and returns true if their addresses are claimed.  With
 * ACLs, turning proxyd on adds no claims on the node's own network.
 */
static bool
describe_sidecar(const struct agent *a, const struct node_service *svc,
    struct sidecar *settings)
{
	struct strs problems = { 0 };

	sidecar_describe(svc, sidecar_any_address(a->conf.advertise_addr),
	    settings, &problems);
	strs_clear(&problems);
	return (a->cat.serve_sidecars && sidecar_is_for_proxyd(svc)) ||
	    (a->cat.acl.enabled && shares_network(a, settings));
}

static void
add_private_claims(struct claimant *c, const struct sidecar *settings)
{
	claimant_add(c, settings->target, CLAIM_TARGET);
	for (size_t i = 0; i < settings->upstreams.n; i++)
		claimant_add(c, settings->upstreams.item[i].listen,
		    CLAIM_UPSTREAM);
}

static void
add_sidecar_claims(const struct agent *a, struct claimant *c,
    const struct node_service *svc)
{
	const bool	for_proxyd = sidecar_is_for_proxyd(svc);
	struct sidecar	settings;

	c->served = a->cat.serve_sidecars && for_proxyd;
	if (describe_sidecar(a, svc, &settings)) {
		if (for_proxyd)
			claimant_add(c, settings.listen, CLAIM_PUBLIC);
		add_private_claims(c, &settings);
		c->cost = 1 + settings.upstreams.n;
	}
	schema_clear(&sidecar_schema, &settings);
}

void
claimant_add_portless(const struct agent *a, struct claimant *c,
    const struct node_service *sidecar)
{
	struct node_service	placed = *sidecar;	/* borrowed */
	struct sidecar		settings;

	/* proxyd would bind them for a service that is a sidecar itself. */
	if (c->served)
		return;
	/* Without a port, the settings would not show its network. */
	placed.port = UINT16_MAX;
	if (describe_sidecar(a, &placed, &settings))
		add_private_claims(c, &settings);
	schema_clear(&sidecar_schema, &settings);
}

/*
 * Returns true if an earlier claim covers the callers of a registered address.
 * A proxy can register one address and bind another, and a tagged address can
 * be on this host although the main one is not.  A loopback address needs a claim
 * that includes it.  The node's address needs a public port or a wildcard.  Any
 * other address needs only a claim on the same port.
 */
static bool
is_covered(const struct agent *a, const struct claimant *c, const char *host,
    unsigned port)
{
	struct sockaddr_storage	 address;
	struct listen_entry	 at;
	char			 text[ADDR_TEXT_MAX];
	bool			 loopback;

	loopback = addr_parse(is_localhost(host) ? "127.0.0.1" : host,
	    (uint16_t)port, &address) == 0 &&
	    listen_entry_parse(&at, addr_text(&address, text, sizeof(text))) &&
	    (listen_is_loopback(&at) || listen_is_wildcard(&at));
	for (size_t i = 0; i < c->claims.n; i++) {
		const struct claim *claim = &c->claims.item[i];

		if (claim->at.port != port ||
		    (claim->kind & (CLAIM_PUBLIC | CLAIM_REGISTERED)) == 0)
			continue;
		if (loopback ? !claim->named && listen_includes(&claim->at, &at) :
		    claim->kind == CLAIM_PUBLIC || !is_this_host(a, host) ||
		    (!claim->named && listen_is_wildcard(&claim->at)))
			return true;
	}
	return false;
}

/*
 * An application with the node's address may listen on any other as well.  The
 * port of another program's proxy counts too, because it can be forwarded.
 */
static void
add_registered_port(const struct agent *a, struct claimant *c,
    const char *host, int64_t port)
{
	if (port <= 0 || port > UINT16_MAX ||
	    is_covered(a, c, host, (unsigned)port))
		return;
	add_host_claim(c, is_this_host(a, host) ? "::" : host, (unsigned)port,
	    CLAIM_REGISTERED);
	/* Its callers use loopback, so it conflicts with upstreams there. */
	if (is_localhost(host))
		add_host_claim(c, "127.0.0.1", (unsigned)port, CLAIM_REGISTERED);
}

static int
compare_tags(const void *a, const void *b)
{
	const struct service_address_pair *x = a, *y = b;

	return strcmp(x->key, y->key);
}

/* They count in the order of their tags, which is also how they are stored. */
static void
add_tagged_ports(const struct agent *a, struct claimant *c,
    const struct node_service *svc)
{
	const size_t			 n = svc->tagged_addresses.n;
	struct service_address_pair	*sorted;

	if (n == 0)
		return;
	sorted = xcalloc(n, sizeof(*sorted));
	memcpy(sorted, svc->tagged_addresses.item, n * sizeof(*sorted));
	qsort(sorted, n, sizeof(*sorted), compare_tags);
	for (size_t i = 0; i < n && i < TAGGED_MAX; i++)
		add_registered_port(a, c, str_or(sorted[i].val.address,
		    str_or(svc->address, "")), sorted[i].val.port);
	free(sorted);
}

void
claimant_add_service(const struct agent *a, struct claimant *c,
    const struct node_service *svc)
{
	const char	*host = str_or(svc->address, "");
	size_t		 before;

	if (sidecar_is_outside_nomad(svc))
		add_sidecar_claims(a, c, svc);
	add_registered_port(a, c, host, svc->port);
	before = c->claims.n;
	/* A stored registration can have more than the API allows. */
	for (size_t i = 0; i < svc->ports.n && i < SERVICE_PORTS_MAX; i++)
		add_registered_port(a, c, host, svc->ports.item[i].port);
	add_tagged_ports(a, c, svc);
	c->nports += c->claims.n - before;
}

/* ---- checks ---- */

/* Returns what the check connects to, or NULL. */
static const char *
check_target(const struct check_def *def)
{
	switch (check_def_kind(def)) {
	case CHECK_HTTP:
		return def->http;
	case CHECK_TCP:
		return def->tcp;
	case CHECK_UDP:
		return def->udp;
	case CHECK_GRPC:
		return def->grpc;
	case CHECK_H2PING:
		return def->h2ping;
	default:
		return NULL;
	}
}

/* Returns true for the node's name, also with another domain. */
static bool
is_node_name(const struct agent *a, const char *host)
{
	const char	*name = str_or(a->conf.node_name, "");
	size_t		 n = strcspn(name, ".");
	struct sockaddr_storage address;

	return n > 0 && strncasecmp(host, name, n) == 0 &&
	    (host[n] == '\0' || host[n] == '.') &&
	    addr_parse(host, 1, &address) == -1;
}

/* A TCP check without TLS sends nothing, and closes at once. */
enum claim_kind
claim_kind_of_check(const struct check_def *def, bool of_service)
{
	return of_service && (check_def_kind(def) != CHECK_TCP ||
	    def->tcp_use_tls) ? CLAIM_REQUESTED : CLAIM_PROBED;
}

/* Any other address is claimed once a run has shown that it is local. */
void
claimant_add_check(const struct agent *a, struct claimant *c,
    const struct check_def *def, const struct node_service *svc)
{
	struct sockaddr_storage	 address;
	struct listen_target	 t;
	enum claim_kind		 kind;

	if (!listen_target_parse(&t, check_target(def)))
		return;
	/* An unusual spelling of a wildcard must not claim every address. */
	if (addr_parse(t.host, t.at.port, &address) == 0 &&
	    listen_is_wildcard(&t.at))
		return;
	kind = claim_kind_of_check(def, svc != NULL);
	if (t.loopback || is_this_host(a, t.host) ||
	    (svc != NULL && strcasecmp(t.host, str_or(svc->address, "")) == 0))
		add_host_claim(c, t.host, t.at.port, kind);
	/* /etc/hosts often has the host's own name on one of these. */
	if (is_node_name(a, t.host)) {
		add_host_claim(c, "127.0.1.1", t.at.port, kind);
		add_host_claim(c, "127.0.0.1", t.at.port, CLAIM_PROBED);
	}
}
