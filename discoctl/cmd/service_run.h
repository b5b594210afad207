/*
 * services register -- COMMAND: a registration that lasts as long as a program.
 *
 * A guard runs the program, and ends it if this process is killed; see guard.h.
 * This process renews a TTL check, so the agent then removes the instance.
 * The instance has that check beside any other, because a later program on the
 * same port would satisfy a network check.
 */
#ifndef DISCOCTL_CMD_SERVICE_RUN_H
#define DISCOCTL_CMD_SERVICE_RUN_H

#include "common/types/conf.h"
#include "discoctl/lib/ctl.h"

/* Registers a definition.  Returns 0, or -1 after printing an error. */
typedef int service_send_fn(struct ctl *, const struct service_def *);

/*
 * Adds the check and a default ID to the definition, and runs the program.
 * Returns its exit status, or 1 if the registration failed.  If SIGINT or
 * SIGTERM has ended the program, this process ends in the same way.
 */
int service_run(struct ctl *, struct service_def *, service_send_fn *,
    char **argv);

#endif
