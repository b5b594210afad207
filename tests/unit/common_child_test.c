/*
 * The end of a daemon.  The test plays the part of discod.
 */
#include <sys/socket.h>
#include <sys/wait.h>

#include <unistd.h>

#include "common/privsep/child.h"
#include "tests/unit/common_unit.h"

#define PARENT_FD	3

static void
fail_on_report(struct loop_report *report, void *arg)
{
	(void)report;
	(void)arg;
	_exit(1);
}

static void
ignore_message(struct ipc *link, const struct imsg *m, void *arg)
{
	(void)link;
	(void)m;
	(void)arg;
}

START_TEST(a_ping_after_stop_does_not_reach_the_daemon)
{
	const struct child_ops	 ops = { .self = PROC_DNSD,
				    .report = fail_on_report };
	struct ev		*ev = ev_new();
	struct ipc		*link;
	int			 fds[2], status;
	pid_t			 pid;

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
	link = ipc_new(ev, fds[0], PROC_DISCOD, ops.self, ignore_message, NULL);
	ipc_send(link, IMSG_STOP, 0, NULL, 0, -1);
	ipc_send(link, IMSG_PING, 0, NULL, 0, -1);
	ipc_flush(link, UNIT_HANG_MS);
	if ((pid = fork()) == 0)
		_exit(dup2(fds[1], PARENT_FD) == -1 ? 2 :
		    child_main(0, NULL, &ops, NULL));
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert_int_eq(status, 0);
	close(fds[1]);
	ipc_free(link);
	ev_free(ev);
}
END_TEST

UNIT_MAIN("common_child", a_ping_after_stop_does_not_reach_the_daemon)
