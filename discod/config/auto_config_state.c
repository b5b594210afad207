/*
 * What servers gave this client for its web token (auto_config) lies in
 * auto-config.json of the data directory, as with Consul, and makes the
 * defaults of keys.  Whoever sets one of them in a file or on the command line
 * is heard; of lists both count.  How it got there is provision/auto_config.c's.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/codec/json.h"
#include "common/join/cloud_query.h"
#include "discod/config/config_int.h"

char *
config_kept_path(const char *data_dir)
{
	char	*path;

	xasprintf(&path, "%s/" KEPT_FILE, data_dir);
	return path;
}

/* ---- defaults ---- */

#define AT(member)	offsetof(struct auto_config_settings, member)
static const struct { enum key key; size_t off; } texts[] = {
	{ KEY_DATACENTER, AT(datacenter) },
	{ KEY_PRIMARY_DC, AT(primary) },
	{ KEY_NODE_NAME, AT(node) },
	{ KEY_ACL_POLICY_TTL, AT(acl.policy_ttl) },
	{ KEY_ACL_ROLE_TTL, AT(acl.role_ttl) },
	{ KEY_ACL_TOKEN_TTL, AT(acl.token_ttl) },
	{ KEY_ACL_DOWN, AT(acl.down_policy) },
	{ KEY_ACL_DEFAULT, AT(acl.default_policy) },
	{ KEY_TOKEN_AGENT, AT(acl.tokens.agent) },
	{ KEY_TOKEN_AGENT_MASTER, AT(acl.tokens.agent_master) },
	{ KEY_TOKEN_DEFAULT, AT(acl.tokens.user) },
	{ KEY_ENCRYPT, AT(gossip.encryption.key) },
	{ KEY_TLS_SUITES, AT(tls.ciphers) },
	{ KEY_TLS_MIN, AT(tls.min_version) },
}, switches[] = {
	{ KEY_ACL_ENABLED, AT(acl.enabled) },
	{ KEY_ACL_KEY_LIST, AT(acl.key_list) },
	{ KEY_ENCRYPT_IN, AT(gossip.encryption.verify_incoming) },
	{ KEY_ENCRYPT_OUT, AT(gossip.encryption.verify_outgoing) },
	{ KEY_VERIFY_OUT, AT(tls.verify_outgoing) },
	{ KEY_VERIFY_NAME, AT(tls.verify_name) },
	{ KEY_TLS_PREFER, AT(tls.prefer_server) },
};
#undef AT

/* A server may name hosts to join, but no program, template or cloud. */
static bool
is_plain_host(const char *entry)
{
	static const char	allowed[] = "abcdefghijklmnopqrstuvwxyz"
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:[]";

	return !str_empty(entry) && entry[strspn(entry, allowed)] == '\0';
}

static void
put_defaults(struct values *v, const struct auto_config_settings *s,
    const char *where, struct problems *p)
{
	const char	*at = (const char *)s, *text;
	size_t		 i;

	for (i = 0; i < NELEM(texts); i++) {
		text = *(char *const *)(const void *)(at + texts[i].off);
		/* The servers may have begun to deny since they sent this. */
		if (texts[i].key == KEY_ACL_DEFAULT && str_equal(text, "allow"))
			continue;
		if (!v_set(v, texts[i].key) && !str_empty(text))
			values_text(v, texts[i].key, text, where, p);
	}
	for (i = 0; i < NELEM(switches); i++)
		if (!v_set(v, switches[i].key))
			values_text(v, switches[i].key,
			    *(const bool *)(at + switches[i].off) ? "true" :
			    "false", where, p);
	for (i = 0; i < s->gossip.join.n; i++)
		if (is_plain_host(s->gossip.join.item[i]) &&
		    !strs_has(&v->v[KEY_RETRY_JOIN].list,
		    s->gossip.join.item[i]))
			values_text(v, KEY_RETRY_JOIN, s->gossip.join.item[i],
			    where, p);
}

bool
kept_defaults(struct values *v, const char *dir, struct kept_config *k,
    struct problems *p)
{
	struct json	*tree;
	char		*path, *text, err[256];
	size_t		 len;
	int		 rc = -1;

	if (dir == NULL || !v_bool(v, KEY_AUTO_CONFIG_CLIENT))
		return false;
	path = config_kept_path(dir);
	text = file_read(path, KEPT_MAX, &len);
	if (text == NULL && errno != ENOENT && errno != ENOTDIR)
		problem(p, path, "cannot read the file: %s", strerror(errno));
	if (text != NULL) {
		tree = json_parse(text, len, err, sizeof(err));
		if (tree != NULL)
			rc = schema_json_decode(&kept_config_schema, tree, 0,
			    k, err, sizeof(err), NULL);
		if (rc == -1)
			problem(p, path, "%s; remove the file to fetch the "
			    "configuration from the servers again", err);
		json_free(tree);
		explicit_bzero(text, len);
		free(text);
	}
	if (rc == 0)
		put_defaults(v, &k->settings, path, p);
	free(path);
	return rc == 0;
}

/* ---- certificates ---- */

bool
kept_is_valid(const struct kept_config *k, int64_t now_s)
{
	return k->cert != NULL && gotime_ns(&k->cert->to) / NS_PER_S > now_s &&
	    gotime_ns(&k->cert->from) / NS_PER_S <= now_s;
}

void
kept_certs(const struct kept_config *k, int64_t now_s, struct conf_tls *t)
{
	struct wbuf	w;
	size_t		i;

	if (t->cert == NULL && kept_is_valid(k, now_s)) {
		t->cert = xstrdup(k->cert->cert);
		t->key = xstrdup(k->cert->key);
	}
	wb_init(&w, 0);
	wb_printf(&w, "%s", str_or(t->ca, ""));
	for (i = 0; i < k->manual_roots.n; i++)
		wb_printf(&w, "\n%s", k->manual_roots.item[i]);
	for (i = 0; i < k->ca.roots.n; i++)
		wb_printf(&w, "\n%s", str_or(k->ca.roots.item[i].cert, ""));
	free(t->ca);
	t->ca = wb_detach_str(&w);
}

/* ---- rules ---- */

static void
check_servers(const struct build *b)
{
	const struct strs	*s = &b->v->v[KEY_AUTO_CONFIG_SERVERS].list;
	const char		*where = v_where(b->v, KEY_AUTO_CONFIG_SERVERS);
	char			 host[256];
	size_t			 i;
	int			 port;

	if (s->n == 0)
		problem(b->p, v_where(b->v, KEY_AUTO_CONFIG_CLIENT),
		    "auto_config.enabled requires a list of addresses; set "
		    "auto_config.server_addresses");
	for (i = 0; i < s->n; i++)
		if (cloud_is_query(s->item[i]))
			problem(b->p, where, "auto_config.server_addresses: a "
			    "cloud query is not supported here; use a DNS name");
		else if (strchr(s->item[i], '=') != NULL ||
		    hostport_split(s->item[i], host, sizeof(host), &port) == -1)
			problem(b->p, where, "auto_config.server_addresses: "
			    "'%s' is neither a name nor an address",
			    s->item[i]);
}

/* A client whose file has become empty can run on what it has stored. */
static bool
has_lost_token(const struct config *c)
{
	return c->has_kept && c->lost.n > 0;
}

void
kept_rules(const struct build *b)
{
	const struct values	*v = b->v;
	const char		*where = v_where(v, KEY_AUTO_CONFIG_CLIENT);

	if (!v_bool(v, KEY_AUTO_CONFIG_CLIENT))
		return;
	if (v_bool(v, KEY_SERVER))
		problem(b->p, where, "auto_config.enabled cannot be set to "
		    "true for server agents.");
	else if (b->c->secured)
		problem(b->p, where, "auto_config.enabled cannot be used on a "
		    "node that joined with a ticket; set it to false, or "
		    "remove secure/ from the data directory");
	else if (v_bool(v, KEY_AUTO_ENCRYPT))
		problem(b->p, where, "both auto_encrypt.tls and "
		    "auto_config.enabled cannot be set to true.");
	else if (b->env->dev || v_str(v, KEY_DATA_DIR) == NULL)
		problem(b->p, where, "auto_config.enabled requires a "
		    "persistent -data-dir for keys and certificates");
	else if (b->c->rpc.tls.ca == NULL)
		problem(b->p, where, "auto_config.enabled requires a CA to "
		    "verify the servers; set ca_file or ca_path");
	else if (v_str(v, KEY_AUTO_CONFIG_TOKEN) == NULL &&
	    v_str(v, KEY_AUTO_CONFIG_FILE) == NULL && !has_lost_token(b->c))
		problem(b->p, where, "One of auto_config.intro_token, "
		    "auto_config.intro_token_file or the CONSUL_INTRO_TOKEN "
		    "environment variable must be set to enable auto_config");
	else
		check_servers(b);
}
