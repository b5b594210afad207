/*
 * The history of rules: the ACL tables, intentions, configuration entries and
 * prepared queries.
 *
 * Their log entries have Consul's formats, which lack a cause.  The leader adds
 * one where every version of the store skips it.
 */
#ifndef CATALOGD_STORE_STORE_RULE_HISTORY_H
#define CATALOGD_STORE_STORE_RULE_HISTORY_H

#include "catalogd/server/store/store.h"

struct config_entry;

/* Returns true if entries of this type change rules. */
bool store_is_rule_entry(uint8_t type);
/* Adds the cause to such an entry. */
void store_stamp_rule_entry(struct wbuf *entry, const struct cause *);

/* ---- within the store ---- */

/* Reads the cause from the entry's body, or zeroes it.  The caller clears it. */
void rule_history_cause(uint8_t type, const uint8_t *body, size_t len,
    struct cause *);
/* Records the steps of the ACL entry that is about to be committed. */
void rule_history_acl(struct store *, uint64_t index, struct changes *);
/* Records that an entry is replaced.  One of the two may be NULL. */
void rule_history_config(struct store *, uint64_t index,
    const struct config_entry *was, const struct config_entry *is,
    struct changes *);
/* The same for a prepared query. */
void rule_history_query(struct store *, uint64_t index,
    const struct prepared_query *was, const struct prepared_query *is,
    struct changes *);

#endif
