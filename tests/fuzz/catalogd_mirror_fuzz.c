/*
 * Fuzzes the event decoder and a mirror.  The input is a series of events, each
 * after a length of two bytes.  An empty event ends the stream.
 */
#include <stdlib.h>

#include "catalogd/mirror/mirror.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* Aborts if the response has other rows or another index than the mirror. */
static void
respond(const struct mirror *m, bool with_tag)
{
	char					tag[] = "v1";
	struct service_request			req = {
		.tag_filter = with_tag, .service_tag = tag
	};
	struct indexed_check_service_nodes	result;
	struct query_meta			meta = { 0 };
	struct wbuf				w;

	wb_init(&w, 0);
	if (mirror_respond(m, &req, NULL, &meta, &w) == -1)
		abort();
	/* A row can be nested too deeply for its place in a response. */
	if (schema_decode_all(&indexed_check_service_nodes_schema, w.p, w.len,
	    &result, NULL) == 0) {
		if (result.index != m->index || result.nodes.n > m->nrows ||
		    (!with_tag && result.nodes.n < m->nrows))
			abort();
		schema_clear(&indexed_check_service_nodes_schema, &result);
	}
	wb_free(&w);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct mirror	 m = { 0 };
	struct rbuf	 r;
	const uint8_t	*event;

	for (rb_init(&r, p, n); r.n > 0;) {
		n = rb_u16(&r);
		if ((event = rb_bytes(&r, n)) == NULL)
			break;
		if (n == 0)
			mirror_pause(&m);
		else if (mirror_apply(&m, event, n) == -1 && m.nrows > 0)
			abort();
		if ((m.live && m.index == 0) ||
		    (m.nrows == 0 && (m.bytes != 0 || m.digest != 0)))
			abort();
	}
	respond(&m, false);
	respond(&m, true);
	mirror_clear(&m);
	return 0;
}
