"""The checks of tests/net/http/round-trip.  The argument is the agent's version."""
import sys

from inventory_data import entry, get, load, request
from told import told, within

# A write changes these fields, even if it changes nothing else.
STAMPS = {"ModifyIndex", "UpdatedAt", "LegacyUpdateTime"}
PASSIVE = {"Interval": "5s", "MaxFailures": 1, "BaseEjectionTime": "9s", "MaxEjectionPercent": 0}
HEADERS = {"RequestHeaders": {"Add": {"x-a": "1"}, "Remove": ["x-b"]}}
PARENTS = [{"Kind": "api-gateway", "Name": "edge"}]
ENTRIES = [
    entry("proxy-defaults", "global", Config={"protocol": "http", "n": 1}, AccessLogs={}),
    entry("service-defaults", "bare"),
    entry("service-defaults", "shop", Protocol="http", MaxInboundConnections=5,
          Expose={"Paths": [{"Path": "/m", "ListenerPort": 21500, "LocalPathPort": 80}]},
          UpstreamConfig={"Defaults": {"PassiveHealthCheck": PASSIVE,
                                       "Limits": {"MaxConnections": 1}}}),
    entry("service-resolver", "bare"),
    entry("service-resolver", "shop", ConnectTimeout="3s", RequestTimeout="1m",
          Subsets={"a": {"OnlyPassing": True}}, Failover={"*": {"Targets": [{"Service": "bare"}]}},
          LoadBalancer={"Policy": "maglev", "HashPolicies": [
              {"Field": "cookie", "FieldValue": "c", "CookieConfig": {"TTL": "1h"}}]}),
    entry("service-splitter", "shop", Splits=[{"Weight": 33.33, "ServiceSubset": "a", **HEADERS},
                                              {"Weight": 66.67, "Service": "bare"}]),
    entry("service-router", "shop", Routes=[{
        "Match": {"HTTP": {"PathPrefix": "/a", "Header": [{"Name": "h", "Present": True}]}},
        "Destination": {"Service": "bare", "IdleTimeout": "2s", "RetryOnStatusCodes": [503]}}]),
    entry("service-intentions", "shop", Sources=[
        {"Name": "a", "Action": "deny"},
        {"Name": "b", "Permissions": [{"Action": "allow", "HTTP": {"Methods": ["GET"]}}]}]),
    entry("ingress-gateway", "in", Defaults={"PassiveHealthCheck": PASSIVE},
          Listeners=[{"Port": 81, "Protocol": "http", "Services": [{"Name": "shop"}]}]),
    entry("terminating-gateway", "out", Services=[{"Name": "bank"}]),
    entry("mesh", "mesh", TLS={"Incoming": {"TLSMinVersion": "TLSv1_2"}}),
    entry("exported-services", "default", Services=[{"Name": "a", "Consumers": [{"Peer": "p"}]}]),
    entry("jwt-provider", "idp",
          JSONWebKeySet={"Remote": {"URI": "https://127.0.0.1:1/", "CacheDuration": "5m"}}),
    entry("api-gateway", "edge", Listeners=[{"Name": "l", "Port": 82, "Protocol": "http"}]),
    entry("http-route", "h", Parents=PARENTS,
          Rules=[{"Filters": {"TimeoutFilter": {"RequestTimeout": "4s"}}}]),
    entry("tcp-route", "t", Parents=PARENTS, Services=[{"Name": "web"}]),
    entry("inline-certificate", "i", Certificate="c", PrivateKey="k"),
    entry("file-system-certificate", "f", Certificate="/c", PrivateKey="/k"),
    entry("sameness-group", "g", Members=[{"Peer": "p"}]),
    entry("control-plane-request-limit", "l", Mode="permissive", ReadRate=1.5),
]
OTHERS = [
    ("PUT", "catalog/register", {"Node": "far", "Address": "10.1.0.2", "SkipNodeUpdate": True,
                                 "Check": {"CheckID": "bare", "Name": "bare"}}),
    ("PUT", "session/create", {"TTL": "1h", "LockDelay": "0s", "Behavior": "delete"}),
    ("PUT", "kv/empty", None),
    ("POST", "query", {"Name": "t", "Template": {"Type": "name_prefix_match"}, "DNS": {"TTL": "5s"},
                       "Service": {"Service": "${name.full}", "Failover": {"NearestN": 1}}}),
]


def without(value, names):
    if isinstance(value, dict):
        return {k: without(v, names) for k, v in value.items() if k not in names}
    return [without(v, names) for v in value] if isinstance(value, list) else value


def rows(path):
    found = request("GET", path)
    assert found.status == 200 and found.value, (path, found)
    return found.value


def send_back(source, target=None, wrap=lambda value: value, stamps=()):
    """Writes what it reads at the source.  wrap() puts that into the target's request."""
    before = rows(source)
    r = request("PUT", target or source, wrap(before))
    before, after = (without(v, STAMPS | set(stamps)) for v in (before, get(source)))
    told(r.status == 200 and before == after, "%s is accepted by %s and unchanged" % (
        source, target or "itself"), r.text if r.status != 200 else (before, after))


def txn(kind, **more):
    return lambda items: [{kind: {"Verb": "set", kind: item, **more}} for item in items]


def renamed(value, **names):
    return {names.get(k, k): v for k, v in value.items()}


load()
for write in ENTRIES + OTHERS:
    r = request(*write)
    if r.status != 200:
        told(False, "the agent accepts %s" % write[2], r.text)

for _, _, e in ENTRIES:
    send_back("config/%(Kind)s/%(Name)s" % e, "config")
told(get("config/proxy-defaults/global").get("AccessLogs") == (
    None if sys.argv[1] == "1.8.7" else {}), "only a later version returns an empty AccessLogs")

for many, one, key in (("acl/policies", "acl/policy", "ID"), ("acl/roles", "acl/role", "ID"),
                       ("acl/tokens", "acl/token", "AccessorID"),
                       ("acl/auth-methods", "acl/auth-method", "Name"),
                       ("acl/binding-rules", "acl/binding-rule", "ID")):
    for row in rows(many):
        # As in Consul 1.8, the first token's hash covers a legacy type until it is written.
        send_back(one + "/" + row[key],
                  stamps=["Hash"] if row.get("Description") == "Master Token" else [])
legacy = request("PUT", "acl/create", {"Name": "legacy", "Type": "client"}).value
send_back("acl/info/" + legacy["ID"], "acl/update", lambda found: found[0])
for row in rows("query"):
    send_back("query/" + row["ID"], wrap=lambda found: found[0])
for row in rows("connect/intentions"):
    send_back("connect/intentions/" + (
        row.get("ID") or "exact?source=%(SourceName)s&destination=%(DestinationName)s" % row))
saved = get("config/service-intentions/db")
send_back("config/service-intentions/db", "config")
told(request("PUT", "config", saved).value is True, "the same copy is accepted again")
told(request("PUT", "config?cas=%d" % saved["ModifyIndex"], saved).value is False,
     "but not with an old index in cas")
changed = get("config/service-intentions/db")
changed["Sources"][0]["Action"] = "deny"
told("LegacyMeta" in request("PUT", "config", changed).text, "but a changed copy is refused")
send_back("connect/ca/configuration")
send_back("operator/autopilot/configuration")
send_back("kv/?recurse", "txn", lambda keys: [
    {"KV": {"Verb": "lock" if "Session" in k else "cas", **renamed(k, ModifyIndex="Index")}}
    for k in without(keys, {"LockIndex", "CreateIndex"})])

for row in rows("session/list"):
    r = request("PUT", "session/create", row)
    names = STAMPS | {"ID", "CreateIndex"}
    told(r.status == 200 and without(get("session/info/" + r.value["ID"]), names) ==
         [without(row, names)], "a session can be copied", (row, r.text))

if sys.argv[1] != "1.8.7":
    within("the catalog has the proxy with its central defaults",
           lambda: "n" in rows("catalog/node/node1")["Services"]["proxy"]["Proxy"]["Config"])
for node in "far", "node1":
    path = "catalog/node/" + node
    head = renamed(rows(path)["Node"], Meta="NodeMeta")
    for name in rows(path)["Services"]:
        send_back(path, "catalog/register", lambda v: {**head, "Service": v["Services"][name]})
    send_back(path, "txn", lambda v: txn("Node")([v["Node"]]))
    send_back(path, "txn", lambda v: txn("Service", Node=node)(v["Services"].values()))
    send_back("health/node/" + node, "catalog/register", lambda v: {**head, "Checks": v})
    send_back("health/node/" + node, "txn", txn("Check"))

# The agent's registrations have other fields than its responses.
for name in rows("agent/services"):
    send_back("agent/service/" + name, "agent/service/register", lambda v: {
        k: x for k, x in renamed(v, Service="Name").items()
        if k not in ("ContentHash", "Datacenter")})
send_back("agent/checks", "agent/check/register", lambda v: {"TTL": "1h", **without(
    renamed(v["ttl"], CheckID="ID"), {"Node", "Output", "ServiceName", "ServiceTags", "Type",
                                      "Definition", "CreateIndex", "ModifyIndex"})})
