/*
 * The schemas of the messages about a downgrade.
 */
#include <stddef.h>

#include "common/types/downgrade.h"

SCHEMA_DEFINE(downgrade_request, DOWNGRADE_REQUEST)
SCHEMA_DEFINE(downgrade_obstacle, DOWNGRADE_OBSTACLE)
SCHEMA_DEFINE(downgrade_plan, DOWNGRADE_PLAN)
