/*
 * The description of the pool for dnsd's probes; see probes.h.
 */
#include <string.h>

#include "catalogd/node/dns.h"
#include "catalogd/node/probes.h"

/* A review walks the whole pool, so a larger pool gets fewer of them. */
#define PEERS_PER_MS	10

static bool
is_self(const struct catalogd *c, const struct peer *p)
{
	return str_equal(p->name, c->conf.node_name);
}

/*
 * Returns true if clients may be unable to reach each other, by the rule of
 * gossipd/swim/hub.h.  A client that knows no server has to assume that.
 */
static bool
is_relayed(struct catalogd *c)
{
	struct peer	*p;
	bool		 any_server = false;

	if (c->conf.server)
		return false;
	RB_FOREACH(p, peers, &c->lan.peers) {
		if (p->status == MEMBER_LEFT)
			continue;
		if (p->relays && (p->server_role || is_self(c, p)))
			return true;
		any_server = any_server || p->server_role;
	}
	return !any_server;
}

static bool
has_live_agent(struct catalogd *c, const char *address)
{
	struct peer	*p;

	RB_FOREACH(p, peers, &c->lan.peers)
		if (p->status == MEMBER_ALIVE && str_equal(p->address, address))
			return true;
	return false;
}

/*
 * The port of a dead agent says nothing about another agent at its address.
 * Where only listed servers get probes, a dead one must still stay lost until
 * the catalog knows of its failure.
 */
static bool
needs_listing(struct catalogd *c, const struct dns_peers *out,
    const struct peer *p)
{
	if (p->status == MEMBER_ALIVE)
		return p->server_role || p->gossip_port != out->port;
	return p->status != MEMBER_LEFT && p->server_role &&
	    out->only_servers && !has_live_agent(c, p->address);
}

static void
list_peer(struct dns_peers *out, const struct peer *p, bool witness)
{
	struct dns_peer	*d = VEC_ADD(&out->listed);

	str_set(&d->address, p->address);
	d->port = p->gossip_port;
	d->server = p->server_role;
	d->witness = witness;
}

/* The witnesses follow this node in the order of names, which spreads them. */
static void
list_peers(struct catalogd *c, struct dns_peers *out)
{
	struct peer	 key = { .name = c->conf.node_name };
	struct peer	*p = RB_NFIND(peers, &c->lan.peers, &key);
	unsigned	 witnesses = 0;

	for (size_t n = 0; n < c->lan.npeers; n++) {
		if (p == NULL)
			p = RB_MIN(peers, &c->lan.peers);
		const bool witness = witnesses < DNS_WITNESSES &&
		    p->status == MEMBER_ALIVE &&
		    !str_equal(p->address, out->own_address) &&
		    (p->server_role || !out->only_servers);

		witnesses += witness;
		out->members += p->status != MEMBER_LEFT;
		if (witness || needs_listing(c, out, p))
			list_peer(out, p, witness);
		p = RB_NEXT(peers, &c->lan.peers, p);
	}
}

static void
describe_pool(struct catalogd *c, struct dns_peers *out)
{
	*out = (struct dns_peers){ 0 };
	if (!c->cat.hints || c->lan.npeers < 2)
		return;
	out->enabled = true;
	out->only_servers = is_relayed(c);
	out->port = c->conf.port_lan;
	str_set(&out->own_address, c->conf.advertise_addr);
	strs_copy(&out->allow_targets, &c->cat.allow_targets);
	list_peers(c, out);
}

static void
send_peers(const struct catalogd *c, struct ipc *link)
{
	ipc_send_schema(link, IMSG_DNS_PEERS, 0, &dns_peers_schema,
	    &c->dns->peers);
}

void
probes_review(struct catalogd *c)
{
	c->dns->peers_changed = true;
	catalogd_wake(c);
}

void
probes_link(struct catalogd *c, unsigned worker, struct ipc *link)
{
	if (worker == 0)
		c->dns->lost_hosts = 0;
	if (link != NULL)
		send_peers(c, link);
}

void
probes_on_lost(struct catalogd *c, const struct imsg *m)
{
	if (m->body[DNS_LOST_BYTES - 1] != 0)
		c->dns->lost_hosts++;
	else if (c->dns->lost_hosts > 0)
		c->dns->lost_hosts--;
}

uint64_t
probes_run(struct catalogd *c, uint64_t now)
{
	struct dns_workers	*w = c->dns;
	struct dns_peers	 old;

	if (!w->peers_changed || c->lan.listing)
		return UINT64_MAX;
	if (now < w->peers_due_ms)
		return w->peers_due_ms;
	old = w->peers;
	describe_pool(c, &w->peers);
	w->peers_changed = false;
	w->peers_due_ms = now + c->lan.npeers / PEERS_PER_MS;
	if (!schema_equal(&dns_peers_schema, &old, &w->peers))
		for (unsigned i = 0; i < w->n; i++)
			send_peers(c, w->link[i]);
	schema_clear(&dns_peers_schema, &old);
	return UINT64_MAX;
}
