/*
 * The services whose instances all have a critical check, for the metrics.
 */
#ifndef CATALOGD_SERVER_RPC_SERVICES_DOWN_H
#define CATALOGD_SERVER_RPC_SERVICES_DOWN_H

#include "catalogd/server/store/store.h"

#define SERVICES_DOWN_NAMED	100

/*
 * Returns their number, and appends every spelling of the first
 * SERVICES_DOWN_NAMED to names.  The cost follows the critical instances.
 */
size_t services_down(const struct store *, struct strs *names);

#endif
