/*
 * The preparation of an upgrade; see upgrade.h.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/privsep/helper.h"
#include "discod/children.h"
#include "discod/config/data_dir.h"
#include "discod/logfile.h"
#include "discod/programs.h"
#include "discod/upgrade.h"

#define STATUS_UNPREPARED	3	/* the package then does not restart */

static void
ignore_event(struct kid *k)
{
	(void)k;
}

static void
ignore_message(struct kid *k, const struct imsg *m)
{
	(void)k;
	(void)m;
}

static void
on_failed(struct parent *p)
{
	ev_stop(p->ev);
}

static void
on_child(int signo, void *arg)
{
	struct parent	*p = arg;
	struct kid	*k = &p->kids[PROC_CATALOGD];
	int		 status;

	(void)signo;
	if (waitpid(k->pid, &status, WNOHANG) != k->pid)
		return;
	if (WIFEXITED(status))
		p->exit_status = WEXITSTATUS(status);
	ev_stop(p->ev);
}

/* The log files belong to the running agent. */
static void
log_to_terminal(struct config *c)
{
	str_set(&c->log_dir, NULL);
	str_set(&c->log_all, NULL);
	c->as_consul = false;
	str_set(&c->catalog.history_log, NULL);
	c->syslog = c->log_json = false;
	c->log_level = LOG_L_WARN;
	log_set_level(c->log_level);
}

static void
run_catalogd(struct parent *p)
{
	static const struct kid_hooks hooks = {
		.ready = ignore_event, .message = ignore_message,
		.link_closed = ignore_event, .gone = ignore_event,
		.failed = on_failed
	};

	p->preparing = true;
	p->monitor = LOG_LEVEL_NONE;
	log_to_terminal(&p->cfg);
	programs_check(p);
	p->ev = ev_new();
	(void)signal(SIGPIPE, SIG_IGN);
	p->signals[0] = ev_signal_new(p->ev, SIGCHLD, on_child, p);
	kids_init(p, &hooks);
	sinks_open(p);
	kids_start(p);
	ev_run(p->ev);
	sink_drain(p->kids[PROC_CATALOGD].sink);
	sinks_flush(p);
}

static bool
has_data(const struct config *c)
{
	char	*path;
	bool	 found;

	if (c->data_dir == NULL)
		return false;
	xasprintf(&path, "%s/%s", c->data_dir, dirs_name(PROC_CATALOGD));
	found = access(path, F_OK) == 0 || errno != ENOENT;
	free(path);
	return found;
}

int
upgrade_prepare(struct parent *p)
{
	if (!has_data(&p->cfg)) {
		printf("There is nothing to prepare, because %s has no data.\n",
		    str_or(p->cfg.data_dir, "the agent"));
		return 0;
	}
	if (!p->cfg.catalog.acl.enabled) {
		puts("There is nothing to prepare, because ACLs are off.");
		return 0;
	}
	run_catalogd(p);
	switch (p->exit_status) {
	case 0:
		puts("The agent can be restarted now.");
		return 0;
	case PREPARE_UPGRADE_DONE:
		puts("There is nothing to prepare, because the agent is "
		    "already upgraded.");
		return 0;
	case PREPARE_UPGRADE_CONFLICT:
		fputs("discod: the problems above can interrupt services after "
		    "the restart.\n"
		    "Correct the wrong registrations, or run \"discoctl "
		    "services deregister -id=ID\".\n", stderr);
		return STATUS_UNPREPARED;
	default:
		fputs("discod: cannot prepare the upgrade, because catalogd "
		    "has failed\n", stderr);
		return STATUS_UNPREPARED;
	}
}
