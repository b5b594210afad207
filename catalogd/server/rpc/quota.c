/*
 * The checks of the quotas in quota.h.  A row that exists can always be
 * updated, however many there are.
 */
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/quota.h"
#include "catalogd/store/store.h"
#include "catalogd/store/template.h"
#include "common/base/util.h"
#include "common/types/limits.h"

static bool
is_exempt(const struct reply *r)
{
	return r->acl == NULL || acl_is_manager(r->acl);
}

static bool
size_fits(const char *what, struct schema *s, const void *row, size_t most,
    struct reply *r)
{
	uint8_t usual[1024];
	struct wbuf w;
	size_t len;

	wb_init_in(&w, usual, sizeof(usual));
	schema_encode_lean(s, row, &w);
	len = w.len;
	wb_free(&w);
	if (len > most)
		reply_error(r, "the %s is too large: %zu bytes (limit: %zu)",
		    what, len, most);
	return len <= most;
}

/* Returns true if a node that has n rows of this kind can have another. */
static bool
node_has_room(const char *node, const char *what, size_t n, size_t most,
    struct reply *r)
{
	if (n >= most)
		reply_error(r, "node \"%s\" has too many %s (limit: %zu); "
		    "remove those that are no longer used", str_or(node, ""),
		    what, most);
	return n < most;
}

/* The same for a quota that is scaled and reported. */
static bool
node_in_quota(struct server *srv, enum quota_id id, const char *node,
    const char *what, size_t n, struct reply *r)
{
	return quota_has_room(srv, id, n) ||
	    node_has_room(node, what, n, quota_max(srv, id), r);
}

/* ---- the catalog ---- */

static bool
node_fits(const struct node *n, struct reply *r)
{
	return size_fits("node", &node_schema, n, QUOTA_CATALOG_BYTES, r);
}

static bool
service_fits(struct server *srv, const char *node,
    const struct node_service *s, struct reply *r)
{
	return size_fits("service", &node_service_schema, s,
	    QUOTA_CATALOG_BYTES, r) &&
	    (store_service(srv->store, node, s->id) != NULL ||
	    node_in_quota(srv, USE_NODE_SERVICES, node, "services",
	    store_node_services(srv->store, node), r));
}

static bool
check_fits(struct server *srv, const struct health_check *c,
    struct reply *r)
{
	return size_fits("check", &health_check_schema, c,
	    QUOTA_CATALOG_BYTES, r) &&
	    (store_check(srv->store, c->node, c->check_id) != NULL ||
	    node_in_quota(srv, USE_NODE_CHECKS, c->node, "checks",
	    store_node_checks(srv->store, c->node), r));
}

bool
quota_register(struct server *srv, const struct register_request *q,
    struct reply *r)
{
	const struct node n = { .node = q->node, .address = q->address,
	    .tagged_addresses = q->tagged_addresses, .meta = q->node_meta,
	    .locality = q->locality };

	if (is_exempt(r))
		return true;
	if (!node_fits(&n, r) ||
	    (q->service != NULL && !service_fits(srv, q->node, q->service, r)))
		return false;
	for (size_t i = 0; i < q->checks.n; i++)
		if (!check_fits(srv, &q->checks.item[i], r))
			return false;
	return true;
}

static bool
is_put(const char *verb)
{
	return strcmp(str_or(verb, ""), "set") == 0 ||
	    strcmp(str_or(verb, ""), "cas") == 0;
}

bool
quota_txn_op(struct server *srv, const struct txn_op *op, struct reply *r)
{
	if (is_exempt(r) || op->kv != NULL)
		return true;
	if (op->node != NULL)
		return !is_put(op->node->verb) || node_fits(&op->node->node, r);
	if (op->service != NULL)
		return !is_put(op->service->verb) || service_fits(srv,
		    op->service->node, &op->service->service, r);
	return op->check == NULL || !is_put(op->check->verb) ||
	    check_fits(srv, &op->check->check, r);
}

static bool
count_coordinate(const struct node *n, const char *segment,
    const struct coordinate *c, void *count)
{
	(void)n;
	(void)segment;
	(void)c;
	return ++*(size_t *)count < QUOTA_NODE_SEGMENTS;
}

bool
quota_coordinate(struct server *srv, const struct coordinate_update *q,
    struct reply *r)
{
	size_t n = 0;

	/* Agents use the default segment, so it always has room. */
	if (is_exempt(r) || str_empty(q->segment) ||
	    store_coordinate(srv->store, q->node, q->segment) != NULL)
		return true;
	store_each_coordinate(srv->store, str_or(q->node, ""), count_coordinate,
	    &n);
	return node_has_room(q->node, "coordinates", n, QUOTA_NODE_SEGMENTS, r);
}

/* ---- sessions and prepared queries ---- */

bool
quota_session(struct server *srv, const struct session *x, struct reply *r)
{
	return is_exempt(r) ||
	    (size_fits("session", &session_schema, x, QUOTA_SESSION_BYTES, r) &&
	    node_in_quota(srv, USE_NODE_SESSIONS, x->node, "sessions",
	    store_node_sessions(srv->store, x->node), r));
}

/* Returns true if the query counts toward the quota of its session. */
static bool
is_nameless(const struct prepared_query *q)
{
	return str_empty(q->name) && !template_is(q);
}

bool
quota_query(struct server *srv, const struct prepared_query *q,
    struct reply *r)
{
	const struct prepared_query *old = store_query(srv->store, q->id);

	if (is_exempt(r))
		return true;
	if (!size_fits("prepared query", &prepared_query_schema, q,
	    QUOTA_QUERY_BYTES, r))
		return false;
	if (old != NULL && is_nameless(old) &&
	    strcasecmp(str_or(old->session, ""), str_or(q->session, "")) == 0)
		return true;
	if (old == NULL &&
	    !quota_has_room(srv, USE_QUERIES, store_count_queries(srv->store)))
		reply_error(r, "there are too many prepared queries (limit: "
		    "%zu); delete those that are no longer used",
		    quota_max(srv, USE_QUERIES));
	else if (is_nameless(q) &&
	    store_session_queries(srv->store, q->session) >=
	    QUOTA_SESSION_QUERIES)
		reply_error(r, "the session has too many prepared queries "
		    "(limit: %d); delete those that are no longer used",
		    QUOTA_SESSION_QUERIES);
	return r->error == NULL;
}
