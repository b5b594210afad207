/*
 * Seeded pseudo-random number generator (xoshiro256**).  The same seed gives
 * the same sequence, which makes tests and simulations repeatable.  The output
 * is predictable: never use it for keys, nonces or secrets.
 */
#ifndef COMMON_BASE_RNG_H
#define COMMON_BASE_RNG_H

#include <stdint.h>

struct rng {
	uint64_t	 s[4];
};

void rng_seed(struct rng *, uint64_t);
/* Seeds from the kernel, and exits the process if getrandom(2) fails. */
void rng_seed_os(struct rng *);

uint64_t rng_next(struct rng *);
/* Returns a uniform value with 0 <= x < bound, or 0 if bound is 0. */
uint32_t rng_below(struct rng *, uint32_t bound);
/* Returns a uniform value with 0 <= x < 1. */
double rng_double(struct rng *);

#endif
