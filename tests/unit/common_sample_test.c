/*
 * Samples keep exact totals and a bounded, even share of their values.
 */
#include <check.h>
#include <math.h>

#include "common/privsep/metric.h"
#include "common/types/sample.h"
#include "tests/unit/common_unit.h"

static size_t
values_of(const struct sample *s, double value)
{
	size_t	n = 0;

	for (size_t i = 0; i < s->values.n; i++)
		n += s->values.item[i] == value;
	return n;
}

START_TEST(keeps_an_even_share_of_many_values)
{
	struct sample	s = { 0 };

	for (int i = 0; i < 100000; i++)
		sample_add(&s, i, 1);
	ck_assert_uint_eq(s.count, 100000);
	ck_assert_double_eq(s.sum, 99999.0 * 100000 / 2);
	ck_assert_double_eq(s.max, 99999);
	ck_assert_uint_eq(s.values.n, 391);
	for (size_t i = 0; i < s.values.n; i++)
		ck_assert_double_eq(s.values.item[i], (double)i * 256);
	ck_assert(sample_valid(&s));
	sample_clear(&s);
}
END_TEST

START_TEST(weighs_repeated_and_merged_values_by_their_count)
{
	struct sample	fast = { 0 }, slow = { 0 }, all = { 0 };

	sample_add(&fast, 1, 9 * 4096);
	sample_add(&slow, 50, 4096);
	sample_merge(&all, &slow);
	sample_merge(&all, &fast);
	ck_assert_uint_eq(all.count, 10 * 4096);
	ck_assert_double_eq(all.min, 1);
	ck_assert_uint_gt(values_of(&all, 50), 0);
	ck_assert_uint_eq(values_of(&all, 1), 9 * values_of(&all, 50));
	ck_assert(sample_valid(&all));
	sample_clear(&fast);
	sample_clear(&slow);
	sample_clear(&all);
}
END_TEST

START_TEST(ignores_an_invalid_report)
{
	static const struct metric_sample invalid[] = {
		{ .metric = METRICS, .sample.count = 1 },
		{ .label = METRIC_LABELS, .sample.count = 1 },
		{ .sample = { .count = 1, .shift = 64 } },
		{ .sample = { .count = 1, .sum = NAN } }
	};
	struct metric_sample	m;
	struct metric_report	in = { .samples = { .item = &m, .n = 1 } };
	struct metric_report	out = { 0 };

	for (size_t i = 0; i < sizeof(invalid) / sizeof(m); i++) {
		m = invalid[i];
		metric_merge(&in);
	}
	m = (struct metric_sample){ METRIC_PROBE, 1, { .count = 3 } };
	metric_merge(&in);
	metric_take(&out);
	ck_assert_uint_eq(out.samples.n, 1);
	ck_assert_uint_eq(out.samples.item[0].metric, METRIC_PROBE);
	ck_assert_uint_eq(out.samples.item[0].sample.count, 3);
	schema_clear(&metric_report_schema, &out);
}
END_TEST

UNIT_MAIN("sample", keeps_an_even_share_of_many_values,
    weighs_repeated_and_merged_values_by_their_count, ignores_an_invalid_report)
