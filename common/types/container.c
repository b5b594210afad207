/*
 * The schemas of the messages about containers.
 */
#include <stddef.h>

#include "common/types/container.h"

SCHEMA_DEFINE(container_service, CONTAINER_SERVICE)
SCHEMA_DEFINE(container_list, CONTAINER_LIST)
SCHEMA_DEFINE(container_run, CONTAINER_RUN)
