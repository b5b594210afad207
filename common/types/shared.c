/*
 * The schemas of the messages about shared instances.
 */
#include <stddef.h>

#include "common/types/shared.h"

SCHEMA_DEFINE(shared_request, SHARED_REQUEST)
SCHEMA_DEFINE(shared_query, SHARED_QUERY)
SCHEMA_DEFINE(shared_response, SHARED_RESPONSE)
SCHEMA_DEFINE(shared_result, SHARED_RESULT)
SCHEMA_DEFINE(shared_report, SHARED_REPORT)
