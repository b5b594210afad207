/*
 * Translation of the catalog's structs into a sidecar's; see describe.h.
 */
#include <sys/un.h>

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/entries/routing.h"
#include "common/net/socket_file.h"
#include "common/pki/identity.h"
#include "common/proxy/describe.h"
#include "common/proxy/envoy_settings.h"
#include "common/proxy/gate_rules.h"
#include "common/proxy/gateway.h"
#include "common/proxy/listen_table.h"
#include "common/schema/walk.h"
#include "common/types/limits.h"
#include "common/types/names.h"
#include "common/types/virtual.h"

#define LOOPBACK	"127.0.0.1"
#define DEFAULT_SOCKET_MODE "0666"	/* as open as a TCP port is */
#define OCTAL		8
#define PROTOCOL_MAX	16

char *
literal_address(const char *host, int64_t port)
{
	struct sockaddr_storage	 address;
	char			 text[ADDR_TEXT_MAX];

	if (strcasecmp(host, "localhost") == 0)
		host = LOOPBACK;
	if (port < 1 || port > UINT16_MAX ||
	    addr_parse(host, (uint16_t)port, &address) == -1)
		return NULL;
	return xstrdup(addr_text(&address, text, sizeof(text)));
}

/* ---- settings ---- */

/* Config is written by users, so its numbers and booleans may be strings. */
static int64_t
number_of(const struct json *object, const char *key, int64_t fallback)
{
	const struct json	*value = json_get(object, key);
	long long		 n;

	if (value == NULL || value->str == NULL)
		return fallback;
	n = strtoll(value->str, NULL, 10);
	return n > 0 ? n : fallback;
}

static uint64_t
timeout_of(const struct json *object, const char *key, int64_t fallback)
{
	int64_t ms = number_of(object, key, fallback);

	return ms < SIDECAR_TIMEOUT_MAX_MS ? (uint64_t)ms :
	    SIDECAR_TIMEOUT_MAX_MS;
}

bool
sidecar_config_flag(const struct json *object, const char *key)
{
	const struct json *value = json_get(object, key);

	return value != NULL && (value->truth ||
	    strcmp(json_text(object, key), "true") == 0);
}

static void
add_problem(struct strs *problems, const char *what, const char *name,
    const char *why)
{
	char *text;

	xasprintf(&text, "%s \"%.200s\" is not served, because %s", what,
	    name, why);
	strs_add(problems, text);
	free(text);
}

static bool
is_default(const struct json *upstream, const char *key)
{
	return strcmp(str_or(json_text(upstream, key), "default"),
	    "default") == 0;
}

/*
 * Returns the path of an upstream's socket, which the caller frees, or NULL if it
 * has no valid one.  A relative path begins at the root, as in Envoy's image.
 */
static char *
socket_path_of(const struct json *given, uint64_t *mode)
{
	const char	*path = json_text(given, "LocalBindSocketPath");
	const char	*digits = json_text(given, "LocalBindSocketMode");
	char		*absolute, *end;

	*mode = strtoull(str_or(digits, DEFAULT_SOCKET_MODE), &end, OCTAL);
	if (*path == '\0' || *path == '@' || *end != '\0' ||
	    *mode > SOCKET_FILE_MODE_MAX ||
	    strlen(path) + 1 >= sizeof(((struct sockaddr_un *)NULL)->sun_path))
		return NULL;
	xasprintf(&absolute, "%s%s", *path == '/' ? "" : "/", path);
	return absolute;
}

/* A registration and the central defaults spell the key differently. */
static void
describe_limit(const struct json *config, struct sidecar_upstream *upstream)
{
	const struct json *limits = envoy_settings_limits(config);

	upstream->max_conns = (uint64_t)number_of(limits, "max_connections",
	    number_of(limits, "MaxConnections", 0));
	upstream->own_protocol = *json_text(config, "protocol") != '\0';
	upstream->is_http = config_is_http(json_text(config, "protocol"));
}

static void
add_upstream(const struct json *given, struct sidecar *sidecar,
    struct strs *problems)
{
	const struct json	*config = json_get(given, "Config");
	const char		*name = json_text(given, "DestinationName");
	struct sidecar_upstream	*upstream;
	char			*listen;
	uint64_t		 mode = 0;

	if (*json_text(given, "DestinationPeer") != '\0' ||
	    !is_default(given, "DestinationPartition") ||
	    !is_default(given, "DestinationNamespace")) {
		add_problem(problems, "the upstream", name, "disco has no "
		    "peers, partitions or namespaces");
		return;
	}
	if (*json_text(given, "DestinationPort") != '\0') {
		add_problem(problems, "the upstream", name, "the mesh reaches "
		    "only the default port of a service");
		return;
	}
	if (strlen(name) > LIMITS_NAME_MAX ||
	    strlen(json_text(given, "Datacenter")) > LIMITS_NAME_MAX) {
		add_problem(problems, "the upstream", name, "its name or "
		    "datacenter is too long");
		return;
	}
	if (sidecar->upstreams.n >= SIDECAR_UPSTREAMS_MAX) {
		add_problem(problems, "the upstream", name, "the sidecar has "
		    "too many upstreams");
		return;
	}
	listen = literal_address(str_or(json_text(given, "LocalBindAddress"),
	    LOOPBACK), number_of(given, "LocalBindPort", 0));
	if (listen == NULL && (listen = socket_path_of(given, &mode)) == NULL) {
		add_problem(problems, "the upstream", name,
		    *json_text(given, "LocalBindSocketPath") != '\0' ?
		    "its socket needs a file name of at most 106 bytes, and an "
		    "octal mode" : "it needs a local_bind_port, and an IP "
		    "address if it has a local_bind_address");
		return;
	}
	upstream = VEC_ADD(&sidecar->upstreams);
	upstream->listen = listen;
	upstream->mode = mode;
	str_set(&upstream->name, name);
	str_set(&upstream->datacenter, json_text(given, "Datacenter"));
	upstream->is_query = strcmp(json_text(given, "DestinationType"),
	    "prepared_query") == 0;
	upstream->connect_ms = timeout_of(config, "connect_timeout_ms",
	    SIDECAR_UPSTREAM_MS);
	upstream->own_timeout = number_of(config, "connect_timeout_ms", 0) > 0;
	upstream->prefer_local = sidecar_config_flag(config, "prefer_local");
	describe_limit(config, upstream);
}

/* The kernel sends a connection for a wildcard to the loopback address. */
static char *
destination(const char *host, int64_t port)
{
	struct listen_entry	 at;
	char			*text = literal_address(host, port);

	if (!listen_entry_parse(&at, text) || !listen_is_wildcard(&at))
		return text;
	free(text);
	return literal_address(listen_is_ipv4(&at) ? LOOPBACK : "::1", port);
}

static char *
target_of(const struct proxy_config *proxy, const struct json *config)
{
	const char	*given = json_text(config, "local_service_address");
	char		 host[ADDR_TEXT_MAX];
	int		 port;

	if (*given == '\0')
		return destination(str_or(proxy->local_service_address,
		    LOOPBACK), proxy->local_service_port);
	if (hostport_split(given, host, sizeof(host), &port) == -1)
		return NULL;
	return destination(host, port);
}

static void
describe_inbound(const struct node_service *service, const struct json *config,
    const char *any_address, struct sidecar *sidecar, struct strs *problems)
{
	const char	*bind = json_text(config, "bind_address");
	const char	*path = service->proxy.local_service_socket_path;
	int64_t		 port = number_of(config, "bind_port", service->port);

	/* The sidecar of a service without a port listens for its check. */
	sidecar->target = target_of(&service->proxy, config);
	if (sidecar->target == NULL && !str_empty(path)) {
		add_problem(problems, "the service", sidecar->service,
		    "the proxy cannot connect to a Unix socket");
		return;
	}
	if (sidecar->target == NULL &&
	    service->proxy.local_service_port != 0) {
		add_problem(problems, "the service", sidecar->service,
		    "its local_service_address is not an IP address");
		return;
	}
	sidecar->listen = literal_address(str_or(bind,
	    str_or(service->address, "")), port);
	if (sidecar->listen == NULL && *bind == '\0')
		sidecar->listen = literal_address(any_address, port);
	if (sidecar->listen == NULL)
		add_problem(problems, "the service", sidecar->service, "its "
		    "proxy needs a port, and an IP address if it has a "
		    "bind_address");
}

/* A transparent sidecar can reach an upstream without a listener. */
static bool
has_listener(const struct json *upstream)
{
	return number_of(upstream, "LocalBindPort", 0) != 0 ||
	    *json_text(upstream, "LocalBindSocketPath") != '\0';
}

static bool
is_taken(const struct sidecar *sidecar, const char *address)
{
	for (size_t i = 0; i < sidecar->upstreams.n; i++)
		if (str_equal(sidecar->upstreams.item[i].listen, address))
			return true;
	for (size_t i = 0; i < sidecar->exposed.n; i++)
		if (str_equal(sidecar->exposed.item[i].listen, address))
			return true;
	return str_equal(sidecar->listen, address) ||
	    str_equal(sidecar->target, address);
}

/* Returns the address with another port, which the caller frees, or NULL. */
static char *
with_port(const char *address, int64_t port)
{
	char	 host[ADDR_TEXT_MAX];
	int	 old;

	if (hostport_split(address, host, sizeof(host), &old) == -1)
		return NULL;
	return literal_address(host, port != 0 ? port : old);
}

static void
copy_strings(const struct json *list, struct strs *to)
{
	for (const struct json *item = list != NULL ? list->child : NULL;
	    item != NULL; item = item->next)
		strs_add(to, str_or(item->str, ""));
}

/* A path uses the hosts of the public port and of the application. */
static void
add_exposed(const struct json *given, struct sidecar *sidecar,
    struct strs *problems)
{
	const char		*why = NULL;
	struct sidecar_exposed	 e = {
		.path = xstrdup(json_text(given, "Path")),
		.listen = with_port(str_or(sidecar->listen, ""),
		    number_of(given, "ListenerPort", -1)),
		.target = with_port(str_or(sidecar->target, LOOPBACK),
		    number_of(given, "LocalPathPort", 0)),
		.http2 = strcasecmp(json_text(given, "Protocol"), "http2") == 0
	};

	if (e.listen == NULL || e.target == NULL)
		why = "it needs a listener_port and a local_path_port";
	else if (is_taken(sidecar, e.listen))
		why = "its listener_port is another port of the sidecar";
	else if (!gate_path_is_valid(e.path))
		why = "it must begin with a slash, and be written as in a URL";
	else if (sidecar->exposed.n >= SIDECAR_EXPOSED_MAX)
		why = "the sidecar has too many exposed paths";
	if (why != NULL) {
		add_problem(problems, "the exposed path", e.path, why);
		schema_clear(&sidecar_exposed_schema, &e);
		return;
	}
	copy_strings(json_get(given, "Callers"), &e.callers);
	copy_strings(json_get(given, "Headers"), &e.headers);
	memcpy(VEC_ADD(&sidecar->exposed), &e, sizeof(e));
}

static void
describe_exposed(const struct expose *expose, struct sidecar *sidecar,
    struct strs *problems)
{
	struct json *list = any_to_tree(&expose->paths);

	for (const struct json *path = list != NULL ? list->child : NULL;
	    path != NULL; path = path->next)
		add_exposed(path, sidecar, problems);
	json_free(list);
}

static void
add_gateway_listener(const struct json *given, struct sidecar *sidecar,
    struct strs *problems)
{
	const char	*host = json_text(given, "LocalBindAddress");
	const char	*why = json_text(given, GATEWAY_REFUSAL);

	if (*why == '\0' || sidecar_config_flag(given, GATEWAY_ROUTED))
		add_upstream(given, sidecar, problems);
	else
		xasprintf(VEC_ADD(problems), "the listener on port %lld%s%.64s "
		    "is not served, because %.200s",
		    (long long)number_of(given, "LocalBindPort", 0),
		    *host != '\0' ? " of " : "", host, why);
}

/* A gateway calls in its own name, and accepts no callers from the mesh. */
static void
describe_gateway(const struct node_service *service, struct sidecar *sidecar,
    struct strs *problems)
{
	struct json		*list = any_to_tree(&service->proxy.upstreams);
	const struct json	*listener = list != NULL ? list->child : NULL;

	str_set(&sidecar->service, str_or(service->service, ""));
	if (listener == NULL)
		add_problem(problems, "the gateway", sidecar->service, "it has "
		    "no listeners; it needs an ingress-gateway entry of that "
		    "name, and an agent of disco");
	for (; listener != NULL; listener = listener->next)
		add_gateway_listener(listener, sidecar, problems);
	json_free(list);
}

static void
describe_proxy(const struct node_service *service, const struct json *config,
    const char *any_address, struct sidecar *sidecar, struct strs *problems)
{
	struct json		*list = any_to_tree(&service->proxy.upstreams);
	const struct json	*upstream;

	describe_inbound(service, config, any_address, sidecar, problems);
	for (upstream = list != NULL ? list->child : NULL; upstream != NULL;
	    upstream = upstream->next)
		if (!service_is_transparent(service) || has_listener(upstream))
			add_upstream(upstream, sidecar, problems);
	describe_exposed(&service->proxy.expose, sidecar, problems);
	json_free(list);
}

bool
service_is_from_nomad(const struct node_service *service)
{
	return strncmp(str_or(service->id, ""), NOMAD_PREFIX,
	    strlen(NOMAD_PREFIX)) == 0;
}

bool
sidecar_is_outside_nomad(const struct node_service *service)
{
	return strcmp(str_or(service->kind, ""), "connect-proxy") == 0 &&
	    !service_is_from_nomad(service);
}

bool
sidecar_is_for_proxyd(const struct node_service *service)
{
	struct json	*config;
	bool		 external;

	if (!sidecar_is_outside_nomad(service))
		return false;
	config = any_to_tree(&service->proxy.config);
	external = sidecar_config_flag(config, "external");
	json_free(config);
	return !external;
}

const char *
sidecar_any_address(const char *advertised)
{
	return strchr(str_or(advertised, ""), ':') != NULL ? "::" : "0.0.0.0";
}

void
sidecar_describe(const struct node_service *service, const char *any_address,
    struct sidecar *sidecar, struct strs *problems)
{
	struct json *config = any_to_tree(&service->proxy.config);

	memset(sidecar, 0, sizeof(*sidecar));
	str_set(&sidecar->id, service->id);
	str_set(&sidecar->service,
	    str_or(service->proxy.destination_service_name, ""));
	envoy_settings_describe(&service->proxy, config, sidecar);
	sidecar->handshake_ms = timeout_of(config, "handshake_timeout_ms",
	    SIDECAR_HANDSHAKE_MS);
	sidecar->target_ms = timeout_of(config, "local_connect_timeout_ms",
	    SIDECAR_TARGET_MS);
	sidecar->drain_ms = timeout_of(config, "drain_timeout_ms", 0);
	sidecar->max_inbound = (uint64_t)number_of(config,
	    "max_inbound_connections", 0);
	if (*json_text(config, "protocol") != '\0')
		sidecar->protocol = xstrndup(json_text(config, "protocol"),
		    PROTOCOL_MAX);
	if (service_is_gateway(service))
		describe_gateway(service, sidecar, problems);
	else
		describe_proxy(service, config, any_address, sidecar, problems);
	json_free(config);
}

void
sidecar_describe_transparent(const struct node_service *service,
    struct sidecar *sidecar, struct strs *problems)
{
	int64_t		 port;
	struct json	*config;

	if (!service_is_transparent(service))
		return;
	port = service->proxy.transparent_proxy.outbound_listener_port;
	sidecar->outbound = literal_address(LOOPBACK,
	    port != 0 ? port : SIDECAR_OUTBOUND_PORT);
	if (sidecar->outbound == NULL || is_taken(sidecar, sidecar->outbound)) {
		str_set(&sidecar->outbound, NULL);
		add_problem(problems, "the mode", "transparent", "its "
		    "outbound_listener_port is invalid, or is another port of "
		    "the sidecar");
	}
	config = any_to_tree(&service->proxy.config);
	sidecar->idle_ms = timeout_of(config, "idle_destination_ms",
	    SIDECAR_IDLE_MS);
	json_free(config);
}

/* ---- instances ---- */

/* Returns -1 for an instance that is critical. */
static int64_t
weight_of(const struct check_service_node *entry)
{
	const struct service_weights	*weights = entry->service.weights;
	const char			*status;
	bool				 warning = false;
	size_t				 i;

	for (i = 0; i < entry->checks.n; i++) {
		status = str_or(entry->checks.item[i].status, "");
		if (strcmp(status, HEALTH_WARNING) == 0)
			warning = true;
		else if (strcmp(status, HEALTH_PASSING) != 0)
			return -1;
	}
	if (weights == NULL)
		return 1;
	return warning ? weights->warning : weights->passing;
}

/* Returns "ADDRESS:PORT" or "NAME:PORT", which the caller frees, or NULL. */
static char *
address_of(const struct check_service_node *entry)
{
	const char	*host = str_or(entry->service.address,
			    str_or(entry->node.address, ""));
	const int64_t	 port = entry->service.port;
	char		*address = literal_address(host, port);

	if (address == NULL && port > 0 && port <= UINT16_MAX &&
	    addr_is_host_name(host))
		xasprintf(&address, "%s:%d", host, (int)port);
	return address;
}

static bool
is_passing(const struct check_service_node *entry)
{
	for (size_t i = 0; i < entry->checks.n; i++)
		if (strcmp(str_or(entry->checks.item[i].status, ""),
		    HEALTH_PASSING) != 0)
			return false;
	return true;
}

const char *
sidecar_instance_fault(const struct check_service_node *entry,
    const struct upstream_target *target)
{
	int64_t	 weight = weight_of(entry);
	char	*address;

	if (weight <= 0)
		return weight < 0 ? "a check is critical" : "its weight is 0";
	if (target->only_passing && !is_passing(entry))
		return "a check has a warning, and the subset has OnlyPassing";
	if ((address = address_of(entry)) == NULL)
		return "it needs a valid address and a port";
	free(address);
	return NULL;
}

void
sidecar_describe_instance(const struct check_service_node *entry,
    const struct upstream_target *target, const struct sidecar_home *home,
    struct sidecar_instance *instance)
{
	struct listen_entry at;

	if (sidecar_instance_fault(entry, target) != NULL)
		return;
	instance->address = address_of(entry);
	instance->weight = (uint64_t)weight_of(entry);
	str_set(&instance->node, str_or(entry->node.node, ""));
	str_set(&instance->datacenter, str_or(entry->node.datacenter,
	    str_or(target->datacenter, home->datacenter)));
	instance->local = strcasecmp(instance->node, home->node) == 0 &&
	    strcasecmp(instance->datacenter, home->datacenter) == 0;
	/* A host name can also stand for a loopback address. */
	if (!instance->local && (!listen_entry_parse(&at, instance->address) ||
	    listen_is_loopback(&at) || listen_is_wildcard(&at)))
		instance->host = literal_address(
		    str_or(entry->node.address, ""), entry->service.port);
}

void
sidecar_set_instances(struct upstream_target *target,
    const struct check_service_node_vec *list, const struct sidecar_home *home)
{
	size_t i;

	sidecar_instances_clear(&target->instances);
	target->instances.set = true;
	for (i = 0; i < list->n; i++)
		if (sidecar_instance_fault(&list->item[i], target) == NULL)
			sidecar_describe_instance(&list->item[i], target, home,
			    VEC_ADD(&target->instances));
	target->unusable = list->n - target->instances.n;
}

void
sidecar_peer_domains(const struct ca_roots *ca, struct strs *domains)
{
	char *domain;

	strs_clear(domains);
	if (!str_empty(ca->domain))
		strs_add(domains, ca->domain);
	for (size_t i = 0; i < ca->roots.n; i++) {
		if (str_empty(ca->roots.item[i].cluster))
			continue;
		xasprintf(&domain, "%s" CA_DOMAIN_END,
		    ca->roots.item[i].cluster);
		if (!strs_has(domains, domain))
			strs_add(domains, domain);
		free(domain);
	}
}
