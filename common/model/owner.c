/*
 * The owners of services, nodes and checks.  See owner.h.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/base/util.h"
#include "common/model/owner.h"
#include "common/model/sidecar_def.h"
#include "common/types/rpc.h"

const char *
owner_of_service(struct owner_name *o, const char *service)
{
	const char	*name = str_or(service, "");
	size_t		 len = strnlen(name, LIMITS_NAME_MAX);
	size_t		 suffix = strlen(SIDECAR_SUFFIX);

	if (len > suffix && strcmp(name + len - suffix, SIDECAR_SUFFIX) == 0)
		len -= suffix;
	(void)snprintf(o->text, sizeof(o->text), "service %.*s", (int)len,
	    name);
	return o->text;
}

/* The rows of one node can spell its name in different cases. */
const char *
owner_of_node(struct owner_name *o, const char *node)
{
	(void)snprintf(o->text, sizeof(o->text), "node %.*s", LIMITS_NAME_MAX,
	    str_or(node, ""));
	for (char *p = o->text; *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	return o->text;
}

/* Without a service ID, the service's name is whatever the caller has sent. */
const char *
owner_of_check(struct owner_name *o, const struct health_check *c)
{
	return str_empty(c->service_id) ? owner_of_node(o, c->node) :
	    owner_of_service(o, c->service_name);
}
