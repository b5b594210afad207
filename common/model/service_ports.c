/*
 * Validation and defaults of the named ports of a service; see service_ports.h.
 */
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/model/service_ports.h"
#include "common/schema/walk.h"

static bool
name_is_valid(const char *name)
{
	if (str_empty(name) || strlen(name) > SERVICE_PORT_NAME_MAX)
		return false;
	while (isalnum((unsigned char)*name) || *name == '-' || *name == '_')
		name++;
	return *name == '\0';
}

/* The ports before this one are valid. */
static const char *
port_fault(const struct service_port *first, const struct service_port *p)
{
	if (!name_is_valid(p->name))
		return "each of the ports needs a name of 1 to 63 letters, "
		    "digits, hyphens and underscores";
	if (p->port < 1 || p->port > UINT16_MAX)
		return "each of the ports needs a number from 1 to 65535";
	for (; first < p; first++)
		if (strcasecmp(first->name, p->name) == 0)
			return "two of the ports have the same name";
	return NULL;
}

const char *
service_ports_fault(int64_t port, const struct service_port_vec *ports)
{
	const char	*fault;
	size_t		 defaults = 0;

	if (ports->n == 0)
		return NULL;
	if (ports->n > SERVICE_PORTS_MAX)
		return "a service can have at most 128 ports";
	for (size_t i = 0; i < ports->n; i++) {
		if ((fault = port_fault(ports->item, &ports->item[i])) != NULL)
			return fault;
		defaults += ports->item[i].is_default;
	}
	if (defaults != 1)
		return "exactly one of the ports must be the default";
	if (port != 0 && port != service_ports_default(0, ports))
		return "the port differs from the default among the ports; "
		    "remove the port";
	return NULL;
}

int64_t
service_ports_default(int64_t port, const struct service_port_vec *ports)
{
	for (size_t i = 0; i < ports->n && port == 0; i++)
		if (ports->item[i].is_default)
			port = ports->item[i].port;
	return port;
}

void
service_ports_normalize(int64_t *port, struct service_port_vec *ports)
{
	*port = service_ports_default(*port, ports);
	if (ports->n == 0)
		value_clear(K_LIST, &service_port_schema, ports);
}

void
service_ports_set_default(struct service_port_vec *ports, int64_t port)
{
	for (size_t i = 0; i < ports->n && port != 0; i++)
		if (ports->item[i].is_default)
			ports->item[i].port = port;
}

void
service_ports_assign(struct service_port_vec *dst,
    const struct service_port_vec *src)
{
	value_clear(K_LIST, &service_port_schema, dst);
	for (size_t i = 0; i < src->n; i++)
		schema_copy(&service_port_schema, VEC_ADD(dst), &src->item[i]);
}
