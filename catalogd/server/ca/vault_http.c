/*
 * The form of Vault's requests and responses.  See vault_http.h.
 */
#include "catalogd/server/ca/vault_http.h"

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/state.h"
#include "common/model/ignored_variables.h"
#include "common/model/vault_host.h"
#include "common/privsep/condition.h"

#define QUICK_MS	10000	/* for a read, a login or a leaf */
#define SLOW_MS		30000	/* Vault may have to generate an RSA key. */
#define REASON_MAX	200
#define SECONDS_MAX	1e11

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

static void
put_segment(struct wbuf *url, const char *segment)
{
	if (segment != NULL)
		wb_printf(url, "/%s", segment);
}

static void
report_namespace(const struct server *srv, const struct vault_options *o)
{
	const char	*name = ignored_namespace(&srv->conf.ignored, o);

	if (name != NULL)
		condition_set(CONDITION_VARIABLE_IGNORED, name,
		    IGNORED_FOR_VAULT);
}

void
vault_build_request(const struct ca_context *c, const struct vault_request *q,
    struct msg_fetch *m)
{
	const struct vault_options	*o = &c->options->vault;
	const char			*space = o->space;
	const struct conf_ca		*host = &c->task->srv->conf.ca;
	char				*address = vault_host_address(host, o);
	struct wbuf			 url;

	memset(m, 0, sizeof(*m));
	wb_init(&url, 0);
	wb_printf(&url, "%s/v1", address);
	free(address);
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
	else
		report_namespace(c->task->srv, o);
	/* A standby that does not forward redirects to the active node. */
	m->follow_307 = true;
	vault_host_set_tls(host, o, m);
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

int64_t
vault_seconds(const struct json *value)
{
	double	 s = value != NULL && value->type == JSON_NUMBER ?
		    strtod(value->str, NULL) : 0;

	return s > 0 && s < SECONDS_MAX ? (int64_t)s : 0;
}

const struct json *
vault_data(const struct ca_step *response, const char *name)
{
	return member_of(member_of(response->json, "data"), name);
}

const struct json *
vault_auth(const struct ca_step *response, const char *name)
{
	return member_of(member_of(response->json, "auth"), name);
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

bool
vault_fail(const struct ca_context *c, const struct msg_fetch *request,
    const struct ca_step *response, bool quote)
{
	char	*address = vault_host_address(&c->task->srv->conf.ca,
		    &c->options->vault);
	char	 reason[REASON_MAX] = "";

	if (quote)
		copy_reason(response, reason);
	if (response->error != NULL)
		(void)ca_task_fail(c->task, "cannot reach Vault at %s: %s",
		    address, response->error);
	else if (response->status == 503)
		(void)ca_task_fail(c->task, "Vault at %s is sealed, or has no "
		    "active node (status 503)", address);
	else
		(void)ca_task_fail(c->task, "Vault responded to %s %s with "
		    "status %u%s%s", request->method, request->url,
		    response->status, reason[0] != '\0' ? ": " : "", reason);
	free(address);
	return false;
}
