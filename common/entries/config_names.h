/*
 * The names of the fields that configuration entries have below a value of the
 * kind K_ANY, or in a kind without a schema.
 *
 * disco stores such values as they are.  Consul's clients and servers ignore a
 * field that is spelt otherwise, so the reader of entries corrects it.
 */
#ifndef COMMON_ENTRIES_CONFIG_NAMES_H
#define COMMON_ENTRIES_CONFIG_NAMES_H

#include <stdbool.h>

enum config_shape {
	CONFIG_SINGLE,		/* one object, or a string */
	CONFIG_BOOL,
	CONFIG_NUMBER,
	CONFIG_STRINGS,		/* a list of strings */
	CONFIG_NUMBERS,		/* a list of numbers */
	CONFIG_OBJECTS,		/* a list of objects */
	CONFIG_USER_MAP		/* an object whose keys users choose */
};

/* Compares without regard to case and to the key's underscores. */
bool config_key_is(const char *key, const char *name);
/*
 * Returns the static name that a key stands for in this kind of entry, and sets
 * *shape.  Returns NULL for an unknown key.
 */
const char *config_name_find(const char *kind, const char *key,
    enum config_shape *shape);

#endif
