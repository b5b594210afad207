/*
 * /v1/operator/usage: how much is registered, in numbers.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/response/usage.h"

static void
put_count(struct jw *jw, const char *key, uint64_t n)
{
	jw_key(jw, key);
	jw_uint(jw, n);
}

/* The response, which is written one datacenter at a time. */
struct report {
	struct strs	 dcs;
	size_t		 done;
	struct jw	*jw;
};

static void
report_free(void *arg)
{
	struct report	*p = arg;

	strs_clear(&p->dcs);
	if (p->jw != NULL)
		jw_free(p->jw);
	free(p);
}

static answered_fn	got_dump;

static void
ask_next(struct request *r)
{
	struct report		*p = r->state;
	struct dc_request	 q = { 0 };
	struct read_options	 o;

	/* Indexes of different datacenters cannot be compared. */
	if ((p->dcs.n == 1 ? read_options(r, &o) :
	    read_options_at_once(r, &o)) == -1)
		return;
	o.dc = p->dcs.item[p->done];
	FILL_OPTIONS(&q, &o);
	FILL_SOURCE(&q, &o);
	/* The response cache, which try_catalogd() avoids, holds one result. */
	(p->dcs.n == 1 ? ask_catalogd : try_catalogd)(r, "Internal.NodeDump",
	    &dc_request_schema, &q, got_dump);
	schema_clear(&dc_request_schema, &q);
	read_options_clear(&o);
}

static void
finish(struct request *r, const struct indexed_node_dump *last)
{
	struct report	*p = r->state;
	struct jw	*jw = p->jw;

	p->jw = NULL;
	jw_end_obj(jw);
	put_count(jw, "Index", last->index);
	put_count(jw, "LastContact", (uint64_t)last->last_contact);
	jw_key(jw, "KnownLeader");
	jw_bool(jw, last->known_leader);
	jw_key(jw, "ConsistencyLevel");
	jw_str(jw, consistency_of(r));
	jw_end_obj(jw);
	reply_json(r, jw);
}

static void
got_dump(struct request *r, const uint8_t *body, size_t len)
{
	struct report			*p = r->state;
	struct indexed_node_dump	 a;
	struct usage_count		 count = { 0 };
	struct service_usage		 usage;
	size_t				 i, k;

	if (body == NULL) {
		reply_text(r, 500, "cannot read the catalog of datacenter %s",
		    p->dcs.item[p->done]);
		return;
	}
	if (decoded(r, &indexed_node_dump_schema, body, len, &a) == -1)
		return;
	for (i = 0; i < a.dump.n; i++)
		for (k = 0; k < a.dump.item[i].services.n; k++)
			usage_count_add(&count, &a.dump.item[i].services.item[k]);
	jw_key(p->jw, p->dcs.item[p->done++]);
	usage_count_finish(&count, a.dump.n, &usage);
	schema_json_encode(&service_usage_schema, &usage, p->jw);
	if (p->done < p->dcs.n)
		ask_next(r);
	else {
		meta_headers(r, body, len, false);
		finish(r, &a);
	}
	schema_clear(&indexed_node_dump_schema, &a);
}

/* Adds the other datacenters before the requested one, which sets the index. */
static void
got_datacenters(struct request *r, const uint8_t *body, size_t len)
{
	struct report	*p = r->state;
	struct strs	 known, all = { 0 };

	strs_decode(body, len, &known);
	for (size_t i = 0; i < known.n; i++)
		if (strcmp(str_or(known.item[i], ""), p->dcs.item[0]) != 0)
			strs_add(&all, str_or(known.item[i], ""));
	strs_clear(&known);
	strs_add(&all, p->dcs.item[0]);
	strs_clear(&p->dcs);
	p->dcs = all;
	ask_next(r);
}

void
ep_operator_usage(struct request *r)
{
	struct report		*p = xcalloc(1, sizeof(*p));
	struct dc_request	 q = { 0 };
	const char		*dc = params_get(&r->params, "dc");

	q.datacenter = r->apid->agent.datacenter;
	r->state = p;
	r->state_free = report_free;
	strs_add(&p->dcs, str_empty(dc) ? q.datacenter : dc);
	p->jw = json_of(r);
	jw_obj(p->jw);
	jw_key(p->jw, "Usage");
	jw_obj(p->jw);
	if (params_get(&r->params, "global") != NULL)
		ask_catalogd(r, "Catalog.ListDatacenters", &dc_request_schema,
		    &q, got_datacenters);
	else
		ask_next(r);
}
