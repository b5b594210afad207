/*
 * The members of the LAN pool, as far as the agent needs to know them.
 */
#ifndef CATALOGD_PEERS_H
#define CATALOGD_PEERS_H

#include "catalogd/mirror/list_table.h"
#include "common/base/addr.h"
#include "common/types/msg.h"

struct peer {
	RB_ENTRY(peer)	 entry;
	RB_ENTRY(peer)	 server_entry;	/* if was_server */
	LIST_ENTRY(peer) unnamed_entry;	/* if alive and not named */
	char		*name;
	bool		 server;	/* one that can be asked */
	bool		 consul;	/* and is Consul's */
	bool		 external_checks; /* it has that tag */
	bool		 was_server;	/* when it was last alive */
	uint16_t	 gossip_port;
	enum member_status status;
	enum list_streams streams;	/* that a server offers */
	char		*address;
	uint64_t	 id;		/* hash of its node id: another has
					   lost what the last one knew */
	uint64_t	 order;		/* a server's, of common/pki/secure_phase.h */
	uint16_t	 port;		/* where it answers calls */
	char		*roots;		/* of its CA: common/pki/secure_phase.h */
	bool		 seen;		/* in the list that is arriving */
	bool		 named;		/* to DNS, without a leader */
	bool		 queued;	/* in unnamed_peers */
	uint64_t	 lost;		/* since when gossip does not know it;
					   0: it does */
};
RB_HEAD(peers, peer);
RB_PROTOTYPE(peers, peer, entry, peer_cmp)
RB_HEAD(server_peers, peer);
RB_PROTOTYPE(server_peers, peer, server_entry, peer_cmp)

struct peer_table {
	struct peers		 peers;
	struct server_peers	 server_peers;
	LIST_HEAD(, peer)	 unnamed_peers;
	size_t			 npeers, nservers;
	bool			 servers_changed; /* see known_servers.h */
	bool			 seen_pool;	/* it has all live members */
	bool			 listing;	/* gossipd is sending its list */
};

void peer_set_was_server(struct peer_table *, struct peer *, bool);
void peer_set_queued(struct peer_table *, struct peer *, bool);
void peer_free(struct peer_table *, struct peer *);
void peers_clear(struct peer_table *);
/* Writes a server's RPC address.  Returns false if it has no valid one. */
bool peer_address(const struct peer *, char addr[ADDR_TEXT_MAX]);

#endif
