/*
 * The rules for the weights of instances in DNS answers.  In each of them,
 * `top` is the highest weight among the instances of the name.
 */
#ifndef COMMON_RESPONSE_DNS_WEIGHT_H
#define COMMON_RESPONSE_DNS_WEIGHT_H

#include <stdbool.h>
#include <stdint.h>

#define DNS_WEIGHT_HAPROXY_UNIT	256U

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

/*
 * Returns the factor for the SRV weights of a name in the form of RFC 2782.
 * HAProxy divides them by 256 and rounds up, so 1 and 256 are the same to it.
 *
 * Equal weights are scaled too.  HAProxy keeps the old weight of an instance
 * that has just left the answer, so the factor must not fall when one leaves.
 */
static inline unsigned
dns_weight_scale(unsigned top)
{
	if (top <= 1)
		return 1;
	return top <= UINT16_MAX / DNS_WEIGHT_HAPROXY_UNIT ?
	    DNS_WEIGHT_HAPROXY_UNIT : UINT16_MAX / top;
}

#endif
