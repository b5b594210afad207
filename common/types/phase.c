/*
 * The schemas of the messages about the security phase.
 */
#include <stddef.h>

#include "common/types/phase.h"

SCHEMA_DEFINE(phase_status, PHASE_STATUS)
SCHEMA_DEFINE(phase_set, PHASE_SET)
