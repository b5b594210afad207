/*
 * Symbolic links from the names that Consul uses in the data directory to
 * catalogd's files, so that either agent finds the local registrations.
 *
 * In these functions, data is the open data directory and mine is catalogd's
 * directory in it.  The caller closes both.  Failures are logged, not returned.
 */
#ifndef DISCOD_PROVISION_CONSUL_LINKS_H
#define DISCOD_PROVISION_CONSUL_LINKS_H

#include "discod/provision/provision.h"

#define SHARED_RESET_MAX	4096	/* bytes in acl-bootstrap-reset */

/* Before the import: moves our files aside if Consul's are newer. */
void shared_prepare(const struct provision *, int data, int mine);

/* After the import: creates the links and gives the files to catalogd. */
void shared_finish(const struct provision *, int data, int mine);

/*
 * Moves an acl-bootstrap-reset file to where catalogd reads it, if it belongs
 * to root, the agent's user or the directory's owner.
 * data is -1 if the agent has no data directory.
 */
void shared_move_reset(const struct provision *, int data);
/*
 * For -dev, which has no data directory: removes that file from the working
 * directory and returns its text, which the caller frees, or NULL.
 */
char *shared_take_reset(void);

#endif
