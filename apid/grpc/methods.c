/*
 * The methods of the gRPC ports; see methods.h.  Their statuses are Consul's.
 */
#include <bsd/string.h>
#include <stdlib.h>

#include "apid/grpc/message.h"
#include "apid/grpc/methods.h"
#include "apid/rpc/coalesce.h"
#include "common/acl/acl.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "common/privsep/log_budget.h"
#include "common/types/agent.h"
#include "common/types/errors.h"

#define CALL_MS		60000
#define DATAPLANE	"/hashicorp.consul.dataplane.DataplaneService/"
#define ACL_SERVICE_PATH "/hashicorp.consul.acl.ACLService/"
#define NEEDS_TOKEN	"An ACL token must be provided (via the " \
			"`x-consul-token` metadata field) to call this endpoint"
#define MALFORMED	"cannot decode the request"

/* A call with one request and at most one response. */
struct unary {
	struct apid		*apid;
	struct grpc_call	*call;
	struct asker		 asker;
	struct rpc_call		*rpc;		/* while catalogd works */
	struct wbuf		 response;	/* with its prefix */
	size_t			 sent;		/* bytes of it */
	enum grpc_status	 status;
	char			*message;	/* NULL until it has ended */
};

/* ---- responses ---- */

static void
finish(struct unary *u, enum grpc_status status, const char *message)
{
	u->rpc = NULL;
	u->status = status;
	u->message = xstrdup(str_or(message, ""));
	grpc_resume(u->call);
}

static void
respond(struct unary *u, const uint8_t *p, size_t n)
{
	wb_u8(&u->response, 0);
	wb_u32(&u->response, (uint32_t)n);
	if (n > 0)
		wb_bytes(&u->response, p, n);
	finish(u, GRPC_OK, "");
}

/* Ends a call that catalogd has failed.  An outage has a status of its own. */
static void
fail(struct unary *u, enum call_status status, const char *error,
    enum grpc_status otherwise)
{
	if (err_is_permission_denied(error))
		finish(u, GRPC_PERMISSION_DENIED, error);
	else if (err_is_rate_limited(error))
		finish(u, GRPC_RESOURCE_EXHAUSTED, error);
	else if ((status != CALL_ERROR && status != CALL_DENIED) ||
	    err_is_no_leader(error) || err_is_no_servers(error) ||
	    err_is_no_dc_path(error) || err_is_not_executed(error) ||
	    err_is_path_lost(error) || err_is_timeout(error))
		finish(u, GRPC_UNAVAILABLE, error);
	else
		finish(u, otherwise, error);
}

static void
call_catalogd(struct unary *u, const char *method, struct schema *schema,
    const void *request, call_fn *fn)
{
	u->rpc = rpc_call_start(u->apid, &u->asker, PROC_CATALOGD, method,
	    schema, request, CALL_MS, fn, u, NULL);
}

/* ---- GetSupportedDataplaneFeatures ---- */

static void
on_identity(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct unary		*u = arg;
	struct acl_authorized	 a;

	if (status != CALL_OK)
		fail(u, status, error, GRPC_UNAUTHENTICATED);
	else if (schema_decode_all(&acl_authorized_schema, body, len, &a,
	    NULL) == -1)
		finish(u, GRPC_INTERNAL, "cannot decode the token");
	else {
		if (str_equal(a.accessor, ACL_TOKEN_ANONYMOUS))
			finish(u, GRPC_UNAUTHENTICATED, NEEDS_TOKEN);
		else
			respond(u, NULL, 0);
		schema_clear(&acl_authorized_schema, &a);
	}
}

/* The empty list of features keeps the client from calling WatchServers. */
static void
features(struct unary *u, const uint8_t *p, size_t n)
{
	struct acl_authorize q = { .datacenter = u->apid->agent.datacenter };

	(void)p;
	(void)n;
	if (!u->apid->http.acl)
		respond(u, NULL, 0);
	else if (str_empty(grpc_call_token(u->call)))
		finish(u, GRPC_UNAUTHENTICATED, NEEDS_TOKEN);
	else {
		u->asker.token = xstrdup(grpc_call_token(u->call));
		call_catalogd(u, "Agent.Authorize", &acl_authorize_schema, &q,
		    on_identity);
	}
}

/* ---- Login and Logout ---- */

static void
log_write(const struct unary *u, enum call_status status, const char *method)
{
	log_owned(status == CALL_OK ? LOG_ACCEPTED : LOG_UNVERIFIED,
	    u->asker.address, ev_now(u->apid->ev), LOG_L_INFO,
	    "gRPC: %s from %s %s", method, u->asker.address,
	    status == CALL_OK ? "succeeded" : "failed");
}

static void
on_login(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct unary		*u = arg;
	struct acl_token	 token;
	struct wbuf		 w;

	log_write(u, status, "Login");
	if (err_is_acl_not_found(error))
		finish(u, GRPC_INVALID_ARGUMENT, "auth method not found");
	else if (status != CALL_OK)
		fail(u, status, error, GRPC_UNAUTHENTICATED);
	else if (schema_decode_all(&acl_token_schema, body, len, &token,
	    NULL) == -1)
		finish(u, GRPC_INTERNAL, "cannot decode the token");
	else {
		wb_init(&w, 0);
		grpc_login_encode(&token, &w);
		respond(u, w.p, w.len);
		explicit_bzero(w.p, w.len);
		wb_free(&w);
		schema_clear(&acl_token_schema, &token);
	}
}

static void
login(struct unary *u, const uint8_t *p, size_t n)
{
	struct acl_login	q;

	if (!u->apid->http.acl)
		finish(u, GRPC_FAILED_PRECONDITION, ERR_ACL_DISABLED);
	else if (!grpc_login_decode(p, n, &q))
		finish(u, GRPC_INVALID_ARGUMENT, MALFORMED);
	else {
		if (str_empty(q.datacenter))
			str_set(&q.datacenter, u->apid->agent.datacenter);
		call_catalogd(u, "ACL.Login", &acl_login_schema, &q, on_login);
		schema_clear(&acl_login_schema, &q);
	}
}

/* A token that no longer exists counts as logged out. */
static void
on_logout(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	(void)body;
	(void)len;
	log_write(arg, status, "Logout");
	if (status == CALL_OK || err_is_acl_not_found(error))
		respond(arg, NULL, 0);
	else
		fail(arg, status, error, GRPC_INTERNAL);
}

static void
logout(struct unary *u, const uint8_t *p, size_t n)
{
	struct acl_logout	q = { 0 };

	if (!u->apid->http.acl)
		finish(u, GRPC_FAILED_PRECONDITION, ERR_ACL_DISABLED);
	else if (!grpc_logout_decode(p, n, &q))
		finish(u, GRPC_INVALID_ARGUMENT, MALFORMED);
	else if (str_empty(q.token))
		finish(u, GRPC_INVALID_ARGUMENT, "token is required");
	else {
		if (str_empty(q.datacenter))
			str_set(&q.datacenter, u->apid->agent.datacenter);
		u->asker.token = xstrdup(q.token);
		call_catalogd(u, "ACL.Logout", &acl_logout_schema, &q,
		    on_logout);
	}
	schema_clear(&acl_logout_schema, &q);
}

/* ---- routing ---- */

static const struct unary_method {
	const char	*path;
	void		(*start)(struct unary *, const uint8_t *, size_t);
} methods[] = {
	{ DATAPLANE "GetSupportedDataplaneFeatures", features },
	{ ACL_SERVICE_PATH "Login", login },
	{ ACL_SERVICE_PATH "Logout", logout }
};

/* The calls that only a sidecar makes, by the start of their paths. */
static const struct {
	const char	*prefix, *program;
} sidecar_calls[] = {
	{ "/envoy.", "Envoy" },
	{ DATAPLANE "GetEnvoyBootstrapParams", "Consul Dataplane" },
	{ "/hashicorp.consul.dns.", "Consul Dataplane" }
};

static const struct unary_method *
unary_find(const char *path)
{
	for (size_t i = 0; i < NELEM(methods); i++)
		if (strcmp(methods[i].path, path) == 0)
			return &methods[i];
	return NULL;
}

enum grpc_status
grpc_method_route(bool served, const char *ip, const char *path,
    const char **message)
{
	if (served && unary_find(path) != NULL)
		return GRPC_OK;
	for (size_t i = 0; i < NELEM(sidecar_calls); i++)
		if (strncmp(path, sidecar_calls[i].prefix,
		    strlen(sidecar_calls[i].prefix)) == 0) {
			condition_set(CONDITION_XDS_REFUSED,
			    sidecar_calls[i].program, "The last such gRPC call "
			    "came from %s.", ip);
			*message = "disco has no xDS, so Envoy, Consul "
			    "Dataplane and injected pods do not work";
			return GRPC_UNIMPLEMENTED;
		}
	*message = served ? "disco serves only "
	    "GetSupportedDataplaneFeatures, Login and Logout on this port" :
	    "this port is only for sidecars; call a gRPC port of a server";
	return GRPC_UNIMPLEMENTED;
}

void *
grpc_method_open(struct apid *a, const char *ip, struct grpc_call *call,
    const uint8_t *p, size_t n)
{
	struct unary	*u = xcalloc(1, sizeof(*u));

	u->apid = a;
	u->call = call;
	strlcpy(u->asker.address, ip, sizeof(u->asker.address));
	wb_init(&u->response, 0);
	unary_find(grpc_call_path(call))->start(u, p, n);
	return u;
}

size_t
grpc_method_read(void *handle, uint8_t *buf, size_t len,
    enum grpc_status *status, const char **message)
{
	struct unary	*u = handle;
	size_t		 n = u->response.len - u->sent;

	if (n > len)
		n = len;
	if (n > 0)
		memcpy(buf, u->response.p + u->sent, n);
	u->sent += n;
	*status = u->status;
	*message = u->message;
	return n;
}

void
grpc_method_close(void *handle)
{
	struct unary	*u = handle;

	if (u->rpc != NULL)
		rpc_call_cancel(u->rpc);
	if (u->response.len > 0)
		explicit_bzero(u->response.p, u->response.len);
	wb_free(&u->response);
	asker_clear(&u->asker);
	free(u->message);
	free(u);
}
