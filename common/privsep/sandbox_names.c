/*
 * Names of system calls, and what else a call is named on other architectures.
 */
#include <seccomp.h>
#include <stdio.h>
#include <string.h>

#include "common/privsep/sandbox_names.h"
#include "common/base/util.h"

static const char *const endings[] = { "", "32", "64", "_time64" };

/* Brothers that no ending tells. */
static const struct {
	const char	*name, *other;
} others[] = {
	{ "fadvise64", "arm_fadvise64_64" },
	{ "getrlimit", "ugetrlimit" },
	{ "lseek", "_llseek" },
	{ "mmap", "mmap2" },
	{ "newfstatat", "fstatat64" },
	{ "recvfrom", "recv" },
	{ "rt_sigreturn", "sigreturn" },
	{ "select", "_newselect" },
	{ "sendto", "send" },
	{ "settimeofday", "stime" },
	{ "sync_file_range", "arm_sync_file_range" },
	{ "umount2", "umount" },
};

/* Negative numbers stand for calls that other architectures have. */
static size_t
put(uint32_t arch, const char *name, int *nr, size_t n)
{
	int	one = seccomp_syscall_resolve_name_arch(arch, name);

	if (one >= 0 && n < SANDBOX_NUMBERS)
		nr[n++] = one;
	return n;
}

size_t
sandbox_numbers(uint32_t arch, const char *name, int nr[SANDBOX_NUMBERS])
{
	char	longer[64];
	size_t	i, n = 0;

	for (i = 0; i < NELEM(endings); i++)
		if (snprintf(longer, sizeof(longer), "%s%s", name,
		    endings[i]) < (int)sizeof(longer))
			n = put(arch, longer, nr, n);
	for (i = 0; i < NELEM(others); i++)
		if (strcmp(others[i].name, name) == 0)
			n = put(arch, others[i].other, nr, n);
	return n;
}
