/*
 * The rules for when the agent gives up an address that its host has lost.  The
 * caller polls the interfaces at a fixed interval.  Pure.
 */
#ifndef DISCOD_CONFIG_ADDRESS_MOVE_H
#define DISCOD_CONFIG_ADDRESS_MOVE_H

#include "common/schema/schema.h"
#include "common/sockaddr/sockaddr.h"

/* In so many polls in a row, the same address must replace the lost one. */
#define MOVE_POLLS	3	/* a new address on the same interface */
#define MOVE_POLLS_SLOW	30	/* any other */

/* The state for one address of the agent.  It starts zeroed. */
struct address_move {
	char		*iface;		/* where it was last seen, or NULL */
	struct strs	 others;	/* that interface's addresses then */
	char		*candidate;
	unsigned	 polls;
};

/* Returns true if the host had the address at an earlier poll, but not now. */
bool address_move_is_lost(struct address_move *, const struct iface_vec *,
    const char *ip);

/*
 * Call it in each poll in which the address is lost.  to is the address that
 * the agent would choose at a start, or NULL.  Returns true if it should move.
 */
bool address_move_is_due(struct address_move *, const struct iface_vec *,
    const char *from, const char *to);

/*
 * Returns true for an address that a host has before its network is up, and at
 * which other hosts usually cannot reach an agent that listens on bind: a
 * loopback or link-local address, that of a container bridge, or an IPv6 address
 * while it listens on IPv4.
 */
bool address_is_provisional(const struct iface_vec *, const char *ip,
    const char *bind);

/* Returns true if the agent should leave a provisional address for this one. */
bool address_is_better(const struct iface_vec *, const char *ip,
    const char *bind);

void address_move_clear(struct address_move *);

#endif
