/*
 * Crash reports of real faults inside the sandbox.
 */
#include <sys/wait.h>

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/base/crash.h"
#include "common/base/version.h"
#include "common/net/ev.h"
#include "common/net/writer.h"
#include "common/privsep/sandbox.h"
#include "tests/unit/common_unit.h"

#if defined(DISCO_SANITIZED) || defined(__SANITIZE_ADDRESS__)
#define SANITIZED true
#else
#define SANITIZED false
#endif

#define FUNCTION_BYTES	256	/* None of the faults below is longer. */

enum place { IN_LOOP, IN_THREAD, IN_WORKER };
typedef int fault_fn(void *);

static char		report[PIPE_BUF];
/* A null pointer, which the static analyzer cannot recognize. */
static void *volatile	nowhere;

static int
read_null(void *null)
{
	return *(volatile int *)null;
}

static int
call_null(void *null)
{
	return ((fault_fn *)null)(NULL) + 1;
}

static int
recurse(void *arg)
{
	fault_fn *volatile	self = recurse;

	return self(arg) + 1;
}

static int
call_abort(void *arg)
{
	(void)arg;
	abort();
}

static int
index_past_end(void *null)
{
	volatile int	numbers[2] = { 0 };

	return numbers[(uintptr_t)null + 2];
}

/* This is the call that _FORTIFY_SOURCE makes of memset(). */
static int
set_past_end(void *null)
{
	return __builtin___memset_chk(report, 0, (uintptr_t)null + 2, 1) != NULL;
}

/* The unwinder follows this return address, and faults itself. */
static int
smash_stack(void *null)
{
	memset(__builtin_frame_address(0), 0x53, 2 * sizeof(void *));
	return read_null(null);
}

static int
fill_log(void *null)
{
	(void)fcntl(STDERR_FILENO, F_SETFL, O_NONBLOCK);
	while (write(STDERR_FILENO, report, sizeof(report)) > 0)
		continue;
	(void)fcntl(STDERR_FILENO, F_SETFL, 0);
	return read_null(null);
}

static int
call_forbidden(void *arg)
{
	(void)arg;
	return chdir("/");
}

static void
ignore_result(void *arg, int error)
{
	(void)arg;
	(void)error;
}

/* If the fault is in a worker, this exits with the number of its signal. */
static _Noreturn void
run_daemon(fault_fn *fault, enum place place)
{
	static const struct sandbox_role role = { .name = "t", .forks = true };
	struct writer	*writer;
	char		 err[256];
	int		 status;

	crash_init("testd");
	writer = writer_new(ev_new(), 1024);
	if (sandbox_keep_memory() == -1 ||
	    sandbox_syscalls(&role, err, sizeof(err)) == -1)
		_exit(100);
	if (place == IN_THREAD) {
		(void)writer_run(writer, fault, ignore_result, NULL, 0);
		(void)writer_wait(writer, UNIT_HANG_MS);
	} else if (place == IN_LOOP || fork() == 0)
		(void)fault(nowhere);
	else if (wait(&status) != -1 && WIFSIGNALED(status))
		_exit(WTERMSIG(status));
	_exit(0);
}

/* Returns the signal that ended the process, and fills in the report. */
static int
crash(fault_fn *fault, enum place place)
{
	int	fds[2], status;
	pid_t	pid;

	memset(report, 0, sizeof(report));
	ck_assert_int_eq(pipe(fds), 0);
	if ((pid = fork()) == 0) {
		dup2(fds[1], STDERR_FILENO);
		run_daemon(fault, place);
	}
	close(fds[1]);
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert_int_ge(read(fds[0], report, sizeof(report) - 1), 0);
	close(fds[0]);
	return place == IN_WORKER ? WEXITSTATUS(status) : WTERMSIG(status);
}

static void
ck_begins_in(fault_fn *fault)
{
	extern const char	 base[] __asm__("__executable_start");
	const char		*first = strstr(report, "backtrace: 0x");
	uintptr_t		 start;

	ck_assert_msg(first != NULL, "%s", report);
	/* On ARM, the lowest bit selects the instruction set. */
	start = ((uintptr_t)fault - (uintptr_t)base) & ~(uintptr_t)1;
	ck_assert_uint_lt(strtoul(strchr(first, ' '), NULL, 16) - start,
	    FUNCTION_BYTES);
}

static bool
skipped(void)
{
	return unit_skip_if(SANITIZED, "sanitizers report crashes themselves");
}

START_TEST(a_fault_is_located_in_every_thread_and_worker)
{
	fault_fn *const	faults[] = { read_null, recurse, call_null };
	/* The unwinder cannot follow a null call on 32-bit processors. */
	const size_t	n = sizeof(void *) == 8 ? 3 : 2;

	if (skipped())
		return;
	for (size_t i = 0; i < n; i++)
		for (enum place p = IN_LOOP; p <= IN_WORKER; p++) {
			ck_assert_int_eq(crash(faults[i], p), SIGSEGV);
			ck_begins_in(faults[i]);
		}
}
END_TEST

START_TEST(the_report_is_a_log_line_with_the_version)
{
	struct tm	 tm = { 0 };
	time_t		 before = time(NULL);

	if (skipped())
		return;
	ck_assert_int_eq(crash(call_abort, IN_LOOP), SIGABRT);
	ck_assert_ptr_nonnull(strptime(report, "%Y-%m-%dT%H:%M:%S.", &tm));
	ck_assert_int_ge(timegm(&tm), before);
	ck_assert_int_le(timegm(&tm), time(NULL) + 1);
	ck_assert_ptr_eq(strstr(report, "Z [ERROR] testd: pid "), report + 23);
	ck_assert_ptr_nonnull(strstr(report, "signal 6; disco " DISCO_VERSION));
	ck_assert_ptr_nonnull(strstr(report, " libc.so.6+0x"));
}
END_TEST

START_TEST(an_overflow_that_the_hardening_stops_is_reported)
{
	int	sig;

	if (skipped())
		return;
	for (enum place p = IN_LOOP; p <= IN_WORKER; p++) {
		/* The signal of a trap depends on the processor. */
		sig = crash(index_past_end, p);
		ck_assert(sig == SIGILL || sig == SIGTRAP);
		ck_begins_in(index_past_end);
		ck_assert_int_eq(crash(set_past_end, p), SIGABRT);
		ck_assert_ptr_nonnull(strstr(report, "crashed with signal 6"));
	}
}
END_TEST

START_TEST(a_smashed_stack_shows_no_data)
{
	if (skipped())
		return;
	ck_assert_int_eq(crash(smash_stack, IN_LOOP), SIGSEGV);
	ck_begins_in(read_null);
	ck_assert_ptr_null(strstr(report, "53535353"));
}
END_TEST

START_TEST(a_full_log_and_the_sandbox_end_it_without_a_report)
{
	if (skipped())
		return;
	ck_assert_int_eq(crash(fill_log, IN_LOOP), SIGSEGV);
	ck_assert_int_eq(crash(call_forbidden, IN_LOOP), SIGSYS);
	ck_assert_str_eq(report, "");
}
END_TEST

UNIT_MAIN("common_crash",
    a_fault_is_located_in_every_thread_and_worker,
    the_report_is_a_log_line_with_the_version,
    an_overflow_that_the_hardening_stops_is_reported,
    a_smashed_stack_shows_no_data,
    a_full_log_and_the_sandbox_end_it_without_a_report)
