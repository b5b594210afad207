/*
 * The limit on the copies of tags; see tag_copies.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "common/model/tag_copies.h"
#include "common/schema/schema.h"

bool
tag_copies_add(struct quota_copies *copies, const struct strs *tags,
    size_t checks)
{
	struct quota_copies	sum = *copies;

	for (size_t i = 0; i < tags->n; i++) {
		sum.tags += checks;
		sum.bytes += (uint64_t)checks * strlen(str_or(tags->item[i], ""));
	}
	if (sum.tags > QUOTA_COPIED_TAGS || sum.bytes > QUOTA_COPIED_BYTES)
		return false;
	*copies = sum;
	return true;
}
