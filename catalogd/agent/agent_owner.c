/*
 * The owners of services and checks.  An item that is deleted stays charged
 * until the servers have removed it too.
 */
#include <string.h>

#include "catalogd/agent/agent_owner.h"
#include "common/privsep/condition.h"
#include "common/types/limits.h"

#define NO_ROOM		"this agent has too many %s (limit: %zu); deregister " \
			"those that are no longer used"

const char *
agent_owner_of(const struct node_service *svc)
{
	if (svc == NULL)
		return AGENT_OWNER_NODE;
	/* Only this kind requires permission for the destination. */
	if (strcmp(str_or(svc->kind, ""), "connect-proxy") == 0 &&
	    !str_empty(svc->proxy.destination_service_name))
		return svc->proxy.destination_service_name;
	return str_or(svc->service, AGENT_OWNER_NODE);
}

const char *
agent_owner_of_id(struct agent *a, const char *service_id)
{
	const struct local_service	*s = agent_service_find(a, service_id);

	return agent_owner_of(s == NULL ? NULL : &s->svc);
}

static void
transfer(struct budget *b, char **owner, const char *next)
{
	if (*owner != NULL && strcmp(*owner, next) == 0)
		return;
	if (*owner != NULL)
		budget_release(b, *owner, 1);
	str_set(owner, next);
	budget_charge(b, next, 1);
}

void
agent_own_service(struct agent *a, struct local_service *s)
{
	transfer(a->service_budget, &s->owner, agent_owner_of(&s->svc));
}

void
agent_own_check(struct agent *a, struct local_check *c)
{
	/* The ID of a deleted check's service may have a new owner. */
	if (!c->deleted || c->owner == NULL)
		transfer(a->check_budget, &c->owner,
		    agent_owner_of_id(a, c->chk.service_id));
}

static bool
admits(struct budget *b, const char *name, size_t quota, const char *owner,
    size_t n)
{
	budget_set_limit(b, budget_limit_for(quota));
	if (budget_admits(b, owner, n))
		return true;
	condition_set_budget(name, b);
	return false;
}

int
agent_admit_services(struct agent *a, const struct acl *acl, const char *owner,
    size_t n, struct agent_error *err)
{
	size_t	 max = quota_scaled(QUOTA_NODE_SERVICES,
		    a->cat.quota_multiplier);

	if (acl_is_manager(acl) ||
	    admits(a->service_budget, "agent_services", max, owner, n))
		return 0;
	return def_error(err, CALL_INVALID, NO_ROOM, "services", max);
}

int
agent_admit_checks(struct agent *a, const struct acl *acl, const char *owner,
    size_t n, struct agent_error *err)
{
	size_t	 max = quota_scaled(QUOTA_NODE_CHECKS, a->cat.quota_multiplier);

	if (acl_is_manager(acl) ||
	    admits(a->check_budget, "agent_checks", max, owner, n))
		return 0;
	return def_error(err, CALL_INVALID, NO_ROOM, "checks", max);
}
