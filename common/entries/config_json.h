/*
 * The reader of configuration entries, for other objects that users write in
 * JSON or HCL.
 */
#ifndef COMMON_ENTRIES_CONFIG_JSON_H
#define COMMON_ENTRIES_CONFIG_JSON_H

#include "common/schema/schema.h"

/*
 * Converts a tree, which it modifies, into a zeroed struct that the caller
 * clears.  Keys may be in CamelCase or snake_case, and an unknown one is an
 * error.  Returns NULL, or an error that the caller frees.
 */
char *config_struct_from_json(struct schema *, struct json *, void *obj);

#endif
