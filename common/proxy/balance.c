/*
 * Load balancing; see balance.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/proxy/balance.h"

#define NONE	SIZE_MAX

struct balance_failure {
	RB_ENTRY(balance_failure)	 entry;
	char				*address;
	uint64_t			 until_ms;
};

static int
compare_failures(const struct balance_failure *a,
    const struct balance_failure *b)
{
	return strcmp(str_or(a->address, ""), str_or(b->address, ""));
}

RB_PROTOTYPE(balance_failures, balance_failure, entry, compare_failures)
RB_GENERATE(balance_failures, balance_failure, entry, compare_failures)

void
balance_expire(struct balance *b, uint64_t now_ms)
{
	struct balance_failure *failure, *next;

	RB_FOREACH_SAFE(failure, balance_failures, &b->failures, next) {
		if (failure->until_ms > now_ms)
			continue;
		RB_REMOVE(balance_failures, &b->failures, failure);
		free(failure->address);
		free(failure);
	}
}

static struct balance_failure *
find_failure(struct balance *b, const char *address)
{
	struct balance_failure wanted = { .address = (char *)address };

	return RB_FIND(balance_failures, &b->failures, &wanted);
}

/* Returns when the instance stops being avoided, or 0 if it is not. */
static uint64_t
avoided_until(struct balance *b, const struct sidecar_instance *instance)
{
	struct balance_failure *failure = find_failure(b, instance->address);

	return failure != NULL ? failure->until_ms : 0;
}

void
balance_clear(struct balance *b)
{
	balance_expire(b, UINT64_MAX);
}

void
balance_avoid(struct balance *b, const char *address, uint64_t now_ms)
{
	struct balance_failure *failure = find_failure(b, address);

	if (failure == NULL) {
		failure = xcalloc(1, sizeof(*failure));
		failure->address = xstrdup(address);
		RB_INSERT(balance_failures, &b->failures, failure);
	}
	failure->until_ms = now_ms + BALANCE_AVOID_MS;
}

bool
balance_has_choice(struct balance *b,
    const struct sidecar_instance_vec *instances, uint64_t now_ms)
{
	size_t i;

	for (i = 0; i < instances->n; i++)
		if (avoided_until(b, &instances->item[i]) <= now_ms)
			return true;
	return false;
}

/* Each instance replaces the choice with its share of the weights so far. */
static size_t
pick_by_weight(struct balance *b, const struct sidecar_instance_vec *instances,
    bool only_local, struct rng *rng)
{
	const struct sidecar_instance	*instance;
	size_t				 i, choice = NONE;
	double				 total = 0;

	for (i = 0; i < instances->n; i++) {
		instance = &instances->item[i];
		if ((only_local && !instance->local) ||
		    avoided_until(b, instance) != 0)
			continue;
		total += (double)instance->weight;
		if (rng_double(rng) * total < (double)instance->weight)
			choice = i;
	}
	return choice;
}

size_t
balance_pick(struct balance *b, const struct sidecar_instance_vec *instances,
    bool prefer_local, uint64_t now_ms, struct rng *rng)
{
	size_t i, choice = NONE;

	balance_expire(b, now_ms);
	if (prefer_local)
		choice = pick_by_weight(b, instances, true, rng);
	if (choice == NONE)
		choice = pick_by_weight(b, instances, false, rng);
	if (choice != NONE)
		return choice;
	for (i = choice = 0; i < instances->n; i++)
		if (avoided_until(b, &instances->item[i]) <
		    avoided_until(b, &instances->item[choice]))
			choice = i;
	return choice;
}

/* Adds a uniform random sample of the local instances, or of the others. */
static void
add_sample(struct sidecar_instance_vec *sample,
    const struct sidecar_instance_vec *all, bool local, size_t candidates,
    size_t wanted, struct rng *rng)
{
	struct sidecar_instance keyless;

	for (size_t i = 0; i < all->n && wanted > 0; i++) {
		if (all->item[i].local != local ||
		    rng_below(rng, (uint32_t)candidates--) >= wanted)
			continue;
		keyless = all->item[i];
		keyless.key = (struct bytes){ 0 };
		schema_copy(&sidecar_instance_schema, VEC_ADD(sample), &keyless);
		wanted--;
	}
}

struct sidecar_instance_vec
balance_sample(const struct sidecar_instance_vec *all, struct rng *rng)
{
	struct sidecar_instance_vec	sample = { .set = true };
	size_t				nlocal = 0;

	for (size_t i = 0; i < all->n; i++)
		nlocal += all->item[i].local;
	if (nlocal > 0)
		add_sample(&sample, all, true, nlocal,
		    (BALANCE_SAMPLE * nlocal + all->n - 1) / all->n, rng);
	add_sample(&sample, all, false, all->n - nlocal,
	    BALANCE_SAMPLE - sample.n, rng);
	return sample;
}
