/*
 * Lookup of the prepared query that a request names.  Authorization, execution
 * and failover all start with it.
 */
#include <stdlib.h>

#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/query_resolve.h"
#include "common/model/query_template.h"
#include "common/query/scope.h"
#include "common/types/errors.h"

bool
query_resolve(const struct server *srv, const struct query_execute_request *req,
    struct prepared_query *q, struct reply *r)
{
	const char *foreign;
	char *error = NULL;
	int rc;

	rc = store_query_resolve(srv->store, req->query, req->agent.segment, q,
	    &error);
	if (rc == 0)
		reply_error(r, ERR_QUERY_NOT_FOUND);
	else if (rc == -1)
		reply_error(r, "%s", error);
	free(error);
	if (rc != 1)
		return false;
	/* A query from Consul's state may ask for the instances of a peer. */
	foreign = scope_find(q->service.unknown.p, q->service.unknown.n,
	    SCOPE_LOOKUP);
	if (foreign != NULL) {
		reply_error(r, "%s", foreign);
		schema_clear(&prepared_query_schema, q);
	}
	return foreign == NULL;
}
