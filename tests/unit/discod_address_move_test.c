/*
 * When the agent gives up an address that its host has lost.
 */
#include <stdint.h>

#include "discod/config/address_move.h"
#include "tests/unit/common_unit.h"

#define OLD	"10.0.0.2"
#define NEVER	1000

static char eth0[] = "eth0", other[] = "other0", old[] = OLD;

/*
 * Returns after how many polls the agent moves from OLD on eth0 to the address,
 * which the host may have had before.
 */
static unsigned
polls_until_move(char *name, const char *ip, bool gateway, bool had_before)
{
	struct iface		list[] = {
		{ .name = eth0, .ip = old },
		{ .name = name, .ip = (char *)(uintptr_t)ip,
		    .gateway = gateway }
	};
	struct iface_vec	before = { list, had_before ? 2 : 1, true };
	struct iface_vec	after = { list + 1, 1, true };
	struct address_move	m = { 0 };
	unsigned		n;

	ck_assert(!address_move_is_lost(&m, &before, OLD));
	for (n = 1; n < NEVER; n++) {
		ck_assert(address_move_is_lost(&m, &after, OLD));
		if (address_move_is_due(&m, &after, OLD, ip))
			break;
	}
	address_move_clear(&m);
	return n;
}

START_TEST(a_new_address_of_the_interface_is_taken_soon)
{
	ck_assert_uint_eq(polls_until_move(eth0, "10.0.0.9", false, false),
	    MOVE_POLLS);
}
END_TEST

START_TEST(a_second_address_or_a_new_default_route_is_taken_late)
{
	ck_assert_uint_eq(polls_until_move(eth0, "10.0.0.9", true, true),
	    MOVE_POLLS_SLOW);
	ck_assert_uint_eq(polls_until_move(other, "10.1.0.9", true, false),
	    MOVE_POLLS_SLOW);
}
END_TEST

START_TEST(a_bridge_a_local_address_or_another_family_is_never_taken)
{
	ck_assert_uint_eq(polls_until_move(other, "172.17.0.1", false, true),
	    NEVER);
	ck_assert_uint_eq(polls_until_move(eth0, "169.254.1.1", true, false),
	    NEVER);
	ck_assert_uint_eq(polls_until_move(eth0, "fd00::2", true, false),
	    NEVER);
}
END_TEST

START_TEST(the_count_begins_again_when_the_address_returns)
{
	static char		new[] = "10.0.0.9";
	struct iface		list[] = {
		{ .name = eth0, .ip = old }, { .name = eth0, .ip = new }
	};
	struct iface_vec	before = { list, 1, true };
	struct iface_vec	after = { list + 1, 1, true };
	struct address_move	m = { 0 };
	unsigned		i;

	/* An address that the host never had belongs to a NAT gateway. */
	ck_assert(!address_move_is_lost(&m, &after, OLD));
	for (i = 0; i < MOVE_POLLS_SLOW; i++) {
		ck_assert(!address_move_is_lost(&m, &before, OLD));
		ck_assert(address_move_is_lost(&m, &after, OLD));
		ck_assert(!address_move_is_due(&m, &after, OLD, new));
	}
	address_move_clear(&m);
}
END_TEST

START_TEST(only_a_usable_address_replaces_a_provisional_one)
{
	static char		docker0[] = "docker0", bridge[] = "172.17.0.1";
	static char		global[] = "2a00::2", link[] = "169.254.0.9";
	struct iface		list[] = {
		{ .name = eth0, .ip = old }, { .name = eth0, .ip = global },
		{ .name = eth0, .ip = link }, { .name = docker0, .ip = bridge }
	};
	struct iface_vec	all = { list, 4, true };

	for (size_t i = 0; i < all.n; i++) {
		ck_assert(address_is_provisional(&all, list[i].ip, "0.0.0.0") ==
		    (i != 0));
		ck_assert(address_is_better(&all, list[i].ip, "0.0.0.0") ==
		    (i == 0));
		ck_assert(address_is_better(&all, list[i].ip, "::") ==
		    (i == 1));
	}
	ck_assert(!address_is_better(&all, NULL, "0.0.0.0"));
}
END_TEST

UNIT_MAIN("discod_address_move",
    only_a_usable_address_replaces_a_provisional_one,
    a_new_address_of_the_interface_is_taken_soon,
    a_second_address_or_a_new_default_route_is_taken_late,
    a_bridge_a_local_address_or_another_family_is_never_taken,
    the_count_begins_again_when_the_address_returns)
