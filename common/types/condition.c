/*
 * The schemas of condition.h.
 */
#include "common/types/condition.h"

SCHEMA_DEFINE(condition, CONDITION_FIELDS)
SCHEMA_DEFINE(skipped_check, SKIPPED_CHECK)
SCHEMA_DEFINE(condition_report, CONDITION_REPORT)
SCHEMA_DEFINE(conditions_request, CONDITIONS_REQUEST)
