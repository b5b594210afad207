/*
 * Samples: the statistics of a metric's values over some period.
 *
 * The count, the sum and the extremes are exact.  For quantiles, a sample keeps
 * up to SAMPLE_VALUES_MAX of the values, evenly spaced in order of arrival.  A
 * zeroed struct is an empty sample.
 */
#ifndef COMMON_TYPES_SAMPLE_H
#define COMMON_TYPES_SAMPLE_H

#include "common/schema/schema.h"

#define SAMPLE_VALUES_MAX	512

#define SAMPLE(F, T)							\
	F(T, UINT, , count, "count", 0, NULL)				\
	F(T, DOUBLE, , sum, "sum", 0, NULL)				\
	F(T, DOUBLE, , sum_squares, "squares", 0, NULL)			\
	F(T, DOUBLE, , min, "min", 0, NULL)				\
	F(T, DOUBLE, , max, "max", 0, NULL)				\
	/* One of every 2^shift values is kept. */			\
	F(T, UINT, , shift, "shift", S_OPT, NULL)			\
	F(T, DOUBLES, , values, "values", 0, NULL)
SCHEMA_DECLARE(sample, SAMPLE)

/* The sample of one series; see common/privsep/metric.h. */
#define METRIC_SAMPLE(F, T)						\
	F(T, UINT, , metric, "metric", 0, NULL)	/* enum metric */	\
	F(T, UINT, , label, "label", S_OPT, NULL)			\
	F(T, STRUCT, sample, sample, "sample", 0, NULL)
SCHEMA_DECLARE(metric_sample, METRIC_SAMPLE)
#define METRIC_REPORT(F, T)						\
	F(T, LIST, metric_sample, samples, "samples", 0, NULL)
SCHEMA_DECLARE(metric_report, METRIC_REPORT)

/* Adds a value that occurred n times.  n must not be 0. */
void sample_add(struct sample *, double value, uint64_t n);
/* Adds all of the second sample to the first. */
void sample_merge(struct sample *, const struct sample *);
/* Frees the values and leaves an empty sample. */
void sample_clear(struct sample *);
/* Returns false for a sample that these functions cannot have made. */
bool sample_valid(const struct sample *);

#endif
