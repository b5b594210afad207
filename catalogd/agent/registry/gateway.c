/*
 * The listeners of this agent's ingress gateways; see gateway.h.
 */
#include "catalogd/agent/registry/gateway.h"
#include "catalogd/agent/ports/ports.h"
#include "common/proxy/gateway.h"

struct claimer {
	struct ports	*table;
	const char	*id;
};

bool
agent_gateway_is_pending(const struct local_service *s)
{
	return service_is_gateway(&s->svc) &&
	    (s->defaults == NULL || s->defaults->central.ingress == NULL);
}

static const char *
refusal_at(const char *address, void *arg)
{
	const struct claimer *c = arg;

	return ports_gateway_refusal(c->table, c->id, address);
}

void *
agent_gateway_view(const struct local_service *s, struct ports *table,
    struct node_service *view)
{
	struct claimer c = { table, s->svc.id };

	if (!service_is_gateway(&s->svc) || agent_gateway_is_pending(s))
		return NULL;
	gateway_upstreams(&s->svc, s->defaults->central.ingress, refusal_at, &c,
	    &view->proxy.upstreams);
	return view->proxy.upstreams.p;
}
