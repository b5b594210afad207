/*
 * Repeats the queries of views without a list, and sends the results to dnsd.
 *
 *	WATCH ---> query, index 0 ---> VIEW ---> query, blocking ---> ...
 *	                |                             |
 *	                +-- error: VIEW with error (once), again later
 *	                    (views_alone.c)
 *
 * After a denial, dnsd drops its view instead of serving it as in an outage.
 *
 * A node is one query.  A reverse name is a query for the nodes that have the
 * address, and while there is none, one for the services.  The coordinates
 * change all the time, so they and the list of nodes are polled.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/views/views_i.h"
#include "common/base/duration.h"
#include "common/response/translate_addr.h"
#include "common/types/errors.h"
#include "common/types/virtual.h"

#define BLOCK_NS	(600 * NS_PER_S)
#define ANSWER_MS	(660 * 1000)	/* blocking time, 1/16, some more */
/*
 * Pause between two updates of a view, longer for a larger one: 100,000
 * instances are updated once a second.
 */
#define GAP_MS		20
#define GAP_ENTRIES	100
#define QUERY_MS	1000	/* a prepared query is repeated so often */
#define QUERY_ANSWER_MS	5000
/* Every agent may poll the coordinates, so a large cluster does it rarely. */
#define COORDS_MS	10000
#define COORDS_NODE_MS	100
#define COORDS_ANSWER_MS 30000

/* No RPC returns one node by its name without its services. */
static char	no_services[] = "ID == \"\"";

static const struct query_pace	pace = {
	.retry_min_ms = 500, .retry_max_ms = 10000, .stale = true
};

/* ---- following ---- */

static void
wait_until(struct follow *f, uint64_t at)
{
	if (!f->waiting)
		TAILQ_INSERT_TAIL(&f->vs->waiting, f, entry);
	f->waiting = true;
	f->at = at;
	f->vs->ops.changed(f->vs->ops.arg);
}

struct follow *
follow_new(struct views *vs, enum follow_kind kind, struct view *view)
{
	struct follow	*f = xcalloc(1, sizeof(*f));

	f->vs = vs;
	f->kind = kind;
	f->view = view;
	query_loop_init(&f->loop, &pace);
	wait_until(f, 0);
	return f;
}

void
follow_lost(struct follow *f)
{
	query_loop_invalidate(&f->loop);
	if (f->call != NULL)
		f->vs->ops.cancel(f->call, f->vs->ops.route);
	f->call = NULL;
	wait_until(f, 0);
}

static bool
is_blocking(const struct follow *f)
{
	return f->kind <= FOLLOW_ADDR;
}

/*
 * Asks anew, for a worker that has not got the view yet: the blocking query
 * would answer only after a change.
 */
void
follow_again(struct follow *f)
{
	if (f->call == NULL || (is_blocking(f) && f->loop.index != 0))
		follow_lost(f);
}

static void
drop_coords(struct follow *f)
{
	if (f->coords != NULL)
		schema_clear(&indexed_coordinates_schema, f->coords);
	free(f->coords);
	f->coords = NULL;
}

void
follow_free(struct follow *f)
{
	if (f == NULL)
		return;
	if (f->call != NULL)
		f->vs->ops.cancel(f->call, f->vs->ops.route);
	if (f->waiting)
		TAILQ_REMOVE(&f->vs->waiting, f, entry);
	drop_coords(f);
	free(f);
}

static void on_answer(enum call_status, const char *, const uint8_t *, size_t,
    void *);

static char *
follow_dc(const struct follow *f)
{
	return f->view->dc != NULL ? f->view->dc : f->vs->dc;
}

static void
follow_query(struct follow *f)
{
	struct views			*vs = f->vs;
	struct query_execute_request	 q;
	bool				 explain = f->kind == FOLLOW_EXPLAIN;

	memset(&q, 0, sizeof(q));
	q.datacenter = follow_dc(f);
	q.query = f->view->name;
	q.agent.datacenter = vs->dc;
	q.agent.node = (char *)(uintptr_t)vs->ops.node;
	q.allow_stale = q.for_dns = true;
	f->call = vs->ops.call(explain ? "PreparedQuery.Explain" :
	    "PreparedQuery.Execute", &query_execute_request_schema, &q,
	    QUERY_ANSWER_MS, on_answer, f, vs->ops.route);
}

/*
 * Consul's servers ignore DiscoNodeAddress.  The filter keeps their response
 * short, and admits every spelling of an IPv6 address.
 */
static void
follow_nodes(struct follow *f)
{
	struct views		*vs = f->vs;
	char			 filter[128];
	struct dc_request	 q = {
		.datacenter = vs->dc, .node_address = f->view->name,
		.filter = filter, .max_query_time = BLOCK_NS
	};

	QUERY_LOOP_FILL(&f->loop, &q);
	(void)snprintf(filter, sizeof(filter),
	    "Address == \"%.64s\" or Address contains \":\"", f->view->name);
	f->call = vs->ops.call("Catalog.ListNodes", &dc_request_schema, &q,
	    ANSWER_MS, on_answer, f, vs->ops.route);
}

static void
follow_virtual(struct follow *f)
{
	struct views		*vs = f->vs;
	struct virtual_request	 q = {
		.datacenter = vs->dc, .service = f->view->name,
		.max_query_time = BLOCK_NS
	};

	QUERY_LOOP_FILL(&f->loop, &q);
	f->call = vs->ops.call("Disco.VirtualAddresses",
	    &virtual_request_schema, &q, ANSWER_MS, on_answer, f,
	    vs->ops.route);
}

static void
follow_coords(struct follow *f)
{
	struct views		*vs = f->vs;
	struct dc_request	 q = {
		.datacenter = vs->dc, .allow_stale = true
	};

	f->call = vs->ops.call(f->kind == FOLLOW_COORDS ?
	    "Coordinate.ListNodes" : "Catalog.ListNodes", &dc_request_schema,
	    &q, COORDS_ANSWER_MS, on_answer, f, vs->ops.route);
}

void
follow_start(struct follow *f, uint64_t now)
{
	struct views		*vs = f->vs;
	struct service_request	 s;
	struct node_request	 n;

	if (f->waiting)
		TAILQ_REMOVE(&vs->waiting, f, entry);
	f->waiting = false;
	f->started = now;
	query_loop_begin(&f->loop);
	switch (f->kind) {
	case FOLLOW_ADDR:
		memset(&s, 0, sizeof(s));
		s.datacenter = follow_dc(f);
		s.service_address = f->view->name;
		/* Applies if it leaves an instance.  Consul ignores it. */
		s.health_filter = HEALTH_FILTER_NOT_CRITICAL;
		s.max_query_time = BLOCK_NS;
		QUERY_LOOP_FILL(&f->loop, &s);
		f->call = vs->ops.call("Catalog.ServiceNodes",
		    &service_request_schema, &s, ANSWER_MS, on_answer, f,
		    vs->ops.route);
		break;
	case FOLLOW_NODE:
		memset(&n, 0, sizeof(n));
		n.datacenter = follow_dc(f);
		n.node = f->view->name;
		n.filter = no_services;
		n.max_query_time = BLOCK_NS;
		QUERY_LOOP_FILL(&f->loop, &n);
		f->call = vs->ops.call("Catalog.NodeServices",
		    &node_request_schema, &n, ANSWER_MS, on_answer, f,
		    vs->ops.route);
		break;
	case FOLLOW_NODES:
		follow_nodes(f);
		break;
	case FOLLOW_VIRTUAL:
		follow_virtual(f);
		break;
	case FOLLOW_EXPLAIN:
	case FOLLOW_QUERY:
		follow_query(f);
		break;
	case FOLLOW_COORDS:
	case FOLLOW_ADDRESSES:
		follow_coords(f);
		break;
	}
}

/* ---- telling dnsd ---- */

void
view_error(struct views *vs, struct view *v, const char *error, bool said)
{
	uint64_t	 to = v->watchers & ~v->failed;
	struct msg_view	 m;

	if (to == 0)
		return;
	v->failed |= to;
	memset(&m, 0, sizeof(m));
	m.kind = v->kind;
	m.name = v->name;
	m.datacenter = v->dc;
	m.error = (char *)(uintptr_t)error;
	m.alone = said;
	vs->ops.send(&m, to, vs->ops.arg);
}

void
view_tell(struct views *vs, struct view *v, const struct msg_view *m)
{
	uint64_t	 hash = view_hash(m), to = v->watchers;

	if (hash == v->hash)
		to &= ~v->sent | v->failed;
	if (to != 0)
		vs->ops.send(m, to, vs->ops.arg);
	v->sent = v->watchers;
	v->failed = 0;
	v->hash = hash;
}

void
view_send(struct views *vs, struct view *v, uint64_t index,
    struct msg_view *m)
{
	m->kind = v->kind;
	m->name = xstrdup(v->name);
	str_set(&m->datacenter, v->dc);
	m->index = index;
	alone_answered(vs, v, m);
	view_tell(vs, v, m);
	schema_clear(&msg_view_schema, m);
}

void
view_failed(struct views *vs, struct view *v, const char *error)
{
	if (err_is_denial(error))
		alone_denied(vs, v, error);
	else
		alone_failed(vs, v, error);
}

void
view_check_token(struct views *vs, const struct view *v, const char *error)
{
	if (err_is_acl_not_found(error) &&
	    (v->dc == NULL || strcmp(v->dc, vs->dc) == 0))
		vs->ops.not_found(NULL, vs->ops.arg);
}

uint64_t
view_gap_ms(size_t n)
{
	return GAP_MS + n / GAP_ENTRIES;
}

/* ---- answers ---- */

static void
translate_node(const struct views *vs, struct node *n)
{
	if (vs->translate && !str_empty(n->datacenter) &&
	    strcmp(n->datacenter, vs->dc) != 0)
		reach_swap_node(n);
}

void
view_translate(const struct views *vs, struct check_service_node *n)
{
	if (!vs->translate || str_empty(n->node.datacenter) ||
	    strcmp(n->node.datacenter, vs->dc) == 0)
		return;
	reach_swap_node(&n->node);
	reach_swap_service(&n->service);
}

/* These take an answer.  0 and the number of entries, or -1 and why. */
static int
take_node(struct follow *f, const uint8_t *p, size_t len, size_t *n,
    const char **why)
{
	struct view_node_response	 a;
	struct msg_view			 m;

	if (schema_decode_all(&view_node_response_schema, p, len, &a,
	    why) == -1)
		return -1;
	memset(&m, 0, sizeof(m));
	if (a.part.node != NULL)
		translate_node(f->vs, a.part.node);
	view_node(a.part.node, &m);
	*n = m.entries.n;
	schema_clear(&view_node_response_schema, &a);
	view_send(f->vs, f->view, f->loop.newest, &m);
	return 0;
}

static int
take_addr(struct follow *f, const uint8_t *p, size_t len, size_t *n,
    const char **why)
{
	struct reverse_response	 a;
	struct msg_view		 m;

	if (schema_decode_all(&reverse_response_schema, p, len, &a, why) == -1)
		return -1;
	memset(&m, 0, sizeof(m));
	view_reverse_service(&a, &m);
	*n = m.entries.n;
	schema_clear(&reverse_response_schema, &a);
	view_send(f->vs, f->view, f->loop.newest, &m);
	return 0;
}

static int
take_nodes(struct follow *f, const uint8_t *p, size_t len, size_t *n,
    const char **why)
{
	struct view		*v = f->view;
	struct indexed_nodes	 a;
	struct msg_view		 m;

	if (schema_decode_all(&indexed_nodes_schema, p, len, &a, why) == -1)
		return -1;
	memset(&m, 0, sizeof(m));
	view_reverse(&a, v->name, &m);
	*n = a.nodes.n;
	schema_clear(&indexed_nodes_schema, &a);
	if (m.exists) {
		follow_free(v->services);
		v->services = NULL;
		view_send(f->vs, v, f->loop.newest, &m);
		return 0;
	}
	schema_clear(&msg_view_schema, &m);
	if (v->services == NULL)
		v->services = follow_new(f->vs, FOLLOW_ADDR, v);
	else if (v->failed != 0)
		follow_again(v->services);	/* only a view ends the error */
	return 0;
}

static int
take_virtual(struct follow *f, const uint8_t *p, size_t len, size_t *n,
    const char **why)
{
	struct virtual_response	 a;
	struct msg_view		 m = { 0 };
	struct view_entry	*e;

	if (schema_decode_all(&virtual_response_schema, p, len, &a, why) == -1)
		return -1;
	if (a.addresses.n > 0) {
		m.exists = true;
		str_set(&m.service, a.addresses.item[0].service);
		e = VEC_ADD(&m.entries);
		str_set(&e->address, a.addresses.item[0].address);
	}
	*n = m.entries.n;
	schema_clear(&virtual_response_schema, &a);
	view_send(f->vs, f->view, f->loop.newest, &m);
	return 0;
}

static int
take_coords(struct follow *f, const uint8_t *p, size_t len, size_t *n,
    const char **why)
{
	struct indexed_coordinates	a;

	if (schema_decode_all(&indexed_coordinates_schema, p, len, &a,
	    why) == -1)
		return -1;
	drop_coords(f);
	f->coords = xmalloc(sizeof(*f->coords));
	*f->coords = a;
	f->kind = FOLLOW_ADDRESSES;
	*n = 0;
	return 0;
}

static int
take_addresses(struct follow *f, const uint8_t *p, size_t len, size_t *n,
    const char **why)
{
	struct indexed_nodes	a;
	struct msg_view		m = { 0 };

	if (schema_decode_all(&indexed_nodes_schema, p, len, &a, why) == -1)
		return -1;
	view_coords(&a, f->coords, &m);
	*n = a.nodes.n;
	schema_clear(&indexed_nodes_schema, &a);
	drop_coords(f);
	f->kind = FOLLOW_COORDS;
	view_send(f->vs, f->view, 0, &m);
	return 0;
}

/* Consul's servers do not send the order with a result. */
static int
take_explain(struct follow *f, const uint8_t *p, size_t len, size_t *n,
    const char **why)
{
	struct query_explain_response	 a;

	if (schema_decode_all(&query_explain_response_schema, p, len, &a,
	    why) == -1)
		return -1;
	f->order = query_order(a.query.service.near);
	f->ignores_checks = a.query.service.ignore_check_ids.n > 0;
	f->kind = FOLLOW_QUERY;
	*n = 0;
	schema_clear(&query_explain_response_schema, &a);
	return 0;
}

static int
take_query(struct follow *f, const uint8_t *p, size_t len, size_t *n,
    const char **why)
{
	struct query_execute_response	 a;
	struct msg_view			 m;

	if (schema_decode_all(&query_execute_response_schema, p, len, &a,
	    why) == -1)
		return -1;
	memset(&m, 0, sizeof(m));
	if (a.order != QUERY_ORDER_UNKNOWN && a.order <= QUERY_ORDER_CLIENT)
		f->order = (enum query_order)a.order;
	if (a.checks != QUERY_CHECKS_UNKNOWN)
		f->ignores_checks = a.checks == QUERY_CHECKS_SOME;
	m.ignores_checks = f->ignores_checks;
	m.ordered = f->order == QUERY_ORDER_GIVEN;
	m.near_client = f->order == QUERY_ORDER_CLIENT;
	m.with_meta = f->vs->with_meta;
	for (size_t i = 0; i < a.nodes.n; i++)
		view_translate(f->vs, &a.nodes.item[i]);
	view_query(&a, &m);
	*n = m.entries.n;
	schema_clear(&query_execute_response_schema, &a);
	view_send(f->vs, f->view, 0, &m);
	return 0;
}

static int (*const take[])(struct follow *, const uint8_t *, size_t, size_t *,
    const char **) = {
	[FOLLOW_NODE] = take_node,
	[FOLLOW_NODES] = take_nodes,
	[FOLLOW_VIRTUAL] = take_virtual,
	[FOLLOW_ADDR] = take_addr,
	[FOLLOW_EXPLAIN] = take_explain,
	[FOLLOW_QUERY] = take_query,
	[FOLLOW_COORDS] = take_coords,
	[FOLLOW_ADDRESSES] = take_addresses,
};

/* Starts the next query when the loop allows it, but not before that time. */
static void
follow_next(struct follow *f, uint64_t not_before)
{
	struct views	*vs = f->vs;
	uint64_t	 at = vs->ops.now(vs->ops.arg) +
			    query_loop_delay_ms(&f->loop, &vs->rng);

	wait_until(f, at > not_before ? at : not_before);
}

static void
follow_failed(struct follow *f, const char *error)
{
	query_loop_failed(&f->loop);
	follow_next(f, 0);
	/* The token that a prepared query lacks can be the query's own. */
	if (f->kind != FOLLOW_QUERY)
		view_check_token(f->vs, f->view, error);
	view_failed(f->vs, f->view, error);
}

/*
 * Returns false if the response is older than the view.  Without a leader, dnsd
 * then serves what it has, unless a worker has nothing.
 */
static bool
is_usable(struct follow *f, const struct query_meta *meta)
{
	struct view		*v = f->view;
	enum query_verdict	 verdict = QUERY_LOOP_ACCEPT(&f->loop, meta);

	if (verdict != QUERY_KEEP)
		return verdict != QUERY_DROP;
	if (v->sent != v->watchers)
		return true;
	view_failed(f->vs, v, ERR_NO_LEADER);
	return false;
}

/*
 * Is there no such query?  Others may have put words around the server's error.
 */
static bool
no_such_query(const struct follow *f, const char *error)
{
	return (f->kind == FOLLOW_EXPLAIN || f->kind == FOLLOW_QUERY) &&
	    err_is_query_not_found(error);
}

static void
query_gone(struct follow *f)
{
	struct msg_view	 m;

	memset(&m, 0, sizeof(m));
	f->kind = FOLLOW_EXPLAIN;
	wait_until(f, f->started + QUERY_MS);
	view_send(f->vs, f->view, 0, &m);
}

/*
 * Anybody may have a query carried out, but not everybody may read it.  Without
 * knowing what it says, its answer's order is kept as it comes.
 */
static bool
unread_query(struct follow *f, const char *error)
{
	if (f->kind != FOLLOW_EXPLAIN || !err_is_permission_denied(error))
		return false;
	f->order = QUERY_ORDER_GIVEN;
	f->kind = FOLLOW_QUERY;
	return true;
}

/* The pause before the next query. */
static uint64_t
gap(enum follow_kind was, size_t n)
{
	if (was == FOLLOW_EXPLAIN || was == FOLLOW_COORDS)
		return 0;
	if (was == FOLLOW_ADDRESSES)
		return COORDS_MS + n * COORDS_NODE_MS;
	return was == FOLLOW_QUERY ? QUERY_MS + n / GAP_ENTRIES :
	    view_gap_ms(n);
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct follow	*f = arg;
	enum follow_kind kind = f->kind;
	struct query_meta meta = { 0 };	/* a poll has no index */
	const char	*why = error;
	size_t		 n = 0;

	f->call = NULL;
	if (status != CALL_OK && no_such_query(f, error)) {
		query_gone(f);
		return;
	}
	/* Consul's servers do not have the method. */
	if (status != CALL_OK && kind == FOLLOW_VIRTUAL &&
	    err_is_unimplemented(error)) {
		query_loop_failed(&f->loop);
		follow_next(f, 0);
		view_send(f->vs, f->view, 0, &(struct msg_view){ 0 });
		return;
	}
	if (status != CALL_OK && unread_query(f, error)) {
		wait_until(f, f->started);
		return;
	}
	if (status != CALL_OK) {
		follow_failed(f, str_or(error, "no response"));
		return;
	}
	if ((is_blocking(f) && schema_decode_all(&query_meta_schema, body, len,
	    &meta, &why) == -1) ||
	    (is_usable(f, &meta) && take[kind](f, body, len, &n, &why) == -1))
		follow_failed(f, why);
	else
		follow_next(f, f->started + gap(kind, n));
	schema_clear(&query_meta_schema, &meta);
}
