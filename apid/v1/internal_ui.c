/*
 * /v1/internal/ui, for web pages: nodes with their services and checks, and
 * services summed up by name.
 */
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/long_list.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/response/summary.h"

/* Like ask_dc(), but a server that can sum up the dump does so. */
static void
ask_summary(struct request *r, const char *method, answered_fn *fn)
{
	struct dc_request	q = { .summary = true };

	ask_dc_with(r, method, &q, fn);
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
	meta_headers(r, body, len, false);
	reply_rows(r, s, body, len);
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
		meta_headers(r, body, len, false);
		jw = json_of(r);
		jw_keep_nil(jw);
		reply_long_list(r, jw, &indexed_node_dump_schema, body, len,
		    show_node);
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
	if (params_get(&r->params, "summary") != NULL)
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
