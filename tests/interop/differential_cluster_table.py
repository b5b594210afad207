"""The routes that interop/differential-cluster compares, and the objects that they need.

In a template, $n is the object's name, $id its ID and $index its ModifyIndex.  $uuid and $secret
are UUIDs that are the same in both clusters.  Permissions are written as "key:w:write acl:read",
where a name is a prefix unless it begins with "=".
"""
import base64
import collections
import os

ADMIN = os.environ["ADMIN"]
GOSSIP_KEY = {"Key": os.environ["GOSSIP_KEY"]}
OTHER_KEY = {"Key": base64.b64encode(b"o" * 32).decode()}

# ---- tokens ----

# "exact" has the permissions that Consul needs for the route, and "reader" may read everything.
TOKENS = ("admin", "exact", "reader", "anonymous", "deleted")
READER = "acl:read operator:read keyring:read " + " ".join(
    resource + "::read" for resource in "agent event key node query service session".split())
# These see a part of the cluster, or have no policy of their own.
PARTIAL = {
    "services": "service::read", "nodes": "node::read", "operator": "operator:write",
    "identity": {"ServiceIdentities": [{"ServiceName": "web"}]},
    "host": {"NodeIdentities": [{"NodeName": "client", "Datacenter": "dc1"}]},
    "role": {"Roles": [{"Name": "readers"}]},
    "legacy": None, "recovery": None}

# ---- objects ----

METHOD = {"Name": "$n", "Type": "jwt", "Config": {
    "JWTValidationPubKeys": [os.environ["JWT_KEY"]], "BoundAudiences": ["cluster"],
    "ClaimMappings": {"sub": "sub"}}}
SERVICE = {"Name": "$n", "Port": 80, "Tags": ["a"], "Check": {"TTL": "9h", "Status": "passing"}}
NODE = {"Node": "$n", "ID": "$uuid", "Address": "10.0.0.50",
        "Service": {"Service": "$n", "Port": 81},
        "Check": {"CheckID": "$n", "Name": "$n", "Status": "passing", "ServiceID": "$n"}}
INTENTION = {"SourceName": "from", "DestinationName": "$n", "SourceType": "consul",
             "Action": "allow"}
QUERY = {"Name": "$n", "Service": {"Service": "web"}}
ENTRY = {"Kind": "service-defaults", "Name": "$n", "Protocol": "tcp"}
TOKEN = {"AccessorID": "$uuid", "SecretID": "$secret", "Description": "$n"}
RULE = {"AuthMethod": "rules", "BindType": "service", "BindName": "$n"}
POLICY = {"Name": "$n", "Rules": 'key "x" { policy = "read" }'}
LEGACY = {**POLICY, "ID": "$secret", "Type": "client"}

# How an object is created and removed, and the paths that show it.
Kind = collections.namedtuple("Kind", "make body remove reads remove_body", defaults=[None])
KINDS = {
    "key": Kind("PUT kv/$n", "v", "DELETE kv/$n", "kv/$n"),
    "service": Kind("PUT agent/service/register", SERVICE, "PUT agent/service/deregister/$n",
                    "agent/service/$n health/checks/$n"),
    "check": Kind("PUT agent/check/register", {"Name": "$n", "TTL": "9h", "Status": "passing"},
                  "PUT agent/check/deregister/$n", "agent/checks?filter=CheckID==%22$n%22"),
    "node": Kind("PUT catalog/register", NODE, "PUT catalog/deregister", "health/service/$n",
                 {"Node": "$n"}),
    "session": Kind("PUT session/create", {"Name": "$n", "TTL": "9h", "LockDelay": "0s"},
                    "PUT session/destroy/$id", "session/info/$id"),
    "query": Kind("POST query", QUERY, "DELETE query/$id", "query/$id"),
    "intention": Kind("POST connect/intentions", INTENTION, "DELETE connect/intentions/$id",
                      "connect/intentions/$id"),
    "entry": Kind("PUT config", ENTRY, "DELETE config/service-defaults/$n",
                  "config/service-defaults/$n"),
    "policy": Kind("PUT acl/policy", POLICY, "DELETE acl/policy/$id", "acl/policy/name/$n"),
    "role": Kind("PUT acl/role", {"Name": "$n"}, "DELETE acl/role/$id", "acl/role/name/$n"),
    "token": Kind("PUT acl/token", TOKEN, "DELETE acl/token/$uuid", "acl/token/$uuid"),
    "legacy": Kind("PUT acl/create", LEGACY, "PUT acl/destroy/$secret", "acl/info/$secret"),
    "method": Kind("PUT acl/auth-method", METHOD, "DELETE acl/auth-method/$n",
                   "acl/auth-method/$n"),
    "rule": Kind("PUT acl/binding-rule", RULE, "DELETE acl/binding-rule/$id",
                 "acl/binding-rule/$id"),
}
# The states of an object, and the names of those that reads use.
NAMES = {"exists": "web", "never": "never", "deleted": "gone"}

# ---- reads ----

# A route's kind is that of its object, or "-".
Route = collections.namedtuple("Route", "kind needs request body", defaults=[None])
READS = [Route(*line.split(" | ")) for line in """\
- | acl:read | acl/auth-methods
- | acl:read | acl/binding-rules
method | acl:read | acl/binding-rules?authmethod=$n
legacy | acl:read | acl/info/$secret
- | acl:write | acl/list
- | acl:read | acl/policies
policy | acl:read | acl/policy/name/$n
policy | acl:read | acl/policy/$id
- | acl:read | acl/replication
role | acl:read | acl/role/name/$n
role | acl:read | acl/role/$id
- | acl:read | acl/roles
policy | acl:read | acl/roles?policy=$id
token | acl:read | acl/rules/translate/$uuid
- | event:x:read | acl/token/self
token | acl:read | acl/token/$uuid
- | acl:read | acl/tokens
policy | acl:read | acl/tokens?policy=$id
role | acl:read | acl/tokens?role=$id
method | acl:read | acl/tokens?authmethod=$n
method | acl:read | acl/auth-method/$n
rule | acl:read | acl/binding-rule/$id
- | service:=web:read | agent/checks
- | node::read | agent/checks?filter=Status==passing
service | service:=$n:write | agent/connect/ca/leaf/$n
- | event:x:read | agent/connect/ca/roots
service | service:=$n:read | agent/health/service/id/$n
service | service:=$n:read | agent/health/service/name/$n
service | service:=$n:read | agent/health/service/name/$n?format=text
- | operator:read | agent/host
- | node:=client:read | agent/members
- | node::read | agent/members?wan=1
- | agent::read | agent/metrics
- | agent::read | agent/monitor?loglevel=bad
- | agent::read | agent/self
service | service:=$n:read | agent/service/$n
- | service:=web:read | agent/services
service | service::read node::read | catalog/connect/$n
- | event:x:read | catalog/datacenters
node | node:=$n:read service:=$n:read | catalog/node-services/$n
node | node:=$n:read | catalog/node/$n
node | node:=$n:read service:=$n:read | catalog/node/$uuid
- | node:=web:read | catalog/nodes
node | node::read | catalog/nodes?near=$n
service | service:=$n:read node::read | catalog/service/$n
- | service:=web:read | catalog/services
service | service::read | catalog/gateway-services/$n
entry | service:=$n:read | config/service-defaults/$n
- | service:=web:read | config/service-defaults
- | event:x:read | config/proxy-defaults/global
- | event:x:read | connect/ca/roots
- | operator:write | connect/ca/configuration
- | service:=web:read | connect/intentions
intention | service:=$n:read | connect/intentions/$id
intention | service:=$n:read | connect/intentions/check?source=from&destination=$n
intention | service:=$n:read | connect/intentions/match?by=destination&name=$n
- | service:=from:read | connect/intentions/match?by=source&name=from
- | event:x:read | coordinate/datacenters
node | node:=$n:read | coordinate/node/$n
- | node:=web:read | coordinate/nodes
entry | service:=$n:read | discovery-chain/$n
- | event:=web:read | event/list?name=web
- | event::read | event/list?name=never
service | service:=$n:read node::read | health/checks/$n
service | service:=$n:read node::read | health/connect/$n
service | service:=$n:read node::read | health/ingress/$n
node | node:=$n:read service:=$n:read | health/node/$n
service | service:=$n:read node::read | health/service/$n
service | service:=$n:read node:=client:read | health/service/$n?passing&tag=a
- | node::read | health/state/any
- | service::read | health/state/passing
- | operator:read | internal/federation-states
- | operator:read | internal/federation-state/nowhere
- | service::read node::read | internal/federation-states/mesh-gateways
service | service::read node::read | internal/ui/gateway-services-nodes/$n
node | node:=$n:read | internal/ui/node/$n
- | node::read | internal/ui/nodes
- | service:=web:read node::read | internal/ui/services
key | key:=$n:read | kv/$n
key | key:=$n:read | kv/$n?raw
key | key:$n:read | kv/$n?recurse
key | key:$n:read | kv/$n?keys
- | key:=web:read | kv/?keys&separator=/
- | key:=web:read | kv/?recurse
- | operator:read | operator/autopilot/configuration
- | operator:read | operator/autopilot/health
- | keyring:read | operator/keyring
- | operator:read | operator/raft/configuration
- | query:=web:read | query
query | query:=$n:read | query/$id
query | service:=web:read node::read | query/$id/execute
query | service:=web:read node::read | query/$n/execute
query | query:=$n:read | query/$n/explain
service | service:=$n:read node::read | query/by-$n/execute
service | query:by-:read | query/by-$n/explain
- | event:x:read | query/with-token/execute
- | service:=gate:read service:=web:read | catalog/gateway-services/gate
- | service:=gate:read | config/ingress-gateway/gate
- | service:=web-proxy:read | agent/service/web-proxy
session | session:=leader:read | session/info/$id
- | session:=leader:read | session/list
node | session:=$n:read | session/node/$n
- | session:=leader:read | session/node/leader
- | acl:write | snapshot
- | event:x:read | status/leader
- | event:x:read | status/peers""".split("\n")]

# ---- writes: the name of each object begins with "w" ----

ACL, KEY, SERVICES = "acl:write", "key:w:write", "service:w:write"
NODES = "node:w:write " + SERVICES
WRITERS = {
    "key": KEY, "service": SERVICES, "check": "node::write", "node": "node:w:write",
    "session": "session::write", "query": "query:w:write", "intention": "intention:w:write",
    "entry": SERVICES, "policy": ACL, "role": ACL, "token": ACL, "legacy": ACL, "method": ACL,
    "rule": ACL}


def write(kind, request, body=None, needs=None):
    return Route(kind, needs or WRITERS[kind], request, body)


def key_operation(verb, **more):
    return [{"KV": {"Verb": verb, "Key": "$n", **more}}]


CATALOG_OPERATIONS = {
    "Node": {"Node": {
        "Node": "$n", "ID": "$uuid", "Address": "10.0.0.51", "ModifyIndex": "$index"}},
    "Service": {"Node": "$n", "Service": {
        "ID": "$n", "Service": "$n", "Port": 82, "ModifyIndex": "$index"}},
    "Check": {"Check": {
        "Node": "$n", "CheckID": "$n", "Name": "$n", "ServiceID": "$n", "Status": "warning",
        "ModifyIndex": "$index"}}}

WRITES = [
    *(write(name, kind.make, kind.body, NODES if name == "node" else None)
      for name, kind in KINDS.items() if name not in ("session", "rule")),
    *(write(name, kind.remove, kind.remove_body) for name, kind in KINDS.items()),

    *(write("key", request, "x") for request in (
        "PUT kv/$n?cas=0", "PUT kv/$n?cas=$index", "DELETE kv/$n?cas=$index",
        "DELETE kv/$n?cas=0", "DELETE kv/$n?recurse")),
    *(write("key", "PUT txn", key_operation(verb, Index="$index", Value="eA=="))
      for verb in ("cas", "delete", "delete-cas", "delete-tree", "check-not-exists")),
    *(write("key", "PUT txn", key_operation(verb, Index="$index"), "key:w:read")
      for verb in ("get", "get-tree", "check-index")),

    *(write("check", f"PUT agent/check/{verb}/$n") for verb in ("pass", "warn", "fail")),
    write("check", "PUT agent/check/update/$n", {"Status": "warning", "Output": "o"}),

    write("service", "PUT agent/service/register", {**SERVICE, "Connect": {
        "SidecarService": {"Port": 22000, "Checks": [{"Name": "up", "TTL": "9h"}]}}}),
    write("service", "PUT agent/service/register", {
        "Name": "$n-sidecar-proxy", "ID": "$n", "Kind": "connect-proxy", "Port": 22001,
        "Proxy": {"DestinationServiceName": "$n"}}),
    write("service", "PUT agent/service/register?replace-existing-checks=true",
          {"Name": "$n", "Port": 81}),
    write("service", "PUT agent/service/register", {"ID": "$n", "Name": "$n-renamed"}),
    write("service", "PUT session/create", {"Checks": ["serfHealth", "service:$n"]},
          "session::write"),
    write("service", "PUT session/create", {"ServiceChecks": [{"ID": "service:$n"}]},
          "session::write"),
    write("service", "PUT agent/check/warn/service:$n"),
    write("service", "PUT agent/check/deregister/service:$n"),
    write("service", "PUT agent/check/register",
          {"Name": "$n-more", "ServiceID": "$n", "TTL": "9h"}),
    write("service", "PUT agent/service/maintenance/$n?enable=true"),
    write("service", "PUT agent/service/maintenance/$n?enable=false"),

    *(write("node", "PUT txn", [{what: {"Verb": verb, **fields}}], NODES)
      for verb in ("get", "set", "cas", "delete", "delete-cas")
      for what, fields in CATALOG_OPERATIONS.items()),
    # The order of the fields gives each of these its own name in the report.
    write("node", "PUT catalog/deregister", {"Node": "$n", "ServiceID": "$n"}, SERVICES),
    write("node", "PUT catalog/deregister", {"Node": "$n", "CheckID": "$n"}, SERVICES),
    write("node", "PUT catalog/deregister", {"ServiceID": "$n", "Node": "$n"}),
    write("node", "PUT catalog/deregister", {"CheckID": "$n", "Node": "$n"}),
    write("node", "PUT catalog/register", {
        "Node": "$n", "SkipNodeUpdate": True, "Service": {"Service": "$n", "Port": 83}}, SERVICES),
    write("node", "PUT coordinate/update",
          {"Node": "$n", "Coord": {"Vec": [0.1] * 8, "Error": 1, "Height": 0.1}}),
    write("node", "PUT session/create", {"Node": "$n", "Checks": ["$n"]}, "session:w:write"),

    write("session", "PUT session/renew/$id"),
    *(write("session", f"PUT kv/{key}?{verb}=$id", "x", KEY)
      for key in ("$n", "web/below") for verb in ("acquire", "release")),
    write("session", "PUT txn", [operation for verb in ("lock", "check-session", "unlock")
                                 for operation in key_operation(verb, Session="$id")], KEY),
    write("session", "PUT txn", [{"Session": {"Verb": "delete", "Session": {"ID": "$id"}}}]),
    write("session", "POST query", {**QUERY, "Session": "$id"}, "query:w:write"),
    write("query", "PUT query/$id", {**QUERY, "DNS": {"TTL": "5s"}}),

    write("intention", "PUT connect/intentions/$id", {**INTENTION, "Action": "deny"}),
    write("intention", "POST agent/connect/authorize", {
        "Target": "$n", "ClientCertURI": "spiffe://x.consul/ns/default/dc/dc1/svc/from"}, SERVICES),
    write("entry", "PUT config?cas=0", ENTRY),
    write("entry", "PUT config?cas=$index", {**ENTRY, "Protocol": "http"}),
    write("entry", "POST discovery-chain/$n", {"OverrideProtocol": "tcp"}, "service:w:read"),

    write("policy", "PUT acl/policy/$id", {"Name": "$n", "Description": "new"}),
    write("policy", "PUT acl/token", {"Policies": [{"ID": "$id"}]}),
    write("policy", "PUT acl/role", {"Name": "$n", "Policies": [{"Name": "$n"}]}),
    write("role", "PUT acl/role/$id", {"Name": "$n", "Description": "new"}),
    write("role", "PUT acl/token", {"Roles": [{"ID": "$id"}]}),
    write("token", "PUT acl/token/$uuid", {"Description": "new"}),
    write("token", "PUT acl/token/$uuid/clone", {"Description": "new"}),
    write("legacy", "PUT acl/update", {**LEGACY, "Name": "new"}),
    write("legacy", "PUT acl/clone/$secret"),
    write("method", "PUT acl/auth-method/$n", {**METHOD, "Description": "new"}),
    write("method", "PUT acl/binding-rule", {**RULE, "AuthMethod": "$n"}),
    write("method", "POST acl/login", {"AuthMethod": "$n", "BearerToken": "$jwt"}),
    write("rule", "PUT acl/binding-rule/$id", {**RULE, "Description": "new"}),

    Route("-", "session::write", "PUT session/create", {"Name": "$n"}),
    Route("-", "event:w:write", "PUT event/fire/$n", "x"),
    Route("-", ACL, "PUT acl/bootstrap"),
    Route("-", ACL, "POST acl/login", {"AuthMethod": "web", "BearerToken": "$jwt"}),
    Route("-", ACL, "POST acl/logout"),
    Route("-", "acl:read", "POST acl/rules/translate", 'key "" { policy = "read" }'),
    Route("-", "key:w:read", "POST internal/acl/authorize",
          [{"Resource": "key", "Segment": "w", "Access": "read"}]),
    Route("-", "agent::write", "PUT agent/token/replication", {"Token": ADMIN}),
    Route("-", "operator:write", "DELETE config/proxy-defaults/global"),
]

# These change a whole agent or cluster, so they run one at a time and in this order.
ADMINISTRATION = [Route("-", *row) for row in (
    ("node::write", "PUT agent/maintenance?enable=true"),
    ("node::write", "PUT agent/maintenance?enable=false"),
    ("operator:write", "PUT operator/autopilot/configuration", {
        "CleanupDeadServers": True, "LastContactThreshold": "9s", "MaxTrailingLogs": 250,
        "ServerStabilizationTime": "1s"}),
    ("operator:write", "PUT operator/autopilot/configuration?cas=1", {"MaxTrailingLogs": 251}),
    ("operator:write", "PUT connect/ca/configuration", {"Provider": "consul", "Config": {
        "LeafCertTTL": "72h", "IntermediateCertTTL": "8760h", "RotationPeriod": "2160h"}}),
    ("operator:write", "DELETE operator/raft/peer?id=$uuid"),
    ("operator:write", "DELETE operator/raft/peer?address=10.0.0.99:8300"),
    ("agent::write", "PUT agent/join/$third"),
    ("agent::write", "PUT agent/join/127.0.0.1:1"),
    ("agent::write operator:write", "PUT agent/force-leave/never"),
    ("agent::write operator:write", "PUT agent/force-leave/never?prune=1"),
    ("keyring:write", "PUT operator/keyring", OTHER_KEY),
    ("keyring:write", "DELETE operator/keyring", OTHER_KEY),
    ("keyring:write", "POST operator/keyring", GOSSIP_KEY),
    ("keyring:write", "PUT operator/keyring?relay-factor=0", GOSSIP_KEY),
    ("keyring:write", "DELETE operator/keyring?relay-factor=0", GOSSIP_KEY),
    ("agent::write", "PUT agent/reload"))]
