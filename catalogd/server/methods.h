/*
 * The table of the RPC methods that the dispatcher runs.
 */
#ifndef CATALOGD_SERVER_METHODS_H
#define CATALOGD_SERVER_METHODS_H

#include "catalogd/server/core/method.h"
#include "common/privsep/method.h"

/* Indexed by method ID.  The rows of methods that run elsewhere are zero. */
extern const struct server_handler server_handlers[METHODS];

#endif
