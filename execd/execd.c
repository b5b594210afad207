/*
 * execd: runs script checks, by argument vectors out of the configuration, and
 * a process for each watch.  No other daemon may exec, so execd runs as a user
 * of its own, with limits on its commands, and reads nothing from a network.
 * The daemon that sent the order decides when a command runs and what its exit
 * status means.
 *
 * A process cannot leave a sandbox.  So if confine_scripts is false, execd
 * keeps the agent's privileges, and confines a command after its fork.
 */
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "execd/execd.h"
#include "execd/spawn.h"

static const struct sandbox_role execd_role = { .name = "execd", .exec = true };

static void
on_prepare(struct child *c, void *arg)
{
	(void)c;
	(void)arg;
	spawn_prepare();
}

static void
on_socket(struct child *c, const struct msg_socket *s, int fd, void *arg)
{
	struct execd	*x = arg;

	(void)c;
	if (s->kind != SOCK_WATCHES)
		fatalx("socket %s is not for execd", s->text);
	x->agent_fd = fd;
}

static void
on_conf_item(struct child *c, enum conf_kind kind, struct rbuf *b, void *arg)
{
	struct execd	*x = arg;

	(void)c;
	if (kind == CONF_AGENT)
		return;
	if (kind != CONF_EXEC)
		fatalx("configuration of kind %d is not for execd", (int)kind);
	schema_clear(&conf_exec_schema, &x->conf);
	if (schema_decode(&conf_exec_schema, b, &x->conf) == -1)
		fatalx("exec configuration: %s", b->err);
}

static void
on_conf_done(struct child *c, bool first, void *arg)
{
	struct execd	*x = arg;

	(void)c;
	if (first)
		return;
	runs_set_max(x->runs, (size_t)x->conf.max_runs);
	watches_set(x->watches, &x->conf);
}

static void
on_start(struct child *c, void *arg)
{
	struct execd	*x = arg;

	x->child = c;
	x->runs = runs_new(child_ev(c), c);
	runs_set_max(x->runs, (size_t)x->conf.max_runs);
	x->watches = watches_new(c, x->runs, x->agent_fd, x->unconfined);
	watches_set(x->watches, &x->conf);
	watches_resume(x->watches);
}

static void
on_report(struct loop_report *report, void *arg)
{
	const struct execd	*x = arg;

	if (x->runs != NULL)
		runs_report(x->runs, report);
}

static void
on_leave(struct child *c, void *arg)
{
	execd_cancel_all(arg);
	child_left(c);
}

static void
on_stop(struct child *c, void *arg)
{
	struct execd	*x = arg;

	(void)c;
	execd_cancel_all(x);
	watches_free(x->watches);
	runs_free(x->runs);
	schema_clear(&conf_exec_schema, &x->conf);
}

static const struct child_ops execd_ops = {
	.self = PROC_EXECD,
	.prepare = on_prepare,
	.socket = on_socket,
	.link = execd_link,
	.conf_item = on_conf_item,
	.conf_done = on_conf_done,
	.start = on_start,
	.msg = execd_msg,
	.report = on_report,
	.leave = on_leave,
	.stop = on_stop,
	.role = &execd_role
};

int
main(int argc, char **argv)
{
	struct child_ops	ops = execd_ops;
	struct execd		x = { .agent_fd = -1 };

	ops.unconfined = x.unconfined = argc > 1 &&
	    strcmp(argv[1], PROC_UNCONFINED_ARG) == 0;
	TAILQ_INIT(&x.orders);
	return child_main(argc, argv, &ops, &x);
}
