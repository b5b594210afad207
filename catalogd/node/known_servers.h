/*
 * Reports the datacenter's servers to discod, which stores them in the state of
 * a secure node.  After a restart, the node joins them and renews its
 * certificate from them.  The addresses come from gossip and are only hints: a
 * server must still have the gossip key and a certificate from the CA.
 */
#ifndef CATALOGD_KNOWN_SERVERS_H
#define CATALOGD_KNOWN_SERVERS_H

struct catalogd;

/* Reports the list if it has changed.  Call it after the members changed. */
void known_servers_review(struct catalogd *);
/* On a server, sends its cluster ID and its voters to gossipd. */
void known_servers_send_voters(void *catalogd);

#endif
