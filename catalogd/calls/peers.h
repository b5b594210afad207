/* The members of the LAN pool, with the details that the agent needs. */
#ifndef CATALOGD_PEERS_H
#define CATALOGD_PEERS_H

#include "catalogd/agent/mirror/list_table.h"
#include "common/base/addr.h"
#include "common/types/msg.h"

struct peer {
	RB_ENTRY(peer)	 entry;
	RB_ENTRY(peer)	 server_entry;	/* linked if was_server is set */
	LIST_ENTRY(peer) unnamed_entry;	/* linked if alive and not named */
	char		*name;
	bool		 server;	/* It is a server that takes calls. */
	bool		 consul;	/* That server runs Consul. */
	bool		 external_checks; /* It advertises external checks. */
	bool		 shared_checks;	/* The same for shared instances. */
	bool		 was_server;	/* It was a server when last alive. */
	bool		 server_role;	/* It is a server, in any status. */
	bool		 relays;	/* It has TAG_RELAY. */
	bool		 must_close;	/* see takeover/overflow.h */
	unsigned	 denies;	/* see servers_policy.h */
	uint16_t	 gossip_port;
	enum member_status status;
	char		*address;
	/* This hash of its node ID changes when the node has lost its state. */
	uint64_t	 id;
	uint64_t	 order;		/* a server's; see secure_phase.h */
	uint16_t	 port;		/* its RPC port */
	char		*roots;		/* its CA roots; see secure_phase.h */
	bool		 seen;		/* It is in the list now arriving. */
	bool		 named;		/* DNS got its name during an outage. */
	bool		 queued;	/* It is in unnamed_peers. */
	uint64_t	 lost;		/* when gossip forgot it, or 0 */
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
	bool			 server_acls;	/* A server has had ACLs. */
	/* What the servers deny, and the part of it that this client takes. */
	unsigned		 denies, enforced;
	bool			 seen_pool;	/* No live member is missing. */
	bool			 listing;	/* gossipd is sending its list */
};

void peer_set_was_server(struct peer_table *, struct peer *, bool);
void peer_set_queued(struct peer_table *, struct peer *, bool);
void peer_free(struct peer_table *, struct peer *);
void peers_clear(struct peer_table *);
/* Writes a server's RPC address.  Returns false if it has no valid one. */
bool peer_address(const struct peer *, char addr[ADDR_TEXT_MAX]);

#endif
