/*
 * The rows of a row set, and the responses that are made of them.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/mirror/rowset.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/filter/filter.h"
#include "common/response/instance_match.h"

struct rowset_row {
	RB_ENTRY(rowset_row)	entry;
	uint64_t		digest;		/* 0: not computed yet */
	uint64_t		tags;		/* a bit for each slot */
	size_t			key_len;
	size_t			len;		/* 0: a removal, in the input */
	uint8_t			bytes[];	/* the key, then the encoding */
};

/* An input that is being applied. */
struct change {
	struct rowset	*rowset;
	list_row_fn	*fn;
	void		*arg;
	uint64_t	 tags;		/* slots of the old and new rows */
	bool		 any;
};

static int
row_cmp(const struct rowset_row *a, const struct rowset_row *b)
{
	int	c = memcmp(a->bytes, b->bytes,
		    a->key_len < b->key_len ? a->key_len : b->key_len);

	if (c != 0)
		return c;
	return a->key_len < b->key_len ? -1 : a->key_len > b->key_len;
}

RB_GENERATE_INTERNAL(rowset_tree, rowset_row, entry, row_cmp,
    __attribute__((unused)) static)

/* ---- tags ---- */

static uint64_t
tag_bit(const char *tag)
{
	uint64_t	hash = 0;

	for (const char *p = str_or(tag, ""); *p != '\0'; p++)
		hash = hash * 31 + (uint64_t)tolower((unsigned char)*p);
	return (uint64_t)1 << hash % ROWSET_TAG_SLOTS;
}

static uint64_t
tag_bits(const struct strs *tags)
{
	uint64_t	bits = 0;

	for (size_t i = 0; i < tags->n; i++)
		bits |= tag_bit(tags->item[i]);
	return bits;
}

/* Returns the bits that every instance in the result has. */
static uint64_t
required_bits(const struct service_request *req)
{
	if (req == NULL || !req->tag_filter)
		return 0;
	return str_empty(req->service_tag) ? tag_bits(&req->service_tags) :
	    tag_bit(req->service_tag);
}

/* ---- rows ---- */

static size_t
row_size(const struct rowset_row *row)
{
	return sizeof(*row) + row->key_len + row->len;
}

static const uint8_t *
row_data(const struct rowset_row *row)
{
	return row->bytes + row->key_len;
}

static struct rowset_row *
row_new(enum list_kind kind, const union kind_row *decoded, const uint8_t *data,
    size_t len)
{
	struct rowset_row	*row;
	struct wbuf		 key;

	wb_init(&key, 0);
	kind_put_key(kind, decoded, &key);
	row = xcalloc(1, sizeof(*row) + key.len + len);
	row->key_len = key.len;
	row->len = len;
	if (key.len > 0)
		memcpy(row->bytes, key.p, key.len);
	memcpy(row->bytes + key.len, data, len);
	if (kind_has_instances(kind))
		row->tags = tag_bits(&decoded->instance.service.tags);
	wb_free(&key);
	return row;
}

static bool
row_equal(const struct rowset_row *a, const struct rowset_row *b)
{
	return a->len == b->len &&
	    memcmp(row_data(a), row_data(b), a->len) == 0;
}

static void
row_report(const struct rowset_row *row, bool removed, list_row_fn *fn,
    void *arg)
{
	struct list_row	out = {
		.key = row->bytes, .key_len = row->key_len,
		.data = removed ? NULL : row_data(row),
		.len = removed ? 0 : row->len
	};

	if (fn != NULL)
		fn(&out, arg);
}

static struct rowset_row *
rows_first(const struct rowset_rows *rows)
{
	struct rowset_tree	tree = rows->tree;

	return RB_MIN(rowset_tree, &tree);
}

static struct rowset_row *
row_next(struct rowset_row *row)
{
	return RB_NEXT(rowset_tree, NULL, row);
}

static void
rows_remove(struct rowset_rows *rows, struct rowset_row *row)
{
	RB_REMOVE(rowset_tree, &rows->tree, row);
	rows->n--;
	rows->bytes -= row_size(row);
	rows->digest -= row->digest;
}

/* Takes over the row, and frees one that has the same key. */
static void
rows_put(struct rowset_rows *rows, struct rowset_row *row)
{
	struct rowset_row	*old = RB_INSERT(rowset_tree, &rows->tree, row);

	if (old != NULL) {
		rows_remove(rows, old);
		RB_INSERT(rowset_tree, &rows->tree, row);
		free(old);
	}
	rows->n++;
	rows->bytes += row_size(row);
	rows->digest += row->digest;
}

static void
rows_clear(struct rowset_rows *rows, list_row_fn *fn, void *arg)
{
	struct rowset_row	*row, *next;

	RB_FOREACH_SAFE(row, rowset_tree, &rows->tree, next) {
		rows_remove(rows, row);
		row_report(row, true, fn, arg);
		free(row);
	}
}

static void
drop_input(struct rowset *m)
{
	rows_clear(&m->input.rows, NULL, NULL);
	memset(&m->input, 0, sizeof(m->input));
}

void
rowset_pause(struct rowset *m)
{
	drop_input(m);
	m->live = false;
}

void
rowset_clear(struct rowset *m, list_row_fn *fn, void *arg)
{
	drop_input(m);
	rows_clear(&m->rows, fn, arg);
	*m = (struct rowset){ .kind = m->kind };
}

void
rowset_copy(struct rowset *m, const struct rowset *from)
{
	struct rowset_row	*row;

	for (row = rows_first(&from->rows); row != NULL; row = row_next(row))
		rows_put(&m->rows, memcpy(xmalloc(row_size(row)), row,
		    row_size(row)));
	m->index = from->index;
	m->summary = from->summary;
	memcpy(m->tag_change, from->tag_change, sizeof(m->tag_change));
}

void
rowset_each(const struct rowset *m, list_row_fn *fn, void *arg)
{
	struct rowset_row	*row;

	for (row = rows_first(&m->rows); row != NULL; row = row_next(row))
		row_report(row, false, fn, arg);
}

void
rowset_read_row(struct rowset *m, struct list_row *out)
{
	struct rowset_row	*row, *wanted;

	wanted = xcalloc(1, sizeof(*wanted) + out->key_len);
	wanted->key_len = out->key_len;
	if (out->key_len > 0)
		memcpy(wanted->bytes, out->key, out->key_len);
	row = RB_FIND(rowset_tree, &m->rows.tree, wanted);
	out->data = row == NULL ? NULL : row_data(row);
	out->len = row == NULL ? 0 : row->len;
	free(wanted);
}

bool
rowset_compare(const struct rowset *from, const struct rowset *to,
    list_row_fn *fn, void *arg)
{
	struct rowset_row	*a = rows_first(&from->rows);
	struct rowset_row	*b = rows_first(&to->rows);
	bool			 differ = false;
	int			 c;

	while ((a != NULL || b != NULL) && (fn != NULL || !differ)) {
		c = a == NULL ? 1 : b == NULL ? -1 : row_cmp(a, b);
		if (c != 0 || !row_equal(a, b)) {
			differ = true;
			row_report(c < 0 ? a : b, c < 0, fn, arg);
		}
		if (c <= 0)
			a = row_next(a);
		if (c >= 0)
			b = row_next(b);
	}
	return differ;
}

/* ---- events ---- */

/* Gives a row from a response the digest that it would have in a stream. */
static void
add_digest(struct rowset *m, struct rowset_row *row)
{
	struct schema	*schema = kind_get(m->kind)->row;
	union kind_row	 decoded;
	struct wbuf	 w;

	if (schema_decode_all(schema, row_data(row), row->len, &decoded,
	    NULL) == -1)
		return;
	wb_init(&w, 0);
	subscribe_put_element(&w, UPDATE_REGISTER, schema, &decoded);
	row->digest = subscribe_digest(w.p, w.len);
	m->rows.digest += row->digest;
	wb_free(&w);
	schema_clear(schema, &decoded);
}

void
rowset_subscribe(struct rowset *m, bool resume, struct subscribe_request *req)
{
	struct rowset_row	*row;

	rowset_pause(m);
	m->input.whole = !resume || m->index == 0;
	if (m->input.whole)
		return;
	RB_FOREACH(row, rowset_tree, &m->rows.tree)
		if (row->digest == 0)
			add_digest(m, row);
	req->resume = true;
	req->index = m->index;
	req->digest = m->rows.digest;
	req->history = m->summary.history;
}

static bool
take_update(const struct row_update *u, void *arg)
{
	struct rowset		*m = arg;
	struct schema		*schema = kind_get(m->kind)->row;
	bool			 removed = u->op != UPDATE_REGISTER;
	struct rowset_row	*row;
	union kind_row		 decoded;

	if (u->row == NULL) {
		m->input.summary = u->summary;
		return true;
	}
	if (schema_decode_all(schema, u->row, u->row_len, &decoded, NULL) == -1)
		return false;
	row = row_new(m->kind, &decoded, u->row, removed ? 0 : u->row_len);
	row->digest = removed ? 0 : u->digest;
	schema_clear(schema, &decoded);
	rows_put(&m->input.rows, row);
	return true;
}

/* Returns the digest that the rows will have with the input. */
static uint64_t
next_digest(struct rowset *m)
{
	struct rowset_row	*row, *old;
	uint64_t		 digest = m->rows.digest + m->input.rows.digest;

	RB_FOREACH(row, rowset_tree, &m->input.rows.tree)
		if ((old = RB_FIND(rowset_tree, &m->rows.tree, row)) != NULL)
			digest -= old->digest;
	return digest;
}

static enum rowset_step
end_snapshot(struct rowset *m)
{
	const struct rowset_input	*in = &m->input;

	if (in->index == 0)
		return ROWSET_INVALID;
	if (in->whole)
		return ROWSET_COMPLETE;
	return in->summary.digest == next_digest(m) ? ROWSET_COMPLETE :
	    ROWSET_DIFFERENT;
}

enum rowset_step
rowset_take_event(struct rowset *m, const uint8_t *p, size_t n)
{
	struct subscribe_event	e;

	if (subscribe_event_decode(p, n, &e, take_update, m) == -1)
		return ROWSET_INVALID;
	m->input.index = e.index;
	if (m->live)
		return e.new_snapshot || e.end_of_snapshot ||
		    e.index <= m->index ? ROWSET_INVALID : ROWSET_COMPLETE;
	if (e.new_snapshot) {
		drop_input(m);
		m->input.whole = true;
	} else if (e.end_of_snapshot)
		return end_snapshot(m);
	return ROWSET_INCOMPLETE;
}

/* ---- responses of servers ---- */

/* Rows are encoded again, so that equal rows have equal bytes. */
static int
take_rows(struct rowset *m, struct rbuf *r)
{
	struct schema	*schema = kind_get(m->kind)->row;
	union kind_row	 decoded;
	struct wbuf	 w;
	size_t		 n;

	wb_init(&w, 0);
	for (n = mp_get_array(r); n > 0; n--) {
		if (schema_decode(schema, r, &decoded) == -1)
			break;
		wb_reset(&w);
		schema_encode_lean(schema, &decoded, &w);
		rows_put(&m->input.rows, row_new(m->kind, &decoded, w.p,
		    w.len));
		schema_clear(schema, &decoded);
	}
	wb_free(&w);
	return n == 0 ? 0 : -1;
}

int
rowset_take_response(struct rowset *m, const uint8_t *p, size_t len,
    struct query_meta *meta)
{
	const uint8_t	*key;
	struct rbuf	 r;
	size_t		 key_len;

	rowset_pause(m);
	if (schema_decode_all(&query_meta_schema, p, len, meta, NULL) == -1)
		return -1;
	str_set(&meta->consistency_level, NULL);
	/* A query with index 0 would not block. */
	if (meta->index == 0)
		meta->index = 1;
	rb_init(&r, p, len);
	for (size_t n = mp_get_map(&r); n > 0 && rb_ok(&r); n--) {
		key = mp_get_raw(&r, &key_len);
		if (!mp_raw_is(key, key_len, kind_get(m->kind)->field))
			mp_skip(&r);
		else if (take_rows(m, &r) == -1)
			return -1;
	}
	m->input.whole = true;
	m->input.index = meta->index;
	m->input.summary.history = meta->history_id;
	m->input.summary.filtered = meta->filtered;
	return rb_ok(&r) ? 0 : -1;
}

/* ---- applying the input ---- */

static void
note_change(struct change *ch, const struct rowset_row *row, bool removed)
{
	ch->any = true;
	ch->tags |= row->tags;
	row_report(row, removed, ch->fn, ch->arg);
}

static void
remove_row(struct change *ch, struct rowset_row *row)
{
	rows_remove(&ch->rowset->rows, row);
	note_change(ch, row, true);
	free(row);
}

/* Takes over a row that has left the input. */
static void
apply_row(struct change *ch, struct rowset_row *row)
{
	struct rowset_rows	*rows = &ch->rowset->rows;
	struct rowset_row	*old = RB_FIND(rowset_tree, &rows->tree, row);

	if (row->len == 0) {
		if (old != NULL)
			remove_row(ch, old);
		free(row);
		return;
	}
	if (old == NULL || !row_equal(old, row)) {
		ch->tags |= old != NULL ? old->tags : 0;
		note_change(ch, row, false);
	}
	rows_put(rows, row);
}

bool
rowset_apply(struct rowset *m, bool streamed, list_row_fn *fn, void *arg)
{
	struct change		 ch = { .rowset = m, .fn = fn, .arg = arg };
	struct rowset_input	*in = &m->input;
	struct rowset_row	*row, *next;

	if (in->whole) {
		RB_FOREACH_SAFE(row, rowset_tree, &m->rows.tree, next)
			if (RB_FIND(rowset_tree, &in->rows.tree, row) == NULL)
				remove_row(&ch, row);
	}
	RB_FOREACH_SAFE(row, rowset_tree, &in->rows.tree, next) {
		rows_remove(&in->rows, row);
		apply_row(&ch, row);
	}
	/* Only an event shows that the other tags had no change meanwhile. */
	if (!m->live && (in->whole || in->index != m->index))
		ch.tags = UINT64_MAX;
	for (size_t i = 0; i < ROWSET_TAG_SLOTS; i++)
		if ((ch.tags >> i & 1) != 0)
			m->tag_change[i] = in->index;
	if (!m->live)
		m->summary = in->summary;
	m->index = in->index;
	m->live = streamed;
	drop_input(m);
	return ch.any;
}

/* ---- queries ---- */

/* As on a server, a change wakes only the queries whose tags it concerns. */
bool
rowset_has_news(const struct rowset *m, const struct rowset_match *match,
    uint64_t index)
{
	uint64_t	bits = required_bits(match->instances);

	for (size_t i = 0; i < ROWSET_TAG_SLOTS; i++)
		if ((bits >> i & 1) != 0 && m->tag_change[i] <= index)
			return false;
	return m->index > index;
}

static bool
row_matches(const struct rowset *m, const struct rowset_row *row,
    const struct rowset_match *match)
{
	const struct service_request	*req = match->instances;
	struct schema			*schema = kind_get(m->kind)->row;
	union kind_row			 decoded;
	bool				 ok = true;

	if (req != NULL && !req->tag_filter && req->node_meta_filters.n == 0)
		req = NULL;
	if (req == NULL && match->filter == NULL)
		return true;
	if (schema_decode_all(schema, row_data(row), row->len, &decoded,
	    NULL) == -1)
		return false;
	if (req != NULL)
		ok = tags_match(&decoded.instance.service.tags, req) &&
		    node_meta_matches(&decoded.instance.node,
		    &req->node_meta_filters);
	if (ok && match->filter != NULL)
		ok = filter_match(match->filter, &decoded);
	schema_clear(schema, &decoded);
	return ok;
}

/* Writes a response, up to its n rows. */
static void
put_head(struct wbuf *w, const struct rowset *m, const struct query_meta *meta,
    size_t n)
{
	mp_map(w, 4 + (size_t)meta->filtered + (meta->history_id != 0) +
	    (meta->acl_version != 0));
	if (meta->filtered) {
		mp_str(w, FILTERED_KEY);
		mp_bool(w, true);
	}
	if (meta->acl_version != 0) {
		mp_str(w, ACL_VERSION_KEY);
		mp_uint(w, meta->acl_version);
	}
	if (meta->history_id != 0) {
		mp_str(w, HISTORY_ID_KEY);
		mp_uint(w, meta->history_id);
	}
	mp_str(w, "Index");
	mp_uint(w, m->index);
	mp_str(w, "KnownLeader");
	mp_bool(w, meta->known_leader);
	mp_str(w, "LastContact");
	mp_int(w, meta->last_contact);
	mp_str(w, kind_get(m->kind)->field);
	mp_array(w, n);
}

int
rowset_respond(const struct rowset *m, const struct rowset_match *match,
    const struct query_meta *meta, struct wbuf *w)
{
	const struct filter	*filter = match->filter;
	struct rowset_row	*row, **found;
	uint64_t		 bits = required_bits(match->instances);
	size_t			 n = 0, len = 0, seen = 0;

	if (filter != NULL && !filter_begin(filter, m->rows.n, FILTER_WORK_MAX))
		return -1;
	found = xcalloc(m->rows.n + 1, sizeof(struct rowset_row *));
	for (row = rows_first(&m->rows); row != NULL; row = row_next(row)) {
		/* Stop decoding rows for a filter that has run out. */
		if (filter != NULL && ++seen % 1024 == 0 &&
		    filter_ran_out(filter)) {
			free(found);
			return -1;
		}
		if ((row->tags & bits) != bits || !row_matches(m, row, match))
			continue;
		found[n++] = row;
		len += row->len;
	}
	put_head(w, m, meta, n);
	(void)wb_grow(w, len);
	for (size_t i = 0; i < n; i++)
		wb_bytes(w, row_data(found[i]), found[i]->len);
	free(found);
	return w->err || (filter != NULL && filter_ran_out(filter)) ? -1 : 0;
}
