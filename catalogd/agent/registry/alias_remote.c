/*
 * Alias checks of other nodes.  See alias.h.
 *
 * All aliases with the same node and token share one blocking query, called a
 * watch.  A response therefore costs its size plus the number of aliases.
 */
#include <sys/param.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/alias.h"
#include "catalogd/agent/registry/alias_index.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "common/base/duration.h"
#include "common/query/query_loop.h"
#include "common/types/names.h"

#define ANSWER_MS	60000	/* beyond the wait time */

/* The gap is long, because the node's checks may be many and change often. */
static const struct query_pace pace = { 1000, 2000, 15000, true };

struct alias {
	RB_ENTRY(alias)		 by_id;
	LIST_ENTRY(alias)	 of_target;
	struct target		*target;
	char			*check_id;
	bool			 has_result;	/* its check shows one */
};

/* A service of the watched node, or with an empty ID the node itself. */
struct target {
	RB_ENTRY(target)	 entry;
	struct watch		*watch;
	char			*service_id;
	LIST_HEAD(, alias)	 aliases;
	/* The findings of the current round. */
	size_t			 worst;		/* see note_check() */
	bool			 exists;
};

struct watch {
	RB_ENTRY(watch)		 entry, by_time;
	struct aliases		*as;
	char			*node, *token;
	RB_HEAD(targets, target) targets;
	void			*call;		/* NULL while it is in `idle` */
	uint64_t		 at;		/* the earliest next round */
	struct query_loop	 loop;
	/* The response of the current round, with only the checks that count. */
	struct indexed_health_checks response;
	size_t			 worst;		/* of the node's own checks */
};

struct aliases {
	struct agent		*agent;
	struct alias_ops	 ops;
	RB_HEAD(alias_ids, alias) all;
	RB_HEAD(watches, watch)	 watches;
	RB_HEAD(watch_times, watch) idle;
};

static int
alias_cmp(const struct alias *a, const struct alias *b)
{
	return strcmp(a->check_id, b->check_id);
}

static int
target_cmp(const struct target *a, const struct target *b)
{
	return strcmp(a->service_id, b->service_id);
}

static int
watch_cmp(const struct watch *a, const struct watch *b)
{
	int	c = strcasecmp(a->node, b->node);

	return c != 0 ? c : strcmp(a->token, b->token);
}

static int
time_cmp(const struct watch *a, const struct watch *b)
{
	if (a->at != b->at)
		return a->at < b->at ? -1 : 1;
	return watch_cmp(a, b);
}

#define UNUSED_STATIC	static __attribute__((unused))
RB_GENERATE_INTERNAL(alias_ids, alias, by_id, alias_cmp, UNUSED_STATIC)
RB_GENERATE_INTERNAL(targets, target, entry, target_cmp, UNUSED_STATIC)
RB_GENERATE_INTERNAL(watches, watch, entry, watch_cmp, UNUSED_STATIC)
RB_GENERATE_INTERNAL(watch_times, watch, by_time, time_cmp, UNUSED_STATIC)

static struct target *
target_find(struct watch *w, const char *service_id)
{
	struct target	key = { .service_id = (char *)(uintptr_t)service_id };

	return RB_FIND(targets, &w->targets, &key);
}

/* ---- rounds ---- */

static uint64_t
watch_now(const struct watch *w)
{
	return w->as->ops.now(w->as->ops.arg);
}

static void
watch_idle(struct watch *w)
{
	w->call = NULL;
	schema_clear(&indexed_health_checks_schema, &w->response);
	RB_INSERT(watch_times, &w->as->idle, w);
}

static void
round_cancel(struct watch *w)
{
	if (w->call == NULL)
		return;
	w->as->ops.cancel(w->call, w->as->ops.route);
	watch_idle(w);
}

static void
round_end(struct watch *w)
{
	w->at = watch_now(w) +
	    query_loop_delay_ms(&w->loop, &w->as->agent->rng);
	watch_idle(w);
	w->as->ops.changed(w->as->ops.arg);
}

static void
round_fail(struct watch *w, const char *error)
{
	struct target	*t;
	struct alias	*al;
	char		*text;

	query_loop_failed(&w->loop);
	round_end(w);
	/* One failure can be the restart of a server, or of a local daemon. */
	if (w->loop.failures < 2)
		return;
	xasprintf(&text, ALIAS_FAILURE "%s", str_or(error, "no response"));
	RB_FOREACH(t, targets, &w->targets)
		LIST_FOREACH(al, &t->aliases, of_target) {
			al->has_result = false;
			agent_alias_set(w->as->agent, al->check_id,
			    HEALTH_CRITICAL, text, watch_now(w));
		}
	free(text);
}

/* An old result is only for the aliases that have no other. */
static void
show_result(struct watch *w, struct target *t, bool old)
{
	size_t			 first = MIN(w->worst, t->worst);
	size_t			 last = MAX(w->worst, t->worst);
	struct alias_sum	 s;
	struct alias		*al;

	alias_begin(&s, t->service_id);
	if (first > 0)
		alias_add(&s, &w->response.checks.item[first - 1]);
	if (last > 0)
		alias_add(&s, &w->response.checks.item[last - 1]);
	alias_end(&s, t->exists, w->node);
	LIST_FOREACH(al, &t->aliases, of_target) {
		if (!old || !al->has_result)
			agent_alias_set(w->as->agent, al->check_id, s.status,
			    s.text, watch_now(w));
		al->has_result = true;
	}
	free(s.text);
}

static void
round_finish(struct watch *w)
{
	enum query_verdict	 verdict;
	struct target		*t;

	verdict = QUERY_LOOP_ACCEPT(&w->loop, &w->response);
	if (verdict != QUERY_DROP)
		RB_FOREACH(t, targets, &w->targets)
			show_result(w, t, verdict == QUERY_KEEP);
	round_end(w);
}

static void
query(struct watch *w, const char *method, bool block, call_fn *fn)
{
	struct agent		*a = w->as->agent;
	uint64_t		 wait_ms = query_loop_wait_ms(&w->loop);
	struct node_request	 r = { .datacenter = a->conf.datacenter,
				    .node = w->node };

	r.token = agent_token_of(a, w->token);
	QUERY_LOOP_FILL(&w->loop, &r);
	if (!block)
		r.min_query_index = 0;
	r.max_query_time = (int64_t)wait_ms * NS_PER_MS;
	w->call = w->as->ops.call(method, &node_request_schema, &r,
	    wait_ms + ANSWER_MS, fn, w, w->as->ops.route);
}

static void
on_services(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct indexed_node_services	 r;
	struct watch			*w = arg;
	struct target			*t;

	if (status != CALL_OK || schema_decode_all(
	    &indexed_node_services_schema, p, len, &r, &error) == -1) {
		round_fail(w, error);
		return;
	}
	for (size_t i = 0; r.node_services != NULL &&
	    i < r.node_services->services.n; i++) {
		t = target_find(w, r.node_services->services.item[i].key);
		if (t != NULL)
			t->exists = true;
	}
	schema_clear(&indexed_node_services_schema, &r);
	round_finish(w);
}

/*
 * Moves a check into the watch's response if it decides a result so far.  The
 * field `worst` then has its position there, counted from 1.
 */
static void
note_check(struct watch *w, struct health_check *c)
{
	struct health_check_vec	*kept = &w->response.checks;
	size_t			*worst = &w->worst;
	struct target		*t;

	if (!str_empty(c->service_id)) {
		if ((t = target_find(w, c->service_id)) == NULL)
			return;
		t->exists = true;
		worst = &t->worst;
	}
	if (*worst > 0 &&
	    !alias_prefers(c->status, kept->item[*worst - 1].status))
		return;
	memcpy(VEC_ADD(kept), c, sizeof(*c));
	*worst = kept->n;
	memset(c, 0, sizeof(*c));
}

static void
on_checks(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct indexed_health_checks	 all = { 0 };
	struct watch			*w = arg;
	struct target			*t;
	bool				 complete = true;

	if (status != CALL_OK || schema_decode_all(&indexed_health_checks_schema,
	    p, len, &w->response, &error) == -1) {
		round_fail(w, error);
		return;
	}
	all.checks = w->response.checks;
	w->response.checks = (struct health_check_vec){ 0 };
	w->worst = 0;
	RB_FOREACH(t, targets, &w->targets) {
		t->worst = 0;
		t->exists = str_empty(t->service_id);
	}
	for (size_t i = 0; i < all.checks.n; i++)
		note_check(w, &all.checks.item[i]);
	schema_clear(&indexed_health_checks_schema, &all);

	/* A service can exist without a check of its own. */
	RB_FOREACH(t, targets, &w->targets)
		complete &= t->exists;
	if (complete) {
		round_finish(w);
		return;
	}
	query(w, "Catalog.NodeServices", false, on_services);
}

/* ---- adding and removing ---- */

static struct watch
watch_key(const struct local_check *c)
{
	return (struct watch){ .node = c->def.alias_node,
	    .token = (char *)(uintptr_t)str_or(c->token, "") };
}

/* Returns the watch for a new alias.  Its next round does not block. */
static struct watch *
watch_join(struct aliases *as, const struct local_check *c)
{
	struct watch	*w, key = watch_key(c);

	if ((w = RB_FIND(watches, &as->watches, &key)) != NULL) {
		round_cancel(w);
		/* A failing watch does not block, and must keep its count. */
		if (w->loop.failures == 0)
			query_loop_invalidate(&w->loop);
		return w;
	}
	w = xcalloc(1, sizeof(*w));
	w->as = as;
	w->node = xstrdup(key.node);
	w->token = xstrdup(key.token);
	RB_INIT(&w->targets);
	query_loop_init(&w->loop, &pace);
	RB_INSERT(watches, &as->watches, w);
	watch_idle(w);
	return w;
}

static void
watch_free(struct watch *w)
{
	round_cancel(w);
	RB_REMOVE(watch_times, &w->as->idle, w);
	RB_REMOVE(watches, &w->as->watches, w);
	free(w->node);
	free(w->token);
	free(w);
}

static void
alias_new(struct aliases *as, const struct local_check *c)
{
	const char	*service_id = str_or(c->def.alias_service, "");
	struct watch	*w = watch_join(as, c);
	struct target	*t = target_find(w, service_id);
	struct alias	*al = xcalloc(1, sizeof(*al));

	if (t == NULL) {
		t = xcalloc(1, sizeof(*t));
		t->watch = w;
		t->service_id = xstrdup(service_id);
		LIST_INIT(&t->aliases);
		RB_INSERT(targets, &w->targets, t);
	}
	al->target = t;
	al->check_id = xstrdup(c->chk.check_id);
	LIST_INSERT_HEAD(&t->aliases, al, of_target);
	RB_INSERT(alias_ids, &as->all, al);
}

/* Also frees the target and the watch if no other alias needs them. */
static void
alias_free(struct aliases *as, struct alias *al)
{
	struct target	*t = al->target;
	struct watch	*w = t->watch;

	RB_REMOVE(alias_ids, &as->all, al);
	LIST_REMOVE(al, of_target);
	free(al->check_id);
	free(al);
	if (LIST_EMPTY(&t->aliases)) {
		RB_REMOVE(targets, &w->targets, t);
		free(t->service_id);
		free(t);
	}
	if (RB_EMPTY(&w->targets))
		watch_free(w);
}

/* Is the alias still right for a check that was registered again? */
static bool
alias_fits(const struct alias *al, const struct local_check *c)
{
	struct watch	key = watch_key(c);

	return watch_cmp(al->target->watch, &key) == 0 &&
	    strcmp(al->target->service_id,
	    str_or(c->def.alias_service, "")) == 0 &&
	    (c->found || !al->has_result);
}

/* Starts, restarts or ends the alias for the check with that ID. */
static void
refresh(struct aliases *as, char *id)
{
	struct local_check	*c = agent_check_find(as->agent, id);
	struct alias		*al, key = { .check_id = id };

	if (c != NULL &&
	    (!alias_is_remote(as->agent, c) || agent_check_withheld(c)))
		c = NULL;
	if ((al = RB_FIND(alias_ids, &as->all, &key)) != NULL) {
		if (c != NULL && alias_fits(al, c))
			return;
		alias_free(as, al);
	}
	if (c != NULL)
		alias_new(as, c);
}

struct aliases *
aliases_new(struct agent *a, const struct alias_ops *ops)
{
	struct aliases	*as = xcalloc(1, sizeof(*as));

	as->agent = a;
	as->ops = *ops;
	RB_INIT(&as->all);
	RB_INIT(&as->watches);
	RB_INIT(&as->idle);
	return as;
}

void
aliases_free(struct aliases *as)
{
	struct alias	*al;

	if (as == NULL)
		return;
	while ((al = RB_ROOT(&as->all)) != NULL)
		alias_free(as, al);
	free(as);
}

uint64_t
aliases_run(struct aliases *as, uint64_t now)
{
	struct strs	*changes = &as->agent->aliases->remote_changes;
	struct watch	*w;

	for (size_t i = 0; i < changes->n; i++)
		refresh(as, changes->item[i]);
	strs_clear(changes);
	while ((w = RB_MIN(watch_times, &as->idle)) != NULL && w->at <= now) {
		RB_REMOVE(watch_times, &as->idle, w);
		w->at = now + pace.gap_ms;	/* in case it is cancelled */
		query(w, "Health.NodeChecks", true, on_checks);
	}
	return w == NULL ? AGENT_NEVER : w->at;
}
