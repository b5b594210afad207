/*
 * The rules that hold for the value of a key, and between keys.  Pure.
 */
#include <bsd/string.h>

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/entries/config_entry.h"
#include "common/entries/config_validate.h"
#include "common/model/check_kind.h"
#include "common/model/cidr.h"
#include "common/model/definition.h"
#include "common/privsep/call.h"
#include "common/privsep/proc.h"
#include "common/response/consul_version.h"
#include "common/snapshot/archive.h"
#include "common/takeover/loss.h"
#include "common/types/limits.h"
#include "discod/config/ca_settings.h"
#include "discod/config/config_int.h"

#define ROTATE_MIN_S	10	/* a rotation takes seconds */

/* Numbers that Consul bounds. */
static const struct { enum key key; int64_t min, max; } bounds[] = {
	{ KEY_BOOTSTRAP_EXPECT, 0, INT64_MAX },
	{ KEY_DNS_UDP_LIMIT, 0, INT64_MAX },
	{ KEY_DNS_A_LIMIT, 0, INT64_MAX },
	{ KEY_AP_TRAILING, 0, INT64_MAX },
	{ KEY_RETRY_MAX, 0, INT64_MAX },
	{ KEY_RETRY_MAX_WAN, 0, INT64_MAX },
	{ KEY_OUTPUT_MAX, 1, INT64_MAX },
	{ KEY_RAFT_MULT, 1, 10 },
	{ KEY_PROTOCOL, 2, 3 },
	{ KEY_SOA_REFRESH, 0, UINT32_MAX },
	{ KEY_SOA_RETRY, 0, UINT32_MAX },
	{ KEY_SOA_EXPIRE, 0, UINT32_MAX },
	{ KEY_SOA_MIN_TTL, 0, UINT32_MAX },
	{ KEY_LIM_RESPONSE, 0, CALL_BODY_MAX },
	{ KEY_LIM_RESTORE, 0, ARCHIVE_STATE_MAX },
	{ KEY_LIM_STREAM_MEMORY, 1 << 20, INT64_MAX },
	{ KEY_LIM_SCRIPTS, 1, 1024 },
	{ KEY_LIM_QUOTAS, 1, 1000 },
	{ KEY_LIM_MEMBERS, 2, 1000000 },
	{ KEY_LAN_GOSSIP_NODES, 1, 64 },
	{ KEY_LAN_SUSPICION, 1, 1000 },
	{ KEY_LAN_RETRANSMIT, 1, 1000 },
	{ KEY_LAN_GOSSIP_INTERVAL, NS_PER_MS, INT64_MAX },
	{ KEY_LAN_PROBE_INTERVAL, NS_PER_MS, INT64_MAX },
	{ KEY_LAN_PROBE_TIMEOUT, NS_PER_MS, INT64_MAX },
	{ KEY_WAN_GOSSIP_NODES, 1, 64 },
	{ KEY_WAN_SUSPICION, 1, 1000 },
	{ KEY_WAN_RETRANSMIT, 1, 1000 },
	{ KEY_WAN_GOSSIP_INTERVAL, NS_PER_MS, INT64_MAX },
	{ KEY_WAN_PROBE_INTERVAL, NS_PER_MS, INT64_MAX },
	{ KEY_WAN_PROBE_TIMEOUT, NS_PER_MS, INT64_MAX },
	{ KEY_RETRY_INTERVAL, NS_PER_MS, INT64_MAX },
	{ KEY_SNAP_INTERVAL, 0, INT64_MAX },
	{ KEY_DNS_WORKERS, 1, DNS_WORKERS_MAX },
	{ KEY_DNS_MAX_VIEWS, DNS_VIEWS_MIN, UINT32_MAX },
	{ KEY_SNAP_RETAIN, 1, INT64_MAX },
	{ KEY_HISTORY_RETAIN, 0, INT64_MAX },
	{ KEY_RETRY_INTERVAL_WAN, NS_PER_MS, INT64_MAX },
};

/* Limits that can be raised beyond what disco supports, as Consul allows. */
static const struct { enum key key; int64_t bytes; const char *what; } caps[] = {
	{ KEY_LIM_KV, LIMITS_WRITE_MAX, "a write" },
	{ KEY_LIM_TXN, LIMITS_WRITE_MAX, "a write" },
	{ KEY_OUTPUT_MAX, CHECK_OUTPUT_LIMIT, "the output of a check" },
};

/* Text that is one of a few words. */
static const struct { enum key key; const char *words; } choices[] = {
	{ KEY_ACL_DEFAULT, "allow deny" },
	{ KEY_INTENTION_POLICY, "allow deny" },
	{ KEY_ACL_DOWN, "allow deny extend-cache async-cache" },
#define VERSIONS "tls10 tls11 tls12 tls13 TLSv1_0 TLSv1_1 TLSv1_2 TLSv1_3 " \
		 "TLS_AUTO"
	{ KEY_TLS_MIN, VERSIONS },
	{ KEY_RPC_MIN, VERSIONS },
	{ KEY_HTTPS_MIN, VERSIONS },
	{ KEY_GRPC_MIN, VERSIONS },
	{ KEY_SANDBOX, "required optional" },
	{ KEY_LIM_MODE, "disabled permissive enforcing" },
};

static void
bound_text(const struct key_info *k, int64_t n, char *buf, size_t len)
{
	if (k->type == T_DUR)
		dur_format(n, buf, len);
	else
		snprintf(buf, len, "%lld", (long long)n);
}

static void
check_bounds(const struct build *b)
{
	char is[32], min[32], max[32];
	const struct key_info *k;
	int64_t n;
	size_t i;

	for (i = 0; i < NELEM(bounds); i++) {
		k = &config_keys[bounds[i].key];
		n = v_num(b->v, bounds[i].key);
		if ((n >= bounds[i].min && n <= bounds[i].max) ||
		    (k->def == NULL && !v_set(b->v, bounds[i].key)))
			continue;
		bound_text(k, n, is, sizeof(is));
		bound_text(k, bounds[i].min, min, sizeof(min));
		bound_text(k, bounds[i].max, max, sizeof(max));
		if (bounds[i].max == INT64_MAX && bounds[i].min == 0)
			problem(b->p, v_where(b->v, bounds[i].key), "%s cannot "
			    "be %s. Must be greater than or equal to zero",
			    k->path, is);
		else if (bounds[i].max == INT64_MAX)
			problem(b->p, v_where(b->v, bounds[i].key), "%s cannot "
			    "be %s. Must be at least %s", k->path, is, min);
		else
			problem(b->p, v_where(b->v, bounds[i].key), "%s cannot "
			    "be %s. Must be between %s and %s", k->path, is,
			    min, max);
	}
}

static bool
word_in(const char *words, const char *word)
{
	size_t n, len = strlen(word);

	for (; *words != '\0'; words += n + (words[n] == ' ')) {
		n = strcspn(words, " ");
		if (n == len && strncmp(words, word, n) == 0)
			return true;
	}
	return false;
}

static void
check_choices(const struct build *b)
{
	const char *text;
	size_t i;

	for (i = 0; i < NELEM(choices); i++) {
		text = v_str(b->v, choices[i].key);
		if (text != NULL && !word_in(choices[i].words, text))
			problem(b->p, v_where(b->v, choices[i].key),
			    "%s: \"%s\" is not valid; use one of: %s",
			    config_keys[choices[i].key].path, text,
			    choices[i].words);
	}
}

/* Does it ask for anything but the default? */
static bool
value_given(const struct value *v, const struct key_info *k)
{
	switch (k->type) {
	case T_BOOL:
		return v->truth != (strcmp(str_or(k->def, ""), "true") == 0);
	case T_INT:
	case T_UINT:
	case T_PORT:
	case T_DUR:
		return v->num > 0;
	case T_FLOAT:
		return v->real > 0;
	case T_STR:
		return strcmp(str_or(v->str, ""), str_or(k->def, "")) != 0;
	case T_STRS:
		return v->list.n > 0;
	case T_STRMAP:
	case T_DURMAP:
		return v->map.n > 0;
	case T_OBJ:
	case T_LIST:
	case T_WATCHES:
	case T_ENTRIES:
	case T_SERVICE:
	case T_SERVICES:
	case T_CHECK:
	case T_CHECKS:
		break;
	}
	return true;
}

/* What to do instead of what a key asks for. */
#define NOT_SENT "send metrics to telemetry.statsd_address or " \
	"dogstatsd_addr, or read them from /v1/agent/metrics?format=prometheus"
static const struct { enum key key; const char *text; } instead[] = {
	{ KEY_TEL_CIR_TOKEN, NOT_SENT },
	{ KEY_TEL_CIR_SUBMIT, NOT_SENT },
	{ KEY_NO_REMOTE_EXEC, "this agent never runs the commands of \"consul "
	    "exec\"; use SSH or a similar tool" },
};

/* Whoever sets these must not believe that they have an effect. */
static void
warn_unused(const struct build *b)
{
	const struct value *v;
	size_t i, j;

	for (i = 0; i < KEY_MAX; i++) {
		v = &b->v->v[i];
		if (!(config_keys[i].flags & KF_WARN) || !v->set ||
		    !value_given(v, &config_keys[i]))
			continue;
		for (j = 0; j < NELEM(instead); j++)
			if (instead[j].key == i)
				break;
		warning(&b->c->warnings, v->where,
		    "%s is accepted, but has no effect%s%s",
		    config_keys[i].path, j < NELEM(instead) ? ": " : "",
		    j < NELEM(instead) ? instead[j].text : "");
	}
}

/* For a certificate of the servers: whom to ask, and for which names. */
static void
check_auto_encrypt(const struct build *b)
{
	const struct values *v = b->v;
	const struct strs *ip = &v->v[KEY_AUTO_ENCRYPT_IP].list;
	const char *key = config_keys[KEY_AUTO_ENCRYPT].path;
	const char *where = v_where(v, KEY_AUTO_ENCRYPT);
	uint8_t addr[16];
	size_t i;

	for (i = 0; i < ip->n; i++)
		if (inet_pton(AF_INET, ip->item[i], addr) != 1 &&
		    inet_pton(AF_INET6, ip->item[i], addr) != 1)
			problem(b->p, v_where(v, KEY_AUTO_ENCRYPT_IP),
			    "%s: '%s' is not an IP address",
			    config_keys[KEY_AUTO_ENCRYPT_IP].path, ip->item[i]);
	if (!v_bool(v, KEY_AUTO_ENCRYPT))
		return;
	if (!tls_enrolls(v))
		warning(&b->c->warnings, where, "%s: this node uses its "
		    "cert_file, and fetches no certificate from the servers",
		    key);
	else if (v_bool(v, KEY_SERVER))
		problem(b->p, where, "%s can only be used on a client; set "
		    "cert_file and key_file on this server", key);
}

char *
config_entry_remark(const char *json, bool *invalid)
{
	struct config_entry e;
	char *text;

	if ((text = config_entry_from_text(json, &e)) == NULL)
		text = config_entry_check(&e);
	if (!(*invalid = text != NULL))
		text = config_entry_warning(&e);
	for (char *c = text; c != NULL && *c != '\0'; c++)
		if (*c == '\n' || *c == '\t')
			*c = ' ';
	schema_clear(&config_entry_schema, &e);
	return text;
}

/* An entry with fields of a later Consul must not stop the agent. */
static void
check_entries(const struct build *b)
{
	const struct strs *list = &b->v->v[KEY_CONFIG_ENTRIES].list;
	char *text;
	bool invalid;

	for (size_t i = 0; i < list->n; i++) {
		text = config_entry_remark(list->item[i], &invalid);
		if (text != NULL)
			warning(&b->c->warnings, v_where(b->v,
			    KEY_CONFIG_ENTRIES), "config_entries.bootstrap[%zu]"
			    "%s: %s", i, invalid ? " is invalid and will not be "
			    "created" : "", text);
		free(text);
	}
}

/*
 * What there is of Connect, and what there is not.  A file that Consul's servers
 * had goes on working, with a warning where something is missing.
 */
static void
check_connect(const struct build *b)
{
	const struct values *v = b->v;
	struct strs *w = &b->c->warnings;
	const char *provider = str_or(v_str(v, KEY_CA_PROVIDER), "consul");
	const char *cluster = v_str(v, KEY_CA_CLUSTER);
	int64_t ttl = v_num(v, KEY_CA_LEAF_TTL);

	if (!v_bool(v, KEY_SERVER))
		return;
	if (v_set(v, KEY_CONNECT) && !v_bool(v, KEY_CONNECT) &&
	    tls_connect_enabled(v))
		warning(w, v_where(v, KEY_CONNECT), "connect.enabled: the CA "
		    "is enabled anyway, because auto_encrypt.allow_tls is set");
	if (tls_connect_enabled(v) && !ca_settings_supported(v))
		warning(w, v_where(v, KEY_CA_PROVIDER), "connect.ca_provider: "
		    "the CA is disabled because provider \"%s\" is not "
		    "supported; use \"consul\" or \"vault\"", provider);
	if (ttl < 3600 * NS_PER_S || ttl > 8760 * 3600 * NS_PER_S)
		problem(b->p, v_where(v, KEY_CA_LEAF_TTL),
		    "connect.ca_config.leaf_cert_ttl must be between 1h and "
		    "8760h");
	if (v_num(v, KEY_CA_ROOT_TTL) < 8760 * 3600 * NS_PER_S)
		problem(b->p, v_where(v, KEY_CA_ROOT_TTL),
		    "connect.ca_config.root_cert_ttl must be at least 8760h");
	if (cluster != NULL && !uuid_valid(cluster))
		warning(w, v_where(v, KEY_CA_CLUSTER), "connect.ca_config."
		    "cluster_id is ignored because it is not a UUID");
	if (v_str(v, KEY_CA_CERT) != NULL && v_str(v, KEY_CA_KEY) == NULL)
		problem(b->p, v_where(v, KEY_CA_CERT),
		    "connect.ca_config.root_cert requires private_key");
	if (v_bool(v, KEY_AUTO_ENCRYPT_ALLOW) && !tls_enrolls_others(v,
	    KEY_AUTO_ENCRYPT_ALLOW))
		warning(w, v_where(v, KEY_AUTO_ENCRYPT_ALLOW),
		    "auto_encrypt.allow_tls: clients will get no certificates; "
		    "set cert_file and ca_file");
}

static void
check_read_replica(const struct build *b)
{
	if (!v_bool(b->v, KEY_NON_VOTING) || b->c->agent.read_replica)
		return;
	if (!v_bool(b->v, KEY_SERVER))
		warning(&b->c->warnings, NULL, "read_replica has no effect on "
		    "a client; a read replica also needs 'server = true'");
	else
		warning(&b->c->warnings, NULL, "read_replica is ignored, and "
		    "this server will vote, because it is configured to create "
		    "a cluster; remove bootstrap, bootstrap_expect, restore "
		    "and -dev to run a read replica");
}

static void
check_external_checks(const struct build *b)
{
	if (v_bool(b->v, KEY_EXTERNAL_CHECKS) &&
	    b->v->v[KEY_CHECK_TARGETS].list.n == 0)
		warning(&b->c->warnings, v_where(b->v, KEY_EXTERNAL_CHECKS),
		    "enable_external_checks: any client that may write the "
		    "catalog can make this agent connect to any host; set "
		    "check_allow_targets");
}

static void
check_bootstrap(const struct build *b)
{
	const struct values *v = b->v;
	struct strs *w = &b->c->warnings;
	int64_t n = v_num(v, KEY_BOOTSTRAP_EXPECT);
	const char *where = v_where(v, KEY_BOOTSTRAP_EXPECT);

	if (!v_bool(v, KEY_SERVER)) {
		if (v_bool(v, KEY_STANDBY))
			problem(b->p, v_where(v, KEY_STANDBY),
			    "'standby = true' requires 'server = true'");
		if (v_bool(v, KEY_BOOTSTRAP))
			problem(b->p, v_where(v, KEY_BOOTSTRAP),
			    "'bootstrap = true' requires 'server = true'");
		if (n > 0)
			problem(b->p, where,
			    "'bootstrap_expect > 0' requires 'server = true'");
		if (v_str(v, KEY_RESTORE) != NULL)
			problem(b->p, v_where(v, KEY_RESTORE),
			    "'restore' requires 'server = true'");
		return;
	}
	if (v_bool(v, KEY_BOOTSTRAP) && n > 1)
		problem(b->p, where, "'bootstrap_expect > 0' and 'bootstrap = "
		    "true' are mutually exclusive; remove one");
	if (v_bool(v, KEY_BOOTSTRAP))
		warning(w, NULL, "bootstrap = true: this server starts a new "
		    "cluster if it has no data; set it on one server only, or "
		    "use bootstrap_expect");
	if (n > BOOTSTRAP_EXPECT_MAX)
		problem(b->p, where, "bootstrap_expect = %lld: at most %d "
		    "servers can start a cluster together; use 3 or 5, and let "
		    "further servers join afterwards", (long long)n,
		    BOOTSTRAP_EXPECT_MAX);
	else if (n == 2)
		warning(w, NULL, "bootstrap_expect = 2: a cluster of 2 servers "
		    "loses quorum when either fails; use 3 servers");
	else if (n > 0 && n % 2 == 0)
		warning(w, NULL, "bootstrap_expect = %lld: this tolerates no "
		    "more failures than %lld servers do; use an odd number",
		    (long long)n, (long long)n - 1);
}

static void
check_encrypt(const struct build *b)
{
	const char *text = v_str(b->v, KEY_ENCRYPT);
	const char *where = v_where(b->v, KEY_ENCRYPT);
	uint8_t key[64];
	int n;

	if (text == NULL)
		return;
	n = strlen(text) > sizeof(key) ? -1 :
	    base64_decode(text, key, sizeof(key));
	if (n == -1)
		problem(b->p, where, "encrypt has invalid key: it is not "
		    "base64; create a key with \"discoctl keygen\"");
	else if (n != 16 && n != 24 && n != 32)
		problem(b->p, where, "encrypt: Invalid key: key size must be "
		    "16, 24 or 32 bytes, not %d", n);
	explicit_bzero(key, sizeof(key));
}

/* A member that forgets the new key at its next start would be shut out. */
static void
check_encrypt_rotate(const struct build *b)
{
	int64_t every = v_num(b->v, KEY_ENCRYPT_ROTATE);
	const char *where = v_where(b->v, KEY_ENCRYPT_ROTATE);

	if (every != 0 && every < ROTATE_MIN_S * NS_PER_S)
		problem(b->p, where, "encrypt_rotate must be 0s or at least "
		    "%ds", ROTATE_MIN_S);
	if (every != 0 && v_bool(b->v, KEY_NO_KEYRING_FILE))
		problem(b->p, where, "encrypt_rotate requires keyring files; "
		    "remove disable_keyring_file");
}

/* Who joins the WAN pool must have one: servers do. */
static void
check_wan(const struct build *b)
{
	static const char needs[] =
	    "only a server with ports.serf_wan enabled can join the WAN pool";
	const struct values *v = b->v;

	if (v_bool(v, KEY_SERVER) && v_num(v, KEY_PORT_WAN) > 0)
		return;
	if (v->v[KEY_START_JOIN_WAN].list.n > 0)
		problem(b->p, v_where(v, KEY_START_JOIN_WAN),
		    "start_join_wan: %s", needs);
	if (v->v[KEY_RETRY_JOIN_WAN].list.n > 0)
		warning(&b->c->warnings, v_where(v, KEY_RETRY_JOIN_WAN),
		    "retry_join_wan: ignored: %s", needs);
}

/* A name that DNS could have, not a mistyped address. */
static bool
is_host_port(const char *s)
{
	char	host[256];
	int	port;

	return hostport_split(s, host, sizeof(host), &port) == 0 &&
	    *host != '\0' && host[strspn(host, "0123456789.:")] != '\0' &&
	    host[strspn(host, "abcdefghijklmnopqrstuvwxyz"
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.")] == '\0';
}

static void
check_recursors(const struct build *b)
{
	const struct strs *list = &b->v->v[KEY_RECURSORS].list;
	const char *where = v_where(b->v, KEY_RECURSORS);
	struct sockaddr_storage ss;
	size_t i;

	for (i = 0; i < list->n; i++)
		if (strncmp(list->item[i], "unix://", 7) == 0)
			problem(b->p, where, "recursors: DNS Recursors cannot "
			    "be unix sockets: %s", list->item[i]);
		else if (addr_parse(list->item[i], 53, &ss) == -1 &&
		    !is_host_port(list->item[i]))
			problem(b->p, where, "recursors: Invalid recursor "
			    "address: \"%s\"; use an IP address or a host "
			    "name, with :port if the port is not 53",
			    list->item[i]);
}

static void
check_secondaries(const struct build *b)
{
	const struct strs *list = &b->v->v[KEY_DNS_SECONDARIES].list;
	struct sockaddr_storage ss;
	size_t i;

	for (i = 0; i < list->n; i++)
		if (addr_parse(list->item[i], 53, &ss) == -1)
			problem(b->p, v_where(b->v, KEY_DNS_SECONDARIES),
			    "dns_config.secondaries: invalid address \"%s\"; "
			    "use an IP address, with :port if the port for "
			    "NOTIFY is not 53", list->item[i]);
}

static void
check_networks(const struct build *b)
{
	static const enum key keys[] = {
		KEY_LAN_CIDRS, KEY_WAN_CIDRS, KEY_HTTP_WRITE_FROM, KEY_DNS_ACL,
		KEY_AUTO_ENCRYPT_ALLOW_IP,
		KEY_CHECK_TARGETS
	};
	const struct strs *list;
	size_t i, j;

	for (i = 0; i < NELEM(keys); i++) {
		list = &b->v->v[keys[i]].list;
		for (j = 0; j < list->n; j++)
			if (!prefix_is(list->item[j]))
				problem(b->p, v_where(b->v, keys[i]),
				    "%s: invalid CIDR address: %s; use a form "
				    "such as 10.0.0.0/8",
				    config_keys[keys[i]].path, list->item[j]);
	}
}

static void
warn_of_caps(const struct build *b)
{
	for (size_t i = 0; i < NELEM(caps); i++)
		if (v_num(b->v, caps[i].key) > caps[i].bytes)
			warning(&b->c->warnings, v_where(b->v, caps[i].key),
			    "%s has no effect above %lld, because %s cannot "
			    "have more bytes", config_keys[caps[i].key].path,
			    (long long)caps[i].bytes, caps[i].what);
}

static void
check_loss_kinds(const struct build *b)
{
	const struct value *v = &b->v->v[KEY_ACCEPT_FEATURE_LOSS];

	for (size_t i = 0; i < v->list.n; i++)
		if (!loss_kind_exists(v->list.item[i]))
			problem(b->p, v->where, "accept_feature_loss: \"%s\" "
			    "is not a kind of loss; disco.conf(5) lists them",
			    v->list.item[i]);
}

void
config_rules(const struct build *b)
{
	const struct values *v = b->v;
	const char *ui = str_or(v_str(v, KEY_UI_PATH), "");
	char why[META_FAULT_MAX];

	check_bounds(b);
	warn_of_caps(b);
	check_choices(b);
	check_bootstrap(b);
	check_read_replica(b);
	check_loss_kinds(b);
	check_external_checks(b);
	check_encrypt(b);
	check_encrypt_rotate(b);
	joins_check(b);
	check_wan(b);
	check_recursors(b);
	check_secondaries(b);
	check_networks(b);
	if (!consul_version_valid(v_str(v, KEY_VERSION)))
		problem(b->p, v_where(v, KEY_VERSION), "version: \"%s\" is not "
		    "a Consul version; use a value such as \"1.16.4\"",
		    str_or(v_str(v, KEY_VERSION), ""));
	if (meta_fault(&v->v[KEY_NODE_META].map, false, why, sizeof(why)))
		problem(b->p, v_where(v, KEY_NODE_META), "node_meta invalid: "
		    "%s", why);
	if (ui[strspn(ui, "/-_0123456789abcdefghijklmnopqrstuvwxyz"
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZ")] != '\0')
		problem(b->p, v_where(v, KEY_UI_PATH), "ui-content-path can "
		    "only contain alphanumeric, -, _, or /. received: %s", ui);
	if (v_bool(v, KEY_UI) && v_str(v, KEY_UI_DIR) != NULL)
		problem(b->p, v_where(v, KEY_UI_DIR), "Both the ui and ui-dir "
		    "flags were specified, please provide only one.");
	if (v_num(v, KEY_DEF_QUERY_TIME) > v_num(v, KEY_MAX_QUERY_TIME))
		warning(&b->c->warnings, v_where(v, KEY_DEF_QUERY_TIME),
		    "default_query_time is greater than max_query_time; "
		    "max_query_time is used instead");
	check_auto_encrypt(b);
	check_connect(b);
	check_entries(b);
	warn_unused(b);
}
