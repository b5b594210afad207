/*
 * The setting expose.checks of a proxy; see expose_checks.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/expose_checks.h"
#include "catalogd/agent/registry/exposed.h"
#include "catalogd/agent/registry/probe.h"
#include "catalogd/agent/registry/touch.h"
#include "catalogd/agent/ports/ports.h"
#include "common/base/addr.h"
#include "common/codec/msgpack.h"
#include "common/proxy/describe.h"
#include "common/proxy/gate_rules.h"
#include "common/proxy/listen_table.h"

#define GRPC_HEALTH_PATH	"/grpc.health.v1.Health/Check"
#define SCHEME			"http://"
/* These keep the state of a sidecar small. */
#define CHECK_PATH_MAX		256
#define CALLERS_MAX		32
#define HEADERS_MAX		16
#define HEADER_NAME_MAX		128

/* The state of reviewing one proxy's exposed checks. */
struct review {
	struct agent		*agent;
	struct local_service	*proxy;
	const struct local_service *service;	/* behind it, or NULL */
	bool			 has_headers;	/* any check of the agent */
	struct sidecar		 settings;	/* without the checks' paths */
	bool			*taken;		/* indexed by port number */
	struct wbuf		 paths;		/* encoded as msgpack */
	size_t			 npaths;
};

/* Returns the path, which the caller frees, or NULL if it cannot be exposed. */
static char *
path_of(const struct local_check *c)
{
	const char	*url = str_or(c->def.http, "");
	char		*path;

	if (c->kind == CHECK_GRPC && !c->def.grpc_use_tls)
		return xstrdup(GRPC_HEALTH_PATH);
	if (c->kind != CHECK_HTTP ||
	    strncasecmp(url, SCHEME, strlen(SCHEME)) != 0)
		return NULL;
	url += strlen(SCHEME);
	url += strcspn(url, "/?#");
	path = *url == '/' ? xstrndup(url, strcspn(url, "?#")) : xstrdup("/");
	if (strlen(path) <= CHECK_PATH_MAX && gate_path_is_valid(path))
		return path;
	free(path);
	return NULL;
}

static bool
has_port(const char *address, uint16_t port)
{
	struct listen_entry at;

	return listen_entry_parse(&at, address) && at.port == port;
}

/*
 * The proxy connects with its own permissions under the rules for ports. A
 * check with fewer permissions must not make it connect to an additional port.
 */
static bool
may_reach(const struct review *r, const struct local_check *c, uint16_t port)
{
	const struct sidecar_exposed_vec	*listed = &r->settings.exposed;
	const struct ports			*ports = r->agent->ports;

	for (size_t i = 0; i < listed->n; i++)
		if (has_port(listed->item[i].target, port))
			return true;
	return has_port(r->settings.target, port) || c->source == AGENT_FILE ||
	    ports_trusts(ports, c->chk.check_id, true) ||
	    (r->proxy->source == AGENT_REMOTE &&
	    !ports_trusts(ports, r->proxy->svc.id, false) &&
	    str_equal(c->token, r->proxy->token));
}

/*
 * Returns 0 if the range is full.  The search begins at a hash of the ID, so that
 * a restart finds the port again that redirection rules may have excluded.
 */
static uint16_t
choose_port(const struct review *r, const struct local_check *c)
{
	const struct conf_catalog	*cat = &r->agent->cat;
	const char			*id = c->chk.check_id;
	const uint64_t			 start = hash_bytes(id, strlen(id), 0);
	uint64_t			 count;
	uint16_t			 port;

	if (c->exposed_at != NULL)
		return c->exposed_port;
	if (cat->expose_min_port <= 0 || cat->expose_max_port > UINT16_MAX ||
	    cat->expose_max_port < cat->expose_min_port)
		return 0;
	count = (uint64_t)(cat->expose_max_port - cat->expose_min_port) + 1;
	for (uint64_t i = 0; i < count; i++) {
		port = (uint16_t)((uint64_t)cat->expose_min_port +
		    (start % count + i) % count);
		if (!r->taken[port] &&
		    ports_first_owner(r->agent->ports, port) == NULL)
			return port;
	}
	return 0;
}

/* Returns the address at which the agent reaches a port of the proxy. */
static const char *
address_of(const struct review *r, uint16_t port, char *text, size_t size)
{
	struct sockaddr_storage	 to;
	struct listen_entry	 at;

	(void)addr_parse(r->settings.listen, 0, &to);
	if (listen_entry_parse(&at, r->settings.listen) &&
	    listen_is_wildcard(&at) &&
	    addr_parse(str_or(r->proxy->svc.address, ""), 0, &to) == -1)
		(void)addr_parse("127.0.0.1", 0, &to);
	addr_set_port(&to, port);
	return addr_text(&to, text, size);
}

/* An address of NULL makes the check connect to its own target again. */
static void
route(struct agent *a, struct local_check *c, const char *address,
    uint16_t port)
{
	const bool moved = !str_equal(c->exposed_at, address);

	str_set(&c->exposed_at, address);
	c->exposed_port = port;
	if (c->deleted)
		return;
	if (moved)
		agent_probe_send(a, c, true);
	if (c->chk.exposed_port != port) {
		c->chk.exposed_port = port;
		agent_check_touch(a, c);
	}
}

static void
add_callers(const struct agent *a, struct strs *callers)
{
	const struct strs *own = &a->cat.host_addresses;

	strs_add(callers, str_or(a->conf.advertise_addr, "127.0.0.1"));
	for (size_t i = 0; i < own->n && callers->n < CALLERS_MAX; i++)
		if (!strs_has(callers, own->item[i]))
			strs_add(callers, own->item[i]);
}

/* The values can be secret, and everyone who can read the proxy sees these. */
static void
add_headers(const struct local_check *c, struct strs *names)
{
	const char *name;

	for (size_t i = 0; i < c->def.header.n && names->n < HEADERS_MAX; i++) {
		name = c->def.header.item[i].key;
		if (strlen(name) <= HEADER_NAME_MAX &&
		    gate_field_needs_listing(name) &&
		    !strs_has_nocase(names, name))
			strs_add(names, name);
	}
}

static void
expose_check(struct review *r, struct local_check *c)
{
	const bool		 grpc = c->kind == CHECK_GRPC;
	struct check_path	 path = { .path = path_of(c) };
	struct listen_target	 target;
	char			 address[ADDR_TEXT_MAX];
	uint16_t		 port = 0;

	if (path.path != NULL &&
	    listen_target_parse(&target, grpc ? c->def.grpc : c->def.http) &&
	    may_reach(r, c, target.at.port))
		port = choose_port(r, c);
	if (port != 0) {
		path.listener_port = port;
		path.local_path_port = target.at.port;
		path.protocol = xstrdup(grpc ? "http2" : "http");
		path.parsed_from_check = true;
		add_callers(r->agent, &path.callers);
		add_headers(c, &path.headers);
		schema_encode(&check_path_schema, &path, &r->paths);
		r->npaths++;
		r->taken[port] = c->exposed_seen = true;
		route(r->agent, c, address_of(r, port, address, sizeof(address)),
		    port);
	}
	schema_clear(&check_path_schema, &path);
}

/* A wildcard receives the calls to any address of the host or of the proxy. */
static bool
calls_listener(const struct review *r, const struct local_check *c,
    const struct listen_entry *at)
{
	struct listen_target to;

	if (c->kind != CHECK_HTTP || c->exposed_seen ||
	    agent_check_withheld(c) || !listen_target_parse(&to, c->def.http) ||
	    to.at.port != at->port)
		return false;
	if (str_equal(to.host, r->proxy->svc.address) ||
	    (r->service != NULL && str_equal(to.host, r->service->svc.address)))
		return true;
	if (!listen_is_wildcard(at))
		return memcmp(to.at.ip, at->ip, sizeof(at->ip)) == 0;
	return to.loopback ||
	    str_equal(to.host, r->agent->conf.advertise_addr) ||
	    strs_has(&r->agent->cat.host_addresses, to.host);
}

/* An empty service ID selects the checks of the node. */
static void
add_headers_of(const struct review *r, const char *service_id,
    const struct listen_entry *at, struct strs *names)
{
	struct local_check *c = NULL;

	while ((c = agent_live_check_of(r->agent, service_id, c)) != NULL)
		if (c->def.header.n > 0 && calls_listener(r, c, at))
			add_headers(c, names);
}

/* Collects the port of a listed path, if its checks need headers to pass. */
static void
review_listed(struct review *r, const struct sidecar_exposed *listed)
{
	struct check_path	path = { 0 };
	struct listen_entry	at;

	if (!listen_entry_parse(&at, listed->listen))
		return;
	path.listener_port = at.port;
	if (r->service != NULL)
		add_headers_of(r, r->service->svc.id, &at, &path.headers);
	add_headers_of(r, "", &at, &path.headers);
	if (path.headers.n > 0) {
		schema_encode(&check_path_schema, &path, &r->paths);
		r->npaths++;
	}
	schema_clear(&check_path_schema, &path);
}

/* Any token can set the destination's ID, so its name must match too. */
static const struct local_service *
destination_of(struct agent *a, const struct local_service *s)
{
	const struct proxy_config	*proxy = &s->svc.proxy;
	const struct local_service	*found;

	found = agent_service_find(a, str_or(proxy->destination_service_id, ""));
	return found != NULL && str_equal(found->svc.service,
	    proxy->destination_service_name) ? found : NULL;
}

static void
expose_all(struct review *r, const char *service_id)
{
	struct local_check *c = NULL;

	while (r->settings.listen != NULL &&
	    r->settings.exposed.n + r->npaths < SIDECAR_EXPOSED_MAX &&
	    (c = agent_live_check_of(r->agent, service_id, c)) != NULL)
		if (!c->exposed_seen && !agent_check_withheld(c))
			expose_check(r, c);
}

/* Moves the collected paths into one of the proxy's lists. */
static void
store_paths(struct review *r, struct bytes *stored)
{
	struct wbuf list;

	wb_init(&list, 0);
	if (r->npaths > 0) {
		mp_array(&list, r->npaths);
		wb_bytes(&list, r->paths.p, r->paths.len);
	}
	if (list.len != stored->n ||
	    (list.len > 0 && memcmp(list.p, stored->p, list.len) != 0)) {
		bytes_set(stored, list.p, list.len);
		if (!r->proxy->deleted)
			agent_service_touch(r->agent, r->proxy);
	}
	wb_free(&list);
	wb_reset(&r->paths);
	r->npaths = 0;
}

static void
review_proxy(struct review *r)
{
	struct local_service	*s = r->proxy;
	const struct expose	*expose = agent_exposed_settings(s);
	struct strs		 problems = { 0 };
	const bool		 exposes = !s->deleted &&
	    !agent_service_withheld(s) &&
	    (expose->checks || expose->paths.n > 0) &&
	    str_equal(s->svc.kind, "connect-proxy");

	r->agent->exposes_checks |= exposes;
	r->service = exposes ? destination_of(r->agent, s) : NULL;
	if (exposes && (expose->checks || r->has_headers))
		sidecar_describe(&s->svc,
		    sidecar_any_address(r->agent->conf.advertise_addr),
		    &r->settings, &problems);
	if (r->service != NULL && expose->checks)
		expose_all(r, r->service->svc.id);
	store_paths(r, &s->check_paths);
	for (size_t i = 0; i < r->settings.exposed.n; i++)
		review_listed(r, &r->settings.exposed.item[i]);
	store_paths(r, &s->listed_headers);
	schema_clear(&sidecar_schema, &r->settings);
	strs_clear(&problems);
}

void
agent_expose_checks(struct agent *a)
{
	struct review		 r = { .agent = a };
	struct local_check	*c;

	if (!a->exposed_stale)
		return;
	r.taken = xcalloc(UINT16_MAX + 1, sizeof(*r.taken));
	wb_init(&r.paths, 0);
	RB_FOREACH(c, local_checks, &a->checks) {
		c->exposed_seen = false;
		r.has_headers |= c->def.header.n > 0;
		r.taken[c->exposed_port] = true;
	}
	a->exposes_checks = false;
	RB_FOREACH(r.proxy, local_services, &a->services)
		review_proxy(&r);
	RB_FOREACH(c, local_checks, &a->checks)
		if (c->exposed_at != NULL && !c->exposed_seen)
			route(a, c, NULL, 0);
	wb_free(&r.paths);
	free(r.taken);
	a->exposed_stale = false;
}
