/*
 * Messages with which the first dnsd checks names: a user's request for its
 * verdict, and the list of this agent's services.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/catalogd.h"

#define OWN_NAMES_MS	2000	/* between two lists */

bool
catalogd_ask_dns(uint32_t id, const struct dns_name_request *q, void *arg)
{
	struct catalogd	*c = arg;

	if (c->dns[0] == NULL)
		return false;
	ipc_send_schema(c->dns[0], IMSG_DNS_EXPLAIN, id,
	    &dns_name_request_schema, q);
	return true;
}

void
catalogd_dns_verdict(struct catalogd *c, const struct imsg *m)
{
	struct dns_verdict	v;

	if (!imsg_read(m, &dns_verdict_schema, &v))
		return;
	agent_api_dns_verdict(c->api, m->id, &v, ev_now(c->ev));
	schema_clear(&dns_verdict_schema, &v);
}

uint64_t
catalogd_dns_run(struct catalogd *c, uint64_t now)
{
	struct dns_own_names	 m = { 0 };
	struct local_service	*s;
	char			*name;

	if (c->dns[0] == NULL || c->dns_own_gen == c->agent->service_gen)
		return UINT64_MAX;
	if (now < c->dns_own_due_ms)
		return c->dns_own_due_ms;
	c->dns_own_gen = c->agent->service_gen;
	c->dns_own_due_ms = now + OWN_NAMES_MS;
	RB_FOREACH(s, local_services, &c->agent->services) {
		if (s->deleted)
			continue;
		name = xmemdup_str(s->svc.service, strnlen(s->svc.service,
		    DNS_REQUEST_NAME_MAX));
		strs_add(&m.services, name);
		free(name);
	}
	ipc_send_schema(c->dns[0], IMSG_DNS_OWN, 0, &dns_own_names_schema, &m);
	schema_clear(&dns_own_names_schema, &m);
	return UINT64_MAX;
}
