/*
 * Tests of the reuse of large blocks.  They count resident pages and page
 * faults.  Each runs in a process of its own, with a new heap.
 */
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/malloc_tune.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define BODY	(256u << 10)
#define ROW	4000u
#define MB	(1u << 20)

/* Starts as a daemon does.  Returns false if glibc's allocator is not in use. */
static bool
start(void)
{
#if defined(__GLIBC__) && !defined(DISCO_SANITIZED)
	/* The kernel would otherwise fill the holes of a large heap. */
	(void)prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
	memory_start();
	memory_give_back();
	return true;
#else
	return !unit_skip_if(true, "needs glibc's allocator");
#endif
}

static void *
filled(size_t n)
{
	return memset(xmalloc(n), 1, n);
}

/* Frees a block, and returns an address in its middle. */
static uintptr_t
release(void *p, size_t n)
{
	uintptr_t	middle = (uintptr_t)p + n / 2;

	free(p);
	return middle;
}

static bool
is_resident(uintptr_t at)
{
	uintptr_t	page = (uintptr_t)sysconf(_SC_PAGESIZE);
	unsigned char	state;

	return mincore((void *)(at / page * page), page, &state) == 0 &&
	    (state & 1) != 0;
}

/* Makes a free block below one that stays, and returns its middle. */
static uintptr_t
make_hole(size_t n)
{
	void	*p = filled(n);

	(void)filled(n);
	return release(p, n);
}

static void
review_for_a_minute(void)
{
	for (int i = 0; i < 12; i++)
		memory_review();
}

static long
faults(void)
{
	struct rusage	self;

	ck_assert_int_eq(getrusage(RUSAGE_SELF, &self), 0);
	return self.ru_minflt;
}

START_TEST(large_blocks_take_no_new_pages)
{
	long	before;

	if (!start())
		return;
	memory_review();
	free(filled(BODY));
	before = faults();
	for (int i = 0; i < 1000; i++)
		free(filled(BODY));
	ck_assert_int_lt(faults() - before, 100);
}
END_TEST

START_TEST(growing_blocks_are_reused_too)
{
	if (!start())
		return;
	memory_review();
	ck_assert(is_resident(release(
	    memset(xrealloc(filled(ROW), BODY), 1, BODY), BODY)));
}
END_TEST

START_TEST(review_returns_the_blocks)
{
	uintptr_t	hole, last;

	if (!start())
		return;
	memory_review();
	hole = make_hole(BODY);
	last = release(filled(2 * BODY), 2 * BODY);
	ck_assert(is_resident(hole) && is_resident(last));
	memory_review();
	ck_assert(!is_resident(hole) && !is_resident(last));
}
END_TEST

START_TEST(block_that_is_freed_later_is_returned)
{
	void		*cached;
	uintptr_t	 hole;

	if (!start())
		return;
	memory_review();
	cached = filled(BODY);
	(void)filled(BODY);
	review_for_a_minute();
	hole = release(cached, BODY);
	review_for_a_minute();
	ck_assert(!is_resident(hole));
}
END_TEST

START_TEST(process_without_reviews_keeps_nothing)
{
	if (start())
		ck_assert(!is_resident(make_hole(BODY)));
}
END_TEST

START_TEST(review_without_large_blocks_does_not_walk)
{
	uintptr_t	hole;

	if (!start())
		return;
	memory_review();
	hole = make_hole(MEMORY_LARGE - 1);
	review_for_a_minute();
	ck_assert(is_resident(hole));
}
END_TEST

START_TEST(burst_keeps_a_bounded_amount)
{
	void		*block[400];
	uintptr_t	 middle[NELEM(block) - 1];
	size_t		 kept = 0;

	if (!start())
		return;
	memory_review();
	for (size_t i = 0; i < NELEM(block); i++)
		block[i] = filled(BODY);
	for (size_t i = 0; i < NELEM(middle); i++)
		middle[i] = release(block[i], BODY);
	for (size_t i = 0; i < NELEM(middle); i++)
		kept += is_resident(middle[i]) ? BODY : 0;
	ck_assert_uint_le(kept, 33 * MB);
	memory_review();
	for (size_t i = 0; i < NELEM(middle); i++)
		ck_assert(!is_resident(middle[i]));
}
END_TEST

/* A walk would return the hole's pages. */
START_TEST(large_heap_is_not_walked_and_keeps_no_blocks)
{
	uintptr_t	hole;

	if (!start())
		return;
	memory_review();
	for (size_t n = 0; n < 70 * MB; n += ROW)
		(void)filled(ROW);
	hole = make_hole(MEMORY_LARGE - 1);
	ck_assert(!is_resident(make_hole(2 * BODY)));
	review_for_a_minute();
	ck_assert(is_resident(hole));
}
END_TEST

START_TEST(review_leaves_the_buffers_of_a_proxy)
{
	uintptr_t	hole;

	if (!start())
		return;
	memory_review();
	memory_reuse_buffers();
	free(filled(BODY));
	memory_review();
	hole = make_hole(BODY);
	review_for_a_minute();
	ck_assert(is_resident(hole));
}
END_TEST

UNIT_MAIN("common_malloc_tune", large_blocks_take_no_new_pages,
    growing_blocks_are_reused_too, review_returns_the_blocks,
    block_that_is_freed_later_is_returned,
    process_without_reviews_keeps_nothing,
    review_without_large_blocks_does_not_walk, burst_keeps_a_bounded_amount,
    large_heap_is_not_walked_and_keeps_no_blocks,
    review_leaves_the_buffers_of_a_proxy)
