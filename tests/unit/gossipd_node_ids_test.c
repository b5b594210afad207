/*
 * Members by their node ids.
 */
#include <stdio.h>

#include "gossipd/serf/node_ids.h"
#include "tests/unit/common_unit.h"

static struct node_ids ids;

static void
set(uint32_t member, const char *id)
{
	node_ids_set(&ids, member, span_str(id));
}

/* How many have it, and whether this member is among them. */
static unsigned
count(const char *id, uint32_t member, bool *found)
{
	uint32_t	i = IDENT_NONE;
	unsigned	n = 0;

	*found = false;
	while ((i = node_ids_next(&ids, span_str(id), i)) != IDENT_NONE) {
		n++;
		*found |= i == member;
	}
	return n;
}

START_TEST(members_are_found_by_what_they_say_now)
{
	bool	found;

	ck_assert_uint_eq(count("a", 0, &found), 0);
	set(7, "a");
	set(3, "a");
	set(0, "b");
	ck_assert_uint_eq(count("a", 7, &found), 2);
	ck_assert(found);
	set(7, "b");
	ck_assert_uint_eq(count("a", 3, &found), 1);
	ck_assert(found);
	ck_assert_uint_eq(count("b", 7, &found), 2);
	ck_assert(found);
	set(3, "");
	set(3, "");
	ck_assert_uint_eq(count("a", 3, &found), 0);
	node_ids_clear(&ids);
}
END_TEST

START_TEST(each_of_thousands_has_its_own)
{
	char		id[16];
	uint32_t	i;
	bool		found;

	for (i = 0; i < 5000; i++) {
		(void)snprintf(id, sizeof(id), "%u", i);
		set(i, id);
	}
	for (i = 0; i < 5000; i += 2)
		set(i, "");
	for (i = 0; i < 5000; i++) {
		(void)snprintf(id, sizeof(id), "%u", i);
		ck_assert_uint_eq(count(id, i, &found), i % 2);
		ck_assert_int_eq(found, i % 2);
	}
	node_ids_clear(&ids);
}
END_TEST

UNIT_MAIN("gossipd_node_ids",
    members_are_found_by_what_they_say_now,
    each_of_thousands_has_its_own)
