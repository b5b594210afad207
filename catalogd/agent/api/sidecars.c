/*
 * Agent.Sidecars: the status of this node's sidecars, for the services that the
 * caller may read.  Whatever names other services or nodes is hidden unless it
 * may read those too.
 *
 * Agent.ReportSidecar: the status that an external sidecar sends.
 */
#include <string.h>

#include "catalogd/agent/api/request.h"
#include "common/types/errors.h"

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
		str_set(&path->error_service, NULL);
		str_set(&path->error_node, NULL);
	}
	if (!readable)
		str_set(&s->last_error, HIDDEN);
	for (size_t i = 0; i < s->problems.n; i++)
		if (!may_read(acl, ACL_SERVICE,
		    strmap_get(&s->problem_services, s->problems.item[i])))
			str_set(&s->problems.item[i], "cannot obtain the "
			    "instances of an upstream; " HIDDEN);
	strmap_clear(&s->problem_services);
}

static bool
is_declared(const struct sidecar_status *s, const struct sidecar_path *path)
{
	return strmap_get(&s->upstreams, str_or(path->address, "")) != NULL;
}

/* The registration shows neither callers nor virtual upstreams. */
static void
hide_peers(const struct acl *acl, struct sidecar_status *s)
{
	struct sidecar_caller	*caller = s->callers.item;
	struct sidecar_path	*path = s->paths.item;
	size_t			 n = 0;

	for (size_t i = 0; i < s->callers.n; i++)
		if (may_read(acl, ACL_SERVICE, caller[i].service))
			caller[n++] = caller[i];
		else
			schema_clear(&sidecar_caller_schema, &caller[i]);
	s->callers.n = n;
	n = 0;
	for (size_t i = 0; i < s->paths.n; i++)
		if (!s->external || is_declared(s, &path[i]) ||
		    may_read(acl, ACL_SERVICE, path[i].upstream))
			path[n++] = path[i];
		else
			schema_clear(&sidecar_path_schema, &path[i]);
	s->paths.n = n;
}

int
on_agent_sidecars(struct api_request *r)
{
	const struct sidecars_request *q = r->body;
	struct agent_api_ops	*ops = &r->api->ops;
	struct proxy_status	 all = { 0 }, shown = { .sidecars.set = true };
	struct sidecar_status	*status;
	size_t			 i;

	if (ops->sidecars != NULL)
		ops->sidecars(&all, ops->arg);
	for (i = 0; i < all.sidecars.n; i++) {
		status = &all.sidecars.item[i];
		if ((status->external && !q->all) ||
		    !acl_allows(r->acl, ACL_SERVICE, MAY_READ, status->service))
			continue;
		hide_peers(r->acl, status);
		hide_errors(r->acl, status);
		schema_copy(&sidecar_status_schema, VEC_ADD(&shown.sidecars),
		    status);
	}
	api_answer(r, &proxy_status_schema, &shown);
	schema_clear(&proxy_status_schema, &shown);
	schema_clear(&proxy_status_schema, &all);
	return 0;
}

int
on_agent_report_sidecar(struct api_request *r)
{
	struct agent_api_ops	*ops = &r->api->ops;
	struct sidecar_status	*status = r->body;
	const char		*why = NULL;

	if (!acl_allows(r->acl, ACL_SERVICE, MAY_WRITE,
	    str_or(status->service, "")))
		return def_error(&r->err, CALL_DENIED, ERR_PERMISSION_DENIED);
	if (ops->report_sidecar != NULL)
		why = ops->report_sidecar(status, r->len, ops->arg);
	if (why != NULL)
		return def_error(&r->err, CALL_INVALID,
		    "Cannot accept the report: %s", why);
	api_answer(r, &empty_schema, &(struct empty){ 0 });
	return 0;
}
