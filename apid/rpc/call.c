/*
 * From a request to a CALL and back: asks the other daemons, and replies with what
 * they answer.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/reply.h"
#include "apid/http/request.h"
#include "apid/metrics/counters.h"
#include "apid/rpc/authz.h"
#include "apid/rpc/call.h"
#include "apid/rpc/coalesce.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/rpc/response_cache.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/errors.h"
#include "common/types/rpc.h"

/* A call must outlive the longest blocking query by what a server adds. */
#define CALL_TIMEOUT_MS	30000
#define CALL_BRIEF_MS	2000
#define CALL_LONG_MS	300000
#define WAIT_MAX_NS	(600 * NS_PER_S)

/* The failures that the callback gets, as a NULL body. */
enum failures {
	PASS_NONE,
	PASS_ALL,
	PASS_OUTAGES,		/* all but denials */
	PASS_UNAVAILABLE,	/* a missing permission or method */
	PASS_OPEN_KEYRING	/* ERR_KEYRING_OPEN */
};

/* One call to another daemon, which a request waits for. */
struct api_call {
	struct request	*r;
	struct rpc_call	*call;
	answered_fn	*fn;
	enum failures	 failures;
	bool		 same;		/* the reply may be shared: response_cache.c */
};

static bool
is_passed(enum failures failures, const char *error)
{
	if (failures == PASS_UNAVAILABLE)
		return err_is_permission_denied(error) ||
		    err_is_unknown_method(error);
	if (failures == PASS_OPEN_KEYRING)
		return err_is_keyring_open(error);
	return failures == PASS_ALL ||
	    (failures == PASS_OUTAGES && !err_is_denial(error));
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct api_call	*k = arg;
	struct request	*r = k->r;
	answered_fn	*fn = k->fn;
	enum failures	 failures = k->failures;
	bool		 same = k->same;

	request_on_cancel(r, NULL, NULL);
	free(k);
	if (status != CALL_OK)
		count_call(r->apid->counters, true);
	if (status == CALL_OK && same)
		same_answer(r, fn, body, len);
	else if (status == CALL_OK)
		fn(r, body, len);
	else if (is_passed(failures, error))
		fn(r, NULL, 0);
	else {
		/* Consul leaves these out when a query is not found. */
		if (!err_is_query_not_found(error))
			failed_read_headers(r);
		reply_failure(r, status, error);
	}
}

static void
on_cancel(void *arg)
{
	struct api_call	*k = arg;

	rpc_call_cancel(k->call);
	free(k);
}

static bool
is_alike(const void *a, const void *b)
{
	const struct api_call	*ka = a, *kb = b;

	return ka->fn == kb->fn && ka->same && kb->same &&
	    same_asked(ka->r, kb->r);
}

static void
ask_now(struct request *r, enum proc peer, const char *method,
    struct schema *schema, const void *obj, uint64_t timeout_ms,
    answered_fn *fn, enum failures failures)
{
	struct api_call	*k = xcalloc(1, sizeof(*k));

	count_call(r->apid->counters, false);
	k->r = r;
	k->fn = fn;
	k->failures = failures;
	k->same = peer == PROC_CATALOGD && failures == PASS_NONE;
	k->call = rpc_call_start(r->apid, &r->asker, peer, method, schema, obj,
	    timeout_ms, on_answer, k, is_alike);
	request_on_cancel(r, on_cancel, k);
}

/* A call that waits until it is known that the client may have it. */
struct judged_call {
	enum proc	 peer;
	const char	*method;
	struct schema	*schema;
	void		*obj;
	uint64_t	 timeout_ms;
	answered_fn	*fn;
	enum failures	 failures;
};

static void
judged_call_free(void *arg)
{
	struct judged_call	*c = arg;

	schema_clear(c->schema, c->obj);
	free(c->obj);
	free(c);
}

static void
on_judged(struct request *r, const struct acl_authorized *a, void *arg)
{
	const struct judged_call	*c = arg;

	(void)a;
	ask_now(r, c->peer, c->method, c->schema, c->obj, c->timeout_ms, c->fn,
	    c->failures);
}

/*
 * Has the method's right to be judged here?  catalogd judges its own, and that of
 * the route is judged already.  Rows are left out by whoever shows them.
 */
static bool
is_judged_here(const struct request *r, enum proc peer, unsigned right)
{
	return r->apid->http.acl && peer != PROC_CATALOGD &&
	    right != METHOD_ANYBODY && right != METHOD_ROWS &&
	    right != r->route->right;
}

static void
ask(struct request *r, enum proc peer, const char *method,
    struct schema *schema, const void *obj, uint64_t timeout_ms,
    answered_fn *fn, enum failures failures)
{
	unsigned		 right = method_find(method)->right;
	struct judged_call	*c;

	if (!is_judged_here(r, peer, right)) {
		ask_now(r, peer, method, schema, obj, timeout_ms, fn, failures);
		return;
	}
	c = xcalloc(1, sizeof(*c));
	*c = (struct judged_call){ peer, method, schema,
	    xcalloc(1, schema->size), timeout_ms, fn, failures };
	schema_copy(schema, c->obj, obj);
	rights_need(r, right, on_judged, c, judged_call_free);
}

static uint64_t
query_timeout_ms(const struct request *r)
{
	int64_t	most = r->apid->http.max_query_time;

	if (most <= 0)
		most = WAIT_MAX_NS;
	/* A blocking read may take ?wait and a sixteenth of it. */
	return CALL_TIMEOUT_MS +
	    (uint64_t)(params_get(&r->params, "index") != NULL ||
	    params_get(&r->params, "hash") != NULL ?
	    most / NS_PER_MS + most / 16 / NS_PER_MS : 0);
}

void
ask_catalogd(struct request *r, const char *method, struct schema *schema,
    const void *obj, answered_fn *fn)
{
	ask(r, PROC_CATALOGD, method, schema, obj, query_timeout_ms(r), fn,
	    PASS_NONE);
}

void
probe_catalogd(struct request *r, const char *method, struct schema *schema,
    const void *obj, answered_fn *fn)
{
	ask(r, PROC_CATALOGD, method, schema, obj, query_timeout_ms(r), fn,
	    PASS_UNAVAILABLE);
}

void
probe_keyring(struct request *r, const struct keyring_request *q,
    answered_fn *fn)
{
	ask(r, PROC_CATALOGD, "Internal.KeyringOperation",
	    &keyring_request_schema, q, CALL_TIMEOUT_MS, fn, PASS_OPEN_KEYRING);
}

void
ask_catalogd_long(struct request *r, const char *method, struct schema *schema,
    const void *obj, answered_fn *fn)
{
	ask(r, PROC_CATALOGD, method, schema, obj, CALL_LONG_MS, fn, PASS_NONE);
}

void
try_catalogd(struct request *r, const char *method, struct schema *schema,
    const void *obj, answered_fn *fn)
{
	ask(r, PROC_CATALOGD, method, schema, obj, CALL_TIMEOUT_MS, fn,
	    PASS_OUTAGES);
}

void
offer_catalogd(struct request *r, const char *method, struct schema *schema,
    const void *obj, answered_fn *fn)
{
	ask(r, PROC_CATALOGD, method, schema, obj, CALL_BRIEF_MS, fn, PASS_ALL);
}

void
ask_gossipd(struct request *r, const char *method, struct schema *schema,
    const void *obj, answered_fn *fn)
{
	ask(r, PROC_GOSSIPD, method, schema, obj, CALL_TIMEOUT_MS, fn,
	    PASS_NONE);
}

void
try_gossipd(struct request *r, const char *method, struct schema *schema,
    const void *obj, answered_fn *fn)
{
	ask(r, PROC_GOSSIPD, method, schema, obj, CALL_TIMEOUT_MS, fn,
	    PASS_OUTAGES);
}

void
ask_discod(struct request *r, const char *method, answered_fn *fn)
{
	struct empty	none = { 0 };

	ask_discod_with(r, method, &empty_schema, &none, fn);
}

void
ask_discod_with(struct request *r, const char *method, struct schema *schema,
    const void *obj, answered_fn *fn)
{
	ask(r, PROC_DISCOD, method, schema, obj, CALL_TIMEOUT_MS, fn,
	    PASS_NONE);
}

bool
require_name(struct request *r, const char *what)
{
	if (*r->tail != '\0')
		return true;
	reply_text(r, 400, "Missing %s", what);
	return false;
}

void
ask_dc_with(struct request *r, const char *method, struct dc_request *q,
    answered_fn *fn)
{
	struct read_options	o;

	if (read_options(r, &o) == 0) {
		FILL_OPTIONS(q, &o);
		FILL_SOURCE(q, &o);
		ask_catalogd(r, method, &dc_request_schema, q, fn);
		read_options_clear(&o);
	}
	schema_clear(&dc_request_schema, q);
}

void
ask_dc(struct request *r, const char *method, answered_fn *fn)
{
	struct dc_request	q = { 0 };

	ask_dc_with(r, method, &q, fn);
}

void
ask_node(struct request *r, const char *method, answered_fn *fn)
{
	struct node_request	q = { 0 };
	struct read_options	o;

	if (!require_name(r, "node name") || read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.node, r->tail);
	ask_catalogd(r, method, &node_request_schema, &q, fn);
	schema_clear(&node_request_schema, &q);
	read_options_clear(&o);
}
