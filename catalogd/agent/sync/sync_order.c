/*
 * The order of anti-entropy's writes: which item goes next, and which waits.
 *
 * The servers may apply concurrent calls in any order.  So two writes are never
 * under way together if they concern the same service or the same check.  As in
 * the catalog, the case of IDs is ignored.
 *
 * An instance counts as healthy while the catalog lacks its critical checks.
 * So those are sent with its registration, or are accepted before it starts.
 */
#include <limits.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/second_id.h"
#include "catalogd/agent/sync/sync_int.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"

/* No further write starts beyond this size, to spare the servers' memory. */
#define WRITING_BYTES	(1u << 20)
/* After so many waiting items, the search goes on with the next owner. */
#define SKIPPED_MAX	(4 * SYNC_SLOTS)
/* The most checks of a service that are examined for each of its writes. */
#define SIBLINGS_MAX	64
/* After so many failures, a critical check no longer holds back a service. */
#define AHEAD_TRIES	3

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

/* ---- the checks in a service's registration ---- */

/* Maintenance without a token uses that of its service. */
struct spare_token *
sync_spare_of(struct agent *a, struct local_check *c)
{
	struct local_service	*l;

	return c->spare.secret == NULL && c->kind == CHECK_NONE &&
	    (l = agent_service_find(a, c->chk.service_id)) != NULL ? &l->spare :
	    &c->spare;
}

bool
sync_shares_tokens(struct agent *a, const struct local_service *l,
    struct local_check *c)
{
	return strcmp(agent_token_of(a, c->token),
	    agent_token_of(a, l->token)) == 0 &&
	    str_equal(sync_spare_of(a, c)->secret, l->spare.secret);
}

/* A maintenance has the operator's token, which may have ended since. */
bool
sync_goes_with(struct agent *a, const struct local_service *l,
    struct local_check *c)
{
	return sync_shares_tokens(a, l, c) || (c->kind == CHECK_NONE &&
	    str_equal(maintenance_check_target(c->chk.check_id), l->svc.id));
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

/* ---- critical checks go ahead of services ---- */

static bool
is_missing_failure(struct agent *a, const struct local_check *c)
{
	return c != NULL && !c->in_sync && c->failures < AHEAD_TRIES &&
	    str_equal(c->chk.status, HEALTH_CRITICAL) &&
	    !displaces_unsynced(a, c);
}

/* Each goes ahead once in a run, so one that flaps cannot starve services. */
static struct local_check *
next_node_failure(const struct sync *s)
{
	struct local_check	*c = NULL;

	if (s->sent_ahead != NULL)
		c = agent_check_find(s->agent, s->sent_ahead);
	if (c != NULL && !str_empty(c->chk.service_id))
		c = NULL;
	do
		c = agent_live_check_of(s->agent, "", c);
	while (c != NULL && !is_missing_failure(s->agent, c));
	return c;
}

static bool
writes_node_failure(const struct sync *s)
{
	for (const struct write *w = s->writes; w < s->writes + SYNC_SLOTS; w++)
		if (w->sync != NULL && w->push == PUSH_CHECK &&
		    *w->service_id == '\0' && is_missing_failure(s->agent,
		    agent_check_find(s->agent, w->id)))
			return true;
	return false;
}

/*
 * Returns a critical check of l that has another token, or NULL.  Its write
 * registers the service too.
 */
static struct local_check *
separate_failure(struct agent *a, const struct local_service *l)
{
	struct local_check	*c = NULL;

	while ((c = agent_live_check_of(a, l->svc.id, c)) != NULL)
		if (is_missing_failure(a, c) && !sync_goes_with(a, l, c))
			break;
	return c;
}

/* Returns u, or a check that goes ahead of it, or NULL if u must wait. */
static struct unsynced *
failures_first(struct sync *s, struct unsynced *u)
{
	const struct local_service	*l;
	struct local_check		*c;

	l = agent_service_find(s->agent, sync_service_of(u));
	if (l == NULL || l->in_sync)
		return u;
	if ((c = next_node_failure(s)) != NULL) {
		if (sync_conflicts(s, &c->out, NULL))
			return NULL;
		str_set(&s->sent_ahead, c->chk.check_id);
		return &c->out;
	}
	if (writes_node_failure(s))
		return NULL;
	return (c = separate_failure(s->agent, l)) != NULL ? &c->out : u;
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

static struct unsynced *
next_in_turn(struct sync *s)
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

struct unsynced *
sync_choose(struct sync *s)
{
	struct unsynced	*u = next_in_turn(s);

	return u != NULL ? failures_first(s, u) : NULL;
}

bool
sync_has_untried(struct sync *s)
{
	struct search	q = { .fresh_first = true };

	return find_item(s, &q) != NULL && q.failures == 0;
}
