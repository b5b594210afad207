/*
 * The schemas of the messages about leases.
 */
#include <stddef.h>

#include "common/types/lease.h"

SCHEMA_DEFINE(lease, LEASE)
SCHEMA_DEFINE(lease_request, LEASE_REQUEST)
SCHEMA_DEFINE(lease_status, LEASE_STATUS)
