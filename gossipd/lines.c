/*
 * Who may cause how many log lines.
 */

#include "common/base/duration.h"
#include "common/base/util.h"
#include "gossipd/lines.h"

#define ONCE_NS		(60 * NS_PER_S)
#define LINE_NS		(60 * NS_PER_S / LINES_PER_MIN)
#define V6_NET		8	/* bytes: who has one address has as many more */

static uint64_t
hash_of(const struct lines *l, const struct gaddr *a)
{
	struct span	ip = gaddr_plain_ip(a);

	return hash_bytes(ip.p, ip.n > 4 ? V6_NET : ip.n, l->seed);
}

bool
lines_once(struct lines *l, uint64_t now, unsigned kind, const struct gaddr *a)
{
	uint64_t	 hash = hash_of(l, a) * 31 + kind;
	struct said	*unused = NULL;
	size_t		 i;

	for (i = 0; i < NELEM(l->said); i++) {
		if (now >= l->said[i].until)
			unused = &l->said[i];
		else if (l->said[i].hash == hash)
			return false;
	}
	if (unused == NULL)
		return false;
	*unused = (struct said){ hash, now + ONCE_NS };
	return true;
}

bool
lines_take(struct lines *l, uint64_t now, const struct gaddr *a,
    unsigned *untold)
{
	struct budget	*b = &l->budget[hash_of(l, a) % NELEM(l->budget)];

	if (b->full_at < now)
		b->full_at = now;
	if (b->full_at - now > (LINES_BURST - 1) * (uint64_t)LINE_NS) {
		b->untold++;
		return false;
	}
	b->full_at += LINE_NS;
	*untold = b->untold;
	b->untold = 0;
	return true;
}
