/*
 * Writes the store as records, in the order of Consul's own snapshots.  Tables
 * that mean nothing here are written back as they came.
 */
#include "catalogd/server/store/store_snapshot.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_lock_delay.h"
#include "common/base/progress.h"
#include "common/codec/msgpack.h"
#include "common/base/util.h"

SCHEMA_DEFINE(snap_header, SNAP_HEADER)
SCHEMA_DEFINE(snap_index, SNAP_INDEX)

const struct snap_table snap_tables[SNAP_TABLES] = {
	{ "nodes", offsetof(struct store_index, nodes) },
	{ "services", offsetof(struct store_index, services) },
	{ "checks", offsetof(struct store_index, checks) },
	{ "coordinates", offsetof(struct store_index, coordinates) },
	{ "service_last_extinction", offsetof(struct store_index, gone) },
	{ "kvs", offsetof(struct store_index, kvs) },
	{ "tombstones", offsetof(struct store_index, tombstones) },
	{ "sessions", offsetof(struct store_index, sessions) },
	{ "prepared-queries", offsetof(struct store_index, queries) },
	{ "acl-tokens", offsetof(struct store_index, acl_tokens) },
	{ "acl-policies", offsetof(struct store_index, acl_policies) },
	{ "acl-roles", offsetof(struct store_index, acl_roles) },
	{ "acl-binding-rules", offsetof(struct store_index,
	    acl_binding_rules) },
	{ "acl-auth-methods", offsetof(struct store_index, acl_auth_methods) },
	{ "acl-token-bootstrap", offsetof(struct store_index, acl_bootstrap) },
};

static const enum record acl_records[ACL_KINDS] = {
	[ACL_TOKENS] = REC_TOKEN,
	[ACL_POLICIES] = REC_POLICY,
	[ACL_ROLES] = REC_ROLE,
	[ACL_BINDING_RULES] = REC_BINDING_RULE,
	[ACL_AUTH_METHODS] = REC_AUTH_METHOD,
};

/* Kept records, written behind autopilot. */
static const enum record kept[] = {
	REC_CA_ROOT, REC_CA_STATE, REC_CA_CONFIG, REC_FEDERATION, REC_METADATA
};

/* The consumer of the records during snap_each_piece(), and otherwise empty. */
static struct {
	snap_piece_fn	*fn;
	void		*arg;
} consumer;

static void
put_record(struct wbuf *w, enum record type, struct schema *schema,
    const void *row)
{
	progress();
	wb_u8(w, (uint8_t)type);
	schema_encode(schema, row, w);
	if (consumer.fn != NULL) {
		consumer.fn(w->p, w->len, consumer.arg);
		wb_reset(w);
	}
}

/* ---- the catalog ---- */

static void
put_register(struct wbuf *w, const struct node_row *n,
    struct node_service *service, struct health_check *check)
{
	struct register_request r;

	memset(&r, 0, sizeof(r));
	r.datacenter = n->n.datacenter;
	r.id = n->n.id;
	r.node = n->n.node;
	r.address = n->n.address;
	r.tagged_addresses = n->n.tagged_addresses;
	r.node_meta = n->n.meta;
	r.locality = n->n.locality;
	r.unknown = n->n.unknown;
	r.service = service;
	r.check = check;
	r.create_index = n->n.create_index;
	r.modify_index = n->n.modify_index;
	put_record(w, REC_REGISTER, &register_request_schema, &r);
}

static void
put_node(struct wbuf *w, struct node_row *n)
{
	struct service_row *svc;
	struct check_row *c;

	put_register(w, n, NULL, NULL);
	RB_FOREACH(svc, service_tree, &n->services)
		put_register(w, n, &svc->s, NULL);
	RB_FOREACH(c, check_tree, &n->checks)
		put_register(w, n, NULL, &c->c);
}

static void
put_coordinates(struct wbuf *w, const struct node_row *n)
{
	const struct coord_row *c;
	struct node_coordinate sc;

	SLIST_FOREACH(c, &n->coords, entry) {
		sc.node = n->n.node;
		sc.segment = c->segment;
		sc.coord = c->coord;
		wb_u8(w, REC_COORDINATES);
		mp_array(w, 1);
		schema_encode(&node_coordinate_schema, &sc, w);
	}
}

/* ---- the rest ---- */

struct acl_out {
	struct wbuf	*w;
	enum record	 type;
};

static void
put_acl(struct schema *schema, const void *row, void *arg)
{
	const struct acl_out *o = arg;

	put_record(o->w, o->type, schema, row);
}

void
acl_dump(const struct store *s, struct wbuf *w)
{
	struct acl_out o = { .w = w };

	for (enum acl_kind k = 0; k < ACL_KINDS; k++) {
		o.type = acl_records[k];
		acl_each_stored(s, k, put_acl, &o);
	}
}

void
kept_dump(const struct store *s, struct wbuf *w)
{
	const struct kept_record *k;
	size_t i;

	for (i = 0; i < NELEM(kept); i++)
		TAILQ_FOREACH(k, &s->kept, entry)
			if (k->type == kept[i]) {
				wb_u8(w, k->type);
				wb_bytes(w, k->body, k->len);
			}
}

static void
put_unknown(struct wbuf *w, const struct kept_list *list)
{
	const struct kept_record *k;

	TAILQ_FOREACH(k, list, entry) {
		wb_u8(w, k->type);
		wb_bytes(w, k->body, k->len);
	}
}

static bool
put_key(const struct dir_entry *e, void *arg)
{
	put_record(arg, REC_KEY, &dir_entry_schema, e);
	return true;
}

void
kv_dump(const struct store *s, struct wbuf *w)
{
	const struct trie_leaf *l;
	struct dir_entry e;

	store_each_key(s, "", put_key, w);
	memset(&e, 0, sizeof(e));
	for (l = trie_first(&s->tombs, ""); l != NULL; l = trie_next(l, "")) {
		e.key = (char *)(uintptr_t)l->key;
		e.modify_index = l->index;
		put_record(w, REC_TOMBSTONE, &dir_entry_schema, &e);
	}
}

/* ---- indexes, by name ---- */

struct index_list {
	struct snap_index	*item;
	size_t			 n;
	bool			 set;
};

static void
index_add(struct index_list *v, const char *prefix, const char *key,
    uint64_t value)
{
	struct snap_index *x;

	if (value == 0)
		return;
	progress();
	x = VEC_ADD(v);
	xasprintf(&x->key, "%s%s", prefix, key);
	x->value = value;
}

static int
index_cmp(const void *pa, const void *pb)
{
	const struct snap_index *a = pa, *b = pb;
	int c;

	progress();
	c = strcasecmp(a->key, b->key);
	return c != 0 ? c : strcmp(a->key, b->key);
}

void
indexes_dump(const struct store *cs, struct wbuf *w)
{
	struct store *s = (struct store *)(uintptr_t)cs; /* for the macros */
	struct index_list v;
	struct named_index *x;
	struct service_set *set;
	size_t i;

	memset(&v, 0, sizeof(v));
	for (i = 0; i < NELEM(snap_tables); i++)
		index_add(&v, "", snap_tables[i].key, *snap_table_index(s, i));
	RB_FOREACH(set, set_tree, &s->sets)
		index_add(&v, "service.", set->name, set->index);
	RB_FOREACH(x, named_tree, &s->named)
		index_add(&v, "", x->name, x->value);
	if (v.n > 0)
		qsort(v.item, v.n, sizeof(*v.item), index_cmp);
	for (i = 0; i < v.n; i++) {
		put_record(w, REC_INDEX, &snap_index_schema, &v.item[i]);
		free(v.item[i].key);
	}
	free(v.item);
}

void
store_dump_restore_mark(uint64_t mark, struct wbuf *w)
{
	char key[] = RESTORE_MARK;
	struct snap_index x = { .key = key, .value = mark };

	if (mark != 0)
		put_record(w, REC_INDEX, &snap_index_schema, &x);
}

/* Consul folds the case of an index's name, so the row is in hexadecimal. */
void
snap_put_row(struct wbuf *out, const char *prefix, struct schema *schema,
    const void *row, uint64_t index)
{
	struct snap_index x = { .value = index };
	size_t n = strlen(prefix);
	struct wbuf w;

	wb_init(&w, 0);
	schema_encode_lean(schema, row, &w);
	x.key = xmalloc(n + 2 * w.len + 1);
	memcpy(x.key, prefix, n);
	hex_encode(w.p, w.len, x.key + n);
	put_record(out, REC_INDEX, &snap_index_schema, &x);
	free(x.key);
	wb_free(&w);
}

bool
snap_get_row(const char *hex, struct schema *schema, void *row)
{
	size_t n = strlen(hex);
	uint8_t *bytes = xmalloc(n / 2 + 1);
	bool ok;

	ok = hex_decode(hex, n, bytes) != -1 &&
	    schema_decode_all(schema, bytes, n / 2, row, NULL) == 0;
	free(bytes);
	return ok;
}

uint64_t
store_last_index(struct store *s)
{
	struct named_index *x;
	uint64_t max = 0;
	size_t i;

	for (i = 0; i < NELEM(snap_tables); i++)
		if (*snap_table_index(s, i) > max)
			max = *snap_table_index(s, i);
	RB_FOREACH(x, named_tree, &s->named)
		if (x->value > max && strcmp(x->name, CA_SERIAL) != 0)
			max = x->value;
	return max;
}

void
catalog_dump(const struct store *cs, struct wbuf *w)
{
	struct store *s = (struct store *)(uintptr_t)cs; /* for the macros */
	struct node_row *n;

	put_unknown(w, &s->leading);
	RB_FOREACH(n, node_tree, &s->nodes)
		put_node(w, n);
	RB_FOREACH(n, node_tree, &s->nodes)
		put_coordinates(w, n);
}

void
sessions_dump(const struct store *s, struct wbuf *w)
{
	struct session_row *x;

	RB_FOREACH(x, session_tree,
	    (struct session_tree *)(uintptr_t)&s->sessions)
		put_record(w, REC_SESSION, &session_schema, &x->s);
}

void
queries_dump(const struct store *s, struct wbuf *w)
{
	struct query_row *q;

	RB_FOREACH(q, query_tree, (struct query_tree *)(uintptr_t)&s->queries)
		put_record(w, REC_QUERY, &prepared_query_schema, &q->q);
}

void
autopilot_dump(const struct store *s, struct wbuf *w)
{
	if (s->autopilot_set)
		put_record(w, REC_AUTOPILOT, &autopilot_config_schema,
		    &s->autopilot);
}

void
snap_each_piece(const struct store *s, snap_piece_fn *fn, void *arg)
{
	struct wbuf w;

	wb_init(&w, 0);
	consumer.fn = fn;
	consumer.arg = arg;
	for (size_t i = 0; i < store_ntables; i++)
		if (store_tables[i].dump != indexes_dump &&
		    store_tables[i].dump != key_history_dump)
			store_tables[i].dump(s, &w);
	put_unknown(&w, &s->trailing);
	fn(w.p, w.len, arg);
	consumer.fn = NULL;
	wb_free(&w);
}

void
store_dump(const struct store *s, struct wbuf *w)
{
	store_dump_with_delays(s, &(struct intmap){ 0 }, w);
}

void
store_dump_with_delays(const struct store *s, const struct intmap *delays,
    struct wbuf *w)
{
	struct snap_header h;

	h.last_index = store_last_index((struct store *)(uintptr_t)s);
	h.lock_delays = *delays;
	schema_encode(&snap_header_schema, &h, w);
	for (size_t i = 0; i < store_ntables; i++)
		store_tables[i].dump(s, w);
	put_unknown(w, &s->trailing);
	wb_u8(w, REC_CHUNKING);
	mp_map(w, 1);
	mp_str(w, "ChunkMap");
	mp_map(w, 0);
}
