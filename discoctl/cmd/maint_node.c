/*
 * "maint -node"; see maint_node.h and common/types/maintenance.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"
#include "discoctl/cmd/maint_node.h"
#include "discoctl/lib/healthy.h"
#include "discoctl/lib/permission.h"

#define WAIT_S		30	/* Gossip finds a dead node within this time. */
#define RETRY_US	250000

enum outcome {
	OUTCOME_CONFIRMED,
	OUTCOME_DOWN,		/* The request is pending. */
	OUTCOME_FORGOTTEN,	/* So is this one, but the agent may be old. */
	OUTCOME_SILENT,		/* It is pending, although the node is up. */
	OUTCOME_UNKNOWN,	/* The node's checks cannot be read. */
	OUTCOME_OVERRULED
};

char *
maint_node_path(const struct ctl *c, const char *prefix, const char *node)
{
	char	*name = escape(node), *path;

	xasprintf(&path, "%s%s", prefix, name);
	free(name);
	if (!str_empty(c->target.datacenter))
		add_param(&path, "dc", c->target.datacenter);
	return path;
}

const struct json *
maint_node_check(const struct answer *checks, const char *id)
{
	const struct json	*j;

	j = checks->json == NULL ? NULL : checks->json->child;
	while (j != NULL && strcasecmp(text_of(j, "CheckID"), id) != 0)
		j = j->next;
	return j;
}

/* Returns false if there is no valid request.  The caller clears the notes. */
static bool
read_request(const struct answer *checks, const char *service_id,
    struct maintenance_notes *notes)
{
	char		*id = maintenance_request_id(service_id);
	const char	*text = text_of(maint_node_check(checks, id), "Notes");

	free(id);
	return maintenance_notes_parse(text, notes);
}

static void
print_tree(struct jw *jw)
{
	size_t		 len;
	const char	*text = jw_text(jw, &len);
	char		 err[128];
	struct json	*tree = json_parse(text, len, err, sizeof(err));

	print_json(tree);
	json_free(tree);
	jw_free(jw);
}

/* ---- a change ---- */

/* Collects the names of the affected services that the caller may read. */
static void
list_services(struct ctl *c, const struct maint_change *m, struct strs *names)
{
	const struct json	*all = NULL;
	struct answer		 node;
	struct strmap		 seen = { 0 };
	const char		*name;
	char			*path;

	path = maint_node_path(c, "/v1/catalog/node/", m->node);
	if (request(c, "GET", path, NULL, NULL, &node) == 0)
		all = json_get(node.json, "Services");
	for (const struct json *j = all == NULL ? NULL : all->child; j != NULL;
	    j = j->next) {
		name = text_of(j, "Service");
		if (*m->service_id == '\0' ? *text_of(j, "Kind") != '\0' :
		    strcasecmp(text_of(j, "ID"), m->service_id) != 0)
			continue;
		if (strmap_get(&seen, name) == NULL)
			strs_add(names, name);
		strmap_put(&seen, name, "");
	}
	strmap_clear(&seen);
	answer_free(&node);
	free(path);
}

static int
send_request(struct ctl *c, const struct maint_change *m)
{
	struct answer	 response;
	char		*path, lasts[32];
	int		 rc;

	path = maint_node_path(c, "/v1/disco/maintenance/", m->node);
	add_param(&path, "enable", m->enable ? "true" : "false");
	if (*m->service_id != '\0')
		add_param(&path, "service", m->service_id);
	if (m->reason != NULL)
		add_param(&path, "reason", m->reason);
	if (m->lasts_ns > 0)
		add_param(&path, "for", dur_format(m->lasts_ns, lasts,
		    sizeof(lasts)));
	rc = request(c, "PUT", path, NULL, m->enable ? "enabling maintenance" :
	    "disabling maintenance", &response);
	answer_free(&response);
	free(path);
	return rc;
}

/* Without visible, the caller may not read the instance's maintenance check. */
static enum outcome
outcome_of(const struct answer *checks, const struct maint_change *m,
    bool visible)
{
	const struct json	*health = maint_node_check(checks, SERF_HEALTH);
	char			*check_id = maintenance_check_id(m->service_id);
	struct maintenance_notes notes;
	bool			 pending, forgotten, enabled;

	pending = read_request(checks, m->service_id, &notes);
	forgotten = notes.version_unknown;
	enabled = maint_node_check(checks, check_id) != NULL;
	schema_clear(&maintenance_notes_schema, &notes);
	free(check_id);
	if (pending && !str_equal(text_of(health, "Status"), HEALTH_CRITICAL))
		return OUTCOME_SILENT;
	if (pending)
		return forgotten ? OUTCOME_FORGOTTEN : OUTCOME_DOWN;
	return health == NULL || (visible && enabled != m->enable) ?
	    OUTCOME_OVERRULED : OUTCOME_CONFIRMED;
}

static enum outcome
await_agent(struct ctl *c, const struct maint_change *m, bool visible)
{
	const uint64_t		 end_ns = ev_hrtime() + WAIT_S * NS_PER_S;
	enum outcome		 outcome;
	unsigned long long	 index = 0;
	struct answer		 checks;
	char			*base, *path;

	base = maint_node_path(c, "/v1/health/node/", m->node);
	add_param(&base, "consistent", "");
	do {
		xasprintf(&path, "%s&index=%llu&wait=5s", base, index);
		if (request(c, "GET", path, NULL, NULL, &checks) == 0) {
			outcome = outcome_of(&checks, m, visible);
			index = checks.index;
		} else {
			outcome = OUTCOME_UNKNOWN;
			usleep(RETRY_US);
		}
		answer_free(&checks);
		free(path);
	} while ((outcome == OUTCOME_SILENT || outcome == OUTCOME_UNKNOWN) &&
	    ev_hrtime() < end_ns);
	free(base);
	return outcome;
}

/* Prints the healthy instances of each service, or adds them to jw. */
static void
count_instances(struct ctl *c, const struct strs *names, struct jw *jw)
{
	struct healthy_query	q = { .rule = HEALTHY_AS_DNS };
	struct healthy_count	n;
	unsigned		warned = 0;

	for (size_t i = 0; i < names->n; i++) {
		q.service = names->item[i];
		if (healthy_fetch(c, &q, "counting instances", &n) == -1)
			continue;
		if (jw == NULL)
			printf("%s: %zu of %zu instances healthy\n", q.service,
			    n.healthy, n.total);
		else {
			jw_obj(jw);
			jw_key(jw, "Service");
			jw_str(jw, q.service);
			jw_key(jw, "Healthy");
			jw_uint(jw, n.healthy);
			jw_key(jw, "Total");
			jw_uint(jw, n.total);
			jw_end_obj(jw);
		}
		healthy_warn(c, n.doubts & ~warned, q.service);
		warned |= n.doubts;
	}
}

static void
print_result(struct ctl *c, const struct maint_change *m, bool pending,
    const struct strs *names)
{
	const char	*state = m->enable ? "enabled" : "disabled";
	struct jw	*jw;

	if (json_wanted(c)) {
		jw = jw_new(false);
		jw_obj(jw);
		jw_key(jw, "Pending");
		jw_bool(jw, pending);
		jw_key(jw, "Services");
		jw_arr(jw);
		count_instances(c, names, jw);
		jw_end_arr(jw);
		jw_end_obj(jw);
		print_tree(jw);
		return;
	}
	if (pending)
		printf("The request is pending, because %s is down. Its agent "
		    "will apply it when it returns.\n", m->node);
	else if (*m->service_id != '\0')
		printf("Service maintenance is now %s for \"%s\" on %s\n",
		    state, m->service_id, m->node);
	else
		printf("Node maintenance is now %s on %s\n", state, m->node);
	count_instances(c, names, NULL);
}

static void
print_failure(const struct maint_change *m, enum outcome outcome)
{
	if (outcome == OUTCOME_SILENT)
		fprintf(stderr, "The agent on %s has not confirmed the request "
		    "within %d seconds. It stays pending; see that agent's "
		    "log.\n", m->node, WAIT_S);
	else if (outcome == OUTCOME_UNKNOWN)
		fprintf(stderr, "The servers have stored the request, but do "
		    "not report whether %s has confirmed it.\n", m->node);
	else
		fprintf(stderr, "Maintenance is not %s on %s, because another "
		    "change, a deregistration or its time limit has ended the "
		    "request.\n", m->enable ? "enabled" : "disabled", m->node);
}

int
maint_node_set(struct ctl *c, const struct maint_change *m)
{
	struct strs	names = { 0 };
	enum outcome	outcome;
	bool		visible, pending;
	int		status = 1;

	list_services(c, m, &names);
	visible = *m->service_id == '\0' || names.n > 0;
	if (send_request(c, m) == -1)
		goto done;
	outcome = await_agent(c, m, visible);
	pending = outcome == OUTCOME_DOWN || outcome == OUTCOME_FORGOTTEN;
	if (outcome != OUTCOME_CONFIRMED && !pending) {
		print_failure(m, outcome);
		goto done;
	}
	print_result(c, m, pending, &names);
	fflush(stdout);
	if (outcome == OUTCOME_FORGOTTEN)
		fprintf(stderr, "Warning: the servers no longer know the "
		    "version of the agent on %s. Consul, or disco before 1.2, "
		    "would discard the request.\n", m->node);
	if (*m->service_id == '\0' || !visible)
		permission_warn(c, SCOPE_SERVERS, "service", "");
	status = 0;
done:
	strs_clear(&names);
	return status;
}

/* ---- the list ---- */

/* Returns "enable" or "disable" if the check has a request, and else "". */
static const char *
pending_change(const struct answer *checks, const char *service_id)
{
	struct maintenance_notes notes;
	const char		*change = "";

	if (read_request(checks, service_id, &notes))
		change = notes.enable ? "enable" : "disable";
	schema_clear(&maintenance_notes_schema, &notes);
	return change;
}

int
maint_node_show(struct ctl *c, const char *node)
{
	struct answer	 checks;
	struct table	*t;
	const char	*id, *pending;
	char		*path = maint_node_path(c, "/v1/health/node/", node);
	int		 rc;

	if (c->target.stale)
		add_param(&path, "stale", "");
	rc = request(c, "GET", path, NULL, "getting checks", &checks);
	free(path);
	if (rc == -1)
		return 1;
	if (checks.json == NULL || checks.json->child == NULL) {
		fprintf(stderr, "The catalog has no checks of a node \"%s\", "
		    "or the token may not read them\n", node);
		answer_free(&checks);
		return 1;
	}
	t = table_new(TABLE_GAP);
	table_row(t, "Node\tService\tPending\tReason");
	for (const struct json *j = checks.json->child; j != NULL;
	    j = j->next) {
		id = maintenance_check_target(text_of(j, "CheckID"));
		if (id == NULL)
			continue;
		pending = pending_change(&checks, id);
		table_row(t, "%s\t%s\t%s\t%s", text_of(j, "Node"), id, pending,
		    text_of(j, "Notes"));
	}
	table_show(t, c, NULL);
	table_free(t);
	answer_free(&checks);
	permission_warn(c, SCOPE_SERVERS, "service", "");
	return 0;
}
