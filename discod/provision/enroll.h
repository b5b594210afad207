/*
 * Enrollment with a ticket (-ticket), whatever the data directory holds.
 */
#ifndef DISCOD_PROVISION_ENROLL_H
#define DISCOD_PROVISION_ENROLL_H

#include "common/pki/ticket.h"
#include "discod/provision/provision.h"

enum enroll_result {
	ENROLL_DONE,	/* the host has the credentials of this ticket */
	ENROLL_SKIPPED,	/* the ticket failed, but it has earlier credentials */
	ENROLL_FAILED	/* it must not start */
};

/*
 * Exchanges the ticket for credentials, unless the host has already done so.
 * The configuration is that of config_load_ticket().  *message is the reason
 * for a failure; after ENROLL_DONE it is a notice for the administrator, or
 * NULL.  The caller frees it.
 */
enum enroll_result enroll_host(const struct provision *, char **message);

/*
 * Does the same, but takes the role from the ticket unless the configuration
 * sets one.  Returns NULL or an error, and sets *moved_to as set_aside() does.
 * If former_token is not NULL, the servers remove that token and its node.
 */
char *enroll_in_any_role(const struct provision *, const char *former_token,
    char **moved_to);

/* Returns true if the host has the credentials of this ticket. */
bool enroll_has_used(const char *data_dir, const struct ticket *);

/*
 * Takes the credentials out of use.  The same ticket installs them again.
 * Returns NULL or an error that the caller frees.
 */
char *enroll_suspend(const char *data_dir);

#endif
