/*
 * The footprints of requests; see footprint.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_sidecar.h"
#include "catalogd/agent/api/footprint.h"
#include "catalogd/agent/registry/namesake.h"
#include "common/model/check_id.h"
#include "common/model/definition.h"
#include "common/model/sidecar_def.h"
#include "common/types/names.h"

#define IDS_MAX		64	/* of one request; all pairs are compared */

/* Any request can affect the files that the start has not restored. */
static bool
add_id(struct agent *a, struct footprint *f, const char *id)
{
	if (str_empty(id) || f->ids.n == IDS_MAX)
		return false;
	strs_add(&f->ids, id);
	return RB_EMPTY(&a->lost) && RB_EMPTY(&a->parked_ids);
}

/* A proxy has ports, and a change can remove a sidecar or a namesake. */
static bool
add_service(struct agent *a, struct footprint *f, const char *id)
{
	const struct local_service	*s = agent_service_find(a, id);

	return add_id(a, f, id) && (s == NULL || str_empty(s->svc.kind)) &&
	    agent_sidecar_of(a, id) == NULL &&
	    !agent_service_has_namesake(a, id);
}

/* A check that takes its ID from another service displaces that one's. */
static bool
add_check(struct agent *a, struct footprint *f, const char *id,
    const char *service_id)
{
	const struct local_check	*c = agent_check_find(a, id);

	return add_id(a, f, id) && !agent_check_has_namesake(a, id) &&
	    (c == NULL || str_equal(c->chk.service_id, service_id));
}

static bool
add_definition(struct agent *a, struct footprint *f,
    const struct service_def *d)
{
	const struct check_def	**defs;
	const size_t		 n = service_def_checks(d, &defs);
	struct node_service	 svc;
	struct health_check	 chk;
	bool			 simple;

	service_def_resolve(d, &svc);
	simple = add_service(a, f, svc.id);
	for (size_t i = 0; i < n && simple; i++) {
		service_check_resolve(&svc, defs[i], i, n, &chk);
		simple = add_check(a, f, chk.check_id, svc.id);
		schema_clear(&health_check_schema, &chk);
	}
	if (simple) {
		f->services = agent_service_gain(a, &svc);
		f->checks = agent_service_checks_gain(a, &svc, defs, n);
	}
	schema_clear(&node_service_schema, &svc);
	free(defs);
	return simple;
}

/* Further ports have a quota.  With strict isolation, every port is owned. */
bool
footprint_of_service(struct agent *a, const void *body, struct footprint *f)
{
	const struct service_def *d =
	    &((const struct agent_register *)body)->service;
	struct service_def	 separated;
	bool			 simple;

	if (a->cat.acl.strict || str_empty(d->name) || !str_empty(d->kind) ||
	    sidecar_def_exists(d) || d->ports.n > 0 ||
	    d->tagged_addresses.n > 0 || d->checks.n >= IDS_MAX)
		return false;
	schema_copy(&service_def_schema, &separated, d);
	service_def_separate_checks(&separated, NULL);
	simple = add_definition(a, f, &separated);
	schema_clear(&service_def_schema, &separated);
	return simple;
}

/* The agent adds a status, a type and the like, which weigh at most 1. */
static bool
add_single_check(struct agent *a, struct footprint *f,
    const struct health_check *chk, const struct check_def *def)
{
	const struct local_service	*s;

	if (!add_check(a, f, chk->check_id, chk->service_id) ||
	    (!str_empty(chk->service_id) && !add_id(a, f, chk->service_id)))
		return false;
	s = agent_service_find(a, chk->service_id);
	f->checks = 1 +
	    agent_check_gain(a, chk, s == NULL ? NULL : &s->svc, def);
	return true;
}

bool
footprint_of_check(struct agent *a, const void *body, struct footprint *f)
{
	const struct check_def		*d = body;
	const struct health_check	 chk = { .name = d->name,
	    .check_id = str_empty(d->id) ? d->name : d->id, .notes = d->notes,
	    .service_id = d->service_id };
	char				*second;
	bool				 simple;

	if (a->cat.acl.strict || !add_single_check(a, f, &chk, d))
		return false;
	/* The check gives up its second ID. */
	second = check_id_second(chk.check_id, chk.service_id);
	simple = add_id(a, f, second);
	free(second);
	return simple;
}

bool
footprint_of_service_removal(struct agent *a, const void *body,
    struct footprint *f)
{
	const struct agent_id	*q = body;

	return !q->release_ports && add_service(a, f, q->id);
}

bool
footprint_of_check_removal(struct agent *a, const void *body,
    struct footprint *f)
{
	const struct agent_id		*q = body;
	const struct local_check	*c = agent_check_find(a, q->id);

	return add_id(a, f, q->id) && (c == NULL ||
	    str_empty(c->chk.service_id) || add_id(a, f, c->chk.service_id));
}

bool
footprint_of_maintenance(struct agent *a, const void *body, struct footprint *f)
{
	const struct agent_maintenance	*q = body;
	struct health_check		 chk = { .notes = q->reason,
					    .service_id = q->service_id };
	bool				 simple;

	if (str_empty(q->service_id))
		return false;
	xasprintf(&chk.check_id, SERVICE_MAINTENANCE "%s", q->service_id);
	simple = add_single_check(a, f, &chk, NULL);
	free(chk.check_id);
	return simple;
}

/* Near a quota, the result depends on what each owner has. */
bool
footprint_is_independent(const struct agent *a, const struct acl *acl,
    const struct footprint *f, const struct footprint *earlier)
{
	for (size_t i = 0; i < f->ids.n; i++)
		if (strs_has_nocase(&earlier->ids, f->ids.item[i]))
			return false;
	return acl_is_manager(acl) || f->services + f->checks == 0 ||
	    agent_quotas_are_open(a, earlier->services + f->services,
	    earlier->checks + f->checks);
}

void
footprint_add(struct footprint *sum, const struct footprint *f)
{
	for (size_t i = 0; i < f->ids.n; i++)
		strs_add(&sum->ids, f->ids.item[i]);
	sum->services += f->services;
	sum->checks += f->checks;
}

void
footprint_clear(struct footprint *f)
{
	strs_clear(&f->ids);
	memset(f, 0, sizeof(*f));
}
