/*
 * The ranks of last resorts.  For every service of three instances, dnsd must
 * select the instances that the table in the guide on last resorts names.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "dnsd/selection.h"
#include "tests/unit/common_unit.h"

#define INSTANCES	3U
#define FIRST_PORT	80U	/* Instance i listens on FIRST_PORT + i. */
#define SERVICE_TTL	60U
#define NEGATIVE_TTL	5U
#define NO_RANK		4U

/* An instance is a number, whose two lowest bits are its state. */
enum { PASSING, WARNING, FAILING, NODE_FAILED, STATE = 3 };
enum { HAS_METADATA = 4, HAS_TAG = 8, HAS_PORT = 16, VARIANTS = 32 };

static const struct {
	const char	*name;
	unsigned	 needs;
} queries[] = {
	{ "web.service.consul", 0 },
	{ "v1.web.service.consul", HAS_TAG },
	{ "web.service.admin.port.consul", HAS_PORT }
};

/* Returns the rank in the guide, 0 for a healthy instance, or NO_RANK. */
static unsigned
rank_of(unsigned instance, unsigned needs, bool only_passing)
{
	const unsigned	state = instance & STATE;

	if ((instance & needs) != needs)
		return NO_RANK;
	if (state == PASSING || (state == WARNING && !only_passing))
		return 0;
	return (instance & HAS_METADATA) != 0 ? state : NO_RANK;
}

/* Returns a bit for each instance of the best rank, and sets that rank. */
static unsigned
expected(const unsigned *service, unsigned needs, bool only_passing,
    unsigned *rank)
{
	unsigned	set = 0;

	for (*rank = 0; *rank < NO_RANK; ++*rank) {
		for (unsigned i = 0; i < INSTANCES; i++)
			if (rank_of(service[i], needs, only_passing) == *rank)
				set |= 1U << i;
		if (set != 0)
			break;
	}
	return set;
}

static void
add_entry(struct msg_view *m, unsigned i, unsigned instance)
{
	struct view_entry	*e = VEC_ADD(&m->entries);
	struct service_port	*port;
	const unsigned		 state = instance & STATE;

	xasprintf(&e->node, "n%u", i);
	xasprintf(&e->address, "10.0.0.%u", i + 1);
	str_set(&e->service_id, "web");
	e->port = FIRST_PORT + i;
	e->health = state == NODE_FAILED ? FAILING : state;
	e->weight = 1;
	if ((instance & HAS_METADATA) != 0) {
		e->resort_weight = 1;
		e->node_failed = state == NODE_FAILED;
	}
	if ((instance & HAS_TAG) != 0)
		strs_add(&e->tags, "v1");
	if ((instance & HAS_PORT) != 0) {
		port = VEC_ADD(&e->ports);
		str_set(&port->name, "admin");
		port->port = e->port;
	}
}

/* Returns a bit for each instance that dnsd selects, and sets their TTL. */
static unsigned
selected(const struct answer_conf *conf, const struct view *v, const char *name,
    uint32_t *ttl)
{
	uint8_t			wire[DNS_NAME_MAX];
	struct question		q;
	struct selection	s;
	unsigned		set = 0;

	question_read(&q, &conf->zone, wire, dns_name_from_text(name, wire),
	    DNS_T_A);
	selection_init(&s, conf, v, &q);
	for (size_t k = 0; k < s.end; k++)
		if (selection_has(&s, &v->inst[k]))
			set |= 1U << (v->inst[k].port - FIRST_PORT);
	*ttl = s.ttl;
	return set;
}

static void
check_service(const struct answer_conf *conf, const unsigned *service)
{
	struct msg_view	 m = { .kind = VIEW_SERVICE };
	struct view	*v;
	unsigned	 got, want, rank;
	uint32_t	 ttl;

	for (unsigned i = 0; i < INSTANCES; i++)
		add_entry(&m, i, service[i]);
	v = view_new(&m, &conf->zone);
	v->ttl = SERVICE_TTL;
	for (size_t k = 0; k < NELEM(queries); k++) {
		want = expected(service, queries[k].needs, conf->only_passing,
		    &rank);
		got = selected(conf, v, queries[k].name, &ttl);
		if (got != want || (want != 0 &&
		    ttl != (rank == 0 ? SERVICE_TTL : NEGATIVE_TTL)))
			ck_abort_msg("%s with the instances %u, %u and %u: got "
			    "%#x with TTL %u, but expected %#x at rank %u",
			    queries[k].name, service[0], service[1], service[2],
			    got, ttl, want, rank);
	}
	view_free(v);
	schema_clear(&msg_view_schema, &m);
}

static void
check_all_services(bool only_passing)
{
	struct answer_conf	conf = {
		.only_passing = only_passing, .min_ttl = NEGATIVE_TTL
	};

	ck_assert_int_eq(dns_zone_set(&conf.zone, "consul", NULL, "dc1"), 0);
	for (unsigned n = 0; n < VARIANTS * VARIANTS * VARIANTS; n++)
		check_service(&conf, (unsigned[]){ n % VARIANTS,
		    n / VARIANTS % VARIANTS, n / VARIANTS / VARIANTS });
}

START_TEST(a_name_has_the_matching_instances_of_the_best_rank)
{
	check_all_services(false);
}
END_TEST

START_TEST(with_only_passing_a_warning_is_the_best_last_resort)
{
	check_all_services(true);
}
END_TEST

UNIT_MAIN("dnsd_selection",
    a_name_has_the_matching_instances_of_the_best_rank,
    with_only_passing_a_warning_is_the_best_last_resort)
