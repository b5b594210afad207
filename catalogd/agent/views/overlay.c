/* See overlay.h. */
#include <string.h>
#include <strings.h>

#include "catalogd/agent/views/overlay.h"
#include "catalogd/agent/views/views_build.h"
#include "common/base/util.h"

bool
overlay_may(const struct overlay *o, enum view_kind kind, const char *name)
{
	return o->may == NULL ||
	    o->may(o->token, kind, str_or(name, ""), o->arg);
}

/* Returns true if what gossip reports about the node may be forged. */
static bool
is_doubted(const struct overlay *o, const char *node)
{
	return o->acls && strcmp(str_or(node, ""), str_or(o->self, "")) != 0;
}

/* ---- members ---- */

enum member_status
overlay_status(const struct overlay *o, const struct view_entry *e)
{
	const char		*address = NULL;
	enum member_status	 s;

	s = o->member(str_or(e->node, ""), e->member, &address, o->arg);
	if (!o->acls)
		return s;
	/* A namesake at another address does not revive the node. */
	if (!e->member || (s == MEMBER_ALIVE &&
	    strcmp(str_or(address, ""), str_or(e->address, "")) != 0))
		return MEMBER_NONE;
	return s;
}

/* Makes an instance what it is now.  False: it is not there any more. */
static bool
follow_member(enum view_kind kind, struct view_entry *e,
    enum member_status status)
{
	switch (status) {
	case MEMBER_NONE:
	case MEMBER_LEAVING:
		return true;
	case MEMBER_ALIVE:
		/* The view is of a time when its node was away. */
		if (e->own_health > 0) {
			e->health = e->own_health - 1;
			e->weight = e->own_weight;
		}
		e->node_failed = false;
		return true;
	case MEMBER_LEFT:
		return false;
	case MEMBER_FAILED:
		break;
	}
	/* Addresses of nodes are told, whether they live or not. */
	if (view_kind_has_instances(kind)) {
		e->health = VIEW_CRITICAL;
		e->weight = 0;
		e->node_failed = e->resort_weight > 0;
	}
	/* A prepared query has found those that are healthy. */
	return kind != VIEW_QUERY;
}

static unsigned
owner_rank(enum member_status status)
{
	if (status == MEMBER_ALIVE)
		return VIEW_PASSING;
	return status == MEMBER_NONE ? VIEW_WARNING : VIEW_CRITICAL;
}

void
overlay_rank_owners(const struct overlay *o, struct msg_view *v)
{
	struct view_entry	*e;

	for (size_t i = 0; v->entries.n > 1 && i < v->entries.n; i++) {
		e = &v->entries.item[i];
		e->health = owner_rank(o->member(str_or(e->node, ""), false,
		    NULL, o->arg));
	}
}

/* The address of a node that the catalog would have and show, or NULL. */
static const char *
node_address(const struct overlay *o, const char *name)
{
	const char		*address = NULL;
	enum member_status	 s = o->member(name, false, &address, o->arg);

	return s != MEMBER_NONE && s != MEMBER_LEFT && !is_doubted(o, name) &&
	    overlay_may(o, VIEW_NODE, name) ? address : NULL;
}

/* A node that came after the last view, or of which there is none. */
static void
add_node(const struct overlay *o, struct msg_view *v)
{
	const char		*address = node_address(o, str_or(v->name, ""));
	struct view_entry	*e;

	if (address == NULL)
		return;
	e = VEC_ADD(&v->entries);
	str_set(&e->node, v->name);
	str_set(&e->address, address);
}

/* ---- notes ---- */

static bool
holds(const struct overlay *o, const struct said_note *n)
{
	return n != NULL && (o->mode == OVERLAY_ALONE || !n->overtaken);
}

const struct said_note *
overlay_note(const struct overlay *o, const struct view_entry *e)
{
	const struct said_note	*n = said_find(o->said, e->node, e->service_id);

	return holds(o, n) && !e->requested &&
	    (e->member || !is_doubted(o, e->node)) ? n : NULL;
}

bool
overlay_trusts(const struct overlay *o, const struct said_note *n)
{
	return n->kind == SAID_WHOLE && o->mode != OVERLAY_GUARDED &&
	    !is_doubted(o, n->e.node);
}

bool
overlay_concerns(const struct overlay *o, const char *service)
{
	struct said_note	*n = NULL;

	while ((n = said_next(o->said, service, n)) != NULL)
		if (holds(o, n))
			return true;
	return false;
}

bool
overlay_ends(const struct said_note *n, const char *service)
{
	return n->kind == SAID_ENDED ||
	    (!str_empty(service) && strcasecmp(n->e.service, service) != 0);
}

bool
overlay_adds(const struct overlay *o, const struct said_note *n)
{
	return holds(o, n) && overlay_trusts(o, n) &&
	    overlay_may(o, VIEW_SERVICE, n->e.service) &&
	    overlay_may(o, VIEW_NODE, n->e.node);
}

/* Returns true if a live member reports its instance as worse than the view. */
static bool
reports_failure(const struct overlay *o, const struct said_note *n,
    const struct msg_view *v)
{
	const struct view_entry	*e = view_find(v, &n->e);

	return e != NULL &&
	    (n->kind == SAID_ENDED || n->e.health > view_own_health(e)) &&
	    o->member(n->e.node, true, NULL, o->arg) == MEMBER_ALIVE;
}

static bool
is_overtaken(const struct overlay *o, const struct said_note *n,
    const struct msg_view *before, const struct msg_view *now)
{
	if (before == NULL)
		return !reports_failure(o, n, now);
	/* A member that is gone cannot withdraw its note. */
	if (o->mode >= OVERLAY_AHEAD &&
	    o->member(n->e.node, true, NULL, o->arg) != MEMBER_ALIVE)
		return true;
	return !view_same_instance(view_find(before, &n->e),
	    view_find(now, &n->e));
}

void
overlay_overtake(const struct overlay *o, const char *service,
    const struct msg_view *before, const struct msg_view *now)
{
	struct said_note	*n = NULL;

	while ((n = said_next(o->said, service, n)) != NULL)
		if (is_overtaken(o, n, before, now))
			n->overtaken = true;
}

/* Copies an instance, but keeps what a note lacks: its node and metadata. */
static void
replace(struct view_entry *e, const struct view_entry *by)
{
	struct view_entry	old = *e, both = *by;

	both.node_tagged = old.node_tagged;
	both.node_meta = old.node_meta;
	both.service_meta = old.service_meta;
	both.service = NULL;
	schema_copy(&view_entry_schema, e, &both);
	schema_clear(&view_entry_schema, &old);
}

/* As follow_member(). */
static bool
follow_note(const struct overlay *o, const struct msg_view *v,
    struct view_entry *e, const struct said_note *n)
{
	if (overlay_ends(n, v->kind == VIEW_QUERY ? v->service : v->name))
		return false;
	if (overlay_trusts(o, n))
		replace(e, &n->e);
	else {
		e->health = n->e.health;
		e->weight = n->e.weight;
		e->resort_weight = n->e.resort_weight;
		e->own_health = 0;
		e->node_failed = false;
	}
	return v->kind != VIEW_QUERY || e->health != VIEW_CRITICAL;
}

/* Adds the instances that only their agents know. */
static void
add_instances(const struct overlay *o, struct msg_view *v)
{
	struct msg_view		 sorted = *v;
	struct said_note	*n = NULL;

	while ((n = said_next(o->said, v->name, n)) != NULL) {
		sorted.entries.item = v->entries.item;
		if (view_find(&sorted, &n->e) == NULL && overlay_adds(o, n))
			replace(VEC_ADD(&v->entries), &n->e);
	}
	view_sort(v);
}

/* ---- both ---- */

static bool
correct(const struct overlay *o, const struct msg_view *v, struct view_entry *e)
{
	const struct said_note	*n = NULL;

	if (v->kind == VIEW_SERVICE || v->kind == VIEW_QUERY)
		n = overlay_note(o, e);
	/* This view cannot overtake a note about another service. */
	if (o->mode >= OVERLAY_AHEAD &&
	    (n == NULL || strcasecmp(n->e.service, v->name) != 0))
		return true;
	return (n == NULL || follow_note(o, v, e, n)) &&
	    follow_member((enum view_kind)v->kind, e, overlay_status(o, e));
}

void
overlay_view(const struct overlay *o, struct msg_view *v)
{
	struct view_entry	*e;
	size_t			 i, n = 0;

	if (v->kind == VIEW_SERVICE)
		add_instances(o, v);
	for (i = 0; i < v->entries.n; i++) {
		e = &v->entries.item[i];
		if (correct(o, v, e))
			v->entries.item[n++] = *e;
		else
			schema_clear(&view_entry_schema, e);
	}
	v->entries.n = n;
	if (v->kind == VIEW_NODE && n == 0)
		add_node(o, v);
	v->exists = v->exists || v->entries.n > 0;
}

bool
overlay_knows(const struct overlay *o, enum view_kind kind, const char *name)
{
	struct said_note	*n = NULL;

	if (kind != VIEW_SERVICE)
		return kind == VIEW_NODE && node_address(o, name) != NULL;
	while ((n = said_next(o->said, name, n)) != NULL)
		if (overlay_adds(o, n))
			return true;
	return false;
}
