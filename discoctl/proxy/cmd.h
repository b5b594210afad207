/*
 * Entry points of the commands "connect envoy" and "connect proxy".
 * See struct command for the calling convention.
 */
#ifndef DISCOCTL_PROXY_CMD_H
#define DISCOCTL_PROXY_CMD_H

#include "discoctl/lib/ctl.h"

int cmd_connect_envoy(struct ctl *, int, char **);
int cmd_connect_proxy(struct ctl *, int, char **);

#endif
