/*
 * Tests of the hardening flags.  The Makefile compiles this file with the same
 * flags as the programs, and optimizes it, as _FORTIFY_SOURCE requires.
 */
#include <sys/resource.h>
#include <sys/wait.h>

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/schema/schema.h"
#include "tests/unit/common_unit.h"

#define SMALL		20	/* malloc() rounds this up. */
#define STACK_BYTES	4096

enum access {
	INTO_MALLOC, INTO_CALLOC, INTO_REALLOC, INTO_REALLOCARRAY, INTO_LAST_MEMBER
};

/* The compiler must neither know this value, nor drop what is stored here. */
static volatile size_t	small = SMALL;
static void *volatile	kept;

static void
write_bytes(enum access access, size_t len)
{
	static struct {
		struct { int first; char last[SMALL]; } inner;
		char	room[SMALL];
	} outer;
	typeof(outer.inner) *volatile inner = &outer.inner;

	switch (access) {
	case INTO_MALLOC:
		kept = memset(xmalloc(small), 1, len);
		break;
	case INTO_CALLOC:
		kept = memset(xcalloc(small / 2, 2), 1, len);
		break;
	case INTO_REALLOC:
		kept = memset(xrealloc(NULL, small), 1, len);
		break;
	case INTO_REALLOCARRAY:
		kept = memset(xreallocarray(NULL, small / 2, 2), 1, len);
		break;
	case INTO_LAST_MEMBER:
		inner->last[len - 1] = 1;
		break;
	}
}

/* Returns the signal that ends a process which writes so many bytes, or 0. */
static int
signal_of(enum access access, size_t len)
{
	pid_t	pid = fork();
	int	status;

	if (pid == 0) {
		(void)setrlimit(RLIMIT_CORE, &(struct rlimit){ });
		close(STDERR_FILENO);
		write_bytes(access, len);
		_exit(0);
	}
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	return WIFSIGNALED(status) ? WTERMSIG(status) : 0;
}

static bool
skipped(void)
{
#ifdef DISCO_SANITIZED
	return unit_skip_if(true, "sanitizers replace the hardening");
#else
	return false;
#endif
}

START_TEST(a_copy_past_an_allocation_aborts)
{
	if (skipped())
		return;
	for (enum access a = INTO_MALLOC; a <= INTO_REALLOCARRAY; a++) {
		ck_assert_int_eq(signal_of(a, small), 0);
		ck_assert_int_eq(signal_of(a, small + 1), SIGABRT);
	}
}
END_TEST

START_TEST(an_array_at_the_end_of_a_struct_has_bounds)
{
	int	sig;

	if (skipped())
		return;
	ck_assert_int_eq(signal_of(INTO_LAST_MEMBER, small), 0);
	sig = signal_of(INTO_LAST_MEMBER, small + 1);
	ck_assert(sig == SIGILL || sig == SIGTRAP);
}
END_TEST

START_TEST(a_vector_may_use_what_malloc_has_rounded_up)
{
	for (size_t n = 1; n <= small; n++) {
		struct strs	v = { .n = n, .set = true };

		v.item = xcalloc(n, sizeof(*v.item));
		for (size_t i = 0; i < 100; i++)
			memset(VEC_ADD(&v), 0, sizeof(*v.item) * small / SMALL);
		ck_assert_uint_eq(v.n, n + 100);
		free(v.item);
	}
}
END_TEST

/* Returns whether the bytes were zero, and leaves them otherwise. */
static bool
were_zero(void *p, size_t len)
{
	volatile uint8_t	*bytes = p;
	bool			 zero = true;

	for (size_t i = 0; i < len; i++) {
		/* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult) */
		zero = zero && bytes[i] == 0;
		bytes[i] = 0xff;
	}
	return zero;
}

/* The compiler cannot see what is done with a variable through this. */
static bool (*volatile inspect)(void *, size_t) = were_zero;

[[gnu::noinline]] static bool
local_is_zero(void)
{
	uint8_t	bytes[STACK_BYTES];

	return inspect(bytes, sizeof(bytes));
}

[[gnu::noinline]] static bool
padding_is_zero(void)
{
	union { char first; uint8_t all[STACK_BYTES]; } u = { .first = 0 };

	return inspect(&u, sizeof(u));
}

/* The first call of each function soils the stack for the second. */
START_TEST(the_stack_leaks_nothing_into_variables)
{
	if (skipped())
		return;
	ck_assert(local_is_zero() && local_is_zero());
	ck_assert(padding_is_zero() && padding_is_zero());
}
END_TEST

UNIT_MAIN("common_hardening",
    a_copy_past_an_allocation_aborts,
    an_array_at_the_end_of_a_struct_has_bounds,
    a_vector_may_use_what_malloc_has_rounded_up,
    the_stack_leaks_nothing_into_variables)
