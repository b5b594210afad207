/*
 * The token buckets of limits.rpc_rate and limits.request_limits.
 */
#include "catalogd/calls/rate_limit.h"
#include "common/base/rng.h"
#include "tests/unit/common_unit.h"

#define MANY	100000

/* Returns how many calls pass at once.  A NULL method is an outgoing call. */
static unsigned
drain(struct rate_limits *l, const char *method, uint64_t now_ms)
{
	unsigned	n = 0;

	while (n < MANY && (method == NULL ? rate_limits_send(l, "a", now_ms) :
	    rate_limits_receive(l, method_find(method), "a", now_ms)))
		n++;
	return n;
}

START_TEST(negative_rate_and_disabled_mode_limit_nothing)
{
	struct conf_rates	conf = { .rpc_rate = -1, .write_rate = -1 };
	struct rate_limits	l = { 0 };

	ck_assert_uint_eq(drain(&l, NULL, 0), MANY);
	rate_limits_configure(&l, &conf, 0);
	ck_assert_uint_eq(drain(&l, NULL, 0), MANY);
	ck_assert_uint_eq(drain(&l, "KVS.Get", 0), MANY);
	conf.counting = true;
	rate_limits_configure(&l, &conf, 0);
	ck_assert_uint_eq(drain(&l, "KVS.Get", 0), 0);
	ck_assert_uint_eq(drain(&l, "KVS.Apply", 0), MANY);
	rate_limits_clear(&l);
}
END_TEST

START_TEST(reads_and_writes_have_a_burst_of_ten_seconds_each)
{
	struct conf_rates	conf = { .counting = true, .read_rate = 5,
				    .write_rate = 2 };
	struct rate_limits	l = { 0 };

	rate_limits_configure(&l, &conf, 0);
	ck_assert_uint_eq(drain(&l, "KVS.Get", 0), 50);
	ck_assert_uint_eq(drain(&l, "Session.Renew", 0), 20);
	ck_assert_uint_eq(drain(&l, "KVS.Apply", 1000), 2);
	ck_assert_uint_eq(drain(&l, "Status.Leader", 1000), MANY);
	ck_assert_uint_eq(drain(&l, "Operator.ServerHealth", 1000), MANY);
	ck_assert_uint_eq(drain(&l, "ACL.TokenRead", 1000), MANY);
	ck_assert_uint_eq(drain(&l, "KVS.Get", 3600000), 50);
	rate_limits_clear(&l);
}
END_TEST

START_TEST(peers_without_a_certificate_do_not_use_up_the_writes)
{
	struct conf_rates	conf = { .counting = true, .write_rate = 2 };
	struct rate_limits	l = { 0 };

	rate_limits_configure(&l, &conf, 0);
	ck_assert_uint_eq(drain(&l, "AutoEncrypt.Sign", 0), 20);
	ck_assert_uint_eq(drain(&l, "Ticket.Join", 1000), 2);
	ck_assert_uint_eq(drain(&l, "AutoConfig.InitialConfiguration", 2000),
	    2);
	ck_assert_uint_eq(drain(&l, "AutoConfig.Authorize", 3000), 2);
	ck_assert_uint_eq(drain(&l, "Ticket.Use", 4000), 2);
	ck_assert_uint_eq(drain(&l, "Session.Renew", 4000), 20);
	rate_limits_clear(&l);
}
END_TEST

START_TEST(reload_does_not_refill_a_bucket)
{
	struct conf_rates	conf = { .rpc_rate = 1, .rpc_burst = 10 };
	struct rate_limits	l = { 0 };

	rate_limits_configure(&l, &conf, 0);
	ck_assert_uint_eq(drain(&l, NULL, 0), 10);
	conf.rpc_rate = 4;
	rate_limits_configure(&l, &conf, 2000);
	ck_assert_uint_eq(drain(&l, NULL, 3000), 2 + 4);
	conf.rpc_burst = 3;
	rate_limits_configure(&l, &conf, 60000);
	ck_assert_uint_eq(drain(&l, NULL, 60000), 3);
	rate_limits_clear(&l);
}
END_TEST

START_TEST(no_interval_has_more_calls_than_rate_and_burst_allow)
{
	struct conf_rates	conf = { .rpc_rate = 12.5, .rpc_burst = 20 };
	struct rate_limits	l = { 0 };
	struct rng		rng;
	uint64_t		passed_ms[1000], now = 0;
	size_t			n = 0, i;
	bool			within = true;

	rng_seed(&rng, 1);
	rate_limits_configure(&l, &conf, now);
	while (n < 1000) {
		now += rng_below(&rng, rng_below(&rng, 100) == 0 ? 5000 : 20);
		if (!rate_limits_send(&l, "a", now))
			continue;
		passed_ms[n++] = now;
		for (i = 0; i < n; i++)
			within &= n - i <= 20 + (now - passed_ms[i]) / 80;
	}
	ck_assert(within);
	ck_assert_uint_gt(limit_refusals(l.agent), 0);
	rate_limits_clear(&l);
}
END_TEST

START_TEST(caller_that_floods_gets_what_a_modest_one_leaves)
{
	struct conf_rates	conf = { .rpc_rate = 100, .rpc_burst = 100 };
	struct rate_limits	l = { 0 };
	unsigned		flooded = 0;

	rate_limits_configure(&l, &conf, 0);
	for (uint64_t now = 0; now < 60000; now++) {
		flooded += drain(&l, NULL, now);
		if (now % 25 == 0)
			ck_assert(rate_limits_send(&l, "modest", now));
	}
	/* The modest one has had 40 of each second's 100 calls. */
	ck_assert_uint_ge(flooded, 60 * 60);
	ck_assert_uint_le(flooded, 60 * 60 + 100);
	rate_limits_clear(&l);
}
END_TEST

UNIT_MAIN("catalogd_rate_limit",
    negative_rate_and_disabled_mode_limit_nothing,
    reads_and_writes_have_a_burst_of_ten_seconds_each,
    peers_without_a_certificate_do_not_use_up_the_writes,
    reload_does_not_refill_a_bucket,
    caller_that_floods_gets_what_a_modest_one_leaves,
    no_interval_has_more_calls_than_rate_and_burst_allow)
