/*
 * Services that have left with their host; see departed.h.
 */
#include <stdlib.h>
#include <strings.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/departed.h"
#include "discoctl/lib/since.h"

/* A forced leave takes effect within this time, unless the host refutes it. */
#define REQUEST_NS	(300 * NS_PER_S)

static bool
is_change(const struct json *row, const char *kind, const char *to)
{
	return str_equal(text_of(row, "Kind"), kind) &&
	    str_equal(text_of(row, "To"), to);
}

static int
compare_indexes(const void *left, const void *right)
{
	const struct json *const *a = left, *const *b = right;
	const long long x = number_of(*a, "Index"), y = number_of(*b, "Index");

	return (x > y) - (x < y);
}

static int
compare_services(const struct json *a, const struct json *b)
{
	return strcasecmp(text_of(a, "Service"), text_of(b, "Service"));
}

static int
by_service_newest_first(const void *left, const void *right)
{
	const struct json *const *a = left, *const *b = right;
	const int d = compare_services(*a, *b);

	return d != 0 ? d : compare_indexes(right, left);
}

/* One log entry removes a node and its instances, so they share an index. */
void
departed_find(const struct json *history, struct departed *out)
{
	struct departed changes = { 0 }, leaves = { 0 };

	*out = (struct departed){ 0 };
	for (const struct json *j = first_of(history); j != NULL; j = j->next)
		if (is_change(j, "member", "left"))
			*(const struct json **)VEC_ADD(&leaves) = j;
		else if (str_equal(text_of(j, "Kind"), "service"))
			*(const struct json **)VEC_ADD(&changes) = j;
	if (leaves.n > 0 && changes.n > 0) {
		qsort(leaves.item, leaves.n, sizeof(*leaves.item),
		    compare_indexes);
		qsort(changes.item, changes.n, sizeof(*changes.item),
		    by_service_newest_first);
	}
	for (size_t i = 0; leaves.n > 0 && i < changes.n; i++) {
		const struct json *row = changes.item[i];

		if ((i == 0 || compare_services(changes.item[i - 1], row) != 0) &&
		    bsearch(&row, leaves.item, leaves.n, sizeof(*leaves.item),
		    compare_indexes) != NULL)
			*(const struct json **)VEC_ADD(out) = row;
	}
	free(changes.item);
	free(leaves.item);
}

static bool
is_same_node(const struct json *a, const struct json *b)
{
	return strcasecmp(text_of(a, "Node"), text_of(b, "Node")) == 0;
}

/* A request counts if the host has not returned since.  It may come late. */
bool
departed_on_request(const struct json *row, const struct json *history,
    const struct json *requests)
{
	const int64_t left_at = since_parse(text_of(row, "Time"));
	long long returned = 0;

	for (const struct json *j = first_of(history); j != NULL &&
	    number_of(j, "Index") < number_of(row, "Index"); j = j->next)
		if (is_change(j, "member", "alive") && is_same_node(j, row))
			returned = number_of(j, "Index");
	for (const struct json *j = first_of(requests); j != NULL; j = j->next)
		if (is_same_node(j, row) && number_of(j, "Index") > returned &&
		    since_parse(text_of(j, "Time")) >= left_at - REQUEST_NS)
			return true;
	return false;
}
