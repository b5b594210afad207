/*
 * The rules for probes of hosts (reach.h): which addresses may get one, at
 * which port, and how often.  Pure.
 */
#ifndef DNSD_REACH_RULES_H
#define DNSD_REACH_RULES_H

#include <netinet/in.h>

#include "common/model/cidr.h"
#include "common/types/dns_peers.h"

#define REACH_HOST_RATE	500	/* probes a second, from all agents together */

struct reach_peer;

/* All zeros allows nothing.  IPv4 addresses are mapped into IPv6. */
struct reach_rules {
	bool			 enabled, only_servers;
	uint32_t		 members;
	/* One probe uses up this agent's share of a host's rate for so long. */
	uint64_t		 share_ms;
	struct in6_addr		 own, witness[DNS_WITNESSES];
	size_t			 nwitnesses;
	uint16_t		 port;
	struct nets		 allow;
	struct reach_peer	*peer;		/* sorted */
	size_t			 npeers;
};

/* Replaces the rules.  They keep no pointer into the message. */
void reach_rules_set(struct reach_rules *, const struct dns_peers *);
void reach_rules_clear(struct reach_rules *);
/* Returns the gossip port of a member, or 0 if the member must get no probe. */
uint16_t reach_rules_host_port(const struct reach_rules *,
    const struct in6_addr *);
/* Returns true if the address of an instance may get probes. */
bool reach_rules_allow(const struct reach_rules *, const struct in6_addr *);

/* Converts a literal address.  Any other text, or NULL, yields all zeros. */
struct in6_addr reach_address_parse(const char *);
struct in6_addr reach_address_of_v4(const uint8_t v4[4]);

#endif
