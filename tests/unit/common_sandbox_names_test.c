/*
 * What a name in the sandbox's lists stands for on each architecture.
 */
#include <seccomp.h>

#include "common/privsep/sandbox_names.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static bool
means(uint32_t arch, const char *name, const char *call)
{
	int	nr[SANDBOX_NUMBERS];
	size_t	i, n = sandbox_numbers(arch, name, nr);

	for (i = 0; i < n; i++)
		if (nr[i] == seccomp_syscall_resolve_name_arch(arch, call))
			return true;
	return false;
}

START_TEST(on_32_bits_a_name_means_the_wider_calls_too)
{
	static const struct {
		const char	*name, *call;
	} wide[] = {
		{ "mmap", "mmap2" }, { "fstat", "fstat" },
		{ "fstat", "fstat64" }, { "newfstatat", "fstatat64" },
		{ "lseek", "_llseek" }, { "fcntl", "fcntl64" },
		{ "getuid", "getuid32" }, { "futex", "futex_time64" },
		{ "clock_gettime", "clock_gettime64" },
		{ "clock_nanosleep", "clock_nanosleep_time64" },
		{ "select", "_newselect" }, { "rt_sigreturn", "sigreturn" },
		{ "clock_settime", "clock_settime64" },
	};
	size_t	i;

	for (i = 0; i < NELEM(wide); i++)
		ck_assert_msg(means(SCMP_ARCH_ARM, wide[i].name, wide[i].call),
		    "%s: not %s", wide[i].name, wide[i].call);
}
END_TEST

START_TEST(on_64_bits_a_name_means_one_call)
{
	static const char *const	names[] = { "mmap", "fstat", "lseek",
	    "futex", "getuid", "clock_gettime", "sendfile", "rt_sigreturn" };
	int				nr[SANDBOX_NUMBERS];
	size_t				i;

	for (i = 0; i < NELEM(names); i++) {
		ck_assert_uint_eq(sandbox_numbers(SCMP_ARCH_X86_64, names[i],
		    nr), 1);
		ck_assert_uint_eq(sandbox_numbers(SCMP_ARCH_AARCH64, names[i],
		    nr), 1);
	}
}
END_TEST

START_TEST(call_that_there_is_not_has_no_number)
{
	int	nr[SANDBOX_NUMBERS];

	ck_assert_uint_eq(sandbox_numbers(SCMP_ARCH_AARCH64, "open", nr), 0);
	ck_assert_uint_eq(sandbox_numbers(SCMP_ARCH_X86_64, "nonsense", nr), 0);
}
END_TEST

UNIT_MAIN("common_sandbox_names",
    on_32_bits_a_name_means_the_wider_calls_too,
    on_64_bits_a_name_means_one_call,
    call_that_there_is_not_has_no_number)
