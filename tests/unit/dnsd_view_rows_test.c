/*
 * Partial VIEW messages: after random changes, a view, its kept messages and
 * its records in the zone equal those of a view built from the whole list.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/base/util.h"
#include "dnsd/view_message.h"
#include "dnsd/view_rows.h"
#include "dnsd/xfr_i.h"
#include "tests/unit/common_unit.h"

#define NODES	8
#define IDS	3

static char			 web[] = "web";
static struct answer_conf	 conf;
static struct rng		 rng;
/* The catalog, in sorted order.  An instance without a node is absent. */
static struct view_entry	 catalog[NODES * IDS];

/* Check's own assertions make a system call each. */
#define REQUIRE(x) do { if (!(x)) ck_abort_msg("%s", #x); } while (0)

static void
setup(uint64_t seed)
{
	struct conf_agent	a = { .domain = xstrdup("consul."),
				    .datacenter = xstrdup("dc1") };
	struct conf_dns		d = { 0 };

	ck_assert_int_eq(answer_conf_set(&conf, &a, &d), 0);
	schema_clear(&conf_agent_schema, &a);
	rng_seed(&rng, seed);
	conf.service_txt = true;
	conf.only_passing = seed % 3 == 0;
}

static void
teardown(void)
{
	for (size_t k = 0; k < NELEM(catalog); k++)
		schema_clear(&view_entry_schema, &catalog[k]);
	answer_conf_clear(&conf);
}

static void
set_key(struct view_entry *e, size_t k)
{
	xasprintf(&e->node, "n%zu", k / IDS);
	xasprintf(&e->service_id, "web%zu", k % IDS);
}

/* The values come from small sets, so that instances often share them. */
static void
draw_instance(struct view_entry *e, size_t k, bool hosts)
{
	set_key(e, k);
	xasprintf(&e->address, "10.0.0.%zu", k / IDS);
	if (hosts && rng_below(&rng, 12) == 0) {
		xasprintf(&e->service_address, "h%zu.example.org", k);
		strs_add(&e->tags, "outside");
	} else if (rng_below(&rng, 2) == 0)
		xasprintf(&e->service_address, rng_below(&rng, 2) == 0 ?
		    "10.1.0.%u" : "fd00::%u", rng_below(&rng, 3));
	e->port = 80 + rng_below(&rng, 2);
	e->health = rng_below(&rng, 3);
	e->weight = rng_below(&rng, 20) == 0 ? 7 : 1;
	if (rng_below(&rng, 3) == 0)
		strs_add(&e->tags, "blue");
	if (rng_below(&rng, 9) == 0)
		strs_add(&e->tags, "v1.2");
}

static struct msg_view
message(bool partial)
{
	return (struct msg_view){ .kind = VIEW_SERVICE, .name = xstrdup(web),
	    .exists = true, .with_meta = true, .partial = partial };
}

static struct msg_view
whole_message(void)
{
	struct msg_view	m = message(false);

	for (size_t k = 0; k < NELEM(catalog); k++)
		if (catalog[k].node != NULL)
			schema_copy(&view_entry_schema, VEC_ADD(&m.entries),
			    &catalog[k]);
	return m;
}

/* Changes the catalog, and returns a message with the changes. */
static struct msg_view
change_catalog(bool hosts)
{
	struct msg_view		 m = message(true);
	struct view_entry	*e;
	size_t			 k;

	for (unsigned n = 1 + rng_below(&rng, 3); n > 0; n--) {
		k = rng_below(&rng, NELEM(catalog));
		schema_clear(&view_entry_schema, &catalog[k]);
		e = VEC_ADD(&m.entries);
		/* The first instance stays: an empty service is sent whole. */
		if (k > 0 && rng_below(&rng, 3) == 0) {
			set_key(e, k);
			e->ended = xstrdup(web);
		} else {
			draw_instance(e, k, hosts);
			schema_copy(&view_entry_schema, &catalog[k], e);
		}
	}
	return m;
}

/* ---- comparisons ---- */

static bool
same_bytes(const uint8_t *a, size_t alen, const uint8_t *b, size_t blen)
{
	return alen == blen && memcmp(a, b, alen) == 0;
}

#define SAME(a, b, f) same_bytes((a)->f, (a)->f##_len, (b)->f, (b)->f##_len)

static bool
same_address(const struct inst *a, const struct inst *b)
{
	return a->has == b->has && memcmp(a->v4, b->v4, 4) == 0 &&
	    memcmp(a->v6, b->v6, 16) == 0 && SAME(a, b, host);
}

/* The TXT record has the node and the ID. */
static bool
has_instance(const struct view *v, const struct inst *a)
{
	for (const struct inst *b = v->inst; b < v->inst + v->n; b++)
		if (SAME(a, b, about))
			return same_address(a, b) && SAME(a, b, target) &&
			    SAME(a, b, node) && SAME(a, b, tags) &&
			    a->health == b->health && a->weight == b->weight &&
			    a->port == b->port && a->glue == b->glue;
	return false;
}

static void
check_ids(const struct view *v, const struct inst *a)
{
	REQUIRE(a->addr_id < v->nids && a->target_id < v->nids &&
	    a->srv_id < v->nids && a->node_id < v->nids);
	for (const struct inst *b = v->inst; b < a; b++) {
		REQUIRE(a->row_id != b->row_id);
		REQUIRE((a->addr_id == b->addr_id) == same_address(a, b));
		REQUIRE((a->node_id == b->node_id) == SAME(a, b, node));
		REQUIRE((a->target_id == b->target_id) == SAME(a, b, target));
		REQUIRE((a->srv_id == b->srv_id) ==
		    (SAME(a, b, target) && a->port == b->port));
	}
}

static void
check_view(const struct view *v, const struct view *whole)
{
	REQUIRE(v->n == whole->n && v->npassing == whole->npassing &&
	    v->nhealthy == whole->nhealthy);
	REQUIRE(v->weighted == whole->weighted && v->nhosts == whole->nhosts);
	REQUIRE(v->nids >= v->n && v->nids <= NELEM(catalog));
	for (size_t k = 0; k < v->n; k++) {
		REQUIRE(v->inst[k].health == whole->inst[k].health);
		REQUIRE(has_instance(v, &whole->inst[k]));
		check_ids(v, &v->inst[k]);
	}
}

static void
check_messages(const struct view *v, const struct msg_view *whole)
{
	struct msg_view	kept;

	REQUIRE(view_message_decode(v->raw, v->raw_len, &kept) == 0);
	REQUIRE(schema_equal(&msg_view_schema, &kept, whole));
	REQUIRE(v->raw_len <= 2 * v->raw_whole);
	schema_clear(&msg_view_schema, &kept);
}

/* Returns a digest of the zone's records, whatever their order is. */
static uint64_t
zone_digest(struct zone *z)
{
	struct zone_diff	d;
	uint64_t		sum = 0, h;

	(void)zone_commit(z, 1);
	zone_whole(z, &d);
	for (size_t k = 0; k < d.nadded; k++) {
		h = hash_bytes(d.added[k]->wire, d.added[k]->len, 0);
		sum += hash_bytes(&h, sizeof(h), 0);
	}
	zone_unpin(z, &d);
	return sum;
}

/* ---- a dnsd with a secondary ---- */

struct world {
	struct ev	*ev;
	struct names	*names;
	struct xfr	*xfr, *whole_xfr;
	struct view	*view;		/* belongs to the names */
};

static void
ignore_name(enum view_kind kind, const char *name, void *arg)
{
	(void)kind;
	(void)name;
	(void)arg;
}

/* The loop never runs, so the zone calls none of its ops. */
static struct xfr *
zone_of(const struct world *w)
{
	static const struct xfr_ops	 ops;
	struct xfr			*x = xfr_new(w->ev, &ops, NULL, 1);
	struct strs			 secondaries = { 0 };

	strs_add(&secondaries, "127.0.0.1");
	xfr_conf(x, &conf, &secondaries, w->names);
	strs_clear(&secondaries);
	return x;
}

static void
send_whole(struct world *w)
{
	struct msg_view		 m = whole_message();
	const struct view	*found;
	struct wbuf		 body;

	(void)names_find(w->names, VIEW_SERVICE, web, 3, 1000, &found);
	w->view = view_new(&m, &conf.zone);
	wb_init(&body, 0);
	schema_encode(&msg_view_schema, &m, &body);
	view_keep(w->view, body.p, body.len);
	xfr_view(w->xfr, VIEW_SERVICE, web, w->view);
	REQUIRE(names_view(w->names, VIEW_SERVICE, web, w->view, 1000) == 0);
	wb_free(&body);
	schema_clear(&msg_view_schema, &m);
}

static void
send_change(struct world *w, bool hosts)
{
	struct msg_view	m = change_catalog(hosts);
	struct wbuf	body;

	wb_init(&body, 0);
	schema_encode(&msg_view_schema, &m, &body);
	REQUIRE(names_current(w->names, VIEW_SERVICE, web) == w->view);
	REQUIRE(xfr_apply_rows(w->xfr, web, w->view, &m) == 0);
	names_append(w->names, VIEW_SERVICE, web, body.p, body.len);
	wb_free(&body);
	schema_clear(&msg_view_schema, &m);
}

static void
world_start(struct world *w, uint64_t seed)
{
	static const struct names_ops	ops = {
		.watch = ignore_name, .unwatch = ignore_name
	};

	setup(seed);
	draw_instance(&catalog[0], 0, false);
	w->ev = ev_new();
	w->names = names_new(&ops, NULL, 1);
	names_begin(w->names, true);
	names_set(w->names, VIEW_SERVICE, web, true);
	names_end(w->names);
	w->xfr = zone_of(w);
	w->whole_xfr = zone_of(w);
	send_whole(w);
}

static void
world_end(struct world *w)
{
	xfr_free(w->xfr);
	xfr_free(w->whole_xfr);
	names_free(w->names);
	ev_free(w->ev);
	teardown();
}

static void
check_world(const struct world *w)
{
	struct msg_view	 m = whole_message();
	struct view	*whole = view_new(&m, &conf.zone);

	check_view(w->view, whole);
	check_messages(w->view, &m);
	xfr_view(w->whole_xfr, VIEW_SERVICE, web, whole);
	REQUIRE(zone_digest(w->xfr->zone) == zone_digest(w->whole_xfr->zone));
	view_free(whole);
	schema_clear(&msg_view_schema, &m);
}

START_TEST(changed_rows_give_the_same_view_as_the_whole_list)
{
	struct world	w;

	for (uint64_t seed = 1; seed <= 6; seed++) {
		world_start(&w, seed);
		for (unsigned round = 0; round < 200; round++) {
			if (rng_below(&rng, 50) == 0)
				send_whole(&w);
			send_change(&w, seed % 2 == 0);
			check_world(&w);
		}
		world_end(&w);
	}
}
END_TEST

START_TEST(a_view_that_may_have_missed_a_change_takes_no_more)
{
	const struct view	*found;
	struct world		 w;

	world_start(&w, 1);
	names_failed(w.names, VIEW_SERVICE, web, 1000);
	ck_assert_ptr_null(names_current(w.names, VIEW_SERVICE, web));
	send_whole(&w);
	names_unlinked(w.names, 1000);
	names_resync(w.names);
	ck_assert_ptr_null(names_current(w.names, VIEW_SERVICE, web));
	send_whole(&w);
	ck_assert_ptr_nonnull(names_current(w.names, VIEW_SERVICE, web));
	/* The view is retired, and then serves as an old one. */
	names_tick(w.names, 1000 + NAMES_IDLE_MS);
	ck_assert_int_eq(names_find(w.names, VIEW_SERVICE, web, 3,
	    1000 + NAMES_IDLE_MS, &found), FOUND_WAIT);
	names_tick(w.names, 1000 + NAMES_IDLE_MS + NAMES_STALE_MS);
	ck_assert(names_has_view(w.names, VIEW_SERVICE, web));
	ck_assert_ptr_null(names_current(w.names, VIEW_SERVICE, web));
	world_end(&w);
}
END_TEST

START_TEST(a_full_view_takes_changes_but_no_more_instances)
{
	struct msg_view	 m = message(false), change = message(true);
	struct view	*v;

	setup(1);
	for (size_t k = 0; k < VIEW_MAX; k++)
		set_key(VEC_ADD(&m.entries), k);
	m.with_meta = false;
	v = view_new(&m, &conf.zone);
	set_key(VEC_ADD(&change.entries), 5);
	change.entries.item[0].health = VIEW_CRITICAL;
	ck_assert(view_rows_apply(v, &change, &conf.zone, NULL, NULL) == 0);
	ck_assert_uint_eq(v->nhealthy, VIEW_MAX - 1);
	set_key(VEC_ADD(&change.entries), VIEW_MAX);
	ck_assert(view_rows_apply(v, &change, &conf.zone, NULL, NULL) == -1);
	ck_assert_uint_eq(v->n, VIEW_MAX);
	view_free(v);
	schema_clear(&msg_view_schema, &m);
	schema_clear(&msg_view_schema, &change);
	teardown();
}
END_TEST

START_TEST(the_zone_does_not_wait_for_a_view_that_is_too_large)
{
	struct msg_view	 m;
	struct view	*v;
	struct world	 w;
	uint64_t	 without;

	world_start(&w, 1);
	without = zone_digest(w.xfr->zone);
	xfr_name(w.xfr, VIEW_SERVICE, "ads", true);
	ck_assert(!xfr_complete(w.xfr));
	xfr_too_large(w.xfr, VIEW_SERVICE, "ADS");
	ck_assert(xfr_complete(w.xfr));
	ck_assert_uint_eq(zone_digest(w.xfr->zone), without);

	/* The service shrinks. */
	catalog[0].health = VIEW_PASSING;
	m = whole_message();
	v = view_new(&m, &conf.zone);
	xfr_view(w.xfr, VIEW_SERVICE, "ads", v);
	ck_assert_uint_ne(zone_digest(w.xfr->zone), without);
	view_free(v);
	schema_clear(&msg_view_schema, &m);
	world_end(&w);
}
END_TEST

START_TEST(the_zone_waits_for_a_view_that_was_lost)
{
	struct world	w;
	uint64_t	before;

	world_start(&w, 1);
	before = zone_digest(w.xfr->zone);
	ck_assert(xfr_complete(w.xfr));
	for (int i = 0; i < 2; i++)
		xfr_view_lost(w.xfr, VIEW_SERVICE, web);
	ck_assert(!xfr_complete(w.xfr));
	xfr_view(w.xfr, VIEW_SERVICE, web, w.view);
	ck_assert(xfr_complete(w.xfr));
	ck_assert_uint_eq(zone_digest(w.xfr->zone), before);
	/* A view that is too large never returns. */
	for (int i = 0; i < 2; i++) {
		xfr_view_lost(w.xfr, VIEW_SERVICE, web);
		xfr_too_large(w.xfr, VIEW_SERVICE, web);
		ck_assert(xfr_complete(w.xfr));
	}
	world_end(&w);
}
END_TEST

UNIT_MAIN("dnsd_view_rows",
    the_zone_waits_for_a_view_that_was_lost,
    the_zone_does_not_wait_for_a_view_that_is_too_large,
    changed_rows_give_the_same_view_as_the_whole_list,
    a_view_that_may_have_missed_a_change_takes_no_more,
    a_full_view_takes_changes_but_no_more_instances)
