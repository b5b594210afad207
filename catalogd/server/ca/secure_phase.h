/*
 * The security phase of the cluster (common/pki/secure_phase.h), and the other
 * settings that a backup needs to rebuild a secure cluster.  Both are rows of
 * the security table.
 */
#ifndef CATALOGD_SERVER_CA_SECURE_PHASE_H
#define CATALOGD_SERVER_CA_SECURE_PHASE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/pki/secure_phase.h"

struct secure_state;
struct server;
struct store;

/*
 * On the leader of a secure cluster, proposes what the log lacks: the phase and
 * the settings of this server's files, and the migration of old tickets.
 * gossip_key is the primary key in base64, or NULL if it is not known.  No
 * failure is reported, so call it periodically.
 */
void phase_record(struct server *, const char *gossip_key);
/* Calls env.phase(), because the table or the leader has changed. */
void phase_changed(struct server *);

/*
 * Returns the order that the log tells this server to move to, or 0 if there is
 * none or if the server first needs keys from another one.
 */
uint64_t phase_due(const struct server *);

/*
 * Reads the order and the settings from a store into a state that the caller
 * clears.  Returns false if the store is not that of a secure cluster.
 */
bool phase_settings(const struct store *, struct secure_state *);

/* Returns STEP_OPEN unless the backup is of a secure cluster. */
enum secure_step phase_of_backup(const struct store *);

#endif
