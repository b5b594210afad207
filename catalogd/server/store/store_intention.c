/*
 * Intentions as the sources of service-intentions entries: listing them, and
 * the log entries that change one at a time.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/blake2b.h"
#include "catalogd/server/store/store_config_i.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_validate.h"
#include "common/entries/intention.h"
#include "common/query/scope.h"
#include "common/schema/walk.h"

/* The copies of one entry's Meta and JWT in a list of intentions. */
#define SHARED_BYTES_MAX	(1u << 20)
#define META_PAIR_BYTES		32	/* besides the key and the value */

/* Consul 1.8 logs the intention, and later versions log a mutation. */
#define INTENTION_ENTRY(F, T)						\
	F(T, STR, , op, "Op", 0, NULL)					\
	F(T, PTR, intention, intention, "Intention", S_OPT, NULL)	\
	F(T, PTR, source_mutation, mutation, "Mutation", 0, NULL)
SCHEMA_DECLARE(intention_entry, INTENTION_ENTRY)
SCHEMA_DEFINE(intention_entry, INTENTION_ENTRY)

static bool
same(const char *a, const char *b)
{
	return strcmp(str_or(a, ""), str_or(b, "")) == 0;
}

/* ---- reading ---- */

void
intention_set_hash(struct intention *x)
{
	const char	*fields[] = {
		x->id, x->description, x->source_ns, x->source_name,
		x->destination_ns, x->destination_name, x->source_type,
		x->action
	};
	void		**meta = map_sorted((const void *)&x->meta,
			    sizeof(*x->meta.item));
	uint8_t		 hash[BLAKE2B_LEN];
	struct wbuf	 w;

	wb_init(&w, 0);
	for (size_t i = 0; i < NELEM(fields); i++)
		wb_str(&w, str_or(fields[i], ""));
	for (unsigned shift = 0; shift < 64; shift += 8)
		wb_u8(&w, (uint8_t)((uint64_t)x->precedence >> shift));
	for (size_t i = 0; i < x->meta.n; i++) {
		const struct str_pair *pair = meta[i];

		wb_printf(&w, "%s%s", pair->key, pair->val);
	}
	blake2b(w.p, w.len, hash);
	bytes_set(&x->hash, hash, sizeof(hash));
	wb_free(&w);
	free(meta);
}

void
intention_of_source(const struct config_entry *e, const struct entry_source *s,
    struct intention *out)
{
	struct intention x = {
		.created_at = s->created, .updated_at = s->updated,
		.id = s->id, .description = s->description,
		.source_ns = (char *)intention_source_ns(s->precedence),
		.source_name = s->name, .source_peer = s->peer,
		.source_group = s->group, .source_type = s->type,
		.destination_ns =
		    (char *)intention_destination_ns(s->precedence),
		.destination_name = e->name, .action = s->action,
		.permissions = s->permissions, .jwt = e->jwt,
		.meta = str_empty(s->id) ? e->meta : s->meta,
		.precedence = s->precedence, .create_index = e->create_index,
		.modify_index = e->modify_index, .hash = s->hash
	};

	if (s->modify_index != 0) {
		x.create_index = s->create_index;
		x.modify_index = s->modify_index;
	}
	schema_copy(&intention_schema, out, &x);
	if (!str_empty(s->id) && s->hash.n == 0)
		intention_set_hash(out);
}

static int
precedence_cmp(const void *pa, const void *pb)
{
	const struct intention	*a = pa, *b = pb;
	int			 c;

	if (a->precedence != b->precedence)
		return a->precedence > b->precedence ? -1 : 1;
	if ((c = strcmp(str_or(a->source_group, ""),
	    str_or(b->source_group, ""))) != 0 ||
	    (c = strcmp(str_or(a->source_peer, ""),
	    str_or(b->source_peer, ""))) != 0 ||
	    (c = strcmp(str_or(a->source_name, ""),
	    str_or(b->source_name, ""))) != 0)
		return c;
	return strcmp(str_or(a->destination_name, ""),
	    str_or(b->destination_name, ""));
}

/* Of the intentions that apply to one source, the one that decides is first. */
static int
decision_cmp(const void *pa, const void *pb)
{
	const struct intention	*a = pa, *b = pb;
	int			 c;

	if (a->precedence != b->precedence)
		return precedence_cmp(a, b);
	if ((c = strcmp(str_or(a->destination_name, ""),
	    str_or(b->destination_name, ""))) != 0 ||
	    (c = intention_allows(a) - intention_allows(b)) != 0)
		return c;
	return precedence_cmp(a, b);
}

static bool
denies(const struct config_entry *e, const struct entry_source *s,
    const char *caller)
{
	return intention_deny_covers(str_or(s->name, ""), caller) &&
	    !intention_allows(&(struct intention){ .action = s->action,
	    .permissions = s->permissions, .jwt = e->jwt });
}

static bool
is_selected(const struct config_entry *e, const struct entry_source *s,
    const struct intention_select *sel)
{
	if (sel->id != NULL && strcasecmp(str_or(s->id, ""), sel->id) != 0)
		return false;
	if (scope_find(s->unknown.p, s->unknown.n, SCOPE_TENANT) != NULL)
		return false;
	if (sel->source == NULL)
		return true;
	return str_empty(s->peer) && str_empty(s->group) &&
	    (same(s->name, sel->source) || (sel->wildcards &&
	    (same(s->name, INTENTION_WILDCARD) || denies(e, s, sel->source))));
}

/* Returns the bytes that each intention copies from its entry. */
static size_t
shared_bytes(const struct config_entry *e)
{
	size_t bytes = e->jwt.n;

	for (size_t i = 0; i < e->meta.n; i++)
		bytes += META_PAIR_BYTES + strlen(e->meta.item[i].key) +
		    strlen(str_or(e->meta.item[i].val, ""));
	return bytes;
}

/* Leaves out the entry's Meta.  Its JWT rules become {}, which still denies. */
static void
abridge_source(const struct config_entry *e, const struct entry_source *s,
    struct intention *out)
{
	uint8_t			empty_map = 0x80;
	struct config_entry	brief = *e;	/* borrowed */

	brief.meta = (struct strmap){ 0 };
	if (brief.jwt.n > 1)
		brief.jwt = (struct bytes){ &empty_map, 1, true };
	intention_of_source(&brief, s, out);
}

static void
select_from(const struct config_entry *e, const struct intention_select *sel,
    struct intention_vec *list)
{
	size_t copied = 0;

	for (size_t i = 0; e != NULL && i < e->sources.n; i++) {
		const struct entry_source *s = &e->sources.item[i];

		if (!is_selected(e, s, sel))
			continue;
		if (copied < SHARED_BYTES_MAX) {
			intention_of_source(e, s, VEC_ADD(list));
			copied += shared_bytes(e);
		} else
			abridge_source(e, s, VEC_ADD(list));
	}
}

void
store_intentions(const struct store *s, const struct intention_select *sel,
    struct intention_vec *list)
{
	const struct config_entry *e = NULL;

	memset(list, 0, sizeof(*list));
	if (sel->destination == NULL)
		while ((e = store_config_next(s, KIND_INTENTIONS, e)) != NULL)
			select_from(e, sel, list);
	else {
		select_from(store_config(s, KIND_INTENTIONS, sel->destination),
		    sel, list);
		if (sel->wildcards &&
		    !same(sel->destination, INTENTION_WILDCARD))
			select_from(store_config(s, KIND_INTENTIONS,
			    INTENTION_WILDCARD), sel, list);
	}
	if (list->n > 0)
		qsort(list->item, list->n, sizeof(*list->item),
		    sel->source != NULL ? decision_cmp : precedence_cmp);
}

struct entry_source *
source_with_id(const struct config_entry *e, const char *id)
{
	for (size_t i = 0; i < e->sources.n && !str_empty(id); i++)
		if (strcasecmp(str_or(e->sources.item[i].id, ""), id) == 0)
			return &e->sources.item[i];
	return NULL;
}

const struct config_entry *
store_intention_entry(const struct store *s, const char *id)
{
	const struct config_entry *e = NULL;

	while ((e = store_config_next(s, KIND_INTENTIONS, e)) != NULL &&
	    source_with_id(e, id) == NULL)
		continue;
	return e;
}

/* ---- mutations ---- */

void
source_remove(struct config_entry *e, struct entry_source *s)
{
	schema_clear(&entry_source_schema, s);
	e->sources.n--;
	memmove(s, s + 1, (size_t)(e->sources.item + e->sources.n - s) *
	    sizeof(*s));
}

static struct entry_source *
source_named(const struct config_entry *e, const char *name)
{
	const struct intention_select sel = { .source = str_or(name, "") };

	for (size_t i = 0; i < e->sources.n; i++)
		if (is_selected(e, &e->sources.item[i], &sel))
			return &e->sources.item[i];
	return NULL;
}

static char *
check_ids(const struct config_entry *e)
{
	for (size_t i = 0; i < e->sources.n; i++)
		if (str_empty(e->sources.item[i].id))
			return error_format("cannot use legacy intention API "
			    "to edit intentions with a destination of \"%s\" "
			    "after editing them via a service-intentions "
			    "config entry", str_or(e->name, ""));
	return NULL;
}

/* Changes a copy of the entry, and stores it if it is valid. */
static char *
mutate_entry(struct store *s, uint64_t index, const char *op,
    const struct source_mutation *m, struct config_entry *e, struct changes *ch)
{
	bool			 create = same(op, "create");
	bool			 by_id = create || !str_empty(m->id);
	struct entry_source	*source = NULL;
	struct gotime		 created = m->value.created;
	char			*error;

	if (by_id && (error = check_ids(e)) != NULL)
		return error;
	if (!create)
		source = by_id ? source_with_id(e, m->id) :
		    source_named(e, m->source.name);
	if (same(op, "delete")) {
		if (source == NULL)
			return NULL;
		source_remove(e, source);
	} else {
		if (source == NULL)
			source = VEC_ADD(&e->sources);
		else
			created = source->created;
		schema_clear(&entry_source_schema, source);
		schema_copy(&entry_source_schema, source, &m->value);
		source->created = created;
	}
	if (e->sources.n == 0)
		return config_change(s, index, CONFIG_DELETE, true, e, ch);
	if ((error = config_sources_check(e, by_id)) != NULL)
		return error;
	return config_change(s, index, CONFIG_PUT, true, e, ch);
}

static char *
mutate(struct store *s, uint64_t index, const char *op,
    const struct source_mutation *m, struct changes *ch)
{
	const struct config_entry	*old;
	struct config_entry		 e = { 0 };
	char				*error;

	if (!same(op, "create") && !same(op, "update") && !same(op, "upsert") &&
	    !same(op, "delete"))
		return error_format("Invalid Intention mutation operation '%s'",
		    op);
	if (str_empty(m->id))
		old = store_config(s, KIND_INTENTIONS, m->destination.name);
	else if ((old = store_intention_entry(s, m->id)) == NULL)
		return error_format("Cannot %s non-existent intention: '%s'",
		    same(op, "delete") ? "delete" : "modify", m->id);
	if (old != NULL)
		schema_copy(&config_entry_schema, &e, old);
	else {
		str_set(&e.kind, KIND_INTENTIONS);
		str_set(&e.name, m->destination.name);
	}
	error = mutate_entry(s, index, op, m, &e, ch);
	schema_clear(&config_entry_schema, &e);
	return error;
}

void
store_entry_intention(struct wbuf *w, const char *op,
    const struct source_mutation *m)
{
	struct intention_entry q = {
		.op = (char *)op, .mutation = (struct source_mutation *)m
	};

	wb_u8(w, ENTRY_INTENTION);
	schema_encode_lean(&intention_entry_schema, &q, w);
}

bool
apply_intention(struct store *s, uint64_t index, const uint8_t *p, size_t len,
    struct store_answer *a, struct changes *ch)
{
	struct intention_entry q;

	if (schema_decode_all(&intention_entry_schema, p, len, &q, NULL) == -1)
		return false;
	if (q.mutation == NULL)
		intention_apply_old(s, index, str_or(q.op, ""), q.intention);
	else if ((a->error = mutate(s, index, str_or(q.op, ""), q.mutation,
	    ch)) == NULL)
		mp_str(&a->body, str_or(q.mutation->id, q.mutation->value.id));
	schema_clear(&intention_entry_schema, &q);
	return true;
}

void
store_import_intentions(struct store *s, uint64_t index, const uint8_t *txn,
    size_t len)
{
	struct txn_request	t;
	struct intention_entry	q;

	if (schema_decode_all(&txn_request_schema, txn, len, &t, NULL) == -1)
		return;
	for (size_t i = 0; i < t.ops.n; i++) {
		const struct bytes *op = &t.ops.item[i].intention;

		if (op->n == 0 || schema_decode_all(&intention_entry_schema,
		    op->p, op->n, &q, NULL) == -1)
			continue;
		if (same(q.op, "create") || same(q.op, "update") ||
		    same(q.op, "delete"))
			intention_apply_old(s, index, q.op, q.intention);
		schema_clear(&intention_entry_schema, &q);
	}
	schema_clear(&txn_request_schema, &t);
}
