/*
 * Polling of /etc/hosts and /etc/resolv.conf.  The daemons read them at their
 * start and cannot open them later, so discod passes a file that has changed.
 */
#ifndef DISCOD_HOST_FILES_H
#define DISCOD_HOST_FILES_H

#include "discod/parent.h"

/* Begins to poll.  Call it before the first child starts. */
void host_files_start(struct parent *);
void host_files_stop(struct parent *);

#endif
