/*
 * The listeners of an ingress gateway; see gateway.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_entry.h"
#include "common/proxy/describe.h"
#include "common/proxy/gateway.h"
#include "common/proxy/listen_table.h"
#include "common/schema/walk.h"

#define HOSTS_MAX	8	/* Each listener takes a socket on each. */
#define HOST_BYTES_MAX	64	/* No IP address is longer. */

#define GATEWAY_CONFIG(F, T)						\
	F(T, STR, , protocol, "protocol", S_OPT, NULL)			\
	F(T, STRUCT, entry_limits, limits, "limits", 0, NULL)
SCHEMA_DECLARE(gateway_config, GATEWAY_CONFIG)
SCHEMA_DEFINE(gateway_config, GATEWAY_CONFIG)

#define GATEWAY_UPSTREAM(F, T)						\
	F(T, STR, , service, "DestinationName", 0, NULL)		\
	F(T, STR, , host, "LocalBindAddress", 0, NULL)			\
	F(T, INT, , port, "LocalBindPort", 0, NULL)			\
	F(T, PTR, gateway_config, config, "Config", S_OPT, NULL)	\
	F(T, STR, , refusal, GATEWAY_REFUSAL, S_OPT, NULL)
SCHEMA_DECLARE(gateway_upstream, GATEWAY_UPSTREAM)
SCHEMA_DEFINE(gateway_upstream, GATEWAY_UPSTREAM)

bool
service_is_gateway(const struct node_service *service)
{
	return str_equal(service->kind, KIND_INGRESS);
}

/* ---- addresses ---- */

static void
add_host(struct strs *hosts, const char *given)
{
	char *host = xstrndup(str_or(given, ""), HOST_BYTES_MAX);

	if (hosts->n <= HOSTS_MAX && !strs_has(hosts, host))
		strs_add(hosts, host);
	free(host);
}

/* HCL has a list of one object where a block was written. */
static const struct json *
object_of(const struct json *value)
{
	return value != NULL && value->type == JSON_ARRAY ? value->child :
	    value;
}

/* The ports of these addresses have no effect, because the entry has them. */
static void
list_hosts(const struct node_service *service, struct strs *hosts)
{
	const struct service_address_map *tagged = &service->tagged_addresses;
	struct json		*config = any_to_tree(&service->proxy.config);
	const struct json	*named, *at;

	if (!sidecar_config_flag(config, GATEWAY_NO_DEFAULT_BIND))
		add_host(hosts, str_or(service->address, "0.0.0.0"));
	if (sidecar_config_flag(config, GATEWAY_BIND_TAGGED))
		for (size_t i = 0; i < tagged->n; i++)
			add_host(hosts, tagged->item[i].val.address);
	named = object_of(json_get(config, GATEWAY_BIND_ADDRESSES));
	for (at = named != NULL ? named->child : NULL; at != NULL;
	    at = at->next)
		add_host(hosts, str_or(json_text(object_of(at), "Address"),
		    json_text(object_of(at), "address")));
	json_free(config);
}

static bool
parse_host(const char *host, struct listen_entry *at)
{
	char	*address = literal_address(host, 1);
	bool	 valid = listen_entry_parse(at, address);

	free(address);
	return valid;
}

/* An address cannot be bound beside a wildcard.  That of IPv6 includes IPv4. */
static bool
is_covered(const struct strs *hosts, const char *host)
{
	struct listen_entry at, other;

	if (!parse_host(host, &at))
		return false;
	for (size_t i = 0; i < hosts->n; i++)
		if (parse_host(hosts->item[i], &other) &&
		    listen_is_wildcard(&other) &&
		    memcmp(other.ip, at.ip, sizeof(at.ip)) != 0 &&
		    (listen_is_ipv4(&at) || !listen_is_ipv4(&other)))
			return true;
	return false;
}

/* ---- upstreams ---- */

struct encoder {
	struct strs		 hosts;
	gateway_refusal_fn	*refusal;
	void			*arg;
	struct wbuf		 items;
	size_t			 n;
};

static void
put_upstream(struct encoder *x, const struct ingress_port *port,
    const char *host, const char *refusal)
{
	struct gateway_config		 config = {
		.protocol = port->protocol,
		.limits.connections = port->max_conns
	};
	const struct gateway_upstream	 upstream = {
		.service = port->service, .port = port->port,
		.host = (char *)(uintptr_t)host,
		.config = port->max_conns > 0 ? &config : NULL,
		.refusal = (char *)(uintptr_t)refusal
	};

	schema_encode(&gateway_upstream_schema, &upstream, &x->items);
	x->n++;
}

static void
put_on_host(struct encoder *x, const struct ingress_port *port,
    const char *host)
{
	char		*address = literal_address(host, port->port);
	const char	*why = NULL;

	if (address == NULL)
		why = "that is not an IP address";
	else
		why = x->refusal(address, x->arg);
	put_upstream(x, port, host, why);
	free(address);
}

static void
put_port(struct encoder *x, const struct ingress_port *port)
{
	if (!str_empty(port->refusal) && !port->routed)
		put_upstream(x, port, NULL, port->refusal);
	else if (x->hosts.n == 0)
		put_upstream(x, port, NULL, "the gateway has "
		    GATEWAY_NO_DEFAULT_BIND " and no other address");
	else if (x->hosts.n > HOSTS_MAX)
		put_upstream(x, port, NULL, "the gateway has too many "
		    "addresses");
	else
		for (size_t i = 0; i < x->hosts.n; i++)
			if (!is_covered(&x->hosts, x->hosts.item[i]))
				put_on_host(x, port, x->hosts.item[i]);
}

void
gateway_upstreams(const struct node_service *service,
    const struct ingress_ports *all, gateway_refusal_fn *refusal, void *arg,
    struct bytes *upstreams)
{
	struct encoder	x = { .refusal = refusal, .arg = arg };
	struct wbuf	w;

	list_hosts(service, &x.hosts);
	wb_init(&x.items, 0);
	/* The proxy reports the first that exceeds its limit. */
	for (size_t i = 0; i < all->ports.n && x.n <= SIDECAR_UPSTREAMS_MAX;
	    i++)
		put_port(&x, &all->ports.item[i]);
	wb_init(&w, 0);
	mp_array(&w, x.n);
	if (x.n > 0)
		wb_bytes(&w, x.items.p, x.items.len);
	memset(upstreams, 0, sizeof(*upstreams));
	bytes_set(upstreams, w.p, w.len);
	wb_free(&w);
	wb_free(&x.items);
	strs_clear(&x.hosts);
}
