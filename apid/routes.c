/*
 * The table of routes, and the replies to requests that none of them takes.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/explain.h"
#include "apid/http/peer.h"
#include "apid/http/reply.h"
#include "apid/http/route.h"
#include "apid/http/server.h"
#include "apid/page.h"
#include "apid/routes.h"
#include "apid/rpc/authz.h"
#include "apid/v1/handlers.h"
#include "apid/v1/tenancy.h"
#include "common/base/log.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/types/names.h"

/* The permission that a route requires when ACLs are enabled.  0 denies all. */
enum {
	JUDGED = METHOD_NAMES,	/* each method that it calls is authorized */
	ANYBODY = METHOD_ANYBODY,
	ACL_READ = METHOD_NEEDS(ACL_ACL, MAY_READ),
	AGENT_READ = METHOD_NEEDS(ACL_AGENT, MAY_READ),
	AGENT_WRITE = METHOD_NEEDS(ACL_AGENT, MAY_WRITE),
	OPERATOR_READ = METHOD_NEEDS(ACL_OPERATOR, MAY_READ),
	SERVICE_READ = METHOD_NEEDS(ACL_SERVICE, MAY_READ) /* of the tail */
};

/* The first that fits wins: longer paths stand before their prefixes. */
static const struct route routes[] = {
	{ "/v1/status/leader", M_GET, JUDGED, ep_status_leader, NULL },
	{ "/v1/status/peers", M_GET, JUDGED, ep_status_peers, NULL },
	{ "/v1/agent/self", M_GET | R_SIDECAR, AGENT_READ, ep_agent_self,
	    NULL },
	{ "/v1/agent/members", M_GET, JUDGED, ep_agent_members, NULL },
	{ "/v1/agent/services", M_GET | R_SHARED, JUDGED, ep_agent_services,
	    NULL },
	{ "/v1/agent/service/register", M_PUT | R_ORDERED | R_SHARED, JUDGED,
	    ep_agent_register_service, NULL },
	{ "/v1/agent/service/deregister/", M_PUT | R_ORDERED | R_SHARED, JUDGED,
	    ep_agent_deregister_service, NULL },
	{ "/v1/agent/service/maintenance/", M_PUT | R_ORDERED | R_SHARED,
	    JUDGED, ep_agent_service_maintenance, NULL },
	{ "/v1/agent/service/", M_GET | R_SIDECAR | R_SHARED, JUDGED,
	    ep_agent_service, NULL },
	{ "/v1/agent/checks", M_GET | R_SHARED, JUDGED, ep_agent_checks, NULL },
	{ "/v1/agent/check/register", M_PUT | R_ORDERED | R_SHARED, JUDGED,
	    ep_agent_register_check, NULL },
	{ "/v1/agent/check/deregister/", M_PUT | R_ORDERED | R_SHARED, JUDGED,
	    ep_agent_deregister_check, NULL },
	{ "/v1/agent/check/pass/", M_PUT | R_ORDERED | R_SHARED, JUDGED,
	    ep_agent_check_status, HEALTH_PASSING },
	{ "/v1/agent/check/warn/", M_PUT | R_ORDERED | R_SHARED, JUDGED,
	    ep_agent_check_status, HEALTH_WARNING },
	{ "/v1/agent/check/fail/", M_PUT | R_ORDERED | R_SHARED, JUDGED,
	    ep_agent_check_status, HEALTH_CRITICAL },
	{ "/v1/agent/check/update/", M_PUT | R_ORDERED | R_SHARED, JUDGED,
	    ep_agent_check_update, NULL },
	{ "/v1/agent/maintenance", M_PUT | R_LOGGED | R_ORDERED, JUDGED,
	    ep_agent_maintenance, NULL },
	{ "/v1/agent/join/", M_PUT | R_LOGGED, JUDGED, ep_agent_join, NULL },
	{ "/v1/agent/force-leave/", M_PUT | R_LOGGED, JUDGED,
	    ep_agent_force_leave, NULL },
	{ "/v1/agent/leave", M_PUT | R_LOGGED, JUDGED, ep_agent_leave, NULL },
	{ "/v1/agent/reload", M_PUT | R_LOGGED, JUDGED, ep_agent_reload,
	    NULL },
	{ "/v1/agent/health/service/id/", M_GET | R_SHARED, JUDGED,
	    ep_agent_health, "id" },
	{ "/v1/agent/health/service/name/", M_GET | R_SHARED, SERVICE_READ,
	    ep_agent_health, "name" },
	{ "/v1/agent/metrics/stream", M_GET, AGENT_READ,
	    ep_agent_metrics_stream, NULL },
	{ "/v1/agent/metrics", M_GET, AGENT_READ, ep_agent_metrics, NULL },
	{ "/v1/agent/monitor", M_GET, AGENT_READ, ep_agent_monitor, NULL },
	{ "/v1/agent/host", M_GET, JUDGED, ep_agent_host, NULL },
	{ "/v1/agent/version", M_GET, AGENT_READ, ep_agent_version, NULL },
	{ "/v1/disco/caller", M_GET, ANYBODY, ep_disco_caller, NULL },
	{ "/v1/disco/status", M_GET, JUDGED, ep_disco_status, NULL },
	{ "/v1/disco/conditions", M_GET, JUDGED, ep_disco_conditions, NULL },
	{ "/v1/disco/refused", M_GET, JUDGED, ep_disco_refused, NULL },
	{ "/v1/disco/dns/explain", M_GET, JUDGED, ep_disco_dns_explain, NULL },
	{ "/v1/disco/dns/log", M_PUT, JUDGED, ep_disco_dns_log, NULL },
	{ "/v1/disco/checks", M_GET, JUDGED, ep_disco_checks, NULL },
	{ "/v1/disco/checks/", M_GET, JUDGED, ep_disco_checks, NULL },
	{ "/v1/disco/services", M_GET, JUDGED, ep_disco_services, NULL },
	{ "/v1/disco/sidecars", M_GET, JUDGED, ep_disco_sidecars, NULL },
	{ "/v1/disco/sidecar-report", M_PUT | R_SIDECAR, JUDGED,
	    ep_disco_sidecar_report, NULL },
	{ "/v1/disco/degraded", M_GET | R_ALIASED, JUDGED, ep_disco_alone,
	    "/v1/disco/alone" },
	{ "/v1/disco/alone", M_GET | R_ALIASED, JUDGED, ep_disco_alone,
	    "/v1/disco/degraded" },
	{ "/v1/disco/unsynced", M_GET | R_ALIASED, JUDGED, ep_disco_untold,
	    "/v1/disco/untold" },
	{ "/v1/disco/untold", M_GET | R_ALIASED, JUDGED, ep_disco_untold,
	    "/v1/disco/unsynced" },
	{ "/v1/disco/maintenance/", M_PUT | R_ALIASED | R_LOGGED | R_EXPLAIN,
	    JUDGED, ep_disco_maintenance, "/v1/catalog/register" },
	{ "/v1/disco/hints", M_GET | R_UPGRADE, JUDGED, ep_disco_hints, NULL },
	{ "/v1/disco/history", M_GET | R_READ, JUDGED, ep_disco_history, NULL },
	{ "/v1/disco/writers", M_GET | R_UPGRADE | R_EXPLAIN, JUDGED,
	    ep_disco_writers, NULL },
	{ "/v1/disco/readers", M_GET | R_UPGRADE | R_EXPLAIN, JUDGED,
	    ep_disco_readers, NULL },
	{ "/v1/disco/virtual-addresses", M_GET | R_READ | R_SIDECAR, JUDGED,
	    ep_disco_virtual, NULL },
	{ "/v1/disco/virtual-calls/", M_GET, JUDGED, ep_disco_calls, NULL },
	{ "/v1/catalog/register", M_PUT, JUDGED, ep_catalog_register, NULL },
	{ "/v1/catalog/deregister", M_PUT, JUDGED, ep_catalog_deregister,
	    NULL },
	{ "/v1/catalog/datacenters", M_GET, JUDGED, ep_catalog_datacenters,
	    NULL },
	{ "/v1/catalog/nodes", M_GET | R_READ, JUDGED, ep_catalog_nodes,
	    NULL },
	{ "/v1/catalog/services", M_GET | R_READ, JUDGED, ep_catalog_services,
	    NULL },
	{ "/v1/catalog/service/", M_GET | R_READ, JUDGED, ep_catalog_service,
	    NULL },
	{ "/v1/catalog/connect/", M_GET | R_READ, JUDGED, ep_catalog_service,
	    NULL },
	{ "/v1/catalog/gateway-services/", M_GET | R_READ, JUDGED,
	    ep_gateway_services, NULL },
	{ "/v1/catalog/node-services/", M_GET | R_READ, JUDGED,
	    ep_catalog_node_services, NULL },
	{ "/v1/catalog/node/", M_GET | R_READ, JUDGED, ep_catalog_node, NULL },
	{ "/v1/health/service/", M_GET | R_READ, JUDGED, ep_health_service,
	    NULL },
	{ "/v1/health/connect/", M_GET | R_READ | R_SIDECAR, JUDGED,
	    ep_health_service, NULL },
	{ "/v1/health/ingress/", M_GET | R_READ, JUDGED, ep_health_service,
	    NULL },
	{ "/v1/health/checks/", M_GET | R_READ, JUDGED, ep_health_checks,
	    NULL },
	{ "/v1/health/node/", M_GET | R_READ, JUDGED, ep_health_node, NULL },
	{ "/v1/health/state/", M_GET | R_READ, JUDGED, ep_health_state, NULL },
	{ "/v1/coordinate/datacenters", M_GET, JUDGED,
	    ep_coordinate_datacenters, NULL },
	{ "/v1/coordinate/nodes", M_GET | R_READ, JUDGED, ep_coordinate_nodes,
	    NULL },
	{ "/v1/coordinate/node/", M_GET | R_READ, JUDGED, ep_coordinate_node,
	    NULL },
	{ "/v1/coordinate/update", M_PUT, JUDGED, ep_coordinate_update, NULL },
	{ PATH_KV, M_GET | M_PUT | M_DELETE | R_VALUE, JUDGED, ep_kv, NULL },
	{ "/v1/disco/kv/expiring/", M_PUT | R_ALIASED | R_UPGRADE | R_EXPLAIN |
	    R_VALUE, JUDGED, ep_kv_ttl, PATH_KV },
	{ "/v1/disco/kv/age/", M_GET | R_ALIASED | R_UPGRADE | R_EXPLAIN,
	    JUDGED, ep_key_age, PATH_KV },
	{ "/v1/disco/kv/history/", M_GET | M_DELETE | R_ALIASED | R_LOGGED |
	    R_UPGRADE | R_EXPLAIN, JUDGED, ep_key_history, PATH_KV },
	{ "/v1/disco/kv/rollback/", M_GET | M_PUT | R_ALIASED | R_UPGRADE |
	    R_EXPLAIN, JUDGED, ep_key_rollback, PATH_KV },
	{ "/v1/disco/kv/retention", M_GET | M_PUT | M_DELETE | R_LOGGED |
	    R_UPGRADE | R_EXPLAIN, JUDGED, ep_key_retention, NULL },
	{ "/v1/disco/lease/register", M_PUT | R_ALIASED | R_UPGRADE | R_EXPLAIN,
	    JUDGED, ep_lease_register, "/v1/catalog/register" },
	{ "/v1/disco/lease/renew/", M_PUT | R_UPGRADE | R_EXPLAIN, JUDGED,
	    ep_lease_renew, NULL },
	{ "/v1/disco/lease/deregister/", M_PUT | R_ALIASED | R_UPGRADE |
	    R_EXPLAIN, JUDGED, ep_lease_deregister, "/v1/catalog/deregister" },
	{ "/v1/session/create", M_PUT, JUDGED, ep_session_create, NULL },
	{ "/v1/session/destroy/", M_PUT, JUDGED, ep_session_destroy, NULL },
	{ "/v1/session/renew/", M_PUT, JUDGED, ep_session_renew, NULL },
	{ "/v1/session/info/", M_GET | R_READ, JUDGED, ep_session_info, NULL },
	{ "/v1/session/node/", M_GET | R_READ, JUDGED, ep_session_node, NULL },
	{ "/v1/session/list", M_GET | R_READ, JUDGED, ep_session_list, NULL },
	{ "/v1/txn", M_PUT | R_TXN, JUDGED, ep_txn, NULL },
	{ "/v1/query", M_GET | M_POST | R_READ, JUDGED, ep_query, NULL },
	{ "/v1/query/", R_READ | R_ANY_METHOD | R_SIDECAR, JUDGED,
	    ep_query_one, NULL },
	{ "/v1/event/fire/", M_PUT, JUDGED, ep_event_fire, NULL },
	{ "/v1/event/list", M_GET, JUDGED, ep_event_list, NULL },
	{ "/v1/internal/ui/nodes", M_GET | R_READ, JUDGED, ep_ui_nodes, NULL },
	{ "/v1/internal/ui/node/", M_GET | R_READ, JUDGED, ep_ui_node, NULL },
	{ "/v1/internal/ui/services", M_GET | R_READ, JUDGED, ep_ui_services,
	    NULL },
	{ "/v1/internal/ui/gateway-services-nodes/", M_GET | R_READ, JUDGED,
	    ep_ui_gateway_services, NULL },
	{ "/v1/operator/keyring", M_GET | M_POST | M_PUT | M_DELETE | R_LOGGED,
	    JUDGED, ep_operator_keyring, NULL },
	{ "/v1/operator/raft/configuration", M_GET, JUDGED,
	    ep_operator_raft_configuration, NULL },
	{ "/v1/operator/raft/peer", M_DELETE | R_LOGGED, JUDGED,
	    ep_operator_raft_peer, NULL },
	{ "/v1/operator/raft/transfer-leader", M_POST | M_PUT | R_LOGGED,
	    JUDGED, ep_operator_transfer, NULL },
	{ "/v1/disco/keyring/rotate", M_PUT | R_LOGGED, JUDGED,
	    ep_disco_keyring_rotate, NULL },
	{ "/v1/disco/ca/join-primary", M_PUT | R_LOGGED, JUDGED,
	    ep_disco_ca_join, NULL },
	{ "/v1/disco/ca/rotate", M_PUT | R_LOGGED, JUDGED, ep_disco_ca_rotate,
	    NULL },
	{ "/v1/disco/secure", M_GET | M_PUT | R_LOGGED, JUDGED, ep_disco_secure,
	    NULL },
	{ "/v1/disco/ticket", M_GET | M_PUT | R_LOGGED, JUDGED, ep_disco_ticket,
	    NULL },
	{ "/v1/disco/ticket/", M_DELETE | R_LOGGED, JUDGED, ep_disco_ticket,
	    NULL },
	{ "/v1/disco/downgrade", M_GET | M_PUT | M_DELETE | R_LOGGED, JUDGED,
	    ep_disco_downgrade, NULL },
	{ "/v1/disco/raft/recover", M_GET | M_PUT | R_LOGGED, JUDGED,
	    ep_disco_recover, NULL },
	{ "/v1/operator/autopilot/configuration", M_GET | M_PUT | R_LOGGED,
	    JUDGED, ep_operator_autopilot, NULL },
	{ "/v1/operator/autopilot/health", M_GET, JUDGED, ep_operator_health,
	    NULL },
	{ "/v1/operator/autopilot/state", M_GET, JUDGED, ep_operator_state,
	    NULL },
	{ "/v1/operator/usage", M_GET | R_READ, JUDGED, ep_operator_usage,
	    NULL },
	{ "/v1/snapshot", M_GET | M_PUT | R_STREAMED | R_LOGGED, JUDGED,
	    ep_snapshot, NULL },
	{ "/v1/acl/bootstrap", M_PUT | R_LOGGED, JUDGED, ep_acl_bootstrap,
	    NULL },
	{ "/v1/acl/create", M_PUT | R_LOGGED, JUDGED, ep_old_acl_set,
	    "create" },
	{ "/v1/acl/update", M_PUT | R_LOGGED, JUDGED, ep_old_acl_set,
	    "update" },
	{ "/v1/acl/destroy/", M_PUT | R_LOGGED | R_SECRET_TAIL, JUDGED,
	    ep_old_acl_destroy, NULL },
	{ "/v1/acl/info/", M_GET | R_READ, JUDGED, ep_old_acl_info, NULL },
	{ "/v1/acl/clone/", M_PUT | R_LOGGED | R_SECRET_TAIL, JUDGED,
	    ep_old_acl_clone, NULL },
	{ "/v1/acl/list", M_GET | R_READ, JUDGED, ep_old_acl_list, NULL },
	{ "/v1/acl/login", M_POST | R_LOGGED, JUDGED, ep_acl_login, NULL },
	{ "/v1/acl/logout", M_POST | R_LOGGED, JUDGED, ep_acl_logout, NULL },
	{ "/v1/acl/replication", M_GET, JUDGED, ep_acl_replication, NULL },
	{ "/v1/acl/policies", M_GET | R_READ, JUDGED, ep_acl_list, "policy" },
	{ "/v1/acl/policy/name/", M_GET | R_READ, JUDGED, ep_acl_by_name,
	    "policy" },
	{ "/v1/acl/policy", M_PUT | R_LOGGED, JUDGED, ep_acl_create,
	    "policy" },
	{ "/v1/acl/policy/", M_GET | M_PUT | M_DELETE | R_READ | R_LOGGED,
	    JUDGED, ep_acl_one, "policy" },
	{ "/v1/acl/roles", M_GET | R_READ, JUDGED, ep_acl_list, "role" },
	{ "/v1/acl/role/name/", M_GET | R_READ, JUDGED, ep_acl_by_name,
	    "role" },
	{ "/v1/acl/role", M_PUT | R_LOGGED, JUDGED, ep_acl_create, "role" },
	{ "/v1/acl/role/", M_GET | M_PUT | M_DELETE | R_READ | R_LOGGED,
	    JUDGED, ep_acl_one, "role" },
	{ "/v1/acl/binding-rules", M_GET | R_READ, JUDGED, ep_acl_list,
	    "binding-rule" },
	{ "/v1/acl/binding-rule", M_PUT | R_LOGGED, JUDGED, ep_acl_create,
	    "binding-rule" },
	{ "/v1/acl/binding-rule/", M_GET | M_PUT | M_DELETE | R_READ | R_LOGGED,
	    JUDGED, ep_acl_one, "binding-rule" },
	{ "/v1/acl/auth-methods", M_GET | R_READ, JUDGED, ep_acl_list,
	    "auth-method" },
	{ "/v1/acl/auth-method", M_PUT | R_LOGGED, JUDGED, ep_acl_create,
	    "auth-method" },
	{ "/v1/acl/auth-method/", M_GET | M_PUT | M_DELETE | R_READ | R_LOGGED,
	    JUDGED, ep_acl_one, "auth-method" },
	{ "/v1/acl/rules/translate", M_POST, ACL_READ, ep_acl_translate, NULL },
	{ "/v1/acl/rules/translate/", M_GET | R_READ, JUDGED,
	    ep_acl_translate_token, NULL },
	{ "/v1/acl/templated-policies", M_GET, ACL_READ, ep_acl_templates,
	    NULL },
	{ "/v1/acl/templated-policy/name/", M_GET, ACL_READ, ep_acl_template,
	    NULL },
	{ "/v1/acl/templated-policy/preview/", M_POST, ACL_READ,
	    ep_acl_template_preview, NULL },
	{ "/v1/acl/tokens", M_GET | R_READ, JUDGED, ep_acl_list, "token" },
	{ "/v1/acl/token/self", M_GET | R_READ, JUDGED, ep_acl_token_self,
	    "token" },
	{ "/v1/acl/token", M_PUT | R_LOGGED, JUDGED, ep_acl_create, "token" },
	{ "/v1/acl/token/", M_GET | M_PUT | M_DELETE | R_READ | R_LOGGED |
	    R_SECRET_TAIL, JUDGED, ep_acl_token, "token" },
	{ "/v1/disco/acl/explain/", M_GET, ACL_READ, ep_acl_explain, NULL },
	{ "/v1/internal/acl/authorize", M_POST, JUDGED, ep_acl_authorize,
	    NULL },
	{ "/v1/agent/token/", M_PUT | R_LOGGED, AGENT_WRITE, ep_agent_token,
	    NULL },
	{ "/debug/pprof/", R_ANY_METHOD, OPERATOR_READ, ep_profiles, NULL },
	{ "/v1/connect/ca/configuration", M_GET | M_PUT | R_LOGGED, JUDGED,
	    ep_connect_config, NULL },
	{ "/v1/connect/ca/roots", M_GET | R_READ, JUDGED, ep_connect_roots,
	    NULL },
	{ "/v1/connect/intentions", M_GET | M_POST | R_READ | R_LOGGED, JUDGED,
	    ep_intentions, NULL },
	{ "/v1/connect/intentions/match", M_GET | R_SIDECAR, JUDGED,
	    ep_intention_match, NULL },
	{ "/v1/connect/intentions/check", M_GET | R_SIDECAR, JUDGED,
	    ep_intention_check, NULL },
	{ "/v1/connect/intentions/exact", M_GET | M_PUT | M_DELETE | R_LOGGED,
	    JUDGED, ep_intention_exact, NULL },
	{ "/v1/connect/intentions/", M_GET | M_PUT | M_DELETE | R_LOGGED,
	    JUDGED, ep_intention, NULL },
	{ "/v1/agent/connect/authorize", M_POST, JUDGED, ep_connect_authorize,
	    NULL },
	{ "/v1/agent/connect/ca/roots", M_GET | R_SIDECAR, JUDGED,
	    ep_connect_roots, NULL },
	{ "/v1/agent/connect/ca/leaf/", M_GET | R_SIDECAR, JUDGED,
	    ep_connect_leaf, NULL },
	{ "/v1/discovery-chain/", M_GET | M_POST | R_READ | R_SIDECAR, JUDGED,
	    ep_discovery_chain, NULL },
	{ "/v1/config", M_PUT | R_LOGGED, JUDGED, ep_config_write, NULL },
	{ "/v1/config/", M_GET | M_DELETE | R_LOGGED, JUDGED, ep_config_entry,
	    NULL },
	{ "/v1/peerings", M_GET | R_READ, JUDGED, ep_none, NULL },
	{ "/v1/partitions", M_GET | R_READ, JUDGED, ep_none, NULL },
	{ "/v1/exported-services", M_GET | R_READ, JUDGED, ep_none, NULL },
	{ "/v1/imported-services", M_GET | R_READ, JUDGED, ep_none, NULL },
	{ "/v1/internal/federation-states/mesh-gateways", M_GET | R_READ,
	    JUDGED, ep_federation_gateways, NULL },
	{ "/v1/internal/federation-states", M_GET | R_READ, JUDGED,
	    ep_federation_states, NULL },
	{ "/v1/internal/federation-state/", M_GET | R_READ, JUDGED,
	    ep_federation_state, NULL },
};

static const struct { enum http_method bit; const char *name; } methods[] = {
	{ M_GET, "GET" }, { M_POST, "POST" }, { M_PUT, "PUT" },
	{ M_DELETE, "DELETE" },
};

void
routes_set(struct apid *a)
{
	a->routes = routes;
	a->nroutes = NELEM(routes);
}

const char *
routes_path(size_t route)
{
	return routes[route].path;
}

static void
allow_header(struct request *r)
{
	struct wbuf	 b;
	size_t		 i;
	char		*text;

	wb_init(&b, 0);
	wb_str(&b, "OPTIONS");
	for (i = 0; i < NELEM(methods); i++)
		if (r->route->flags & methods[i].bit)
			wb_printf(&b, ",%s", methods[i].name);
	text = wb_detach_str(&b);
	add_header(r, "Allow", "%s", text);
	free(text);
}

/* Is this path closed by http_config.block_endpoints? */
static bool
blocked(const struct request *r, const char *path)
{
	const struct strs	*list = &r->apid->http.block_endpoints;
	size_t			 i;

	for (i = 0; i < list->n; i++)
		if (strncmp(path, list->item[i], strlen(list->item[i])) == 0)
			return true;
	return false;
}

/* Is the other path of an R_ALIASED route closed? */
static bool
alias_blocked(const struct request *r)
{
	char	*path;
	bool	 closed;

	xasprintf(&path, "%s%s", r->route->arg, r->tail + strspn(r->tail, "/"));
	closed = blocked(r, path);
	free(path);
	return closed;
}

/* The test of permissions is a POST, but changes nothing. */
static bool
only_reads(const struct request *r)
{
	const struct route	*t;

	return r->method == M_GET ||
	    ((t = route_find(r->apid, r->path)) != NULL &&
	    t->fn == ep_acl_authorize);
}

/* May this client write, by http_config.allow_write_http_from? */
static bool
may_write(const struct request *r)
{
	const struct nets	*nets = &r->apid->may_write;
	struct sockaddr_storage	 ss;

	return nets->n == 0 || r->listener->kind == SOCK_HTTP_UNIX ||
	    (client_addr(r, &ss) && nets_have_addr(nets, &ss));
}

/* Renames the aliases of parameters.  Returns false after it has replied. */
static bool
settle_params(struct request *r)
{
	if (reply_many_params(r))
		return false;
	params_alias(&r->params, "datacenter", "dc");
	params_alias(&r->params, "seperator", "separator");
	return true;
}

/* A registration accepts any ID, so its removal must do so too. */
static bool
allows_unprintable(const struct request *r)
{
	const struct route	*t = route_find(r->apid, r->path);

	return r->apid->http.unprintable || (t != NULL &&
	    (t->fn == ep_agent_deregister_service ||
	    t->fn == ep_agent_deregister_check));
}

/* Replies to a path that no route has to see; false: go on. */
static bool
reply_early(struct request *r)
{
	if (strcmp(r->path, "*") == 0 && r->method == M_OTHER)
		reply_empty(r, 200);
	else if (!utf8_printable(r->path) && !allows_unprintable(r))
		reply_empty(r, 400);
	else
		return (r->method & M_WRITES) == 0 && !path_has_key(r->path) &&
		    reply_clean(r);
	return true;
}

/* Is this one of the requests that a sidecar makes? */
static bool
is_for_sidecar(const struct request *r)
{
	const struct route *t = route_find(r->apid, r->path);

	if (strcmp(r->path, "/v1/config/proxy-defaults/global") == 0)
		return r->method == M_GET;
	if (t == NULL || (t->flags & R_SIDECAR) == 0 ||
	    r->method != (t->fn == ep_disco_sidecar_report ? M_PUT : M_GET))
		return false;
	return t->fn != ep_query_one ||
	    strcmp(str_or(strrchr(r->path + strlen(t->path), '/'), ""),
	    "/execute") == 0;
}

/* Returns true after it has replied to what the sidecars' port lacks. */
static bool
refuse_on_sidecar_port(struct request *r)
{
	if (r->listener->kind != SOCK_SIDECAR_TCP || is_for_sidecar(r))
		return false;
	reply_text(r, 403, "This port serves only disco's sidecar proxy, and "
	    "has neither xDS nor the rest of the HTTP API");
	return true;
}

/* Returns true after it has replied to a watch that does more than read. */
static bool
refuse_write_of_watch(struct request *r)
{
	if (r->listener->kind != SOCK_WATCHES || only_reads(r))
		return false;
	reply_text(r, 403, "A watch can only read");
	return true;
}

static void
run_handler(struct request *r, const struct acl_authorized *a, void *arg)
{
	(void)a;
	(void)arg;
	r->route->fn(r);
}

/* Runs the route's handler, once it is sure that the client may have that. */
static void
run_route(struct request *r)
{
	unsigned	right = r->route->right;

	if (!r->apid->http.acl || right == JUDGED || right == ANYBODY)
		r->route->fn(r);
	else
		rights_need(r, right, run_handler, NULL, NULL);
}

void
dispatch(struct request *r)
{
	const struct route	*t;
	bool			 checked;

	if (refuse_on_sidecar_port(r) || refuse_write_of_watch(r) ||
	    refuse_foreign_page(r) || reply_early(r) || page_reply(r))
		return;
	if ((t = route_find(r->apid, r->path)) == NULL) {
		if (!tenancy_reply_no_route(r))
			reply_no_route(r);
		return;
	}
	r->route = t;
	r->began_ns = ev_hrtime();
	r->tail = r->path + strlen(t->path);
	client_identify(r);
	add_header(r, "Vary", "Accept-Encoding");
	if (blocked(r, r->path) ||
	    ((t->flags & R_ALIASED) != 0 && alias_blocked(r))) {
		reply_text(r, 403,
		    "Endpoint is blocked by agent configuration");
		return;
	}
	checked = (r->route->flags & R_ANY_METHOD) == 0;
	if (checked && strcmp(r->method_text, "OPTIONS") == 0) {
		allow_header(r);
		reply_empty(r, 200);
		return;
	}
	if (checked && (r->route->flags & r->method) == 0) {
		allow_header(r);
		reply_text(r, 405, "method %s not allowed", r->method_text);
		return;
	}
	if (r->method != M_OTHER && !may_write(r) && !only_reads(r)) {
		reply_text(r, 403, "Access is restricted");
		return;
	}
	if (!settle_params(r) || tenancy_reply(r))
		return;
	if (r->method != M_GET && (r->route->flags & R_LOGGED) != 0)
		client_log_request(r);
	run_route(r);
}
