/*
 * The rules for the weights of instances in DNS answers.  In each of them,
 * `top` is the highest weight among the instances of the name.
 */
#ifndef COMMON_RESPONSE_DNS_WEIGHT_H
#define COMMON_RESPONSE_DNS_WEIGHT_H

#include <stdbool.h>
#include <stdint.h>

/* Returns true for the weight of a light instance, such as a canary. */
static inline bool
dns_weight_is_light(uint64_t weight, uint64_t top)
{
	return top > 0 && 3 * weight <= top;
}

/*
 * Returns true if a program that uses all addresses can do without the light
 * instances, whose weights have this sum.
 */
static inline bool
dns_weight_can_spare(uint64_t light_sum, uint64_t sum)
{
	return 4 * light_sum <= sum;
}

#endif
