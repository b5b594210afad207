/*
 * The polled conditions of the agent half: the leader, what this agent has
 * registered, and external checks that no member runs.  Those of its tokens are
 * in credentials.c, and the server's in server/cluster/quorum_check.c.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/exposed.h"
#include "catalogd/agent/registry/lost.h"
#include "catalogd/agent/registry/restart.h"
#include "catalogd/agent/registry/second_id.h"
#include "catalogd/node/dns.h"
#include "catalogd/node/external_demand.h"
#include "catalogd/node/leader.h"
#include "catalogd/node/mesh.h"
#include "catalogd/node/credentials.h"
#include "catalogd/node/handlers.h"
#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/model/check_id.h"
#include "common/privsep/condition.h"
#include "common/proxy/describe.h"
#include "common/types/container.h"
#include "common/types/names.h"
#include "common/types/virtual.h"

#define UNSYNCED_MS	15000	/* an election or a restart is over by then */
#define UNANSWERED_MIN	10
#define FLAPPING_MIN	15	/* minutes for AGENT_PAST_MAX changes */

static void
check_leader(struct catalogd *c)
{
	struct peer		*p;
	struct wbuf		 w;
	char			*names;
	size_t			 known = 0, alive = 0;

	if (!leader_is_away(c))
		return;
	wb_init(&w, 0);
	RB_FOREACH(p, server_peers, &c->lan.server_peers) {
		if (p->status == MEMBER_LEFT)
			continue;
		known++;
		if (p->status == MEMBER_ALIVE)
			alive++;
		else if (w.len < CONDITION_EVIDENCE_MAX)
			wb_printf(&w, " %s has failed.", p->name);
	}
	names = wb_detach_str(&w);
	if (known == 0)
		condition_set(CONDITION_NO_SERVERS, "", "Gossip lists %zu "
		    "node%s, and no server among them.", c->lan.npeers,
		    c->lan.npeers == 1 ? "" : "s");
	else if (alive > known / 2 && leader_call_failed(c))
		condition_set(CONDITION_SERVERS_SILENT, "", "Gossip lists %zu "
		    "of %zu servers as alive, but the last request for the "
		    "leader's address failed.%s", alive, known, names);
	else if (c->server == NULL || !server_awaits_peers(c->server, alive))
		condition_set(CONDITION_NO_LEADER, "", "Gossip lists %zu of "
		    "%zu servers as alive.%s", alive, known, names);
	else
		condition_set(CONDITION_SERVERS_MISSING, "", "bootstrap_expect "
		    "is %llu, and gossip lists %zu live server%s.",
		    (unsigned long long)c->conf.bootstrap_expect, alive,
		    alive == 1 ? "" : "s");
	free(names);
}

static void
check_unsynced(const struct catalogd *c, const char *kind, const char *name,
    const struct untold *u, bool denied)
{
	if (u->why != NULL && (denied || (!leader_is_away(c) &&
	    ev_now(c->ev) - u->since_ms >= UNSYNCED_MS)))
		condition_set(CONDITION_REGISTRATION_REJECTED, name,
		    "The last attempt for this %s failed with: %s", kind,
		    u->why);
}

static void
check_registrations(const struct catalogd *c)
{
	struct agent		*a = c->agent;
	struct local_service	*s;
	struct local_check	*k;

	RB_FOREACH(k, local_checks, &a->checks)
		check_unsynced(c, "check", str_or(k->chk.service_name,
		    a->conf.node_name), &k->untold, k->refused > 0);
	RB_FOREACH(s, local_services, &a->services)
		check_unsynced(c, "service", s->svc.service, &s->untold,
		    s->refused > 0);
	check_unsynced(c, "node", a->conf.node_name, &a->node_untold,
	    a->node_refused > 0);
}

/* Through the API, a new instance often replaces one with another ID. */
static void
clear_deregistered(const struct catalogd *c)
{
	struct local_service	*s;

	RB_FOREACH(s, local_services, &c->agent->services) {
		if (s->deleted)
			continue;
		condition_clear(CONDITION_DEFINITION_DEREGISTERED, s->svc.id);
		condition_clear(CONDITION_SERVICE_DEREGISTERED, s->svc.service);
	}
}

static void
on_lost(const char *file, const char *why, const char *service_id)
{
	if (service_id == NULL)
		condition_set(CONDITION_NOT_RESTORED, file, "Loading it failed "
		    "with: %s", why);
	else
		condition_set(CONDITION_NOT_RESTORED, file, "The service %s is "
		    "critical without this check. Loading it failed with: %s",
		    service_id, why);
}

static void
check_dns_permission(const struct catalogd *c)
{
	struct local_service	*s;
	bool			 any = false;

	/* An invalid token has its own condition. */
	if (!rights_enabled(c->rights) || c->dns->acl == NULL ||
	    c->dns->rules.len == 0)
		return;
	RB_FOREACH(s, local_services, &c->agent->services) {
		if (s->deleted)
			continue;
		if (catalogd_dns_may(c, VIEW_SERVICE, s->svc.service) &&
		    catalogd_dns_may(c, VIEW_NODE, c->agent->conf.node_name))
			return;
		any = true;
	}
	if (any)
		condition_set(CONDITION_DNS_NOT_ALLOWED, "", "The token of DNS "
		    "lacks service:read on each of them, or node:read on this "
		    "node.");
}

static void
check_maintenance(const struct catalogd *c)
{
	struct local_check	*k;

	RB_FOREACH(k, local_checks, &c->agent->checks)
		if (agent_maintenance_is_endless(k))
			condition_set(str_empty(k->chk.service_id) ?
			    CONDITION_NODE_IN_MAINTENANCE :
			    CONDITION_SERVICE_IN_MAINTENANCE, k->chk.service_id,
			    "No end time is set. The reason is: %s",
			    str_or(k->chk.notes, ""));
		else if (restart_is_stranded(c->agent, k))
			condition_set(CONDITION_RESTART_UNFINISHED,
			    k->chk.service_id, "No check of the instance is "
			    "critical, and the agent has no request to end the "
			    "maintenance before it expires.");
}

static void
check_flapping(const struct catalogd *c, const struct local_check *k)
{
	const struct check_past	*p = k->past;
	size_t			 bad;

	if (p == NULL || p->n < AGENT_PAST_MAX ||
	    ev_now(c->ev) - p->change[0].at_ms > FLAPPING_MIN * 60000)
		return;
	bad = p->n - 1;
	if (strcmp(p->change[bad].status, HEALTH_PASSING) == 0)
		bad--;
	condition_set(CONDITION_CHECK_FLAPPING, str_or(k->chk.check_id, ""),
	    "It has changed the status of %s at least %d times in %d minutes. "
	    "It was last %s with the output: %.200s",
	    str_empty(k->chk.service_name) ? "this node" : k->chk.service_name,
	    AGENT_PAST_MAX, FLAPPING_MIN, p->change[bad].status,
	    str_empty(p->change[bad].output) ? "none" : p->change[bad].output);
}

static void
check_definition(const struct local_check *k)
{
	const char	*ignored = check_def_ignored_type(&k->def);

	if (!k->deleted && ignored != NULL)
		condition_set(CONDITION_CHECK_AMBIGUOUS, k->chk.check_id,
		    "It runs its %s test, and ignores its %s test.",
		    check_def_type(&k->def), ignored);
}

static void
check_shared_ttl(struct agent *a, struct local_check *k)
{
	const struct local_check	*other;
	char				*id;

	if (k->deleted || k->kind != CHECK_TTL ||
	    (id = check_id_first(&k->chk)) == NULL)
		return;
	if ((other = agent_check_find(a, id)) == NULL || other->kind != CHECK_TTL)
		other = second_id_next_ttl(a, id, k);
	if (other != NULL && !str_equal(other->chk.service_id, k->chk.service_id))
		condition_set(CONDITION_TTL_CHECK_SHARED, id, "It belongs to %s "
		    "and to %s.", str_or(k->chk.service_id, "this node"),
		    str_or(other->chk.service_id, "this node"));
	free(id);
}

/* Returns true for a check of the port of a sidecar that Nomad runs. */
static bool
probes_nomad_sidecar(const struct local_check *k, const struct local_service *s)
{
	return k->kind == CHECK_TCP && service_is_from_nomad(&s->svc) &&
	    str_equal(s->svc.kind, "connect-proxy");
}

/* Maintenance and sidecars have their own conditions. */
static void
check_health(const struct catalogd *c)
{
	const struct local_service	*s;
	struct local_check		*k;
	const char			*id;

	RB_FOREACH(k, local_checks, &c->agent->checks) {
		id = str_or(k->chk.check_id, "");
		check_flapping(c, k);
		check_definition(k);
		check_shared_ttl(c->agent, k);
		if (!agent_check_failing(k) || k->placeholder ||
		    strcmp(id, NODE_MAINTENANCE) == 0 ||
		    strstr(id, SERVICE_MAINTENANCE) == id)
			continue;
		s = agent_service_find(c->agent, str_or(k->chk.service_id, ""));
		if (s == NULL || (!sidecar_is_for_proxyd(&s->svc) &&
		    !probes_nomad_sidecar(k, s)))
			condition_set(CONDITION_CHECK_FAILING, id, "It makes "
			    "%s critical, with the output: %.200s",
			    str_or(k->chk.service_name, "this node"),
			    str_or(k->chk.output, "none"));
	}
}

static bool
has_sidecar(struct agent *a, const struct node_service *svc)
{
	char	*id;
	bool	 found;

	xasprintf(&id, "%s-sidecar-proxy", svc->id);
	found = agent_service_find(a, id) != NULL;
	free(id);
	return found;
}

/* dockd reports the addresses of containers. */
static void
check_addresses(const struct catalogd *c)
{
	struct local_service	*s;

	RB_FOREACH(s, local_services, &c->agent->services)
		if (!s->deleted && !service_address_is_valid(s->svc.address))
			condition_set(CONDITION_INVALID_ADDRESS, s->svc.service,
			    "%s is registered with the address \"%s\".",
			    s->svc.id, s->svc.address);
	if (c->lan.npeers < 2 || addr_names_loopback(c->conf.advertise_addr))
		return;
	RB_FOREACH(s, local_services, &c->agent->services)
		if (!s->deleted && addr_names_loopback(s->svc.address) &&
		    strstr(s->svc.id, CONTAINER_ID_PREFIX) != s->svc.id &&
		    !has_sidecar(c->agent, &s->svc))
			condition_set(CONDITION_LOOPBACK_ADDRESS,
			    agent_owner_of(&s->svc), "%s is registered with "
			    "the address %s.", s->svc.id, s->svc.address);
}

static void
check_shared_key(struct catalogd *c)
{
	struct peer	*p;

	if (c->server == NULL || c->cat.shared_registrations)
		return;
	RB_FOREACH(p, server_peers, &c->lan.server_peers)
		if (p->shared_checks && p->status == MEMBER_ALIVE &&
		    strcmp(p->name, c->conf.node_name) != 0)
			condition_set(CONDITION_SHARED_KEY_MISSING,
			    c->conf.node_name, "%s has the key. An instance "
			    "that registers with %s stays there, and the other "
			    "servers refuse its heartbeats.", p->name,
			    c->conf.node_name);
}

static void
check_sharing(const struct catalogd *c)
{
	struct local_service	*s;

	if (!c->cat.shared_registrations)
		return;
	condition_clear(CONDITION_HEARTBEAT_MISDIRECTED, NULL);
	RB_FOREACH(s, local_services, &c->agent->services)
		if (!s->deleted && s->not_shared != NULL)
			condition_set(CONDITION_REGISTRATION_NOT_SHARED,
			    agent_owner_of(&s->svc), "Another host has "
			    "registered %.200s, but %s.", s->svc.id,
			    s->not_shared);
}

static void
on_conflict(const struct port_conflict *conflict, void *arg)
{
	const char *kept = conflict->inherited ? " The registration keeps it, "
	    "because an older version has accepted it." : "";

	(void)arg;
	if (conflict->rival == NULL)
		condition_set(CONDITION_LISTENER_CONFLICT, conflict->id, "%s "
		    "belongs to the agent itself, or needs agent:write.%s",
		    conflict->address, kept);
	else if (conflict->reserved)
		condition_set(CONDITION_LISTENER_CONFLICT, conflict->id, "%s "
		    "is reserved for the service %s for ten minutes after its "
		    "deregistration.%s", conflict->address, conflict->rival,
		    kept);
	else
		condition_set(CONDITION_LISTENER_CONFLICT, conflict->id, "%s "
		    "belongs to the service %s.%s", conflict->address,
		    conflict->rival, kept);
}

/* The evidence is a list of sentences that each begin with a space. */
static void
report_upstreams(enum condition_kind kind, const char *service,
    const char *upstream, const struct wbuf *evidence)
{
	if (evidence->len == 0)
		return;
	condition_set(kind, service, "%.*s", (int)evidence->len - 1,
	    (const char *)evidence->p + 1);
	condition_advise(kind, service, "To test the path and see the likely "
	    "cause, run: discoctl why {} {2}", service, upstream);
}

/*
 * The subject is the service, so that its owner has one condition of each kind
 * however many sidecars and upstreams it registers.
 */
static void
check_paths(const struct sidecar_status *s)
{
	const struct sidecar_path	*path;
	const char			*first_failing = NULL;
	const char			*first_empty = NULL;
	struct wbuf			 failing, empty;

	wb_init(&failing, 0);
	wb_init(&empty, 0);
	for (size_t i = 0; i < s->paths.n; i++) {
		path = &s->paths.item[i];
		if (failing.len == 0)
			first_failing = path->upstream;
		if (empty.len == 0)
			first_empty = path->upstream;
		if (path->ignored_limit > 0)
			condition_set(CONDITION_LIMIT_NEEDS_TCP, s->service,
			    "The sidecar %s has a limit of %llu connections to "
			    "%s. Idle HTTP connections would use it up.", s->id,
			    (unsigned long long)path->ignored_limit,
			    str_or(path->upstream, "its application"));
		if (path->failing && str_empty(path->upstream))
			condition_set(CONDITION_APPLICATION_UNREACHABLE,
			    s->service, "The last attempt of %s failed: %s.",
			    s->id, str_or(path->last_error, ""));
		else if (path->failing)
			wb_printf(&failing, " For the upstream %s, %llu of "
			    "%llu attempts have failed, the last with: %s.",
			    path->upstream, (unsigned long long)path->failures,
			    (unsigned long long)path->attempts,
			    str_or(path->last_error, ""));
		else if (path->empty)
			wb_printf(&empty, " The sidecar finds none for %s%s%s.",
			    str_or(path->upstream, ""),
			    str_empty(path->datacenter) ? "" : " in ",
			    str_or(path->datacenter, ""));
	}
	report_upstreams(CONDITION_UPSTREAM_FAILING, s->service, first_failing,
	    &failing);
	report_upstreams(CONDITION_UPSTREAM_EMPTY, s->service, first_empty,
	    &empty);
	wb_free(&failing);
	wb_free(&empty);
}

/* Only a sidecar's check shows whether another proxy runs it. */
static void
check_other_proxies(const struct catalogd *c)
{
	const struct local_service	*s;
	struct local_check		*k;

	RB_FOREACH(k, local_checks, &c->agent->checks) {
		if (k->deleted || k->kind != CHECK_TCP || !k->found ||
		    strcmp(str_or(k->chk.status, ""), HEALTH_CRITICAL) != 0)
			continue;
		s = agent_service_find(c->agent, str_or(k->chk.service_id, ""));
		if (s == NULL)
			continue;
		if (probes_nomad_sidecar(k, s))
			condition_set(CONDITION_NOMAD_SIDECAR_DOWN,
			    agent_owner_of(&s->svc), "The check of %s fails: %s",
			    s->svc.id, str_or(k->chk.output, ""));
		else if (c->sidecars == NULL && sidecar_is_for_proxyd(&s->svc))
			condition_set(CONDITION_SIDECAR_NOT_RUNNING,
			    agent_owner_of(&s->svc), "This agent was started "
			    "without connect.proxyd, and the check of %s "
			    "fails: %s", s->svc.id, str_or(k->chk.output, ""));
	}
}

static void
check_transparent(const struct catalogd *c)
{
	struct local_service *s;

	RB_FOREACH(s, local_services, &c->agent->services)
		if (!s->deleted && service_is_transparent(&s->svc) &&
		    sidecar_is_for_proxyd(&s->svc))
			condition_set(CONDITION_NOT_REDIRECTED, s->svc.id,
			    "proxyd runs it. It serves the whole host, and so "
			    "relays only the listed upstreams.");
}

static void
check_exposed(const struct catalogd *c)
{
	struct local_service *s;

	RB_FOREACH(s, local_services, &c->agent->services)
		if (!s->deleted && agent_exposed_is_inactive(s))
			condition_set(CONDITION_EXPOSE_INACTIVE, s->svc.id,
			    s->exposes_nothing ?
			    "It was registered before this agent could serve "
			    "them." :
			    "They are in service-defaults or proxy-defaults. An "
			    "administrator must write that entry again.");
}

static void
check_sidecars(const struct catalogd *c)
{
	struct proxy_status		 status;
	const struct sidecar_status	*s;
	size_t				 i;

	ports_each_conflict(c->agent->ports, on_conflict, NULL);
	check_exposed(c);
	check_other_proxies(c);
	if (c->sidecars != NULL)
		check_transparent(c);
	catalogd_mesh_status(c, &status);
	for (i = 0; i < status.sidecars.n; i++) {
		s = &status.sidecars.item[i];
		check_paths(s);
		if (s->problems.n > 0)
			condition_set(CONDITION_SIDECAR_IMPAIRED, s->id,
			    "It reports: %s", s->problems.item[0]);
	}
	schema_clear(&proxy_status_schema, &status);
}

static void
check_external_agents(struct catalogd *c)
{
	const struct health_check	*row;
	struct peer			*p;

	if (c->server == NULL || !server_is_leader(c->server) ||
	    (row = external_demand(server_store(c->server))) == NULL)
		return;
	RB_FOREACH(p, peers, &c->lan.peers)
		if (p->external_checks && p->status == MEMBER_ALIVE)
			return;
	condition_set(CONDITION_EXTERNAL_CHECKS_NO_AGENT, "", "The catalog has "
	    "external checks, such as \"%.200s\" on %.200s, and no live member "
	    "has the tag external_checks.", str_or(row->check_id, ""),
	    str_or(row->node, ""));
}

void
catalogd_check_conditions(struct catalogd *c)
{
	if (!c->started || c->leaving)
		return;
	check_leader(c);
	credentials_check(c);
	check_registrations(c);
	clear_deregistered(c);
	lost_each(c->agent, on_lost);
	check_dns_permission(c);
	check_maintenance(c);
	check_health(c);
	check_addresses(c);
	check_shared_key(c);
	check_sharing(c);
	check_sidecars(c);
	check_external_agents(c);
	if (catalogd_unanswered(c) >= UNANSWERED_MIN)
		condition_set(CONDITION_RECURSORS_SILENT, "", "At least %u "
		    "forwarded queries in a row got no answer.",
		    catalogd_unanswered(c));
	if (c->snap_files != NULL)
		snap_files_check_age(c->snap_files);
}
