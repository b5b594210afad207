/*
 * The entry point of "apply".  See struct command for the calling convention.
 */
#ifndef DISCOCTL_APPLY_CMD_H
#define DISCOCTL_APPLY_CMD_H

#include "discoctl/lib/ctl.h"

int cmd_apply(struct ctl *, int, char **);

#endif
