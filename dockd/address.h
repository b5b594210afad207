/*
 * Ranks the addresses at which a container's port can be reached.  Pure.  The
 * table in dockd(8) describes the ranking.
 */
#ifndef DOCKD_ADDRESS_H
#define DOCKD_ADDRESS_H

#include "dockd/inspect.h"

/* Best first. */
enum address_rank {
	ADDRESS_HOST,		/* the container is on the host's network */
	ADDRESS_PUBLISHED,
	ADDRESS_LAN,		/* its own, in a macvlan or ipvlan network */
	ADDRESS_LOOPBACK,	/* published on a loopback address */
	ADDRESS_BRIDGE,		/* its own, as are the following */
	ADDRESS_OVERLAY,
	ADDRESS_INTERNAL,
	ADDRESS_INGRESS,	/* no caller can reach it */
	ADDRESS_NONE
};

/* The node's addresses. */
struct address_node {
	const char	*ip;		/* the advertised one */
	const char	*other_ip;	/* of the other IP version, or NULL */
};

/* The strings are borrowed from the inspection or the node. */
struct address {
	const char		*ip;		/* NULL with ADDRESS_NONE */
	const char		*other_ip;	/* of the other IP version */
	enum address_rank	 rank;
	uint16_t		 port;
	bool			 is_node;	/* the node's addresses */
	bool			 published;	/* port is that of the host */
};

/* Returns the best address of a port of the container. */
struct address address_best(const struct inspection *,
    const struct address_node *, uint16_t port, enum inspect_protocol);
/* Returns its own address in a network, or the best one if that is NULL. */
struct address address_own(const struct inspection *,
    const struct address_node *, uint16_t port, const char *network);
/*
 * Returns where a TCP check of that address must connect.  That is the
 * container's own address if docker-proxy accepts connections in its place.
 */
struct address address_behind_proxy(const struct inspection *,
    const struct address *, uint16_t port);

#endif
