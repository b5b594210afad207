/*
 * The methods of gossipd, which the other daemons of this node call: members
 * and figures, joining, removing, keys, coordinates.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "gossipd/gossipd.h"
#include "gossipd/home_keeper.h"
#include "gossipd/swim/tags.h"

#define RELAY_MAX	5	/* as peers bound it */
#define KEY_TEXT_MAX	64	/* base64 of the longest key, and then some */
#define MEMBERS_MANY	1000	/* then the answer's memory is given back */
#define JOINS_MAX	128	/* joins under way; more are refused */

/* ---- callers ---- */

/*
 * Keeps a caller until its answer comes.  If the link has changed by then
 * nobody waits for it any more.
 */
static struct link_call *
link_call_keep(const struct link_call *a)
{
	struct link_call	*keep = xmalloc(sizeof(*keep));

	*keep = *a;
	TAILQ_INSERT_TAIL(&a->g->link_calls, keep, link);
	return keep;
}

static void
link_call_free(struct link_call *a)
{
	TAILQ_REMOVE(&a->g->link_calls, a, link);
	free(a);
}

static struct ipc *
link_call_ipc(const struct link_call *a)
{
	return a->epoch == a->g->link_epoch[a->peer] ?
	    child_link(a->g->child, a->peer) : NULL;
}

void
methods_stop(struct gossipd *g)
{
	struct link_call	*a;
	struct early		*e;

	while ((a = TAILQ_FIRST(&g->link_calls)) != NULL)
		link_call_free(a);
	while ((e = STAILQ_FIRST(&g->early)) != NULL) {
		STAILQ_REMOVE_HEAD(&g->early, link);
		free(e);
	}
}

/*
 * The pool that a call is about.  NULL: there is none, and the call was
 * answered.
 */
static struct pool *
asked_pool(const struct link_call *a, struct ipc *ipc)
{
	struct pool	*p = pool_of(a->g, a->wan);

	if (p == NULL)
		call_error(ipc, a->id, "%s",
		    consul_acts_as_server(&a->g->agent) ?
		    "WAN Federation is disabled" :
		    "Must be a server to join WAN cluster");
	return p;
}

/* ---- Gossip.Members ---- */

static int
member_cmp(const void *a, const void *b)
{
	const struct serf_member *const *x = a, *const *y = b;

	return strcmp(ident_name((*x)->id), ident_name((*y)->id));
}

static void
page_of(struct pool *p, const struct gossip_members_request *req,
    struct gossip_members *out)
{
	const struct serf_member	*m, **rest;
	size_t				 n = 0, k;
	uint32_t			 i = 0;

	rest = xcalloc(serf_count_all(p->serf) + 1, sizeof(*rest));
	while ((m = serf_member_next(p->serf, &i)) != NULL)
		if (strcmp(ident_name(m->id), str_or(req->after, "")) > 0)
			rest[n++] = m;
	qsort(rest, n, sizeof(*rest), member_cmp);
	for (k = 0; k < n && k < req->page_size; k++)
		imsg_member_of(p, rest[k], VEC_ADD(&out->members));
	if (k < n)
		out->next = xstrdup(ident_name(rest[k - 1]->id));
	free(rest);
}

static uint64_t
failed_servers(struct pool *p)
{
	const struct serf_member	*m;
	uint64_t			 n = 0;
	uint32_t			 i = 0;

	if (serf_count(p->serf, MEMBER_FAILED) == 0)
		return 0;
	while ((m = serf_member_next(p->serf, &i)) != NULL)
		n += m->status == MEMBER_FAILED && m->id != NULL &&
		    tag_is(ident_meta(m->id), "role", "consul");
	return n;
}

static void
stats_of(struct pool *p, struct strmap *st)
{
	struct swim		*swim = serf_swim(p->serf);
	struct bcast		*b = swim_bcast(swim);
	struct serf_clocks	 c = serf_clocks(p->serf);
	char			 ip[ADDR_TEXT_MAX];

	tags_put_number(st, "coordinate_resets", serf_coord_resets(p->serf));
	tags_put_number(st, "dropped_members", p->refused);
	tags_put_number(st, "dropped_packets", p->bad_packets);
	tags_put_number(st, "dropped_streams", p->bad_streams);
	strmap_put(st, "encrypted", pool_encrypted(p) ? "true" : "false");
	tags_put_number(st, "event_queue", bcast_count(b, BC_EVENT));
	tags_put_number(st, "event_time", c.event);
	tags_put_number(st, "failed", serf_count(p->serf, MEMBER_FAILED));
	tags_put_number(st, "failed_servers", failed_servers(p));
	if (!p->wan && p->g->agent.server &&
	    rejection_is_recent(&p->unknown_key))
		strmap_put(st, "foreign_caller",
		    gaddr_ip_text(&p->unknown_key.from, ip));
	tags_put_number(st, "health_score", swim_health(swim));
	tags_put_number(st, "intent_queue", bcast_count(b, BC_INTENT));
	tags_put_number(st, "left", serf_count(p->serf, MEMBER_LEFT));
	tags_put_number(st, "member_time", c.member);
	tags_put_number(st, "members", serf_count_all(p->serf));
	tags_put_number(st, "query_queue", bcast_count(b, BC_QUERY));
	tags_put_number(st, "query_time", c.query);
	tags_put_number(st, "undecrypted", p->layers.undecrypted);
}

/* Reports the limits of the pool, and how close it is to them. */
static void
numbers_of(struct pool *p, struct strmap *out)
{
	struct swim	*swim = serf_swim(p->serf);
	struct pool	*wan = pool_of(p->g, true);

	tags_put_number(out, "health.lan",
	    swim_health(serf_swim(p->g->lan.serf)));
	if (wan != NULL)
		tags_put_number(out, "health.wan",
		    swim_health(serf_swim(wan->serf)));
	tags_put_number(out, "members_limit", swim_members_max(swim));
	tags_put_number(out, "member_overflows", swim_overflows(swim));
	tags_put_number(out, "state_bytes", p->state_bytes);
	tags_put_number(out, "state_limit_bytes",
	    FRAME_EXPANSION * p->layers.frame_max);
	tags_put_number(out, "state_wire_bytes", p->state_wire_bytes);
	tags_put_number(out, "state_wire_limit_bytes", p->layers.frame_max);
	tags_put_number(out, "stream_overflows", p->stream_overflows);
}

static void
on_gossip_members(void *arg, struct ipc *ipc, uint32_t id, void *body)
{
	const struct link_call		*a = arg;
	struct gossip_members_request	*req = body;
	struct pool			*p = pool_of(a->g, req->wan);
	struct gossip_members		 out = { 0 };

	out.members.set = true;
	if (p != NULL) {
		out.encrypted = pool_encrypted(p);
		if (req->page_size > 0)
			page_of(p, req, &out);
		else
			imsg_member_of(p, serf_member_find(p->serf,
			    ident_name_span(swim_self(serf_swim(p->serf)))),
			    VEC_ADD(&out.members));
		stats_of(p, &out.stats);
		numbers_of(p, &out.numbers);
	}
	call_answer_schema(ipc, id, &gossip_members_schema, &out);
	if (out.members.n >= MEMBERS_MANY)
		child_give_back(a->g->child);
	schema_clear(&gossip_members_schema, &out);
}

/* ---- Gossip.Join, Gossip.ForceLeave ---- */

static void
join_done(struct pool *p, unsigned joined, unsigned others, const char *text,
    void *arg)
{
	struct link_call	*a = arg;
	struct gossip_joined	 out = { .joined = joined };
	struct ipc		*ipc = link_call_ipc(a);

	(void)p;
	(void)others;
	if (ipc != NULL && joined == 0 && text != NULL)
		call_error(ipc, a->id, "%s", text);
	else if (ipc != NULL)
		call_answer_schema(ipc, a->id, &gossip_joined_schema, &out);
	link_call_free(a);
}

static void
on_gossip_join(void *arg, struct ipc *ipc, uint32_t id, void *body)
{
	const struct link_call	*a = arg;
	struct gossip_join	*req = body;
	struct link_call	 who = *a;
	struct pool		*p;

	who.wan = req->wan;
	if ((p = asked_pool(&who, ipc)) == NULL)
		return;
	if (serf_leaving(p->serf)) {
		call_error(ipc, id, "Serf can't Join after Leave or "
		    "Shutdown");
		return;
	}
	if (joins_running(a->g) >= JOINS_MAX) {
		call_error(ipc, id, "too many joins are in progress");
		return;
	}
	join_start(p, &req->addrs, JOIN_MANUAL, join_done,
	    link_call_keep(&who));
}

/*
 * A server that is removed from the LAN pool is removed from the WAN pool, too.
 */
static void
leave_wan_too(struct gossipd *g, const char *node, bool prune)
{
	struct pool	*wan = pool_of(g, true);
	char		*name;

	if (wan == NULL)
		return;
	(void)xasprintf(&name, "%s.%s", node, g->agent.datacenter);
	if (serf_force_leave(wan->serf, gossipd_now(), span_str(name),
	    prune) == 0)
		log_info("WAN: member %s: forced to leave%s", name,
		    prune ? " and removed from the member list" : "");
	free(name);
}

/* Removes a member.  NULL: the pool has no such member. */
static struct pool *
force_leave(struct pool *p, const char *node, bool prune)
{
	if (p == NULL ||
	    serf_force_leave(p->serf, gossipd_now(), span_str(node), prune) == 0)
		return p;
	if (!home_keeper_remembers(p->g->home, node))
		return NULL;
	serf_force_leave_unknown(p->serf, gossipd_now(), span_str(node), prune);
	return p;
}

static void
on_gossip_force_leave(void *arg, struct ipc *ipc, uint32_t id, void *body)
{
	const struct link_call		*a = arg;
	struct gossip_force_leave	*req = body;
	struct pool			*p = pool_of(a->g, req->wan);
	const char			*node = str_or(req->node, "");

	p = force_leave(p, node, req->prune);
	/* "node2.dc2": a server of another datacenter. */
	if (p == NULL && !req->wan)
		p = force_leave(pool_of(a->g, true), node, req->prune);
	if (p == NULL) {
		call_error(ipc, id, "agent: No node found with name '%s'",
		    node);
		return;
	}
	log_info("%smember %s: forced to leave%s", p->prefix, node,
	    req->prune ? " and removed from the member list" : "");
	if (!p->wan)
		leave_wan_too(a->g, node, req->prune);
	call_answer(ipc, id, NULL, 0);
}

/* ---- Gossip.Keyring ---- */

static void
put_counts(struct intmap *map, const struct serf_key_count *k, size_t n)
{
	struct int_pair	*e;
	size_t		 i;

	map->set = true;
	for (i = 0; i < n; i++) {
		e = VEC_ADD(map);
		e->key = xstrdup(k[i].key);
		e->val = k[i].nodes;
	}
}

static void
put_missing(struct keyring_response *out, const struct serf_keys *k)
{
	size_t	i;

	for (i = 0; i < k->nmissing; i++)
		strmap_put(&out->messages, k->missing[i].node,
		    k->missing[i].text);
	if (k->nmissing > 0 && out->error == NULL)
		xasprintf(&out->error, "%zu nodes did not respond",
		    k->nmissing);
}

static void
keyring_done(void *arg, const struct serf_keys *k)
{
	struct link_call	*a = arg;
	struct keyring_response	 out = { .wan = a->wan };
	struct ipc		*ipc = link_call_ipc(a);
	size_t			 i;

	out.datacenter = xstrdup(a->g->agent.datacenter);
	for (i = 0; i < k->nmessages; i++)
		strmap_put(&out.messages, k->message[i].node,
		    k->message[i].text);
	put_counts(&out.keys, k->key, k->nkeys);
	put_counts(&out.primary_keys, k->primary, k->nprimary);
	out.num_nodes = k->nodes;
	out.error = xstrdup(k->error);
	if (a->every)
		put_missing(&out, k);
	if (ipc != NULL)
		call_answer_schema(ipc, a->id, &keyring_response_schema, &out);
	schema_clear(&keyring_response_schema, &out);
	link_call_free(a);
}

/* Answers for an operation that could not begin, in the same form. */
static void
keyring_error(const struct link_call *a, struct ipc *ipc, const char *why)
{
	struct keyring_response	out = { .wan = a->wan };

	out.datacenter = xstrdup(a->g->agent.datacenter);
	out.error = xstrdup(why);
	call_answer_schema(ipc, a->id, &keyring_response_schema, &out);
	schema_clear(&keyring_response_schema, &out);
}

/* The key that this node encrypts with, without asking anybody. */
static void
answer_own_key(const struct link_call *a, struct pool *p, struct ipc *ipc)
{
	struct keyring_response	 out = { .wan = a->wan };
	struct int_pair		*e;
	const uint8_t		*key;
	size_t			 len;

	if (pool_encrypted(p)) {
		key = keyring_key(p->ring, 0, &len);
		e = VEC_ADD(&out.primary_keys);
		e->key = base64_text(key, len);
		e->val = 1;
	}
	call_answer_schema(ipc, a->id, &keyring_response_schema, &out);
	schema_clear(&keyring_response_schema, &out);
}

static int
key_op(const char *text, enum serf_key_op *op)
{
	static const struct { const char *name; enum serf_key_op op; } ops[] = {
		{ "list", KEY_LIST }, { "install", KEY_INSTALL },
		{ "use", KEY_USE }, { "remove", KEY_REMOVE }
	};
	size_t	i;

	for (i = 0; i < NELEM(ops); i++)
		if (strcmp(ops[i].name, str_or(text, "")) == 0) {
			*op = ops[i].op;
			return 0;
		}
	return -1;
}

static void
on_gossip_keyring(void *arg, struct ipc *ipc, uint32_t id, void *body)
{
	const struct link_call	*a = arg;
	struct gossip_keyring	*req = body;
	struct link_call	 who = *a, *keep;
	const char		*key = str_or(req->key, ""), *why;
	uint8_t			 raw[KEY_TEXT_MAX];
	struct pool		*p;
	enum serf_key_op	 op;
	char			 text[64];
	int			 n;

	who.wan = req->wan;
	who.every = req->every;
	if ((p = asked_pool(&who, ipc)) == NULL)
		return;
	if (strcmp(str_or(req->operation, ""), "own") == 0) {
		answer_own_key(&who, p, ipc);
		return;
	}
	if (key_op(req->operation, &op) == -1 ||
	    req->relay_factor > RELAY_MAX) {
		call_error(ipc, id, "Gossip.Keyring: no such operation");
		return;
	}
	n = strlen(key) > KEY_TEXT_MAX ? 0 :
	    base64_decode(key, raw, sizeof(raw));
	if (n == -1) {
		(void)snprintf(text, sizeof(text),
		    "illegal base64 data at input byte %zu",
		    base64_bad_at(key));
		keyring_error(&who, ipc, text);
		return;
	}
	keep = link_call_keep(&who);
	why = serf_keys(p->serf, gossipd_now(), op, raw, (size_t)n,
	    (unsigned)req->relay_factor, keyring_done, keep);
	explicit_bzero(raw, sizeof(raw));
	log_info("%skeyring: %s request to all members%s%s", p->prefix,
	    req->operation, why != NULL ? ": not sent: " : "", str_or(why, ""));
	if (why != NULL) {
		link_call_free(keep);
		keyring_error(&who, ipc, why);
	}
}

/* This is the only operation on keys that apid may request directly. */
static void
on_gossip_list_keys(void *arg, struct ipc *ipc, uint32_t id, void *body)
{
	struct gossip_keyring	*req = body;

	str_set(&req->operation, "list");
	on_gossip_keyring(arg, ipc, id, req);
}

/* ---- Gossip.Coordinates ---- */

static void
coordinate_of(const struct coord *c, struct coordinate *out)
{
	out->vec.set = true;
	out->vec.n = COORD_DIM;
	out->vec.item = xmalloc(sizeof(c->vec));
	memcpy(out->vec.item, c->vec, sizeof(c->vec));
	out->error = c->error;
	out->adjustment = c->adjustment;
	out->height = c->height;
}

static void
other_coordinates(struct pool *p, struct node_coordinate_vec *out)
{
	const struct serf_member	*m;
	struct node_coordinate		*nc;
	struct coord			 c;
	uint32_t			 i = 0;

	while ((m = serf_member_next(p->serf, &i)) != NULL)
		if (serf_coord_of(p->serf, ident_name_span(m->id), &c)) {
			nc = VEC_ADD(out);
			nc->node = xstrdup(ident_name(m->id));
			coordinate_of(&c, &nc->coord);
		}
}

/* Without an own coordinate (they are off) its vector is nil. */
static void
on_gossip_coordinates(void *arg, struct ipc *ipc, uint32_t id, void *body)
{
	const struct link_call			*a = arg;
	struct gossip_coordinates_request	*req = body;
	struct gossip_coordinates		 out = { 0 };
	struct link_call			 who = *a;
	const struct coord			*own;
	struct pool				*p;

	who.wan = req->wan;
	if ((p = asked_pool(&who, ipc)) == NULL)
		return;
	if ((own = serf_coord(p->serf)) != NULL)
		coordinate_of(own, &out.own);
	out.others.set = true;
	if (req->all)
		other_coordinates(p, &out.others);
	call_answer_schema(ipc, id, &gossip_coordinates_schema, &out);
	schema_clear(&gossip_coordinates_schema, &out);
}

/* ---- dispatch ---- */

static const struct call_handler handlers[METHODS] = {
#define BY_GOSSIPD(id, name, access, door, right, request, ...)		\
	[METHOD_##id] = { request, on_##id },
#include "common/privsep/method.def"
};

void
methods_call(struct gossipd *g, enum proc peer, struct ipc *ipc,
    const struct imsg *m)
{
	struct link_call	a = { .g = g, .peer = peer,
				    .epoch = g->link_epoch[peer],
				    .id = m->id };

	call_handle(handlers, ipc, m, &a);
}
