/*
 * Entry points of the commands that run a proxy or redirect traffic to one.  See
 * struct command for the calling convention.
 */
#ifndef DISCOCTL_PROXY_CMD_H
#define DISCOCTL_PROXY_CMD_H

#include "discoctl/lib/ctl.h"

int cmd_connect_envoy(struct ctl *, int, char **);
int cmd_connect_proxy(struct ctl *, int, char **);
int cmd_connect_redirect(struct ctl *, int, char **);
int cmd_connect_sidecar(struct ctl *, int, char **);
/* Runs the whole program under the name consul-cni, and returns its status. */
int cni_main(void);

/*
 * Sets *proxy_id, which the caller frees, to the ID of a service's sidecar.
 * Returns false after printing an error.
 */
bool proxy_find_sidecar(struct ctl *, const char *service_id, char **proxy_id);

#endif
