/*
 * The first byte picks one of a proxy's values, the rest is its msgpack: what is
 * translated stays as it is the second time, and is the same as before.
 */
#include <stdlib.h>
#include <string.h>

#include "common/model/proxy.h"
#include "common/base/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct proxy_config	 p, was, once;
	struct bytes		*value[] = {
		&p.config, &p.upstreams, &p.expose.paths
	};
	struct rbuf		 r;
	struct wbuf		 w;
	char			 why[256];

	memset(&p, 0, sizeof(p));
	if (size < 2)
		return 0;
	bytes_set(value[data[0] % NELEM(value)], data + 1, size - 1);
	/* As it would have come: one value, nested no deeper than is taken. */
	wb_init(&w, 0);
	schema_encode(&proxy_config_schema, &p, &w);
	schema_clear(&proxy_config_schema, &p);
	rb_init(&r, w.p, w.len);
	if (schema_decode(&proxy_config_schema, &r, &p) == 0) {
		schema_copy(&proxy_config_schema, &was, &p);
		if (proxy_translate(&p, why, sizeof(why)) == 0) {
			schema_copy(&proxy_config_schema, &once, &p);
			if (proxy_translate(&p, why, sizeof(why)) == -1 ||
			    !schema_equal(&proxy_config_schema, &once, &p) ||
			    !proxy_same(&was, &p))
				abort();
			schema_clear(&proxy_config_schema, &once);
		}
		schema_clear(&proxy_config_schema, &was);
		schema_clear(&proxy_config_schema, &p);
	}
	wb_free(&w);
	return 0;
}
