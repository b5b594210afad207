/*
 * Every method of the servers under default deny: without a token, with an
 * unknown one, and with an administrator's.  A method that is new, and needs
 * names to be judged by, has to be added to `requests`.
 */
#include <sys/socket.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/rights.h"
#include "catalogd/calls/link_calls.h"
#include "catalogd/server/core/call.h"
#include "catalogd/server/core/claims.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/pool/pool.h"
#include "catalogd/server/rpc/quota.h"
#include "catalogd/server/store/store_config.h"
#include "catalogd/server/store/store_use.h"
#include "common/codec/json.h"
#include "common/schema/walk.h"
#include "common/types/activity.h"
#include "common/types/agent.h"
#include "common/types/auto_config.h"
#include "common/types/chain.h"
#include "common/types/connect.h"
#include "common/types/config_entry.h"
#include "common/types/departure.h"
#include "common/types/downgrade.h"
#include "common/types/key_history.h"
#include "common/types/lease.h"
#include "common/types/maintenance.h"
#include "common/types/phase.h"
#include "common/types/shared.h"
#include "common/types/virtual.h"
#include "common/types/msg.h"
#include "common/types/kv_session.h"
#include "common/base/duration.h"
#include "common/base/util.h"

static const struct known {
	const char	*name;
	struct schema	*request;
} methods[METHODS] = {
#define BY_STORE(id, name, access, door, right, request, ...)		\
	[METHOD_##id] = { name, request },
#include "common/privsep/method.def"
};

/* It has a macro of the same name as method.def. */
#include "tests/unit/catalogd_world.h"

/* In the name of everything that nobody may see. */
#define HIDDEN	"unseen"

/* Of an agent, node1. */
#define CSR_OF_NODE1 "{\"CSR\":\"" \
	"-----BEGIN CERTIFICATE REQUEST-----\\n" \
	"MIIBWDCB/wIBADAlMSMwIQYDVQQDDBpub2RlMS5hZ250LmR1bW15LnRyLmNvbnN1\\n" \
	"bDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABN+aOlV5VRuLgFdBVZsmKnguBYgv\\n" \
	"A2LVUGYIxkAF3nuX8F0H8Xbu6+gQX7T+s6zA/AMaahn/UQxXX62pwGnjm5ygeDB2\\n" \
	"BgkqhkiG9w0BCQ4xaTBnMGUGA1UdEQReMFyGN3NwaWZmZTovL2R1bW15LnRydXN0\\n" \
	"ZG9tYWluL2FnZW50L2NsaWVudC9kYy9kYzEvaWQvbm9kZTGCCWxvY2FsaG9zdIcE\\n" \
	"fwAAAYcQAAAAAAAAAAAAAAAAAAAAATAKBggqhkjOPQQDAgNIADBFAiEAyfxkmRvC\\n" \
	"B19BiJbC7QlDlCq2G9uo8tEXPR7DQ9GBqbUCIEseB3St3Fyqp37rIPmOmtnhEJCM\\n" \
	"nRS0Foe/TGpvdiFr\\n" \
	"-----END CERTIFICATE REQUEST-----\\n" \
	"\"}"

/* Requests that name something; the others ask for all there is. */
static const struct { const char *method, *json; } requests[] = {
	{ "Catalog.Register", "{\"Node\":\"new\",\"Address\":\"1.1.1.1\","
	    "\"Service\":{\"Service\":\"new\"},"
	    "\"Check\":{\"Name\":\"c\",\"ServiceID\":\"new\"}}" },
	{ "Catalog.Deregister", "{\"Node\":\"new\"}" },
	{ "Catalog.ServiceNodes", "{\"ServiceName\":\"web-unseen\"}" },
	{ "Catalog.NodeServices", "{\"Node\":\"n-unseen\"}" },
	{ "Catalog.NodeServiceList", "{\"Node\":\"n-unseen\"}" },
	{ "Catalog.GatewayServices", "{\"ServiceName\":\"web-unseen\"}" },
	{ "Health.ServiceNodes", "{\"ServiceName\":\"web-unseen\"}" },
	{ "Health.ServiceChecks", "{\"ServiceName\":\"web-unseen\"}" },
	{ "Health.NodeChecks", "{\"Node\":\"n-unseen\"}" },
	{ "Health.ChecksInState", "{\"State\":\"any\"}" },
	{ "Internal.NodeInfo", "{\"Node\":\"n-unseen\"}" },
	{ "Internal.EventFire", "{\"Name\":\"e\"}" },
	{ "Coordinate.Update", "{\"Node\":\"n-unseen\"}" },
	{ "Coordinate.Node", "{\"Node\":\"n-unseen\"}" },
	{ "KVS.Apply", "{\"Op\":\"set\",\"DirEnt\":{\"Key\":\"new\"}}" },
	{ "KVS.ApplyTTL", "{\"Op\":\"set\",\"DirEnt\":{\"Key\":\"new\","
	    "\"TTL\":\"1h\"}}" },
	{ "Lease.Apply", "{\"Op\":\"register\",\"Lease\":{\"Name\":\"new\","
	    "\"ID\":\"new\",\"Address\":\"10.0.0.9\",\"TTL\":\"1h\"}}" },
	{ "Lease.Renew", "{\"Lease\":{\"Name\":\"new\",\"ID\":\"new\"}}" },
	{ "Shared.Apply", "{\"Op\":\"register\",\"Register\":{\"Service\":"
	    "{\"Name\":\"new\",\"Address\":\"10.0.0.9\"}}}" },
	{ "Shared.Renew", "{\"Op\":\"update\",\"ID\":\"service:s-unseen\","
	    "\"Status\":\"passing\"}" },
	{ "KVS.Get", "{\"Key\":\"k-unseen\"}" },
	{ "Disco.KeyAge", "{\"Key\":\"k-unseen\"}" },
	{ "Disco.KeyHistory", "{\"Key\":\"k-unseen\"}" },
	{ "Disco.KeyHistoryList", "{\"Key\":\"k-\"}" },
	{ "Disco.RollBackKey", "{\"Key\":\"k-unseen\",\"Version\":1}" },
	{ "Disco.KeyRollbackPlan", "{\"Key\":\"k-\"}" },
	{ "Disco.RollBackKeys", "{\"Key\":\"k-\",\"Version\":1}" },
	{ "Disco.PurgeKeyHistory", "{\"Key\":\"k-unseen\"}" },
	{ "Disco.SetKeyRetention", "{\"Remove\":true}" },
	{ "Session.Apply", "{\"Op\":\"create\",\"Session\":"
	    "{\"Node\":\"n-unseen\"}}" },
	{ "Session.Get", "{\"SessionID\":\"SESSION\"}" },
	{ "Session.NodeSessions", "{\"Node\":\"n-unseen\"}" },
	{ "Session.Renew", "{\"SessionID\":\"SESSION\"}" },
	{ "PreparedQuery.Apply", "{\"Op\":\"create\",\"Query\":"
	    "{\"Name\":\"new\",\"Service\":{\"Service\":\"x\"}}}" },
	{ "PreparedQuery.Get", "{\"QueryID\":\"QUERY\"}" },
	{ "PreparedQuery.Execute", "{\"QueryIDOrName\":\"q-unseen\"}" },
	{ "PreparedQuery.ExecuteRemote", "{\"Query\":{\"Service\":"
	    "{\"Service\":\"web-unseen\"}}}" },
	{ "PreparedQuery.Explain", "{\"QueryIDOrName\":\"q-unseen\"}" },
	{ "Operator.RaftRemovePeerByID", "{\"ID\":\"x\"}" },
	{ "Operator.RaftRemovePeerByAddress", "{\"Address\":\"x\"}" },
	{ "Intention.Match", "{\"Match\":{\"Type\":\"destination\","
	    "\"Entries\":[{\"Name\":\"web-unseen\"}]}}" },
	{ "Intention.Check", "{\"Check\":{\"DestinationName\":"
	    "\"web-unseen\",\"SourceType\":\"consul\"}}" },
	{ "Intention.Get", "{\"Exact\":{\"SourceName\":\"a-unseen\","
	    "\"DestinationName\":\"web-unseen\"}}" },
	{ "Intention.Apply", "{\"Op\":\"upsert\",\"Intention\":{\"Action\":"
	    "\"deny\",\"SourceName\":\"a\",\"DestinationName\":\"new\"}}" },
	{ "ConfigEntry.Get", "{\"Kind\":\"service-defaults\","
	    "\"Name\":\"web-unseen\"}" },
	{ "ConfigEntry.Apply", "{\"Kind\":\"service-defaults\","
	    "\"Entry\":{\"Name\":\"new\"}}" },
	{ "ConfigEntry.Delete", "{\"Kind\":\"service-defaults\","
	    "\"Entry\":{\"Name\":\"new\"}}" },
	{ "ConnectCA.Sign", CSR_OF_NODE1 },
	{ "AutoEncrypt.Sign", CSR_OF_NODE1 },
	{ "Disco.Departure", "{\"Node\":\"n-unseen\",\"Kind\":\"leave\"}" },
	{ "Disco.Maintenance", "{\"Node\":\"n-unseen\"}" },
	{ "Disco.Report", "{\"Node\":\"n-unseen\"}" },
	{ "Txn.Apply", "{\"Ops\":[{\"KV\":{\"Verb\":\"set\",\"DirEnt\":"
	    "{\"Key\":\"new\"}}}]}" },
	{ "Txn.Read", "{\"Ops\":[{\"KV\":{\"Verb\":\"get\",\"DirEnt\":"
	    "{\"Key\":\"k-unseen\"}}}]}" },
};

/* Judged in tests of their own, for they are about tokens themselves, or end the
 * server that is asked. */
static const char *const elsewhere[] = {
	"ACL.", "Agent.", "Operator.TransferLeader"
};

/* ---- a cluster that nobody may look into ---- */

#define ADMIN	"99999999-9999-4999-8999-999999999999"

static struct acl_link		 to_management = {
	.id = S(ACL_POLICY_MANAGEMENT) };
static struct acl_token		 admin = {
	.accessor = S("admin"), .secret = S(ADMIN),
	.policies = { &to_management, 1, true } };
static struct acl_policy	 management = {
	.id = S(ACL_POLICY_MANAGEMENT), .name = S("global-management"),
	.rules = S("acl = \"write\"") };

/* Tokens with one policy each.  The name is the secret and the policy's ID. */
#define HOLDER(who, text) {						\
	{ .accessor = S(who), .secret = S(who),				\
	  .policies = { &(struct acl_link){ .id = S(who) }, 1, true } },\
	{ .id = S(who), .name = S(who), .rules = S(text) } }
#define WRITES(what, name) what " \"" name "\" { policy = \"write\" } "
static struct {
	struct acl_token	token;
	struct acl_policy	policy;
} holders[] = {
	HOLDER("web", WRITES("service", "web")),
	HOLDER("ads", WRITES("service", "ads")),
	HOLDER("both", WRITES("service", "ads") WRITES("service", "web")),
	HOLDER("events", WRITES("event", "e")),
	HOLDER("n2", WRITES("node", "n2")),
	HOLDER("N3", WRITES("node", "N3")),
	HOLDER("deploy", WRITES("node_prefix", "n") WRITES("service", "web")),
	HOLDER("sessions", WRITES("session", "n-unseen")),
	HOLDER("locker", WRITES("session", "n-unseen") WRITES("key", "k")
	    WRITES("query", "named")),
	HOLDER("follower", WRITES("service", "web")
	    "session \"ext\" { policy = \"read\" }"),
	HOLDER("N3-sessions", WRITES("session", "N3")),
	HOLDER("node1", WRITES("node", "node1")),
	HOLDER("queries", WRITES("query_prefix", "")),
	HOLDER("keyring", "keyring = \"read\""),
	HOLDER("this-agent", WRITES("agent", "node1")),
	HOLDER("other-agents", WRITES("agent_prefix", "")
	    "agent \"node1\" { policy = \"deny\" }"),
	HOLDER("reader", "service_prefix \"\" { policy = \"read\" } "
	    "node \"n2\" { policy = \"read\" }"),
	HOLDER("most", WRITES("node_prefix", "") WRITES("service_prefix", "")
	    "node \"ext\" { policy = \"deny\" } "
	    "service \"pay\" { policy = \"deny\" }")
};

static const struct acl_token *
token_of(const char *secret, void *arg)
{
	size_t	i;

	(void)arg;
	for (i = 0; i < NELEM(holders); i++)
		if (strcmp(secret, holders[i].token.secret) == 0)
			return &holders[i].token;
	return strcmp(secret, ADMIN) == 0 ? &admin : NULL;
}

static const struct acl_role *
role_of(const char *id, void *arg)
{
	(void)id;
	(void)arg;
	return NULL;
}

static const struct acl_policy *
policy_of(const char *id, void *arg)
{
	size_t	i;

	(void)arg;
	for (i = 0; i < NELEM(holders); i++)
		if (strcmp(id, holders[i].policy.id) == 0)
			return &holders[i].policy;
	return strcmp(id, ACL_POLICY_MANAGEMENT) == 0 ? &management : NULL;
}

static uint64_t
never_changed(void *arg)
{
	(void)arg;
	return 0;
}

static int64_t
wall_ns(void *arg)
{
	(void)arg;
	return ev_wall_ns();
}

struct closed {
	struct world	 w;
	struct tokens	*tokens;
	struct rights	*rights;
	char		*session, *query;
};

static char *session_behavior;

static void
fill(struct closed *c)
{
	struct kvs_request	 kv = { .datacenter = DC, .op = S("set") };
	struct session_request	 se = { .datacenter = DC, .op = S("create") };
	struct query_request	 qu = { .datacenter = DC, .op = S("create") };
	struct agent_register	 shared = { .service = {
		.name = S("s-unseen"), .address = S("10.0.0.9"),
		.check = &(struct check_def){ .ttl = 3600 * NS_PER_S } } };
	struct world		*w = &c->w;

	put_node(w, "n-unseen", "10.0.0.1");
	ck_error(w, "Shared.Apply", &shared_request_schema,
	    &(struct shared_request){ .datacenter = DC,
	    .op = S(SHARED_REGISTER), .registration = &shared }, NULL);
	put_service(w, "n-unseen", "web-unseen", "web-unseen", "t-unseen");
	put_check(w, "n-unseen", "c-unseen", "web-unseen", "passing");
	kv.entry.key = S("k-unseen");
	ck_error(w, "KVS.Apply", &kvs_request_schema, &kv, NULL);
	se.session.node = S("n-unseen");
	se.session.behavior = session_behavior;
	c->session = ask_id(w, "Session.Apply", &session_request_schema, &se);
	qu.query.name = S("q-unseen");
	qu.query.service.service = S("web-unseen");
	c->query = ask_id(w, "PreparedQuery.Apply", &query_request_schema,
	    &qu);
}

static bool strict_isolation;

/* Fills a server that is open, and closes it. */
static void
closed_init(struct closed *c)
{
	struct rights_ops	 ops = { .token = token_of, .role = role_of,
				    .policy = policy_of,
				    .changed = never_changed,
				    .wall_ns = wall_ns };
	struct conf_acl		 conf = { .enabled = true };

	world_init(&c->w, "");
	c->w.conf.ca.enabled = c->w.conf.ca.for_agents = true;
	c->w.conf.history_retain = 3600 * NS_PER_S;
	c->w.conf.acl.strict = strict_isolation;
	world_start(&c->w);
	/* The tests count log entries, and creating the CA takes two. */
	while (store_ca_index(c->w.srv->store) == 0)
		world_run(&c->w, 10);
	fill(c);
	c->tokens = tokens_new("");
	c->rights = rights_new(c->w.ev, &ops, c->tokens);
	rights_configure(c->rights, &c->w.agent, &conf);
	server_set_rights(c->w.srv, c->rights);
}

static void
closed_clear(struct closed *c)
{
	server_set_rights(c->w.srv, NULL);
	world_clear(&c->w);
	rights_free(c->rights);
	tokens_free(c->tokens);
	free(c->session);
	free(c->query);
}

/* ---- asking ---- */

static bool
is_elsewhere(const char *method)
{
	size_t	i;

	for (i = 0; i < NELEM(elsewhere); i++)
		if (strncmp(method, elsewhere[i], strlen(elsewhere[i])) == 0)
			return true;
	return false;
}

/* The JSON of a request, with the ids of this run. */
static char *
request_text(const struct closed *c, const char *json, const char *token)
{
	const char	*at;
	char		*text, *out;

	xasprintf(&text, "{\"Datacenter\":\"dc1\",\"Token\":\"%s\"%s%s", token,
	    json[1] == '}' ? "" : ",", json + 1);
	if ((at = strstr(text, "SESSION")) == NULL &&
	    (at = strstr(text, "QUERY")) == NULL)
		return text;
	xasprintf(&out, "%.*s%s%s", (int)(at - text), text, *at == 'S' ?
	    c->session : c->query, at + (*at == 'S' ? 7 : 5));
	free(text);
	return out;
}

static void
begin_json(struct closed *c, const struct known *m, const char *token,
    const char *json, struct answer *a)
{
	char		*text, err[256] = "";
	struct json	*j;
	void		*req;

	if (m->request == NULL) {
		begin_bytes(&c->w, m->name, "\x80", 1, a);
		return;
	}
	text = request_text(c, json, token);
	j = json_parse(text, strlen(text), err, sizeof(err));
	ck_assert_msg(j != NULL, "%s: %s", m->name, err);
	req = xcalloc(1, m->request->size);
	ck_assert_msg(schema_json_decode(m->request, j, 0, req, err,
	    sizeof(err), NULL) == 0, "%s: %s", m->name, err);
	/* The API has no such field, so the decoder skips it. */
	if (json_get(j, "NodeToken") != NULL)
		str_set(&((struct register_request *)req)->cause.node_token,
		    json_get(j, "NodeToken")->str);
	begin(&c->w, m->name, m->request, req, a);
	schema_clear(m->request, req);
	free(req);
	json_free(j);
	free(text);
}

static void
ask_json(struct closed *c, const struct known *m, const char *token,
    const char *json, struct answer *a)
{
	begin_json(c, m, token, json, a);
	await(a);
}

static void
ask_as(struct closed *c, const struct known *m, const char *token,
    struct answer *a)
{
	const char	*json = "{}";
	size_t		 i;

	for (i = 0; i < NELEM(requests); i++)
		if (strcmp(requests[i].method, m->name) == 0)
			json = requests[i].json;
	ask_json(c, m, token, json, a);
}

static bool
shows(const struct answer *a, const char *what)
{
	return a->status == CALL_OK &&
	    memmem(a->body.p, a->body.len, what, strlen(what)) != NULL;
}

static const struct known *
next_method(size_t *i)
{
	const struct known	*m;

	while (*i < METHODS) {
		m = &methods[(*i)++];
		if (m->name != NULL && !is_elsewhere(m->name))
			return m;
	}
	return NULL;
}

START_TEST(nobody_sees_or_changes_anything)
{
	const struct known	*m;
	struct closed		 c;
	struct answer		 a;
	size_t			 i = 0;
	unsigned		 right;

	closed_init(&c);
	while ((m = next_method(&i)) != NULL) {
		right = method_find(m->name)->right;
		ask_as(&c, m, "", &a);
		/* A query's answer says of which service it would be. */
		ck_assert_msg(!shows(&a, strncmp(m->name, "PreparedQ", 9) == 0 ?
		    "n-" HIDDEN : HIDDEN), "%s shows it", m->name);
		/* A transaction is answered with what was refused of it. */
		if (strcmp(m->name, "Txn.Apply") == 0)
			ck_assert(shows(&a, "Permission denied"));
		else if (!(right & (METHOD_ANYBODY | METHOD_ROWS)))
			ck_assert_msg(strstr(str_or(a.error, "(answered)"),
			    "Permission denied") != NULL, "%s: %s", m->name,
			    str_or(a.error, "answered"));
		else
			ck_assert_msg(strstr(str_or(a.error, ""), "denied") ==
			    NULL, "%s: %s", m->name, str_or(a.error, ""));
		answer_clear(&a);
	}
	closed_clear(&c);
}
END_TEST

START_TEST(an_unknown_token_is_refused_by_all_that_judge)
{
	const struct known	*m;
	struct closed		 c;
	struct answer		 a;
	size_t			 i = 0;

	closed_init(&c);
	/* The leader is there by now.  Each call waits this long for its token. */
	c.w.srv->conf.rpc_hold_timeout = 200 * NS_PER_MS;
	while ((m = next_method(&i)) != NULL) {
		ask_as(&c, m, "11111111-1111-4111-8111-111111111111", &a);
		if (method_find(m->name)->right != METHOD_ANYBODY)
			ck_assert_msg(strcmp(str_or(a.error, ""),
			    "ACL not found") == 0, "%s: %s", m->name,
			    str_or(a.error, "answered"));
		answer_clear(&a);
	}
	closed_clear(&c);
}
END_TEST

START_TEST(an_administrator_sees_and_may_change_all)
{
	const struct known	*m;
	struct closed		 c;
	struct answer		 a;
	size_t			 i = 0, seen = 0;

	closed_init(&c);
	while ((m = next_method(&i)) != NULL) {
		ask_as(&c, m, ADMIN, &a);
		ck_assert_msg(strstr(str_or(a.error, ""), "denied") == NULL &&
		    strstr(str_or(a.error, ""), "ACL") == NULL, "%s: %s",
		    m->name, str_or(a.error, ""));
		seen += shows(&a, HIDDEN);
		ck_assert(strcmp(m->name, "Disco.History") != 0 ||
		    shows(&a, HIDDEN));
		answer_clear(&a);
	}
	/* Else the test above sees nothing because there is nothing. */
	ck_assert_uint_ge(seen, 20);
	closed_clear(&c);
}
END_TEST

/* ---- the rows that a write touches ---- */

/* In these requests, an apostrophe stands for a double quote. */
#define ID3		"33333333-3333-4333-8333-333333333333"
#define REG		METHOD_catalog_register
#define DEREG		METHOD_catalog_deregister
#define TXN(ops)	METHOD_txn_apply, "{'Ops':[" ops "]}"
#define OP_NODE(verb, f) "{'Node':{'Verb':'" verb "','Node':{" f "}}}"
#define OP_CHECK(verb, f) "{'Check':{'Verb':'" verb "','Check':{" f "}}}"
#define OP_SERVICE(verb, node, f)					\
	"{'Service':{'Verb':'" verb "','Node':'" node "','Service':{" f "}}}"
#define ON_EXT(f)	"{'Node':'ext','SkipNodeUpdate':true," f "}"
#define END_SESSION							\
	"{'Session':{'Verb':'delete','Session':{'ID':'SESSION'}}}"
#define DESTROY								\
	METHOD_session_apply, "{'Op':'destroy','Session':{'ID':'SESSION'}}"
#define FAILING_UP							\
	"'Node':'n2','CheckID':'up','ServiceID':'pay','Status':'critical'"
#define DENIED		"Permission denied"
#define ID_TAKEN	"which the token may not write"

struct write {
	const char	*token;
	int		 method;
	const char	*json;
	const char	*says;		/* part of the error or the response */
};

static const struct write scene[] = {
	{ ADMIN, REG, "{'Node':'ext','Address':'10.0.0.9','Service':"
	    "{'Service':'pay'},'Checks':[{'CheckID':'up','ServiceID':'pay'},"
	    "{'CheckID':'disk'}]}", NULL },
	{ ADMIN, REG, ON_EXT("'Service':{'Service':'web'}"), NULL },
	/* Without ACLs, "stale" stays, with its instance's first name. */
	{ ADMIN, REG, ON_EXT("'Service':{'ID':'moved','Service':'web'},"
	    "'Check':{'CheckID':'stale','ServiceID':'moved'}"), NULL },
	{ NULL, REG, ON_EXT("'Service':{'ID':'moved','Service':'pay'}"), NULL },
	{ ADMIN, REG, "{'Node':'n2','Address':'10.0.0.2','Service':"
	    "{'Service':'pay'},'Check':{'CheckID':'up','ServiceID':'pay'}}",
	    NULL },
	{ ADMIN, REG, "{'Node':'n3','Address':'10.0.0.3','ID':'" ID3 "'}",
	    NULL }
};

static const struct write unlogged[] = {
	{ "web", TXN(OP_SERVICE("delete", "ext", "'ID':'pay','Service':'web'")),
	    DENIED },
	{ "web", TXN(OP_SERVICE("set", "EXT", "'ID':'PAY','Service':'web'")),
	    DENIED },
	{ "web", TXN(OP_SERVICE("set", "ext", "'ID':'p','Service':'web','Port':1,"
	    "'Kind':'connect-proxy','Proxy':{'DestinationServiceName':'pay'}")),
	    DENIED },
	{ "web", TXN(OP_CHECK("set", "'Node':'ext','CheckID':'new',"
	    "'ServiceID':'pay','ServiceName':'web'")), DENIED },
	{ "web", TXN(OP_CHECK("delete", "'Node':'ext','Name':'disk',"
	    "'ServiceID':'web','ServiceName':'web'")), DENIED },
	{ "web", TXN(OP_SERVICE("set", "ext", "'ID':'w2','Service':'web'") ","
	    OP_CHECK("set", "'Node':'ext','CheckID':'UP','ServiceID':'w2',"
	    "'ServiceName':'web'")), DENIED },
	{ "web", REG, ON_EXT("'Check':{'Name':'SerfHealth','ServiceID':'web'}"),
	    DENIED },
	{ "web", TXN(OP_CHECK("set", "'Node':'ext','ServiceID':'web',"
	    "'CheckID':'_service_maintenance:pay'")), DENIED },
	{ "web", REG, ON_EXT("'Check':{'CheckID':'up','ServiceID':'web'}"),
	    DENIED },
	{ "web", REG, ON_EXT("'Check':{'Name':'disk','ServiceID':'web'}"),
	    DENIED },
	{ "web", DEREG, "{'Node':'ext','CheckID':'stale'}", DENIED },
	{ "n2", TXN(OP_NODE("delete", "'Node':'n2'") ","
	    OP_NODE("set", "'Node':'n2','Address':'10.0.0.2','ID':'" ID3 "'")),
	    ID_TAKEN },
	{ "n2", REG, "{'Node':'n2','Address':'10.0.0.2','ID':'" ID3 "'}",
	    ID_TAKEN },
	{ "N3", DEREG, "{'Node':'N3'}", DENIED },
	{ "N3-sessions", METHOD_session_apply,
	    "{'Op':'create','Session':{'Node':'N3'}}", DENIED },
	/* The deletion succeeds if the caller has guessed the entry's index. */
	{ "n2", TXN(OP_CHECK("set", FAILING_UP ",'Output':'new'") ","
	    OP_CHECK("delete-cas", FAILING_UP ",'ModifyIndex':999") ","
	    OP_CHECK("set", FAILING_UP)), DENIED },
	/* A node's report of a failure changes nothing else in the check. */
	{ "n2", TXN(OP_CHECK("set", FAILING_UP ",'Definition':"
	    "{'TCP':'10.0.0.2:1','Interval':'1s'}")), DENIED },
	{ "n2", REG, "{'Node':'n2','SkipNodeUpdate':true,'Check':{" FAILING_UP
	    ",'Definition':{'HTTP':'http://10.0.0.2/'}}}", DENIED },
	{ "n2", TXN(OP_CHECK("set", FAILING_UP ",'Notes':'new'")), DENIED },
	{ "most", DEREG, "{'Node':'EXT'}", DENIED },
	{ "most", REG, "{'Node':'n2','SkipNodeUpdate':true,'Service':"
	    "{'ID':'new','Service':'PAY'}}", DENIED },
	{ "", TXN(END_SESSION), DENIED },
	{ "", TXN(OP_SERVICE("delete", "ext", "'ID':'no','Service':'no'")),
	    DENIED },
	{ "", TXN("{}"), "no operation specified" },
	{ "", TXN("{'KV':{'Verb':'getx','DirEnt':{'Key':'a'}}}"),
	    "unknown KV verb" },
	{ "", TXN(OP_NODE("get", "'Node':'ext'")), "doesn't exist" },
	{ ADMIN, TXN(OP_NODE("get", "'Node':'ext'")), "10.0.0.9" },
	{ "", METHOD_txn_apply, "{}", "Results" },
	{ "", METHOD_kvs_apply, "{'Op':'get','DirEnt':{'Key':'a'}}",
	    "Invalid KVS operation 'get'" },
	{ "", METHOD_session_apply, "{'Op':'destroy','Session':{'ID':'x'}}",
	    "failed session lookup" },
	{ "", REG, ON_EXT("'NodeMeta':{'a':'b'}"), "\x80" }
};

static const struct write permitted[] = {
	/* What an agent sends with the token of a service, or of its node. */
	{ "web", REG, "{'Node':'ext','Address':'10.0.0.9','Service':"
	    "{'Service':'web'},'Check':{'CheckID':'w','ServiceID':'web'}}",
	    NULL },
	{ "web", REG, ON_EXT("'Check':{'CheckID':'w','ServiceID':'web',"
	    "'Status':'passing'}"), NULL },
	{ "web", DEREG, "{'Node':'ext','CheckID':'w'}", NULL },
	{ "n2", REG, "{'Node':'n2','Address':'10.0.0.22'}", NULL },
	{ "n2", DEREG, "{'Node':'n2','CheckID':'up'}", NULL },
	/* Later operations find the rows that earlier ones leave. */
	{ "deploy", TXN(OP_NODE("set", "'Node':'n4','Address':'10.0.0.4'") ","
	    OP_SERVICE("set", "n4", "'Service':'web'") ","
	    OP_CHECK("set", "'Node':'n4','Name':'c','ServiceID':'web'")), NULL },
	{ "deploy", TXN(OP_SERVICE("delete", "n2", "'Service':'pay'") ","
	    OP_SERVICE("set", "n2", "'ID':'pay','Service':'web'")), NULL },
	{ "deploy", REG, "{'Node':'n5','Address':'10.0.0.3','ID':'" ID3 "'}",
	    NULL },
	{ "sessions", TXN(END_SESSION), NULL }
};

/*
 * A write that has no text to look for must succeed, through the log.  One
 * whose token is NULL runs without ACLs.
 */
static void
ck_write(struct closed *c, const struct write *w)
{
	uint64_t		 before = store_applied(c->w.srv->store);
	char			*json = xstrdup(w->json), *p;
	struct txn_response	 out;
	struct answer		 a;

	while ((p = strchr(json, '\'')) != NULL)
		*p = '"';
	if (w->token == NULL)
		server_set_rights(c->w.srv, NULL);
	ask_json(c, &methods[w->method], str_or(w->token, ""), json, &a);
	if (w->token == NULL)
		server_set_rights(c->w.srv, c->rights);
	free(json);
	ck_assert_msg(w->says == NULL ? a.error == NULL : shows(&a, w->says) ||
	    strstr(str_or(a.error, ""), w->says) != NULL, "%s: %s", w->json,
	    str_or(a.error, "answered"));
	ck_assert_msg((store_applied(c->w.srv->store) > before) ==
	    (w->says == NULL), "%s: wrong length of the log", w->json);
	if (w->says != NULL || w->method != METHOD_txn_apply) {
		answer_clear(&a);
		return;
	}
	answer_decode(&a, &txn_response_schema, &out);
	ck_assert_msg(out.errors.n == 0, "%s: failed", w->json);
	schema_clear(&txn_response_schema, &out);
}

static void
ck_writes(const struct write *w, size_t n)
{
	struct closed	 c;
	size_t		 i;

	closed_init(&c);
	for (i = 0; i < NELEM(scene); i++)
		ck_write(&c, &scene[i]);
	for (i = 0; i < n; i++)
		ck_write(&c, &w[i]);
	closed_clear(&c);
}

START_TEST(only_permitted_writes_reach_the_log)
{
	ck_writes(unlogged, NELEM(unlogged));
}
END_TEST

START_TEST(permission_for_every_touched_row_is_enough)
{
	ck_writes(permitted, NELEM(permitted));
}
END_TEST

#define HOLDS_KEY	DENIED ": the session holds a key that the token may not"
#define LOCK(verb)							\
	METHOD_kvs_apply,						\
	"{'Op':'" verb "','DirEnt':{'Key':'k','Session':'SESSION'}}"

START_TEST(destroying_a_session_needs_permission_for_its_rows)
{
	static const struct write writes[] = {
		{ "locker", LOCK("lock"), NULL },
		{ "sessions", DESTROY, HOLDS_KEY },
		{ "sessions", TXN(END_SESSION), HOLDS_KEY },
		{ "sessions", TXN(END_SESSION ",{'KV':{'Verb':'get','DirEnt':"
		    "{'Key':'a'}}}"), HOLDS_KEY },
		{ "sessions", LOCK("unlock"), DENIED },
		{ "locker", LOCK("unlock"), NULL },
		{ "locker", METHOD_query_apply, "{'Op':'create','Query':{'Name':"
		    "'named','Session':'SESSION','Service':{'Service':'a'}}}",
		    NULL },
		{ "sessions", DESTROY, DENIED },
		{ "locker", LOCK("lock"), NULL },
		{ "locker", DESTROY, NULL }
	};
	static const struct write by_default[] = {
		{ "locker", LOCK("lock"), NULL },
		{ "sessions", DESTROY, NULL }
	};

	ck_writes(by_default, NELEM(by_default));
	strict_isolation = true;
	ck_writes(writes, NELEM(writes));
	strict_isolation = false;
}
END_TEST

START_TEST(deleting_keys_with_a_session_always_needs_permission)
{
	static const struct write writes[] = {
		{ "locker", LOCK("lock"), NULL },
		{ "sessions", DESTROY, HOLDS_KEY },
		{ "sessions", TXN(END_SESSION), HOLDS_KEY },
		{ "locker", DESTROY, NULL }
	};

	session_behavior = S("delete");
	ck_writes(writes, NELEM(writes));
	ck_writes(&(struct write){ "sessions", DESTROY, NULL }, 1);
	session_behavior = NULL;
}
END_TEST

START_TEST(a_lock_that_is_still_in_the_log_protects_its_session)
{
	struct kvs_request	 lock = { .datacenter = DC, .op = S("lock"),
				    .entry.key = S("k"), .token = S("locker") };
	struct session_request	 end = { .datacenter = DC, .op = S("destroy"),
				    .token = S("sessions") };
	struct answer		 first, second;
	struct closed		 c;

	strict_isolation = true;
	closed_init(&c);
	strict_isolation = false;
	lock.entry.session = end.session.id = c.session;
	begin(&c.w, "KVS.Apply", &kvs_request_schema, &lock, &first);
	begin(&c.w, "Session.Apply", &session_request_schema, &end, &second);
	await(&first);
	await(&second);
	ck_assert_ptr_null(first.error);
	ck_assert_pstr_eq(second.error, HOLDS_KEY " write");
	answer_clear(&first);
	answer_clear(&second);
	closed_clear(&c);
}
END_TEST

#define FOLLOWS		"'Node':'ext','CheckID':'s','ServiceID':'web'," \
			"'Type':'session','Definition':{'SessionName':'a'}"

START_TEST(a_check_that_follows_a_session_needs_session_read)
{
	static const struct write writes[] = {
		{ "web", REG, ON_EXT("'Check':{" FOLLOWS "}"), DENIED },
		{ "web", TXN(OP_CHECK("set", FOLLOWS)), DENIED }
	};

	ck_writes(writes, NELEM(writes));
	ck_writes(&(struct write){ "follower", REG,
	    ON_EXT("'Check':{" FOLLOWS "}"), NULL }, 1);
}
END_TEST

#define WEB_AT_X	"'ID':'x','Service':'web'"
#define KEPT_AT_X	"'Node':'ext','CheckID':'KEPT','ServiceID':'x'"

static const struct write squat = { "ads", REG, ON_EXT("'Service':{'ID':'X',"
    "'Service':'ads'},'Checks':[{'CheckID':'planted','ServiceID':'x'},"
    "{'CheckID':'kept','ServiceID':'x'}]"), NULL };

#define BY_AGENT	"'NodeToken':'" ADMIN "',"

START_TEST(checks_do_not_pass_to_the_service_of_an_agent)
{
	static const char *const tokens[] = { "web", ADMIN };
	const struct store	*st;
	struct closed		 c;

	closed_init(&c);
	st = c.w.srv->store;
	ck_write(&c, &scene[0]);
	for (size_t i = 0; i < NELEM(tokens); i++) {
		ck_write(&c, &squat);
		ck_write(&c, &(struct write){ tokens[i], REG, ON_EXT(BY_AGENT
		    "'Service':{" WEB_AT_X "},'Check':{" KEPT_AT_X "}"), NULL });
		ck_assert_str_eq(store_service(st, "ext", "x")->service, "web");
		ck_assert_ptr_null(store_check(st, "ext", "planted"));
		ck_assert_ptr_nonnull(store_check(st, "ext", "kept"));
		ck_write(&c, &(struct write){ ADMIN, DEREG,
		    "{'Node':'ext','ServiceID':'x'}", NULL });
	}
	closed_clear(&c);
}
END_TEST

START_TEST(a_token_for_both_names_renames_a_service_with_its_checks)
{
	static const struct write renames[] = {
		{ "both", REG, ON_EXT("'Service':{" WEB_AT_X "}"), NULL },
		{ "both", TXN(OP_SERVICE("set", "EXT", WEB_AT_X)), NULL }
	};
	const struct store	*st;
	struct closed		 c;

	closed_init(&c);
	st = c.w.srv->store;
	ck_write(&c, &scene[0]);
	for (size_t i = 0; i < NELEM(renames); i++) {
		ck_write(&c, &squat);
		ck_write(&c, &(struct write){ "web", renames[i].method,
		    renames[i].json, DENIED });
		ck_write(&c, &renames[i]);
		ck_assert_str_eq(store_service(st, "ext", "x")->service, "web");
		ck_assert_ptr_nonnull(store_check(st, "ext", "planted"));
		ck_write(&c, &(struct write){ ADMIN, DEREG,
		    "{'Node':'ext','ServiceID':'x'}", NULL });
	}
	closed_clear(&c);
}
END_TEST

START_TEST(a_rename_that_fails_removes_nothing)
{
	static const struct { int method; const char *json; } renames[] = {
		{ REG, ON_EXT(BY_AGENT "'Service':{" WEB_AT_X "},"
		    "'Check':{'CheckID':'c','ServiceID':'missing'}") },
		{ REG, "{'Node':'ext','Address':'10.0.0.9','ID':'" ID3 "',"
		    BY_AGENT "'Service':{" WEB_AT_X "}}" },
		{ TXN(OP_SERVICE("cas", "ext", WEB_AT_X ",'ModifyIndex':1")) }
	};
	struct closed	 c;
	struct answer	 a;
	char		*json, *p;

	closed_init(&c);
	ck_write(&c, &(struct write){ ADMIN, REG, "{'Node':'ext','Address':"
	    "'10.0.0.9','ID':'11111111-2222-4333-8444-555555555555','Check':"
	    "{'CheckID':'serfHealth','Status':'passing'}}", NULL });
	ck_write(&c, &squat);
	for (size_t i = 0; i < NELEM(renames); i++) {
		json = xstrdup(renames[i].json);
		while ((p = strchr(json, '\'')) != NULL)
			*p = '"';
		ask_json(&c, &methods[renames[i].method], ADMIN, json, &a);
		ck_assert_msg(store_check(c.w.srv->store, "ext", "planted") !=
		    NULL, "%s", json);
		answer_clear(&a);
		free(json);
	}
	closed_clear(&c);
}
END_TEST

START_TEST(a_write_is_authorized_against_earlier_uncommitted_ones)
{
	struct node_service	 svc = { .id = S("new"), .service = S("pay") };
	struct register_request	 req = { .datacenter = DC, .node = S("ext"),
				    .skip_node_update = true, .service = &svc,
				    .token = S(ADMIN) };
	struct answer		 first, second;
	struct closed		 c;

	closed_init(&c);
	ck_write(&c, &scene[0]);
	begin(&c.w, "Catalog.Register", &register_request_schema, &req, &first);
	svc.id = S("NEW");
	svc.service = req.token = S("web");
	begin(&c.w, "Catalog.Register", &register_request_schema, &req,
	    &second);
	await(&first);
	await(&second);
	ck_assert_ptr_null(first.error);
	ck_assert_str_eq(str_or(second.error, ""), DENIED ": token with "
	    "AccessorID 'web' lacks a permission that this request needs");
	answer_clear(&first);
	answer_clear(&second);
	closed_clear(&c);
}
END_TEST

START_TEST(writes_of_configuration_entries_take_turns)
{
	struct config_entry	 e = { .kind = S(KIND_SERVICE_DEFAULTS),
				    .name = S("web") };
	struct config_write	 req = { 0 };
	struct server_call	*call;
	struct answer		 a;
	struct closed		 c;
	struct wbuf		 earlier;

	closed_init(&c);
	wb_init(&earlier, 0);
	store_entry_config(&earlier, "upsert", &e);
	claims_add(c.w.srv, &earlier, NULL);
	config_write_set(&req, "upsert", &e);
	str_set(&req.datacenter, DC);
	str_set(&req.token, "web");
	call = begin(&c.w, "ConfigEntry.Apply", &config_write_schema, &req, &a);
	while (!a.there && call->state != CALL_CONFLICTING)
		world_run(&c.w, 1);
	ck_assert_msg(!a.there, "it did not wait: %s", str_or(a.error, "done"));
	claims_applied(c.w.srv, earlier.p[0]);
	await(&a);
	ck_assert_pstr_eq(a.error, NULL);
	answer_clear(&a);
	/* Its own claim has ended too. */
	ck_assert_pstr_eq(error_of(&c.w, "ConfigEntry.Apply",
	    &config_write_schema, &req), NULL);
	schema_clear(&config_write_schema, &req);
	wb_free(&earlier);
	closed_clear(&c);
}
END_TEST

START_TEST(nameless_queries_need_a_permission_and_have_a_quota)
{
	struct write	 w = { "", METHOD_query_apply, "{'Op':'create','Query':"
			    "{'Session':'SESSION','Service':{'Service':'a'}}}",
			    DENIED };
	struct closed	 c;

	closed_init(&c);
	ck_write(&c, &w);
	/* A named query does not count, for any token can bind one. */
	ck_write(&c, &(struct write){ "queries", METHOD_query_apply,
	    "{'Op':'create','Query':{'Name':'named','Session':'SESSION',"
	    "'Service':{'Service':'a'}}}", NULL });
	w.token = "sessions";
	w.says = NULL;
	for (int i = 0; i < 64; i++)
		ck_write(&c, &w);
	w.says = "too many prepared queries";
	ck_write(&c, &w);
	closed_clear(&c);
}
END_TEST

/* Returns the error of a request, or NULL.  The caller frees it. */
static char *
refusal(struct closed *c, size_t method, const char *token, const char *json)
{
	struct answer	 a;
	char		*error;

	ask_json(c, &methods[method], token, json, &a);
	error = xstrdup(a.error);
	answer_clear(&a);
	return error;
}

START_TEST(named_queries_leave_room_for_those_of_sessions)
{
	struct closed	 c;
	char		 json[128], *error = NULL;
	unsigned	 n;

	closed_init(&c);
	/* One query exists already. */
	for (n = 1; error == NULL && n < 30000; n += error == NULL) {
		(void)snprintf(json, sizeof(json), "{\"Op\":\"create\","
		    "\"Query\":{\"Name\":\"q%u\","
		    "\"Service\":{\"Service\":\"a\"}}}", n);
		error = refusal(&c, METHOD_query_apply, "queries", json);
	}
	ck_assert_uint_eq(n, 20000);
	ck_assert_ptr_nonnull(strstr(error, "too many prepared queries"));
	ck_write(&c, &(struct write){ "sessions", METHOD_query_apply,
	    "{'Op':'create','Query':{'Session':'SESSION',"
	    "'Service':{'Service':'a'}}}", NULL });
	ck_write(&c, &(struct write){ "sessions", DESTROY, NULL });
	ck_write(&c, &(struct write){ ADMIN, METHOD_query_apply,
	    "{'Op':'delete','Query':{'ID':'QUERY'}}", NULL });
	ck_assert_ptr_null(refusal(&c, METHOD_query_apply, "queries", json));
	free(error);
	closed_clear(&c);
}
END_TEST

static char	pressure[256];

static void
note_pressure(const char *name, const char *evidence)
{
	(void)snprintf(pressure, sizeof(pressure), "%s: %s", name, evidence);
}

/* Sends 100 requests at once, and returns how many get a session. */
static size_t
create_sessions(struct closed *c, const char *name, int name_len)
{
	struct session_request	 req = { .datacenter = DC, .op = S("create"),
				    .token = S("sessions") };
	struct answer		 a[100];
	size_t			 accepted = 0;

	req.session.node = S("n-unseen");
	xasprintf(&req.session.name, "%-*s", name_len, name);
	for (size_t i = 0; i < NELEM(a); i++)
		begin(&c->w, "Session.Apply", &session_request_schema, &req,
		    &a[i]);
	for (size_t i = 0; i < NELEM(a); i++) {
		await(&a[i]);
		accepted += a[i].error == NULL;
		ck_assert_msg(a[i].error == NULL || strstr(a[i].error,
		    "too many sessions") != NULL, "%s", a[i].error);
		answer_clear(&a[i]);
	}
	free(req.session.name);
	return accepted;
}

START_TEST(a_program_that_fills_the_sessions_leaves_room_for_others)
{
	struct closed	 c;
	size_t		 n = 0;

	closed_init(&c);
	limits_notify(note_pressure);
	ck_write(&c, &(struct write){ ADMIN, DESTROY, NULL });
	/* Large sessions fill the quota in fewer requests. */
	for (int i = 0; i < 126; i++)
		n += create_sessions(&c, "celery-1", 600);
	ck_assert_uint_eq(n, 12500);
	ck_assert_uint_eq(create_sessions(&c, "celery-2", 0), 0);
	ck_assert_ptr_nonnull(strstr(pressure, "node_sessions: Its largest user "
	    "is node n-unseen (sessions named celery...)"));
	ck_assert_ptr_nonnull(strstr(pressure, "limits.quota_multiplier"));
	ck_assert_uint_eq(create_sessions(&c, "patroni", 0), 100);
	c.w.srv->conf.quota_multiplier = 2;
	ck_assert_uint_eq(create_sessions(&c, "celery-2", 0), 100);
	limits_notify(NULL);
	closed_clear(&c);
}
END_TEST

START_TEST(the_multiplier_raises_a_quota_and_refusals_are_counted)
{
	struct closed		 c;
	struct limit_peak	*use;

	closed_init(&c);
	use = &c.w.srv->quota_use[USE_SUBJECT_TOKENS];
	ck_assert(quota_has_room(c.w.srv, USE_SUBJECT_TOKENS, 9999));
	ck_assert(!quota_has_room(c.w.srv, USE_SUBJECT_TOKENS, 10000));
	c.w.srv->conf.quota_multiplier = 3;
	ck_assert(quota_has_room(c.w.srv, USE_SUBJECT_TOKENS, 29999));
	ck_assert(!quota_has_room(c.w.srv, USE_SUBJECT_TOKENS, 30000));
	ck_assert(quota_has_room(c.w.srv, USE_SUBJECT_TOKENS, 5));
	ck_assert_uint_eq(use->value, 30000);
	ck_assert_uint_eq(use->exceeded, 2);
	closed_clear(&c);
}
END_TEST

/*
 * Sends up to 128 registrations of a service at once, each with new checks, and
 * returns how many are accepted.  All others must fail with the error.
 */
static size_t
register_at_once(struct closed *c, const char *service, size_t ncalls,
    size_t nchecks, size_t notes_len, const char *error)
{
	static unsigned		 serial;
	struct node_service	 svc = { .service = S(service) };
	struct register_request	 req = { .datacenter = DC, .node = S("ext"),
				    .skip_node_update = true, .service = &svc,
				    .token = S(service) };
	struct answer		 a[128];
	struct health_check	*check;
	size_t			 accepted = 0;

	for (size_t i = 0; i < ncalls; i++) {
		for (size_t k = 0; k < nchecks; k++) {
			check = VEC_ADD(&req.checks);
			xasprintf(&check->check_id, "c%u", serial++);
			xasprintf(&check->notes, "%*s", (int)notes_len, "");
			check->service_id = xstrdup(service);
			check->service_name = xstrdup(check->check_id);
		}
		begin(&c->w, "Catalog.Register", &register_request_schema, &req,
		    &a[i]);
		while (req.checks.n > 0)
			schema_clear(&health_check_schema,
			    &req.checks.item[--req.checks.n]);
		free(req.checks.item);
		memset(&req.checks, 0, sizeof(req.checks));
	}
	for (size_t i = 0; i < ncalls; i++) {
		await(&a[i]);
		accepted += a[i].error == NULL;
		ck_assert_msg(a[i].error == NULL ||
		    strstr(a[i].error, error) != NULL, "%s", a[i].error);
		answer_clear(&a[i]);
	}
	return accepted;
}

START_TEST(a_service_that_fills_a_node_leaves_room_for_others)
{
	const char	*full = "too many checks (limit: 100000)";
	struct closed	 c;

	closed_init(&c);
	ck_write(&c, &(struct write){ ADMIN, REG,
	    "{'Node':'ext','Address':'10.0.0.9'}", NULL });
	ck_assert_uint_eq(register_at_once(&c, "ads", 120, 1000, 0, full), 100);
	ck_assert_uint_eq(register_at_once(&c, "web", 3, 10, 0, full), 3);
	ck_assert_uint_eq(register_at_once(&c, "ads", 1, 1, 0, full), 0);
	closed_clear(&c);
}
END_TEST

START_TEST(a_full_node_fits_into_a_response_and_takes_new_results)
{
	const char		*full = "too many checks";
	struct write		 result = { "ads", REG, NULL, NULL };
	const struct health_check *row;
	struct closed		 c;
	char			*json;

	closed_init(&c);
	ck_write(&c, &(struct write){ ADMIN, REG, "{'Node':'ext','Address':"
	    "'10.0.0.9','Service':{'Service':'ads'},'Check':{'CheckID':'up',"
	    "'ServiceID':'ads','Status':'passing'}}", NULL });
	ck_assert_uint_eq(register_at_once(&c, "ads", 60, 1, 1000000, full), 51);
	ck_assert_uint_lt(register_at_once(&c, "ads", 100, 5, 0, full), 100);
	ck_assert_uint_eq(register_at_once(&c, "web", 1, 1, 1000000, full), 1);
	xasprintf(&json, ON_EXT("'Check':{'CheckID':'up','ServiceID':'ads',"
	    "'Status':'critical','Output':'%4000s'}"), "");
	result.json = json;
	ck_write(&c, &result);
	row = store_check(c.w.srv->store, "ext", "up");
	ck_assert_str_eq(row->status, "critical");
	ck_assert(str_empty(row->output));
	result.says = full;
	ck_write(&c, &result);
	free(json);
	closed_clear(&c);
}
END_TEST

START_TEST(refused_copies_of_tags_do_not_count_against_later_checks)
{
	struct txn_check	 put = { .verb = S("set"), .check = {
				    .node = S("ext"), .check_id = S("c"),
				    .service_id = S("ads") } };
	struct txn_op		 op = { .check = &put };
	struct quota_copies	 copies = { .tags = QUOTA_COPIED_TAGS - 1 };
	struct reply		 r = { 0 };
	struct closed		 c;

	closed_init(&c);
	ck_write(&c, &(struct write){ ADMIN, REG, "{'Node':'ext','Address':"
	    "'10.0.0.9','Service':{'Service':'ads','Tags':['a','b']}}", NULL });
	r.acl = acl_new("nobody", NULL, 0, ACL_DEFAULT_DENY);
	ck_assert(!quota_txn_op(c.w.srv, c.w.srv->store, &op, &copies, &r));
	ck_assert_ptr_nonnull(strstr(r.error, "copies of the service's tags"));
	ck_assert_uint_eq(copies.tags, QUOTA_COPIED_TAGS - 1);
	free(r.error);
	acl_drop(r.acl);
	closed_clear(&c);
}
END_TEST

START_TEST(checks_are_weighed_with_tags_that_are_still_in_the_log)
{
	struct node_service	 svc = { .service = S("ads") };
	struct register_request	 req = { .datacenter = DC, .node = S("ext"),
				    .skip_node_update = true, .service = &svc,
				    .token = S("ads") };
	struct health_check	*check;
	struct answer		 a[2];
	struct closed		 c;
	char			 tag[1000] = "";

	closed_init(&c);
	ck_write(&c, &(struct write){ ADMIN, REG, "{'Node':'ext','Address':"
	    "'10.0.0.9','Service':{'Service':'ads'}}", NULL });
	for (int i = 0; i < 140; i++)
		strs_add(&svc.tags, memset(tag, 't', sizeof(tag) - 1));
	begin(&c.w, "Catalog.Register", &register_request_schema, &req, &a[0]);
	strs_clear(&svc.tags);
	req.service = NULL;
	for (int i = 0; i < 512; i++) {
		check = VEC_ADD(&req.checks);
		xasprintf(&check->check_id, "c%d", i);
		check->service_id = xstrdup("ads");
	}
	begin(&c.w, "Catalog.Register", &register_request_schema, &req, &a[1]);
	value_clear(K_LIST, &health_check_schema, &req.checks);
	await(&a[0]);
	await(&a[1]);
	ck_assert_ptr_null(a[0].error);
	ck_assert_ptr_nonnull(strstr(str_or(a[1].error, ""), "too large"));
	answer_clear(&a[0]);
	answer_clear(&a[1]);
	closed_clear(&c);
}
END_TEST

START_TEST(a_service_with_large_external_checks_leaves_room_for_others)
{
	const char	*full = "too large in total";
	struct write	 node = { ADMIN, REG, "{'Node':'ext','Address':"
			    "'10.0.0.9','NodeMeta':{'external-node':'true'}}",
			    NULL };
	struct closed	 c;

	closed_init(&c);
	ck_write(&c, &node);
	ck_assert_uint_eq(register_at_once(&c, "ads", 45, 1, 1000000, full),
	    33);
	ck_assert_uint_eq(register_at_once(&c, "web", 2, 1, 1000000, full), 2);
	ck_assert_uint_eq(register_at_once(&c, "ads", 1, 1, 0, full), 0);
	/* The checks count only while their node is external. */
	ck_write(&c, &(struct write){ ADMIN, REG,
	    "{'Node':'ext','Address':'10.0.0.9'}", NULL });
	ck_assert_uint_eq(register_at_once(&c, "ads", 1, 1, 0, full), 1);
	ck_write(&c, &node);
	ck_assert_uint_eq(register_at_once(&c, "ads", 1, 1, 0, full), 0);
	ck_write(&c, &(struct write){ "ads", DEREG,
	    "{'Node':'ext','ServiceID':'ads'}", NULL });
	ck_assert_uint_eq(register_at_once(&c, "ads", 45, 1, 1000000, full),
	    31);
	closed_clear(&c);
}
END_TEST

START_TEST(an_external_check_counts_the_memory_of_its_tags)
{
	struct health_check	c = { .check_id = S("c") };
	size_t			plain = store_use_check_bytes(&c);

	xasprintf(&c.output, "%04000d", 0);
	ck_assert_uint_eq(store_use_check_bytes(&c), plain);
	str_set(&c.output, NULL);
	for (int i = 0; i < 2048; i++)
		strs_add(&c.service_tags, "");
	ck_assert_uint_lt(plain, 1024);
	ck_assert_uint_gt(store_use_check_bytes(&c), 2048 * 16);
	strs_clear(&c.service_tags);
}
END_TEST

START_TEST(a_transaction_is_authorized_after_the_callers_earlier_writes)
{
	struct register_request	 req = node_request("n4", "10.0.0.4");
	struct answer		 first;
	struct closed		 c;

	closed_init(&c);
	req.token = S("deploy");
	begin(&c.w, "Catalog.Register", &register_request_schema, &req, &first);
	ck_write(&c, &(struct write){ "deploy",
	    TXN(OP_SERVICE("set", "n4", "'Service':'web'") ","
	    OP_CHECK("set", "'Node':'n4','Name':'c','ServiceID':'web'")),
	    NULL });
	ck_assert(first.there);
	answer_clear(&first);
	closed_clear(&c);
}
END_TEST

START_TEST(a_certificate_needs_permission_for_the_stored_name)
{
	struct closed	 c;

	closed_init(&c);
	ck_write(&c, &(struct write){ "node1", METHOD_connect_sign,
	    CSR_OF_NODE1, NULL });
	ck_write(&c, &(struct write){ ADMIN, DEREG, "{'Node':'node1'}", NULL });
	ck_write(&c, &(struct write){ ADMIN, REG,
	    "{'Node':'NODE1','Address':'10.0.0.7'}", NULL });
	ck_write(&c, &(struct write){ "node1", METHOD_connect_sign,
	    CSR_OF_NODE1, DENIED });
	closed_clear(&c);
}
END_TEST

START_TEST(a_token_that_floods_the_ca_leaves_room_for_another)
{
	const struct known	*sign = &methods[METHOD_connect_sign];
	struct closed		 c;
	struct answer		 flood[100], single;
	size_t			 refused = 0;
	uint64_t		 began_ms;

	closed_init(&c);
	ck_write(&c, &(struct write){ ADMIN, METHOD_connect_set,
	    "{'Config':{'Provider':'consul','Config':{'CSRMaxPerSecond':8}}}",
	    NULL });
	began_ms = ev_now(c.w.ev);
	for (size_t i = 0; i < NELEM(flood); i++)
		begin_json(&c, sign, "deploy", CSR_OF_NODE1, &flood[i]);
	ask_json(&c, sign, "node1", CSR_OF_NODE1, &single);
	ck_assert_pstr_eq(single.error, NULL);
	answer_clear(&single);
	for (size_t i = 0; i < NELEM(flood); i++) {
		await(&flood[i]);
		refused += strstr(str_or(flood[i].error, ""), "Rate limit") !=
		    NULL;
		answer_clear(&flood[i]);
	}
	/* A slow machine signs more, because the rate applies for longer. */
	ck_assert_uint_le(NELEM(flood) - refused,
	    8 * (2 + (ev_now(c.w.ev) - began_ms) / 1000));
	ck_assert_uint_le(refused, NELEM(flood) - 8);
	closed_clear(&c);
}
END_TEST

static void
on_rotated(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct answer	*a = arg;

	(void)body;
	(void)len;
	a->there = true;
	a->status = status;
	str_set(&a->error, error);
}

START_TEST(a_rotation_needs_keyring_write_whatever_its_operation)
{
	struct keyring_request	 q = { .operation = S("list"),
				    .token = S("keyring") };
	struct msg_call		 m = { .method = S("Internal.KeyringRotate") };
	struct answer		 a = { 0 };
	struct closed		 c;
	struct gossip		*g;
	struct wbuf		 w;

	closed_init(&c);
	g = gossip_new(c.w.ev, &c.w.agent);
	gossip_set_rights(g, c.rights);
	wb_init(&w, 0);
	schema_encode(&keyring_request_schema, &q, &w);
	gossip_call(g, &m, w.p, w.len, on_rotated, &a);
	while (!a.there)
		world_run(&c.w, 1);
	ck_assert_str_eq(a.error, "Modifying keyring denied due to ACLs");
	free(a.error);
	wb_free(&w);
	gossip_free(g);
	closed_clear(&c);
}
END_TEST

START_TEST(an_agent_permission_is_for_the_server_that_answers)
{
	const struct known	*m = &methods[METHOD_server_conditions];
	struct answer		 a;
	struct closed		 c;

	closed_init(&c);
	ask_as(&c, m, "this-agent", &a);
	ck_assert_pstr_eq(a.error, NULL);
	answer_clear(&a);
	ask_as(&c, m, "other-agents", &a);
	ck_assert_ptr_nonnull(strstr(str_or(a.error, ""), DENIED));
	ck_assert_ptr_null(strstr(a.error, "node1"));
	answer_clear(&a);
	closed_clear(&c);
}
END_TEST

static bool
reader_sees(struct closed *c, int method, const char *json, const char *what)
{
	struct answer	 a;
	bool		 seen;

	ask_json(c, &methods[method], "reader", json, &a);
	ck_assert_msg(a.error == NULL, "%s: %s", json, a.error);
	seen = shows(&a, what);
	answer_clear(&a);
	return seen;
}

START_TEST(hidden_rows_take_no_part_in_a_selection)
{
	struct closed	 c;
	size_t		 i;

	closed_init(&c);
	for (i = 0; i < NELEM(scene); i++)
		ck_write(&c, &scene[i]);
	ck_assert(reader_sees(&c, METHOD_catalog_list_services, "{}", "web"));
	ck_assert(reader_sees(&c, METHOD_catalog_list_services,
	    "{\"Filter\":\"Node == n2\"}", "pay"));
	ck_assert(!reader_sees(&c, METHOD_catalog_list_services,
	    "{\"Filter\":\"Node == ext\"}", "pay"));
	/* The instances are shuffled, and two of the three are hidden. */
	for (i = 0; i < 20; i++)
		ck_assert(reader_sees(&c, METHOD_query_execute_remote,
		    "{\"Limit\":1,\"Query\":{\"Service\":{\"Service\":\"pay\","
		    "\"IgnoreCheckIDs\":[\"up\",\"disk\",\"stale\"]}}}",
		    "10.0.0.2"));
	closed_clear(&c);
}
END_TEST

START_TEST(an_event_cannot_carry_another_name_in_its_payload)
{
	static const struct { const char *hex; bool allowed; } payloads[] = {
		{ "82a16ea165a17601", true },		/* {n: e, v: 1} */
		{ "81a16ea178", false },		/* {n: x} */
		{ "81a16ec40178", false },		/* x as binary */
		{ "82a16ea165a16ea178", false },	/* {n: e, n: x} */
		{ "82a16ea178a16ea165", false },	/* {n: x, n: e} */
		{ "81a16ea3650078", false },		/* e, NUL, x */
		{ "81a17601", false },			/* no name */
		{ "92a0a178", false },			/* an array */
		{ "82a16ea165", false },		/* truncated */
	};
	uint8_t				 p[16];
	struct event_fire_request	 q = { .datacenter = DC,
					    .token = S("events"),
					    .name = S("e") };
	struct closed			 c;
	const char			*error;
	size_t				 i, n;

	closed_init(&c);
	for (i = 0; i < NELEM(payloads); i++) {
		n = strlen(payloads[i].hex);
		ck_assert_int_eq(hex_decode(payloads[i].hex, n, p), 0);
		q.payload = (struct bytes){ p, n / 2, true };
		c.w.fired[0] = '\0';
		error = error_of(&c.w, "Internal.EventFire",
		    &event_fire_request_schema, &q);
		ck_assert_msg((error == NULL) == payloads[i].allowed, "%s: %s",
		    payloads[i].hex, str_or(error, "allowed"));
		ck_assert_str_eq(c.w.fired,
		    payloads[i].allowed ? "consul:event:e" : "");
	}
	closed_clear(&c);
}
END_TEST

/* The two ends of a link to the server, and the error of the last answer. */
struct link {
	struct ev		*ev;
	struct route		*route;
	struct link_calls	*links;
	struct msg_answer	 answer;
	bool			 answered;
};

static void
on_link(struct ipc *ipc, const struct imsg *m, void *arg)
{
	struct link	*l = arg;
	struct rbuf	 r;

	ck_assert_ptr_nonnull(m);
	if (m->type == IMSG_CALL) {
		link_calls_start(l->links, ipc_peer(ipc), ipc, m);
		return;
	}
	rb_init(&r, m->body, m->len);
	ck_assert_int_eq(schema_decode(&msg_answer_schema, &r, &l->answer), 0);
	l->answered = true;
	ev_stop(l->ev);
}

/* Returns true if a daemon's call as an administrator needs no token. */
static bool
may_claim_admin(struct closed *c, enum proc peer)
{
	struct msg_call		 m = { .flags = CALL_ADMIN };
	struct dc_request	 q = { .datacenter = DC };
	struct link		 l = { .ev = c->w.ev };
	struct ipc		*here, *there;
	struct wbuf		 w;
	int			 fd[2];
	bool			 allowed;

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0,
	    fd), 0);
	l.route = route_new(l.ev, c->w.srv, NULL);
	route_set_rights(l.route, c->rights, c->tokens);
	l.links = link_calls_new(&(struct link_calls_env){ .ev = l.ev,
	    .route = l.route, .server = c->w.srv, .rights = c->rights,
	    .tokens = c->tokens, .node = "node1" });
	here = ipc_new(l.ev, fd[0], PROC_CATALOGD, peer, on_link, &l);
	there = ipc_new(l.ev, fd[1], peer, PROC_CATALOGD, on_link, &l);
	m.method = S("Operator.RaftGetConfiguration");
	wb_init(&w, 0);
	schema_encode(&msg_call_schema, &m, &w);
	schema_encode(&dc_request_schema, &q, &w);
	ipc_send(there, IMSG_CALL, 1, w.p, w.len, -1);
	wb_free(&w);
	while (!l.answered)
		unit_await(l.ev);
	allowed = l.answer.status == CALL_OK;
	schema_clear(&msg_answer_schema, &l.answer);
	link_calls_free(l.links);
	route_free(l.route);
	ipc_free(here);
	ipc_free(there);
	return allowed;
}

START_TEST(only_apid_can_call_as_an_administrator)
{
	struct closed	c;

	closed_init(&c);
	ck_assert(may_claim_admin(&c, PROC_APID));
	ck_assert(!may_claim_admin(&c, PROC_RPCD));
	closed_clear(&c);
}
END_TEST

UNIT_MAIN("catalogd_judge", only_apid_can_call_as_an_administrator,
    an_event_cannot_carry_another_name_in_its_payload,
    hidden_rows_take_no_part_in_a_selection,
    checks_do_not_pass_to_the_service_of_an_agent,
    a_token_for_both_names_renames_a_service_with_its_checks,
    destroying_a_session_needs_permission_for_its_rows,
    deleting_keys_with_a_session_always_needs_permission,
    a_lock_that_is_still_in_the_log_protects_its_session,
    a_check_that_follows_a_session_needs_session_read,
    a_rename_that_fails_removes_nothing,
    a_write_is_authorized_against_earlier_uncommitted_ones,
    writes_of_configuration_entries_take_turns,
    nameless_queries_need_a_permission_and_have_a_quota,
    named_queries_leave_room_for_those_of_sessions,
    a_program_that_fills_the_sessions_leaves_room_for_others,
    the_multiplier_raises_a_quota_and_refusals_are_counted,
    a_service_that_fills_a_node_leaves_room_for_others,
    refused_copies_of_tags_do_not_count_against_later_checks,
    checks_are_weighed_with_tags_that_are_still_in_the_log,
    a_full_node_fits_into_a_response_and_takes_new_results,
    a_service_with_large_external_checks_leaves_room_for_others,
    an_external_check_counts_the_memory_of_its_tags,
    a_transaction_is_authorized_after_the_callers_earlier_writes,
    a_certificate_needs_permission_for_the_stored_name,
    a_token_that_floods_the_ca_leaves_room_for_another,
    a_rotation_needs_keyring_write_whatever_its_operation,
    an_agent_permission_is_for_the_server_that_answers,
    only_permitted_writes_reach_the_log,
    permission_for_every_touched_row_is_enough,
    nobody_sees_or_changes_anything,
    an_unknown_token_is_refused_by_all_that_judge,
    an_administrator_sees_and_may_change_all)
