/*
 * Fuzzes the decoders of a row set.  The input is a series of messages, each
 * after a length of two bytes.  An empty one starts a new stream, and one that
 * begins like a MessagePack map is a response.  Every kind of list gets them.
 */
#include <stdlib.h>

#include "catalogd/agent/mirror/rowset.h"
#include "common/codec/msgpack.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* Aborts if the row set's own response has other rows or another index. */
static void
respond(const struct rowset *m, bool with_tag)
{
	char			tag[] = "v1";
	struct service_request	req = {
		.tag_filter = true, .service_tag = tag
	};
	struct rowset_match	match = { with_tag ? &req : NULL, NULL };
	struct rowset		back = { .kind = m->kind };
	struct query_meta	meta = { 0 };
	struct wbuf		w;

	wb_init(&w, 0);
	if (rowset_respond(m, &match, &meta, &w) == -1)
		abort();
	/* A row can be nested too deeply for its place in a response. */
	if (rowset_take_response(&back, w.p, w.len, &meta) == 0 &&
	    ((m->index != 0 && meta.index != m->index) ||
	    back.input.rows.n > m->rows.n ||
	    (!with_tag && back.input.rows.n < m->rows.n)))
		abort();
	rowset_clear(&back, NULL, NULL);
	wb_free(&w);
}

static void
take(struct rowset *m, const uint8_t *p, size_t n)
{
	struct subscribe_request	req = { 0 };
	struct query_meta		meta;
	enum rowset_step		step;
	struct rbuf			r;

	rb_init(&r, p, n);
	if (n == 0)
		rowset_subscribe(m, true, &req);
	else if (mp_peek(&r) == MP_MAP) {
		if (rowset_take_response(m, p, n, &meta) == 0)
			(void)rowset_apply(m, false, NULL, NULL);
		rowset_subscribe(m, true, &req);
	} else if ((step = rowset_take_event(m, p, n)) == ROWSET_COMPLETE)
		(void)rowset_apply(m, true, NULL, NULL);
	else if (step != ROWSET_INCOMPLETE)
		rowset_subscribe(m, false, &req);
}

static void
run(enum list_kind kind, const uint8_t *p, size_t n)
{
	struct rowset	 m = { .kind = kind };
	struct rbuf	 r;
	const uint8_t	*message;

	take(&m, p, 0);
	for (rb_init(&r, p, n); r.n > 0;) {
		n = rb_u16(&r);
		if ((message = rb_bytes(&r, n)) == NULL)
			break;
		take(&m, message, n);
		if ((m.live && m.index == 0) || (m.rows.n == 0 &&
		    (m.rows.bytes != 0 || m.rows.digest != 0)))
			abort();
	}
	respond(&m, false);
	if (kind_has_instances(kind))
		respond(&m, true);
	rowset_clear(&m, NULL, NULL);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	run(LIST_SERVICE, p, n);
	run(LIST_KEYS, p, n);
	run(LIST_CHECKS, p, n);
	run(LIST_NODES, p, n);
	return 0;
}
