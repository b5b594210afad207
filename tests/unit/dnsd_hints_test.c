/*
 * Hints in answers.  For every service of three instances, dnsd must select the
 * instances that the rules in dnsd(8) name.
 */
#include <stdlib.h>

#include "common/base/buf.h"
#include "dnsd/selection.h"
#include "tests/unit/common_unit.h"

#define INSTANCES	3U	/* Instance i listens on the port i. */

/* An instance is a number: its hint, plus 4 times its state, plus a flag. */
enum { PASSING, WARNING, FAILING, MAINTENANCE };
enum { IPV6_ONLY = 16, VARIANTS = 32 };
#define HINT_OF(n)	((n) & 3)
#define STATE_OF(n)	((n) >> 2 & 3)

/* Returns a bit for each instance in the answer to an A or an SRV query. */
static unsigned
expected(const unsigned *service, bool srv, bool only_passing)
{
	unsigned	healthy = 0, down = 0, up = 0, fits = 0;

	for (unsigned i = 0; i < INSTANCES; i++) {
		const unsigned	state = STATE_OF(service[i]);
		const unsigned	hint = HINT_OF(service[i]);

		if (state == PASSING || (state == WARNING && !only_passing))
			healthy |= 1U << i;
		if (hint == HINT_DOWN)
			down |= 1U << i;
		if (state != MAINTENANCE && (hint == HINT_UP ||
		    (hint == HINT_UP_WARNING && !only_passing)))
			up |= 1U << i;
		if (srv || (service[i] & IPV6_ONLY) == 0)
			fits |= 1U << i;
	}
	if (healthy == 0)
		return up & fits;
	healthy &= fits;
	if (srv || healthy == 0)
		return healthy;
	if ((healthy & ~down) != 0)
		return healthy & ~down;
	return (up & fits) != 0 ? up & fits : healthy;
}

static struct view *
build(const struct answer_conf *conf, struct hint_table *hints,
    const unsigned *service, bool members)
{
	struct msg_view	 m = { .kind = VIEW_SERVICE };
	struct view	*v;
	struct wbuf	 list;

	wb_init(&list, 0);
	for (unsigned i = 0; i < INSTANCES; i++) {
		struct view_entry	*e = VEC_ADD(&m.entries);

		xasprintf(&e->node, "n%u", i);
		xasprintf(&e->address, "%s%u", (service[i] & IPV6_ONLY) != 0 ?
		    "2001:db8::" : "10.0.0.", i + 1);
		str_set(&e->service_id, "web");
		e->port = i;
		e->member = members;
		e->maintenance = STATE_OF(service[i]) == MAINTENANCE;
		e->health = e->maintenance ? FAILING : STATE_OF(service[i]);
		if (HINT_OF(service[i]) != HINT_NONE)
			wb_u64(&list, hint_key(e->node, "web") |
			    HINT_OF(service[i]));
	}
	hint_table_set(hints, list.p, list.len);
	v = view_new(&m, &conf->zone);
	wb_free(&list);
	schema_clear(&msg_view_schema, &m);
	return v;
}

static unsigned
selected(const struct answer_conf *conf, const struct view *v, bool srv)
{
	const struct question	q = { .kind = Q_SERVICE };
	struct selection	s;
	unsigned		set = 0;

	selection_init(&s, conf, v, &q);
	selection_follow_hints(&s, conf, v, srv ? 0 : INST_V4);
	for (size_t k = 0; k < s.end; k++)
		if (selection_has(&s, &v->inst[k]) &&
		    (srv || v->inst[k].has == INST_V4))
			set |= 1U << v->inst[k].port;
	return set;
}

START_TEST(answers_follow_the_rules)
{
	struct hint_table	hints = { 0 };
	struct answer_conf	conf = { .hints = &hints };

	ck_assert_int_eq(dns_zone_set(&conf.zone, "consul", NULL, "dc1"), 0);
	for (unsigned n = 0; n < VARIANTS * VARIANTS * VARIANTS; n++) {
		const unsigned	 s[] = { n % VARIANTS, n / VARIANTS % VARIANTS,
				    n / VARIANTS / VARIANTS };
		struct view	*v = build(&conf, &hints, s, true);

		for (unsigned mode = 0; mode < 4; mode++) {
			conf.only_passing = mode / 2;
			if (selected(&conf, v, mode % 2) !=
			    expected(s, mode % 2, mode / 2))
				ck_abort_msg("instances %u, %u and %u in mode "
				    "%u", s[0], s[1], s[2], mode);
		}
		view_free(v);
	}
	hint_table_set(&hints, NULL, 0);
}
END_TEST

static void
ignore_verdict(const struct in6_addr *, bool, void *)
{
}

/* Sets the verdicts on the hosts.  Returns the instances that surely work. */
static unsigned
lose_hosts(struct reach *r, const struct view *v, const unsigned *service,
    unsigned lost)
{
	unsigned	working = 0;

	for (const struct inst *i = v->inst; i < v->inst + v->n; i++) {
		const unsigned	n = service[i->port], bit = 1U << i->port;

		if (STATE_OF(n) != MAINTENANCE)
			reach_adopt(r, &i->member, (lost & bit) != 0);
		if (STATE_OF(n) <= WARNING && HINT_OF(n) != HINT_DOWN &&
		    (n & IPV6_ONLY) == 0)
			working |= bit;
	}
	return working & ~lost;
}

START_TEST(lost_hosts_leave_but_never_with_the_last_address)
{
	const struct reach_ops	ops = { .changed = ignore_verdict };
	struct hint_table	hints = { 0 };
	struct answer_conf	conf = { .hints = &hints };

	conf.reach = reach_new(&ops, NULL, 1);
	ck_assert_int_eq(dns_zone_set(&conf.zone, "consul", NULL, "dc1"), 0);
	for (unsigned n = 0; n < VARIANTS * VARIANTS * VARIANTS; n++) {
		const unsigned	 s[] = { n % VARIANTS, n / VARIANTS % VARIANTS,
				    n / VARIANTS / VARIANTS };
		struct view	*v = build(&conf, &hints, s, true);

		for (unsigned lost = 1; lost < 1U << INSTANCES; lost++) {
			const unsigned	working = lose_hosts(conf.reach, v, s,
					    lost);
			const unsigned	got = selected(&conf, v, false);

			if ((working != 0 && got != working) ||
			    (got == 0 && expected(s, false, false) != 0) ||
			    selected(&conf, v, true) != expected(s, true, false))
				ck_abort_msg("instances %u, %u and %u with the "
				    "lost hosts %u", s[0], s[1], s[2], lost);
		}
		view_free(v);
	}
	reach_free(conf.reach);
	hint_table_set(&hints, NULL, 0);
}
END_TEST

START_TEST(cached_remote_and_external_instances_take_no_hints)
{
	static const unsigned	 service[INSTANCES] = { HINT_DOWN };
	struct hint_table	 hints = { 0 };
	struct answer_conf	 conf = { .hints = &hints };
	struct view		*v;

	ck_assert_int_eq(dns_zone_set(&conf.zone, "consul", NULL, "dc1"), 0);
	for (unsigned reason = 0; reason < 4; reason++) {
		v = build(&conf, &hints, service, reason != 1);
		v->ttl = reason == 2;
		v->remote = reason == 3;
		ck_assert_uint_eq(selected(&conf, v, false),
		    reason == 0 ? 6 : 7);
		view_free(v);
	}
	hint_table_set(&hints, NULL, 0);
}
END_TEST

/* Agents of different versions must agree on it. */
START_TEST(the_key_is_the_documented_hash)
{
	ck_assert_uint_eq(hint_key("node1", "web"),
	    UINT64_C(0xec6795803da73d8c));
}
END_TEST

UNIT_MAIN("dnsd_hints",
    answers_follow_the_rules,
    lost_hosts_leave_but_never_with_the_last_address,
    cached_remote_and_external_instances_take_no_hints,
    the_key_is_the_documented_hash)
