/*
 * The store's configuration entries, and the intentions in them.  All
 * intentions for one destination are the sources of one service-intentions
 * entry, whichever form they were written in.
 */
#ifndef CATALOGD_STORE_STORE_CONFIG_H
#define CATALOGD_STORE_STORE_CONFIG_H

#include "catalogd/server/store/store.h"
#include "common/entries/config_entry.h"

/*
 * The operations of ENTRY_CONFIG are Consul's "upsert" and "delete", each also
 * with "-cas", and these two.  They are for replication, and skip the rules
 * between entries, which the primary datacenter has checked.
 */
#define CONFIG_OP_COPY	"replicate"
#define CONFIG_OP_DROP	"replicate-delete"

/* The result of applying it is false if a CAS failed, and true otherwise. */
void store_entry_config(struct wbuf *, const char *op,
    const struct config_entry *);
/* The result of applying it is the intention's ID, which may be empty. */
void store_entry_intention(struct wbuf *, const char *op,
    const struct source_mutation *);

/*
 * Applies the intentions in a transaction from Consul's log, which is how a
 * secondary datacenter of Consul 1.8 writes them.  Only an import may call
 * this, because no ACL has been checked for them.
 */
void store_import_intentions(struct store *, uint64_t index, const uint8_t *txn,
    size_t len);

/* Returns the index of the last change of any entry, or 0. */
uint64_t store_config_index(const struct store *);
/* Returns the number of entries of a row of config_kinds[]. */
size_t store_count_config(const struct store *, const struct config_kind *);
/* Returns an entry or NULL.  Names compare without regard to case. */
const struct config_entry *store_config(const struct store *, const char *kind,
    const char *name);
/*
 * Returns the entry of that kind after prev, by name, or NULL.  A NULL prev
 * gives the first, and a NULL kind walks all kinds.
 */
const struct config_entry *store_config_next(const struct store *,
    const char *kind, const struct config_entry *prev);
/* Returns the protocol that the defaults give a service, or NULL.  Free it. */
char *store_service_protocol(const struct store *, const char *service);
/* The same for a service without defaults of its own. */
char *store_default_protocol(const struct store *);

/* Which intentions to list.  Members that are NULL select all. */
struct intention_select {
	const char	*id, *source, *destination;
	/* Also select "*" for a name, and the denies that cover the source. */
	bool		 wildcards;
};
/* Fills in copies, in order of precedence.  The caller clears them. */
void store_intentions(const struct store *, const struct intention_select *,
    struct intention_vec *);
/*
 * Rewrites a list for Consul 1.8, whose secondary datacenters stop replicating
 * at an intention without an ID.  What that version cannot enforce becomes a
 * deny, and the intentions of peers are left out.
 */
void intentions_for_1_8(struct intention_vec *);
/* Returns the entry that has the intention with this ID, or NULL. */
const struct config_entry *store_intention_entry(const struct store *,
    const char *id);
/*
 * Adds an intention of Consul 1.8 to the entry of its destination.  Returns
 * false if it is for another namespace, and so matches no service.
 */
bool intention_add_source(struct config_entry *, const struct intention *);

#endif
