/*
 * The polled conditions of a server: its log, and on the leader the quorum.
 */
#ifndef CATALOGD_SERVER_CLUSTER_QUORUM_CHECK_H
#define CATALOGD_SERVER_CLUSTER_QUORUM_CHECK_H

struct server;

/* Sets those that are true.  The server's log must be open. */
void quorum_check(const struct server *);

#endif
