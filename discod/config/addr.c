/*
 * Addresses: what text in a file means, which address this node tells others,
 * and the list of sockets to bind.  Interfaces come in as a list.
 */
#include <sys/socket.h>
#include <sys/un.h>
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/join/cloud_query.h"
#include "common/join/join_exec.h"
#include "discod/config/config_int.h"

#define UNIX_SCHEME	"unix://"
#define API_SOCKET	"disco.sock"
#define API_SOCKET_MODE	0660

/* ---- literal addresses ---- */

static bool
is_ip4(const char *s)
{
	struct in_addr a;

	return inet_pton(AF_INET, s, &a) == 1;
}

static bool
is_any(const char *ip)
{
	return strcmp(ip, "0.0.0.0") == 0 || strcmp(ip, "::") == 0;
}

/*
 * The addresses of a key, or of `other` where it has none.  Each is an IP
 * address without brackets, or unix://path if that is allowed.
 */
static void
addr_list(const struct values *v, enum key key, enum key other, bool unix_ok,
    const struct config_env *env, struct strs *out, struct problems *p)
{
	const char *text, *name, *where;
	char *all, *save, *tok, *why;
	size_t n;

	if (v_str(v, key) == NULL)
		key = other;
	name = config_keys[key].path;
	where = v_where(v, key);
	if ((text = v_str(v, key)) == NULL)
		return;
	if ((all = template_expand(text, &env->ifaces, &why)) == NULL) {
		problem(p, where, "%s: cannot evaluate %s: %s", name, text,
		    why);
		free(why);
		return;
	}
	for (tok = strtok_r(all, " \t\n", &save); tok != NULL;
	    tok = strtok_r(NULL, " \t\n", &save)) {
		n = strlen(tok);
		if (strncmp(tok, UNIX_SCHEME, strlen(UNIX_SCHEME)) == 0) {
			if (unix_ok)
				strs_add(out, tok);
			else
				problem(p, where, "%s: cannot be a unix "
				    "socket: %s; use an IP address", name, tok);
			continue;
		}
		if (n > 2 && tok[0] == '[' && tok[n - 1] == ']') {
			tok[n - 1] = '\0';
			tok++;
		}
		if (addr_is_ip(tok))
			strs_add(out, tok);
		else
			problem(p, where, "%s: invalid ip address: %s", name,
			    tok);
	}
	free(all);
	if (out->n == 0 && p->line.n == 0)
		problem(p, where,
		    "%s cannot be empty: %s matches no address of this host",
		    name, text);
}

/* The one address of a key; NULL when it is not set, or is wrong. */
static char *
addr_one(const struct values *v, enum key key,
    const struct config_env *env, struct problems *p)
{
	struct strs list = { 0 };
	char *ip = NULL;

	if (v_str(v, key) == NULL)
		return NULL;
	addr_list(v, key, key, false, env, &list, p);
	if (list.n > 1)
		problem(p, v_where(v, key), "%s cannot contain multiple "
		    "addresses. Use 'addresses.{dns,http,https}' instead.",
		    config_keys[key].path);
	else if (list.n == 1)
		ip = xstrdup(list.item[0]);
	strs_clear(&list);
	return ip;
}

/* As addr_one(), but a host name is returned for discod to resolve. */
static char *
addr_or_name(const struct values *v, enum key key,
    const struct config_env *env, struct problems *p)
{
	if (v_str(v, key) != NULL && addr_is_host_name(v_str(v, key)))
		return xstrdup(v_str(v, key));
	return addr_one(v, key, env, p);
}

/* Replaces a template with the one address that it selects. */
static void
service_address(const struct build *b, const char *service, char **address)
{
	char *text, *why;

	if (*address == NULL || strstr(*address, "{{") == NULL)
		return;
	text = template_expand(*address, &b->env->ifaces, &why);
	if (text == NULL)
		problem(b->p, NULL, "service %s: cannot evaluate the address "
		    "%s: %s", service, *address, why);
	else if (!addr_is_ip(text))
		problem(b->p, NULL, "service %s: the address %s must select "
		    "one address of this host, but gives \"%s\"", service,
		    *address, text);
	else
		str_set(address, text);
	free(text);
	free(why);
}

void
addr_services(const struct build *b, struct service_def_vec *services)
{
	struct service_def *s;
	size_t i, k;

	for (i = 0; i < services->n; i++) {
		s = &services->item[i];
		service_address(b, str_or(s->name, ""), &s->address);
		for (k = 0; k < s->tagged_addresses.n; k++)
			service_address(b, str_or(s->name, ""),
			    &s->tagged_addresses.item[k].val.address);
	}
}

/* Adds an entry of a list, or each address that it selects as a template. */
static void
add_expanded(const struct build *b, enum key key, const char *entry,
    struct strs *out)
{
	char *all, *rest, *one, *why;

	if (join_is_exec(entry) || cloud_is_query(entry) ||
	    strstr(entry, "{{") == NULL) {
		strs_add(out, entry);
		return;
	}
	all = rest = template_expand(entry, &b->env->ifaces, &why);
	if (all == NULL)
		problem(b->p, v_where(b->v, key), "%s: cannot evaluate %s: %s",
		    config_keys[key].path, entry, why);
	while ((one = strsep(&rest, " \t\n")) != NULL)
		if (*one != '\0')
			strs_add(out, one);
	free(all);
	free(why);
}

void
addr_joins(const struct build *b, enum key key, struct strs *out)
{
	const struct strs *list = &b->v->v[key].list;

	out->set = list->set;
	for (size_t i = 0; i < list->n; i++)
		if (cloud_is_query(list->item[i]))
			join_add_query(b, key, i, out);
		else
			add_expanded(b, key, list->item[i], out);
}

void
addr_expand_list(struct values *v, enum key key, const struct config_env *env,
    struct problems *p)
{
	const struct build b = { .v = v, .env = env, .p = p };
	struct strs *list = &v->v[key].list, out = { .set = list->set };

	for (size_t i = 0; i < list->n; i++)
		add_expanded(&b, key, list->item[i], &out);
	if (list->n > 0 && out.n == 0 && p->line.n == 0)
		problem(p, v_where(v, key), "%s: %s matches no address of this "
		    "host", config_keys[key].path, list->item[0]);
	strs_clear(list);
	*list = out;
}

/* ---- what others are told ---- */

/* With 0.0.0.0 or ::, the one address of this host that can be meant. */
static char *
addr_detect(const char *bind, const struct config_env *env,
    struct problems *p)
{
	bool v6 = strcmp(bind, "::") == 0;
	const char *kind = v6 ? "IPv6" : "private IPv4";
	const char *found;
	char *several;

	found = template_own_ip(&env->ifaces, v6, &several);
	if (several != NULL)
		problem(p, NULL, "Multiple %s addresses found (%s). Please "
		    "configure one with 'bind' and/or 'advertise'.", kind,
		    several);
	else if (found == NULL)
		problem(p, NULL, "No %s address found; configure one with "
		    "'bind' and/or 'advertise'", kind);
	free(several);
	return xstrdup(found);
}

static void
tag_address(struct strmap *m, const char *pool, const char *ip)
{
	char key[16];

	snprintf(key, sizeof(key), "%s_%s", pool, is_ip4(ip) ? "ipv4" :
	    "ipv6");
	if (addr_is_ip(ip) && strmap_get(m, key) == NULL)
		strmap_put(m, key, ip);
}

void
addr_tag_advertised(struct conf_agent *a)
{
	strmap_put(&a->tagged_addresses, "lan", a->advertise_addr);
	strmap_put(&a->tagged_addresses, "wan", a->advertise_addr_wan);
	tag_address(&a->tagged_addresses, "lan", a->advertise_addr);
	tag_address(&a->tagged_addresses, "wan", a->advertise_addr_wan);
}

static void
put_tags(const struct values *v, const struct config_env *env,
    struct conf_agent *a, struct problems *p)
{
	static const struct { enum key key; const char *tag; } explicit[] = {
		{ KEY_ADVERTISE_4, "lan_ipv4" },
		{ KEY_ADVERTISE_6, "lan_ipv6" },
		{ KEY_ADVERTISE_WAN_4, "wan_ipv4" },
		{ KEY_ADVERTISE_WAN_6, "wan_ipv6" }
	};
	size_t i;
	char *ip;

	strmap_copy(&a->tagged_addresses, &v->v[KEY_TAGGED].map);
	for (i = 0; i < NELEM(explicit); i++) {
		ip = addr_one(v, explicit[i].key, env, p);
		if (ip != NULL)
			strmap_put(&a->tagged_addresses, explicit[i].tag, ip);
		free(ip);
	}
	addr_tag_advertised(a);
}

void
addr_advertise(const struct values *v, const struct config_env *env,
    struct config *c, struct problems *p)
{
	struct conf_agent *a = &c->agent;

	if (env->running != NULL) {	/* interfaces may have changed */
		a->bind_addr = xstrdup(env->running->agent.bind_addr);
		a->advertise_addr = xstrdup(env->running->agent.advertise_addr);
		a->advertise_addr_wan =
		    xstrdup(env->running->agent.advertise_addr_wan);
		strmap_copy(&a->tagged_addresses,
		    &env->running->agent.tagged_addresses);
		return;
	}
	if (v_str(v, KEY_BIND_ADDR) == NULL)
		problem(p, v_where(v, KEY_BIND_ADDR), "bind_addr cannot be "
		    "empty; set it to an address or to 0.0.0.0");
	if ((a->bind_addr = addr_one(v, KEY_BIND_ADDR, env, p)) == NULL)
		return;
	a->advertise_addr = addr_or_name(v, KEY_ADVERTISE, env, p);
	a->advertise_addr_wan = addr_or_name(v, KEY_ADVERTISE_WAN, env, p);
	if (p->line.n > 0)
		return;
	if (a->advertise_addr != NULL && is_any(a->advertise_addr))
		problem(p, v_where(v, KEY_ADVERTISE), "advertise_addr: "
		    "Advertise address cannot be 0.0.0.0, :: or [::]");
	if (a->advertise_addr_wan != NULL && is_any(a->advertise_addr_wan))
		problem(p, v_where(v, KEY_ADVERTISE_WAN), "advertise_addr_wan: "
		    "Advertise WAN address cannot be 0.0.0.0, :: or [::]");
	/* A host with a public IPv6 address may still be waiting for DHCP. */
	if (strcmp(a->bind_addr, "0.0.0.0") == 0 &&
	    (a->advertise_addr == NULL || !is_ip4(a->advertise_addr)) &&
	    template_is_unique_local_only(&env->ifaces))
		str_set(&a->bind_addr, "::");
	if (a->advertise_addr == NULL)
		a->advertise_addr = is_any(a->bind_addr) ?
		    addr_detect(a->bind_addr, env, p) : xstrdup(a->bind_addr);
	if (a->advertise_addr == NULL || p->line.n > 0)
		return;
	if (a->advertise_addr_wan == NULL)
		a->advertise_addr_wan = xstrdup(a->advertise_addr);
	put_tags(v, env, a, p);
}

/* ---- sockets ---- */

static const char *
kind_name(enum socket_kind kind)
{
	switch (kind) {
	case SOCK_LAN_UDP:
	case SOCK_LAN_TCP:
		return "Serf LAN";
	case SOCK_WAN_UDP:
	case SOCK_WAN_TCP:
		return "Serf WAN";
	case SOCK_RPC_TCP:
		return "RPC";
	case SOCK_DNS_UDP:
	case SOCK_DNS_TCP:
		return "DNS";
	case SOCK_HTTP_TCP:
	case SOCK_HTTP_UNIX:
		return "HTTP";
	case SOCK_HTTPS_TCP:
		return "HTTPS";
	case SOCK_SIDECAR_TCP:
		return "sidecar API";
	case SOCK_GRPC_TCP:
	case SOCK_GRPC_TLS:
		return "gRPC";
	case SOCK_WATCHES:
		break;			/* nothing listens there */
	}
	return "?";
}

static bool
is_udp(enum socket_kind kind)
{
	return kind == SOCK_LAN_UDP || kind == SOCK_WAN_UDP ||
	    kind == SOCK_DNS_UDP;
}

static bool
same_socket(const struct listen_addr *a, const struct listen_addr *b)
{
	if (a->path != NULL || b->path != NULL)
		return a->path != NULL && b->path != NULL &&
		    strcmp(a->path, b->path) == 0;
	return a->port == b->port && is_udp(a->kind) == is_udp(b->kind) &&
	    (strcmp(a->ip, b->ip) == 0 ||
	    (is_ip4(a->ip) == is_ip4(b->ip) &&
	    (is_any(a->ip) || is_any(b->ip))));
}

static struct listen_addr *
add_listener(struct config *c, enum socket_kind kind, const char *ip,
    uint16_t port, const char *key)
{
	struct listen_addr *l = VEC_ADD(&c->listen);

	l->kind = kind;
	l->ip = xstrdup(ip);
	l->port = port;
	l->key = xstrdup(key);
	return l;
}

static void
add_unix(struct config *c, const char *path, unsigned mode,
    const struct values *owner, const char *key, struct problems *p)
{
	struct sockaddr_un un;
	struct listen_addr *l;

	if (strlen(path) >= sizeof(un.sun_path)) {
		problem(p, NULL, "%s: socket path %s is longer than %zu bytes; "
		    "choose a shorter one", key, path, sizeof(un.sun_path) - 1);
		return;
	}
	l = add_listener(c, SOCK_HTTP_UNIX, NULL, 0, key);
	l->path = xstrdup(path);
	l->mode = mode;
	if (owner != NULL) {
		str_set(&l->user, v_str(owner, KEY_UNIX_USER));
		str_set(&l->group, v_str(owner, KEY_UNIX_GROUP));
	}
}

/* Where two want one address, binding would fail with less to say. */
static void
find_clashes(const struct values *v, const struct config *c,
    struct problems *p)
{
	const struct listen_addr *a, *b;
	size_t i, j, k;

	for (i = 0; i < c->listen.n; i++) {
		b = &c->listen.item[i];
		for (j = 0; j < i; j++) {
			a = &c->listen.item[j];
			if (!same_socket(a, b))
				continue;
			for (k = 0; k < KEY_MAX; k++)
				if (strcmp(config_keys[k].path, b->key) == 0)
					break;
			problem(p, k < KEY_MAX ? v_where(v, k) : NULL,
			    "%s: %s address %s:%u already configured for %s; "
			    "change %s or %s", b->key, kind_name(b->kind),
			    b->path != NULL ? b->path : b->ip, b->port,
			    kind_name(a->kind), b->key, a->key);
			return;
		}
	}
}

static unsigned
unix_mode(const struct values *v, struct problems *p)
{
	const char *text = v_str(v, KEY_UNIX_MODE);
	unsigned long mode;
	char *end;

	if (text == NULL)
		return API_SOCKET_MODE;
	errno = 0;
	mode = strtoul(text, &end, 8);
	if (errno != 0 || *end != '\0' || mode > 0777 || *text == '-') {
		problem(p, v_where(v, KEY_UNIX_MODE), "unix_sockets.mode: "
		    "\"%s\" is not an octal mode, such as \"0660\"", text);
		return API_SOCKET_MODE;
	}
	return (unsigned)mode;
}

static void
https_listeners(const struct values *v, const struct config_env *env,
    struct config *c, struct problems *p)
{
	struct strs list = { 0 };
	size_t i;

	/* Test suites give the port to every agent that they start. */
	if (!tls_serves_https(v)) {
		warning(&c->warnings, v_where(v, KEY_PORT_HTTPS),
		    "ports.https: HTTPS is disabled because there is no "
		    "certificate; set cert_file and key_file");
		return;
	}
	addr_list(v, KEY_ADDR_HTTPS, KEY_CLIENT_ADDR, false, env, &list, p);
	for (i = 0; i < list.n; i++)
		add_listener(c, SOCK_HTTPS_TCP, list.item[i],
		    (uint16_t)v_num(v, KEY_PORT_HTTPS), "ports.https");
	strs_clear(&list);
}

static void
http_listeners(const struct values *v, const struct config_env *env,
    struct config *c, struct problems *p)
{
	int64_t port = v_num(v, KEY_PORT_HTTP);
	unsigned mode = unix_mode(v, p);
	struct strs list = { 0 };
	char *path;
	size_t i;

	if (v_num(v, KEY_PORT_HTTPS) > 0)
		https_listeners(v, env, c, p);
	addr_list(v, KEY_ADDR_HTTP, KEY_CLIENT_ADDR, true, env, &list, p);
	for (i = 0; i < list.n; i++) {
		if (strncmp(list.item[i], UNIX_SCHEME,
		    strlen(UNIX_SCHEME)) == 0) {
			path = path_absolute(env->cwd, list.item[i] +
			    strlen(UNIX_SCHEME));
			if (path != NULL)
				add_unix(c, path, mode, v, "addresses.http", p);
			free(path);
		} else if (port > 0)
			add_listener(c, SOCK_HTTP_TCP, list.item[i],
			    (uint16_t)port, "ports.http");
	}
	strs_clear(&list);
	if (c->run_dir != NULL) {
		xasprintf(&path, "%s/%s", c->run_dir, API_SOCKET);
		add_unix(c, path, API_SOCKET_MODE, NULL,
		    "disco.run_dir", p);
		free(path);
	}
}

/*
 * The port hands out private keys without TLS, so it does not follow
 * client_addr to other interfaces.
 */
static void
sidecar_listeners(const struct values *v, const struct config_env *env,
    struct config *c, struct problems *p)
{
	int64_t port = v_num(v, KEY_PORT_GRPC);
	struct strs list = { 0 };
	size_t i;

	if (port <= 0) {
		problem(p, v_where(v, KEY_SIDECAR_API), "connect.sidecar_api: "
		    "there is no port for it; set ports.grpc, usually to 8502");
		return;
	}
	if (v_str(v, KEY_ADDR_GRPC) == NULL)
		strs_add(&list, "127.0.0.1");
	addr_list(v, KEY_ADDR_GRPC, KEY_ADDR_GRPC, false, env, &list, p);
	for (i = 0; i < list.n; i++)
		add_listener(c, SOCK_SIDECAR_TCP, list.item[i], (uint16_t)port,
		    "ports.grpc");
	strs_clear(&list);
}

/* A server can work without gRPC, so a wrong address is only a warning. */
static void
grpc_listeners(const struct values *v, const struct config_env *env,
    struct config *c, enum socket_kind kind)
{
	bool tls = kind == SOCK_GRPC_TLS;
	enum key port = tls ? KEY_PORT_GRPC_TLS : KEY_PORT_GRPC;
	struct problems own = { 0 };
	struct strs list = { 0 };
	size_t i;

	if (v_num(v, port) <= 0)
		return;
	addr_list(v, tls ? KEY_ADDR_GRPC_TLS : KEY_ADDR_GRPC, KEY_CLIENT_ADDR,
	    false, env, &list, &own);
	for (i = 0; i < own.line.n; i++)
		warning(&c->warnings, NULL, "%s", own.line.item[i]);
	for (i = 0; i < list.n; i++)
		add_listener(c, kind, list.item[i], (uint16_t)v_num(v, port),
		    config_keys[port].path);
	strs_clear(&list);
	strs_clear(&own.line);
}

static void
dns_listeners(const struct values *v, const struct config_env *env,
    struct config *c, struct problems *p)
{
	int64_t port = v_num(v, KEY_PORT_DNS);
	struct strs list = { 0 };
	size_t i;

	if (port <= 0)
		return;
	addr_list(v, KEY_ADDR_DNS, KEY_CLIENT_ADDR, false, env, &list, p);
	for (i = 0; i < list.n; i++) {
		add_listener(c, SOCK_DNS_UDP, list.item[i], (uint16_t)port,
		    "ports.dns");
		add_listener(c, SOCK_DNS_TCP, list.item[i], (uint16_t)port,
		    "ports.dns");
	}
	strs_clear(&list);
}

static void
gossip_listeners(const struct values *v, const struct config_env *env,
    struct config *c, bool wan, struct problems *p)
{
	const char *key = wan ? "ports.serf_wan" : "ports.serf_lan";
	uint16_t port = (uint16_t)v_num(v, wan ? KEY_PORT_WAN : KEY_PORT_LAN);
	char *ip;

	if ((ip = addr_one(v, wan ? KEY_SERF_WAN : KEY_SERF_LAN, env, p)) ==
	    NULL)
		ip = xstrdup(c->agent.bind_addr);
	add_listener(c, wan ? SOCK_WAN_UDP : SOCK_LAN_UDP, ip, port, key);
	add_listener(c, wan ? SOCK_WAN_TCP : SOCK_LAN_TCP, ip, port, key);
	free(ip);
}

/* Gossip on the LAN and RPC cannot be switched off. */
static bool
port_needed(const struct values *v, enum key key, struct problems *p)
{
	if (v_num(v, key) > 0)
		return true;
	problem(p, v_where(v, key),
	    "%s: this port cannot be disabled; use a port from 1 to 65535",
	    config_keys[key].path);
	return false;
}

/* What was bound at the start is what there is. */
static void
keep_listeners(const struct values *v, const struct config *running,
    struct config *c, struct problems *p)
{
	const struct listen_addr *old;
	struct listen_addr *l;
	bool https = false;
	size_t i;

	for (i = 0; i < running->listen.n; i++) {
		old = &running->listen.item[i];
		l = add_listener(c, old->kind, old->ip, old->port, old->key);
		l->path = xstrdup(old->path);
		l->mode = old->mode;
		l->user = xstrdup(old->user);
		l->group = xstrdup(old->group);
		https = https || old->kind == SOCK_HTTPS_TCP;
	}
	if (https && !tls_serves_https(v))
		problem(p, v_where(v, KEY_PORT_HTTPS), "ports.https: cannot "
		    "remove the certificate while HTTPS is running; set "
		    "cert_file and key_file, or restart the agent");
	else if (!https && tls_serves_https(v) && v_num(v, KEY_PORT_HTTPS) > 0)
		warning(&c->warnings, v_where(v, KEY_PORT_HTTPS),
		    "ports.https: the agent started without a certificate; "
		    "restart it to enable HTTPS");
}

void
addr_listeners(const struct values *v, const struct config_env *env,
    struct config *c, struct problems *p)
{
	if (env->running != NULL) {
		keep_listeners(v, env->running, c, p);
		return;
	}
	if (port_needed(v, KEY_PORT_LAN, p))
		gossip_listeners(v, env, c, false, p);
	if (v_bool(v, KEY_SERVER) && v_num(v, KEY_PORT_WAN) > 0)
		gossip_listeners(v, env, c, true, p);
	if (v_bool(v, KEY_SERVER) && port_needed(v, KEY_PORT_SERVER, p))
		add_listener(c, SOCK_RPC_TCP, c->agent.bind_addr,
		    (uint16_t)v_num(v, KEY_PORT_SERVER), "ports.server");
	dns_listeners(v, env, c, p);
	http_listeners(v, env, c, p);
	if (v_bool(v, KEY_SIDECAR_API))
		sidecar_listeners(v, env, c, p);
	if (p->line.n == 0)
		find_clashes(v, c, p);
	/* These come last, and yield to any other use of their port. */
	if (c->http.grpc && !v_bool(v, KEY_SIDECAR_API))
		grpc_listeners(v, env, c, SOCK_GRPC_TCP);
	if (v_bool(v, KEY_SERVER) && !c->grpc_tls_unusable)
		grpc_listeners(v, env, c, SOCK_GRPC_TLS);
}

/* ---- templates that select more after the start ---- */

static const struct client_listener {
	enum socket_kind	kind;
	enum key		key, fallback;
} client_listeners[] = {
	{ SOCK_DNS_UDP, KEY_ADDR_DNS, KEY_CLIENT_ADDR },
	{ SOCK_HTTP_TCP, KEY_ADDR_HTTP, KEY_CLIENT_ADDR },
	{ SOCK_HTTPS_TCP, KEY_ADDR_HTTPS, KEY_CLIENT_ADDR },
	{ SOCK_SIDECAR_TCP, KEY_ADDR_GRPC, KEY_ADDR_GRPC },
	{ SOCK_GRPC_TCP, KEY_ADDR_GRPC, KEY_CLIENT_ADDR },
	{ SOCK_GRPC_TLS, KEY_ADDR_GRPC_TLS, KEY_CLIENT_ADDR }
};

static bool
is_enabled(const struct config *c, enum socket_kind kind)
{
	for (size_t i = 0; i < c->listen.n; i++)
		if (c->listen.item[i].kind == kind)
			return true;
	/* HTTP can start with only a Unix socket. */
	return kind == SOCK_HTTP_TCP && v_num(c->values, KEY_PORT_HTTP) > 0;
}

/* Returns the key whose template gives a listener's addresses, or KEY_MAX. */
static enum key
template_key(const struct config *c, const struct client_listener *l)
{
	enum key key = v_str(c->values, l->key) != NULL ? l->key : l->fallback;

	return strstr(str_or(v_str(c->values, key), ""), "{{") != NULL &&
	    is_enabled(c, l->kind) ? key : KEY_MAX;
}

bool
config_has_listener_template(const struct config *c)
{
	for (size_t i = 0; i < NELEM(client_listeners); i++)
		if (template_key(c, &client_listeners[i]) != KEY_MAX)
			return true;
	return false;
}

void
config_unopened_listeners(const struct config *c,
    const struct iface_vec *ifaces, struct strmap *out)
{
	const struct config_env env = { .ifaces = *ifaces };

	for (size_t i = 0; i < NELEM(client_listeners); i++) {
		enum key key = template_key(c, &client_listeners[i]);
		struct problems ignored = { 0 };
		struct strs now = { 0 };

		if (key == KEY_MAX)
			continue;
		addr_list(c->values, key, key, false, &env, &now, &ignored);
		for (size_t k = 0; k < now.n; k++)
			if (!config_listens_on(&c->listen,
			    client_listeners[i].kind, now.item[k]))
				strmap_put(out, now.item[k],
				    config_keys[key].path);
		strs_clear(&now);
		strs_clear(&ignored.line);
	}
}
