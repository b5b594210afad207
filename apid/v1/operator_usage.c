/*
 * /v1/operator/usage: how much is registered, in numbers.
 *
 * With operator:read, the servers count their whole catalog.  Other callers,
 * and those whose servers lack Operator.Usage, count the nodes that they get.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/reply.h"
#include "apid/rpc/authz.h"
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
	bool		 operator;	/* Try Operator.Usage first. */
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

static answered_fn	got_usage, got_dump;

/* Returns -1 if it has replied.  Otherwise the caller clears the options. */
static int
next_options(struct request *r, struct read_options *o)
{
	struct report	*p = r->state;

	/* Indexes of different datacenters cannot be compared. */
	if ((p->dcs.n == 1 ? read_options(r, o) :
	    read_options_at_once(r, o)) == -1)
		return -1;
	o->dc = p->dcs.item[p->done];
	return 0;
}

static void
ask_usage(struct request *r)
{
	struct usage_request	 q = { 0 };
	struct read_options	 o;

	if (next_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	probe_catalogd(r, "Operator.Usage", &usage_request_schema, &q,
	    got_usage);
	schema_clear(&usage_request_schema, &q);
	read_options_clear(&o);
}

static void
ask_dump(struct request *r)
{
	struct report		*p = r->state;
	struct dc_request	 q = { 0 };
	struct read_options	 o;

	if (next_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	FILL_SOURCE(&q, &o);
	/* The response cache, which try_catalogd() avoids, holds one result. */
	(p->dcs.n == 1 ? ask_catalogd : try_catalogd)(r, "Internal.NodeDump",
	    &dc_request_schema, &q, got_dump);
	schema_clear(&dc_request_schema, &q);
	read_options_clear(&o);
}

static void
ask_next(struct request *r)
{
	const struct report	*p = r->state;

	if (p->operator)
		ask_usage(r);
	else
		ask_dump(r);
}

/* Ends the response with the index of the last datacenter's result. */
static void
finish(struct request *r, const uint8_t *body, size_t len)
{
	struct report		*p = r->state;
	struct jw		*jw = p->jw;
	struct query_meta	 last;

	p->jw = NULL;
	meta_headers(r, body, len, false);
	decoded_or_zero(&query_meta_schema, body, len, &last);
	jw_end_obj(jw);
	put_count(jw, "Index", last.index);
	put_count(jw, "LastContact", (uint64_t)last.last_contact);
	jw_key(jw, "KnownLeader");
	jw_bool(jw, last.known_leader);
	jw_key(jw, "ConsistencyLevel");
	jw_str(jw, consistency_of(r));
	jw_end_obj(jw);
	schema_clear(&query_meta_schema, &last);
	reply_json(r, jw);
}

/* Writes the counts that a datacenter's result has given, and goes on. */
static void
add_datacenter(struct request *r, const struct service_usage *usage,
    const uint8_t *body, size_t len)
{
	struct report	*p = r->state;

	jw_key(p->jw, p->dcs.item[p->done++]);
	schema_json_encode(&service_usage_schema, usage, p->jw);
	if (p->done < p->dcs.n)
		ask_next(r);
	else
		finish(r, body, len);
}

static void
got_usage(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_usage	 a;

	if (body == NULL) {
		ask_dump(r);
		return;
	}
	if (decoded(r, &indexed_usage_schema, body, len, &a) == -1)
		return;
	if (a.usage.n > 0)
		add_datacenter(r, &a.usage.item[0].val, body, len);
	else
		ask_dump(r);
	schema_clear(&indexed_usage_schema, &a);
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
	usage_count_finish(&count, a.dump.n, &usage);
	schema_clear(&indexed_node_dump_schema, &a);
	add_datacenter(r, &usage, body, len);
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

static void
begin(struct request *r, bool operator)
{
	struct report		*p = xcalloc(1, sizeof(*p));
	struct dc_request	 q = { 0 };
	const char		*dc = params_get(&r->params, "dc");

	p->operator = operator;
	q.datacenter = r->apid->agent.datacenter;
	r->state = p;
	r->state_free = report_free;
	strs_add(&p->dcs, str_empty(dc) ? q.datacenter : dc);
	p->jw = json_of(r);
	jw_obj(p->jw);
	jw_key(p->jw, "Usage");
	jw_obj(p->jw);
	if (params_flag(&r->params, "global"))
		ask_catalogd(r, "Catalog.ListDatacenters", &dc_request_schema,
		    &q, got_datacenters);
	else
		ask_next(r);
}

static void
on_decision(struct request *r, const struct acl_authorized *a, void *arg)
{
	(void)arg;
	begin(r, a->decided.n > 0 && a->decided.item[0].allow);
}

void
ep_operator_usage(struct request *r)
{
	struct acl_authorize	 q = { 0 };
	struct acl_asked	*a;
	const char		*dc = params_get(&r->params, "dc");

	/* Operator.Usage cannot filter. */
	if (!r->apid->http.acl || !str_empty(params_get(&r->params, "filter")))
		begin(r, false);
	/* The token may be local to the other datacenter. */
	else if (!str_empty(dc) && !str_equal(dc, r->apid->agent.datacenter))
		begin(r, true);
	else {
		/* This spares other tokens a denial, which servers log. */
		a = VEC_ADD(&q.asked);
		str_set(&a->resource, "operator");
		str_set(&a->access, "read");
		rights_decide(r, &q, on_decision, NULL, NULL);
	}
}
