/*
 * Alias checks of this node's own checks.  See alias.h.
 *
 * One change can affect many aliases, and each reads many checks, so their work
 * has a limit.  An alias that the limit refuses keeps its state and leaves
 * the index until its turn comes.  Further changes then cost nothing for it.
 */
#include <stdlib.h>
#include <string.h>
#include <bsd/sys/queue.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/alias.h"
#include "catalogd/agent/registry/alias_index.h"
#include "catalogd/agent/registry/check_state.h"
#include "common/base/limit.h"
#include "common/types/errors.h"
#include "common/types/names.h"

#define QUOTED_MAX	8192	/* bytes of output, which grows along a chain */

/* The unit of work is one check that an alias reads. */
#define WORK_PER_ALIAS	50	/* to store and sync its own state */
#define WORK_PER_S	250000
/* The reserve for small owners, a seventh, exceeds a node's quota of checks. */
#define WORK_BURST	1000000
#define RESUME_MS	250

#define UNCONFIRMED	"The output is withheld until a server confirms the " \
			"token of this check."

/* ---- the verdict ---- */

void
alias_begin(struct alias_sum *s, const char *service)
{
	*s = (struct alias_sum){ .service = str_or(service, ""),
	    .status = HEALTH_PASSING };
}

static int
badness(const char *status)
{
	return strcmp(status, HEALTH_CRITICAL) == 0 ? 2 :
	    strcmp(status, HEALTH_WARNING) == 0;
}

/* As in Consul, the first critical check wins, or else the last warning. */
bool
alias_prefers(const char *status, const char *so_far)
{
	return badness(str_or(status, "")) > 0 &&
	    badness(str_or(so_far, "")) < 2;
}

void
alias_add(struct alias_sum *s, const struct health_check *c)
{
	s->found |= !str_empty(c->service_id);
	s->any = true;
	if (!alias_prefers(c->status, s->status))
		return;
	s->status = badness(c->status) == 2 ? HEALTH_CRITICAL : HEALTH_WARNING;
	s->name = str_or(c->name, "");
	s->output = str_or(c->output, "");
}

void
alias_end(struct alias_sum *s, bool exists, const char *node)
{
	if (*s->service != '\0' && !s->found && !exists) {
		xasprintf(&s->text,
		    "Service %s could not be found on node %s", s->service,
		    node);
		s->status = HEALTH_CRITICAL;
	} else if (s->name != NULL)
		xasprintf(&s->text, "Aliased check \"%s\" failing: %.*s",
		    s->name, QUOTED_MAX, s->output);
	else
		s->text = xstrdup(s->any ? "All checks passing." :
		    "No checks found.");
}

/* ---- evaluation ---- */

/* What one of them shows, while all are looked at. */
struct own_alias {
	struct local_check	*check;
	const char		*status;
	char			*text;		/* NULL: not yet looked at */
	STAILQ_ENTRY(own_alias)	 entry;
	bool			 queued;
};
STAILQ_HEAD(own_alias_queue, own_alias);

/* Updates the permissions of an alias.  Returns true if they have changed. */
static bool
resolve_token(struct agent *a, struct local_check *c)
{
	enum rights_found	 token = RIGHTS_KNOWN;
	const struct acl	*acl = NULL;

	if (c->source != AGENT_FILE && a->ops.token != NULL)
		token = a->ops.token(str_or(c->token, ""), &acl, a->ops.arg);
	if (token != RIGHTS_KNOWN)
		acl = NULL;
	if (token == c->alias_token && acl == c->alias_acl)
		return false;
	acl_drop(c->alias_acl);
	c->alias_acl = acl == NULL ? NULL : acl_hold(acl);
	c->alias_token = token;
	return true;
}

/*
 * Returns false if the alias must keep its state until its token is resolved.
 * After a restart it follows the status meanwhile, so that a healthy instance
 * stays in service even if no server can be reached.
 */
static bool
own_alias_init(struct agent *a, struct local_check *c, struct own_alias *al)
{
	*al = (struct own_alias){ .check = c, .status = HEALTH_PASSING };
	(void)resolve_token(a, c);
	if (c->alias_token == RIGHTS_ASKING)
		return c->restored;
	c->restored = false;
	return true;
}

/*
 * Returns true if c was registered with a proxy for that service.  Its token
 * then had service:write for it.
 */
static bool
is_sidecar_of(struct agent *a, const struct local_check *c, const char *service)
{
	const struct local_service *s;

	s = agent_service_find(a, c->chk.service_id);
	return s != NULL && !str_empty(service) &&
	    strcmp(str_or(s->svc.kind, ""), "connect-proxy") == 0 &&
	    strcmp(str_or(s->token, ""), str_or(c->token, "")) == 0 &&
	    strcmp(str_or(s->svc.proxy.destination_service_name, ""),
	    service) == 0;
}

/*
 * Returns true if the alias may see the checks of a service, or those of the
 * node if service is empty.  A sidecar outlives its token as its parent does.
 */
static bool
own_alias_sees(struct agent *a, const struct own_alias *al, const char *service)
{
	const struct acl	*acl = al->check->alias_acl;

	if (al->check->alias_token == RIGHTS_REFUSED)
		return is_sidecar_of(a, al->check, service);
	if (acl == NULL)
		return true;
	return str_empty(service) ?
	    acl_allows(acl, ACL_NODE, MAY_READ, a->conf.node_name) :
	    acl_allows(acl, ACL_SERVICE, MAY_READ, service);
}

/* Finishes a sum.  A hidden service gives the same result as a missing one. */
static void
own_alias_end(struct agent *a, const struct own_alias *al, struct alias_sum *s)
{
	const struct local_service *target = agent_service_find(a, s->service);
	bool visible;

	if (*s->service == '\0')
		visible = own_alias_sees(a, al, "");
	else
		visible = target != NULL && !agent_service_withheld(target) &&
		    own_alias_sees(a, al, target->svc.service);
	alias_end(s, visible, a->conf.node_name);
	if (al->check->alias_token == RIGHTS_ASKING)
		str_set(&s->text, UNCONFIRMED);
	else if (!visible && al->check->alias_token == RIGHTS_REFUSED)
		str_set(&s->text, ALIAS_FAILURE ERR_ACL_NOT_FOUND);
	else if (!visible && *s->service == '\0')
		str_set(&s->text, ALIAS_FAILURE ERR_PERMISSION_DENIED);
	if (!visible)
		s->status = HEALTH_CRITICAL;
}

/* Adds a check to the sum, unless it is the alias itself or hidden from it. */
static void
own_alias_add(struct agent *a, const struct own_alias *al, struct alias_sum *s,
    const struct local_check *c)
{
	struct health_check	shown = c->chk;

	if (c == al->check || agent_check_withheld(c) ||
	    !own_alias_sees(a, al, c->chk.service_name))
		return;
	if (c->evaluation != NULL) {
		shown.status = (char *)(uintptr_t)c->evaluation->status;
		shown.output = c->evaluation->text;
	}
	alias_add(s, &shown);
}

/*
 * Sums the checks of the node and the service in the order of their IDs.
 * Returns true if the alias got worse.
 */
static bool
own_alias_look(struct agent *a, struct own_alias *al)
{
	struct local_check	*node = agent_live_check_of(a, "", NULL);
	struct local_check	*svc = NULL;
	struct alias_sum	 s;

	alias_begin(&s, alias_target(al->check));
	if (*s.service != '\0')
		svc = agent_live_check_of(a, s.service, NULL);
	while (node != NULL || svc != NULL) {
		if (svc == NULL ||
		    (node != NULL && local_check_cmp(node, svc) < 0)) {
			own_alias_add(a, al, &s, node);
			node = agent_live_check_of(a, "", node);
		} else {
			own_alias_add(a, al, &s, svc);
			svc = agent_live_check_of(a, s.service, svc);
		}
	}
	own_alias_end(a, al, &s);
	if (al->text != NULL && badness(s.status) <= badness(al->status)) {
		free(s.text);
		return false;
	}
	free(al->text);
	al->status = s.status;
	al->text = s.text;
	return badness(s.status) > 0;
}

static int
own_alias_cmp(const void *x, const void *y)
{
	const struct own_alias	*a = x, *b = y;

	return local_check_cmp(a->check, b->check);
}

/* Queues an alias that has not become this bad yet.  Accepts NULL. */
static void
enqueue(struct own_alias_queue *queue, struct own_alias *al, int bad)
{
	if (al == NULL || al->queued || badness(al->status) >= bad)
		return;
	al->queued = true;
	STAILQ_INSERT_TAIL(queue, al, entry);
}

/* Queues the aliases that show one which has become worse. */
static void
pass_on(struct agent *a, struct own_alias_queue *queue,
    const struct own_alias *al)
{
	const char		*id = al->check->chk.service_id;
	int			 bad = badness(al->status);
	struct local_check	*c;

	if (str_empty(id)) {
		RB_FOREACH(c, alias_targets, &a->aliases->targets)
			enqueue(queue, c->evaluation, bad);
		return;
	}
	for (c = alias_to_visit(a, id, 1 + bad); c != NULL; c = alias_next(c))
		enqueue(queue, c->evaluation, bad);
}

/*
 * An alias may be of another, or of one that is of it.  So all begin as passing
 * and are looked at until none gets worse: two that show each other are no
 * worse than what else they see, and recover with it.
 */
static void
evaluate(struct agent *a, struct own_alias *all, size_t n, uint64_t now)
{
	struct own_alias_queue	 queue = STAILQ_HEAD_INITIALIZER(queue);
	struct own_alias	*al;
	size_t			 i;

	qsort(all, n, sizeof(*all), own_alias_cmp);
	for (i = 0; i < n; i++) {
		all[i].check->evaluation = &all[i];
		enqueue(&queue, &all[i], 1);
	}
	while ((al = STAILQ_FIRST(&queue)) != NULL) {
		STAILQ_REMOVE_HEAD(&queue, entry);
		al->queued = false;
		if (own_alias_look(a, al))
			pass_on(a, &queue, al);
	}
	for (i = 0; i < n; i++) {
		all[i].check->evaluation = NULL;
		agent_set_state(a, all[i].check, all[i].status, all[i].text,
		    now);
		free(all[i].text);
	}
}

/* ---- the limit ---- */

void
alias_init(struct agent *a)
{
	a->aliases = xcalloc(1, sizeof(*a->aliases));
	TAILQ_INIT(&a->aliases->stale);
	a->aliases->deferred = limit_turns_new(LIMIT_alias_checks);
	a->aliases->work = limit_new(LIMIT_alias_checks, 0);
	limit_set_rate(a->aliases->work, WORK_PER_S, WORK_BURST, 0);
}

void
alias_clear(struct agent *a)
{
	fair_queue_free(a->aliases->deferred);
	limit_free(a->aliases->work);
	strs_clear(&a->aliases->remote_changes);
	free(a->aliases);
}

static uint64_t
count_checks(struct agent *a, const char *service_id)
{
	struct local_check	*c = NULL;
	uint64_t		 n = 0;

	while ((c = agent_live_check_of(a, service_id, c)) != NULL)
		n++;
	return n;
}

/* Charges an account for one evaluation of an alias, or returns false. */
static bool
charge(struct agent *a, const char *account, const struct local_check *c,
    uint64_t now)
{
	uint64_t	work = WORK_PER_ALIAS;

	if (fair_queue_has(a->aliases->deferred, account) ||
	    !limit_take_call(a->aliases->work, account, now))
		return false;
	work += count_checks(a, "");
	if (*alias_target(c) != '\0')
		work += count_checks(a, alias_target(c));
	limit_add_calls(a->aliases->work, account, work);
	return true;
}

/*
 * Makes the deferred aliases of an owner stale again once its work no longer
 * counts.  It then has a whole burst, which a cycle needs in order to recover.
 */
static void
resume_deferred(struct agent *a, uint64_t now)
{
	struct fair_item	*item, *end;
	struct local_check	*c;
	struct owner_name	 o;

	limit_refill(a->aliases->work, now);
	for (item = fair_queue_first(a->aliases->deferred); item != NULL;
	    item = end) {
		end = fair_queue_next_client(item);
		c = item->arg;
		if (limit_used_by(a->aliases->work, agent_account(&o, c->owner),
		    NULL) > 0)
			continue;
		while (item != end) {
			c = item->arg;
			item = fair_queue_next(item);
			alias_set_indexed(a, c, true);
		}
	}
	a->aliases->resume_at = now + RESUME_MS;
}

/*
 * Charges or defers each stale alias.  One that is charged makes those stale
 * that show it, so the list grows at its end.  Returns how many remain in it.
 */
static size_t
admit_stale(struct agent *a, uint64_t now)
{
	struct local_check	*c, *next;
	struct owner_name	 o;
	const char		*account;
	size_t			 n = 0;

	for (c = TAILQ_FIRST(&a->aliases->stale); c != NULL; c = next) {
		account = agent_account(&o, c->owner);
		if (charge(a, account, c, now)) {
			alias_service_changed(a, c->chk.service_id);
			next = TAILQ_NEXT(c, stale_entry);
			n++;
			continue;
		}
		next = TAILQ_NEXT(c, stale_entry);
		alias_set_indexed(a, c, false);
		fair_queue_add(a->aliases->deferred, &c->alias_turn, account,
		    c);
	}
	return n;
}

void
alias_update_stale(struct agent *a, uint64_t now)
{
	struct own_alias	*all;
	struct local_check	*c;
	size_t			 n = 0, nstale;

	if (now >= a->aliases->resume_at)
		resume_deferred(a, now);
	if ((nstale = admit_stale(a, now)) > 0) {
		all = xcalloc(nstale, sizeof(*all));
		TAILQ_FOREACH(c, &a->aliases->stale, stale_entry)
			n += own_alias_init(a, c, &all[n]);
		evaluate(a, all, n, now);
		free(all);
	}
	/* The new states can only have marked aliases that were evaluated. */
	while ((c = TAILQ_FIRST(&a->aliases->stale)) != NULL)
		alias_set_stale(a, c, false);
	a->aliases->all_stale = false;
	if (fair_queue_length(a->aliases->deferred) > 0)
		agent_wake_by(a, a->aliases->resume_at);
}

void
agent_aliases(struct agent *a, uint64_t now)
{
	struct local_check	*c;

	RB_FOREACH(c, alias_targets, &a->aliases->targets)
		if (resolve_token(a, c))
			alias_set_stale(a, c, true);
	alias_update_stale(a, now);
}
