/*
 * The checks of the quotas in quota.h.  A row that exists can always be
 * updated, however many there are, unless it grows.
 */
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/quota.h"
#include "catalogd/server/store/store.h"
#include "catalogd/server/store/store_shared.h"
#include "common/base/util.h"
#include "common/model/owner.h"
#include "common/model/query_template.h"
#include "common/model/weight.h"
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
	size_t len = schema_size_lean(s, row);

	if (len > most)
		reply_error(r, "the %s is too large: %zu bytes (limit: %zu)",
		    what, len, most);
	return len <= most;
}

/* Returns false. */
static bool
node_is_full(const char *node, const char *what, size_t most, struct reply *r)
{
	reply_error(r, "node \"%s\" has too many %s (limit: %zu); remove those "
	    "that are no longer used", str_or(node, ""), what, most);
	return false;
}

/* ---- the catalog ---- */

/* A write to the rows of one node. */
struct catalog_write {
	struct server		*srv;
	const struct store	*store;		/* has the rows it replaces */
	struct reply		*reply;
	struct quota_copies	*copies;
	const char		*node;
	bool			 external;	/* the node, after the write */
};

static struct catalog_write
write_to(struct server *srv, const struct store *store, const char *node,
    struct quota_copies *copies, struct reply *r)
{
	return (struct catalog_write){ srv, store, r, copies, node,
	    store_use_is_external(store_node(store, node)) };
}

static bool
external_fits(const struct catalog_write *w, const char *owner, size_t before,
    size_t after)
{
	if (after <= before || quota_reserve(w->srv, USE_EXTERNAL_BYTES,
	    STORE_USE_EXTERNAL, NULL, owner, after - before))
		return true;
	reply_error(w->reply, "the external nodes and their checks are too "
	    "large in total (limit: %zu bytes); remove or shorten some",
	    quota_max(w->srv, USE_EXTERNAL_BYTES));
	return false;
}

static bool
check_turns_external(const struct node *n, const struct health_check *c,
    void *write)
{
	struct owner_name o;

	(void)n;
	return external_fits(write, owner_of_check(&o, c), 0,
	    store_use_check_bytes(c));
}

static bool
node_fits(struct catalog_write *w, const struct node *n)
{
	struct owner_name o;
	size_t before = 0;

	if (!size_fits("node", &node_schema, n, QUOTA_CATALOG_BYTES, w->reply))
		return false;
	if (w->external)
		before = store_use_node_bytes(store_node(w->store, w->node));
	if (!(w->external = store_use_is_external(n)))
		return true;
	if (before == 0)
		store_each_check(w->srv->store, str_or(w->node, ""),
		    check_turns_external, w);
	return w->reply->error == NULL && external_fits(w,
	    owner_of_node(&o, w->node), before, store_use_node_bytes(n));
}

/* Reserves room for a row's gain in weight in a quota of its node. */
static bool
gain_fits(const struct catalog_write *w, enum store_use_kind kind,
    const char *owner, size_t gain)
{
	bool services = kind == STORE_USE_SERVICES;
	enum quota_id id = services ? USE_NODE_SERVICES : USE_NODE_CHECKS;

	if (gain == 0 || quota_reserve(w->srv, id, kind, w->node, owner, gain))
		return true;
	reply_error(w->reply, "node \"%s\" has too many %s (limit: %zu); a large "
	    "one counts as several; remove those that are no longer used",
	    str_or(w->node, ""), services ? "services" : "checks",
	    quota_max(w->srv, id));
	return false;
}

static bool
service_fits(const struct catalog_write *w, const struct node_service *s)
{
	const struct node_service *old = store_service(w->store, w->node, s->id);
	struct owner_name o, former;

	/* A row that changes its owner is new to that owner. */
	if (old != NULL && strcmp(owner_of_service(&former, old->service),
	    owner_of_service(&o, s->service)) != 0)
		old = NULL;
	return size_fits("service", &node_service_schema, s,
	    QUOTA_CATALOG_BYTES, w->reply) &&
	    gain_fits(w, STORE_USE_SERVICES, owner_of_service(&o, s->service),
	    weight_gain(old == NULL ? 0 : weight_of_service(old),
	    weight_of_service(s)));
}

/* with is a service that the same request registers, or NULL. */
static const struct node_service *
service_of(const struct catalog_write *w, const struct health_check *c,
    const struct node_service *with)
{
	if (with != NULL &&
	    strcasecmp(str_or(with->id, ""), str_or(c->service_id, "")) == 0)
		return with;
	return store_service(w->store, w->node, c->service_id);
}

/* Returns a borrowed copy of a stored check, with any hidden definition. */
static struct health_check
whole_check(const struct store *store, const struct health_check *c)
{
	const struct shared_check *shared;
	struct health_check whole = *c;

	shared = store_shared_check(store, c->check_id);
	if (shared != NULL && shared->row == c)
		whole.definition = shared->definition;
	return whole;
}

/* s is the check's service, or NULL. */
static bool
check_has_room(const struct catalog_write *w, const struct health_check *c,
    const struct node_service *s)
{
	const struct health_check *old;
	struct health_check stored = *c, before;
	struct owner_name o, former;

	if (is_exempt(w->reply))
		return true;
	/* The store copies these into the check. */
	if (s != NULL) {
		stored.service_name = s->service;
		stored.service_tags = s->tags;
	}
	(void)owner_of_check(&o, &stored);
	old = store_check(w->store, w->node, c->check_id);
	if (old != NULL && strcmp(owner_of_check(&former, old), o.text) != 0)
		old = NULL;
	if (old != NULL) {
		before = whole_check(w->store, old);
		old = &before;
	}
	if (!gain_fits(w, STORE_USE_CHECKS, o.text,
	    weight_gain(old == NULL ? 0 : weight_of_check(old, NULL, NULL),
	    weight_of_check(&stored, NULL, NULL))))
		return false;
	return !w->external || external_fits(w, o.text, old == NULL ? 0 :
	    store_use_check_bytes(old), store_use_check_bytes(&stored));
}

/* The copies of a refused check do not count against the checks after it. */
static bool
check_size_fits(const struct catalog_write *w, const struct health_check *c,
    const struct node_service *s)
{
	if (s != NULL && !tag_copies_add(w->copies, &s->tags, 1)) {
		reply_error(w->reply, TAG_COPIES_ERROR);
		return false;
	}
	return is_exempt(w->reply) || size_fits("check", &health_check_schema,
	    c, QUOTA_CATALOG_BYTES, w->reply);
}

/* An agent's new status must arrive, even if there is no room for its output. */
static bool
result_has_room(const struct catalog_write *w, struct health_check *c,
    const struct node_service *s)
{
	const struct health_check *old;

	if (check_has_room(w, c, s))
		return true;
	old = store_check(w->store, w->node, c->check_id);
	if (old == NULL || w->external ||
	    strcmp(str_or(old->status, ""), str_or(c->status, "")) == 0)
		return false;
	str_set(&w->reply->error, NULL);
	str_set(&c->output, NULL);
	return check_has_room(w, c, s);
}

bool
quota_register(struct server *srv, struct register_request *q, struct reply *r)
{
	const struct node n = { .id = q->id, .node = q->node,
	    .address = q->address, .datacenter = q->datacenter,
	    .tagged_addresses = q->tagged_addresses, .meta = q->node_meta,
	    .locality = q->locality };
	const struct node_service *s;
	struct quota_copies copies = { 0 };
	struct catalog_write w;

	w = write_to(srv, srv->store, q->node, &copies, r);
	if (!is_exempt(r) &&
	    ((store_register_writes_node(srv->store, q) && !node_fits(&w, &n)) ||
	    (q->service != NULL && !service_fits(&w, q->service))))
		return false;
	for (size_t i = 0; i < q->checks.n; i++) {
		s = service_of(&w, &q->checks.item[i], q->service);
		if (!check_size_fits(&w, &q->checks.item[i], s) ||
		    !result_has_room(&w, &q->checks.item[i], s))
			return false;
	}
	return true;
}

bool
quota_output(struct server *srv, const struct acl *acl,
    const struct health_check *c, char *output)
{
	struct reply r = { .acl = acl };
	struct catalog_write w = write_to(srv, srv->store, c->node, NULL, &r);
	struct health_check next = whole_check(srv->store, c);
	bool fits;

	next.output = output;
	fits = check_has_room(&w, &next, NULL);
	reply_clear(&r);
	return fits;
}

static bool
is_put(const char *verb)
{
	return strcmp(str_or(verb, ""), "set") == 0 ||
	    strcmp(str_or(verb, ""), "cas") == 0;
}

bool
quota_txn_op(struct server *srv, const struct store *store,
    const struct txn_op *op, struct quota_copies *copies, struct reply *r)
{
	const struct node_service *s;
	struct catalog_write w;

	if (op->kv != NULL ||
	    (is_exempt(r) && (op->node != NULL || op->service != NULL)))
		return true;
	if (op->node != NULL) {
		w = write_to(srv, store, op->node->node.node, copies, r);
		return !is_put(op->node->verb) ||
		    node_fits(&w, &op->node->node);
	}
	if (op->service != NULL) {
		w = write_to(srv, store, op->service->node, copies, r);
		return !is_put(op->service->verb) ||
		    service_fits(&w, &op->service->service);
	}
	if (op->check == NULL || !is_put(op->check->verb))
		return true;
	w = write_to(srv, store, op->check->check.node, copies, r);
	s = service_of(&w, &op->check->check, NULL);
	return check_size_fits(&w, &op->check->check, s) &&
	    check_has_room(&w, &op->check->check, s);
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
	return n < QUOTA_NODE_SEGMENTS ||
	    node_is_full(q->node, "coordinates", QUOTA_NODE_SEGMENTS, r);
}

/* ---- sessions and prepared queries ---- */

bool
quota_session(struct server *srv, const struct session *x, struct reply *r)
{
	struct owner_name o;

	if (is_exempt(r))
		return true;
	if (!size_fits("session", &session_schema, x, QUOTA_SESSION_BYTES, r))
		return false;
	return quota_reserve(srv, USE_NODE_SESSIONS, STORE_USE_SESSIONS, x->node,
	    store_use_session_owner(x, &o), store_use_session_weight(x)) ||
	    node_is_full(x->node, "sessions", quota_max(srv, USE_NODE_SESSIONS),
	    r);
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
	struct owner_name o;

	if (is_exempt(r))
		return true;
	if (!size_fits("prepared query", &prepared_query_schema, q,
	    QUOTA_QUERY_BYTES, r))
		return false;
	if (old != NULL && is_nameless(old) &&
	    strcasecmp(str_or(old->session, ""), str_or(q->session, "")) == 0)
		return true;
	if (old == NULL && !quota_reserve(srv, USE_QUERIES, STORE_USE_QUERIES,
	    NULL, store_use_query_owner(srv->store, q, &o), 1))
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
