/*
 * A server that has denied requests by default keeps doing so until a key or an
 * earlier security phase opens it.  The record of the configuration has the state.
 */
#ifndef DISCOD_CONFIG_DENIAL_H
#define DISCOD_CONFIG_DENIAL_H

#include "common/pki/secure_phase.h"
#include "discod/config/config_int.h"
#include "discod/config/record.h"

/* Returns true if the record has a server that is closed. */
bool denial_is_recorded(const struct config_record *);

/*
 * Gives a new record the denial of the last one.  A record of version 1.2 has
 * neither that nor the role, so its settings count only if server is true.
 */
void denial_carry(struct config_record *, const struct config_record *last,
    bool server);

/*
 * Sets the keys that keep a server closed, if they are missing, and warns of
 * that.  Call it after secure_defaults(), with the phase that it has found.
 */
void denial_keep(struct config *, enum secure_step phase, struct problems *);

/* Returns the name of a key that denial_keep() has had to set, or NULL. */
const char *denial_missing_key(const struct values *);

/* Updates the record of a server from the values that take effect. */
void denial_record(struct config *);

/*
 * Removes from the stored record what a secure cluster has closed.  Call it
 * before you take back the credentials of a cluster that the host never entered.
 */
void denial_forget_phase(const char *data_dir);

#endif
