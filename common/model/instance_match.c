/*
 * The conditions on tags and node metadata.  See instance_match.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "common/model/instance_match.h"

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

bool
tags_match(const struct strs *tags, const struct service_request *req)
{
	size_t i;

	if (!req->tag_filter)
		return true;
	if (!str_empty(req->service_tag))
		return strs_has_nocase(tags, req->service_tag);
	for (i = 0; i < req->service_tags.n; i++)
		if (!strs_has_nocase(tags, str_or(req->service_tags.item[i],
		    "")))
			return false;
	return true;
}
