/*
 * The list of servers that a secure node remembers across restarts.
 */
#include <string.h>

#include "catalogd/node/context.h"
#include "catalogd/node/known_servers.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/types/cluster_id.h"
#include "common/types/ticket.h"

/* More than any cluster has, and few enough to try them all. */
#define KNOWN_SERVERS_MAX	32

static void
add_server(struct secure_state *list, const struct peer *p)
{
	struct sockaddr_storage	a;
	char			text[ADDR_TEXT_MAX];

	if (list->join.n >= KNOWN_SERVERS_MAX || p->port == 0 ||
	    addr_parse(str_or(p->address, ""), p->gossip_port, &a) == -1)
		return;
	strs_add(&list->join, addr_text(&a, text, sizeof(text)));
	addr_set_port(&a, p->port);
	strs_add(&list->servers, addr_text(&a, text, sizeof(text)));
}

static void
add_servers(struct catalogd *c, enum member_status status,
    struct secure_state *list)
{
	struct peer	*p;

	RB_FOREACH(p, server_peers, &c->lan.server_peers)
		if (p->was_server && p->status == status &&
		    strcmp(p->name, c->conf.node_name) != 0)
			add_server(list, p);
}

void
known_servers_review(struct catalogd *c)
{
	struct secure_state	list = { 0 };

	if (!c->lan.servers_changed || c->lan.listing ||
	    str_empty(c->conf.secure))
		return;
	c->lan.servers_changed = false;
	add_servers(c, MEMBER_ALIVE, &list);
	/* A node that is cut off keeps the list that it has. */
	if (list.join.n > 0) {
		add_servers(c, MEMBER_FAILED, &list);
		ipc_send_schema(child_parent(c->child), IMSG_SERVERS, 0,
		    &secure_state_schema, &list);
	}
	schema_clear(&secure_state_schema, &list);
}

void
known_servers_send_voters(void *arg)
{
	struct catalogd		*c = arg;
	struct msg_voters	 m = { 0 };

	if (c->server == NULL)
		return;
	if (!c->leaving)
		server_voters(c->server, &m);
	ipc_send_schema(child_link(c->child, PROC_GOSSIPD), IMSG_VOTERS, 0,
	    &msg_voters_schema, &m);
	schema_clear(&msg_voters_schema, &m);
}
