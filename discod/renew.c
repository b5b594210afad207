/*
 * Scheduling of certificate renewals and of changes of the security phase.
 *
 * The work (provision/) waits for servers, so it runs in a forked worker, one
 * at a time.  The worker writes files to the data directory; when it exits with
 * status 0, discod refreshes the configuration to use them.
 */
#include <sys/wait.h>

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/pki/secure_phase.h"
#include "discod/children.h"
#include "discod/config/config_int.h"
#include "discod/programs.h"
#include "discod/provision/auto_config.h"
#include "discod/provision/secure.h"
#include "discod/reload.h"
#include "discod/renew.h"

#define DAY_MS		(24 * 3600 * 1000)	/* between warnings of ends */
/* Percent of a certificate's life; hosts that start together renew apart. */
#define RENEW_FROM	45
#define RENEW_SPREAD	15
#define RENEW_AGAIN_MS	60000
/* A host that slept finds out by its clock, and timers have not moved. */
#define LOOK_MS		300000
#define CLOCK_POLL_MS	15000
#define LAPSED_POLL_MS	1000	/* while a certificate is outside its dates */
#define CLOCK_STEP_S	60	/* A larger change means that it was set. */
#define GRACE_MS	2000	/* for the worker when discod stops */
#define GRACE_POLL_MS	10

static bool
is_busy(const struct parent *p)
{
	return p->phase != SUITE_RUNNING || p->renewing != 0;
}

/* Forks the worker.  Returns true in the worker, which must call _exit(). */
static bool
errand_aside(struct parent *p)
{
	pid_t	 pid = fork();

	if (pid == 0) {
		kids_close_carryover(p);
		return true;
	}
	p->renewing = pid == -1 ? 0 : pid;
	return false;
}

void
secure_run_in_worker(struct parent *p, void (*fn)(void *), void *arg)
{
	if (is_busy(p) || !errand_aside(p))
		return;
	fn(arg);
	_exit(1);
}

bool
secure_renewed(struct parent *p, int status)
{
	p->renewing = 0;
	if (status == 0) {
		log_info("keys and certificates have been renewed");
		ev_timer_set(p->expiry, DAY_MS);
	}
	return status == 0;
}

/* ---- a secure cluster ---- */

void
secure_renew(struct parent *p)
{
	static const struct errand	 as_ever;
	struct provision		 pv = programs_provision(p);

	if (!p->cfg.secured ||
	    !secure_cert_is_old(&pv, ev_wall_ns() / NS_PER_S))
		return;
	/* A successful renewal cancels this retry. */
	ev_timer_set(p->expiry, RENEW_AGAIN_MS);
	if (p->renewing == 0 && errand_aside(p))
		_exit(secure_renew_cert(&pv, &as_ever));
}

void
secure_take_roots(struct parent *p, const struct errand *with)
{
	struct provision	 pv = programs_provision(p);

	if (!p->cfg.secured || is_busy(p))
		return;		/* it is told again */
	log_info("CA roots changed; updating the local certificate files");
	if (errand_aside(p))
		_exit(secure_renew_cert(&pv, with));
}

/* Only a start reads the list, so the worker never asks for a refresh. */
void
secure_store_servers(struct parent *p)
{
	struct provision	 pv = programs_provision(p);

	if (p->servers.join.n == 0 || !p->cfg.secured || is_busy(p))
		return;
	if (errand_aside(p)) {
		secure_write_servers(&pv, &p->servers);
		_exit(1);
	}
	schema_clear(&secure_state_schema, &p->servers);
	p->servers = (struct secure_state){ 0 };
	p->storing = p->renewing;
}

/* Returns true if the worker has exited within GRACE_MS. */
static bool
worker_ends_soon(pid_t worker)
{
	for (int ms = 0; ms < GRACE_MS; ms += GRACE_POLL_MS) {
		if (waitpid(worker, NULL, WNOHANG) != 0)
			return true;
		(void)poll(NULL, 0, GRACE_POLL_MS);
	}
	return false;
}

void
secure_finish_worker(struct parent *p)
{
	schema_clear(&secure_state_schema, &p->servers);
	if (p->renewing == 0 || worker_ends_soon(p->renewing))
		return;
	/* A renewal can be repeated, but storing the servers must finish. */
	if (p->renewing != p->storing)
		(void)kill(p->renewing, SIGKILL);
	(void)waitpid(p->renewing, NULL, 0);
}

static void
start_step(struct parent *p, uint64_t order, const char *ahead)
{
	struct provision	 pv = programs_provision(p);

	if (errand_aside(p))
		_exit(secure_take_step(&pv, order, ahead));
}

void
secure_follow(struct parent *p, const char *ahead)
{
	struct provision	 pv = programs_provision(p);
	const char		*why = secure_obstacle(&pv);

	if (why != NULL)
		log_warnx(
		    "secure: cannot follow server %s to its security phase: %s",
		    ahead, why);
	else if (!is_busy(p))
		start_step(p, 0, ahead);
}

const char *
secure_refusal(struct parent *p)
{
	struct provision	 pv = programs_provision(p);
	const char		*why = secure_obstacle(&pv);

	return why != NULL ? why : secure_check_server(&pv);
}

void
secure_order(struct parent *p, uint64_t order)
{
	const char	*why = secure_refusal(p);

	if (why == NULL && (order_step(order) == STEP_OPEN ||
	    order_step(order) > STEP_CLOSED))
		why = "the log names an unknown phase";
	if (why != NULL)
		log_warnx("secure: cannot move to the cluster's security "
		    "phase: %s", why);
	else if (order > p->cfg.order && !is_busy(p))
		start_step(p, order, NULL);
}

/* ---- auto_config ---- */

/* How long the certificate is to be used yet. */
static int64_t
left_ms(const struct kept_cert *c)
{
	int64_t	 from = gotime_ns(&c->from), life = gotime_ns(&c->to) - from;

	return (from + life / 100 * (RENEW_FROM + getpid() % RENEW_SPREAD) -
	    ev_wall_ns()) / NS_PER_MS;
}

static void
on_renewer(void *arg)
{
	struct parent		*p = arg;
	struct provision	 pv = programs_provision(p);
	int64_t			 left = left_ms(p->cfg.kept.cert);
	bool			 ended;

	ended = !kept_is_valid(&p->cfg.kept, ev_wall_ns() / NS_PER_S);
	if (left > 0 && !ended) {
		ev_timer_set(p->renewer, left < LOOK_MS ? (uint64_t)left :
		    LOOK_MS);
		return;
	}
	if (is_busy(p)) {
		ev_timer_set(p->renewer, 1000);
		return;
	}
	ev_timer_set(p->renewer, RENEW_AGAIN_MS);
	if (errand_aside(p))
		_exit(auto_config_renew(&pv, ended));
}

static void
auto_config_follow(struct parent *p)
{
	if (p->cfg.kept.cert == NULL)
		return;
	if (p->renewer == NULL)
		p->renewer = ev_timer_new(p->ev, on_renewer, p);
	else if (!kept_is_valid(&p->cfg.kept, ev_wall_ns() / NS_PER_S)) {
		/* With a wrong clock, the next one would be invalid too. */
		ev_timer_set(p->renewer, RENEW_AGAIN_MS);
		return;
	}
	ev_timer_set(p->renewer, 0);
}

/* ---- expiry ---- */

static void
log_expiring(const struct parent *p, bool past)
{
	struct strs	 lines = { 0 };
	size_t		 i;

	config_expiring(&p->cfg, past, &lines);
	for (i = 0; i < lines.n; i++)
		log_warnx("%s", lines.item[i]);
	strs_clear(&lines);
}

static void
on_expiry_timer(void *arg)
{
	struct parent	*p = arg;

	log_expiring(p, true);
	ev_timer_set(p->expiry, DAY_MS);
	secure_renew(p);
}

static int64_t
clock_base_s(void)
{
	return (ev_wall_ns() - (int64_t)ev_hrtime()) / NS_PER_S;
}

/* Files that did not work together are tried again only after a change. */
static void
take_replacement(struct parent *p)
{
	uint64_t stamp;

	if (p->phase != SUITE_RUNNING || !config_has_replacement(&p->cfg) ||
	    (stamp = config_stamp(&p->cfg)) == p->replacement_stamp)
		return;
	p->replacement_stamp = stamp;
	log_info("the file of an expired certificate has been replaced");
	(void)suite_refresh(p);
}

static void
schedule_clock_poll(struct parent *p)
{
	ev_timer_set(p->clock_poll, config_has_lapsed(&p->cfg) ?
	    LAPSED_POLL_MS : CLOCK_POLL_MS);
}

/* Timers do not notice that the clock is set, but certificates expire by it. */
static void
on_clock_poll(void *arg)
{
	struct parent *p = arg;

	take_replacement(p);
	schedule_clock_poll(p);
	if (is_busy(p) ||
	    llabs(clock_base_s() - p->clock_base_s) < CLOCK_STEP_S)
		return;
	p->clock_base_s = clock_base_s();
	secure_renew(p);
	if (p->renewer != NULL)
		ev_timer_set(p->renewer, 0);
}

void
suite_watch_expiry(struct parent *p)
{
	if (p->expiry == NULL) {
		p->expiry = ev_timer_new(p->ev, on_expiry_timer, p);
		p->clock_poll = ev_timer_new(p->ev, on_clock_poll, p);
		p->clock_base_s = clock_base_s();
		ev_timer_set(p->expiry, DAY_MS);
	}
	/* Frequent reloads must not postpone the poll. */
	if (!ev_timer_pending(p->clock_poll) || config_has_lapsed(&p->cfg))
		schedule_clock_poll(p);
	/* What has expired is among the warnings of the configuration. */
	log_expiring(p, false);
	auto_config_follow(p);
}
