/*
 * Prints the plan of "apply".  With diff, it includes the values.
 */
#ifndef DISCOCTL_APPLY_PRINT_H
#define DISCOCTL_APPLY_PRINT_H

#include "discoctl/apply/plan.h"

void print_plan(const struct plan *, bool diff);
void print_plan_json(const struct plan *, bool diff);

#endif
