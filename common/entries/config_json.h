/*
 * The reader of configuration entries, for the files of "discoctl apply".  Its
 * errors name the line, and do not have Consul's words.
 */
#ifndef COMMON_ENTRIES_CONFIG_JSON_H
#define COMMON_ENTRIES_CONFIG_JSON_H

#include "common/types/config_entry.h"

/*
 * Converts a tree, which it modifies, into a zeroed struct that the caller
 * clears.  Keys may be in CamelCase or snake_case, and an unknown one is an
 * error.  Returns NULL, or an error that the caller frees.
 */
char *config_struct_from_json(struct schema *, struct json *, void *obj);
/* Like config_entry_from_json(). */
char *config_entry_from_file(struct json *, struct config_entry *);

#endif
