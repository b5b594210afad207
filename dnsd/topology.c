/*
 * The topology, as two sorted arrays: see topology.h.
 */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "dnsd/topology.h"

#define IP_LEN	16	/* IPv4 addresses are mapped to IPv6 */

struct node_address {
	uint8_t	 ip[IP_LEN];
	char	*node;
	bool	 placed;	/* it has a coordinate */
};

struct topology {
	struct node_coordinate	*coords;	/* by name */
	struct node_address	*addresses;	/* by address */
	size_t			 ncoords, naddresses;
};

static void
map_ip(uint8_t out[IP_LEN], const uint8_t *ip, size_t len)
{
	static const uint8_t	mapped[IP_LEN] = { [10] = 0xff, 0xff };

	memcpy(out, mapped, IP_LEN);
	memcpy(out + IP_LEN - len, ip, len);
}

static bool
parse_ip(uint8_t out[IP_LEN], const char *text)
{
	uint8_t	v4[4];

	if (inet_pton(AF_INET, text, v4) != 1)
		return inet_pton(AF_INET6, text, out) == 1;
	map_ip(out, v4, sizeof(v4));
	return true;
}

static int
coord_key_cmp(const void *node, const void *item)
{
	const struct node_coordinate	*c = item;

	return strcasecmp(node, str_or(c->node, ""));
}

static int
coord_cmp(const void *a, const void *b)
{
	const struct node_coordinate	*c = a;

	return coord_key_cmp(str_or(c->node, ""), b);
}

static int
address_key_cmp(const void *ip, const void *item)
{
	const struct node_address	*a = item;

	return memcmp(ip, a->ip, IP_LEN);
}

static int
address_cmp(const void *a, const void *b)
{
	const struct node_address	*x = a, *y = b;
	int				 c = address_key_cmp(x->ip, y);

	if (c != 0)
		return c;
	if (x->placed != y->placed)
		return x->placed ? -1 : 1;
	return strcmp(x->node, y->node);
}

/* Sorts the addresses, and keeps the best node for each. */
static void
sort_addresses(struct topology *map)
{
	struct node_address	*a = map->addresses;
	size_t			 i, n = 0;

	qsort(a, map->naddresses, sizeof(*a), address_cmp);
	for (i = 0; i < map->naddresses; i++)
		if (n > 0 && address_key_cmp(a[i].ip, &a[n - 1]) == 0)
			free(a[i].node);
		else
			a[n++] = a[i];
	map->naddresses = n;
}

struct topology *
topology_new(const struct msg_view *m)
{
	struct topology		*map = xcalloc(1, sizeof(*map));
	const struct view_entry	*e;
	struct node_address	*a;
	size_t			 i;

	map->ncoords = m->coords.n;
	map->coords = xcalloc(map->ncoords + 1, sizeof(*map->coords));
	for (i = 0; i < map->ncoords; i++)
		schema_copy(&node_coordinate_schema, &map->coords[i],
		    &m->coords.item[i]);
	qsort(map->coords, map->ncoords, sizeof(*map->coords), coord_cmp);
	map->addresses = xcalloc(m->entries.n + 1, sizeof(*map->addresses));
	for (i = 0; i < m->entries.n; i++) {
		e = &m->entries.item[i];
		a = &map->addresses[map->naddresses];
		if (!parse_ip(a->ip, str_or(e->address, "")))
			continue;
		a->node = xstrdup(str_or(e->node, ""));
		a->placed = topology_coordinate(map, a->node) != NULL;
		map->naddresses++;
	}
	sort_addresses(map);
	return map;
}

void
topology_free(struct topology *map)
{
	size_t	i;

	if (map == NULL)
		return;
	for (i = 0; i < map->ncoords; i++)
		schema_clear(&node_coordinate_schema, &map->coords[i]);
	for (i = 0; i < map->naddresses; i++)
		free(map->addresses[i].node);
	free(map->coords);
	free(map->addresses);
	free(map);
}

const char *
topology_at(const struct topology *map, const uint8_t *ip, size_t len)
{
	const struct node_address	*a;
	uint8_t				 key[IP_LEN];

	map_ip(key, ip, len);
	a = bsearch(key, map->addresses, map->naddresses, sizeof(*a),
	    address_key_cmp);
	return a == NULL ? NULL : a->node;
}

const struct coordinate *
topology_coordinate(const struct topology *map, const char *node)
{
	const struct node_coordinate	*c;

	c = bsearch(node, map->coords, map->ncoords, sizeof(*c), coord_key_cmp);
	return c == NULL ? NULL : &c->coord;
}
