/*
 * See node_ids.h.  A member is in the list of one bucket, or in none.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "gossipd/serf/node_ids.h"

#define BUCKETS_MIN 16u

struct node_id {
	uint32_t	 hash;		/* 0: has none */
	uint32_t	 next;
};

static uint32_t
hash_of(struct span id)
{
	return (uint32_t)hash_bytes(id.p, id.n, 0) | 1u << 31;
}

static uint32_t *
bucket_of(const struct node_ids *s, uint32_t hash)
{
	return &s->bucket[hash & (s->nbucket - 1)];
}

static void
put(struct node_ids *s, uint32_t member)
{
	uint32_t	*b = bucket_of(s, s->member[member].hash);

	s->member[member].next = *b;
	*b = member;
}

static void
take_out(struct node_ids *s, uint32_t member)
{
	uint32_t	*at = bucket_of(s, s->member[member].hash);

	while (*at != member)
		at = &s->member[*at].next;
	*at = s->member[member].next;
	s->member[member].hash = 0;
	s->n--;
}

static void
more_buckets(struct node_ids *s)
{
	uint32_t	i;

	s->nbucket = s->nbucket == 0 ? BUCKETS_MIN : 2 * s->nbucket;
	s->bucket = xreallocarray(s->bucket, s->nbucket, sizeof(*s->bucket));
	memset(s->bucket, 0xff, s->nbucket * sizeof(*s->bucket));
	for (i = 0; i < s->nmember; i++)
		if (s->member[i].hash != 0)
			put(s, i);
}

static void
more_members(struct node_ids *s, uint32_t n)
{
	s->member = xreallocarray(s->member, n, sizeof(*s->member));
	memset(s->member + s->nmember, 0,
	    (n - s->nmember) * sizeof(*s->member));
	s->nmember = n;
}

void
node_ids_set(struct node_ids *s, uint32_t member, struct span id)
{
	uint32_t	hash = id.n > 0 ? hash_of(id) : 0;

	if (member < s->nmember && s->member[member].hash == hash)
		return;
	if (member < s->nmember && s->member[member].hash != 0)
		take_out(s, member);
	if (hash == 0)
		return;
	if (member >= s->nmember)
		more_members(s, member + 1 + member / 4);
	if (s->n == s->nbucket)
		more_buckets(s);
	s->member[member].hash = hash;
	s->n++;
	put(s, member);
}

uint32_t
node_ids_next(const struct node_ids *s, struct span id, uint32_t member)
{
	uint32_t	hash = hash_of(id);

	if (s->nbucket == 0)
		return IDENT_NONE;
	member = member == IDENT_NONE ? *bucket_of(s, hash) :
	    s->member[member].next;
	while (member != IDENT_NONE && s->member[member].hash != hash)
		member = s->member[member].next;
	return member;
}

void
node_ids_clear(struct node_ids *s)
{
	free(s->member);
	free(s->bucket);
	memset(s, 0, sizeof(*s));
}
