/*
 * execd: which commands may run; real ones with their ends, outputs and
 * limits.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "execd/allow.h"
#include "execd/crowd.h"
#include "execd/run.h"
#include "tests/unit/common_unit.h"

struct world {
	struct ev	*ev;
	struct runs	*runs;
	size_t		 nended, want;
	struct msg_exited last;
	char		*output;	/* of the last, as text */
};

static void
world_init(struct world *w)
{
	log_init("test");
	log_set_level(LOG_L_ERR);
	memset(w, 0, sizeof(*w));
	w->ev = ev_new();
	w->runs = runs_new(w->ev, NULL);
}

static void
world_clear(struct world *w)
{
	runs_free(w->runs);
	ev_free(w->ev);
	schema_clear(&msg_exited_schema, &w->last);
	free(w->output);
}

static void
on_exited(const struct msg_exited *m, void *arg)
{
	struct world	*w = arg;

	schema_clear(&msg_exited_schema, &w->last);
	schema_copy(&msg_exited_schema, &w->last, m);
	free(w->output);
	w->output = xmemdup_str(m->output.p, m->output.n);
	if (++w->nended == w->want)
		ev_stop(w->ev);
}

static struct run *
start(struct world *w, const char *const *args, int64_t timeout_ms,
    uint64_t keep)
{
	struct msg_run	 m;
	struct run	*r;

	memset(&m, 0, sizeof(m));
	for (; *args != NULL; args++)
		strs_add(&m.args, *args);
	m.timeout = timeout_ms * NS_PER_MS;
	m.output_max = keep;
	r = run_start(w->runs, &m, on_exited, w);
	schema_clear(&msg_run_schema, &m);
	return r;
}

static void
spin(struct world *w, size_t want, uint64_t ms)
{
	w->want = want;
	unit_loop(w->ev, ms);
}

/* Runs one shell command to its end. */
static void
shell(struct world *w, const char *script, int64_t timeout_ms)
{
	const char	*args[] = { "/bin/sh", "-c", script, NULL };

	ck_assert_ptr_nonnull(start(w, args, timeout_ms, 4096));
	spin(w, w->nended + 1, UNIT_HANG_MS);
	ck_assert_uint_eq(runs_count(w->runs), 0);
}

/*
 * Runs a script that prints a line and then hangs.  Returns the timeout, which
 * is doubled until the script has had the time to print.
 */
static int64_t
hang_after_output(struct world *w, const char *script, int64_t timeout_ms,
    uint64_t *took_ms)
{
	uint64_t	began;

	for (; timeout_ms < UNIT_HANG_MS / 2; timeout_ms *= 2) {
		began = ev_now(w->ev);
		shell(w, script, timeout_ms);
		*took_ms = ev_now(w->ev) - began;
		if (w->output[0] != '\0')
			return timeout_ms;
	}
	ck_abort_msg("the script printed nothing");
}

/* Does the process run?  (Whose zombies nobody reaps do not.) */
static bool
lives(pid_t pid)
{
	char	*text, *end, path[64];
	bool	 is;

	(void)snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	if ((text = file_read(path, 4096, NULL)) == NULL)
		return false;
	end = strrchr(text, ')');
	is = end != NULL && end[2] != 'Z' && end[2] != 'X';
	free(text);
	return is;
}

static void
until_gone(struct world *w, pid_t pid)
{
	int	i;

	for (i = 0; i < 200 && lives(pid); i++)
		spin(w, 0, 100);
	ck_assert(!lives(pid));
}

/* ---- */

START_TEST(a_configured_command_is_listed_and_from_a_file)
{
	struct conf_exec	 conf = { .any = true };
	struct msg_run		 run = { .from_file = true };
	struct exec_command	*c;

	strs_add(&run.args, "/bin/check");
	ck_assert(!exec_configured(&conf, &run));
	c = VEC_ADD(&conf.commands);
	strs_copy(&c->args, &run.args);
	ck_assert(exec_configured(&conf, &run));
	run.from_file = false;
	ck_assert(!exec_configured(&conf, &run));
	schema_clear(&msg_run_schema, &run);
	schema_clear(&conf_exec_schema, &conf);
}
END_TEST

START_TEST(only_configured_commands_are_allowed)
{
	struct conf_exec	 conf;
	struct exec_command	*c;
	struct strs		 args = { 0 };

	memset(&conf, 0, sizeof(conf));
	ck_assert(!exec_allowed(&conf, &args));
	c = VEC_ADD(&conf.commands);
	strs_add(&c->args, "/bin/check");
	strs_add(&c->args, "-a");
	strs_add(&args, "/bin/check");
	ck_assert(!exec_allowed(&conf, &args));
	strs_add(&args, "-a");
	ck_assert(exec_allowed(&conf, &args));
	strs_add(&args, "-b");
	ck_assert(!exec_allowed(&conf, &args));
	conf.any = true;
	ck_assert(exec_allowed(&conf, &args));
	strs_clear(&args);
	ck_assert(!exec_allowed(&conf, &args));
	schema_clear(&conf_exec_schema, &conf);
}
END_TEST

START_TEST(exit_status_and_both_outputs_come_back)
{
	struct world	 w;

	world_init(&w);
	shell(&w, "echo hello; echo err >&2; exit 3", 60000);
	ck_assert_uint_eq(w.last.end, RUN_EXIT);
	ck_assert_int_eq(w.last.code, 3);
	ck_assert_str_eq(w.output, "hello\nerr\n");
	ck_assert_uint_eq(w.last.total, 10);
	shell(&w, "kill -9 $$", 60000);
	ck_assert_uint_eq(w.last.end, RUN_SIGNAL);
	ck_assert_int_eq(w.last.code, SIGKILL);
	world_clear(&w);
}
END_TEST

START_TEST(failures_to_start_have_their_words)
{
	static const struct {
		const char	*cmd, *error;
	} t[] = {
		{ "/nonexistent",
		    "fork/exec /nonexistent: no such file or directory" },
		{ "/etc/passwd", "fork/exec /etc/passwd: permission denied" },
		{ "nosuchcmd", "exec: \"nosuchcmd\": executable file not "
		    "found in $PATH" },
	};
	const char	*args[2] = { NULL, NULL };
	struct world	 w;
	size_t		 i;

	world_init(&w);
	for (i = 0; i < NELEM(t); i++) {
		args[0] = t[i].cmd;
		ck_assert_ptr_nonnull(start(&w, args, 1000, 0));
		spin(&w, i + 1, UNIT_HANG_MS);
		ck_assert_uint_eq(w.last.end, RUN_FAILED);
		ck_assert_str_eq(w.last.error, t[i].error);
	}
	ck_assert_uint_eq(runs_count(w.runs), 0);
	world_clear(&w);
}
END_TEST

START_TEST(last_bytes_of_the_output_are_kept)
{
	const char	*args[] = { "/bin/sh", "-c", "echo 0123456789abcdef",
			    NULL };
	struct world	 w;

	world_init(&w);
	start(&w, args, 60000, 8);
	spin(&w, 1, UNIT_HANG_MS);
	ck_assert_uint_eq(w.last.total, 17);
	ck_assert_str_eq(w.output, "9abcdef\n");
	shell(&w, "i=0; while [ $i -lt 60000 ]; do echo line $i; "
	    "i=$((i+1)); done", UNIT_HANG_MS);
	ck_assert_uint_eq(w.last.output.n, 4096);
	ck_assert_ptr_nonnull(strstr(w.output, "line 59999\n"));
	world_clear(&w);
}
END_TEST

START_TEST(deadline_ends_the_whole_group)
{
	struct world	 w;
	uint64_t	 took_ms;
	pid_t		 left;

	world_init(&w);
	hang_after_output(&w, "sleep 600 & printf 'before\\n%s\\n' $!; "
	    "sleep 600", 1000, &took_ms);
	ck_assert_uint_lt(took_ms, UNIT_HANG_MS);
	ck_assert_uint_eq(w.last.end, RUN_TIMEOUT);
	ck_assert_int_eq(strncmp(w.output, "before\n", 7), 0);
	left = (pid_t)atoi(w.output + 7);
	ck_assert_int_gt(left, 1);
	until_gone(&w, left);
	world_clear(&w);
}
END_TEST

START_TEST(one_that_ignores_term_is_killed)
{
	struct world	 w;
	uint64_t	 took_ms;
	int64_t		 timeout_ms;

	world_init(&w);
	timeout_ms = hang_after_output(&w, "trap '' TERM; echo ready; "
	    "while :; do sleep 1; done", 200, &took_ms);
	ck_assert_uint_eq(w.last.end, RUN_TIMEOUT);
	ck_assert_uint_ge(took_ms, (uint64_t)timeout_ms + 450);
	world_clear(&w);
}
END_TEST

START_TEST(what_a_command_leaves_behind_is_killed)
{
	struct world	 w;
	uint64_t	 began;
	pid_t		 left;

	world_init(&w);
	began = ev_hrtime();
	/* It holds the output open, too: that must not delay the end. */
	shell(&w, "sleep 600 & echo $!", 60000);
	ck_assert_uint_lt((ev_hrtime() - began) / 1000000, UNIT_HANG_MS);
	ck_assert_uint_eq(w.last.end, RUN_EXIT);
	left = (pid_t)atoi(w.output);
	ck_assert_int_gt(left, 1);
	until_gone(&w, left);
	world_clear(&w);
}
END_TEST

START_TEST(command_sees_little_of_us)
{
	struct world	 w;
	int		 fd;

	world_init(&w);
	setenv("SECRET", "x", 1);
	signal(SIGUSR1, SIG_IGN);
	fd = open("/etc/passwd", O_RDONLY);	/* not close-on-exec */
	ck_assert_int_ge(fd, 0);
	shell(&w, "env | grep -v '^\\(PWD\\|_\\|SHLVL\\|OLDPWD\\)=' | sort; "
	    "pwd; wc -c; ls /proc/self/fd | wc -w; "
	    "ign=$(sed -n 's/^SigIgn:\t//p' /proc/self/status); "
	    "echo $((0x$ign & 0x7fffffff))", 60000);
	/*
	 * 0, 1, 2 and the directory that ls reads; no signal ignored, but for
	 * 32 and 33, which are libc's own and which make leaves ignored.
	 */
	ck_assert_str_eq(w.output, "HOME=/\nLANG=C.UTF-8\n"
	    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
	    "\nSHELL=/bin/sh\n/\n0\n4\n0\n");
	close(fd);
	world_clear(&w);
}
END_TEST

START_TEST(limits_are_set)
{
	struct world	 w;

	world_init(&w);
	shell(&w, "ulimit -d; ulimit -c; ulimit -t; ulimit -n; ulimit -f; "
	    "grep NoNewPrivs /proc/self/status", 60000);
	ck_assert_str_eq(w.output, "524288\n0\n65\n256\n131072\n"
	    "NoNewPrivs:\t1\n");
	world_clear(&w);
}
END_TEST

START_TEST(one_that_forks_without_end_is_killed)
{
	struct world	 w;

	world_init(&w);
	shell(&w, "i=0; while [ $i -lt 300 ]; do sleep 77 & i=$((i + 1)); "
	    "done; echo all; wait", 60000);
	ck_assert_int_eq(w.last.end, RUN_FAILED);
	ck_assert_str_eq(w.last.error,
	    "killed: it had more than 128 processes");
	world_clear(&w);
}
END_TEST

START_TEST(sessions_are_read_whatever_the_name)
{
	ck_assert_int_eq(crowd_session("12 (sh) S 1 12 34 0 -1"), 34);
	ck_assert_int_eq(crowd_session("12 (a) S 1 2 3 (b) R 1 12 35 0"), 35);
	ck_assert_int_eq(crowd_session("12 (sh"), -1);
	ck_assert_int_eq(crowd_session("12 (sh) S 1 12"), -1);
	ck_assert_int_eq(crowd_session(""), -1);
}
END_TEST

START_TEST(more_than_may_run_at_once_wait)
{
	const char	*args[] = { "/bin/sleep", "0.2", NULL };
	struct world	 w;
	size_t		 i;

	world_init(&w);
	for (i = 0; i < RUNS_MAX + 10; i++)
		ck_assert_ptr_nonnull(start(&w, args, 60000, 0));
	spin(&w, RUNS_MAX + 10, UNIT_HANG_MS);
	ck_assert_uint_eq(w.nended, RUNS_MAX + 10);
	world_clear(&w);
}
END_TEST

static uint64_t
running(const struct world *w)
{
	struct loop_report	 r = { 0 };
	uint64_t		 n;

	runs_report(w->runs, &r);
	n = r.limits.item[0].used;
	schema_clear(&loop_report_schema, &r);
	return n;
}

START_TEST(the_number_that_runs_at_once_can_be_raised)
{
	const char	*args[] = { "/bin/sleep", "600", NULL };
	struct world	 w;

	world_init(&w);
	runs_set_max(w.runs, 2);
	for (size_t i = 0; i < 4; i++)
		ck_assert_ptr_nonnull(start(&w, args, 600000, 0));
	while (running(&w) == 0)
		unit_loop(w.ev, 1);
	ck_assert_uint_eq(running(&w), 2);
	runs_set_max(w.runs, 3);
	while (running(&w) == 2)
		unit_loop(w.ev, 1);
	ck_assert_uint_eq(running(&w), 3);
	world_clear(&w);
}
END_TEST

START_TEST(one_owner_leaves_a_slot_and_a_place_for_another)
{
	const char	*args[] = { "/bin/sleep", "600", NULL };
	struct msg_run	 other = { .owner = xstrdup("web") };
	struct world	 w;

	world_init(&w);
	runs_set_max(w.runs, 15);
	while (start(&w, args, 600000, 0) != NULL)
		ck_assert_uint_le(runs_count(w.runs), RUNS_WAITING);
	while (running(&w) == 0)
		unit_loop(w.ev, 1);
	while (start(&w, args, 600000, 0) != NULL)
		continue;
	ck_assert_uint_eq(runs_count(w.runs), RUNS_WAITING + 15);
	strs_add(&other.args, args[0]);
	strs_add(&other.args, args[1]);
	ck_assert_ptr_nonnull(run_start(w.runs, &other, on_exited, &w));
	while (running(&w) == 15)
		unit_loop(w.ev, 1);
	ck_assert_uint_eq(running(&w), 16);
	schema_clear(&msg_run_schema, &other);
	world_clear(&w);
}
END_TEST

/* Whose end nobody hears of is as good as one that cannot be killed. */
static void
hear_of_ends(bool yes)
{
	sigset_t	 set;

	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	ck_assert_int_eq(sigprocmask(yes ? SIG_UNBLOCK : SIG_BLOCK, &set,
	    NULL), 0);
}

START_TEST(those_that_cannot_be_killed_are_in_nobodys_way)
{
	const char	*stuck[] = { "/bin/sh", "-c", NULL, NULL };
	const char	*other[] = { "/usr/bin/touch", NULL, NULL };
	struct world	 w;
	char		 dir[64], file[80], script[128];
	unsigned	 i;

	unit_dir_make(dir, sizeof(dir));
	(void)snprintf(file, sizeof(file), "%s/ran", dir);
	(void)snprintf(script, sizeof(script), "test -e %s || exec sleep 60",
	    file);
	stuck[2] = script;
	other[1] = file;
	world_init(&w);
	hear_of_ends(false);
	for (i = 0; i < RUNS_MAX; i++)
		ck_assert_ptr_nonnull(start(&w, stuck, 1, 0));
	spin(&w, RUNS_MAX, UNIT_HANG_MS);
	ck_assert_uint_eq(w.nended, RUNS_MAX);
	ck_assert_uint_eq(w.last.end, RUN_TIMEOUT);
	/* It is not started beside those: that would take a minute. */
	ck_assert_ptr_nonnull(start(&w, stuck, 60000, 0));
	spin(&w, RUNS_MAX + 1, UNIT_HANG_MS);
	ck_assert_uint_eq(w.nended, RUNS_MAX + 1);
	ck_assert_uint_eq(w.last.end, RUN_TIMEOUT);
	ck_assert_ptr_nonnull(start(&w, other, 60000, 0));
	for (i = 0; i < 300 && access(file, F_OK) == -1; i++)
		spin(&w, 0, 100);
	ck_assert_int_eq(access(file, F_OK), 0);
	hear_of_ends(true);
	spin(&w, RUNS_MAX + 2, UNIT_HANG_MS);
	ck_assert_uint_eq(w.last.end, RUN_EXIT);
	/* Once they are gone it is started again. */
	for (i = 0; i < 300; i++) {
		ck_assert_ptr_nonnull(start(&w, stuck, 60000, 0));
		spin(&w, w.nended + 1, UNIT_HANG_MS);
		if (w.last.end != RUN_TIMEOUT)
			break;
		spin(&w, 0, 100);
	}
	ck_assert_uint_eq(w.last.end, RUN_EXIT);
	world_clear(&w);
	unit_dir_remove(dir);
}
END_TEST

START_TEST(cancelled_command_ends_in_silence)
{
	const char	*args[] = { "/bin/sleep", "30", NULL };
	struct world	 w;
	struct run	*r;
	int		 i;

	world_init(&w);
	r = start(&w, args, 20000, 0);
	run_cancel(r);
	ck_assert_uint_eq(runs_count(w.runs), 0);
	r = start(&w, args, 20000, 0);
	spin(&w, 99, 100);
	run_cancel(r);
	spin(&w, 99, 300);
	/* It must end before its timeout would end it. */
	for (i = 0; i < 150 && runs_count(w.runs) > 0; i++)
		spin(&w, 99, 100);
	ck_assert_uint_eq(runs_count(w.runs), 0);
	ck_assert_uint_eq(w.nended, 0);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("execd_run",
    a_configured_command_is_listed_and_from_a_file,
    only_configured_commands_are_allowed,
    exit_status_and_both_outputs_come_back,
    failures_to_start_have_their_words,
    last_bytes_of_the_output_are_kept,
    deadline_ends_the_whole_group,
    one_that_ignores_term_is_killed,
    what_a_command_leaves_behind_is_killed,
    command_sees_little_of_us,
    limits_are_set,
    one_that_forks_without_end_is_killed,
    sessions_are_read_whatever_the_name,
    the_number_that_runs_at_once_can_be_raised,
    one_owner_leaves_a_slot_and_a_place_for_another,
    more_than_may_run_at_once_wait,
    those_that_cannot_be_killed_are_in_nobodys_way,
    cancelled_command_ends_in_silence)
