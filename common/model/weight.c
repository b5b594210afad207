/*
 * The weights of services and checks.  See weight.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "common/model/weight.h"
#include "common/types/agent.h"
#include "common/types/names.h"
#include "common/types/rpc.h"

#define STRING_HEADER	3	/* bytes that msgpack puts before a name or tag */
#define INDEXES		16	/* bytes by which the two Raft indexes can grow */

static size_t
units(size_t bytes, size_t unit)
{
	return (bytes + unit - 1) / unit;
}

static size_t
copied_bytes(const char *name, const struct strs *tags)
{
	size_t	n = STRING_HEADER + strlen(str_or(name, ""));

	for (size_t i = 0; i < tags->n; i++)
		n += STRING_HEADER + strlen(str_or(tags->item[i], ""));
	return n;
}

size_t
weight_of_service(const struct node_service *svc)
{
	struct node_service	bare = *svc;	/* borrowed */

	bare.create_index = bare.modify_index = 0;
	return units(INDEXES + schema_size(&node_service_schema, &bare),
	    WEIGHT_SERVICE_BYTES);
}

size_t
weight_of_check(const struct health_check *c, const struct node_service *svc,
    const struct check_def *def)
{
	struct health_check	bare = *c;	/* borrowed */
	size_t			n = INDEXES;

	n += svc != NULL ? copied_bytes(svc->service, &svc->tags) :
	    copied_bytes(c->service_name, &c->service_tags);
	bare.service_name = NULL;
	bare.service_tags = (struct strs){ 0 };
	bare.create_index = bare.modify_index = 0;
	/* All valid states weigh the same, so that a failure needs no room. */
	if (strlen(str_or(c->status, "")) < strlen(HEALTH_CRITICAL))
		bare.status = (char *)(uintptr_t)HEALTH_CRITICAL;
	n += schema_size(&health_check_schema, &bare);
	if (def != NULL)
		n += schema_size_lean(&check_def_schema, def);
	return units(n, WEIGHT_CHECK_BYTES);
}

size_t
weight_check_gain(const struct node_service *before,
    const struct node_service *after)
{
	return units(weight_gain(copied_bytes(before->service, &before->tags),
	    copied_bytes(after->service, &after->tags)), WEIGHT_CHECK_BYTES);
}
