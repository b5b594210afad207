/*
 * Agent.Alone: what this agent knows while no server leads, as far as the caller
 * may read it.
 */
#include "catalogd/agent/api/request.h"

int
on_agent_alone(struct api_request *r)
{
	struct agent_api_ops	*ops = &r->api->ops;
	struct agent_alone	 out = { .instances = { .set = true } };
	struct agent_instance	*i;
	size_t			 at, n = 0;

	ops->alone(&out, ops->arg);
	for (at = 0; at < out.instances.n; at++) {
		i = &out.instances.item[at];
		if (acl_allows(r->acl, ACL_SERVICE, MAY_READ, i->service) &&
		    acl_allows(r->acl, ACL_NODE, MAY_READ, i->node))
			out.instances.item[n++] = *i;
		else
			schema_clear(&agent_instance_schema, i);
	}
	out.instances.n = n;
	api_answer(r, &agent_alone_schema, &out);
	schema_clear(&agent_alone_schema, &out);
	return 0;
}
