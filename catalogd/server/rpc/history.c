/*
 * Disco.History reads the history of the datacenter.  Disco.Report lets an
 * agent add a reload or a keyring operation to it.  Disco.Writers and
 * Disco.Readers list the busiest callers.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/clock.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/readers.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/core/writers.h"
#include "catalogd/server/rpc/authz_request.h"

/* ---- Disco.Report ---- */

/* What became of a key by that operation; NULL: there is none such. */
static const char *
done_to_key(const char *operation)
{
	static const char *const done[][2] = {
		{ "install", "key installed" }, { "use", "key in use" },
		{ "remove", "key removed" }, { "rotate", "key rotated" }
	};
	size_t i;

	for (i = 0; i < NELEM(done); i++)
		if (strcmp(done[i][0], operation) == 0)
			return done[i][1];
	return NULL;
}

static void
history_report_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	const struct history_report *q = arg;
	const struct node *n = store_node(srv->store, q->node);
	struct history_row row = {
		.time = gotime_of(server_clock(srv).latest),
		.kind = (char *)(uintptr_t)HISTORY_CONFIG, .node = q->node,
		.address = n != NULL ? n->address : NULL,
		.to = (char *)(uintptr_t)(q->refused ? "refused" : "reloaded"),
		.why = q->why, .by = history_author(srv, r->acl, q->by)
	};
	struct history_note note = { .rows = { &row, 1, true } };

	if (!str_empty(q->keyring)) {
		row.kind = (char *)(uintptr_t)HISTORY_KEYRING;
		row.to = (char *)(uintptr_t)done_to_key(q->keyring);
		if (srv->env.phase != NULL)
			srv->env.phase(srv->env.arg);
	}
	if (history_recording(srv) && n != NULL && row.to != NULL)
		store_entry_history(entry, &note);
	else
		reply_empty(r);
	free(row.by);
}

/* ---- Disco.History ---- */

static void
history_list_depends(struct server *srv, const void *req, struct depends *d)
{
	(void)req;
	d->index = store_history_index(srv->store);
	depends_on(d, WATCH_HISTORY, "");
}

struct history_arg {
	const struct history_request	*req;
	int64_t				 from_ns;
	struct {
		const char	**item;
		size_t		 n;
		bool		 set;
	} nodes;		/* that have the service, in their order */
	struct indexed_history		 a;
	struct strs			 details;	/* of its rows */
};

static bool
add_host(const struct node *n, const struct node_service *s, void *arg)
{
	struct history_arg *x = arg;

	(void)s;
	*(const char **)VEC_ADD(&x->nodes) = n->node;
	return true;
}

static int
name_cmp(const void *a, const void *b)
{
	return strcasecmp(*(const char *const *)a, *(const char *const *)b);
}

/* What befalls a node befalls the services on it. */
static bool
of_service(const struct history_arg *x, const struct history_row *r)
{
	if (str_empty(x->req->service))
		return true;
	if (!str_empty(r->service))
		return strcasecmp(x->req->service, r->service) == 0;
	return strcmp(r->kind, HISTORY_LEADER) != 0 && x->nodes.n > 0 &&
	    bsearch(&r->node, x->nodes.item, x->nodes.n,
	    sizeof(*x->nodes.item), name_cmp) != NULL;
}

static bool
add_row(const struct history_row *r, void *arg)
{
	struct history_arg *x = arg;

	if (gotime_ns(&r->time) >= x->from_ns && (str_empty(x->req->node) ||
	    strcasecmp(x->req->node, r->node) == 0) && of_service(x, r))
		*(struct history_row *)VEC_ADD(&x->a.rows) = *r;
	return true;
}

static void
history_list_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	struct history_arg x = { .req = arg };
	struct history_row *row;
	int64_t since = store_history_keep(srv->store);

	if (x.req->since > 0 && x.req->since < since)
		since = x.req->since;
	x.from_ns = ev_wall_ns() - since;
	META_PUT(&x.a, meta);
	/* The rows of its nodes would show where a hidden service runs. */
	if (!str_empty(x.req->service) && (!r->rows ||
	    acl_allows(r->acl, ACL_SERVICE, MAY_READ, x.req->service)))
		store_each_service(srv->store, NULL, x.req->service, add_host,
		    &x);
	store_each_history(srv->store, add_row, &x);
	for (size_t i = 0; i < x.a.rows.n; i++) {
		row = &x.a.rows.item[i];
		row->by_detail = history_author_detail(srv, r->acl, row->by);
		if (row->by_detail != NULL)
			*(char **)VEC_ADD(&x.details) = row->by_detail;
	}
	reply_schema(r, &indexed_history_schema, &x.a);
	strs_clear(&x.details);
	free(x.a.rows.item);
	free(x.nodes.item);
}

/* ---- Disco.Writers ---- */

static void
writers_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	struct writer_list list = { 0 };

	(void)arg;
	(void)meta;
	writers_busiest(srv, &list);
	for (size_t i = 0; i < list.rows.n; i++) {
		struct writer_row *row = &list.rows.item[i];

		row->by_detail = history_author_detail(srv, r->acl, row->by);
		row->prefix_hidden = r->acl != NULL &&
		    !str_empty(row->prefix) &&
		    !acl_reads_prefix(r->acl, ACL_KEY, row->prefix);
		if (row->prefix_hidden)
			str_set(&row->prefix, NULL);
	}
	reply_encode(r, &writer_list_schema, &list);
	schema_clear(&writer_list_schema, &list);
}

/* ---- Disco.Readers ---- */

static void
readers_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	struct reader_list list = { 0 };
	struct member_row *row;

	(void)arg;
	(void)meta;
	readers_largest(srv, r->acl, &list);
	/* With operator:read, the Raft configuration has these names too. */
	SERVER_MEMBERS_FOREACH(row, srv)
		if (row->peer && row->m.status == MEMBER_ALIVE &&
		    !membership_is_self(srv, &row->m))
			strs_add(&list.servers, row->m.name);
	reply_encode(r, &reader_list_schema, &list);
	schema_clear(&reader_list_schema, &list);
}

ANSWER_METHOD(readers, .here = true)
ANSWER_METHOD(writers, .leader = true)
READ_METHOD(history_list, .rows = &history_row_schema)
WRITE_METHOD(history_report, .judge = judge_report)
