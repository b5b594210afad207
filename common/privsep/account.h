/*
 * The accounts that the daemons run as when root starts the agent.
 */
#ifndef COMMON_PRIVSEP_ACCOUNT_H
#define COMMON_PRIVSEP_ACCOUNT_H

#include <sys/stat.h>

#include <pwd.h>

/*
 * Returns the account with this name.  If the host lacks one of disco's own
 * accounts, the result has that account's fixed user and group ID.  Returns
 * NULL for any other unknown name, and if the host uses the fixed ID for
 * something else.  The result is valid until the next lookup of a user.
 */
const struct passwd *account_find(const char *name);

/* Returns a name that account_find() maps to a file's owner; free it. */
char *account_of_owner(const struct stat *);

#endif
