/*
 * Endpoints for features that disco does not have: mesh gateways, peering and
 * federation.  Clients probe them, so the answer is not 404 but that of a
 * Consul server where the feature is off or unused.
 */
#include <string.h>

#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/types/errors.h"

/* Without ACLs, the status is that of Consul 1.8 without enable_debug. */
void
ep_profiles(struct request *r)
{
	reply_text(r, r->apid->http.acl ? 404 : 401,
	    "disco does not provide Go profiles (pprof)");
}

/*
 * Reads a list that is always empty, for its index headers and to block.  The
 * request's filter is not sent, because it is meant for other rows.
 */
static void
ask_empty(struct request *r, answered_fn *fn)
{
	struct service_request	q = { 0 };
	struct read_options	o;

	if (read_options(r, &o) == -1)
		return;
	o.filter = NULL;
	FILL_OPTIONS(&q, &o);
	str_set(&q.service_name, "consul");
	ask_catalogd(r, "Catalog.GatewayServices", &service_request_schema, &q,
	    fn);
	schema_clear(&service_request_schema, &q);
	read_options_clear(&o);
}

static void
no_list(struct request *r, const uint8_t *body, size_t len)
{
	struct jw	*jw;

	meta_headers(r, body, len, false);
	jw = json_of(r);
	jw_arr(jw);
	jw_end_arr(jw);
	reply_json(r, jw);
}

void
ep_none(struct request *r)
{
	ask_empty(r, no_list);
}

/* Only Consul's web UI uses this summary. */
void
ep_ui_gateway_services(struct request *r)
{
	if (require_name(r, "gateway name"))
		ask_empty(r, no_list);
}

/* Lists mesh gateways, as a map by datacenter: none. */
static void
no_gateways_by_dc(struct request *r, const uint8_t *body, size_t len)
{
	struct jw	*jw;

	meta_headers(r, body, len, false);
	jw = json_of(r);
	jw_obj(jw);
	jw_end_obj(jw);
	reply_json(r, jw);
}

static void
no_state(struct request *r, const uint8_t *body, size_t len)
{
	meta_headers(r, body, len, false);
	reply_empty(r, 404);
}

void
ep_federation_states(struct request *r)
{
	ask_dc(r, "FederationState.List", no_list);
}

void
ep_federation_gateways(struct request *r)
{
	ask_empty(r, no_gateways_by_dc);
}

void
ep_federation_state(struct request *r)
{
	if (*r->tail == '\0')
		reply_text(r, 400, "Bad request: Missing datacenter name");
	else
		ask_dc(r, "FederationState.List", no_state);
}
