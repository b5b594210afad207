/*
 * The security table, its log entry and its snapshot records.
 *
 * Consul cannot restore a record of an unknown type, and would show a key to
 * its users.  A row is therefore saved as an index record whose name contains
 * the row.  Consul and disco 0.4 keep such records, never serve them, and
 * write them to their own snapshots.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_security.h"
#include "catalogd/server/store/store_snapshot.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"

#define TABLE_INDEX	"disco-security"
#define LEGACY_TICKETS	STORE_OWN_KEYS "ticket/"	/* the hash follows */

SCHEMA_DEFINE(security_row, SECURITY_ROW)
SCHEMA_DEFINE(security_op, SECURITY_OP)
SCHEMA_DEFINE(security_change, SECURITY_CHANGE)

struct security_node {
	RB_ENTRY(security_node)	 entry;
	struct security_row	 row;
};

static int
security_cmp(struct security_node *a, struct security_node *b)
{
	int	c = strcmp(str_or(a->row.kind, ""), str_or(b->row.kind, ""));

	return c != 0 ? c :
	    strcasecmp(str_or(a->row.name, ""), str_or(b->row.name, ""));
}

RB_GENERATE_INTERNAL(security_tree, security_node, entry, security_cmp,
    static __attribute__((unused)))

/* The tree macros do not accept a pointer to const. */
static struct security_tree *
tree_of(const struct store *s)
{
	return (struct security_tree *)(uintptr_t)&s->security;
}

/* Returns a borrowing row that serves only as a search key. */
static struct security_row
row_key(const char *kind, const char *name)
{
	return (struct security_row){
		.kind = (char *)(uintptr_t)kind, .name = (char *)(uintptr_t)name
	};
}

static struct security_node *
row_find(const struct store *s, const struct security_row *key)
{
	struct security_node	want = { .row = *key };

	return RB_FIND(security_tree, tree_of(s), &want);
}

static void
row_remove(struct store *s, struct security_node *n)
{
	if (n == NULL)
		return;
	RB_REMOVE(security_tree, &s->security, n);
	schema_clear(&security_row_schema, &n->row);
	free(n);
}

/* Stores a copy of the row. */
static void
row_put(struct store *s, const struct security_row *row, uint64_t index)
{
	struct security_node	*n = row_find(s, row);
	bool			 is_new = n == NULL;

	if (is_new)
		n = xcalloc(1, sizeof(*n));
	else
		schema_clear(&security_row_schema, &n->row);
	schema_copy(&security_row_schema, &n->row, row);
	n->row.index = index;
	if (is_new)
		RB_INSERT(security_tree, &s->security, n);
}

static bool
is_kind(const struct security_node *n, const char *kind)
{
	return strcmp(str_or(n->row.kind, ""), kind) == 0;
}

void
security_clear(struct store *s)
{
	while (!RB_EMPTY(&s->security))
		row_remove(s, RB_ROOT(&s->security));
}

/* ---- the tickets of 0.4 ---- */

struct legacy_walk {
	const struct store	*store;
	store_security_fn	*fn;
	void			*arg;
};

/* Returns a row that borrows from the key. */
static struct security_row
legacy_row(const struct dir_entry *e)
{
	struct security_row	row;

	row = row_key(SECURITY_TICKET, e->key + strlen(LEGACY_TICKETS));
	row.value = e->value;
	row.index = e->modify_index != 0 ? e->modify_index : 1;
	return row;
}

/* A row of the table hides a key for the same ticket. */
static bool
legacy_visit(const struct dir_entry *e, void *arg)
{
	const struct legacy_walk	*w = arg;
	struct security_row		 row = legacy_row(e);

	return row_find(w->store, &row) != NULL || w->fn(&row, w->arg);
}

static void
legacy_each(const struct store *s, store_security_fn *fn, void *arg)
{
	struct legacy_walk	w = { s, fn, arg };

	store_each_key(s, LEGACY_TICKETS, legacy_visit, &w);
}

static bool
legacy_move(const struct security_row *row, void *store)
{
	row_put(store, row, row->index);
	return true;
}

bool
store_has_legacy_tickets(const struct store *s)
{
	return trie_first(&s->keys, LEGACY_TICKETS) != NULL;
}

/* ---- writing ---- */

struct security_op *
security_change_add(struct security_change *c, const char *kind,
    const char *name, struct schema *schema, const void *value)
{
	struct security_op	*op = VEC_ADD(&c->ops);
	struct wbuf		 w;

	op->row.kind = xstrdup(kind);
	op->row.name = xstrdup(name);
	op->remove = value == NULL;
	if (value != NULL) {
		wb_init(&w, 0);
		schema_encode_lean(schema, value, &w);
		op->row.value = (struct bytes){ w.p, w.len, true };
	}
	return op;
}

void
store_entry_security(struct wbuf *w, const struct security_change *c)
{
	wb_u8(w, ENTRY_SECURITY);
	schema_encode_lean(&security_change_schema, c, w);
}

static bool
conditions_hold(const struct store *s, const struct security_op_vec *ops)
{
	for (size_t i = 0; i < ops->n; i++) {
		const struct security_op	*op = &ops->item[i];
		const struct security_node	*n = row_find(s, &op->row);

		if (op->cas && op->row.index != (n != NULL ? n->row.index : 0))
			return false;
	}
	return true;
}

void
apply_security(struct store *s, uint64_t index, struct security_change *c,
    struct store_answer *a, struct changes *ch)
{
	bool	ok;

	legacy_each(s, legacy_move, s);
	kv_delete_tree(s, index, LEGACY_TICKETS, ch);
	named_get(s, TABLE_INDEX)->value = index;
	changes_add(ch, WATCH_SECURITY, "");

	ok = conditions_hold(s, &c->ops);
	mp_bool(&a->body, ok);
	for (size_t i = 0; ok && i < c->ops.n; i++) {
		const struct security_op	*op = &c->ops.item[i];

		if (op->remove)
			row_remove(s, row_find(s, &op->row));
		else
			row_put(s, &op->row, index);
	}
	for (size_t i = 0; ok && i < c->events.n; i++)
		history_event(s, index, &c->events.item[i], ch);
}

void
store_security_carry_over(struct store *restored, const struct store *running)
{
	struct security_node	*n, *next;

	RB_FOREACH_SAFE(n, security_tree, &restored->security, next)
		if (is_kind(n, SECURITY_CLUSTER))
			row_remove(restored, n);
	RB_FOREACH(n, security_tree, tree_of(running))
		row_put(restored, &n->row, n->row.index);
	if (store_security_index(running) > store_security_index(restored))
		named_get(restored, TABLE_INDEX)->value =
		    store_security_index(running);
}

/* ---- reading ---- */

uint64_t
store_security_get(const struct store *s, const char *kind, const char *name,
    struct schema *schema, void *value)
{
	struct security_row		 row = row_key(kind, name);
	const struct security_node	*n = row_find(s, &row);
	const struct dir_entry		*e;
	char				*key;

	if (n != NULL)
		row = n->row;
	else if (strcmp(kind, SECURITY_TICKET) == 0) {
		xasprintf(&key, LEGACY_TICKETS "%s", str_or(name, ""));
		if ((e = store_key(s, key)) != NULL)
			row = legacy_row(e);
		free(key);
	}
	if (row.index != 0 && schema_decode_all(schema, row.value.p,
	    row.value.n, value, NULL) == 0)
		return row.index;
	memset(value, 0, schema->size);
	return 0;
}

void
store_each_security(const struct store *s, const char *kind,
    store_security_fn *fn, void *arg)
{
	struct security_node	 first = { .row = row_key(kind, "") }, *n;

	for (n = RB_NFIND(security_tree, tree_of(s), &first);
	    n != NULL && is_kind(n, kind);
	    n = RB_NEXT(security_tree, tree_of(s), n))
		if (!fn(&n->row, arg))
			return;
	if (strcmp(kind, SECURITY_TICKET) == 0)
		legacy_each(s, fn, arg);
}

uint64_t
store_security_index(const struct store *s)
{
	return named_value(s, TABLE_INDEX);
}

/* ---- snapshots ---- */

void
security_dump(const struct store *s, struct wbuf *out)
{
	struct security_node	*n;

	RB_FOREACH(n, security_tree, tree_of(s))
		snap_put_row(out, SECURITY_RECORD, &security_row_schema,
		    &n->row, n->row.index);
}

bool
security_restore(struct store *s, const char *hex, uint64_t index)
{
	struct security_row	row;

	if (!snap_get_row(hex, &security_row_schema, &row))
		return false;
	row_put(s, &row, index);
	schema_clear(&security_row_schema, &row);
	return true;
}
