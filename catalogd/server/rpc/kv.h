/*
 * The checks on a key write that the KVS and Txn services share.
 */
#ifndef CATALOGD_SERVER_RPC_KV_H
#define CATALOGD_SERVER_RPC_KV_H

#include <stdbool.h>

struct dir_entry;
struct reply;
struct server;

/*
 * Returns false if the operation must not be proposed.  It sets the error for
 * an invalid key, but not for a lock whose lock delay is still running.
 */
bool kvs_allowed(const struct server *, const char *op,
    const struct dir_entry *, struct reply *);
/* Returns true if op is a lock that fails because another session holds it. */
bool kvs_held_by_another(const struct server *, const char *op,
    const struct dir_entry *);

#endif
