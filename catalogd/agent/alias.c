/*
 * Alias checks.  See alias.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <bsd/sys/queue.h>

#include "catalogd/agent/agent_int.h"
#include "catalogd/agent/alias.h"
#include "common/base/duration.h"
#include "common/model/query_loop.h"
#include "common/types/errors.h"
#include "common/types/names.h"

#define ANSWER_MS	60000	/* beyond the wait time */
#define QUOTED_MAX	8192	/* bytes of output, which grows along a chain */
/* Each alias reads all checks of its service, so a token's work is bounded. */
#define ALIASED_MAX	128

#define FAILURE		"Failure checking aliased node or service: "
#define UNCONFIRMED	"The output is withheld until a server confirms the " \
			"token of this check."

/* ---- the verdict ---- */

void
alias_begin(struct alias_sum *s, const char *service)
{
	*s = (struct alias_sum){ .service = str_or(service, ""),
	    .status = HEALTH_PASSING };
}

static bool
alias_covers(const struct alias_sum *s, const struct health_check *c)
{
	return str_empty(c->service_id) ||
	    strcmp(c->service_id, s->service) == 0;
}

void
alias_add(struct alias_sum *s, const struct health_check *c)
{
	const char	*id = str_or(c->service_id, "");
	const char	*status = str_or(c->status, "");

	if (!alias_covers(s, c))
		return;
	s->found |= *id != '\0';
	s->any = true;
	if (strcmp(s->status, HEALTH_CRITICAL) == 0)
		return;
	if (strcmp(status, HEALTH_CRITICAL) == 0)
		s->status = HEALTH_CRITICAL;
	else if (strcmp(status, HEALTH_WARNING) == 0)
		s->status = HEALTH_WARNING;
	else
		return;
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

bool
alias_is_remote(const struct agent *a, const struct local_check *c)
{
	return c->kind == CHECK_ALIAS && !str_empty(c->def.alias_node) &&
	    strcasecmp(c->def.alias_node, a->conf.node_name) != 0;
}

/* ---- this node's ---- */

static const char *
target_of(const struct local_check *c)
{
	return str_or(c->def.alias_service, "");
}

static int
target_cmp(const struct local_check *a, const struct local_check *b)
{
	int	c = strcmp(target_of(a), target_of(b));

	return c != 0 ? c : local_check_cmp(a, b);
}
RB_GENERATE_INTERNAL(alias_targets, local_check, by_target, target_cmp,
    static __attribute__((unused)))

static void
set_stale(struct agent *a, struct local_check *c, bool stale)
{
	if (stale && !c->alias_stale)
		TAILQ_INSERT_TAIL(&a->stale_aliases, c, stale_entry);
	else if (!stale && c->alias_stale)
		TAILQ_REMOVE(&a->stale_aliases, c, stale_entry);
	c->alias_stale = stale;
	if (!stale)
		c->alias_visits = 0;
}

void
alias_start(struct agent *a, struct local_check *c)
{
	if (alias_is_remote(a, c))
		strs_add(&a->remote_changes, c->chk.check_id);
	else if (c->kind == CHECK_ALIAS) {
		RB_INSERT(alias_targets, &a->own_aliases, c);
		c->alias_indexed = true;
		set_stale(a, c, true);
	}
}

void
alias_stop(struct agent *a, struct local_check *c)
{
	if (c->alias_indexed) {
		RB_REMOVE(alias_targets, &a->own_aliases, c);
		c->alias_indexed = false;
		set_stale(a, c, false);
	} else if (alias_is_remote(a, c))
		strs_add(&a->remote_changes, c->chk.check_id);
}

/* Returns the alias of the same service that follows c, or NULL. */
static struct local_check *
next_alias(struct local_check *c)
{
	struct local_check	*next = RB_NEXT(alias_targets, NULL, c);

	return next != NULL && strcmp(target_of(next), target_of(c)) == 0 ?
	    next : NULL;
}

/*
 * Returns the first alias of a service, or NULL.  Between two updates, the
 * aliases of a service are visited only once at each level: at 1 to mark them,
 * and at 1 + badness() to pass a failure on.
 */
static struct local_check *
first_to_visit(struct agent *a, const char *service_id, int level)
{
	char			 first[] = "";
	struct local_check	*c, key = {
		.chk.check_id = first,
		.def.alias_service = (char *)(uintptr_t)service_id
	};

	c = RB_NFIND(alias_targets, &a->own_aliases, &key);
	if (c == NULL || strcmp(target_of(c), service_id) != 0 ||
	    c->alias_visits >= level)
		return NULL;
	c->alias_visits = level;
	return c;
}

void
alias_service_changed(struct agent *a, const char *service_id)
{
	struct local_check	*c;

	/* Every alias shows the checks of the node. */
	a->all_aliases_stale |= str_empty(service_id);
	if (a->all_aliases_stale)
		return;
	for (c = first_to_visit(a, service_id, 1); c != NULL; c = next_alias(c))
		set_stale(a, c, true);
}

void
alias_check_changed(struct agent *a, struct local_check *c)
{
	if (c->alias_indexed)
		set_stale(a, c, true);
	alias_service_changed(a, c->chk.service_id);
}

/* What one of them shows, while all are looked at. */
struct own_alias {
	struct local_check	*check;
	const char		*status;
	char			*text;		/* NULL: not yet looked at */
	enum rights_found	 token;
	const struct acl	*acl;		/* held; NULL: no restriction */
	STAILQ_ENTRY(own_alias)	 entry;
	bool			 queued;
};
STAILQ_HEAD(own_alias_queue, own_alias);

/*
 * Returns false if the alias must keep its state until its token is resolved.
 * After a restart it follows the status meanwhile, so that a healthy instance
 * stays in service even if no server can be reached.
 */
static bool
own_alias_init(struct agent *a, struct local_check *c, struct own_alias *al)
{
	const struct acl	*acl = NULL;

	*al = (struct own_alias){ .check = c, .status = HEALTH_PASSING,
	    .token = RIGHTS_KNOWN };
	if (c->source == AGENT_FILE || a->ops.token == NULL)
		return true;
	al->token = a->ops.token(str_or(c->token, ""), &acl, a->ops.arg);
	if (al->token == RIGHTS_ASKING)
		return c->restored;
	c->restored = false;
	if (al->token == RIGHTS_KNOWN)
		al->acl = acl_hold(acl);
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
	if (al->token == RIGHTS_REFUSED)
		return is_sidecar_of(a, al->check, service);
	if (al->acl == NULL)
		return true;
	return str_empty(service) ?
	    acl_allows(al->acl, ACL_NODE, MAY_READ, a->conf.node_name) :
	    acl_allows(al->acl, ACL_SERVICE, MAY_READ, service);
}

/* Finishes a sum.  A hidden service gives the same result as a missing one. */
static void
own_alias_end(struct agent *a, const struct own_alias *al, struct alias_sum *s,
    bool too_many)
{
	const struct local_service *target = agent_service_find(a, s->service);
	bool visible;

	if (*s->service == '\0')
		visible = own_alias_sees(a, al, "");
	else
		visible = target != NULL && !agent_service_withheld(target) &&
		    own_alias_sees(a, al, target->svc.service);
	alias_end(s, visible, a->conf.node_name);
	if (al->token == RIGHTS_ASKING)
		str_set(&s->text, UNCONFIRMED);
	else if (!visible && al->token == RIGHTS_REFUSED)
		str_set(&s->text, FAILURE ERR_ACL_NOT_FOUND);
	else if (!visible && *s->service == '\0')
		str_set(&s->text, FAILURE ERR_PERMISSION_DENIED);
	else if (visible && too_many)
		str_set(&s->text, FAILURE "the service has too many checks for "
		    "an alias from the API; define the alias in a file");
	if (!visible || too_many)
		s->status = HEALTH_CRITICAL;
}

static int
badness(const char *status)
{
	return strcmp(status, HEALTH_CRITICAL) == 0 ? 2 :
	    strcmp(status, HEALTH_WARNING) == 0;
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
	size_t			 n = 0, max = SIZE_MAX;

	if (a->cat.acl.enabled && (al->token != RIGHTS_KNOWN ||
	    (al->acl != NULL && !acl_is_manager(al->acl))))
		max = ALIASED_MAX;
	alias_begin(&s, target_of(al->check));
	if (*s.service != '\0')
		svc = agent_live_check_of(a, s.service, NULL);
	while ((node != NULL || svc != NULL) && n <= max) {
		if (svc == NULL ||
		    (node != NULL && local_check_cmp(node, svc) < 0)) {
			own_alias_add(a, al, &s, node);
			node = agent_live_check_of(a, "", node);
		} else {
			n++;
			own_alias_add(a, al, &s, svc);
			svc = agent_live_check_of(a, s.service, svc);
		}
	}
	own_alias_end(a, al, &s, n > max);
	if (al->text != NULL && badness(s.status) <= badness(al->status)) {
		free(s.text);
		return false;
	}
	free(al->text);
	al->status = s.status;
	al->text = s.text;
	return badness(s.status) > 0;
}

/* Also marks the aliases that show a stale one.  Returns the number of all. */
static size_t
spread_stale(struct agent *a)
{
	struct local_check	*c;
	size_t			 n = 0;

	/* The list grows at its end during this loop. */
	TAILQ_FOREACH(c, &a->stale_aliases, stale_entry)
		alias_service_changed(a, c->chk.service_id);
	if (a->all_aliases_stale)
		RB_FOREACH(c, alias_targets, &a->own_aliases)
			set_stale(a, c, true);
	TAILQ_FOREACH(c, &a->stale_aliases, stale_entry)
		n++;
	return n;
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
		RB_FOREACH(c, alias_targets, &a->own_aliases)
			enqueue(queue, c->evaluation, bad);
		return;
	}
	for (c = first_to_visit(a, id, 1 + bad); c != NULL; c = next_alias(c))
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
		acl_drop(all[i].acl);
	}
}

void
alias_update_stale(struct agent *a, uint64_t now)
{
	struct own_alias	*all;
	struct local_check	*c;
	size_t			 n = 0, nstale = spread_stale(a);

	if (nstale > 0) {
		all = xcalloc(nstale, sizeof(*all));
		TAILQ_FOREACH(c, &a->stale_aliases, stale_entry)
			n += own_alias_init(a, c, &all[n]);
		evaluate(a, all, n, now);
		free(all);
	}
	/* The new states can only have marked aliases that were evaluated. */
	while ((c = TAILQ_FIRST(&a->stale_aliases)) != NULL)
		set_stale(a, c, false);
	a->all_aliases_stale = false;
}

void
agent_aliases(struct agent *a, uint64_t now)
{
	a->all_aliases_stale = true;
	alias_update_stale(a, now);
}

/* ---- another node's ---- */

/* The gap is long, because the node's checks may be many and change often. */
static const struct query_pace pace = { 1000, 2000, 15000, true };

struct alias {
	RB_ENTRY(alias)		 entry, by_time;
	struct aliases		*as;
	char			*check_id, *node, *service, *token;
	void			*call;
	struct query_loop	 loop;
	struct query_meta	 meta;		/* of `checks`; no strings */
	uint64_t		 at;
	bool			 idle;		/* it waits until `at` */
	bool			 told;		/* its check has a verdict */
	bool			 failing;	/* its check shows an error */
	struct health_check_vec	 checks;	/* while services are asked */
};

struct aliases {
	struct agent		*agent;
	struct alias_ops	 ops;
	RB_HEAD(alias_ids, alias) all;
	RB_HEAD(alias_times, alias) idle;
};

static int
id_cmp(const struct alias *a, const struct alias *b)
{
	return strcmp(a->check_id, b->check_id);
}
RB_GENERATE_INTERNAL(alias_ids, alias, entry, id_cmp,
    static __attribute__((unused)))

static int
time_cmp(const struct alias *a, const struct alias *b)
{
	if (a->at != b->at)
		return a->at < b->at ? -1 : 1;
	return id_cmp(a, b);
}
RB_GENERATE_INTERNAL(alias_times, alias, by_time, time_cmp,
    static __attribute__((unused)))

/* Schedules the next query of an alias that has no call open. */
static void
idle_until(struct alias *al, uint64_t at)
{
	al->at = at;
	al->idle = true;
	RB_INSERT(alias_times, &al->as->idle, al);
}

static void
idle_end(struct alias *al)
{
	if (al->idle)
		RB_REMOVE(alias_times, &al->as->idle, al);
	al->idle = false;
}

struct aliases *
aliases_new(struct agent *a, const struct alias_ops *ops)
{
	struct aliases	*as = xcalloc(1, sizeof(*as));

	as->agent = a;
	as->ops = *ops;
	RB_INIT(&as->all);
	RB_INIT(&as->idle);
	return as;
}

static void
checks_clear(struct health_check_vec *v)
{
	size_t	 i;

	for (i = 0; i < v->n; i++)
		schema_clear(&health_check_schema, &v->item[i]);
	free(v->item);
	memset(v, 0, sizeof(*v));
}

static void
alias_free(struct alias *al)
{
	RB_REMOVE(alias_ids, &al->as->all, al);
	idle_end(al);
	if (al->call != NULL)
		al->as->ops.cancel(al->call, al->as->ops.route);
	checks_clear(&al->checks);
	free(al->check_id);
	free(al->node);
	free(al->service);
	free(al->token);
	free(al);
}

void
aliases_free(struct aliases *as)
{
	struct alias	*al;

	if (as == NULL)
		return;
	while ((al = RB_ROOT(&as->all)) != NULL)
		alias_free(al);
	free(as);
}

static uint64_t
alias_now(struct alias *al)
{
	return al->as->ops.now(al->as->ops.arg);
}

/* Ends a round, and schedules the next one. */
static void
alias_rest(struct alias *al)
{
	checks_clear(&al->checks);
	idle_until(al, alias_now(al) +
	    query_loop_delay_ms(&al->loop, &al->as->agent->rng));
	al->as->ops.changed(al->as->ops.arg);
}

static void
alias_failed(struct alias *al, const char *error)
{
	char	*text;

	query_loop_failed(&al->loop);
	alias_rest(al);
	/* Once is a server, or a daemon of ours, that was started again. */
	if (al->loop.failures < 2)
		return;
	al->failing = true;
	xasprintf(&text, FAILURE "%s", error);
	agent_alias_set(al->as->agent, al->check_id, HEALTH_CRITICAL, text,
	    alias_now(al));
	free(text);
}

static void
alias_verdict(struct alias *al, bool exists)
{
	struct alias_sum	 s;
	enum query_verdict	 verdict;
	size_t			 i;

	verdict = QUERY_LOOP_ACCEPT(&al->loop, &al->meta);
	/* An error has replaced the newer result, so this one is the best. */
	if (verdict == QUERY_DROP || (verdict == QUERY_KEEP && !al->failing)) {
		alias_rest(al);
		return;
	}
	alias_begin(&s, al->service);
	for (i = 0; i < al->checks.n; i++)
		alias_add(&s, &al->checks.item[i]);
	alias_end(&s, exists, al->node);
	agent_alias_set(al->as->agent, al->check_id, s.status, s.text,
	    alias_now(al));
	al->told = true;
	al->failing = false;
	free(s.text);
	alias_rest(al);
}

static bool
has_service_check(const struct alias *al)
{
	size_t	 i;

	for (i = 0; i < al->checks.n; i++)
		if (strcmp(str_or(al->checks.item[i].service_id, ""),
		    al->service) == 0)
			return true;
	return false;
}

static void ask(struct alias *, const char *, bool, call_fn *);

/* A service may be there without a check of its own. */
static void
on_services(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct indexed_node_services	 a;
	struct alias			*al = arg;
	const char			*why = error;
	bool				 exists = false;
	size_t				 i;

	al->call = NULL;
	if (status != CALL_OK || schema_decode_all(
	    &indexed_node_services_schema, p, len, &a, &why) == -1) {
		alias_failed(al, str_or(why, "no response"));
		return;
	}
	for (i = 0; a.node_services != NULL &&
	    i < a.node_services->services.n; i++)
		if (strcmp(a.node_services->services.item[i].key,
		    al->service) == 0)
			exists = true;
	schema_clear(&indexed_node_services_schema, &a);
	alias_verdict(al, exists);
}

static void
on_checks(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct indexed_health_checks	 a;
	struct alias			*al = arg;
	struct health_check		*kept;
	struct alias_sum		 sum;
	const char			*why = error;

	al->call = NULL;
	if (status != CALL_OK || schema_decode_all(
	    &indexed_health_checks_schema, p, len, &a, &why) == -1) {
		alias_failed(al, str_or(why, "no response"));
		return;
	}
	al->meta.index = a.index;
	al->meta.history_id = a.history_id;
	al->meta.acl_version = a.acl_version;
	al->meta.known_leader = a.known_leader;
	checks_clear(&al->checks);
	/* Other services' checks are not kept, because each alias has a copy. */
	alias_begin(&sum, al->service);
	for (size_t i = 0; i < a.checks.n; i++)
		if (alias_covers(&sum, &a.checks.item[i])) {
			kept = VEC_ADD(&al->checks);
			*kept = a.checks.item[i];
			memset(&a.checks.item[i], 0, sizeof(*kept));
		}
	schema_clear(&indexed_health_checks_schema, &a);
	if (str_empty(al->service) || has_service_check(al))
		alias_verdict(al, true);
	else
		ask(al, "Catalog.NodeServices", false, on_services);
}

static void
ask(struct alias *al, const char *method, bool block, call_fn *fn)
{
	struct node_request	 r;
	struct agent		*a = al->as->agent;
	uint64_t		 wait_ms = query_loop_wait_ms(&al->loop);

	memset(&r, 0, sizeof(r));
	r.datacenter = a->conf.datacenter;
	r.node = al->node;
	r.token = agent_token_of(a, al->token);
	QUERY_LOOP_FILL(&al->loop, &r);
	if (!block)
		r.min_query_index = 0;
	r.max_query_time = (int64_t)wait_ms * NS_PER_MS;
	al->call = al->as->ops.call(method, &node_request_schema, &r,
	    wait_ms + ANSWER_MS, fn, al, al->as->ops.route);
}

/* ---- which there are ---- */

static bool
follows(const struct alias *al, const struct local_check *c)
{
	return strcmp(al->node, c->def.alias_node) == 0 &&
	    strcmp(al->token, str_or(c->token, "")) == 0 &&
	    strcmp(al->service, target_of(c)) == 0;
}

/* Starts, restarts or ends the query for the check with that ID. */
static void
refresh(struct aliases *as, char *id)
{
	struct local_check	*c = agent_check_find(as->agent, id);
	struct alias		*al, key = { .check_id = id };

	if (c != NULL &&
	    (!alias_is_remote(as->agent, c) || agent_check_withheld(c)))
		c = NULL;
	if ((al = RB_FIND(alias_ids, &as->all, &key)) != NULL) {
		/* A blocking query would be late for a check that is new. */
		if (c != NULL && follows(al, c) && (!al->told || c->found))
			return;
		alias_free(al);
	}
	if (c == NULL)
		return;
	al = xcalloc(1, sizeof(*al));
	al->as = as;
	al->check_id = xstrdup(id);
	al->node = xstrdup(c->def.alias_node);
	al->token = xstrdup(str_or(c->token, ""));
	al->service = xstrdup(target_of(c));
	query_loop_init(&al->loop, &pace);
	RB_INSERT(alias_ids, &as->all, al);
	idle_until(al, 0);
}

uint64_t
aliases_run(struct aliases *as, uint64_t now)
{
	struct strs	*changes = &as->agent->remote_changes;
	struct alias	*al;

	for (size_t i = 0; i < changes->n; i++)
		refresh(as, changes->item[i]);
	strs_clear(changes);
	while ((al = RB_MIN(alias_times, &as->idle)) != NULL && al->at <= now) {
		idle_end(al);
		ask(al, "Health.NodeChecks", true, on_checks);
	}
	return al == NULL ? AGENT_NEVER : al->at;
}
