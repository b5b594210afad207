/*
 * Changes of single instances in the view of a service.  The first change of a
 * view builds an index of its instances.  After that, the cost of a change
 * grows only with the logarithm of their number.  These functions do no I/O.
 */
#ifndef DNSD_VIEW_ROWS_H
#define DNSD_VIEW_ROWS_H

#include "dnsd/view.h"

/*
 * Reports that the instance with this row_id is new or has changed, or with
 * NULL that it was removed.  The instance is borrowed.
 */
typedef void view_row_fn(uint32_t row_id, const struct inst *, void *arg);

/*
 * Applies a partial message, and calls the function for each change unless it
 * is NULL.  Returns -1 and changes no instance if the view has to be replaced
 * instead, as when it would exceed VIEW_MAX.  Later calls then fail too.
 */
int view_rows_apply(struct view *, const struct msg_view *,
    const struct dns_zone *, view_row_fn *, void *arg);
void view_rows_free(struct view_rows *);

#endif
