/*
 * Addresses of nodes and services in another datacenter (translate_addr.h), as
 * common/response/translate_addr.h chooses them.
 */
#include <string.h>

#include "apid/rpc/translate_addr.h"
#include "common/base/util.h"
#include "common/model/service_ports.h"
#include "common/response/translate_addr.h"

static bool
is_translated(const struct request *r, const char *dc)
{
	return r->apid->agent.translate_wan && !str_empty(dc) &&
	    strcmp(dc, r->apid->agent.datacenter) != 0;
}

void
far_node(const struct request *r, struct node *n)
{
	if (is_translated(r, n->datacenter))
		reach_show_node(&n->address, &n->tagged_addresses);
}

void
far_service(const struct request *r, const char *dc, struct node_service *s)
{
	if (!is_translated(r, dc))
		return;
	reach_show_service(&s->address, &s->port, &s->tagged_addresses);
	service_ports_set_default(&s->ports, s->port);
}

void
far_row(const struct request *r, struct service_node *n)
{
	if (!is_translated(r, n->datacenter))
		return;
	reach_show_node(&n->address, &n->tagged_addresses);
	reach_show_service(&n->service_address, &n->service_port,
	    &n->service_tagged_addresses);
	service_ports_set_default(&n->service_ports, n->service_port);
}

void
far_instance(const struct request *r, struct check_service_node *i)
{
	far_service(r, i->node.datacenter, &i->service);
	far_node(r, &i->node);
}

void
far_instances(const struct request *r, struct check_service_node_vec *v)
{
	size_t	i;

	for (i = 0; i < v->n; i++)
		far_instance(r, &v->item[i]);
}
