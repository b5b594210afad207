/*
 * Coordinate.*: the latest update of each node is kept until a batch is
 * written.  When too many wait, further ones are dropped: they come again.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/cluster/reconcile.h"
#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/authz_request.h"
#include "catalogd/server/rpc/coordinate.h"
#include "catalogd/server/rpc/quota.h"

#define DIMENSIONS 8
#define FLUSH_MS 5000
#define DEV_FLUSH_MS 100	/* in memory alone, as Consul with -dev */
#define BATCH_MAX 128
#define BATCHES_MAX 5

struct coord_pending {
	RB_ENTRY(coord_pending)	 entry;
	struct coordinate_update u;
};
RB_HEAD(coord_tree, coord_pending);

/* The updates that wait for the next flush. */
struct coord_queue {
	struct coord_tree	 tree;
	size_t			 n;
	struct ev_timer		*flush;
};

static int
coord_cmp(struct coord_pending *a, struct coord_pending *b)
{
	int c;

	c = strcasecmp(str_or(a->u.node, ""), str_or(b->u.node, ""));
	return c != 0 ? c : strcmp(str_or(a->u.segment, ""),
	    str_or(b->u.segment, ""));
}

RB_GENERATE_INTERNAL(coord_tree, coord_pending, entry, coord_cmp, TREE_STATIC)

static void
coord_drop(struct server *srv, struct coord_pending *p)
{
	RB_REMOVE(coord_tree, &srv->coords->tree, p);
	srv->coords->n--;
	schema_clear(&coordinate_update_schema, &p->u);
	free(p);
}

static void
flush_batch(struct server *srv)
{
	struct coordinate_update u[BATCH_MAX];
	struct coord_pending *p;
	struct wbuf w;
	size_t n = 0;

	memset(u, 0, sizeof(u));
	while (n < BATCH_MAX &&
	    (p = RB_MIN(coord_tree, &srv->coords->tree)) != NULL) {
		u[n++] = p->u;
		RB_REMOVE(coord_tree, &srv->coords->tree, p);
		srv->coords->n--;
		free(p);
	}
	wb_init(&w, 0);
	store_entry_coordinates(&w, u, n);
	server_propose(srv, &w);
	wb_free(&w);
	while (n > 0)
		schema_clear(&coordinate_update_schema, &u[--n]);
}

static void
on_flush(void *arg)
{
	struct server *srv = arg;
	struct coord_pending *p;
	unsigned i;

	if (server_established(srv))
		for (i = 0; i < BATCHES_MAX && srv->coords->n > 0; i++)
			flush_batch(srv);
	while ((p = RB_MIN(coord_tree, &srv->coords->tree)) != NULL)
		coord_drop(srv, p);
}

static void
coordinate_update_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct coordinate_update *req = arg;
	struct coord_pending *p, *old;

	(void)entry;
	if (!coordinate_finite(&req->coord)) {
		reply_error(r, "invalid coordinate");
		return;
	}
	if (req->coord.vec.n != DIMENSIONS) {
		reply_error(r, "incompatible coordinate");
		return;
	}
	if (!quota_coordinate(srv, req, r))
		return;
	reply_empty(r);
	leader_heard_from(srv, req->node);
	p = xcalloc(1, sizeof(*p));
	p->u = *req;
	if ((old = RB_FIND(coord_tree, &srv->coords->tree, p)) != NULL)
		coord_drop(srv, old);
	if (srv->coords->n >= BATCH_MAX * BATCHES_MAX) {
		free(p);
		return;
	}
	memset(req, 0, sizeof(*req));
	str_set(&p->u.token, NULL);
	RB_INSERT(coord_tree, &srv->coords->tree, p);
	srv->coords->n++;
	if (srv->coords->flush == NULL)
		srv->coords->flush = ev_timer_new(srv->ev, on_flush, srv);
	if (!ev_timer_pending(srv->coords->flush))
		ev_timer_set(srv->coords->flush,
		    str_empty(srv->agent.data_dir) ? DEV_FLUSH_MS : FLUSH_MS);
}

void
coordinate_init(struct server *srv)
{
	srv->coords = xcalloc(1, sizeof(*srv->coords));
	RB_INIT(&srv->coords->tree);
}

void
coordinate_free(struct server *srv)
{
	struct coord_pending *p;

	while ((p = RB_MIN(coord_tree, &srv->coords->tree)) != NULL)
		coord_drop(srv, p);
	ev_timer_free(srv->coords->flush);
	free(srv->coords);
}

/* ---- reading ---- */

static bool
add_coordinate(const struct node *n, const char *segment,
    const struct coordinate *c, void *arg)
{
	struct indexed_coordinates *a = arg;
	struct node_coordinate *x;

	x = VEC_ADD(&a->coordinates);
	x->node = n->node;
	x->segment = (char *)(uintptr_t)segment;
	x->coord = *c;
	return true;
}

static void
reply_coordinates(struct server *srv, const char *node,
    const struct query_meta *meta, struct reply *r)
{
	struct indexed_coordinates a;

	memset(&a, 0, sizeof(a));
	META_PUT(&a, meta);
	store_each_coordinate(srv->store, node, add_coordinate, &a);
	reply_schema(r, &indexed_coordinates_schema, &a);
	free(a.coordinates.item);
}

static void
coordinate_list_nodes_depends(struct server *srv, const void *req,
    struct depends *d)
{
	(void)req;
	d->index = store_index(srv->store)->coordinates;
	depends_on(d, WATCH_COORDINATES, "");
}

static void
coordinate_list_nodes_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	(void)req;
	reply_coordinates(srv, NULL, meta, r);
}

static void
coordinate_node_depends(struct server *srv, const void *arg,
    struct depends *d)
{
	const struct node_request *req = arg;

	d->index = store_index(srv->store)->coordinates;
	depends_on(d, WATCH_NODE_COORDINATES, req->node);
}

static void
coordinate_node_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct node_request *req = arg;
	const struct node *n = store_node(srv->store, req->node);

	/* The request may spell the name of a hidden node in another case. */
	reply_coordinates(srv, n != NULL && rows_node_visible(r->acl, n) ?
	    n->node : "", meta, r);
}

/* ---- how each is carried out ---- */

WRITE_METHOD(coordinate_update, .judge = judge_coordinate, .best_effort = true)
READ_METHOD(coordinate_list_nodes)
READ_METHOD(coordinate_node, .judge = judge_coordinate_node)
