/*
 * Importing what a Consul agent left in the data directory.  Call both
 * functions after the directory has been locked.  Without a data directory they
 * do nothing.
 */
#ifndef DISCOD_PROVISION_CONSUL_IMPORT_H
#define DISCOD_PROVISION_CONSUL_IMPORT_H

#include "discod/provision/provision.h"

/*
 * On a server that has no Raft log yet, sets the configuration's restore source
 * to Consul's Raft data if there is any.
 */
void takeover_find_state(struct config *);

/*
 * Copies Consul's services and checks into catalogd's directory.  Returns NULL,
 * or an error message that the caller frees.
 */
char *takeover(const struct provision *);

#endif
