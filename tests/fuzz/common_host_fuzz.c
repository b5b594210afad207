/*
 * Any bytes as a table of mounts, as NO_PROXY, and as a URL to match with it.
 */
#include <stdlib.h>

#include "common/base/mounts.h"
#include "common/base/util.h"
#include "common/model/ignored_variables.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char			*text = xmemdup_str(data, size);
	struct conf_ignored	 set = { true, true, text, false };

	if (mounts_kind(text, "/consul/data") != MOUNT_NONE &&
	    mounts_count(text, "") == 0)
		abort();
	if (ignored_proxy(&set, "https://localhost") != NULL)
		abort();
	(void)ignored_proxy(&set, text);
	free(text);
	return 0;
}
