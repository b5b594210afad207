/*
 * The schemas of the responses about recent writes.
 */
#include "common/types/activity.h"

SCHEMA_DEFINE(writer_row, WRITER_ROW)
SCHEMA_DEFINE(writer_list, WRITER_LIST)
SCHEMA_DEFINE(key_age, KEY_AGE)
