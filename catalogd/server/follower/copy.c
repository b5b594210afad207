/*
 * The copy of Consul's log in memory.  See copy.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/follower/copy.h"
#include "common/base/crc64.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define FIRST_ROOM	64

/* Removes n entries, beginning at that position in the array. */
static void
drop_entries(struct consul_copy *c, size_t at, size_t n)
{
	if (n == 0)
		return;
	for (size_t i = at; i < at + n; i++) {
		c->bytes -= c->entry[i].len;
		free((void *)(uintptr_t)c->entry[i].p);
	}
	c->n -= n;
	memmove(c->entry + at, c->entry + at + n,
	    (c->n - at) * sizeof(*c->entry));
}

void
copy_clear(struct consul_copy *c)
{
	drop_entries(c, 0, c->n);
	free(c->entry);
	wb_free(&c->file);
	schema_clear(&consul_tail_schema, &c->tail);
	memset(c, 0, sizeof(*c));
}

const struct log_entry *
copy_entry(const struct consul_copy *c, uint64_t index)
{
	if (index <= c->snapshot.index || index - c->snapshot.index > c->n)
		return NULL;
	return &c->entry[index - c->snapshot.index - 1];
}

uint64_t
copy_term(const struct consul_copy *c, uint64_t index)
{
	const struct log_entry	*e = copy_entry(c, index);

	if (e != NULL)
		return e->term;
	return index == c->snapshot.index ? c->snapshot.term : 0;
}

bool
copy_servers(const struct consul_copy *c, uint64_t index, struct consul_tail *t)
{
	const struct log_entry	*e = copy_entry(c, index);
	struct consul_record	 x = {
		.index = c->snapshot.conf_index, .data = c->snapshot.conf,
		.len = c->snapshot.conf_len
	};
	struct rbuf		 r;

	if (e != NULL && e->type != CONSUL_CONFIGURATION)
		return false;
	if (e != NULL) {
		rb_init(&r, e->p, e->len);
		consul_record_get(&r, &x);
	}
	/* An invalid configuration has no servers, and so can decide nothing. */
	consul_servers_clear(&t->servers);
	(void)consul_servers_decode(x.data, x.len, &t->servers);
	t->conf_index = x.index;
	return true;
}

static void
find_servers(struct consul_copy *c)
{
	for (uint64_t i = c->tail.index; !copy_servers(c, i, &c->tail); i--)
		continue;
}

void
copy_append(struct consul_copy *c, const struct consul_record *x)
{
	size_t		at = (size_t)(x->index - c->snapshot.index - 1);
	struct wbuf	w;

	if (x->index <= c->snapshot.index || x->index > c->tail.index + 1)
		fatalx("follower: an entry does not continue the log");
	drop_entries(c, at, c->n - at);
	if (c->n == c->room) {
		c->room = c->room == 0 ? FIRST_ROOM : 2 * c->room;
		c->entry = xreallocarray(c->entry, c->room, sizeof(*c->entry));
	}
	wb_init(&w, 0);
	consul_record_put(&w, x);
	c->entry[c->n++] = (struct log_entry){
		.index = x->index, .term = x->term, .type = (uint8_t)x->type,
		.p = xrealloc(w.p, w.len), .len = w.len
	};
	c->bytes += w.len;
	c->tail.index = x->index;
	c->tail.term = x->term;
	if (x->type == CONSUL_CONFIGURATION || c->tail.conf_index >= x->index)
		find_servers(c);
}

bool
copy_set_snapshot(struct consul_copy *c, const struct log_snapshot *s)
{
	bool	keep = copy_term(c, s->index) == s->term;
	size_t	head;

	drop_entries(c, 0, keep ? (size_t)(s->index - c->snapshot.index) :
	    c->n);
	wb_free(&c->file);
	wb_init(&c->file, 0);
	log_snapshot_head(&c->file, s);
	head = c->file.len;
	if (s->data_len > 0)
		wb_bytes(&c->file, s->data, s->data_len);
	/* The head ends with the configuration. */
	c->snapshot = *s;
	c->snapshot.conf = c->file.p + head - s->conf_len;
	c->snapshot.data = c->file.p + head;
	c->tail.index = s->index + c->n;
	c->tail.term = copy_term(c, c->tail.index);
	find_servers(c);
	return keep;
}

uint64_t
copy_origin(const struct consul_summary *s)
{
	struct wbuf	w;
	uint64_t	origin;

	wb_init(&w, 0);
	wb_u64(&w, s->current_term);
	wb_u64(&w, s->tail.term);
	wb_u64(&w, s->tail.index);
	origin = crc64_ecma(w.p, w.len) | 1;
	wb_free(&w);
	return origin;
}
