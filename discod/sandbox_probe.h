/*
 * Finds the parts of the sandbox that the kernel lacks, or that a service
 * manager or container engine forbids.
 */
#ifndef DISCOD_SANDBOX_PROBE_H
#define DISCOD_SANDBOX_PROBE_H

#include "discod/parent.h"

/*
 * Tells the daemons and helpers what to omit (common/privsep/sandbox_omit.h), or
 * exits through start_fail() if the configuration requires it.  Call it after
 * as_root is set, and before discod starts a program.
 */
void sandbox_probe(struct parent *);

/* Logs what is missing, and sets its conditions. */
void sandbox_probe_report(const struct parent *);

/* Returns true if a system call filter of the host applies to this process. */
bool sandbox_host_filters(void);

#endif
