/*
 * Shared budgets.  Each owner that uses something is in two trees: one finds it
 * by name, and the other keeps the owners in the order of their use.
 */
#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/budget.h"
#include "common/base/log.h"
#include "common/base/util.h"

struct owner {
	RB_ENTRY(owner)	 by_name;
	RB_ENTRY(owner)	 by_use;
	const char	*name;		/* points to text, except in a key */
	uint64_t	 used;
	char		 text[];
};
RB_HEAD(name_tree, owner);
RB_HEAD(use_tree, owner);

struct budget {
	struct name_tree	 names;
	struct use_tree		 uses;
	uint64_t		 limit;
	uint64_t		 used;
};

static int
name_cmp(const struct owner *a, const struct owner *b)
{
	return strcmp(a->name, b->name);
}

static int
use_cmp(const struct owner *a, const struct owner *b)
{
	if (a->used != b->used)
		return a->used < b->used ? -1 : 1;
	return name_cmp(a, b);
}

RB_GENERATE_INTERNAL(name_tree, owner, by_name, name_cmp,
    static __attribute__((unused)))
RB_GENERATE_INTERNAL(use_tree, owner, by_use, use_cmp,
    static __attribute__((unused)))

static struct owner *
find_owner(const struct budget *b, const char *name)
{
	struct name_tree	 names = b->names;
	struct owner		 key = { .name = name };

	return RB_FIND(name_tree, &names, &key);
}

static struct owner *
largest_owner(const struct budget *b)
{
	struct use_tree	 uses = b->uses;

	return RB_MAX(use_tree, &uses);
}

/* Returns how much can be in use before anybody is refused. */
static uint64_t
open_part(const struct budget *b)
{
	return b->limit - b->limit / 8;
}

struct budget *
budget_new(uint64_t limit)
{
	struct budget	*b = xcalloc(1, sizeof(*b));

	RB_INIT(&b->names);
	RB_INIT(&b->uses);
	b->limit = limit;
	return b;
}

void
budget_free(struct budget *b)
{
	struct owner	*o, *next;

	if (b == NULL)
		return;
	RB_FOREACH_SAFE(o, name_tree, &b->names, next) {
		RB_REMOVE(name_tree, &b->names, o);
		free(o);
	}
	free(b);
}

void
budget_set_limit(struct budget *b, uint64_t limit)
{
	b->limit = limit;
}

uint64_t
budget_limit_for(uint64_t alone)
{
	uint64_t	 reserve = alone == 0 ? 0 : (alone - 1) / 7;

	return reserve > UINT64_MAX - alone ? UINT64_MAX : alone + reserve;
}

void
budget_set_quota(struct budget *b, uint64_t alone)
{
	const struct owner	*largest = largest_owner(b);

	if (largest != NULL && largest->used > alone)
		alone = largest->used;
	budget_set_limit(b, budget_limit_for(alone));
}

bool
budget_admits(const struct budget *b, const char *owner, uint64_t amount)
{
	const struct owner	*largest;
	uint64_t		 own, left;

	if (amount == 0)
		return true;
	if (b->used > b->limit || amount > b->limit - b->used)
		return false;
	if (b->used + amount <= open_part(b))
		return true;

	own = budget_used_by(b, owner) + amount;
	largest = largest_owner(b);
	if (largest == NULL || own >= largest->used)
		return false;
	left = b->limit - b->used - amount;
	return left >= b->limit / 16 || own <= left;
}

void
budget_charge(struct budget *b, const char *owner, uint64_t amount)
{
	struct owner	*o;
	size_t		 len;

	if (amount == 0)
		return;
	if ((o = find_owner(b, owner)) != NULL)
		RB_REMOVE(use_tree, &b->uses, o);
	else {
		len = strlen(owner);
		o = xcalloc(1, sizeof(*o) + len + 1);
		o->name = memcpy(o->text, owner, len);
		RB_INSERT(name_tree, &b->names, o);
	}
	o->used += amount;
	b->used += amount;
	RB_INSERT(use_tree, &b->uses, o);
}

void
budget_release(struct budget *b, const char *owner, uint64_t amount)
{
	struct owner	*o;

	if (amount == 0)
		return;
	if ((o = find_owner(b, owner)) == NULL || o->used < amount)
		fatalx("%s: more is released than was charged", __func__);
	RB_REMOVE(use_tree, &b->uses, o);
	o->used -= amount;
	b->used -= amount;
	if (o->used > 0)
		RB_INSERT(use_tree, &b->uses, o);
	else {
		RB_REMOVE(name_tree, &b->names, o);
		free(o);
	}
}

const char *
budget_largest(const struct budget *b, uint64_t *amount)
{
	const struct owner	*o = largest_owner(b);

	if (amount != NULL)
		*amount = o == NULL ? 0 : o->used;
	return o == NULL ? NULL : o->name;
}

const char *
budget_to_evict(const struct budget *b)
{
	const struct owner	*o = largest_owner(b);

	return o != NULL && o->used > b->used / 16 ? o->name : NULL;
}

uint64_t
budget_used(const struct budget *b)
{
	return b->used;
}

uint64_t
budget_used_by(const struct budget *b, const char *owner)
{
	const struct owner	*o = find_owner(b, owner);

	return o == NULL ? 0 : o->used;
}
