/*
 * Cloud queries: any text is parsed or refused, and masking leaves no secret.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/join/cloud_query.h"

int	LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct cloud_query	 q;
	const char		*value;
	char			*text = xmemdup_str(p, n);
	size_t			 i;

	free(cloud_query_parse(text, &q));
	cloud_query_clear(&q);
	if (cloud_is_query(text)) {
		cloud_query_mask(text);
		free(cloud_query_parse(text, &q));
		for (i = 0; i < q.values.n; i++) {
			value = q.values.item[i].val;
			if (cloud_key_is_secret(q.values.item[i].key) &&
			    value[strspn(value, "x")] != '\0')
				abort();
		}
		cloud_query_clear(&q);
	}
	free(text);
	return 0;
}
