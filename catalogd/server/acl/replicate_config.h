/*
 * What a secondary datacenter lacks of the primary's configuration entries and
 * intentions.  This is pure; replicate.c makes the calls and the writes.
 */
#ifndef CATALOGD_SERVER_ACL_REPLICATE_CONFIG_H
#define CATALOGD_SERVER_ACL_REPLICATE_CONFIG_H

#include "catalogd/server/store/store_config.h"

/* Log entries, in the order in which they are to be written. */
struct follow_changes {
	struct wbuf	*item;
	size_t		 n;
	bool		 set;
};

/* Sorts intentions of Consul 1.8, and adds them to a list as entries. */
void follow_group_intentions(struct intention_vec *, struct config_entry_vec *);
/* Sorts the primary's entries for follow_config_changes(). */
void follow_sort_entries(struct config_entry_vec *);
/*
 * Adds the changes that make the store equal to the list, in either the
 * service-intentions entries or all other kinds.  Deletions come last, so that
 * a rule stays in force until the one that replaces it has arrived.
 */
void follow_config_changes(const struct store *,
    const struct config_entry_vec *, bool intentions, struct follow_changes *);
void follow_changes_clear(struct follow_changes *);

#endif
