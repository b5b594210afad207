/*
 * Values from the environment in configuration files, for -config-env.
 */
#ifndef DISCOD_CONFIG_ENVIRONMENT_H
#define DISCOD_CONFIG_ENVIRONMENT_H

#include "discod/config/config_int.h"

/* Returns the value of a variable, or NULL if it is not set. */
typedef char *environment_fn(const char *name);

/*
 * Replaces each ${NAME} in the strings of a parsed file with the variable's
 * value, and each $${ with ${.  A value is never parsed or searched again, so
 * it cannot add a key.  A token or key loses its trailing line breaks.  For a
 * string that has become empty, the map gets its "FILE:LINE:COLUMN" and the name
 * of the variable.  Errors go to the problems, under the file's name.
 */
void environment_expand(struct json *tree, environment_fn *, const char *file,
    struct strmap *empty, struct problems *);

#endif
