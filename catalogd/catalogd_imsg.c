/*
 * catalogd's links to the other daemons, and the dispatch of their messages.
 */
#include "catalogd/node/dns.h"
#include "catalogd/node/hints.h"
#include "catalogd/node/leader.h"
#include "catalogd/node/mesh.h"
#include "catalogd/node/notes.h"
#include "catalogd/node/probes.h"
#include "catalogd/node/containers.h"
#include "catalogd/agent/external/externals.h"
#include "catalogd/server/follower/voter.h"
#include "catalogd/node/handlers.h"
#include "catalogd/node/known_servers.h"
#include "catalogd/server/acl/bootstrap_reset.h"
#include "catalogd/server/ca/vault_login.h"
#include "catalogd/server/core/http_client.h"
#include "catalogd/agent/sidecar/sidecars.h"
#include "catalogd/takeover/takeover.h"
#include "common/base/log.h"

/*
 * Releases the callers that need not wait for silent servers.  This does not
 * start degraded mode, because the silence may be short.
 */
static void
set_silent(struct catalogd *c, bool silent)
{
	if (c->silent == silent)
		return;
	if ((c->silent = silent))
		log_warnx("no server responds; answering from the cache where "
		    "possible");
	else
		log_info("waiting for the servers' responses again");
	rights_silent(c->rights, silent);
	link_calls_silent(c->calls, silent);
	views_silent(c->views, silent);
}

static void
link_up(struct catalogd *c, enum proc peer, struct ipc *l)
{
	if (peer == PROC_CHECKD)
		catalogd_mesh_link(c);
	externals_link(c->externals, peer);
	externals_link(c->shared_checks, peer);
	hints_link(c, peer, l);
	switch (peer) {
	case PROC_RPCD:
		route_rpcd(c->route, l);
		/* What failed for want of it is not to wait any longer. */
		if (c->lan.nservers > 0)
			catalogd_server_up(c);
		break;
	case PROC_GOSSIPD:
		gossip_link(c->gossip, l);
		notes_link(c);
		known_servers_send_voters(c);
		break;
	case PROC_CHECKD:
		catalogd_send_checks(c);
		break;
	case PROC_DNSD:
		catalogd_send_names(c, l);
		catalogd_send_dns_rules(c, l);
		leader_tell_dns(c);
		c->dns->own_gen = UINT64_MAX;
		catalogd_wake(c);
		break;
	case PROC_PROXYD:
		sidecars_send_all(c->sidecars);
		break;
	case PROC_APID:
		catalogd_send_server_acls(c);
		break;
	case PROC_DISCOD:
	case PROC_CATALOGD:
	case PROC_EXECD:
	case PROC_DOCKD:
	case PROC_MAX:
		break;
	}
}

/* Those that come before start are looked after there. */
void
catalogd_link(struct child *child, enum proc peer, struct ipc *l, void *arg)
{
	struct catalogd	*c = arg;
	unsigned	 worker = child_peer_worker(child);

	if (peer == PROC_DNSD) {
		c->dns->link[worker] = l;
		c->dns->unanswered[worker] = 0;
		if (worker >= c->dns->n)
			c->dns->n = worker + 1;
	}
	if (!c->started)
		return;
	if (peer == PROC_DNSD)
		probes_link(c, worker, l);
	if (l != NULL) {
		link_up(c, peer, l);
		return;
	}
	link_calls_lost(c->calls, peer);
	hints_link(c, peer, NULL);
	if (peer == PROC_RPCD) {
		route_rpcd(c->route, NULL);
		set_silent(c, false);
		if (c->server != NULL)
			server_dials_lost(c->server);
		else
			channel_dial_lost(lists_channel(c->lists));
		exchanges_dials_lost(c->exchanges);
		if (takeover_voter(c->takeover) != NULL)
			voter_dialed(takeover_voter(c->takeover), 0, -1);
	}
	if (peer == PROC_CHECKD)
		catalogd_mesh_link(c);
	if (peer == PROC_CHECKD && c->server != NULL)
		server_fetches_lost(c->server);
	if (peer == PROC_GOSSIPD)
		gossip_link(c->gossip, NULL);
	if (peer == PROC_DNSD)
		views_forget(c->views, worker);
}

void
catalogd_links_start(struct catalogd *c)
{
	struct ipc	*l;
	unsigned	 i;
	int		 p;

	for (p = 0; p < PROC_MAX; p++)
		if (p != PROC_DISCOD && p != PROC_CATALOGD && p != PROC_DNSD &&
		    (l = child_link(c->child, (enum proc)p)) != NULL)
			link_up(c, (enum proc)p, l);
	for (i = 0; i < c->dns->n; i++)
		if (c->dns->link[i] != NULL)
			link_up(c, PROC_DNSD, c->dns->link[i]);
}

static void
on_node_report(struct catalogd *c, const struct imsg *m)
{
	struct condition_report	r;

	if (c->server != NULL && imsg_read(m, &condition_report_schema, &r))
		server_set_conditions(c->server, &r);
}

static void
on_ca_files(struct catalogd *c, const struct imsg *m)
{
	struct conf_ca	ca;

	if (c->server == NULL || !imsg_read(m, &conf_ca_schema, &ca))
		return;
	vault_files_arrived(c->server, &ca.files);
	schema_clear(&conf_ca_schema, &ca);
}

void
catalogd_msg(struct child *child, enum proc peer, struct ipc *l,
    const struct imsg *m, void *arg)
{
	struct catalogd	*c = arg;

	switch ((int)m->type) {
	case IMSG_CALL:
		if (peer == PROC_RPCD && c->takeover != NULL)
			takeover_on_call(c->takeover, l, m);
		else if (peer != PROC_APID ||
		    !takeover_deny_leader(c->takeover, l, m))
			link_calls_start(c->calls, peer, l, m);
		break;
	case IMSG_VOTE:
		takeover_on_vote(c->takeover, m);
		break;
	case IMSG_CANCEL:
		link_calls_cancel(c->calls, peer, m->id);
		break;
	case IMSG_ANSWER:
		if (peer == PROC_GOSSIPD)
			gossip_answer(c->gossip, m);
		else
			route_answer(c->route, m);
		break;
	case IMSG_SILENCE:
		set_silent(c, m->body[0] != 0);
		break;
	case IMSG_PROXY_STATUS:
		catalogd_mesh_observed(c, m);
		break;
	case IMSG_PORTS_SEEN:
		catalogd_mesh_confirmed(c);
		break;
	case IMSG_CONTAINERS:
		containers_listed(c->containers, m);
		break;
	case IMSG_NOTES:
		notes_heard(c, m);
		break;
	case IMSG_HINTS:
		hints_heard(c, m);
		break;
	case IMSG_MEMBERS_BEGIN:
		catalogd_on_members_begin(c);
		break;
	case IMSG_MEMBER:
		catalogd_on_member(c, m);
		break;
	case IMSG_MEMBERS_END:
		catalogd_on_members_end(c, m);
		break;
	case IMSG_EVENT:
		catalogd_on_event(c, m);
		break;
	case IMSG_HISTORY_LOG:
		catalogd_on_history_log(c, m);
		break;
	case IMSG_NODE_REPORT:
		on_node_report(c, m);
		break;
	case IMSG_RELOADED:
		catalogd_on_reloaded(c, m);
		break;
	case IMSG_PEER:
		catalogd_on_peer(c, m);
		break;
	case IMSG_SNAPSHOT:
		if (m->fd != -1)
			exchanges_serve(c->exchanges, m->fd, "the local API",
			    route_user_token(c->route, m->body[0] == 1),
			    m->body[0] == 1);
		break;
	case IMSG_DIALED:
	case IMSG_DIAL_FAILED:
		catalogd_on_dialed(c, m);
		break;
	case IMSG_CHECK_RESULT:
		catalogd_on_result(c, m);
		break;
	case IMSG_EXTERNAL_RAN:
		externals_result(c->externals, m);
		externals_result(c->shared_checks, m);
		break;
	case IMSG_FETCHED:
		catalogd_on_fetched(c, m);
		break;
	case IMSG_RESET_LOOKED:
		if (c->server != NULL)
			bootstrap_reset_looked(c->server, m->body, m->len);
		break;
	case IMSG_CA_FILES:
		on_ca_files(c, m);
		break;
	case IMSG_CHECK_RUNS:
		catalogd_on_check_runs(c, m);
		break;
	case IMSG_WATCH:
	case IMSG_UNWATCH:
		catalogd_on_watch(c, m);
		break;
	case IMSG_VIEWS_EVICTED:
		catalogd_on_evicted(c, m);
		break;
	case IMSG_LAST_VIEW:
		catalogd_on_last_view(c, m);
		break;
	case IMSG_DNS_VERDICT:
		catalogd_dns_verdict(c, m);
		break;
	case IMSG_DNS_LOST:
		probes_on_lost(c, m);
		break;
	case IMSG_UNANSWERED:
		c->dns->unanswered[child_peer_worker(child)] = m->body[0];
		break;
	default:
		imsg_fault(m, NULL);
	}
	catalogd_wake(c);
}
