/*
 * Fuzzes the Subscribe codec.  The input is used as a request, and as the
 * msgpack of a proxy's configuration, which the encoder converts.
 */
#include <stdlib.h>

#include "common/schema/schema_protobuf.h"
#include "common/subscribe/subscribe.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* Aborts unless the update is one field that spans the whole buffer. */
static void
encode(const struct check_service_node *row)
{
	struct wbuf	w;
	struct rbuf	r;

	wb_init(&w, 0);
	subscribe_put_instance(&w, UPDATE_REGISTER, row);
	rb_init(&r, w.p, w.len);
	pb_skip(&r, pb_get(&r));
	if (!rb_done(&r))
		abort();
	wb_free(&w);
}

/* Aborts unless disco's own fields survive another encoding. */
static void
round_trip(const struct subscribe_request *req)
{
	struct subscribe_request	again;
	struct wbuf			w;

	wb_init(&w, 0);
	subscribe_request_encode(req, &w);
	if (w.len > 0) {
		if (subscribe_request_decode(w.p, w.len, &again) == -1 ||
		    again.topic != req->topic || again.grant != req->grant ||
		    again.digest != req->digest ||
		    again.history != req->history ||
		    again.resume != req->resume)
			abort();
		schema_clear(&subscribe_request_schema, &again);
	}
	wb_free(&w);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct check_service_node	row = { 0 };
	struct subscribe_request	req;
	struct bytes any = { (uint8_t *)(uintptr_t)p, n, true };

	if (subscribe_request_decode(p, n, &req) == 0) {
		round_trip(&req);
		row.service.service = req.key;
		encode(&row);
		row.service.service = NULL;
		schema_clear(&subscribe_request_schema, &req);
	}
	row.service.proxy.config = any;
	row.service.proxy.upstreams = any;
	row.service.proxy.expose.paths = any;
	encode(&row);
	return 0;
}
