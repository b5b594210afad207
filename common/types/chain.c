/*
 * The schemas of discovery chains.
 */
#include <stddef.h>

#include "common/base/util.h"
#include "common/types/chain.h"

SCHEMA_DEFINE(chain_overrides, CHAIN_OVERRIDES)
SCHEMA_DEFINE(chain_request, CHAIN_REQUEST)
SCHEMA_DEFINE(chain_failover, CHAIN_FAILOVER)
SCHEMA_DEFINE(chain_resolver, CHAIN_RESOLVER)
SCHEMA_DEFINE(chain_route, CHAIN_ROUTE)
SCHEMA_DEFINE(chain_node, CHAIN_NODE)
SCHEMA_DEFINE(chain_target, CHAIN_TARGET)
SCHEMA_DEFINE(chain, CHAIN)
SCHEMA_DEFINE(chain_response, CHAIN_RESPONSE)

char *
chain_target_id(const struct chain_target *t, bool with_partition)
{
	char *id;

	xasprintf(&id, "%s%s%s.default.%s%s", str_or(t->subset, ""),
	    str_empty(t->subset) ? "" : ".", str_or(t->service, ""),
	    with_partition ? "default." : "", str_or(t->datacenter, ""));
	return id;
}
