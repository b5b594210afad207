/*
 * Series of values, summed up by interval.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "apid/metrics/metrics.h"
#include "common/base/util.h"

void
metrics_init(struct metrics *m, size_t n, uint64_t now_ms)
{
	m->start_ms = now_ms;
	m->n = n;
	m->series = xcalloc(n, sizeof(*m->series));
}

void
metrics_free(struct metrics *m)
{
	for (size_t i = 0; i < m->n; i++) {
		sample_clear(&m->series[i].last);
		sample_clear(&m->series[i].now);
	}
	free(m->series);
	memset(m, 0, sizeof(*m));
}

void
metrics_turn(struct metrics *m, uint64_t now_ms)
{
	uint64_t	over;
	size_t		i;

	if (now_ms < m->start_ms + METRICS_INTERVAL_MS)
		return;
	over = (now_ms - m->start_ms) / METRICS_INTERVAL_MS;
	for (i = 0; i < m->n; i++) {
		/* Memory that was never written to takes none. */
		if (m->series[i].total.count == 0)
			continue;
		sample_clear(&m->series[i].last);
		m->series[i].last = m->series[i].now;
		m->series[i].now = (struct sample){ 0 };
		/* The last whole interval had no values at all. */
		if (over > 1)
			sample_clear(&m->series[i].last);
	}
	m->start_ms += over * METRICS_INTERVAL_MS;
}

void
metrics_add(struct metrics *m, size_t i, double value, uint64_t now_ms)
{
	if (i >= m->n)
		return;
	metrics_turn(m, now_ms);
	sample_add(&m->series[i].now, value, 1);
	m->series[i].total.count++;
	m->series[i].total.sum += value;
}

void
metrics_merge(struct metrics *m, size_t i, const struct sample *s,
    uint64_t now_ms)
{
	if (i >= m->n)
		return;
	metrics_turn(m, now_ms);
	sample_merge(&m->series[i].now, s);
	m->series[i].total.count += s->count;
	m->series[i].total.sum += s->sum;
}

double
sample_mean(const struct sample *s)
{
	return s->count == 0 ? 0 : s->sum / (double)s->count;
}

double
sample_stddev(const struct sample *s)
{
	double	n = (double)s->count, v;

	if (s->count < 2)
		return 0;
	v = (n * s->sum_squares - s->sum * s->sum) / (n * (n - 1));
	return v > 0 ? sqrt(v) : 0;
}

static int
compare_values(const void *a, const void *b)
{
	double	x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

double
sample_quantile(struct sample *s, double rank)
{
	struct doubles	*v = &s->values;
	size_t		 below = (size_t)(rank * (double)v->n);

	if (v->n == 0)
		return NAN;
	qsort(v->item, v->n, sizeof(*v->item), compare_values);
	return v->item[(double)below < rank * (double)v->n ? below : below - 1];
}
