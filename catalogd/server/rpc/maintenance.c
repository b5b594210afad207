/*
 * Disco.Maintenance, which stores a request for a node's agent; see
 * common/types/maintenance.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/clock.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/core/version_gate.h"
#include "catalogd/server/rpc/authz_request.h"
#include "catalogd/server/rpc/maintenance.h"
#include "common/model/sidecar_def.h"
#include "common/types/limits.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"

#define LEVEL_MAINTENANCE 14	/* The servers and the agent need 1.2. */
#define LEVEL_WAIT	15	/* For a wait, they need 1.3. */
#define BUILD_MARK	":disco"	/* The version follows in the tag. */
#define REASON_MAX	1024
#define ALIASES_MAX	16	/* A service must not inflate the entry. */

struct alias_search {
	const struct store	*store;
	const char		*service_id;
	struct health_check_vec	*found;
};

static bool
judge_maintenance(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct maintenance_call	*q = req;

	return may_write_node(srv->store, acl, str_or(q->node, ""), r);
}

/* Returns "" if gossip does not list the node. */
static const char *
build_of(const struct server *srv, const char *node)
{
	const struct member_row	*row = member_find(srv, node);

	return row == NULL ? "" : membership_tag(&row->m, "build");
}

/* The node must have an agent. */
static bool
is_down(const struct server *srv, const char *node)
{
	return str_equal(store_check(srv->store, node, SERF_HEALTH)->status,
	    HEALTH_CRITICAL);
}

/* Sets the reply's error if the node has no agent that may take requests. */
static void
check_agent(const struct server *srv, const char *node, unsigned level,
    struct reply *r)
{
	const char	*build = build_of(srv, node), *version;

	if (store_check(srv->store, node, SERF_HEALTH) == NULL) {
		reply_error(r, "node \"%s\" has no agent that could apply a "
		    "maintenance", node);
		return;
	}
	/* A server that restarts forgets the members that are down. */
	if (*build == '\0') {
		if (!is_down(srv, node))
			reply_error(r, "the version of the agent on \"%s\" is "
			    "unknown, because gossip does not list it", node);
		return;
	}
	version = strstr(build, BUILD_MARK);
	version = version == NULL ? "" : version + strlen(BUILD_MARK);
	if (*version == '\0' || version_to_level(version) < level)
		reply_error(r, "node \"%s\" runs %s%.32s, which takes no %s"
		    "requests from other hosts; run the command on that node, "
		    "or upgrade it to disco %s", node,
		    *version == '\0' ? "Consul" : "disco ", version,
		    level == LEVEL_WAIT ? "such " : "",
		    version_of_level(level).text);
}

/* Returns the instance's stored ID, or NULL with the reply's error set. */
static const char *
find_instance(const struct server *srv, const char *node, const char *id,
    struct reply *r)
{
	const struct node_service *s = store_service(srv->store, node, id);

	if (s == NULL)
		reply_error(r, "node \"%s\" has no instance with the ID \"%s\"",
		    node, id);
	else if (str_equal(s->id, "consul"))
		reply_error(r, "the instance \"consul\" belongs to the leader, "
		    "and has no maintenance mode");
	else if (strlen(MAINTENANCE_REQUEST) + strlen(s->id) > LIMITS_NAME_MAX)
		reply_error(r, "the instance's ID is too long for maintenance");
	else
		return s->id;
	return NULL;
}

/* Returns the Notes of the request's check.  The caller frees them. */
static char *
notes_of(const struct server *srv, const struct maintenance_call *q,
    const struct acl *acl)
{
	struct jw		*jw = jw_new(false);
	struct maintenance_notes notes = {
		.enable = q->change.enable, .reason = q->change.reason,
		.lasts_ns = q->change.lasts,
		.time = gotime_of(server_clock(srv).latest),
		.down = is_down(srv, q->node),
		.version_unknown = *build_of(srv, q->node) == '\0',
		.by = history_author(srv, acl, NULL)
	};
	const char		*json;
	char			*text;
	size_t			 len;

	if (notes.by == NULL)
		notes.by = history_author(srv, NULL, q->cause.by);
	schema_json_encode(&maintenance_notes_schema, &notes, jw);
	json = jw_text(jw, &len);
	text = xstrndup(json, len);
	jw_free(jw);
	free(notes.by);
	return text;
}

/*
 * Returns the ID of the instance that a sidecar's alias check follows, or NULL
 * for any other check.  The check of a configuration file has no type.
 */
static const char *
alias_target(const struct store *store, const char *node,
    const struct health_check *c)
{
	const struct node_service	*proxy;

	if (str_empty(c->service_id) || (!str_equal(c->type, "alias") &&
	    strncmp(str_or(c->name, ""), SIDECAR_ALIAS_NAME,
	    strlen(SIDECAR_ALIAS_NAME)) != 0))
		return NULL;
	proxy = store_service(store, node, c->service_id);
	return proxy == NULL ? NULL :
	    str_or(proxy->proxy.destination_service_id, NULL);
}

/* The mesh sees only a sidecar's checks, so its alias must fail too. */
static void
fail_alias(struct health_check *c)
{
	str_set(&c->status, HEALTH_CRITICAL);
	str_set(&c->output, "Aliased check \"" SERVICE_MAINTENANCE_NAME
	    "\" failing: ");
}

static bool
add_failed_alias(const struct node *n, const struct health_check *check,
    void *arg)
{
	struct alias_search	*search = arg;
	struct health_check	*c;

	if (str_equal(check->status, HEALTH_CRITICAL) || !str_equal(
	    alias_target(search->store, n->node, check), search->service_id))
		return true;
	c = VEC_ADD(search->found);
	schema_copy(&health_check_schema, c, check);
	fail_alias(c);
	return search->found->n < ALIASES_MAX;
}

/* The critical checks keep traffic away until the agent has its own. */
static void
put_entry(struct server *srv, const struct maintenance_call *q,
    const struct node *n, const char *service_id, const struct acl *acl,
    struct wbuf *entry)
{
	struct register_request	 reg = { .skip_node_update = true };
	struct health_check	*c = VEC_ADD(&reg.checks);
	char			*id = maintenance_check_id(service_id);
	const bool		 wait = q->change.until_healthy;

	str_set(&reg.datacenter, srv->agent.datacenter);
	str_set(&reg.node, n->node);
	str_set(&reg.address, n->address);
	str_set(&c->node, n->node);
	c->check_id = wait ? maintenance_wait_id(service_id) :
	    maintenance_request_id(service_id);
	str_set(&c->name, wait ? "Wait for new results of checks" :
	    "Pending maintenance request");
	str_set(&c->status, HEALTH_PASSING);
	c->notes = notes_of(srv, q, acl);
	if (q->change.enable && store_check(srv->store, n->node, id) == NULL) {
		c = VEC_ADD(&reg.checks);
		maintenance_check_init(c, service_id, q->change.reason);
		str_set(&c->node, n->node);
	}
	if (q->change.enable && *service_id != '\0')
		store_each_check(srv->store, n->node, add_failed_alias,
		    &(struct alias_search){ srv->store, service_id,
		    &reg.checks });
	str_set(&reg.cause.by, q->cause.by);
	history_stamp(srv, &reg.cause, acl);
	store_entry_register(entry, &reg);
	schema_clear(&register_request_schema, &reg);
	free(id);
}

static void
node_maintenance_write(struct server *srv, void *req, struct wbuf *entry,
    struct reply *r)
{
	const struct maintenance_call	*q = req;
	const struct agent_maintenance	*m = &q->change;
	const char			*name = str_or(q->node, ""), *id = "";
	const struct node		*n = store_node(srv->store, name);
	const unsigned			 level = m->until_healthy ? LEVEL_WAIT :
					    LEVEL_MAINTENANCE;

	if (!level_reached(srv, level, r))
		return;
	if (n == NULL)
		reply_error(r, "the catalog has no node \"%s\"", name);
	else if (m->lasts < 0 || m->lasts > MAINTENANCE_MAX_NS)
		reply_error(r, "the duration must be at most ten years");
	else if (strlen(str_or(m->reason, "")) > REASON_MAX)
		reply_error(r, "the reason is too long (limit: %d bytes)",
		    REASON_MAX);
	else if (str_equal(m->reason, RESTART_NOTES))
		reply_error(r, "only the node itself can plan a restart");
	else if (m->until_healthy && (m->enable || m->lasts == 0))
		reply_error(r, "a wait needs a duration, and enables nothing");
	else
		check_agent(srv, n->node, level, r);
	if (n == NULL || r->error != NULL)
		return;
	if (!str_empty(m->service_id))
		id = find_instance(srv, n->node, m->service_id, r);
	if (id != NULL)
		put_entry(srv, q, n, id, r->acl, entry);
}

/* If the event is lost, the agent finds the request in its next full sync. */
static void
announce(struct server *srv, const void *req, uint64_t index, struct reply *r)
{
	const struct maintenance_call	*q = req;

	(void)index;
	(void)r;
	(void)srv->env.fire(MAINTENANCE_EVENT, q->node, strlen(q->node),
	    srv->env.arg);
}

WRITE_METHOD(node_maintenance, .judge = judge_maintenance, .done = announce)

void
maintenance_forget_instance(struct server *srv,
    const struct deregister_request *of)
{
	struct deregister_request	removal = { .node = of->node };
	struct wbuf			entry;

	removal.check_id = maintenance_request_id(of->service_id);
	if (store_check(srv->store, of->node, removal.check_id) != NULL) {
		wb_init(&entry, 0);
		store_entry_deregister(&entry, &removal);
		server_propose(srv, &entry);
		wb_free(&entry);
	}
	free(removal.check_id);
}

/* Returns true while a request to begin a maintenance is pending. */
static bool
is_requested(const struct store *store, const char *node,
    const char *service_id)
{
	char			*id = maintenance_request_id(service_id);
	const struct health_check *row = store_check(store, node, id);
	struct maintenance_notes notes = { 0 };
	bool			 requested;

	requested = row != NULL && str_empty(row->service_id) &&
	    maintenance_notes_parse(row->notes, &notes) && notes.enable;
	schema_clear(&maintenance_notes_schema, &notes);
	free(id);
	return requested;
}

bool
maintenance_keeps_check(const struct server *srv,
    const struct deregister_request *req)
{
	const char	*target = maintenance_check_target(req->check_id);

	return str_empty(req->service_id) && target != NULL &&
	    is_requested(srv->store, req->node, target);
}

void
maintenance_fail_aliases(const struct server *srv, struct register_request *req)
{
	for (size_t i = 0; i < req->checks.n; i++) {
		struct health_check	*c = &req->checks.item[i];
		const char		*target = alias_target(srv->store,
					    req->node, c);

		if (target != NULL && !str_equal(c->status, HEALTH_CRITICAL) &&
		    is_requested(srv->store, req->node, target))
			fail_alias(c);
	}
}
