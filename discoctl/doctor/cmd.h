/*
 * The command "doctor".  See struct command for the calling convention.
 */
#ifndef DISCOCTL_DOCTOR_CMD_H
#define DISCOCTL_DOCTOR_CMD_H

#include "discoctl/lib/ctl.h"

int cmd_doctor(struct ctl *, int, char **);

#endif
