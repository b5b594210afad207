/*
 * Requests to Vault.  See vault_client.h.
 *
 * All tasks with the same credentials share one AppRole login, because a secret
 * ID may have a limited number of uses.  Its token is only in memory, so each
 * leader logs in for itself.
 */
#include "catalogd/server/ca/vault_client.h"

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/state.h"
#include "common/base/log.h"
#include "common/pki/x509.h"

#define QUICK_MS	10000	/* for a read, a login or a leaf */
#define SLOW_MS		30000	/* Vault may have to generate an RSA key. */
#define LOGIN_FRESH_MS	10000	/* A newer token is never replaced. */
#define LOGIN_RETRY_MS	1000
#define CHECK_MIN_MS	250
#define FILE_MAX	(1u << 20)
#define REASON_MAX	200
#define TTL_MAX_S	1e9

struct login {
	char			*key;		/* its request, or NULL */
	struct http_call	*call;
	struct ca_waiters	 waiters;
	struct ca_step		*response;	/* or NULL */
	struct ev		*ev;
	uint64_t		 response_ms, used_ms;
};

/* A change of the configuration uses the old login and the new one. */
struct vault_logins {
	struct login	 slot[4];
};

/* ---- requests ---- */

/* Returns the JSON object of names and values, which the caller frees. */
static char *
object_of(const char *const *fields)
{
	struct jw	*jw = jw_new(false);
	char		*text;

	jw_obj(jw);
	for (; fields[0] != NULL; fields += 2) {
		jw_key(jw, fields[0]);
		jw_str(jw, fields[1]);
	}
	jw_end_obj(jw);
	text = xstrdup(jw_text(jw, NULL));
	jw_free(jw);
	return text;
}

/*
 * Returns the contents of a file that the settings name, or NULL.  discod reads
 * only those of its own configuration, so the API cannot make it reveal others.
 */
static const char *
file_text(const struct ca_context *c, enum vault_file which)
{
	const char	*path = c->options->vault.file[which];

	return path == NULL ? NULL :
	    strmap_get(&c->task->srv->conf.ca.files, path);
}

static bool
has_files(const struct ca_context *c)
{
	const struct vault_options	*o = &c->options->vault;

	for (enum vault_file i = 0; i < VAULT_FILES; i++)
		if (o->file[i] != NULL && file_text(c, i) == NULL)
			return ca_task_fail(c->task, "the leader has not read "
			    "%.200s; name that file in connect.ca_config on "
			    "every server, and run \"discoctl reload\"",
			    o->file[i]);
		else if (strlen(str_or(file_text(c, i), "")) > FILE_MAX)
			return ca_task_fail(c->task, "%.200s has more than "
			    "1 MiB of certificates", o->file[i]);
	return true;
}

static void
put_segment(struct wbuf *url, const char *segment)
{
	if (segment != NULL)
		wb_printf(url, "/%s", segment);
}

/* Builds a request without a token.  The caller clears it. */
static void
build_request(const struct ca_context *c, const struct vault_request *q,
    struct msg_fetch *m)
{
	const struct vault_options	*o = &c->options->vault;
	const char			*space = o->space;
	struct wbuf			 url;

	memset(m, 0, sizeof(*m));
	wb_init(&url, 0);
	wb_printf(&url, "%s/v1", o->address);
	put_segment(&url, q->prefix);
	put_segment(&url, q->mount != NULL ? q->mount->path : NULL);
	put_segment(&url, q->path);
	m->url = wb_detach_str(&url);
	m->body = q->fields != NULL ? object_of(q->fields) : xstrdup(q->json);
	m->method = xstrdup(m->body != NULL ? "POST" : "GET");
	m->timeout_ms = m->body != NULL && q->mount != NULL && !q->for_leaf ?
	    SLOW_MS : QUICK_MS;
	strmap_put(&m->headers, "X-Vault-Request", "true");
	if (m->body != NULL)
		strmap_put(&m->headers, "Content-Type", "application/json");
	if (q->mount != NULL)
		space = str_or(q->mount->space, space);
	if (space != NULL)
		strmap_put(&m->headers, "X-Vault-Namespace", space);
	m->ca = xstrdup(str_or(file_text(c, VAULT_CA_FILE),
	    file_text(c, VAULT_CA_PATH)));
	m->cert = xstrdup(file_text(c, VAULT_CERT_FILE));
	m->key = xstrdup(file_text(c, VAULT_KEY_FILE));
	m->server_name = xstrdup(o->server_name);
	m->skip_verify = o->skip_verify;
}

/* ---- responses ---- */

static const struct json *
member_of(const struct json *object, const char *name)
{
	return object != NULL && object->type == JSON_OBJECT ?
	    json_get(object, name) : NULL;
}

static const char *
text_of(const struct json *value)
{
	return value != NULL && value->type == JSON_STRING ?
	    str_or(value->str, "") : "";
}

static uint64_t
seconds_of(const struct json *value)
{
	double	 s = value != NULL && value->type == JSON_NUMBER ?
		    strtod(value->str, NULL) : 0;

	return s > 0 && s < TTL_MAX_S ? (uint64_t)s : 0;
}

const struct json *
vault_data(const struct ca_step *response, const char *name)
{
	return member_of(member_of(response->json, "data"), name);
}

const char *
vault_text(const struct ca_step *response, const char *name)
{
	return text_of(vault_data(response, name));
}

/* Copies Vault's first error as one line of printable ASCII. */
static void
copy_reason(const struct ca_step *response, char reason[REASON_MAX])
{
	const struct json	*errors = member_of(response->json, "errors");
	const char		*p = text_of(errors != NULL ?
				    errors->child : NULL);
	size_t			 n = 0;

	for (; *p != '\0' && n < REASON_MAX - 1; p++)
		if (*p > ' ' && *p <= '~')
			reason[n++] = *p;
		else if (n > 0 && reason[n - 1] != ' ')
			reason[n++] = ' ';
	if (n > 0 && reason[n - 1] == ' ')
		n--;
	reason[n] = '\0';
}

/* Some versions of Vault repeat the secret ID in the error of a login. */
static bool
fail_with(const struct ca_context *c, const struct msg_fetch *request,
    const struct ca_step *response, bool quote)
{
	const char	*address = c->options->vault.address;
	char		 reason[REASON_MAX] = "";

	if (response->error != NULL)
		return ca_task_fail(c->task, "cannot reach Vault at %s: %s",
		    address, response->error);
	if (response->status == 503)
		return ca_task_fail(c->task, "Vault at %s is sealed, or has no "
		    "active node (status 503)", address);
	if (quote)
		copy_reason(response, reason);
	return ca_task_fail(c->task, "Vault responded to %s %s with status "
	    "%u%s%s", request->method, request->url, response->status,
	    reason[0] != '\0' ? ": " : "", reason);
}

/* ---- AppRole ---- */

static void
login_clear(struct login *login)
{
	ca_waiters_wake(&login->waiters);
	http_call_cancel(login->call);
	crt_key_free(login->key);
	ca_step_free(login->response);
	memset(login, 0, sizeof(*login));
}

void
vault_logins_free(struct server *srv)
{
	if (srv->vault_logins == NULL)
		return;
	for (size_t i = 0; i < NELEM(srv->vault_logins->slot); i++)
		login_clear(&srv->vault_logins->slot[i]);
	free(srv->vault_logins);
	srv->vault_logins = NULL;
}

/* Returns the login of these settings.  The caller clears its request. */
static struct login *
login_find(const struct ca_context *c, struct msg_fetch *request)
{
	const struct vault_options	*o = &c->options->vault;
	struct server			*srv = c->task->srv;
	struct login			*login, *oldest;
	char				*key;
	const char *const		 fields[] = {
		"role_id", str_or(o->role_id, file_text(c, VAULT_ROLE_ID_FILE)),
		"secret_id",
		str_or(o->secret_id, file_text(c, VAULT_SECRET_ID_FILE)), NULL
	};

	xasprintf(&key, "auth/%s", str_or(o->auth_path, "approle"));
	build_request(c, &(struct vault_request){ .prefix = key,
	    .path = "login", .fields = fields }, request);
	free(key);
	xasprintf(&key, "%s %s %s", request->url, str_or(o->space, ""),
	    request->body);
	if (srv->vault_logins == NULL)
		srv->vault_logins = xcalloc(1, sizeof(*srv->vault_logins));
	oldest = srv->vault_logins->slot;
	for (size_t i = 0; i < NELEM(srv->vault_logins->slot); i++) {
		login = &srv->vault_logins->slot[i];
		if (str_equal(login->key, key)) {
			crt_key_free(key);
			login->used_ms = ev_now(srv->ev);
			return login;
		}
		if (login->used_ms < oldest->used_ms)
			oldest = login;
	}
	login_clear(oldest);
	oldest->key = key;
	oldest->ev = srv->ev;
	oldest->used_ms = ev_now(srv->ev);
	return oldest;
}

static const char *
login_token(const struct login *login)
{
	return login->response == NULL ? "" : text_of(member_of(
	    member_of(login->response->json, "auth"), "client_token"));
}

static void
on_login(const struct msg_fetched *m, void *arg)
{
	struct login	*login = arg;

	login->call = NULL;
	ca_waiters_wake(&login->waiters);
	ca_step_free(login->response);
	login->response = ca_step_of_response(m);
	login->response_ms = ev_now(login->ev);
	if (*login_token(login) != '\0')
		log_info("connect: logged in to Vault with AppRole");
}

/* Returns the borrowed token, or NULL. */
static const char *
get_token(const struct ca_context *c)
{
	struct server		*srv = c->task->srv;
	struct msg_fetch	 request;
	struct login		*login;
	const char		*token = NULL, *why = NULL;

	if (c->options->vault.token != NULL)
		return c->options->vault.token;
	login = login_find(c, &request);
	if (*login_token(login) != '\0')
		token = login_token(login);
	else if (login->response != NULL &&
	    ev_now(srv->ev) - login->response_ms < LOGIN_RETRY_MS)
		(void)fail_with(c, &request, login->response, false);
	else if (login->call == NULL && (login->call = http_call_start(srv,
	    HTTP_VAULT_OTHER, &request, on_login, login, &why)) == NULL)
		(void)ca_task_fail(c->task, "%s", why);
	else
		(void)ca_task_wait(c->task, &login->waiters);
	schema_clear(&msg_fetch_schema, &request);
	return token;
}

/*
 * Makes the next request log in again, once in a task.  Returns false if the
 * token is younger than min_age_ms.
 */
static bool
drop_login(const struct ca_context *c, uint64_t min_age_ms)
{
	struct msg_fetch	 request;
	struct login		*login;

	if (ca_task_find(c->task, "logged out") != NULL)
		return true;
	login = login_find(c, &request);
	schema_clear(&msg_fetch_schema, &request);
	if (ev_now(login->ev) - login->response_ms < min_age_ms)
		return false;
	(void)ca_task_record(c->task, "logged out", "");
	login_clear(login);
	return true;
}

/* ---- calls ---- */

/* Returns the result of any status, or NULL.  The caller clears the request. */
static struct ca_step *
exchange(const struct ca_context *c, const struct vault_request *q,
    struct msg_fetch *request)
{
	struct ca_step	*response;
	const char	*token;
	char		*name;

	build_request(c, q, request);
	xasprintf(&name, "%s %s %s", request->method, request->url,
	    str_or(strmap_get(&request->headers, "X-Vault-Namespace"), ""));
	if ((response = ca_task_find(c->task, name)) == NULL && has_files(c) &&
	    (token = get_token(c)) != NULL) {
		strmap_put(&request->headers, "X-Vault-Token", token);
		ca_task_send(c->task, name, q->for_leaf ? HTTP_VAULT_LEAVES :
		    HTTP_VAULT_OTHER, request);
	}
	free(name);
	return response;
}

struct ca_step *
vault_call(const struct ca_context *c, const struct vault_request *q)
{
	struct msg_fetch	 request;
	struct ca_step		*response = exchange(c, q, &request);

	if (response != NULL && response->status / 100 != 2 &&
	    !(q->may_refuse && response->status >= 400 &&
	    response->status <= 404)) {
		(void)fail_with(c, &request, response, true);
		response = NULL;
	}
	schema_clear(&msg_fetch_schema, &request);
	return response;
}

/* Logs in, and has the new token checked soon. */
static bool
log_in(const struct ca_context *c, uint64_t *next_ms)
{
	*next_ms = LOGIN_RETRY_MS;
	return get_token(c) != NULL;
}

bool
vault_keep_login(const struct ca_context *c, uint64_t *next_ms)
{
	const struct ca_step	*self, *renewed;
	const struct json	*renewable;
	uint64_t		 ttl, full;
	bool			 approle = c->options->vault.token == NULL;

	if ((self = vault_call(c, &(struct vault_request){
	    .path = "auth/token/lookup-self", .may_refuse = true })) == NULL)
		return false;
	if (self->status >= 400 && approle && drop_login(c, LOGIN_FRESH_MS))
		return log_in(c, next_ms);
	if (self->status >= 400)
		return ca_task_fail(c->task, "Vault at %s rejects the token "
		    "(status %u); it has expired, or may not read "
		    "auth/token/lookup-self", c->options->vault.address,
		    self->status);
	ttl = seconds_of(vault_data(self, "ttl"));
	full = seconds_of(vault_data(self, "creation_ttl"));
	renewable = vault_data(self, "renewable");
	if (full == 0)
		return true;
	if (renewable != NULL && renewable->truth && ttl < full * 2 / 3) {
		if ((renewed = vault_call(c, &(struct vault_request){
		    .path = "auth/token/renew-self", .json = "{}" })) == NULL)
			return false;
		ttl = seconds_of(member_of(member_of(renewed->json, "auth"),
		    "lease_duration"));
	}
	/* The token is near its maximum lifetime. */
	if (approle && ttl < full / 2 && drop_login(c, LOGIN_RETRY_MS))
		return log_in(c, next_ms);
	if (CHECK_MIN_MS + ttl * 1000 / 4 < *next_ms)
		*next_ms = CHECK_MIN_MS + ttl * 1000 / 4;
	return true;
}
