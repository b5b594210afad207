/*
 * Lookups in the table of gossip members, and the RPC addresses of servers.
 */
#include <bsd/string.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/members.h"
#include "catalogd/server/core/state.h"
#include "common/base/addr.h"
#include "common/types/names.h"

int
member_cmp(struct member_row *a, struct member_row *b)
{
	const char *x = str_or(a->m.name, ""), *y = str_or(b->m.name, "");
	int c = strcasecmp(x, y);

	return c != 0 ? c : strcmp(x, y);
}

RB_GENERATE(member_tree, member_row, entry, member_cmp)
RB_GENERATE(server_member_tree, member_row, server_entry, member_cmp)

struct member_row *
member_next(const struct server *srv, const char *name, struct member_row *row)
{
	struct member_row *first = NULL;
	int c;

	name = str_or(name, "");
	if (row != NULL) {
		row = member_tree_RB_NEXT(row);
		return row != NULL && strcasecmp(name, row->m.name) == 0 ? row :
		    NULL;
	}
	for (row = RB_ROOT(&srv->members); row != NULL;) {
		if ((c = strcasecmp(name, row->m.name)) == 0)
			first = row;
		row = c <= 0 ? RB_LEFT(row, entry) : RB_RIGHT(row, entry);
	}
	return first;
}

bool
member_matches(const struct member *m, const struct node *n)
{
	return strcmp(str_or(n->address, ""), str_or(m->addr, "")) == 0 &&
	    (str_empty(n->id) ||
	    strcasecmp(n->id, membership_tag(m, "id")) == 0);
}

static int
member_rank(const struct server *srv, const struct member *m)
{
	const struct node *n = store_node(srv->store, m->name);
	int rank = n != NULL && member_matches(m, n);

	if (m->status == MEMBER_ALIVE || m->status == MEMBER_LEAVING)
		rank += 2;
	if (strcmp(m->name, str_or(srv->agent.node_name, "")) == 0)
		rank += 4;
	return rank;
}

struct member_row *
member_find(const struct server *srv, const char *name)
{
	struct member_row *row = NULL, *best = NULL;

	while ((row = member_next(srv, name, row)) != NULL)
		if (best == NULL ||
		    member_rank(srv, &row->m) > member_rank(srv, &best->m))
			best = row;
	return best;
}

bool
membership_in_raft(const struct server *srv, const char *node_id,
    const char *address)
{
	struct replica_server s[REPLICA_SERVERS_MAX];
	size_t i, n;

	if (srv->replica == NULL || str_empty(node_id))
		return false;
	n = replica_servers(srv->replica, s, NELEM(s));
	for (i = 0; i < n; i++)
		if (strcasecmp(s[i].node_id, node_id) == 0)
			return address == NULL ||
			    strcmp(s[i].address, address) == 0;
	return false;
}

void
rpc_addr_text(const char *ip, unsigned port, char *buf, size_t len)
{
	bool v6 = strchr(str_or(ip, ""), ':') != NULL;

	snprintf(buf, len, v6 ? "[%s]:%u" : "%s:%u", str_or(ip, ""), port);
}

void
server_rpc_addr(const struct server *srv, char *buf, size_t len)
{
	rpc_addr_text(srv->agent.advertise_addr, (unsigned)srv->agent.port_rpc,
	    buf, len);
}

const char *
membership_tag(const struct member *m, const char *key)
{
	return str_or(strmap_get(&m->tags, key), "");
}

bool
member_is_read_replica(const struct member *m)
{
	return strmap_get(&m->tags, TAG_NONVOTER) != NULL;
}

bool
membership_is_peer(const struct server *srv, const struct member *m)
{
	return strcmp(membership_tag(m, "role"), "consul") == 0 &&
	    strmap_get(&m->tags, "disco") != NULL &&
	    strcmp(membership_tag(m, "dc"), str_or(srv->agent.datacenter, "")) == 0 &&
	    membership_tag(m, "id")[0] != '\0';
}

bool
membership_runs_consul(const struct server *srv, const struct member *m)
{
	return m->status == MEMBER_ALIVE &&
	    strcmp(membership_tag(m, "role"), "consul") == 0 &&
	    strcmp(membership_tag(m, "dc"),
	    str_or(srv->agent.datacenter, "")) == 0 &&
	    strmap_get(&m->tags, "disco") == NULL &&
	    strmap_get(&m->tags, TAG_STANDBY) == NULL;
}

bool
membership_is_self(const struct server *srv, const struct member *m)
{
	return strcmp(membership_tag(m, "id"), str_or(srv->agent.node_id, "")) == 0;
}

static bool
has_raft_address(const struct server *srv, const struct member *m)
{
	char addr[ADDR_TEXT_MAX];

	membership_rpc(m, addr, sizeof(addr));
	return membership_in_raft(srv, membership_tag(m, "id"), addr);
}

/*
 * Any member can claim a server's node ID.  With ACLs, the one at the address
 * in the Raft configuration wins, because calls to it reach the real server.
 * Without ACLs, that decides only between a live server and its live clone.
 */
static bool
is_preferred(const struct server *srv, const struct member *m,
    const struct member *other)
{
	bool both_alive = m->status == MEMBER_ALIVE &&
	    other->status == MEMBER_ALIVE;

	if ((srv->conf.acl.enabled || both_alive) &&
	    has_raft_address(srv, m) != has_raft_address(srv, other))
		return has_raft_address(srv, m);
	return m->status == MEMBER_ALIVE;
}

const struct member *
membership_by_id(const struct server *srv, const char *node_id)
{
	struct member_row *row, *best = NULL;

	SERVER_MEMBERS_FOREACH(row, srv)
		if (row->peer && strcmp(membership_tag(&row->m, "id"),
		    node_id) == 0 &&
		    (best == NULL || is_preferred(srv, &row->m, &best->m)))
			best = row;
	return best != NULL ? &best->m : NULL;
}

void
membership_rpc(const struct member *m, char *buf, size_t len)
{
	rpc_addr_text(m->addr, (unsigned)strtoul(membership_tag(m, "port"), NULL, 10),
	    buf, len);
}

bool
membership_node_address(const struct server *srv, const char *node_id,
    char *buf, size_t len)
{
	const struct member *m = membership_by_id(srv, node_id);

	if (m == NULL || m->status == MEMBER_LEFT)
		return false;
	membership_rpc(m, buf, len);
	return true;
}

void
membership_address(const struct server *srv, const struct replica_server *s,
    char *buf, size_t len)
{
	if (s->self)
		server_rpc_addr(srv, buf, len);
	else if (srv->conf.acl.enabled ||
	    !membership_node_address(srv, s->node_id, buf, len))
		(void)strlcpy(buf, s->address, len);
}

const struct member *
membership_find_member(const struct server *srv, const struct replica_server *s)
{
	return membership_by_id(srv, s->node_id);
}
