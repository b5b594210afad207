/*
 * The tables of intentions.
 */
#include <stddef.h>

#include "common/types/intention.h"

SCHEMA_DEFINE(value_match, VALUE_MATCH)
SCHEMA_DEFINE(request_match, REQUEST_MATCH)
SCHEMA_DEFINE(http_permission, HTTP_PERMISSION)
SCHEMA_DEFINE(intention, INTENTION)
SCHEMA_DEFINE(indexed_intentions, INDEXED_INTENTIONS)
SCHEMA_DEFINE(intention_matches, INTENTION_MATCHES)
SCHEMA_DEFINE(intention_name, INTENTION_NAME)
SCHEMA_DEFINE(intention_match, INTENTION_MATCH)
SCHEMA_DEFINE(intention_check, INTENTION_CHECK)
SCHEMA_DEFINE(intention_request, INTENTION_REQUEST)
SCHEMA_DEFINE(intention_allowed, INTENTION_ALLOWED)
SCHEMA_DEFINE(intention_apply, INTENTION_APPLY)
