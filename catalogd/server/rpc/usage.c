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
#include "catalogd/server/rpc/services_down.h"
#include "catalogd/server/rpc/usage.h"
#include "catalogd/server/store/store_config.h"
#include "catalogd/server/store/store_term.h"
#include "catalogd/server/store/store_virtual.h"
#include "common/response/consul_version.h"
#include "common/types/names.h"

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
	for (const struct config_kind *k = config_kinds; k->name != NULL; k++)
		put_kind(st, "config_entries", k->name,
		    store_count_config(store, k));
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
	put(st, "rpc.queries_blocking", srv->nblocked);
	if (srv->members_known)
		put_members(srv, st);
	if (!server_established(srv) && !consul_version_has(srv->agent.version,
	    CONSUL_USAGE_ON_FOLLOWERS))
		return;
	put_count(st, "state.kv_entries", store_count_keys(srv->store));
	put_count(st, "state.nodes", store_count_nodes(srv->store));
	put_count(st, "state.services", store_count_names(srv->store));
	put_count(st, "state.service_instances",
	    store_count_services(srv->store));
	put_entries(srv->store, st);
	put_mesh(srv->store, st);
	if (server_established(srv))
		put(st, "state.services_down",
		    services_down(srv->store, &st->down));
}
