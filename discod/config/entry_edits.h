/*
 * What an edit of config_entries.bootstrap can change.  The servers only create
 * the entries that do not exist, so not even a restart applies an edited one.
 */
#ifndef DISCOD_CONFIG_ENTRY_EDITS_H
#define DISCOD_CONFIG_ENTRY_EDITS_H

#include "common/schema/schema.h"

#define ENTRY_EDIT_TEXT	"config_entries.bootstrap has a new version of the " \
			"entry %s, but never changes an existing entry"
#define ENTRY_EDIT_FIX	"the new version with \"discoctl config write\""

/*
 * Compares two values of that key.  It adds "KIND/NAME" to edited for each entry
 * that has changed.  Returns true if an entry was added, removed or moved, which
 * a restart applies.
 */
bool entry_edits_find(const struct strs *old, const struct strs *new,
    struct strs *edited);

#endif
