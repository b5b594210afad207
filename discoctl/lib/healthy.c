/*
 * The count of healthy instances; see healthy.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/acl/acl.h"
#include "common/base/util.h"
#include "common/types/departure.h"
#include "common/types/names.h"
#include "discoctl/lib/healthy.h"
#include "discoctl/lib/permission.h"

/* ---- the rule of DNS ---- */

enum healthy_state
healthy_check_state(const struct json *check)
{
	const char *id = text_of(check, "CheckID");
	const char *status = text_of(check, "Status");

	if (str_equal(status, HEALTH_PASSING))
		return HEALTHY_PASSING;
	if (!str_equal(status, HEALTH_CRITICAL))
		return HEALTHY_WARNING;
	return str_equal(id, NODE_MAINTENANCE) || strncmp(id,
	    SERVICE_MAINTENANCE, strlen(SERVICE_MAINTENANCE)) == 0 ?
	    HEALTHY_MAINTENANCE : HEALTHY_CRITICAL;
}

bool
healthy_covers_host(const struct json *check)
{
	const char *id = text_of(check, "CheckID");

	return str_equal(id, SERF_HEALTH) || str_equal(id, NODE_MAINTENANCE);
}

const char *
healthy_node_failure(const struct json *check)
{
	return str_equal(text_of(check, "Output"), SERF_STOPPED) ?
	    "its agent was stopped" : "the other nodes cannot reach its agent";
}

bool
healthy_stands_alone(const struct json *service)
{
	return !str_equal(text_of(service, "Kind"), "connect-proxy") &&
	    !str_equal(text_of(service, "Service"), "consul");
}

enum healthy_state
healthy_instance_state(const struct json *row)
{
	enum healthy_state worst = HEALTHY_PASSING, state;

	for (const struct json *j = first_of(json_get(row, "Checks"));
	    j != NULL; j = j->next)
		if ((state = healthy_check_state(j)) > worst)
			worst = state;
	return worst;
}

static enum healthy_rule
rule_of_agent(struct ctl *c)
{
	const struct json *only;
	struct answer self;
	enum healthy_rule rule;

	(void)request(c, "GET", "/v1/agent/self", NULL, NULL, &self);
	only = json_get(json_get(self.json, "DebugConfig"), "DNSOnlyPassing");
	rule = only != NULL && only->truth ? HEALTHY_ONLY_PASSING :
	    HEALTHY_WITH_WARNINGS;
	answer_free(&self);
	return rule;
}

bool
healthy_accepts(struct ctl *c, enum healthy_rule *rule,
    enum healthy_state state)
{
	if (state != HEALTHY_WARNING)
		return state == HEALTHY_PASSING;
	if (*rule == HEALTHY_AS_DNS)
		*rule = rule_of_agent(c);
	return *rule == HEALTHY_WITH_WARNINGS;
}

/* ---- doubts ---- */

void
healthy_add_target(const struct ctl *c, char **path)
{
	if (!str_empty(c->target.datacenter))
		add_param(path, "dc", c->target.datacenter);
	add_param(path, c->target.stale ? "stale" : "consistent", "");
}

/*
 * Consul tests only single names, so any other name may be denied.  Its lists
 * are certainly whole only without ACLs, or for a pure management token.
 */
static bool
is_unrestricted(struct ctl *c)
{
	const struct json *policy;
	struct answer self;
	bool is;

	(void)request_any(c, "GET", "/v1/acl/token/self", NULL, NULL, &self);
	policy = first_of(json_get(self.json, "Policies"));
	if (self.status == 401)
		is = permission_servers_lack_acls(c, NULL);
	else
		is = str_equal(text_of(policy, "ID"), ACL_POLICY_MANAGEMENT) &&
		    policy->next == NULL &&
		    first_of(json_get(self.json, "Roles")) == NULL;
	answer_free(&self);
	return is;
}

/*
 * With Consul's servers, the agent tests a prefix, by its own default policy.
 * The servers' policy may be stricter, which a test of one name shows.
 */
static enum permission
reads_all(struct ctl *c, const char *resource)
{
	enum permission result = permission_test_current(c, SCOPE_SERVERS,
	    resource, "read-prefix", "");

	return result == PERMISSION_ALLOWED && permission_test_current(c,
	    SCOPE_SERVERS, resource, "read", "") == PERMISSION_DENIED ?
	    PERMISSION_DENIED : result;
}

static unsigned
acl_doubts(struct ctl *c, const char *service)
{
	enum permission services, nodes;

	services = service == NULL ? reads_all(c, "service") :
	    permission_test_current(c, SCOPE_SERVERS, "service", "read",
	    service);
	if (services == PERMISSION_DENIED || services == PERMISSION_BAD_TOKEN)
		return service == NULL ? HEALTHY_SHORTENED :
		    HEALTHY_SHORTENED | HEALTHY_DENIED;
	nodes = services == PERMISSION_UNKNOWN ? PERMISSION_UNKNOWN :
	    reads_all(c, "node");
	if (nodes != PERMISSION_UNKNOWN)
		return nodes == PERMISSION_ALLOWED ? 0 : HEALTHY_SHORTENED;
	return is_unrestricted(c) ? 0 : HEALTHY_SHORTENED | HEALTHY_UNPROVEN;
}

unsigned
healthy_doubts(struct ctl *c, const struct answer *list, const char *service)
{
	unsigned doubts = list->acls == ACLS_OFF ? 0 : acl_doubts(c, service);

	if (c->target.stale || !list->known_leader || list->from_agents)
		doubts |= HEALTHY_STALE;
	return doubts;
}

void
healthy_warn(struct ctl *c, unsigned doubts, const char *service)
{
	const char *caller = token_given(&c->target) ? "the token" :
	    "a request without a token";

	fflush(stdout);
	if ((doubts & HEALTHY_STALE) != 0)
		fprintf(stderr, "Warning: the result may be out of date, "
		    "because no leader has confirmed it.\n");
	if ((doubts & HEALTHY_SHORTENED) == 0)
		return;
	fprintf(stderr, "Warning: the result may be incomplete, because ");
	if ((doubts & HEALTHY_UNPROVEN) != 0)
		fprintf(stderr, "the agent cannot say what ACLs hide. With "
		    "Consul, only a management token gives certainty.\n");
	else if ((doubts & HEALTHY_DENIED) != 0)
		fprintf(stderr, "%s lacks service:read on \"%s\".\n", caller,
		    service);
	else
		fprintf(stderr, "%s may not read all nodes%s.\n", caller,
		    service == NULL ? " and services" : "");
	token_hint(c);
}

/* ---- hints ---- */

void
healthy_fetch_hints(struct ctl *c, const char *service, struct answer *hints)
{
	char *path = xstrdup("/v1/disco/hints");

	if (service != NULL)
		add_param(&path, "service", service);
	healthy_add_target(c, &path);
	(void)request(c, "GET", path, NULL, NULL, hints);
	free(path);
}

bool
healthy_is_hinted(const struct answer *hints, const struct json *row)
{
	const char *node = text_of(json_get(row, "Node"), "Node");
	const char *id = text_of(json_get(row, "Service"), "ID");

	for (const struct json *j = first_of(hints->json); j != NULL;
	    j = j->next)
		if (str_equal(text_of(j, "Node"), node) &&
		    str_equal(text_of(j, "ServiceID"), id))
			return true;
	return false;
}

/* ---- the count ---- */

char *
healthy_path(const struct ctl *c, const struct healthy_query *q)
{
	char *name = escape(q->service), *path;

	xasprintf(&path, "/v1/health/service/%s", name);
	free(name);
	for (size_t i = 0; q->tags != NULL && i < q->tags->n; i++)
		add_param(&path, "tag", q->tags->item[i]);
	healthy_add_target(c, &path);
	return path;
}

struct healthy_count
healthy_count_rows(struct ctl *c, const struct healthy_query *q,
    const struct answer *list)
{
	struct healthy_count n = { 0 };
	enum healthy_rule rule = q->rule;

	for (const struct json *j = first_of(list->json); j != NULL;
	    j = j->next, n.total++)
		n.healthy += healthy_accepts(c, &rule,
		    healthy_instance_state(j));
	n.doubts = healthy_doubts(c, list, q->service);
	return n;
}

int
healthy_fetch(struct ctl *c, const struct healthy_query *q, const char *what,
    struct healthy_count *n)
{
	struct answer list;
	char *path = healthy_path(c, q);
	int rc = request(c, "GET", path, NULL, what, &list);

	if (rc == 0)
		*n = healthy_count_rows(c, q, &list);
	answer_free(&list);
	free(path);
	return rc;
}

int64_t
healthy_seek_count(const struct json **row, const char *name)
{
	while (*row != NULL && strcmp(text_of(*row, "Name"), name) < 0)
		*row = (*row)->next;
	return str_equal(text_of(*row, "Name"), name) ?
	    number_of(*row, "InstanceCount") : 0;
}

enum healthy_verdict
healthy_at_least(const struct healthy_count *n, uint64_t min)
{
	if (n->healthy >= min)
		return (n->doubts & HEALTHY_STALE) != 0 ? HEALTHY_UNKNOWN :
		    HEALTHY_YES;
	return (n->doubts & HEALTHY_SHORTENED) != 0 ? HEALTHY_UNKNOWN :
	    HEALTHY_NO;
}
