/*
 * Definitions of services and checks as the agent's API refuses them.  Errors
 * start with the HTTP status they mean.
 */
#ifndef CATALOGD_AGENT_DEFS_H
#define CATALOGD_AGENT_DEFS_H

#include <stddef.h>

#include "common/model/definition.h"

/* "400 Invalid ...": writes it and returns -1. */
int def_error(char *err, size_t errlen, int code, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* The same for a rule that a definition breaks. */
int def_fault_error(char *err, size_t errlen, const struct def_fault *);

#endif
