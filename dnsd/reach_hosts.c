/*
 * The table of hosts; see reach_hosts.h.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "dnsd/reach_hosts.h"

#define BUCKETS_MIN	16

void
reach_hosts_init(struct reach_hosts *t, uint64_t seed)
{
	*t = (struct reach_hosts){ .seed = seed };
	TAILQ_INIT(&t->by_use);
}

static void
link_host(struct reach_hosts *t, struct reach_host *h)
{
	struct reach_host	**bucket = reach_hosts_bucket(t, &h->target.host);

	h->next = *bucket;
	*bucket = h;
}

static void
grow(struct reach_hosts *t)
{
	struct reach_host	*h;

	free((void *)t->bucket);
	t->nbuckets = t->nbuckets == 0 ? BUCKETS_MIN : 2 * t->nbuckets;
	t->bucket = (struct reach_host **)xcalloc(t->nbuckets,
	    sizeof(*t->bucket));
	TAILQ_FOREACH(h, &t->by_use, by_use)
		link_host(t, h);
}

struct reach_host *
reach_hosts_add(struct reach_hosts *t, const struct in6_addr *a)
{
	struct reach_host	*h = xcalloc(1, sizeof(*h));

	if (++t->n > t->nbuckets / 2)
		grow(t);
	h->target.host = *a;
	link_host(t, h);
	TAILQ_INSERT_TAIL(&t->by_use, h, by_use);
	return h;
}

void
reach_hosts_remove(struct reach_hosts *t, struct reach_host *h)
{
	struct reach_host	**at = reach_hosts_bucket(t, &h->target.host);

	while (*at != h)
		at = &(*at)->next;
	*at = h->next;
	TAILQ_REMOVE(&t->by_use, h, by_use);
	free(h);
	if (--t->n == 0) {
		free((void *)t->bucket);
		reach_hosts_init(t, t->seed);
	}
}
