/*
 * Addresses of other datacenters.  See translate_addr.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/service_ports.h"
#include "common/response/translate_addr.h"

/* Texts are those of the row; v4, v6: NULL if none is said. */
struct reach {
	const char	*any, *v4, *v6;
	int64_t		 port;
};

static void
reach_node(struct reach *a, const char *address, const struct strmap *tagged)
{
	a->v4 = strmap_get(tagged, "wan_ipv4");
	a->v6 = strmap_get(tagged, "wan_ipv6");
	a->any = strmap_get(tagged, "wan");
	a->port = 0;
	if (a->v4 == NULL)
		a->v4 = strmap_get(tagged, "lan_ipv4");
	if (a->v6 == NULL)
		a->v6 = strmap_get(tagged, "lan_ipv6");
	if (a->any == NULL)
		a->any = str_or(address, "");
}

static const struct service_address *
tagged_of(const struct service_address_map *m, const char *key)
{
	size_t	i;

	for (i = 0; i < m->n; i++)
		if (strcmp(m->item[i].key, key) == 0)
			return &m->item[i].val;
	return NULL;
}

/*
 * Returns true if the tag "wan" makes an address of the LAN useless.  Only a
 * second IP address of the other family, with the same port, leaves it valid.
 */
static bool
replaces(const struct service_address *wan, const char *lan, int64_t port)
{
	if (wan == NULL || str_empty(wan->address))
		return false;
	return (wan->port != 0 && wan->port != port) ||
	    !addr_is_ip(wan->address) ||
	    (strchr(wan->address, ':') == NULL) == (strchr(lan, ':') == NULL);
}

/*
 * Returns the address of one family, or NULL.  An agent fills the WAN's tag with
 * the service's own address, so that one counts as the LAN's.
 */
static const char *
family(const char *address, int64_t port, const struct service_address_map *m,
    const char *wan_key, const char *lan_key)
{
	const struct service_address	*s = tagged_of(m, wan_key);

	if (s != NULL && !str_equal(s->address, address))
		return str_or(s->address, "");
	if (s == NULL && (s = tagged_of(m, lan_key)) == NULL)
		return NULL;
	return replaces(tagged_of(m, "wan"), str_or(s->address, ""), port) ?
	    NULL : str_or(s->address, "");
}

static void
reach_service(struct reach *a, const char *address, int64_t port,
    const struct service_address_map *tagged)
{
	const struct service_address	*s = tagged_of(tagged, "wan");

	a->any = str_or(s != NULL ? s->address : address, "");
	a->port = s != NULL && s->port != 0 ? s->port : port;
	a->v4 = family(address, port, tagged, "wan_ipv4", "lan_ipv4");
	a->v6 = family(address, port, tagged, "wan_ipv6", "lan_ipv6");
}

/* Any will do: Consul takes IPv6 first. */
static void
show(char **address, const struct reach *a)
{
	const char	*best;

	best = !str_empty(a->v6) ? a->v6 : !str_empty(a->v4) ? a->v4 : a->any;
	if (best != *address)
		str_set(address, best);
}

void
reach_show_node(char **address, const struct strmap *tagged)
{
	struct reach	a;

	reach_node(&a, *address, tagged);
	show(address, &a);
}

void
reach_show_service(char **address, int64_t *port,
    const struct service_address_map *tagged)
{
	struct reach	a;

	reach_service(&a, *address, *port, tagged);
	show(address, &a);
	*port = a.port;
}

void
reach_swap_node(struct node *n)
{
	static const char *const	 pair[][2] = {
		{ "lan_ipv4", "wan_ipv4" }, { "lan_ipv6", "wan_ipv6" },
	};
	const char			*wan;
	size_t				 i;

	for (i = 0; i < NELEM(pair); i++)
		if ((wan = strmap_get(&n->tagged_addresses, pair[i][1])) !=
		    NULL)
			strmap_put(&n->tagged_addresses, pair[i][0], wan);
	if ((wan = strmap_get(&n->tagged_addresses, "wan")) != NULL)
		str_set(&n->address, wan);
}

/* Sets the address of a tag, or for NULL removes the tag. */
static void
set_tag(struct service_address_map *m, const char *key, const char *address)
{
	size_t	i = 0;

	while (i < m->n && strcmp(m->item[i].key, key) != 0)
		i++;
	if (address != NULL) {
		if (i == m->n) {
			(void)VEC_ADD(m);
			m->item[i].key = xstrdup(key);
		}
		str_set(&m->item[i].val.address, address);
	} else if (i < m->n) {
		free(m->item[i].key);
		schema_clear(&service_address_schema, &m->item[i].val);
		m->item[i] = m->item[--m->n];
	}
}

void
reach_swap_service(struct node_service *s)
{
	const struct service_address	*wan;
	struct reach			 a;

	reach_service(&a, s->address, s->port, &s->tagged_addresses);
	set_tag(&s->tagged_addresses, "lan_ipv4", a.v4);
	set_tag(&s->tagged_addresses, "lan_ipv6", a.v6);
	if ((wan = tagged_of(&s->tagged_addresses, "wan")) != NULL) {
		str_set(&s->address, wan->address);
		s->port = a.port;
		service_ports_set_default(&s->ports, wan->port);
	}
}
