/*
 * Agent.Untold: what of this node the servers have not taken, since when, and
 * what they said instead.  sync_push.c keeps that with each item.
 */

#include "catalogd/agent/registry/agent_judge.h"
#include "catalogd/agent/api/request.h"
#include "common/base/duration.h"

static void
add(struct api_request *r, struct agent_all_untold *out, const char *kind,
    const char *id, const char *service, bool ending, const struct untold *u)
{
	struct agent_api_ops	*ops = &r->api->ops;
	struct agent_untold	*item = VEC_ADD(&out->items);
	int64_t			 wall_ns;

	wall_ns = ops->wall_ns == NULL ? 0 : ops->wall_ns(ops->arg);
	str_set(&item->kind, kind);
	str_set(&item->id, id);
	str_set(&item->service, service);
	item->ending = ending;
	item->since = gotime_of(wall_ns -
	    (int64_t)(r->now - u->since_ms) * NS_PER_MS);
	str_set(&item->why, u->why);
}

int
on_agent_untold(struct api_request *r)
{
	struct agent		*a = r->api->agent;
	struct agent_all_untold	 out = { .items = { .set = true } };
	struct local_service	*l;
	struct local_check	*c;

	if (a->node_untold.why != NULL && acl_allows(r->acl, ACL_NODE, MAY_READ,
	    a->conf.node_name))
		add(r, &out, "node", a->conf.node_name, NULL, false,
		    &a->node_untold);
	RB_FOREACH(l, local_services, &a->services)
		if (l->untold.why != NULL && may_read_service(r->acl, l))
			add(r, &out, "service", l->svc.id, l->svc.service,
			    l->deleted, &l->untold);
	RB_FOREACH(c, local_checks, &a->checks)
		if (c->untold.why != NULL && may_read_check(a, r->acl, c))
			add(r, &out, "check", c->chk.check_id,
			    c->chk.service_name, c->deleted, &c->untold);
	api_answer(r, &agent_all_untold_schema, &out);
	schema_clear(&agent_all_untold_schema, &out);
	return 0;
}
