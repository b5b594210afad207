/*
 * /v1/agent and /v1/disco: this node's services and checks, and the agent
 * itself.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/body.h"
#include "apid/http/peer.h"
#include "apid/http/reply.h"
#include "apid/rpc/authz.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/rpc/survey.h"
#include "apid/v1/agent_register_keys.h"
#include "apid/v1/handlers.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/filter/filter.h"
#include "common/privsep/condition.h"
#include "common/privsep/method.h"
#include "common/types/agent.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"
#include "common/types/phase.h"

/* ---- leaving, reading the configuration ---- */

void
ep_agent_leave(struct request *r)
{
	ask_discod(r, "Parent.Leave", done_empty);
}

static void
add_keys_header(struct request *r, const char *name, const char *prefix,
    const struct strs *keys)
{
	struct wbuf	 b;
	char		*text;

	if (keys->n == 0)
		return;
	wb_init(&b, 0);
	for (size_t i = 0; i < keys->n; i++)
		wb_printf(&b, "%s%s", i > 0 ? ", " : prefix, keys->item[i]);
	text = wb_detach_str(&b);
	add_header(r, name, "%s", text);
	free(text);
}

static void
reloaded(struct request *r, const uint8_t *body, size_t len)
{
	struct reload_result	 result;

	decoded_or_zero(&reload_result_schema, body, len, &result);
	add_keys_header(r, "X-Disco-Warning", "a reload cannot change these "
	    "keys, so restart the agent to apply them: ", &result.need_restart);
	add_keys_header(r, "X-Disco-Not-Applied", "", &result.stricter);
	schema_clear(&reload_result_schema, &result);
	reply_empty(r, 200);
}

static void
reload_as(struct request *r, const char *accessor)
{
	struct reload_request	q = { 0 };

	if (str_empty(accessor))
		str_set(&q.by, r->asker.user);
	else
		xasprintf(&q.by, "token %s", accessor);
	ask_discod_with(r, "Parent.Reload", &reload_request_schema, &q,
	    reloaded);
	free(q.by);
}

void
ep_agent_reload(struct request *r)
{
	if (r->asker.user == NULL && r->asker.token != NULL)
		rights_identify(r, reload_as);
	else
		reload_as(r, NULL);
}

static void
status_table(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &parent_status_schema, body, len);
}

void
ep_disco_status(struct request *r)
{
	ask_discod(r, "Parent.Status", status_table);
}

static void
reply_conditions(struct request *r, const struct condition_report *report)
{
	struct jw	*jw = json_of(r);

	schema_json_encode(&condition_report_schema, report, jw);
	reply_json(r, jw);
}

static void
report_free(void *report)
{
	schema_clear(&condition_report_schema, report);
	free(report);
}

static bool
is_allowed(const struct acl_authorized *a, size_t i)
{
	return i < a->decided.n && a->decided.item[i].allow;
}

/* a is NULL without ACLs.  Each server hides the details of its own report. */
static void
show_conditions(struct request *r, const struct acl_authorized *a, void *own)
{
	if (a != NULL && !is_allowed(a, 2))
		condition_report_hide_output(own);
	if (a != NULL)
		condition_report_hide(own, is_allowed(a, 0), is_allowed(a, 1));
	if (params_flag(&r->params, "cluster"))
		survey_servers(r, own, reply_conditions);
	else
		reply_conditions(r, own);
}

static void
on_conditions(struct request *r, const uint8_t *body, size_t len)
{
	struct condition_report	*own = xcalloc(1, sizeof(*own));

	if (decoded(r, &condition_report_schema, body, len, own) == -1)
		free(own);
	else if (r->apid->agent.use_acl && !r->asker.admin)
		rights_read_catalog(r, show_conditions, own, report_free);
	else {
		show_conditions(r, NULL, own);
		report_free(own);
	}
}

void
ep_disco_conditions(struct request *r)
{
	/* The agent's user needs no token for this one request. */
	if (r->apid->http.acl && r->asker.token == NULL &&
	    client_is_own_user(r))
		r->asker.admin = true;
	ask_discod(r, "Parent.Conditions", on_conditions);
}

static bool
number_given(const struct request *r, const char *key, uint64_t *n)
{
	const char	*text = params_get(&r->params, key);
	char		*end;

	if (text == NULL || *text < '0' || *text > '9')
		return false;
	*n = strtoull(text, &end, 10);
	return *end == '\0';
}

/* ?every=N has dnsd log one query of N; 0: none. */
void
ep_disco_dns_log(struct request *r)
{
	struct dns_log_request	 q = { 0 };

	if (!number_given(r, "every", &q.every)) {
		reply_text(r, 400, "Missing or invalid ?every=: use N to log "
		    "one in N queries, or 0 to turn the query log off");
		return;
	}
	ask_discod_with(r, "Parent.DNSLog", &dns_log_request_schema, &q,
	    done_empty);
}

static void
on_phase(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &phase_status_schema, body, len);
}

/* discod has confirmed that this node is a server that can change phases. */
static void
change_phase(struct request *r, const uint8_t *body, size_t len)
{
	struct phase_set	q = { 0 };

	(void)body;
	(void)len;
	(void)number_given(r, "order", &q.order);
	q.datacenter = xstrdup(r->apid->agent.datacenter);
	q.node = xstrdup(r->apid->agent.node_name);
	q.rekey = !params_flag(&r->params, "keep-keys");
	q.token = xstrdup(token_of(r));
	q.cause.by = xstrdup(r->asker.user);
	ask_catalogd(r, "Disco.SetPhase", &phase_set_schema, &q, done_empty);
	schema_clear(&phase_set_schema, &q);
}

void
ep_disco_secure(struct request *r)
{
	struct dc_request	q = { .datacenter = r->apid->agent.datacenter };
	uint64_t		order;

	if (r->method == M_GET)
		ask_catalogd(r, "Disco.Phase", &dc_request_schema, &q,
		    on_phase);
	else if (number_given(r, "order", &order))
		ask_discod(r, "Parent.Secure", change_phase);
	else
		reply_text(r, 400, "Missing or invalid ?order=");
}

/* ---- services and checks of this agent ---- */

static void
services_map(struct request *r, const uint8_t *body, size_t len)
{
	struct agent_services	 s;
	struct filter_cuts	 cuts;
	struct jw		*jw;
	size_t			 i;

	if (decoded(r, &agent_services_schema, body, len, &s) == -1 ||
	    filtered_rows(r, &agent_service_schema, &agent_services_schema, &s,
	    &cuts) == -1)
		return;
	jw = json_of(r);
	jw_obj(jw);
	for (i = 0; i < s.services.n; i++) {
		jw_key(jw, s.services.item[i].key);
		schema_json_encode(&agent_service_schema,
		    &s.services.item[i].val, jw);
	}
	jw_end_obj(jw);
	filter_restore(&cuts);
	schema_clear(&agent_services_schema, &s);
	reply_json(r, jw);
}

static void
ask_for_list(struct request *r, const char *method, answered_fn *fn)
{
	const char			*filter = params_get(&r->params, "filter");
	struct agent_list_request	 q = { (char *)(uintptr_t)filter };

	ask_catalogd(r, method, &agent_list_request_schema, &q, fn);
}

void
ep_agent_services(struct request *r)
{
	ask_for_list(r, "Agent.Services", services_map);
}

static void
one_service(struct request *r, const uint8_t *body, size_t len)
{
	struct agent_service	 s;
	struct jw		*jw;

	if (decoded(r, &agent_service_schema, body, len, &s) == -1)
		return;
	add_header(r, "X-Consul-Contenthash", "%s", str_or(s.content_hash, ""));
	jw = json_of(r);
	schema_json_encode(&agent_service_schema, &s, jw);
	schema_clear(&agent_service_schema, &s);
	reply_json(r, jw);
}

/* Calls a method that takes nothing but an id, which ends the path. */
static void
ask_by_id(struct request *r, const char *method, answered_fn *fn)
{
	struct agent_id	q = { 0 };

	str_set(&q.id, r->tail);
	ask_catalogd(r, method, &agent_id_schema, &q, fn);
	schema_clear(&agent_id_schema, &q);
}

/* With ?hash= the answer comes when the service has another hash. */
void
ep_agent_service(struct request *r)
{
	struct read_options	 o;
	struct agent_id		 q = { 0 };
	int64_t			 most = r->apid->http.max_query_time;

	if (read_options_local(r, &o) == -1)
		return;
	str_set(&q.id, r->tail);
	str_set(&q.hash, params_get(&r->params, "hash"));
	q.exposed = params_flag(&r->params, "exposed");
	str_set(&q.default_metrics, params_get(&r->params, "default-metrics"));
	q.wait = o.wait_ns > 0 ? o.wait_ns : AGENT_WAIT_NS;
	if (most > 0 && q.wait > most)
		q.wait = most;
	ask_catalogd(r, "Agent.Service", &agent_id_schema, &q, one_service);
	schema_clear(&agent_id_schema, &q);
	read_options_clear(&o);
}

static void
checks_map(struct request *r, const uint8_t *body, size_t len)
{
	struct agent_checks	 c;
	struct filter_cuts	 cuts;
	struct jw		*jw;
	size_t			 i;

	if (decoded(r, &agent_checks_schema, body, len, &c) == -1 ||
	    filtered_rows(r, &health_check_schema, &agent_checks_schema, &c,
	    &cuts) == -1)
		return;
	jw = json_of(r);
	jw_obj(jw);
	for (i = 0; i < c.checks.n; i++) {
		jw_key(jw, c.checks.item[i].key);
		schema_json_encode(&health_check_schema, &c.checks.item[i].val,
		    jw);
	}
	jw_end_obj(jw);
	filter_restore(&cuts);
	schema_clear(&agent_checks_schema, &c);
	reply_json(r, jw);
}

void
ep_agent_checks(struct request *r)
{
	ask_for_list(r, "Agent.Checks", checks_map);
}

static void
reply_unknown_field(struct request *r, const char *key)
{
	reply_text(r, 400, "Request decode failed: json: unknown field \"%s\"",
	    key);
}

/*
 * The agent sends a registration to the servers with the definition's token, or
 * with the default token.  An administrator's request is therefore authorized
 * with that token, or it would succeed here and never reach the catalog.
 */
static void
use_registration_token(struct request *r, const char *token)
{
	if (!r->asker.admin)
		return;
	r->asker.admin = false;
	if (!str_empty(token))
		r->asker.token = xstrdup(token);
	r->advice = ": even root needs a token that may write the service, or "
	    "the node for a node's check. On a server, \"discoctl acl "
	    "service-token\" prints a token for the service that you name. "
	    "Send that with the registration.";
}

/* Like body_tree(), and handles the keys of later versions. */
static struct json *
definition_tree(struct request *r)
{
	struct json	*tree = body_tree(r);

	if (tree != NULL)
		spelling_newer(tree);
	return tree;
}

void
ep_agent_register_service(struct request *r)
{
	struct agent_register	 q = { 0 };
	struct json		*tree;
	const char		*bad;

	if ((tree = definition_tree(r)) == NULL)
		return;
	if ((bad = spelling_service(tree)) != NULL) {
		reply_unknown_field(r, bad);
		json_free(tree);
		return;
	}
	if (tree_json(r, tree, &service_def_schema, SJ_STRICT | SJ_FOLD |
	    SJ_DURNUM, &q.service) == -1)
		return;
	q.replace_existing_checks = params_flag(&r->params,
	    "replace-existing-checks");
	use_registration_token(r, q.service.token);
	ask_catalogd(r, "Agent.RegisterService", &agent_register_schema, &q,
	    done_empty);
	schema_clear(&agent_register_schema, &q);
}

void
ep_agent_deregister_service(struct request *r)
{
	struct agent_id	q = {
		.release_ports = params_flag(&r->params, "release-ports")
	};

	if (*r->tail == '\0') {
		reply_text(r, 500, "ServiceID missing");
		return;
	}
	str_set(&q.id, r->tail);
	ask_catalogd(r, "Agent.DeregisterService", &agent_id_schema, &q,
	    done_empty);
	schema_clear(&agent_id_schema, &q);
}

void
ep_agent_register_check(struct request *r)
{
	struct check_def	 q;
	struct json		*tree;
	const char		*bad;

	if ((tree = definition_tree(r)) == NULL)
		return;
	if ((bad = spelling_check(tree)) != NULL) {
		reply_unknown_field(r, bad);
		json_free(tree);
		return;
	}
	if (tree_json(r, tree, &check_def_schema, SJ_STRICT | SJ_FOLD |
	    SJ_DURNUM, &q) == -1)
		return;
	use_registration_token(r, q.token);
	ask_catalogd(r, "Agent.RegisterCheck", &check_def_schema, &q,
	    done_empty);
	schema_clear(&check_def_schema, &q);
}

void
ep_agent_deregister_check(struct request *r)
{
	if (*r->tail == '\0')
		reply_text(r, 500, "CheckID missing");
	else
		ask_by_id(r, "Agent.DeregisterCheck", done_empty);
}

static void
update_check(struct request *r, const struct agent_update *q)
{
	ask_catalogd(r, "Agent.UpdateCheck", &agent_update_schema, q,
	    done_empty);
}

void
ep_agent_check_status(struct request *r)
{
	struct agent_update	q = { 0 };

	str_set(&q.id, r->tail);
	str_set(&q.status, r->route->arg);
	str_set(&q.output, params_get(&r->params, "note"));
	update_check(r, &q);
	schema_clear(&agent_update_schema, &q);
}

#define CHECK_UPDATE(F, T)						\
	F(T, STR, , status, "Status", 0, NULL)				\
	F(T, STR, , output, "Output", 0, NULL)
SCHEMA_DECLARE(check_update, CHECK_UPDATE)
SCHEMA_DEFINE(check_update, CHECK_UPDATE)

void
ep_agent_check_update(struct request *r)
{
	struct check_update	 body;
	struct agent_update	 q = { 0 };

	if (body_json(r, &check_update_schema, SJ_STRICT | SJ_FOLD,
	    &body) == -1)
		return;
	str_set(&q.id, r->tail);
	str_set(&q.status, body.status);
	str_set(&q.output, body.output);
	update_check(r, &q);
	schema_clear(&agent_update_schema, &q);
	schema_clear(&check_update_schema, &body);
}

/* ?enable= and ?reason=, and disco's own ?for=10m and ?restart; -1: replied. */
static int
maintenance_params(struct request *r, bool remote, struct agent_maintenance *q)
{
	const char	*enable = params_get(&r->params, "enable");
	const char	*lasts = params_get(&r->params, "for");
	const bool	 restart = params_flag(&r->params, "restart");

	if (enable == NULL) {
		reply_text(r, 400, "Missing value for enable");
		return -1;
	}
	/* An older agent refuses this value, but would ignore a parameter. */
	q->until_healthy = (remote || (restart && q->service_id != NULL)) &&
	    strcmp(enable, "until-healthy") == 0;
	if (!q->until_healthy && bool_parse(enable, &q->enable) == -1) {
		reply_text(r, 400, "Invalid value for enable: \"%s\"", enable);
		return -1;
	}
	if (!str_empty(lasts) && (dur_parse(lasts, &q->lasts) == -1 ||
	    q->lasts <= 0)) {
		reply_text(r, 400, "Invalid value for ?for: \"%s\"; use a "
		    "positive duration such as 30m", lasts);
		return -1;
	}
	str_set(&q->reason, restart ? RESTART_NOTES :
	    params_get(&r->params, "reason"));
	return 0;
}

void
ep_agent_maintenance(struct request *r)
{
	struct agent_maintenance	q = { 0 };

	if (maintenance_params(r, false, &q) == 0)
		ask_catalogd(r, "Agent.Maintenance", &agent_maintenance_schema,
		    &q, done_empty);
	schema_clear(&agent_maintenance_schema, &q);
}

void
ep_agent_service_maintenance(struct request *r)
{
	struct agent_maintenance	q = { 0 };

	if (*r->tail == '\0') {
		reply_text(r, 400, "Missing service ID");
		return;
	}
	str_set(&q.service_id, r->tail);
	if (maintenance_params(r, false, &q) == 0)
		ask_catalogd(r, "Agent.Maintenance", &agent_maintenance_schema,
		    &q, done_empty);
	schema_clear(&agent_maintenance_schema, &q);
}

void
ep_disco_maintenance(struct request *r)
{
	const char		*service = params_get(&r->params, "service");
	struct maintenance_call	 q = { 0 };

	/* An empty variable in a script must not drain the whole node. */
	if (*r->tail == '\0' || (service != NULL && *service == '\0')) {
		reply_text(r, 400, "Missing %s", *r->tail == '\0' ?
		    "node name" : "service ID");
		return;
	}
	FILL_WRITE(&q, r);
	str_set(&q.node, r->tail);
	str_set(&q.change.service_id, service);
	str_set(&q.cause.by, r->asker.user);
	if (maintenance_params(r, true, &q.change) == 0)
		ask_catalogd(r, "Disco.Maintenance", &maintenance_call_schema,
		    &q, done_empty);
	schema_clear(&maintenance_call_schema, &q);
}
