/*
 * Streams for another datacenter, made of blocking queries; see remote.h.
 */
#include "catalogd/server/stream/remote.h"

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/stream/topic_i.h"
#include "common/base/util.h"
#include "common/query/query_loop.h"
#include "common/types/errors.h"
#include "common/types/msg.h"

/* An instance as the client has it. */
struct remote_row {
	char		*node, *id;
	uint64_t	 digest;	/* of its update */
};

struct remote_rows {
	struct remote_row	*item;	/* in the order of instance_cmp() */
	size_t			 n;
	size_t			 bytes;	/* counted as memory */
};

/* The updates that lead from one result to the next. */
struct remote_updates {
	struct shared	**item;
	size_t		  n;
	bool		  set;
};

struct remote {
	struct server			*srv;
	struct subscriber		*subscriber;
	const struct subscribe_request	*req;
	struct server_call		*call;
	struct ev_timer			*timer;
	struct query_loop		 loop;
	struct remote_rows		 rows;
	uint64_t			 index;	/* of the last result, or 0 */
};

static const struct query_pace pace = {
	.gap_ms = 20, .retry_min_ms = 250, .retry_max_ms = 5000, .stale = true
};

/* Orders an instance against a row. */
static int
row_cmp(const struct check_service_node *e, const char *node, const char *id)
{
	int	c = strcmp(str_or(e->node.node, ""), str_or(node, ""));

	return c != 0 ? c : strcmp(str_or(e->service.id, ""), str_or(id, ""));
}

static int
instance_cmp(const void *a, const void *b)
{
	const struct check_service_node	*e = b;

	return row_cmp(a, e->node.node, e->service.id);
}

static void
rows_clear(struct remote *r, struct remote_rows *rows)
{
	for (size_t i = 0; i < rows->n; i++) {
		free(rows->item[i].node);
		free(rows->item[i].id);
	}
	free(rows->item);
	r->subscriber->topics->memory -= rows->bytes;
}

static void
add_update(struct remote *r, struct remote_updates *u, const struct wbuf *w)
{
	*(struct shared **)vec_add(u, sizeof(struct shared *)) = update_new(w,
	    &r->subscriber->topics->memory);
}

static void
add_removal(struct remote *r, struct remote_updates *u,
    const struct remote_row *row)
{
	struct row_names	names = { row->node, row->id, r->req->key };
	struct wbuf		w;

	wb_init(&w, 0);
	kind_put_removal((enum subscribe_topic)r->req->topic, &names, &w);
	add_update(r, u, &w);
	wb_free(&w);
}

/* Appends the instance's row, and its update unless old is the same. */
static void
add_instance(struct remote *r, struct remote_rows *rows,
    struct remote_updates *u, const struct check_service_node *e,
    const struct remote_row *old)
{
	struct remote_row	*row = &rows->item[rows->n++];
	struct wbuf		 w;

	wb_init(&w, 0);
	subscribe_put_instance(&w, UPDATE_REGISTER, e);
	row->node = xstrdup(str_or(e->node.node, ""));
	row->id = xstrdup(str_or(e->service.id, ""));
	row->digest = subscribe_digest(w.p, w.len);
	rows->bytes += sizeof(*row) + strlen(row->node) + strlen(row->id);
	if (old == NULL || old->digest != row->digest)
		add_update(r, u, &w);
	wb_free(&w);
}

/*
 * Replaces the rows, and collects the updates.  Removals come first, because a
 * client may take names that differ in case for the same.
 */
static void
replace_rows(struct remote *r, struct check_service_node_vec *list,
    struct remote_updates *u)
{
	struct remote_rows	 old = r->rows, rows = { 0 };
	struct remote_updates	 changed = { 0 };
	size_t			 k = 0;

	if (list->n > 0)
		qsort(list->item, list->n, sizeof(*list->item), instance_cmp);
	rows.item = xcalloc(list->n + 1, sizeof(*rows.item));
	for (size_t i = 0; i < list->n; i++) {
		const struct check_service_node	*e = &list->item[i];
		int				 c = -1;

		while (k < old.n &&
		    (c = row_cmp(e, old.item[k].node, old.item[k].id)) > 0)
			add_removal(r, u, &old.item[k++]);
		add_instance(r, &rows, &changed, e,
		    c == 0 ? &old.item[k++] : NULL);
	}
	while (k < old.n)
		add_removal(r, u, &old.item[k++]);
	for (size_t i = 0; i < changed.n; i++)
		*(struct shared **)vec_add(u, sizeof(struct shared *)) =
		    changed.item[i];
	free((void *)changed.item);
	rows_clear(r, &old);
	r->rows = rows;
	r->subscriber->topics->memory += rows.bytes;
}

static void
queue_snapshot(struct remote *r, const struct remote_updates *u, uint64_t index)
{
	struct subscriber	*s = r->subscriber;

	if (r->req->index != 0)
		queue_marker(&s->queue, HEAD_NEW_SNAPSHOT, 0);
	for (size_t i = 0; i < u->n; i++)
		queue_updates(&s->queue, index, &u->item[i], 1);
	queue_marker(&s->queue, HEAD_END_OF_SNAPSHOT, index);
	s->snapshot_left = s->queue.bytes;
}

/* Rows that change without their index mean that the permissions have. */
static void
queue_changes(struct remote *r, const struct remote_updates *u, uint64_t index)
{
	struct subscriber	*s = r->subscriber;
	size_t			 backlog = s->queue.bytes - s->snapshot_left;

	for (size_t i = 0; i < u->n; i++)
		backlog += EVENT_HEAD_MAX + u->item[i]->len;
	if (index <= r->index || backlog > s->topics->backlog_max)
		subscriber_end(s, GRPC_ABORTED, STREAM_RESET_TEXT);
	else
		queue_updates(&s->queue, index, u->item, u->n);
}

static void
publish(struct remote *r, struct indexed_check_service_nodes *result)
{
	struct subscriber	*s = r->subscriber;
	struct remote_updates	 u = { 0 };
	uint64_t		 index = result->index > 0 ? result->index : 1;

	replace_rows(r, &result->nodes, &u);
	if (r->index == 0)
		queue_snapshot(r, &u, index);
	else if (u.n > 0)
		queue_changes(r, &u, index);
	r->index = index;
	for (size_t i = 0; i < u.n; i++)
		update_drop(u.item[i], &s->topics->memory);
	free((void *)u.item);
	s->wake(s->arg);
	if (!topics_make_room(s->topics))
		subscriber_shed(s);
}

static void
on_result(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct remote				*r = arg;
	struct indexed_check_service_nodes	 result;
	enum query_verdict			 verdict;

	r->call = NULL;
	if (r->subscriber->status != GRPC_OK)
		return;
	if (status != CALL_OK ||
	    schema_decode_all(&indexed_check_service_nodes_schema, body, len,
	    &result, &error) == -1) {
		subscriber_end(r->subscriber, err_is_overloaded(error) ?
		    GRPC_RESOURCE_EXHAUSTED : GRPC_UNKNOWN,
		    str_or(error, "the other datacenter did not respond"));
		return;
	}
	verdict = QUERY_LOOP_ACCEPT(&r->loop, &result);
	if (verdict == QUERY_RESTART && r->index != 0)
		subscriber_end(r->subscriber, GRPC_ABORTED, STREAM_RESET_TEXT);
	else if (verdict >= QUERY_USE)
		publish(r, &result);
	schema_clear(&indexed_check_service_nodes_schema, &result);
	ev_timer_set(r->timer, query_loop_delay_ms(&r->loop, &r->srv->rng));
}

static void
send_query(void *arg)
{
	struct remote		*r = arg;
	struct service_request	 q = {
		.datacenter = r->req->datacenter, .token = r->req->token,
		.service_name = r->req->key,
		.connect = r->req->topic == TOPIC_CONNECT
	};
	struct msg_call		 mc = {
		.method = (char *)(uintptr_t)"Health.ServiceNodes",
		.payer = r->subscriber->address
	};
	struct wbuf		 w;

	if (r->subscriber->status != GRPC_OK)
		return;
	QUERY_LOOP_FILL(&r->loop, &q);
	wb_init(&w, 0);
	schema_encode(&service_request_schema, &q, &w);
	r->call = server_call(r->srv, &mc, w.p, w.len, on_result, r);
	wb_free(&w);
}

struct remote *
remote_new(struct server *srv, struct subscriber *s,
    const struct subscribe_request *req)
{
	struct remote	*r = xcalloc(1, sizeof(*r));

	r->srv = srv;
	r->subscriber = s;
	r->req = req;
	r->timer = ev_timer_new(srv->ev, send_query, r);
	query_loop_init(&r->loop, &pace);
	ev_timer_set(r->timer, 0);
	return r;
}

void
remote_free(struct remote *r)
{
	if (r == NULL)
		return;
	if (r->call != NULL)
		server_call_cancel(r->call);
	ev_timer_free(r->timer);
	rows_clear(r, &r->rows);
	free(r);
}
