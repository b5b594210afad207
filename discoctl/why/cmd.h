/*
 * Entry point of the "why" command.
 * See struct command for the calling convention.
 */
#ifndef DISCOCTL_WHY_CMD_H
#define DISCOCTL_WHY_CMD_H

#include "discoctl/lib/ctl.h"

int cmd_why(struct ctl *, int, char **);

#endif
