/*
 * What the servers have of this node, against what there is: see sync_int.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/admission.h"
#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/namesake.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/sync/sync_int.h"
#include "catalogd/agent/registry/touch.h"
#include "common/model/proxy.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"
#include "common/types/virtual.h"

bool
sync_service_same(const struct node_service *l, struct node_service *r)
{
	r->create_index = l->create_index;
	r->modify_index = l->modify_index;
	r->sidecar = l->sidecar;
	/* Consul's servers write the same in another way. */
	if (proxy_same(&l->proxy, &r->proxy)) {
		schema_clear(&proxy_config_schema, &r->proxy);
		schema_copy(&proxy_config_schema, &r->proxy, &l->proxy);
	}
	if (schema_equal(&node_service_schema, l, r))
		return true;
	/* The servers add the virtual address. */
	r->tagged_addresses.set = l->tagged_addresses.set;
	return service_drop_virtual_tag(r) &&
	    schema_equal(&node_service_schema, l, r);
}

/* A row without Interval and Timeout may be from a server that drops them. */
static bool
timing_same(const struct local_check *c, const struct health_check *r)
{
	struct health_check	own = { 0 };
	bool			same;

	if (str_empty(r->interval) && str_empty(r->timeout))
		return true;
	agent_check_timing(c, &own);
	same = strcmp(str_or(own.interval, ""), str_or(r->interval, "")) == 0 &&
	    strcmp(str_or(own.timeout, ""), str_or(r->timeout, "")) == 0;
	schema_clear(&health_check_schema, &own);
	return same;
}

bool
sync_check_same(const struct local_check *c, struct health_check *r)
{
	if (!timing_same(c, r))
		return false;
	str_set(&r->interval, c->chk.interval);
	str_set(&r->timeout, c->chk.timeout);
	r->create_index = c->chk.create_index;
	r->modify_index = c->chk.modify_index;
	str_set(&r->type, c->chk.type);
	if (c->defer_at != AGENT_NEVER)
		str_set(&r->output, c->chk.output);
	return schema_equal(&health_check_schema, &c->chk, r);
}

static void
compare_node(struct agent *a, const struct node *n)
{
	a->node_in_sync = n != NULL &&
	    strcmp(str_or(n->id, ""), str_or(a->conf.node_id, "")) == 0 &&
	    (!a->conf.use_acl || strcmp(str_or(n->address, ""),
	    str_or(a->conf.advertise_addr, "")) == 0) &&
	    strmap_equal(&n->tagged_addresses, &a->conf.tagged_addresses) &&
	    strmap_equal(&n->meta, &a->conf.node_meta);
	/* A service's registration may have brought the node. */
	if (a->node_in_sync) {
		a->node_refused = 0;
		agent_untold_set(&a->node_untold, NULL, 0);
	}
}

static bool
same_name(const char *x, const char *y)
{
	return strcmp(str_or(x, ""), str_or(y, "")) == 0;
}

/*
 * Returns true if the row needs no write.  A repair leaves one with overridden
 * tags to the periodic run.  If it took the tags, the next reload or repeated
 * registration would at once set them back.
 */
static bool
compare_service(struct agent *a, struct local_service *l,
    struct node_service *r, uint64_t max_gen)
{
	if (l->svc.enable_tag_override && l->gen <= max_gen &&
	    same_name(l->svc.service, r->service) &&
	    agent_admits_tags(a, l, &r->tags)) {
		if (max_gen != UINT64_MAX && l->untold.why == NULL &&
		    !strs_equal(&l->svc.tags, &r->tags))
			return true;
		agent_service_tags(a, l, &r->tags);
	}
	return sync_service_same(&l->svc, r);
}

static void
compare_services(struct agent *a, struct node_service_vec *remote,
    uint64_t max_gen)
{
	struct local_service	*l, key;
	struct node_service	*r;
	size_t			 i;

	RB_FOREACH(l, local_services, &a->services)
		agent_service_synced(a, l, false);
	for (i = 0; i < remote->n; i++) {
		r = &remote->item[i];
		if (str_empty(r->id))
			continue;
		memset(&key, 0, sizeof(key));
		key.svc.id = r->id;
		l = RB_FIND(local_services, &a->services, &key);
		if (l == NULL) {
			/* The servers' own; the leader looks after it. */
			if (strcmp(r->id, "consul") != 0 &&
			    !agent_service_has_namesake(a, r->id))
				agent_service_stray(a, r->id, agent_owner_of(r));
			continue;
		}
		if (l->deleted)
			continue;
		if (same_name(l->svc.service, r->service) &&
		    same_name(l->svc.proxy.destination_service_name,
		    r->proxy.destination_service_name))
			admission_service_accepted(a, l);
		agent_service_synced(a, l, compare_service(a, l, r, max_gen));
	}
}

/* Collects the IDs of maintenance requests, and of their checks. */
static void
find_requests(const struct health_check_vec *remote, struct strmap *held)
{
	const struct health_check	*r;
	const char			*target;
	char				*id;

	for (size_t i = 0; i < remote->n; i++) {
		r = &remote->item[i];
		if (!str_empty(r->service_id))
			continue;
		if (maintenance_wait_target(r->check_id) != NULL)
			strmap_put(held, r->check_id, "");
		if ((target = maintenance_request_target(r->check_id)) == NULL)
			continue;
		id = maintenance_check_id(target);
		strmap_put(held, r->check_id, "");
		strmap_put(held, id, "");
		free(id);
	}
}

static void
compare_checks(struct agent *a, struct health_check_vec *remote,
    const struct strmap *held)
{
	struct local_service	*s;
	struct local_check	*l, key;
	struct health_check	*r;
	size_t			 i;

	RB_FOREACH(l, local_checks, &a->checks)
		agent_check_synced(a, l, false);
	for (i = 0; i < remote->n; i++) {
		r = &remote->item[i];
		if (str_empty(r->check_id))
			continue;
		memset(&key, 0, sizeof(key));
		key.chk.check_id = r->check_id;
		l = RB_FIND(local_checks, &a->checks, &key);
		/* Such a row stays until the agent has taken the request. */
		if ((l == NULL || l->deleted) &&
		    strmap_get(held, r->check_id) != NULL) {
			if (l != NULL &&
			    maintenance_check_target(r->check_id) != NULL)
				agent_check_synced(a, l, true);
			continue;
		}
		if (l == NULL) {
			/* The leader's verdict on this node. */
			if (strcmp(r->check_id, SERF_HEALTH) != 0 &&
			    !agent_check_has_namesake(a, r->check_id))
				agent_check_stray(a, r->check_id,
				    str_empty(r->service_id) ? AGENT_OWNER_NODE :
				    str_or(r->service_name, ""));
			continue;
		}
		if (l->deleted)
			continue;
		/* The row of an inherited check can be older than the name. */
		if (same_name(l->chk.service_name, r->service_name) &&
		    !l->inherited)
			admission_check_accepted(a, l);
		/* The row has its service's tags, which may be overridden. */
		s = agent_service_find(a, l->chk.service_id);
		if (s != NULL && s->svc.enable_tag_override && s->in_sync) {
			strs_clear(&r->service_tags);
			strs_copy(&r->service_tags, &l->chk.service_tags);
		}
		agent_check_synced(a, l, sync_check_same(l, r) &&
		    !agent_check_withheld(l));
	}
}

/* The leader can remove the checks of a row that it gives back to its service. */
static void
resend_checks_of_renamed(struct agent *a, const struct node_service_vec *remote)
{
	struct local_service	*l;
	struct local_check	*c = NULL;

	for (size_t i = 0; i < remote->n; i++) {
		l = agent_service_find(a, remote->item[i].id);
		if (l == NULL ||
		    same_name(l->svc.service, remote->item[i].service))
			continue;
		while ((c = agent_check_of(a, l->svc.id, c)) != NULL)
			agent_check_synced(a, c, false);
	}
}

void
sync_compare(struct agent *a, struct node_service_list *remote,
    struct health_check_vec *checks, uint64_t max_gen)
{
	struct strmap	held = { 0 };

	find_requests(checks, &held);
	compare_node(a, remote->node);
	compare_services(a, &remote->services, max_gen);
	compare_checks(a, checks, &held);
	resend_checks_of_renamed(a, &remote->services);
	if (a->ops.compared != NULL)
		a->ops.compared(held.n > 0, a->ops.arg);
	strmap_clear(&held);
}
