/*
 * Fuzzes the decoders of a mirror.  The input is a series of messages, each
 * after a length of two bytes.  An empty one starts a new stream, and one that
 * begins like a MessagePack map is a response.  Every kind of list gets them.
 */
#include <stdlib.h>

#include "catalogd/mirror/mirror.h"
#include "common/codec/msgpack.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* Aborts if the mirror's own response has other rows or another index. */
static void
respond(const struct mirror *m, bool with_tag)
{
	char			tag[] = "v1";
	struct service_request	req = {
		.tag_filter = true, .service_tag = tag
	};
	struct mirror_match	match = { with_tag ? &req : NULL, NULL };
	struct mirror		back = { .kind = m->kind };
	struct query_meta	meta = { 0 };
	struct wbuf		w;

	wb_init(&w, 0);
	if (mirror_respond(m, &match, &meta, &w) == -1)
		abort();
	/* A row can be nested too deeply for its place in a response. */
	if (mirror_take_response(&back, w.p, w.len, &meta) == 0 &&
	    ((m->index != 0 && meta.index != m->index) ||
	    back.input.rows.n > m->rows.n ||
	    (!with_tag && back.input.rows.n < m->rows.n)))
		abort();
	mirror_clear(&back, NULL, NULL);
	wb_free(&w);
}

static void
take(struct mirror *m, const uint8_t *p, size_t n)
{
	struct subscribe_request	req = { 0 };
	struct query_meta		meta;
	enum mirror_step		step;
	struct rbuf			r;

	rb_init(&r, p, n);
	if (n == 0)
		mirror_subscribe(m, true, &req);
	else if (mp_peek(&r) == MP_MAP) {
		if (mirror_take_response(m, p, n, &meta) == 0)
			(void)mirror_apply(m, false, NULL, NULL);
		mirror_subscribe(m, true, &req);
	} else if ((step = mirror_take_event(m, p, n)) == MIRROR_COMPLETE)
		(void)mirror_apply(m, true, NULL, NULL);
	else if (step != MIRROR_INCOMPLETE)
		mirror_subscribe(m, false, &req);
}

static void
run(enum list_kind kind, const uint8_t *p, size_t n)
{
	struct mirror	 m = { .kind = kind };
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
	mirror_clear(&m, NULL, NULL);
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
