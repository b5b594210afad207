/*
 * The limits and timeouts that depend on the size of a pool.
 */
#include "gossipd/gossipd.h"

#define LAN_EXCHANGE_MS	10000
#define WAN_EXCHANGE_MS	30000
#define TRANSFER_MS	50		/* for each 1,000 members */

size_t
pool_members_max(const struct pool *p)
{
	uint64_t	n = p->g->conf.max_members;

	return n > 0 ? (size_t)n : SWIM_MEMBERS_DEFAULT;
}

size_t
pool_scale(const struct pool *p, size_t limit)
{
	uint64_t	n = pool_members_max(p);

	return n > SWIM_MEMBERS_DEFAULT ?
	    (size_t)(limit * n / SWIM_MEMBERS_DEFAULT) : limit;
}

unsigned
pool_connect_ms(const struct pool *p)
{
	return p->wan ? WAN_EXCHANGE_MS : LAN_EXCHANGE_MS;
}

unsigned
pool_exchange_ms(const struct pool *p)
{
	return (unsigned)pool_scale(p, pool_connect_ms(p));
}

unsigned
pool_transfer_ms(const struct pool *p)
{
	return (unsigned)(snapshot_count(p->snapshot) / 1000 * TRANSFER_MS);
}
