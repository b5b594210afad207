/*
 * The table of views, and which workers watch each.  See views.h;
 * views_list.c and views_follow.c get them from the catalog.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/views/views_i.h"
#include "common/base/rng.h"

int
view_cmp(const struct view *a, const struct view *b)
{
	int	 rc;

	if (a->kind != b->kind)
		return a->kind < b->kind ? -1 : 1;
	if ((rc = strcasecmp(str_or(a->dc, ""), str_or(b->dc, ""))) != 0)
		return rc;
	return strcasecmp(a->name, b->name);
}

RB_GENERATE(view_tree, view, entry, view_cmp)

struct views *
views_new(const struct views_ops *ops, const char *dc, size_t max,
    uint64_t seed)
{
	struct views	*vs = xcalloc(1, sizeof(*vs));

	vs->ops = *ops;
	vs->ops.node = xstrdup(ops->node);
	vs->dc = xstrdup(dc);
	views_limit(vs, max);
	rng_seed(&vs->rng, seed);
	RB_INIT(&vs->tree);
	TAILQ_INIT(&vs->waiting);
	TAILQ_INIT(&vs->due_lists);
	vs->due = UINT64_MAX;
	vs->said = said_new();
	vs->health = health_new(dc);
	return vs;
}

void
views_limit(struct views *vs, size_t max)
{
	vs->max = max;
	if (max > vs->highest_max)
		vs->highest_max = max;
	vs->resized = true;
}

void
views_translate(struct views *vs, bool translate)
{
	vs->translate = translate;
}

void
views_with_meta(struct views *vs, bool with_meta)
{
	if (vs->with_meta == with_meta)
		return;
	vs->with_meta = with_meta;
	views_lost(vs);
}

/* Frees a view that is not in the tree. */
static void
view_drop(struct view *v)
{
	free(v->name);
	free(v->dc);
	free(v);
}

static void
view_free(struct views *vs, struct view *v)
{
	RB_REMOVE(view_tree, &vs->tree, v);
	vs->n--;
	alone_forget(vs, v);
	instances_free(v->instances);
	follow_free(v->follow);
	follow_free(v->services);
	view_drop(v);
}

static void
view_unwatch(struct views *vs, struct view *v, unsigned worker)
{
	uint64_t	who = UINT64_C(1) << worker;

	if ((v->watchers & who) == 0)
		return;
	vs->watched[worker]--;
	vs->resized = true;
	v->watchers &= ~who;
	v->sent &= ~who;
	v->failed &= ~who;
	if (v->watchers == 0)
		view_free(vs, v);
}

void
views_forget(struct views *vs, unsigned worker)
{
	struct view	*v, *next;

	RB_FOREACH_SAFE(v, view_tree, &vs->tree, next)
		view_unwatch(vs, v, worker);
}

void
views_free(struct views *vs)
{
	if (vs == NULL)
		return;
	while (!RB_EMPTY(&vs->tree))
		view_free(vs, RB_ROOT(&vs->tree));
	said_free(vs->said);
	health_free(vs->health);
	free((char *)(uintptr_t)vs->ops.node);
	free(vs->dc);
	free(vs);
}

/*
 * One more worker watches the view, or one asks again since it was restarted.
 */
static void
view_again(struct view *v, uint64_t who)
{
	v->watchers |= who;
	v->sent &= ~who;
	v->failed &= ~who;
	if (v->instances != NULL)
		instances_resend(v->instances);
	if (v->services != NULL)
		follow_again(v->services);
	if (v->follow != NULL)
		follow_again(v->follow);
}

/*
 * Only a faulty worker gets this far.  The margin covers a zone, the lookups in
 * progress, and a reload that reaches dnsd and catalogd at different times.
 */
static bool
watches_too_many(const struct views *vs, unsigned worker)
{
	return vs->watched[worker] >= 2 * (vs->highest_max + DNS_LOOKUPS_MAX);
}

void
views_watch(struct views *vs, unsigned worker, enum view_kind kind,
    const char *name, const char *dc)
{
	struct view	*v = xcalloc(1, sizeof(*v)), *old;
	bool		 full = watches_too_many(vs, worker);

	v->watchers = UINT64_C(1) << worker;
	v->kind = kind;
	v->name = xstrdup(name);
	if (!str_empty(dc))
		v->dc = xstrdup(dc);
	vs->resized = true;
	alone_release(vs);
	if ((old = RB_FIND(view_tree, &vs->tree, v)) != NULL) {
		vs->watched[worker] += (old->watchers & v->watchers) == 0;
		view_again(old, v->watchers);
		view_drop(v);
		return;
	}
	if (full || (kind == VIEW_REVERSE && v->dc != NULL)) {
		view_error(vs, v, full ? "too many views" :
		    "reverse lookups are limited to the local datacenter",
		    false);
		view_drop(v);
		return;
	}
	RB_INSERT(view_tree, &vs->tree, v);
	vs->n++;
	vs->watched[worker]++;
	switch (kind) {
	case VIEW_SERVICE:
	case VIEW_CONNECT:
	case VIEW_INGRESS:
		v->instances = instances_new(vs, v);
		break;
	case VIEW_NODE:
		v->follow = follow_new(vs, FOLLOW_NODE, v);
		break;
	case VIEW_VIRTUAL:
		v->follow = follow_new(vs, FOLLOW_VIRTUAL, v);
		break;
	case VIEW_REVERSE:
		v->follow = follow_new(vs, FOLLOW_NODES, v);
		break;
	case VIEW_QUERY:
		v->follow = follow_new(vs, FOLLOW_EXPLAIN, v);
		break;
	case VIEW_COORDS:
		v->follow = follow_new(vs, FOLLOW_COORDS, v);
		break;
	case VIEW_OUTSIDE:
		break;
	}
}

void
views_unwatch(struct views *vs, unsigned worker, enum view_kind kind,
    const char *name, const char *dc)
{
	struct view	 key, *v;

	memset(&key, 0, sizeof(key));
	key.kind = kind;
	key.name = (char *)(uintptr_t)name;
	key.dc = (char *)(uintptr_t)dc;
	if ((v = RB_FIND(view_tree, &vs->tree, &key)) != NULL)
		view_unwatch(vs, v, worker);
}

void
views_retry(struct views *vs)
{
	struct follow	*f;

	TAILQ_FOREACH(f, &vs->waiting, entry)
		if (f->loop.failures > 0)
			f->at = 0;
	vs->ops.changed(vs->ops.arg);
}

void
views_lost(struct views *vs)
{
	struct view	*v;

	RB_FOREACH(v, view_tree, &vs->tree) {
		if (v->instances != NULL)
			instances_restart(v->instances);
		if (v->follow != NULL)
			follow_lost(v->follow);
		if (v->services != NULL)
			follow_lost(v->services);
	}
}

void
views_refetch(struct views *vs)
{
	struct view	*v;

	RB_FOREACH(v, view_tree, &vs->tree) {
		alone_forget(vs, v);
		v->failed = v->hash = 0;
	}
	views_lost(vs);
}

void
views_frozen(struct views *vs, bool frozen)
{
	if (vs->frozen == frozen)
		return;
	vs->frozen = frozen;
	/* A query that waits for news would go on waiting: asks anew. */
	views_lost(vs);
}

/*
 * If the table is too large, asks the workers that have more than their share
 * to evict the excess.  A view is freed only when its last worker evicts it, so
 * this can take several rounds.  Repeating a request does no harm.
 */
static void
trim(struct views *vs)
{
	size_t		limit, excess, share, n, nworkers = 0;
	unsigned	i;

	for (i = 0; i < DNS_WORKERS_MAX; i++)
		nworkers += vs->watched[i] > 0;
	limit = vs->max + (nworkers + 1) * DNS_LOOKUPS_MAX;
	if (nworkers < 2 || vs->n <= limit)
		return;
	excess = vs->n - limit;
	share = limit / nworkers;
	for (i = 0; i < DNS_WORKERS_MAX; i++)
		if ((n = vs->watched[i]) > share)
			vs->ops.trim(i, n - share > excess ? n - excess : share,
			    vs->ops.arg);
}

uint64_t
views_run(struct views *vs, uint64_t now)
{
	struct follow	*f, *next;
	uint64_t	 lists_at = instances_run(vs, now);
	uint64_t	 at = alone_run(vs, now);

	if (lists_at < at)
		at = lists_at;
	if (vs->resized && vs->n > vs->max)
		trim(vs);
	vs->resized = false;
	TAILQ_FOREACH_SAFE(f, &vs->waiting, entry, next) {
		if (f->at <= now)
			follow_start(f, now);
		else if (f->at < at)
			at = f->at;
	}
	return at;
}

size_t
views_count(const struct views *vs)
{
	return vs->n;
}

size_t
views_stale(struct views *vs)
{
	struct view	*v;
	size_t		 n = 0;

	RB_FOREACH(v, view_tree, &vs->tree)
		n += (v->sent & v->failed) != 0;
	return n;
}
