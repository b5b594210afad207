/*
 * Agent.Sidecars: the status of proxyd's sidecars, for the services that the
 * caller may read.
 */
#include "catalogd/agent/agent_api_int.h"

int
on_agent_sidecars(struct api_request *r)
{
	struct agent_api_ops	*ops = &r->api->ops;
	struct proxy_status	 all = { 0 }, shown = { .sidecars.set = true };
	struct sidecar_status	*status;
	size_t			 i;

	if (ops->sidecars != NULL)
		ops->sidecars(&all, ops->arg);
	for (i = 0; i < all.sidecars.n; i++) {
		status = &all.sidecars.item[i];
		if (acl_allows(r->acl, ACL_SERVICE, MAY_READ, status->service))
			schema_copy(&sidecar_status_schema,
			    VEC_ADD(&shown.sidecars), status);
	}
	api_answer(r, &proxy_status_schema, &shown);
	schema_clear(&proxy_status_schema, &shown);
	schema_clear(&proxy_status_schema, &all);
	return 0;
}
