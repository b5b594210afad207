/*
 * The state of a snapshot, as adopt searches it for features.  This includes
 * the search for peers and namespaces that servers run on every request.
 */
#include <stdlib.h>

#include "common/base/buf.h"
#include "common/query/scope.h"
#include "common/takeover/adopt_features.h"
#include "common/takeover/unused_virtual.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	size_t		count[ADOPT_FEATURES];
	struct wbuf	copy;

	wb_init(&copy, 0);
	(void)drop_unused_virtual(p, n, &copy);
	wb_free(&copy);
	(void)adopt_count_features(p, n, NULL, count);
	(void)adopt_count_features(p, n, "1.8.7", count);
	if (scope_find(p, n, SCOPE_PEER) != NULL &&
	    scope_find(p, n, SCOPE_ANY) == NULL)
		abort();
	return 0;
}
