/*
 * Chooses between the agent and the servers; see shared_route.h.
 *
 * A request that is invalid stays with the agent, which has the error for it.
 * So does one for an ID that the agent has.  The exception is an ID that the
 * caller may not use there, or any token could hide another service's shared
 * instance by registering its ID locally.
 */
#include <stdlib.h>

#include "catalogd/agent/registry/agent_judge.h"
#include "catalogd/agent/api/shared_copies.h"
#include "catalogd/agent/api/shared_route.h"
#include "common/model/shared.h"
#include "common/types/names.h"

static void *
duplicate(struct schema *schema, const void *from)
{
	void	*to = xmalloc(schema->size);

	schema_copy(schema, to, from);
	return to;
}

static bool
is_enabled(const struct api_request *r)
{
	return r->caller->other_host && r->api->agent->cat.shared_registrations;
}

/*
 * Instances outlast the key.  A server finds them in its own store, so it makes
 * no call for any other ID.  A client knows only that it once had the key.
 */
static bool
may_be_shared(const struct api_request *r, const char *id, bool of_check)
{
	const struct agent_api	*api = r->api;

	if (!shared_id_is_possible(id))
		return false;
	if (is_enabled(r))
		return true;
	if (api->ops.is_shared != NULL)
		return api->ops.is_shared(id, of_check, api->ops.arg);
	return r->caller->other_host && api->has_shared;
}

static struct local_service *
local_service(const struct api_request *r, const char *id, enum acl_access to)
{
	struct local_service	*s = agent_service_find(r->api->agent, id);

	return s != NULL && acl_allows(r->acl, ACL_SERVICE, to, s->svc.service) ?
	    s : NULL;
}

static enum shared_way
write_service(const struct api_request *r, const char *op, const char *id,
    struct shared_route *route)
{
	if (!may_be_shared(r, id, false) ||
	    local_service(r, id, MAY_WRITE) != NULL)
		return SHARED_WAY_LOCAL;
	str_set(&route->write.op, op);
	str_set(&route->write.id, id);
	return SHARED_WAY_WRITE;
}

static enum shared_way
write_check(const struct api_request *r, const char *op, const char *id,
    struct shared_route *route)
{
	struct agent		*a = r->api->agent;
	struct agent_error	 err;

	if (!may_be_shared(r, id, true) || (agent_check_find(a, id) != NULL &&
	    judge_check_change(a, r->acl, id, &err) == 0))
		return SHARED_WAY_LOCAL;
	str_set(&route->write.op, op);
	str_set(&route->write.id, id);
	return SHARED_WAY_WRITE;
}

/* A service that moves from this agent to the cluster stays available. */
static void
inherit_status(struct agent *a, const struct local_service *s,
    struct service_def *d)
{
	const struct check_def	**defs;
	const struct local_check *c;
	struct health_check	  row;
	size_t			  n = service_def_checks(d, &defs);

	for (size_t i = 0; i < n; i++) {
		service_check_resolve(&s->svc, defs[i], i, n, &row);
		c = agent_check_find(a, row.check_id);
		if (c != NULL && str_equal(c->chk.service_id, s->svc.id))
			str_set(&((struct check_def *)(uintptr_t)
			    defs[i])->status, c->chk.status);
		schema_clear(&health_check_schema, &row);
	}
	free(defs);
}

static enum shared_way
register_service(const struct api_request *r, struct shared_route *route)
{
	const struct agent_register	*q = r->body;
	const struct service_def	*d = &q->service;
	const char			*id = str_or(d->id, d->name), *obstacle;
	struct local_service		*s;

	if (!r->caller->other_host || !may_be_shared(r, id, false) ||
	    !shared_service_is_valid(d) ||
	    !acl_allows(r->acl, ACL_SERVICE, MAY_WRITE, d->name))
		return SHARED_WAY_LOCAL;
	str_set(&route->write.id, id);
	s = local_service(r, id, MAY_WRITE);
	if ((obstacle = shared_service_obstacle(d)) == NULL && s != NULL)
		obstacle = shared_copy_obstacle(r->api->agent, s);
	if (obstacle == NULL && is_enabled(r)) {
		str_set(&route->write.op, SHARED_REGISTER);
		route->write.registration = duplicate(r->schema, q);
		if (s != NULL)
			inherit_status(r->api->agent, s,
			    &route->write.registration->service);
		return SHARED_WAY_WRITE;
	}
	str_set(&route->obstacle, obstacle);
	/* A service of this host is not the shared instance with its ID. */
	if (shared_address_is_possible(d->address)) {
		str_set(&route->write.op, SHARED_DEREGISTER);
		str_set(&route->write.name, d->name);
	}
	return SHARED_WAY_UNSHARE;
}

static enum shared_way
register_check(const struct api_request *r, struct shared_route *route)
{
	const struct check_def	*d = r->body;

	if (!shared_check_is_valid(d) || write_service(r, SHARED_ADD_CHECK,
	    d->service_id, route) == SHARED_WAY_LOCAL)
		return SHARED_WAY_LOCAL;
	route->write.check = duplicate(r->schema, d);
	return SHARED_WAY_WRITE;
}

static enum shared_way
set_maintenance(const struct api_request *r, struct shared_route *route)
{
	const struct agent_maintenance	*q = r->body;

	/* The servers lack the rules for the maintenance of a restart. */
	if (str_equal(q->reason, RESTART_NOTES) ||
	    write_service(r, SHARED_MAINTENANCE, q->service_id, route) ==
	    SHARED_WAY_LOCAL)
		return SHARED_WAY_LOCAL;
	route->write.maintenance = duplicate(r->schema, q);
	return SHARED_WAY_WRITE;
}

static enum shared_way
update_check(const struct api_request *r, struct shared_route *route)
{
	const struct agent_update	*q = r->body;

	if (!check_status_valid(q->status) ||
	    write_check(r, SHARED_UPDATE, q->id, route) == SHARED_WAY_LOCAL)
		return SHARED_WAY_LOCAL;
	str_set(&route->write.status, q->status);
	str_set(&route->write.output, q->output);
	return SHARED_WAY_WRITE;
}

/* id is NULL for a list. */
static enum shared_way
read_rows(const struct api_request *r, const struct method *m, const char *id,
    const char *name, struct shared_route *route)
{
	if (!is_enabled(r) || (id != NULL && (!shared_id_is_possible(id) ||
	    local_service(r, id, MAY_READ) != NULL)))
		return SHARED_WAY_LOCAL;
	str_set(&route->read.id, id);
	str_set(&route->read.name, name);
	route->read.services = m->id != METHOD_agent_checks;
	route->read.checks = m->id == METHOD_agent_checks ||
	    m->id == METHOD_agent_health;
	return SHARED_WAY_READ;
}

enum shared_way
shared_route_find(const struct api_request *r, const struct method *m,
    struct shared_route *route)
{
	const struct agent_health_request	*health = r->body;
	const struct agent_id			*named = r->body;

	switch (m->id) {
	case METHOD_agent_register_service:
		return register_service(r, route);
	case METHOD_agent_deregister_service:
		return named->release_ports ? SHARED_WAY_LOCAL :
		    write_service(r, SHARED_DEREGISTER, named->id, route);
	case METHOD_agent_register_check:
		return register_check(r, route);
	case METHOD_agent_deregister_check:
		return write_check(r, SHARED_REMOVE_CHECK, named->id, route);
	case METHOD_agent_maintenance:
		return set_maintenance(r, route);
	case METHOD_agent_update_check:
		return update_check(r, route);
	case METHOD_agent_services:
	case METHOD_agent_checks:
		return read_rows(r, m, NULL, NULL, route);
	case METHOD_agent_service:
		return read_rows(r, m, str_or(named->id, ""), NULL, route);
	case METHOD_agent_health:
		return read_rows(r, m, str_empty(health->name) ?
		    str_or(health->id, "") : NULL, health->name, route);
	default:
		return SHARED_WAY_LOCAL;
	}
}

void
shared_route_clear(struct shared_route *route)
{
	schema_clear(&shared_request_schema, &route->write);
	schema_clear(&shared_query_schema, &route->read);
	free(route->obstacle);
}
