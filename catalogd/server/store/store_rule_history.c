/*
 * History rows for changes of rules.  A row names its object, and never has the
 * object's secret, rules or configuration.  That of a prepared query also has
 * the service and the tags that it selects.
 */
#include "catalogd/server/store/store_rule_history.h"

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_i.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_entry.h"
#include "common/model/query_template.h"

#define SELECTION_MAX	200	/* bytes */

/* A row only reads its strings. */
#define TEXT(s) ((char *)(uintptr_t)(s))

/* ---- the cause ---- */

#define RULE_STAMP(F, T) CAUSE_FIELD(F, T)
SCHEMA_DECLARE(rule_stamp, RULE_STAMP)
SCHEMA_DEFINE(rule_stamp, RULE_STAMP)

bool
store_is_rule_entry(uint8_t type)
{
	return store_is_acl_entry(type) || type == ENTRY_INTENTION ||
	    type == ENTRY_CONFIG || type == ENTRY_QUERY;
}

/*
 * The cause is the last field of the body's map.  The body of ENTRY_CONFIG is a
 * string, so there a map with that one field follows it.
 */
void
store_stamp_rule_entry(struct wbuf *entry, const struct cause *cause)
{
	struct wbuf	stamped;
	struct rbuf	r;

	if (entry->p[0] == ENTRY_CONFIG)
		mp_map(entry, 1);
	else {
		rb_init(&r, entry->p, entry->len);
		wb_init(&stamped, 0);
		wb_u8(&stamped, rb_u8(&r));
		mp_map(&stamped, mp_get_map(&r) + 1);
		wb_bytes(&stamped, r.p, r.n);
		wb_free(entry);
		*entry = stamped;
	}
	mp_str(entry, "DiscoCause");
	schema_encode_lean(&cause_schema, cause, entry);
}

void
rule_history_cause(uint8_t type, const uint8_t *body, size_t len,
    struct cause *cause)
{
	struct rule_stamp	stamp;
	struct rbuf		r;
	size_t			n;

	memset(cause, 0, sizeof(*cause));
	rb_init(&r, body, len);
	if (type == ENTRY_CONFIG)
		(void)mp_get_raw(&r, &n);
	if (schema_decode(&rule_stamp_schema, &r, &stamp) == 0)
		*cause = stamp.cause;
}

static char *
change_word(const void *was, const void *is)
{
	return TEXT(is == NULL ? "deleted" : was == NULL ? "created" :
	    "updated");
}

/* ---- writes that change nothing ---- */

static int
encoded_cmp(const void *pa, const void *pb)
{
	const struct wbuf	*a = pa, *b = pb;

	if (a->len != b->len)
		return a->len < b->len ? -1 : 1;
	return a->len == 0 ? 0 : memcmp(a->p, b->p, a->len);
}

static bool
is_index_field(struct rbuf r)
{
	size_t		 len;
	const uint8_t	*key = mp_get_raw(&r, &len);

	return mp_raw_is(key, len, "CreateIndex") ||
	    mp_raw_is(key, len, "ModifyIndex");
}

/*
 * Copies a value with its maps sorted, and without the Raft indexes of the
 * outermost.  Entries have opaque maps, which Go writes in random order.
 */
static void
put_canonical(struct rbuf *r, struct wbuf *w, unsigned depth)
{
	enum mp_type	 type = depth < MP_DEPTH_MAX ? mp_peek(r) : MP_EXT;
	const uint8_t	*start = r->p;
	struct wbuf	*pairs;
	size_t		 n, kept = 0;

	if (type == MP_ARRAY) {
		mp_array(w, n = mp_get_array(r));
		while (n-- > 0)
			put_canonical(r, w, depth + 1);
		return;
	}
	if (type != MP_MAP) {
		mp_skip(r);
		wb_bytes(w, start, (size_t)(r->p - start));
		return;
	}
	n = mp_get_map(r);
	pairs = xcalloc(n + 1, sizeof(*pairs));
	while (n-- > 0) {
		if (depth == 0 && is_index_field(*r)) {
			mp_skip(r);
			mp_skip(r);
			continue;
		}
		wb_init(&pairs[kept], 0);
		put_canonical(r, &pairs[kept], depth + 1);
		put_canonical(r, &pairs[kept++], depth + 1);
	}
	qsort(pairs, kept, sizeof(*pairs), encoded_cmp);
	mp_map(w, kept);
	for (size_t i = 0; i < kept; i++) {
		wb_bytes(w, pairs[i].p, pairs[i].len);
		wb_free(&pairs[i]);
	}
	free(pairs);
}

/* Returns true if a write has replaced an object with its equal. */
static bool
is_idle_write(const struct store *s, struct schema *schema, const void *was,
    const void *is)
{
	const void	*const objects[] = { was, is };
	struct wbuf	 plain, canonical[NELEM(objects)];
	struct rbuf	 r;
	bool		 idle;

	if (was == NULL || is == NULL || s->level.level < LEVEL_HISTORY_CHANGES)
		return false;
	for (size_t i = 0; i < NELEM(objects); i++) {
		wb_init(&plain, 0);
		wb_init(&canonical[i], 0);
		schema_encode_lean(schema, objects[i], &plain);
		rb_init(&r, plain.p, plain.len);
		put_canonical(&r, &canonical[i], 0);
		wb_free(&plain);
	}
	idle = encoded_cmp(&canonical[0], &canonical[1]) == 0;
	wb_free(&canonical[0]);
	wb_free(&canonical[1]);
	return idle;
}

/* ---- the ACL tables ---- */

static void
record_step(struct store *s, uint64_t index, const struct acl_step *x,
    struct changes *ch)
{
	static const char *const	 kinds[ACL_KINDS] = {
		[ACL_TOKENS] = HISTORY_TOKEN, [ACL_POLICIES] = HISTORY_POLICY,
		[ACL_ROLES] = HISTORY_ROLE,
		[ACL_BINDING_RULES] = HISTORY_BINDING_RULE,
		[ACL_AUTH_METHODS] = HISTORY_AUTH_METHOD
	};
	const struct acl_row		*row = x->came != NULL ? x->came :
					    x->gone;
	const struct acl_token		*token = row->obj;
	const struct acl_binding_rule	*rule = row->obj;
	struct history_row		 r = { .kind = TEXT(kinds[row->kind]),
					    .to = change_word(x->gone, x->came) };

	if (x->gone != NULL && x->came != NULL && is_idle_write(s,
	    acl_schema(row->kind), x->gone->obj, x->came->obj))
		return;
	/* The ID of a token's row is its secret. */
	if (row->kind == ACL_TOKENS) {
		r.name = TEXT(str_empty(token->accessor) ? "legacy" :
		    token->accessor);
		r.why = xstrdup(token->description);
	} else if (row->kind == ACL_POLICIES || row->kind == ACL_ROLES) {
		r.name = TEXT(row->name);
		if (x->gone != NULL && strcmp(x->gone->name, row->name) != 0)
			xasprintf(&r.why, "renamed from %s", x->gone->name);
	} else {
		r.name = TEXT(row->id);
		if (row->kind == ACL_BINDING_RULES)
			xasprintf(&r.why, "auth method %s",
			    str_or(rule->auth_method, ""));
	}
	if (!str_empty(r.name))
		history_event(s, index, &r, ch);
	free(r.why);
}

void
rule_history_acl(struct store *s, uint64_t index, struct changes *ch)
{
	for (size_t i = 0; s->history.cause != NULL && i < s->acl.steps.n; i++)
		record_step(s, index, &s->acl.steps.item[i], ch);
}

/* ---- intentions ---- */

/* Returns the source's peer or sameness group, or "". */
static const char *
origin_of(const struct entry_source *x)
{
	return str_empty(x->peer) ? str_or(x->group, "") : x->peer;
}

static int
source_cmp(const void *pa, const void *pb)
{
	const struct entry_source	*a = pa, *b = pb;
	int				 c = strcmp(origin_of(a), origin_of(b));

	return c != 0 ? c : strcmp(str_or(a->name, ""), str_or(b->name, ""));
}

/* Returns a shallow copy from a position on.  The caller frees its array. */
static struct entry_source_vec
sorted_sources(const struct config_entry *e, size_t from)
{
	struct entry_source_vec	v = { 0 };

	for (size_t i = from; e != NULL && i < e->sources.n; i++)
		*(struct entry_source *)VEC_ADD(&v) = e->sources.item[i];
	if (v.n > 1)
		qsort(v.item, v.n, sizeof(*v.item), source_cmp);
	return v;
}

static char *
action_of(const struct entry_source *x)
{
	return str_empty(x->action) ? TEXT("HTTP rules") : x->action;
}

static bool
same_permissions(const struct entry_source *a, const struct entry_source *b)
{
	bool	same = a->permissions.n == b->permissions.n;

	for (size_t i = 0; same && i < a->permissions.n; i++)
		same = schema_equal(&http_permission_schema,
		    &a->permissions.item[i], &b->permissions.item[i]);
	return same;
}

static void
record_source(struct store *s, uint64_t index, char *destination,
    const struct entry_source *was, const struct entry_source *is,
    struct changes *ch)
{
	const struct entry_source	*x = is != NULL ? is : was;
	struct history_row		 r = {
		.kind = TEXT(HISTORY_INTENTION), .service = destination,
		.from = was != NULL ? action_of(was) : NULL,
		.to = is != NULL ? action_of(is) : TEXT("deleted")
	};

	if (x == NULL)
		return;
	if (was != NULL && is != NULL && strcmp(r.from, r.to) == 0) {
		if (same_permissions(was, is))
			return;
		r.to = TEXT("updated");
	}
	xasprintf(&r.name, "%s%s%s", origin_of(x),
	    *origin_of(x) != '\0' ? "/" : "",
	    str_empty(x->name) ? "*" : x->name);
	history_event(s, index, &r, ch);
	free(r.name);
}

/* Returns how many sources at the start of both lists have not changed. */
static size_t
count_unchanged(const struct entry_source_vec *a,
    const struct entry_source_vec *b)
{
	size_t	n = 0;

	while (n < a->n && n < b->n &&
	    source_cmp(&a->item[n], &b->item[n]) == 0 &&
	    str_equal(a->item[n].action, b->item[n].action) &&
	    same_permissions(&a->item[n], &b->item[n]))
		n++;
	return n;
}

/* Each source that has changed gets a row, however the entry was written. */
static void
record_intentions(struct store *s, uint64_t index, char *destination,
    const struct config_entry *was, const struct config_entry *is,
    struct changes *ch)
{
	size_t			from = was == NULL || is == NULL ? 0 :
				    count_unchanged(&was->sources, &is->sources);
	struct entry_source_vec	a = sorted_sources(was, from);
	struct entry_source_vec	b = sorted_sources(is, from);

	for (size_t i = 0, k = 0; i < a.n || k < b.n;) {
		int	c = i == a.n ? 1 : k == b.n ? -1 :
			    source_cmp(&a.item[i], &b.item[k]);

		record_source(s, index, destination,
		    c <= 0 ? &a.item[i++] : NULL, c >= 0 ? &b.item[k++] : NULL,
		    ch);
	}
	free(a.item);
	free(b.item);
}

/* ---- configuration entries ---- */

void
rule_history_config(struct store *s, uint64_t index,
    const struct config_entry *was, const struct config_entry *is,
    struct changes *ch)
{
	const struct config_entry	*e = is != NULL ? is : was;
	enum config_guard		 guard = config_kind(e->kind)->guard;
	struct history_row		 r = { .kind = TEXT(HISTORY_ENTRY),
					    .to = change_word(was, is) };

	if (s->history.cause == NULL)
		return;
	if (guard == GUARD_INTENTIONS) {
		record_intentions(s, index, e->name, was, is, ch);
		return;
	}
	if (is_idle_write(s, &config_entry_schema, was, is))
		return;
	if (guard == GUARD_SERVICE || guard == GUARD_GATEWAY)
		r.service = e->name;
	xasprintf(&r.name, "%s/%s", e->kind, str_or(e->name, ""));
	history_event(s, index, &r, ch);
	free(r.name);
}

/* ---- prepared queries ---- */

/* Returns a text such as "web [green]", for the caller to free. */
static char *
selection_of(const struct prepared_query *q)
{
	const struct strs	*tags = &q->service.tags;
	struct wbuf		 w;
	char			*text;

	wb_init(&w, 0);
	wb_str(&w, str_or(q->service.service, ""));
	for (size_t i = 0; i < tags->n; i++)
		wb_printf(&w, "%s%s%s", i == 0 ? " [" : ", ",
		    str_or(tags->item[i], ""), i == tags->n - 1 ? "]" : "");
	text = wb_detach_str(&w);
	text[utf8_good(text, strnlen(text, SELECTION_MAX))] = '\0';
	return text;
}

/* A query without a name gets no row, because its ID is a secret. */
static void
record_query(struct store *s, uint64_t index, const struct prepared_query *was,
    const struct prepared_query *is, struct changes *ch)
{
	const struct prepared_query	*q = is != NULL ? is : was;
	struct history_row		 r = {
		.kind = TEXT(HISTORY_QUERY), .to = change_word(was, is),
		.name = TEXT(str_or(q->name, "*")),
		.service = q->service.service
	};
	char				*before, *after;

	if (str_empty(q->name) && !template_is(q))
		return;
	before = selection_of(was != NULL ? was : q);
	after = selection_of(q);
	if (strcmp(before, after) == 0)
		r.why = after;
	else {
		r.from = before;
		r.to = after;
	}
	history_event(s, index, &r, ch);
	free(before);
	free(after);
}

void
rule_history_query(struct store *s, uint64_t index,
    const struct prepared_query *was, const struct prepared_query *is,
    struct changes *ch)
{
	if (s->history.cause == NULL ||
	    s->level.level < LEVEL_HISTORY_CHANGES ||
	    is_idle_write(s, &prepared_query_schema, was, is))
		return;
	/* A reader of the new name may not be allowed to read the old one. */
	if (was != NULL && is != NULL &&
	    strcmp(str_or(was->name, ""), str_or(is->name, "")) != 0) {
		record_query(s, index, was, NULL, ch);
		was = NULL;
	}
	record_query(s, index, was, is, ch);
}
