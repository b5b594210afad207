/*
 * The replay of Consul's log into a store.
 *
 * That log also has the writes that Consul refused, and does not mark them.  An
 * import therefore decides by Consul's rules instead of disco's.  These rules
 * can vary between versions, so it reports what it has refused.  Where the
 * refusal of intentions is doubtful, it denies what either outcome would deny.
 */
#ifndef CATALOGD_STORE_STORE_IMPORT_H
#define CATALOGD_STORE_STORE_IMPORT_H

#include "catalogd/server/store/store.h"

struct import_report {
	/* The number of services that may now deny more callers than Consul. */
	size_t	 restricted;
	/* Sentences about what may differ, or NULL.  The caller frees them. */
	char	*doubts;
};

void store_import_begin(struct store *);
/*
 * Applies a log entry, which must not be empty.  Returns NULL, or why it is
 * malformed.  The caller frees that.
 */
char *store_import_apply(struct store *, uint64_t index, const uint8_t *entry,
    size_t len);
/* Restricts the doubtful intentions, and returns to disco's rules. */
struct import_report store_import_end(struct store *);

#endif
