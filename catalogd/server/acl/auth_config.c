/*
 * The configuration of an auth method of any type, and the identity that a
 * login with it yields.  The error messages are Consul's.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/acl/auth_method.h"
#include "catalogd/server/core/reply.h"

/* ---- reading ---- */

static const struct schema_field *
field_of(const struct schema *s, const char *name)
{
	for (size_t i = 0; i < s->nfields; i++)
		if (strcasecmp(s->fields[i].name, name) == 0)
			return &s->fields[i];
	return NULL;
}

static char *
unknown_keys(const struct schema *s, const struct json *config)
{
	const struct json *c;
	struct wbuf w;

	wb_init(&w, 0);
	for (c = config->child; c != NULL; c = c->next)
		if (field_of(s, c->key) == NULL)
			wb_printf(&w, "%s%s", w.len == 0 ? "error decoding "
			    "config: 1 error(s) decoding:\n\n* '' has invalid "
			    "keys: " : ", ", c->key);
	if (w.len > 0)
		return wb_detach_str(&w);
	wb_free(&w);
	return NULL;
}

/* Turns a single string into a list of one. */
static void
wrap(struct json *c)
{
	struct json *only = json_new(JSON_STRING, NULL, 0, c->str, c->len);

	json_set_str(c, NULL);
	c->type = JSON_ARRAY;
	c->child = c->last = only;
}

/*
 * Consul takes numbers for texts, and texts for numbers, and keeps them as they
 * came.
 */
static void
adapt(const struct schema *s, struct json *config)
{
	enum schema_kind kind;
	struct json *c, *item;

	for (c = config->child; c != NULL; c = c->next) {
		kind = field_of(s, c->key)->kind;
		if (kind == K_DUR && c->type == JSON_STRING &&
		    c->str[strspn(c->str, "-0123456789")] == '\0')
			c->type = JSON_NUMBER;
		if (kind != K_DUR && c->type == JSON_NUMBER)
			c->type = JSON_STRING;
		for (item = c->child; item != NULL; item = item->next)
			if (item->type == JSON_NUMBER)
				item->type = JSON_STRING;
		if (kind == K_STRS && c->type == JSON_STRING)
			wrap(c);
	}
}

static char *
config_decode(struct json *config, struct schema *s, void *c)
{
	char *why, err[256];

	if (config->type != JSON_OBJECT)
		return xstrdup("error decoding config: expected an object");
	if ((why = unknown_keys(s, config)) != NULL)
		return why;
	adapt(s, config);
	if (schema_json_decode(s, config, SJ_FOLD | SJ_DURNUM, c, err,
	    sizeof(err), NULL) == -1)
		xasprintf(&why, "error decoding config: %s", err);
	return why;
}

/* Out of the method's JSON, for msgpack of any shape has no other reader. */
static char *
config_read(const struct acl_auth_method *m, struct schema *s, void *c)
{
	struct jw *w = jw_new(false);
	struct json *all, *j;
	char *why = NULL, err[256];
	const char *text;
	size_t n;

	schema_json_encode(&acl_auth_method_schema, m, w);
	text = jw_text(w, &n);
	if ((all = json_parse(text, n, err, sizeof(err))) == NULL)
		xasprintf(&why, "error decoding config: %s", err);
	else {
		j = (struct json *)(uintptr_t)json_get(all, "Config");
		if (j != NULL && j->type != JSON_NULL)
			why = config_decode(j, s, c);
	}
	json_free(all);
	jw_free(w);
	return why;
}

bool
auth_type_known(const char *type)
{
	return strcmp(type, "jwt") == 0 || strcmp(type, AUTH_KUBERNETES) == 0;
}

void
auth_config_clear(struct auth_config *c)
{
	schema_clear(&jwt_config_schema, &c->jwt);
	schema_clear(&kube_config_schema, &c->kube);
}

char *
auth_config_read(const struct acl_auth_method *m, struct auth_config *c)
{
	const char *type = str_or(m->type, "");
	char *why;

	memset(c, 0, sizeof(*c));
	c->is_kubernetes = strcmp(type, AUTH_KUBERNETES) == 0;
	if (!auth_type_known(type))
		xasprintf(&why, "no auth method registered with type: %s",
		    type);
	else if (c->is_kubernetes) {
		if ((why = config_read(m, &kube_config_schema, &c->kube)) ==
		    NULL)
			why = kube_config_check(&c->kube);
	} else if ((why = config_read(m, &jwt_config_schema, &c->jwt)) == NULL)
		why = jwt_config_check(&c->jwt);
	if (why != NULL)
		auth_config_clear(c);
	return why;
}

bool
auth_takes_any_audience(const struct acl_auth_method *m)
{
	struct jwt_config c = { 0 };
	bool any;

	if (!str_equal(m->type, "jwt"))
		return false;
	free(config_read(m, &jwt_config_schema, &c));
	any = jwt_takes_any_audience(&c);
	schema_clear(&jwt_config_schema, &c);
	return any;
}

bool
auth_config_load(const struct acl_auth_method *m, struct auth_config *c,
    struct reply *r)
{
	char *why;

	if ((why = auth_config_read(m, c)) == NULL)
		return true;
	reply_error(r, "auth method validator for \"%s\" could not be "
	    "initialized: %s", m->name, why);
	free(why);
	return false;
}

/* ---- identities ---- */

static void
put_var(struct strmap *vars, const char *prefix, const char *name,
    const char *value)
{
	char *key;

	xasprintf(&key, "%s.%s", prefix, name);
	strmap_put(vars, key, value);
	free(key);
}

/* A variable without a value gets the text `unset`. */
static void
fill_vars(const struct auth_config *c, struct auth_identity *id,
    const char *unset)
{
	const struct kube_account *a = &id->kube.account;
	const char *name;

	id->is_kubernetes = c->is_kubernetes;
	if (c->is_kubernetes) {
		put_var(&id->vars, "serviceaccount", "namespace",
		    str_or(a->name_space, unset));
		put_var(&id->vars, "serviceaccount", "name",
		    str_or(a->name, unset));
		put_var(&id->vars, "serviceaccount", "uid",
		    str_or(a->uid, unset));
	}
	for (size_t i = 0; i < c->jwt.values.n; i++) {
		name = str_or(c->jwt.values.item[i].val, "");
		put_var(&id->vars, "value", name,
		    str_or(strmap_get(&id->jwt.value, name), unset));
	}
}

void
auth_identity_sample(const struct auth_config *c, struct auth_identity *id)
{
	memset(id, 0, sizeof(*id));
	fill_vars(c, id, "fake");
}

bool
auth_identify(struct server *srv, const struct acl_auth_method *m,
    const struct auth_config *c, const char *bearer, struct auth_identity *id,
    struct reply *r)
{
	memset(id, 0, sizeof(*id));
	if (c->is_kubernetes ? !kube_login(srv, m, &c->kube, bearer, id, r) :
	    !jwt_login(srv, &c->jwt, bearer, &id->jwt, r)) {
		auth_identity_clear(id);
		return false;
	}
	fill_vars(c, id, "");
	return true;
}

void
auth_identity_clear(struct auth_identity *id)
{
	schema_clear(&jwt_says_schema, &id->jwt);
	schema_clear(&kube_fields_schema, &id->kube);
	strmap_clear(&id->vars);
	str_set(&id->subject, NULL);
}
