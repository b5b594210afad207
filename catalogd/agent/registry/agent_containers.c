/*
 * The services that containers declare; see agent_containers.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/admission.h"
#include "catalogd/agent/registry/agent_containers.h"
#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/registry/alias.h"
#include "catalogd/agent/registry/check_state.h"
#include "catalogd/agent/registry/container_wait.h"
#include "catalogd/agent/registry/lost.h"
#include "catalogd/agent/registry/namesake.h"
#include "catalogd/agent/registry/parked.h"
#include "catalogd/agent/registry/remembered.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/registry/restore.h"
#include "common/types/limits.h"
#include "common/types/names.h"

/* Labels can use up only this part of the node's quota of services. */
#define QUOTA_SHARE	4

static bool
has_prefix(const char *s, const char *prefix)
{
	return strncmp(str_or(s, ""), prefix, strlen(prefix)) == 0;
}

/* Restores or drops the stored checks, except those of pending containers. */
static void
unpark_all(struct agent *a, uint64_t now)
{
	struct parked	*p, *next;

	for (p = parked_next(a, NULL); p != NULL; p = next) {
		next = parked_next(a, p);
		if (container_in_id(p->chk.service_id) == NULL ||
		    container_is_pending(&a->containers->list,
		    p->chk.service_id))
			continue;
		if (agent_service_find(a, p->chk.service_id) == NULL)
			parked_drop(a, p);
		else
			agent_unpark(a, p, now);
	}
}

/* ---- one service ---- */

static void
on_fault(const struct def_fault *f, void *arg)
{
	char	**why = arg;

	if (f->refused && *why == NULL)
		*why = xstrdup(f->why);
}

/* The catalog ignores case, so each spelling of an ID is the same entry. */
static bool
service_is_taken(struct agent *a, const char *id)
{
	struct local_service	*s = NULL;

	while ((s = agent_service_spelled(a, id, s)) != NULL)
		if (!s->deleted && (s->source != AGENT_CONTAINER || s->seen))
			return true;
	return false;
}

static bool
check_is_taken(struct agent *a, const char *id)
{
	struct local_check	*c = NULL;

	while ((c = agent_check_spelled(a, id, c)) != NULL)
		if (!c->deleted && c->source != AGENT_CONTAINER)
			return true;
	return false;
}

/* Returns why a service cannot be registered, or NULL.  The caller frees it. */
static char *
refusal_of(struct agent *a, const struct service_def *d, const char *health_id)
{
	const char	*id;
	char		*why = NULL;

	if (!has_prefix(d->id, CONTAINER_ID_PREFIX) || d->check != NULL ||
	    !str_empty(d->kind))
		return xstrdup("its definition is not that of a container");
	service_def_judge(d, DEF_API, false, on_fault, &why);
	if (why == NULL && service_is_taken(a, d->id))
		xasprintf(&why, "another service has the ID %s", d->id);
	for (size_t i = 0; i <= d->checks.n && why == NULL; i++) {
		id = i < d->checks.n ? d->checks.item[i].id : health_id;
		if (!has_prefix(id, "service:" CONTAINER_ID_PREFIX) ||
		    check_is_taken(a, id))
			xasprintf(&why, "the check ID %s is not available",
			    str_or(id, ""));
	}
	return why;
}

/* The engine runs this check, so it has no definition. */
static void
set_health(struct agent *a, const struct container_service *s, const char *id,
    uint64_t now)
{
	struct health_check	 chk = { 0 };

	str_set(&chk.check_id, id);
	str_set(&chk.name, "Container health");
	str_set(&chk.service_id, s->def.id);
	str_set(&chk.type, "container");
	agent_set_state(a, agent_add_container_check(a, &chk, now), s->health,
	    str_or(s->output, ""), now);
}

static char *
add_service(struct agent *a, const struct container_service *s, uint64_t now)
{
	char	*health_id, *why;

	xasprintf(&health_id, "service:%s:health", str_or(s->def.id, ""));
	if ((why = refusal_of(a, &s->def, health_id)) == NULL) {
		agent_add_container_service(a, &s->def, now);
		if (check_status_valid(s->health))
			set_health(a, s, health_id, now);
	}
	free(health_id);
	return why;
}

/* ---- the list ---- */

/* Logs a refusal unless the previous list had it, too.  Frees why. */
static void
refuse(struct agent *a, const struct container_service *s, char *why,
    struct strs *refusals)
{
	char	*line;

	xasprintf(&line, "container %s: not registered: %s",
	    str_or(s->container, "?"), why);
	if (!strs_has(&a->containers->refusals, line))
		agent_log(a, NULL, true, "%s", line);
	strs_add(refusals, line);
	free(line);
	free(why);
}

static void
add_services(struct agent *a, uint64_t now)
{
	const struct container_service_vec *v = &a->containers->list.services;
	struct strs	 refusals = { 0 };
	size_t		 max = quota_scaled(QUOTA_NODE_SERVICES,
			    a->cat.quota_multiplier) / QUOTA_SHARE;
	char		*why;

	for (size_t i = 0; i < v->n && i < max; i++)
		if ((why = add_service(a, &v->item[i], now)) != NULL)
			refuse(a, &v->item[i], why, &refusals);
	if (v->n > max) {
		xasprintf(&why, "containers declare more than %zu services; "
		    "the rest is left out, too", max);
		refuse(a, &v->item[max], why, &refusals);
	}
	strs_clear(&a->containers->refusals);
	a->containers->refusals = refusals;
}

void
agent_containers_review(struct agent *a, uint64_t now)
{
	struct local_service	*s;
	struct local_check	*c;

	if (a->containers == NULL)
		return;
	RB_FOREACH(s, local_services, &a->services)
		s->seen = s->source != AGENT_CONTAINER;
	RB_FOREACH(c, local_checks, &a->checks)
		c->seen = c->source != AGENT_CONTAINER;
	add_services(a, now);
	agent_drop_unseen(a, now);
}

bool
agent_containers_set(struct agent *a, struct container_list *list, uint64_t now)
{
	struct agent_containers		*all = a->containers;
	const struct container_service	*s;
	struct remembered		*r;
	bool				 settled;

	settled = list->pending.n < all->list.pending.n;
	for (size_t i = 0; i < all->list.services.n; i++) {
		s = &all->list.services.item[i];
		if (container_is_pending(list, s->def.id))
			schema_copy(&container_service_schema,
			    VEC_ADD(&list->services), s);
	}
	schema_clear(&container_list_schema, &all->list);
	all->list = *list;
	memset(list, 0, sizeof(*list));
	agent_containers_review(a, now);
	unpark_all(a, now);
	lost_review(a);
	admission_restore_end(a);
	/* Containers that stopped while the agent was down leave no files. */
	for (r = NULL; (r = agent_remembered_next(a, r)) != NULL;)
		if (container_in_id(r->id) != NULL &&
		    !container_is_pending(&all->list, r->id) &&
		    agent_check_find(a, r->id) == NULL)
			a->ops.drop_state(r->id, a->ops.arg);
	alias_update_stale(a, now);
	return settled;
}
