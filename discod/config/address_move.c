/*
 * The rules for when the agent gives up an address that its host has lost.
 *
 * While an address is missing, the detection finds whatever else the host has,
 * such as a container bridge or a floating address.  The agent would not come
 * back from there, so it takes such an address late or never.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/cidr.h"
#include "discod/config/address_move.h"

static const struct iface *
find_address(const struct iface_vec *ifaces, const char *ip)
{
	size_t	i;

	for (i = 0; ip != NULL && i < ifaces->n; i++)
		if (strcmp(ifaces->item[i].ip, ip) == 0)
			return &ifaces->item[i];
	return NULL;
}

static bool
is_local_only(const char *ip)
{
	static const char *const networks[] = {
		"127.0.0.0/8", "169.254.0.0/16", "::1/128", "fe80::/10"
	};
	struct sockaddr_storage	ss;
	struct nets		nets = { 0 };
	size_t			i;
	bool			local;

	for (i = 0; i < NELEM(networks); i++)
		(void)nets_add(&nets, networks[i]);
	local = addr_parse(ip, 0, &ss) == -1 || nets_have_addr(&nets, &ss);
	nets_clear(&nets);
	return local;
}

static bool
is_ipv6(const char *ip)
{
	return strchr(ip, ':') != NULL;
}

static bool
has_default_route(const struct iface *on)
{
	return on->gateway || (on->flags & IFACE_DIRECT_ROUTE) != 0;
}

static bool
is_container_bridge(const struct iface *on)
{
	static const char *const names[] = {
		"cni0", "docker0", "lxcbr0", "lxdbr0", "nomad", "podman0",
		"virbr0"
	};

	for (size_t i = 0; on != NULL && i < NELEM(names); i++)
		if (strcmp(on->name, names[i]) == 0)
			return true;
	return false;
}

bool
address_is_provisional(const struct iface_vec *ifaces, const char *ip,
    const char *bind)
{
	return is_local_only(ip) || (is_ipv6(ip) && !is_ipv6(bind)) ||
	    is_container_bridge(find_address(ifaces, ip));
}

bool
address_is_better(const struct iface_vec *ifaces, const char *ip,
    const char *bind)
{
	return find_address(ifaces, ip) != NULL &&
	    is_ipv6(ip) == is_ipv6(bind) &&
	    !address_is_provisional(ifaces, ip, bind);
}

bool
address_move_is_lost(struct address_move *m, const struct iface_vec *ifaces,
    const char *ip)
{
	const struct iface	*on = find_address(ifaces, ip);
	size_t			 i;

	if (on == NULL)
		return m->iface != NULL;
	address_move_clear(m);
	m->iface = xstrdup(on->name);
	for (i = 0; i < ifaces->n; i++)
		if (strcmp(ifaces->item[i].name, on->name) == 0)
			strs_add(&m->others, ifaces->item[i].ip);
	return false;
}

bool
address_move_is_due(struct address_move *m, const struct iface_vec *ifaces,
    const char *from, const char *to)
{
	const struct iface	*on = find_address(ifaces, to);
	bool			 same_iface;

	same_iface = on != NULL && strcmp(on->name, m->iface) == 0;
	if (on == NULL || (!same_iface && !has_default_route(on)) ||
	    is_local_only(to) || is_ipv6(from) != is_ipv6(to)) {
		m->polls = 0;
		return false;
	}
	if (m->candidate == NULL || strcmp(m->candidate, to) != 0) {
		str_set(&m->candidate, to);
		m->polls = 0;
	}
	return ++m->polls >= (same_iface && !strs_has(&m->others, to) ?
	    MOVE_POLLS : MOVE_POLLS_SLOW);
}

void
address_move_clear(struct address_move *m)
{
	free(m->iface);
	free(m->candidate);
	strs_clear(&m->others);
	memset(m, 0, sizeof(*m));
}
