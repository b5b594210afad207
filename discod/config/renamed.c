/*
 * Precedence between the two names of a key.  See renamed.h.
 */
#include "discod/config/renamed.h"

#include <stdarg.h>
#include <stdlib.h>

#include "common/base/util.h"
#include "common/response/consul_version.h"

/* Exchanges a value with the one that it has outranked. */
static void
exchange(struct value *v)
{
	struct value	*other = v->ignored, own = *v;

	*v = *other;
	*other = own;
	other->ignored = NULL;
	v->ignored = other;
}

void
renamed_rank(enum key key, struct value *v, struct value *earlier)
{
	/* Consul treats this old name as a key of tls.internal_rpc. */
	bool	later_name_wins = key != KEY_VERIFY_NAME;

	value_free(earlier->ignored);
	earlier->ignored = NULL;
	earlier->last_in_file = false;
	v->last_in_file = true;
	v->ignored = earlier;
	if (v->later_name != later_name_wins)
		exchange(v);
}

/* Returns the name by which a file has set that value. */
static const char *
name_of(enum key key, const struct value *v)
{
	for (const struct key_name *k = config_names; k->path != NULL; k++)
		if (v->later_name && k->kind == NAME_SAME && k->key == key)
			return k->path;
	return config_keys[key].path;
}

static bool
has_conflict(const struct value *v)
{
	return v->ignored != NULL && !value_equal(v, v->ignored);
}

/* Returns the first error that the values would cause, or NULL.  Free it. */
static char *
build_error(const struct config *c, const struct config_env *env)
{
	struct config	 trial = { .values = c->values, .secured = c->secured,
			    .has_kept = c->has_kept, .starting = c->starting };
	struct problems	 p = { 0 };
	struct defs	 none = { 0 };
	char		*error;

	schema_copy(&kept_config_schema, &trial.kept, &c->kept);
	config_build(c->values, &none, env, &trial, &p);
	error = p.line.n > 0 ? xstrdup(p.line.item[0]) : NULL;
	trial.values = NULL;
	config_clear(&trial);
	defs_clear(&none);
	strs_clear(&p.line);
	return error;
}

static bool
builds(const struct config *c, const struct config_env *env)
{
	char	*error = build_error(c, env);
	bool	 ok = error == NULL;

	free(error);
	return ok;
}

static bool
may_fall_back(const struct value *v, enum key key, const struct config *running)
{
	return has_conflict(v) && v->ignored->last_in_file && (running == NULL ||
	    value_equal(v->ignored, &running->values->v[key]));
}

/*
 * Starts from the values that are last in their files, and gives each key its
 * preferred value if that causes no error.  Otherwise it sets the key's error.
 */
static void
fall_back(struct config *c, const struct config_env *env, char *errors[KEY_MAX])
{
	struct value	*v = c->values->v;
	enum key	 keys[KEY_MAX];
	size_t		 n = 0;
	bool		 helps;

	for (enum key key = 0; key < KEY_MAX; key++)
		if (may_fall_back(&v[key], key, env->running))
			keys[n++] = key;
	if (n == 0 || builds(c, env))
		return;
	for (size_t i = 0; i < n; i++)
		exchange(&v[keys[i]]);
	helps = builds(c, env);
	for (size_t i = 0; i < n; i++) {
		exchange(&v[keys[i]]);
		if (helps && (errors[keys[i]] = build_error(c, env)) != NULL)
			exchange(&v[keys[i]]);
	}
}

static void __attribute__((format(printf, 3, 4)))
report_ignored(struct config *c, const char *where, const char *fmt, ...)
{
	va_list	 ap;
	char	*text;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	warning(&c->warnings, where, "%s", text);
	strmap_put(&c->ignored, where, text);
	free(text);
}

/* Reports a key that turns verification off in Consul 1.12, but not here. */
static void
report_no_exemption(struct config *c, enum key key, enum key in_block)
{
	const struct values	*v = c->values;

	if (v_set(v, key) && !v_bool(v, key) && !v_set(v, in_block))
		report_ignored(c, v_where(v, key), "%s is ignored, because "
		    "verify_incoming is true; remove it, or rename it to %s to "
		    "accept callers without a certificate",
		    config_keys[key].path, config_keys[in_block].path);
}

static void
report_exemptions(struct config *c)
{
	const struct values	*v = c->values;
	bool			 https = v_num(v, KEY_PORT_HTTPS) > 0;

	if (!v_bool(v, KEY_VERIFY_IN) ||
	    !consul_version_has(v_str(v, KEY_VERSION), CONSUL_HTTPS_EXEMPTION))
		return;
	if (https && tls_exempts_https(v))
		report_ignored(c, v_where(v, KEY_VERIFY_IN), "verify_incoming "
		    "is ignored for HTTPS, which needs no client certificate "
		    "because verify_incoming_https is false at %s; remove that "
		    "key, or rename it to tls.https.verify_incoming",
		    v_where(v, KEY_VERIFY_IN_HTTPS));
	else if (https)
		report_no_exemption(c, KEY_VERIFY_IN_HTTPS, KEY_HTTPS_IN);
	report_no_exemption(c, KEY_VERIFY_IN_RPC, KEY_RPC_IN);
}

void
renamed_settle(struct config *c, const struct config_env *env)
{
	char	*errors[KEY_MAX] = { 0 };

	fall_back(c, env, errors);
	for (enum key key = 0; key < KEY_MAX; key++) {
		const struct value	*v = &c->values->v[key];

		if (errors[key] != NULL)
			report_ignored(c, v->ignored->where, "%s is ignored in "
			    "favor of %s, because the agent could not start "
			    "with it: %s", name_of(key, v->ignored),
			    name_of(key, v), errors[key]);
		else if (has_conflict(v))
			report_ignored(c, v->ignored->where, "%s is ignored, "
			    "because %s has another value at %s; remove one of "
			    "them", name_of(key, v->ignored), name_of(key, v),
			    v->where);
		free(errors[key]);
	}
	report_exemptions(c);
}
