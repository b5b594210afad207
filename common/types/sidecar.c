/*
 * The schemas of sidecars.
 */
#include <stddef.h>

#include "common/types/sidecar.h"

SCHEMA_DEFINE(sidecar_instance, SIDECAR_INSTANCE)
SCHEMA_DEFINE(sidecar_rows, SIDECAR_ROWS)
SCHEMA_DEFINE(sidecar_upstream, SIDECAR_UPSTREAM)
SCHEMA_DEFINE(sidecar, SIDECAR)
SCHEMA_DEFINE(sidecar_ids, SIDECAR_IDS)
SCHEMA_DEFINE(sidecar_socket, SIDECAR_SOCKET)
SCHEMA_DEFINE(sidecar_status, SIDECAR_STATUS)
SCHEMA_DEFINE(proxy_status, PROXY_STATUS)

void
sidecar_instances_clear(struct sidecar_instance_vec *instances)
{
	struct sidecar_rows owner = { .rows = *instances };

	schema_clear(&sidecar_rows_schema, &owner);
	*instances = owner.rows;
}
