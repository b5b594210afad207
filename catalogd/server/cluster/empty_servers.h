/*
 * The condition servers-empty: there is no leader, and servers run without a
 * Raft log.
 */
#ifndef CATALOGD_SERVER_CLUSTER_EMPTY_SERVERS_H
#define CATALOGD_SERVER_CLUSTER_EMPTY_SERVERS_H

struct server;

/* Sets the condition if it is true.  The server's log must be open. */
void empty_servers_report(struct server *);

#endif
