/*
 * Intentions in the form of Consul 1.8: one record, or log entry, for each.
 *
 * Snapshots use this form whenever it can hold all intentions, because every
 * version of Consul restores it.  What it has no field for goes into fields of
 * our own, which Consul skips.  A state that came from Consul 1.9 or later has
 * a metadata record that rules the form out, and is written as entries.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/blake2b.h"
#include "catalogd/server/store/store_config_i.h"
#include "catalogd/server/store/store_snapshot.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/entries/intention.h"

#define FORMAT_KEY	"intention-format"
#define FORMAT_ENTRIES	"config-entry"

#define OLD_EXTRAS(F, T)						\
	F(T, BOOL, , by_name, "DiscoByName", S_OPT, NULL)
SCHEMA_DECLARE(old_extras, OLD_EXTRAS)
SCHEMA_DEFINE(old_extras, OLD_EXTRAS)

/* A derived record only describes its snapshot, and is not restored. */
#define METADATA(F, T)							\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, STR, , value, "Value", 0, NULL)				\
	F(T, BOOL, , derived, "DiscoDerived", S_OPT, NULL)		\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(metadata, METADATA)
SCHEMA_DEFINE(metadata, METADATA)

/* ---- the format record ---- */

static struct kept_record *
find_format(const struct store *s, bool *derived)
{
	struct kept_record	*x;
	struct metadata		 m;
	bool			 found;

	TAILQ_FOREACH(x, &s->kept, entry) {
		if (x->type != REC_METADATA || schema_decode_all(
		    &metadata_schema, x->body, x->len, &m, NULL) == -1)
			continue;
		found = strcmp(str_or(m.key, ""), FORMAT_KEY) == 0 &&
		    strcmp(str_or(m.value, ""), FORMAT_ENTRIES) == 0;
		*derived = m.derived;
		schema_clear(&metadata_schema, &m);
		if (found)
			break;
	}
	return x;
}

static void
put_format(uint64_t index, bool derived, struct wbuf *w)
{
	struct metadata m = {
		.key = (char *)FORMAT_KEY, .value = (char *)FORMAT_ENTRIES,
		.derived = derived, .create_index = index, .modify_index = index
	};

	schema_encode(&metadata_schema, &m, w);
}

static void
set_format(struct store *s, uint64_t index)
{
	struct wbuf w;

	wb_init(&w, 0);
	mp_map(&w, 1);
	mp_str(&w, "Entry");
	put_format(index, false, &w);
	(void)store_keep_entry(s, index, REC_METADATA, w.p, w.len);
	wb_free(&w);
}

/* ---- reading ---- */

static bool
is_wildcard(const char *ns)
{
	return strcmp(str_or(ns, ""), INTENTION_WILDCARD) == 0;
}

/* A wildcard namespace matches the same services, at a lower precedence. */
static int64_t
old_precedence(const struct intention *x)
{
	return intention_precedence(x->source_name, x->destination_name) -
	    (is_wildcard(x->source_ns) ? 1 : 0) -
	    (is_wildcard(x->destination_ns) ? 3 : 0);
}

bool
intention_add_source(struct config_entry *e, const struct intention *x)
{
	struct entry_source s = {
		.name = x->source_name, .action = x->action, .id = x->id,
		.precedence = old_precedence(x),
		.type = (char *)str_or(x->source_type, "consul"),
		.description = x->description, .created = x->created_at,
		.updated = x->updated_at, .create_index = x->create_index,
		.modify_index = x->modify_index, .hash = x->hash
	};

	if (str_empty(x->source_name) || str_empty(x->destination_name) ||
	    !intention_ns_local(x->source_ns) ||
	    !intention_ns_local(x->destination_ns))
		return false;
	if (x->meta.n > 0)
		s.meta = x->meta;
	schema_copy(&entry_source_schema, VEC_ADD(&e->sources), &s);
	intention_source_settle(e->sources.item, e->sources.n - 1);
	return true;
}

/* The entry spans the indexes of its intentions. */
static void
span_indexes(struct config_entry *e, const struct entry_source *list, size_t n)
{
	for (const struct entry_source *s = list; s < list + n; s++) {
		if (e->create_index == 0 || e->create_index > s->create_index)
			e->create_index = s->create_index;
		if (e->modify_index < s->modify_index)
			e->modify_index = s->modify_index;
	}
}

/* Returns the row that has the intention, or NULL if it was left out. */
static struct config_row *
add(struct store *s, const struct intention *x)
{
	struct config_row	*row;
	struct config_entry	 e = { 0 };
	struct entry_source	 added = {
		.create_index = x->create_index, .modify_index = x->modify_index
	};

	row = config_find(s, KIND_INTENTIONS, x->destination_name);
	if (!intention_add_source(row != NULL ? &row->e : &e, x))
		return NULL;
	if (row == NULL) {
		str_set(&e.kind, KIND_INTENTIONS);
		str_set(&e.name, x->destination_name);
		row = config_insert(s, &e);
		row->from_1_8 = true;
	}
	span_indexes(&row->e, &added, 1);
	return row;
}

/* Removes the intentions that Consul has not converted to entries. */
static void
drop_old(struct store *s)
{
	const struct config_entry *e, *next;

	for (e = store_config_next(s, KIND_INTENTIONS, NULL); e != NULL;
	    e = next) {
		struct config_row *row = (struct config_row *)e;

		next = store_config_next(s, KIND_INTENTIONS, e);
		if (row->from_1_8)
			config_remove(s, row);
	}
}

/* Consul logs such a write, and then rejects it. */
static bool
is_duplicate(const struct store *s, const struct intention *x)
{
	const struct config_entry *e = store_config(s, KIND_INTENTIONS,
	    x->destination_name);

	for (size_t i = 0; e != NULL && i < e->sources.n; i++) {
		const struct entry_source *other = &e->sources.item[i];

		if (other->precedence == old_precedence(x) &&
		    strcasecmp(str_or(other->name, ""),
		    str_or(x->source_name, "")) == 0 &&
		    strcasecmp(str_or(other->id, ""), x->id) != 0)
			return true;
	}
	return false;
}

void
intention_apply_old(struct store *s, uint64_t index, const char *op,
    const struct intention *given)
{
	struct config_row	*row;
	struct entry_source	*source;
	struct intention	 x;
	bool			 deletes = strcmp(op, "delete") == 0;

	if (strcmp(op, "delete-all") == 0) {
		drop_old(s);
		named_get(s, OLD_INTENTIONS_INDEX)->value = index;
		set_format(s, index);
		return;
	}
	if (given == NULL || str_empty(given->id) ||
	    (!deletes && is_duplicate(s, given)))
		return;
	named_get(s, OLD_INTENTIONS_INDEX)->value = index;
	x = *given;
	x.create_index = x.modify_index = index;
	row = (struct config_row *)store_intention_entry(s, x.id);
	if (row != NULL) {
		source = source_with_id(&row->e, x.id);
		x.created_at = source->created;
		x.create_index = source->create_index;
		source_remove(&row->e, source);
		row->e.create_index = row->e.modify_index = 0;
		span_indexes(&row->e, row->e.sources.item, row->e.sources.n);
		if (row->e.sources.n == 0)
			config_remove(s, row);
	}
	if (!deletes)
		(void)add(s, &x);
}

void
intention_restore(struct store *s, struct rbuf *r)
{
	struct rbuf		 again = *r;
	struct old_extras	 extras;
	struct intention	 x;
	struct strmap		 meta = { 0 };
	struct config_row	*row;

	if (schema_decode(&intention_schema, r, &x) == -1)
		return;
	if (schema_decode(&old_extras_schema, &again, &extras) == 0 &&
	    extras.by_name) {
		str_set(&x.id, NULL);
		meta = x.meta;
		memset(&x.meta, 0, sizeof(x.meta));
	}
	row = add(s, &x);
	if (row != NULL && meta.n > 0 && row->e.meta.n == 0)
		strmap_copy(&row->e.meta, &meta);
	strmap_clear(&meta);
	schema_clear(&intention_schema, &x);
}

void
intentions_restored(struct store *s)
{
	bool			 derived;
	struct kept_record	*format = find_format(s, &derived);

	if (format == NULL)
		return;
	drop_old(s);
	if (derived) {
		TAILQ_REMOVE(&s->kept, format, entry);
		free(format);
	}
}

/* ---- writing ---- */

/* Returns true if a record of type 12 restores exactly this source. */
static bool
source_fits(const struct config_entry *e, const struct entry_source *s)
{
	const struct intention x = {
		.source_ns = (char *)intention_source_ns(s->precedence),
		.destination_ns =
		    (char *)intention_destination_ns(s->precedence),
		.source_name = s->name, .destination_name = e->name
	};

	return s->permissions.n == 0 && s->unknown.n == 0 &&
	    str_empty(s->peer) && str_empty(s->group) && !str_empty(s->name) &&
	    !str_empty(s->type) && s->precedence == old_precedence(&x) &&
	    (str_empty(s->id) ? s->meta.n : e->meta.n) == 0 &&
	    (s == e->sources.item || s[-1].precedence >= s->precedence);
}

static bool
fits_old_form(const struct config_entry *e)
{
	for (size_t i = 0; i < e->sources.n; i++)
		if (!source_fits(e, &e->sources.item[i]))
			return false;
	return e->sources.n > 0 && !str_empty(e->name) && e->jwt.n == 0 &&
	    e->unknown.n == 0;
}

/* Gives an intention without an ID one that depends only on its names. */
static void
derive_id(struct intention *x)
{
	uint8_t	 hash[BLAKE2B_LEN];
	char	 hex[2 * BLAKE2B_LEN + 1], *names;

	xasprintf(&names, "%s\n%s", str_or(x->source_name, ""),
	    str_or(x->destination_name, ""));
	blake2b(names, strlen(names), hash);
	hex_encode(hash, sizeof(hash), hex);
	free(names);
	free(x->id);
	xasprintf(&x->id, "%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12,
	    hex + 16, hex + 20);
}

void
intentions_for_1_8(struct intention_vec *list)
{
	size_t kept = 0;

	for (size_t i = 0; i < list->n; i++) {
		struct intention *x = &list->item[i];

		if (!str_empty(x->source_peer) || !str_empty(x->source_group)) {
			schema_clear(&intention_schema, x);
			continue;
		}
		if (str_empty(x->id)) {
			derive_id(x);
			str_set(&x->action, intention_allows(x) ? "allow" :
			    "deny");
			intention_set_hash(x);
		}
		list->item[kept++] = *x;
	}
	list->n = kept;
}

static void
put_record(const struct config_entry *e, const struct entry_source *s,
    struct wbuf *w)
{
	struct intention	x;
	struct wbuf		fields;
	struct rbuf		r;
	bool			by_name = str_empty(s->id);

	intention_of_source(e, s, &x);
	x.meta.set = true;
	if (by_name)
		derive_id(&x);
	wb_init(&fields, 0);
	schema_encode(&intention_schema, &x, &fields);
	rb_init(&r, fields.p, fields.len);
	wb_u8(w, REC_INTENTION);
	mp_map(w, mp_get_map(&r) + (by_name ? 1 : 0));
	wb_bytes(w, r.p, r.n);
	if (by_name) {
		mp_str(w, old_extras_fields[0].name);
		mp_bool(w, true);
	}
	wb_free(&fields);
	schema_clear(&intention_schema, &x);
}

bool
intentions_dump(const struct store *s, struct wbuf *w)
{
	const struct config_entry	*e = NULL;
	bool				 derived;

	if (find_format(s, &derived) != NULL)
		return false;
	while ((e = store_config_next(s, KIND_INTENTIONS, e)) != NULL)
		if (!fits_old_form(e)) {
			wb_u8(w, REC_METADATA);
			put_format(store_config_index(s), true, w);
			return false;
		}
	while ((e = store_config_next(s, KIND_INTENTIONS, e)) != NULL)
		for (size_t i = 0; i < e->sources.n; i++)
			put_record(e, &e->sources.item[i], w);
	return true;
}
