/*
 * The outline of a stopped server's Raft log.
 */
#ifndef CATALOGD_RAFT_LOOK_H
#define CATALOGD_RAFT_LOOK_H

#include "common/snapshot/log_outline.h"

/* Changes nothing in dir.  Returns 0, or -1 if the log cannot be read. */
int replica_outline(const char *dir, struct log_outline *);

#endif
