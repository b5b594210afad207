/*
 * Central defaults; see defaults.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/defaults.h"
#include "catalogd/agent/registry/exposed.h"
#include "catalogd/agent/registry/gateway.h"
#include "catalogd/agent/registry/touch.h"
#include "common/model/proxy.h"
#include "common/model/weight.h"
#include "common/proxy/describe.h"
#include "common/proxy/gateway.h"

static bool
defaults_apply_to(const struct agent *a, const struct node_service *service)
{
	return service_is_gateway(service) ||
	    (str_equal(service->kind, "connect-proxy") &&
	    !str_empty(service->proxy.destination_service_id) &&
	    (a->cat.central_config ||
	    (a->cat.proxyd_defaults && sidecar_is_for_proxyd(service))));
}

bool
agent_defaults_wanted(const struct agent *a, const struct local_service *s)
{
	struct node_service registered = s->svc;	/* borrowed */

	if (s->defaults != NULL)
		registered.proxy = s->defaults->own;
	return !s->deleted && defaults_apply_to(a, &registered);
}

/* A small response is covered by the weight of its service. */
static size_t
weight_of_response(const struct defaults_response *response)
{
	return schema_size(&defaults_response_schema, response) /
	    WEIGHT_SERVICE_BYTES;
}

void
agent_defaults_free(struct agent *a, struct local_service *s)
{
	struct owner_name o;

	if (s->defaults == NULL)
		return;
	limit_subtract(a->service_limit, agent_account(&o, s->owner), NULL,
	    weight_of_response(&s->defaults->central));
	schema_clear(&proxy_config_schema, &s->defaults->own);
	schema_clear(&defaults_response_schema, &s->defaults->central);
	free(s->defaults);
	s->defaults = NULL;
}

/*
 * Replaces the proxy settings of svc, which is to replace s, with the merged
 * ones.  Returns false and leaves it its own if the quota has no room.
 */
static bool
merge(struct agent *a, const struct local_service *s,
    const struct local_defaults *d, struct node_service *svc)
{
	size_t	 before = s->weight, after = weight_of_response(&d->central);
	bool	 fits, admitted;

	if (s->defaults != NULL)
		before += weight_of_response(&s->defaults->central);
	schema_clear(&proxy_config_schema, &svc->proxy);
	schema_copy(&proxy_config_schema, &svc->proxy, &d->own);
	if (a->cat.central_config)
		proxy_merge(&svc->proxy, &d->central);
	else if (!service_is_gateway(svc))
		proxy_merge_for_host(&svc->proxy, &d->central);
	fits = schema_size(&node_service_schema, svc) <= DEF_BYTES_MAX;
	if (!fits)
		agent_log(a, s->owner, true, "service %s: central defaults are "
		    "ignored, because it would be larger than %d bytes with "
		    "them", svc->id, DEF_BYTES_MAX);
	after += fits ? weight_of_service(svc) : s->weight;
	admitted = agent_admits_weight(a, s->owner, weight_gain(before, after));
	if (!fits || !admitted) {
		schema_clear(&proxy_config_schema, &svc->proxy);
		schema_copy(&proxy_config_schema, &svc->proxy, &d->own);
	}
	return admitted;
}

void
agent_defaults_keep(struct agent *a, struct local_service *s,
    struct node_service *svc)
{
	struct local_defaults *d = s->defaults;

	if (d == NULL)
		return;
	if (s->deleted || !defaults_apply_to(a, svc) ||
	    !str_equal(s->svc.kind, svc->kind) ||
	    strcmp(agent_owner_of(&s->svc), agent_owner_of(svc)) != 0) {
		agent_defaults_free(a, s);
		return;
	}
	schema_clear(&proxy_config_schema, &d->own);
	schema_copy(&proxy_config_schema, &d->own, &svc->proxy);
	if (!merge(a, s, d, svc))
		agent_defaults_free(a, s);
}

static bool
has_same_listeners(const struct local_service *s,
    const struct defaults_response *response)
{
	return response->ingress == NULL || (!agent_gateway_is_pending(s) &&
	    schema_equal(&ingress_ports_schema, s->defaults->central.ingress,
	    response->ingress));
}

bool
agent_defaults_set(struct agent *a, struct local_service *s,
    const struct defaults_response *response)
{
	struct local_defaults	 d = { .central = *response };
	struct node_service	 merged;
	struct owner_name	 o;
	const bool		 was_inactive = agent_exposed_is_inactive(s);
	const bool		 unchanged = has_same_listeners(s, response);

	schema_copy(&proxy_config_schema, &d.own,
	    s->defaults != NULL ? &s->defaults->own : &s->svc.proxy);
	schema_copy(&node_service_schema, &merged, &s->svc);
	if (!merge(a, s, &d, &merged)) {
		schema_clear(&node_service_schema, &merged);
		schema_clear(&proxy_config_schema, &d.own);
		schema_clear(&defaults_response_schema, &d.central);
		return false;
	}
	agent_defaults_free(a, s);
	s->defaults = xcalloc(1, sizeof(*s->defaults));
	*s->defaults = d;
	limit_add(a->service_limit, agent_account(&o, s->owner), NULL,
	    weight_of_response(response));
	if (unchanged && was_inactive == agent_exposed_is_inactive(s) &&
	    schema_equal(&node_service_schema, &merged, &s->svc))
		schema_clear(&node_service_schema, &merged);
	else {
		agent_service_replace(a, s, &merged);
		agent_own_service(a, s);
		agent_service_touch(a, s);
	}
	return true;
}
