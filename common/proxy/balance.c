/*
 * Load balancing; see balance.h.
 */
#include "common/proxy/balance.h"

#define NONE	SIZE_MAX

/* Each instance replaces the choice with its share of the weights so far. */
static size_t
pick_by_weight(const struct sidecar_instance_vec *instances, bool only_local,
    const uint64_t *avoid_until_ms, uint64_t now_ms, struct rng *rng)
{
	const struct sidecar_instance	*instance;
	size_t				 i, choice = NONE;
	double				 total = 0;

	for (i = 0; i < instances->n; i++) {
		instance = &instances->item[i];
		if (avoid_until_ms[i] > now_ms ||
		    (only_local && !instance->local))
			continue;
		total += (double)instance->weight;
		if (rng_double(rng) * total < (double)instance->weight)
			choice = i;
	}
	return choice;
}

size_t
balance_pick(const struct sidecar_upstream *upstream,
    const uint64_t *avoid_until_ms, uint64_t now_ms, struct rng *rng)
{
	const struct sidecar_instance_vec	*instances;
	size_t					 i, choice = NONE;

	instances = &upstream->instances;
	if (upstream->prefer_local)
		choice = pick_by_weight(instances, true, avoid_until_ms,
		    now_ms, rng);
	if (choice == NONE)
		choice = pick_by_weight(instances, false, avoid_until_ms,
		    now_ms, rng);
	if (choice != NONE)
		return choice;
	for (i = choice = 0; i < instances->n; i++)
		if (avoid_until_ms[i] < avoid_until_ms[choice])
			choice = i;
	return choice;
}
