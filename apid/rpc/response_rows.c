/*
 * Lists, row by row.  When one row of a thousand has changed, the others are the
 * same bytes in catalogd's message as they were the last time, and so is their
 * JSON: it is copied from the answer that was given then (response_cache.c).
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/reply.h"
#include "apid/http/response.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/long_list.h"
#include "apid/rpc/query_options.h"
#include "apid/rpc/response_cache_int.h"
#include "apid/rpc/response_rows.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"

#define NIL 0xc0
#define LIST_SHORT 16384	/* bytes of a result */
#define SHIFT_MAX 4	/* rows that have come or gone between two looks */

struct list {
	struct request		*r;
	const uint8_t		*body;
	struct rbuf		 rb;
	struct schema		*schema;	/* of a row */
	void			*row;
	show_fn			*show;
	struct jw		*jw;
	size_t			 next;		/* of the rows before */
};

/* Is the i-th row of before what comes next?  A value does not end elsewhere. */
static bool
is_next(const struct list *l, size_t i)
{
	const struct given	*g = l->r->before;
	const struct list_row	*row;

	if (g == NULL || i >= g->rows.n)
		return false;
	row = &g->rows.item[i];
	return row->len <= l->rb.n &&
	    memcmp(g->message->p + row->at, l->rb.p, row->len) == 0;
}

/*
 * The same row of before, or NULL.  Mostly it is at the same place; when some have
 * come or gone in front of it, it is a little earlier or later.
 */
static const struct list_row *
find_before(struct list *l)
{
	size_t	i;

	if (is_next(l, l->next))
		return &l->r->before->rows.item[l->next++];
	for (i = 1; i <= SHIFT_MAX; i++) {
		if (is_next(l, l->next + i))
			l->next += i;
		else if (i <= l->next && is_next(l, l->next - i))
			l->next -= i;
		else
			continue;
		return &l->r->before->rows.item[l->next++];
	}
	l->next++;		/* as if it was this one that has changed */
	return NULL;
}

static void
copy_row(struct list *l, const struct list_row *old)
{
	const struct given	*g = l->r->before;
	const uint8_t		*text = g->plain.p != NULL ? g->plain.p :
				    g->answer->text;
	const uint8_t		*from = text + old->text_at, *start;

	(void)rb_bytes(&l->rb, old->len);
	/* In front of it are a comma and spaces. */
	if ((start = memchr(from, '{', old->text_len)) != NULL)
		jw_copy(l->jw, (const char *)start,
		    old->text_len - (size_t)(start - from));
}

static void
put_row(struct list *l)
{
	const struct list_row	*old = find_before(l);
	struct list_row		*row = VEC_ADD(&l->r->rows);

	row->at = (uint32_t)(l->rb.p - l->body);
	row->text_at = (uint32_t)jw_len(l->jw);
	if (old != NULL)
		copy_row(l, old);
	else
		write_row(l->r, l->jw, l->schema, &l->rb, l->row, l->show);
	row->len = (uint32_t)(l->rb.p - l->body) - row->at;
	row->text_len = (uint32_t)jw_len(l->jw) - row->text_at;
}

static void
put_rows(struct list *l)
{
	size_t	i, n = mp_get_array(&l->rb);

	l->row = xcalloc(1, l->schema->size);
	for (i = 0; i < n && rb_ok(&l->rb); i++)
		put_row(l);
	free(l->row);
}

/* What catalogd says beside the rows, without going through them once more. */
static void
put_meta(struct request *r, const uint8_t *body, size_t len,
    const uint8_t *rows, const uint8_t *end)
{
	struct wbuf	w;

	wb_init(&w, 0);
	wb_bytes(&w, body, (size_t)(rows - body));
	if (end > rows)
		wb_u8(&w, NIL);
	wb_bytes(&w, end, len - (size_t)(end - body));
	meta_headers(r, w.p, w.len, true);
	wb_free(&w);
}

static void
reply_whole(struct request *r, struct schema *s, const uint8_t *body,
    size_t len, show_fn *show)
{
	struct list	 l = { .r = r, .body = body, .show = show,
			    .schema = s->fields[0].sub, .jw = json_of(r) };
	const uint8_t	*rows;

	rb_init(&l.rb, body, len);
	if (r->before != NULL)
		jw_reserve(l.jw, &r->apid->same->text,
		    r->before->plain.p != NULL ? r->before->plain.len :
		    r->before->answer->len);
	else if (len < LIST_SHORT)	/* JSON has the unset fields, too */
		jw_reserve(l.jw, &r->apid->same->text, len + len / 2);
	jw_arr(l.jw);
	if (find_field(&l.rb, s->fields[0].name)) {
		rows = l.rb.p;
		put_rows(&l);
	} else
		rows = l.rb.p;
	jw_end_arr(l.jw);
	if (!rb_ok(&l.rb)) {
		jw_free(l.jw);
		reply_undecodable(r, s, &l.rb);
		return;
	}
	put_meta(r, body, len, rows, l.rb.p);
	reply_json(r, l.jw);
}

void
reply_list(struct request *r, struct schema *s, const uint8_t *body, size_t len,
    show_fn *show)
{
	if (!is_long_list(r, len)) {
		reply_whole(r, s, body, len, show);
		return;
	}
	reply_long_list(r, json_of(r), s, body, len, show,
	    LIST_HEADERS_EFFECTIVE);
}
