/*
 * A query's conditions on the tags and the node metadata of instances.
 */
#ifndef COMMON_RESPONSE_INSTANCE_MATCH_H
#define COMMON_RESPONSE_INSTANCE_MATCH_H

#include "common/types/rpc.h"

/* Returns true if the node's metadata has every pair in filters. */
bool node_meta_matches(const struct node *, const struct strmap *filters);
/* Returns true if the tags satisfy the request's tag filter. */
bool tags_match(const struct strs *tags, const struct service_request *);

#endif
