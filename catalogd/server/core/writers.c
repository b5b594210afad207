/*
 * The table of writers.  It has a row for each token, RPC method and top-level
 * folder of keys.  A row's prefix is the deepest folder that has all its keys.
 *
 * A token that writes to many folders has its smallest rows merged into one
 * without a prefix, so that its total is not lost.  A full table drops its
 * smallest row.
 */
#include "catalogd/server/core/writers.h"

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/call.h"
#include "catalogd/server/core/state.h"
#include "common/acl/acl.h"
#include "common/base/util.h"
#include "common/privsep/method.h"

#define MINUTES		10
#define MINUTE_MS	60000
#define ROWS_MAX	256
#define FOLDERS_MAX	16	/* rows with a prefix, for a token and method */
#define PREFIX_MAX	256	/* bytes */
#define WRITE_COST	512	/* a write ranks like so many more bytes */
#define LISTED_MAX	20

struct tally {
	uint64_t	 writes, bytes;
};

struct writer {
	char		*accessor, *prefix;
	const char	*method;
	struct tally	 total, minute[MINUTES];
};

struct writers {
	struct writer	*item;
	size_t		 n;
	bool		 set;
	uint64_t	 minute;	/* that is being counted */
};

static uint64_t
cost(const struct writer *w)
{
	return w->total.bytes + w->total.writes * WRITE_COST;
}

static void
add(struct writer *w, size_t minute, struct tally t)
{
	w->minute[minute].writes += t.writes;
	w->minute[minute].bytes += t.bytes;
	w->total.writes += t.writes;
	w->total.bytes += t.bytes;
}

/* The last row takes its place. */
static void
drop(struct writers *t, struct writer *w)
{
	free(w->accessor);
	free(w->prefix);
	*w = t->item[--t->n];
}

/* Returns the table without the counts that have become too old. */
static struct writers *
current_table(struct server *srv)
{
	uint64_t	 now = ev_now(srv->ev) / MINUTE_MS;
	struct writers	*t;

	if (srv->writers == NULL)
		srv->writers = xcalloc(1, sizeof(*srv->writers));
	for (t = srv->writers; t->n > 0 && t->minute < now;) {
		t->minute++;
		for (size_t i = t->n; i-- > 0;) {
			struct writer	*w = &t->item[i];
			struct tally	*old = &w->minute[t->minute % MINUTES];

			w->total.writes -= old->writes;
			w->total.bytes -= old->bytes;
			*old = (struct tally){ 0 };
			if (w->total.writes == 0)
				drop(t, w);
		}
	}
	t->minute = now;
	return t;
}

/* Returns the length of the deepest folder that contains both, or 0. */
static size_t
common_folder(const char *a, const char *b)
{
	size_t	n = 0;

	for (size_t i = 0; i < PREFIX_MAX && a[i] != '\0' && a[i] == b[i]; i++)
		if (a[i] == '/')
			n = i + 1;
	return n;
}

/* Merges a row into rest, the one without a prefix, or else turns it into that. */
static void
merge(struct writers *t, struct writer *w, struct writer *rest)
{
	if (rest == NULL) {
		w->prefix[0] = '\0';
		return;
	}
	for (size_t i = 0; i < MINUTES; i++)
		add(rest, i, w->minute[i]);
	drop(t, w);
}

static struct writer *
smaller(struct writer *least, struct writer *w)
{
	return least == NULL || cost(w) < cost(least) ? w : least;
}

static struct writer *
row_for(struct writers *t, const char *accessor, const char *method,
    const char *key)
{
	struct writer	*w, *least = NULL, *least_own = NULL, *rest = NULL;
	size_t		 depth = common_folder(key, key), folders = 0, n;

	for (size_t i = 0; i < t->n; i++) {
		w = &t->item[i];
		least = smaller(least, w);
		if (w->method != method || strcmp(w->accessor, accessor) != 0)
			continue;
		if (w->prefix[0] == '\0') {
			rest = w;
			continue;
		}
		if ((n = common_folder(w->prefix, key)) > 0) {
			w->prefix[n] = '\0';
			return w;
		}
		folders++;
		least_own = smaller(least_own, w);
	}
	if (depth == 0 && rest != NULL)
		return rest;
	if (t->n >= ROWS_MAX)
		drop(t, least);
	else if (depth > 0 && folders >= FOLDERS_MAX)
		merge(t, least_own, rest);
	w = VEC_ADD(t);
	*w = (struct writer){ .accessor = xstrdup(accessor), .method = method,
	    .prefix = xstrndup(key, depth) };
	return w;
}

static void
count(const struct server_call *c, const struct acl *acl, const char *key,
    size_t bytes)
{
	struct writers	*t = current_table(c->srv);
	const char	*accessor = acl != NULL ? acl_accessor(acl) : NULL;

	add(row_for(t, str_or(accessor, ""), c->method->name, str_or(key, "")),
	    t->minute % MINUTES, (struct tally){ 1, bytes });
}

void
writers_count(const struct server_call *c, const struct acl *acl, size_t len)
{
	const struct kvs_request	*kv = c->req;
	const struct txn_request	*txn = c->req;
	bool				 has_keys = false;

	if (c->schema == &kvs_request_schema) {
		count(c, acl, kv->entry.key, len);
		return;
	}
	for (size_t i = 0; c->schema == &txn_request_schema && i < txn->ops.n;
	    i++) {
		const struct txn_kv	*op = txn->ops.item[i].kv;

		if (op == NULL)
			continue;
		has_keys = true;
		count(c, acl, op->entry.key, op->entry.value.n +
		    strlen(str_or(op->entry.key, "")));
	}
	if (!has_keys)
		count(c, acl, NULL, len);
}

static int
busier_first(const void *a, const void *b)
{
	return (cost(a) < cost(b)) - (cost(a) > cost(b));
}

void
writers_busiest(struct server *srv, struct writer_list *list)
{
	struct writers	*t = current_table(srv);

	if (t->n > 1)
		qsort(t->item, t->n, sizeof(*t->item), busier_first);
	for (size_t i = 0; i < t->n && i < LISTED_MAX; i++) {
		const struct writer	*w = &t->item[i];
		struct writer_row	*row = VEC_ADD(&list->rows);

		*row = (struct writer_row){ .method = xstrdup(w->method),
		    .prefix = xstrdup(w->prefix), .writes = w->total.writes,
		    .bytes = w->total.bytes };
		if (w->accessor[0] != '\0')
			xasprintf(&row->by, "token %s", w->accessor);
	}
}

void
writers_free(struct server *srv)
{
	struct writers	*t = srv->writers;

	if (t == NULL)
		return;
	for (size_t i = 0; i < t->n; i++) {
		free(t->item[i].accessor);
		free(t->item[i].prefix);
	}
	free(t->item);
	free(t);
}
