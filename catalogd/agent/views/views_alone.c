/*
 * Views while agents know more than servers: the last that one said, corrected
 * by what agents know since (overlay.h).
 *
 *	VIEW with an error ---> dnsd's LAST_VIEW ---> VIEW, corrected
 *	no VIEW in time    ---> the same
 *	news from gossip   ---> VIEW, if that changes it
 *	a server answers   ---> for a while what it says is corrected, too
 *	it has no leader   ---> as long as that lasts
 *	a note is faster   ---> VIEW that recalls ---> LAST_VIEW ---> VIEW,
 *	than the servers	corrected until they have caught up
 *
 * What no server has is told with index 0: only that grows old in dnsd.
 *
 * dnsd has the last view, also from before it was started, so nothing is kept
 * here as long as servers keep up.  One that comes back has the catalog as it
 * was: until it has heard from gossip who has gone since, its word would bring
 * the dead back.
 */
#include <stdlib.h>
#include <strings.h>

#include "catalogd/agent/views/views_i.h"
#include "common/types/errors.h"

#define NO_TIME		UINT64_MAX

static void
set_base(struct views *vs, struct view *v, const struct msg_view *m)
{
	alone_forget(vs, v);
	v->base = xcalloc(1, sizeof(*v->base));
	schema_copy(&msg_view_schema, v->base, m);
	vs->nbase++;
}

void
alone_forget(struct views *vs, struct view *v)
{
	v->recalled = false;
	if (v->base == NULL)
		return;
	schema_clear(&msg_view_schema, v->base);
	free(v->base);
	v->base = NULL;
	vs->nbase--;
}

/* Gossip knows this datacenter's nodes alone. */
static bool
is_ours(const struct views *vs, const char *dc)
{
	return str_empty(dc) || strcasecmp(dc, vs->dc) == 0;
}

static struct overlay
overlay_of(const struct views *vs, enum overlay_mode mode)
{
	return (struct overlay){ .mode = mode, .said = vs->said,
	    .acls = vs->acls, .self = vs->ops.node,
	    .member = vs->ops.member, .may = vs->ops.may, .arg = vs->ops.arg };
}

static enum overlay_mode
mode_of(const struct views *vs, const struct view *v)
{
	if (v->alone)
		return OVERLAY_ALONE;
	if (v->until != 0)
		return OVERLAY_AFTER;
	return vs->guarded ? OVERLAY_GUARDED : OVERLAY_AHEAD;
}

static void
correct(const struct views *vs, const struct view *v, struct msg_view *m)
{
	struct overlay	o = overlay_of(vs, mode_of(vs, v));

	if (vs->corrects && is_ours(vs, m->datacenter) &&
	    is_ours(vs, m->answered_by))
		overlay_view(&o, m);
	if (v->kind == VIEW_REVERSE)
		overlay_rank_owners(&o, m);
}

/* Do agents know such a name, of which dnsd may never have heard? */
static bool
is_said(const struct views *vs, const struct view *v)
{
	struct overlay	o = overlay_of(vs, OVERLAY_ALONE);

	return vs->corrects && is_ours(vs, v->dc) &&
	    overlay_knows(&o, v->kind, v->name);
}

static bool
takes_notes(const struct views *vs, const struct view *v)
{
	return vs->corrects && v->kind == VIEW_SERVICE && is_ours(vs, v->dc);
}

/* May agents know more of the name than the servers have said? */
static bool
is_behind(const struct views *vs, const struct view *v)
{
	struct overlay	o = overlay_of(vs, mode_of(vs, v));

	return o.mode <= OVERLAY_AFTER || v->contested ||
	    (takes_notes(vs, v) && overlay_concerns(&o, v->name));
}

bool
alone_is_idle(const struct views *vs, const struct view *v)
{
	return v->sent == v->watchers && v->failed == 0 && v->base == NULL &&
	    !vs->frozen && !is_behind(vs, v);
}

static void
tell_corrected(struct views *vs, struct view *v)
{
	struct msg_view	 m;

	schema_copy(&msg_view_schema, &m, v->base);
	m.alone = v->alone;
	if (v->alone && !v->frozen)
		m.index = 0;
	correct(vs, v, &m);
	view_tell(vs, v, &m);
	schema_clear(&msg_view_schema, &m);
}

void
alone_failed(struct views *vs, struct view *v, const char *error)
{
	bool	last = v->base != NULL;

	v->alone = true;
	/* From now on it grows old, which the error says. */
	if (last && !v->frozen)
		tell_corrected(vs, v);
	else
		view_error(vs, v, error, !last && is_said(vs, v));
	v->frozen = false;
}

void
views_unreachable(struct views *vs)
{
	struct view	*v;

	RB_FOREACH(v, view_tree, &vs->tree)
		if (vs->frozen && !v->alone && v->sent != 0 &&
		    is_ours(vs, v->dc))
			alone_failed(vs, v, ERR_NO_SERVERS);
}

/* This waits for the next turn, in which a list may have its local copy. */
void
alone_release(struct views *vs)
{
	if (!vs->silent || vs->release_ms != 0)
		return;
	vs->release_ms = vs->ops.now(vs->ops.arg) + 1;
	vs->ops.changed(vs->ops.arg);
}

void
views_silent(struct views *vs, bool silent)
{
	vs->silent = silent;
	vs->release_ms = 0;
	alone_release(vs);
}

/* Returns when to call it again. */
static uint64_t
release_workers(struct views *vs, uint64_t now)
{
	struct view	*v;

	if (vs->release_ms == 0)
		return NO_TIME;
	if (now < vs->release_ms)
		return vs->release_ms;
	vs->release_ms = 0;
	RB_FOREACH(v, view_tree, &vs->tree)
		if ((v->sent | v->failed) != v->watchers)
			alone_failed(vs, v, ERR_NO_SERVERS);
	return NO_TIME;
}

void
alone_denied(struct views *vs, struct view *v, const char *error)
{
	alone_forget(vs, v);
	v->alone = v->frozen = false;
	v->until = v->sent = v->failed = v->hash = 0;
	view_error(vs, v, error, false);
}

static void
set_due(struct views *vs, const struct view *v)
{
	if (mode_of(vs, v) == OVERLAY_AFTER && v->until < vs->due)
		vs->due = v->until;
}

void
alone_answered(struct views *vs, struct view *v, struct msg_view *m)
{
	struct overlay	o = overlay_of(vs, mode_of(vs, v));

	vs->ops.learn(NULL, vs->ops.arg);
	if (v->alone)
		v->until = vs->ops.now(vs->ops.arg) + OVERLAY_AFTER_MS;
	else if (!vs->frozen && takes_notes(vs, v))
		overlay_overtake(&o, v->name, v->base, m);
	v->alone = v->frozen = vs->frozen && is_ours(vs, v->dc);
	v->contested = v->kind == VIEW_REVERSE && m->entries.n > 1;
	alone_forget(vs, v);
	if (!is_behind(vs, v))
		return;
	if (v->frozen && m->index == 0)
		m->index = 1;
	set_base(vs, v, m);
	m->alone = v->frozen;
	correct(vs, v, m);
	set_due(vs, v);
	vs->ops.changed(vs->ops.arg);
}

static struct view *
find(struct views *vs, enum view_kind kind, const char *name, char *dc)
{
	struct view	 key = {
		.kind = kind, .name = (char *)(uintptr_t)str_or(name, ""),
		.dc = dc
	};

	return RB_FIND(view_tree, &vs->tree, &key);
}

void
views_last(struct views *vs, unsigned worker, const struct msg_view *m)
{
	struct view	*v = find(vs, (enum view_kind)m->kind, m->name,
			    m->datacenter);

	if (v == NULL)
		return;
	v->recalled = false;
	/* The servers have neither responded nor failed in time. */
	if ((v->sent | v->failed) == 0)
		v->alone = true;
	/* This worker's queries wait for the result. */
	if (v->alone && (v->sent >> worker & 1) == 0) {
		if (v->base == NULL)
			set_base(vs, v, m);
		tell_corrected(vs, v);
		return;
	}
	/* Another may have sent its own, or a server has answered since. */
	if (v->base != NULL || !is_behind(vs, v))
		return;
	if (v->alone ? (v->failed >> worker & 1) == 0 : view_hash(m) != v->hash)
		return;
	set_base(vs, v, m);
	tell_corrected(vs, v);
}

/* What DNS has of a service of ours, while no server answers; or NULL. */
static const struct msg_view *
last_view(struct views *vs, const char *service)
{
	struct view	*v = find(vs, VIEW_SERVICE, service, NULL);

	return v != NULL && v->alone ? v->base : NULL;
}

/* ---- users of the API ---- */

static struct health_known
known_for(struct views *vs, const struct service_request *q, bool led)
{
	struct health_known	k = {
		.overlay = overlay_of(vs, led ? OVERLAY_AFTER : OVERLAY_ALONE),
		.view = last_view(vs, q->service_name),
		.now = vs->ops.now(vs->ops.arg)
	};

	k.overlay.token = str_or(q->token, "");
	return k;
}

bool
views_recovering(const struct views *vs)
{
	return health_recovering(vs->health, vs->ops.now(vs->ops.arg));
}

bool
views_doubt_index(struct views *vs, const struct service_request *q)
{
	return health_doubts_index(vs->health, q, vs->ops.now(vs->ops.arg));
}

void
views_answered(struct views *vs, const struct service_request *q, bool led,
    const uint8_t *body, size_t len)
{
	struct health_known	k = known_for(vs, q, led);

	if (!vs->corrects)
		return;
	vs->ops.learn(k.overlay.token, vs->ops.arg);
	health_keep(vs->health, q, &k, body, len);
}

enum health_found
views_last_answer(struct views *vs, const struct service_request *q, bool led,
    uint64_t max_ms, struct wbuf *body)
{
	struct health_known	k = known_for(vs, q, led);
	enum token_state	state;
	const struct view	*v;

	v = find(vs, VIEW_SERVICE, q->service_name, NULL);
	if (v != NULL)
		instances_lend(v->instances, &k.list);
	if (led || v == NULL ||
	    vs->ops.token(NULL, &k.list.acl, vs->ops.arg) != TOKEN_VALID)
		k.list.each_row = NULL;
	state = vs->ops.token(k.overlay.token, &k.acl, vs->ops.arg);
	if (state == TOKEN_DENIED)
		return HEALTH_DENIED;
	k.unconfirmed = state == TOKEN_UNCONFIRMED;
	return vs->corrects ? health_last(vs->health, q, &k, max_ms, body) :
	    HEALTH_NONE;
}

void
views_denied(struct views *vs, const struct service_request *q,
    const char *error)
{
	health_forget(vs->health, q);
	if (err_is_acl_not_found(error) && is_ours(vs, q->datacenter))
		vs->ops.not_found(str_or(q->token, ""), vs->ops.arg);
}

void
views_prune_answers(struct views *vs, uint64_t max_ms, health_token_fn *keep,
    void *arg)
{
	health_prune(vs->health, vs->ops.now(vs->ops.arg), max_ms, keep, arg);
}

struct telling {
	struct views	*vs;
	void		(*fn)(const struct msg_view *, void *);
	void		*arg;
};

static void
tell_known(const struct telling *t, const struct msg_view *base)
{
	struct overlay	 o = overlay_of(t->vs, OVERLAY_ALONE);
	struct msg_view	 m;

	o.may = NULL;
	schema_copy(&msg_view_schema, &m, base);
	overlay_view(&o, &m);
	t->fn(&m, t->arg);
	schema_clear(&msg_view_schema, &m);
}

static void
tell_unasked(const char *service, void *arg)
{
	const struct telling	*t = arg;
	struct msg_view		 none = {
		.kind = VIEW_SERVICE, .name = (char *)(uintptr_t)service
	};

	if (last_view(t->vs, service) == NULL)
		tell_known(t, &none);
}

void
views_known(struct views *vs, void (*fn)(const struct msg_view *, void *),
    void *arg)
{
	struct telling	 t = { vs, fn, arg };
	struct view	*v;

	RB_FOREACH(v, view_tree, &vs->tree)
		if (v->kind == VIEW_SERVICE && v->alone && v->base != NULL &&
		    is_ours(vs, v->dc))
			tell_known(&t, v->base);
	said_names(vs->said, tell_unasked, &t);
}

/* ---- news from gossip ---- */

/* Asks one worker for the view that it has, in order to correct it. */
static void
recall(const char *service, void *arg)
{
	struct views	*vs = arg;
	struct view	*v = find(vs, VIEW_SERVICE, service, NULL);
	struct msg_view	 m = { .kind = VIEW_SERVICE, .recall = true };

	if (v == NULL || v->alone || v->base != NULL || v->recalled ||
	    v->sent == 0 || !vs->corrects)
		return;
	m.name = v->name;
	v->recalled = true;
	vs->ops.send(&m, v->sent & -v->sent, vs->ops.arg);
}

void
views_said(struct views *vs, const struct msg_notes *m)
{
	if (said_set(vs->said, m, recall, vs))
		views_members(vs);
}

void
views_said_names(const struct views *vs, said_name_fn *fn, void *arg)
{
	said_names(vs->said, fn, arg);
}

void
views_said_begin(struct views *vs)
{
	said_begin(vs->said, vs->ops.node);
}

void
views_said_end(struct views *vs)
{
	said_end(vs->said);
	views_members(vs);
}

void
views_correct(struct views *vs, bool corrects)
{
	vs->corrects = corrects;
	views_members(vs);
}

void
views_guard(struct views *vs, bool acls)
{
	vs->acls = vs->acls || acls;
	vs->guarded = true;
}

void
views_members(struct views *vs)
{
	if (vs->nbase == 0)
		return;
	vs->news = true;
	vs->ops.changed(vs->ops.arg);
}

static uint64_t
correct_due(struct views *vs, uint64_t now)
{
	struct view	*v;
	bool		 over, news = vs->news;

	if (!news && now < vs->due)
		return vs->due;
	vs->news = false;
	vs->due = NO_TIME;
	RB_FOREACH(v, view_tree, &vs->tree) {
		if (v->base == NULL)
			continue;
		over = mode_of(vs, v) == OVERLAY_AFTER && now >= v->until;
		if (over)
			v->until = 0;
		if (!is_behind(vs, v)) {
			view_tell(vs, v, v->base);
			alone_forget(vs, v);
		} else if (news || over)
			tell_corrected(vs, v);
		set_due(vs, v);
	}
	return vs->due;
}

uint64_t
alone_run(struct views *vs, uint64_t now)
{
	uint64_t	release_at = release_workers(vs, now);
	uint64_t	at = correct_due(vs, now);

	return release_at < at ? release_at : at;
}
