/*
 * The filter for scripts denies to a 32-bit program exactly what it denies to a
 * 64-bit one.  On x86-64, any process can make the calls of i386.
 *
 * No call reaches the kernel.  An earlier filter refuses each marked call with
 * ALLOWED, and the error of a later filter takes precedence over that.
 */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/privsep/sandbox.h"
#include "tests/unit/common_unit.h"

#define MARK		0x5eccL	/* the second argument of a marked call */
#define ALLOWED		EDOM
#define NUMBERS		512
#define GETPID_32	20

/* The calls of i386 that x86-64 has under another name. */
static const struct {
	const char	*name, *native;
} renamed[] = {
	{ "_llseek", "lseek" }, { "_newselect", "select" },
	{ "fadvise64_64", "fadvise64" }, { "fstatat64", "newfstatat" },
	{ "ipc", "shmget" }, { "mmap2", "mmap" }, { "nice", "setpriority" },
	{ "oldfstat", "fstat" }, { "oldlstat", "lstat" },
	{ "oldolduname", "uname" }, { "oldstat", "stat" },
	{ "olduname", "uname" }, { "readdir", "getdents" },
	{ "sgetmask", "rt_sigprocmask" }, { "sigaction", "rt_sigaction" },
	{ "signal", "rt_sigaction" }, { "sigpending", "rt_sigpending" },
	{ "sigprocmask", "rt_sigprocmask" }, { "sigreturn", "rt_sigreturn" },
	{ "sigsuspend", "rt_sigsuspend" }, { "socketcall", "socket" },
	{ "ssetmask", "rt_sigprocmask" }, { "stime", "settimeofday" },
	{ "ugetrlimit", "getrlimit" }, { "umount", "umount2" },
	{ "waitpid", "wait4" }
};

/* A 64-bit kernel does not implement these. */
static const char *const absent[] = {
	"bdflush", "break", "ftime", "gtty", "idle", "lock", "mpx", "prof",
	"profil", "stty", "ulimit", "vm86", "vm86old"
};

struct call {
	char	*name;		/* NULL: the number is not compared */
	int	 native;	/* the number on x86-64 */
	int	 error_32, error_64;
};

/* Returns the call's error, or 0. */
static int
call_32(long number, long argument)
{
#ifdef __x86_64__
	__asm__ volatile("int $0x80" : "+a"(number) : "b"(argument), "c"(MARK) :
	    "memory", "r8", "r9", "r10", "r11");
	return number < 0 ? (int)-number : 0;
#else
	(void)number;
	(void)argument;
	return ENOSYS;
#endif
}

static bool
runs_32_bits(void)
{
	int	status;
	pid_t	pid;

	if ((pid = fork()) == 0)
		_exit(call_32(GETPID_32, 0));
	return waitpid(pid, &status, 0) == pid && status == 0;
}

/* Returns a negative number if x86-64 has no such call. */
static int
native_number(const char *name)
{
	static const char *const endings[] = { "", "_time64", "64", "32" };
	char			 stem[64];
	int			 number = -1, n;

	for (size_t i = 0; i < NELEM(renamed); i++)
		if (strcmp(renamed[i].name, name) == 0)
			return seccomp_syscall_resolve_name(renamed[i].native);
	for (size_t i = 0; number < 0 && i < NELEM(endings); i++) {
		n = (int)strlen(name) - (int)strlen(endings[i]);
		if (n <= 0 || strcmp(name + n, endings[i]) != 0)
			continue;
		(void)snprintf(stem, sizeof(stem), "%.*s", n, name);
		number = seccomp_syscall_resolve_name(stem);
	}
	return number;
}

static void
name_call(struct call *c, int number)
{
	c->name = seccomp_syscall_resolve_num_arch(SCMP_ARCH_X86, number);
	for (size_t i = 0; c->name != NULL && i < NELEM(absent); i++)
		if (strcmp(absent[i], c->name) == 0) {
			free(c->name);
			c->name = NULL;
		}
	if (c->name == NULL)
		return;
	c->native = native_number(c->name);
	ck_assert_msg(c->native >= 0, "%s is in no table", c->name);
}

static int
intercept_marked_calls(void)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
		    offsetof(struct seccomp_data, args[1])),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, MARK, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ALLOWED),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
	};
	struct sock_fprog program = { NELEM(code), code };

	(void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}

/* Installs execd's filters for good, and makes each call in both ways. */
static int
make_calls(struct call *calls, long argument)
{
	static const struct sandbox_role role = { .exec = true };
	char				 err[256];

	if (intercept_marked_calls() == -1)
		return 1;
	sandbox_no_ring();
	if (sandbox_syscalls(&role, err, sizeof(err)) == -1)
		return 2;
	for (int i = 0; i < NUMBERS; i++) {
		if (calls[i].name == NULL)
			continue;
		calls[i].error_32 = call_32(i, argument);
		(void)syscall(calls[i].native, argument, MARK);
		calls[i].error_64 = errno;
	}
	return 0;
}

/* Returns how many calls are denied with this first argument. */
static int
compare_calls(long argument)
{
	struct call	*calls = mmap(NULL, NUMBERS * sizeof(*calls),
	    PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	int		 status, denied = 0;
	pid_t		 pid;

	ck_assert_ptr_ne(calls, MAP_FAILED);
	for (int i = 0; i < NUMBERS; i++)
		name_call(&calls[i], i);
	if ((pid = fork()) == 0)
		_exit(make_calls(calls, argument));
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert_int_eq(status, 0);
	for (struct call *c = calls; c < calls + NUMBERS; c++) {
		ck_assert_msg(c->error_32 == c->error_64, "%s: error %d with "
		    "32 bits, and %d with 64", c->name, c->error_32,
		    c->error_64);
		denied += c->name != NULL && c->error_32 != ALLOWED;
		free(c->name);
	}
	(void)munmap(calls, NUMBERS * sizeof(*calls));
	return denied;
}

START_TEST(both_word_sizes_are_denied_the_same_calls)
{
	int	denied;

	if (unit_skip_if(!runs_32_bits(), "this host runs no i386 code"))
		return;
	denied = compare_calls(0);
	ck_assert_int_gt(denied, 40);
	ck_assert_int_lt(denied, 100);
	/* This argument adds clone(). */
	ck_assert_int_eq(compare_calls(CLONE_NEWUSER), denied + 1);
}
END_TEST

UNIT_MAIN("common_sandbox_32bit",
    both_word_sizes_are_denied_the_same_calls)
