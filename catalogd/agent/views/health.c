/* See health.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <bsd/sys/queue.h>

#include "catalogd/agent/views/health.h"
#include "catalogd/agent/views/views_build.h"
#include "common/base/duration.h"
#include "common/base/limit.h"
#include "common/base/util.h"
#include "common/model/service_ports.h"
#include "common/query/query_wait.h"
#include "common/response/instance_match.h"
#include "common/types/names.h"

#define ANSWERS_MAX	128
#define BYTES_MAX	(8u << 20)	/* of all, and their questions */
#define IDLE_MS		900000		/* longer than any blocking query */
#define TURNS		8	/* indexes of corrected answers, which are
				   lower than those of servers */

struct old {
	TAILQ_ENTRY(old)	 entry;
	struct wbuf		 key, body;	/* no body: no server has
						   answered it */
	char			*token, *dc;	/* of the question */
	struct limit_share	 share;	/* charged to a hash of the token */
	uint64_t		 at;
	uint64_t		 used_ms;	/* time of the last request */
	bool			 led;		/* and servers had a leader since */
	uint64_t		 until;		/* is corrected though they have */
	uint64_t		 hash;		/* as it was corrected last */
	uint64_t		 turn;		/* its index then */
	uint64_t		 renewed;	/* the last index from renew() */
};

struct health {
	TAILQ_HEAD(olds, old)	 olds;
	struct limit		*use;		/* their weights */
	size_t			 n, bytes;
	char			*dc;
	uint64_t		 until;		/* the latest of theirs */
};

struct health *
health_new(const char *dc)
{
	struct health	*h = xcalloc(1, sizeof(*h));

	h->dc = xstrdup(dc);
	h->use = limit_new(LIMIT_cached_health, BYTES_MAX);
	TAILQ_INIT(&h->olds);
	return h;
}

static void
old_free(struct health *h, struct old *o)
{
	TAILQ_REMOVE(&h->olds, o, entry);
	limit_release(&o->share);
	h->n--;
	h->bytes -= o->key.len + o->body.len;
	wb_free(&o->key);
	wb_free(&o->body);
	free(o->token);
	free(o->dc);
	free(o);
}

void
health_free(struct health *h)
{
	struct old	*o;

	while ((o = TAILQ_FIRST(&h->olds)) != NULL)
		old_free(h, o);
	limit_free(h->use);
	free(h->dc);
	free(h);
}

/* ---- questions ---- */

bool
health_takes_old(const struct service_request *q)
{
	return (q->allow_stale || q->stale_if_error > 0) &&
	    !q->require_consistent;
}

void
health_at_once(const struct service_request *q, struct wbuf *w)
{
	struct service_request	now = *q;

	now.min_query_index = 0;
	now.allow_stale = true;
	schema_encode(&service_request_schema, &now, w);
}

void
health_wait_briefly(const struct service_request *q, struct wbuf *w)
{
	struct service_request	brief = *q;

	if (q->max_query_time <= 0 || q->max_query_time > QUERY_RESYNC_NS)
		brief.max_query_time = QUERY_RESYNC_NS;
	schema_encode(&service_request_schema, &brief, w);
}

bool
health_recovering(const struct health *h, uint64_t now)
{
	return now < h->until;
}

static bool
is_ours(const struct health *h, const struct service_request *q)
{
	return str_empty(q->datacenter) || strcasecmp(q->datacenter, h->dc) == 0;
}

/* The question without what does not change its answer. */
static void
write_key(const struct service_request *q, struct wbuf *key)
{
	struct service_request	bare = *q;

	bare.min_query_index = 0;
	bare.history_id = bare.acl_version = 0;
	bare.max_query_time = 0;
	bare.max_stale_duration = bare.stale_if_error = 0;
	bare.allow_stale = bare.use_cache = false;
	wb_init(key, 0);
	schema_encode_lean(&service_request_schema, &bare, key);
}

/*
 * Charges an entry, and makes it the last to be evicted. The cache limits both
 * bytes and entries, so an entry counts by the limit that it uses more of.
 */
static void
weigh(struct health *h, struct old *o)
{
	size_t	weight = o->key.len + o->body.len;
	char	owner[17];

	(void)snprintf(owner, sizeof(owner), "%llx",
	    (unsigned long long)hash_bytes(o->token, strlen(o->token), 0));
	o->share.arg = o;
	if (weight < BYTES_MAX / ANSWERS_MAX)
		weight = BYTES_MAX / ANSWERS_MAX;
	limit_hold(h->use, &o->share, owner, NULL, weight);
}

static struct old *
find(struct health *h, const struct wbuf *key, uint64_t now)
{
	struct old	*o;

	TAILQ_FOREACH(o, &h->olds, entry)
		if (o->key.len == key->len &&
		    memcmp(o->key.p, key->p, key->len) == 0)
			break;
	if (o == NULL)
		return NULL;
	o->used_ms = now;
	weigh(h, o);
	return o;
}

/* The one with that key, which is taken. */
static struct old *
get(struct health *h, const struct service_request *q, struct wbuf *key,
    uint64_t now)
{
	struct old	*o = find(h, key, now);

	if (o != NULL) {
		wb_free(key);
		return o;
	}
	o = xcalloc(1, sizeof(*o));
	o->key = *key;
	o->used_ms = now;
	o->token = xstrdup(str_or(q->token, ""));
	o->dc = xstrdup(str_or(q->datacenter, ""));
	wb_init(&o->body, 0);
	weigh(h, o);
	TAILQ_INSERT_HEAD(&h->olds, o, entry);
	h->n++;
	h->bytes += key->len;
	return o;
}

/*
 * Evicts idle entries, and then the least recently used ones of the token that
 * uses most of the cache.
 */
static void
make_room(struct health *h, uint64_t now)
{
	struct old	*o;

	while (h->n > ANSWERS_MAX || h->bytes > BYTES_MAX) {
		if ((o = limit_oldest(h->use))->used_ms + IDLE_MS >= now)
			o = limit_victim(h->use);
		old_free(h, o);
	}
}

/* An answer that does not decode has no instances. */
static void
read_view(const uint8_t *body, size_t len, struct msg_view *v)
{
	struct indexed_check_service_nodes	 a;

	memset(v, 0, sizeof(*v));
	if (schema_decode_all(&indexed_check_service_nodes_schema, body, len, &a,
	    NULL) == -1)
		return;
	view_service(&a, v);
	schema_clear(&indexed_check_service_nodes_schema, &a);
}

static void
overtake(const struct overlay *ov, const char *service, const struct old *o,
    const uint8_t *body, size_t len)
{
	struct msg_view	 before, now;

	if (!overlay_concerns(ov, service))
		return;
	read_view(o->body.p, o->body.len, &before);
	read_view(body, len, &now);
	overlay_overtake(ov, service, &before, &now);
	schema_clear(&msg_view_schema, &before);
	schema_clear(&msg_view_schema, &now);
}

void
health_keep(struct health *h, const struct service_request *q,
    const struct health_known *k, const uint8_t *body, size_t len)
{
	struct wbuf	 key;
	struct old	*o;
	bool		 led = k->overlay.mode != OVERLAY_ALONE;

	write_key(q, &key);
	o = get(h, q, &key, k->now);
	if (led && o->led && k->now < o->until && is_ours(h, q))
		overtake(&k->overlay, q->service_name, o, body, len);
	h->bytes -= o->body.len;
	wb_reset(&o->body);
	wb_bytes(&o->body, body, len);
	h->bytes += len;
	weigh(h, o);
	o->at = k->now;
	o->led = led;
	make_room(h, k->now);
}

/* ---- revocation ---- */

void
health_forget(struct health *h, const struct service_request *q)
{
	struct old	*o, *next;

	for (o = TAILQ_FIRST(&h->olds); o != NULL; o = next) {
		next = TAILQ_NEXT(o, entry);
		if (strcmp(o->token, str_or(q->token, "")) == 0 &&
		    strcasecmp(o->dc, str_or(q->datacenter, "")) == 0)
			old_free(h, o);
	}
}

void
health_prune(struct health *h, uint64_t now, uint64_t max_ms,
    health_token_fn *keep, void *arg)
{
	struct old	*o, *next;

	for (o = TAILQ_FIRST(&h->olds); o != NULL; o = next) {
		next = TAILQ_NEXT(o, entry);
		if ((o->body.len > 0 && now - o->at > max_ms) ||
		    !keep(o->token, arg))
			old_free(h, o);
	}
}

static bool
may_read(const struct acl *acl, const struct check_service_node *n)
{
	return acl == NULL ||
	    (acl_allows(acl, ACL_NODE, MAY_READ, n->node.node) &&
	    acl_allows(acl, ACL_SERVICE, MAY_READ, n->service.service));
}

static bool
may_read_all(const struct acl *acl, const struct check_service_node_vec *v)
{
	for (size_t i = 0; i < v->n; i++)
		if (!may_read(acl, &v->item[i]))
			return false;
	return true;
}

/* ---- newer rows ---- */

struct renewal {
	const struct service_request	*request;
	const struct acl		*acl;
	struct check_service_node_vec	*nodes;
};

static void
add_row(const struct list_row *row, void *arg)
{
	const struct renewal		*r = arg;
	struct check_service_node	 n;

	if (schema_decode_all(&check_service_node_schema, row->data, row->len,
	    &n, NULL) == -1)
		return;
	if (may_read(r->acl, &n) && tags_match(&n.service.tags, r->request) &&
	    node_meta_matches(&n.node, &r->request->node_meta_filters))
		*(struct check_service_node *)VEC_ADD(r->nodes) = n;
	else
		schema_clear(&check_service_node_schema, &n);
}

/*
 * Returns true if a server with a leader sent a different state after the list's
 * last confirmation.  The list can still have the higher index, because a cluster
 * that is rebuilt from a backup has lower ones.
 */
static bool
is_older(const struct health_list *list, const struct old *o,
    const struct indexed_check_service_nodes *a)
{
	return list->index != 0 && list->index != a->index &&
	    list->at_ms < o->at && a->known_leader;
}

/*
 * Replaces a saved response, and its decoded form, with the list of DNS if that
 * is newer.  An instance that DNS may not read stays as it was.
 */
static void
renew(struct health *h, struct old *o, const struct service_request *q,
    const struct health_known *k, struct indexed_check_service_nodes *a)
{
	struct renewal	r = { q, k->acl, &a->nodes };
	size_t		kept = 0;

	if (k->list.each_row == NULL || k->list.index <= a->index ||
	    is_older(&k->list, o, a) || !is_ours(h, q) || q->connect ||
	    q->ingress || !str_empty(q->filter) || !str_empty(q->source.node))
		return;
	for (size_t i = 0; i < a->nodes.n; i++)
		if (may_read(k->list.acl, &a->nodes.item[i]))
			schema_clear(&check_service_node_schema,
			    &a->nodes.item[i]);
		else
			a->nodes.item[kept++] = a->nodes.item[i];
	a->nodes.n = kept;
	k->list.each_row(k->list.reader, add_row, &r);
	a->index = o->renewed = k->list.index;
	/* The instances that were kept are as old as before. */
	if (kept == 0) {
		o->at = k->list.at_ms;
		a->last_contact = k->list.lag_ns;
	}
	h->bytes -= o->body.len;
	wb_reset(&o->body);
	schema_encode(&indexed_check_service_nodes_schema, a, &o->body);
	h->bytes += o->body.len;
	weigh(h, o);
}

bool
health_doubts_index(struct health *h, const struct service_request *q,
    uint64_t now)
{
	struct wbuf	 key;
	struct old	*o;

	if (q->min_query_index == 0 || !health_recovering(h, now))
		return false;
	write_key(q, &key);
	o = find(h, &key, now);
	wb_free(&key);
	return o != NULL && o->renewed == q->min_query_index;
}

/* ---- answers ---- */

static void
set_check(struct health_check *c, const char *status, const char *output)
{
	str_set(&c->status, status);
	str_set(&c->output, output);
}

/* As a leader does it.  False: the node is gone. */
static bool
correct_node(struct check_service_node *n, const struct overlay *o,
    const struct view_entry *e)
{
	enum member_status	status = overlay_status(o, e);
	size_t			i;

	if (status != MEMBER_ALIVE && status != MEMBER_FAILED)
		return status != MEMBER_LEFT;
	for (i = 0; i < n->checks.n; i++) {
		if (strcmp(str_or(n->checks.item[i].check_id, ""),
		    SERF_HEALTH) != 0)
			continue;
		if (status == MEMBER_ALIVE)
			set_check(&n->checks.item[i], HEALTH_PASSING,
			    "Agent alive and reachable");
		else
			set_check(&n->checks.item[i], HEALTH_CRITICAL,
			    "Agent not live or unreachable");
	}
	return true;
}

static struct health_check *
add_check(struct check_service_node *n, const char *id, const char *name)
{
	struct health_check	*c = VEC_ADD(&n->checks);

	c->node = xstrdup(str_or(n->node.node, ""));
	c->check_id = xstrdup(id);
	c->name = xstrdup(name);
	return c;
}

/*
 * Gives an instance the health that its agent tells, or DNS has.  Of its checks
 * only the worst is known, so one stands for all.  That hides maintenance, so
 * the check's notes show whether the instance can be a last resort.
 */
static void
set_health(struct check_service_node *n, const struct view_entry *e,
    const char *service)
{
	static const char *const	 status[] = {
		HEALTH_PASSING, HEALTH_WARNING, HEALTH_CRITICAL
	};
	struct health_check		*c;
	size_t				 i, kept = 0;

	for (i = 0; i < n->checks.n; i++)
		if (strcmp(str_or(n->checks.item[i].check_id, ""),
		    SERF_HEALTH) == 0)
			n->checks.item[kept++] = n->checks.item[i];
		else
			schema_clear(&health_check_schema, &n->checks.item[i]);
	n->checks.n = kept;
	c = add_check(n, "_health", "Instance health");
	str_set(&c->service_id, e->service_id);
	str_set(&c->service_name, service);
	if (e->resort_weight > 0)
		str_set(&c->notes, LAST_RESORT_META);
	set_check(c, status[view_own_health(e)],
	    "No server is reachable; this is the worst status of the "
	    "instance's checks");
}

static void
set_service(struct node_service *s, const struct view_entry *e,
    const char *service)
{
	str_set(&s->id, e->service_id);
	str_set(&s->service, service);
	str_set(&s->address, e->service_address);
	s->port = e->port;
	service_ports_assign(&s->ports, &e->ports);
	strs_clear(&s->tags);
	strs_copy(&s->tags, &e->tags);
}

/* Would the servers have given an instance with these tags? */
static bool
is_asked_for(const struct service_request *q, const struct view_entry *e)
{
	size_t	i, j;

	for (i = 0; q->tag_filter && i < q->service_tags.n; i++) {
		for (j = 0; j < e->tags.n; j++)
			if (strcasecmp(e->tags.item[j],
			    q->service_tags.item[i]) == 0)
				break;
		if (j == e->tags.n)
			return false;
	}
	return true;
}

static void
add_instance(struct indexed_check_service_nodes *a,
    const struct service_request *q, const struct view_entry *e)
{
	const char			*service = str_empty(e->service) ?
					    q->service_name : e->service;
	struct check_service_node	*n;

	if (!is_asked_for(q, e))
		return;
	n = VEC_ADD(&a->nodes);
	str_set(&n->node.node, e->node);
	str_set(&n->node.address, e->address);
	str_set(&n->node.datacenter, q->datacenter);
	strmap_copy(&n->node.meta, &e->node_meta);
	if (e->member)
		set_check(add_check(n, SERF_HEALTH, "Serf Health Status"),
		    HEALTH_PASSING, "");
	set_service(&n->service, e, service);
	set_health(n, e, service);
}

/*
 * What a filter or a node's metadata leaves out cannot be told of a new one:
 * then only what the servers gave is corrected.
 */
static bool
may_add(const struct service_request *q)
{
	return str_empty(q->filter) && q->node_meta_filters.n == 0 &&
	    !q->connect && !q->ingress;
}

/*
 * Makes an instance what its agent says.  False: it is not part of the answer any
 * more.  e: the instance as a view has it.
 */
static bool
correct_instance(struct check_service_node *n, const struct service_request *q,
    const struct overlay *o, const struct view_entry *e)
{
	const struct said_note	*note = overlay_note(o, e);

	if (note == NULL)
		return true;
	if (overlay_ends(note, n->service.service))
		return false;
	if (view_same_instance(e, &note->e))
		return true;
	set_health(n, &note->e, note->e.service);
	if (!overlay_trusts(o, note))
		return true;
	set_service(&n->service, &note->e, note->e.service);
	return is_asked_for(q, &note->e);
}

static void
correct(struct indexed_check_service_nodes *a, const struct service_request *q,
    const struct overlay *o)
{
	struct check_service_node	*n;
	struct said_note		*note = NULL;
	struct msg_view			 have = { 0 };
	struct view_entry		 key = { .member = true };
	const struct view_entry		*e;
	size_t				 i, kept = 0;

	view_service(a, &have);
	while (may_add(q) &&
	    (note = said_next(o->said, q->service_name, note)) != NULL)
		if (view_find(&have, &note->e) == NULL && overlay_adds(o, note))
			add_instance(a, q, &note->e);
	for (i = 0; i < a->nodes.n; i++) {
		n = &a->nodes.item[i];
		key.node = n->node.node;
		key.service_id = n->service.id;
		/* An instance that the servers did not have is from a note. */
		if ((e = view_find(&have, &key)) == NULL)
			e = &key;
		if (correct_instance(n, q, o, e) && correct_node(n, o, e))
			a->nodes.item[kept++] = *n;
		else
			schema_clear(&check_service_node_schema, n);
	}
	a->nodes.n = kept;
	schema_clear(&msg_view_schema, &have);
}

/*
 * Begins with what DNS has, or with nothing.  That may be a part of the instances,
 * which is not good enough for who would rather have asked the leader.
 */
static bool
begin_with_view(const struct service_request *q, const struct health_known *k,
    struct indexed_check_service_nodes *a)
{
	const struct overlay	*o = &k->overlay;
	const struct msg_view	*v = k->view;
	const char		*service = str_or(q->service_name, "");
	size_t			 i;

	memset(a, 0, sizeof(*a));
	if (!q->allow_stale || !may_add(q) ||
	    !overlay_may(o, VIEW_SERVICE, service))
		return false;
	if (v == NULL)
		return overlay_knows(o, VIEW_SERVICE, service);
	for (i = 0; i < v->entries.n; i++)
		if (overlay_may(o, VIEW_NODE, v->entries.item[i].node))
			add_instance(a, q, &v->entries.item[i]);
	return true;
}

static uint64_t
hash_nodes(struct indexed_check_service_nodes *a)
{
	struct indexed_check_service_nodes	 nodes = { .nodes = a->nodes };
	struct wbuf				 w;
	uint64_t				 hash;

	wb_init(&w, 0);
	schema_encode(&indexed_check_service_nodes_schema, &nodes, &w);
	hash = hash_bytes(w.p, w.len, 0);
	wb_free(&w);
	return hash;
}

/* Corrects an answer, and gives it an index of its own if that changes it. */
static enum health_found
correct_old(struct old *o, struct indexed_check_service_nodes *a,
    const struct service_request *q, const struct overlay *ov)
{
	uint64_t	 before = hash_nodes(a), hash;

	correct(a, q, ov);
	hash = hash_nodes(a);
	if (o->body.len > 0 && hash == before)
		return HEALTH_SAME;
	if (hash != o->hash || o->turn == 0)
		o->turn = o->turn % TURNS + 1;
	o->hash = hash;
	a->index = o->turn;
	return HEALTH_CORRECTED;
}

/* Reads what there is to be corrected.  NULL: nothing. */
static struct old *
begin(struct health *h, const struct service_request *q,
    const struct health_known *k, uint64_t max_ms,
    struct indexed_check_service_nodes *a)
{
	struct wbuf	 key;
	struct old	*o;
	int64_t		 bound_ns = q->max_stale_duration > 0 ?
			    q->max_stale_duration : INT64_MAX;

	write_key(q, &key);
	o = find(h, &key, k->now);
	/* The age of a view is unknown, but at most max_ms. */
	if ((o == NULL || o->body.len == 0) && is_ours(h, q) && max_ms > 0 &&
	    max_ms <= (uint64_t)(bound_ns / NS_PER_MS) &&
	    k->overlay.mode == OVERLAY_ALONE && begin_with_view(q, k, a))
		return get(h, q, &key, k->now);
	wb_free(&key);
	if (o == NULL || o->body.len == 0 || k->now - o->at > max_ms ||
	    k->unconfirmed ||
	    schema_decode_all(&indexed_check_service_nodes_schema, o->body.p,
	    o->body.len, a, NULL) == -1)
		return NULL;
	if (!may_read_all(k->acl, &a->nodes)) {
		/* Without the entry, the next request gets the data of DNS. */
		if (!is_older(&k->list, o, a))
			old_free(h, o);
		schema_clear(&indexed_check_service_nodes_schema, a);
		return NULL;
	}
	renew(h, o, q, k, a);
	a->last_contact += (int64_t)(k->now - o->at) * NS_PER_MS;
	if (a->last_contact <= bound_ns)
		return o;
	schema_clear(&indexed_check_service_nodes_schema, a);
	return NULL;
}

enum health_found
health_last(struct health *h, const struct service_request *q,
    const struct health_known *k, uint64_t max_ms, struct wbuf *out)
{
	struct indexed_check_service_nodes	 a;
	struct old				*o;
	enum health_found			 found = HEALTH_SAME;

	if ((o = begin(h, q, k, max_ms, &a)) == NULL)
		return HEALTH_NONE;
	if (k->overlay.mode == OVERLAY_ALONE) {
		a.known_leader = o->led = false;
		h->until = o->until = k->now + OVERLAY_AFTER_MS;
	}
	if (is_ours(h, q) && k->now < o->until) {
		found = correct_old(o, &a, q, &k->overlay);
		str_set(&a.consistency_level, CONSISTENCY_AGENTS);
	}
	make_room(h, k->now);
	schema_encode(&indexed_check_service_nodes_schema, &a, out);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	return found;
}
