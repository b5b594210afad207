/*
 * Reads the files and directories that "services register" and "services
 * deregister" are given.
 */
#ifndef DISCOCTL_CMD_SERVICE_INPUT_H
#define DISCOCTL_CMD_SERVICE_INPUT_H

#include "common/types/conf.h"

/*
 * Appends the definitions of n paths to the lists, which the caller clears.
 * checks receives those beside the services, and is NULL for a deregistration.
 *
 * It warns of all input that it does not use.  It returns -1 after printing an
 * error, which includes that such input has left nothing to do.
 */
int service_input_read(char *const *paths, int n, struct service_def_vec *,
    struct check_def_vec *checks);

#endif
