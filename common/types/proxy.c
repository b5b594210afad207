/*
 * The tables of what a proxy's lists hold.
 */
#include <stddef.h>

#include "common/types/proxy.h"

SCHEMA_DEFINE(expose_path, EXPOSE_PATH)
SCHEMA_DEFINE(check_path, CHECK_PATH)
SCHEMA_DEFINE(upstream_gateway, UPSTREAM_GATEWAY)
SCHEMA_DEFINE(proxy_upstream, PROXY_UPSTREAM)
SCHEMA_DEFINE(defaults_upstream, DEFAULTS_UPSTREAM)
SCHEMA_DEFINE(defaults_response, DEFAULTS_RESPONSE)
