/*
 * What happens by time: queries that waited too long, views without questions,
 * eviction, old views.  See names.h.
 *
 * A view that is not confirmed any more is unsure, and serves for as long as
 * the configuration says.  One that was not followed for a while is old: it
 * serves only if there is no new one after NAMES_STALE_MS (RFC 8767), or at
 * once while catalogd is not running.  Hosts may have failed since, so catalogd
 * first corrects it by what gossip knows.
 */
#include <stdlib.h>
#include <string.h>

#include "dnsd/names_i.h"

/* While views that were used once are this small a part, they are spared. */
#define ONCE_PART	8
/* Messages above this size are dropped by size, and the others by age. */
#define LARGE_BYTES	(NAMES_KEPT_BYTES / 1024)

/* ---- old views ---- */

static size_t
kept_max(const struct names *ns)
{
	return ns->max > NAMES_KEPT_MAX ? ns->max : NAMES_KEPT_MAX;
}

static void
drop_kept(struct names *ns, struct name *e)
{
	name_set_view(ns, e, NULL);
	name_set_state(ns, e, NAME_IDLE);
	name_release(ns, e);
}

/* Old views are dropped from the head of their list. */
static void
drop_first(struct names *ns, struct name *e)
{
	TAILQ_REMOVE(&ns->kept, e, entry);
	TAILQ_INSERT_HEAD(&ns->kept, e, entry);
}

/* Returns the entry with the largest message, if large and no less than v's. */
static struct name *
largest_saved(struct names *ns, const struct view *v)
{
	struct name_list	*lists[] = {
		&ns->kept, &ns->waiting, &ns->live
	};
	struct name		*e, *found = NULL;
	size_t			 most = LARGE_BYTES;

	if (v->raw_len > most)
		most = v->raw_len - 1;
	for (size_t i = 0; i < NELEM(lists); i++)
		TAILQ_FOREACH(e, lists[i], entry)
			if (e->view != NULL && e->view != v &&
			    e->view->raw != NULL && e->view->raw_len > most) {
				found = e;
				most = e->view->raw_len;
			}
	return found;
}

/* A watched view still serves, but is no longer saved. */
static void
drop_saved(struct names *ns, struct name *e)
{
	if (e->state == NAME_KEPT) {
		drop_kept(ns, e);
		return;
	}
	ns->raw_bytes -= e->view->raw_len;
	free(e->view->raw);
	e->view->raw = NULL;
	name_note_removal(ns, e);
}

static bool
has_room(const struct names *ns, size_t bytes)
{
	return bytes <= NAMES_KEPT_BYTES - ns->raw_bytes;
}

bool
names_make_room(struct names *ns, const struct view *v)
{
	struct name	*e;

	if (has_room(ns, v->raw_len))
		return true;
	if ((e = largest_saved(ns, v)) != NULL) {
		drop_saved(ns, e);
		return true;
	}
	if (v->raw_len > LARGE_BYTES)
		return false;
	/* The spare room saves a search for each of the next small views. */
	while (!has_room(ns, v->raw_len + LARGE_BYTES) && ns->nkept > 0)
		drop_kept(ns, TAILQ_FIRST(&ns->kept));
	return has_room(ns, v->raw_len);
}

/*
 * Stops to watch a name, and keeps its view if that may serve in an outage.  An
 * expendable view never displaces another.  Can free the entry.
 */
static void
retire(struct names *ns, struct name *e, bool expendable, uint64_t now)
{
	if (e->view == NULL || e->view->raw == NULL || ns->stale_ms == 0) {
		name_stop_watch(ns, e, NAME_IDLE);
		name_release(ns, e);
		return;
	}
	e->old = true;
	if (e->unsure == 0)
		e->unsure = now;
	name_stop_watch(ns, e, NAME_KEPT);
	if (expendable)
		drop_first(ns, e);
}

static void
limit_kept(struct names *ns)
{
	while (ns->nkept > kept_max(ns))
		drop_kept(ns, TAILQ_FIRST(&ns->kept));
}

uint64_t
name_age(const struct name *e, uint64_t now)
{
	return e->unsure == 0 ? 0 : e->aged + (now - e->unsure);
}

bool
name_too_old(const struct names *ns, const struct name *e, uint64_t now)
{
	if (e->view->expires_ms != 0 && e->view->expires_ms <= now)
		return true;
	return name_age(e, now) > ns->stale_ms;
}

bool
name_usable(const struct names *ns, const struct name *e)
{
	if (e->view == NULL)
		return false;
	return !e->old || e->state == NAME_LIVE || !ns->linked;
}

void
name_unsure(struct names *ns, struct name *e, uint64_t now)
{
	if (e->unsure == 0)
		e->unsure = now;
	if (e->state == NAME_WAITING)
		name_go_live(ns, e, now);
	name_wake_all(ns, e, false);
}

void
names_corrected(struct names *ns, enum view_kind kind, const char *name,
    struct view *v, bool frozen, uint64_t now)
{
	struct name	*e = name_by_text(ns, kind, name);
	uint64_t	 unsure, aged;
	size_t		 saved_len;

	if (e == NULL || (e->state != NAME_LIVE && e->state != NAME_WAITING)) {
		view_free(v);
		return;
	}
	unsure = frozen ? 0 : e->unsure;
	aged = frozen ? 0 : e->aged;
	if (e->view != NULL && e->view->raw != NULL) {
		v->raw = e->view->raw;
		v->raw_len = e->view->raw_len;
		e->view->raw = NULL;
		ns->raw_bytes -= v->raw_len;
	}
	saved_len = e->saved_len;
	name_set_view(ns, e, v);
	e->saved_len = e->saved ? saved_len : 0;
	e->unsure = unsure;
	e->aged = aged;
	name_unsure(ns, e, now);
	if (frozen)
		e->unsure = 0;
}

const uint8_t *
names_last(struct names *ns, enum view_kind kind, const char *name,
    size_t *len)
{
	struct name	*e = name_by_text(ns, kind, name);

	if (e == NULL || e->view == NULL || e->view->raw == NULL)
		return NULL;
	*len = e->view->raw_len;
	return e->view->raw;
}

void
names_stale(struct names *ns, uint64_t ms)
{
	ns->stale_ms = ms;
}

void
names_limit_leaderless(struct names *ns, uint64_t ms)
{
	ns->max_leaderless_ms = ms;
}

void
names_set_leaderless(struct names *ns, bool leaderless, uint64_t now)
{
	if (!ns->leaderless)
		ns->leaderless_since = now;
	ns->leaderless = leaderless;
}

/* A server without a leader keeps confirming views, so they never grow old. */
enum found
names_find_for_query(struct names *ns, enum view_kind kind, const char *name,
    size_t len, uint64_t now, const struct view **v)
{
	/* In "web dc2" another datacenter follows the space. */
	if (ns->leaderless && now - ns->leaderless_since >= ns->max_leaderless_ms &&
	    kind != VIEW_OUTSIDE && memchr(name, ' ', len) == NULL)
		return FOUND_FAIL;
	return names_find(ns, kind, name, len, now, v);
}

void
names_unlinked(struct names *ns, uint64_t now)
{
	struct name	*e;

	ns->linked = false;
	TAILQ_FOREACH(e, &ns->live, entry)
		if (e->kind != VIEW_OUTSIDE && e->unsure == 0)
			e->unsure = now;
}

void
names_keep(struct names *ns, enum view_kind kind, const char *name,
    struct view *v, uint64_t age_ms, uint64_t now)
{
	char		 folded[DNS_NAME_MAX + 1];
	struct name	*e;
	size_t		 n = name_fold(name, folded);

	if (n == 0 || age_ms > ns->stale_ms || ns->nkept >= kept_max(ns) ||
	    (v->raw != NULL && !has_room(ns, v->raw_len)) ||
	    table_get(ns, kind, folded, n) != NULL) {
		view_free(v);
		return;
	}
	e = table_add(ns, kind, folded, n, name);
	name_set_view(ns, e, v);
	e->old = true;
	e->aged = age_ms;
	e->unsure = now;
	name_set_state(ns, e, NAME_KEPT);
	drop_first(ns, e);
}

/* ---- eviction ---- */

/*
 * This is a segmented LRU.  A new view waits in the queue `once`, and moves to
 * `reused` if it is queried again, so a scan of many names evicts only its own
 * views.  A query merely sets `used`.  A view is put in its right place when it
 * reaches the head of its queue.
 */

static int
queue_cmp(const struct name *a, const struct name *b)
{
	if (a->queued_ms != b->queued_ms)
		return a->queued_ms < b->queued_ms ? -1 : 1;
	return a->queued_seq < b->queued_seq ? -1 :
	    a->queued_seq > b->queued_seq;
}
RB_GENERATE_INTERNAL(name_tree, name, queue_entry, queue_cmp,
    static __attribute__((unused)))

void
name_dequeue(struct names *ns, struct name *e)
{
	ns->npinned -= e->pinned;
	e->pinned = false;
	if (e->queue == NULL)
		return;
	RB_REMOVE(name_tree, &e->queue->tree, e);
	e->queue->n--;
	e->queue = NULL;
}

static void
enqueue(struct names *ns, struct name *e, uint64_t at_ms)
{
	name_dequeue(ns, e);
	e->queued_ms = at_ms;
	e->queued_seq = ++ns->seq;
	e->queue = e->reused ? &ns->reused : &ns->once;
	RB_INSERT(name_tree, &e->queue->tree, e);
	e->queue->n++;
}

static size_t
evictable(const struct names *ns)
{
	return ns->once.n + ns->reused.n;
}

/* There must be an evictable view. */
static void
evict(struct names *ns, uint64_t now)
{
	struct name	*e;

	for (;;) {
		e = RB_MIN(name_tree, ns->once.n > evictable(ns) / ONCE_PART ?
		    &ns->once.tree : &ns->reused.tree);
		if (e->used < e->queued_ms + (e->reused ? 1 : NAMES_REUSE_MS))
			break;
		e->reused = true;
		enqueue(ns, e, e->used);
	}
	ns->evictions++;
	retire(ns, e, !e->reused, now);
	limit_kept(ns);
}

/* A zone that fills the table still leaves some room for other names. */
static size_t
evictable_max(const struct names *ns)
{
	return ns->max > ns->npinned + DNS_VIEWS_MIN ? ns->max - ns->npinned :
	    DNS_VIEWS_MIN;
}

void
name_go_live(struct names *ns, struct name *e, uint64_t now)
{
	if (e->state == NAME_LIVE)
		return;
	while (evictable(ns) + !e->pinned > evictable_max(ns))
		evict(ns, now);
	name_set_state(ns, e, NAME_LIVE);
	if (!e->pinned)
		enqueue(ns, e, now);
}

void
names_limit(struct names *ns, size_t max, uint64_t now)
{
	ns->max = max;
	while (evictable(ns) > evictable_max(ns))
		evict(ns, now);
}

void
names_trim(struct names *ns, size_t n, uint64_t now)
{
	while (ns->nwatched > n && evictable(ns) > DNS_VIEWS_MIN)
		evict(ns, now);
}

enum found
names_pin(struct names *ns, enum view_kind kind, const char *name, size_t len,
    uint64_t now, const struct view **v)
{
	struct name	*e = table_get(ns, kind, name, len);
	enum found	 found;

	if ((e == NULL || !e->pinned) && ns->npinned >= ns->max)
		return FOUND_FAIL;
	found = names_find(ns, kind, name, len, now, v);
	if (found == FOUND_WAIT && ns->wanted == ns->turn)
		return FOUND_FAIL;
	e = table_get(ns, kind, name, len);
	if (e != NULL && (e->state == NAME_LIVE || e->state == NAME_WAITING)) {
		name_dequeue(ns, e);
		e->pinned = true;
		ns->npinned++;
	}
	return found;
}

void
names_unpin_all(struct names *ns)
{
	struct name	*e;

	TAILQ_FOREACH(e, &ns->waiting, entry)
		name_dequeue(ns, e);
	TAILQ_FOREACH(e, &ns->live, entry)
		if (e->pinned)
			enqueue(ns, e, e->used);
}

/* ---- time ---- */

static void
sweep_none(struct names *ns, uint64_t now)
{
	struct name	*e;

	/* The list is in order of time. */
	while ((e = TAILQ_FIRST(&ns->none)) != NULL &&
	    now - e->used >= NAMES_NONE_MAX_MS) {
		name_set_state(ns, e, NAME_IDLE);
		name_release(ns, e);
	}
}

/* Stops to watch names of the list without a question for `idle` ms. */
static void
sweep_watched(struct names *ns, struct name_list *l, uint64_t idle,
    uint64_t now)
{
	struct name	*e, *next;

	for (e = TAILQ_FIRST(l); e != NULL; e = next) {
		next = TAILQ_NEXT(e, entry);
		if (TAILQ_EMPTY(&e->parked) && now - e->used >= idle)
			retire(ns, e, false, now);
	}
}

/*
 * Asks once for the correction of an old view, and returns true in that tick.
 * A pinned view is left out, because the result would be sent to secondaries.
 */
static bool
awaits_correction(struct names *ns, struct name *e, uint64_t now)
{
	if (e->correcting_ms == 0 && !e->pinned && ns->linked &&
	    ns->ops->correct != NULL &&
	    ns->ops->correct(e->kind, e->text, ns->arg))
		e->correcting_ms = now;
	return e->correcting_ms == now;
}

/*
 * Names without a new view after NAMES_STALE_MS are answered from the old one.
 * They wait for its correction until the next tick.
 */
static void
sweep_waiting(struct names *ns, uint64_t now)
{
	struct name	*e;

 again:
	TAILQ_FOREACH(e, &ns->waiting, entry)
		if ((e->view != NULL || name_optional(e)) &&
		    now - e->asked >= NAMES_STALE_MS &&
		    !awaits_correction(ns, e, now)) {
			/* A woken query may move other names in the list. */
			name_unsure(ns, e, now);
			goto again;
		}
}

static void
sweep_kept(struct names *ns, uint64_t now)
{
	struct name	*e, *next;

	limit_kept(ns);
	for (e = TAILQ_FIRST(&ns->kept); e != NULL; e = next) {
		next = TAILQ_NEXT(e, entry);
		if (name_too_old(ns, e, now))
			drop_kept(ns, e);
	}
}

void
names_tick(struct names *ns, uint64_t now)
{
	struct parked	*p, *next;

	/* A query that is parked again keeps its deadline, but not its place. */
	TAILQ_FOREACH_SAFE(p, &ns->age, age_entry, next)
		if (p->deadline <= now)
			name_unpark(ns, p, true);
	sweep_none(ns, now);
	sweep_waiting(ns, now);
	sweep_watched(ns, &ns->waiting, NAMES_WAIT_MS, now);
	names_take_turns(ns);
	if (now - ns->swept >= NAMES_SWEEP_MS) {
		ns->swept = now;
		sweep_watched(ns, &ns->live, NAMES_IDLE_MS, now);
		sweep_kept(ns, now);
	}
}

uint64_t
names_due(const struct names *ns)
{
	if (ns->nparked > 0 || ns->nnone > 0 || ns->nwaiting > 0)
		return NAMES_TICK_MS;
	return ns->nlive > 0 || ns->nkept > 0 ? NAMES_SWEEP_MS : 0;
}
