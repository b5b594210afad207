/*
 * A small store for trying a transaction in: it has the rows on which the
 * success of its operations depends.  A small request can name large rows, so
 * the copies of nodes, services and checks are shallow.  An operation replaces
 * the contents of such a row as a whole, and never writes into them.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_i.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/types/names.h"

static struct node_row *
copy_node(struct store *to, const struct node_row *from)
{
	struct changes ch;
	struct node_row *row;
	struct node n;

	if (from == NULL)
		return NULL;
	if ((row = node_find(to, from->n.node)) != NULL)
		return row;
	memset(&ch, 0, sizeof(ch));
	n = from->n;
	row = node_put(to, n.modify_index, &n, &ch);
	row->borrowed = true;
	changes_clear(&ch);
	return row;
}

static void
copy_check_row(struct store *to, struct node_row *n,
    const struct check_row *from)
{
	struct changes ch = { 0 };
	struct health_check c;

	if (from == NULL || check_find(n, from->c.check_id) != NULL)
		return;
	c = from->c;
	check_put(to, c.modify_index, n, str_empty(c.service_id) ? NULL :
	    service_find(n, c.service_id), &c, &ch);
	check_find(n, from->c.check_id)->borrowed = true;
	changes_clear(&ch);
}

static void
copy_service(struct store *to, const struct node_row *from, const char *id)
{
	struct node_row *n = copy_node(to, from);
	struct service_row *svc;
	struct node_service s;
	struct changes ch;

	if (n == NULL || (svc = service_find(from, id)) == NULL ||
	    service_find(n, id) != NULL)
		return;
	memset(&ch, 0, sizeof(ch));
	s = svc->s;
	service_put(to, s.modify_index, n, &s, &ch)->borrowed = true;
	changes_clear(&ch);
}

static void
copy_check(struct store *to, const struct node_row *from, const char *id)
{
	struct node_row *n = copy_node(to, from);
	const struct check_row *c;

	if (n == NULL || (c = check_find(from, id)) == NULL)
		return;
	if (c->service != NULL)
		copy_service(to, from, c->c.service_id);
	copy_check_row(to, n, c);
}

static void
copy_check_of_copied_service(struct store *to, const struct node_row *from,
    const char *id)
{
	struct node_row *n = node_find(to, from->n.node);
	const struct check_row *c = check_find(from, id);

	if (n != NULL && c != NULL && c->service != NULL &&
	    service_find(n, c->c.service_id) != NULL)
		copy_check_row(to, n, c);
}

/* The removal of a service ends the sessions that depend on its checks. */
static void
copy_session_checks(struct store *to, const struct store *from,
    const struct session *x)
{
	const struct node_row *n = node_find(from, x->node);
	size_t i;

	if (n == NULL)
		return;
	for (i = 0; i < x->checks.n; i++)
		copy_check_of_copied_service(to, n, x->checks.item[i]);
	for (i = 0; i < x->node_checks.n; i++)
		copy_check_of_copied_service(to, n, x->node_checks.item[i]);
	for (i = 0; i < x->service_checks.n; i++)
		copy_check_of_copied_service(to, n,
		    x->service_checks.item[i].id);
}

static void
copy_session(struct store *to, const struct store *from, const char *id)
{
	const struct session_row *row;
	struct session x;

	if (str_empty(id) || session_find(to, id) != NULL ||
	    (row = session_find(from, id)) == NULL)
		return;
	copy_session_checks(to, from, &row->s);
	schema_copy(&session_schema, &x, &row->s);
	session_restore(to, &x);
}

struct copy {
	struct store		*to;
	const struct store	*from;
};

/*
 * A stored value only decides whether a write changes the key.  One byte more
 * than the longest value that is written is enough for that.
 */
static void
copy_key(struct copy *c, const struct dir_entry *e, size_t written)
{
	const struct kv_row *row = kv_find(c->to, e->key);
	struct dir_entry x, part = *e;

	if (part.value.n > written)
		part.value.n = written + 1;
	if (row != NULL && row->e.value.n >= part.value.n)
		return;
	schema_copy(&dir_entry_schema, &x, &part);
	kv_restore(c->to, &x);
	copy_session(c->to, c->from, e->session);
}

static void
copy_catalog(struct copy *c, const struct txn_op *op)
{
	struct node_row *n;

	if (op->kv != NULL)
		return;
	if (op->node != NULL) {
		n = node_find(c->from, op->node->node.node);
		copy_check(c->to, n, SERF_HEALTH);
		n = node_find_id(c->from, op->node->node.id);
		copy_check(c->to, n, SERF_HEALTH);
	} else if (op->service != NULL) {
		copy_service(c->to, node_find(c->from, op->service->node),
		    op->service->service.id);
	} else if (op->check != NULL) {
		n = node_find(c->from, op->check->check.node);
		copy_check(c->to, n, op->check->check.check_id);
		copy_service(c->to, n, op->check->check.service_id);
	}
}

/*
 * Whole trees are not copied: to read or delete one always succeeds, and those
 * of its keys that other operations name are copied for these.
 */
static void
copy_keys(struct copy *c, const struct txn_op *op)
{
	const struct dir_entry *e;

	if (op->session != NULL)
		copy_session(c->to, c->from, op->session->session.id);
	if (op->kv == NULL)
		return;
	copy_session(c->to, c->from, op->kv->entry.session);
	if ((e = store_key(c->from, op->kv->entry.key)) != NULL)
		copy_key(c, e, op->kv->entry.value.n);
}

/* A session is copied after its checks, because a critical one would end it. */
struct store *
store_part(const struct store *s, const struct txn_op_vec *ops)
{
	struct copy c;
	size_t i;

	c.to = store_new();
	c.to->no_terms = true;
	c.from = s;
	for (i = 0; i < ops->n; i++) {
		progress();
		copy_catalog(&c, &ops->item[i]);
	}
	for (i = 0; i < ops->n; i++) {
		progress();
		copy_keys(&c, &ops->item[i]);
	}
	session_link(c.to);
	return c.to;
}
