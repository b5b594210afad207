/*
 * Keys: writing (rpc.md 8.4) and reading them.  A deleted key leaves a
 * tombstone, so that the index of the prefixes above it does not go back.
 * Tombstones are removed by an entry of the log.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_i.h"
#include "common/base/progress.h"
#include "common/codec/msgpack.h"
#include "common/base/util.h"

#define KV_ROW(l) ((struct kv_row *)(void *)((char *)(l) - \
	offsetof(struct kv_row, leaf)))
#define TIDY_ROWS 10000	/* are freed in some milliseconds */
#define TOMB_ROW(l) ((struct tomb_row *)(void *)((char *)(l) - \
	offsetof(struct tomb_row, leaf)))

static uint64_t
max64(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

struct kv_row *
kv_find(const struct store *s, const char *key)
{
	struct trie_leaf *l;

	l = trie_find(&s->keys, str_or(key, ""));
	return l != NULL ? KV_ROW(l) : NULL;
}

/* ---- tombstones ---- */

static struct tomb_row *
tomb_get(struct store *s, const char *key, uint64_t index)
{
	struct tomb_row *t;
	struct trie_leaf *l;
	size_t n;

	if ((l = trie_find(&s->tombs, key)) != NULL) {
		t = TOMB_ROW(l);
		TAILQ_REMOVE(&s->tombs_by_index, t, entry);
		trie_set_index(l, index);
	} else {
		n = strlen(key) + 1;
		t = xcalloc(1, sizeof(*t) + n);
		memcpy(t->key, key, n);
		t->leaf.key = t->key;
		t->leaf.index = index;
		trie_insert(&s->tombs, &t->leaf);
	}
	TAILQ_INSERT_TAIL(&s->tombs_by_index, t, entry);
	return t;
}

static void
tomb_put(struct store *s, uint64_t index, const char *key,
    struct changes *ch)
{
	tomb_get(s, key, index);
	s->index.tombstones = index;
	ch->tombstones = true;
}

static void
tomb_free(struct store *s, struct tomb_row *t)
{
	progress();
	TAILQ_REMOVE(&s->tombs_by_index, t, entry);
	trie_remove(&s->tombs, &t->leaf);
	free(t);
}

void
apply_tombstone(struct store *s, uint64_t index,
    const struct tombstone_request *req, struct store_answer *a,
    struct changes *ch)
{
	struct tomb_row *t;

	(void)ch;
	(void)index;
	if (strcmp(str_or(req->op, ""), "reap") != 0) {
		xasprintf(&a->error, "Invalid tombstone operation '%s'",
		    str_or(req->op, ""));
		return;
	}
	while ((t = TAILQ_FIRST(&s->tombs_by_index)) != NULL &&
	    t->leaf.index <= req->reap_index)
		tomb_free(s, t);
}

/* ---- rows ---- */

static void
row_hold(struct store *s, struct kv_row *row)
{
	struct session_row *to = NULL;

	if (!str_empty(row->e.session))
		to = session_find(s, row->e.session);
	if (to == row->holder)
		return;
	if (row->holder != NULL)
		LIST_REMOVE(row, held_entry);
	row->holder = to;
	if (to != NULL)
		LIST_INSERT_HEAD(&to->held, row, held_entry);
}

static bool
same_value(const struct dir_entry *a, const struct dir_entry *b)
{
	return a->lock_index == b->lock_index && a->flags == b->flags &&
	    a->value.n == b->value.n && (a->value.n == 0 ||
	    memcmp(a->value.p, b->value.p, a->value.n) == 0) &&
	    strcmp(str_or(a->session, ""), str_or(b->session, "")) == 0;
}

/* Makes the row of a new key, which takes over the entry. */
static struct kv_row *
row_new(struct store *s, struct dir_entry *src)
{
	struct kv_row *row;

	row = xcalloc(1, sizeof(*row));
	row->e = *src;
	if (row->e.key == NULL)
		row->e.key = xstrdup("");
	row->leaf.key = row->e.key;
	row->leaf.index = row->e.modify_index;
	trie_insert(&s->keys, &row->leaf);
	return row;
}

/*
 * Writes a row.  If nothing in it is new no index moves, except with a TTL: an
 * expiry that is already in the log must not delete the key after this write.
 */
static void
row_write(struct store *s, uint64_t index, struct kv_row *row,
    struct dir_entry *src, struct changes *ch)
{
	char *key;

	/* An empty value reads back as nil. */
	if (src->value.n == 0) {
		free(src->value.p);
		memset(&src->value, 0, sizeof(src->value));
	}
	if (row != NULL && src->ttl == 0 && row->e.ttl == 0 &&
	    same_value(src, &row->e)) {
		schema_clear(&dir_entry_schema, src);
		return;
	}
	if (s->key_history != NULL)
		key_history_change(s, index, row, src);
	src->modify_index = index;
	if (row == NULL) {
		src->create_index = index;
		row = row_new(s, src);
	} else {
		src->create_index = row->e.create_index;
		/* The tree points to the row's key, so that string stays. */
		key = src->key;
		src->key = row->e.key;
		row->e.key = key;
		schema_clear(&dir_entry_schema, &row->e);
		row->e = *src;
		trie_set_index(&row->leaf, index);
	}
	memset(src, 0, sizeof(*src));
	row_hold(s, row);
	s->index.kvs = index;
	changes_add(ch, WATCH_KEY, row->e.key);
	changes_row(ch, (struct row_ref){ .key = &row->e });
}

static void
row_free(struct trie *keys, struct kv_row *row)
{
	progress();
	if (row->holder != NULL)
		LIST_REMOVE(row, held_entry);
	trie_remove(keys, &row->leaf);
	schema_clear(&dir_entry_schema, &row->e);
	free(row);
}

/* ---- writes ---- */

void
kv_set(struct store *s, uint64_t index, struct dir_entry *src,
    struct changes *ch)
{
	struct kv_row *row = kv_find(s, src->key);

	str_set(&src->session, row != NULL ? row->e.session : NULL);
	row_write(s, index, row, src, ch);
}

bool
kv_cas(struct store *s, uint64_t index, struct dir_entry *src,
    struct changes *ch)
{
	struct kv_row *row = kv_find(s, src->key);

	if (src->modify_index != (row != NULL ? row->e.modify_index : 0))
		return false;
	kv_set(s, index, src, ch);
	return true;
}

bool
kv_lock(struct store *s, uint64_t index, struct dir_entry *src, char **error,
    struct changes *ch)
{
	struct kv_row *row = kv_find(s, src->key);
	const char *bad;
	bool ours;
	struct id_error why;

	if (str_empty(src->session)) {
		*error = xstrdup("missing session");
		return false;
	}
	if ((bad = store_id_error(src->session, &why)) != NULL) {
		xasprintf(error, "failed session lookup: index error: %s", bad);
		return false;
	}
	if (session_find(s, src->session) == NULL) {
		xasprintf(error, "invalid session \"%s\"", src->session);
		return false;
	}
	ours = row != NULL && strcmp(str_or(row->e.session, ""),
	    src->session) == 0;
	if (row != NULL && !str_empty(row->e.session) && !ours)
		return false;
	src->lock_index = row == NULL ? 1 : row->e.lock_index + !ours;
	row_write(s, index, row, src, ch);
	return true;
}

bool
kv_unlock(struct store *s, uint64_t index, struct dir_entry *src,
    char **error, struct changes *ch)
{
	struct kv_row *row = kv_find(s, src->key);

	if (str_empty(src->session)) {
		*error = xstrdup("missing session");
		return false;
	}
	if (row == NULL ||
	    strcmp(str_or(row->e.session, ""), src->session) != 0)
		return false;
	str_set(&src->session, NULL);
	src->lock_index = row->e.lock_index;
	row_write(s, index, row, src, ch);
	return true;
}

void
kv_release(struct store *s, uint64_t index, struct kv_row *row,
    struct changes *ch)
{
	struct dir_entry e;

	schema_copy(&dir_entry_schema, &e, &row->e);
	str_set(&e.session, NULL);
	row_write(s, index, row, &e, ch);
}

void
kv_delete(struct store *s, uint64_t index, const char *key,
    struct changes *ch)
{
	struct kv_row *row = kv_find(s, key);

	if (row == NULL)
		return;
	if (s->key_history != NULL)
		key_history_change(s, index, row, NULL);
	tomb_put(s, index, row->e.key, ch);
	s->index.kvs = index;
	changes_add(ch, WATCH_KEY, row->e.key);
	changes_row(ch, (struct row_ref){ .key = &row->e });
	row_free(&s->keys, row);
}

bool
kv_delete_cas(struct store *s, uint64_t index, const char *key, uint64_t cas,
    struct changes *ch)
{
	struct kv_row *row = kv_find(s, key);

	if (row != NULL && row->e.modify_index != cas)
		return false;
	kv_delete(s, index, key, ch);
	return true;
}

/* Frees up to so many keys that begin so.  True: that was not all. */
static bool
free_some(struct trie *keys, const char *prefix, size_t n)
{
	struct trie_leaf *l;

	while ((l = trie_first(keys, prefix)) != NULL && n-- > 0)
		row_free(keys, KV_ROW(l));
	return l != NULL;
}

/* Has keys freed later.  Their sessions must not find them any more. */
static void
discard(struct store *s, const char *prefix)
{
	struct trash *t = xcalloc(1, sizeof(*t));
	struct kv_row *row, *next;
	struct session_row *x;

	RB_FOREACH(x, session_tree, &s->sessions)
		LIST_FOREACH_SAFE(row, &x->held, held_entry, next) {
			progress();
			if (strncmp(row->e.key, prefix, strlen(prefix)) == 0) {
				LIST_REMOVE(row, held_entry);
				row->holder = NULL;
			}
		}
	trie_cut(&s->keys, prefix, &t->keys);
	STAILQ_INSERT_TAIL(&s->trash, t, entry);
}

bool
store_tidy(struct store *s)
{
	struct trash *t = STAILQ_FIRST(&s->trash);

	if (t != NULL && !free_some(&t->keys, "", TIDY_ROWS)) {
		STAILQ_REMOVE_HEAD(&s->trash, entry);
		free(t);
	}
	return !STAILQ_EMPTY(&s->trash);
}

void
kv_delete_tree(struct store *s, uint64_t index, const char *prefix,
    struct changes *ch)
{
	struct trie_leaf *l;

	prefix = str_or(prefix, "");
	if (trie_first(&s->keys, prefix) == NULL)
		return;
	if (s->key_history != NULL)
		key_history_delete_tree(s, index, prefix);
	if (free_some(&s->keys, prefix, TIDY_ROWS))
		discard(s, prefix);
	/*
	 * Older tombstones below the prefix would say that nothing changed
	 * since.
	 */
	while ((l = trie_first(&s->tombs, prefix)) != NULL)
		tomb_free(s, TOMB_ROW(l));
	/* Without a prefix, the index of the whole table says it. */
	if (prefix[0] != '\0')
		tomb_put(s, index, prefix, ch);
	s->index.tombstones = index;
	s->index.kvs = index;
	changes_add(ch, WATCH_PREFIX, prefix);
	changes_row(ch, (struct row_ref){ .prefix = prefix });
}

/* ---- entries ---- */

enum kv_op {
	KV_SET, KV_CAS, KV_LOCK, KV_UNLOCK, KV_DELETE, KV_DELETE_CAS,
	KV_DELETE_TREE, KV_OP_MAX
};
static const char *const kv_ops[KV_OP_MAX] = {
	"set", "cas", "lock", "unlock", "delete", "delete-cas", "delete-tree"
};

static unsigned
kv_op_find(const char *name)
{
	unsigned op;

	for (op = 0; op < KV_OP_MAX; op++)
		if (strcmp(kv_ops[op], name) == 0)
			break;
	return op;
}

bool
store_kv_op_known(const char *op)
{
	return kv_op_find(op) != KV_OP_MAX;
}

void
apply_kv(struct store *s, uint64_t index, struct kvs_request *req,
    struct store_answer *a, struct changes *ch)
{
	struct dir_entry *e = &req->entry;
	const char *name = str_or(req->op, "");
	bool done = false;
	unsigned op = kv_op_find(name);

	if (op < KV_DELETE_TREE && str_empty(e->key)) {
		a->error = xstrdup("Must provide key");
		return;
	}
	switch ((enum kv_op)op) {
	case KV_SET:
		kv_set(s, index, e, ch);
		break;
	case KV_CAS:
		done = kv_cas(s, index, e, ch);
		break;
	case KV_LOCK:
		done = kv_lock(s, index, e, &a->error, ch);
		break;
	case KV_UNLOCK:
		done = kv_unlock(s, index, e, &a->error, ch);
		break;
	case KV_DELETE:
		kv_delete(s, index, e->key, ch);
		break;
	case KV_DELETE_CAS:
		done = kv_delete_cas(s, index, e->key, e->modify_index, ch);
		break;
	case KV_DELETE_TREE:
		kv_delete_tree(s, index, e->key, ch);
		break;
	case KV_OP_MAX:
		xasprintf(&a->error, "Invalid KVS operation '%s'", name);
		break;
	}
	/*
	 * As Consul, which answers false even to operations that cannot fail.
	 */
	if (a->error == NULL)
		mp_bool(&a->body, done);
}

/* ---- snapshots ---- */

/* If there are two records for one key the later counts. */
void
kv_restore(struct store *s, struct dir_entry *src)
{
	struct kv_row *row;

	if ((row = kv_find(s, src->key)) != NULL)
		row_free(&s->keys, row);
	if (src->value.n == 0) {
		free(src->value.p);
		memset(&src->value, 0, sizeof(src->value));
	}
	s->index.kvs = max64(s->index.kvs, src->modify_index);
	row_new(s, src);
	memset(src, 0, sizeof(*src));
}

void
tomb_restore(struct store *s, const char *key, uint64_t index)
{
	tomb_get(s, key, index);
	s->index.tombstones = max64(s->index.tombstones, index);
}

static int
tomb_by_index(const void *pa, const void *pb)
{
	const struct tomb_row *a = *(struct tomb_row *const *)pa;
	const struct tomb_row *b = *(struct tomb_row *const *)pb;

	progress();
	if (a->leaf.index != b->leaf.index)
		return a->leaf.index < b->leaf.index ? -1 : 1;
	return strcmp(a->key, b->key);
}

/* Sorts tombstones by index: a snapshot has them by key. */
void
tombs_sort(struct store *s)
{
	struct tomb_row **v, *t;
	size_t i, n = 0;

	TAILQ_FOREACH(t, &s->tombs_by_index, entry)
		n++;
	v = xcalloc(n + 1, sizeof(*v));
	n = 0;
	TAILQ_FOREACH(t, &s->tombs_by_index, entry)
		v[n++] = t;
	qsort(v, n, sizeof(*v), tomb_by_index);
	TAILQ_INIT(&s->tombs_by_index);
	for (i = 0; i < n; i++)
		TAILQ_INSERT_TAIL(&s->tombs_by_index, v[i], entry);
	free(v);
}

void
kv_clear(struct store *s)
{
	struct tomb_row *t;

	(void)free_some(&s->keys, "", SIZE_MAX);
	while (store_tidy(s))
		;
	while ((t = TAILQ_FIRST(&s->tombs_by_index)) != NULL)
		tomb_free(s, t);
}

/* ---- reading ---- */

size_t
store_count_keys(const struct store *s)
{
	return trie_count(&s->keys);
}

const struct dir_entry *
store_key(const struct store *s, const char *key)
{
	struct kv_row *row = kv_find(s, key);

	return row != NULL ? &row->e : NULL;
}

uint64_t
store_keys_index(const struct store *s)
{
	return max64(s->index.kvs, s->index.tombstones);
}

uint64_t
store_prefix_index(const struct store *s, const char *prefix)
{
	uint64_t index = 0;

	prefix = str_or(prefix, "");
	if (prefix[0] == '\0')
		return store_keys_index(s);
	index = max64(trie_prefix_index(&s->keys, prefix),
	    trie_prefix_index(&s->tombs, prefix));
	return index != 0 ? index : s->index.tombstones;
}

bool
store_key_is_own(const char *key, size_t len)
{
	static const char own[] = STORE_OWN_KEYS;

	return len > 0 && memcmp(key, own, len < sizeof(own) - 1 ? len :
	    sizeof(own) - 1) == 0;
}

void
store_each_key(const struct store *s, const char *prefix, store_key_fn *fn,
    void *arg)
{
	struct trie_leaf *l;

	prefix = str_or(prefix, "");
	for (l = trie_first(&s->keys, prefix); l != NULL;
	    l = trie_next(l, prefix))
		if (!store_visit(s) || !fn(&KV_ROW(l)->e, arg))
			return;
}

void
store_each_subkey(const struct store *s, const char *prefix,
    const char *separator, store_subkey_fn *fn, void *arg)
{
	struct trie_leaf *l;
	const char *at;
	size_t n, len;

	prefix = str_or(prefix, "");
	separator = str_or(separator, "");
	n = strlen(prefix);
	for (l = trie_first(&s->keys, prefix); l != NULL && store_visit(s);) {
		at = separator[0] == '\0' ? NULL :
		    strstr(l->key + n, separator);
		if (at == NULL) {
			len = strlen(l->key);
			if (!fn(l->key, len, arg))
				return;
			l = trie_next(l, prefix);
		} else {
			len = (size_t)(at - l->key) + strlen(separator);
			if (!fn(l->key, len, arg))
				return;
			l = trie_next_past(l, len, prefix);
		}
	}
}
