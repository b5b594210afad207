/*
 * The rules for a prepared query that do not depend on stored data.  Pure.
 */
#ifndef COMMON_MODEL_QUERY_VALIDATE_H
#define COMMON_MODEL_QUERY_VALIDATE_H

#include "common/types/kv_session.h"

/* What the API shows instead of a token that the caller may not see. */
#define QUERY_HIDDEN_TOKEN	"<hidden>"

/* Returns NULL, or an error in Consul's words, which the caller frees. */
char *query_validate(const struct prepared_query *);

#endif
