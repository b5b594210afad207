/*
 * Reads the addresses and the default routes of this host from the kernel.
 */
#include <netinet/in.h>

#include <ifaddrs.h>
#include <net/if.h>
#include <net/route.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/schema/schema.h"
#include "common/sockaddr/sockaddr.h"

#define ROUTES_MAX	(1u << 20)

/* Returns true if a line of /proc is a default route of the wanted kind. */
static bool
is_default_route(const char *line, bool v6, bool gateway,
    char name[IF_NAMESIZE])
{
	char flags_text[16], mask[16] = "00000000";
	unsigned long flags;

	if (v6 ? sscanf(line, "00000000000000000000000000000000 00 %*s %*s %*s "
	    "%*s %*s %*s %15s %15s", flags_text, name) != 2 :
	    sscanf(line, "%15s 00000000 %*s %15s %*s %*s %*s %15s", name,
	    flags_text, mask) != 3)
		return false;
	flags = strtoul(flags_text, NULL, 16);
	if (gateway)
		return (flags & RTF_GATEWAY) != 0;
	return (flags & (RTF_GATEWAY | RTF_REJECT)) == 0 &&
	    strcmp(mask, "00000000") == 0;
}

/*
 * Finds the interface of the default route with or without a gateway, of IPv4 or
 * else of IPv6.  The first line counts, because the tables are sorted by metric.
 */
static void
default_route(bool gateway, char name[IF_NAMESIZE])
{
	static const char *const tables[] = {
		"/proc/net/route", "/proc/net/ipv6_route"
	};
	char *text, *line, *rest;
	bool found = false;

	for (size_t i = 0; !found && i < NELEM(tables); i++) {
		text = rest = file_read(tables[i], ROUTES_MAX, NULL);
		while (!found && (line = strsep(&rest, "\n")) != NULL)
			found = is_default_route(line, i == 1, gateway, name);
		free(text);
	}
	if (!found)
		*name = '\0';
}

/* Returns the prefix length of a network mask. */
static unsigned
mask_bits(const struct sockaddr *mask)
{
	const uint8_t *p;
	size_t i, n;
	unsigned bits = 0;

	if (mask == NULL)
		return 0;
	if (mask->sa_family == AF_INET6) {
		p = ((const struct sockaddr_in6 *)mask)->sin6_addr.s6_addr;
		n = 16;
	} else {
		p = (const uint8_t *)
		    &((const struct sockaddr_in *)mask)->sin_addr;
		n = 4;
	}
	for (i = 0; i < n; i++)
		bits += (unsigned)__builtin_popcount(p[i]);
	return bits;
}

void
ifaces_read(struct iface_vec *v)
{
	char gateway[IF_NAMESIZE], direct[IF_NAMESIZE];
	struct ifaddrs *list, *a;
	struct sockaddr_storage ss;
	struct iface *i;
	char ip[ADDR_TEXT_MAX];

	if (getifaddrs(&list) == -1)
		return;
	default_route(true, gateway);
	default_route(false, direct);
	for (a = list; a != NULL; a = a->ifa_next) {
		if (a->ifa_addr == NULL)
			continue;
		memset(&ss, 0, sizeof(ss));
		if (a->ifa_addr->sa_family == AF_INET)
			memcpy(&ss, a->ifa_addr, sizeof(struct sockaddr_in));
		else if (a->ifa_addr->sa_family == AF_INET6)
			memcpy(&ss, a->ifa_addr, sizeof(struct sockaddr_in6));
		else
			continue;
		i = VEC_ADD(v);
		i->name = xstrdup(a->ifa_name);
		i->ip = xstrdup(addr_ip(&ss, ip, sizeof(ip)));
		i->bits = mask_bits(a->ifa_netmask);
		i->flags = a->ifa_flags;
		if (strcmp(i->name, direct) == 0)
			i->flags |= IFACE_DIRECT_ROUTE;
		i->gateway = strcmp(i->name, gateway) == 0;
	}
	freeifaddrs(list);
}

void
ifaces_copy(struct iface_vec *to, const struct iface_vec *from)
{
	for (size_t i = 0; i < from->n; i++) {
		struct iface *f = VEC_ADD(to);

		*f = from->item[i];
		f->name = xstrdup(f->name);
		f->ip = xstrdup(f->ip);
	}
}

void
ifaces_clear(struct iface_vec *v)
{
	size_t i;

	for (i = 0; i < v->n; i++) {
		free(v->item[i].name);
		free(v->item[i].ip);
	}
	free(v->item);
	memset(v, 0, sizeof(*v));
}
