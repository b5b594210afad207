/*
 * Replies to requests for namespaces, partitions and peers; see tenancy.h.
 */
#include "apid/v1/tenancy.h"

#include <string.h>

#include "apid/http/reply.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/response/consul_version.h"

#define ENTERPRISE	" are a Consul Enterprise feature"
#define NO_PEERING	"disco does not support cluster peering"

/* In these lists of paths, one without a final "*" must match exactly. */
static const char *const namespaced[] = {
	"/v1/acl/auth-method*", "/v1/acl/binding-rule*", "/v1/acl/login",
	"/v1/acl/polic*", "/v1/acl/role*", "/v1/acl/token", "/v1/acl/token/",
	"/v1/acl/tokens", "/v1/agent/check*", "/v1/agent/connect/ca/leaf/",
	"/v1/agent/health/*", "/v1/agent/service*", "/v1/catalog/connect/",
	"/v1/catalog/deregister", "/v1/catalog/gateway-services/",
	"/v1/catalog/node/", "/v1/catalog/node-services/",
	"/v1/catalog/register", "/v1/catalog/service*", "/v1/config*",
	"/v1/discovery-chain/", "/v1/health/*", "/v1/internal/ui/*", PATH_KV,
	"/v1/session/*", "/v1/disco/kv/*", "/v1/disco/lease/*", NULL
};
static const char *const everything[] = { "/v1/*", NULL };
static const char *const catalog[] = {
	"/v1/catalog/*", "/v1/health/*", "/v1/internal/ui/*", NULL
};
/* Of the catalog's routes, these return a list that is empty for a peer. */
static const char *const lists[] = {
	"/v1/catalog/connect/", "/v1/catalog/nodes", "/v1/catalog/service/",
	"/v1/health/*", "/v1/internal/ui/nodes", "/v1/internal/ui/services",
	NULL
};

static const struct scope {
	const char		*feature;
	const char		*param, *header;
	const char		*harmless;	/* value that selects nothing */
	const char *const	*routes;
} scopes[] = {
	{ "Namespaces", "ns", "X-Consul-Namespace", "", namespaced },
	{ "Partitions", "partition", "X-Consul-Partition", "default",
	    everything },
	{ "Sameness groups", "sameness-group", NULL, "", catalog }
};

static const struct { const char *path, *text; } missing[] = {
	{ "/v1/peering/*", NO_PEERING },
	{ "/v1/partition*", "Partitions" ENTERPRISE },
	{ "/v1/namespace*", "Namespaces" ENTERPRISE },
	{ "/v1/operator/utilization", "Utilization reports" ENTERPRISE },
	{ "/v1/operator/feature*", "disco has no feature gates" },
	{ "/v1/internal/service-virtual-ip",
	    "disco has no manual virtual addresses" },
	{ "/api/*", "disco does not have the resource API" }
};

static bool
path_matches(const char *path, const char *pattern)
{
	size_t	n = strcspn(pattern, "*");

	return strncmp(path, pattern, n) == 0 &&
	    (pattern[n] == '*' || path[n] == '\0');
}

static bool
route_in(const struct request *r, const char *const *patterns)
{
	for (; *patterns != NULL; patterns++)
		if (path_matches(r->route->path, *patterns))
			return true;
	return false;
}

static bool
refuse_value(struct request *r, const struct scope *s, const char *where,
    const char *name, const char *value)
{
	if (str_empty(value) || strcmp(value, s->harmless) == 0 ||
	    !route_in(r, s->routes))
		return false;
	reply_text(r, 400, "Bad request: Invalid %s: \"%s\" - %s" ENTERPRISE,
	    where, name, s->feature);
	return true;
}

static bool
refuse_scope(struct request *r, const struct scope *s)
{
	if (s->header != NULL && refuse_value(r, s, "header", s->header,
	    MHD_lookup_connection_value(r->conn, MHD_HEADER_KIND, s->header)))
		return true;
	return refuse_value(r, s, "query parameter", s->param,
	    params_get(&r->params, s->param));
}

static bool
refuse_merge(struct request *r)
{
	if (!params_flag(&r->params, "merge-central-config") ||
	    !route_in(r, catalog) ||
	    !consul_version_has(r->apid->agent.version, CONSUL_MERGE_PARAMETER))
		return false;
	reply_text(r, 400, "Bad request: Invalid query parameter: "
	    "\"merge-central-config\" - disco does not support it; agents "
	    "merge the defaults if enable_central_service_config is set");
	return true;
}

bool
tenancy_reply(struct request *r)
{
	/* Without ACLs, these routes reject every request with status 401. */
	if (!r->apid->http.acl && path_matches(r->route->path, "/v1/acl/*"))
		return false;
	for (size_t i = 0; i < NELEM(scopes); i++)
		if (refuse_scope(r, &scopes[i]))
			return true;
	if (refuse_merge(r))
		return true;
	if (str_empty(params_get(&r->params, "peer")) || !route_in(r, catalog))
		return false;
	if (route_in(r, lists))
		ep_none(r);
	else
		reply_text(r, 400, "Bad request: Invalid query parameter: "
		    "\"peer\" - " NO_PEERING);
	return true;
}

bool
tenancy_reply_no_route(struct request *r)
{
	for (size_t i = 0; i < NELEM(missing); i++)
		if (path_matches(r->path, missing[i].path)) {
			reply_text(r, 404, "%s", missing[i].text);
			return true;
		}
	return false;
}
