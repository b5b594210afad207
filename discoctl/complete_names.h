/*
 * Completion of the names of services, nodes and keys.
 *
 * Both functions print the names that begin with start, one per line, if the
 * command expects a name there.  They ask the agent, print no errors, and end
 * the process if the agent takes too long.
 */
#ifndef DISCOCTL_COMPLETE_NAMES_H
#define DISCOCTL_COMPLETE_NAMES_H

#include "discoctl/lib/ctl.h"

/* position counts the command's arguments from 0. */
void complete_argument(struct ctl *, size_t position, const char *start);
/* node is the value of the command's -node, or NULL. */
void complete_option_value(struct ctl *, const char *option, const char *node,
    const char *start);

#endif
