/*
 * Changing the owner of files that a Consul agent left in the data directory.
 */
#ifndef DISCOD_PROVISION_OWNER_H
#define DISCOD_PROVISION_OWNER_H

#include <sys/types.h>

/*
 * Changes the owner of each entry of the open directory, without descending.
 * It follows no symbolic link and skips files that have several hard links,
 * because those could be any file of the system.  Failures are ignored.
 */
void dirs_give(int dir, uid_t, gid_t);

#endif
