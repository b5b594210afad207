/*
 * The start of a stream: a snapshot, the changes that the client has missed, or
 * a grant.  Sections 10.6 and 10.7 of docs/internals/protocol/rpc.md have the
 * rules.
 */
#include <stdlib.h>

#include "catalogd/server/stream/topic_i.h"
#include "common/base/util.h"
#include "common/types/errors.h"

struct updates {
	struct shared	**item;
	size_t		  n;
	bool		  set;
};

struct start {
	struct subscriber		*subscriber;
	const struct subscribe_request	*req;
	const struct start_context	*context;
	struct topic_row		*next;	/* probably the next to load */
	struct updates	 rows;		/* all that it may read; borrowed */
	struct updates	 missed;	/* held; the removals come first */
	uint64_t	 missed_index;	/* of the newest of those */
	size_t		 missed_bytes;
	uint64_t	 digest;	/* of the rows */
	size_t		 visited;
	bool		 resuming;	/* missed is being collected */
};

static void
updates_add(struct updates *updates, struct shared *update)
{
	*(struct shared **)vec_add(updates, sizeof(struct shared *)) = update;
}

/* Takes over a reference to the update. */
static void
add_missed(struct start *st, struct shared *update, uint64_t index)
{
	updates_add(&st->missed, update);
	st->missed_bytes += EVENT_HEAD_MAX + update->len;
	if (index > st->missed_index)
		st->missed_index = index;
}

static void
add_departed(const struct journal_row *row, void *arg)
{
	struct start	*st = arg;

	if (subscriber_may_read(st->subscriber, &row->names))
		add_missed(st, topic_encode_removal(st->subscriber->topic,
		    &row->names), row->index);
}

static bool
add_row(const struct row_ref *ref, void *arg)
{
	struct start		*st = arg;
	struct topic		*t = st->subscriber->topic;
	struct topic_row	*row = st->next;
	struct row_names	 names = row_names_of(ref);
	uint64_t		 index;

	st->visited++;
	if (!subscriber_may_read(st->subscriber, &names))
		return true;
	if (row == NULL || !row_names_equal(&row->names, &names))
		row = topic_row_get(t, &names);
	st->next = RB_NEXT(topic_rows, NULL, row);
	if (row->update == NULL)
		topic_row_set(t, row, topic_encode(t, ref));
	if (t->too_large)
		return false;
	updates_add(&st->rows, row->update);
	st->digest += row->digest;
	index = st->resuming ? row_changed(ref, t->name) : 0;
	if (index > st->req->index)
		add_missed(st, shared_hold(row->update), index);
	return true;
}

/* Returns false if the client's index is known to be from another history. */
static bool
index_is_plausible(const struct start *st)
{
	uint64_t	applied = store_applied(st->context->store);

	return st->req->index != 0 &&
	    st->req->index <= (applied > 0 ? applied : 1) &&
	    (st->req->history == 0 || st->req->history == st->context->history);
}

/* Consul's clients cannot check the result, so every doubt means a snapshot. */
static bool
consul_may_resume(const struct start *st, uint64_t list_index)
{
	const struct subscriber	*s = st->subscriber;
	const struct topic	*t = s->topic;
	const struct journal	*j = &s->topics->journal;
	uint64_t		 index = st->req->index;

	if (index < st->context->same_since ||
	    (s->acl != NULL && !kind_may_read_all(t->kind, s->acl, t->name)))
		return false;
	return (t->kind == STREAM_SERVICE && index == list_index) ||
	    (index >= j->forgotten &&
	    journal_has_mark(j, t->kind, t->name, index));
}

/* Loads the rows into the topic, and finds those that the client has missed. */
static void
collect(struct start *st, uint64_t list_index)
{
	struct topic		*t = st->subscriber->topic;
	const struct store	*store = st->context->store;

	st->resuming = index_is_plausible(st) && (topic_is_ours(t) ?
	    st->req->resume : consul_may_resume(st, list_index)) &&
	    journal_each_departed(&t->topics->journal, store, t->kind, t->name,
	    st->req->index, add_departed, st, &st->visited);
	kind_each(t->kind, store, t->name, add_row, st);
}

static void
queue_each(struct subscriber *s, const struct updates *updates, uint64_t index)
{
	for (size_t i = 0; i < updates->n; i++)
		queue_updates(&s->queue, index, &updates->item[i], 1);
}

static void
queue_snapshot(struct start *st, uint64_t index)
{
	if (st->req->index != 0)
		queue_marker(&st->subscriber->queue, HEAD_NEW_SNAPSHOT, 0);
	queue_each(st->subscriber, &st->rows, index);
}

/* Queues the summary and EndOfSnapshot. */
static void
queue_end(struct subscriber *s, struct stream_summary summary,
    const struct start_context *context, uint64_t index)
{
	struct shared	*update;
	struct wbuf	 w;

	summary.permissions = context->permissions;
	summary.history = context->history;
	wb_init(&w, 0);
	subscribe_put_summary(&w, &summary);
	update = update_new(&w, &s->topics->memory);
	queue_updates(&s->queue, index, &update, 1);
	update_drop(update, &s->topics->memory);
	wb_free(&w);
	queue_marker(&s->queue, HEAD_END_OF_SNAPSHOT, index);
}

static void
queue_for_disco(struct start *st, uint64_t index)
{
	struct subscriber	*s = st->subscriber;
	const struct topic	*t = s->topic;
	struct stream_summary	 summary = {
		.digest = st->digest, .has_digest = true,
		.filtered = s->acl != NULL &&
		    kind_is_filtered(t->kind, s->acl, t->name),
		.granted = s->acl == NULL ||
		    kind_may_read_all(t->kind, s->acl, t->name)
	};
	bool			 known = index_is_plausible(st), current;

	/* The index of a prefix falls when its tombstones are removed. */
	if (known && st->req->resume && st->req->index > index)
		index = st->req->index;
	current = known && st->digest == st->req->digest &&
	    (st->req->resume || st->req->index == index);
	/* Other rows without a missed change mean other permissions. */
	if (!current && st->missed.n > 0)
		queue_each(s, &st->missed, index);
	else if (!current)
		queue_snapshot(st, index);
	queue_end(s, summary, st->context, index);
}

static void
queue_for_consul(struct start *st, uint64_t index)
{
	struct subscriber	*s = st->subscriber;

	if (!st->resuming || st->missed_bytes > s->topics->backlog_max) {
		queue_snapshot(st, index);
		queue_marker(&s->queue, HEAD_END_OF_SNAPSHOT, index);
		journal_mark(&s->topics->journal, s->topic->kind,
		    s->topic->name, index);
	} else if (st->missed.n > 0)
		queue_updates(&s->queue, st->missed_index, st->missed.item,
		    st->missed.n);
}

/* Returns the number of rows that it visited. */
static size_t
queue_rows(struct subscriber *s, const struct subscribe_request *req,
    const struct start_context *context)
{
	struct start	 st = {
		.subscriber = s, .req = req, .context = context
	};
	struct topic	*t = s->topic;
	uint64_t	 index = kind_index(t->kind, context->store, t->name);

	if (index == 0)
		index = 1;
	collect(&st, index);
	if (!t->too_large && topic_is_ours(t))
		queue_for_disco(&st, index);
	else if (!t->too_large)
		queue_for_consul(&st, index);
	for (size_t i = 0; i < st.missed.n; i++)
		update_drop(st.missed.item[i], &s->topics->memory);
	free(st.missed.item);
	free(st.rows.item);
	return st.visited;
}

size_t
subscriber_start(struct subscriber *s, const struct subscribe_request *req,
    const struct start_context *context)
{
	const struct acl	*acl = context->acl;
	const char		*name = str_or(req->key, "");
	enum stream_kind	 kind = STREAM_SERVICE;
	struct topic		*t;
	size_t			 visited = 0;

	(void)kind_of_topic(req->topic, &kind);
	if (acl != NULL && acl_is_manager(acl))
		acl = NULL;
	if (req->grant && acl != NULL && !kind_may_read_all(kind, acl, name)) {
		subscriber_end(s, GRPC_PERMISSION_DENIED,
		    ERR_PERMISSION_DENIED);
		return 0;
	}
	s->topic = t = req->grant ? topic_get(s->topics, TOPIC_GRANTS, "") :
	    topic_get(s->topics, (enum subscribe_topic)req->topic, name);
	s->acl = acl != NULL ? acl_hold(acl) : NULL;
	s->blind = kind == STREAM_MESH && acl != NULL &&
	    !acl_allows(acl, ACL_SERVICE, MAY_READ, name);
	LIST_INSERT_HEAD(&t->subscribers, s, topic_entry);
	if (req->grant)
		queue_end(s, (struct stream_summary){ .granted = true },
		    context, 1);
	else
		visited = queue_rows(s, req, context);
	if (!t->too_large) {
		s->snapshot_left = s->queue.bytes;
		s->wake(s->arg);
		if (!topics_make_room(s->topics))
			subscriber_shed(s);
	}
	topic_release(t);
	return visited;
}
