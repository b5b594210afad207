/*
 * The suite as a whole: ready, leave, stop; and the signals that ask
 * for it.
 *
 *	SIGHUP		read the configuration again
 *	SIGUSR1		open the log files again
 *	SIGTERM		leave if leave_on_terminate, else stop; see terminate()
 *	SIGINT		stop if skip_leave_on_interrupt, else leave
 *	SIGQUIT		stop
 *	SIGURG		look for a request of discoctl (control.h)
 *
 * Leaving goes in order: checks stop, the catalog hands over, the pools are
 * told; on a server requests drain.  A second signal ends the waiting.  The
 * exit status is 0 after a leave that went well or that an upgrade made
 * unnecessary, 2 after SIGQUIT, and otherwise 1.
 */
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "common/base/duration.h"
#include "common/base/early_signals.h"
#include "common/base/log.h"
#include "common/base/malloc_tune.h"
#include "common/base/program.h"
#include "common/base/util.h"
#include "common/base/version.h"
#include "common/privsep/call.h"
#include "common/privsep/agent_log.h"
#include "common/privsep/control.h"
#include "common/privsep/leave_cause.h"
#include "discod/children.h"
#include "discod/config/config_int.h"
#include "discod/control.h"
#include "discod/dirs.h"
#include "discod/founding.h"
#include "discod/lifecycle.h"
#include "discod/logfile.h"
#include "discod/reload.h"
#include "discod/renew.h"
#include "discod/sd_notify.h"
#include "discod/start.h"
#include "discod/takeover/consul_guard.h"
#include "discod/takeover/takeover.h"

#define LEAVE_STEP_MS	25000	/* for one child: gossipd leaves two pools */
#define STOP_MS		5000	/* from STOP to SIGKILL */
#define ANSWER_MS	200	/* for apid to pass on that we have left */
#define SLOW_START_MS	10000	/* between complaints */
#define EXTEND_START	"EXTEND_TIMEOUT_USEC=90000000"

static const enum proc leave_order[] = {
	PROC_CHECKD, PROC_CATALOGD, PROC_GOSSIPD };

static void	leave_next(struct parent *);
static void	on_timer(void *);

/* ---- ready ---- */

void
suite_check_ready(struct parent *p)
{
	size_t	i;

	if (p->phase != SUITE_STARTING || p->join_pending)
		return;
	for (i = 0; i < p->nkids; i++)
		if (p->kids[i].state == KID_STARTING || p->kids[i].renewed)
			return;
	p->phase = SUITE_RUNNING;
	ev_timer_stop(p->timer);
	founding_commit(p);
	consul_guard_commit(p);
	control_commit(p);
	dirs_commit(p);
	start_record(p, NULL);
	log_info("disco " DISCO_VERSION ": node %s is up, all daemons ready",
	    p->cfg.agent.node_name);
	agent_log_as_consul(LOG_CONSUL_MODULE, "Consul agent running!");
	sinks_flush(p);
	sinks_announce_ready(p);
	start_done(p, 0);
	memory_give_back();
	notify(p->notify_path, "READY=1\nSTATUS=all daemons ready");
	takeover_catalogd_ready(p);
	reload_if_due(p);
	secure_renew(p);
	secure_store_servers(p);
}

/* ---- stop ---- */

static void
signal_all(struct parent *p, int sig)
{
	size_t	i;

	for (i = 0; i < p->nkids; i++) {
		if (p->kids[i].pid == 0)
			continue;
		log_warnx("%s: pid %ld did not stop; killing it",
		    p->kids[i].name, (long)p->kids[i].pid);
		(void)kill(p->kids[i].pid, sig);
	}
}

void
suite_kid_gone(struct parent *p)
{
	if (p->phase == SUITE_STOPPING && kids_all_gone(p))
		ev_stop(p->ev);
}

static void
stop_kids(struct parent *p)
{
	for (size_t i = 0; i < p->nkids; i++)
		ipc_send(p->kids[i].ipc, IMSG_STOP, 0, NULL, 0, -1);
	ev_timer_set(p->timer, STOP_MS);
	suite_kid_gone(p);
}

void
suite_stop(struct parent *p, int status)
{
	if (p->phase == SUITE_STOPPING)
		return;
	log_info(LOG_STOPPING);
	p->phase = SUITE_STOPPING;
	p->exit_status = status;
	if (!p->restart)
		notify(p->notify_path, "STOPPING=1");
	ev_timer_stop(p->timer);
	takeover_stop(p, stop_kids);
}

/* ---- leave ---- */

static void
leave_done(struct parent *p)
{
	if (p->leave_asked) {
		call_answer(p->kids[PROC_APID].ipc, p->leave_call, NULL, 0);
		/* The one who asked shall get the answer before apid stops. */
		p->phase = SUITE_DRAINING;
		p->leave_asked = false;
		p->expects_signal = true;
		ev_timer_set(p->timer, ANSWER_MS);
		return;
	}
	suite_stop(p, p->leave_late ? 1 : 0);
}

static void
drain(struct parent *p)
{
	uint64_t	ms = (uint64_t)(p->cfg.leave_drain_ns / NS_PER_MS);

	p->phase = SUITE_DRAINING;
	if ((!p->cfg.agent.server && !p->follower) || ms == 0) {
		leave_done(p);
		return;
	}
	log_info("leave: serving requests for another %llu ms", (unsigned long
	    long)ms);
	ev_timer_set(p->timer, ms);
}

static enum leave_cause
cause_of_leave(const struct parent *p)
{
	if (p->leave_asked)
		return LEAVE_REQUESTED;
	return p->leave_stays ? LEAVE_STOPPED : LEAVE_PLAIN;
}

static void
leave_next(struct parent *p)
{
	struct kid	*k;

	for (; p->leave_step < NELEM(leave_order); p->leave_step++) {
		k = &p->kids[leave_order[p->leave_step]];
		if (k->state != KID_RUNNING || k->ipc == NULL || k->left)
			continue;
		log_debug("leave: waiting for %s", proc_name(k->proc));
		ipc_send(k->ipc, IMSG_LEAVE, cause_of_leave(p), NULL, 0, -1);
		ev_timer_set(p->timer, LEAVE_STEP_MS);
		return;
	}
	if (p->kids[PROC_GOSSIPD].left)
		log_info("leave: this node has left");
	else {
		log_warnx("leave: gossipd could not notify the other members; "
		    "they will mark this node as failed");
		p->leave_late = true;
	}
	drain(p);
}

int
suite_leave(struct parent *p)
{
	/* Others know of this node before all of its daemons are ready. */
	if (p->phase == SUITE_STARTING &&
	    p->kids[PROC_GOSSIPD].state == KID_RUNNING)
		start_done(p, 1);
	else if (p->phase != SUITE_RUNNING)
		return -1;
	log_info("leaving the cluster");
	if (!p->restart)
		notify(p->notify_path,
		    "STOPPING=1\nSTATUS=leaving the cluster");
	p->phase = SUITE_LEAVING;
	p->leave_step = 0;
	leave_next(p);
	return 0;
}

void
suite_kid_left(struct parent *p, struct kid *k)
{
	k->left = k->left || k->state == KID_RUNNING;
	if (p->phase != SUITE_LEAVING || p->leave_step >= NELEM(leave_order) ||
	    leave_order[p->leave_step] != k->proc)
		return;
	p->leave_step++;
	leave_next(p);
}

static void
on_timer(void *arg)
{
	struct parent	*p = arg;
	size_t		 i;

	switch (p->phase) {
	case SUITE_STARTING:
		for (i = 0; i < p->nkids; i++)
			if (p->kids[i].state == KID_STARTING)
				log_warnx("%s: not ready yet",
				    p->kids[i].name);
		/* systemd must not end a start that is loading data. */
		if (p->kids[PROC_CATALOGD].state == KID_STARTING)
			notify(p->notify_path, EXTEND_START);
		ev_timer_set(p->timer, SLOW_START_MS);
		break;
	case SUITE_RUNNING:
		break;
	case SUITE_LEAVING:
		log_warnx("leave: %s did not finish within %d ms; continuing",
		    proc_name(leave_order[p->leave_step]), LEAVE_STEP_MS);
		p->leave_late = true;
		p->leave_step++;
		leave_next(p);
		break;
	case SUITE_DRAINING:
		leave_done(p);
		break;
	case SUITE_STOPPING:
		signal_all(p, SIGKILL);
		break;
	}
}

/* ---- signals ---- */

/* The status is the exit status if the agent stops without leaving. */
static void
end_by_signal(struct parent *p, int signo, bool leave, int status)
{
	log_info("signal %d (%s)", signo, strsignal(signo));
	p->restart = false;
	/* After ExecStop=consul leave, systemd signals an agent that stops. */
	if (p->expects_signal && signo != SIGQUIT) {
		p->expects_signal = false;
		return;
	}
	if (p->phase == SUITE_STOPPING) {
		signal_all(p, SIGKILL);
		return;
	}
	if (!leave || suite_leave(p) == -1)
		suite_stop(p, status);
}

/*
 * Leaving would end the sessions of a node that only restarts for an upgrade.
 * A host that has its own ticket is expected back, so the catalog keeps it.
 */
static void
terminate(struct parent *p)
{
	const bool	by_default = p->cfg.leave_on_terminate &&
			    p->phase <= SUITE_RUNNING &&
			    !v_set(p->cfg.values, KEY_LEAVE_ON_TERM);

	if (by_default && program_has_successor()) {
		log_info("the program has been replaced, so the agent stops "
		    "without leaving the cluster");
		end_by_signal(p, SIGTERM, false, 0);
		return;
	}
	if (by_default)
		p->leave_stays = p->cfg.own_ticket;
	end_by_signal(p, SIGTERM, p->cfg.leave_on_terminate, 1);
}

static void
reap(struct parent *p)
{
	pid_t	pid;
	int	status;

	/* As process 1 of a container, discod also reaps orphans of scripts. */
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (pid != p->renewing)
			kids_exited(p, pid, status);
		else if (secure_renewed(p, status))
			(void)suite_refresh(p);
	}
	secure_store_servers(p);
}

static void
serve_control(struct parent *p)
{
	const enum control_next	next = control_poll(p);

	if (next == CONTROL_LEAVE)
		(void)suite_leave(p);
	else if (next == CONTROL_STOP)
		suite_stop(p, 2);
}

static void
on_signal(int signo, void *arg)
{
	struct parent	*p = arg;
	char		 err[1024];

	switch (signo) {
	case SIGCHLD:
		reap(p);
		break;
	case SIGHUP:
		if (p->phase == SUITE_STARTING) {
			log_info("signal 1 (Hangup): will reload when all "
			    "daemons are ready");
			p->reload_due = true;
			break;
		}
		log_info("signal 1 (Hangup): reloading");
		(void)suite_reload(p, true, err, sizeof(err));
		break;
	case SIGUSR1:
		sinks_reopen(p);
		break;
	case SIGTERM:
		terminate(p);
		break;
	case SIGINT:
		end_by_signal(p, signo, !p->cfg.skip_leave_on_interrupt, 1);
		break;
	case SIGQUIT:
		end_by_signal(p, signo, false, 2);
		break;
	case CONTROL_SIGNAL:
		serve_control(p);
		break;
	}
}

void
suite_signals(struct parent *p)
{
	static const int	sigs[] = { SIGCHLD, SIGHUP, SIGUSR1, SIGTERM,
				    SIGINT, SIGQUIT, CONTROL_SIGNAL };
	size_t			i;

	program_record_path();
	signal(SIGPIPE, SIG_IGN);
	for (i = 0; i < NELEM(sigs); i++)
		p->signals[i] = ev_signal_new(p->ev, sigs[i], on_signal, p);
	early_signals_release();
	p->timer = ev_timer_new(p->ev, on_timer, p);
	ev_timer_set(p->timer, SLOW_START_MS);
}

void
suite_signals_free(struct parent *p)
{
	sigset_t	all;

	/* A late signal must not replace the exit status. */
	sigfillset(&all);
	if (p->restart)
		early_signals_hold();
	else
		(void)sigprocmask(SIG_BLOCK, &all, NULL);
	for (size_t i = 0; i < NELEM(p->signals); i++)
		if (p->signals[i] != NULL)
			ev_signal_free(p->signals[i]);
}
