/*
 * The values of metrics that this process has not reported yet.  See metric.h.
 */
#include "common/base/duration.h"
#include "common/net/ev.h"
#include "common/privsep/metric.h"
#include "common/types/sample.h"

static struct sample pending[METRICS][METRIC_LABELS];

void
metric_add(enum metric id, unsigned label, double value, uint64_t n)
{
	if (n > 0)
		sample_add(&pending[id][label], value, n);
}

void
metric_count(enum metric id)
{
	metric_add(id, 0, 1, 1);
}

void
metric_time(enum metric id, unsigned label, uint64_t start_ns)
{
	metric_add(id, label, (double)(ev_hrtime() - start_ns) / NS_PER_MS, 1);
}

void
metric_take(struct metric_report *r)
{
	for (unsigned id = 0; id < METRICS; id++)
		for (unsigned label = 0; label < METRIC_LABELS; label++) {
			struct sample	*s = &pending[id][label];

			if (s->count == 0)
				continue;
			*(struct metric_sample *)VEC_ADD(&r->samples) =
			    (struct metric_sample){ id, label, *s };
			*s = (struct sample){ 0 };
		}
}

bool
metric_report_valid(const struct metric_report *r)
{
	for (size_t i = 0; i < r->samples.n; i++) {
		const struct metric_sample	*m = &r->samples.item[i];

		if (m->metric >= METRICS || m->label >= METRIC_LABELS ||
		    !sample_valid(&m->sample))
			return false;
	}
	return true;
}

void
metric_merge(const struct metric_report *r)
{
	if (!metric_report_valid(r))
		return;
	for (size_t i = 0; i < r->samples.n; i++) {
		const struct metric_sample	*m = &r->samples.item[i];

		sample_merge(&pending[m->metric][m->label], &m->sample);
	}
}
