/*
 * What a blocking query keeps while it waits.
 */
#include <malloc.h>
#include <string.h>

#include "catalogd/server/core/call.h"
#include "tests/unit/catalogd_world.h"

#define QUERIES		20
#define QUERY_BYTES	4096

static size_t
memory_used(void)
{
	struct mallinfo2	mi = mallinfo2();

	return mi.uordblks + mi.hblkhd;
}

/* Starts a server with one node.  Returns a request that waits for another. */
static struct dc_request
setup(struct world *w, const char *filter)
{
	struct dc_request	req = { .datacenter = DC, .filter = S(filter) };
	struct indexed_nodes	nodes;

	world_setup(w);
	put_node(w, "n1", "10.0.0.1");
	list_nodes(w, &nodes);
	req.min_query_index = nodes.index;
	schema_clear(&indexed_nodes_schema, &nodes);
	return req;
}

static struct server_call *
park(struct world *w, const struct dc_request *req, struct answer *a)
{
	struct server_call	*c;

	c = begin(w, "Catalog.ListNodes", &dc_request_schema, req, a);
	while (!a->there && c->state != CALL_BLOCKED)
		world_run(w, 1);
	return a->there ? NULL : c;
}

START_TEST(filter_is_not_kept_but_applies_to_the_response)
{
	struct world		w;
	struct dc_request	req;
	struct answer		a[QUERIES];
	struct indexed_nodes	nodes;
	size_t			i, before;

	req = setup(&w, "Node matches `n2|(abcdefgh){900}`");
	ck_assert_ptr_nonnull(park(&w, &req, &a[0]));
	before = memory_used();
	for (i = 1; i < QUERIES; i++)
		ck_assert_ptr_nonnull(park(&w, &req, &a[i]));
	ck_assert_uint_lt(memory_used(),
	    before + (size_t)QUERIES * QUERY_BYTES);
	put_node(&w, "n2", "10.0.0.2");
	for (i = 0; i < QUERIES; i++) {
		await(&a[i]);
		answer_decode(&a[i], &indexed_nodes_schema, &nodes);
		ck_assert_uint_eq(nodes.nodes.n, 1);
		schema_clear(&indexed_nodes_schema, &nodes);
	}
	world_clear(&w);
}
END_TEST

START_TEST(decoded_request_is_not_kept)
{
	struct world		 w;
	struct dc_request	 req = setup(&w, "");
	struct answer		 a;
	struct server_call	*c = park(&w, &req, &a);

	ck_assert(c != NULL && c->req == NULL);
	put_node(&w, "n2", "10.0.0.2");
	await(&a);
	ck_assert_int_eq(a.status, CALL_OK);
	answer_clear(&a);
	world_clear(&w);
}
END_TEST

START_TEST(invalid_filter_is_refused_without_waiting)
{
	struct world		w;
	struct dc_request	req = setup(&w, "Node matches `(`");
	struct answer		a;

	ck_assert_ptr_null(park(&w, &req, &a));
	ck_assert_int_eq(a.status, CALL_ERROR);
	ck_assert_ptr_nonnull(strstr(a.error, "regexp"));
	answer_clear(&a);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("catalogd_parked",
    filter_is_not_kept_but_applies_to_the_response,
    decoded_request_is_not_kept,
    invalid_filter_is_refused_without_waiting)
