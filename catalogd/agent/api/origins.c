/*
 * Agent.Origins: where the services that the caller may read are defined.  The
 * names of files are hidden unless it may read the agent's configuration.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_judge.h"
#include "catalogd/agent/api/origins.h"
#include "catalogd/agent/api/request.h"

static const char *const source_names[] = {
	[AGENT_FILE] = "file", [AGENT_REMOTE] = "api",
	[AGENT_CONTAINER] = "container"
};

static const char *
find_place(const struct strmap *places, const char *id)
{
	size_t	low = 0, high = places->n;

	while (id != NULL && low < high) {
		size_t	middle = low + (high - low) / 2;
		int	order = strcmp(id, places->item[middle].key);

		if (order == 0)
			return places->item[middle].val;
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	return NULL;
}

/* A sidecar_service is in the file of the service that it belongs to. */
const char *
origins_file(const struct agent *a, const struct node_service *s)
{
	const char	*file = find_place(&a->cat.service_places, s->id);

	return file != NULL ? file : find_place(&a->cat.service_places,
	    s->proxy.destination_service_id);
}

int
on_agent_origins(struct api_request *r)
{
	struct agent		*a = r->api->agent;
	struct agent_origins	 out = { 0 };
	struct agent_origin	*row;
	struct local_service	*s;
	const bool		 shows_files = acl_allows(r->acl, ACL_AGENT,
				    MAY_READ, a->conf.node_name);

	RB_FOREACH(s, local_services, &a->services) {
		if (s->deleted || !may_read_service(r->acl, s))
			continue;
		row = VEC_ADD(&out.items);
		row->id = xstrdup(s->svc.id);
		row->service = xstrdup(s->svc.service);
		row->port = s->svc.port;
		row->source = xstrdup(source_names[s->source]);
		if (s->source == AGENT_FILE && shows_files)
			row->file = xstrdup(origins_file(a, &s->svc));
	}
	api_answer(r, &agent_origins_schema, &out);
	schema_clear(&agent_origins_schema, &out);
	return 0;
}
