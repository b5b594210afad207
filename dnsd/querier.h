/*
 * The table that guesses which program has sent a query, and what that program
 * needs in order to obey weights.  Pure.
 */
#ifndef DNSD_QUERIER_H
#define DNSD_QUERIER_H

#include "common/codec/dns_packet.h"

enum querier : uint8_t {
	/* It gets every address, and the weights as they were registered. */
	QUERIER_OTHER,
	/* getaddrinfo() will sort the addresses again, and can promote a canary. */
	QUERIER_GLIBC,
	/* It divides SRV weights by 256, and takes the first address of a target. */
	QUERIER_HAPROXY
};

enum querier querier_of(const struct dns_query *, bool udp);

#endif
