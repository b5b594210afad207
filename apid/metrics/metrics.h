/*
 * Series of values, summed up by interval.  Pure: time is an argument.
 */
#ifndef APID_METRICS_METRICS_H
#define APID_METRICS_METRICS_H

#include <stddef.h>
#include <stdint.h>

#include "common/types/sample.h"

#define METRICS_INTERVAL_MS 10000	/* of what agent/metrics shows */

/* The last whole interval, the present one, and all since the start. */
struct series {
	struct sample last, now;
	struct { uint64_t count; double sum; } total;
};

struct metrics {
	uint64_t	 start_ms;	/* of the interval that runs */
	size_t		 n;
	struct series	*series;
};

void metrics_init(struct metrics *, size_t n, uint64_t now_ms);
void metrics_free(struct metrics *);
/* Adds a value to the i-th series. */
void metrics_add(struct metrics *, size_t i, double value, uint64_t now_ms);
/* Adds many values to it. */
void metrics_merge(struct metrics *, size_t i, const struct sample *,
    uint64_t now_ms);
/* Moves on to the interval of now_ms; call it before reading `last`. */
void metrics_turn(struct metrics *, uint64_t now_ms);
double sample_mean(const struct sample *);
double sample_stddev(const struct sample *);
/*
 * Returns the value at a rank above 0 and up to 1, or NaN if there is none.  It
 * sorts the values, so use it on a copy of a sample that is still growing.
 */
double sample_quantile(struct sample *, double rank);

#endif
