"""The request bodies that tests/interop/spellings respells, and how it reads their effects.

Each function that reads an effect also removes it, so that the next trial starts afresh.
"""
import urllib.parse

from spellings_samples import NOWHERE, UUID_A, UUID_B


def quoted(text):
    return urllib.parse.quote(str(text), safe="")


def local_state(p):
    checks = p.get("/v1/agent/checks")
    for c in checks.values():   # only a TTL check has a stable status
        c["Status"] = c["Status"] if c.get("Type") == "ttl" else None
        c["Definition"] = c["Interval"] = c["Timeout"] = None
    return {"services": p.get("/v1/agent/services"), "checks": checks}


def forget(p, state):
    for s in state["services"]:
        p.request("PUT", "/v1/agent/service/deregister/" + quoted(s))
    for name, c in state["checks"].items():
        if not c.get("ServiceID"):
            p.request("PUT", "/v1/agent/check/deregister/" + quoted(name))


def local(p, _):
    state = local_state(p)
    forget(p, state)
    return state


def catalog(p, _):
    out = []
    for n in p.get("/v1/catalog/nodes"):
        if n["Node"] != "n1":
            out += [p.get("/v1/catalog/node/" + quoted(n["Node"])),
                    p.get("/v1/health/node/" + quoted(n["Node"]))]
            p.request("PUT", "/v1/catalog/deregister", {"Node": n["Node"]})
    return out


def keys(p, response):
    out = p.get("/v1/kv/?recurse")
    p.request("DELETE", "/v1/kv/?recurse")
    return [out, response]


def made(read, remove=None, method="DELETE", name="ID"):
    def back(p, response):
        out = p.get(read + quoted(response[name]))
        p.request(method, (remove or read) + quoted(response[name]))
        return out
    return back


def with_node(p):
    p.request("PUT", "/v1/catalog/register", {
        "Node": "x", "Address": NOWHERE, "Service": {"Service": "s"}, "Check": {"Name": "c"}})


def with_check(p):
    p.request("PUT", "/v1/agent/check/register", {"Name": "c", "TTL": "1h"})


PUBLIC_KEY = """-----BEGIN PUBLIC KEY-----
MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEKWJg/pDk0O1wDzb95txQYX9pVk60
9cAHFvIfdk6FklyDqQf2xNZfVrMhAOw02YkHROH+zlwHq58GCyxQDr2g9w==
-----END PUBLIC KEY-----"""
METHOD = {"Name": "m", "Type": "jwt", "Config": {"JWTValidationPubKeys": [PUBLIC_KEY]}}
NODE = {
    "ID": UUID_A, "Node": "x", "Address": NOWHERE, "Datacenter": "dc1",
    "TaggedAddresses": {"wan": NOWHERE},
}
SERVICE = {
    "ID": "s1", "Service": "s",
    "Tags": ["a", "b"],
    "Address": NOWHERE, "Port": 80,
    "Meta": {"a": "b", "c": "d"},
    "EnableTagOverride": True,
    "Weights": {"Passing": 3, "Warning": 2},
}
CHECK = {
    "Node": "x", "CheckID": "c", "Name": "c", "Status": "passing", "Notes": "n",
    "Definition": {
        "HTTP": f"http://{NOWHERE}/", "Header": {"X-A": ["b"]}, "TLSSkipVerify": True,
        "Interval": "10s", "Timeout": "5s"},
}
LINKS = {"Description": "d", "Policies": [{"Name": "global-management"}],
         "ServiceIdentities": [{"ServiceName": "web", "Datacenters": ["dc1", "dc2"]}],
         "NodeIdentities": [{"NodeName": "x", "Datacenter": "dc1"}]}
AUTOPILOT = "/v1/operator/autopilot/configuration"
# Each route has a request, a body, the reader of its effect, and perhaps a preparation.
ROUTES = {
    "service": (
        "PUT /v1/agent/service/register",
        {
            "ID": "web1", "Name": "web", "Tags": ["a", "b"], "Address": NOWHERE, "Port": 8080,
            "Meta": {"a": "b", "c": "d"}, "EnableTagOverride": True,
            "Weights": {"Passing": 5, "Warning": 2},
            "TaggedAddresses": {"wan": {"Address": NOWHERE, "Port": 80}},
            "Check": {
                "CheckID": "c1", "TTL": "1h", "Status": "passing",
                "DeregisterCriticalServiceAfter": "90m"},
            "Checks": [
                {
                    "Name": "h", "HTTP": f"http://{NOWHERE}/", "Method": "POST",
                    "Header": {"X-A": ["b"]}, "Interval": "1h", "TLSSkipVerify": True,
                    "SuccessBeforePassing": 2}]},
        local),
    "proxy": (
        "PUT /v1/agent/service/register",
        {
            "Kind": "connect-proxy", "Name": "p", "Port": 90,
            "Proxy": {
                "DestinationServiceName": "web", "LocalServicePort": 80,
                "Config": {"protocol": "http"}, "MeshGateway": {"Mode": "local"},
                "Upstreams": [
                    {"DestinationName": "db", "DestinationType": "service", "LocalBindPort": 91}]}},
        local),
    "sidecar": (
        "PUT /v1/agent/service/register",
        {"Name": "w", "Connect": {"SidecarService": {"Port": 21100}}}, local),
    "check": (
        "PUT /v1/agent/check/register",
        {
            "ID": "c", "Name": "n", "Notes": "x", "Args": ["/bin/true", "x"], "Interval": "1h",
            "Timeout": "5s", "OutputMaxSize": 99},
        local),
    "update": (
        "PUT /v1/agent/check/update/c", {"Status": "warning", "Output": "x"}, local, with_check),
    "register": (
        "PUT /v1/catalog/register",
        {
            **NODE, "NodeMeta": {"a": "b"}, "SkipNodeUpdate": False, "Service": SERVICE,
            "Check": CHECK, "Checks": [{"Name": "d", "ServiceID": "s1"}]},
        catalog),
    "deregister": (
        "PUT /v1/catalog/deregister", {"Node": "x", "Datacenter": "dc1", "ServiceID": "s"}, catalog,
        with_node),
    "session": (
        "PUT /v1/session/create",
        {
            "Name": "s", "Node": "n1", "LockDelay": "5s", "Behavior": "delete", "TTL": "1h",
            "Checks": ["serfHealth"]},
        made("/v1/session/info/", "/v1/session/destroy/", "PUT")),
    "session-checks": (
        "PUT /v1/session/create",
        {"NodeChecks": ["serfHealth"], "ServiceChecks": [{"ID": "serfHealth"}]},
        made("/v1/session/info/", "/v1/session/destroy/", "PUT")),
    "txn-kv": (
        "PUT /v1/txn",
        [{"KV": {"Verb": "cas", "Key": "a", "Value": "aGk=", "Flags": 5, "Index": 0}}], keys),
    "txn-catalog": (
        "PUT /v1/txn",
        [
            {"Node": {"Verb": "set", "Node": {**NODE, "Meta": {"a": "b"}}}},
            {"Service": {"Verb": "set", "Node": "x", "Service": SERVICE}},
            {"Check": {"Verb": "set", "Check": CHECK}}],
        catalog),
    "query": (
        "POST /v1/query",
        {
            "Name": "q",
            "Template": {"Type": "name_prefix_match", "Regexp": "^q(.*)$", "RemoveEmptyTags": True},
            "Service": {
                "Service": "web", "Tags": ["a", "!b"], "OnlyPassing": True, "Near": "_agent",
                "Failover": {"NearestN": 2, "Datacenters": ["dc2", "dc3"]}, "NodeMeta": {"a": "b"},
                "ServiceMeta": {"a": "b"}, "IgnoreCheckIDs": ["c"]},
            "DNS": {"TTL": "10s"}},
        made("/v1/query/")),
    "token": (
        "PUT /v1/acl/token",
        {**LINKS, "AccessorID": UUID_A, "SecretID": UUID_B, "Local": False, "ExpirationTTL": "1h"},
        made("/v1/acl/token/", name="AccessorID")),
    "policy": (
        "PUT /v1/acl/policy",
        {"Name": "p", "Description": "d", "Rules": 'acl = "read"', "Datacenters": ["dc1", "dc2"]},
        made("/v1/acl/policy/")),
    "role": ("PUT /v1/acl/role", {"Name": "r", **LINKS}, made("/v1/acl/role/")),
    "method": (
        "PUT /v1/acl/auth-method",
        {
            "Name": "j", "Type": "jwt", "DisplayName": "d", "MaxTokenTTL": "1h",
            "TokenLocality": "local",
            "Config": {
                **METHOD["Config"], "BoundAudiences": ["a", "b"], "BoundIssuer": "i",
                "JWTSupportedAlgs": ["ES256"], "ClaimMappings": {"a": "b"},
                "ListClaimMappings": {"c": "d"}, "ClockSkewLeeway": 30}},
        made("/v1/acl/auth-method/", name="Name")),
    "binding": (
        "PUT /v1/acl/binding-rule",
        {"AuthMethod": "m", "BindType": "service", "BindName": "web", "Description": "d"},
        made("/v1/acl/binding-rule/"), lambda p: p.request("PUT", "/v1/acl/auth-method", METHOD)),
    "intention": (
        "POST /v1/connect/intentions",
        {
            "SourceName": "a", "DestinationName": "b", "SourceNS": "default", "Action": "allow",
            "SourceType": "consul", "Description": "d", "Meta": {"a": "b"}},
        made("/v1/connect/intentions/")),
    "authorize": (
        "POST /v1/agent/connect/authorize",
        {"Target": "b", "ClientCertURI": "spiffe://a.consul/ns/default/dc/dc1/svc/a"},
        lambda p, response: response["Authorized"]),
    "autopilot": (
        "PUT " + AUTOPILOT,
        {
            "CleanupDeadServers": True, "LastContactThreshold": "300ms", "MaxTrailingLogs": 200,
            "MinQuorum": 3, "ServerStabilizationTime": "20s"},
        lambda p, _: p.get(AUTOPILOT)),
    "chain": (
        "POST /v1/discovery-chain/web",
        {
            "OverrideProtocol": "http", "OverrideConnectTimeout": "7s",
            "OverrideMeshGateway": {"Mode": "local"}},
        lambda p, response: response),
    "ca": (
        "PUT /v1/connect/ca/configuration",
        {
            "Provider": "consul", "ForceWithoutCrossSigning": False,
            "Config": {
                "LeafCertTTL": "48h", "IntermediateCertTTL": "9000h", "RotationPeriod": "2000h",
                "CSRMaxPerSecond": 40}},
        lambda p, _: p.get("/v1/connect/ca/configuration")),
}
