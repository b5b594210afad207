/*
 * For whoever watches numbers: is there a leader, and from the leader itself how
 * much is registered, and which services nobody would be sent to.
 */
#include <stdio.h>
#include <string.h>

#include "catalogd/server/cluster/health_poll.h"
#include "catalogd/server/cluster/quorum_check.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/usage.h"
#include "catalogd/store/store_config.h"
#include "catalogd/store/store_spelling.h"
#include "catalogd/store/store_term.h"
#include "catalogd/store/store_virtual.h"
#include "common/response/consul_version.h"
#include "common/types/names.h"

#define NAMED_MAX	100	/* services without an instance; all are counted */

struct usage {
	const struct store	*store;
	struct strs		*down;		/* NULL on a follower */
	size_t			 services, ndown;
	bool			 good;		/* of an instance, a service */
};

static bool
see_check(const struct node *n, const struct health_check *c, void *arg)
{
	struct usage	*u = arg;

	(void)n;
	u->good = strcmp(str_or(c->status, ""), HEALTH_CRITICAL) != 0;
	return u->good;
}

/* The first that is good ends the walk, so it is short as a rule. */
static bool
see_instance(const struct node *n, const struct node_service *s, void *arg)
{
	struct usage	*u = arg;

	(void)n;
	u->good = true;
	store_each_instance_check(s, see_check, u);
	return !u->good;
}

/* The agent keeps the first spelling that its caller may read. */
static bool
add_spelling(const char *name, void *down)
{
	strs_add(down, name);
	return true;
}

static bool
see_service(const char *name, void *arg)
{
	struct usage	*u = arg;

	u->services++;
	if (u->down == NULL)
		return true;
	u->good = false;
	store_each_service(u->store, NULL, name, see_instance, u);
	if (!u->good && u->ndown++ < NAMED_MAX)
		store_each_spelling(u->store, name, add_spelling, u->down);
	return true;
}

static void
put(struct agent_stats *st, const char *key, uint64_t n)
{
	char	text[24];

	snprintf(text, sizeof(text), "%llu", (unsigned long long)n);
	strmap_put(&st->numbers, key, text);
}

/*
 * Only the leader knows the health of the servers.  But without a leader, every
 * server knows that the cluster is unhealthy.
 */
static void
put_autopilot(const struct server *srv, struct agent_stats *st, bool has_leader)
{
	struct quorum_health	q = { 0 };

	if (server_established(srv))
		q = quorum_health(srv);
	else if (has_leader && !health_poll_result(srv->health_poll, &q))
		return;
	put(st, "autopilot.healthy", q.healthy);
	put(st, "autopilot.failure_tolerance", (size_t)q.tolerance);
}

static size_t
blocked_calls(const struct server *srv)
{
	const struct server_call	*c;
	size_t				 n = 0;

	TAILQ_FOREACH(c, &srv->list[CALL_BLOCKED], entry)
		n++;
	return n;
}

/* Consul also has each of these under an older name, with the prefix twice. */
static void
put_count(struct agent_stats *st, const char *key, uint64_t n)
{
	char	older[64];

	snprintf(older, sizeof(older), "consul.%s", key);
	put(st, older, n);
	put(st, key, n);
}

static void
put_members(const struct server *srv, struct agent_stats *st)
{
	struct member_row	*row;
	const char		*role;
	size_t			 servers = 0, clients = 0;

	RB_FOREACH(row, member_tree,
	    (struct member_tree *)(uintptr_t)&srv->members) {
		if (row->m.status != MEMBER_ALIVE || row->lost_ms != 0)
			continue;
		role = membership_tag(&row->m, "role");
		servers += strcmp(role, "consul") == 0;
		clients += strcmp(role, "node") == 0;
	}
	put_count(st, "members.servers", servers);
	put_count(st, "members.clients", clients);
}

static void
put_kind(struct agent_stats *st, const char *name, const char *kind, size_t n)
{
	char	key[128];

	snprintf(key, sizeof(key), "state.%s/%s", name, kind);
	put(st, key, n);
}

static void
put_entries(const struct store *store, struct agent_stats *st)
{
	for (const struct config_kind *k = config_kinds; k->name != NULL; k++) {
		const struct config_entry	*e = NULL;
		size_t				 n = 0;

		while ((e = store_config_next(store, k->name, e)) != NULL)
			n++;
		put_kind(st, "config_entries", k->name, n);
	}
}

static void
put_mesh(const struct store *store, struct agent_stats *st)
{
	static const char *const	 kinds[] = {
		"api-gateway", "connect-proxy", KIND_INGRESS, "mesh-gateway",
		KIND_TERMINATING
	};
	struct term			 term = { .kind = TERM_KIND };
	size_t				 mesh = store_count_mesh(store), proxies;

	for (size_t i = 0; i < NELEM(kinds); i++) {
		term.value = kinds[i];
		put_kind(st, "connect_instances", kinds[i],
		    store_count_with(store, &term));
	}
	term.value = "connect-proxy";
	proxies = store_count_with(store, &term);
	put_kind(st, "connect_instances", "connect-native",
	    mesh > proxies ? mesh - proxies : 0);
}

void
server_usage(const struct server *srv, struct agent_stats *st)
{
	struct usage		u = { .store = srv->store };
	struct replica_server	leader;
	struct replica_stats	raft;
	bool			has_leader = false;

	if (srv->replica != NULL) {
		has_leader = replica_leader(srv->replica, &leader);
		replica_stats(srv->replica, &raft);
		put(st, "raft.last_index", raft.last_index);
		put_autopilot(srv, st, has_leader);
	}
	put(st, "raft.has_leader", has_leader);
	put(st, "server.isLeader", server_established(srv));
	put(st, "rpc.queries_blocking", blocked_calls(srv));
	if (srv->members_known)
		put_members(srv, st);
	if (server_established(srv))
		u.down = &st->down;
	else if (!consul_version_has(srv->agent.version,
	    CONSUL_USAGE_ON_FOLLOWERS))
		return;
	store_each_name(srv->store, see_service, &u);
	put_count(st, "state.kv_entries", store_count_keys(srv->store));
	put_count(st, "state.nodes", store_count_nodes(srv->store));
	put_count(st, "state.services", u.services);
	put_count(st, "state.service_instances",
	    store_count_services(srv->store));
	put_entries(srv->store, st);
	put_mesh(srv->store, st);
	if (u.down != NULL)
		put(st, "state.services_down", u.ndown);
}
