/*
 * The schemas of refused.h.
 */
#include "common/types/refused.h"

SCHEMA_DEFINE(refused_write, REFUSED_WRITE)
SCHEMA_DEFINE(refused_list, REFUSED_LIST)
