/*
 * The order of anti-entropy's writes: which item goes next, and which waits.
 *
 * The servers may apply concurrent calls in any order.  So two writes are never
 * under way together if they concern the same service or the same check.  As in
 * the catalog, the case of IDs is ignored.
 */
#include <limits.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/second_id.h"
#include "catalogd/agent/sync/sync_int.h"

/* No further write starts beyond this size, to spare the servers' memory. */
#define WRITING_BYTES	(1u << 20)
/* After so many waiting items, the search goes on with the next owner. */
#define SKIPPED_MAX	(4 * SYNC_SLOTS)
/* The most checks of a service that are examined for each of its writes. */
#define SIBLINGS_MAX	64

const char *
sync_owner_of(const struct unsynced *u)
{
	return u->service != NULL ? u->service->owner : u->check->owner;
}

const char *
sync_service_of(const struct unsynced *u)
{
	return u->service != NULL ? u->service->svc.id :
	    str_or(u->check->chk.service_id, "");
}

/* A check is sent with its service, which may be what the servers reject. */
static unsigned
failures_of(struct agent *a, const struct unsynced *u)
{
	const struct local_service	*l;

	if (u->service != NULL)
		return u->service->failures;
	l = agent_service_find(a, u->check->chk.service_id);
	return l != NULL && l->failures > u->check->failures ? l->failures :
	    u->check->failures;
}

/* ---- conflicts ---- */

static bool
writes_check(const struct write *w, const char *id)
{
	for (size_t i = 0; i < w->nsent; i++)
		if (strcasecmp(w->sent[i].id, id) == 0)
			return true;
	return w->push != PUSH_SERVICE && strcasecmp(w->id, id) == 0;
}

static bool
is_written(const struct sync *s, const struct local_check *c,
    const struct write *own)
{
	for (const struct write *w = s->writes; w < s->writes + SYNC_SLOTS; w++)
		if (w->sync != NULL && w != own &&
		    writes_check(w, c->chk.check_id))
			return true;
	return false;
}

/* A check's ID can pass from one service to another. */
bool
sync_conflicts(const struct sync *s, const struct unsynced *u,
    const struct write *own)
{
	const char		*id = sync_service_of(u);
	struct local_service	*l;
	struct local_check	*c = NULL;

	if (s->nwrites == (own != NULL ? 1 : 0))
		return false;
	for (const struct write *w = s->writes; w < s->writes + SYNC_SLOTS; w++)
		if (w->sync != NULL && w != own && *id != '\0' &&
		    strcasecmp(w->service_id, id) == 0)
			return true;
	/* A service that is not in sync goes first, with its checks. */
	if ((l = agent_service_any(s->agent, id)) == NULL || l->in_sync)
		return u->check != NULL && is_written(s, u->check, own);
	while ((c = agent_check_of(s->agent, id, c)) != NULL)
		if ((!c->in_sync || l->deleted) && is_written(s, c, own))
			return true;
	return false;
}

/*
 * A service whose check was displaced (displace.h) would count as passing if
 * the catalog lost the first ID before it had the second.
 */
static bool
displaces_unsynced(struct agent *a, const struct local_check *holder)
{
	struct local_check	*c = NULL;

	if (holder->in_sync || (holder->deleted && !holder->moved))
		return false;
	while ((c = second_id_next_unsynced(a, holder->chk.check_id,
	    c)) != NULL)
		if (failures_of(a, &c->out) == 0 &&
		    !str_equal(c->chk.service_id, holder->chk.service_id))
			return true;
	return false;
}

/*
 * A service whose check has to wait for another service waits as a whole, so
 * that it does not lose its former checks before it gets the new one.
 */
static bool
must_wait(const struct sync *s, const struct unsynced *u)
{
	const char		*id = sync_service_of(u);
	struct local_check	*c = NULL;

	if (sync_conflicts(s, u, NULL))
		return true;
	for (unsigned n = 0; *id != '\0' && n < SIBLINGS_MAX &&
	    (c = agent_live_check_of(s->agent, id, c)) != NULL; n++)
		if (!c->in_sync && (is_written(s, c, NULL) ||
		    displaces_unsynced(s->agent, c)))
			return true;
	return u->check != NULL && displaces_unsynced(s->agent, u->check);
}

/* ---- turns ---- */

struct search {
	/* An item that has not failed goes before all that have. */
	bool		 fresh_first;
	bool		 skip_waiting;
	unsigned	 failures;	/* of the item that was found */
};

/* Owners take turns, each with the item that has failed least often. */
static struct unsynced *
find_item(struct sync *s, struct search *q)
{
	struct agent		*a = s->agent;
	struct unsynced		*u, *next = NULL;
	struct local_service	*l;
	struct fair_item	*i, *after;
	unsigned		 n, skipped = 0;

	q->failures = UINT_MAX;
	for (i = fair_queue_first(a->unsynced); i != NULL && q->failures > 0;
	    i = after) {
		u = i->arg;
		after = fair_queue_next(i);
		if ((n = failures_of(a, u)) >= q->failures ||
		    (next != NULL && !(q->fresh_first && n == 0) &&
		    strcmp(sync_owner_of(u), sync_owner_of(next)) != 0))
			continue;
		if (!q->skip_waiting || !must_wait(s, u)) {
			next = u;
			q->failures = n;
		} else if (++skipped % SKIPPED_MAX == 0)
			after = fair_queue_next_client(i);
	}
	if (next == NULL || next->check == NULL)
		return next;
	/* A service goes before its checks, and can take them along. */
	l = agent_service_any(a, next->check->chk.service_id);
	return l != NULL && !l->in_sync && l->failures <= q->failures ?
	    &l->out : next;
}

/* An outage costs one call at a time, and so does a reached rate limit. */
static bool
has_room(const struct sync *s)
{
	size_t	bytes = 0;

	for (size_t i = 0; i < SYNC_SLOTS; i++)
		bytes += s->writes[i].bytes;
	if (s->heard != SYNC_ANSWERED || s->serial)
		return s->nwrites == 0;
	return s->nwrites < SYNC_SLOTS && bytes < WRITING_BYTES;
}

struct unsynced *
sync_choose(struct sync *s)
{
	/* Full runs keep to the turns, so new items cannot starve a retry. */
	struct search	 q = { .fresh_first = !s->full, .skip_waiting = true };
	struct unsynced	*u;

	if (!has_room(s))
		return NULL;
	u = find_item(s, &q);
	/* A retry may well fail again, so it awaits the other writes. */
	if (s->nwrites > 0)
		return q.failures == 0 ? u : NULL;
	/* Two services can have displaced each other's checks. */
	q.skip_waiting = false;
	return u != NULL ? u : find_item(s, &q);
}

bool
sync_has_untried(struct sync *s)
{
	struct search	q = { .fresh_first = true };

	return find_item(s, &q) != NULL && q.failures == 0;
}
