/*
 * Doctor's requests to the servers; see inquiry.h.  Such a request can wait for
 * a long time during an outage, so none is sent after a sign of one.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/entries/config_entry.h"
#include "discoctl/doctor/inquiry.h"
#include "discoctl/lib/conditions.h"
#include "discoctl/lib/mesh.h"
#include "discoctl/why/mesh.h"

#define REQUESTS_MAX	8	/* upstreams, or datacenters */

/* If it returns true, the response has JSON, and the caller frees it. */
static bool
get(struct ctl *c, const char *path, struct answer *response)
{
	if (request(c, "GET", path, NULL, NULL, response) == -1)
		return false;
	if (response->json != NULL)
		return true;
	answer_free(response);
	return false;
}

static bool
is_true(const struct json *object, const char *key)
{
	const struct json *j = json_get(object, key);

	return j != NULL && j->truth;
}

/* Returns the number of upstreams that it has examined. */
static size_t
check_sidecar(struct ctl *c, const struct sidecar_status *s, size_t limit,
    struct condition_report *r)
{
	const struct sidecar_path	*path;
	const char			*service = str_or(s->service, "");
	char				*denial, *target = NULL;
	size_t				 n = 0;

	for (size_t i = 0; i < s->paths.n && n < limit; i++) {
		path = &s->paths.item[i];
		if (!path->failing || path->empty || str_empty(path->upstream))
			continue;
		n++;
		denial = why_mesh_denial(c, service, path->upstream,
		    path->datacenter, &target);
		if (denial == NULL)
			continue;
		conditions_add(r, CONDITION_UPSTREAM_DENIED, service, "%s",
		    denial);
		conditions_advise(r, "To allow it, run on a server: discoctl "
		    "intention create -replace -allow {} {2}", service, target);
		free(denial);
	}
	free(target);
	return n;
}

void
inquire_intentions(struct ctl *c, struct condition_report *r)
{
	struct sidecar_status	s;
	struct answer		all;
	size_t			left = REQUESTS_MAX;

	if (!conditions_have(r, CONDITION_UPSTREAM_FAILING) ||
	    conditions_show_outage(r) || !get(c, SIDECARS_PATH, &all))
		return;
	for (const struct json *j = all.json->child; j != NULL; j = j->next) {
		free(mesh_decode(&sidecar_status_schema, j, &s));
		left -= check_sidecar(c, &s, left, r);
		schema_clear(&sidecar_status_schema, &s);
	}
	answer_free(&all);
}

static void
check_routes(struct ctl *c, const char *path, struct condition_report *r)
{
	struct answer	 all;
	char		*name, *warning;
	size_t		 found = 0;

	if (!get(c, path, &all))
		return;
	for (struct json *j = all.json->child;
	    j != NULL && found < CONDITION_SHOWN_MAX; j = j->next) {
		name = xstrdup(text_of(j, "Name"));
		if ((warning = why_mesh_routing(j)) != NULL) {
			conditions_add(r, CONDITION_ROUTE_NEEDS_HTTP, name,
			    "%s", warning);
			found++;
		}
		free(warning);
		free(name);
	}
	answer_free(&all);
}

void
inquire_routes(struct ctl *c, struct condition_report *r)
{
	if (conditions_show_outage(r))
		return;
	check_routes(c, "/v1/config/" KIND_ROUTER "?stale", r);
	check_routes(c, "/v1/config/" KIND_SPLITTER "?stale", r);
}

/* A datacenter that does not replicate ACLs is its own primary. */
static void
check_primary(struct ctl *c, const char *dc, const char *ours,
    struct condition_report *r)
{
	struct answer	 status;
	char		*path = xstrdup("/v1/acl/replication");
	const char	*theirs;

	add_param(&path, "dc", dc);
	if (get(c, path, &status)) {
		theirs = str_or(text_of(status.json, "SourceDatacenter"), dc);
		if (strcmp(theirs, ours) != 0)
			conditions_add(r, CONDITION_PRIMARY_DIFFERS, dc,
			    "This server uses the ACLs of %s, and %s uses "
			    "those of %s.", ours, dc, theirs);
		answer_free(&status);
	}
	free(path);
}

void
inquire_primaries(struct ctl *c, const struct json *self,
    struct condition_report *r)
{
	const struct json	*config = json_get(self, "Config");
	const char		*own = text_of(config, "Datacenter");
	const char		*primary = text_of(config, "PrimaryDatacenter");
	struct answer		 all;
	size_t			 n = 0;

	if (!is_true(config, "Server") || conditions_show_outage(r) ||
	    !is_true(json_get(self, "DebugConfig"), "ACLsEnabled") ||
	    !get(c, "/v1/catalog/datacenters", &all))
		return;
	for (const struct json *j = all.json->child;
	    j != NULL && n++ < REQUESTS_MAX; j = j->next)
		if (strcmp(str_or(j->str, own), own) != 0)
			check_primary(c, j->str, str_or(primary, own), r);
	answer_free(&all);
}
