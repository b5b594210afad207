/*
 * The check for an existing cluster before a server starts from a backup.
 */
#ifndef CATALOGD_SERVER_CLUSTER_BOOTSTRAP_H
#define CATALOGD_SERVER_CLUSTER_BOOTSTRAP_H

struct server;

/*
 * Keeps a server with bootstrap_expect 1 from creating an empty Raft log.  It
 * calls restore(arg) instead, repeatedly, once all live servers have reported
 * that they have no log.  Call it before server_start().
 */
void bootstrap_defer_restore(struct server *, void (*restore)(void *),
    void *arg);

#endif
