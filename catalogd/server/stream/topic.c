/*
 * Topics and their subscribers.
 *
 * While the store applies a log entry, it names the instances that it touches.
 * Afterwards each of them is encoded once, and every subscriber that may read
 * it gets a reference.  The cost of a change depends on the number of
 * subscribers, but not on the size of the service.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/result_rows.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/stream/topic.h"
#include "catalogd/store/store_term.h"

#define MEMORY_MAX	((size_t)512 << 20)
/* A batch is never larger, so it is within gRPC's default limit too. */
#define BACKLOG_MAX	((size_t)4 << 20)
#define UPDATE_MAX	((size_t)64 << 20)	/* as for an RPC response */
#define UPDATE_USUAL	2048
/* Below this size, dropping a queue is not worth a reset. */
#define SHED_MIN	4096

/* An instance as the subscribers of a topic know it. */
struct topic_row {
	RB_ENTRY(topic_row)	 entry;
	STAILQ_ENTRY(topic_row)	 touched_entry;
	bool			 touched;
	char			*node, *id, *service;
	struct shared		*update;	/* NULL: not published yet */
	uint64_t		 digest;	/* of the update */
};

struct topic {
	RB_ENTRY(topic)		 entry;
	STAILQ_ENTRY(topic)	 touched_entry;
	struct topics		*topics;
	enum subscribe_topic	 kind;
	char			*name;
	RB_HEAD(row_tree, topic_row) rows;
	STAILQ_HEAD(, topic_row) touched;
	LIST_HEAD(, subscriber)	 subscribers;
	bool			 busy;		/* it must not be freed yet */
	bool			 too_large;	/* an instance is missing */
};

/* One update of a log entry, with the names that decide who may read it. */
struct event {
	char		*node, *service;
	struct shared	*update;
};
struct events {
	struct event	*item;
	size_t		 n;
	bool		 set;
};

static int
topic_cmp(const struct topic *a, const struct topic *b)
{
	if (a->kind != b->kind)
		return a->kind < b->kind ? -1 : 1;
	return strcasecmp(a->name, b->name);
}

static int
row_cmp(const struct topic_row *a, const struct topic_row *b)
{
	int	c = strcasecmp(a->node, b->node);

	return c != 0 ? c : strcasecmp(a->id, b->id);
}

RB_GENERATE_INTERNAL(topic_tree, topic, entry, topic_cmp, TREE_STATIC)
RB_GENERATE_INTERNAL(row_tree, topic_row, entry, row_cmp, TREE_STATIC)

void
topics_init(struct topics *all)
{
	memset(all, 0, sizeof(*all));
	RB_INIT(&all->tree);
	STAILQ_INIT(&all->touched);
	LIST_INIT(&all->subscribers);
	all->memory_max = MEMORY_MAX;
	all->backlog_max = BACKLOG_MAX;
}

void
topics_set_memory(struct topics *all, uint64_t bytes)
{
	if (bytes > 0)
		all->memory_max = bytes < SIZE_MAX / 2 ? (size_t)bytes :
		    SIZE_MAX / 2;
}

/* ---- memory ---- */

/* Ends a subscriber because of the memory limit. */
static void
shed(struct subscriber *s)
{
	if (s->status == GRPC_OK) {
		s->topics->overflows++;
		s->topics->shed++;
	}
	subscriber_end(s, GRPC_RESOURCE_EXHAUSTED, STREAM_NO_MEMORY_TEXT);
}

/*
 * Drops the longest queues until the memory is within its limit.  Returns false
 * if that is not enough.
 */
static bool
make_room(struct topics *all)
{
	struct subscriber	*s;

	for (size_t least = all->memory_max;
	    all->memory > all->memory_max && least >= SHED_MIN; least /= 2)
		LIST_FOREACH(s, &all->subscribers, entry) {
			if (s->queue.bytes < least)
				continue;
			queue_clear(&s->queue);
			shed(s);
		}
	return all->memory <= all->memory_max;
}

bool
topics_reserve(struct topics *all, size_t n)
{
	if (all->memory + n > all->memory_max) {
		all->overflows++;
		all->shed++;
		return false;
	}
	all->memory += n;
	return true;
}

/* ---- rows ---- */

static size_t
row_size(const struct topic_row *row)
{
	return sizeof(*row) + strlen(row->node) + strlen(row->id) +
	    strlen(row->service);
}

/* The names differ at most in case, so a row keeps its place in the tree. */
static void
row_set_names(struct topic *t, struct topic_row *row, const struct node *n,
    const struct node_service *s)
{
	if (row->node != NULL)
		t->topics->memory -= row_size(row);
	str_set(&row->node, str_or(n->node, ""));
	str_set(&row->id, str_or(s->id, ""));
	str_set(&row->service, str_or(s->service, ""));
	t->topics->memory += row_size(row);
}

static bool
row_has_names(const struct topic_row *row, const struct node *n,
    const struct node_service *s)
{
	return strcmp(row->node, str_or(n->node, "")) == 0 &&
	    strcmp(row->id, str_or(s->id, "")) == 0 &&
	    strcmp(row->service, str_or(s->service, "")) == 0;
}

/* Finds an instance's row, or adds an unpublished one. */
static struct topic_row *
row_get(struct topic *t, const struct node *n, const struct node_service *s)
{
	struct topic_row	key, *row;

	key.node = (char *)(uintptr_t)str_or(n->node, "");
	key.id = (char *)(uintptr_t)str_or(s->id, "");
	if ((row = RB_FIND(row_tree, &t->rows, &key)) == NULL) {
		row = xcalloc(1, sizeof(*row));
		row_set_names(t, row, n, s);
		RB_INSERT(row_tree, &t->rows, row);
	}
	return row;
}

static void
row_free(struct topic *t, struct topic_row *row)
{
	RB_REMOVE(row_tree, &t->rows, row);
	t->topics->memory -= row_size(row);
	update_drop(row->update, &t->topics->memory);
	free(row->node);
	free(row->id);
	free(row->service);
	free(row);
}

/* Takes over the reference to the update, which may be NULL. */
static void
row_set_update(struct topic *t, struct topic_row *row, struct shared *update)
{
	update_drop(row->update, &t->topics->memory);
	row->update = update;
	if (update != NULL && t->kind == TOPIC_ROWS)
		row->digest = subscribe_digest(update->p, update->len);
}

static void
put_update(const struct topic *t, struct wbuf *w, enum update_op op,
    const struct check_service_node *row)
{
	if (t->kind == TOPIC_ROWS)
		subscribe_put_row(w, op, row);
	else
		subscribe_put_instance(w, op, row);
}

/* Returns an encoded instance, or NULL after marking the topic as too large. */
static struct shared *
encode_instance(struct topic *t, const struct node *n,
    const struct node_service *s)
{
	struct check_service_node	 row = { .node = *n, .service = *s };
	struct shared			*update = NULL;
	struct wbuf			 w;

	if (t->too_large || !make_room(t->topics)) {
		t->too_large = true;
		return NULL;
	}
	wb_init(&w, UPDATE_MAX);
	wb_grow(&w, UPDATE_USUAL);
	store_each_instance_check(s, checks_add, &row.checks);
	put_update(t, &w, UPDATE_REGISTER, &row);
	if (w.err)
		t->too_large = true;
	else
		update = update_new(&w, &t->topics->memory);
	free(row.checks.item);
	wb_free(&w);
	return update;
}

/* ---- topics ---- */

/* Returns the name of an instance's topic of that kind, or NULL. */
static const char *
topic_name_of(enum subscribe_topic kind, const struct node_service *s)
{
	if (kind != TOPIC_CONNECT)
		return str_or(s->service, NULL);
	if (strcmp(str_or(s->kind, ""), "connect-proxy") == 0)
		return str_or(s->proxy.destination_service_name, NULL);
	return s->connect.native ? str_or(s->service, NULL) : NULL;
}

static bool
topic_includes(const struct topic *t, const struct node_service *s)
{
	const char	*name = topic_name_of(t->kind, s);

	return name != NULL && strcasecmp(name, t->name) == 0;
}

static struct topic *
topic_find(struct topics *all, enum subscribe_topic kind, const char *name)
{
	struct topic	key;

	key.kind = kind;
	key.name = (char *)(uintptr_t)name;
	return name != NULL ? RB_FIND(topic_tree, &all->tree, &key) : NULL;
}

struct load {
	struct topic	*topic;
	size_t		 visited;
};

static bool
load_instance(const struct node *n, const struct node_service *s, void *arg)
{
	struct load	*load = arg;
	struct topic	*t = load->topic;

	load->visited++;
	if (topic_includes(t, s))
		row_set_update(t, row_get(t, n, s), encode_instance(t, n, s));
	return !t->too_large;
}

/* Returns a busy topic.  Adds the instances that it read to *visited. */
static struct topic *
topic_new(struct topics *all, const struct store *store,
    enum subscribe_topic kind, const char *name, size_t *visited)
{
	struct topic	*t = xcalloc(1, sizeof(*t));
	struct load	 load = { .topic = t };
	struct term	 connect = { .kind = TERM_CONNECT, .scope = name };

	t->topics = all;
	t->kind = kind;
	t->name = xstrdup(name);
	t->busy = true;
	RB_INIT(&t->rows);
	STAILQ_INIT(&t->touched);
	LIST_INIT(&t->subscribers);
	RB_INSERT(topic_tree, &all->tree, t);
	all->memory += sizeof(*t) + strlen(name);
	if (kind == TOPIC_CONNECT)
		store_each_service_with(store, &connect, load_instance, &load);
	else
		store_each_service(store, NULL, name, load_instance, &load);
	*visited += load.visited;
	return t;
}

static void
topic_free_if_unused(struct topic *t)
{
	if (t->busy || !LIST_EMPTY(&t->subscribers))
		return;
	while (!RB_EMPTY(&t->rows))
		row_free(t, RB_ROOT(&t->rows));
	RB_REMOVE(topic_tree, &t->topics->tree, t);
	t->topics->memory -= sizeof(*t) + strlen(t->name);
	free(t->name);
	free(t);
}

/* Ends the subscribers of an incomplete topic, and frees an unused one. */
static void
topic_release(struct topic *t)
{
	while (t->too_large && !LIST_EMPTY(&t->subscribers))
		shed(LIST_FIRST(&t->subscribers));
	t->busy = false;
	topic_free_if_unused(t);
}

/*
 * A client compares this index with that of Health.ServiceNodes, so it must not
 * be lower.
 */
static uint64_t
snapshot_index_of(const struct subscribe_request *req,
    const struct store *store)
{
	uint64_t	index = req->topic != TOPIC_CONNECT ?
			    store_service_index(store, req->key) :
			    store_applied(store);

	return index > 0 ? index : 1;
}

/* ---- subscribers ---- */

void
subscriber_init(struct subscriber *s, struct topics *all, void (*wake)(void *),
    void *arg)
{
	memset(s, 0, sizeof(*s));
	s->topics = all;
	s->queue.memory = &all->memory;
	s->wake = wake;
	s->arg = arg;
	LIST_INSERT_HEAD(&all->subscribers, s, entry);
	all->nsubscribers++;
}

static void
subscriber_detach(struct subscriber *s)
{
	struct topic	*t = s->topic;

	if (t == NULL)
		return;
	LIST_REMOVE(s, topic_entry);
	s->topic = NULL;
	acl_drop(s->acl);
	s->acl = NULL;
	topic_free_if_unused(t);
}

void
subscriber_clear(struct subscriber *s)
{
	subscriber_detach(s);
	queue_clear(&s->queue);
	free(s->message);
	LIST_REMOVE(s, entry);
	s->topics->nsubscribers--;
}

void
subscriber_end(struct subscriber *s, enum grpc_status status,
    const char *message)
{
	if (s->status != GRPC_OK)
		return;
	s->status = status;
	s->message = xstrdup(message);
	subscriber_detach(s);
	queue_truncate(&s->queue);
	s->wake(s->arg);
}

void
topics_end_all(struct topics *all, enum grpc_status status, const char *message)
{
	struct subscriber	*s;

	LIST_FOREACH(s, &all->subscribers, entry)
		if (s->topic != NULL)
			subscriber_end(s, status, message);
}

void
topics_end_kind(struct topics *all, enum subscribe_topic kind,
    enum grpc_status status, const char *message)
{
	struct subscriber	*s;

	LIST_FOREACH(s, &all->subscribers, entry)
		if (s->topic != NULL && s->topic->kind == kind)
			subscriber_end(s, status, message);
}

size_t
subscriber_read(struct subscriber *s, uint8_t *buf, size_t len)
{
	size_t	n = queue_read(&s->queue, buf, len);

	s->snapshot_left -= n < s->snapshot_left ? n : s->snapshot_left;
	return n;
}

/* Applies the rule of Health.ServiceNodes to an instance with these names. */
static bool
may_read(const struct subscriber *s, char *node, char *service)
{
	struct check_service_node	row;

	if (s->acl == NULL)
		return true;
	memset(&row, 0, sizeof(row));
	row.node.node = node;
	row.service.service = service;
	return rows_may_see(s->acl, &check_service_node_schema, &row);
}

/*
 * Returns true if the client has exactly the rows that it would be sent.  Its
 * index does not show that, because its token may have changed since it read
 * them, and a restore can repeat an index.
 */
static bool
can_resume(const struct subscriber *s, const struct subscribe_request *req,
    uint64_t index, size_t *visited)
{
	struct topic_row	*row;
	uint64_t		 digest = 0;

	if (s->topic->kind != TOPIC_ROWS || req->index != index)
		return false;
	RB_FOREACH(row, row_tree, &s->topic->rows) {
		(*visited)++;
		if (may_read(s, row->node, row->service))
			digest += row->digest;
	}
	return digest == req->digest;
}

static void
queue_permissions(struct subscriber *s, uint64_t index)
{
	struct shared	*update;
	struct wbuf	 w;

	wb_init(&w, 0);
	subscribe_put_summary(&w,
	    &(struct stream_summary){ .permissions = s->permissions });
	update = update_new(&w, &s->topics->memory);
	queue_updates(&s->queue, index, &update, 1);
	update_drop(update, &s->topics->memory);
	wb_free(&w);
}

/* Adds the number of rows that it read to *visited. */
static void
queue_snapshot(struct subscriber *s, const struct subscribe_request *req,
    uint64_t index, size_t *visited)
{
	struct topic_row	*row;

	if (!can_resume(s, req, index, visited)) {
		if (req->index != 0)
			queue_marker(&s->queue, HEAD_NEW_SNAPSHOT, 0);
		RB_FOREACH(row, row_tree, &s->topic->rows) {
			(*visited)++;
			if (may_read(s, row->node, row->service))
				queue_updates(&s->queue, index, &row->update,
				    1);
		}
	}
	if (s->topic->kind == TOPIC_ROWS)
		queue_permissions(s, index);
	queue_marker(&s->queue, HEAD_END_OF_SNAPSHOT, index);
	s->snapshot_left = s->queue.bytes;
}

size_t
subscriber_start(struct subscriber *s, const struct store *store,
    const struct subscribe_request *req, const struct acl *acl)
{
	enum subscribe_topic	 kind = (enum subscribe_topic)req->topic;
	const char		*name = req->key;
	struct topic		*t;
	size_t			 visited = 0;

	/* Without this permission, use a topic that is always empty. */
	if (kind == TOPIC_CONNECT && acl != NULL &&
	    !acl_allows(acl, ACL_SERVICE, MAY_READ, name)) {
		kind = TOPIC_HEALTH;
		name = "";
	}
	if ((t = topic_find(s->topics, kind, name)) == NULL)
		t = topic_new(s->topics, store, kind, name, &visited);
	t->busy = true;
	s->topic = t;
	s->acl = acl == NULL || acl_is_manager(acl) ? NULL : acl_hold(acl);
	LIST_INSERT_HEAD(&t->subscribers, s, topic_entry);
	if (!t->too_large) {
		queue_snapshot(s, req, snapshot_index_of(req, store), &visited);
		s->wake(s->arg);
		if (!make_room(s->topics))
			shed(s);
	}
	topic_release(t);
	return visited;
}

/* ---- changes ---- */

void
topics_touch(const struct node *n, const struct node_service *s, void *arg)
{
	static const enum subscribe_topic kinds[] = {
		TOPIC_HEALTH, TOPIC_CONNECT, TOPIC_ROWS
	};
	struct topics		*all = arg;
	struct topic_row	*row;
	struct topic		*t;

	for (size_t i = 0; i < NELEM(kinds) && !RB_EMPTY(&all->tree); i++) {
		t = topic_find(all, kinds[i], topic_name_of(kinds[i], s));
		if (t == NULL || (row = row_get(t, n, s))->touched)
			continue;
		row->touched = true;
		STAILQ_INSERT_TAIL(&t->touched, row, touched_entry);
		if (!t->busy)
			STAILQ_INSERT_TAIL(&all->touched, t, touched_entry);
		t->busy = true;
	}
}

/* Takes over a reference to the update. */
static void
add_event(struct events *events, const struct topic_row *row,
    struct shared *update)
{
	struct event	*e = VEC_ADD(events);

	e->node = xstrdup(row->node);
	e->service = xstrdup(row->service);
	e->update = update;
}

static void
deregister(struct topic *t, struct topic_row *row, struct events *events)
{
	struct check_service_node gone = { .node.node = row->node,
	    .service = { .id = row->id, .service = row->service } };
	struct wbuf	w;

	if (row->update == NULL)
		return;
	wb_init(&w, 0);
	put_update(t, &w, UPDATE_DEREGISTER, &gone);
	add_event(events, row, update_new(&w, &t->topics->memory));
	wb_free(&w);
	row_set_update(t, row, NULL);
}

/* Brings a touched row up to date, or frees it. */
static void
refresh_row(struct topic *t, const struct store *store, struct topic_row *row,
    struct events *events)
{
	const struct node_service *s = store_service(store, row->node, row->id);
	const struct node	*n = store_node(store, row->node);
	struct shared		*update, *old;

	row->touched = false;
	if (s == NULL || !topic_includes(t, s)) {
		deregister(t, row, events);
		row_free(t, row);
		return;
	}
	/* For clients and for ACL rules, another spelling is another name. */
	if (!row_has_names(row, n, s)) {
		deregister(t, row, events);
		row_set_names(t, row, n, s);
	}
	if ((update = encode_instance(t, n, s)) == NULL)
		return;
	old = row->update;
	if (old != NULL && old->len == update->len &&
	    memcmp(old->p, update->p, old->len) == 0) {
		update_drop(update, &t->topics->memory);
		return;
	}
	row_set_update(t, row, update);
	add_event(events, row, shared_hold(update));
}

/* visible has room for a pointer to each event's update. */
static void
deliver(struct subscriber *s, const struct events *events, uint64_t index,
    struct shared **visible)
{
	size_t	n = 0, backlog = s->queue.bytes - s->snapshot_left;

	for (size_t i = 0; i < events->n; i++) {
		const struct event *e = &events->item[i];

		if (!may_read(s, e->node, e->service))
			continue;
		visible[n++] = e->update;
		backlog += EVENT_HEAD_MAX + e->update->len;
	}
	/* An empty batch keeps the index equal to that of a query. */
	if (n == 0 && s->topic->kind != TOPIC_ROWS)
		return;
	if (backlog > s->topics->backlog_max) {
		s->topics->overflows++;
		subscriber_end(s, GRPC_ABORTED, STREAM_RESET_TEXT);
		return;
	}
	queue_updates(&s->queue, index, visible, n);
	s->wake(s->arg);
}

static void
deliver_all(struct topic *t, const struct events *events, uint64_t index)
{
	struct subscriber	*s, *next;
	struct shared		**visible;

	visible = xreallocarray(NULL, events->n + 1, sizeof(struct shared *));
	LIST_FOREACH_SAFE(s, &t->subscribers, topic_entry, next) {
		/* make_room() cannot run here, because it may end next. */
		if (t->topics->memory > t->topics->memory_max / 4 * 5)
			shed(s);
		else
			deliver(s, events, index, visible);
	}
	free(visible);
}

static void
publish(struct topic *t, const struct store *store, uint64_t index)
{
	struct events		 events = { 0 };
	struct topic_row	*row;

	while ((row = STAILQ_FIRST(&t->touched)) != NULL) {
		STAILQ_REMOVE_HEAD(&t->touched, touched_entry);
		refresh_row(t, store, row, &events);
	}
	if ((events.n > 0 || t->kind == TOPIC_ROWS) && !t->too_large)
		deliver_all(t, &events, index);
	for (size_t i = 0; i < events.n; i++) {
		free(events.item[i].node);
		free(events.item[i].service);
		update_drop(events.item[i].update, &t->topics->memory);
	}
	free(events.item);
	(void)make_room(t->topics);
	topic_release(t);
}

void
topics_publish(struct topics *all, const struct store *store, uint64_t index)
{
	struct topic	*t;

	while ((t = STAILQ_FIRST(&all->touched)) != NULL) {
		STAILQ_REMOVE_HEAD(&all->touched, touched_entry);
		publish(t, store, index);
	}
}
