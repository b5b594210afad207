/*
 * Intention mutations in the log of Consul 1.9 and later.  Each changes one
 * source of a service-intentions entry, which the store keeps as a record
 * (store_keep.c).  The fields that a mutation does not need pass through as
 * unknown ones.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/store/store_snapshot.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"

#define KIND		"service-intentions"
#define PRECEDENCE_MAX	9

#define ENTRY_SOURCE(F, T)						\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , peer, "Peer", S_OPT, NULL)				\
	F(T, STR, , type, "Type", 0, NULL)				\
	F(T, INT, , precedence, "Precedence", 0, NULL)			\
	F(T, STR, , id, "LegacyID", 0, NULL)				\
	F(T, STRMAP, , meta, "LegacyMeta", 0, NULL)			\
	F(T, ANY, , created, "LegacyCreateTime", 0, NULL)		\
	F(T, ANY, , updated, "LegacyUpdateTime", 0, NULL)		\
	UNKNOWN_FIELDS(F, T)
SCHEMA_DECLARE(entry_source, ENTRY_SOURCE)
SCHEMA_DEFINE(entry_source, ENTRY_SOURCE)

#define SOURCES_ENTRY(F, T)						\
	F(T, STR, , kind, "Kind", 0, NULL)				\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STRMAP, , meta, "Meta", 0, NULL)				\
	F(T, LIST, entry_source, sources, "Sources", 0, NULL)		\
	RAFT_INDEX(F, T)						\
	UNKNOWN_FIELDS(F, T)
SCHEMA_DECLARE(sources_entry, SOURCES_ENTRY)
SCHEMA_DEFINE(sources_entry, SOURCES_ENTRY)

#define ENTRY_REQUEST(F, T)						\
	F(T, STR, , op, "Op", 0, NULL)					\
	F(T, STRUCT, sources_entry, entry, "Entry", 0, NULL)
SCHEMA_DECLARE(entry_request, ENTRY_REQUEST)
SCHEMA_DEFINE(entry_request, ENTRY_REQUEST)

#define MUTATION(F, T)							\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STRUCT, service_name, destination, "Destination", 0, NULL)	\
	F(T, STRUCT, service_name, source, "Source", 0, NULL)		\
	F(T, STRUCT, entry_source, value, "Value", 0, NULL)
SCHEMA_DECLARE(mutation, MUTATION)
SCHEMA_DEFINE(mutation, MUTATION)

#define MUTATION_REQUEST(F, T)						\
	F(T, STR, , op, "Op", 0, NULL)					\
	F(T, STRUCT, mutation, mutation, "Mutation", 0, NULL)
SCHEMA_DECLARE(mutation_request, MUTATION_REQUEST)
SCHEMA_DEFINE(mutation_request, MUTATION_REQUEST)

static bool
same(const char *a, const char *b)
{
	return strcmp(str_or(a, ""), str_or(b, "")) == 0;
}

/* Returns the source that the mutation names, by ID if it has one, or NULL. */
static struct entry_source *
find_source(const struct sources_entry *e, const struct mutation *m)
{
	for (size_t i = 0; i < e->sources.n; i++) {
		struct entry_source	*s = &e->sources.item[i];

		if (!str_empty(m->id) ? same(s->id, m->id) :
		    str_empty(s->peer) && same(s->name, m->source.name))
			return s;
	}
	return NULL;
}

/* Decodes the entry that the mutation changes.  Leaves req empty if none. */
static void
find_entry(const struct store *s, const struct mutation *m,
    struct entry_request *req)
{
	const struct kept_record	*x;
	const uint8_t			*p;
	struct rbuf			 r;
	size_t				 n;

	memset(req, 0, sizeof(*req));
	TAILQ_FOREACH(x, &s->kept, entry) {
		if (x->type != REC_CONFIG_ENTRY)
			continue;
		rb_init(&r, x->body, x->len);
		p = mp_get_raw(&r, &n);
		rb_init(&r, p, n);
		p = mp_get_raw(&r, &n);
		if (!mp_raw_is(p, n, KIND) ||
		    schema_decode(&entry_request_schema, &r, req) == -1)
			continue;
		if (!str_empty(m->id) ? find_source(&req->entry, m) != NULL :
		    strcasecmp(str_or(req->entry.name, ""),
		    str_or(m->destination.name, "")) == 0)
			return;
		schema_clear(&entry_request_schema, req);
	}
}

/*
 * Sets what Consul derives, and sorts by precedence.  A write by names takes
 * the IDs from all sources.
 */
static void
normalize(struct sources_entry *e, bool by_id)
{
	struct entry_source	*list = e->sources.item, moved;

	for (size_t i = 0; i < e->sources.n; i++) {
		struct entry_source	*s = &list[i];

		if (str_empty(s->type))
			str_set(&s->type, "consul");
		s->precedence = PRECEDENCE_MAX - 3 * same(e->name, "*") -
		    same(s->name, "*");
		if (by_id)
			s->meta.set = true;
		else {
			str_set(&s->id, NULL);
			bytes_set(&s->created, "", 0);
			bytes_set(&s->updated, "", 0);
		}
		for (; s > list && s[-1].precedence < s->precedence; s--) {
			moved = s[-1];
			s[-1] = *s;
			*s = moved;
		}
	}
}

/* Returns false if the mutation has no effect. */
static bool
mutate(struct sources_entry *e, const char *op, const struct mutation *m)
{
	struct entry_source	*s = same(op, "create") ? NULL :
				    find_source(e, m);

	if (s == NULL && (same(op, "update") || same(op, "delete")))
		return false;
	if (s == NULL)
		s = VEC_ADD(&e->sources);
	schema_clear(&entry_source_schema, s);
	if (same(op, "delete"))
		memmove(s, s + 1, (size_t)(e->sources.item + --e->sources.n -
		    s) * sizeof(*s));
	else
		schema_copy(&entry_source_schema, s, &m->value);
	if (str_empty(e->kind)) {
		str_set(&e->kind, KIND);
		str_set(&e->name, m->destination.name);
	}
	normalize(e, same(op, "create") || !str_empty(m->id));
	return true;
}

/* Applies the request as an ordinary write of a configuration entry. */
static bool
write_entry(struct store *s, uint64_t index, struct entry_request *req)
{
	struct wbuf	inner, outer;
	bool		ok;

	str_set(&req->op, req->entry.sources.n > 0 ? "upsert" : "delete");
	wb_init(&inner, 0);
	wb_init(&outer, 0);
	mp_str(&inner, KIND);
	schema_encode(&entry_request_schema, req, &inner);
	mp_raw(&outer, inner.p, inner.len);
	ok = store_keep_entry(s, index, REC_CONFIG_ENTRY, outer.p, outer.len);
	wb_free(&inner);
	wb_free(&outer);
	return ok;
}

bool
intention_mutate(struct store *s, uint64_t index, const uint8_t *p, size_t len)
{
	struct mutation_request	m;
	struct entry_request	req;
	bool			ok;

	if (schema_decode_all(&mutation_request_schema, p, len, &m, NULL) == -1)
		return false;
	ok = same(m.op, "create") || same(m.op, "update") ||
	    same(m.op, "upsert") || same(m.op, "delete");
	find_entry(s, &m.mutation, &req);
	if (ok && mutate(&req.entry, m.op, &m.mutation))
		ok = write_entry(s, index, &req);
	schema_clear(&entry_request_schema, &req);
	schema_clear(&mutation_request_schema, &m);
	return ok;
}
