/*
 * Transactions: operations that are carried out in order, all of them or none.
 * Several operations are first tried in a small store that holds copies of all
 * rows on which their success depends.  Only if they succeed there are they
 * carried out here, where they then succeed, too.
 *
 * Results are copies, and a small request can ask for much: beyond
 * STORE_RESULTS_MAX no more are made.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_i.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/types/errors.h"

struct run {
	struct store		*s;
	uint64_t		 index;
	bool			 read_only;
	struct changes		*ch;
	struct txn_response	*out;
	bool			 trial;		/* nobody reads the results */
	bool			 preview;	/* index is a lower bound */
	bool			 imported;	/* from Consul's log */
	size_t			 results;	/* their bytes, */
	bool			 too_large;	/* and not all are there */
	char			*error;		/* of the current operation */
};

static void __attribute__((format(printf, 2, 3)))
fail(struct run *r, const char *fmt, ...)
{
	va_list ap;

	if (r->error != NULL)
		return;
	va_start(ap, fmt);
	xvasprintf(&r->error, fmt, ap);
	va_end(ap);
}

/* ---- results ---- */

/* The fields' names, and what they have beside key and value. */
#define KEY_FIELDS 128

static size_t
key_bytes(const struct dir_entry *e)
{
	return KEY_FIELDS + strlen(str_or(e->key, "")) + e->value.n;
}

static size_t
row_bytes(struct schema *s, const void *row)
{
	struct wbuf w;
	size_t n;

	wb_init(&w, 0);
	schema_encode(s, row, &w);
	n = w.len;
	wb_free(&w);
	return n;
}

/* A copy of the row, if the results have room for so many bytes more. */
static void *
copy(struct run *r, struct schema *s, const void *row, size_t bytes)
{
	void *out;

	if (bytes > STORE_RESULTS_MAX - r->results)
		r->too_large = true;
	if (r->too_large)
		return NULL;
	r->results += bytes;
	out = xcalloc(1, s->size);
	schema_copy(s, out, row);
	return out;
}

static void
result_key(struct run *r, const struct dir_entry *e, bool with_value)
{
	struct dir_entry *out, part = *e;

	if (!with_value)
		memset(&part.value, 0, sizeof(part.value));
	if (!r->trial && (out = copy(r, &dir_entry_schema, &part,
	    key_bytes(&part))) != NULL)
		((struct txn_result *)VEC_ADD(&r->out->results))->kv = out;
}

/* member: where txn_result has such a row. */
static void
result_row(struct run *r, struct schema *s, const void *row, size_t member)
{
	void *out;

	if (!r->trial && (out = copy(r, s, row, row_bytes(s, row))) != NULL)
		*(void **)((char *)VEC_ADD(&r->out->results) + member) = out;
}

static void
result_node(struct run *r, const struct node_row *n)
{
	result_row(r, &node_schema, &n->n, offsetof(struct txn_result, node));
}

static void
result_service(struct run *r, const struct service_row *svc)
{
	result_row(r, &node_service_schema, &svc->s,
	    offsetof(struct txn_result, service));
}

static void
result_check(struct run *r, const struct check_row *c)
{
	result_row(r, &health_check_schema, &c->c,
	    offsetof(struct txn_result, check));
}

/* ---- verbs ---- */

enum verb {
	V_SET, V_DELETE, V_DELETE_CAS, V_DELETE_TREE, V_CAS, V_LOCK, V_UNLOCK,
	V_GET, V_GET_TREE, V_CHECK_SESSION, V_CHECK_INDEX, V_CHECK_NOT_EXISTS,
	V_GET_OR_EMPTY, V_MAX
};
static const char *const verbs[V_MAX] = {
	"set", "delete", "delete-cas", "delete-tree", "cas", "lock", "unlock",
	"get", "get-tree", "check-session", "check-index", "check-not-exists",
	"get-or-empty"
};
#define VERB(v) (1u << (v))
#define VERBS_KV (VERB(V_MAX) - 1)
#define VERBS_ROW (VERB(V_GET) | VERB(V_SET) | VERB(V_CAS) |		\
	VERB(V_DELETE) | VERB(V_DELETE_CAS))
#define VERBS_READ (VERB(V_GET) | VERB(V_GET_TREE) |			\
	VERB(V_CHECK_SESSION) | VERB(V_CHECK_INDEX) |			\
	VERB(V_CHECK_NOT_EXISTS) | VERB(V_GET_OR_EMPTY))

static enum verb
verb_of(struct run *r, const char *what, const char *name, unsigned allowed)
{
	unsigned v;

	for (v = 0; v < V_MAX; v++)
		if (strcmp(verbs[v], str_or(name, "")) == 0)
			break;
	if (v == V_MAX || (allowed & VERB(v)) == 0) {
		fail(r, "unknown %s verb \"%s\"", what, str_or(name, ""));
		return V_MAX;
	}
	if (r->read_only && (VERBS_READ & VERB(v)) == 0) {
		fail(r, "verb \"%s\" writes in a transaction that reads",
		    verbs[v]);
		return V_MAX;
	}
	return (enum verb)v;
}

/* Returns the operation's verb, or V_MAX after it has failed the operation. */
static enum verb
op_verb(struct run *r, const struct txn_op *op)
{
	if (op->kv != NULL)
		return verb_of(r, "KV", op->kv->verb, VERBS_KV);
	if (op->node != NULL)
		return verb_of(r, "Node", op->node->verb, VERBS_ROW);
	if (op->service != NULL)
		return verb_of(r, "Service", op->service->verb, VERBS_ROW);
	if (op->check != NULL)
		return verb_of(r, "Check", op->check->verb, VERBS_ROW);
	if (op->session != NULL)
		return verb_of(r, "Session", op->session->verb, VERB(V_DELETE));
	fail(r, "no operation specified");
	return V_MAX;
}

enum txn_effect
store_txn_effect(const struct txn_op_vec *ops)
{
	enum txn_effect effect = TXN_READS;
	struct run r = { 0 };
	enum verb v;
	size_t i;

	for (i = 0; i < ops->n; i++) {
		if ((v = op_verb(&r, &ops->item[i])) == V_MAX) {
			free(r.error);
			return TXN_FAILS;
		}
		if ((VERBS_READ & VERB(v)) == 0)
			effect = TXN_WRITES;
	}
	return effect;
}

/* ---- keys ---- */

static bool
add_tree(const struct dir_entry *e, void *arg)
{
	struct run *r = arg;

	if (store_key_is_own(e->key, strlen(e->key)))
		return true;
	result_key(r, e, true);
	return !r->trial && !r->too_large;
}

/* get, get-or-empty and the check-* verbs, which leave out the value. */
static void
kv_look(struct run *r, enum verb v, const struct dir_entry *want)
{
	const struct kv_row *row = kv_find(r->s, want->key);
	const char *key = str_or(want->key, "");

	if (v == V_CHECK_NOT_EXISTS) {
		if (row != NULL)
			fail(r, "key \"%s\" exists", key);
		return;
	}
	if (row == NULL && v == V_GET_OR_EMPTY) {
		result_key(r, want, false);
		return;
	}
	if (row == NULL) {
		fail(r, v == V_GET ? "key \"%s\" doesn't exist" :
		    v == V_CHECK_SESSION ?
		    "failed to check session, key \"%s\" doesn't exist" :
		    "failed to check index, key \"%s\" doesn't exist", key);
		return;
	}
	if (v == V_CHECK_SESSION && strcmp(str_or(row->e.session, ""),
	    str_or(want->session, "")) != 0)
		fail(r, "failed session check for key \"%s\", current session "
		    "\"%s\" != \"%s\"", key, str_or(row->e.session, ""),
		    str_or(want->session, ""));
	else if (v == V_CHECK_INDEX &&
	    row->e.modify_index != want->modify_index)
		fail(r, "failed index check for key \"%s\", current modify "
		    "index %llu != %llu", key,
		    (unsigned long long)row->e.modify_index,
		    (unsigned long long)want->modify_index);
	else
		result_key(r, &row->e, v == V_GET || v == V_GET_OR_EMPTY);
}

static void
kv_write(struct run *r, enum verb v, const struct dir_entry *want)
{
	struct dir_entry e;
	const char *key = str_or(want->key, "");
	bool done = true;

	schema_copy(&dir_entry_schema, &e, want);
	if (v == V_SET)
		kv_set(r->s, r->index, &e, r->ch);
	else if (v == V_CAS)
		done = kv_cas(r->s, r->index, &e, r->ch);
	else if (v == V_LOCK)
		done = kv_lock(r->s, r->index, &e, &r->error, r->ch);
	else
		done = kv_unlock(r->s, r->index, &e, &r->error, r->ch);
	schema_clear(&dir_entry_schema, &e);
	if (done)
		result_key(r, &kv_find(r->s, key)->e, false);
	else
		fail(r, v == V_CAS ?
		    "failed to set key \"%s\", index is stale" : v == V_LOCK ?
		    "failed to lock key \"%s\", lock is already held" :
		    "failed to unlock key \"%s\", lock isn't held, or is held "
		    "by another session", key);
}

static void
op_kv(struct run *r, enum verb v, const struct txn_kv *op)
{
	const struct dir_entry *e = &op->entry;

	if (v != V_DELETE_TREE && v != V_GET_TREE && str_empty(e->key)) {
		fail(r, "Must provide key");
		return;
	}
	switch (v) {
	case V_SET:
	case V_CAS:
	case V_LOCK:
	case V_UNLOCK:
		kv_write(r, v, e);
		break;
	case V_DELETE:
		kv_delete(r->s, r->index, e->key, r->ch);
		break;
	case V_DELETE_CAS:
		if (!kv_delete_cas(r->s, r->index, e->key, e->modify_index,
		    r->ch))
			fail(r, "failed to delete key \"%s\", index is stale",
			    str_or(e->key, ""));
		break;
	case V_DELETE_TREE:
		kv_delete_tree(r->s, r->index, e->key, r->ch);
		break;
	case V_GET_TREE:
		store_each_key(r->s, e->key, add_tree, r);
		break;
	case V_GET:
	case V_CHECK_SESSION:
	case V_CHECK_INDEX:
	case V_CHECK_NOT_EXISTS:
	case V_GET_OR_EMPTY:
		kv_look(r, v, e);
		break;
	case V_MAX:
		break;
	}
}

/* ---- the catalog ---- */

/*
 * Registers by the rules of apply_register(), without the words that it puts in
 * front of errors.
 */
static void
put_registration(struct run *r, struct register_request *req)
{
	struct store_answer a;
	const char *text;
	size_t len;

	memset(&a, 0, sizeof(a));
	apply_register(r->s, r->index, req, &a, r->ch);
	if (a.error != NULL) {
		text = err_registration_reason(a.error, &len);
		fail(r, "%.*s", (int)len, text);
	}
	store_answer_clear(&a);
	schema_clear(&register_request_schema, req);
}

static struct node_row *
node_of(const struct run *r, const struct node *n)
{
	return !str_empty(n->id) ? node_find_id(r->s, n->id) :
	    node_find(r->s, n->node);
}

static void
node_set(struct run *r, const struct node *n)
{
	struct register_request req;
	struct node_row *row;

	memset(&req, 0, sizeof(req));
	req.datacenter = xstrdup(n->datacenter);
	req.id = xstrdup(n->id);
	req.node = xstrdup(n->node);
	req.address = xstrdup(n->address);
	strmap_copy(&req.tagged_addresses, &n->tagged_addresses);
	strmap_copy(&req.node_meta, &n->meta);
	req.locality = locality_dup(n->locality);
	put_registration(r, &req);
	if (r->error == NULL && (row = node_of(r, n)) != NULL)
		result_node(r, row);
}

/*
 * Has the row changed since the index `want` was read?  0: there was no row.
 * A preview does not know which index its own writes will have.  It assumes a
 * match, because otherwise the transaction fails and changes nothing.
 */
static bool
is_stale(const struct run *r, const void *row, uint64_t have, uint64_t want)
{
	if (r->preview && have == r->index && want >= have)
		return false;
	return want != (row != NULL ? have : 0);
}

/* Consul ignores the error of a node's or check's CAS whose index matches. */
static void
drop_cas_error(struct run *r, enum verb v)
{
	if (r->imported && v == V_CAS)
		str_set(&r->error, NULL);
}

static void
op_node(struct run *r, enum verb v, const struct txn_node *op)
{
	const char *name = str_or(op->node.node, "");
	struct node_row *row = node_find(r->s, name);
	bool stale;

	stale = is_stale(r, row, row != NULL ? row->n.modify_index : 0,
	    op->node.modify_index);
	if (v == V_GET) {
		if ((row = node_of(r, &op->node)) != NULL)
			result_node(r, row);
		else
			fail(r, TXN_NO_NODE, name);
	} else if (v == V_CAS && stale) {
		fail(r, "failed to set node \"%s\", index is stale", name);
	} else if (v == V_SET || v == V_CAS) {
		node_set(r, &op->node);
		drop_cas_error(r, v);
	} else if (v == V_DELETE_CAS && (row == NULL || stale)) {
		fail(r, "failed to delete node \"%s\", index is stale", name);
	} else if (row != NULL) {
		node_remove(r->s, r->index, row, r->ch);
	}
}

static void
service_set(struct run *r, const char *node, const struct node_service *s)
{
	struct register_request req;

	if (node_find(r->s, node) == NULL) {
		fail(r, "Missing node registration");
		return;
	}
	memset(&req, 0, sizeof(req));
	req.node = xstrdup(node);
	req.skip_node_update = true;
	req.service = xcalloc(1, sizeof(*req.service));
	schema_copy(&node_service_schema, req.service, s);
	put_registration(r, &req);
	if (r->error == NULL)
		result_service(r, service_find(node_find(r->s, node), s->id));
}

static void
op_service(struct run *r, enum verb v, const struct txn_service *op)
{
	const char *node = str_or(op->node, "");
	const char *id = str_or(op->service.id, "");
	struct node_row *n = node_find(r->s, node);
	struct service_row *row = n != NULL ? service_find(n, id) : NULL;
	bool stale;

	stale = is_stale(r, row, row != NULL ? row->s.modify_index : 0,
	    op->service.modify_index);
	if (v == V_GET) {
		if (row != NULL)
			result_service(r, row);
		else
			fail(r, TXN_NO_SERVICE, id, node);
	} else if (v == V_CAS && stale) {
		fail(r, "failed to set service \"%s\" on node \"%s\", index "
		    "is stale", id, node);
	} else if (v == V_SET || v == V_CAS) {
		service_set(r, node, &op->service);
	} else if (v == V_DELETE_CAS && (row == NULL || stale)) {
		fail(r, "failed to delete service \"%s\" on node \"%s\", index "
		    "is stale", id, node);
	} else if (row != NULL) {
		service_remove(r->s, r->index, row, r->ch);
	}
}

static void
check_set(struct run *r, const struct health_check *c)
{
	struct register_request req;
	struct check_row *row;
	struct node_row *n;

	if (node_find(r->s, c->node) == NULL) {
		fail(r, "Missing node registration");
		return;
	}
	memset(&req, 0, sizeof(req));
	req.node = xstrdup(c->node);
	req.skip_node_update = true;
	schema_copy(&health_check_schema, VEC_ADD(&req.checks), c);
	put_registration(r, &req);
	if (r->error != NULL || (n = node_find(r->s, c->node)) == NULL)
		return;
	if ((row = check_find(n, c->check_id)) != NULL)
		result_check(r, row);
}

static void
op_check(struct run *r, enum verb v, const struct txn_check *op)
{
	const char *node = str_or(op->check.node, "");
	const char *id = str_or(op->check.check_id, "");
	struct node_row *n = node_find(r->s, node);
	struct check_row *row = n != NULL ? check_find(n, id) : NULL;
	bool stale;

	stale = is_stale(r, row, row != NULL ? row->c.modify_index : 0,
	    op->check.modify_index);
	if (v == V_GET) {
		if (row != NULL)
			result_check(r, row);
		else
			fail(r, TXN_NO_CHECK, id, node);
	} else if (v == V_CAS && stale) {
		fail(r, "failed to set check \"%s\" on node \"%s\", index is "
		    "stale", id, node);
	} else if (v == V_SET || v == V_CAS) {
		check_set(r, &op->check);
		drop_cas_error(r, v);
	} else if (v == V_DELETE_CAS && (row == NULL || stale)) {
		fail(r, "failed to delete check \"%s\" on node \"%s\", index "
		    "is stale", id, node);
	} else if (row != NULL) {
		check_remove(r->s, r->index, row, r->ch);
	}
}

static void
op_session(struct run *r, const struct txn_session *op)
{
	struct session_row *row;

	if ((row = session_find(r->s, op->session.id)) != NULL)
		session_end(r->s, r->index, row, r->ch);
}

/* ---- one after another ---- */

static void
run_op(struct run *r, const struct txn_op *op)
{
	enum verb v = op_verb(r, op);

	if (v == V_MAX)
		return;
	if (op->kv != NULL)
		op_kv(r, v, op->kv);
	else if (op->node != NULL)
		op_node(r, v, op->node);
	else if (op->service != NULL)
		op_service(r, v, op->service);
	else if (op->check != NULL)
		op_check(r, v, op->check);
	else
		op_session(r, op->session);
}

/* False: at least one operation failed; the response then has errors alone. */
static bool
run_all(struct run *r, const struct txn_op_vec *ops)
{
	struct txn_error *e;
	size_t i;

	memset(r->out, 0, sizeof(*r->out));
	for (i = 0; i < ops->n; i++) {
		progress();
		run_op(r, &ops->item[i]);
		if (r->error == NULL)
			continue;
		e = VEC_ADD(&r->out->errors);
		e->op_index = (int64_t)i;
		e->what = r->error;
		r->error = NULL;
	}
	r->out->results.set = true;
	if (r->out->errors.n == 0 && !r->too_large)
		return true;
	for (i = 0; i < r->out->results.n; i++)
		schema_clear(&txn_result_schema, &r->out->results.item[i]);
	free(r->out->results.item);
	memset(&r->out->results, 0, sizeof(r->out->results));
	return r->out->errors.n == 0;
}

/* ---- entries, reading ---- */

static bool
rehearse(const struct store *s, uint64_t index, const struct txn_op_vec *ops,
    struct txn_response *out)
{
	struct changes ch;
	struct run r;
	bool ok;

	memset(&r, 0, sizeof(r));
	memset(&ch, 0, sizeof(ch));
	r.s = store_part(s, ops);
	r.index = index;
	r.trial = true;
	r.imported = s->import != NULL;
	r.ch = &ch;
	r.out = out;
	ok = run_all(&r, ops);
	changes_clear(&ch);
	store_free(r.s);
	return ok;
}

void
store_txn_errors(const struct store *s, const struct txn_op_vec *ops,
    struct txn_response *out)
{
	(void)rehearse(s, s->applied + 1, ops, out);
}

void
store_txn_preview(const struct store *s, const struct txn_op_vec *ops,
    store_txn_step_fn *fn, void *arg)
{
	struct changes ch = { 0 };
	struct run r = { .index = s->applied + 1, .trial = true,
	    .preview = true, .ch = &ch };
	size_t i;

	r.s = store_part(s, ops);
	for (i = 0; i < ops->n; i++) {
		if (fn(r.s, i, arg))
			run_op(&r, &ops->item[i]);
		free(r.error);
		r.error = NULL;
	}
	changes_clear(&ch);
	store_free(r.s);
}

void
apply_txn(struct store *s, uint64_t index, struct txn_request *req,
    struct store_answer *a, struct changes *ch)
{
	struct txn_response out;
	struct run r;

	/* A single operation is all or nothing by itself. */
	if (req->ops.n < 2 || rehearse(s, index, &req->ops, &out)) {
		if (req->ops.n >= 2)
			schema_clear(&txn_response_schema, &out);
		memset(&r, 0, sizeof(r));
		r.s = s;
		r.index = index;
		r.imported = s->import != NULL;
		r.ch = ch;
		r.out = &out;
		run_all(&r, &req->ops);
		/* store_txn_fits() was asked before; meanwhile keys came. */
		if (r.too_large)
			a->error = xstrdup("the transaction was committed, but "
			    "its results are too large to return");
	}
	a->refused = out.errors.n > 0;
	schema_encode(&txn_response_schema, &out, &a->body);
	schema_clear(&txn_response_schema, &out);
}

struct sum { size_t bytes; };

static bool
add_bytes(const struct dir_entry *e, void *arg)
{
	struct sum *sum = arg;

	sum->bytes += key_bytes(e);
	return sum->bytes <= STORE_RESULTS_MAX;
}

bool
store_txn_fits(const struct store *s, const struct txn_op_vec *ops)
{
	const struct dir_entry *e;
	struct sum sum = { 0 };
	const struct txn_kv *kv;
	size_t i;

	for (i = 0; i < ops->n && sum.bytes <= STORE_RESULTS_MAX; i++) {
		if ((kv = ops->item[i].kv) == NULL)
			continue;
		if (strcmp(str_or(kv->verb, ""), "get-tree") == 0)
			store_each_key(s, kv->entry.key, add_bytes, &sum);
		else if ((strcmp(str_or(kv->verb, ""), "get") == 0 ||
		    strcmp(str_or(kv->verb, ""), "get-or-empty") == 0) &&
		    (e = store_key(s, kv->entry.key)) != NULL)
			(void)add_bytes(e, &sum);
	}
	return sum.bytes <= STORE_RESULTS_MAX;
}

bool
store_txn_read(const struct store *s, struct txn_op_vec *ops,
    struct txn_response *out)
{
	struct changes ch;
	struct run r;

	memset(&ch, 0, sizeof(ch));
	memset(&r, 0, sizeof(r));
	r.s = (struct store *)(uintptr_t)s;	/* it only reads */
	r.read_only = true;
	r.ch = &ch;
	r.out = out;
	run_all(&r, ops);
	changes_clear(&ch);
	return !r.too_large;
}
