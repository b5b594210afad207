/*
 * Copies, which pass on what an updater reports to the readers and waiters.
 *
 * A callback may start and end readers.  A reader that starts is skipped until
 * it has been greeted, and one that ends stays linked until the job frees it.
 */
#include <stdlib.h>

#include "catalogd/agent/mirror/list_int.h"
#include "common/base/util.h"
#include "common/types/errors.h"

bool
copy_is_shared(const struct copy *c)
{
	return c == c->list->shared;
}

struct rowset *
copy_rowset(const struct copy *c)
{
	return updater_rowset(c->updater);
}

/* ---- readers ---- */

static bool
is_listening(const struct list_reader *r)
{
	return r->ops != NULL && !r->fresh;
}

static struct list_readers *
readers_of(struct copy *c, const struct list_reader *r)
{
	return r->quiet ? &c->quiet : &c->readers;
}

void
copy_add_reader(struct copy *c, struct list_reader *r)
{
	r->copy = c;
	r->confirmed = false;
	TAILQ_INSERT_TAIL(readers_of(c, r), r, entry);
	c->nreaders += r->ops != NULL;
}

void
copy_remove_reader(struct list_reader *r)
{
	TAILQ_REMOVE(readers_of(r->copy, r), r, entry);
	r->copy->nreaders -= r->ops != NULL;
}

static void
report_state(struct list_reader *r)
{
	struct copy	*c = r->copy;

	if (!is_listening(r) ||
	    (r->quiet && r->confirmed && c->state != COPY_FAILED))
		return;
	r->confirmed = c->state == COPY_CURRENT;
	c->quiet_due |= r->quiet && !r->confirmed;
	if (c->state == COPY_CURRENT)
		r->ops->current(&c->meta, r->arg);
	else if (c->state == COPY_FAILED)
		r->ops->failed(c->status, c->error, r->arg);
}

static void
report_to_all(struct copy *c)
{
	struct list_reader	*r;
	bool			 quiet;

	quiet = c->quiet_due || c->state == COPY_FAILED;
	c->quiet_due = false;
	TAILQ_FOREACH(r, &c->readers, entry)
		report_state(r);
	if (!quiet)
		return;
	TAILQ_FOREACH(r, &c->quiet, entry)
		report_state(r);
}

void
copy_greet(struct list_reader *r)
{
	r->fresh = false;
	if (r->ops->row != NULL)
		rowset_each(copy_rowset(r->copy), r->ops->row, r->arg);
	report_state(r);
}

void
copy_notify(struct copy *c, const struct list_user *u, enum update_news news)
{
	struct list_waiter	*w, *next;

	TAILQ_FOREACH_SAFE(w, &c->waiters, entry, next)
		if (u == NULL || w->user == u)
			w->notify(w, news);
}

/* ---- what the updater reports ---- */

static const char *
on_token(void *arg)
{
	struct copy	*c = arg;

	return copy_is_shared(c) ? share_token(c->list) : c->owner->token;
}

static bool
on_prepare(void *arg)
{
	struct copy	*c = arg;

	return !copy_is_shared(c) || share_prepare(c->list);
}

static bool
on_accept(const struct query_meta *meta, size_t len, void *arg)
{
	struct copy	*c = arg;

	if (copy_is_shared(c))
		return share_accept(c->list, meta);
	if (len >= c->list->all->large && !c->owner->streamed) {
		c->owner->large = true;
		list_review_user(c->owner);
	}
	return true;
}

static void
on_row(const struct list_row *row, void *arg)
{
	struct copy		*c = arg;
	struct list_reader	*r;

	TAILQ_FOREACH(r, &c->readers, entry)
		if (is_listening(r) && r->ops->row != NULL)
			r->ops->row(row, r->arg);
}

static void
on_current(const struct query_meta *meta, void *arg)
{
	struct copy	*c = arg;
	struct list	*l = c->list;

	if (copy_rowset(c)->live && c->nreaders > 0)
		l->all->updates++;
	if (copy_is_shared(c))
		l->nprobes = 0;
	c->state = COPY_CURRENT;
	c->meta = *meta;
	report_to_all(c);
	if (copy_is_shared(c))
		share_admit_all(l);
	else
		share_admit(c->owner);
}

static void
on_failed(enum call_status status, const char *error, void *arg)
{
	struct copy	*c = arg;

	if (err_is_denial(error) && copy_is_shared(c)) {
		share_denied(c->list);
		return;
	}
	if (err_is_denial(error))
		updater_empty(c->updater);
	c->state = COPY_FAILED;
	c->status = status;
	str_set(&c->error, error);
	report_to_all(c);
}

static void
on_news(enum update_news news, void *arg)
{
	struct copy	*c = arg;

	if ((news == UPDATE_FAILED || news == UPDATE_LEADERLESS) &&
	    copy_is_shared(c))
		share_failed(c->list);
	copy_notify(c, NULL, news);
}

/* ---- users ---- */

bool
copy_is_unused(const struct copy *c)
{
	return c->nusers == 0 && TAILQ_EMPTY(&c->readers) &&
	    TAILQ_EMPTY(&c->quiet) &&
	    (!copy_is_shared(c) || LIST_EMPTY(&c->list->candidates));
}

void
copy_review(struct copy *c)
{
	struct lists		*all = c->list->all;
	struct updater_mode	 mode = {
		.query = c->nusers > 0 && c->nreaders > 0,
		.shared = copy_is_shared(c)
	};

	if (mode.shared)
		mode.stream = c->nusers > 0 ||
		    !LIST_EMPTY(&c->list->candidates);
	else
		mode.stream = c->owner != NULL && c->owner->streamed;
	updater_set_mode(c->updater, mode);
	if (c->due || !copy_is_unused(c))
		return;
	c->due = true;
	TAILQ_INSERT_TAIL(&all->due_copies, c, due_entry);
	ev_job_set(all->job);
}

static void
move_waiters(struct list_user *u, struct copy *from, struct copy *to)
{
	struct list_waiter	*w, *next;

	TAILQ_FOREACH_SAFE(w, &from->waiters, entry, next) {
		if (w->user != u)
			continue;
		TAILQ_REMOVE(&from->waiters, w, entry);
		TAILQ_INSERT_TAIL(&to->waiters, w, entry);
	}
}

static enum update_news
news_of_move(const struct rowset *from, const struct rowset *to)
{
	if (!to->live)
		return UPDATE_RESET;
	return from->index == to->index &&
	    rowset_compare(from, to, NULL, NULL) ? UPDATE_RESET :
	    UPDATE_CHANGED;
}

void
copy_move_user(struct list_user *u, struct copy *to)
{
	struct copy		*from = u->copy;
	struct list_reader	*r;

	LIST_FOREACH(r, &u->readers, user_entry) {
		copy_remove_reader(r);
		copy_add_reader(to, r);
		if (is_listening(r) && r->ops->row != NULL)
			(void)rowset_compare(copy_rowset(from), copy_rowset(to),
			    r->ops->row, r->arg);
	}
	u->copy = to;
	from->owner = NULL;
	from->nusers--;
	to->nusers++;
	copy_review(from);
	copy_review(to);
	if (u->nwaiters > 0) {
		move_waiters(u, from, to);
		copy_notify(to, u, news_of_move(copy_rowset(from),
		    copy_rowset(to)));
	}
	LIST_FOREACH(r, &u->readers, user_entry) {
		report_state(r);
		/* A quiet reader has to learn that it has left the old copy. */
		if (to->state == COPY_UNKNOWN && r->quiet && is_listening(r))
			r->ops->failed(CALL_ERROR, "the list is being read "
			    "again with this token", r->arg);
	}
}

struct copy *
copy_new(struct list *l, struct list_user *owner, const struct rowset *rows)
{
	static const struct updater_ops ops = {
		.token = on_token, .prepare = on_prepare, .accept = on_accept,
		.row = on_row, .current = on_current, .failed = on_failed,
		.news = on_news
	};
	struct copy	*c = xcalloc(1, sizeof(*c));

	c->list = l;
	c->owner = owner;
	c->id = ++l->all->last_id;
	c->updater = updater_new(&l->all->updaters, &l->query, rows, &ops, c);
	TAILQ_INIT(&c->readers);
	TAILQ_INIT(&c->quiet);
	TAILQ_INIT(&c->waiters);
	l->ncopies++;
	return c;
}

void
copy_free(struct copy *c)
{
	if (copy_is_shared(c))
		c->list->shared = NULL;
	c->list->ncopies--;
	updater_free(c->updater);
	free(c->error);
	free(c);
}
