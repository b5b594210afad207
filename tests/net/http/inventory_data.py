"""
Data that gives a value to every field in tests/inventory, for an agent that was started
with inventory.hcl.  Version 0.5.0 can hold all of it.
"""
import collections
import http.client
import json
import subprocess

from told import DEADLINE_S, told, within

ROOT = "5f0c7a52-3d1e-4b6a-9c48-0e2f6b1d7a93"
# In the table's requests, these words stand for a token's accessor and secret.
TOKEN = "7a000000-0000-4000-8000-000000000001"
SECRET = "7a000000-0000-4000-8000-000000000002"
NAMED = "7a000000-0000-4000-8000-000000000003"      # a token with a name, if there is one

Response = collections.namedtuple("Response", "status headers text value")


def request(method, path, body=None):
    path = path.replace("TOKEN", TOKEN).replace("SECRET", SECRET).replace("NAMED", NAMED)
    conn = http.client.HTTPConnection("127.0.0.1", 8500, timeout=DEADLINE_S)
    conn.request(method, path if path.startswith("/") else "/v1/" + path,
                 body if body is None else json.dumps(body),
                 {} if "token=" in path else {"X-Consul-Token": ROOT})
    r = conn.getresponse()
    text = r.read().decode("latin-1")
    conn.close()
    try:
        value = json.loads(text)
    except ValueError:
        value = text
    return Response(r.status, {k.lower(): v for k, v in r.getheaders()}, text, value)


def get(path):
    return request("GET", path).value


def service(name, **more):
    return "PUT", "agent/service/register", {"Name": name, **more}


def entry(kind, name, **more):
    return "PUT", "config", {"Kind": kind, "Name": name, **more}


def writes():
    meta, locality = {"k": "v"}, {"Region": "eu", "Zone": "a"}
    key = subprocess.check_output("openssl ecparam -genkey -name prime256v1 | openssl pkey -pubout",
                                  shell=True, text=True)
    grants = {"Policies": [{"Name": "p"}],
              "ServiceIdentities": [{"ServiceName": "web", "Datacenters": ["dc1"]}],
              "NodeIdentities": [{"NodeName": "far", "Datacenter": "dc1"}],
              "TemplatedPolicies": [{"TemplateName": "builtin/service", "Datacenters": ["dc1"],
                                     "TemplateVariables": {"Name": "db"}}]}
    upstream = {"DestinationType": "service", "DestinationName": "db", "Datacenter": "dc1",
                "Config": meta, "MeshGateway": {"Mode": "none"}}
    definition = {
        **dict.fromkeys(["Interval", "Timeout", "DeregisterCriticalServiceAfter"], "1h"),
        **dict.fromkeys(["TCP", "UDP", "GRPC"], "127.0.0.1:1"),
        **dict.fromkeys(["TLSSkipVerify", "TCPUseTLS", "GRPCUseTLS"], True),
        "HTTP": "http://127.0.0.1:1/", "Header": {"H": ["v"]}, "Method": "POST", "Body": "b",
        "TLSServerName": "far"}
    return [
        service("web", Tags=["t"], Meta=meta, Port=80, Address="10.1.0.1", Locality=locality,
                TaggedAddresses={"lan": {"Address": "10.1.0.1", "Port": 80}}),
        service("socket", SocketPath="/run/s", Connect={"Native": True}),
        service("proxy", Kind="connect-proxy", Port=21000, Proxy={
            "DestinationServiceName": "web", "DestinationServiceID": "web", "Config": meta,
            "LocalServiceAddress": "127.0.0.1", "LocalServicePort": 80, "Mode": "direct",
            "TransparentProxy": {"DialedDirectly": True}, "AccessLogs": {"Enabled": True},
            "EnvoyExtensions": [{"Name": "builtin/lua"}], "MeshGateway": {"Mode": "none"},
            "Upstreams": [{**upstream, "LocalBindAddress": "127.0.0.1", "LocalBindPort": 9191}]}),
        service("unix", Kind="connect-proxy", Port=21001, Proxy={
            "DestinationServiceName": "socket", "LocalServiceSocketPath": "/run/s",
            "Upstreams": [{**upstream, "LocalBindSocketPath": "/run/u",
                           "LocalBindSocketMode": "0600"}]}),
        ("PUT", "agent/check/register", {"Name": "ttl", "TTL": "1h", "Status": "passing"}),
        ("PUT", "catalog/register", {
            "Node": "far", "Address": "10.1.0.2", "NodeMeta": meta, "Locality": locality,
            "Service": {"Service": "db", "Port": 5432},
            "Check": {"CheckID": "c", "Name": "c", "Status": "passing", "Definition": definition}}),
        ("PUT", "session/create", {"Name": "s", "Node": "far", "NodeChecks": ["c"],
                                   "ServiceChecks": [{"ID": "c"}]}),
        ("PUT", "kv/folder/key", "value"),
        ("POST", "query", {"Name": "q", "Service": {"Service": "web"}}),
        ("PUT", "event/fire/e", "payload"),
        ("PUT", "acl/policy", {"Name": "p", "Datacenters": ["dc1"],
                               "Rules": 'node "far" { policy = "read" }'}),
        ("PUT", "acl/role", {"Name": "r", **grants}),
        ("PUT", "acl/token", {"AccessorID": TOKEN, "SecretID": SECRET, "ExpirationTTL": "1h",
                              "Roles": [{"Name": "r"}], **grants}),
        ("PUT", "acl/auth-method", {
            "Name": "m", "Type": "jwt", "DisplayName": "M", "Description": "d", "MaxTokenTTL": "1h",
            "TokenLocality": "local", "Config": {"JWTValidationPubKeys": [key]}}),
        ("PUT", "acl/binding-rule", {"AuthMethod": "m", "BindType": "templated-policy",
                                     "BindName": "builtin/service", "BindVars": {"Name": "web"}}),
        ("POST", "connect/intentions", {"SourceName": "web", "DestinationName": "db",
                                        "Action": "allow", "Description": "d", "Meta": meta}),
        entry("service-defaults", "web", Protocol="tcp", Meta=meta),
    ]


def load():
    """Writes the data, and waits until the catalog has the agent's part of it."""
    within("the CA has a root", lambda: '"RootCert"' in request("GET", "connect/ca/roots").text)
    failed = [(path, r.text) for method, path, body in writes()
              if (r := request(method, path, body)).status != 200]
    request("PUT", "kv/k?acquire=" + get("session/list")[0]["ID"], "value")
    told(not failed, "the agent accepts the data", failed)
    within("the catalog has the agent's services and checks",
           lambda: len(get("catalog/node/node1")["Services"]) == 5 and
           len(get("health/node/node1")) == 2 and get("event/list"))
