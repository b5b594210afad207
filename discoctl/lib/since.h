/*
 * The time since which a check or an instance has had its state, according to
 * the history.  Pure.
 *
 * Times are in nanoseconds since 1970.  0 means unknown: the servers keep no
 * history, or the change is no longer in it.  It therefore sorts as the oldest.
 */
#ifndef DISCOCTL_LIB_SINCE_H
#define DISCOCTL_LIB_SINCE_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/codec/json.h"

/* An index of the history.  A zeroed one is empty. */
struct since {
	struct since_change	*item;
	size_t			 n;
	bool			 set;
};

/* rows is a response of /v1/disco/history, or NULL.  The index borrows it. */
void since_init(struct since *, const struct json *rows);
void since_clear(struct since *);

/* Returns the time for a check that does not pass. */
int64_t since_check(const struct since *, const struct json *check);
/*
 * Returns the time for a row of /v1/health/service.  *cause is the check that
 * decides its state, or NULL if all pass.  Among equals, it is the oldest.
 */
int64_t since_instance(const struct since *, const struct json *row,
    const struct json **cause);

/* Converts a time in the format of RFC 3339. */
int64_t since_parse(const char *);
/* Appends " since DATE TIME UTC", or nothing if the time is unknown. */
void since_put(struct wbuf *, int64_t at);
/* Returns the age in its largest unit, such as "6m", or "unknown". */
const char *since_age(int64_t at, int64_t now, char *buf, size_t size);

#endif
