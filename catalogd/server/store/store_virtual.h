/*
 * The table of virtual addresses.
 *
 * ENTRY_VIRTUAL enables it, and a downgrade below LEVEL_VIRTUAL empties it.  In
 * between, each service with a proxy, a native instance or a resolver has an
 * address, which those instances carry as a tagged address.  Rows from a backup
 * stay as they are until the table is enabled.
 *
 * Addresses come from a counter, so a service never gets one that a caller may
 * have for another.  A service that leaves the mesh keeps its row for its
 * return, until many later ones have left too.
 */
#ifndef CATALOGD_STORE_STORE_VIRTUAL_H
#define CATALOGD_STORE_STORE_VIRTUAL_H

#include <netinet/in.h>

#include "catalogd/server/store/store.h"

/* The rows of services outside the mesh are cut back to this many. */
#define VIRTUAL_UNUSED_MAX	4096
/*
 * The addresses that are skipped after those from a backup, because its cluster
 * may have assigned more.
 */
#define VIRTUAL_GAP		4096

struct virtual_assignment {
	const char	*service;	/* borrowed */
	char		 address[INET_ADDRSTRLEN];
};

void store_entry_virtual(struct wbuf *);
bool store_virtual_enabled(const struct store *);
/* Returns the index of the table's last change, or 0. */
uint64_t store_virtual_index(const struct store *);

/* These return false if there is no such row, or the table is not enabled. */
bool store_virtual_by_service(const struct store *, const char *service,
    struct virtual_assignment *);
bool store_virtual_by_address(const struct store *, const char *address,
    struct virtual_assignment *);

/* Returns true if the service has a proxy, a native instance or a resolver. */
bool store_service_in_mesh(const struct store *, const char *service);
/* Returns the service that an instance serves in the mesh, or NULL. */
const char *store_mesh_name(const struct node_service *);
/* These count the instances in the mesh, and the transparent ones. */
size_t store_count_mesh(const struct store *);
size_t store_count_transparent(const struct store *);

/*
 * Gives a restored store the running one's addresses where they do not conflict
 * with its own, and assigns the missing ones.  Call it after
 * store_level_carry_over().
 */
void store_virtual_carry_over(struct store *restored,
    const struct store *running);

#endif
