/*
 * /v1/disco/virtual-addresses and virtual-calls: the virtual addresses of the
 * mesh's services, and which services have used them.
 */
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/types/virtual.h"

static void
on_addresses(struct request *r, const uint8_t *body, size_t len)
{
	meta_headers(r, body, len, true);
	reply_struct(r, &virtual_response_schema, body, len);
}

void
ep_disco_virtual(struct request *r)
{
	const char		*service = params_get(&r->params, "service");
	const char		*address = params_get(&r->params, "address");
	const char		*source = params_get(&r->params, "source");
	struct virtual_request	 q = { 0 };
	struct read_options	 o;

	if (!str_empty(service) + !str_empty(address) +
	    !str_empty(source) != 1) {
		reply_text(r, 400, "Specify exactly one of the parameters "
		    "service, address and source");
		return;
	}
	if (read_options(r, &o) == -1)
		return;
	o.filter = NULL;
	FILL_OPTIONS(&q, &o);
	str_set(&q.service, service);
	str_set(&q.address, address);
	str_set(&q.source, source);
	str_set(&q.caller, params_get(&r->params, "caller"));
	ask_catalogd(r, "Disco.VirtualAddresses", &virtual_request_schema, &q,
	    on_addresses);
	schema_clear(&virtual_request_schema, &q);
	read_options_clear(&o);
}

static void
on_calls(struct request *r, const uint8_t *body, size_t len)
{
	reply_rows(r, &virtual_calls_schema, body, len);
}

void
ep_disco_calls(struct request *r)
{
	struct virtual_request	q = { 0 };
	struct read_options	o;

	if (read_options(r, &o) == -1)
		return;
	o.filter = NULL;
	FILL_OPTIONS(&q, &o);
	str_set(&q.service, r->tail);
	ask_catalogd(r, "Disco.VirtualCalls", &virtual_request_schema, &q,
	    on_calls);
	schema_clear(&virtual_request_schema, &q);
	read_options_clear(&o);
}
