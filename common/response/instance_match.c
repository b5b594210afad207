/*
 * The conditions on tags and node metadata.  See instance_match.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/response/instance_match.h"

bool
node_meta_matches(const struct node *n, const struct strmap *filters)
{
	const char *v;
	size_t i;

	for (i = 0; i < filters->n; i++) {
		v = strmap_get(&n->meta, filters->item[i].key);
		if (v == NULL ||
		    strcmp(v, str_or(filters->item[i].val, "")) != 0)
			return false;
	}
	return true;
}

/* With more pairs of tags than this, a search replaces comparing them all. */
#define PAIRS_MAX	8192

static int
compare_tags(const void *a, const void *b)
{
	return strcasecmp(str_or(*(char *const *)a, ""),
	    str_or(*(char *const *)b, ""));
}

static bool
has_all_by_search(const struct strs *tags, const struct strs *wanted)
{
	char	**missing = xcalloc(wanted->n, sizeof(char *)), **found;
	size_t	  n = wanted->n;

	memcpy(missing, wanted->item, n * sizeof(char *));
	qsort(missing, n, sizeof(char *), compare_tags);
	for (size_t i = 0; i < tags->n && n > 0; i++)
		while ((found = bsearch(&tags->item[i], missing, n,
		    sizeof(char *), compare_tags)) != NULL) {
			n--;
			memmove(found, found + 1,
			    (size_t)(missing + n - found) * sizeof(char *));
		}
	free(missing);
	return n == 0;
}

bool
tags_match(const struct strs *tags, const struct service_request *req)
{
	size_t i;

	if (!req->tag_filter)
		return true;
	if (!str_empty(req->service_tag))
		return strs_has_nocase(tags, req->service_tag);
	if (tags->n * req->service_tags.n > PAIRS_MAX)
		return has_all_by_search(tags, &req->service_tags);
	for (i = 0; i < req->service_tags.n; i++)
		if (!strs_has_nocase(tags, str_or(req->service_tags.item[i],
		    "")))
			return false;
	return true;
}
