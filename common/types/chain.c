/*
 * The schemas of discovery chains.
 */
#include <stddef.h>

#include "common/types/chain.h"

SCHEMA_DEFINE(chain_overrides, CHAIN_OVERRIDES)
SCHEMA_DEFINE(chain_request, CHAIN_REQUEST)
SCHEMA_DEFINE(chain_resolver, CHAIN_RESOLVER)
SCHEMA_DEFINE(chain_route, CHAIN_ROUTE)
SCHEMA_DEFINE(chain_node, CHAIN_NODE)
SCHEMA_DEFINE(chain_target, CHAIN_TARGET)
SCHEMA_DEFINE(chain, CHAIN)
SCHEMA_DEFINE(chain_response, CHAIN_RESPONSE)
