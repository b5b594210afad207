/*
 * The ranking of a container's addresses; see address.h.
 */
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/cidr.h"
#include "dockd/address.h"

static bool
is_ipv6(const char *ip)
{
	return strchr(ip, ':') != NULL;
}

/* Returns the length of the address in bytes, or 0 if it is invalid. */
static size_t
to_bytes(const char *ip, uint8_t bytes[16])
{
	struct sockaddr_storage	 address;

	return addr_is_ip(ip) && addr_parse(ip, 0, &address) == 0 ?
	    addr_to_bytes(&address, bytes) : 0;
}

static bool
is_specific(const char *ip)
{
	static const uint8_t	 any[16];
	uint8_t			 bytes[16] = { 0 };

	return to_bytes(ip, bytes) > 0 && memcmp(bytes, any, sizeof(any)) != 0;
}

static bool
is_loopback(const char *ip)
{
	uint8_t	 bytes[16];
	size_t	 len = to_bytes(ip, bytes);

	return len > 0 && ip_is_loopback(bytes, len);
}

/* ---- the container's own addresses ---- */

/* The engine may refuse to list its networks, so the name counts too. */
static enum address_rank
network_rank(const struct inspection *in, const struct json *attachment)
{
	const struct json	*network;
	const char		*driver;

	network = inspect_network(in->networks, attachment);
	driver = inspect_text(network, "Driver");
	if (network != NULL ? inspect_flag(network, "Ingress") :
	    strcmp(str_or(attachment->key, ""), "ingress") == 0)
		return ADDRESS_INGRESS;
	if (inspect_flag(network, "Internal"))
		return ADDRESS_INTERNAL;
	if (strcmp(driver, "macvlan") == 0 || strcmp(driver, "ipvlan") == 0)
		return ADDRESS_LAN;
	return strcmp(driver, "overlay") == 0 ? ADDRESS_OVERLAY :
	    ADDRESS_BRIDGE;
}

static struct address
address_in(const struct json *attachment, enum address_rank rank, bool ipv6,
    uint16_t port)
{
	const char	*v4 = inspect_text(attachment, "IPAddress");
	const char	*v6 = inspect_text(attachment, "GlobalIPv6Address");
	const char	*first = ipv6 ? v6 : v4, *second = ipv6 ? v4 : v6;
	struct address	 a = { .rank = rank, .port = port };

	if (is_specific(first)) {
		a.ip = first;
		a.other_ip = is_specific(second) ? second : NULL;
	} else if (is_specific(second))
		a.ip = second;
	else
		a.rank = ADDRESS_NONE;
	return a;
}

/* Considers the networks from the rank `from` on. */
static struct address
best_own(const struct inspection *in, const char *name, enum address_rank from,
    bool ipv6, uint16_t port)
{
	const struct json	*j;
	struct address		 a, best = { .rank = ADDRESS_NONE };

	j = inspect_first(in->owner, "NetworkSettings.Networks");
	if (j == NULL && name == NULL)
		return address_in(inspect_get(in->owner, "NetworkSettings"),
		    ADDRESS_BRIDGE, ipv6, port);
	for (; j != NULL; j = j->next) {
		a = address_in(j, network_rank(in, j), ipv6, port);
		if (a.rank >= from && a.rank < best.rank &&
		    (name == NULL || strcmp(str_or(j->key, ""), name) == 0))
			best = a;
	}
	return best;
}

struct address
address_own(const struct inspection *in, const struct address_node *node,
    uint16_t port, const char *network)
{
	return best_own(in, network, ADDRESS_LAN, is_ipv6(node->ip), port);
}

/* ---- published ports ---- */

/*
 * Docker still lists the ports after their network has been disconnected, and
 * Podman lists them with a macvlan network.  Without root, Podman forwards them
 * itself, and needs no bridge that leads outside.
 */
static bool
can_publish(const struct inspection *in)
{
	enum address_rank	 rank;

	rank = best_own(in, NULL, ADDRESS_BRIDGE, false, 0).rank;
	if (rank != ADDRESS_INTERNAL && rank != ADDRESS_NONE)
		return true;
	return in->podman &&
	    best_own(in, NULL, ADDRESS_LAN, false, 0).rank != ADDRESS_LAN;
}

/* Returns the address of one IP version that a binding listens on, or NULL. */
static const char *
bound_ip(const struct inspection *in, const struct address_node *node,
    const struct json *binding, bool ipv6)
{
	const char	*ip = inspect_text(binding, "HostIp");
	/* Podman writes 0.0.0.0 for both versions. */
	bool		 both = *ip == '\0' ||
			    (in->podman && strcmp(ip, "0.0.0.0") == 0);

	if (!both && is_ipv6(ip) != ipv6)
		return NULL;
	if (is_specific(ip))
		return ip;
	return is_ipv6(node->ip) == ipv6 ? node->ip : node->other_ip;
}

/* Returns the best binding of one IP version.  host_port 0 stands for any. */
static struct address
best_binding(const struct inspection *in, const struct address_node *node,
    const struct json *bindings, bool ipv6, uint16_t host_port)
{
	struct address	 a = { .published = true };
	struct address	 best = { .rank = ADDRESS_NONE };

	for (const struct json *j = bindings; j != NULL; j = j->next) {
		a.ip = bound_ip(in, node, j, ipv6);
		a.port = inspect_host_port(j);
		if (a.ip == NULL || a.port == 0 ||
		    (host_port != 0 && a.port != host_port))
			continue;
		a.is_node = a.ip == node->ip || a.ip == node->other_ip;
		a.rank = is_loopback(a.ip) && !is_loopback(node->ip) ?
		    ADDRESS_LOOPBACK : ADDRESS_PUBLISHED;
		if (a.rank < best.rank || (a.rank == best.rank &&
		    strcmp(a.ip, node->ip) == 0 && !best.is_node))
			best = a;
	}
	return best;
}

static struct address
best_published(const struct inspection *in, const struct address_node *node,
    const struct json *bindings)
{
	bool		 ipv6 = is_ipv6(node->ip);
	struct address	 best = best_binding(in, node, bindings, ipv6, 0);
	struct address	 other = best_binding(in, node, bindings, !ipv6, 0);

	if (other.rank < best.rank) {
		other.is_node = false;
		return other;
	}
	/* A service has one port for both of its addresses. */
	other = best_binding(in, node, bindings, !ipv6, best.port);
	if (other.rank == best.rank)
		best.other_ip = other.ip;
	best.is_node = best.is_node && best.other_ip == node->other_ip;
	return best;
}

struct address
address_best(const struct inspection *in, const struct address_node *node,
    uint16_t port, enum inspect_protocol protocol)
{
	struct address	 own = address_own(in, node, port, NULL), published;

	if (strcmp(inspect_network_mode(in->owner), "host") == 0)
		return (struct address){ .ip = node->ip, .rank = ADDRESS_HOST,
		    .port = port, .is_node = true };
	published = best_published(in, node, can_publish(in) ?
	    inspect_bindings(in->owner, port, protocol) : NULL);
	return published.rank < own.rank ? published : own;
}

/* The kernel forwards the connections to all other published addresses. */
struct address
address_behind_proxy(const struct inspection *in, const struct address *a,
    uint16_t port)
{
	struct address	 own;

	if (!in->local_bridges || !a->published ||
	    (!is_ipv6(a->ip) && !is_loopback(a->ip)))
		return *a;
	own = best_own(in, NULL, ADDRESS_BRIDGE, is_ipv6(a->ip), port);
	return own.rank == ADDRESS_BRIDGE ? own : *a;
}
