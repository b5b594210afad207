/*
 * What dnsd must know about the LAN pool to probe its members (dnsd/reach.h).
 */
#ifndef COMMON_TYPES_DNS_PEERS_H
#define COMMON_TYPES_DNS_PEERS_H

#include "common/schema/schema.h"

#define DNS_WITNESSES	3
/* The body of DNS_LOST is a struct in6_addr, and a byte that is 1 or 0. */
#define DNS_LOST_BYTES	17

/* A witness is a live member whose answer shows that this host is connected. */
#define DNS_PEER(F, T)							\
	F(T, STR, , address, "address", 0, NULL)			\
	F(T, UINT, , port, "port", 0, NULL)	/* of gossip */		\
	F(T, BOOL, , server, "server", S_OPT, NULL)			\
	F(T, BOOL, , witness, "witness", S_OPT, NULL)
SCHEMA_DECLARE(dns_peer, DNS_PEER)

/*
 * `listed` has the servers, the witnesses, and the members whose gossip port
 * differs from `port`.  `members` includes this node and the failed ones.
 */
#define DNS_PEERS(F, T)							\
	F(T, BOOL, , enabled, "enabled", 0, NULL)			\
	F(T, BOOL, , only_servers, "only_servers", 0, NULL)		\
	F(T, UINT, , members, "members", 0, NULL)			\
	F(T, STR, , own_address, "own_address", 0, NULL)		\
	F(T, UINT, , port, "port", 0, NULL)				\
	F(T, STRS, , allow_targets, "allow_targets", 0, NULL)		\
	F(T, LIST, dns_peer, listed, "listed", 0, NULL)
SCHEMA_DECLARE(dns_peers, DNS_PEERS)

#endif
