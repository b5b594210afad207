/*
 * /v1/session.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "apid/http/body.h"
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/response/consul_version.h"
#include "common/types/kv_session.h"
#include "common/types/names.h"

#define LOCK_DELAY_DEFAULT	(15 * NS_PER_S)
#define SECONDS_BELOW		1000	/* a smaller number means seconds */
#define UNUSED_ID		"00000000-0000-0000-0000-000000000000"

/*
 * Returns the ID to look up for the one in the path.  Servers refuse an ID that
 * is no UUID, so it is replaced where the result must be "not found".
 */
static const char *
path_id(const struct request *r)
{
	if (!uuid_valid(r->tail) &&
	    consul_version_has(r->apid->agent.version, CONSUL_ANY_SESSION_ID))
		return UNUSED_ID;
	return r->tail;
}

/* ---- create ---- */

/*
 * Ids and indexes are ignored.  LockDelay is not here: it has more forms than a
 * schema can say (lock_delay()).
 */
#define SESSION_BODY(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, UINT, , create_index, "CreateIndex", 0, NULL)		\
	F(T, UINT, , modify_index, "ModifyIndex", 0, NULL)		\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, STR, , behavior, "Behavior", 0, NULL)			\
	F(T, STR, , ttl, "TTL", 0, NULL)				\
	F(T, STRS, , node_checks, "NodeChecks", 0, NULL)		\
	F(T, LIST, service_check_ref, service_checks, "ServiceChecks",	\
	    0, NULL)							\
	F(T, STRS, , checks, "Checks", 0, NULL)
SCHEMA_DECLARE(session_body, SESSION_BODY)
SCHEMA_DEFINE(session_body, SESSION_BODY)

/* "15s", 15 (seconds) or 15000000000 (nanoseconds).  -1: replied. */
static int
lock_delay(struct request *r, const struct json *tree, int64_t *ns)
{
	const struct json	*j;
	double			 v;
	char			 why[512];

	for (j = tree->child; j != NULL; j = j->next)
		if (strcasecmp(j->key, "LockDelay") == 0)
			break;
	if (j == NULL || j->type == JSON_NULL)
		return 0;
	*ns = 0;		/* for other types than these */
	if (j->type == JSON_NUMBER) {
		v = strtod(j->str, NULL);
		*ns = v > -0x1p63 && v < 0x1p63 ? (int64_t)v : INT64_MIN;
	} else if (j->type == JSON_STRING && dur_parse(j->str, ns) == -1) {
		dur_fault(j->str, why, sizeof(why));
		reply_text(r, 400, "Request decode failed: %s", why);
		return -1;
	}
	if (*ns < SECONDS_BELOW)	/* overflows as in Go */
		*ns = (int64_t)((uint64_t)*ns * NS_PER_S);
	return 0;
}

/* Does the tree have the key, with an empty text? */
static bool
says_empty(const struct json *tree, const char *key)
{
	const struct json	*j;

	if (tree->type != JSON_OBJECT)
		return false;
	for (j = tree->child; j != NULL; j = j->next)
		if (strcasecmp(j->key, key) == 0)
			return j->type == JSON_STRING && j->len == 0;
	return false;
}

/* Replaces the defaults in x by what the body says.  -1: replied. */
static int
read_body(struct request *r, struct session *x)
{
	struct session_body	 b;
	struct json		*tree;
	bool			 says_no_node;

	if ((tree = body_tree(r)) == NULL)
		return -1;
	if (tree->type == JSON_OBJECT &&
	    lock_delay(r, tree, &x->lock_delay) == -1) {
		json_free(tree);
		return -1;
	}
	says_no_node = says_empty(tree, "Node");
	if (tree_json(r, tree, &session_body_schema, SJ_FOLD, &b) == -1)
		return -1;
	str_set(&x->name, b.name);
	if (!str_empty(b.node) || says_no_node)
		str_set(&x->node, b.node);
	str_set(&x->behavior, b.behavior);
	str_set(&x->ttl, b.ttl);
	/* Checks, the older key, removes the default when it is empty. */
	if (b.node_checks.set || (b.checks.set && b.checks.n == 0)) {
		strs_clear(&x->node_checks);
		strs_copy(&x->node_checks, &b.node_checks);
		x->node_checks.set = true;
	}
	strs_copy(&x->checks, &b.checks);
	x->service_checks = b.service_checks;
	memset(&b.service_checks, 0, sizeof(b.service_checks));
	schema_clear(&session_body_schema, &b);
	return 0;
}

void
ep_session_create(struct request *r)
{
	struct session_request	q = { 0 };
	struct session		*x = &q.session;

	str_set(&q.op, "create");
	str_set(&x->node, r->apid->agent.node_name);
	strs_add(&x->node_checks, SERF_HEALTH);
	x->lock_delay = LOCK_DELAY_DEFAULT;
	if (r->body.len == 0 || read_body(r, x) == 0) {
		if (str_empty(x->behavior))
			str_set(&x->behavior, "release");
		FILL_WRITE(&q, r);
		ask_catalogd(r, "Session.Apply", &session_request_schema, &q,
		    done_id);
	}
	schema_clear(&session_request_schema, &q);
}

/* ---- destroy, renew ---- */

void
ep_session_destroy(struct request *r)
{
	struct session_request	q = { 0 };

	if (!require_name(r, "session"))
		return;
	str_set(&q.op, "destroy");
	str_set(&q.cause.by, r->asker.user);
	str_set(&q.session.id, path_id(r));
	FILL_WRITE(&q, r);
	ask_catalogd(r, "Session.Apply", &session_request_schema, &q,
	    done_true);
	schema_clear(&session_request_schema, &q);
}

static void
reply_sessions(struct request *r, struct indexed_sessions *a)
{
	struct jw	*jw = json_of(r);
	size_t		 i;

	jw_arr(jw);
	for (i = 0; i < a->sessions.n; i++)
		schema_json_encode(&session_schema, &a->sessions.item[i], jw);
	jw_end_arr(jw);
	schema_clear(&indexed_sessions_schema, a);
	reply_json(r, jw);
}

static void
renewed(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_sessions	 a;

	if (decoded(r, &indexed_sessions_schema, body, len, &a) == -1)
		return;
	if (a.sessions.n == 0) {
		reply_text(r, 404, "Session id '%s' not found", r->tail);
		return;
	}
	reply_sessions(r, &a);
}

void
ep_session_renew(struct request *r)
{
	struct session_id_request	q = { 0 };

	if (!require_name(r, "session"))
		return;
	FILL_WRITE(&q, r);
	str_set(&q.session_id, path_id(r));
	str_set(&q.session, path_id(r));
	ask_catalogd(r, "Session.Renew", &session_id_request_schema, &q,
	    renewed);
	schema_clear(&session_id_request_schema, &q);
}

/* ---- reads ---- */

static void
sessions_list(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_sessions	 a;

	if (decoded(r, &indexed_sessions_schema, body, len, &a) == -1)
		return;
	meta_headers(r, body, len, false);
	reply_sessions(r, &a);
}

static void
ask_id(struct request *r, const char *method, const char *id)
{
	struct session_id_request	q = { 0 };
	struct read_options		o;

	if (read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.session_id, id);
	str_set(&q.session, id);
	ask_catalogd(r, method, &session_id_request_schema, &q, sessions_list);
	schema_clear(&session_id_request_schema, &q);
	read_options_clear(&o);
}

void
ep_session_info(struct request *r)
{
	if (require_name(r, "session"))
		ask_id(r, "Session.Get", path_id(r));
}

void
ep_session_list(struct request *r)
{
	ask_id(r, "Session.List", NULL);
}

void
ep_session_node(struct request *r)
{
	ask_node(r, "Session.NodeSessions", sessions_list);
}
