/*
 * The table of lists: their users, the readers and waiters of each user, and
 * which of the lists are streamed.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/mirror/list_int.h"
#include "common/base/util.h"
#include "common/privsep/loop_report.h"

#define UNUSED_MS	60000	/* a list stays for the next waiter */

static int
list_cmp(const struct list *left, const struct list *right)
{
	const struct list_query	*a = &left->query, *b = &right->query;
	int			 c;

	if (a->kind != b->kind)
		return a->kind < b->kind ? -1 : 1;
	if (a->external != b->external)
		return a->external ? 1 : -1;
	/* The permission to read a mesh list depends on its spelling. */
	c = a->kind == LIST_SERVICE ? strcasecmp(a->name, b->name) :
	    strcmp(a->name, b->name);
	return c != 0 ? c : strcmp(a->datacenter, b->datacenter);
}

static int
user_cmp(const struct list_user *a, const struct list_user *b)
{
	return strcmp(a->token, b->token);
}

RB_GENERATE_INTERNAL(list_tree, list, entry, list_cmp,
    __attribute__((unused)) static)
RB_GENERATE(list_users, list_user, entry, user_cmp)

/* ---- lists ---- */

/* Returns the query without its token, and with every string set. */
static struct list_query
normalize(const struct lists *all, const struct list_query *q)
{
	return (struct list_query){
		.kind = q->kind, .external = q->external,
		.name = str_or(q->name, ""),
		.datacenter = str_empty(q->datacenter) ? all->datacenter :
		    q->datacenter
	};
}

static struct list *
list_find(struct lists *all, const struct list_query *q)
{
	struct list	key = { .query = normalize(all, q) };

	return RB_FIND(list_tree, &all->tree, &key);
}

static struct list *
list_get(struct lists *all, const struct list_query *q)
{
	struct list	*l = list_find(all, q);

	if (l != NULL)
		return l;
	l = xcalloc(1, sizeof(*l));
	l->all = all;
	l->query = normalize(all, q);
	l->query.name = xstrdup(l->query.name);
	l->query.datacenter = xstrdup(l->query.datacenter);
	RB_INSERT(list_tree, &all->tree, l);
	return l;
}

/* Every user has a copy, so a list ends with its last one. */
static void
release_copy(struct copy *c)
{
	struct list	*l = c->list;

	copy_free(c);
	if (l->ncopies > 0)
		return;
	RB_REMOVE(list_tree, &l->all->tree, l);
	free((char *)(uintptr_t)l->query.name);
	free((char *)(uintptr_t)l->query.datacenter);
	free(l);
}

bool
lists_can_stream(const struct lists *all, const struct list_query *q)
{
	if (!all->streams)
		return false;
	return strcmp(normalize(all, q).datacenter, all->datacenter) == 0 &&
	    kind_topic_key(q) != NULL;
}

/* ---- users ---- */

/* Even a small list is worth a stream if that replaces several queries. */
void
list_review_user(struct list_user *u)
{
	struct lists	*all = u->list->all;
	bool		 wanted = u->large || u->streamed;

	wanted |= u->list->nactive > 1;
	wanted &= lists_can_stream(all, &u->list->query);
	if (wanted && !u->streamed && all->nstreamed == LISTS_STREAMED_MAX) {
		all->refused++;
		return;
	}
	all->nstreamed += (size_t)wanted - (size_t)u->streamed;
	u->streamed = wanted;
	if (!wanted)
		copy_notify(u->copy, u, UPDATE_FAILED);
	share_review(u);
	copy_review(u->copy);
}

static struct list_user *
user_find(struct list *l, const char *token)
{
	struct list_user	key;

	key.token = (char *)(uintptr_t)str_or(token, "");
	return l == NULL ? NULL : RB_FIND(list_users, &l->users, &key);
}

static struct list_user *
user_get(struct lists *all, const struct list_query *q)
{
	struct list		*l = list_get(all, q);
	struct list_user	*u = user_find(l, q->token);

	if (u != NULL)
		return u;
	u = xcalloc(1, sizeof(*u));
	u->list = l;
	u->token = xstrdup(str_or(q->token, ""));
	u->copy = copy_new(l, u, NULL);
	u->copy->nusers = 1;
	RB_INSERT(list_users, &l->users, u);
	return u;
}

/* A token that has only read a list once causes no subscription. */
static void
activate(struct list_user *u)
{
	struct list		*l = u->list;
	struct list_user	*other;

	if (u->active)
		return;
	u->active = true;
	if (++l->nactive != 2) {
		list_review_user(u);
		return;
	}
	RB_FOREACH(other, list_users, &l->users)
		if (other->active)
			list_review_user(other);
}

static void
release_user(void *arg)
{
	struct list_user	*u = arg;
	struct list		*l = u->list;

	if (!LIST_EMPTY(&u->readers) || u->nwaiters > 0 ||
	    (u->unused != NULL && ev_timer_pending(u->unused)))
		return;
	RB_REMOVE(list_users, &l->users, u);
	l->nactive -= u->active;
	l->all->nstreamed -= u->streamed;
	share_forget(u);
	u->copy->owner = NULL;
	u->copy->nusers--;
	copy_review(u->copy);
	ev_timer_free(u->unused);
	explicit_bzero(u->token, strlen(u->token));
	free(u->token);
	free(u);
}

/* Keeps a user for some time, even if it has no readers and waiters. */
static void
keep_user(struct list_user *u)
{
	if (u->unused == NULL)
		u->unused = ev_timer_new(u->list->all->updaters.ev,
		    release_user, u);
	ev_timer_set(u->unused, UNUSED_MS);
}

/* ---- readers ---- */

static void
queue_reader(struct list_reader *r)
{
	struct lists	*all = r->copy->list->all;

	TAILQ_INSERT_TAIL(&all->due_readers, r, due_entry);
	ev_job_set(all->job);
}

static struct list_reader *
reader_new(struct copy *c, const struct list_ops *ops, void *arg)
{
	struct list_reader	*r = xcalloc(1, sizeof(*r));

	/* Nothing has kept the rows current. */
	if (c->nreaders == 0 && !copy_rowset(c)->live)
		c->state = COPY_UNKNOWN;
	r->ops = ops;
	r->arg = arg;
	r->quiet = ops->quiet;
	r->fresh = true;
	copy_add_reader(c, r);
	queue_reader(r);
	copy_review(c);
	return r;
}

struct list_reader *
list_follow(struct lists *all, const struct list_query *q,
    const struct list_ops *ops, void *arg)
{
	struct list_user	*u = user_get(all, q);
	struct list_reader	*r = reader_new(u->copy, ops, arg);

	activate(u);
	r->user = u;
	LIST_INSERT_HEAD(&u->readers, r, user_entry);
	return r;
}

struct list_reader *
list_follow_copy(const struct list_reader *other, const struct list_ops *ops,
    void *arg)
{
	return reader_new(other->copy, ops, arg);
}

void
list_unfollow(struct list_reader *r)
{
	if (r == NULL)
		return;
	r->ops = NULL;
	r->copy->nreaders--;
	if (!r->fresh)
		queue_reader(r);
	copy_review(r->copy);
}

static void
reader_free(struct list_reader *r)
{
	copy_remove_reader(r);
	copy_review(r->copy);
	if (r->user != NULL) {
		LIST_REMOVE(r, user_entry);
		release_user(r->user);
	}
	free(r);
}

void
list_each(const struct list_reader *r, list_row_fn *fn, void *arg)
{
	rowset_each(copy_rowset(r->copy), fn, arg);
}

void
list_read_row(const struct list_reader *r, struct list_row *row)
{
	rowset_read_row(copy_rowset(r->copy), row);
}

uint64_t
list_copy_id(const struct list_reader *r)
{
	return r->copy->id;
}

void
list_refresh(struct list_reader *r)
{
	r->copy->state = COPY_UNKNOWN;
	updater_refresh(r->copy->updater);
	if (r->user != NULL)
		share_doubt(r->user);
	copy_notify(r->copy, NULL, UPDATE_FAILED);
}

static void
run_due(void *arg)
{
	struct lists		*all = arg;
	struct list_reader	*r;
	struct copy		*c;

	while ((r = TAILQ_FIRST(&all->due_readers)) != NULL) {
		/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it is unlinked */
		TAILQ_REMOVE(&all->due_readers, r, due_entry);
		if (r->ops != NULL)
			copy_greet(r);
		else
			reader_free(r);
	}
	while ((c = TAILQ_FIRST(&all->due_copies)) != NULL) {
		TAILQ_REMOVE(&all->due_copies, c, due_entry);
		c->due = false;
		if (copy_is_unused(c))
			release_copy(c);
	}
}

/* ---- waiters ---- */

void
lists_saw_response(struct lists *all, const struct list_query *q, size_t len)
{
	struct list_user	*u;

	if (len < all->large || !lists_can_stream(all, q))
		return;
	u = user_find(list_find(all, q), q->token);
	if (u != NULL && u->streamed)
		return;
	if (all->nstreamed == LISTS_STREAMED_MAX) {
		all->refused++;
		return;
	}
	u = user_get(all, q);
	u->large = true;
	keep_user(u);
	list_review_user(u);
}

/*
 * The index of an empty list rises without an event, whenever another list of
 * its kind becomes empty.  An empty row set therefore takes no waiters.
 */
bool
waiter_attach(struct lists *all, struct list_waiter *w,
    const struct list_query *q)
{
	struct list_user	*u = user_find(list_find(all, q), q->token);
	const struct rowset	*m;

	if (u == NULL || !u->streamed || !updater_is_usable(u->copy->updater))
		return false;
	m = copy_rowset(u->copy);
	if (!m->live)
		u->copy->min_index = 0;
	else if (m->rows.n == 0 || m->index < u->copy->min_index)
		return false;
	activate(u);
	updater_pull(u->copy->updater);
	w->user = u;
	u->nwaiters++;
	TAILQ_INSERT_TAIL(&u->copy->waiters, w, entry);
	return true;
}

void
waiter_detach(struct list_waiter *w)
{
	struct list_user	*u = w->user;

	if (u == NULL)
		return;
	w->user = NULL;
	TAILQ_REMOVE(&u->copy->waiters, w, entry);
	if (--u->nwaiters == 0)
		keep_user(u);
}

const struct rowset *
waiter_rowset(const struct list_waiter *w)
{
	const struct rowset	*m = copy_rowset(w->user->copy);

	return m->live ? m : NULL;
}

uint64_t
waiter_index(const struct list_waiter *w)
{
	return copy_rowset(w->user->copy)->index;
}

uint64_t
waiter_permissions(const struct list_waiter *w)
{
	const struct list_user	*u = w->user;

	return copy_is_shared(u->copy) ? u->summary.permissions :
	    copy_rowset(u->copy)->summary.permissions;
}

void
waiter_restart(const struct list_waiter *w)
{
	struct list_user	*u = w->user;

	updater_interrupt(u->copy->updater, GRPC_UNAVAILABLE,
	    "it disagrees with a query");
	share_doubt(u);
}

void
waiter_suspend(const struct list_waiter *w, uint64_t index)
{
	struct copy	*c = w->user->copy;

	c->min_index = index;
	copy_notify(c, NULL, UPDATE_FAILED);
}

/* ---- the table ---- */

void
lists_set_streams(struct lists *all, bool streams)
{
	struct list_user	*u;
	struct list		*l;

	if (all->streams == streams)
		return;
	all->streams = streams;
	RB_FOREACH(l, list_tree, &all->tree)
		RB_FOREACH(u, list_users, &l->users)
			list_review_user(u);
}

void
lists_retry(struct lists *all)
{
	struct list_user	*u;
	struct list		*l;

	RB_FOREACH(l, list_tree, &all->tree)
		RB_FOREACH(u, list_users, &l->users)
			updater_retry(u->copy->updater);
}

struct channel *
lists_channel(const struct lists *all)
{
	return all->updaters.channel;
}

bool
lists_have_leader(const struct lists *all)
{
	return channel_freshness(all->updaters.channel).known_leader;
}

static uint64_t
count_live(struct lists *all)
{
	struct list_user	*u;
	struct list		*l;
	uint64_t		 n = 0;

	RB_FOREACH(l, list_tree, &all->tree)
		RB_FOREACH(u, list_users, &l->users)
			n += copy_rowset(u->copy)->live;
	return n;
}

void
lists_metrics(struct lists *all, uint64_t responses, struct strmap *m)
{
	char	text[24];
	const struct {
		const char	*name;
		unsigned long long value;
	} metrics[] = {
		{ "stream.mirrors", count_live(all) },
		{ "stream.mirror_responses", responses + all->updates },
		{ "stream.mirror_failures", all->updaters.usage.failures }
	};

	for (size_t i = 0; i < NELEM(metrics); i++) {
		(void)snprintf(text, sizeof(text), "%llu", metrics[i].value);
		strmap_put(m, metrics[i].name, text);
	}
}

void
lists_report(const struct lists *all, struct loop_report *report)
{
	const struct updater_usage	*usage = &all->updaters.usage;

	loop_report_limit(report, "mirrors", all->nstreamed, LISTS_STREAMED_MAX,
	    all->refused);
	loop_report_limit(report, "mirror_memory", usage->memory,
	    usage->memory_max, usage->overflows);
}

struct lists *
lists_new(struct ev *ev, const struct lists_env *env, uint64_t seed)
{
	struct lists	*all = xcalloc(1, sizeof(*all));

	all->updaters = (struct updaters){ .ev = ev, .call = env->call,
	    .cancel = env->cancel, .arg = env->arg,
	    .usage.memory_max = env->memory_max };
	rng_seed(&all->updaters.rng, seed);
	all->updaters.channel = channel_new(ev, env->dial, env->arg,
	    rng_next(&all->updaters.rng));
	all->datacenter = xstrdup(str_or(env->datacenter, ""));
	all->large = env->large;
	TAILQ_INIT(&all->due_readers);
	TAILQ_INIT(&all->due_copies);
	all->job = ev_job_new(ev, run_due, all);
	return all;
}

void
lists_free(struct lists *all)
{
	struct list_user	*u, *next;
	struct list		*l;

	if (all == NULL)
		return;
	run_due(all);
	/* The users that remain are only kept for the next waiter. */
	RB_FOREACH(l, list_tree, &all->tree) {
		RB_FOREACH_SAFE(u, list_users, &l->users, next) {
			if (u->unused != NULL)
				ev_timer_stop(u->unused);
			release_user(u);
		}
	}
	run_due(all);
	channel_free(all->updaters.channel);
	ev_job_free(all->job);
	free(all->datacenter);
	free(all);
}
