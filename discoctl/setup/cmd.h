/*
 * Entry points of the commands that set up a host of a secure cluster.  See
 * struct command for the calling convention.
 */
#ifndef DISCOCTL_SETUP_CMD_H
#define DISCOCTL_SETUP_CMD_H

#include "discoctl/lib/ctl.h"

int cmd_cluster_create(struct ctl *, int, char **);
int cmd_cluster_join(struct ctl *, int, char **);
int cmd_cluster_rename(struct ctl *, int, char **);
int cmd_services_install(struct ctl *, int, char **);
int cmd_services_list(struct ctl *, int, char **);
int cmd_services_uninstall(struct ctl *, int, char **);

#endif
