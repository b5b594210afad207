/*
 * Fair queues: owners take turns, and each owner's items stay in order.
 */
#include <string.h>

#include "common/base/fair_queue.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static char		 letters[] = "abcdef";
static struct fair_item	 items[sizeof(letters) - 1];

static void
add(struct fair_queue *q, char letter, const char *owner)
{
	fair_queue_add(q, &items[letter - 'a'], owner, &letters[letter - 'a']);
}

/* Empties and frees the queue.  Returns the letters in the order of service. */
static const char *
serve(struct fair_queue *q)
{
	static char		 order[sizeof(letters)];
	struct fair_item	*item;
	size_t			 n = 0;

	while ((item = fair_queue_take(q)) != NULL)
		order[n++] = *(char *)item->arg;
	order[n] = '\0';
	fair_queue_free(q);
	return order;
}

START_TEST(a_backlog_does_not_delay_other_owners)
{
	struct fair_queue	*q = fair_queue_new();

	add(q, 'a', "ads");
	add(q, 'b', "ads");
	add(q, 'c', "ads");
	add(q, 'd', "web");
	add(q, 'e', "web");
	add(q, 'f', "db");
	ck_assert_ptr_eq(fair_queue_next(&items[0]), &items[1]);
	ck_assert_ptr_eq(fair_queue_next(&items[2]), &items[3]);
	ck_assert_ptr_eq(fair_queue_next_client(&items[0]), &items[3]);
	ck_assert_ptr_null(fair_queue_next(&items[5]));
	ck_assert_str_eq(serve(q), "adfbec");
}
END_TEST

START_TEST(an_item_keeps_its_place_unless_its_owner_changes)
{
	struct fair_queue	*q = fair_queue_new();

	add(q, 'a', "web");
	add(q, 'b', "ads");
	add(q, 'c', "ads");
	add(q, 'b', "ads");
	add(q, 'a', "ads");
	ck_assert(!fair_queue_has(q, "web"));
	ck_assert(fair_queue_has(q, "ads"));
	fair_queue_remove(&items[5]);
	ck_assert_str_eq(serve(q), "bca");
}
END_TEST

UNIT_MAIN("common_fair_queue",
    a_backlog_does_not_delay_other_owners,
    an_item_keeps_its_place_unless_its_owner_changes)
