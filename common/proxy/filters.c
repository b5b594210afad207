/*
 * The subset filters of upstreams; see filters.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/digest.h"
#include "common/base/util.h"
#include "common/proxy/filters.h"

struct subset_filter {
	RB_ENTRY(subset_filter)	 entry;
	char			*id, *text;
	size_t			 refs;
};

static int
compare_filters(const struct subset_filter *a, const struct subset_filter *b)
{
	return strcmp(a->id, b->id);
}

RB_PROTOTYPE(subset_filters, subset_filter, entry, compare_filters)
RB_GENERATE(subset_filters, subset_filter, entry, compare_filters)

static struct subset_filter *
find_filter(struct subset_filters *set, const struct upstream_target *target)
{
	struct subset_filter wanted = { .id = target->filter_id };

	return wanted.id == NULL ? NULL : RB_FIND(subset_filters, set, &wanted);
}

void
subset_filters_add(struct subset_filters *set, struct upstream_target *target)
{
	struct subset_filter	*filter;
	uint8_t			 digest[DIGEST_SHA256_LEN];

	if (str_empty(target->filter))
		return;
	digest_sha256(target->filter, strlen(target->filter), digest);
	target->filter_id = xmalloc(2 * sizeof(digest) + 1);
	hex_encode(digest, sizeof(digest), target->filter_id);
	if ((filter = find_filter(set, target)) == NULL) {
		filter = xcalloc(1, sizeof(*filter));
		filter->id = xstrdup(target->filter_id);
		filter->text = xstrdup(target->filter);
		RB_INSERT(subset_filters, set, filter);
	}
	filter->refs++;
	str_set(&target->filter, NULL);
}

const char *
subset_filters_ref(struct subset_filters *set,
    const struct upstream_target *target)
{
	struct subset_filter *filter = find_filter(set, target);

	if (filter == NULL)
		return NULL;
	filter->refs++;
	return filter->text;
}

void
subset_filters_unref(struct subset_filters *set,
    const struct upstream_target *target)
{
	struct subset_filter *filter = find_filter(set, target);

	if (filter == NULL || --filter->refs > 0)
		return;
	RB_REMOVE(subset_filters, set, filter);
	free(filter->id);
	free(filter->text);
	free(filter);
}
