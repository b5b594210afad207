/*
 * The endpoints of key history: /v1/disco/kv/history, rollback and retention.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/reply.h"
#include "apid/http/route.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/types/key_history.h"
#include "common/types/kv_session.h"

/* Reads an optional parameter.  Replies 400 and returns false if it is bad. */
static bool
read_number(struct request *r, const char *name, uint64_t *out)
{
	const char	*s = params_get(&r->params, name);

	if (s == NULL)
		return true;
	errno = 0;
	*out = strtoull(s, NULL, 10);
	if (*s != '\0' && s[strspn(s, "0123456789")] == '\0' && errno == 0)
		return true;
	reply_text(r, 400, "Invalid %s: \"%s\"; use a whole number", name, s);
	return false;
}

/* Replies with the server's result, which is true or false. */
static void
on_changed(struct request *r, const uint8_t *body, size_t len)
{
	struct rbuf	rb;

	rb_init(&rb, body, len);
	reply_bool(r, mp_get_bool(&rb));
}

/* ---- history ---- */

static void
on_versions(struct request *r, const uint8_t *body, size_t len)
{
	struct key_version_list	 list;
	struct jw		*jw;

	if (decoded(r, &key_version_list_schema, body, len, &list) == -1)
		return;
	meta_headers(r, body, len, false);
	if (!list.enabled)
		reply_text(r, 404, "History is not enabled for this key; "
		    "enable it with \"discoctl kv retention set PREFIX\"");
	else if (list.versions.n == 0)
		reply_text(r, 404, "No change of this key is recorded");
	else {
		jw = json_of(r);
		write_list(jw, &key_version_schema, list.versions.item,
		    list.versions.n);
		reply_json(r, jw);
	}
	schema_clear(&key_version_list_schema, &list);
}

static void
on_keys(struct request *r, const uint8_t *body, size_t len)
{
	meta_headers(r, body, len, false);
	reply_rows(r, &recorded_key_list_schema, body, len);
}

static void
history_get(struct request *r, bool recurse)
{
	struct key_request	q = { 0 };
	struct read_options	o;

	if (read_options_at_once(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.key, r->tail);
	ask_catalogd(r, recurse ? "Disco.KeyHistoryList" : "Disco.KeyHistory",
	    &key_request_schema, &q, recurse ? on_keys : on_versions);
	schema_clear(&key_request_schema, &q);
	read_options_clear(&o);
}

static void
history_purge(struct request *r, bool recurse)
{
	struct key_purge_request	q = { .recurse = recurse };

	FILL_WRITE(&q, r);
	str_set(&q.key, r->tail);
	ask_catalogd(r, "Disco.PurgeKeyHistory", &key_purge_request_schema, &q,
	    on_changed);
	schema_clear(&key_purge_request_schema, &q);
}

void
ep_key_history(struct request *r)
{
	bool	recurse = params_flag(&r->params, "recurse");

	if (!recurse && !require_name(r, "key name"))
		return;
	if (r->method == M_DELETE)
		history_purge(r, recurse);
	else
		history_get(r, recurse);
}

/* ---- rollback ---- */

static void
on_rolled_back(struct request *r, const uint8_t *body, size_t len)
{
	struct key_rollback_result	result;

	if (decoded(r, &key_rollback_result_schema, body, len, &result) == -1)
		return;
	if (result.found)
		reply_bool(r, result.done);
	else
		reply_text(r, 404, "The history of this key has no version "
		    "with index %s", params_get(&r->params, "index"));
}

static void
key_rollback(struct request *r)
{
	struct key_rollback_request	q = {
		.cas = params_get(&r->params, "cas") != NULL
	};

	if (!require_name(r, "key name") ||
	    !read_number(r, "index", &q.version) ||
	    !read_number(r, "cas", &q.cas_index))
		return;
	if (q.version == 0) {
		reply_text(r, 400, "Missing index; use the ModifyIndex of a "
		    "version in the key's history");
		return;
	}
	FILL_WRITE(&q, r);
	str_set(&q.key, r->tail);
	str_set(&q.cause.by, r->asker.user);
	ask_catalogd(r, "Disco.RollBackKey", &key_rollback_request_schema, &q,
	    on_rolled_back);
	schema_clear(&key_rollback_request_schema, &q);
}

static void
on_plan(struct request *r, const uint8_t *body, size_t len)
{
	meta_headers(r, body, len, false);
	reply_struct(r, &tree_plan_schema, body, len);
}

static void
tree_plan(struct request *r, uint64_t version)
{
	struct tree_plan_request	q = { .version = version };
	struct read_options		o;

	if (read_options_at_once(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.key, r->tail);
	ask_catalogd(r, "Disco.KeyRollbackPlan", &tree_plan_request_schema, &q,
	    on_plan);
	schema_clear(&tree_plan_request_schema, &q);
	read_options_clear(&o);
}

static void
tree_rollback(struct request *r, uint64_t version)
{
	const char			*cas = params_get(&r->params, "cas");
	struct tree_rollback_request	 q = { .version = version };

	/* A repeated request must not undo the first one. */
	if (version == 0 || (cas != NULL && *cas == '\0')) {
		reply_text(r, 400, "Missing %s of the plan that GET returns",
		    version == 0 ? "index; use the Version" : "cas; use the ID");
		return;
	}
	FILL_WRITE(&q, r);
	str_set(&q.key, r->tail);
	str_set(&q.cas, cas);
	str_set(&q.cause.by, r->asker.user);
	ask_catalogd(r, "Disco.RollBackKeys", &tree_rollback_request_schema, &q,
	    on_changed);
	schema_clear(&tree_rollback_request_schema, &q);
}

void
ep_key_rollback(struct request *r)
{
	bool		recurse = params_flag(&r->params, "recurse");
	uint64_t	version = 0;

	if (!recurse && r->method == M_GET)
		reply_text(r, 400, "Missing recurse; only the rollback of a "
		    "prefix has a plan");
	else if (!recurse)
		key_rollback(r);
	else if (!read_number(r, "index", &version))
		return;
	else if (r->method == M_GET)
		tree_plan(r, version);
	else
		tree_rollback(r, version);
}

/* ---- retention ---- */

static void
on_rules(struct request *r, const uint8_t *body, size_t len)
{
	meta_headers(r, body, len, false);
	reply_rows(r, &key_retention_list_schema, body, len);
}

/* Reads a rule's limits.  Replies 400 and returns false if it is invalid. */
static bool
read_limits(struct request *r, struct key_retention *rule)
{
	const char	*age = params_get(&r->params, "max-age"), *error;

	rule->versions = RETENTION_VERSIONS;
	rule->max_age = RETENTION_AGE;
	rule->max_bytes = RETENTION_BYTES;
	if (!read_number(r, "versions", &rule->versions) ||
	    !read_number(r, "max-bytes", &rule->max_bytes))
		return false;
	if (age != NULL && dur_parse(age, &rule->max_age) == -1)
		error = "max-age must be a duration such as 72h";
	else if ((error = key_retention_error(rule)) == NULL)
		return true;
	reply_text(r, 400, "Invalid retention rule: %s", error);
	return false;
}

void
ep_key_retention(struct request *r)
{
	const char			*prefix;
	struct key_retention_request	 q = {
		.remove = r->method == M_DELETE
	};

	if (r->method == M_GET) {
		ask_dc(r, "Disco.KeyRetention", on_rules);
		return;
	}
	if ((prefix = params_get(&r->params, "prefix")) == NULL) {
		reply_text(r, 400, "Missing prefix; use an empty one for all "
		    "keys");
		return;
	}
	str_set(&q.rule.prefix, prefix);
	FILL_WRITE(&q, r);
	if (q.remove || read_limits(r, &q.rule))
		ask_catalogd(r, "Disco.SetKeyRetention",
		    &key_retention_request_schema, &q, on_changed);
	schema_clear(&key_retention_request_schema, &q);
}
