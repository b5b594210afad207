/*
 * The owners of services and checks.  An item that is deleted stays charged
 * until the servers have removed it too.  A row that only the catalog has costs
 * nothing here, because the servers' quota bounds it.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "common/model/tag_copies.h"
#include "common/model/weight.h"
#include "common/types/limits.h"
#include "common/types/names.h"

#define NO_ROOM		"this agent has too many %s (limit: %zu); a large " \
			"one counts as several; deregister those that are no " \
			"longer used"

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

const char *
agent_account(struct owner_name *o, const char *owner)
{
	return strcmp(owner, AGENT_OWNER_NODE) == 0 ? owner :
	    owner_of_service(o, owner);
}

void
agent_disown_service(struct agent *a, const struct local_service *s)
{
	struct owner_name	o;

	if (s->owner != NULL)
		limit_subtract(a->service_limit, agent_account(&o, s->owner),
		    NULL, s->weight);
}

void
agent_disown_check(struct agent *a, const struct local_check *c)
{
	struct owner_name	o;

	if (c->owner != NULL)
		limit_subtract(a->check_limit, agent_account(&o, c->owner),
		    NULL, c->weight);
}

void
agent_own_service(struct agent *a, struct local_service *s)
{
	struct owner_name	o;

	agent_disown_service(a, s);
	str_set(&s->owner, agent_owner_of(&s->svc));
	s->weight = weight_of_service(&s->svc);
	limit_add(a->service_limit, agent_account(&o, s->owner), NULL,
	    s->weight);
}

/* The output does not count, because no result can be refused here. */
static size_t
local_weight(const struct health_check *chk, const struct node_service *svc,
    const struct check_def *def)
{
	struct health_check	bare = *chk;	/* borrowed */

	bare.output = NULL;
	return weight_of_check(&bare, svc, def);
}

void
agent_own_check(struct agent *a, struct local_check *c)
{
	struct owner_name	o;

	/* The ID of a deleted check's service may have a new owner. */
	if (c->deleted && c->owner != NULL)
		return;
	agent_disown_check(a, c);
	str_set(&c->owner, agent_owner_of_id(a, c->chk.service_id));
	c->weight = local_weight(&c->chk, NULL, &c->def);
	limit_add(a->check_limit, agent_account(&o, c->owner), NULL,
	    c->weight);
}

/* An item that changes its owner is new to that owner. */
static size_t
weight_for(const char *owner, const char *charged_to, size_t weight)
{
	return strcmp(owner, charged_to) == 0 ? weight : 0;
}

size_t
agent_check_gain(struct agent *a, const struct health_check *chk,
    const struct node_service *svc, const struct check_def *def)
{
	const struct local_check	*old = agent_check_any(a, chk->check_id);
	struct health_check		 row = *chk;	/* borrowed */

	row.node = a->conf.node_name;
	/* Another service keeps its check; see displace.h. */
	if (old != NULL && !old->deleted &&
	    !str_equal(old->chk.service_id, chk->service_id))
		old = NULL;
	return weight_gain(old == NULL ? 0 :
	    weight_for(agent_owner_of(svc), old->owner, old->weight),
	    local_weight(&row, svc, def));
}

static bool
admits(struct limit *l, size_t quota, const char *owner, size_t n)
{
	struct owner_name	o;

	limit_resize(l, quota);
	return limit_admits(l, agent_account(&o, owner), NULL, n);
}

static int
admit_checks(struct agent *a, const struct acl *acl, const char *owner,
    size_t n, struct agent_error *err)
{
	size_t	 max = quota_scaled(QUOTA_NODE_CHECKS, a->cat.quota_multiplier);

	if ((acl != NULL && acl_is_manager(acl)) ||
	    admits(a->check_limit, max, owner, n))
		return 0;
	return def_error(err, CALL_INVALID, NO_ROOM, "checks", max);
}

/* Returns what the checks that are registered gain if the service changes. */
static size_t
gain_of_checks(struct agent *a, const struct local_service *old,
    const struct node_service *svc)
{
	struct local_check	*c = NULL;
	size_t			 each = weight_check_gain(&old->svc, svc), n = 0;

	while ((c = agent_check_of(a, svc->id, c)) != NULL)
		if (!c->deleted)
			n += each + c->weight -
			    weight_for(agent_owner_of(svc), c->owner, c->weight);
	return n;
}

static size_t
count_checks(struct agent *a, const struct node_service *svc)
{
	struct local_check	*c = NULL;
	size_t			 n = 0;

	while ((c = agent_check_of(a, svc->id, c)) != NULL)
		n += !c->deleted;
	return n;
}

/*
 * This binds the callers that have no quota.  The servers cannot apply their own
 * limit, because the checks reach them in many small requests.
 */
static int
admit_tag_copies(struct agent *a, const struct node_service *svc, size_t nchecks,
    struct agent_error *err)
{
	struct quota_copies	 copies = { 0 };
	size_t			 registered = count_checks(a, svc);

	if (tag_copies_add(&copies, &svc->tags,
	    nchecks > registered ? nchecks : registered))
		return 0;
	return def_error(err, CALL_INVALID, TAG_COPIES_ERROR);
}

int
agent_admit_check(struct agent *a, const struct acl *acl,
    const struct health_check *chk, const struct node_service *svc,
    const struct check_def *def, struct agent_error *err)
{
	const struct local_check *old = agent_check_find(a, chk->check_id);
	struct quota_copies	  copies = { 0 };

	if (!acl_is_manager(acl))
		return admit_checks(a, acl, agent_owner_of(svc),
		    agent_check_gain(a, chk, svc, def), err);
	/* A replacement adds no copy, even if too many checks were saved. */
	if (svc == NULL || svc->tags.n == 0 ||
	    (old != NULL && str_equal(old->chk.service_id, svc->id)) ||
	    tag_copies_add(&copies, &svc->tags, count_checks(a, svc) + 1))
		return 0;
	return def_error(err, CALL_INVALID, "cannot add a check to the service "
	    "\"%s\": the copies of the service's tags in each check would "
	    "exceed the limit of %u tags and %u bytes; use fewer checks or "
	    "tags", svc->id, QUOTA_COPIED_TAGS, QUOTA_COPIED_BYTES);
}

size_t
agent_service_gain(struct agent *a, const struct node_service *svc)
{
	const struct local_service	*old = agent_service_any(a, svc->id);

	return weight_gain(old == NULL ? 0 : weight_for(agent_owner_of(svc),
	    old->owner, old->weight), weight_of_service(svc));
}

size_t
agent_service_checks_gain(struct agent *a, const struct node_service *svc,
    const struct check_def **defs, size_t n)
{
	const struct local_service	*old = agent_service_any(a, svc->id);
	struct health_check		 chk;
	size_t				 gain;

	gain = old == NULL ? 0 : gain_of_checks(a, old, svc);
	for (size_t i = 0; i < n; i++) {
		service_check_resolve(svc, defs[i], i, n, &chk);
		gain += agent_check_gain(a, &chk, svc, defs[i]);
		schema_clear(&health_check_schema, &chk);
	}
	return gain;
}

bool
agent_quotas_are_open(const struct agent *a, size_t services, size_t checks)
{
	return limit_used(a->service_limit) + services <=
	    quota_scaled(QUOTA_NODE_SERVICES, a->cat.quota_multiplier) &&
	    limit_used(a->check_limit) + checks <=
	    quota_scaled(QUOTA_NODE_CHECKS, a->cat.quota_multiplier);
}

int
agent_admit_service(struct agent *a, const struct acl *acl,
    const struct node_service *svc, const struct check_def **defs, size_t n,
    struct agent_error *err)
{
	const char	*owner = agent_owner_of(svc);
	size_t		 max;

	if (acl != NULL && acl_is_manager(acl))
		return admit_tag_copies(a, svc, n, err);
	max = quota_scaled(QUOTA_NODE_SERVICES, a->cat.quota_multiplier);
	if (!admits(a->service_limit, max, owner, agent_service_gain(a, svc)))
		return def_error(err, CALL_INVALID, NO_ROOM, "services", max);
	return admit_checks(a, acl, owner,
	    agent_service_checks_gain(a, svc, defs, n), err);
}

bool
agent_admits_tags(struct agent *a, const struct local_service *s,
    const struct strs *tags)
{
	struct node_service	 next = s->svc;	/* borrowed */
	struct agent_error	 err;

	next.tags = *tags;
	if (!a->cat.acl.enabled)
		return admit_tag_copies(a, &next, 0, &err) == 0;
	return agent_admit_service(a, NULL, &next, NULL, 0, &err) == 0;
}

bool
agent_checks_exceed_quota(const struct agent *a, const char *owner)
{
	struct owner_name o;

	return limit_used_by(a->check_limit, agent_account(&o, owner), NULL) >
	    quota_scaled(QUOTA_NODE_CHECKS, a->cat.quota_multiplier);
}

bool
agent_admits_weight(struct agent *a, const char *owner, size_t n)
{
	size_t	max = quota_scaled(QUOTA_NODE_SERVICES, a->cat.quota_multiplier);

	return !a->cat.acl.enabled ||
	    admits(a->service_limit, max, owner, n);
}

int
agent_admit_maintenance(struct agent *a, const struct acl *acl,
    const struct agent_maintenance *m, struct agent_error *err)
{
	const struct local_service	*s = agent_service_find(a, m->service_id);
	const struct local_check	*c;
	struct health_check		 chk = { .notes = m->reason };
	size_t				 gain = 0;

	if (s == NULL || !m->enable)
		return 0;
	chk.service_id = s->svc.id;
	xasprintf(&chk.check_id, SERVICE_MAINTENANCE "%s", s->svc.id);
	if ((c = agent_check_find(a, chk.check_id)) == NULL ||
	    str_equal(c->chk.notes, RESTART_NOTES))
		gain = agent_check_gain(a, &chk, &s->svc, NULL);
	free(chk.check_id);
	return admit_checks(a, acl, s->owner, gain, err);
}
