/*
 * Names and their views: see names.h.  Nothing here knows of links, clocks or
 * sockets.
 *
 * A name is an entry in one hash table, by kind and folded name, as long as it
 * is listed, watched, or remembered not to exist.
 */
#include <stdlib.h>
#include <string.h>

#include "common/privsep/loop_report.h"
#include "dnsd/names_i.h"
#include "dnsd/view_message.h"

#define BUCKETS_MIN 256

/* ---- table ---- */

static uint64_t
hash_name(const struct names *ns, enum view_kind kind, const char *p, size_t n)
{
	return hash_bytes(p, n, ns->seed + (uint64_t)kind);
}

struct name *
table_get(const struct names *ns, enum view_kind kind, const char *p,
    size_t len)
{
	uint64_t	 h = hash_name(ns, kind, p, len);
	struct name	*e;

	for (e = ns->bucket[h & (ns->nbuckets - 1)]; e != NULL; e = e->next)
		if (e->hash == h && e->len == len && e->kind == kind &&
		    memcmp(e->text, p, len) == 0)
			return e;
	return NULL;
}

static void
table_resize(struct names *ns, size_t n)
{
	struct name	**b = xcalloc(n, sizeof(*b)), *e, *next;
	size_t		  i;

	for (i = 0; i < ns->nbuckets; i++)
		for (e = ns->bucket[i]; e != NULL; e = next) {
			next = e->next;
			e->next = b[e->hash & (n - 1)];
			b[e->hash & (n - 1)] = e;
		}
	free(ns->bucket);
	ns->bucket = b;
	ns->nbuckets = n;
}

struct name *
table_add(struct names *ns, enum view_kind kind, const char *folded,
    size_t len, const char *spelled)
{
	struct name	 *e = xcalloc(1, sizeof(*e) + 2 * (len + 1));
	struct name	**b;

	if (ns->n >= ns->nbuckets)
		table_resize(ns, ns->nbuckets * 2);
	e->kind = kind;
	e->len = (uint16_t)len;
	e->hash = hash_name(ns, kind, folded, len);
	memcpy(e->text, folded, len);
	memcpy(e->text + len + 1, spelled, len);
	TAILQ_INIT(&e->parked);
	b = &ns->bucket[e->hash & (ns->nbuckets - 1)];
	e->next = *b;
	*b = e;
	ns->n++;
	return e;
}

static const char *
spelled(const struct name *e)
{
	return e->text + e->len + 1;
}

/* ---- states ---- */

static struct name_list *
state_list(struct names *ns, enum name_state s, size_t **count)
{
	switch (s) {
	case NAME_IDLE:
		return NULL;
	case NAME_WAITING:
		*count = &ns->nwaiting;
		return &ns->waiting;
	case NAME_LIVE:
		*count = &ns->nlive;
		return &ns->live;
	case NAME_NONE:
		*count = &ns->nnone;
		return &ns->none;
	case NAME_KEPT:
		*count = &ns->nkept;
		return &ns->kept;
	}
	return NULL;
}

void
name_set_state(struct names *ns, struct name *e, enum name_state s)
{
	struct name_list	*l;
	size_t			*count;

	if ((l = state_list(ns, e->state, &count)) != NULL) {
		TAILQ_REMOVE(l, e, entry);
		(*count)--;
	}
	e->state = s;
	if ((l = state_list(ns, s, &count)) != NULL) {
		TAILQ_INSERT_TAIL(l, e, entry);
		(*count)++;
	}
}

static void
count_raw(struct names *ns, struct name *e)
{
	struct view	*v = e->view;

	if (!names_make_room(ns, v)) {
		free(v->raw);		/* too much to keep on disk */
		v->raw = NULL;
		name_note_removal(ns, e);
		return;
	}
	ns->raw_bytes += v->raw_len;
	ns->changed = true;
}

void
name_set_view(struct names *ns, struct name *e, struct view *v)
{
	name_note_replacement(ns, e, v);
	if (e->view != NULL && e->view->raw != NULL)
		ns->raw_bytes -= e->view->raw_len;
	view_free(e->view);
	e->view = v;
	e->unsure = e->aged = 0;
	e->old = false;
	if (v != NULL && v->absent)
		e->absence_wanted = true;
	if (v != NULL && v->raw != NULL)
		count_raw(ns, e);
}

void
name_release(struct names *ns, struct name *e)
{
	struct name	**p;

	if (e->state != NAME_IDLE || e->list != 0)
		return;
	for (p = &ns->bucket[e->hash & (ns->nbuckets - 1)]; *p != e;
	    p = &(*p)->next)
		;
	*p = e->next;
	ns->n--;
	if (ns->wanted == e)
		ns->wanted = NULL;
	name_set_view(ns, e, NULL);
	free(e);
}

static void
start_watch(struct names *ns, struct name *e, uint64_t now)
{
	e->used = e->asked = now;
	e->reused = e->view != NULL;
	e->correcting_ms = 0;
	ns->nwatched += e->kind != VIEW_OUTSIDE;
	name_set_state(ns, e, NAME_WAITING);
	ns->ops->watch(e->kind, spelled(e), ns->arg);
}

/* Drops the view too, unless the new state is NAME_KEPT. */
void
name_stop_watch(struct names *ns, struct name *e, enum name_state s)
{
	ns->ops->unwatch(e->kind, spelled(e), ns->arg);
	ns->nwatched -= e->kind != VIEW_OUTSIDE;
	name_dequeue(ns, e);
	if (s != NAME_KEPT)
		name_set_view(ns, e, NULL);
	name_set_state(ns, e, s);
}

/* ---- parked queries ---- */

/* Returns when the query arrived that is being answered. */
static uint64_t
query_time(const struct names *ns, uint64_t now)
{
	return ns->resumed != NULL ? ns->resumed->since : now;
}

int
names_park(struct names *ns, const struct origin *o, const uint8_t *q,
    size_t len, uint64_t now, uint64_t deadline)
{
	struct parked	*p;

	if (ns->wanted == NULL)
		return -1;
	if (ns->nparked >= NAMES_PARKED_MAX) {
		ns->refused_parks++;
		return -1;
	}
	p = xmalloc(sizeof(*p) + len);
	p->name = ns->wanted;
	p->since = query_time(ns, now);
	p->deadline = deadline != 0 ? deadline : now + NAMES_WAIT_MS;
	p->origin = *o;
	p->len = len;
	memcpy(p->query, q, len);
	TAILQ_INSERT_TAIL(&p->name->parked, p, name_entry);
	TAILQ_INSERT_TAIL(&ns->age, p, age_entry);
	ns->nparked++;
	ns->nturn += p->name == ns->turn;
	return 0;
}

void
name_unpark(struct names *ns, struct parked *p, bool failed)
{
	const struct parked	*outer = ns->resumed;

	TAILQ_REMOVE(&p->name->parked, p, name_entry);
	TAILQ_REMOVE(&ns->age, p, age_entry);
	ns->nparked--;
	ns->nturn -= p->name == ns->turn;
	ns->resumed = p;
	ns->ops->wake(p, failed, ns->arg);
	ns->resumed = outer;
	free(p);
}

/*
 * wake() may park the query again, here or at another name, so only those that
 * are parked now are woken.  The entry cannot be freed meanwhile: it is watched
 * or listed.
 */
void
name_wake_all(struct names *ns, struct name *e, bool failed)
{
	struct parked	*p, *last = TAILQ_LAST(&e->parked, parked_list);
	bool		 more = last != NULL;

	while (more && (p = TAILQ_FIRST(&e->parked)) != NULL) {
		more = p != last;
		name_unpark(ns, p, failed);
	}
	names_take_turns(ns);
}

/* ---- questions ---- */

/* A flood of unknown names leaves room to refresh those that have a view. */
static bool
may_ask(const struct names *ns, bool has_view)
{
	return ns->nwaiting < (has_view ? 2 : 1) * NAMES_UNKNOWN_MAX;
}

/* A flood of unknown names leaves room for the queries of running lookups. */
static enum found
wait_for_turn(struct names *ns)
{
	if (ns->nturn >= NAMES_TURN_MAX) {
		ns->refused_lookups++;
		return FOUND_FAIL;
	}
	ns->wanted = ns->turn;
	return FOUND_WAIT;
}

void
names_take_turns(struct names *ns)
{
	while (ns->nturn > 0 && may_ask(ns, false))
		name_unpark(ns, TAILQ_FIRST(&ns->turn->parked), false);
}

void
names_report(const struct names *ns, struct loop_report *report)
{
	loop_report_limit(report, "dns_lookups", ns->nwaiting,
	    NAMES_UNKNOWN_MAX, ns->refused_lookups);
	loop_report_limit(report, "dns_waiting_queries", ns->nparked,
	    NAMES_PARKED_MAX, ns->refused_parks);
}

/*
 * A query can need several lookups in a row.  Over a slow link, it would never
 * end if its first result expired while it waited for the next.
 */
static bool
none_holds(const struct names *ns, const struct name *e, uint64_t now)
{
	uint64_t	ms = (uint64_t)ns->nnone * NAMES_NONE_EACH_MS;

	if (ms < NAMES_NONE_MS)
		ms = NAMES_NONE_MS;
	return query_time(ns, now) < e->used + ms &&
	    now - e->used < NAMES_NONE_MAX_MS;
}

static enum found
find_known(struct names *ns, struct name *e, uint64_t now,
    const struct view **v)
{
	switch (e->state) {
	case NAME_IDLE:
	case NAME_KEPT:
		break;
	case NAME_NONE:
		if (none_holds(ns, e, now))
			return e->failed ? FOUND_FAIL : FOUND_NONE;
		break;
	case NAME_WAITING:
	case NAME_LIVE:
		e->used = now;
		if (e->view != NULL && name_too_old(ns, e, now)) {
			if (e->state == NAME_LIVE) {
				name_stop_watch(ns, e, NAME_IDLE);
				break;
			}
			/* Queries may be parked on it, so it keeps waiting. */
			name_set_view(ns, e, NULL);
		}
		if (name_usable(ns, e)) {
			*v = e->view;
			return FOUND_VIEW;
		}
		if (name_optional(e) && (e->state == NAME_LIVE || !ns->linked))
			return FOUND_NONE;
		ns->wanted = e;
		return FOUND_WAIT;
	}
	if (e->view != NULL && name_too_old(ns, e, now))
		name_set_view(ns, e, NULL);
	if (may_ask(ns, e->view != NULL))
		start_watch(ns, e, now);
	else if (e->view == NULL)
		return wait_for_turn(ns);
	if (e->view != NULL && (e->state != NAME_WAITING ||
	    name_usable(ns, e))) {
		*v = e->view;
		return FOUND_VIEW;
	}
	ns->wanted = e;
	return FOUND_WAIT;
}

/* There is no such name, but perhaps others below it, in any datacenter. */
static enum found
not_found(const struct names *ns, enum view_kind kind, const char *name,
    size_t len)
{
	const char	*space = memchr(name, ' ', len);

	if (kind == VIEW_SERVICE)
		return above_has(&ns->services_above, name, len) ? FOUND_ABOVE :
		    FOUND_NONE;
	if (space != NULL)
		len = (size_t)(space - name);
	return (kind == VIEW_NODE || kind == VIEW_QUERY) &&
	    above_has(&ns->above, name, len) ? FOUND_ABOVE : FOUND_NONE;
}

enum found
names_find(struct names *ns, enum view_kind kind, const char *name,
    size_t len, uint64_t now, const struct view **v)
{
	struct name	*e;
	enum found	 f;

	if (len == 0 || len > DNS_NAME_MAX)
		return FOUND_NONE;
	e = table_get(ns, kind, name, len);
	if (names_deny(ns, kind, e, name, len))
		return not_found(ns, kind, name, len);
	if (e == NULL) {
		if (!may_ask(ns, false))
			return wait_for_turn(ns);
		e = table_add(ns, kind, name, len, name);
	}
	f = find_known(ns, e, now, v);
	return f == FOUND_NONE ? not_found(ns, kind, name, len) : f;
}

void
names_follow_absence(struct names *ns, const char *service, size_t len,
    uint64_t now)
{
	struct name	*e = table_get(ns, VIEW_SERVICE, service, len);

	if (e == NULL || e->state != NAME_NONE || !may_ask(ns, false))
		return;
	e->absence_wanted = true;
	start_watch(ns, e, now);
}

bool
names_absence_wanted(struct names *ns, enum view_kind kind, const char *name)
{
	const struct name	*e = name_by_text(ns, kind, name);

	return e != NULL && e->absence_wanted;
}

/* ---- permissions ---- */

void
names_use_acl(struct names *ns, bool use_acl)
{
	ns->use_acl = use_acl;
}

void
names_set_acl(struct names *ns, struct acl *acl)
{
	acl_drop(ns->acl);
	ns->acl = acl;
	ns->acl_known = true;
}

const struct acl *
names_acl(const struct names *ns)
{
	return ns->use_acl ? ns->acl : NULL;
}

bool
names_may_read(struct names *ns, const char *service)
{
	char	name[DNS_NAME_MAX + 1];

	if (!ns->use_acl)
		return true;
	/* A saved view was checked against the permissions of its time. */
	if (!ns->acl_known)
		return names_has_view(ns, VIEW_SERVICE, service);
	name[name_fold(service, name)] = '\0';
	name[strcspn(name, " ")] = '\0';
	return ns->acl != NULL &&
	    acl_allows(ns->acl, ACL_SERVICE, MAY_READ, name);
}

/* ---- what catalogd says ---- */

size_t
name_fold(const char *name, char out[DNS_NAME_MAX + 1])
{
	size_t	i;

	for (i = 0; name[i] != '\0'; i++) {
		if (i == DNS_NAME_MAX)
			return 0;	/* no question can name it */
		out[i] = (char)dns_fold((uint8_t)name[i]);
	}
	out[i] = '\0';
	return i;
}

struct name *
name_by_text(struct names *ns, enum view_kind kind, const char *name)
{
	char	folded[DNS_NAME_MAX + 1];
	size_t	n;

	return (n = name_fold(name, folded)) == 0 ? NULL :
	    table_get(ns, kind, folded, n);
}

void
names_node(struct names *ns, const char *name)
{
	char	folded[DNS_NAME_MAX + 1];

	above_add(&ns->above, folded, name_fold(name, folded));
}

void
names_resync(struct names *ns)
{
	struct name	*e;

	ns->linked = true;
	TAILQ_FOREACH(e, &ns->waiting, entry)
		if (e->kind != VIEW_OUTSIDE)
			ns->ops->watch(e->kind, spelled(e), ns->arg);
	TAILQ_FOREACH(e, &ns->live, entry)
		if (e->kind != VIEW_OUTSIDE)
			ns->ops->watch(e->kind, spelled(e), ns->arg);
}

static void
forget_oldest_none(struct names *ns)
{
	struct name	*e = TAILQ_FIRST(&ns->none);

	name_set_state(ns, e, NAME_IDLE);
	name_release(ns, e);
}

/* The name does not exist, or nobody can say: wakes the queries, and remembers
 * that for a while. */
static void
give_up(struct names *ns, struct name *e, bool failed, uint64_t now)
{
	name_stop_watch(ns, e, NAME_NONE);
	e->used = now;
	e->failed = failed;
	name_wake_all(ns, e, failed);
	if (ns->nnone > NAMES_NONE_MAX)
		forget_oldest_none(ns);
}

int
names_view(struct names *ns, enum view_kind kind, const char *name,
    struct view *v, uint64_t now)
{
	struct name	*e = name_by_text(ns, kind, name);

	if (e == NULL || (e->state != NAME_LIVE && e->state != NAME_WAITING)) {
		view_free(v);
		return -1;
	}
	if (v != NULL) {
		name_set_view(ns, e, v);
		name_go_live(ns, e, now);
		name_wake_all(ns, e, false);
		return 0;
	}
	give_up(ns, e, false, now);
	return 0;
}

struct view *
names_current(struct names *ns, enum view_kind kind, const char *name)
{
	struct name	*e = name_by_text(ns, kind, name);

	if (e == NULL || e->state != NAME_LIVE || e->view == NULL ||
	    e->unsure != 0 || e->old || e->view->alone)
		return NULL;
	return e->view;
}

void
names_append(struct names *ns, enum view_kind kind, const char *name,
    const uint8_t *p, size_t len)
{
	struct name	*e = name_by_text(ns, kind, name);

	if (e == NULL || e->view == NULL || e->view->raw == NULL)
		return;
	ns->raw_bytes -= e->view->raw_len;
	if (view_message_append(e->view, p, len))
		e->saved_len = 0;
	count_raw(ns, e);
}

void
names_failed(struct names *ns, enum view_kind kind, const char *name,
    uint64_t now)
{
	struct name	*e = name_by_text(ns, kind, name);

	if (e == NULL || (e->state != NAME_WAITING && e->state != NAME_LIVE))
		return;
	if (e->view != NULL || name_optional(e))
		name_unsure(ns, e, now);
	else if (e->state == NAME_WAITING)
		give_up(ns, e, true, now);
}

void
names_denied(struct names *ns, enum view_kind kind, const char *name,
    uint64_t now)
{
	struct name	*e = name_by_text(ns, kind, name);

	if (!names_watched(ns, kind, name))
		return;
	if (name_optional(e)) {
		name_set_view(ns, e, NULL);
		name_unsure(ns, e, now);
	} else
		give_up(ns, e, true, now);
}

/* A name that is waiting stays watched, because queries are parked at it. */
static void
drop_view(struct names *ns, struct name *e)
{
	name_set_view(ns, e, NULL);
	if (e->state == NAME_LIVE)
		name_stop_watch(ns, e, NAME_IDLE);
	else if (e->state == NAME_KEPT)
		name_set_state(ns, e, NAME_IDLE);
	name_release(ns, e);
}

size_t
names_prune(struct names *ns, bool (*keep)(const struct view *, void *),
    void *arg)
{
	struct name	*e, *next;
	size_t		 i, n = 0;

	for (i = 0; i < ns->nbuckets; i++)
		for (e = ns->bucket[i]; e != NULL; e = next) {
			next = e->next;
			if (e->view == NULL || e->kind == VIEW_OUTSIDE ||
			    keep(e->view, arg))
				continue;
			drop_view(ns, e);
			n++;
		}
	return n;
}

bool
names_watched(struct names *ns, enum view_kind kind, const char *name)
{
	struct name	*e = name_by_text(ns, kind, name);

	return e != NULL &&
	    (e->state == NAME_LIVE || e->state == NAME_WAITING);
}

bool
names_waiting(struct names *ns, enum view_kind kind, const char *name)
{
	const struct name	*e = name_by_text(ns, kind, name);

	return e != NULL && e->state == NAME_WAITING;
}

bool
names_has_view(struct names *ns, enum view_kind kind, const char *name)
{
	struct name	*e = name_by_text(ns, kind, name);

	return e != NULL && e->view != NULL;
}

void
names_each(struct names *ns, void (*fn)(enum view_kind, const char *,
    struct view *, void *), void *arg)
{
	struct name	*e;
	size_t		 i;

	for (i = 0; i < ns->nbuckets; i++)
		for (e = ns->bucket[i]; e != NULL; e = e->next)
			if (e->view != NULL)
				fn(e->kind, e->text, e->view, arg);
}

bool
names_decides(const struct names *ns)
{
	return ns->decides;
}

void
names_listed(struct names *ns, void (*fn)(enum view_kind, const char *,
    void *), void *arg)
{
	struct name	*e;
	size_t		 i;

	for (i = 0; i < ns->nbuckets; i++)
		for (e = ns->bucket[i]; e != NULL; e = e->next)
			if (name_listed(ns, e))
				fn(e->kind, e->text, arg);
}

void
names_stats(const struct names *ns, struct names_stats *st)
{
	st->listed = ns->nlisted;
	st->views = ns->nlive;
	st->waiting = ns->nwaiting;
	st->parked = ns->nparked;
	st->evictions = ns->evictions;
}

struct names *
names_new(const struct names_ops *ops, void *arg, uint64_t seed)
{
	struct names	*ns = xcalloc(1, sizeof(*ns));

	ns->ops = ops;
	ns->arg = arg;
	ns->seed = seed;
	TAILQ_INIT(&ns->live);
	TAILQ_INIT(&ns->none);
	TAILQ_INIT(&ns->waiting);
	TAILQ_INIT(&ns->kept);
	RB_INIT(&ns->once.tree);
	RB_INIT(&ns->reused.tree);
	ns->max = DNS_VIEWS_SERVER;
	ns->linked = true;
	ns->stale_ms = ns->max_leaderless_ms = UINT64_MAX;
	TAILQ_INIT(&ns->age);
	ns->turn = xcalloc(1, sizeof(*ns->turn));
	TAILQ_INIT(&ns->turn->parked);
	table_resize(ns, BUCKETS_MIN);
	return ns;
}

void
names_free(struct names *ns)
{
	struct name	*e, *next;
	struct parked	*p;
	size_t		 i;

	if (ns == NULL)
		return;
	while ((p = TAILQ_FIRST(&ns->age)) != NULL) {
		TAILQ_REMOVE(&ns->age, p, age_entry);
		free(p);
	}
	for (i = 0; i < ns->nbuckets; i++)
		for (e = ns->bucket[i]; e != NULL; e = next) {
			next = e->next;
			view_free(e->view);
			free(e);
		}
	names_clear_removals(ns);
	acl_drop(ns->acl);
	free(ns->turn);
	free(ns->bucket);
	free(ns);
}
