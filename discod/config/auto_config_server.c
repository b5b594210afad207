/*
 * auto_config.authorization: what a server gives to Consul's clients that show
 * a web token, and whose tokens count.  Whether the keys and assertions are good
 * catalogd finds out, which has the cryptography.
 */
#include <stdlib.h>
#include <string.h>

#include "common/types/auto_config.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "discod/config/config_int.h"

static char *
ttl_text(int64_t ns)
{
	char	 text[32];

	return xstrdup(dur_format(ns, text, sizeof(text)));
}

/* The same for all clients. */
static void
fill_settings(const struct build *b, struct auto_config_settings *s)
{
	const struct config	*c = b->c;
	const struct conf_acl	*a = &c->catalog.acl;
	const struct conf_tls	*t = &c->rpc.tls;

	s->datacenter = xstrdup(c->agent.datacenter);
	s->primary = xstrdup(c->agent.primary_datacenter);
	s->acl.enabled = a->enabled;
	s->acl.policy_ttl = ttl_text(a->policy_ttl);
	s->acl.role_ttl = ttl_text(a->role_ttl != 0 ? a->role_ttl :
	    a->policy_ttl);
	s->acl.token_ttl = ttl_text(a->token_ttl);
	s->acl.down_policy = xstrdup(a->down_policy);
	s->acl.default_policy = xstrdup(a->default_allow ? "allow" : "deny");
	s->acl.key_list = a->key_list;
	s->gossip.encryption.verify_incoming = c->gossip.verify_incoming;
	s->gossip.encryption.verify_outgoing = c->gossip.verify_outgoing;
	s->tls.verify_outgoing = t->verify_outgoing;
	s->tls.verify_name = t->verify_name;
	s->tls.ciphers = xstrdup(t->ciphers);
	s->tls.min_version = xstrdup(t->min_version);
	s->tls.prefer_server = t->prefer_server;
}

void
auto_config_jwt(const struct values *v, struct jwt_config *j)
{
	strs_copy(&j->algs, &v->v[KEY_JWT_ALGS].list);
	strs_copy(&j->audiences, &v->v[KEY_JWT_AUDIENCES].list);
	j->issuer = xstrdup(v_str(v, KEY_JWT_ISSUER));
	strmap_copy(&j->values, &v->v[KEY_JWT_VALUES].map);
	strmap_copy(&j->lists, &v->v[KEY_JWT_LISTS].map);
	j->expiration_leeway = v_num(v, KEY_JWT_EXPIRATION);
	j->not_before_leeway = v_num(v, KEY_JWT_NOT_BEFORE);
	j->clock_skew_leeway = v_num(v, KEY_JWT_CLOCK);
	strs_copy(&j->pems, &v->v[KEY_JWT_PEMS].list);
	j->keys_url = xstrdup(v_str(v, KEY_JWT_KEYS));
	j->keys_ca = xstrdup(v_str(v, KEY_JWT_KEYS_CA));
	j->provider_url = xstrdup(v_str(v, KEY_JWT_PROVIDER));
	j->provider_ca = xstrdup(v_str(v, KEY_JWT_PROVIDER_CA));
}

/* What is given is secret, and so takes TLS. */
static void
check(const struct build *b)
{
	const struct values	*v = b->v;
	const char		*where = v_where(v, KEY_AUTO_CONFIG);
	const char		*key = config_keys[KEY_AUTO_CONFIG].path;
	const struct conf_agent	*a = &b->c->agent;
	/* The configuration is loaded again once the host has credentials. */
	bool			 unenrolled = b->env->enrolls && !b->c->secured;

	if (!a->server)
		problem(b->p, where, "%s cannot be set to true for client "
		    "agents", key);
	else if (b->c->rpc.tls.cert == NULL && !unenrolled)
		problem(b->p, where, "%s requires a TLS certificate for the "
		    "server; set cert_file and key_file", key);
	else if (b->c->catalog.acl.enabled && !v_bool(v, KEY_ACL_REPLICATE) &&
	    strcmp(a->datacenter, a->primary_datacenter) != 0)
		problem(b->p, where, "%s: outside the primary datacenter, set "
		    "acl.enable_token_replication so that the server can "
		    "create tokens for clients", key);
	else if (!tls_enrolls_others(v, KEY_AUTO_CONFIG) && !unenrolled)
		warning(&b->c->warnings, where, "%s: clients will get no "
		    "certificates; set connect.enabled and ca_file", key);
}

void
auto_config_build(const struct build *b)
{
	struct auto_config_offer	 o = { 0 };
	struct wbuf			 w;

	if (!v_bool(b->v, KEY_AUTO_CONFIG))
		return;
	check(b);
	fill_settings(b, &o.settings);
	auto_config_jwt(b->v, &o.jwt);
	strs_copy(&o.assertions, &b->v->v[KEY_JWT_ASSERTIONS].list);
	wb_init(&w, 0);
	schema_encode_lean(&auto_config_offer_schema, &o, &w);
	bytes_set(&b->c->catalog.auto_config, w.p, w.len);
	wb_free(&w);
	schema_clear(&auto_config_offer_schema, &o);
}
