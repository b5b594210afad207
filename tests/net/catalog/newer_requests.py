"""The checks of tests/net/catalog/newer-requests, which run on its only server."""
import sys

sys.path.insert(0, "tests")
from model_wire import Client  # noqa: E402
from told import told, within  # noqa: E402

client = Client("10.0.0.2")


def rpc(method, **body):
    return client.rpc("", method, body)


def get(path):
    return client.http("", "GET", path).body


def put(what, path, body):
    r = client.http("", "PUT", path, body)
    told(not r.error, what, r)


def register(node, node_status, status, **service):
    return rpc("Catalog.Register", Node=node, Address="10.1.0.1",
               Service={"ID": "web", "Service": "web", **service},
               Checks=[{"CheckID": "node", "Status": node_status},
                       {"CheckID": "web", "ServiceID": "web", "Status": status, "Interval": "5s"}])


def instances(**more):
    return rpc("Health.ServiceNodes", ServiceName="web", **more).body["Nodes"] or []


def names(kind):
    return [row["Node"]["Node"] for row in instances(HealthFilterType=kind)]


for row in (("a", "passing", "passing"), ("b", "passing", "warning"),
            ("c", "passing", "critical"), ("d", "critical", "passing")):
    told(not register(*row).error, "node %s is registered" % row[0])
for kind, want in enumerate(("abcd", "ab", "a")):
    told(names(kind) == list(want), "HealthFilterType %d selects %s" % (kind, want), names(kind))
register("a", "passing", "critical")
register("c", "passing", "passing")
told(names(1) == ["b", "c"], "the filter follows changes", names(1))
r = rpc("Health.ServiceNodes", ServiceName="web", HealthFilterType=3)
told("unknown HealthFilterType" in r.error, "an unknown filter is refused", r)

for field in "PeerName", "Partition", "Namespace", "SamenessGroup":
    r = rpc("Health.ServiceNodes", ServiceName="web", **{field: "other"})
    told(field + " is set" in r.error, "a read with %s is refused" % field, r)
rows = instances(PeerName="", Partition="default", Namespace="default")
told(len(rows) == 4, "the default scope is served")
r = register("e", "passing", "passing", PeerName="other")
told("PeerName is set" in r.error, "a peer's row is refused", r)
r = rpc("Catalog.Deregister", Node="a", PeerName="other")
told("PeerName is set" in r.error and len(instances()) == 4, "so is its deregistration", r)

register("a", "passing", "passing", Future={"A": [1]}, Proxy={"MutualTLSMode": "strict"})
saved = client.http("", "GET", "/v1/snapshot").body.encode("latin-1")
put("a backup is restored", "/v1/snapshot", saved)
row = instances()[0]
told(row["Service"].get("Future") == {"A": [1]} and
     row["Service"]["Proxy"].get("MutualTLSMode") == "strict" and
     row["Checks"][-1].get("Interval") == "5s", "unknown fields have survived it", row)

LOCALITY = {"Region": "r", "Zone": "z"}
PROXY = {"DestinationServiceName": "web", "Mode": "transparent",
         "TransparentProxy": {"OutboundListenerPort": 1},
         "AccessLogs": {"Enabled": True, "Path": "/log"},
         "EnvoyExtensions": [{"Name": "lua", "Arguments": {"Script": "x"}}],
         "Upstreams": [{"DestinationName": "db", "LocalBindSocketPath": "/run/db"}]}
r = rpc("Catalog.Register", Node="a", SkipNodeUpdate=True,
        Service={"Kind": "connect-proxy", "Service": "theirs", "Port": 1, "Proxy": PROXY})
told(not r.error, "a client's upstream on a Unix socket is accepted", r)
put("the agent accepts newer fields", "/v1/agent/service/register",
    {"Kind": "connect-proxy", "Name": "ours", "SocketPath": "/run/p",
     "Locality": LOCALITY, "Proxy": PROXY})
within("the service is in the catalog", lambda: get("/v1/health/service/ours"))
for where, s in (("agent", get("/v1/agent/service/ours")),
                 ("catalog", get("/v1/health/service/ours")[0]["Service"])):
    told(s["SocketPath"] == "/run/p" and s["Locality"] == LOCALITY and
         s["Proxy"]["Mode"] == "transparent" and
         s["Proxy"]["TransparentProxy"] == PROXY["TransparentProxy"] and
         s["Proxy"]["AccessLogs"] == PROXY["AccessLogs"] and
         s["Proxy"]["EnvoyExtensions"][0]["Arguments"] == {"Script": "x"} and
         s["Proxy"]["Upstreams"][0]["LocalBindSocketPath"] == "/run/db",
         "the %s shows them" % where, s)
put("a transaction has newer fields", "/v1/txn", [
    {"Node": {"Verb": "set", "Node": {"Node": "t", "Address": "10.1.0.2", "Locality": LOCALITY}}},
    {"Check": {"Verb": "set",
               "Check": {"Node": "t", "CheckID": "u", "ExposedPort": 21500,
                         "Definition": {"UDP": "t:53"}}}}])
told(get("/v1/catalog/node/t")["Node"].get("Locality") == LOCALITY, "the node has its locality")
told(get("/v1/health/node/t")[0]["Definition"] == {"UDP": "t:53"}, "the check has its UDP address")
told(get("/v1/health/node/t")[0].get("ExposedPort") == 21500, "and its exposed port")

state = rpc("Operator.AutopilotState").body
leader = state["Servers"][state["Leader"]]
told(state["Voters"] == [state["Leader"]] and leader["State"] == "leader" and
     leader["Server"]["Name"] == "node1" and leader["Server"]["NodeStatus"] == "alive" and
     leader["Stats"]["LastIndex"] > 0, "Operator.AutopilotState has the server", state)
usage = rpc("Operator.Usage").body["Usage"]
told(usage == get("/v1/operator/usage")["Usage"] and usage["dc1"]["Services"] > 1,
     "Operator.Usage has the numbers of /v1/operator/usage", usage)


def session(name, *checks):
    return client.http("", "PUT", "/v1/session/create",
                       {"Node": "worker", "Name": name, "NodeChecks": list(checks)})


def statuses():
    return [check["Status"] for check in get("/v1/health/node/worker")]


worker = {"Node": "worker", "Address": "10.1.0.3", "Checks": [
    {"Name": name, "Type": "session", "Definition": {"SessionName": name}} for name in "ab"]}
within("checks name their sessions",
       lambda: not client.http("", "PUT", "/v1/catalog/register", worker).error)
r = session("other", "a")
told(r.error and "critical state" in repr(r), "another session cannot depend on such a check", r)
first = session("a", "a").body["ID"]
told(statuses() == ["passing", "critical"], "a session makes its own check pass", statuses())
session("b", "a")
told(statuses() == ["passing", "passing"], "so does a second, which depends on the first check")
put("the first session ends", "/v1/session/destroy/" + first, None)
told(statuses() == ["critical", "critical"] and not get("/v1/session/node/worker"),
     "its check fails, which ends the second and fails that one's check", statuses())
session("a", "a")
put("a node is removed with a session and its check", "/v1/catalog/deregister", {"Node": "worker"})
told(not statuses() and not get("/v1/session/node/worker"), "both are gone")
