/*
 * Agent.Sidecars: the status of proxyd's sidecars, for the services that the
 * caller may read.  Errors that name other services or nodes are hidden unless
 * it may read those too.
 */
#include <string.h>

#include "catalogd/agent/api/request.h"

#define HIDDEN	"the details are hidden, because they can name a service or " \
		"node that the token may not read"

static bool
may_read(const struct acl *acl, enum acl_resource resource, const char *name)
{
	return str_empty(name) || acl_allows(acl, resource, MAY_READ, name);
}

/* A sidecar's own last error can name any caller, unless a path has it too. */
static void
hide_errors(const struct acl *acl, struct sidecar_status *s)
{
	struct sidecar_path	*path;
	const char		*last = str_or(s->last_error, "");
	bool			 readable = *last == '\0' ||
				    (acl_reads_prefix(acl, ACL_SERVICE, "") &&
				    acl_reads_prefix(acl, ACL_NODE, ""));

	for (size_t i = 0; i < s->paths.n; i++) {
		path = &s->paths.item[i];
		if (!may_read(acl, ACL_SERVICE, path->error_service) ||
		    !may_read(acl, ACL_NODE, path->error_node))
			str_set(&path->last_error, HIDDEN);
		else if (strncmp(str_or(path->last_error, ""), last,
		    strlen(last)) == 0)
			readable = true;
	}
	if (!readable)
		str_set(&s->last_error, HIDDEN);
	for (size_t i = 0; i < s->problems.n; i++)
		if (!may_read(acl, ACL_SERVICE,
		    strmap_get(&s->problem_services, s->problems.item[i])))
			str_set(&s->problems.item[i], "cannot obtain the "
			    "instances of an upstream; " HIDDEN);
}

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
		if (!acl_allows(r->acl, ACL_SERVICE, MAY_READ, status->service))
			continue;
		hide_errors(r->acl, status);
		schema_copy(&sidecar_status_schema, VEC_ADD(&shown.sidecars),
		    status);
	}
	api_answer(r, &proxy_status_schema, &shown);
	schema_clear(&proxy_status_schema, &shown);
	schema_clear(&proxy_status_schema, &all);
	return 0;
}
