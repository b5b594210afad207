/*
 * Mistakes from which a server must not create a cluster: a placeholder as the
 * management token, an intention that is invalid, and the default policy deny
 * without acl.enabled.
 */
#ifndef DISCOD_CONFIG_BOOTSTRAP_CHECK_H
#define DISCOD_CONFIG_BOOTSTRAP_CHECK_H

#include "discod/config/config_int.h"

/*
 * Adds a problem if a server that is starting would create such a cluster alone.
 * One that waits for others may be a replacement, so it only gets
 * c->bootstrap_error, and can still join.  Call it after template_check().
 */
void bootstrap_check(struct config *c, bool starting, struct problems *);

#endif
