/*
 * The gossip of hints: who takes them, who passes them on, and when they end.
 * tests/sim/hints.c tests the limit on their traffic.
 */
#include "common/types/hint.h"
#include "tests/unit/gossipd_mesh.h"
#include "tests/unit/common_unit.h"

#define ONE	"12345678"
#define TWO	"abcdefghABCDEFGH"

/* The nodes from `old` on have no hints, as in version 1.1. */
static void
start(struct mesh *m, int n, int old)
{
	mesh_cluster(m, n);
	mesh_run(m, 60000);
	for (int i = 0; i < old; i++)
		serf_hints_start(m->node[i].serf);
}

static void
give(struct peer *x, const char *list)
{
	serf_hints_set(x->serf, x->mesh->now, span_str(list));
}

static void
has(const struct peer *x, const char *list)
{
	struct wbuf	 w;
	char		*got;

	wb_init(&w, 0);
	serf_hints_write(x->serf, &w);
	got = wb_detach_str(&w);
	ck_assert_str_eq(got, list);
	free(got);
}

/* Gives n0 a query of n1 with that Lamport time. */
static void
inject(struct mesh *m, uint64_t ltime, const char *list)
{
	struct serf	*s = m->node[0].serf;
	struct sf_query	 q = {
		.name = span_str("_disco_hints"), .src_node = span_str("n1"),
		.ltime = ltime, .payload = span_str(list)
	};

	ck_assert(serf_hints_query(s, &q, span_str("\4")));
}

START_TEST(each_list_replaces_the_last)
{
	static const char *const	lists[] = { ONE, TWO, "" };
	struct mesh			m;

	start(&m, 4, 4);
	for (size_t k = 0; k < NELEM(lists); k++) {
		give(&m.node[1], lists[k]);
		mesh_run(&m, 1000);
		for (int i = 0; i < m.n; i++) {
			has(&m.node[i], lists[k]);
			ck_assert_uint_eq(m.node[i].hint_reports, k + 1);
		}
	}
	mesh_free(&m);
}
END_TEST

START_TEST(late_and_malformed_lists_are_ignored)
{
	char		long_list[(HINTS_OWN_MAX + 1) * HINT_BYTES + 1] = "";
	struct mesh	m;

	memset(long_list, 'x', sizeof(long_list) - 1);
	start(&m, 2, 2);
	inject(&m, 7, ONE);
	inject(&m, 8, "1234567");
	inject(&m, 9, long_list);
	has(&m.node[0], ONE);
	inject(&m, 11, "");
	inject(&m, 10, TWO);
	has(&m.node[0], "");
	mesh_free(&m);
}
END_TEST

START_TEST(a_member_without_hints_neither_forwards_nor_logs_them)
{
	struct mesh	 m;
	struct peer	*old = &m.node[2];
	unsigned	 lines, heard;
	uint64_t	 clock;

	start(&m, 3, 2);
	lines = old->lines;
	heard = old->heard;
	clock = old->serf->clock.query;
	give(&m.node[0], ONE);
	for (int ms = 0; ms < 1000; ms++) {
		mesh_run(&m, 1);
		ck_assert(bcast_empty(swim_bcast(serf_swim(old->serf))));
	}
	has(&m.node[1], ONE);
	ck_assert_uint_gt(old->serf->clock.query, clock);	/* it arrived */
	ck_assert_uint_eq(old->lines, lines);
	ck_assert_uint_eq(old->heard, heard);
	mesh_free(&m);
}
END_TEST

START_TEST(hints_end_when_their_author_fails)
{
	struct mesh	m;

	start(&m, 3, 3);
	m.node[1].up = false;
	for (uint64_t ltime = 1; m.node[0].events[SERF_FAILED] == 0; ltime++) {
		ck_assert_uint_lt(ltime, 60);
		inject(&m, ltime, ONE);
		has(&m.node[0], ONE);
		mesh_run(&m, 1000);
	}
	has(&m.node[0], "");
	inject(&m, 60, ONE);
	has(&m.node[0], "");
	mesh_free(&m);
}
END_TEST

START_TEST(a_round_of_hints_does_not_delay_other_news)
{
	struct mesh	m;

	start(&m, 4, 4);
	give(&m.node[0], ONE);
	mesh_run(&m, 10);
	has(&m.node[1], ONE);
	ck_assert_ptr_null(serf_fire(m.node[0].serf, m.now, span_str("e"),
	    span_str(""), false));
	mesh_run(&m, 10);
	ck_assert_uint_eq(m.node[1].user_events, 1);
	mesh_free(&m);
}
END_TEST

UNIT_MAIN("gossipd_hints",
    each_list_replaces_the_last,
    late_and_malformed_lists_are_ignored,
    a_member_without_hints_neither_forwards_nor_logs_them,
    hints_end_when_their_author_fails,
    a_round_of_hints_does_not_delay_other_news)
