/*
 * rpcd/rpc_stream: a message cut in pieces ends where it does in one piece,
 * and the scanner agrees with the decoder about what one object is.  A query
 * that is changed for the leader keeps its structure.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/query/query_wait.h"
#include "rpcd/rpc_stream.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static enum rpc_result
feed(struct rpc_reader *r, const uint8_t *p, size_t n, size_t piece,
    size_t *at)
{
	enum rpc_result	 res = RPC_MORE;
	size_t		 k, used;

	for (*at = 0; *at < n && res == RPC_MORE; *at += used) {
		k = n - *at < piece ? n - *at : piece;
		res = rpc_reader_feed(r, p + *at, k, &used);
		if (used > k || (res == RPC_MORE && used != k))
			abort();
	}
	return res;
}

/* Both must stop at the same byte. */
static void
compare_with_decoder(const uint8_t *p, size_t n)
{
	struct mp_scan	 s;
	struct rbuf	 b;
	size_t		 used;

	mp_scan_init(&s, RPC_MESSAGE_MAX);
	if (mp_scan_feed(&s, p, n, &used) != SCAN_DONE)
		return;
	rb_init(&b, p, used);
	mp_skip(&b);
	if (rb_ok(&b) && b.n != 0)
		abort();
}

/* The input is a request, and the rest is its response. */
static void
rewrite_query(const uint8_t *p, size_t n)
{
	struct rbuf	 before, after;
	uint8_t		*copy;

	rb_init(&before, p, n);
	mp_skip(&before);
	if (!rb_ok(&before) || !query_went_back(p, n, before.p, before.n))
		return;
	copy = (uint8_t *)xmemdup_str(p, n);
	query_ask_leader(copy, n);
	rb_init(&after, copy, n);
	mp_skip(&after);
	if (!rb_ok(&after) || after.n != before.n ||
	    query_went_back(copy, n, before.p, before.n))
		abort();
	free(copy);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct rpc_reader	 whole, cut;
	struct rpc_header	 h;
	enum rpc_result		 a, b;
	size_t			 at_a, at_b, len;

	rpc_reader_init(&whole);
	rpc_reader_init(&cut);
	a = feed(&whole, p, n, n, &at_a);
	b = feed(&cut, p, n, 3, &at_b);
	if (a != b || (a == RPC_MESSAGE && at_a != at_b))
		abort();
	if (a == RPC_MESSAGE) {
		if (rpc_reader_header(&whole, &h) == 0)
			rpc_header_clear(&h);
		(void)rpc_reader_body(&whole, &len);
		if (len == 0 || whole.header_len + len != at_a)
			abort();
	}
	compare_with_decoder(p, n);
	rewrite_query(p, n);
	rpc_reader_clear(&whole);
	rpc_reader_clear(&cut);
	return 0;
}
