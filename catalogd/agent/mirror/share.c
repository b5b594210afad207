/*
 * Sharing: the tokens that may read all of a list use one copy of it.
 *
 * A grant is a subscription without rows.  It lasts for as long as the token's
 * policies allow every row that the list could have.
 *
 *	own copy --grant--> candidate --shared copy is live--> sharing
 *	   ^                                                    |  ^
 *	   +-- refused -- lapsed <------- grant has ended ------+  |
 *	                    +------------ grant -------------------+
 *
 * The shared copy takes no events while one of its users has lapsed.  It takes
 * the rows of a query only while the servers have no leader.  They give no
 * grants then, so a stale read with each token must confirm the last one.
 */
#include <stdlib.h>

#include "catalogd/agent/mirror/list_int.h"
#include "common/base/util.h"
#include "common/query/query_loop.h"

#define JOIN_MS		2000	/* a new user waits this long for a grant */
#define PROBES_MAX	4	/* see share_accept() */
#define PROBE_MS	500	/* between them */
#define CHECK_MS	10000	/* timeout for confirming a grant */
#define LONG_FAILURES	8	/* enough for the longest backoff */

static const struct query_pace grant_pace = {
	.retry_min_ms = 500, .retry_max_ms = 60000
};

static bool
is_sharing(const struct list_user *u)
{
	return copy_is_shared(u->copy);
}

static bool
may_share(const struct list_user *u)
{
	return u->active && u->streamed &&
	    (u->list->nactive > 1 || is_sharing(u));
}

static void
set_granted(struct list_user *u, bool granted)
{
	struct list	*l = u->list;

	if (u->granted == granted)
		return;
	u->granted = granted;
	if (is_sharing(u)) {
		l->nlapsed = granted ? l->nlapsed - 1 : l->nlapsed + 1;
		return;
	}
	if (granted)
		LIST_INSERT_HEAD(&l->candidates, u, candidate_entry);
	else
		LIST_REMOVE(u, candidate_entry);
	if (l->shared == NULL)
		l->shared = copy_new(l, NULL, NULL);
	copy_review(l->shared);
}

static void
drop_grant(struct list_user *u)
{
	if (u->grant != NULL)
		channel_cancel(u->grant);
	u->grant = NULL;
	set_granted(u, false);
}

/* Returns a user with a grant, or else one that has had a grant. */
static struct list_user *
provider(struct list *l)
{
	struct list_user	*u, *lapsed = NULL;

	RB_FOREACH(u, list_users, &l->users) {
		if (u->granted)
			return u;
		if (lapsed == NULL && is_sharing(u))
			lapsed = u;
	}
	return lapsed;
}

static void
proceed_if_granted(struct list *l)
{
	if (l->nlapsed == 0 && provider(l) != NULL)
		updater_proceed(l->shared->updater);
}

/* Has a user that does not share the list ask for a grant after a backoff. */
static void
ask_later(struct list_user *u)
{
	if (u->failures < LONG_FAILURES)
		u->failures++;
	if (may_share(u))
		ev_timer_set(u->ask, query_backoff_ms(&grant_pace, u->failures,
		    &u->list->all->updaters.rng));
	updater_delay(u->copy->updater, 0);
}

/* After the last check, the shared copy repeats its query. */
static void
end_check(struct list_user *u)
{
	struct list	*l = u->list;

	u->check = NULL;
	if (--l->nchecks == 0)
		updater_delay(l->shared->updater, 0);
}

static void
cancel_check(struct list_user *u)
{
	struct updaters	*updaters = &u->list->all->updaters;

	if (u->check == NULL)
		return;
	updaters->cancel(u->check, updaters->arg);
	end_check(u);
}

/* Gives a user its own copy, with the rows that it has already received. */
static void
separate(struct list_user *u)
{
	struct list	*l = u->list;
	struct copy	*own = copy_new(l, u, copy_rowset(l->shared));

	cancel_check(u);
	drop_grant(u);
	l->nlapsed--;
	own->state = l->shared->state;
	own->meta = l->shared->meta;
	own->status = l->shared->status;
	str_set(&own->error, l->shared->error);
	copy_move_user(u, own);
	ask_later(u);
	proceed_if_granted(l);
}

/* ---- grants ---- */

static void
on_end(enum grpc_status status, const char *why, void *arg)
{
	struct list_user	*u = arg;
	bool			 lapses = status == GRPC_UNAVAILABLE ||
				    (status == GRPC_ABORTED && u->granted);

	u->grant = NULL;
	set_granted(u, false);
	if (status == GRPC_PERMISSION_DENIED)
		u->failures = LONG_FAILURES;
	if (!is_sharing(u))
		ask_later(u);
	else if (lapses) {
		updater_interrupt(u->copy->updater, status, why);
		if (status == GRPC_ABORTED)
			copy_notify(u->copy, u, UPDATE_RESET);
	} else
		separate(u);
}

/* A request for a grant waits for the next leader, but its user must not. */
static void
on_leaderless(void *arg)
{
	struct list_user	*u = arg;

	if (!is_sharing(u))
		updater_delay(u->copy->updater, 0);
	else if (!copy_rowset(u->copy)->live)
		copy_notify(u->copy, u, UPDATE_LEADERLESS);
}

static bool
take_summary(const struct row_update *update, void *arg)
{
	struct list_user	*u = arg;

	u->summary = update->summary;
	return update->row == NULL;
}

static void
on_message(const uint8_t *p, size_t n, void *arg)
{
	struct list_user	*u = arg;
	struct list		*l = u->list;
	struct subscribe_event	 e;

	if (u->granted || subscribe_event_decode(p, n, &e, take_summary,
	    u) == -1 || (e.end_of_snapshot && !u->summary.granted)) {
		channel_cancel(u->grant);
		on_end(GRPC_PERMISSION_DENIED, "invalid grant", u);
		return;
	}
	if (!e.end_of_snapshot)
		return;
	u->failures = 0;
	u->acl_version = u->summary.permissions;
	set_granted(u, true);
	if (is_sharing(u))
		proceed_if_granted(l);
	else {
		updater_pull(l->shared->updater);
		if (!updater_is_usable(l->shared->updater))
			updater_delay(u->copy->updater, 0);
		share_admit(u);
	}
}

static void
ask(void *arg)
{
	static const struct channel_call_ops ops = {
		.message = on_message, .end = on_end,
		.leaderless = on_leaderless
	};
	struct list_user		*u = arg;
	const struct list_query		*q = &u->list->query;
	struct subscribe_request	 req = {
		.topic = kind_get(q->kind)->topic, .grant = true,
		.key = (char *)(uintptr_t)kind_topic_key(q), .token = u->token
	};

	if (u->grant != NULL || !may_share(u))
		return;
	u->summary = (struct stream_summary){ 0 };
	u->grant = channel_subscribe(u->list->all->updaters.channel, &req, &ops,
	    u);
}

void
share_review(struct list_user *u)
{
	if (!may_share(u)) {
		if (is_sharing(u))
			separate(u);
		drop_grant(u);
		updater_delay(u->copy->updater, 0);
		return;
	}
	if (u->ask == NULL)
		u->ask = ev_timer_new(u->list->all->updaters.ev, ask, u);
	if (u->grant != NULL || is_sharing(u) || ev_timer_pending(u->ask))
		return;
	ev_timer_set(u->ask, 0);
	/* The shared copy will probably make its first query unnecessary. */
	if (u->copy->state == COPY_UNKNOWN &&
	    copy_rowset(u->copy)->index == 0 && lists_have_leader(u->list->all))
		updater_delay(u->copy->updater, JOIN_MS);
}

void
share_forget(struct list_user *u)
{
	struct list	*l = u->list;

	cancel_check(u);
	drop_grant(u);
	ev_timer_free(u->ask);
	if (!is_sharing(u))
		return;
	l->nlapsed--;
	proceed_if_granted(l);
}

void
share_doubt(struct list_user *u)
{
	if (u->grant == NULL)
		return;
	drop_grant(u);
	if (!is_sharing(u))
		ask_later(u);
}

/* ---- grants without a leader ---- */

static void
on_checked(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct list_user	*u = arg;
	struct query_meta	 meta;
	bool			 holds = false;

	(void)error;
	end_check(u);
	if (status == CALL_OK && schema_decode_all(&query_meta_schema, body,
	    len, &meta, NULL) == 0) {
		holds = meta.acl_version > ACL_VERSION_UNTRACKED &&
		    meta.acl_version == u->acl_version &&
		    (meta.index > 0 ? meta.index : 1) >= u->list->checked_index;
		schema_clear(&query_meta_schema, &meta);
	}
	if (!holds)
		separate(u);
}

/* Asks whether the token has the permissions of its last grant. */
static void
check(struct list_user *u)
{
	const struct list_query		*q = &u->list->query;
	struct updaters			*updaters = &u->list->all->updaters;
	struct wbuf			 w;
	struct list_index_request	 req = {
		.datacenter = (char *)(uintptr_t)q->datacenter,
		.token = u->token, .topic = kind_get(q->kind)->topic,
		.key = (char *)(uintptr_t)kind_topic_key(q),
		.history_id = HISTORY_ID_UNKNOWN, .allow_stale = true
	};

	wb_init(&w, 0);
	schema_encode(&list_index_request_schema, &req, &w);
	u->list->nchecks++;
	u->check = updaters->call("Disco.ListIndex", w.p, w.len, CHECK_MS,
	    on_checked, u, updaters->arg);
	wb_free(&w);
}

/*
 * Returns true if a server with the rows of this index has just confirmed every
 * user.  Otherwise it starts those checks, and the query waits for them.
 */
static bool
all_checked(struct list *l, uint64_t index)
{
	struct list_user	*u;

	if (l->nchecks == 0 && l->checked_index == index) {
		l->checked_index = 0;
		return true;
	}
	if (l->nchecks == 0) {
		l->checked_index = index;
		RB_FOREACH(u, list_users, &l->users)
			if (is_sharing(u))
				check(u);
	}
	if (l->nchecks > 0)
		updater_delay(l->shared->updater, CHECK_MS);
	return false;
}

/* ---- the shared copy ---- */

static bool
is_as_recent(const struct rowset *shared, const struct rowset *own)
{
	if (own->index == 0)
		return true;
	/* The index of some lists also rises while their rows stay the same. */
	return shared->summary.history == own->summary.history &&
	    (shared->index >= own->index ||
	    !rowset_compare(own, shared, NULL, NULL));
}

static bool
may_join(const struct list_user *u)
{
	const struct copy	*shared = u->list->shared;

	return u->granted && !is_sharing(u) && shared->state == COPY_CURRENT &&
	    copy_rowset(shared)->live &&
	    is_as_recent(copy_rowset(shared), copy_rowset(u->copy));
}

void
share_admit(struct list_user *u)
{
	if (!may_join(u))
		return;
	u->list->checked_index = 0;
	LIST_REMOVE(u, candidate_entry);
	copy_move_user(u, u->list->shared);
}

/* A reader's callback can end the grant of any candidate. */
void
share_admit_all(struct list *l)
{
	struct list_user	*u;

	if (LIST_EMPTY(&l->candidates))
		return;
	RB_FOREACH(u, list_users, &l->users)
		share_admit(u);
}

void
share_failed(struct list *l)
{
	struct list_user	*u;

	LIST_FOREACH(u, &l->candidates, candidate_entry)
		updater_delay(u->copy->updater, 0);
	if (!LIST_EMPTY(&l->candidates))
		updater_pull(l->shared->updater);
}

const char *
share_token(struct list *l)
{
	return provider(l)->token;
}

void
share_denied(struct list *l)
{
	struct list_user	*u = provider(l);

	updater_refresh(l->shared->updater);
	if (is_sharing(u))
		separate(u);
	else
		share_doubt(u);
}

bool
share_prepare(struct list *l)
{
	struct list_user	*u;

	RB_FOREACH(u, list_users, &l->users)
		if (is_sharing(u))
			ask(u);
	return l->nlapsed == 0;
}

/*
 * A response from a server with a leader shows that there is no outage.  If the
 * streams still fail after a few of those, each user has to make its own query.
 */
bool
share_accept(struct list *l, const struct query_meta *meta)
{
	struct list_user	*u;

	if (!meta->known_leader && !meta->filtered)
		return all_checked(l, meta->index);
	l->checked_index = 0;
	if (l->nprobes < PROBES_MAX) {
		updater_subscribe_in(l->shared->updater,
		    l->nprobes++ == 0 ? 0 : PROBE_MS);
		return false;
	}
	l->nprobes = 0;
	RB_FOREACH(u, list_users, &l->users)
		if (is_sharing(u))
			separate(u);
	return false;
}
