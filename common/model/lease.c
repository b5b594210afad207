/*
 * Validation of leases and TTLs; see lease.h.
 */
#include <ctype.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/model/lease.h"
#include "common/model/service_ports.h"
#include "common/types/lease.h"

/* A new leader starts every TTL again, so a much longer one might never end. */
#define TTL_MAX_NS	(24 * NS_PER_S * 3600)
#define TTL_RANGE	" must be a duration from 1s to 24h, such as \"30s\""

#define NAME_BYTES	128
#define NAME_RULE	" must begin with a letter or digit, and have at " \
	"most 128 letters, digits and characters of \"-_.:\""

const char *
ttl_fault(int64_t ns)
{
	return ns < NS_PER_S || ns > TTL_MAX_NS ? "the TTL" TTL_RANGE : NULL;
}

/* A valid name is one element of a URL's path, and needs no escaping. */
static bool
name_is_valid(const char *name)
{
	if (!isalnum((unsigned char)name[0]) || strlen(name) > NAME_BYTES)
		return false;
	for (; *name != '\0'; name++)
		if (!isalnum((unsigned char)*name) &&
		    strchr("-_.:", *name) == NULL)
			return false;
	return true;
}

const char *
lease_name_fault(const struct lease *l)
{
	if (str_empty(l->name))
		return "the service's Name is missing";
	if (!name_is_valid(l->name))
		return "the service's Name" NAME_RULE;
	if (str_empty(l->id))
		return "the instance's ID is missing; give each instance of "
		    "the service its own";
	return name_is_valid(l->id) ? NULL : "the instance's ID" NAME_RULE;
}

const char *
lease_fault(const struct lease *l)
{
	const char	*fault = lease_name_fault(l);

	if (fault != NULL)
		return fault;
	if (str_empty(l->address))
		return "the Address is missing; a lease has no host whose "
		    "address it could use";
	if (!addr_is_ip(l->address) && !addr_is_host_name(l->address))
		return "the Address must be an IP address or a host name, "
		    "without a scheme or a port; put the port in Port";
	if (l->port < 0 || l->port > UINT16_MAX)
		return "the Port must be from 0 to 65535";
	if ((fault = service_ports_fault(l->port, &l->ports)) != NULL)
		return fault;
	if (l->deregister_after != 0 && ttl_fault(l->deregister_after) != NULL)
		return "DeregisterCriticalServiceAfter" TTL_RANGE;
	return ttl_fault(l->ttl);
}
