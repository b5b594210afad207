/*
 * Host names in advertise_addr and advertise_addr_wan.
 */
#ifndef DISCOD_PROVISION_ADVERTISE_H
#define DISCOD_PROVISION_ADVERTISE_H

#include "discod/provision/provision.h"

/* Returns true if an advertised address is still a name. */
bool advertise_has_name(const struct config *);

/*
 * Replaces the names with addresses, which a helper process looks up.  Returns
 * NULL, or a message that the caller frees.
 */
char *advertise_resolve(const struct provision *, struct config *);

#endif
