/*
 * Removed instances in the history; see removals.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/model/history_author.h"
#include "common/types/history.h"
#include "common/types/lease.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/removals.h"

struct change {
	struct removal	 instance;
	size_t		 order;
	bool		 is_removal;
};

static int
compare_places(const struct change *a, const struct change *b)
{
	int d = strcasecmp(a->instance.service, b->instance.service);

	return d != 0 ? d : strcasecmp(a->instance.node, b->instance.node);
}

static int
newest_first(const void *left, const void *right)
{
	const struct change *a = left, *b = right;

	return (a->order < b->order) - (a->order > b->order);
}

static int
by_place(const void *a, const void *b)
{
	int d = compare_places(a, b);

	return d != 0 ? d : newest_first(a, b);
}

static struct change
change_of(const struct json *row, size_t order)
{
	const char	*node = text_of(row, "Node");
	enum author	 author = history_author_kind(text_of(row, "By"));

	return (struct change){
		.instance = {
			.service = text_of(row, "Service"),
			.id = text_of(row, "ServiceID"),
			.node = node, .time = text_of(row, "Time"),
			.by_agent = author == AUTHOR_KIND_CRITICAL &&
			    strncmp(node, LEASE_NODE_PREFIX,
			    strlen(LEASE_NODE_PREFIX)) != 0
		},
		.order = order,
		.is_removal = str_equal(text_of(row, "To"), "deregistered") &&
		    author != AUTHOR_KIND_OTHER
	};
}

void
removals_find(const struct json *rows, struct removals *out)
{
	struct {
		struct change	*item;
		size_t		 n;
		bool		 set;
	} all = { 0 }, last = { 0 };
	struct change change;

	for (const struct json *j = rows == NULL ? NULL : rows->child;
	    j != NULL; j = j->next)
		if (str_equal(text_of(j, "Kind"), "service")) {
			change = change_of(j, all.n);
			*(struct change *)VEC_ADD(&all) = change;
		}
	if (all.n > 0)
		qsort(all.item, all.n, sizeof(*all.item), by_place);
	for (size_t i = 0; i < all.n; i++)
		if (all.item[i].is_removal && (i == 0 ||
		    compare_places(&all.item[i - 1], &all.item[i]) != 0))
			*(struct change *)VEC_ADD(&last) = all.item[i];
	if (last.n > 0)
		qsort(last.item, last.n, sizeof(*last.item), newest_first);
	*out = (struct removals){ 0 };
	for (size_t i = 0; i < last.n; i++)
		*(struct removal *)VEC_ADD(out) = last.item[i].instance;
	free(last.item);
	free(all.item);
}

char *
removal_text(const struct removal *r)
{
	char *text;

	xasprintf(&text, "%s on %s was deregistered at %.10s %.8s UTC, because "
	    "a check was critical for longer than its " AUTHOR_CRITICAL ".",
	    r->id, r->node, r->time, strlen(r->time) > 11 ? r->time + 11 : "");
	return text;
}
