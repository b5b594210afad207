/*
 * Entry points of the commands "connect envoy", "connect proxy" and
 * "connect sidecar".  See struct command for the calling convention.
 */
#ifndef DISCOCTL_PROXY_CMD_H
#define DISCOCTL_PROXY_CMD_H

#include "discoctl/lib/ctl.h"

int cmd_connect_envoy(struct ctl *, int, char **);
int cmd_connect_proxy(struct ctl *, int, char **);
int cmd_connect_sidecar(struct ctl *, int, char **);

/*
 * Sets *proxy_id, which the caller frees, to the ID of a service's sidecar.
 * Returns false after printing an error.
 */
bool proxy_find_sidecar(struct ctl *, const char *service_id, char **proxy_id);

#endif
