/*
 * The security settings of a server that starts from a backup (-restore).
 */
#ifndef DISCOD_PROVISION_BACKUP_H
#define DISCOD_PROVISION_BACKUP_H

#include "discod/provision/provision.h"

/*
 * Returns true if this server is about to start from a backup file, and has
 * neither keys nor another way to obtain them.
 */
bool backup_is_due(const struct config *);

/*
 * Recreates the keys and the security phase of a secure cluster from its
 * backup; the caller must then load the configuration again.  It refuses any
 * other backup that has ACL tokens, unless the configuration decides whether
 * ACLs are enabled.  Returns NULL, or an error message that the caller frees.
 */
char *backup_provision(const struct provision *);

#endif
