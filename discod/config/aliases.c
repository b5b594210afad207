/*
 * Names in files beside those of keys.def: what Consul called a key before,
 * and what later versions of it have.  disco.conf(5) has the same table.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "discod/config/config_int.h"

#define ENTERPRISE	"it is a Consul Enterprise feature"
#define NO_PROXIES	"disco has no service mesh proxies"

const struct key_name config_names[] = {
#define OLD(path, key)		{ path, NAME_OLD, KEY_##key, KEY_MAX, NULL }
#define OLD_ON(path, key, on)	{ path, NAME_OLD, KEY_##key, KEY_##on, NULL }
#define SAME(path, key)		{ path, NAME_SAME, KEY_##key, KEY_MAX, NULL }
#define NOTHING(path)		{ path, NAME_NOTHING, KEY_MAX, KEY_MAX, NULL }
#define WARN(path, why)		{ path, NAME_WARN, KEY_MAX, KEY_MAX, why }
	OLD("acl_agent_master_token", TOKEN_AGENT_MASTER),
	OLD("acl_agent_token", TOKEN_AGENT),
	OLD_ON("acl_datacenter", PRIMARY_DC, ACL_ENABLED),
	OLD("acl_default_policy", ACL_DEFAULT),
	OLD("acl_down_policy", ACL_DOWN),
	OLD("acl_enable_key_list_policy", ACL_KEY_LIST),
	OLD("acl_master_token", TOKEN_MASTER),
	OLD_ON("acl_replication_token", TOKEN_REPLICATION, ACL_REPLICATE),
	OLD("acl_token", TOKEN_DEFAULT),
	OLD("acl_ttl", ACL_TOKEN_TTL),
	OLD("enable_acl_replication", ACL_REPLICATE),

	SAME("acl.tokens.agent_recovery", TOKEN_AGENT_MASTER),
	SAME("acl.tokens.initial_management", TOKEN_MASTER),
	SAME("read_replica", NON_VOTING),
	SAME("tls.defaults.ca_file", CA_FILE),
	SAME("tls.defaults.ca_path", CA_PATH),
	SAME("tls.defaults.cert_file", CERT_FILE),
	SAME("tls.defaults.key_file", KEY_FILE),
	SAME("tls.defaults.tls_cipher_suites", TLS_SUITES),
	SAME("tls.defaults.tls_min_version", TLS_MIN),
	SAME("tls.defaults.verify_incoming", VERIFY_IN),
	SAME("tls.defaults.verify_outgoing", VERIFY_OUT),
	SAME("tls.defaults.verify_server_hostname", VERIFY_NAME),
	SAME("ui_config.content_path", UI_PATH),
	SAME("ui_config.dir", UI_DIR),
	SAME("ui_config.enabled", UI),

	NOTHING("acl_disabled_ttl"),
	NOTHING("ae_interval"),
	NOTHING("build_date"),
	NOTHING("check_deregister_interval_min"),
	NOTHING("check_reap_interval"),
	NOTHING("connect.ca_config.*"),	/* but see ca_settings.c */
	NOTHING("connect.test_ca_leaf_root_change_spread"),
	NOTHING("connect.virtual_ip_cidr_v4"),
	NOTHING("connect.virtual_ip_cidr_v6"),
	NOTHING("disable_kv_key_validation"),
	NOTHING("enable_xds_load_balancing"),
	NOTHING("experiments"),
	NOTHING("license_path"),
	NOTHING("license_poll_base_time"),
	NOTHING("license_poll_max_time"),
	NOTHING("license_update_base_time"),
	NOTHING("license_update_max_time"),
	NOTHING("limits.grpc_max_conns_per_client"),
	NOTHING("limits.rpc_client_timeout"),
	NOTHING("locality"),
	NOTHING("log_sublevels"),
	NOTHING("peering.test_allow_peer_registrations"),
	NOTHING("performance.enable_xds_load_balancing"),
	NOTHING("performance.grpc_keepalive_interval"),
	NOTHING("performance.grpc_keepalive_timeout"),
	NOTHING("ports.proxy_max_port"),
	NOTHING("ports.proxy_min_port"),
	NOTHING("raft_boltdb"),
	NOTHING("raft_logstore"),
	NOTHING("raft_prevote_disabled"),
	NOTHING("reporting"),
	NOTHING("revision"),
	NOTHING("rpc.enable_streaming"),
	NOTHING("segment_limit"),
	NOTHING("segment_name_limit"),
	NOTHING("server_rejoin_age_max"),
	NOTHING("sync_coordinate_interval_min"),
	NOTHING("sync_coordinate_rate_target"),
	NOTHING("telemetry.certificate"),
	NOTHING("telemetry.disable_compat_1.9"),
	NOTHING("telemetry.disable_per_tenancy_usage_metrics"),
	NOTHING("telemetry.enable_host_metrics"),
	NOTHING("telemetry.retry_failed_connection"),
	NOTHING("tls.defaults.use_auto_cert"),
	NOTHING("tls.grpc.tls_ecdh_curves"),
	NOTHING("tls.grpc.use_auto_cert"),
	NOTHING("tls.grpc.verify_outgoing"),
	NOTHING("tls.grpc.verify_server_hostname"),
	NOTHING("tls.https.use_auto_cert"),
	NOTHING("tls.https.verify_server_hostname"),
	NOTHING("tls.internal_rpc.use_auto_cert"),
	NOTHING("ui_config.dashboard_url_templates"),
	NOTHING("ui_config.metrics_provider"),
	NOTHING("ui_config.metrics_provider_files"),
	NOTHING("ui_config.metrics_provider_options_json"),
	NOTHING("ui_config.metrics_proxy"),
	NOTHING("version_metadata"),
	NOTHING("version_prerelease"),
	NOTHING("xds"),

	WARN("acl.msp_disable_bootstrap", ENTERPRISE),
	WARN("acl.tokens.managed_service_provider", ENTERPRISE),
	WARN("advertise_reconnect_timeout",
	    "each member uses its own reconnect_timeout"),
	WARN("cloud", "disco does not connect to HCP"),
	WARN("connect.enable_mesh_gateway_wan_federation", NO_PROXIES),
	WARN("connect.enable_serverless_plugin", NO_PROXIES),
	WARN("connect.proxy", NO_PROXIES),
	WARN("connect.proxy_defaults", NO_PROXIES),
	WARN("dns_config.prefer_namespace", ENTERPRISE),
	WARN("feature_gates", "disco has none of Consul's experiments"),
	WARN("global_registry", ENTERPRISE),
	WARN("limits.http_max_request_body_size",
	    "see limits.kv_max_value_size and limits.txn_max_req_len"),
	WARN("partition", ENTERPRISE),
	WARN("peering.enabled", "disco has no cluster peering; join "
	    "datacenters with retry_join_wan"),
	WARN("snapshot_agent",
	    "set snapshot_interval to make servers save snapshots"),
	{ NULL, NAME_NOTHING, KEY_MAX, KEY_MAX, NULL }
};

/* "a.*" stands for all that is in a. */
static bool
is_below(const char *path, const char *all)
{
	size_t n = strlen(all);

	return all[n - 1] == '*' && strncasecmp(path, all, n - 1) == 0;
}

const struct key_name *
name_find(const char *path, bool *group)
{
	const struct key_name *k;
	size_t n = strlen(path);

	for (k = config_names; k->path != NULL; k++) {
		if (strcasecmp(k->path, path) == 0 || is_below(path, k->path))
			return k;
		if (strncasecmp(k->path, path, n) == 0 && k->path[n] == '.')
			*group = true;
	}
	return NULL;
}

/* Is anything asked for?  false, 0, -1, "" and what holds only such are not. */
static bool
asks(const struct json *n)
{
	const struct json *c;

	switch (n->type) {
	case JSON_NULL:
		return false;
	case JSON_BOOL:
		return n->truth;
	case JSON_NUMBER:
		return strtod(n->str, NULL) > 0;
	case JSON_STRING:
		return n->len > 0;
	case JSON_ARRAY:
	case JSON_OBJECT:
		break;
	}
	for (c = n->child; c != NULL; c = c->next)
		if (asks(c))
			return true;
	return false;
}

void
name_without_key(const struct key_name *k, const struct json *n,
    const char *where, struct strs *warnings)
{
	if (k->kind == NAME_WARN && asks(n))
		warning(warnings, where,
		    "%s is accepted, but has no effect: %s", k->path, k->why);
}
