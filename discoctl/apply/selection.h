/*
 * Keeps "apply" from taking the healthy instances out of a prepared query, as a
 * file does that is older than the last "query set".
 */
#ifndef DISCOCTL_APPLY_SELECTION_H
#define DISCOCTL_APPLY_SELECTION_H

#include "discoctl/apply/plan.h"

/*
 * Returns false after printing an error for each update that lowers a query's
 * healthy instances to fewer than min.  It only warns if that is not certain.
 */
bool selection_check(const struct plan *, uint64_t min);

#endif
