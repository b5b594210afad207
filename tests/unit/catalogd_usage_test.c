/*
 * The gauges of a server: they are right, and a scrape walks no table.
 */
#include <stdio.h>
#include <strings.h>

#include "catalogd/server/rpc/services_down.h"
#include "catalogd/server/store/store_config_i.h"
#include "common/base/rng.h"
#include "tests/unit/catalogd_store_unit.h"

#define NODES		30
#define NAMES		200
#define STEPS		3000

/* What the test has registered.  Service s on node n has the ID "i" + s. */
struct model {
	bool	registered[NODES][NAMES], critical[NODES][NAMES];
	bool	node_critical[NODES];
};

struct labels {
	char	node[16], id[16], name[16];
};

static struct labels
labels_of(unsigned node, unsigned service)
{
	struct labels	l;

	(void)snprintf(l.node, sizeof(l.node), "n%u", node);
	(void)snprintf(l.id, sizeof(l.id), "i%u", service);
	(void)snprintf(l.name, sizeof(l.name), "%s%03u",
	    service % 2 == 0 ? "s" : "S", service);
	return l;
}

/* One check in `odds` is critical. */
static void
change_one(struct fixture *f, struct model *m, struct rng *rng, unsigned odds)
{
	const unsigned		s = rng_below(rng, NAMES);
	const unsigned		n = (s + rng_below(rng, 2)) % NODES;
	const bool		critical = rng_below(rng, odds) == 0;
	const char		*status = critical ? "critical" : "warning";
	const struct labels	l = labels_of(n, s);

	switch (rng_below(rng, 6)) {
	case 0:
		put_check(f, l.node, "node", NULL, status);
		m->node_critical[n] = critical;
		break;
	case 1:
		drop(f, l.node, l.id, NULL);
		m->registered[n][s] = false;
		break;
	default:
		put_service(f, l.node, l.id, l.name);
		put_check(f, l.node, l.id, l.id, status);
		m->registered[n][s] = true;
		m->critical[n][s] = critical;
		break;
	}
}

static void
assert_gauges_match(const struct fixture *f, const struct model *m)
{
	struct strs	found = {};
	const size_t	ndown = services_down(f->s, &found);
	size_t		names = 0, down = 0;

	for (unsigned s = 0; s < NAMES; s++) {
		bool	exists = false, healthy = false;

		for (unsigned n = 0; n < NODES; n++) {
			exists |= m->registered[n][s];
			healthy |= m->registered[n][s] && !m->critical[n][s] &&
			    !m->node_critical[n];
		}
		names += exists;
		if (!exists || healthy || down++ >= SERVICES_DOWN_NAMED)
			continue;
		ck_assert_uint_ge(found.n, down);
		ck_assert(strcmp(found.item[down - 1],
		    labels_of(0, s).name) == 0);
	}
	ck_assert_uint_eq(store_count_names(f->s), names);
	ck_assert_uint_eq(ndown, down);
	strs_clear(&found);
}

START_TEST(services_and_their_health_are_counted)
{
	static const unsigned	odds[] = { 30, 8, 2, 1 };
	static struct model	m;
	struct fixture		f;
	struct rng		rng;

	setup(&f);
	rng_seed(&rng, 1);
	for (unsigned n = 0; n < NODES; n++)
		put_node(&f, labels_of(n, 0).node);
	for (size_t i = 0; i < STEPS; i++) {
		change_one(&f, &m, &rng, odds[i * NELEM(odds) / STEPS]);
		assert_gauges_match(&f, &m);
	}
	teardown(&f);
}
END_TEST

START_TEST(healthy_services_are_not_visited)
{
	struct strs	found = {};
	struct fixture	f;
	uint64_t	visits;

	setup(&f);
	put_node(&f, "n0");
	for (unsigned s = 0; s < NAMES; s++) {
		const struct labels	l = labels_of(0, s);

		put_service(&f, l.node, l.id, l.name);
		put_check(&f, l.node, l.id, l.id, s == 7 ? "critical" : "passing");
	}
	visits = store_count_visits(f.s);
	ck_assert_uint_eq(services_down(f.s, &found), 1);
	ck_assert_uint_le(store_count_visits(f.s) - visits, 4);
	strs_clear(&found);
	teardown(&f);
}
END_TEST

START_TEST(entries_are_counted_by_kind)
{
	static const char *const	kinds[] = { KIND_MESH, "tcp-route" };
	bool				stored[NELEM(kinds)][8] = {};
	size_t				n[NELEM(kinds)] = {};
	struct fixture			f;
	struct rng			rng;

	setup(&f);
	rng_seed(&rng, 1);
	for (uint64_t index = 1; index < 200; index++) {
		const unsigned		k = rng_below(&rng, NELEM(kinds));
		const unsigned		i = rng_below(&rng, NELEM(stored[0]));
		const bool		put = rng_below(&rng, 2) == 0;
		struct config_entry	e = { .kind = xstrdup(kinds[k]),
					    .name = xstrdup(labels_of(0, i).id) };

		ck_assert_ptr_null(config_change(f.s, index,
		    put ? CONFIG_PUT : CONFIG_DELETE, false, &e, &f.ch));
		schema_clear(&config_entry_schema, &e);
		n[k] = n[k] - stored[k][i] + put;
		stored[k][i] = put;
		ck_assert_uint_eq(store_count_config(f.s,
		    config_kind(kinds[k])), n[k]);
	}
	teardown(&f);
}
END_TEST

UNIT_MAIN("catalogd_usage",
    services_and_their_health_are_counted,
    healthy_services_are_not_visited,
    entries_are_counted_by_kind)
