/*
 * The table of members; see peers.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/calls/peers.h"
#include "common/base/util.h"

static int
peer_cmp(const struct peer *a, const struct peer *b)
{
	return strcmp(a->name, b->name);
}

RB_GENERATE(peers, peer, entry, peer_cmp)
RB_GENERATE(server_peers, peer, server_entry, peer_cmp)

void
peer_set_was_server(struct peer_table *t, struct peer *p, bool was_server)
{
	if (was_server && !p->was_server)
		RB_INSERT(server_peers, &t->server_peers, p);
	else if (!was_server && p->was_server)
		RB_REMOVE(server_peers, &t->server_peers, p);
	p->was_server = was_server;
}

void
peer_set_queued(struct peer_table *t, struct peer *p, bool queued)
{
	if (queued && !p->queued)
		LIST_INSERT_HEAD(&t->unnamed_peers, p, unnamed_entry);
	else if (!queued && p->queued)
		LIST_REMOVE(p, unnamed_entry);
	p->queued = queued;
}

void
peer_free(struct peer_table *t, struct peer *p)
{
	RB_REMOVE(peers, &t->peers, p);
	t->npeers--;
	t->nservers -= p->server;
	t->servers_changed |= p->was_server;
	peer_set_was_server(t, p, false);
	peer_set_queued(t, p, false);
	free(p->name);
	free(p->address);
	free(p->roots);
	free(p);
}

void
peers_clear(struct peer_table *t)
{
	struct peer	*p, *next;

	RB_FOREACH_SAFE(p, peers, &t->peers, next)
		peer_free(t, p);
}

bool
peer_address(const struct peer *p, char addr[ADDR_TEXT_MAX])
{
	struct sockaddr_storage	a;

	if (addr_parse(str_or(p->address, ""), p->port, &a) == -1)
		return false;
	addr_text(&a, addr, ADDR_TEXT_MAX);
	return true;
}
