/*
 * /v1/disco/hints: the instances whose agents give the hint "down".
 */
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"

static void
on_hints(struct request *r, const uint8_t *body, size_t len)
{
	reply_rows(r, &indexed_health_checks_schema, body, len);
}

void
ep_disco_hints(struct request *r)
{
	struct service_request	q = { 0 };
	struct read_options	o;

	if (read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.service_name, params_get(&r->params, "service"));
	ask_catalogd(r, "Disco.Hints", &service_request_schema, &q, on_hints);
	schema_clear(&service_request_schema, &q);
	read_options_clear(&o);
}
