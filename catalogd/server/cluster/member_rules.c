/*
 * The rules for gossip members in a cluster with ACLs; see member_rules.h.
 */
#include "catalogd/server/cluster/member_rules.h"

#include "catalogd/server/cluster/autopilot.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/state.h"
#include "common/types/departure.h"
#include "common/types/names.h"

/* Every agent, disco's or Consul's, registers its node with this key. */
#define AGENT_META	"consul-network-segment"

bool
member_meta_is_agents(const struct strmap *meta)
{
	return strmap_get(meta, AGENT_META) != NULL;
}

bool
member_is_stopped(const struct server *srv, const char *node)
{
	const struct health_check *c = store_check(srv->store, node, SERF_HEALTH);

	return c != NULL && str_equal(c->status, HEALTH_CRITICAL) &&
	    str_equal(c->output, SERF_STOPPED);
}

static bool
registered_by_agent(const struct node *n)
{
	return member_meta_is_agents(&n->meta);
}

/* Returns true if the node has the service that the leader gives a server. */
static bool
listed_as_server(const struct server *srv, const struct node *n)
{
	const struct node_service *s;

	s = store_service(srv->store, n->node, "consul");
	return s != NULL && !str_empty(n->id) &&
	    strcmp(str_or(s->service, ""), "consul") == 0 &&
	    strmap_get(&s->meta, "raft_version") != NULL;
}

/* The member has the node's name, but another ID or address. */
static enum member_action
namesake_action(const struct server *srv, const struct node *n,
    const struct health_check *health)
{
	if (health == NULL || registered_by_agent(n) || listed_as_server(srv, n))
		return ACTION_ORPHAN;
	/* Gossip creates the node and its check with one log entry. */
	return n->modify_index == health->create_index ? ACTION_EXPIRE :
	    ACTION_RELEASE;
}

enum member_action
member_action(const struct server *srv, const struct member *m)
{
	const struct node *n = store_node(srv->store, m->name);
	const struct health_check *health;
	bool alive = m->status == MEMBER_ALIVE, in_raft;

	if (m->status == MEMBER_LEAVING)
		return ACTION_NONE;
	if (alive && membership_verified(srv, m))
		return ACTION_SERVER;
	if (n == NULL)
		return alive ? ACTION_PASS : ACTION_NONE;
	health = store_check(srv->store, n->node, SERF_HEALTH);
	if (health == NULL && !registered_by_agent(n))
		return ACTION_NONE;

	in_raft = membership_in_raft(srv, n->id, NULL);
	if (!member_matches(m, n))
		return in_raft ? ACTION_FAIL : namesake_action(srv, n, health);
	if (alive)
		return !in_raft && listed_as_server(srv, n) ? ACTION_DEMOTE :
		    ACTION_PASS;
	if (in_raft)
		return ACTION_FAIL;
	if (m->status == MEMBER_FAILED || member_is_stopped(srv, n->node))
		return ACTION_ORPHAN;
	return listed_as_server(srv, n) ? ACTION_REMOVE : ACTION_EXPIRE;
}
