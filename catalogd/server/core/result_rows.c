/*
 * The instances of a service with their checks, as an answer.
 *
 * Mostly somebody has asked the same before, and a few of many rows have
 * changed since.  The others are copied from the answer to him
 * (result_cache.c), without a look at what the store has for them.  Who has
 * that answer, too, is sent the rest: common/base/delta.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/result_cache.h"
#include "catalogd/server/core/result_rows.h"
#include "catalogd/server/core/state.h"
#include "common/base/delta.h"
#include "common/codec/msgpack.h"
#include "common/response/summary.h"
#include "common/response/summary_page.h"

#define LIST_USUAL 4096	/* bytes of a few instances */

struct lister {
	struct reply		*r;
	struct check_service_node row;
	size_t			 run_at, run;	/* bytes of before that follow
						   what the body has */
	size_t			 fresh;		/* from there on the body has
						   what before had not */
};

/*
 * Finds the rows of before that are as they were.  The store's rows never move,
 * and both lists have one order, unless it is that of distances, which change:
 * then some are made again.
 */
static void
find_old(const struct listed *before, struct instances *in)
{
	const struct listed_row *row, *end;
	struct instance *x;

	if (before == NULL || before->n == 0)
		return;
	row = before->item;
	end = row + before->n;
	for (size_t i = 0; i < in->n; i++) {
		x = &in->item[i];
		if (store_instance_touched(x->service) > before->applied)
			continue;
		while (row < end && row->of != x->service)
			row++;
		if (row < end)
			x->old = row++;
	}
}

bool
checks_add(const struct node *n, const struct health_check *c, void *arg)
{
	struct health_check_vec *v = arg;

	(void)n;
	*(struct health_check *)VEC_ADD(v) = *c;
	return true;
}

/* The list of checks is used again for the next row; the caller frees it. */
static void
make_row(const struct instance *x, struct check_service_node *row)
{
	row->node = *x->node;
	row->service = *x->service;
	row->checks.n = 0;
	row->checks.set = false;
	store_each_instance_check(x->service, checks_add, &row->checks);
}

/* Hides what the caller may not see.  How many rows are left for the filter? */
static size_t
hide_unseen(const struct reply *r, struct instances *in)
{
	struct check_service_node row = { 0 };
	struct instance *x;
	size_t n = 0;

	for (size_t i = 0; i < in->n; i++) {
		x = &in->item[i];
		if (x->old != NULL) {
			x->hidden = x->old->len == 0;
			continue;
		}
		if (r->rows) {
			row.node = *x->node;
			row.service = *x->service;
			x->hidden = !rows_may_see(r->acl,
			    &check_service_node_schema, &row);
		}
		n += !x->hidden;
	}
	return n;
}

/* False: that is too much work. */
static bool
hide_unwanted(struct reply *r, struct instances *in, size_t n)
{
	struct check_service_node row = { 0 };
	struct instance *x;

	if (r->filter == NULL)
		return true;
	if (!reply_filter_begin(r, n))
		return false;
	for (size_t i = 0; i < in->n; i++) {
		x = &in->item[i];
		if (x->old != NULL || x->hidden)
			continue;
		make_row(x, &row);
		x->hidden = !filter_match(r->filter, &row);
	}
	free(row.checks.item);
	return reply_filter_end(r);
}

/* ---- writing ---- */

/* Writes the rows that are as they were. */
static void
end_run(struct lister *l)
{
	const struct listed *before = l->r->before;
	struct wbuf *body = &l->r->body;

	if (before == NULL || body->err)
		return;
	delta_put(&l->r->delta, body->p + l->fresh,
	    body->len - l->fresh, l->run_at, l->run);
	wb_bytes(body, before->answer->p + l->run_at, l->run);
	l->fresh = body->len;
	l->run = 0;
}

static void
copy_row(struct lister *l, const struct listed_row *old)
{
	if (l->run > 0 && old->at != l->run_at + l->run)
		end_run(l);
	if (l->run == 0)
		l->run_at = old->at;
	l->run += old->len;
}

static void
put_row(struct lister *l, const struct instance *x)
{
	if (x->old != NULL) {
		copy_row(l, x->old);
		return;
	}
	if (l->run > 0)
		end_run(l);
	make_row(x, &l->row);
	reply_encode(l->r, &check_service_node_schema, &l->row);
}

/* What stands in front of the rows, whose list is the last field. */
static void
put_head(struct reply *r, const struct query_meta *meta,
    const struct instances *in)
{
	struct indexed_check_service_nodes a = { 0 };
	size_t i, n = 0;

	for (i = 0; i < in->n; i++)
		n += !in->item[i].hidden;
	/* An empty list instead of nil would show that rows are hidden. */
	a.nodes.set = (r->rows ? n : in->n) > 0;
	META_PUT(&a, meta);
	reply_encode(r, &indexed_check_service_nodes_schema, &a);
	if (meta->filtered)
		reply_mark_filtered(r);
	if (!a.nodes.set || r->body.err)
		return;
	r->body.len--;		/* the head of an empty list */
	mp_array(&r->body, n);
}

void
reply_instances(struct server *srv, const struct query_meta *meta,
    struct instances *in, struct reply *r)
{
	struct lister l = { .r = r };
	struct listed_row *row;
	size_t i, at;

	find_old(r->before, in);
	if (!hide_unwanted(r, in, hide_unseen(r, in)))
		return;
	if (r->before != NULL) {
		share_reserve(srv, &r->body, r->before->answer->len);
		/* A difference that is longer saves nothing. */
		wb_init(&r->delta, r->before->answer->len / 2 + 1);
	} else if (in->n > 0)
		share_reserve(srv, &r->body, LIST_USUAL);
	r->listed.applied = store_applied(srv->store);
	r->listed.item = xcalloc(in->n + 1, sizeof(*r->listed.item));
	r->listed.n = in->n;
	put_head(r, meta, in);
	for (i = 0; i < in->n && !r->body.err; i++) {
		row = &r->listed.item[i];
		row->of = in->item[i].service;
		at = r->body.len + l.run;
		if (!in->item[i].hidden)
			put_row(&l, &in->item[i]);
		row->at = (uint32_t)at;
		row->len = (uint32_t)(r->body.len + l.run - at);
	}
	end_run(&l);
	free(l.row.checks.item);
}

void
reply_service_summaries(const struct query_meta *meta, struct instances *in,
    const struct summary_page *page, struct reply *r)
{
	struct indexed_service_summaries a = { 0 };
	struct summary_instances all = { 0 };
	struct check_service_node row = { 0 };

	if (!hide_unwanted(r, in, hide_unseen(r, in)))
		return;
	for (size_t i = 0; i < in->n; i++) {
		if (in->item[i].hidden)
			continue;
		make_row(&in->item[i], &row);
		summary_add(&all, row.node.node, in->item[i].service,
		    &row.checks);
	}
	free(row.checks.item);
	summary_services(&all, &a.rows);
	summary_page_services(page, &a);
	META_PUT(&a, meta);
	reply_encode(r, &indexed_service_summaries_schema, &a);
	a.consistency_level = NULL;	/* borrowed */
	schema_clear(&indexed_service_summaries_schema, &a);
}
