/*
 * Requests of "discoctl cluster" and "discoctl services install".  See
 * control.h.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/control.h"
#include "discod/control.h"
#include "discod/next_start.h"
#include "discod/programs.h"
#include "discod/provision/membership.h"
#include "discod/renew.h"
#include "discod/takeover/standby.h"

/* Tells the next process that it replaces a running agent, and its run_dir. */
#define RESTART_VARIABLE	"DISCO_RESTARTED_IN"
/* The same directory, also after a start that has failed. */
#define RUN_DIR_VARIABLE	"DISCO_KEEP_RUN_DIR"
#define DELETED			" (deleted)"
#define LOOP_TIMEOUT_S		2	/* the event loop waits this long */
#define START_TIMEOUT_S		30

struct control {
	char			**args;
	char			 *run_dir;	/* NULL: not known yet */
	char			 *backup;	/* until it is restored */
	struct membership_change  change;
	int			  argc;
	bool			  was_running;	/* until the agent is up */
	bool			  pending;	/* a command awaits the start */
	bool			  failed;	/* that start */
	bool			  changed;	/* by this process */
	bool			  backup_ignored;	/* not reported yet */
};

/* Returns a connection on which a command has sent this request, or -1. */
static int
take_request(const char *run_dir, int timeout_s, struct control_request *q)
{
	struct ucred peer;
	int fd;

	if (run_dir == NULL || (fd = control_connect(run_dir, CONTROL_SOCKET,
	    SOCK_SEQPACKET, timeout_s, &peer)) == -1)
		return -1;
	if ((peer.uid == 0 || peer.uid == geteuid()) &&
	    control_receive(fd, &control_request_schema, q))
		return fd;
	close(fd);
	return -1;
}

/* A command that has ended does not stop a change that has begun. */
static void
reply(int fd, enum control_status status, const char *text)
{
	const struct control_reply r = { status, (char *)(uintptr_t)text };

	(void)control_send(fd, &control_reply_schema, &r);
}

/* These two free the text, and do nothing if it is NULL. */
static void
reply_notice(int fd, char *text)
{
	if (text != NULL)
		reply(fd, CONTROL_NOTICE, text);
	free(text);
}

static void
reply_failure(int fd, char *text)
{
	char byte;

	if (text == NULL)
		return;
	reply(fd, CONTROL_FAILED, text);
	free(text);
	(void)!read(fd, &byte, 1);
}

static bool
is_membership(const struct control_request *q)
{
	return q->action == CONTROL_CREATE || q->action == CONTROL_JOIN ||
	    q->action == CONTROL_RENAME;
}

/* ---- at the start ---- */

static const char *
step_text(const struct control_request *q)
{
	if (q->action == CONTROL_RENAME)
		return "Getting the credentials for the new name";
	if (q->action == CONTROL_JOIN)
		return "Enrolling with the servers";
	return str_empty(q->backup) ? "Creating the keys and the CA" :
	    "Restoring the backup";
}

static char *
change_membership(struct parent *p, int fd, const struct control_request *q)
{
	struct control *c = p->control;
	struct provision pv;
	enum membership_state state;
	char *error, *notice;

	if ((error = membership_check(&p->cfg, q, &state)) != NULL ||
	    state == MEMBERSHIP_REACHED)
		return error;
	reply(fd, CONTROL_STEP, step_text(q));
	membership_name_node(&p->cfg, q);
	str_set(&p->cfg.ticket, q->ticket);
	if (!str_empty(q->backup))
		str_set(&p->cfg.restore, q->backup);
	programs_check(p);
	pv = programs_provision(p);
	if ((error = membership_apply(&pv, q, &c->change)) != NULL)
		return error;
	c->changed = true;
	if (q->action == CONTROL_RENAME)
		return NULL;
	c->backup = xstrdup(p->cfg.restore);
	reply_notice(fd, membership_mark(&p->cfg, &c->change));
	if (c->change.was_member && c->change.moved_to != NULL) {
		xasprintf(&notice, "the files of this host's earlier cluster "
		    "are now in %s", c->change.moved_to);
		reply_notice(fd, notice);
	}
	return NULL;
}

static void
serve_at_start(struct parent *p, int fd, const struct control_request *q)
{
	struct control *c = p->control;
	char *error;

	error = config_load_identity(c->argc, c->args, &p->cfg);
	/* The command may be meant for another agent on this host. */
	if (c->was_running || p->cfg.run_dir == NULL ||
	    strcmp(p->cfg.run_dir, c->run_dir) == 0) {
		if (error == NULL && is_membership(q))
			error = change_membership(p, fd, q);
		c->pending = error == NULL;
		reply_failure(fd, error);
	} else
		free(error);
	config_clear(&p->cfg);
}

bool
control_start(struct parent *p, int argc, char **args)
{
	struct control *c = p->control = xcalloc(1, sizeof(*c));
	struct control_request q;
	int fd;

	c->argc = argc;
	c->args = args;
	c->run_dir = xstrdup(getenv(RESTART_VARIABLE));
	(void)unsetenv(RESTART_VARIABLE);
	config_keep_run_dir(str_or(getenv(RUN_DIR_VARIABLE), ""));
	(void)unsetenv(RUN_DIR_VARIABLE);
	if (!(c->was_running = c->run_dir != NULL))
		c->run_dir = config_guess_run_dir(argc, args);
	if ((fd = take_request(c->run_dir, START_TIMEOUT_S, &q)) == -1)
		return false;
	serve_at_start(p, fd, &q);
	schema_clear(&control_request_schema, &q);
	close(fd);
	return c->changed;
}

void
control_configure(struct parent *p)
{
	p->cfg.gossip.rebuilds = p->control->backup != NULL;
	if (p->control->backup != NULL)
		str_set(&p->cfg.restore, p->control->backup);
}

/* A server that later loses its log must not return to the backup. */
static void
finish_restore(struct parent *p)
{
	if (p->control->backup == NULL || !standby_has_log(p))
		return;
	if ((p->control->backup_ignored = p->servers_seen))
		membership_forget_backup(p->cfg.data_dir);
	str_set(&p->control->backup, NULL);
	str_set(&p->cfg.restore, NULL);
}

void
control_commit(struct parent *p)
{
	struct control *c = p->control;

	if (c->change.moved_to != NULL)
		log_info("cluster: this host has new credentials; its earlier "
		    "files are in %s", c->change.moved_to);
	membership_clear(&c->change);
	c->was_running = c->pending = false;
	str_set(&c->run_dir, p->cfg.run_dir);
	finish_restore(p);
}

/* ---- while the agent is up ---- */

/* An agent must not stop if its files no longer let it start. */
static char *
check_configuration(const struct parent *p)
{
	struct config fresh;
	char error[4096];

	if (p->cfg.data_dir == NULL)
		return xstrdup("the agent needs a -data-dir");
	if (config_reload(&p->cfg, &fresh, error, sizeof(error)) != CONFIG_RUN)
		return xstrdup(error);
	config_clear(&fresh);
	return NULL;
}

/* Returns an error.  Without one, *restart says if the request needs that. */
static char *
examine(struct parent *p, int fd, const struct control_request *q,
    bool *restart)
{
	struct control *c = p->control;
	enum membership_state state = MEMBERSHIP_OTHER;
	struct config identity;
	char *error;

	if ((error = config_load_identity(c->argc, c->args, &identity)) == NULL)
		error = membership_check(&identity, q, &state);
	if (c->backup_ignored && !str_empty(q->backup))
		str_set(&error, "other servers of this cluster are running, so "
		    "this server has joined them and ignored the backup; if "
		    "it must not be one of them, run \"discoctl leave\" here");
	c->backup_ignored = false;
	*restart = state != MEMBERSHIP_REACHED || !p->cfg.secured;
	if (error == NULL && !*restart && q->action != CONTROL_RENAME)
		reply_notice(fd, membership_mark(&identity, NULL));
	config_clear(&identity);
	return error;
}

/*
 * A command that leaves the agent running must not hide that it could not start
 * again.  Returns an error for a join that has changed nothing so far.
 */
static char *
check_next_start(const struct parent *p, int fd,
    const struct control_request *q)
{
	char *cause = next_start_error(p), *text;

	if (cause == NULL)
		return NULL;
	xasprintf(&text, "the agent runs, but its next start would fail: %s%s",
	    cause, q->confirm ? "; correct that, or, if its credentials are "
	    "damaged, first stop the agent and then join again" : "");
	free(cause);
	if (q->confirm)
		return text;
	reply_notice(fd, text);
	return NULL;
}

struct confirmation {
	struct provision		 provision;
	const struct control_request	*request;
	int				 fd;
};

/* It waits for the servers, so it runs in the worker. */
static void
confirm_membership(void *arg)
{
	const struct confirmation *c = arg;
	enum membership_state state;
	char *error = membership_confirm(&c->provision, c->request, &state);

	if (error != NULL)
		reply_failure(c->fd, error);
	else
		reply(c->fd, state == MEMBERSHIP_REACHED ? CONTROL_DONE :
		    CONTROL_UNCONFIRMED, NULL);
}

static void
serve_while_up(struct parent *p, int fd, const struct control_request *q)
{
	char *error = NULL;
	bool restart = p->cfg.need_restart.n > 0, confirms;

	if (is_membership(q))
		error = examine(p, fd, q, &restart);
	confirms = restart && q->confirm && membership_may_stay(&p->cfg, q);
	if (error == NULL && is_membership(q) && (confirms || !restart))
		error = check_next_start(p, fd, q);
	if (error == NULL && confirms) {
		/* Without a reply, the command repeats its request. */
		secure_run_in_worker(p, confirm_membership,
		    &(struct confirmation){ programs_provision(p), q, fd });
		return;
	}
	if (error == NULL && restart)
		error = check_configuration(p);
	p->restart = restart && error == NULL;
	if (error != NULL)
		reply_failure(fd, error);
	else if (restart) {
		log_info("restarting at the request of discoctl");
		reply(fd, CONTROL_STEP, "Restarting the agent");
	} else
		reply(fd, CONTROL_DONE, NULL);
}

enum control_next
control_poll(struct parent *p)
{
	struct control_request q;
	bool awaits_log, renames;
	int fd;

	if (p->phase != SUITE_RUNNING)
		return CONTROL_GO_ON;
	/* A restore that was deferred takes place after the agent is up. */
	awaits_log = p->control->changed && p->cfg.agent.server &&
	    !standby_has_log(p);
	finish_restore(p);
	if ((fd = take_request(p->cfg.run_dir, LOOP_TIMEOUT_S, &q)) == -1)
		return CONTROL_GO_ON;
	if (q.action != CONTROL_CREATE || !awaits_log)
		serve_while_up(p, fd, &q);
	renames = q.action == CONTROL_RENAME;
	schema_clear(&control_request_schema, &q);
	close(fd);
	if (!p->restart)
		return CONTROL_GO_ON;
	return renames ? CONTROL_LEAVE : CONTROL_STOP;
}

/* ---- at the end ---- */

void
control_note_failure(struct parent *p)
{
	struct control *c = p->control;

	if (c == NULL || !c->pending)
		return;
	c->failed = true;
	p->restart = c->was_running;
}

bool
control_will_undo(const struct parent *p)
{
	return p->control->failed && p->control->change.data_dir != NULL;
}

static void
report_failed_start(struct parent *p)
{
	struct control *c = p->control;
	struct control_request q;
	char *kept = NULL, *text;
	int fd;

	if (p->data_fd != -1)
		close(p->data_fd);
	p->data_fd = -1;
	if (control_will_undo(p))
		kept = membership_undo(&c->change);
	if ((fd = take_request(c->run_dir, START_TIMEOUT_S, &q)) != -1) {
		xasprintf(&text, "the agent did not start: %s%s%s",
		    str_or(p->failure, "see its log"), kept != NULL ? "; " : "",
		    str_or(kept, ""));
		reply_failure(fd, text);
		schema_clear(&control_request_schema, &q);
		close(fd);
	}
	free(kept);
}

/* After an upgrade, the link names the file that has been replaced. */
static void
execute_again(const struct parent *p)
{
	const struct control *c = p->control;
	char path[PATH_MAX] = "", *suffix;

	(void)!readlink("/proc/self/exe", path, sizeof(path) - 1);
	if ((suffix = strstr(path, DELETED)) != NULL)
		*suffix = '\0';
	if (p->notify_path != NULL)
		(void)setenv("NOTIFY_SOCKET", p->notify_path, 1);
	if (!c->failed)
		(void)setenv(RESTART_VARIABLE, c->run_dir, 1);
	(void)setenv(RUN_DIR_VARIABLE, str_or(c->run_dir, ""), 1);
	(void)fd_close_range(STDERR_FILENO + 1, ~0u, true);
	execv(path, c->args);
	fprintf(stderr, "discod: cannot restart %s: %s\n", path,
	    strerror(errno));
}

void
control_finish(struct parent *p)
{
	struct control *c = p->control;

	if (c == NULL)
		return;
	if (c->failed)
		report_failed_start(p);
	if (p->restart)
		execute_again(p);
	membership_clear(&c->change);
	for (int i = 0; i < c->argc; i++)
		free(c->args[i]);
	free(c->args);
	free(c->run_dir);
	free(c->backup);
	free(c);
	p->control = NULL;
}
