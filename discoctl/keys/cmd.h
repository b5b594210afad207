/*
 * Entry points of the commands for key history.  See struct command for the
 * calling convention.
 */
#ifndef DISCOCTL_KEYS_CMD_H
#define DISCOCTL_KEYS_CMD_H

#include "discoctl/lib/ctl.h"

int cmd_kv_history(struct ctl *, int, char **);
int cmd_kv_purge_history(struct ctl *, int, char **);
int cmd_kv_retention_delete(struct ctl *, int, char **);
int cmd_kv_retention_list(struct ctl *, int, char **);
int cmd_kv_retention_set(struct ctl *, int, char **);
int cmd_kv_rollback(struct ctl *, int, char **);

#endif
