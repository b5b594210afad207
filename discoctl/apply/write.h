/*
 * Carries out the plan of "apply".
 */
#ifndef DISCOCTL_APPLY_WRITE_H
#define DISCOCTL_APPLY_WRITE_H

#include "discoctl/apply/plan.h"

/* Returns how many transactions the changes of keys need. */
size_t write_transactions(const struct plan *);
/*
 * Makes the changes, and marks each as done.  Returns false after printing the
 * error at which it has stopped.
 */
bool write_changes(struct plan *);

#endif
