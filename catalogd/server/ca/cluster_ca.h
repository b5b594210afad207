/*
 * The CA of a secure cluster, which is stored both in the catalog and in the
 * files of each server.
 */
#ifndef CATALOGD_SERVER_CA_CLUSTER_CA_H
#define CATALOGD_SERVER_CA_CLUSTER_CA_H

#include <stdbool.h>

struct secure_certs;
struct secure_state;
struct server;
struct store;

/*
 * Copies the CA from the catalog, so that this server's files can be updated.
 * The caller clears the copy.  Returns false if there is no usable CA yet.
 */
bool server_ca_certs(const struct server *, struct secure_certs *);
/*
 * Returns the ID of the active root, or of the files' root while the catalog has
 * none; the caller frees it.  Returns NULL if a user or another datacenter has
 * supplied the root, or if it cannot be rotated.
 */
char *ca_generated_root(const struct server *);
/* Returns true if every host has a certificate from the active root. */
bool ca_hosts_are_current(const struct server *);
/*
 * Copies the CA from a backup's store, and its ID unless the state has one.  It
 * does nothing if the store has no usable CA.
 */
void ca_from_backup(const struct store *, struct secure_state *,
    struct secure_certs *);

#endif
