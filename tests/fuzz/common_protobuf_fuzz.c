/*
 * A request for a configuration, from whoever has no certificate yet, and the
 * answer to one: what is read of them is written and read again the same.
 */
#include <stdlib.h>
#include <string.h>

#include "common/schema/schema_protobuf.h"
#include "common/types/auto_config.h"
#include "common/base/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
again(struct schema *s, const uint8_t *p, size_t n)
{
	void		*a = xcalloc(1, s->size), *b = xcalloc(1, s->size);
	struct wbuf	 first, second;

	if (pb_decode(s, p, n, a) == 0) {
		wb_init(&first, 0);
		wb_init(&second, 0);
		pb_encode(s, a, &first);
		if (pb_decode(s, first.p, first.len, b) == -1)
			abort();
		pb_encode(s, b, &second);
		if (first.len != second.len || (first.len > 0 &&
		    memcmp(first.p, second.p, first.len) != 0))
			abort();
		wb_free(&first);
		wb_free(&second);
	}
	schema_clear(s, a);
	schema_clear(s, b);
	free(a);
	free(b);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	again(&auto_config_request_schema, p, n);
	again(&auto_config_answer_schema, p, n);
	return 0;
}
