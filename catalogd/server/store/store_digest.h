/*
 * Hashes of the store's data, by which servers find out whether they differ.
 *
 * One server may have loaded a snapshot of an earlier version, while another has
 * applied the log itself.  The hashes therefore ignore what may then differ
 * without harm: the order of records and fields, fields that are empty, the
 * indexes of tables and of catalog rows, and the histories of events and keys.
 */
#ifndef CATALOGD_STORE_STORE_DIGEST_H
#define CATALOGD_STORE_STORE_DIGEST_H

#include <stdint.h>

struct store;

enum store_section {
	SECTION_KEYS, SECTION_CATALOG, SECTION_ACL, SECTION_OTHER, STORE_SECTIONS
};

struct store_digest {
	uint8_t	hash[STORE_SECTIONS][8];
};

/*
 * Reads the whole store, so a daemon calls it in a forked process.  Without the
 * salt, the result is of no use for guessing a stored secret.
 */
struct store_digest store_digest(const struct store *, uint64_t salt);
/* Returns a static name for messages, such as "keys". */
const char *store_section_name(enum store_section);

#endif
