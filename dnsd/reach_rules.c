/*
 * The rules for probes of hosts; see reach_rules.h.
 */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "dnsd/reach_rules.h"

#define MEMBERS_MAX	1000000	/* keeps the arithmetic in range */

struct reach_peer {
	struct in6_addr	address;	/* It comes first, for peer_cmp(). */
	uint16_t	port;
	bool		server;
};

struct in6_addr
reach_address_of_v4(const uint8_t v4[4])
{
	struct in6_addr	a = { .s6_addr = { [10] = 0xff, [11] = 0xff } };

	memcpy(&a.s6_addr[12], v4, 4);
	return a;
}

struct in6_addr
reach_address_parse(const char *text)
{
	struct in6_addr	a;
	uint8_t		v4[4];

	text = str_or(text, "");
	if (inet_pton(AF_INET, text, v4) == 1)
		return reach_address_of_v4(v4);
	return inet_pton(AF_INET6, text, &a) == 1 ? a : (struct in6_addr){ 0 };
}

static int
peer_cmp(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct in6_addr));
}

/* Of several agents at one address, a server is the one that gets probes. */
static int
peer_order(const void *a, const void *b)
{
	const struct reach_peer	*x = a, *y = b;
	const int		 n = peer_cmp(a, b);

	return n != 0 ? n : y->server - x->server;
}

static void
set_peers(struct reach_rules *r, const struct dns_peer_vec *list)
{
	r->peer = xcalloc(list->n + 1, sizeof(*r->peer));
	for (size_t i = 0; i < list->n; i++) {
		const struct dns_peer	*p = &list->item[i];

		r->peer[i] = (struct reach_peer){
			reach_address_parse(p->address), (uint16_t)p->port,
			p->server
		};
		if (p->witness && r->nwitnesses < DNS_WITNESSES)
			r->witness[r->nwitnesses++] = r->peer[i].address;
	}
	qsort(r->peer, list->n, sizeof(*r->peer), peer_order);
	for (size_t i = 0; i < list->n; i++)
		if (i == 0 || peer_cmp(&r->peer[r->npeers - 1], &r->peer[i]) != 0)
			r->peer[r->npeers++] = r->peer[i];
}

void
reach_rules_set(struct reach_rules *r, const struct dns_peers *m)
{
	reach_rules_clear(r);
	/* A list that is not understood must not allow everything. */
	r->enabled = nets_set(&r->allow, &m->allow_targets) == 0 && m->enabled;
	r->only_servers = m->only_servers;
	r->members = m->members < MEMBERS_MAX ? (uint32_t)m->members :
	    MEMBERS_MAX;
	r->share_ms = (uint64_t)r->members * 1000 / REACH_HOST_RATE;
	r->own = reach_address_parse(m->own_address);
	r->port = (uint16_t)m->port;
	set_peers(r, &m->listed);
}

void
reach_rules_clear(struct reach_rules *r)
{
	nets_clear(&r->allow);
	free(r->peer);
	*r = (struct reach_rules){ 0 };
}

bool
reach_rules_allow(const struct reach_rules *r, const struct in6_addr *a)
{
	/* These mean another machine on each host, or no single one. */
	static struct prefix		 ambiguous[] = {
		{ { 0 }, 4, 8 }, { { 127 }, 4, 8 }, { { 169, 254 }, 4, 16 },
		{ { 224 }, 4, 4 }, { { 0 }, 16, 127 },
		{ { 0xfe, 0x80 }, 16, 10 }, { { 0xff }, 16, 8 }
	};
	static const struct nets	 deny = { ambiguous, NELEM(ambiguous) };

	return r->enabled && !IN6_ARE_ADDR_EQUAL(a, &r->own) &&
	    !nets_have(&deny, a->s6_addr, sizeof(*a)) &&
	    (r->allow.n == 0 || nets_have(&r->allow, a->s6_addr, sizeof(*a)));
}

uint16_t
reach_rules_host_port(const struct reach_rules *r, const struct in6_addr *a)
{
	const struct reach_peer	*p;

	if (!reach_rules_allow(r, a))
		return 0;
	p = bsearch(a, r->peer, r->npeers, sizeof(*p), peer_cmp);
	if (r->only_servers && (p == NULL || !p->server))
		return 0;
	return p != NULL ? p->port : r->port;
}
