/*
 * Entries of Consul's log for tables of which disco has no rows: they change
 * the records of its snapshots, which are kept as they are (store_restore.c),
 * as they would change Consul's tables.  Most mean nothing here and are for a
 * way back; those of Connect's CA are read by the server that signs.
 *
 * An entry has an object and what becomes of it (Op).  A record has the object
 * by itself, or where it is said below, with more around it.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_snapshot.h"
#include "common/codec/msgpack.h"
#include "common/base/util.h"

static const struct kind {
	enum record	 record;	/* the entry's type, too */
	const char	*table;		/* whose index rises */
	const char	*field;		/* of an entry; NULL: it is a record */
	const char	*id[2];		/* fields that make an object's id */
	const char	*around;	/* field that has it in a record */
} kinds[] = {
	{ REC_FEDERATION, "federation-states", NULL, { "Datacenter" },
	    "State" },
	{ REC_METADATA, "system-metadata", "Entry", { "Key" }, NULL },
};

/* Tables of Connect's authority, of which an entry changes one or two. */
static const struct kind
	ca_root = { REC_CA_ROOT, "connect-ca-roots", "Roots", { "ID" }, NULL },
	ca_config = { REC_CA_CONFIG, NULL, "Config", { NULL }, NULL },
	ca_state = { REC_CA_STATE, "connect-ca-builtin", "ProviderState",
	    { "ID" }, NULL };

struct change_at {
	struct store		*s;
	const struct kind	*kind;
	uint64_t		 index;
	bool			 bad;	/* something cannot be read */
};

/* ---- looking into msgpack ---- */

/* The value of a field; false: there is none. */
static bool
get(const struct rbuf *map, const char *field, struct rbuf *value)
{
	struct rbuf	 r = *map, at;
	const uint8_t	*key;
	size_t		 n, len;

	if (mp_peek(&r) != MP_MAP)
		return false;
	for (n = mp_get_map(&r); n > 0 && rb_ok(&r); n--) {
		key = mp_get_raw(&r, &len);
		at = r;
		mp_skip(&r);
		if (!rb_ok(&r) || key == NULL || len != strlen(field) ||
		    memcmp(key, field, len) != 0)
			continue;
		rb_init(value, at.p, at.n - r.n);
		return true;
	}
	return false;
}

static uint64_t
get_uint(const struct rbuf *map, const char *field)
{
	struct rbuf	v;

	return get(map, field, &v) ? mp_get_uint(&v) : 0;
}

/* Is the text of a field this one?  A field that is not there is "". */
static bool
text_is(const struct rbuf *map, const char *field, const uint8_t *p, size_t n)
{
	const uint8_t	*have = NULL;
	struct rbuf	 v;
	size_t		 len = 0;

	if (get(map, field, &v))
		have = mp_get_raw(&v, &len);
	return len == n && (n == 0 || memcmp(have, p, n) == 0);
}

static bool
has_op(const struct rbuf *map, const char *op)
{
	return text_is(map, "Op", (const uint8_t *)op, strlen(op));
}

/* What is in a string; anything else stays as it is. */
static void
open_string(struct rbuf *r)
{
	const uint8_t	*p;
	size_t		 n;

	if (mp_peek(r) != MP_RAW)
		return;
	p = mp_get_raw(r, &n);
	rb_init(r, p, n);
}

/* The object that a record is about. */
static bool
object_of(const struct kind *k, const uint8_t *p, size_t len,
    struct rbuf *object)
{
	struct rbuf	r;

	rb_init(&r, p, len);
	if (k->around == NULL) {
		*object = r;
		return true;
	}
	if (!get(&r, k->around, object))
		return false;
	open_string(object);
	return true;
}

static struct kept_record *
find(const struct change_at *c, const struct rbuf *object)
{
	struct kept_record	*x;
	const uint8_t		*p;
	struct rbuf		 have, v;
	size_t			 i, n;

	TAILQ_FOREACH(x, &c->s->kept, entry) {
		if (x->type != c->kind->record ||
		    !object_of(c->kind, x->body, x->len, &have))
			continue;
		for (i = 0; i < NELEM(c->kind->id); i++) {
			n = 0;
			p = NULL;
			if (c->kind->id[i] == NULL)
				continue;
			if (get(object, c->kind->id[i], &v))
				p = mp_get_raw(&v, &n);
			if (!text_is(&have, c->kind->id[i], p, n))
				break;
		}
		if (i == NELEM(c->kind->id))
			return x;
	}
	return NULL;
}

/* ---- writing with new indexes ---- */

struct stamp {
	uint64_t	 create, modify;
};

/* A primary datacenter's own change has no other index yet. */
static bool
takes_index(const uint8_t *key, size_t len, struct rbuf value)
{
	return mp_raw_is(key, len, "ModifyIndex") ||
	    (mp_raw_is(key, len, "PrimaryModifyIndex") &&
	    mp_get_uint(&value) == 0);
}

/*
 * Of a request that has the object: what is not its own.  Consul wants to read
 * what became of a federation state again.
 */
static bool
is_of_request(const uint8_t *key, size_t len)
{
	return mp_raw_is(key, len, "Datacenter") ||
	    mp_raw_is(key, len, "Token");
}

/* Copies a map; around: the field whose map gets the indexes, or NULL: this. */
static void
put_map(struct wbuf *w, struct rbuf r, const char *around,
    const struct stamp *t)
{
	const uint8_t	*key;
	struct rbuf	 at, in;
	struct wbuf	 inner;
	size_t		 n = mp_get_map(&r), len;

	for (mp_map(w, n); n > 0 && rb_ok(&r); n--) {
		key = mp_get_raw(&r, &len);
		mp_raw(w, key, len);
		at = r;
		mp_skip(&r);
		rb_init(&in, at.p, at.n - r.n);
		if (around == NULL && mp_raw_is(key, len, "CreateIndex"))
			mp_uint(w, t->create);
		else if (around == NULL && takes_index(key, len, in))
			mp_uint(w, t->modify);
		else if (around != NULL && is_of_request(key, len))
			mp_str(w, "");
		else if (around == NULL || !mp_raw_is(key, len, around))
			wb_bytes(w, in.p, in.n);
		else if (mp_peek(&in) != MP_RAW)
			put_map(w, in, NULL, t);
		else {
			open_string(&in);
			wb_init(&inner, 0);
			put_map(&inner, in, NULL, t);
			mp_raw(w, inner.p, inner.len);
			w->err = w->err || inner.err;
			wb_free(&inner);
		}
	}
	w->err = w->err || !rb_ok(&r);
}

/* ---- the changes ---- */

static void
kept_drop(struct kept_list *list, struct kept_record *x)
{
	TAILQ_REMOVE(list, x, entry);
	explicit_bzero(x->body, x->len);	/* it may be the CA's key */
	free(x);
}

void
kept_clear(struct kept_list *list)
{
	struct kept_record	*x, *next;

	TAILQ_FOREACH_SAFE(x, list, entry, next)
		kept_drop(list, x);
}

static void
put(struct change_at *c, const struct rbuf *record)
{
	struct kept_record	*old;
	struct rbuf		 object, have;
	struct stamp		 t = { .create = c->index, .modify = c->index };
	struct wbuf		 w;

	if (!object_of(c->kind, record->p, record->n, &object)) {
		c->bad = true;
		return;
	}
	if ((old = find(c, &object)) != NULL &&
	    object_of(c->kind, old->body, old->len, &have))
		t.create = get_uint(&have, "CreateIndex");
	wb_init(&w, 0);
	put_map(&w, *record, c->kind->around, &t);
	c->bad = c->bad || w.err;
	if (!w.err) {
		store_keep(&c->s->kept, c->kind->record, w.p, w.len);
		if (old != NULL)
			kept_drop(&c->s->kept, old);
	}
	wb_free(&w);
}

/* Applies the entry's Op to its object. */
static bool
change(struct change_at *c, const struct rbuf *body)
{
	struct kept_record	*old;
	struct rbuf		 record = *body, object;

	if (c->kind->field != NULL && !get(body, c->kind->field, &record))
		return false;
	if (!has_op(body, "delete"))
		put(c, &record);
	else if (object_of(c->kind, record.p, record.n, &object) &&
	    (old = find(c, &object)) != NULL)
		kept_drop(&c->s->kept, old);
	return !c->bad;
}

/* ---- Connect's authority ---- */

/* The list takes the place of all that there were. */
static void
put_roots(struct change_at *c, const struct rbuf *list)
{
	struct kept_record	*x, *next;
	struct rbuf		 have, at, rest = *list;
	size_t			 n;

	for (n = mp_get_array(&rest); n > 0 && rb_ok(&rest); n--) {
		at = rest;
		mp_skip(&rest);
		rb_init(&have, at.p, at.n - rest.n);
		put(c, &have);
	}
	for (x = TAILQ_FIRST(&c->s->kept); x != NULL; x = next) {
		next = TAILQ_NEXT(x, entry);
		rb_init(&have, x->body, x->len);
		if (x->type == REC_CA_ROOT &&
		    get_uint(&have, "ModifyIndex") != c->index)
			kept_drop(&c->s->kept, x);
	}
}

/* One of the tables, if the entry has something for it. */
static void
change_ca_table(struct change_at *c, const struct kind *k,
    const struct rbuf *body)
{
	struct kept_record	*old;
	struct rbuf		 v;

	c->kind = k;
	if (!get(body, k->field, &v) || mp_peek(&v) == MP_NIL)
		return;
	if (k == &ca_root)
		put_roots(c, &v);
	else if (!has_op(body, "delete-provider-state"))
		put(c, &v);
	else if ((old = find(c, &v)) != NULL) {
		kept_drop(&c->s->kept, old);
		return;
	}
	if (k->table != NULL)
		named_get(c->s, k->table)->value = c->index;
}

static bool
change_ca(struct change_at *c, const struct rbuf *body)
{
	uint64_t	*serial;

	if (has_op(body, "increment-provider-serial")) {
		serial = &named_get(c->s, CA_SERIAL)->value;
		*serial = *serial == 0 ? c->index : *serial + 1;
		return true;
	}
	change_ca_table(c, &ca_root, body);
	change_ca_table(c, &ca_state, body);
	/* Consul counts on for what comes with new roots. */
	if (has_op(body, "set-roots-config"))
		c->index++;
	change_ca_table(c, &ca_config, body);
	return !c->bad;
}

bool
store_keep_entry(struct store *s, uint64_t index, uint8_t type,
    const uint8_t *p, size_t len)
{
	struct change_at	c = { .s = s, .index = index };
	struct rbuf		body;
	size_t			i;

	rb_init(&body, p, len);
	mp_skip(&body);
	if (!rb_done(&body))
		return false;
	rb_init(&body, p, len);
	if (type == ENTRY_CA)
		return change_ca(&c, &body);
	for (i = 0; i < NELEM(kinds); i++) {
		if (kinds[i].record != type)
			continue;
		c.kind = &kinds[i];
		if (!change(&c, &body))
			return false;
		named_get(s, kinds[i].table)->value = index;
		return true;
	}
	return false;
}

/* ---- the same for our own log, and reading ---- */

void
store_entry_ca(struct wbuf *w, const struct ca_change *c)
{
	wb_u8(w, ENTRY_CA);
	/* With all fields, for records are made of it. */
	schema_encode(&ca_change_schema, c, w);
}

bool
apply_ca(struct store *s, uint64_t index, const uint8_t *p, size_t len,
    struct store_answer *a, struct changes *ch)
{
	struct change_at	 c = { .s = s, .index = index };
	struct ca_change	 e;
	struct rbuf		 body;
	bool			 roots, ok = true;

	if (schema_decode_all(&ca_change_schema, p, len, &e, NULL) == -1)
		return false;
	rb_init(&body, p, len);
	roots = e.roots.set;
	if (roots && e.index != store_ca_index(s))
		mp_bool(&a->body, false);
	else {
		ok = change_ca(&c, &body);
		if (has_op(&body, "increment-provider-serial"))
			mp_uint(&a->body, named_get(s, CA_SERIAL)->value);
		else
			mp_bool(&a->body, true);
		if (roots && ok)
			changes_add(ch, WATCH_CA_ROOTS, "");
		history_begin(s, &e.cause);
		if (ok)
			history_ca(s, index, &e, ch);
		history_end(s);
	}
	schema_clear(&ca_change_schema, &e);
	return ok;
}

uint64_t
named_value(const struct store *s, const char *name)
{
	struct named_index	 want = { .name = (char *)(uintptr_t)name };
	struct named_index	*x;

	x = RB_FIND(named_tree, (struct named_tree *)(uintptr_t)&s->named,
	    &want);
	return x != NULL ? x->value : 0;
}

uint64_t
store_ca_index(const struct store *s)
{
	return named_value(s, ca_root.table);
}

static int
root_cmp(const void *pa, const void *pb)
{
	const struct ca_root	*a = pa, *b = pb;

	return strcmp(str_or(a->id, ""), str_or(b->id, ""));
}

static bool
read_kept(const struct kept_record *x, struct schema *schema, void *obj)
{
	return schema_decode_all(schema, x->body, x->len, obj, NULL) == 0;
}

void
store_ca(const struct store *s, struct ca_tables *t)
{
	const struct kept_record	*x;
	struct ca_config		 config;
	struct ca_state			 state;
	struct ca_root			 root;

	memset(t, 0, sizeof(*t));
	TAILQ_FOREACH(x, &s->kept, entry)
		if (x->type == REC_CA_ROOT &&
		    read_kept(x, &ca_root_schema, &root))
			*(struct ca_root *)VEC_ADD(&t->roots) = root;
		else if (x->type == REC_CA_STATE &&
		    read_kept(x, &ca_state_schema, &state))
			*(struct ca_state *)VEC_ADD(&t->states) = state;
		else if (x->type == REC_CA_CONFIG && t->config == NULL &&
		    read_kept(x, &ca_config_schema, &config)) {
			t->config = xmalloc(sizeof(*t->config));
			*t->config = config;
		}
	if (t->roots.n > 0)
		qsort(t->roots.item, t->roots.n, sizeof(*t->roots.item),
		    root_cmp);
	t->index = store_ca_index(s);
	t->serial = named_value(s, CA_SERIAL);
}
