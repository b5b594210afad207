/*
 * Entry point of the "connect proxy" command.
 * See struct command for the calling convention.
 */
#ifndef DISCOCTL_PROXY_CMD_H
#define DISCOCTL_PROXY_CMD_H

#include "discoctl/lib/ctl.h"

int cmd_connect_proxy(struct ctl *, int, char **);

#endif
