/*
 * The sidecar_service of a service definition, expanded into the definition of
 * a second service.
 */
#ifndef COMMON_MODEL_SIDECAR_DEF_H
#define COMMON_MODEL_SIDECAR_DEF_H

#include <stddef.h>

#include "common/types/conf.h"

#define SIDECAR_FAULT_MAX	512
/* A sidecar's ID and default name are those of its service with this suffix. */
#define SIDECAR_SUFFIX		"-sidecar-proxy"
/* The name of a sidecar's default alias check.  Its service's ID follows. */
#define SIDECAR_ALIAS_NAME	"Connect Sidecar Aliasing "

/* Returns the ID of a service's sidecar, which the caller frees. */
char *sidecar_id(const char *service_id);

/*
 * Returns 1 and the sidecar's definition, which the caller clears; 0 if the
 * service has no sidecar; or -1 with the reason in why.  The definition has
 * every default except the port and the checks, which the agent adds.  It has
 * not been validated by service_def_judge().
 */
int sidecar_def_expand(const struct service_def *service,
    struct service_def *sidecar, char why[SIDECAR_FAULT_MAX]);
/* Returns true if the service has a sidecar_service, valid or not. */
bool sidecar_def_exists(const struct service_def *);

#endif
