/*
 * The services whose last change, according to the history, is that a host left
 * the cluster with an instance.  Pure.
 */
#ifndef DISCOCTL_LIB_DEPARTED_H
#define DISCOCTL_LIB_DEPARTED_H

#include <stddef.h>

#include "common/codec/json.h"

/* This filter selects the rows of the history that departed_find() needs. */
#define DEPARTED_FILTER	"Kind == service or Kind == member"

/* The rows of the instances' removals, which are borrowed from the history. */
struct departed {
	const struct json	**item;
	size_t			  n;
	bool			  set;
};

/*
 * Lists one row for each such service, which may still have other instances.
 * history is a response of /v1/disco/history, or NULL.  The caller frees
 * out->item.
 */
void departed_find(const struct json *history, struct departed *out);
/*
 * Returns true if "leave" or "force-leave" has removed the host of that row.
 * requests has the history's rows of the kind HISTORY_REMOVAL, or is NULL.
 */
bool departed_on_request(const struct json *row, const struct json *history,
    const struct json *requests);

#endif
