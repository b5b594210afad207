/*
 * A registration that lasts as long as a program.  See service_run.h.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "discoctl/cmd/descendants.h"
#include "discoctl/cmd/guard.h"
#include "discoctl/cmd/service_run.h"
#include "discoctl/cmd/signals.h"
#include "discoctl/cmd/subprocess.h"

#define TTL_NS		(15 * NS_PER_S)
#define REMOVAL_NS	(60 * NS_PER_S)	/* the least that agents accept */
#define RENEW_MS	5000
#define RETRY_MS	1000
#define DRAIN_MS	4000	/* for callers that have the address */
#define REQUEST_MS	10000	/* An agent holds a request for 7 s. */
#define STATUS_SIGNAL	128	/* plus the signal's number */

struct run {
	struct ctl		*ctl;
	struct service_def	*def;
	service_send_fn		*send;
	char			**argv;
	const char		*check_id;	/* of the TTL check */
	struct guard_handle	 guard;		/* Its pid is 0 once reaped. */
	sigset_t		 signals;	/* those that this process takes */
	sigset_t		 mask;		/* those that the caller blocks */
	int			 stop;		/* the last SIGINT or SIGTERM */
	uint64_t		 request_end_ms;
	bool			 registered;
	bool			 failing;	/* the last renewal */
};

/* ---- signals ---- */

static void
block_signals(struct run *r)
{
	static const int taken[] = {
		SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2
	};
	sigset_t blocked;

	sigemptyset(&r->signals);
	for (size_t i = 0; i < NELEM(taken); i++)
		sigaddset(&r->signals, taken[i]);
	(void)signal(SIGCHLD, SIG_DFL);
	/* A closed log must not keep this process from deregistering. */
	blocked = r->signals;
	sigaddset(&blocked, SIGPIPE);
	sigprocmask(SIG_BLOCK, &blocked, &r->mask);
}

static void
pass_on(const struct run *r, int sig)
{
	if (r->guard.pid != 0)
		(void)kill(r->guard.pid, sig);
}

/* Handles one signal.  Returns false if none has arrived in time. */
static bool
take_signal(struct run *r, uint64_t wait_ms)
{
	const struct timespec limit = { (time_t)(wait_ms / 1000),
	    (long)(wait_ms % 1000 * NS_PER_MS) };
	siginfo_t info;
	int status, sig = sigtimedwait(&r->signals, &info, &limit);

	if (sig == SIGCHLD)
		(void)descendants_reap(&r->guard.pid, &status);
	else if (sig == -1 || !signal_counts(sig, info.si_code))
		return sig != -1;
	else if (sig == SIGINT || sig == SIGTERM)
		r->stop = sig;
	else
		pass_on(r, sig);
	return true;
}

/* Returns true if the time has passed without a stop or the program's end. */
static bool
pause_for(struct run *r, uint64_t ms)
{
	const uint64_t end = lock_now_ms() + ms;
	uint64_t now;

	while (r->stop == 0 && r->guard.pid != 0 && (now = lock_now_ms()) < end)
		(void)take_signal(r, end - now);
	return r->stop == 0 && r->guard.pid != 0;
}

/* ---- requests ---- */

/* An agent that hangs must not delay the signals. */
static bool
is_abandoned(void *arg)
{
	struct run *r = arg;

	while (take_signal(r, 0))
		continue;
	return r->stop != 0 || lock_now_ms() >= r->request_end_ms;
}

/* Returns the response's status, or 0.  Only with a what does it print errors. */
static long
call(struct run *r, const char *method, const char *start, const char *id,
    const char *what)
{
	char *escaped = escape(id), *ns = namespace_of(r->ctl), *path;
	struct answer response;
	long status;

	xasprintf(&path, "/v1/agent/%s/%s%s", start, escaped, ns);
	r->request_end_ms = lock_now_ms() + REQUEST_MS;
	status = (what != NULL ? request : request_any)(r->ctl, method, path,
	    NULL, what, &response) == 0 ? response.status : 0;
	answer_free(&response);
	free(path);
	free(ns);
	free(escaped);
	return status;
}

static bool
send_definition(struct run *r)
{
	r->request_end_ms = lock_now_ms() + REQUEST_MS;
	if (r->send(r->ctl, r->def) == -1)
		return false;
	fprintf(stderr, "Registered service: %s, with the ID %s\n",
	    r->def->name, r->def->id);
	return r->registered = true;
}

static bool
pass_check(struct run *r, const char *what)
{
	return call(r, "PUT", "check/pass", r->check_id, what) == 200;
}

static bool
is_missing(struct run *r)
{
	return call(r, "GET", "service", r->def->id, NULL) == 404;
}

/* Returns the time until the next attempt.  Only the first error is printed. */
static uint64_t
renew(struct run *r)
{
	bool ok = pass_check(r, NULL);

	/* The agent has lost its data, or this process was suspended. */
	if (!ok && r->stop == 0 && is_missing(r) && !send_definition(r))
		return RENEW_MS;
	if (!ok && r->stop == 0)
		ok = pass_check(r, r->failing ? NULL :
		    "renewing the registration (will retry)");
	r->failing = !ok;
	return ok ? RENEW_MS : RETRY_MS;
}

static void
deregister(struct run *r)
{
	r->registered = call(r, "PUT", "service/deregister", r->def->id,
	    NULL) != 200 && (r->stop != 0 || !is_missing(r));
}

/* ---- the program ---- */

[[noreturn]] static void
exec_program(uint64_t, void *arg)
{
	const struct run *r = arg;

	/* A background job ignores SIGINT only because of the terminal. */
	(void)signal(SIGINT, SIG_DFL);
	sigprocmask(SIG_SETMASK, &r->mask, NULL);
	execvp(r->argv[0], r->argv);
	fprintf(stderr, "Error: cannot run \"%s\": %s\n", r->argv[0],
	    strerror(errno));
	_exit(127);
}

/* Takes the instance out of service, and then passes the signal on. */
static void
drain(struct run *r)
{
	const int sig = r->stop;

	r->stop = 0;
	deregister(r);
	(void)pause_for(r, DRAIN_MS);
	pass_on(r, r->stop != 0 ? r->stop : sig);
	r->stop = 0;
}

/* Returns the program's status from waitpid(), or -1 after an error. */
static int
supervise(struct run *r)
{
	struct guard_result result;

	if (guard_start(&r->guard, GUARD_NO_LOCK, exec_program, r) == -1) {
		fprintf(stderr, "Error: cannot start \"%s\": %s\n", r->argv[0],
		    strerror(errno));
		return -1;
	}
	while (pause_for(r, renew(r)))
		continue;
	if (r->guard.pid != 0)
		drain(r);
	while (r->guard.pid != 0) {
		(void)take_signal(r, RENEW_MS);
		if (r->stop != 0)
			pass_on(r, r->stop);
		r->stop = 0;
	}
	close(r->guard.fd);
	if ((result = guard_finish(&r->guard)).cause == GUARD_EXITED)
		return result.status;
	fprintf(stderr, "The command was ended because the process that "
	    "supervised it has died.\n");
	return -1;
}

/* systemd accepts an end by SIGINT or SIGTERM, but not the same exit status. */
static int
end_by(int sig)
{
	sigset_t set;

	if (sig == SIGINT || sig == SIGTERM) {
		(void)signal(sig, SIG_DFL);
		sigemptyset(&set);
		sigaddset(&set, sig);
		sigprocmask(SIG_UNBLOCK, &set, NULL);
		(void)raise(sig);
	}
	return STATUS_SIGNAL + sig;
}

/* Containers can share an agent, so a process ID alone is not unique. */
static void
complete_definition(struct run *r)
{
	struct service_def *def = r->def;
	struct check_def *check = VEC_ADD(&def->checks);
	struct rng rng;

	if (str_empty(def->id)) {
		rng_seed_os(&rng);
		free(def->id);
		xasprintf(&def->id, "%s-%d-%06x", def->name, (int)getpid(),
		    rng_below(&rng, 1u << 24));
	}
	*check = (struct check_def){ .name = xstrdup("Program is running"),
	    .ttl = TTL_NS, .deregister_critical_service_after = REMOVAL_NS,
	    .h2ping_use_tls = true };
	xasprintf(&check->id, "service:%s:running", def->id);
	r->check_id = check->id;
}

int
service_run(struct ctl *c, struct service_def *def, service_send_fn *send,
    char **argv)
{
	struct run r = { .ctl = c, .def = def, .send = send, .argv = argv };
	int sig, status = subprocess_check(argv[0]);

	if (status != 0)
		return status;
	complete_definition(&r);
	block_signals(&r);
	c->target.abandoned = is_abandoned;
	c->target.arg = &r;
	status = send_definition(&r) && r.stop == 0 ? supervise(&r) : -1;
	sig = status == -1 ? r.stop : WIFSIGNALED(status) ? WTERMSIG(status) : 0;
	r.stop = 0;
	if (r.registered)
		deregister(&r);
	if (r.registered)
		fprintf(stderr, "Warning: cannot deregister %s. The agent removes "
		    "it a minute after its TTL check has failed.\n", def->id);
	c->target.abandoned = NULL;
	c->target.arg = NULL;
	return sig != 0 ? end_by(sig) : status == -1 ? 1 : WEXITSTATUS(status);
}
