"""
The scrapes and the requests of tests/interop/metrics.

metrics.py FILE begin|work|fault|leave|compare

FILE keeps what the scrapes have shown.  A phase fails until each of its metrics has
moved in both clusters.  "compare" prints a verdict for each metric.
"""
import http.client
import json
import os
import re
import socket
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from told import told  # noqa: E402

# The last host of each cluster is its client.
HOSTS = {"consul": [f"10.0.0.{i}" for i in range(2, 6)],
         "disco": [f"10.0.0.{i}" for i in range(6, 10)]}
PHASES = {
    "work": """client.rpc client.rpc.exceeded client.rpc.failed dns.domain_query dns.ptr_query
        rpc.query rpc.request rpc.request_error rpc.queries_blocking acl.ResolveToken
        catalog.register catalog.deregister kvs.apply session.apply txn.apply raft.apply
        raft.commitTime raft.leader.dispatchLog raft.leader.lastContact memberlist.msg.alive
        memberlist.tcp.accept memberlist.tcp.connect memberlist.tcp.sent memberlist.udp.received
        memberlist.udp.sent memberlist.gossip memberlist.probeNode memberlist.pushPullNode
        serf.events serf.member.join serf.coordinate.adjustment-ms serf.msgs.received
        serf.msgs.sent serf.queue.Event serf.queue.Intent serf.queue.Query
        process_cpu_seconds_total process_resident_memory_bytes process_open_fds""",
    "fault": """autopilot.healthy autopilot.failure_tolerance raft.state.candidate
        raft.state.leader memberlist.msg.suspect memberlist.msg.dead serf.member.failed""",
    "leave": "serf.member.left",
}
# Whether these move depends on timing.  Consul may then lack them too.
BY_CHANCE = """memberlist.degraded.probe memberlist.health.score serf.member.flap
    serf.member.update raft.state.follower process_max_fds process_start_time_seconds
    process_virtual_memory_bytes"""
# docs/reference/metrics.md lists these differences.
ONLY_DISCO = {"dns.last_resort", "http.answers", "http.METHOD.PATH"}
ONLY_CONSULS_LABELS = {"client.rpc.failed": {"server"}}


def exported(name):
    return name if name.startswith("process_") else "consul_" + re.sub("[.-]", "_", name)


def request(host, method, path, body=None):
    connection = http.client.HTTPConnection(host, 8500, timeout=30)
    try:
        connection.request(method, "/v1/" + path, None if body is None else json.dumps(body))
        return connection.getresponse().read().decode()
    except (OSError, http.client.HTTPException):
        return ""
    finally:
        connection.close()


def scrape(seen, first=False):
    """Notes the type and the labels of each metric, and whether a value has changed."""
    for kind, hosts in HOSTS.items():
        for host in hosts:
            metric = None
            for line in request(host, "GET", "agent/metrics?format=prometheus").splitlines():
                if line.startswith("# TYPE "):
                    name, of_type = line.split()[2:]
                    metric = seen[kind].setdefault(
                        name, {"type": of_type, "labels": [], "first": {}, "moved": False})
                elif metric is not None and not line.startswith("#"):
                    note(metric, host, line, first)


def note(metric, host, line, first):
    series, value = line.rsplit(" ", 1)
    labels = {f"quantile={text}" if key == "quantile" else key
              for key, text in re.findall(r'(\w+)="([^"]*)"', series)}
    metric["labels"] = sorted(labels.union(metric["labels"]))
    if "quantile" in series:
        return
    if first:
        metric["first"][host + series] = float(value)
    elif metric["type"] == "gauge":
        before = next(iter(metric["first"].values()), 0)
        metric["moved"] |= float(value) != metric["first"].get(host + series, before)
    else:
        metric["moved"] |= float(value) != metric["first"].get(host + series, 0)


def query(host, name, qtype):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    with socket.socket(type=socket.SOCK_DGRAM) as s:
        s.sendto(b"\0\1\0\0\0\1" + bytes(6) + labels + bytes([0, 0, qtype, 0, 1]), (host, 8600))


def work(hosts):
    """Returns connections that must stay open during the scrape."""
    server, client = hosts[0], hosts[-1]
    node = {"Node": "far", "Address": "192.0.2.1"}
    request(server, "PUT", "kv/key", "value")
    request(server, "PUT", "txn", [{"KV": {"Verb": "set", "Key": "other", "Value": "eA=="}}])
    request(server, "PUT", "catalog/register", node)
    request(server, "PUT", "catalog/deregister", node)
    request(server, "PUT", "session/create", {"TTL": "10s"})
    request(server, "PUT", "event/fire/deploy")
    query(server, "consul.service.consul", 1)
    query(server, "2.0.0.10.in-addr.arpa", 12)
    request(client, "GET", "kv/key?dc=none")
    for _ in range(15):
        request(client, "GET", "kv/key")
    unknown_method = socket.create_connection((server, 8300))
    unknown_method.sendall(b"\0\x82\xadServiceMethod\xa7No.Such\xa3Seq\x01\x80")
    blocking = socket.create_connection((server, 8500))
    blocking.sendall(b"GET /v1/kv/none?index=999999&wait=9s HTTP/1.1\r\nHost: localhost\r\n\r\n")
    return [unknown_method, blocking]


def compare(seen):
    with open("common/privsep/metric.def") as table:
        rows = re.findall(r'^(?:COUNTER|SUMMARY)\(\w+, "([^"]+)", \w+, 8,', table.read(), re.M)
    certain = " ".join(PHASES.values()).split()
    names = certain + BY_CHANCE.split()
    untested = set(rows) - set(names) - ONLY_DISCO
    told(not untested, "every counter and timer of Consul 1.8 is compared", untested)
    for name in names:
        theirs, ours = (seen[kind].get(exported(name)) for kind in HOSTS)
        if theirs is None or ours is None:
            told(ours is not None and name not in certain, f"{name} exists before its first event")
            continue
        labels = set(theirs["labels"]) - ONLY_CONSULS_LABELS.get(name, set())
        told((theirs["type"], labels) == (ours["type"], set(ours["labels"])),
             f"{name} has Consul's type and labels",
             [(m["type"], m["labels"]) for m in (theirs, ours)])


def main(path, phase):
    if phase == "begin":
        seen = {kind: {} for kind in HOSTS}
    else:
        with open(path) as f:
            seen = json.load(f)
    connections = [c for hosts in HOSTS.values() if phase == "work" for c in work(hosts)]
    scrape(seen, phase == "begin")
    for c in connections:
        c.close()
    with open(path, "w") as f:
        json.dump(seen, f)
    if phase == "compare":
        compare(seen)
    still = [f"{kind}: {name}" for kind in HOSTS for name in PHASES.get(phase, "").split()
             if not seen[kind].get(exported(name), {}).get("moved")]
    if still:
        sys.exit("these have not moved: " + ", ".join(still))


main(*sys.argv[1:])
