/*
 * The rules for which definitions can be shared.  The agent and the leader both
 * apply them.  Pure.
 */
#ifndef COMMON_MODEL_SHARED_H
#define COMMON_MODEL_SHARED_H

#include "common/types/conf.h"

/* These return NULL, or a static text that says why it needs an agent. */
const char *shared_service_obstacle(const struct service_def *);
const char *shared_check_obstacle(const struct check_def *);

/* These return true if an agent's API would accept it with scripts enabled. */
bool shared_service_is_valid(const struct service_def *);
bool shared_check_is_valid(const struct check_def *);

/* Returns false for the ID of a service or check that is never shared. */
bool shared_id_is_possible(const char *id);
/* Returns true for a service's address that other hosts can use. */
bool shared_address_is_possible(const char *address);

/* Converts a check to the form that servers store.  The caller clears out. */
void shared_definition(const struct check_def *, struct check_definition *out);

#endif
