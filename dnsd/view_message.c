/* Merges a whole VIEW message with the partial ones after it. */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "dnsd/view_message.h"

static int
instance_cmp(const struct view_entry *a, const struct view_entry *b)
{
	int	c = strcmp(str_or(a->node, ""), str_or(b->node, ""));

	return c != 0 ? c :
	    strcmp(str_or(a->service_id, ""), str_or(b->service_id, ""));
}

/* Compares two positions in the entries.  Equal instances keep their order. */
static int
position_cmp(const void *a, const void *b, void *arg)
{
	const struct view_entry	*entries = arg;
	size_t			 x = *(const size_t *)a, y = *(const size_t *)b;
	int			 c = instance_cmp(&entries[x], &entries[y]);

	return c != 0 ? c : (x > y) - (x < y);
}

static void
move_entry(struct msg_view *m, const struct view_entry *e)
{
	memcpy(VEC_ADD(&m->entries), e, sizeof(*e));
}

/* Keeps the last entry of each instance, sorted as catalogd sorts them. */
static void
drop_replaced(struct msg_view *m)
{
	struct view_entry	*all = m->entries.item, *e;
	size_t			 k, n = m->entries.n, *order;

	order = xcalloc(n + 1, sizeof(*order));
	for (k = 0; k < n; k++)
		order[k] = k;
	qsort_r(order, n, sizeof(*order), position_cmp, all);
	m->entries.item = NULL;
	m->entries.n = 0;
	for (k = 0; k < n; k++) {
		e = &all[order[k]];
		if (!str_empty(e->ended) ||
		    (k + 1 < n && instance_cmp(e, &all[order[k + 1]]) == 0))
			schema_clear(&view_entry_schema, e);
		else
			move_entry(m, e);
	}
	free(all);
	free(order);
}

/* Reads a partial message, and moves its entries to the end of the view. */
static bool
read_partial(struct rbuf *r, struct msg_view *m)
{
	struct msg_view	part;
	bool		partial;

	if (schema_decode(&msg_view_schema, r, &part) == -1)
		return false;
	for (size_t k = 0; k < part.entries.n; k++)
		move_entry(m, &part.entries.item[k]);
	part.entries.n = 0;
	m->index = part.index;
	partial = part.partial;
	schema_clear(&msg_view_schema, &part);
	return partial;
}

int
view_message_decode(const uint8_t *p, size_t len, struct msg_view *m)
{
	struct rbuf	r;
	bool		ok, merged = false;

	rb_init(&r, p, len);
	if (schema_decode(&msg_view_schema, &r, m) == -1)
		return -1;
	for (ok = !m->partial; ok && !rb_done(&r); merged = true)
		ok = read_partial(&r, m);
	if (!ok) {
		schema_clear(&msg_view_schema, m);
		return -1;
	}
	if (merged)
		drop_replaced(m);
	return 0;
}

bool
view_message_append(struct view *v, const uint8_t *p, size_t len)
{
	struct msg_view	m;
	struct wbuf	w;

	v->raw = xrealloc(v->raw, v->raw_len + len);
	memcpy(v->raw + v->raw_len, p, len);
	v->raw_len += len;
	if (v->raw_len <= 2 * v->raw_whole ||
	    view_message_decode(v->raw, v->raw_len, &m) == -1)
		return false;
	wb_init(&w, 0);
	schema_encode(&msg_view_schema, &m, &w);
	schema_clear(&msg_view_schema, &m);
	free(v->raw);
	view_keep(v, w.p, w.len);
	wb_free(&w);
	return true;
}

/* Encodes a view's messages as one, without the index. */
static bool
encode_content(const struct view *v, struct wbuf *w)
{
	struct msg_view	m;

	if (view_message_decode(v->raw, v->raw_len, &m) == -1)
		return false;
	m.index = 0;
	schema_encode(&msg_view_schema, &m, w);
	schema_clear(&msg_view_schema, &m);
	return true;
}

bool
view_message_equal(const struct view *a, const struct view *b)
{
	struct wbuf	x, y;
	bool		equal;

	if (a->raw_len == b->raw_len && memcmp(a->raw, b->raw, a->raw_len) == 0)
		return true;
	wb_init(&x, 0);
	wb_init(&y, 0);
	equal = encode_content(a, &x) && encode_content(b, &y) &&
	    x.len == y.len && memcmp(x.p, y.p, x.len) == 0;
	wb_free(&x);
	wb_free(&y);
	return equal;
}
