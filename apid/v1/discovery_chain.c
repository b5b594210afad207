/*
 * /v1/discovery-chain: how the mesh finds the instances of a service.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/body.h"
#include "apid/http/reply.h"
#include "apid/rpc/agent_cache.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/response/consul_version.h"
#include "common/types/chain.h"

static void
on_chain(struct request *r, const uint8_t *body, size_t len)
{
	struct chain_response	 a;
	struct jw		*jw;

	meta_headers(r, body, len, true);
	if (!consul_version_has(r->apid->agent.version, CONSUL_CHAIN_FORM) ||
	    schema_decode_all(&chain_response_schema, body, len, &a, NULL) ==
	    -1) {
		reply_struct(r, &chain_response_schema, body, len);
		return;
	}
	chain_modernize(&a.chain);
	jw = json_of(r);
	schema_json_encode(&chain_response_schema, &a, jw);
	schema_clear(&chain_response_schema, &a);
	reply_json(r, jw);
}

static bool
is_gateway_mode(const char *mode)
{
	return str_empty(mode) || strcmp(mode, "none") == 0 ||
	    strcmp(mode, "local") == 0 || strcmp(mode, "remote") == 0;
}

/* Returns -1 after replying. */
static int
read_overrides(struct request *r, struct chain_request *q)
{
	struct chain_overrides given;

	r->blame = "Bad request: Request decoding failed: ";
	if (body_json(r, &chain_overrides_schema, SJ_FOLD | SJ_DURNUM,
	    &given) == -1)
		return -1;
	/* The request takes over the strings. */
	q->gateway = given.gateway;
	q->protocol = given.protocol;
	q->timeout = given.timeout;
	if (is_gateway_mode(q->gateway.mode))
		return 0;
	reply_text(r, 400, "Invalid OverrideMeshGateway.Mode parameter");
	return -1;
}

void
ep_discovery_chain(struct request *r)
{
	struct chain_request	q = { 0 };
	struct read_options	o;

	if (*r->tail == '\0') {
		reply_text(r, 400, "Bad request: Missing chain name");
		return;
	}
	if (read_options(r, &o) == -1)
		return;
	o.filter = NULL;
	FILL_OPTIONS(&q, &o);
	str_set(&q.name, r->tail);
	str_set(&q.compile_dc, params_get(&r->params, "compile-dc"));
	q.catch_all = params_flag(&r->params, "catch-all");
	if (r->method == M_GET)
		str_set(&q.protocol,
		    params_get(&r->params, "override-protocol"));
	if (r->method == M_GET || read_overrides(r, &q) == 0)
		ASK_MAYBE_CACHED(r, "DiscoveryChain.Get", chain_request, &q, &o,
		    false, on_chain);
	schema_clear(&chain_request_schema, &q);
	read_options_clear(&o);
}
