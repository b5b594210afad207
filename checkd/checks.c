/*
 * Checks between their definition and their results: schedule, probe,
 * threshold, report.
 */
#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "common/base/limit.h"
#include "common/model/check_kind.h"
#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/log_output.h"
#include "common/base/util.h"
#include "checkd/checks.h"
#include "checkd/fast.h"
#include "checkd/hurry.h"
#include "checkd/listeners.h"
#include "checkd/netns_ports.h"
#include "checkd/outcome.h"
#include "checkd/schedule.h"
#include "common/net/capacity.h"
#include "common/privsep/condition.h"
#include "common/privsep/log_budget.h"
#include "common/privsep/loop_report.h"
#include "common/proxy/listen_table.h"
#include "common/types/hint.h"

/*
 * Probes at once; those due wait for their turn.  A slot stands for one
 * descriptor, so a probe that dials several addresses at once takes several.
 */
#define PROBES_MIN	256

/*
 * Asides that find nothing new, between two regular runs.  A server such as
 * "nc -l" replaces its listener after each connection, so they would never end.
 */
#define NEEDLESS_MAX	2
/* Each attempt to watch a container with a firewall can add a line to its log. */
#define DECLINED_MAX	3

/* These apply to checks whose status was restored from the disk. */
#define STAGGER_MS	2	/* Many of them can share one listen queue. */
#define RETRY_MIN_MS	1000
#define SETTLE_MS	8000	/* for the agent and its services to start */
#define REPEAT_MAX_MS	30000	/* after a timeout that was ignored */

struct check {
	struct sched_entry	 sched;		/* first: see check_of() */
	RB_ENTRY(check)		 entry;
	struct limit_share	 slot;		/* held during a run */
	struct poll_item	 start;		/* waits for the processor */
	struct poll_item	 result;	/* while catalogd is behind */
	struct checks		*checks;
	struct msg_check	 def;
	struct threshold	 threshold;
	struct probe		*probe;		/* NULL: waits for its time */
	uint64_t		 began_ns;	/* of the last run; 0: none */
	uint64_t		 restored_ms;	/* its first run, if settling */
	uint64_t		 timeout_at_ms;	/* of the last run */
	bool			 early;		/* see timed_out_early() */
	bool			 settling;	/* see retry_restored() */
	struct msg_result	 last;		/* told; id NULL: none yet */
	uint64_t		 nruns, in_row;
	const char		*found;		/* by the last run */
	uint64_t		 found_ns;	/* when that run began */
	int64_t			 latency_ns;
	bool			 seen;
	bool			 dialed;	/* in this run */
	unsigned		 needless;	/* see NEEDLESS_MAX */
	struct fast		 fast;
	struct hurry		 hurry;
	struct listener_watch	*watch;		/* or NULL */
	struct netns_watch	*probed;	/* or NULL */
	unsigned		 declined;	/* such watches, in a row */
};
RB_HEAD(check_tree, check);

struct checks {
	struct ev		*ev;
	struct prober		*prober;
	struct check_tree	 tree;
	size_t			 n;
	struct limit		*slots;		/* of running checks */
	bool			 freed;		/* a slot, since run_due() */
	struct sched		 sched;
	uint64_t		 stagger_ms;	/* next restored check */
	struct ev_timer		*timer;
	checks_result_fn	*fn;
	void			*arg;
	bool			 stopped;
	bool			 fast;		/* enable_fast_checks */
	bool			 hints;		/* extra runs give only those */
	struct listeners	*listeners;	/* or NULL */
	struct netns_ports	*netns_ports;	/* NULL without listeners */
	uint8_t			 reached[(UINT16_MAX + 1) / NBBY];	/* ports */
};

static int
check_cmp(const struct check *a, const struct check *b)
{
	return strcmp(a->def.id, b->def.id);
}
RB_GENERATE_INTERNAL(check_tree, check, entry, check_cmp,
    __attribute__((unused)) static)

static void	 run_due(void *);
static void	 on_dialed(const struct msg_check *, uint16_t, int, bool,
		    void *);
static void	 report_hint(struct check *, enum hint);

static struct check *
check_of(struct sched_entry *e)
{
	return (struct check *)(void *)e;
}

static struct check *
check_find(struct checks *cs, const char *id)
{
	struct check	 key;

	memset(&key, 0, sizeof(key));
	key.def.id = (char *)(uintptr_t)id;
	return RB_FIND(check_tree, &cs->tree, &key);
}

static const char *
owner_of(const struct check *c)
{
	return str_or(c->def.owner, DIAL_NO_OWNER);
}

static void
arm(struct checks *cs)
{
	uint64_t	 due = 0, now = ev_now(cs->ev);
	bool		 retry;

	retry = cs->freed && limit_waiting(cs->slots, NULL) != NULL;
	if (cs->stopped || (!retry && !sched_next(&cs->sched, &due)))
		ev_timer_stop(cs->timer);
	else
		ev_timer_set(cs->timer, due > now ? due - now : 0);
}

static size_t
probes_max(void)
{
	struct rlimit	 r;
	size_t		 by_memory = capacity_for(UINT64_MAX,
			    capacity_memory());

	if (getrlimit(RLIMIT_NOFILE, &r) == -1 || r.rlim_cur / 2 < PROBES_MIN)
		return PROBES_MIN;
	return (r.rlim_cur < by_memory ? (size_t)r.rlim_cur : by_memory) / 2;
}

struct checks *
checks_new(struct ev *ev, struct prober *prober, uint64_t seed,
    checks_result_fn *fn, void *arg)
{
	struct checks	*cs = xcalloc(1, sizeof(*cs));

	cs->ev = ev;
	/* External checks leave descriptors for those of this node. */
	prober->net.slots = cs->slots = prober->net.external ?
	    limit_new(LIMIT_external_checks, probes_max() / 2) :
	    limit_new(LIMIT_network_checks, probes_max());
	prober->net.dialed = on_dialed;
	prober->net.dialed_arg = cs;
	cs->prober = prober;
	cs->fn = fn;
	cs->arg = arg;
	RB_INIT(&cs->tree);
	sched_init(&cs->sched, seed);
	cs->timer = ev_timer_new(ev, run_due, cs);
	return cs;
}

static void
release_slot(struct check *c)
{
	c->probe = NULL;
	limit_release(&c->slot);
	c->checks->freed = true;
}

static void
probe_end(struct check *c)
{
	poller_forget(&c->start);
	if (c->probe != NULL)
		probe_cancel(c->probe);
	release_slot(c);
}

static void
check_free(struct check *c)
{
	struct checks	*cs = c->checks;

	probe_end(c);
	poller_forget(&c->result);
	listeners_unwatch(cs->listeners, &c->watch);
	netns_ports_unwatch(cs->netns_ports, &c->probed);
	condition_clear(CONDITION_SCRIPT_NOT_RUN, c->def.id);
	sched_remove(&cs->sched, &c->sched);
	RB_REMOVE(check_tree, &cs->tree, c);
	cs->n--;
	schema_clear(&msg_check_schema, &c->def);
	schema_clear(&msg_result_schema, &c->last);
	free(c);
}

void
checks_free(struct checks *cs)
{
	struct check	*c, *next;

	if (cs == NULL)
		return;
	RB_FOREACH_SAFE(c, check_tree, &cs->tree, next)
		check_free(c);
	sched_clear(&cs->sched);
	cs->prober->net.slots = NULL;
	cs->prober->net.dialed = NULL;
	listeners_free(cs->listeners);
	netns_ports_free(cs->netns_ports);
	limit_free(cs->slots);
	ev_timer_free(cs->timer);
	free(cs);
}

/* ---- fast checks ---- */

/* Only a port on this host gets a check a hint. */
static bool
takes_asides(const struct check *c)
{
	if (c->last.hint == HINT_DOWN)
		return true;
	return (c->watch != NULL || c->probed != NULL) &&
	    !str_empty(c->last.id) && c->needless < NEEDLESS_MAX;
}

static void
add_extra_run(struct check *c, uint64_t at_ms)
{
	struct checks	*cs = c->checks;

	if (cs->fast)
		sched_advance(&cs->sched, &c->sched, at_ms);
	else if (takes_asides(c))
		sched_aside(&cs->sched, &c->sched, at_ms);
}

static void
on_listener_changed(void *arg)
{
	struct check	*c = arg;
	struct checks	*cs = c->checks;
	uint64_t	 now = ev_now(cs->ev);

	if (!fast_listener_changed(&c->fast, now))
		return;
	if (cs->fast)
		hurry_yield(&c->hurry);
	/* A running check is not scheduled, and gets its extra run afterwards. */
	if (c->sched.slot != 0) {
		add_extra_run(c, now);
		arm(cs);
	}
}

/*
 * A run waits for its timeout if the address has gone with a namespace.  The
 * result of that run replaces this hint.
 */
static void
on_still_closed(void *arg)
{
	struct check	*c = arg;

	if (c->sched.slot == 0 && !c->fast.suspended &&
	    !str_empty(c->def.service_id) && !str_empty(c->last.id) &&
	    !str_equal(c->last.status, critical))
		report_hint(c, HINT_DOWN);
}

static void
on_dialed(const struct msg_check *def, uint16_t port, int fd, bool at_once,
    void *arg)
{
	struct checks	*cs = arg;
	struct check	*c;

	if (fd != -1)
		setbit(cs->reached, port);
	if (!cs->fast && !cs->hints)
		return;
	c = check_find(cs, def->id);
	/* Only a run's first connection counts; a redirect leads elsewhere. */
	if (!c->fast.enabled || c->dialed)
		return;
	c->dialed = true;
	fast_connected(&c->fast, fd == -1, ev_now(cs->ev));
	if (fd == -1 || cs->listeners == NULL)
		return;
	if (listeners_watch(cs->listeners, &c->watch, fd, c))
		netns_ports_unwatch(cs->netns_ports, &c->probed);
	else if (c->declined < DECLINED_MAX)
		c->declined = netns_ports_watch(cs->netns_ports, &c->probed, fd,
		    at_once, c) ? 0 : c->declined + 1;
}

static enum fast_result
fast_result_of(const struct check *c, const char *status, uint64_t now)
{
	if (status == NULL)
		return FAST_WITHHELD;
	if (strcmp(status, critical) != 0)
		return FAST_SUCCEEDED;
	return now >= c->timeout_at_ms ? FAST_TIMED_OUT : FAST_FAILED;
}

/* Returns false if the kernel lacks sock_diag. */
static bool
watch_ports(struct checks *cs)
{
	static const struct netns_ops ops = {
		.changed = on_listener_changed, .still_closed = on_still_closed
	};

	if ((cs->listeners = listeners_new(cs->ev, on_listener_changed)) == NULL)
		return false;
	cs->netns_ports = netns_ports_new(cs->ev, &cs->prober->net.allow, &ops);
	return true;
}

void
checks_enable_fast(struct checks *cs)
{
	cs->fast = true;
	if (!watch_ports(cs))
		log_warn("enable_fast_checks: only regular runs will notice "
		    "a closed port, because NETLINK_SOCK_DIAG is unavailable");
}

void
checks_enable_hints(struct checks *cs)
{
	cs->hints = watch_ports(cs);
}

/* ---- results ---- */

static void
send_result(void *arg)
{
	struct check	*c = arg;

	c->checks->fn(&c->last, c->checks->arg);
}

static void
report_hint(struct check *c, enum hint hint)
{
	if (c->last.hint == hint)
		return;
	c->last.hint = hint;
	outbox_add(c->checks->prober->outbox, &c->result);
}

static void
report(struct check *c, const char *status, const char *output)
{
	struct checks	*cs = c->checks;

	if (!str_empty(c->last.id) && strcmp(c->last.status, status) == 0 &&
	    strcmp(str_or(c->last.output, ""), output) == 0)
		return;
	if (str_empty(c->last.id) || strcmp(c->last.status, status) != 0)
		log_owned(LOG_ACCEPTED, owner_of(c), ev_now(cs->ev), LOG_L_INFO,
		    "check %s: %s%s%.*s", c->def.id, status,
		    *output == '\0' ? "" : LOG_OUTPUT,
		    check_reason_len(output), output);
	str_set(&c->last.id, c->def.id);
	str_set(&c->last.status, status);
	str_set(&c->last.output, output);
	c->last.latency = c->latency_ns;
	c->last.hint = HINT_NONE;
	outbox_add(cs->prober->outbox, &c->result);
}

/* A restart needs to know of a run even if the status stays as it is. */
static void
report_to_restart(struct check *c)
{
	if (c->last.awaited_ms == c->hurry.succeeded)
		return;
	c->last.awaited_ms = c->hurry.succeeded;
	if (!str_empty(c->last.id))
		outbox_add(c->checks->prober->outbox, &c->result);
}

static void
count(struct check *c, const char *status)
{
	bool	 bad = strcmp(status, critical) == 0;

	c->latency_ns = (int64_t)(ev_hrtime() - c->began_ns);
	c->in_row = c->nruns > 0 && bad == (c->found == critical) ?
	    c->in_row + 1 : 1;
	c->found = bad ? critical : strcmp(status, warning) == 0 ? warning :
	    passing;
	c->found_ns = c->began_ns;
	c->nruns++;
}

/*
 * A check that was healthy before a restart can fail because its target is
 * starting, too.  It is retried with backoff instead of after a whole interval.
 * Returns true if it will be.
 */
static bool
retry_restored(struct check *c, const char *status, uint64_t now)
{
	uint64_t	 age = now - c->restored_ms;
	uint64_t	 next = age + (age > RETRY_MIN_MS ? age : RETRY_MIN_MS);

	c->settling = c->settling && age < SETTLE_MS &&
	    (status == NULL || strcmp(status, critical) == 0);
	if (c->settling)
		sched_advance(&c->checks->sched, &c->sched,
		    c->restored_ms + (next < SETTLE_MS ? next : SETTLE_MS));
	return c->settling;
}

/*
 * A TCP port that has accepted no check is down, not overloaded.  The host is
 * not compared, because one listener can have many names and addresses.
 */
static bool
port_is_down(const struct check *c)
{
	struct listen_target	 target;

	return c->def.kind != CHECK_UDP && c->def.kind != CHECK_DNS &&
	    listen_target_parse(&target, c->def.target) &&
	    isclr(c->checks->reached, target.at.port);
}

/*
 * Restored checks start together, and can overload a target that they share.
 * That also affects a regular run which follows closely.  Returns true if such
 * a run has timed out.  Call this before sched_done().
 */
static bool
timed_out_early(const struct check *c, const char *status, uint64_t now)
{
	uint64_t	 age = c->sched.due_ms - c->restored_ms;

	return c->early && age <= SETTLE_MS && age < c->sched.interval_ms &&
	    str_equal(status, critical) && now >= c->timeout_at_ms &&
	    !port_is_down(c);
}

/* Repeats that run once.  The target first gets time to empty its queue. */
static void
repeat_early(struct check *c, uint64_t now)
{
	uint64_t	 span = c->sched.interval_ms;
	uint64_t	 pause = probe_timeout_ms(&c->def);

	if (span > REPEAT_MAX_MS)
		span = REPEAT_MAX_MS;
	if (pause > span / 4)
		pause = span / 4;
	c->early = false;
	sched_repeat(&c->checks->sched, &c->sched, now + pause, now + span);
	log_debug("check %s: timed out just after a restart; repeating it",
	    c->def.id);
}

static void
apply_result(struct check *c, const char *status, const char *output,
    uint64_t now)
{
	struct checks	*cs = c->checks;
	const char	*reached = NULL;
	bool		 repeat = timed_out_early(c, status, now);

	sched_done(&cs->sched, &c->sched, now);
	if (repeat) {
		repeat_early(c, now);
		status = NULL;
	} else if (retry_restored(c, status, now) && c->def.needs_agent)
		status = NULL;
	if (status != NULL) {
		count(c, status);
		reached = threshold_count(&c->threshold, status);
		fast_review_hint(&c->fast,
		    c->last.hint == HINT_DOWN && strcmp(status, critical) != 0);
	}
	if (reached != NULL)
		report(c, reached, output);
	else if (status != NULL)
		log_debug("check %s: %s, but the threshold is not reached yet",
		    c->def.id, status);
	report_hint(c, HINT_NONE);
	c->needless = 0;
	add_extra_run(c,
	    fast_run_ended(&c->fast, fast_result_of(c, status, now), now));
}

/*
 * A warning is not enough for an extra run, which usually precedes the
 * application's start.  Many scripts exit with 1 until then.
 */
static bool
is_success(const struct check *c, const char *status)
{
	if (hurry_is_extra(&c->hurry, &c->sched))
		return str_equal(status, passing);
	return status != NULL && strcmp(status, critical) != 0;
}

static void
on_result(const char *status, const char *output, void *arg)
{
	struct check	*c = arg;
	struct checks	*cs = c->checks;
	uint64_t	 now = ev_now(cs->ev);
	bool		 success = is_success(c, status);
	bool		 ignored;

	release_slot(c);
	ignored = hurry_run_ended(&c->hurry, &cs->sched, &c->sched, success, now);
	/* This comes first, so that no new status carries an earlier success. */
	report_to_restart(c);
	if (!ignored)
		apply_result(c, status, output, now);
	else if (str_equal(status, critical))
		count(c, status);	/* "maint -wait" would accept a warning */
	hurry_schedule(&c->hurry, &cs->sched, &c->sched, now);
	arm(cs);
}

/* An aside is neither counted nor logged.  It only gives a hint. */
static void
on_aside_result(const char *status, const char *output, void *arg)
{
	struct check	*c = arg;
	struct checks	*cs = c->checks;
	uint64_t	 now = ev_now(cs->ev);
	enum hint	 hint;

	(void)output;
	release_slot(c);
	sched_done(&cs->sched, &c->sched, now);
	if (str_equal(c->last.status, critical))
		hint = str_equal(status, passing) ? HINT_UP : HINT_NONE;
	else
		hint = str_equal(status, critical) ? HINT_DOWN : HINT_NONE;
	if (hint == c->last.hint && !str_equal(status, critical))
		c->needless++;
	report_hint(c, hint);
	add_extra_run(c, fast_run_ended(&c->fast, hint == HINT_DOWN ?
	    FAST_HINTED_DOWN : fast_result_of(c, status, now), now));
	hurry_schedule(&c->hurry, &cs->sched, &c->sched, now);
	arm(cs);
}

/* ---- runs ---- */

static void
on_start(void *arg)
{
	struct check	*c = arg;

	/* The margin is for execd and dockd, which have their own timers. */
	c->timeout_at_ms = ev_now(c->checks->ev) +
	    probe_timeout_ms(&c->def) * 19 / 20;
	c->dialed = false;
	fast_run_began(&c->fast);
	if (!c->sched.is_aside) {
		c->began_ns = ev_hrtime();
		hurry_run_began(&c->hurry);
	}
	c->probe = probe_start(c->checks->prober, &c->def,
	    c->sched.is_aside ? on_aside_result : on_result, c);
}

static void
run_due(void *arg)
{
	struct checks		*cs = arg;
	struct sched_entry	*e;
	struct check		*c;

	while ((e = sched_take(&cs->sched, ev_now(cs->ev))) != NULL) {
		c = check_of(e);
		limit_wait(cs->slots, &c->slot, owner_of(c), NULL, 1);
	}
	cs->freed = false;
	while ((c = limit_next(cs->slots, NULL)) != NULL)
		poller_queue_start(cs->prober->net.poller, &c->start);
	arm(cs);
}

/* ---- the set ---- */

/* Equal but for the state as it stands. */
static bool
same_check(const struct msg_check *a, const struct msg_check *b)
{
	struct msg_check	 x = *a, y = *b;

	x.status = y.status = NULL;
	x.counted_from = y.counted_from = NULL;
	x.awaited_ms = y.awaited_ms = 0;
	x.failing = y.failing = false;
	x.unconfirmed = y.unconfirmed = false;
	x.needs_agent = y.needs_agent = false;
	return schema_equal(&msg_check_schema, &x, &y);
}

/* The service may have died with the agent, so the check runs at once. */
static void
confirm_restored(struct checks *cs, struct check *c)
{
	if (cs->stagger_ms < ev_now(cs->ev))
		cs->stagger_ms = ev_now(cs->ev);
	sched_advance(&cs->sched, &c->sched, cs->stagger_ms);
	cs->stagger_ms += STAGGER_MS;
	c->restored_ms = c->sched.due_ms;
	c->early = true;
	c->settling = !str_equal(c->def.status, critical);
}

static void
set_awaited(struct check *c, uint64_t awaited_ms)
{
	struct checks	*cs = c->checks;

	hurry_set(&c->hurry, awaited_ms, ev_now(cs->ev));
	hurry_schedule(&c->hurry, &cs->sched, &c->sched, ev_now(cs->ev));
	arm(cs);
}

static void
check_new(struct checks *cs, struct msg_check *def)
{
	struct check	*c = xcalloc(1, sizeof(*c));

	c->checks = cs;
	c->slot.arg = c;
	c->def = *def;
	memset(def, 0, sizeof(*def));
	c->seen = true;
	poller_item_init(&c->start, owner_of(c), on_start, c);
	poller_item_init(&c->result, owner_of(c), send_result, c);
	c->threshold.need_good = c->def.success_before_passing;
	c->threshold.need_warn = c->def.failures_before_warning;
	c->threshold.need_bad = c->def.failures_before_critical;
	if (!str_empty(c->def.counted_from))
		threshold_resume(&c->threshold, c->def.counted_from);
	RB_INSERT(check_tree, &cs->tree, c);
	cs->n++;
	sched_add(&cs->sched, &c->sched,
	    c->def.interval > NS_PER_MS ?
	    (uint64_t)(c->def.interval / NS_PER_MS) : 1000, c->def.failing,
	    ev_now(cs->ev));
	/* The restart of a node's helper must not move all of its traffic. */
	if (cs->hints && !str_empty(c->def.service_id)) {
		(void)fast_init(&c->fast, &c->def, ev_now(cs->ev));
		c->fast.retrying = false;	/* until its port changes */
	}
	/* A new fast check gets the same early run as a restored one. */
	if ((cs->fast && fast_init(&c->fast, &c->def, ev_now(cs->ev))) ||
	    c->def.unconfirmed)
		confirm_restored(cs, c);
	set_awaited(c, c->def.awaited_ms);
}

void
checks_set(struct checks *cs, struct msg_check *def)
{
	struct check	*c;

	if (cs->stopped || str_empty(def->id))
		return;
	c = check_find(cs, def->id);
	if (c != NULL && same_check(&c->def, def)) {
		c->seen = true;
		set_awaited(c, def->awaited_ms);
		if (!str_empty(c->last.id))
			outbox_add(cs->prober->outbox, &c->result);
		return;
	}
	/* Nothing else would withdraw the hint of the old definition. */
	if (c != NULL && c->last.hint != HINT_NONE) {
		c->last.hint = HINT_NONE;
		send_result(c);
	}
	if (c != NULL)
		check_free(c);
	check_new(cs, def);
}

void
checks_remove(struct checks *cs, const char *id)
{
	struct check	*c;

	if ((c = check_find(cs, id)) != NULL)
		check_free(c);
	arm(cs);
}

void
checks_begin(struct checks *cs)
{
	struct check	*c;

	RB_FOREACH(c, check_tree, &cs->tree)
		c->seen = false;
}

void
checks_end(struct checks *cs)
{
	struct check	*c, *next;

	RB_FOREACH_SAFE(c, check_tree, &cs->tree, next)
		if (!c->seen)
			check_free(c);
	arm(cs);
}

void
checks_stop(struct checks *cs)
{
	struct check	*c;

	cs->stopped = true;
	ev_timer_stop(cs->timer);
	RB_FOREACH(c, check_tree, &cs->tree)
		probe_end(c);
}

static void
run_of(const struct check *c, uint64_t now, struct check_run *r)
{
	r->id = xstrdup(c->def.id);
	r->running = c->probe != NULL && !c->sched.is_aside;
	r->runs = c->nruns;
	r->found = xstrdup(c->found);
	r->in_row = c->in_row;
	r->latency = c->latency_ns;
	if (c->nruns > 0)
		r->result_age = (int64_t)(ev_hrtime() - c->found_ns);
	if (c->began_ns != 0)
		r->ago = (int64_t)(ev_hrtime() - c->began_ns);
	if (!r->running && c->sched.due_ms > now)
		r->next = (int64_t)(c->sched.due_ms - now) * NS_PER_MS;
}

void
checks_runs(struct checks *cs, const char *id, struct msg_check_runs *m)
{
	struct check	*c;

	memset(m, 0, sizeof(*m));
	m->runs.set = true;
	if (str_empty(id)) {
		RB_FOREACH(c, check_tree, &cs->tree)
			run_of(c, ev_now(cs->ev), VEC_ADD(&m->runs));
		return;
	}
	m->only = xstrdup(id);
	if ((c = check_find(cs, id)) != NULL)
		run_of(c, ev_now(cs->ev), VEC_ADD(&m->runs));
}

size_t
checks_count(const struct checks *cs)
{
	return cs->n;
}

void
checks_report(const struct checks *cs, struct loop_report *report)
{
	loop_report_shared(report, cs->slots);
}
