/*
 * A rate limit that several owners share.  It is a token bucket whose missing
 * tokens are a budget, so a full one refuses only the owner that has made most
 * of the recent calls.  A single owner gets the rate and the burst.  Smaller
 * owners may exceed the burst by a seventh, but not the rate.
 *
 * The module is pure, and times are monotonic milliseconds.
 */
#ifndef COMMON_BASE_RATE_BUDGET_H
#define COMMON_BASE_RATE_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/budget.h"

struct rate_budget;

/* A new one admits nothing before rate_budget_set(). */
struct rate_budget *rate_budget_new(void);
void rate_budget_free(struct rate_budget *);
/* Sets the calls per second and the burst.  Recent calls still count. */
void rate_budget_set(struct rate_budget *, double rate, uint64_t burst,
    uint64_t now_ms);
/* Counts a call and returns true, or returns false if it is over the limit. */
bool rate_budget_take(struct rate_budget *, const char *owner, uint64_t now_ms);
/* Counts more calls, even beyond the limit, for one that was expensive. */
void rate_budget_charge(struct rate_budget *, const char *owner,
    uint64_t calls);
/* Returns the borrowed budget of the calls that still count. */
const struct budget *rate_budget_recent(struct rate_budget *, uint64_t now_ms);

#endif
