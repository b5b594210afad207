/*
 * The rights that depend on names in a request: what a registration changes, whose
 * key, session or query it is.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/authz_request.h"
#include "catalogd/server/rpc/query_resolve.h"
#include "catalogd/server/store/store_bound.h"
#include "common/codec/msgpack.h"
#include "common/model/definition.h"
#include "common/model/query_template.h"
#include "common/types/errors.h"
#include "common/types/intention.h"
#include "common/types/names.h"

/* ---- rows of the catalog ---- */

/*
 * These functions find the rows that a write creates, replaces or deletes in
 * the way that the store will, and require permission for each.  Registrations
 * and transactions share them.
 */

/* Returns the name under which the node is stored, or will be. */
static const char *
node_name(const struct store *st, const char *node)
{
	const struct node *n = store_node(st, node);

	return n != NULL ? n->node : node;
}

bool
authz_owns_node(const struct store *st, const struct acl *acl, const char *node)
{
	return acl_allows(acl, ACL_NODE, MAY_WRITE, node) &&
	    acl_allows(acl, ACL_NODE, MAY_WRITE, node_name(st, node));
}

static bool
may_on_node(const struct store *st, const struct acl *acl,
    enum acl_resource what, enum acl_access access, const char *node,
    struct reply *r)
{
	return may(acl, what, access, node, r) &&
	    may(acl, what, access, node_name(st, node), r);
}

bool
may_write_node(const struct store *st, const struct acl *acl, const char *node,
    struct reply *r)
{
	return may_on_node(st, acl, ACL_NODE, MAY_WRITE, node, r);
}

/*
 * The store removes any other node that has the ID.  That is reported as a
 * conflict, so that the agent of a renamed host retries until the leader has
 * renamed its node.
 */
static bool
may_put_node(const struct store *st, const struct acl *acl, const char *node,
    const char *id, struct reply *r)
{
	const struct node *holder = store_node_with_id(st, id);

	if (!may_write_node(st, acl, node, r))
		return false;
	if (holder == NULL ||
	    acl_allows(acl, ACL_NODE, MAY_WRITE, holder->node))
		return true;
	reply_error(r, "Node ID %s " ERR_ID_IN_USE " " SECRET_HIDDEN ", which "
	    "the token may not write; a cloned host needs a node ID of its own",
	    id);
	return lacks(ACL_NODE, MAY_WRITE, holder->node, r);
}

/* A service without an id is called by its name. */
static const char *
service_id(const struct node_service *s)
{
	return str_empty(s->id) ? str_or(s->service, "") : s->id;
}

/* With by_node, the node's owner agrees to the removal of the former row. */
static bool
may_put_service(const struct store *st, const struct acl *acl, const char *node,
    const struct node_service *s, bool by_node, struct reply *r)
{
	const struct node_service *old;

	if (!may(acl, ACL_SERVICE, MAY_WRITE, s->service, r) ||
	    (strcmp(str_or(s->kind, ""), "connect-proxy") == 0 &&
	    !may(acl, ACL_SERVICE, MAY_WRITE,
	    s->proxy.destination_service_name, r)))
		return false;
	/* Another service that has this id goes. */
	old = store_service(st, node, service_id(s));
	return old == NULL || by_node ||
	    may(acl, ACL_SERVICE, MAY_WRITE, old->service, r);
}

/* Permission for a node includes removing anything from it. */
static bool
may_remove_service(const struct store *st, const struct acl *acl,
    const char *node, const struct node_service *row, struct reply *r)
{
	return authz_owns_node(st, acl, node) ||
	    may(acl, ACL_SERVICE, MAY_WRITE, row->service, r);
}

/* The service name in a check can be out of date, so the instance decides. */
static bool
may_remove_check(const struct store *st, const struct acl *acl,
    const char *node, const struct health_check *row, struct reply *r)
{
	const struct node_service *s = NULL;

	if (!str_empty(row->service_id))
		s = store_service(st, node, row->service_id);
	return s != NULL ? may_remove_service(st, acl, node, s, r) :
	    may_write_node(st, acl, node, r);
}

/*
 * Returns true if c only sets an existing check of an instance to critical,
 * with any output.  The owner of the node may do that, as it may remove the
 * whole instance.  Another definition would let it have the check pass again.
 */
static bool
reports_failure(const struct health_check *old, const struct health_check *c)
{
	struct health_check kept = *c;	/* borrowed */

	if (old == NULL || strcmp(str_or(c->status, ""), HEALTH_CRITICAL) != 0)
		return false;
	kept.status = old->status;
	kept.output = old->output;
	kept.interval = old->interval;
	kept.timeout = old->timeout;
	/* The servers fill these in. */
	kept.node = old->node;
	kept.service_name = old->service_name;
	kept.service_tags = old->service_tags;
	kept.create_index = old->create_index;
	kept.modify_index = old->modify_index;
	return schema_equal(&health_check_schema, &kept, old);
}

/* Returns true if a service's check has an ID that the node needs itself. */
static bool
is_reserved_check(const char *id, const char *service_id)
{
	const char *owner = check_id_reserved_for(id);

	return owner != NULL && strcasecmp(owner, service_id) != 0;
}

/* with is the service that is registered together with the check, or NULL. */
static bool
may_put_check(const struct store *st, const struct acl *acl, const char *node,
    const struct node_service *with, const struct health_check *c,
    bool by_node, struct reply *r)
{
	const struct health_check *old;
	const struct node_service *s = with;
	const char *id = str_empty(c->check_id) ? c->name : c->check_id;

	old = store_check(st, node, id);
	if (old != NULL && !by_node && !may_remove_check(st, acl, node, old, r))
		return false;
	if (reports_failure(old, c) && authz_owns_node(st, acl, node))
		return true;
	/* The output of such a check shows the IDs of sessions. */
	if (check_is_for_session(c) &&
	    !may_on_node(st, acl, ACL_SESSION, MAY_READ, node, r))
		return false;
	if (str_empty(c->service_id))
		return may_write_node(st, acl, node, r);
	if (is_reserved_check(str_or(id, ""), c->service_id) &&
	    !may_write_node(st, acl, node, r))
		return false;
	if (s == NULL || strcasecmp(service_id(s), c->service_id) != 0)
		s = store_service(st, node, c->service_id);
	if (s != NULL)
		return may(acl, ACL_SERVICE, MAY_WRITE, s->service, r);
	reply_error(r, ERR_UNKNOWN_SERVICE " '%s' for check '%s'",
	    c->service_id, str_or(c->check_id, ""));
	return false;
}

/* ---- nodes, services, checks ---- */

static bool
judge_check(const struct store *st, const struct acl *acl,
    const struct register_request *q, const struct health_check *c,
    bool by_node, struct reply *r)
{
	if (!str_empty(c->node) && strcasecmp(c->node, str_or(q->node, "")) !=
	    0) {
		reply_error(r, "Node '%s' for check '%s' doesn't match "
		    "register request node '%s'", c->node,
		    str_or(c->check_id, ""), str_or(q->node, ""));
		return false;
	}
	return may_put_check(st, acl, q->node, q->service, c, by_node, r);
}

/*
 * Returns true if the request also carries a token that may write its node.  A
 * token that is not resolved yet counts at the agent's next attempt.
 */
static bool
has_node_token(struct server *srv, const struct register_request *q)
{
	const char *secret = q->cause.node_token, *why;
	const struct acl *acl;
	bool owns;

	if (str_empty(secret) || rights_too_busy(srv->rights, secret) ||
	    rights_find(srv->rights, secret, &acl, &why) != RIGHTS_KNOWN)
		return false;
	owns = authz_owns_node(srv->store, acl, q->node);
	acl_drop(acl);
	return owns;
}

bool
judge_register(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct register_request *q = req;
	const struct store *st = srv->store;
	bool by_node = has_node_token(srv, q);
	size_t i;

	if (q->service != NULL &&
	    !may_put_service(st, acl, q->node, q->service, by_node, r))
		return false;
	if (store_register_writes_node(st, q) &&
	    !may_put_node(st, acl, q->node, q->id, r))
		return false;
	if (q->check != NULL && !judge_check(st, acl, q, q->check, by_node, r))
		return false;
	for (i = 0; i < q->checks.n; i++)
		if (!judge_check(st, acl, q, &q->checks.item[i], by_node, r))
			return false;
	return true;
}

bool
judge_deregister(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct deregister_request *q = req;
	const struct store *st = srv->store;
	const struct node_service *s;
	const struct health_check *c;

	/* The owner of a node may also remove what no longer exists. */
	if (authz_owns_node(st, acl, q->node))
		return true;
	if (!str_empty(q->service_id)) {
		if ((s = store_service(st, q->node, q->service_id)) != NULL)
			return may_remove_service(st, acl, q->node, s, r);
		reply_error(r, ERR_UNKNOWN_SERVICE " '%s'", q->service_id);
		return false;
	}
	if (!str_empty(q->check_id)) {
		if ((c = store_check(st, q->node, q->check_id)) != NULL)
			return may_remove_check(st, acl, q->node, c, r);
		reply_error(r, ERR_UNKNOWN_CHECK " '%s'", q->check_id);
		return false;
	}
	return may_write_node(st, acl, q->node, r);
}

bool
judge_coordinate(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct coordinate_update *q = req;

	return may_write_node(srv->store, acl, q->node, r);
}

bool
judge_coordinate_node(struct server *srv, const struct acl *acl,
    const void *req, struct reply *r)
{
	const struct node_request *q = req;

	(void)srv;
	return may(acl, ACL_NODE, MAY_READ, q->node, r);
}

bool
may_connect(const struct reply *r, const struct service_request *q)
{
	return (!q->connect && !q->ingress) || r->acl == NULL ||
	    acl_allows(r->acl, ACL_SERVICE, MAY_READ, q->service_name);
}

/* ---- keys ---- */

bool
judge_key_op(const struct acl *acl, const char *op, const char *key,
    struct reply *r)
{
	/* What is read is left out of the answer. */
	if (strncmp(op, "get", 3) == 0)
		return true;
	if (strncmp(op, "check-", 6) == 0)
		return may(acl, ACL_KEY, MAY_READ, key, r);
	if (strcmp(op, "delete-tree") != 0)
		return may(acl, ACL_KEY, MAY_WRITE, key, r);
	return acl_allows_key_prefix(acl, str_or(key, "")) ||
	    lacks(ACL_KEY, MAY_WRITE, key, r);
}

bool
judge_kv(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct kvs_request *q = req;

	(void)srv;
	return judge_key_op(acl, str_or(q->op, ""), q->entry.key, r);
}

bool
judge_key(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct key_request *q = req;

	(void)srv;
	return may(acl, ACL_KEY, MAY_READ, q->key, r);
}

bool
may_list_keys(const struct server *srv, const struct acl *acl,
    const char *prefix, struct reply *r)
{
	return !srv->conf.acl.key_list ||
	    may(acl, ACL_KEY, MAY_LIST, prefix, r);
}

bool
judge_keys(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct key_request *q = req;

	return may_list_keys(srv, acl, q->key, r);
}

bool
judge_key_list(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct key_list_request *q = req;

	return may_list_keys(srv, acl, q->prefix, r);
}

/* ---- sessions ---- */

/* Rules apply only to a query with a name.  Others have only their ID. */
static bool
has_name(const struct prepared_query *q)
{
	return !str_empty(q->name) || template_is(q);
}

static bool
is_foreign_key(const struct dir_entry *e, const void *acl)
{
	return !acl_allows(acl, ACL_KEY, MAY_WRITE, e->key);
}

static bool
is_foreign_query(const struct prepared_query *q, const void *acl)
{
	return has_name(q) && !acl_allows(acl, ACL_QUERY, MAY_WRITE, q->name);
}

/*
 * The end of a session releases or deletes its keys, and deletes its queries.
 * Consul asks for no permission to write them.  Deleting keys needs it here, and
 * with strict isolation so does the rest.
 * Only the log names the key, because the caller may not be allowed to read it.
 */
static bool
may_end_session(const struct server *srv, const struct acl *acl,
    const struct session *x, struct reply *r)
{
	const struct store *st = srv->store;
	const struct prepared_query *q;
	const struct dir_entry *e;

	if (!may(acl, ACL_SESSION, MAY_WRITE, x->node, r))
		return false;
	if (!srv->conf.acl.strict && !str_equal(x->behavior, "delete"))
		return true;
	if ((e = store_find_held_key(st, x->id, is_foreign_key, acl)) != NULL) {
		reply_error(r, ERR_PERMISSION_DENIED ": the session holds a "
		    "key that the token may not write");
		return lacks(ACL_KEY, MAY_WRITE, e->key, r);
	}
	if (!srv->conf.acl.strict)
		return true;
	q = store_find_bound_query(st, x->id, is_foreign_query, acl);
	return q == NULL || lacks(ACL_QUERY, MAY_WRITE, q->name, r);
}

bool
judge_session(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct session_request *q = req;
	const struct session *x;
	struct id_error why;

	if (strcmp(str_or(q->op, ""), "destroy") != 0)
		return may_on_node(srv->store, acl, ACL_SESSION, MAY_WRITE,
		    q->session.node, r);
	/* A malformed id is refused for what it is. */
	if (str_empty(q->session.id) || store_id_error(q->session.id, &why) !=
	    NULL)
		return true;
	/* session_apply_write() writes nothing for an unknown session. */
	return (x = store_session(srv->store, q->session.id)) == NULL ||
	    may_end_session(srv, acl, x, r);
}

bool
judge_renew(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct session_id_request *q = req;
	const char *id = str_or(q->session_id, str_or(q->session, ""));
	const struct session *x;
	struct id_error why;

	if (store_id_error(id, &why) != NULL ||
	    (x = store_session(srv->store, id)) == NULL)
		return true;
	return may(acl, ACL_SESSION, MAY_WRITE, x->node, r);
}

/* ---- transactions ---- */

static bool
is_get(const char *verb)
{
	return strcmp(str_or(verb, ""), "get") == 0;
}

static bool
is_delete(const char *verb)
{
	return strcmp(str_or(verb, ""), "delete") == 0 ||
	    strcmp(str_or(verb, ""), "delete-cas") == 0;
}

/*
 * A get fails alike for a row that is hidden and for one that does not exist.
 * The texts are those of the store.
 */

static bool
judge_get_node(const struct store *st, const struct acl *acl,
    const struct node *want, struct reply *r)
{
	const struct node *row = str_empty(want->id) ?
	    store_node(st, want->node) : store_node_with_id(st, want->id);

	if (row != NULL && rows_may_see(acl, &node_schema, row))
		return true;
	reply_error(r, TXN_NO_NODE, str_or(want->node, ""));
	return false;
}

static bool
judge_get_service(const struct store *st, const struct acl *acl,
    const struct txn_service *op, struct reply *r)
{
	const struct node_service *row;

	row = store_service(st, op->node, op->service.id);
	if (row != NULL && rows_may_see(acl, &node_service_schema, row) &&
	    rows_may_see(acl, &node_schema, store_node(st, op->node)))
		return true;
	reply_error(r, TXN_NO_SERVICE, str_or(op->service.id, ""),
	    str_or(op->node, ""));
	return false;
}

static bool
judge_get_check(const struct store *st, const struct acl *acl,
    const struct health_check *want, struct reply *r)
{
	const struct health_check *row;

	row = store_check(st, want->node, want->check_id);
	if (row != NULL && rows_may_see(acl, &health_check_schema, row) &&
	    rows_may_see(acl, &node_schema, store_node(st, want->node)))
		return true;
	reply_error(r, TXN_NO_CHECK, str_or(want->check_id, ""),
	    str_or(want->node, ""));
	return false;
}

/*
 * Deleting a row that does not exist takes the permission for the name in the
 * request, so that every operation in the log was made with some permission.
 */

static bool
judge_txn_node(const struct store *st, const struct acl *acl,
    const struct txn_node *op, struct reply *r)
{
	if (is_get(op->verb))
		return judge_get_node(st, acl, &op->node, r);
	return is_delete(op->verb) ? may_write_node(st, acl, op->node.node, r) :
	    may_put_node(st, acl, op->node.node, op->node.id, r);
}

static bool
judge_txn_service(const struct store *st, const struct acl *acl,
    const struct txn_service *op, struct reply *r)
{
	const struct node_service *row;

	if (is_get(op->verb))
		return judge_get_service(st, acl, op, r);
	if (!is_delete(op->verb))
		return may_put_service(st, acl, op->node, &op->service, false,
		    r);
	if ((row = store_service(st, op->node, op->service.id)) != NULL)
		return may_remove_service(st, acl, op->node, row, r);
	return may(acl, ACL_SERVICE, MAY_WRITE, op->service.service, r);
}

static bool
judge_txn_check(const struct store *st, const struct acl *acl,
    const struct txn_check *op, struct reply *r)
{
	const struct health_check *c = &op->check, *row;

	if (is_get(op->verb))
		return judge_get_check(st, acl, c, r);
	if (!is_delete(op->verb))
		return may_put_check(st, acl, c->node, NULL, c, false, r);
	if ((row = store_check(st, c->node, c->check_id)) != NULL)
		return may_remove_check(st, acl, c->node, row, r);
	return str_empty(c->service_id) ? may_write_node(st, acl, c->node, r) :
	    may(acl, ACL_SERVICE, MAY_WRITE, c->service_name, r);
}

static bool
judge_txn_session(const struct server *srv, const struct acl *acl,
    const struct txn_session *op, struct reply *r)
{
	const struct session *row;

	row = store_session(srv->store, str_or(op->session.id, ""));
	return row != NULL ? may_end_session(srv, acl, row, r) :
	    may(acl, ACL_SESSION, MAY_WRITE, op->session.node, r);
}

bool
judge_txn_op(const struct server *srv, const struct store *st,
    const struct acl *acl, const struct txn_op *op, struct reply *r)
{
	if (op->kv != NULL && strcmp(str_or(op->kv->verb, ""), "get-tree") == 0)
		return may_list_keys(srv, acl, op->kv->entry.key, r);
	if (op->kv != NULL)
		return judge_key_op(acl, str_or(op->kv->verb, ""),
		    op->kv->entry.key, r);
	if (op->node != NULL)
		return judge_txn_node(st, acl, op->node, r);
	if (op->service != NULL)
		return judge_txn_service(st, acl, op->service, r);
	if (op->check != NULL)
		return judge_txn_check(st, acl, op->check, r);
	/* A preview lacks the keys and queries that no operation names. */
	return op->session == NULL ||
	    judge_txn_session(srv, acl, op->session, r);
}

/* ---- prepared queries ---- */

/* A query without a name belongs to its session. */
static bool
may_write_query(const struct store *st, const struct acl *acl,
    const struct prepared_query *q, struct reply *r)
{
	const struct session *x;

	if (has_name(q))
		return may(acl, ACL_QUERY, MAY_WRITE, q->name, r);
	/* The method refuses one that has no session either. */
	if (str_empty(q->session) || acl_is_manager(acl))
		return true;
	if ((x = store_session(st, q->session)) != NULL)
		return may(acl, ACL_SESSION, MAY_WRITE, x->node, r);
	reply_error(r, "invalid session \"%s\"", q->session);
	return false;
}

bool
judge_query(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct query_request *q = req;
	const struct prepared_query *old = NULL;
	struct id_error why;

	if (!may_write_query(srv->store, acl, &q->query, r))
		return false;
	if (strcmp(str_or(q->op, ""), "create") != 0 &&
	    store_id_error(str_or(q->query.id, ""), &why) == NULL)
		old = store_query(srv->store, q->query.id);
	return old == NULL || may_write_query(srv->store, acl, old, r);
}

/* Who knows the id of a query without a name may read it. */
bool
judge_query_get(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct query_id_request *q = req;
	const struct prepared_query *x;
	struct id_error why;

	if (store_id_error(str_or(q->query_id, ""), &why) != NULL ||
	    (x = store_query(srv->store, q->query_id)) == NULL)
		return true;
	return !has_name(x) || may(acl, ACL_QUERY, MAY_READ, x->name, r);
}

bool
judge_explain(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	struct prepared_query q;
	bool ok;

	/* One that is not there is said by the method. */
	if (!query_resolve(srv, req, &q, r))
		return false;
	ok = !has_name(&q) || may(acl, ACL_QUERY, MAY_READ, q.name, r);
	schema_clear(&prepared_query_schema, &q);
	return ok;
}

char *
secret_of_query(struct server *srv, const void *req)
{
	struct reply r = { 0 };
	struct prepared_query q;
	char *secret = NULL;

	if (query_resolve(srv, req, &q, &r)) {
		if (!str_empty(q.token))
			secret = xstrdup(q.token);
		schema_clear(&prepared_query_schema, &q);
	}
	free(r.error);
	return secret;
}

char *
secret_of_remote(struct server *srv, const void *req)
{
	const struct query_remote_request *q = req;

	(void)srv;
	return str_empty(q->query.token) ? NULL : xstrdup(q->query.token);
}

/* ---- events, intentions ---- */

bool
judge_report(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct history_report *q = req;

	if (str_empty(q->keyring))
		return may_write_node(srv->store, acl, q->node, r);
	return may(acl, ACL_KEYRING, MAY_WRITE, "", r);
}

/*
 * Returns true if the payload is a map in which every key "n" has the event's
 * name.  Receivers take the name from there.  This compares the raw bytes,
 * because decoders differ in how they treat repeated keys and NUL bytes.
 */
static bool
payload_has_name(const struct bytes *payload, const char *name)
{
	const uint8_t *p;
	struct rbuf r;
	size_t len, n;
	bool found = false;

	rb_init(&r, payload->p, payload->n);
	for (n = mp_get_map(&r); n > 0 && rb_ok(&r); n--) {
		p = mp_get_raw(&r, &len);
		if (len != 1 || *p != 'n') {
			mp_skip(&r);
			continue;
		}
		p = mp_get_raw(&r, &len);
		if (len != strlen(name) ||
		    (len > 0 && memcmp(p, name, len) != 0))
			return false;
		found = true;
	}
	return found && rb_done(&r);
}

bool
judge_event(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct event_fire_request *q = req;

	(void)srv;
	if (!may(acl, ACL_EVENT, MAY_WRITE, q->name, r))
		return false;
	if (q->payload.n == 0 ||
	    payload_has_name(&q->payload, str_or(q->name, "")))
		return true;
	reply_error(r, ERR_PERMISSION_DENIED ": the payload is not an event "
	    "with the name in the request");
	return false;
}

bool
judge_intention(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct intention_request *q = req;

	(void)srv;
	return q->check == NULL || may(acl, ACL_SERVICE, MAY_READ,
	    str_or(q->check->destination_name, ""), r);
}

bool
judge_intentions(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct intention_request *q = req;
	size_t i;

	(void)srv;
	for (i = 0; q->match != NULL && i < q->match->entries.n; i++)
		if (!may(acl, ACL_INTENTION, MAY_READ,
		    str_or(q->match->entries.item[i].name, ""), r))
			return false;
	return true;
}
