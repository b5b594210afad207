/*
 * What this node says of itself to all agents while no server takes it, and
 * what they say (catalogd/agent/views/said.h).
 *
 *	no server takes it for	-> each service that is out of sync is said, as
 *	ALONE_MS, or one takes	   it is now
 *	longer than SLOW_MS
 *	a server has taken it	-> for HOLD_MS it is said still: agents hear of
 *				   it from the servers before we take it back
 *
 * gossipd sends what has changed, and tells what it hears.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/node/dns.h"
#include "catalogd/node/leader.h"
#include "catalogd/node/notes.h"
#include "common/base/log.h"

#define ALONE_MS	1000	/* so that a start or an election is no news */
#define SLOW_MS		200	/* gossip reaches all in about that time */
#define HOLD_MS		3000
#define SAID_MAX	500	/* services; those beyond it are not said */

struct said_one {
	char		*id, *owner;
	struct wbuf	 value;
	uint64_t	 until;		/* 0: no server has taken it */
	bool		 seen;
};

struct notes_own {
	struct said_one	*item;		/* sorted by ID */
	size_t		 n;
	struct limit	*limit;		/* counts the items */
	uint64_t	 alone_at;	/* no server has answered for so long
					   then; 0: one does */
	bool		 changed;	/* perhaps, since the last look */
	uint64_t	 at;		/* when something is taken back */
	bool		 full;		/* which was logged */
	bool		 told;		/* gossipd knows them, by hash */
	uint64_t	 hash;
	uint64_t	 sync_ms;	/* see notes_sync_began() */
};

static void
item_clear(struct notes_own *o, struct said_one *i)
{
	limit_subtract(o->limit, i->owner, NULL, 1);
	free(i->owner);
	free(i->id);
	wb_free(&i->value);
}

/* ---- what is out of sync ---- */

static void
add_checks(struct agent *a, const char *service_id, struct health_check_vec *v)
{
	struct local_check	*chk = NULL;

	while ((chk = agent_check_of(a, service_id, chk)) != NULL)
		if (!chk->deleted && !agent_check_withheld(chk))
			*(struct health_check *)VEC_ADD(v) = chk->chk;
}

void
notes_instance(const struct catalogd *c, const struct local_service *s,
    struct view_entry *e)
{
	struct health_check_vec	 v;

	memset(&v, 0, sizeof(v));
	memset(e, 0, sizeof(*e));
	/* The node's count for each of its services. */
	add_checks(c->agent, "", &v);
	add_checks(c->agent, s->svc.id, &v);
	view_instance(&s->svc, &v, e);
	free(v.item);		/* the checks are the agent's */
	str_set(&e->service, s->svc.service);
	str_set(&e->address, c->conf.advertise_addr);
}

/* ---- what is said ---- */

/* Returns the position that the ID has, or would have, among the items. */
static size_t
position(const struct notes_own *o, const char *id)
{
	size_t	from = 0, to = o->n, mid;

	while (from < to) {
		mid = from + (to - from) / 2;
		if (strcmp(o->item[mid].id, id) < 0)
			from = mid + 1;
		else
			to = mid;
	}
	return from;
}

/* Evicts an item of the largest owner, unless this one would overtake it. */
static bool
make_room(struct notes_own *o, const char *owner)
{
	uint64_t	 most;
	size_t		 at = o->n - 1;

	if (!o->full)
		log_warnx("only %d services of this node fit in the "
		    "gossiped health state; other nodes will not see "
		    "changes to the rest in degraded mode", SAID_MAX);
	o->full = true;
	(void)limit_largest(o->limit, &most);
	if (limit_used_by(o->limit, owner, NULL) + 1 >= most)
		return false;
	limit_refuse(o->limit);
	while (limit_used_by(o->limit, o->item[at].owner, NULL) < most)
		at--;
	item_clear(o, &o->item[at]);
	memmove(&o->item[at], &o->item[at + 1],
	    (--o->n - at) * sizeof(*o->item));
	return true;
}

/* Finds or adds an item.  Returns NULL if there is no room. */
static struct said_one *
get(struct notes_own *o, const char *id, const char *owner)
{
	size_t		 at = position(o, id);
	struct said_one	*i;

	if (at < o->n && strcmp(o->item[at].id, id) == 0)
		return &o->item[at];
	if (o->n == SAID_MAX) {
		if (!make_room(o, owner))
			return NULL;
		at = position(o, id);
	}
	o->item = xreallocarray(o->item, o->n + 1, sizeof(*o->item));
	i = &o->item[at];
	memmove(i + 1, i, (o->n++ - at) * sizeof(*i));
	memset(i, 0, sizeof(*i));
	i->id = xstrdup(id);
	i->owner = xstrdup(owner);
	limit_add(o->limit, owner, NULL, 1);
	wb_init(&i->value, 0);
	return i;
}

/* Have the servers denied the service or one of its checks? */
static bool
is_denied(struct agent *a, const struct local_service *s)
{
	struct local_check	*chk = NULL;

	while ((chk = agent_check_of(a, s->svc.id, chk)) != NULL)
		if (chk->refused != 0 && !chk->deleted)
			return true;
	return s->refused != 0;
}

static bool
has_failed(struct agent *a, const struct local_service *s)
{
	struct local_check	*chk = NULL;

	while ((chk = agent_check_of(a, s->svc.id, chk)) != NULL)
		if (agent_check_failing(chk))
			return true;
	return false;
}

/* Returns true if this pass has handled the service already. */
static bool
is_seen(const struct notes_own *o, const char *id)
{
	size_t	at = position(o, id);

	return at < o->n && o->item[at].seen && strcmp(o->item[at].id, id) == 0;
}

/* Returns false if there is no room for the service. */
static bool
say(struct catalogd *c, struct local_service *s)
{
	struct said_one		*i;
	struct view_entry	 e;
	bool			 denied;

	if (agent_service_withheld(s) || is_seen(c->notes, s->svc.id))
		return true;
	denied = is_denied(c->agent, s);
	/* Gossip is no way around a denial, so it can only end the instance. */
	if (denied && !s->deleted && !has_failed(c->agent, s))
		return true;
	if ((i = get(c->notes, s->svc.id, s->owner)) == NULL)
		return false;
	i->seen = true;
	i->until = 0;
	if (s->deleted || denied) {
		said_write_end(s->svc.service, &i->value);
		return true;
	}
	notes_instance(c, s, &e);
	said_write(&e, &i->value);
	schema_clear(&view_entry_schema, &e);
	return true;
}

/* An empty ID stands for the node. */
static bool
has_unsynced_check(struct agent *a, const char *service_id)
{
	struct local_check	*chk = NULL;

	while ((chk = agent_check_of(a, service_id, chk)) != NULL)
		if (!chk->in_sync)
			return true;
	return false;
}

/* Adds unsynced services, or all services, for as long as there is room. */
static void
say_more(struct catalogd *c, bool all)
{
	struct agent		*a = c->agent;
	struct local_service	*s;
	struct fair_item	*i = fair_queue_first(a->unsynced);
	struct unsynced		*u;

	while (i != NULL) {
		u = i->arg;
		s = u->service != NULL ? u->service :
		    agent_service_find(a, u->check->chk.service_id);
		if (s == NULL || say(c, s))
			i = fair_queue_next(i);
		else if (limit_used_by(c->notes->limit, s->owner, NULL) > 0)
			i = fair_queue_next_client(i);
		else
			return;		/* every owner has one item */
	}
	if (all)
		RB_FOREACH(s, local_services, &a->services)
			if (!say(c, s))
				break;
}

/*
 * Announces the services that are out of sync themselves, or have such a check,
 * or all if the node has one.  SAID_MAX bounds the work.
 */
static void
say_untold(struct catalogd *c, bool late)
{
	struct agent		*a = c->agent;
	struct local_service	*s;
	bool			 all;

	if (!late && c->notes->n == 0)
		return;
	all = has_unsynced_check(a, "");
	for (size_t i = 0; i < c->notes->n; i++) {
		s = agent_service_any(a, c->notes->item[i].id);
		if (s != NULL && (all || !s->in_sync ||
		    (!s->deleted && has_unsynced_check(a, s->svc.id))))
			(void)say(c, s);
	}
	if (late)
		say_more(c, all);
}

/* Takes back what servers have known for long enough.  When the next is due. */
static uint64_t
take_back(struct notes_own *o, uint64_t now)
{
	uint64_t	 at = UINT64_MAX;
	size_t		 i, n = 0;

	for (i = 0; i < o->n; i++) {
		if (!o->item[i].seen && o->item[i].until == 0)
			o->item[i].until = now + HOLD_MS;
		if (o->item[i].until != 0 && now >= o->item[i].until) {
			item_clear(o, &o->item[i]);
			continue;
		}
		if (o->item[i].until != 0 && o->item[i].until < at)
			at = o->item[i].until;
		o->item[i].seen = false;
		o->item[n++] = o->item[i];
	}
	o->n = n;
	return at;
}

static void
tell_gossipd(struct catalogd *c)
{
	struct notes_own	*o = c->notes;
	struct msg_notes	 m;
	struct msg_note		*n;
	struct wbuf		 w;
	uint64_t		 hash;
	size_t			 i;

	memset(&m, 0, sizeof(m));
	m.node = xstrdup(c->conf.node_name);
	for (i = 0; i < o->n; i++) {
		n = VEC_ADD(&m.notes);
		n->key = xstrdup(o->item[i].id);
		bytes_set(&n->value, o->item[i].value.p, o->item[i].value.len);
	}
	wb_init(&w, 0);
	schema_encode(&msg_notes_schema, &m, &w);
	hash = hash_bytes(w.p, w.len, 0);
	if (!o->told || hash != o->hash) {
		ipc_send(child_link(c->child, PROC_GOSSIPD), IMSG_NOTES, 0, w.p,
		    w.len, -1);
		views_said(c->views, &m);
	}
	o->told = true;
	o->hash = hash;
	wb_free(&w);
	schema_clear(&msg_notes_schema, &m);
}

/* From when on the servers are not waited for.  UINT64_MAX: they keep up. */
static uint64_t
late_at(struct catalogd *c, uint64_t now)
{
	struct notes_own	*o = c->notes;
	bool			 silent = !c->cat.serve_gossip || c->leaving;
	uint64_t		 at = UINT64_MAX;

	if (silent || (c->lan.nservers > 0 &&
	    sync_heard(c->sync) != SYNC_ALONE && !leader_is_away(c)))
		o->alone_at = 0;
	else if (o->alone_at == 0)
		o->alone_at = now + ALONE_MS;
	if (!silent && o->sync_ms != 0)
		at = o->sync_ms + SLOW_MS;
	return o->alone_at != 0 && o->alone_at < at ? o->alone_at : at;
}

uint64_t
notes_run(struct catalogd *c, uint64_t now)
{
	struct notes_own	*o = c->notes;
	uint64_t		 at;

	if (!o->changed && now < o->at)
		return o->at;
	o->changed = false;
	o->at = UINT64_MAX;
	if (c->lan.npeers < 2 || (c->lan.nservers > 0 &&
	    sync_heard(c->sync) == SYNC_UNTRIED))
		return UINT64_MAX;
	at = late_at(c, now);
	say_untold(c, now >= at);
	o->at = take_back(o, now);
	if (at > now && at < o->at)
		o->at = at;
	/* What gossipd has from before a restart of ours may hold still. */
	if (o->told || now >= at || o->alone_at == 0)
		tell_gossipd(c);
	return o->at;
}

void
notes_changed(struct catalogd *c)
{
	if (c->notes != NULL)
		c->notes->changed = true;
}

void
notes_sync_began(struct catalogd *c, uint64_t at_ms)
{
	c->notes->sync_ms = at_ms;
	notes_changed(c);
}

/* ---- gossipd ---- */

void
notes_link(struct catalogd *c)
{
	c->notes->told = false;
	notes_changed(c);
}

static void
say_name(const char *service, void *arg)
{
	catalogd_name(VIEW_SERVICE, service, true, arg);
}

void
notes_names(struct catalogd *c)
{
	struct peer	*p;

	if (c->server == NULL || !leader_is_away(c) || !c->cat.serve_gossip)
		return;
	views_said_names(c->views, say_name, c);
	while ((p = LIST_FIRST(&c->lan.unnamed_peers)) != NULL) {
		LIST_REMOVE(p, unnamed_entry);
		p->queued = false;
		p->named = true;
		catalogd_name(VIEW_NODE, p->name, true, c);
	}
}

void
notes_heard(struct catalogd *c, const struct imsg *im)
{
	struct msg_notes	 m;

	if (!imsg_read(im, &msg_notes_schema, &m))
		return;
	/* Nobody's: gossipd has heard of all who live. */
	if (str_empty(m.node)) {
		c->lan.seen_pool = true;
		views_members(c->views);
	} else {
		views_said(c->views, &m);
		notes_names(c);
	}
	schema_clear(&msg_notes_schema, &m);
}

void
notes_start(struct catalogd *c)
{
	c->notes = xcalloc(1, sizeof(*c->notes));
	c->notes->at = UINT64_MAX;
	c->notes->limit = limit_new(LIMIT_gossiped_health, SAID_MAX);
}

void
notes_stop(struct catalogd *c)
{
	size_t	i;

	if (c->notes == NULL)
		return;
	for (i = 0; i < c->notes->n; i++)
		item_clear(c->notes, &c->notes->item[i]);
	limit_free(c->notes->limit);
	free(c->notes->item);
	free(c->notes);
	c->notes = NULL;
}
