/*
 * What the files behind store_config.h share with the rest of the store.
 */
#ifndef CATALOGD_STORE_STORE_CONFIG_I_H
#define CATALOGD_STORE_STORE_CONFIG_I_H

#include "catalogd/server/store/store_config.h"
#include "catalogd/server/store/store_i.h"

struct config_row {
	struct config_entry	 e;	/* first, so that it leads to its row */
	RB_ENTRY(config_row)	 entry;
	bool			 from_1_8;	/* made of records of type 12 */
	struct config_index	*index;	/* or NULL; store_config_index.c */
};

/* ---- store_config.c ---- */

enum config_verb { CONFIG_PUT, CONFIG_DELETE };

struct config_row *config_find(const struct store *, const char *kind,
    const char *name);
/*
 * Writes or deletes an entry, and reports the change.  A write takes over what
 * the entry holds.  checked applies the rules between entries.  Returns NULL,
 * or an error that the caller frees.
 */
char *config_change(struct store *, uint64_t index, enum config_verb,
    bool checked, struct config_entry *, struct changes *);
/* These change the table and nothing else. */
struct config_row *config_insert(struct store *, struct config_entry *);
void config_remove(struct store *, struct config_row *);
void config_clear(struct store *);
/* Takes a log entry without its type.  Returns false if it is malformed. */
bool apply_config(struct store *, uint64_t index, const uint8_t *, size_t,
    struct store_answer *, struct changes *);
/* The same for a record, but also false if it is of another namespace. */
bool config_restore(struct store *, const uint8_t *, size_t);
void config_dump(const struct store *, struct wbuf *);

/* ---- store_config_graph.c ---- */

/*
 * Checks the rules between entries that a change of this one can break, or all
 * rules if it is NULL.  Returns NULL, or an error that the caller frees.
 */
char *config_graph_error(const struct store *, const struct config_entry *);
/*
 * Compiles a service's chain as Consul does.  Returns its protocol, which the
 * caller frees, or NULL if the chain is invalid.
 */
char *config_consul_protocol(const struct store *, const char *service,
    const char *default_protocol);

/* ---- store_config_consul.c and store_import.c ---- */

enum consul_verdict {
	CONSUL_ACCEPTS,
	CONSUL_NEEDS_HTTP,	/* for the permissions in these intentions */
	CONSUL_REFUSES		/* for any other reason */
};

/*
 * Returns Consul's verdict on a change that is already in the table.  The old
 * entry is NULL for a creation, and the new one for a deletion.  The flag
 * saves work from one call to the next, and must be false at first.
 */
enum consul_verdict config_consul_verdict(const struct store *,
    const struct config_entry *old, const struct config_entry *,
    bool *intentions_valid);
/* Asks the same during an import, and notes the result for its report. */
bool import_accepts(struct store *, const struct config_entry *old,
    const struct config_entry *);

/* ---- store_config_index.c ---- */

/* Call these when a row enters and leaves the table. */
void config_index_add(struct store *, struct config_row *);
void config_index_remove(struct store *, struct config_row *);
/* The resolver must be in the table. */
bool resolver_has_subset(const struct config_entry *, const char *subset);
/* Returns true if an entry with an index names the service. */
bool config_refers_to(const struct config_entry *, const char *service);
/*
 * Returns the name, and those of all entries that refer to it directly or
 * through others, in the order of the table.  The caller frees only the array.
 */
const char **config_dependents(const struct store *, const char *name,
    size_t *n);

/* ---- store_intention.c ---- */

bool apply_intention(struct store *, uint64_t index, const uint8_t *, size_t,
    struct store_answer *, struct changes *);
/* Fills in a copy of one source as an intention. */
void intention_of_source(const struct config_entry *,
    const struct entry_source *, struct intention *);
/* Datacenters of Consul 1.8 replicate an intention when its hash changes. */
void intention_set_hash(struct intention *);
/* Removes a source from its entry, and frees it. */
void source_remove(struct config_entry *, struct entry_source *);
/* Returns the source with this ID, or NULL. */
struct entry_source *source_with_id(const struct config_entry *,
    const char *id);

/* ---- store_intention_old.c ---- */

/* Consul 1.8 has an index of its own for intentions. */
#define OLD_INTENTIONS_INDEX	"connect-intentions"

/* Applies a write from the log of Consul 1.8, which only an import has. */
void intention_apply_old(struct store *, uint64_t index, const char *op,
    const struct intention *);
/* Loads a record of type 12.  An error is left in the cursor. */
void intention_restore(struct store *, struct rbuf *);
/* Call this after the last record. */
void intentions_restored(struct store *);
/*
 * Writes the intentions as records of type 12 and returns true.  If they must
 * be written as entries, it writes only the record that marks that form.
 */
bool intentions_dump(const struct store *, struct wbuf *);

#endif
