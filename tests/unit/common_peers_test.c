/*
 * Peers by address: their connections, their storage and their log lines.
 */
#include <stdio.h>

#include "common/net/conn_limit.h"
#include "common/base/addr.h"
#include "tests/unit/common_unit.h"

static struct sockaddr_storage
address(unsigned i, uint16_t port)
{
	struct sockaddr_storage	 ss;
	char			 text[32];

	snprintf(text, sizeof(text), "10.%u.%u.%u", i >> 16, i >> 8 & 255,
	    i & 255);
	ck_assert_int_eq(addr_parse(text, port, &ss), 0);
	return ss;
}

START_TEST(connections_of_one_address_are_one_peer)
{
	struct sockaddr_storage	 a = address(1, 1), a2 = address(1, 2),
				 b = address(2, 1);
	struct peers		*ps = peers_new(sizeof(int));
	struct peer		*pa, *pb;

	pa = peer_came(ps, &a);
	*(int *)peer_data(pa) = 7;
	ck_assert_ptr_eq(peer_came(ps, &a2), pa);
	ck_assert_uint_eq(peers_conns(ps, &a), 2);
	pb = peer_came(ps, &b);
	ck_assert_uint_ne(peer_id(pa), 0);
	ck_assert_uint_ne(peer_id(pa), peer_id(pb));
	ck_assert_int_eq(*(int *)peer_data(pa), 7);
	ck_assert_int_eq(*(int *)peer_data(pb), 0);
	peer_left(ps, pa);
	peer_left(ps, pa);
	ck_assert_uint_eq(peers_conns(ps, &a), 0);
	peers_free(ps);
}
END_TEST

START_TEST(lines_about_one_address_are_few_and_the_rest_counted)
{
	struct sockaddr_storage	 a = address(1, 1), b = address(2, 1);
	struct peers		*ps = peers_new(16);
	struct peer		*p;
	uint64_t		 hidden, now = 1000, all = 0;
	int			 i, n = 0;

	/* It comes anew each 100 ms, for ten minutes. */
	for (i = 0; i < 6000; i++, now += 100) {
		p = peer_came(ps, &a);
		if (peer_take_line(p, now, &hidden)) {
			n++;
			all += hidden;
		}
		peer_left(ps, p);
	}
	ck_assert_int_ge(n, 13);
	ck_assert_int_le(n, 15);
	ck_assert_uint_ge(all, 5000);
	/* Another one has lines of its own. */
	p = peer_came(ps, &b);
	ck_assert(peer_take_line(p, now, &hidden));
	ck_assert_uint_eq(hidden, 0);
	/* After a while it is as if nothing had been. */
	now += 3600000;
	p = peer_came(ps, &a);
	for (i = 0; peer_take_line(p, now, &hidden); i++)
		;
	ck_assert_int_eq(i, 5);
	peers_free(ps);
}
END_TEST

START_TEST(those_who_are_gone_are_remembered_within_bounds)
{
	struct sockaddr_storage	 a;
	struct peers		*ps = peers_new(16);
	struct peer		*p;
	uint64_t		 hidden;
	unsigned		 i;

	for (i = 1; i <= 5000; i++) {
		a = address(i, 1);
		p = peer_came(ps, &a);
		while (peer_take_line(p, 1, &hidden))
			;
		peer_left(ps, p);
	}
	/* The last ones still are, the first are not. */
	a = address(5000, 1);
	ck_assert(!peer_take_line(peer_came(ps, &a), 1, &hidden));
	a = address(1, 1);
	ck_assert(peer_take_line(peer_came(ps, &a), 1, &hidden));
	peers_free(ps);
}
END_TEST

START_TEST(refusals_of_one_address_are_a_line_a_minute)
{
	struct sockaddr_storage	 a = address(1, 1);
	struct peers		*ps = peers_new(16);
	uint64_t		 hidden, now = 1000;
	struct peer		*p;
	int			 i, n = 0;

	for (i = 0; i < 3000; i++, now += 100) {
		p = peer_came(ps, &a);
		n += peer_take_refusal(p, now, &hidden);
		peer_left(ps, p);
	}
	ck_assert_int_eq(n, 5);
	ck_assert_uint_eq(hidden, 599);
	peers_free(ps);
}
END_TEST

UNIT_MAIN("common_peers",
    refusals_of_one_address_are_a_line_a_minute,
    connections_of_one_address_are_one_peer,
    lines_about_one_address_are_few_and_the_rest_counted,
    those_who_are_gone_are_remembered_within_bounds)
