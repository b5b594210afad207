/*
 * /v1/disco/checks: this node's checks as their owner sees them.
 * /v1/disco/unsynced (or untold): registrations that the servers have not
 * accepted, with the reason.
 * /v1/disco/degraded (or alone): the agent's view while there is no leader.
 * /v1/disco/services: where this agent's services are defined.
 * /v1/disco/sidecars: the status of this node's sidecars.
 * /v1/disco/sidecar-report: where a sidecar outside proxyd sends its status.
 * /v1/disco/dns/explain: what dnsd makes of a name.
 */
#include "apid/http/body.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/types/agent.h"
#include "common/types/sidecar.h"

static void
check_list(struct request *r, const uint8_t *body, size_t len)
{
	reply_rows(r, &agent_check_runs_schema, body, len);
}

/* All of them, or the one whose id is the rest of the path. */
void
ep_disco_checks(struct request *r)
{
	struct agent_id	 q = { 0 };

	str_set(&q.id, r->tail);
	ask_catalogd(r, "Agent.CheckRuns", &agent_id_schema, &q, check_list);
	schema_clear(&agent_id_schema, &q);
}

static void
untold_list(struct request *r, const uint8_t *body, size_t len)
{
	reply_rows(r, &agent_all_untold_schema, body, len);
}

static void
alone_all(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &agent_alone_schema, body, len);
}

void
ep_disco_alone(struct request *r)
{
	struct empty	none = { 0 };

	ask_catalogd(r, "Agent.Alone", &empty_schema, &none, alone_all);
}

void
ep_disco_untold(struct request *r)
{
	struct empty	none = { 0 };

	ask_catalogd(r, "Agent.Untold", &empty_schema, &none, untold_list);
}

static void
origin_list(struct request *r, const uint8_t *body, size_t len)
{
	reply_rows(r, &agent_origins_schema, body, len);
}

void
ep_disco_services(struct request *r)
{
	struct empty	none = { 0 };

	ask_catalogd(r, "Agent.Origins", &empty_schema, &none, origin_list);
}

static void
sidecar_list(struct request *r, const uint8_t *body, size_t len)
{
	reply_rows(r, &proxy_status_schema, body, len);
}

void
ep_disco_sidecars(struct request *r)
{
	const struct sidecars_request q = {
		.all = params_flag(&r->params, "all")
	};

	ask_catalogd(r, "Agent.Sidecars", &sidecars_request_schema, &q,
	    sidecar_list);
}

/* A newer sidecar may send more fields, so unknown ones are ignored. */
void
ep_disco_sidecar_report(struct request *r)
{
	struct sidecar_status status;

	if (body_json(r, &sidecar_status_schema, 0, &status) == -1)
		return;
	ask_catalogd(r, "Agent.ReportSidecar", &sidecar_status_schema, &status,
	    done_empty);
	schema_clear(&sidecar_status_schema, &status);
}

static void
on_dns_verdict(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &dns_verdict_schema, body, len);
}

void
ep_disco_dns_explain(struct request *r)
{
	struct dns_name_request	q = { 0 };

	str_set(&q.name, params_get(&r->params, "name"));
	str_set(&q.service, params_get(&r->params, "service"));
	str_set(&q.node, params_get(&r->params, "node"));
	ask_catalogd(r, "Agent.DNSName", &dns_name_request_schema, &q,
	    on_dns_verdict);
	schema_clear(&dns_name_request_schema, &q);
}
