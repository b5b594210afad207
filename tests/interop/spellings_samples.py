"""The valid inputs that tests/interop/spellings respells."""

TOKEN = "11111111-2222-3333-4444-555555555555"
UUID_A, UUID_B = "aaaaaaaa-2222-3333-4444-555555555555", "bbbbbbbb-2222-3333-4444-555555555555"
NOWHERE = "127.0.0.99"      # nothing listens here

# ---- the agent's configuration ----

GOSSIP = {
    "gossip_interval": "300ms", "gossip_nodes": 4, "probe_interval": "7s", "probe_timeout": "2s",
    "suspicion_mult": 5, "retransmit_mult": 3,
}
AGENT = {
    "node_name": "web1", "node_id": UUID_A,
    "node_meta": {"rack": "r1", "zone": "north"},
    "datacenter": "east", "disable_host_node_id": False, "primary_datacenter": "east",
    "domain": "example", "alt_domain": "other", "server": True, "bootstrap_expect": 3,
    "advertise_addr": "127.0.0.7", "advertise_addr_wan": "127.0.0.8",
    "serf_lan_allowed_cidrs": ["127.0.0.0/8", "127.0.0.0/16"],
    "tagged_addresses": {"extra": "127.0.0.6"},
    "translate_wan_addrs": True,
    "addresses": {"dns": "127.0.0.5", "https": "127.0.0.5"},
    "ports": {
        "dns": 8653, "serf_lan": 8311, "serf_wan": 8312, "server": 8310, "grpc": 8512,
        "sidecar_min_port": 21010, "sidecar_max_port": 21020, "expose_min_port": 21510,
        "expose_max_port": 21520},
    "unix_sockets": {"mode": "0770", "group": "0"},
    "retry_join": [NOWHERE, NOWHERE + ":8302"],
    "retry_interval": "40s", "retry_max": 900,
    "retry_join_wan": [NOWHERE],
    "retry_interval_wan": "50s", "retry_max_wan": 800, "rejoin_after_leave": True,
    "leave_on_terminate": False, "skip_leave_on_interrupt": False, "reconnect_timeout": "9h",
    "reconnect_timeout_wan": "10h", "encrypt": "MDEyMzQ1Njc4OWFiY2RlZg==",
    "encrypt_verify_incoming": False, "encrypt_verify_outgoing": False,
    "disable_keyring_file": True, "gossip_lan": GOSSIP, "log_level": "warn", "log_json": True,
    "log_rotate_bytes": 100000, "log_rotate_duration": "12h", "log_rotate_max_files": 3,
    "syslog_facility": "LOCAL3", "enable_debug": True, "ui": True, "ui_content_path": "/portal/",
    "telemetry": {
        "disable_hostname": True, "metrics_prefix": "own",
        "prefix_filter": ["+own.raft", "-own.http"], "filter_default": False,
        "prometheus_retention_time": "60s", "statsd_address": NOWHERE + ":8125",
        "dogstatsd_addr": NOWHERE + ":8126", "dogstatsd_tags": ["env:prod", "team:a"]},
    "http_config": {
        "response_headers": {"X-Site": "a", "X-Other": "b"},
        "block_endpoints": ["/v1/acl", "/v1/kv"], "allow_write_http_from": ["127.0.0.0/8"],
        "use_cache": False},
    "limits": {
        "http_max_conns_per_client": 300, "https_handshake_timeout": "6s",
        "rpc_handshake_timeout": "7s", "rpc_rate": 500, "rpc_max_burst": 900,
        "rpc_max_conns_per_client": 150, "kv_max_value_size": 1048576, "txn_max_req_len": 1048576},
    "default_query_time": "200s", "max_query_time": "500s", "discovery_max_stale": "5s",
    "dns_config": {
        "allow_stale": False, "max_stale": "20s", "node_ttl": "10s",
        "service_ttl": {"*": "5s", "web": "9s"}, "enable_truncate": True, "only_passing": True,
        "recursor_timeout": "3s", "disable_compression": True, "udp_answer_limit": 5,
        "a_record_limit": 4, "enable_additional_node_meta_txt": False, "use_cache": True,
        "cache_max_age": "8s", "soa": {"refresh": 100, "retry": 200, "expire": 300, "min_ttl": 4}},
    "recursors": [NOWHERE, NOWHERE + ":5353"],
    "enable_local_script_checks": True, "check_update_interval": "2m", "discard_check_output": True,
    "check_output_max_size": 2048, "enable_central_service_config": True,
    "disable_remote_exec": False, "disable_coordinates": True, "session_ttl_min": "5s",
    "performance": {"leave_drain_time": "1s", "raft_multiplier": 2, "rpc_hold_timeout": "9s"},
    "raft_protocol": 3, "protocol": 3, "raft_snapshot_threshold": 9000,
    "raft_snapshot_interval": "40s", "raft_trailing_logs": 9000,
    "autopilot": {
        "cleanup_dead_servers": False, "last_contact_threshold": "400ms", "max_trailing_logs": 300,
        "min_quorum": 3, "server_stabilization_time": "20s"},
    "acl": {
        "enabled": False, "default_policy": "deny", "down_policy": "async-cache",
        "policy_ttl": "40s", "token_ttl": "50s", "role_ttl": "60s",
        "enable_token_persistence": True, "enable_key_list_policy": True,
        "tokens": {"master": UUID_A, "agent": UUID_B, "default": UUID_B}},
    "tls_min_version": "tls12", "tls_cipher_suites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "server_name": "a.example",
    "connect": {
        "enabled": True, "ca_provider": "consul",
        "ca_config": {"leaf_cert_ttl": "48h", "csr_max_per_second": 40}},
    "auto_encrypt": {"dns_san": ["a.example"], "ip_san": ["127.0.0.4"]},
    "cache": {"entry_fetch_max_burst": 3},
    "watches": [
        {
            "type": "key", "key": "a/b", "args": ["/bin/true", "x"], "datacenter": "east",
            "token": UUID_B},
        {
            "type": "service", "service": "web", "tag": ["a"], "passingonly": True,
            "handler_type": "http",
            "http_handler_config": {
                "path": f"http://{NOWHERE}/", "method": "PUT", "header": {"X-A": ["b", "c"]},
                "timeout": "5s", "tls_skip_verify": True}},
        {"type": "checks", "state": "critical", "stale": True, "handler": "/bin/true"}],
}

# ---- files with services and checks ----

FILES = {
    "service": {
        "service": {
            "id": "web1", "name": "web", "tags": ["a", "b"], "address": "127.0.0.9", "port": 8080,
            "token": TOKEN, "meta": {"env": "prod", "version": "v1"}, "enable_tag_override": True,
            "weights": {"passing": 5, "warning": 2},
            "tagged_addresses": {"wan": {"address": "127.0.0.8", "port": 80}},
            "check": {
                "id": "c1", "name": "alive", "ttl": "1h", "status": "passing", "notes": "n",
                "deregister_critical_service_after": "90m"}}},
    "services": {
        "services": [
            {
                "name": "api", "port": 81,
                "checks": [
                    {
                        "http": f"http://{NOWHERE}/", "method": "POST",
                        "header": {"X-A": ["b", "c"]}, "body": "x", "interval": "1h",
                        "timeout": "5s", "tls_skip_verify": True, "success_before_passing": 2,
                        "failures_before_critical": 3},
                    {"tcp": NOWHERE + ":81", "interval": "1h"}]},
            {"name": "db", "connect": {"native": True}}]},
    "sidecar": {
        "service": {
            "name": "app", "port": 82,
            "connect": {
                "sidecar_service": {
                    "port": 21100, "tags": ["s"],
                    "proxy": {
                        "local_service_port": 83, "config": {"protocol": "http"},
                        "mesh_gateway": {"mode": "local"},
                        "expose": {
                            "paths": [
                                {
                                    "path": "/m", "local_path_port": 84, "listener_port": 21600,
                                    "protocol": "http"}]},
                        "upstreams": [
                            {
                                "destination_name": "db", "destination_type": "service",
                                "local_bind_port": 9191, "datacenter": "dc1",
                                "config": {"connect_timeout_ms": 900}},
                            {"destination_name": "api", "local_bind_port": 9192}]}}}}},
    "checks": {
        "checks": [
            {
                "id": "s", "name": "script", "args": ["/bin/true", "x"], "interval": "1h",
                "output_max_size": 99},
            {"name": "grpc", "grpc": NOWHERE + ":9/x", "grpc_use_tls": True, "interval": "1h"}],
        "check": {"name": "alias", "alias_service": "consul"}},
}

# ---- configuration entries ----

ENTRIES = {
    "service-defaults": {
        "Kind": "service-defaults", "Name": "e", "Protocol": "http",
        "MeshGateway": {"Mode": "local"}, "ExternalSNI": "a.example",
        "Meta": {"owner": "a", "team": "b"}, "Expose": {"Checks": True}},
    "service-resolver": {
        "Kind": "service-resolver", "Name": "e", "DefaultSubset": "v1", "ConnectTimeout": "15s",
        "Subsets": {
            "v1": {"Filter": "Service.Meta.v == 1", "OnlyPassing": True},
            "v2": {"Filter": "Service.Port == 2"}},
        "Failover": {"*": {"Service": "other", "Datacenters": ["dc2", "dc3"]}}},
    "service-splitter": {
        "Kind": "service-splitter", "Name": "e",
        "Splits": [{"Weight": 100, "Service": "a"}, {"Weight": 0, "Service": "b"}]},
    "service-router": {
        "Kind": "service-router", "Name": "e",
        "Routes": [
            {
                "Match": {
                    "HTTP": {
                        "PathPrefix": "/a", "Methods": ["GET", "PUT"],
                        "Header": [{"Name": "x", "Exact": "y", "Invert": True}],
                        "QueryParam": [{"Name": "q", "Present": True}]}},
                "Destination": {
                    "Service": "a", "PrefixRewrite": "/", "RequestTimeout": "5s", "NumRetries": 3,
                    "RetryOnConnectFailure": True, "RetryOnStatusCodes": [502, 503]}}]},
    "ingress-gateway": {
        "Kind": "ingress-gateway", "Name": "e", "TLS": {"Enabled": True},
        "Listeners": [
            {
                "Port": 8080, "Protocol": "http",
                "Services": [{"Name": "a", "Hosts": ["a.example", "b.example"]}]}]},
    "terminating-gateway": {
        "Kind": "terminating-gateway", "Name": "e",
        "Services": [{"Name": "a", "CAFile": "/ca.pem", "SNI": "a.example"}, {"Name": "b"}]},
    "proxy-defaults": {
        "Kind": "proxy-defaults", "Name": "global", "MeshGateway": {"Mode": "remote"},
        "Config": {
            "protocol": "http", "local_connect_timeout_ms": 900, "limits": {"max_connections": 5}}},
}

# ---- ACL rules ----

RULES = {
    "rules": {
        "acl": "read", "operator": "write", "keyring": "read",
        "key": {"a": {"policy": "write"}, "b/c": {"policy": "deny"}},
        "key_prefix": {"": {"policy": "read"}, "b/": {"policy": "list"}},
        "node_prefix": {"": {"policy": "read"}},
        "service": {"a": {"policy": "write", "intentions": "write"}},
        "service_prefix": {"b": {"policy": "read"}}, "agent": {"a": {"policy": "write"}},
        "session": {"a": {"policy": "write"}}, "event": {"a": {"policy": "write"}},
        "query": {"a": {"policy": "read"}}},
}
SEGMENTS = {
    "acl": [""], "operator": [""], "keyring": [""], "key": ["a", "A", "b/c", "b/d", "z"],
    "node": ["a"], "service": ["a", "A", "bb"], "intention": ["a", "bb"], "agent": ["a"],
    "session": ["a"], "event": ["a"], "query": ["a"],
}
QUESTIONS = [{"Resource": resource, "Segment": name, "Access": access}
             for access in ("read", "write")
             for resource, names in SEGMENTS.items() for name in names]

# ---- the text around the values ----

SERVICE_TEXT = {
    "hcl": 'service {\n  name = "web"\n  port = 80\n  tags = ["a", "b"]\n'
           '  enable_tag_override = true\n  meta {\n    k = "v"\n    l = "w"\n  }\n'
           '  check {\n    ttl = "1h"\n    notes = "n"\n  }\n}\n',
    "json": '{"service": {"name": "web", "port": 80, "tags": ["a", "b"], '
            '"enable_tag_override": true,\n'
            '"meta": {"k": "v", "l": "w"}, "check": {"ttl": "1h", "notes": "n"}}}\n',
}
# Each edit replaces a text.  With None, %s stands for the whole file.
EDITS = [
    ('"b"]', '"b",]'), ('"a", "b"', '"a" "b"'), ('"a", "b"', '"a"\n"b"'),
    ('"a", "b"', '"a"\n, "b"'), ('["a"', '[, "a"'), ('"a", "b"', '"a",, "b"'),
    ('"a", "b"', '"a", # x\n"b" // y\n'), ('["a", "b"]', '[\n\n]'), ('["a", "b"]', "[,]"),
    ('"web"', "'web'"), ('"web"', "web"), ('"web"', 'u"web"'), ('"web"', "None"), ('"web"', "null"),
    ('"web"', ""), ("true", "True"), ("80", "080"), ("80", "070"), ("80", "0x50"), ("80", "+80"),
    ("80", "80."), ("80", "8E+1"), ("80", "8_0"), ("80", "80,"), ("80", "80;"),
    ("80", "80 /* x */"), ("80", "80 # x\n"), ("80", "80 // x\n"), ("80", "\n80"), ('"w"', '"w",'),
    ('"n"', "<<EOT\nn\nEOT\n"), ('"n"', "<<-EOT\n    n\n    EOT\n"),
    ('"n"', "<<EOT\r\nn\r\nEOT\r\n"), ('"n"', "<<EOT\nEOT\n"), ('"n"', "<<EOT\nn\n  EOT\n"),
    ('"n"', '"${x}"'), ('"n"', '"$${x}"'), ('"n"', '"${f("x")}"'), ('"n"', '"${"'),
    ('"n"', '"%{x}"'), ('"n"', '"{{ f \\"x\\" }}"'), ('"n"', '"a\\/b"'), ('"n"', '"a\\.b"'),
    ('"n"', '"a\\\'b"'), ('"n"', '"\\u00e9\\u0026"'), ('"n"', '"\\ud83d\\ude00"'),
    ('"n"', '"\\ud83d"'), ('"n"', '"\\U0001F600"'), ('"n"', '"\\x41\\101"'), ('"n"', '"a\\u0000b"'),
    ('"n"', '"a\tb"'), ('"n"', '"a\nb"'), ('"n"', '"\u00e9"'), ("meta {", "meta = {"),
    ("meta {", '"meta" = {'), ("meta {", "meta\n{"), ("meta {", "meta: {"), ("k =", '"k":'),
    ("k =", "k:"), ("k =", "k-1 ="), ("k =", "1k ="), ("k =", "1 ="), ("k =", "true ="),
    ("k =", "k.a ="), ('"v"\n', '"v", '), ('"v"\n', '"v" '), ("service {", 'service "web" {'),
    ("service {", "services {"), ("service {", "services = {"), ("check {", "checks {"),
    ("check {", "checks = {"), ("check {", "check {}\ncheck {"), ("  }\n}", "  },\n},"),
    ('"check"', '"checks"'), (None, "\ufeff%s"), (None, "# x\n%s"), (None, "// x\n%s"),
    (None, "/* x */%s"), (None, "---\n%s"), (None, "%s# x"), (None, "%s\0"), (None, "%s}"),
    (None, "%s,"), (None, "%s%s"), (None, "[%s]"), (None, "{\n%s}"), (None, ""), (None, "\n"),
    (None, "null"), (None, "{}"), (None, "[]"), (None, "# x\n"), ("\n", "\r\n"), (" ", "\t"),
    (" ", "\u00a0"), ("\n", " "),
]

# ---- query parameters and options ----

PARAMETERS = {
    "GET /v1/health/service/s": {
        "passing": True, "tag": "a", "dc": "dc1", "node-meta": "rack:r1", "near": "x",
        "stale": True, "consistent": True, "cached": True, "filter": "Service.Port==80",
        "wait": "1ms", "index": 1, "pretty": True, "max_stale": "5s"},
    "GET /v1/catalog/service/s": {"tag": "a", "node-meta": "rack:r1"},
    "GET /v1/catalog/nodes": {"node-meta": "rack:r1"},
    "GET /v1/kv/d": {"recurse": True, "keys": True},
    "GET /v1/kv/d/a": {"raw": True},
    "GET /v1/kv/?keys": {"separator": "/"},
    "PUT /v1/kv/d/a": {"flags": 10, "cas": 0},
    "DELETE /v1/kv/d": {"recurse": True},
    "DELETE /v1/kv/d/a": {"cas": 1},
    "GET /v1/query/q/execute": {"limit": 1, "connect": True},
    "GET /v1/agent/members": {"wan": True, "segment": "_all"},
    "PUT /v1/agent/service/maintenance/w": {"enable": True},
    "PUT /v1/agent/check/warn/c": {"note": "x"},
    "GET /v1/agent/health/service/name/v": {"format": "text"},
    "PUT /v1/event/fire/e": {"node": "n1", "service": "w"},
    "GET /v1/connect/intentions/match?name=a": {"by": "source"},
    "GET /v1/acl/tokens": {"policy": UUID_A},
}

# Each command has the words after its options, and the options.
OPTIONS = {
    "kv put": (["d/a", "Mg=="], {"flags": 10, "base64": True, "datacenter": "dc1"}),
    "kv get": (["d"], {"recurse": True}),
    "services register": (["-name=v"], {"port": 80, "tag": "a", "meta": "a=b", "address": NOWHERE}),
    "catalog nodes": ([], {"node-meta": "rack=r1"}),
    "operator autopilot set-config": (
        [],
        {
            "cleanup-dead-servers": True, "max-trailing-logs": 300,
            "last-contact-threshold": "300ms"}),
    "agent": (
        ["-config-file=missing.json"],
        {
            "server": True, "bootstrap-expect": 3, "retry-interval": "5s", "node-meta": "a:b",
            "retry-join": NOWHERE}),
}
