/*
 * Facts about the host for /v1/agent/host, which the sandboxed apid cannot
 * read.  If data_dir is NULL, the disk figures are for the root file system.
 */
#ifndef DISCOD_HOST_H
#define DISCOD_HOST_H

#include <stdbool.h>
#include <sys/statvfs.h>

#include "common/types/msg.h"

/* Omits what it cannot read.  The caller calls schema_clear() on the result. */
void host_read(const char *data_dir, struct parent_host *);

/* Returns false if statvfs(3) fails. */
bool host_disk(const char *data_dir, struct statvfs *);

#endif
