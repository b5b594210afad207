/*
 * The table of queriers: see querier.h.
 *
 * The EDNS size is the only thing in a query that distinguishes these programs.
 * tests/interop/queriers runs the real program for each row.
 */
#include "dnsd/querier.h"

#include "common/base/util.h"

#define NO_EDNS	(-1)

/*
 * The first row that matches counts.  Among the programs without a row are dig,
 * Unbound and dnsmasq 2.91 with 1232, and Prometheus with 4096.
 */
static const struct row {
	int		min_size, max_size;
	enum querier	over_udp, over_tcp;
} rows[] = {
	/* glibc.  nginx, Node, host and nslookup look the same. */
	{ NO_EDNS, NO_EDNS, QUERIER_GLIBC, QUERIER_OTHER },
	/* glibc with "options edns0", and the resolvers of the guide. */
	{ 1200, 1200, QUERIER_GLIBC, QUERIER_OTHER },
	/* systemd-resolved: the MTU of loopback, less IPv6's or IPv4's headers. */
	{ 65488, 65488, QUERIER_GLIBC, QUERIER_OTHER },
	{ 65508, 65508, QUERIER_GLIBC, QUERIER_OTHER },
	/* HAProxy, with the guide's accepted_payload_size or more. */
	{ 8192, UINT16_MAX, QUERIER_HAPROXY, QUERIER_HAPROXY }
};

enum querier
querier_of(const struct dns_query *q, bool udp)
{
	const int	size = q->edns ? q->edns_size : NO_EDNS;

	for (const struct row *r = rows; r < rows + NELEM(rows); r++)
		if (size >= r->min_size && size <= r->max_size)
			return udp ? r->over_udp : r->over_tcp;
	return QUERIER_OTHER;
}
