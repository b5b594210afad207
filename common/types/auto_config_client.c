/*
 * The tables of a client's auto_config.
 */
#include <stddef.h>

#include "common/types/auto_config_client.h"

SCHEMA_DEFINE(kept_root, KEPT_ROOT)
SCHEMA_DEFINE(kept_roots, KEPT_ROOTS)
SCHEMA_DEFINE(kept_cert, KEPT_CERT)
SCHEMA_DEFINE(kept_config, KEPT_CONFIG)
SCHEMA_DEFINE(auto_config_task, AUTO_CONFIG_TASK)
