/*
 * /v1/acl, as far as it is about the token of whoever asks: the first one of a
 * cluster, login and logout, what it may do; and the tokens of this agent.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/body.h"
#include "apid/http/json_errors.h"
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/acl/acl.h"
#include "common/base/util.h"
#include "common/types/acl.h"
#include "common/types/agent.h"
#include "common/types/errors.h"
#include "common/types/rpc.h"

#define BAD_BODY	"Bad request: Failed to decode request body: "

/* ---- the first token ---- */

/* Consul's older clients look for the secret in ID. */
#define ACL_FIRST_TOKEN(F, T)						\
	F(T, STR, , id, "ID", S_NOWIRE, NULL)				\
	ACL_TOKEN(F, T)
SCHEMA_DECLARE(acl_first_token, ACL_FIRST_TOKEN)
SCHEMA_DEFINE(acl_first_token, ACL_FIRST_TOKEN)

static void
first_shown(struct request *r, const uint8_t *body, size_t len)
{
	struct acl_first_token	 t;
	struct jw		*jw;

	if (decoded(r, &acl_first_token_schema, body, len, &t) == -1)
		return;
	str_set(&t.id, t.secret);
	jw = json_of(r);
	schema_json_encode(&acl_first_token_schema, &t, jw);
	schema_clear(&acl_first_token_schema, &t);
	reply_json(r, jw);
}

#define BOOTSTRAP_BODY(F, T)						\
	F(T, STR, , secret, "BootstrapSecret", S_SECRET, NULL)
SCHEMA_DECLARE(bootstrap_body, BOOTSTRAP_BODY)
SCHEMA_DEFINE(bootstrap_body, BOOTSTRAP_BODY)

void
ep_acl_bootstrap(struct request *r)
{
	struct acl_bootstrap_request	 q = { 0 };
	struct bootstrap_body		 body = { 0 };
	const char			*dc = params_get(&r->params, "dc");

	r->blame = BAD_BODY;
	if (refuse_without_acls(r) || (r->body.len > 0 && body_json(r,
	    &bootstrap_body_schema, SJ_STRICT | SJ_FOLD, &body) == -1))
		return;
	q.secret = body.secret;
	str_set(&q.datacenter, !str_empty(dc) ? dc : r->apid->agent.datacenter);
	ask_catalogd(r, "ACL.BootstrapTokens", &acl_bootstrap_request_schema,
	    &q, first_shown);
	schema_clear(&acl_bootstrap_request_schema, &q);
}

/* ---- login ---- */

static void
token_shown(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &acl_token_schema, body, len);
}

void
ep_acl_login(struct request *r)
{
	struct acl_login	 q = { 0 };
	struct json		*tree;

	r->blame = BAD_BODY;
	if (refuse_without_acls(r) || (tree = body_tree(r)) == NULL)
		return;
	if (tree->type == JSON_NULL)
		json_free(tree);	/* no parameters: servers refuse it */
	else {
		q.auth = xcalloc(1, sizeof(*q.auth));
		if (tree_json(r, tree, &acl_login_params_schema, SJ_STRICT |
		    SJ_FOLD, q.auth) == -1) {
			free(q.auth);
			return;
		}
	}
	FILL_WRITE(&q, r);
	str_set(&q.token, NULL);	/* servers refuse who has one already */
	ask_catalogd(r, "ACL.Login", &acl_login_schema, &q, token_shown);
	schema_clear(&acl_login_schema, &q);
}

void
ep_acl_logout(struct request *r)
{
	struct acl_logout	q = { 0 };

	if (refuse_without_acls(r))
		return;
	if (token_of(r) == NULL) {
		reply_text(r, 403, ERR_ACL_NOT_FOUND);
		return;
	}
	FILL_WRITE(&q, r);
	ask_catalogd(r, "ACL.Logout", &acl_logout_schema, &q, done_true);
	schema_clear(&acl_logout_schema, &q);
}

/* ---- replication ---- */

static void
replication_shown(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &acl_replication_status_schema, body, len);
}

void
ep_acl_replication(struct request *r)
{
	if (!refuse_without_acls(r))
		ask_dc(r, "ACL.ReplicationStatus", replication_shown);
}

/* ---- what may the token do? ---- */

#define ASKED_MAX 64

static void
decided_there(struct request *r, const uint8_t *body, size_t len)
{
	reply_array(r, &acl_decided_schema, body, len);
}

static void
decided_here(struct request *r, const uint8_t *body, size_t len)
{
	reply_rows(r, &acl_authorized_schema, body, len);
}

/* Reads the list that the body is.  -1: replied 400. */
static int
read_asked(struct request *r, struct acl_authorize *q)
{
	struct json		*tree, *j;
	const struct json	*at;
	char			 err[512];
	int			 rc = 0;

	r->blame = BAD_BODY;
	if ((tree = body_tree(r)) == NULL)
		return -1;
	if (tree->type != JSON_ARRAY && tree->type != JSON_NULL) {
		reply_text(r, 400, BAD_BODY "json: cannot unmarshal %s into Go "
		    "value of type []structs.ACLAuthorizationRequest",
		    json_type_name(tree->type));
		rc = -1;
	}
	for (j = tree->child; j != NULL && rc == 0; j = j->next)
		if (q->asked.n == ASKED_MAX) {
			reply_text(r, 400, "Bad request: Refusing to process "
			    "more than %d authorizations at once", ASKED_MAX);
			rc = -1;
		} else if (not_object(&acl_asked_schema, j, err, sizeof(err)) ||
		    schema_json_decode(&acl_asked_schema, j, SJ_STRICT |
		    SJ_FOLD, VEC_ADD(&q->asked), err, sizeof(err), &at) == -1) {
			reply_text(r, 400, BAD_BODY "%s", err);
			rc = -1;
		}
	json_free(tree);
	return rc;
}

/* An administrator has every permission here, but not always on the servers. */
static bool
servers_decide(const struct request *r, const struct acl_authorize *q)
{
	const char	*scope = params_get(&r->params, "scope");

	return !q->allow_stale ||
	    strcmp(q->datacenter, r->apid->agent.datacenter) != 0 ||
	    (r->asker.admin && strcmp(str_or(scope, ""), "servers") == 0);
}

static void
ask_rights(struct request *r, struct acl_authorize *q)
{
	struct jw	*jw;

	FILL_WRITE(q, r);
	q->allow_stale = !params_flag(&r->params, "consistent");
	if (q->asked.n == 0) {
		jw = json_of(r);
		jw_arr(jw);
		jw_end_arr(jw);
		reply_json(r, jw);
	} else if (servers_decide(r, q))
		ask_catalogd(r, "ACL.Authorize", &acl_authorize_schema, q,
		    decided_there);
	else
		ask_catalogd(r, "Agent.Authorize", &acl_authorize_schema, q,
		    decided_here);
}

/* Anybody may learn these permissions of DNS, which its answers show too. */
static bool
asks_only_for_lookups(const struct acl_authorize *q)
{
	const struct acl_asked	*a;
	int			 what;

	for (size_t i = 0; i < q->asked.n; i++) {
		a = &q->asked.item[i];
		what = acl_resource_find(str_or(a->resource, ""));
		if (acl_access_find(str_or(a->access, "")) != MAY_READ ||
		    (what != ACL_NODE && what != ACL_SERVICE &&
		    what != ACL_QUERY))
			return false;
	}
	return true;
}

/* An agent without ACLs has no permissions in its cache, but can forward. */
static bool
is_for_leader(const struct request *r)
{
	return r->apid->server_acls &&
	    params_flag(&r->params, "consistent") &&
	    str_equal(params_get(&r->params, "scope"), "servers");
}

void
ep_acl_authorize(struct request *r)
{
	struct acl_authorize	q = { 0 };

	if (!is_for_leader(r) && refuse_without_acls(r))
		return;
	/* With ?default root, too, learns what the default token may do. */
	if (params_flag(&r->params, "default"))
		r->asker.admin = false;
	if (read_asked(r, &q) == 0) {
		q.as_dns = params_flag(&r->params, "dns");
		if (q.as_dns && !asks_only_for_lookups(&q))
			reply_text(r, 400, "Bad request: ?dns applies only to "
			    "reading nodes, services and queries");
		else
			ask_rights(r, &q);
	}
	schema_clear(&acl_authorize_schema, &q);
}

/* ---- tokens of this agent ---- */

#define AGENT_TOKEN_SAID(F, T)						\
	F(T, STR, , token, "Token", S_SECRET, NULL)
SCHEMA_DECLARE(agent_token_said, AGENT_TOKEN_SAID)
SCHEMA_DEFINE(agent_token_said, AGENT_TOKEN_SAID)

void
ep_agent_token(struct request *r)
{
	struct agent_token_said	said;
	struct agent_token	q = { 0 };

	if (refuse_without_acls(r) || body_json(r, &agent_token_said_schema,
	    SJ_STRICT | SJ_FOLD, &said) == -1)
		return;
	str_set(&q.name, r->tail);
	str_set(&q.token, said.token);
	ask_catalogd(r, "Agent.Token", &agent_token_schema, &q, done_empty);
	schema_clear(&agent_token_schema, &q);
	schema_clear(&agent_token_said_schema, &said);
}
