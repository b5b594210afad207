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
 * Copies the CA from a backup's store, and its ID unless the state has one.  It
 * does nothing if the store has no usable CA.
 */
void ca_from_backup(const struct store *, struct secure_state *,
    struct secure_certs *);

#endif
