/*
 * The rows of the table of virtual addresses, and the calls that the rest of
 * the store makes to it.
 */
#ifndef CATALOGD_STORE_STORE_VIRTUAL_I_H
#define CATALOGD_STORE_STORE_VIRTUAL_I_H

#include "catalogd/server/store/store_i.h"
#include "catalogd/server/store/store_virtual.h"

/* The last offset from VIRTUAL_BASE.  The next one is the broadcast address. */
#define VIRTUAL_OFFSET_MAX	0x0ffffffeU

struct virtual_row {
	RB_ENTRY(virtual_row)	 name_entry, offset_entry;
	char			*service;
	uint32_t		 offset;	/* from VIRTUAL_BASE */
	uint64_t		 create_index, modify_index;
	struct bytes		 unknown;	/* fields of Consul's record */
};
RB_PROTOTYPE(virtual_names, virtual_row, name_entry, compare_names)
RB_PROTOTYPE(virtual_offsets, virtual_row, offset_entry, compare_offsets)

/* Adds a row.  Returns NULL if the service or the offset has one. */
struct virtual_row *virtual_insert(struct store *, const char *service,
    uint32_t offset, uint64_t index);
void virtual_clear(struct store *);

/* Sets the tagged address of an instance that is about to be stored. */
void virtual_tag(struct store *, uint64_t index, struct node_service *,
    struct changes *);
/* Counts an instance that was stored, or one that is about to be replaced. */
void virtual_count(struct store *, const struct node_service *, bool stored);
/* Gives a service an address, unless it has one or the table is not enabled. */
const struct virtual_row *virtual_assign(struct store *, uint64_t index,
    const char *service, struct changes *);
/* Drops all addresses, also from the instances, if the table is enabled. */
void virtual_disable(struct store *, uint64_t index, struct changes *);
/* Applies ENTRY_VIRTUAL, which has no body. */
bool apply_virtual(struct store *, uint64_t index, const uint8_t *, size_t,
    struct store_answer *, struct changes *);

/* ---- store_virtual_records.c ---- */

void virtual_dump(const struct store *, struct wbuf *);
/*
 * Reads a record of either type.  Returns false, and reads nothing, if disco
 * cannot use it.
 */
bool virtual_restore(struct store *, uint8_t type, struct rbuf *);

#endif
