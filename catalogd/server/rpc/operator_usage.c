/*
 * Operator.Usage, which Consul's clients call for /v1/operator/usage.
 */
#include <sys/param.h>

#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "common/model/usage.h"

#define INDEXED_USAGE(F, T)						\
	F(T, MAP, service_usage, usage, "Usage", 0, NULL)		\
	QUERY_META(F, T)
SCHEMA_DECLARE(indexed_usage, INDEXED_USAGE)
SCHEMA_DEFINE(indexed_usage, INDEXED_USAGE)

static void
operator_usage_depends(struct server *srv, const void *req, struct depends *d)
{
	const struct store_index	*ix = store_index(srv->store);

	(void)req;
	d->index = MAX(ix->nodes, ix->services);
	depends_on(d, WATCH_SERVICES, "");
	depends_on(d, WATCH_NODES, "");
}

static bool
count_instance(const struct node *n, const struct node_service *s, void *count)
{
	(void)n;
	usage_count_add(count, s);
	return true;
}

static void
operator_usage_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct usage_request	*req = arg;
	struct usage_count		 count = { 0 };
	struct service_usage_pair	 own = { .key = srv->agent.datacenter };
	struct indexed_usage		 a = { .usage = { &own, 1, true } };

	if (req->global) {
		reply_error(r, "disco's servers report the usage of one "
		    "datacenter at a time; ask each one, or ask a disco agent");
		return;
	}
	store_each_service(srv->store, NULL, NULL, count_instance, &count);
	usage_count_finish(&count, store_count_nodes(srv->store), &own.val);
	META_PUT(&a, meta);
	reply_schema(r, &indexed_usage_schema, &a);
}

READ_METHOD(operator_usage)
