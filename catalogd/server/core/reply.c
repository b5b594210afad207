/*
 * The reply of an RPC method: its error, and the encoding of its body through
 * the caller's permissions and filter expression.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "common/codec/msgpack.h"

void
reply_clear(struct reply *r)
{
	shared_drop(r->shared);
	free(r->error);
	free(r->author);
	free(r->listed.item);
	wb_free(&r->delta);
	wb_free(&r->body);
}

void
reply_error(struct reply *r, const char *fmt, ...)
{
	struct wbuf w;
	va_list ap;
	char buf[1024];

	if (r->error != NULL)
		return;
	va_start(ap, fmt);
	vsnprintf(buf, sizeof(buf), fmt, ap);
	va_end(ap);
	wb_init(&w, 0);
	wb_str(&w, buf);
	r->error = wb_detach_str(&w);
}

void
reply_empty(struct reply *r)
{
	mp_map(&r->body, 0);
}

void
reply_begin_map(struct reply *r, const struct query_meta *meta, size_t n)
{
	mp_map(&r->body, n + 4 + (meta->history_id != 0) +
	    (meta->acl_version != 0));
	mp_str(&r->body, "ConsistencyLevel");
	mp_str(&r->body, meta->consistency_level);
	if (meta->acl_version != 0) {
		mp_str(&r->body, ACL_VERSION_KEY);
		mp_uint(&r->body, meta->acl_version);
	}
	if (meta->history_id != 0) {
		mp_str(&r->body, HISTORY_ID_KEY);
		mp_uint(&r->body, meta->history_id);
	}
	mp_str(&r->body, "Index");
	mp_uint(&r->body, meta->index);
}

void
reply_mark_filtered(struct reply *r)
{
	struct wbuf marked;
	struct rbuf rb;
	size_t n;

	rb_init(&rb, r->body.p, r->body.len);
	n = mp_get_map(&rb);
	if (r->body.err || !rb_ok(&rb))
		return;
	wb_init(&marked, 0);
	mp_map(&marked, n + 1);
	mp_str(&marked, FILTERED_KEY);
	mp_bool(&marked, true);
	wb_bytes(&marked, rb.p, r->body.len - (size_t)(rb.p - r->body.p));
	wb_reset(&r->body);
	wb_bytes(&r->body, marked.p, marked.len);
	wb_free(&marked);
}

static void
reply_too_much(struct reply *r)
{
	r->filter_ran_out = true;
	reply_error(r, FILTER_TOO_MUCH);
}

bool
reply_filter_begin(struct reply *r, size_t rows)
{
	if (r->filter == NULL || filter_begin(r->filter, rows, FILTER_WORK_MAX))
		return true;
	reply_too_much(r);
	return false;
}

bool
reply_filter_end(struct reply *r)
{
	if (r->filter == NULL || !filter_ran_out(r->filter))
		return true;
	reply_too_much(r);
	return false;
}

void
reply_encode(struct reply *r, struct schema *s, const void *obj)
{
	if (r->lean)
		schema_encode_lean(s, obj, &r->body);
	else
		schema_encode(s, obj, &r->body);
}

void
reply_visible(struct reply *r, struct schema *s, void *obj, reply_fn *fn)
{
	struct filter_cuts cuts = { .most = FILTER_WORK_MAX };
	struct row_cuts unseen = { 0 };

	if (r->rows)
		rows_judge(r->acl, s, obj, &unseen);
	if (r->filter != NULL)
		filter_rows(r->filter, s, obj, &cuts);
	if (cuts.too_many)
		reply_too_much(r);
	else
		fn(r, s, obj);
	filter_restore(&cuts);
	rows_restore(&unseen);
}

void
reply_schema(struct reply *r, struct schema *s, void *obj)
{
	reply_visible(r, s, obj, reply_encode);
}
