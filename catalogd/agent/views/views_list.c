/*
 * Turns the rows of a list into VIEW messages.  See views_list.h.
 *
 * The list has the data.  This file keeps only the name and the hash of each
 * instance, in order to report a removal and to skip a change that DNS does not
 * show.  A view that gossip corrects is always sent whole.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/views/views_i.h"
#include "common/base/util.h"
#include "common/types/errors.h"

struct row {
	RB_ENTRY(row)		 entry;
	SLIST_ENTRY(row)	 changed_entry;
	const uint8_t		*key;		/* follows the struct */
	size_t			 key_len;
	/* The instance that the workers have.  node is NULL if it is new. */
	char			*node, *service_id;
	uint64_t		 hash;
	struct view_entry	*next;		/* if changed; NULL: removed */
	bool			 changed;
};

struct instances {
	TAILQ_ENTRY(instances)	 due_entry;
	struct views		*vs;
	struct view		*view;
	struct list_reader	*reader;
	RB_HEAD(row_tree, row)	 rows;
	SLIST_HEAD(, row)	 changed;
	size_t			 n;		/* instances that were sent */
	char			*error;		/* while the list has failed */
	uint64_t		 index;
	uint64_t		 not_before_ms;	/* for the next message */
	uint64_t		 confirmed_ms;	/* of the last current() */
	int64_t			 lag_ns;	/* its LastContact */
	bool			 intact;	/* the rows are those of index */
	bool			 due;		/* it is in the queue */
	bool			 confirmed;	/* no row since current() */
	bool			 whole;		/* changes are not tracked */
};

/* ---- rows ---- */

static int
row_cmp(const struct row *a, const struct row *b)
{
	if (a->key_len != b->key_len)
		return a->key_len < b->key_len ? -1 : 1;
	return a->key_len == 0 ? 0 : memcmp(a->key, b->key, a->key_len);
}
RB_GENERATE_INTERNAL(row_tree, row, entry, row_cmp,
    static __attribute__((unused)))

/* Returns the row with that key, which is added if it is new. */
static struct row *
row_get(struct instances *s, const struct list_row *from)
{
	struct row	wanted = { .key = from->key, .key_len = from->key_len };
	struct row	*r = RB_FIND(row_tree, &s->rows, &wanted);

	if (r != NULL)
		return r;
	r = xcalloc(1, sizeof(*r) + from->key_len);
	r->key = (const uint8_t *)(r + 1);
	if ((r->key_len = from->key_len) > 0)
		memcpy(r + 1, from->key, r->key_len);
	RB_INSERT(row_tree, &s->rows, r);
	return r;
}

static void
row_drop_next(struct row *r)
{
	if (r->next != NULL)
		schema_clear(&view_entry_schema, r->next);
	free(r->next);
	r->next = NULL;
}

static void
row_free(struct instances *s, struct row *r)
{
	RB_REMOVE(row_tree, &s->rows, r);
	row_drop_next(r);
	free(r->node);
	free(r->service_id);
	free(r);
}

/* Records the instance that the workers get. */
static void
row_set(struct row *r, const struct view_entry *e, uint64_t hash)
{
	str_set(&r->node, str_or(e->node, ""));
	str_set(&r->service_id, str_or(e->service_id, ""));
	r->hash = hash;
}

static void
forget_rows(struct instances *s)
{
	struct row	*r, *next;

	RB_FOREACH_SAFE(r, row_tree, &s->rows, next)
		row_free(s, r);
	SLIST_INIT(&s->changed);
	s->whole = true;
}

/* Fills in an empty entry.  Returns -1 and the reason for a malformed row. */
static int
decode(const struct instances *s, const struct list_row *from,
    struct view_entry *e, const char **why)
{
	struct check_service_node	n;

	if (schema_decode_all(&check_service_node_schema, from->data, from->len,
	    &n, why) == -1)
		return -1;
	view_translate(s->vs, &n);
	view_row(&n, s->view->kind, s->vs->with_meta, e);
	schema_clear(&check_service_node_schema, &n);
	return 0;
}

/* ---- messages ---- */

struct collecting {
	struct instances	*s;
	struct msg_view		 view;
	const char		*why;		/* a row is malformed */
};

static void
collect(const struct list_row *from, void *arg)
{
	struct collecting	*c = arg;
	struct view_entry	*e = VEC_ADD(&c->view.entries);

	if (decode(c->s, from, e, &c->why) == 0)
		row_set(row_get(c->s, from), e, view_entry_hash(e));
}

static void
send_whole(struct instances *s)
{
	struct collecting	c = {
		.s = s, .view.with_meta = s->vs->with_meta
	};

	forget_rows(s);
	s->vs->ops.each_row(s->reader, collect, &c);
	if (c.why != NULL) {
		schema_clear(&msg_view_schema, &c.view);
		view_failed(s->vs, s->view, c.why);
		return;
	}
	s->whole = false;
	s->n = c.view.entries.n;
	c.view.exists = s->n > 0;
	view_sort(&c.view);
	view_send(s->vs, s->view, s->index, &c.view);
}

/* A row can keep its key while the spelling of its node's name changes. */
static void
add_removal(struct instances *s, struct row *r, struct msg_view *m)
{
	struct view_entry	*e;

	if (r->node == NULL || (r->next != NULL &&
	    strcmp(r->node, str_or(r->next->node, "")) == 0 &&
	    strcmp(r->service_id, str_or(r->next->service_id, "")) == 0))
		return;
	e = VEC_ADD(&m->entries);
	e->node = r->node;
	e->service_id = r->service_id;
	e->ended = xstrdup(s->view->name);
	s->view->hash -= r->hash;
	s->n--;
	r->node = r->service_id = NULL;
	r->hash = 0;
}

static void
add_update(struct instances *s, struct row *r, struct msg_view *m)
{
	uint64_t	hash = view_entry_hash(r->next);

	if (r->node == NULL || hash != r->hash) {
		s->n += r->node == NULL;
		s->view->hash += hash - r->hash;
		row_set(r, r->next, hash);
		schema_copy(&view_entry_schema, VEC_ADD(&m->entries), r->next);
	}
	row_drop_next(r);
	r->changed = false;
}

/* Removals come first, because an instance can return under another key. */
static void
send_changes(struct instances *s)
{
	struct view	*v = s->view;
	struct row	*r;
	struct msg_view	 m = {
		.kind = v->kind, .name = xstrdup(v->name),
		.datacenter = xstrdup(v->dc), .index = s->index,
		.with_meta = s->vs->with_meta, .exists = true, .partial = true
	};

	SLIST_FOREACH(r, &s->changed, changed_entry)
		add_removal(s, r, &m);
	while ((r = SLIST_FIRST(&s->changed)) != NULL) {
		SLIST_REMOVE_HEAD(&s->changed, changed_entry);
		if (r->next != NULL)
			add_update(s, r, &m);
		else
			row_free(s, r);
	}
	s->vs->ops.learn(NULL, s->vs->ops.arg);
	if (m.entries.n > 0)
		s->vs->ops.send(&m, v->watchers, s->vs->ops.arg);
	schema_clear(&msg_view_schema, &m);
}

/* Only a whole view says that a name has begun or ceased to exist. */
static bool
keeps_existing(const struct instances *s)
{
	const struct row	*r;
	size_t			 n = s->n;

	SLIST_FOREACH(r, &s->changed, changed_entry)
		n = n + (r->next != NULL) - (r->node != NULL);
	return s->n > 0 && n > 0;
}

static void
set_due(struct instances *s, bool due)
{
	if (due == s->due)
		return;
	s->due = due;
	if (due)
		TAILQ_INSERT_TAIL(&s->vs->due_lists, s, due_entry);
	else
		TAILQ_REMOVE(&s->vs->due_lists, s, due_entry);
}

static void
send_news(struct instances *s, uint64_t now_ms)
{
	set_due(s, false);
	if (s->error != NULL)
		view_failed(s->vs, s->view, s->error);
	if (!s->confirmed)
		return;
	if (!s->whole && alone_is_idle(s->vs, s->view) && keeps_existing(s))
		send_changes(s);
	else
		send_whole(s);
	s->not_before_ms = now_ms + view_gap_ms(s->n);
}

uint64_t
instances_run(struct views *vs, uint64_t now_ms)
{
	struct instances	*s, *next;
	uint64_t		 at = UINT64_MAX;

	TAILQ_FOREACH_SAFE(s, &vs->due_lists, due_entry, next) {
		if (s->not_before_ms <= now_ms)
			send_news(s, now_ms);
		else if (s->not_before_ms < at)
			at = s->not_before_ms;
	}
	return at;
}

/* ---- the list's reader ---- */

static void
on_row(const struct list_row *from, void *arg)
{
	struct instances	*s = arg;
	struct row		*r;

	s->confirmed = s->intact = false;
	if (s->whole)
		return;
	r = row_get(s, from);
	if (!r->changed)
		SLIST_INSERT_HEAD(&s->changed, r, changed_entry);
	r->changed = true;
	row_drop_next(r);
	if (from->data == NULL)
		return;
	r->next = xcalloc(1, sizeof(*r->next));
	/* send_whole() reports the error. */
	if (decode(s, from, r->next, NULL) == -1)
		forget_rows(s);
}

static void
on_current(const struct query_meta *meta, void *arg)
{
	struct instances	*s = arg;
	struct views		*vs = s->vs;
	uint64_t		 now_ms = vs->ops.now(vs->ops.arg);
	uint64_t		 index = meta->index > 0 ? meta->index : 1;

	s->intact = true;
	s->confirmed_ms = now_ms;
	s->lag_ns = meta->last_contact;
	if (s->confirmed && index == s->index)
		return;
	s->confirmed = true;
	s->index = index;
	str_set(&s->error, NULL);
	if (s->not_before_ms <= now_ms) {
		send_news(s, now_ms);
		return;
	}
	set_due(s, true);
	vs->ops.changed(vs->ops.arg);
}

/* The next state of the list is sent whole, and at once. */
static void
start_over(struct instances *s)
{
	forget_rows(s);
	set_due(s, false);
	s->confirmed = false;
	s->not_before_ms = 0;
}

static void
on_failed(enum call_status status, const char *error, void *arg)
{
	struct instances	*s = arg;

	(void)status;
	start_over(s);
	str_set(&s->error, str_or(error, "no response"));
	if (err_is_denial(s->error))
		s->intact = false;
	view_check_token(s->vs, s->view, s->error);
	view_failed(s->vs, s->view, s->error);
}

static struct list_reader *
follow(struct instances *s)
{
	static const struct list_ops	ops = {
		.row = on_row, .current = on_current, .failed = on_failed
	};
	const struct view		*v = s->view;
	struct list_query		query = {
		.kind = v->kind == VIEW_CONNECT ? LIST_MESH :
		    v->kind == VIEW_INGRESS ? LIST_INGRESS : LIST_SERVICE,
		.name = v->name, .datacenter = str_or(v->dc, "")
	};

	return s->vs->ops.follow(&query, &ops, s, s->vs->ops.arg);
}

void
instances_resend(struct instances *s)
{
	forget_rows(s);
	s->not_before_ms = 0;
	set_due(s, true);
	s->vs->ops.changed(s->vs->ops.arg);
}

void
instances_restart(struct instances *s)
{
	struct list_reader	*old = s->reader;

	start_over(s);
	str_set(&s->error, NULL);
	s->intact = false;
	/* In this order, the list keeps its copy if the token is the same. */
	s->reader = follow(s);
	s->vs->ops.unfollow(old);
	s->vs->ops.refresh(s->reader);
}

void
instances_lend(const struct instances *s, struct health_list *list)
{
	if (s == NULL)
		return;
	list->index = s->index;
	list->at_ms = s->confirmed_ms;
	list->lag_ns = s->lag_ns;
	list->reader = s->reader;
	list->each_row = s->intact ? s->vs->ops.each_row : NULL;
}

struct instances *
instances_new(struct views *vs, struct view *v)
{
	struct instances	*s = xcalloc(1, sizeof(*s));

	s->vs = vs;
	s->view = v;
	s->whole = true;
	RB_INIT(&s->rows);
	SLIST_INIT(&s->changed);
	s->reader = follow(s);
	return s;
}

void
instances_free(struct instances *s)
{
	if (s == NULL)
		return;
	s->vs->ops.unfollow(s->reader);
	start_over(s);
	free(s->error);
	free(s);
}
