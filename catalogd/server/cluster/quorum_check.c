/*
 * The polled conditions of a server.  See quorum_check.h.
 */
#include <errno.h>
#include <limits.h>
#include <string.h>

#include "catalogd/server/cluster/autopilot.h"
#include "catalogd/server/cluster/compare.h"
#include "catalogd/server/cluster/quorum_check.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/state.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"

#define SILENT_MS	5000

static void
report_unhealthy(const struct server *srv, const struct replica_server *s,
    int tolerance)
{
	const struct member	*m = membership_find_member(srv, s);
	const char		*what = "is behind the leader's log";

	if (!s->self && (s->heard_ms == 0 ||
	    ev_now(srv->ev) - s->heard_ms >= SILENT_MS))
		what = "does not respond to the leader";
	else if (s->snapshots > 1)
		what = "needs one snapshot after another, so its link or its "
		    "disk is too slow for the rate of writes";
	else if (!membership_stores(srv, s))
		what = "does not store new entries";
	else if (m == NULL || m->status != MEMBER_ALIVE)
		what = "responds to the leader, but is not alive in gossip";
	condition_set(CONDITION_SERVER_UNHEALTHY, m != NULL ? m->name :
	    s->node_id, "The server at %s %s. The cluster tolerates %d more "
	    "failure%s.", s->address, what, tolerance,
	    tolerance == 1 ? "" : "s");
}

static bool
is_healthy(const struct server *srv, const struct replica_server *s)
{
	int64_t	since_ns;

	return s->self ? membership_stores(srv, s) :
	    membership_healthy(srv, s, &since_ns);
}

struct quorum_health
quorum_health(const struct server *srv)
{
	struct replica_server	s[REPLICA_SERVERS_MAX];
	size_t			i, n = replica_servers(srv->replica, s, NELEM(s));
	struct quorum_health	q = { 0 };
	int			healthy = 0;

	q.healthy = !autopilot_consul_remains(srv) && !compare_differs(srv);
	for (i = 0; i < n; i++) {
		q.voters += s[i].voter;
		if (is_healthy(srv, &s[i]))
			healthy += s[i].voter;
		else
			q.healthy = false;
	}
	if (healthy > q.voters / 2)
		q.tolerance = healthy - q.voters / 2 - 1;
	return q;
}

static void
check_peers(const struct server *srv)
{
	struct replica_server	s[REPLICA_SERVERS_MAX];
	size_t			i, n = replica_servers(srv->replica, s, NELEM(s));
	struct quorum_health	q = quorum_health(srv);
	int			tolerance = q.tolerance;

	for (i = 0; i < n; i++)
		if (!is_healthy(srv, &s[i]))
			report_unhealthy(srv, &s[i], tolerance);
	if (n < srv->agent.bootstrap_expect)
		condition_set(CONDITION_TOO_FEW_SERVERS, "", "The Raft "
		    "configuration has %zu server%s, and bootstrap_expect is "
		    "%llu. The cluster tolerates %d failure%s.", n,
		    n == 1 ? "" : "s",
		    (unsigned long long)srv->agent.bootstrap_expect, tolerance,
		    tolerance == 1 ? "" : "s");
	else if (q.voters == 2)
		condition_set(CONDITION_TWO_VOTERS, "",
		    "The Raft configuration has two voters.");
}

static void
check_bootstrap(const struct server *srv)
{
	struct replica_server	s[REPLICA_SERVERS_MAX];
	size_t			n = replica_servers(srv->replica, s, NELEM(s));

	if (n > 1 && !str_empty(srv->agent.founding_option))
		condition_set(CONDITION_BOOTSTRAP_LEFT_ON, "", "It runs with "
		    "%s, and the cluster has %zu servers.",
		    srv->agent.founding_option, n);
}

void
quorum_check(const struct server *srv)
{
	char	path[PATH_MAX];
	int	error;

	if (replica_in_memory(srv->replica))
		return;
	error = replica_disk_error(srv->replica);
	if (replica_lost_file(srv->replica, path, sizeof(path)))
		condition_set(CONDITION_DATA_DIR_LOST, "", "%s was removed or "
		    "replaced. The server acknowledges no writes.", path);
	else if (error != 0 && error != ESTALE)
		condition_set(CONDITION_RAFT_UNWRITABLE, "",
		    "The last write failed with: %s.", strerror(error));
	if (replica_damaged_file(srv->replica) != NULL)
		condition_set(CONDITION_RAFT_DAMAGED, "", "The server has not "
		    "yet been able to replace catalog/raft/%s.",
		    replica_damaged_file(srv->replica));
	check_bootstrap(srv);
	if (server_established(srv) && srv->members_known)
		check_peers(srv);
}
