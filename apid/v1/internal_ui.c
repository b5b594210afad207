/*
 * /v1/internal/ui, for web pages: nodes with their services and checks, and
 * services summed up by name.
 */
#include <bsd/stdlib.h>
#include <inttypes.h>

#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/long_list.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/response/summary.h"
#include "common/response/summary_page.h"

/* Reads ?rows and related parameters. Returns false after an error reply. */
static bool
read_page(struct request *r, struct summary_page *page)
{
	const char	*error;

	page->limit = (uint64_t)strtonum(params_get(&r->params, "rows"), 0,
	    INT32_MAX, &error);
	str_set(&page->search, params_get(&r->params, "search"));
	str_set(&page->health, params_get(&r->params, "health"));
	str_set(&page->sort, params_get(&r->params, "sort"));
	error = error != NULL ? "rows must be a number" :
	    summary_page_error(page);
	if (error != NULL)
		reply_text(r, 400, "Bad request: %s", error);
	return error == NULL;
}

/* Like ask_dc(), but a server that can sum up the dump does so. */
static void
ask_summary(struct request *r, const char *method, answered_fn *fn)
{
	struct dc_request	q = { .summary = true };

	if (params_get(&r->params, "rows") != NULL)
		q.page = xcalloc(1, sizeof(*q.page));
	if (q.page == NULL || read_page(r, q.page))
		ask_dc_with(r, method, &q, fn);
	else
		schema_clear(&dc_request_schema, &q);
}

/* Only a server that has selected a page sends totals. */
static void
totals_header(struct request *r, const uint8_t *body, size_t len)
{
	struct summary_totals	t;
	struct rbuf		rb;

	rb_init(&rb, body, len);
	if (params_get(&r->params, "rows") != NULL &&
	    find_field(&rb, "DiscoTotals") &&
	    schema_decode(&summary_totals_schema, &rb, &t) == 0)
		add_header(r, "X-Disco-Totals", "rows=%" PRIu64 ", matches=%"
		    PRIu64 ", instances=%" PRIu64 ", checks=%" PRIu64, t.rows,
		    t.matches, t.instances, t.checks);
}

/* Replies and returns true if the server has computed the summaries. */
static bool
replied_summaries(struct request *r, struct schema *s, const uint8_t *body,
    size_t len)
{
	struct rbuf	rb;

	rb_init(&rb, body, len);
	if (!find_field(&rb, s->fields[0].name))
		return false;
	totals_header(r, body, len);
	if (is_long_list(r, len))
		reply_long_list(r, json_of(r), s, body, len, NULL,
		    LIST_HEADERS_META);
	else {
		meta_headers(r, body, len, false);
		reply_rows(r, s, body, len);
	}
	return true;
}

static void
reply_summaries(struct request *r, struct schema *row, const void *items,
    size_t n)
{
	struct jw	*jw = json_of(r);

	write_list(jw, row, items, n);
	reply_json(r, jw);
}

/* ---- nodes ---- */

/* The lists of services and checks are never null here. */
static bool
show_node(const struct request *r, void *row)
{
	struct node_info	*n = row;

	(void)r;
	n->services.set = true;
	n->checks.set = true;
	return true;
}

static void
write_node(const struct request *r, struct jw *jw, struct node_info *n)
{
	(void)show_node(r, n);
	schema_json_encode(&node_info_schema, n, jw);
}

static void
nodes_list(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_node_dump	 a;
	struct jw			*jw;
	size_t				 i;

	if (is_long_list(r, len)) {
		jw = json_of(r);
		jw_keep_nil(jw);
		reply_long_list(r, jw, &indexed_node_dump_schema, body, len,
		    show_node, LIST_HEADERS_META);
		return;
	}
	if (decoded(r, &indexed_node_dump_schema, body, len, &a) == -1)
		return;
	meta_headers(r, body, len, false);
	jw = json_of(r);
	jw_keep_nil(jw);
	jw_arr(jw);
	for (i = 0; i < a.dump.n; i++)
		write_node(r, jw, &a.dump.item[i]);
	jw_end_arr(jw);
	schema_clear(&indexed_node_dump_schema, &a);
	reply_json(r, jw);
}

static void
nodes_summed(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_node_dump	a;
	struct indexed_node_summaries	sums = { 0 };

	if (replied_summaries(r, &indexed_node_summaries_schema, body, len) ||
	    decoded(r, &indexed_node_dump_schema, body, len, &a) == -1)
		return;
	summary_nodes(&a.dump, &sums.rows);
	meta_headers(r, body, len, false);
	reply_summaries(r, &node_summary_schema, sums.rows.item, sums.rows.n);
	schema_clear(&indexed_node_summaries_schema, &sums);
	schema_clear(&indexed_node_dump_schema, &a);
}

void
ep_ui_nodes(struct request *r)
{
	if (params_flag(&r->params, "summary"))
		ask_summary(r, "Internal.NodeDump", nodes_summed);
	else
		ask_dc(r, "Internal.NodeDump", nodes_list);
}

static void
one_node(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_node_dump	 a;
	struct jw			*jw;

	if (decoded(r, &indexed_node_dump_schema, body, len, &a) == -1)
		return;
	if (a.dump.n == 0)
		reply_empty(r, 404);
	else {
		meta_headers(r, body, len, false);
		jw = json_of(r);
		jw_keep_nil(jw);
		write_node(r, jw, &a.dump.item[0]);
		reply_json(r, jw);
	}
	schema_clear(&indexed_node_dump_schema, &a);
}

void
ep_ui_node(struct request *r)
{
	ask_node(r, "Internal.NodeInfo", one_node);
}

/* ---- services ---- */

static void
services_summed(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_check_service_nodes	 a;
	struct summary_instances		 all = { 0 };
	struct indexed_service_summaries	 sums = { 0 };
	const struct check_service_node		*x;

	if (replied_summaries(r, &indexed_service_summaries_schema, body,
	    len) ||
	    decoded(r, &indexed_check_service_nodes_schema, body, len, &a) ==
	    -1)
		return;
	for (size_t i = 0; i < a.nodes.n; i++) {
		x = &a.nodes.item[i];
		summary_add(&all, x->node.node, &x->service, &x->checks);
	}
	summary_services(&all, &sums.rows);
	meta_headers(r, body, len, false);
	reply_summaries(r, &service_summary_schema, sums.rows.item,
	    sums.rows.n);
	schema_clear(&indexed_service_summaries_schema, &sums);
	schema_clear(&indexed_check_service_nodes_schema, &a);
}

void
ep_ui_services(struct request *r)
{
	if (params_get(&r->params, "kind") != NULL)
		reply_text(r, 400, "Bad request: ?kind is not supported; use "
		    "?filter=Service.Kind==\"KIND\" instead");
	else
		ask_summary(r, "Internal.ServiceDump", services_summed);
}
