/*
 * Topics, and the encoded rows that their subscribers share.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/stream/topic_i.h"
#include "common/base/util.h"

#define MEMORY_MAX	((size_t)512 << 20)
/* A batch is never larger, so it is within gRPC's default limit too. */
#define BACKLOG_MAX	((size_t)4 << 20)
#define UPDATE_MAX	((size_t)64 << 20)	/* as for an RPC response */
#define UPDATE_USUAL	2048

static int
topic_cmp(const struct topic *a, const struct topic *b)
{
	if (a->number != b->number)
		return a->number < b->number ? -1 : 1;
	return kind_compare(b->kind, a->name, b->name);
}

static int
row_cmp(const struct topic_row *a, const struct topic_row *b)
{
	int	c = kind_compare(b->kind, a->names.node, b->names.node);

	return c != 0 ? c : kind_compare(b->kind, a->names.id, b->names.id);
}

RB_GENERATE(topic_tree, topic, entry, topic_cmp)
RB_GENERATE(topic_rows, topic_row, entry, row_cmp)

void
topics_init(struct topics *all)
{
	memset(all, 0, sizeof(*all));
	RB_INIT(&all->tree);
	STAILQ_INIT(&all->touched);
	LIST_INIT(&all->subscribers);
	journal_init(&all->journal);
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

/* ---- rows ---- */

void
topic_row_rename(struct topic *t, struct topic_row *row,
    const struct row_names *names)
{
	if (row->text != NULL)
		t->topics->memory -= row_names_size(&row->names);
	free(row->text);
	row->text = xmalloc(row_names_size(names));
	row_names_copy(&row->names, names, row->text);
	t->topics->memory += row_names_size(names);
}

struct topic_row *
topic_row_seek(struct topic *t, const struct row_names *names)
{
	struct topic_row	key = { .names = *names, .kind = t->kind };

	return RB_NFIND(topic_rows, &t->rows, &key);
}

struct topic_row *
topic_row_get(struct topic *t, const struct row_names *names)
{
	struct topic_row	 key = { .names = *names, .kind = t->kind };
	struct topic_row	*row;

	if ((row = RB_FIND(topic_rows, &t->rows, &key)) == NULL) {
		row = xcalloc(1, sizeof(*row));
		row->kind = t->kind;
		t->topics->memory += sizeof(*row);
		topic_row_rename(t, row, names);
		RB_INSERT(topic_rows, &t->rows, row);
	}
	return row;
}

void
topic_row_free(struct topic *t, struct topic_row *row)
{
	RB_REMOVE(topic_rows, &t->rows, row);
	t->topics->memory -= sizeof(*row) + row_names_size(&row->names);
	update_drop(row->update, &t->topics->memory);
	free(row->text);
	free(row);
}

void
topic_row_set(struct topic *t, struct topic_row *row, struct shared *update)
{
	update_drop(row->update, &t->topics->memory);
	row->update = update;
	if (update != NULL && topic_is_ours(t))
		row->digest = subscribe_digest(update->p, update->len);
}

struct shared *
topic_encode(struct topic *t, const struct row_ref *row)
{
	struct shared	*update = NULL;
	struct wbuf	 w;

	if (t->too_large || !topics_make_room(t->topics)) {
		t->too_large = true;
		return NULL;
	}
	wb_init(&w, UPDATE_MAX);
	wb_grow(&w, UPDATE_USUAL);
	kind_put_row(t->number, row, &w);
	if (w.err)
		t->too_large = true;
	else
		update = update_new(&w, &t->topics->memory);
	wb_free(&w);
	return update;
}

struct shared *
topic_encode_removal(struct topic *t, const struct row_names *names)
{
	struct shared	*update;
	struct wbuf	 w;

	wb_init(&w, 0);
	kind_put_removal(t->number, names, &w);
	update = update_new(&w, &t->topics->memory);
	wb_free(&w);
	return update;
}

/* ---- topics ---- */

bool
topic_is_ours(const struct topic *t)
{
	return t->number != TOPIC_HEALTH && t->number != TOPIC_CONNECT;
}

static struct topic
topic_key(enum subscribe_topic number, const char *name)
{
	struct topic key = {
		.number = number, .name = (char *)(uintptr_t)name
	};

	(void)kind_of_topic(number, &key.kind);
	return key;
}

struct topic *
topic_seek(struct topics *all, enum subscribe_topic number, const char *name)
{
	struct topic	key = topic_key(number, name);

	return RB_NFIND(topic_tree, &all->tree, &key);
}

struct topic *
topic_get(struct topics *all, enum subscribe_topic number, const char *name)
{
	struct topic	*t, key = topic_key(number, name);

	if ((t = RB_FIND(topic_tree, &all->tree, &key)) == NULL) {
		t = xmalloc(sizeof(*t));
		*t = key;
		t->topics = all;
		t->name = xstrdup(name);
		RB_INIT(&t->rows);
		STAILQ_INIT(&t->touched);
		LIST_INIT(&t->subscribers);
		RB_INSERT(topic_tree, &all->tree, t);
		all->memory += sizeof(*t) + strlen(name);
	}
	t->busy = true;
	return t;
}

void
topic_free_if_unused(struct topic *t)
{
	struct topic_row	*row, *next;

	if (t->busy || !LIST_EMPTY(&t->subscribers))
		return;
	RB_FOREACH_SAFE(row, topic_rows, &t->rows, next)
		topic_row_free(t, row);
	RB_REMOVE(topic_tree, &t->topics->tree, t);
	t->topics->memory -= sizeof(*t) + strlen(t->name);
	free(t->name);
	free(t);
}

void
topic_release(struct topic *t)
{
	while (t->too_large && !LIST_EMPTY(&t->subscribers))
		subscriber_shed(LIST_FIRST(&t->subscribers));
	t->busy = false;
	topic_free_if_unused(t);
}
