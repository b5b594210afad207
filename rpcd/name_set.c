/*
 * A hash table with linear probing.  See name_set.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "rpcd/name_set.h"

#define SLOTS_MIN	16

/* Returns the slot that has the hash, or else the free one where it belongs. */
static size_t
find(const struct name_set *s, uint64_t hash)
{
	size_t	 i = (size_t)(hash ^ hash >> 32) & (s->nslots - 1);

	while (s->slot[i] != 0 && s->slot[i] != hash)
		i = (i + 1) & (s->nslots - 1);
	return i;
}

static void
grow(struct name_set *s)
{
	struct name_set	 old = *s;

	s->nslots = old.nslots == 0 ? SLOTS_MIN : old.nslots * 2;
	s->slot = xcalloc(s->nslots, sizeof(*s->slot));
	for (size_t i = 0; i < old.nslots; i++)
		if (old.slot[i] != 0)
			s->slot[find(s, old.slot[i])] = old.slot[i];
	free(old.slot);
}

/* Frees a slot.  The hashes that follow it may have been displaced by it. */
static void
take_out(struct name_set *s, size_t i)
{
	uint64_t	 hash;

	s->slot[i] = 0;
	s->n--;
	for (;;) {
		i = (i + 1) & (s->nslots - 1);
		if ((hash = s->slot[i]) == 0)
			return;
		s->slot[i] = 0;
		s->slot[find(s, hash)] = hash;
	}
}

void
name_set_put(struct name_set *s, const char *name, bool member)
{
	uint64_t	 hash = hash_bytes(name, strlen(name), 0);
	size_t		 i;

	hash += hash == 0;
	if (s->n >= s->nslots / 4 * 3)
		grow(s);
	i = find(s, hash);
	if (member && s->slot[i] == 0) {
		s->slot[i] = hash;
		s->n++;
	} else if (!member && s->slot[i] != 0)
		take_out(s, i);
}

void
name_set_clear(struct name_set *s)
{
	free(s->slot);
	memset(s, 0, sizeof(*s));
}
