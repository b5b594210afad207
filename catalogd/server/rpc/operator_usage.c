/*
 * Operator.Usage, which agents call for /v1/operator/usage.  With Global, the
 * server asks the other datacenters in turn, and fails if one does.
 */
#include <sys/param.h>

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/call.h"
#include "catalogd/server/core/forward.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "common/response/usage.h"

static void
operator_usage_depends(struct server *srv, const void *req, struct depends *d)
{
	const struct store_index	*ix = store_index(srv->store);

	(void)req;
	d->index = MAX(ix->nodes, ix->services);
	depends_on(d, WATCH_SERVICES, "");
	depends_on(d, WATCH_NODES, "");
}

static bool
count_instance(const struct node *n, const struct node_service *s, void *count)
{
	(void)n;
	usage_count_add(count, s);
	return true;
}

static void
operator_usage_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct usage_request	*req = arg;
	struct usage_count		 count = { 0 };
	struct service_usage_pair	 own = { .key = srv->agent.datacenter };
	struct indexed_usage		 a = { .usage = { &own, 1, true } };

	r->failover = req->global;
	store_each_service(srv->store, NULL, NULL, count_instance, &count);
	usage_count_finish(&count, store_count_nodes(srv->store), &own.val);
	META_PUT(&a, meta);
	reply_schema(r, &indexed_usage_schema, &a);
}

/* ---- the other datacenters ---- */

struct survey {
	struct server_call	*c;
	void			*call;		/* in progress, or NULL */
	struct strs		 dcs;
	size_t			 asked;
	struct indexed_usage	 total;
};

static void
survey_free(void *arg)
{
	struct survey	*s = arg;

	if (s->call != NULL)
		s->c->srv->env.call_cancel(s->call, s->c->srv->env.arg);
	strs_clear(&s->dcs);
	schema_clear(&indexed_usage_schema, &s->total);
	free(s);
}

static call_fn	on_usage;

static void
survey_continue(struct survey *s)
{
	const struct usage_request	*req = s->c->req;
	struct usage_request		 q = {
		.token = req->token, .allow_stale = req->allow_stale,
		.require_consistent = req->require_consistent
	};
	struct reply			 r = { 0 };

	while (s->asked < s->dcs.n) {
		q.datacenter = s->dcs.item[s->asked++];
		if (str_empty(q.datacenter) ||
		    strcmp(q.datacenter, s->c->srv->agent.datacenter) == 0)
			continue;
		s->call = forward_ask(s->c, q.datacenter, "Operator.Usage",
		    &usage_request_schema, &q, on_usage, s);
		return;
	}
	wb_init(&r.body, 0);
	reply_schema(&r, &indexed_usage_schema, &s->total);
	call_end(s->c, &r);
}

static void
on_usage(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct survey			*s = arg;
	struct indexed_usage		 a;
	struct service_usage_pair	*pair;

	s->call = NULL;
	if (status != CALL_OK || schema_decode_all(&indexed_usage_schema, body,
	    len, &a, &error) == -1) {
		call_fail(s->c, str_or(error, "no response"));
		return;
	}
	if (a.usage.n > 0) {
		pair = VEC_ADD(&s->total.usage);
		pair->key = xstrdup(s->dcs.item[s->asked - 1]);
		pair->val = a.usage.item[0].val;
	}
	schema_clear(&indexed_usage_schema, &a);
	survey_continue(s);
}

static void
on_names(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct survey	*s = arg;

	s->call = NULL;
	if (status != CALL_OK) {
		call_fail(s->c, str_or(error, "no response"));
		return;
	}
	strs_decode(body, len, &s->dcs);
	survey_continue(s);
}

static void
survey_start(struct server_call *c, struct reply *r)
{
	struct survey	*s = xcalloc(1, sizeof(*s));

	s->c = c;
	c->failover = s;
	c->failover_free = survey_free;
	if (r->error != NULL || schema_decode_all(&indexed_usage_schema,
	    r->body.p, r->body.len, &s->total, NULL) == -1) {
		call_end(c, r);
		return;
	}
	reply_clear(r);
	s->call = forward_list_datacenters(c, on_names, s);
}

READ_METHOD(operator_usage, .failover = survey_start)
