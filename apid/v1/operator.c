/*
 * /v1/operator/raft and /v1/operator/autopilot: the servers among themselves.
 */
#include "common/base/time64.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "apid/http/body.h"
#include "apid/http/json_errors.h"
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/types/downgrade.h"
#include "common/types/kv_session.h"

#define UNHEALTHY 429
#define GO_EPOCH 62135596800ll	/* seconds from year 1 to 1970 */

/* Replies with the daemon's answer as it is; a has room for it. */
static void
show(struct request *r, struct schema *s, const uint8_t *body, size_t len,
    void *a)
{
	struct jw	*jw;

	if (decoded(r, s, body, len, a) == -1)
		return;
	jw = json_of(r);
	schema_json_encode(s, a, jw);
	schema_clear(s, a);
	reply_json(r, jw);
}

/* ---- raft ---- */

static void
raft_servers(struct request *r, const uint8_t *body, size_t len)
{
	struct raft_configuration	 a;

	show(r, &raft_configuration_schema, body, len, &a);
}

void
ep_operator_raft_configuration(struct request *r)
{
	ask_dc(r, "Operator.RaftGetConfiguration", raft_servers);
}

void
ep_operator_raft_peer(struct request *r)
{
	const char			*id = params_get(&r->params, "id");
	const char			*addr = params_get(&r->params, "address");
	struct raft_server_request	 q = { 0 };

	if (id == NULL && addr == NULL) {
		reply_text(r, 400, "Bad request: Must specify either ?id with "
		    "the server's ID or ?address with IP:port of peer to "
		    "remove");
		return;
	}
	if (id != NULL && addr != NULL) {
		reply_text(r, 400, "Bad request: Must specify only one of ?id "
		    "or ?address");
		return;
	}
	FILL_WRITE(&q, r);
	str_set(&q.id, id);
	str_set(&q.address, addr);
	ask_catalogd(r, id != NULL ? "Operator.RaftRemovePeerByID" :
	    "Operator.RaftRemovePeerByAddress", &raft_server_request_schema,
	    &q, done_empty);
	schema_clear(&raft_server_request_schema, &q);
}

static void
transferred(struct request *r, const uint8_t *body, size_t len)
{
	struct transfer_answer	 a;

	show(r, &transfer_answer_schema, body, len, &a);
}

/* To the server with that id or address; with neither, to the most current. */
void
ep_operator_transfer(struct request *r)
{
	struct raft_server_request	q = { 0 };

	FILL_WRITE(&q, r);
	str_set(&q.id, params_get(&r->params, "id"));
	str_set(&q.address, params_get(&r->params, "address"));
	ask_catalogd(r, "Operator.TransferLeader", &raft_server_request_schema,
	    &q, transferred);
	schema_clear(&raft_server_request_schema, &q);
}

static void
recovery(struct request *r, const uint8_t *body, size_t len)
{
	struct raft_recover_answer	 a;

	show(r, &raft_recover_answer_schema, body, len, &a);
}

/* Recovery of this server alone: the call is not passed on to others. */
void
ep_disco_recover(struct request *r)
{
	struct raft_recover_request	q = { 0 };

	if (r->apid->agent.follower) {
		reply_text(r, 500, "this server follows Consul's Raft, and has "
		    "no quorum of its own to recover");
		return;
	}
	if (!r->apid->agent.server) {
		reply_text(r, 500, "recovery must run against a server node");
		return;
	}
	q.datacenter = r->apid->agent.datacenter;
	q.doit = r->method == M_PUT;
	ask_catalogd(r, "Agent.RaftRecover", &raft_recover_request_schema, &q,
	    recovery);
}

static void
on_plan(struct request *r, const uint8_t *body, size_t len)
{
	struct downgrade_plan	 a;

	show(r, &downgrade_plan_schema, body, len, &a);
}

void
ep_disco_downgrade(struct request *r)
{
	struct downgrade_request	q = { .cancel = r->method == M_DELETE };

	FILL_WRITE(&q, r);
	if (!q.cancel)
		str_set(&q.to, params_get(&r->params, "to"));
	ask_catalogd(r, r->method == M_GET ? "Disco.DowngradePlan" :
	    "Disco.Downgrade", &downgrade_request_schema, &q, on_plan);
	schema_clear(&downgrade_request_schema, &q);
}

/* ---- autopilot ---- */

static void
autopilot_shown(struct request *r, const uint8_t *body, size_t len)
{
	struct autopilot_config	 a;

	show(r, &autopilot_config_schema, body, len, &a);
}

static void
autopilot_set(struct request *r, const uint8_t *body, size_t len)
{
	struct rbuf	rb;

	rb_init(&rb, body, len);
	reply_bool(r, mp_get_bool(&rb));
}

static bool
is_omitted(const struct json *object, const char *key)
{
	for (const struct json *k = object->child; k != NULL; k = k->next)
		if (strcasecmp(k->key, key) == 0 && k->type != JSON_NULL)
			return false;
	return true;
}

/* These are the defaults of the API, whatever the agent's configuration has. */
static void
fill_defaults(struct autopilot_config *c, const struct json *given)
{
	if (is_omitted(given, "CleanupDeadServers"))
		c->cleanup_dead_servers = true;
	if (is_omitted(given, "LastContactThreshold"))
		c->last_contact_threshold = 200 * NS_PER_MS;
	if (is_omitted(given, "MaxTrailingLogs"))
		c->max_trailing_logs = 250;
	if (is_omitted(given, "ServerStabilizationTime"))
		c->server_stabilization_time = 10 * NS_PER_S;
}

/* -1: replied. */
static int
read_config(struct request *r, struct autopilot_config *c)
{
	static const char	 what[] =
	    "Bad request: Error parsing autopilot config";
	const struct json	*at;
	struct json		*tree;
	char			 err[512];
	int			 rc = 0;

	tree = syntax_parse((const char *)r->body.p, r->body.len, err,
	    sizeof(err));
	if (tree == NULL) {
		reply_text(r, 400, "%s: %s", what, err);
		return -1;
	}
	memset(c, 0, sizeof(*c));
	if (tree->type != JSON_NULL &&
	    (not_object(&autopilot_config_schema, tree, err, sizeof(err)) ||
	    schema_json_decode(&autopilot_config_schema, tree, SJ_STRICT |
	    SJ_FOLD | SJ_DURNUM, c, err, sizeof(err), &at) == -1)) {
		reply_text(r, 400, "%s: %s", what, err);
		rc = -1;
	} else
		fill_defaults(c, tree);
	json_free(tree);
	return rc;
}

static int
read_cas(struct request *r, struct autopilot_request *q)
{
	const char	*s = params_get(&r->params, "cas");
	char		*end;

	if (s == NULL)
		return 0;
	errno = 0;
	q->config.modify_index = strtoull(s, &end, 10);
	if (*s < '0' || *s > '9' || *end != '\0' || errno != 0) {
		reply_text(r, 400, "Bad request: Error parsing cas value: "
		    "strconv.ParseUint: parsing \"%s\": %s", s,
		    errno == ERANGE ? "value out of range" : "invalid syntax");
		return -1;
	}
	q->cas = true;
	return 0;
}

void
ep_operator_autopilot(struct request *r)
{
	struct autopilot_request	q = { 0 };

	if (r->method == M_GET) {
		ask_dc(r, "Operator.AutopilotGetConfiguration",
		    autopilot_shown);
		return;
	}
	if (read_config(r, &q.config) == -1)
		return;
	if (read_cas(r, &q) == 0) {
		FILL_WRITE(&q, r);
		ask_catalogd(r, "Operator.AutopilotSetConfiguration",
		    &autopilot_request_schema, &q, autopilot_set);
	}
	schema_clear(&autopilot_request_schema, &q);
}

/* ---- health ---- */

static void
put_text(struct jw *jw, const char *key, const char *val)
{
	jw_key(jw, key);
	jw_str(jw, str_or(val, ""));
}

/* Both answers about servers have these, the status under another name. */
static void
put_server(struct jw *jw, const struct healthy_server *s, const char *status_key)
{
	static const char *const	 status[] = { "none", "alive",
	    "leaving", "left", "failed" };
	char				 text[40];
	struct tm			 tm;
	time_t				 t;

	put_text(jw, "ID", s->id);
	put_text(jw, "Name", s->name);
	put_text(jw, "Address", s->address);
	put_text(jw, status_key, s->serf_status < NELEM(status) ?
	    status[s->serf_status] : "none");
	put_text(jw, "Version", s->version);
	jw_key(jw, "Leader");
	jw_bool(jw, s->leader);
	put_text(jw, "LastContact", dur_format(s->last_contact, text,
	    sizeof(text)));
	jw_key(jw, "LastTerm");
	jw_uint(jw, s->last_term);
	jw_key(jw, "LastIndex");
	jw_uint(jw, s->last_index);
	jw_key(jw, "Healthy");
	jw_bool(jw, s->healthy);
	jw_key(jw, "Voter");
	jw_bool(jw, s->voter);
	t = (time_t)(s->stable_since.sec - GO_EPOCH);
	if (gmtime_r(&t, &tm) == NULL ||
	    strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &tm) == 0)
		text[0] = '\0';
	put_text(jw, "StableSince", text);
}

static void
health_shown(struct request *r, const uint8_t *body, size_t len)
{
	struct server_health	 h;
	struct jw		*jw;
	const char		*text;
	size_t			 i;
	bool			 healthy;

	if (decoded(r, &server_health_schema, body, len, &h) == -1)
		return;
	healthy = h.healthy;
	jw = json_of(r);
	jw_obj(jw);
	jw_key(jw, "Healthy");
	jw_bool(jw, h.healthy);
	jw_key(jw, "FailureTolerance");
	jw_int(jw, h.tolerance);
	jw_key(jw, "Servers");
	jw_arr(jw);
	for (i = 0; i < h.servers.n; i++) {
		jw_obj(jw);
		put_server(jw, &h.servers.item[i], "SerfStatus");
		jw_end_obj(jw);
	}
	jw_end_arr(jw);
	jw_end_obj(jw);
	schema_clear(&server_health_schema, &h);
	if (healthy) {
		reply_json(r, jw);
		return;
	}
	/* Sent as text/plain, like Consul's, which sets the type too late. */
	text = jw_text(jw, &len);
	reply_text(r, UNHEALTHY, "%.*s", (int)len, text);
	jw_free(jw);
}

void
ep_operator_health(struct request *r)
{
	ask_dc(r, "Operator.ServerHealth", health_shown);
}

/* ---- the same as later versions of Consul say it ---- */

static void
put_ids(struct jw *jw, const char *key, const struct server_health *h,
    bool replicas)
{
	size_t	i;

	jw_key(jw, key);
	jw_arr(jw);
	for (i = 0; i < h->servers.n; i++)
		if (replicas ? h->servers.item[i].read_replica :
		    h->servers.item[i].voter)
			jw_str(jw, str_or(h->servers.item[i].id, ""));
	jw_end_arr(jw);
}

static void
put_state(struct jw *jw, const struct healthy_server *s)
{
	jw_key(jw, str_or(s->id, ""));
	jw_obj(jw);
	put_server(jw, s, "NodeStatus");
	put_text(jw, "Status", s->leader ? "leader" :
	    s->voter ? "voter" : "non-voter");
	put_text(jw, "NodeType", s->read_replica ? "read-replica" : "voter");
	jw_key(jw, "ReadReplica");
	jw_bool(jw, s->read_replica);
	jw_key(jw, "Meta");
	jw_obj(jw);
	jw_end_obj(jw);
	jw_end_obj(jw);
}

static void
state_shown(struct request *r, const uint8_t *body, size_t len)
{
	struct server_health	 h;
	struct jw		*jw;
	const char		*leader = "";
	size_t			 i;

	if (decoded(r, &server_health_schema, body, len, &h) == -1)
		return;
	jw = json_of(r);
	jw_obj(jw);
	jw_key(jw, "Healthy");
	jw_bool(jw, h.healthy);
	jw_key(jw, "FailureTolerance");
	jw_int(jw, h.tolerance);
	jw_key(jw, "OptimisticFailureTolerance");
	jw_int(jw, h.tolerance);
	jw_key(jw, "Servers");
	jw_obj(jw);
	for (i = 0; i < h.servers.n; i++) {
		put_state(jw, &h.servers.item[i]);
		if (h.servers.item[i].leader)
			leader = str_or(h.servers.item[i].id, "");
	}
	jw_end_obj(jw);
	put_text(jw, "Leader", leader);
	put_ids(jw, "Voters", &h, false);
	put_ids(jw, "ReadReplicas", &h, true);
	jw_end_obj(jw);
	schema_clear(&server_health_schema, &h);
	reply_json(r, jw);
}

void
ep_operator_state(struct request *r)
{
	ask_dc(r, "Operator.ServerHealth", state_shown);
}
