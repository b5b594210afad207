/*
 * The table of the hosts that answers have had, for reach.c alone.  It is a hash
 * table, because each address of each answer is looked up.  Pure.
 */
#ifndef DNSD_REACH_HOSTS_H
#define DNSD_REACH_HOSTS_H

#include <bsd/sys/queue.h>
#include <string.h>

#include "common/base/mix.h"
#include "dnsd/reach.h"

struct reach_host {
	struct reach_host	*next;		/* in its bucket */
	uint64_t		 due_ms;	/* No round begins earlier. */
	struct reach_target	 target;
	bool			 barred;	/* by the rules */
	bool			 known;		/* Its gossip port has answered. */
	bool			 lost;
	bool			 in_round;
	bool			 witnessed;	/* before the round's last try */
	bool			 keeps_service;	/* That port answers. */
	unsigned		 tries;		/* of this round */
	unsigned		 silent_rounds;
	uint64_t		 began_ms;	/* the round's first try */
	uint64_t		 tried_ms;	/* the last try */
	uint64_t		 lost_ms;
	uint64_t		 paid_ms;	/* Its shares are used until then. */
	uint64_t		 rtt_ms;	/* smoothed */
	TAILQ_ENTRY(reach_host)	 by_use, by_round, by_loss;
};
TAILQ_HEAD(reach_host_list, reach_host);

struct reach_hosts {
	struct reach_host	**bucket;
	size_t			  n, nbuckets;	/* 0, or a power of two */
	uint64_t		  seed;
	struct reach_host_list	  by_use;	/* least recently used first */
};

void reach_hosts_init(struct reach_hosts *, uint64_t seed);
/* The address must be new. */
struct reach_host *reach_hosts_add(struct reach_hosts *,
    const struct in6_addr *);
/* Frees the host.  A table without hosts holds no memory. */
void reach_hosts_remove(struct reach_hosts *, struct reach_host *);

static inline struct reach_host **
reach_hosts_bucket(const struct reach_hosts *t, const struct in6_addr *a)
{
	uint64_t	half[2];

	memcpy(half, a, sizeof(half));
	return &t->bucket[mix_bits(mix_bits(half[0] ^ t->seed) ^ half[1]) &
	    (t->nbuckets - 1)];
}

static inline struct reach_host *
reach_hosts_find(const struct reach_hosts *t, const struct in6_addr *a)
{
	struct reach_host	*h = t->n > 0 ? *reach_hosts_bucket(t, a) : NULL;

	while (h != NULL && memcmp(&h->target.host, a, sizeof(*a)) != 0)
		h = h->next;
	return h;
}

#endif
