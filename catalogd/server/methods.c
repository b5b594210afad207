/*
 * The method table.  It maps each server method in common/privsep/method.def
 * to its implementation, which the file of its RPC service defines.
 */
#include "catalogd/server/methods.h"

#include "catalogd/server/store/store.h"
#include "common/types/activity.h"
#include "common/types/agent.h"
#include "common/types/auto_config.h"
#include "common/types/chain.h"
#include "common/types/config_entry.h"
#include "common/types/departure.h"
#include "common/types/downgrade.h"
#include "common/types/key_history.h"
#include "common/types/lease.h"
#include "common/types/maintenance.h"
#include "common/types/phase.h"
#include "common/types/shared.h"
#include "common/types/virtual.h"

#define BY_STORE(id, ...) extern const struct server_method id##_method;
#include "common/privsep/method.def"

static const struct server_method refused_method = { 0 };

const struct server_handler server_handlers[METHODS] = {
#define BY_STORE(id, name, access, door, right, request, ...)		\
	[METHOD_##id] = { &id##_method, request },
#define BY_NOBODY(id, name, access, door, right, request, ...)		\
	[METHOD_##id] = { &refused_method, request },
#include "common/privsep/method.def"
};
