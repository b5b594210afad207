"""
streams.py MASTER CERTS CONFIG: subscribes at the server on this host, and
changes its catalog, its ACLs and its configuration.

No check waits for a time.  To show that a stream got no event, the test makes a
later change that it does get.
"""
import json
import os
import ssl
import struct
import sys
import urllib.request

from subscriber import HANGS_S, PATH, Request, connect, framed

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "../.."))
from inventory_table import rows_of  # noqa: E402
from model_wire import Client  # noqa: E402
from told import told, within  # noqa: E402

MASTER, CERTS, CONFIG = sys.argv[1:]
HOST = "10.0.0.2"
RESET = (10, "subscription closed by server, client must reset state and resubscribe")
INSTANCES = 120
STREAMS_PER_HOST = 8192
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def http(method, path, body=None, token=MASTER):
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    request = urllib.request.Request("http://127.0.0.1:8500/v1/" + path, data,
                                     {"X-Consul-Token": token}, method=method)
    with OPENER.open(request, timeout=HANGS_S) as response:
        return response.read()


def api(*args, **kwargs):
    return json.loads(http(*args, **kwargs))


def same(what, got, want):
    told(got == want, what, got)


def gauge(name):
    return next(g["Value"] for g in api("GET", "agent/metrics")["Gauges"]
                if g["Name"].endswith("stream." + name))


def register(node, status="passing", service="web", notes=""):
    http("PUT", "catalog/register", {
        "Node": node, "Address": "10.1.0.1", "Service": {"Service": service, "Port": 80},
        "Check": {"CheckID": service, "Name": "c", "ServiceID": service, "Status": status,
                  "Notes": notes}})


def status_of(stream, node):
    return stream.instances[node, "web"].Checks[-1].Status


def summary(stream):
    return {key: [(c.CheckID, c.Status, c.Raft.ModifyIndex) for c in i.Checks]
            for key, i in stream.instances.items()}


def read(token=MASTER):
    return {(i["Node"]["Node"], i["Service"]["ID"]):
            [(c["CheckID"], c["Status"], c["ModifyIndex"]) for c in i["Checks"]]
            for i in api("GET", "health/service/web", token=token)}


def context(certificate=None, alpn=None):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.load_verify_locations(CERTS + "/ca.pem")
    if certificate:
        tls.load_cert_chain(f"{CERTS}/{certificate}.pem", f"{CERTS}/{certificate}.key")
    if alpn:
        tls.set_alpn_protocols([alpn])
    return tls


def is_closed(action):
    try:
        action()
    except (ConnectionError, ssl.SSLError):
        return True
    return False


def changes(conn):
    stream = conn.subscribe(Key="web", Token=MASTER)
    told(stream.ready and stream.index > 0 and not stream.instances,
         "an unknown service has an empty snapshot")
    for first in range(0, INSTANCES, 40):
        http("PUT", "txn", [op for i in range(first, first + 40) for op in (
            {"Node": {"Verb": "set", "Node": {"Node": f"a{i}", "Address": "10.1.0.1"}}},
            {"Service": {"Verb": "set", "Node": f"a{i}",
                         "Service": {"ID": "web", "Service": "web", "Port": 80}}})])
    conn.until(lambda: len(stream.instances) == INSTANCES)
    same("each transaction is one batch",
         [len(e.Batch.Events) for e in stream.events[1:]], [40] * 3)
    before, events = stream.received, len(stream.events)
    http("PUT", "kv/unrelated", b"x")
    register("a0", service="db")
    register("a0", "critical")
    conn.until(lambda: stream.instances["a0", "web"].Checks)
    same("a change is one event, and other writes are none", len(stream.events) - events, 1)
    told(stream.received - before < 200, "it takes less than 200 bytes", stream.received - before)
    http("PUT", "catalog/deregister", {"Node": "a1"})
    conn.until(lambda: ("a1", "web") not in stream.instances)
    same("the stream's instances equal a read", summary(stream), read())
    resumed = conn.subscribe(NamedSubject={"Key": "WEB"}, Token=MASTER, Index=3)
    told(resumed.events[0].NewSnapshotToFollow,
         "a client that resumes is told that a snapshot follows")
    same("a named subject in upper case has the same instances and index",
         (summary(resumed), resumed.index), (summary(stream), stream.index))


def fields(conn):
    config = {"n": -1.5, "off": False, "none": None, "list": ["", 2], "map": {"k": "é"}}
    http("PUT", "catalog/register", {
        "Node": "p1", "Address": "10.1.0.2", "TaggedAddresses": {"wan": "10.2.0.2"},
        "Service": {"Kind": "connect-proxy", "Service": "proxy", "Port": 21000, "Tags": ["", "t"],
                    "TaggedAddresses": {"lan": {"Address": "10.3.0.2", "Port": 81}},
                    "Proxy": {"DestinationServiceName": "web", "Config": config,
                              "Upstreams": [{"DestinationName": "db", "LocalBindPort": 9191}],
                              "Expose": {"Paths": [{"Path": "/m", "ListenerPort": 1,
                                                    "LocalPathPort": 2}]}}},
        "Check": {"CheckID": "c", "Name": "c", "Definition": {
            "HTTP": "http://p1/", "Header": {"H": ["1", "2"]}, "Interval": "1.5s"}}})
    instance = conn.subscribe(Topic=2, Key="web", Token=MASTER).instances["p1", "proxy"]
    service, definition = instance.Service, instance.Checks[0].Definition
    want = type(service.Proxy.Config)()
    want.update(config)
    same("the Connect topic has a proxy with its configuration", service.Proxy.Config, want)
    same("and with its other nested fields",
         (instance.Node.TaggedAddresses[0].Value, list(service.Tags),
          service.TaggedAddresses[0].Value.Port,
          service.Proxy.Upstreams[0].LocalBindPort, service.Proxy.Expose.Paths[0].Path,
          list(definition.Header[0].Value.Values),
          definition.Interval.seconds, definition.Interval.nanos),
         ("10.2.0.2", ["", "t"], 81, 9191, "/m", ["1", "2"], 1, 500000000))


def other_datacenter(conn):
    def put(node, status):
        http("PUT", "catalog/register?dc=dc2", {
            "Node": node, "Address": "10.4.0.1", "Service": {"Service": "far"},
            "Check": {"CheckID": "c", "Name": "c", "ServiceID": "far", "Status": status}})

    def subscribe(**more):
        return conn.subscribe(**{"Key": "far", "Datacenter": "dc2", "Token": MASTER, **more})

    for node in "b", "d":
        put(node, "passing")
    stream = subscribe()
    same("a stream has the instances of another datacenter",
         sorted(stream.instances), [("b", "far"), ("d", "far")])
    events = len(stream.events)
    put("d", "critical")
    put("a", "passing")
    http("PUT", "catalog/deregister?dc=dc2", {"Node": "b"})
    conn.until(lambda: ("b", "far") not in stream.instances)
    same("it follows their changes",
         {node: row.Checks[0].Status for (node, _), row in stream.instances.items()},
         {"a": "passing", "d": "critical"})
    same("and sends only those",
         sum(len(e.Batch.Events) or 1 for e in stream.events[events:]), 3)
    told(subscribe(Index=stream.index).events[0].NewSnapshotToFollow,
         "a client that resumes there gets a snapshot")
    same("a token without permissions gets no instances", subscribe(Token="").instances, {})
    same("an unknown token is refused there", subscribe(Token="unknown").end[0], 2)
    http("PUT", "snapshot?dc=dc2", http("GET", "snapshot?dc=dc2"))
    same("a restore there resets the stream", conn.ended(stream)[0], 10)


def budget():
    """A query for another datacenter costs more than 2,304 of the 200,000 bytes."""
    conn = connect(HOST)
    streams = [conn.subscribe(Key="far", Datacenter="dc2", Token=MASTER) for _ in range(90)]
    conn.until(lambda: any(stream.end for stream in streams))
    same("streams to another datacenter count as blocking queries",
         {stream.end[0] for stream in streams if stream.end}, {8})
    conn.sock.close()


def usage():
    within("Operator.Usage has the numbers of both datacenters", lambda: (
        got := Client(HOST).rpc(MASTER, "Operator.Usage", {"Global": True}).body.get("Usage")) and
        sorted(got) == ["dc1", "dc2"] and got == api("GET", "operator/usage?global")["Usage"])


def refusals(conn):
    same("an unknown topic", conn.subscribe(Topic=99, Key="web").end, (2, "unknown topic 99"))
    same("an unknown token", conn.subscribe(Key="web", Token="unknown").end, (2, "ACL not found"))
    same("an unknown datacenter", conn.subscribe(Key="web", Datacenter="dc9").end,
         (2, "No path to datacenter"))
    same("a row topic of another datacenter",
         conn.subscribe(Topic=1000, Key="web", Datacenter="dc2").end[0], 12)
    same("a peer's service", conn.subscribe(Key="web", PeerName="p").end[0], 9)
    same("no service", conn.subscribe().end[0], 3)
    same("a malformed request", conn.ended(conn.call(framed(b"\x12\x7f")))[0], 3)
    same("a large request", conn.ended(conn.call(struct.pack(">BI", 0, 1 << 30))),
         (8, "request too large"))
    same("an unknown method", conn.ended(conn.call(framed(b""), "/a.B/C"))[0], 12)
    same("the inventory has the verdict of each gRPC service",
         [row.name for row in rows_of("grpc") if (row.verdict == "refused") !=
          (conn.ended(conn.call(framed(b""), f"/{row.name}/Subscribe"))[0] == 12)], [])
    path = "/hashicorp.consul.internal.operator.OperatorService/TransferLeader"
    end = conn.ended(conn.call(framed(b""), path))
    told("of a disco agent" in end[1], "a transfer of leadership is refused with a remedy", end)
    path = "/hashicorp.consul.internal.peering.PeeringService/TrustBundleListByService"
    same("the trust bundles of peers", conn.ended(conn.call(framed(b""), path))[0], 9)


def tokens(conn):
    def rules(prefix):
        allow = '{ policy = "read" }'
        return {"Name": "p", "Rules": f'service "web" {allow} node_prefix "{prefix}" {allow}'}

    policy = api("PUT", "acl/policy", rules("b"))["ID"]
    role = api("PUT", "acl/role", {"Name": "r", "Policies": [{"ID": policy}]})["ID"]
    token = api("PUT", "acl/token", {"Roles": [{"ID": role}]})
    secret = token["SecretID"]
    same("the anonymous token sees nothing", conn.subscribe(Key="web").instances, {})
    master = conn.subscribe(Key="web", Token=MASTER)
    stream = conn.subscribe(Key="web", Token=secret)
    api("PUT", "acl/token", {})
    register("a2", "warning")
    register("b1")
    conn.until(lambda: stream.instances or stream.end)
    same("a token gets only its nodes' events, and a new token does not reset it",
         (list(stream.instances), len(stream.events), stream.end), ([("b1", "web")], 2, None))
    api("PUT", "acl/policy/" + policy, rules("a2"))
    same("a change of its policy resets the stream", conn.ended(stream), RESET)
    stream = conn.subscribe(Key="web", Token=secret)
    told(stream.instances and summary(stream) == read(secret),
         "the new snapshot equals a read with that token")
    api("PUT", "acl/role/" + role, {"Name": "r"})
    same("a change of its role resets the stream", conn.ended(stream), RESET)
    stream = conn.subscribe(Key="web", Token=secret)
    http("DELETE", "acl/token/" + token["AccessorID"])
    same("so does its deletion", conn.ended(stream), RESET)
    same("after which it is refused",
         conn.subscribe(Key="web", Token=secret).end, (2, "ACL not found"))
    register("b1", "warning")
    conn.until(lambda: master.end or status_of(master, "b1") == "warning")
    same("the stream of another token has continued", master.end, None)


def slow():
    conn = connect(HOST)
    stream = conn.subscribe(Key="large", Token=MASTER)
    conn.withheld = []
    for i in range(12):
        register("l1", service="large", notes=str(i % 10) * 400000)
    same("a subscriber that falls behind is counted", gauge("overflows"), 1)
    told(gauge("memory_bytes") < 1 << 20, "its queue is freed", gauge("memory_bytes"))
    conn.release()
    same("it is reset after a whole message", (conn.ended(stream), stream.unread), (RESET, b""))
    stream = conn.subscribe(Key="large", Token=MASTER)
    same("its new snapshot is current",
         stream.instances["l1", "large"].Checks[0].Notes, "1" * 400000)
    conn.sock.close()


def many():
    """python3-h2 needs time for every open stream, so these frames are made by hand."""
    def frame(kind, flags, number, body):
        return struct.pack(">I", len(body))[1:] + struct.pack(">BBI", kind, flags, number) + body

    within("closed connections leave nothing behind",
           lambda: gauge("connections") + gauge("subscriptions") + gauge("memory_bytes") == 0)
    full = connect(HOST)
    # POST, http, an authority and the path
    headers = b"\x83\x86\x01\x01a\x04" + bytes([len(PATH)]) + PATH.encode()
    request = framed(Request(Topic=1, Key="none").SerializeToString())
    data = full.h2.data_to_send()
    # The bodies together exceed the initial window, so only the first stream gets one.
    data += b"".join(frame(1, 4, 2 * i + 1, headers) for i in range(STREAMS_PER_HOST))
    full.sock.sendall(data + frame(0, 1, 1, request))
    within("one address opens as many streams as it may", lambda: gauge("subscriptions") == 1)
    other = connect(HOST)
    same("another connection from it gets no more",
         other.subscribe(Key="web").end, (8, "too many streams"))
    full.sock.close()
    within("until those are closed", lambda: other.subscribe(Key="web").ready)


def restore(conn):
    backup, before = http("GET", "snapshot"), read()
    register("c1")
    stream = conn.subscribe(Key="web", Token=MASTER)
    http("PUT", "snapshot", backup)
    same("a restore resets the stream", conn.ended(stream), RESET)
    same("the new snapshot has the restored state",
         summary(conn.subscribe(Key="web", Token=MASTER)), before)


def certificates(plain):
    def served(conn):
        return summary(conn.subscribe(Key="web", Token=MASTER)) == read()

    unverified = connect(HOST, b"\x03", context(), b"\x08")
    told(served(unverified), "streams work inside TLS")
    with open(CONFIG) as f:
        config = json.load(f)
    with open(CONFIG, "w") as f:
        json.dump({**config, "verify_incoming_rpc": True}, f)
    http("PUT", "agent/reload")
    told(is_closed(lambda: plain.until(lambda: False)), "verify_incoming closes a plain connection")
    told(is_closed(lambda: unverified.until(lambda: False)), "and one without a certificate")
    told(served(connect(HOST, b"\x03", context("client"), b"\x08")),
         "a client with a certificate is served")
    told(served(connect(HOST, b"", context("client", "consul/rpc-grpc"))), "also with ALPN")
    for what, args in [("plain TCP", ()),
                       ("TLS without a certificate", (b"\x03", context(), b"\x08")),
                       ("a certificate of another CA", (b"\x03", context("stranger"), b"\x08")),
                       ("ALPN without a certificate", (b"", context(alpn="consul/rpc-grpc"))),
                       ("the connection type for enrollment", (b"\x07", context(), b"\x08")),
                       ("that type with ALPN", (b"\x07", context(alpn="consul/rpc-grpc")))]:
        told(is_closed(lambda: connect(HOST, *args).ping()), what + " is refused")


def main():
    conn = connect(HOST)
    conn.ping()
    for part in changes, fields, other_datacenter, refusals, tokens, restore:
        part(conn)
    conn.sock.close()
    usage()
    budget()
    slow()
    many()
    conn = connect(HOST)
    conn.ping()
    certificates(conn)


main()
