/*
 * Runs a daemon as a one-shot helper process (common/privsep/helper.h), so that
 * the root process does no network I/O and parses no untrusted input.
 */
#ifndef DISCOD_PROVISION_HELPER_RUN_H
#define DISCOD_PROVISION_HELPER_RUN_H

#include "common/privsep/helper.h"
#include "discod/provision/provision.h"

/*
 * Sends the errand to a new process of that daemon, waits for it, and replaces
 * the errand with its response.  Returns NULL, or an error message that the
 * caller frees.
 */
char *errand_run(const struct provision *, enum proc, struct errand *);
/* The same to have catalogd read the settings of a backup.  fd stays open. */
char *errand_run_backup(const struct provision *, int fd, struct errand *);

#endif
