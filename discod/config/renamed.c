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

bool
renamed_has_conflict(const struct value *v)
{
	return v->ignored != NULL && !value_equal(v, v->ignored);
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
renamed_report(struct config *c)
{
	for (enum key key = 0; key < KEY_MAX; key++) {
		const struct value	*v = &c->values->v[key];

		if (renamed_has_conflict(v))
			report_ignored(c, v->ignored->where, "%s is ignored, "
			    "because %s has another value at %s; remove one of "
			    "them", name_of(key, v->ignored), name_of(key, v),
			    v->where);
	}
	report_exemptions(c);
}
